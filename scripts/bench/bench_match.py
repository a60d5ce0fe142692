"""Compares `--match WORD` with `--tag WORD` in a large album, beside a running node.

    python3 scripts/bench/bench_match.py [--entries N] PROGRAM

Prints a Markdown table. Each time is the median processor time of the command and the node, for a list of 40 images.
"""

import argparse
import statistics
import tempfile
from pathlib import Path

from bench_scripts import ended_children_seconds, fill_new_album, node_seconds
from loopback import Peers

RUNS = 5
# Each tag, and the names that get it: a hundredth, a tenth and half of the album.
TAGS = {"best": "*00.jpg", "beach": "*7.jpg", "holiday": "*[0-4].jpg"}


def list_ms(peers: Peers, flag: str, word: str, change: str | None) -> float:
    """`change` is the command that edits the album before each run."""
    times = []
    for run in range(RUNS):
        if change == "rate-image":
            peers.run("a", "rate-image", "1.jpg", str(run))
        elif change == "add-image":
            peers.run("a", "add-image", f"new{flag}-{run}.jpg", f"hash{flag}-{run}", "1000")
        elif change == "caption":
            peers.run("a", "caption", "1.jpg", f"number {run}")

        before = ended_children_seconds() + node_seconds(peers)
        peers.run("a", "get-images", flag, word, "--limit", "40")
        times.append(ended_children_seconds() + node_seconds(peers) - before)
    return statistics.median(times) * 1000


def measure(peers: Peers, entries: int) -> None:
    fill_new_album(peers, "trip", entries)
    for tag, pattern in TAGS.items():
        peers.run("a", "tag", tag, pattern)

    print("| word | after | `--tag`, ms | `--match`, ms | ratio |\n|---|---|---|---|---|")
    changes = ["rate-image", "caption", "add-image"]
    for word, change in [*((tag, None) for tag in TAGS), *(("best", change) for change in changes)]:
        by_tag, by_match = (list_ms(peers, flag, word, change) for flag in ("--tag", "--match"))
        print(f"| {word} | {change or 'no change'} | {by_tag:.0f} | {by_match:.0f} | {by_match / by_tag:.1f} |", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--entries", type=int, default=150_000)
    parser.add_argument("program", type=Path)
    arguments = parser.parse_args()

    with tempfile.TemporaryDirectory() as folder:
        peers = Peers(arguments.program.resolve(), Path(folder) / "peers")
        peers.up("a")
        try:
            measure(peers, arguments.entries)
        finally:
            peers.down("a")


if __name__ == "__main__":
    main()
