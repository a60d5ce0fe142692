#!/usr/bin/env python3
"""Has a Stable Diffusion server paint a picture of a text, as an algorithm of a calotype-lab worker:

    calotype-lab worker --jobs 1 --algorithm 'dream=python3 stable_diffusion.py http://127.0.0.1:1234'

The server must have the routes /sdapi/v1/txt2img and /sdapi/v1/img2img, as stable-diffusion.cpp and AUTOMATIC1111's web UI do.
The new picture gets about the shape of the user's photo. The photo itself is sent only with --from-photo:

    calotype-lab worker --jobs 1 --algorithm 'repaint=python3 stable_diffusion.py --from-photo 0.5 --set cfg_scale=5 http://127.0.0.1:1234'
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
import zlib
from pathlib import Path

TEXT_ROUTE = "/sdapi/v1/txt2img"
PHOTO_ROUTE = "/sdapi/v1/img2img"
# By this exit code the worker knows that the text is wrong, so that another attempt would not help.
REFUSED = 65
# Models work on blocks of pixels. Sides that are multiples of this fit the usual ones.
SIDE_STEP = 64
# Most times that one side is as long as the other. A panorama would otherwise get a strip that no model was trained on.
RATIO_MAX = 2
# The fields of a request that carry the user's text and photo.
USERS_FIELDS = ("prompt", "init_images")
# AUTOMATIC1111's `resize_mode` that crops a photo to the requested shape, as stable-diffusion.cpp always does. Its default stretches the photo.
CROP_AND_RESIZE = 1

PNG_SIGNATURE = b"\x89PNG\r\n\x1a\n"
# For each colour type of PNG without a palette: how many samples of a pixel are colours, and how many samples it has with alpha.
PNG_SAMPLES = {0: (1, 1), 2: (3, 3), 4: (1, 2), 6: (3, 4)}


def parse_setting(option: str) -> tuple[str, object]:
    """Reads KEY=VALUE."""
    key, equals_sign, value = option.partition("=")
    if not key or not equals_sign:
        raise argparse.ArgumentTypeError("write it as KEY=VALUE, for example cfg_scale=1")
    if key in USERS_FIELDS:
        raise argparse.ArgumentTypeError(f"{key} comes from the user, and cannot be set")

    return key, parse_value(value)


def parse_value(text: str) -> object:
    """Numbers and other JSON keep their type, because stable-diffusion.cpp refuses a number in quotes. Anything else is a text."""
    try:
        return json.loads(text, parse_constant=str)
    except ValueError:
        pass

    # JSON does not allow every usual way to write a number, such as .5
    try:
        number = float(text)
    except ValueError:
        return text
    return number if math.isfinite(number) else text


def parse_strength(text: str) -> float:
    strength = parse_value(text)
    if not isinstance(strength, (int, float)) or not 0 < strength <= 1:
        raise argparse.ArgumentTypeError("the strength must be above 0 and at most 1, for example 0.5")

    return strength


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--size", type=int, default=512, help="side of the squares that the model was trained on (default: 512; for SDXL 1024)")
    parser.add_argument("--steps", type=int, help="number of sampling steps (default: that of the server)")
    parser.add_argument(
        "--set",
        type=parse_setting,
        action="append",
        default=[],
        metavar="KEY=VALUE",
        help="a further field of the request, such as cfg_scale=1; may be repeated",
    )
    parser.add_argument(
        "--from-photo",
        type=parse_strength,
        metavar="STRENGTH",
        help="send the photo, and paint over it: 0.3 changes it a little, and 1 replaces it",
    )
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


def make_request(server: str, route: str, settings: dict[str, object]) -> urllib.request.Request:
    """The address may have a login, and may end with the route or its beginning."""
    address = urllib.parse.urlsplit(server if "://" in server else f"http://{server}")
    login, _, host = address.netloc.rpartition("@")
    folder = f"{address.path}/".partition("/sdapi/")[0].rstrip("/")

    request = urllib.request.Request(f"{address.scheme}://{host}{folder}{route}", json.dumps(settings).encode(), {"Content-Type": "application/json"})
    if login:
        credentials = base64.b64encode(urllib.parse.unquote_to_bytes(login)).decode()
        request.add_unredirected_header("Authorization", f"Basic {credentials}")
    return request


def paint(server: str, route: str, settings: dict[str, object]) -> bytes:
    """Asks the server, and returns the picture's file. The worker limits the time."""
    request = make_request(server, route, settings)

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


def is_black(picture: bytes) -> bool:
    """Whether this is a PNG file whose pixels are all black. A file that cannot be read here is left for the worker to judge."""
    if not picture.startswith(PNG_SIGNATURE):
        return False

    try:
        width, height, bits, colour_type, interlacing = struct.unpack_from(">16xIIBB2xB", picture)
        colours, samples = PNG_SAMPLES[colour_type]
        rows = bytearray(zlib.decompress(compressed_rows(picture)))
    except (struct.error, KeyError, zlib.error):
        return False

    row_size = 1 + width * samples
    if bits != 8 or interlacing or len(rows) != height * row_size:
        return False

    # A row begins with the number of its filter. Each filter stores a sample as the difference from a prediction, which it makes from the
    # neighbours in the same channel. So the stored bytes of a channel are all 0 exactly if its samples are, and need not be decoded.
    del rows[::row_size]
    return not any(any(rows[channel::samples]) for channel in range(colours))


def compressed_rows(png: bytes) -> bytes:
    """Joins the contents of the IDAT chunks. A chunk has its length, its type, its content and a checksum."""
    contents = []
    position = len(PNG_SIGNATURE)
    while position < len(png):
        length, chunk_type = struct.unpack_from(">I4s", png, position)
        if chunk_type == b"IDAT":
            contents.append(png[position + 8 : position + 8 + length])
        position += 12 + length

    return b"".join(contents)


def main() -> None:
    arguments = parse_arguments()
    check_text(arguments.text)

    width, height = choose_sides(arguments.input, arguments.size)
    settings = {"prompt": arguments.text, "width": width, "height": height}
    if arguments.steps is not None:
        settings["steps"] = arguments.steps

    route = TEXT_ROUTE
    if arguments.from_photo is not None:
        route = PHOTO_ROUTE
        settings["init_images"] = [base64.b64encode(arguments.input.read_bytes()).decode()]
        settings["denoising_strength"] = arguments.from_photo
        settings["resize_mode"] = CROP_AND_RESIZE

    settings.update(arguments.set)
    picture = paint(arguments.server, route, settings)

    # The next attempt gets another random seed and may succeed, so this is a failure and not a refusal.
    if is_black(picture):
        sys.exit("the Stable Diffusion server sent an all-black picture, which usually means that its model has failed; see the server's log")

    arguments.output.write_bytes(picture)


if __name__ == "__main__":
    main()
