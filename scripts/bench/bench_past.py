"""Compares `--at` with loading a large album from its ops, and times `diff` of two recent points.

    python3 scripts/bench/bench_past.py PROGRAM

Prints a Markdown table. Times are medians of processor time, except the last column: that is how long a short list takes by the clock
while the node works on `--at`.
"""

import argparse
import json
import shutil
import statistics
import subprocess
import tempfile
import time
from pathlib import Path

from bench_scripts import ended_children_seconds, fill_new_album, node_seconds
from loopback import Peers

RUNS = 3
SHORT_LIST = ["get-images", "--limit", "1"]


def processor_ms(peers: Peers, *words: str) -> float:
    before = ended_children_seconds() + node_seconds(peers)
    peers.run("a", *words)
    return (ended_children_seconds() + node_seconds(peers) - before) * 1000


def loading_ms(peers: Peers) -> float:
    """The start of a node that has no checkpoint."""
    peers.down("a")
    shutil.rmtree(peers.at / "a/checkpoints")

    peers.up("a")
    peers.run("a", *SHORT_LIST)
    return node_seconds(peers) * 1000


def waiting_ms(peers: Peers, point: str) -> float:
    with peers.start("a", *SHORT_LIST, "--at", point, stdout=subprocess.DEVNULL):
        # By then the node has begun with it.
        time.sleep(0.1)
        begun = time.monotonic()
        peers.run("a", *SHORT_LIST)
        return (time.monotonic() - begun) * 1000


def measure(peers: Peers, changes: int) -> None:
    fill_new_album(peers, "trip", changes)
    log = peers.run("a", "log", "--limit", "10", "--json", stdout=subprocess.PIPE)
    point = json.loads(log.stdout)["entries"][5]["id"]

    rounds = []
    for _ in range(RUNS):
        loading = loading_ms(peers)
        rounds.append([loading, processor_ms(peers, *SHORT_LIST, "--at", point), processor_ms(peers, "diff", point), waiting_ms(peers, point)])
    medians = [f"{statistics.median(column):.0f} ms" for column in zip(*rounds)]
    print(f"| {changes:,} | {' | '.join(medians)} |", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", type=Path)
    program = parser.parse_args().program.resolve()

    print("| changes | loading | `--at` | `diff` | a list beside `--at` |\n|---|---|---|---|---|")
    for changes in 10_000, 100_000:
        with tempfile.TemporaryDirectory() as folder:
            peers = Peers(program, Path(folder) / "peers")
            peers.up("a")
            try:
                measure(peers, changes)
            finally:
                peers.down("a")


if __name__ == "__main__":
    main()
