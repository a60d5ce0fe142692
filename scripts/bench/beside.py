"""What the benchmarks share that time a command beside a baseline: their flags, their inputs, the turns and the table.

A script has a table of rows. Each row prepares its work and returns a `Comparison`. Its two sides then take turns, and the best time
of each counts, as other load on the machine only ever makes a run slower. All times are by the clock, with the files in the
system's cache. Nodes are on loopback, and have the default settings except `lan`, `mdns` and `internet`.
"""

import argparse
import json
import shutil
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterable, Iterator, Mapping
from contextlib import ExitStack, contextmanager, suppress
from dataclasses import dataclass
from functools import cached_property
from pathlib import Path
from typing import Any, TypeVar

from bench_films import PHOTO_SIZE, seconds, write_photos
from loopback import Peers
from syncthing import until
from turns import children

sys.path += [str(Path(__file__).resolve().parent.parent / folder) for folder in ("vault", "publish")]

from page_client import Page

# For so long the nodes must have used no processor time before a side is timed.
QUIET_SECONDS = 0.1

Result = TypeVar("Result")


@dataclass(frozen=True)
class Size:
    photos: int
    pixels: tuple[int, int]
    # Of the photo in the rows that have only one.
    single_pixels: tuple[int, int]
    film_seconds: int
    albums: int


SIZES = {
    "small": Size(photos=6, pixels=(1024, 768), single_pixels=(1024, 768), film_seconds=1, albums=4),
    "large": Size(photos=120, pixels=PHOTO_SIZE, single_pixels=(6000, 4000), film_seconds=10, albums=200),
}


@dataclass
class Comparison:
    """Each side does its work once, checks the result, and returns the seconds of the work alone."""

    title: str
    ours: Callable[[], float]
    baseline: str
    theirs: Callable[[], float]


class Bench:
    """The inputs and homes of one size. Each is made when a row first needs it, and all end with `stack`."""

    def __init__(self, program: Path, size: Size, own_photos: Path | None, stack: ExitStack) -> None:
        self.program, self.size, self.own_photos, self.stack = program, size, own_photos, stack
        self.folder = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="calotype-bench.")))
        self.worlds: list[Peers] = []

    @contextmanager
    def scratch(self) -> Iterator[Path]:
        with tempfile.TemporaryDirectory(dir=self.folder) as folder:
            yield Path(folder)

    @contextmanager
    def new_peers(self) -> Iterator[Peers]:
        """They have a central server of their own, and nobody runs yet."""
        with self.scratch() as folder:
            peers = Peers(self.program, folder / "peers")
            self.worlds.append(peers)
            try:
                yield peers
            finally:
                self.worlds.remove(peers)
                for user in list(peers.running):
                    peers.down(user)

    @cached_property
    def photos(self) -> list[Path]:
        """They are alone in their folder."""
        folder = self.folder / "photos"
        if not self.own_photos:
            return write_photos(folder, self.size.photos, self.size.pixels)

        jpegs = sorted(path for path in self.own_photos.iterdir() if path.suffix.lower() in (".jpg", ".jpeg"))
        assert len(jpegs) >= self.size.photos, f"{self.own_photos} has fewer than {self.size.photos} JPEGs"
        folder.mkdir()
        return [shutil.copyfile(jpeg, folder / f"{number:04}.jpg") for number, jpeg in enumerate(jpegs[: self.size.photos])]

    @cached_property
    def home(self) -> Peers:
        """`a` runs, and has the photos in the album `trip`. The account's recovery words are in the file `words`."""
        peers = self.stack.enter_context(self.new_peers())
        account = peers.ask("a", "register", "a", "--password-file", "pw")
        (peers.at / "words").write_text(account["recovery_words"])

        peers.up("a")
        peers.ask("a", "create-album", "trip")
        peers.ask("a", "add-image", self.photos[0].parent)
        return peers

    @contextmanager
    def new_album(self, *guests: str) -> Iterator[Peers]:
        """`a` and the guests run, and share the empty album `trip`."""
        with self.new_peers() as peers:
            peers.up("a")
            peers.ask("a", "create-album", "trip")
            for guest in guests:
                peers.up(guest)
                peers.join(guest)
                peers.ask(guest, "sync")
            yield peers

    def timed(self, work: Callable[[], Result]) -> tuple[float, Result]:
        """The seconds and the result. What the nodes have left to the background is finished first, and charged to neither side."""
        until(self.are_nodes_quiet)
        results = []
        took = seconds(lambda: results.append(work()))
        return took, results[0]

    def are_nodes_quiet(self) -> bool:
        nodes = [node.pid for peers in self.worlds for node in peers.running.values()]
        before = processor_ticks(nodes)
        time.sleep(QUIET_SECONDS)
        return processor_ticks(nodes) == before


def processor_ticks(parents: list[int]) -> int:
    """Those of these processes and of their children, running or ended."""
    ticks = 0
    for pid in parents + children(parents):
        # A child may have just ended.
        with suppress(OSError):
            fields = Path(f"/proc/{pid}/stat").read_text().rpartition(") ")[2].split()
            ticks += sum(map(int, fields[11:15]))
    return ticks


def files_in(folder: Path) -> list[Path]:
    return sorted(path for path in folder.rglob("*") if path.is_file())


def hashes_of(files: Iterable[Path]) -> set[str]:
    """By BLAKE3, so they are the hashes by which calotype knows these files."""
    return set(subprocess.check_output(["b3sum", "--no-names", *files], stdin=subprocess.DEVNULL, text=True).split())


def images_in(peers: Peers, album: str, user: str = "a") -> list[dict[str, Any]]:
    return list(peers.ask(user, "get-images", "--album", album)["images"])


@contextmanager
def open_gallery(peers: Peers) -> Iterator[Page]:
    with peers.start("a", "--json", "gallery", stdout=subprocess.PIPE) as gallery:
        try:
            assert gallery.stdout
            yield Page(json.loads(gallery.stdout.readline())["url"])
        finally:
            gallery.terminate()


def print_row(size: str, comparison: Comparison, rounds: int, row_seconds: float) -> None:
    ours: list[float] = []
    theirs: list[float] = []
    deadline = time.monotonic() + row_seconds
    for _ in range(rounds):
        ours.append(comparison.ours())
        theirs.append(comparison.theirs())
        if time.monotonic() > deadline:
            break

    own, other = min(ours), min(theirs)
    print(f"| {size} | {comparison.title} | {own:.3f} s | {comparison.baseline} | {other:.3f} s | {own / other:.2f} × | {len(ours)} |", flush=True)


def main(description: str, rows: Mapping[str, Callable[[Bench], Comparison]]) -> None:
    parser = argparse.ArgumentParser(description=description, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("program", type=Path)
    parser.add_argument("--rows", nargs="+", choices=rows, default=list(rows))
    parser.add_argument("--sizes", nargs="+", choices=SIZES, default=list(SIZES))
    parser.add_argument("--rounds", type=int, default=3, help="how many turns each side takes at most")
    parser.add_argument("--row-seconds", type=float, default=20, help="a row that has run for so long begins no further round")
    parser.add_argument("--photos", type=Path, metavar="FOLDER", help="JPEGs of a camera, in place of the generated ones")
    flags = parser.parse_args()

    print("| size | task | time | beside | its time | ratio | best of |\n|---|---|---|---|---|---|---|", flush=True)
    for size in flags.sizes:
        with ExitStack() as stack:
            bench = Bench(flags.program.resolve(), SIZES[size], flags.photos, stack)
            for row in flags.rows:
                print_row(size, rows[row](bench), flags.rounds, flags.row_seconds)
