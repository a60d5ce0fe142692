"""Times the program that `cargo run` builds beside a release build, in what a new user tries first. Prints a Markdown table.

    python3 scripts/bench/run_beside_release.py target/release/calotype target/debug/calotype [ROUNDS]

Times are the processor time of the command and of all nodes. The programs take turns, and the best of the rounds (3) counts.
Everything is on loopback.
"""

import random
import resource
import struct
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from loopback import Peers

PHOTO_COUNT = 20
SMALL_COUNT = 1_000
SMALL_JPEGS = Path(__file__).parent.parent / "lib" / "small_jpegs.py"
FILTERS = ["sepia", "blur:2", "cartoon", "style:starry"]


class TimedPeers(Peers):
    """Peers that note the processor time of each step under its title."""

    def __init__(self, program: Path, at: Path) -> None:
        super().__init__(program, at)
        self.times: dict[str, float] = {}

    def processor_seconds(self) -> float:
        ended = resource.getrusage(resource.RUSAGE_CHILDREN)

        # The clock that clock_getcpuclockid(3) gives on Linux. /proc counts only in steps of 10 ms.
        running = [time.clock_gettime((~node.pid << 3) | 2) for node in self.running.values()]

        return ended.ru_utime + ended.ru_stime + sum(running)

    def wait_for_rest(self) -> None:
        """Waits until the nodes have done what they left to the background, a minute at most."""
        for _ in range(120):
            before = self.processor_seconds()
            time.sleep(0.5)
            if self.processor_seconds() - before < 0.01:
                return

    @contextmanager
    def step(self, title: str) -> Iterator[None]:
        self.wait_for_rest()
        before = self.processor_seconds()
        yield
        self.wait_for_rest()
        self.times[title] = self.processor_seconds() - before


def make_photos(program: Path, folder: Path) -> None:
    """Makes JPEGs of 12 megapixels from soft noise, which compresses as a photo does."""
    width = 1000
    height = 750
    size = width * height * 3
    header = struct.pack("<IHHIIiiHHIIiiII", 54 + size, 0, 0, 54, 40, width, height, 1, 24, 0, size, 0, 0, 0, 0)
    noise = folder.with_suffix(".bmp")

    folder.mkdir()
    for number in range(PHOTO_COUNT):
        noise.write_bytes(b"BM" + header + random.Random(number).randbytes(size))
        photo = folder / f"photo-{number}.jpg"
        subprocess.run([program, "apply", noise, photo, "blur:1+resize:4000"], check=True, capture_output=True)


def share_album(peers: TimedPeers, album: str, title: str, files: Path) -> None:
    """`a` adds the files to a new album, and then lets `b` in."""
    peers.run("a", "create-album", album)

    with peers.step(f"adding {title}"):
        peers.run("a", "add-image", files)

    with peers.step(f"syncing {title}"):
        peers.run("a", "add-user", "b")
        peers.run("b", "enter-album", album)
        peers.all_at("b", 1)


def run_steps(peers: TimedPeers, photos: Path, small: Path) -> None:
    with peers.step("`register`"):
        peers.run("a", "register", "a", "--password-file", "pw")

    with peers.step("`login`"):
        peers.run("a", "login", "a", "--password-file", "pw")

    peers.up("a")
    peers.up("b")
    share_album(peers, "small", f"{SMALL_COUNT:,} JPEGs of 19 kB", small)
    share_album(peers, "trip", f"{PHOTO_COUNT} photos of 12 megapixels", photos)
    peers.down("b")

    for recipe in FILTERS:
        with peers.step(f"`filter` of such a photo with `{recipe}`"):
            peers.run("a", "filter", "photo-0.jpg", recipe)


def measure(program: Path, photos: Path, small: Path) -> dict[str, float]:
    with tempfile.TemporaryDirectory() as folder:
        peers = TimedPeers(program, Path(folder) / "peers")
        try:
            run_steps(peers, photos, small)
        finally:
            for user in list(peers.running):
                peers.down(user)

        return peers.times


def main() -> None:
    release = Path(sys.argv[1]).resolve()
    debug = Path(sys.argv[2]).resolve()
    round_count = int(sys.argv[3]) if len(sys.argv) > 3 else 3

    release_rounds = []
    debug_rounds = []
    with tempfile.TemporaryDirectory() as folder:
        photos = Path(folder) / "photos"
        small = Path(folder) / "small"
        make_photos(release, photos)
        subprocess.check_call([sys.executable, SMALL_JPEGS, small, str(SMALL_COUNT)])

        for _ in range(round_count):
            release_rounds.append(measure(release, photos, small))
            debug_rounds.append(measure(debug, photos, small))

    print("| processor time | release | `cargo run` | ratio |\n|---|---|---|---|")
    for title in release_rounds[0]:
        of_release = min(times[title] for times in release_rounds)
        of_debug = min(times[title] for times in debug_rounds)
        print(f"| {title} | {of_release:.2f} s | {of_debug:.2f} s | {of_debug / of_release:.2f} × |")


main()
