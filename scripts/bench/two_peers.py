"""Runs two peers on loopback, of each of two builds of calotype in turn, and prints a Markdown table.

Arguments: the two programs, and optionally the number of rounds (3), of which the best counts.
"""

import json
import statistics
import sys
import tempfile
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from subprocess import PIPE, check_call

from loopback import Peers

SMALL_FILES, LIVE_EDITS, LARGE_ALBUM = 5_000, 300, 20_000
SMALL_JPEGS = Path(__file__).parent.parent / "lib" / "small_jpegs.py"


@contextmanager
def two_members(program: Path) -> Iterator[Peers]:
    with tempfile.TemporaryDirectory() as folder:
        peers = Peers(program, Path(folder) / "peers")
        try:
            peers.up("a")
            peers.up("b")
            peers.run("a", "create-album", "trip")
            peers.join("b")
            peers.run("b", "sync")
            yield peers
        finally:
            for user in list(peers.running):
                peers.down(user)


def add_seconds(peers: Peers, source: Path, count: int) -> float:
    begun = time.monotonic()
    peers.run("a", "add-image", source)
    peers.all_at("b", count)
    return time.monotonic() - begun


def live_edit_ms(peers: Peers) -> float:
    """The median time from a line typed at one peer to the news at the other."""
    times = []
    with peers.start("b", "watch", "--json", stdout=PIPE) as news, peers.start("a", "--no-sync", stdin=PIPE, bufsize=0) as prompt:
        assert news.stdout and prompt.stdin
        # `watch` does not tell when it has begun to listen.
        time.sleep(1)
        for number in range(LIVE_EDITS):
            name, begun = b"live-%03d" % number, time.monotonic()
            prompt.stdin.write(b"/addImage %s %064x 1000\n" % (name, number))
            next(line for line in news.stdout if name in line)
            times.append(time.monotonic() - begun)
        news.terminate()
    return statistics.median(times) * 1000


def reconnect_kb(peers: Peers) -> float:
    """What the link carries, both ways, in the first ten seconds after a restart."""
    peers.run("b", "sync", "--timeout", "10m")
    peers.down("b")
    peers.up("b")
    peers.run("b", "sync")
    time.sleep(10)
    (link,) = json.loads(peers.run("b", "peers", "--json", stdout=PIPE).stdout)["peers"]
    return (link["bytes_in"] + link["bytes_out"]) / 1000


def row(title: str, unit: str, rounds: list[list[float]]) -> None:
    first, second = (min(column) for column in zip(*rounds))
    print(f"| {title} | {first:.1f} {unit} | {second:.1f} {unit} | {second / first:.2f} × |", flush=True)


def main() -> None:
    programs = [Path(path).resolve() for path in sys.argv[1:3]]
    rounds = range(int(sys.argv[3]) if len(sys.argv) > 3 else 3)
    with tempfile.TemporaryDirectory() as folder:
        small, many = Path(folder) / "small", Path(folder) / "many"
        check_call([sys.executable, SMALL_JPEGS, small, str(SMALL_FILES)])
        check_call([sys.executable, SMALL_JPEGS, many, str(LARGE_ALBUM), "64", "48"])

        def files(program: Path) -> float:
            with two_members(program) as peers:
                return add_seconds(peers, small, SMALL_FILES)

        def edit(program: Path) -> float:
            with two_members(program) as peers:
                return live_edit_ms(peers)

        def reconnect(program: Path) -> float:
            with two_members(program) as peers:
                add_seconds(peers, many, LARGE_ALBUM)
                return reconnect_kb(peers)

        print("| two peers on loopback | first program | second program | ratio |\n|---|---|---|---|")
        row(f"{SMALL_FILES:,} small files", "s", [list(map(files, programs)) for _ in rounds])
        row("a live edit", "ms", [list(map(edit, programs)) for _ in rounds])
        row(f"a reconnect with {LARGE_ALBUM:,} images and nothing new", "kB", [list(map(reconnect, programs))])


main()
