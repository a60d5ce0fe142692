"""Measures what publishing costs a node, with nginx as a WebDAV share: python3 scripts/publish/bench_node.py [PHOTOS].

CALOTYPE names the program. The album has 20,000 small photos unless told, six of 12 megapixels and one of 48. Linux only.
"""

import sys
import tempfile
import time
from contextlib import ExitStack
from pathlib import Path

from PIL import Image

sys.path.append(str(Path(__file__).resolve().parent.parent / "vault"))

from storages import Machine, Nginx, free_port, make_photos, until
from web_server import start_nginx


def megabytes(pid: int, field: str) -> float:
    return int(Path(f"/proc/{pid}/status").read_text().split(f"{field}:")[1].split()[0]) * 1024 / 1e6


def main(stack: ExitStack, count: int) -> None:
    world = Path(stack.enter_context(tempfile.TemporaryDirectory()))
    share, alice = Nginx(world, stack), Machine(world, "alice")
    new = make_photos(world / "photos", count + 1, pixels=(96, 64))[0].rename(world / "new.jpg")
    for number, size in enumerate([(4000, 3000)] * 6 + [(8000, 6000)]):
        Image.effect_noise((1000, 750), 40 + number).convert("RGB").resize(size).save(world / f"photos/camera{number}.jpg")

    # The share asks for a login, and a link that visitors cannot open never counts as current.
    port = free_port()
    stack.enter_context(start_nginx(world, str(share.data), port, ""))

    alice.register()
    alice("create-album", "bench")
    alice("add-image", world / "photos")
    node = stack.enter_context(alice.up())
    before, begun = megabytes(node.pid, "VmRSS"), time.monotonic()
    link = alice("publish", share.place(alice), "--url", f"http://127.0.0.1:{port}/album/", *share.secret_flags)
    print(f"| | measured | goal |\n|---|---|---|\n| publishing {link['images']:,} photos | {time.monotonic() - begun:.1f} s | |", flush=True)

    def change(what: str, images: int, *words: str | Path) -> None:
        def is_shown() -> bool:
            time.sleep(0.2)
            status = alice("published")["links"][0]
            return (status["state"], status["images"]) == ("current", images)

        requests, begun = share.requests(), time.monotonic()
        alice(*words)
        until(is_shown)
        print(f"| {what} | {share.requests() - requests} requests, {time.monotonic() - begun:.1f} s | ≤ 10, ≤ 60 s |")

    change("one new photo", count + 8, "add-image", new)
    change("one purged photo", count + 7, "purge", "new.jpg", "--yes")
    print(f"| the node's memory, beyond {before:.0f} MB | {megabytes(node.pid, 'VmHWM') - before:.0f} MB | ≤ 150 MB |")


with ExitStack() as servers:
    main(servers, int(sys.argv[1]) if sys.argv[1:] else 20_000)
