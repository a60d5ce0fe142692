#!/usr/bin/env python3
"""Has a Stable Diffusion server paint a picture of a text, as an algorithm of a calotype-lab worker:

    calotype-lab worker --jobs 1 --algorithm 'dream=python3 stable_diffusion.py http://127.0.0.1:1234'

The server must have the route /sdapi/v1/txt2img, as stable-diffusion.cpp and AUTOMATIC1111's web UI do.
The new picture gets about the shape of the user's photo. The photo itself is not sent.
"""

import argparse
import base64
import http.client
import json
import math
import struct
import sys
import urllib.error
import urllib.parse
import urllib.request
from pathlib import Path

ROUTE = "/sdapi/v1/txt2img"
# By this exit code the worker knows that the text is wrong, so that another attempt would not help.
REFUSED = 65
# Models work on blocks of pixels. Sides that are multiples of this fit the usual ones.
SIDE_STEP = 64
# Most times that one side is as long as the other. A panorama would otherwise get a strip that no model was trained on.
RATIO_MAX = 2


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--size", type=int, default=512, help="side of the squares that the model was trained on (default: 512; for SDXL 1024)")
    parser.add_argument("--steps", type=int, help="number of sampling steps (default: that of the server)")
    parser.add_argument("server", help="address of the server, such as http://127.0.0.1:1234")
    parser.add_argument("input", type=Path, help="the user's photo, as a PNG; the worker adds this and the next two")
    parser.add_argument("output", type=Path, help="the file to write")
    parser.add_argument("text", help="what to paint")
    return parser.parse_args()


def check_text(text: str) -> None:
    # Servers read settings from a prompt: <sd_cpp_extra_args>…</sd_cpp_extra_args>, or <lora:FILE:1>. Those are not for users to choose.
    if "<" in text or not text.strip():
        print("the text must say what to paint, and must not contain <", file=sys.stderr)
        sys.exit(REFUSED)


def choose_sides(photo: Path, size: int) -> tuple[int, int]:
    """Returns a width and a height with about the photo's shape, and about size × size pixels."""
    with photo.open("rb") as file:
        width, height = struct.unpack(">16xII", file.read(24))

    ratio = min(max(width / height, 1 / RATIO_MAX), RATIO_MAX)
    return round_side(size * math.sqrt(ratio)), round_side(size / math.sqrt(ratio))


def round_side(pixels: float) -> int:
    return max(1, round(pixels / SIDE_STEP)) * SIDE_STEP


def describe_refusal(refusal: urllib.error.HTTPError) -> str:
    """Returns the server's reason on one line, as the worker passes on only the last line."""
    try:
        body = json.load(refusal)
        # The first is stable-diffusion.cpp's, the next two are AUTOMATIC1111's, and both have the last.
        reason = body.get("message") or body.get("detail") or body.get("errors") or body["error"]
    except (ValueError, KeyError, AttributeError):
        reason = refusal.reason

    hints = {
        401: " (give the login in the address: http://USER:PASSWORD@HOST:PORT)",
        404: " (check the address; AUTOMATIC1111 must be started with --api)",
    }
    hint = hints.get(refusal.code, "")
    return " ".join(f"{refusal.code}: {reason}{hint}".split())


def make_request(server: str, settings: dict[str, object]) -> urllib.request.Request:
    """The address may have a login, and may end with the route or its beginning."""
    address = urllib.parse.urlsplit(server if "://" in server else f"http://{server}")
    login, _, host = address.netloc.rpartition("@")
    folder = f"{address.path}/".partition("/sdapi/")[0].rstrip("/")

    request = urllib.request.Request(f"{address.scheme}://{host}{folder}{ROUTE}", json.dumps(settings).encode(), {"Content-Type": "application/json"})
    if login:
        credentials = base64.b64encode(urllib.parse.unquote_to_bytes(login)).decode()
        request.add_unredirected_header("Authorization", f"Basic {credentials}")
    return request


def paint(server: str, settings: dict[str, object]) -> bytes:
    """Asks the server, and returns the picture's file. The worker limits the time."""
    request = make_request(server, settings)

    # A proxy for the internet cannot reach a server on this computer or in its network.
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    try:
        with opener.open(request) as answer:
            return base64.b64decode(json.load(answer)["images"][0])
    except urllib.error.HTTPError as refusal:
        sys.exit(f"the Stable Diffusion server answered {describe_refusal(refusal)}")
    except (OSError, http.client.HTTPException) as error:
        sys.exit(f"the Stable Diffusion server does not answer: {getattr(error, 'reason', error)}")
    except (ValueError, LookupError, TypeError):
        sys.exit("the Stable Diffusion server sent no picture")


def main() -> None:
    arguments = parse_arguments()
    check_text(arguments.text)

    width, height = choose_sides(arguments.input, arguments.size)
    settings = {"prompt": arguments.text, "width": width, "height": height}
    if arguments.steps is not None:
        settings["steps"] = arguments.steps

    arguments.output.write_bytes(paint(arguments.server, settings))


if __name__ == "__main__":
    main()
