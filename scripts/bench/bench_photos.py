"""Times lists of many photos beside an earlier program, and an arranged album beside one that is sorted by date.

    python3 scripts/bench/bench_photos.py PROGRAM EARLIER [--photos N] [--rows lists chapters]

The entries have no files. Each figure is the best of five turns by the clock, and the two sides take turns. A *changed* list is
asked for right after a photo was added, so that nothing can be answered from what the node has kept.
"""

import argparse
import itertools
import json
import shutil
import tempfile
import time
from collections.abc import Callable
from contextlib import ExitStack
from functools import partial
from pathlib import Path

from bench_many_albums import album_ids, hash_of
from beside import Page, open_gallery
from loopback import Peers

ALBUMS = 10
TURNS = 5
NUMBERS = itertools.count()
LISTS = [
    "list",
    "status",
    "get-images --stacks -n 40",
    "get-images --stacks -n 40 --all-albums",
    "search 77 --stacks -n 40 --all-albums",
    "timeline --stacks --all-albums",
    "log -n 20",
    "trash --all-albums",
]

Work = Callable[[], object]


def print_row(title: str, sides: list[tuple[Work, Work]]) -> None:
    """Each side is what prepares a turn, and what is timed."""
    best = [float("inf")] * len(sides)
    for _, (side, (prepare, work)) in itertools.product(range(TURNS), enumerate(sides)):
        prepare()
        start = time.perf_counter()
        work()
        best[side] = min(best[side], time.perf_counter() - start)
    print(f"| {title} | {best[0] * 1000:.0f} ms | {best[1] * 1000:.0f} ms | {best[0] / best[1]:.2f} × |", flush=True)


def start(peers: Peers, stack: ExitStack) -> Page:
    peers.up("a")
    stack.callback(peers.down, "a")
    return stack.enter_context(open_gallery(peers))


def fill(peers: Peers, albums: int, photos: int) -> None:
    lines = []
    for album in range(albums):
        names = [f"{album}-{number}.jpg" for number in range(photos // albums)]
        lines += [f"/createAlbum album-{album}", *(f"/addImage {name} {hash_of(name)} 1000" for name in names)]

    peers.up("a")
    peers.run("a", input="\n".join(lines).encode())
    peers.down("a")


def get(page: Page, path: str) -> object:
    with page.browser.open(page.address + path) as answer:
        return json.load(answer)


def first_screen(page: Page, album: str, order: str = "") -> None:
    get(page, f"albums/{album}/api/months?{order}")
    get(page, f"albums/{album}/api/tiles?offset=0&limit=100&{order}")


def add_photo(peers: Peers) -> None:
    name = f"new-{next(NUMBERS)}.jpg"
    peers.ask("a", "add-image", name, hash_of(name), "1000")


def do_nothing() -> None:
    pass


def time_lists(program: Path, earlier: Path, photos: int, folder: Path, stack: ExitStack) -> None:
    both = [Peers(program, folder / "now"), Peers(earlier, folder / "earlier")]
    fill(both[1], ALBUMS, photos)
    for name in ["a", "central"]:
        shutil.copytree(both[1].at / name, both[0].at / name)
    pages = [start(peers, stack) for peers in both]

    works: dict[str, list[Work]] = {f"`{line}`": [partial(peers.run, "a", *line.split()) for peers in both] for line in LISTS}
    works["the first screen of Photos"] = [partial(first_screen, page, "all") for page in pages]
    works["the first screen of an album"] = [partial(first_screen, page, album_ids(both[0])["album-9"]) for page in pages]
    works["the first screen of Albums"] = [partial(get, page, "api/home") for page in pages]

    print("| what is measured | now | earlier | ratio |\n|---|---|---|---|")
    for title, sides in works.items():
        print_row(title, [(do_nothing, work) for work in sides])
        print_row(f"{title}, changed", [(partial(add_photo, peers), work) for peers, work in zip(both, sides, strict=True)])


def time_chapters(program: Path, photos: int, folder: Path, stack: ExitStack) -> None:
    peers = Peers(program, folder / "chapters")
    fill(peers, 1, photos)
    page = start(peers, stack)
    album = album_ids(peers)["album-0"]
    for digit in range(1, 10):
        peers.ask("a", "chapter", f"Chapter {digit}", f"0-{digit}*")

    def move() -> None:
        reply = peers.ask("a", "arrange", f"0-{next(NUMBERS) + 10}.jpg", "--after", "0-7.jpg")
        assert reply["photos"] == 1, reply

    def rate() -> None:
        peers.ask("a", "rate-image", f"0-{next(NUMBERS) + 10}.jpg", "4")

    def listing(sort: str) -> Work:
        return partial(peers.run, "a", "get-images", "--stacks", "-n", "40", "--sort", sort)

    print("\n| what is measured | arranged | by date | ratio |\n|---|---|---|---|")
    print_row("a move, beside a rating", [(do_nothing, move), (do_nothing, rate)])
    states: list[tuple[str, Work]] = [("", do_nothing), (", changed", partial(add_photo, peers)), (", after a move", move)]
    for state, prepare in states:
        print_row(f"a page of `get-images`{state}", [(prepare, listing(sort)) for sort in ["album", "taken"]])
        print_row(f"the first screen{state}", [(prepare, partial(first_screen, page, album, f"order={order}")) for order in ["album", "date"]])


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("program", type=Path)
    parser.add_argument("earlier", type=Path)
    parser.add_argument("--photos", type=int, default=100_000)
    parser.add_argument("--rows", nargs="+", choices=["lists", "chapters"], default=["lists", "chapters"])
    flags = parser.parse_args()

    with tempfile.TemporaryDirectory(prefix="calotype-bench.") as folder:
        if "lists" in flags.rows:
            with ExitStack() as stack:
                time_lists(flags.program.resolve(), flags.earlier.resolve(), flags.photos, Path(folder), stack)
        if "chapters" in flags.rows:
            with ExitStack() as stack:
                time_chapters(flags.program.resolve(), flags.photos, Path(folder), stack)


if __name__ == "__main__":
    main()
