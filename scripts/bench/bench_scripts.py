"""Measures a script of many adds with and without a running node, and the first `log` after a start in albums of two sizes.

    python3 scripts/bench/bench_scripts.py [--adds N] [--entries SMALL LARGE] PROGRAM…

Prints a Markdown table with a column for each program. All times are processor time, and everything is on loopback.
"""

import argparse
import hashlib
import resource
import statistics
import tempfile
import time
from pathlib import Path

from loopback import Peers

RUNS = 3


def node_seconds(peers: Peers) -> float:
    """The processor time of the running node, or 0 if there is none."""
    if "a" not in peers.running:
        return 0
    # The clock that clock_getcpuclockid(3) gives on Linux. /proc counts only in steps of 10 ms.
    return time.clock_gettime((~peers.running["a"].pid << 3) | 2)


def ended_children_seconds() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def fill_new_album(peers: Peers, name: str, entries: int) -> float:
    """Returns the time of the script, with that of the node if one runs."""
    peers.run("a", "create-album", name)
    script = peers.at / "script"
    script.write_text("".join(f"/addImage {n}.jpg {hashlib.sha256(b'%d' % n).hexdigest()} 1000\n" for n in range(entries)))

    before = ended_children_seconds() + node_seconds(peers)
    with script.open() as lines:
        peers.run("a", stdin=lines)
    return ended_children_seconds() + node_seconds(peers) - before


def script_seconds(peers: Peers, adds: int, is_beside_node: bool) -> float:
    if not is_beside_node:
        peers.down("a")
    return fill_new_album(peers, "trip", adds)


def first_log_ms(peers: Peers, entries: int) -> float:
    peers.down("a")
    fill_new_album(peers, "trip", entries)
    peers.run("a", "rate-image", "*", "4")
    peers.run("a", "tag", "beach", "*")

    times = []
    for _ in range(RUNS):
        peers.up("a")
        # What a start leaves to the background is not charged to the command.
        time.sleep(2)
        before = node_seconds(peers)
        peers.run("a", "log", "--limit", "20")
        times.append(node_seconds(peers) - before)
        peers.down("a")
    return statistics.median(times) * 1000


def measure(program: Path, adds: int, sizes: list[int]) -> dict[str, float]:
    with tempfile.TemporaryDirectory() as folder:
        all_peers: list[Peers] = []

        def new_home() -> Peers:
            peers = Peers(program.resolve(), Path(folder) / str(len(all_peers)))
            all_peers.append(peers)
            peers.up("a")
            return peers

        def median_of_script(is_beside_node: bool) -> float:
            times = []
            for _ in range(RUNS):
                peers = new_home()
                times.append(script_seconds(peers, adds, is_beside_node))
                if is_beside_node:
                    peers.down("a")
            return statistics.median(times)

        try:
            alone = median_of_script(is_beside_node=False)
            beside = median_of_script(is_beside_node=True)
            rows = {f"{adds:,} adds without a node, s": alone, "beside one, s": beside, "their ratio": beside / alone}
            for entries in sizes:
                rows[f"the first `log --limit 20` with {entries:,} entries, ms"] = first_log_ms(new_home(), entries)
            return rows
        finally:
            for peers in all_peers:
                for user in list(peers.running):
                    peers.down(user)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("programs", nargs="+", type=Path)
    parser.add_argument("--adds", type=int, default=3000)
    parser.add_argument("--entries", type=int, nargs="*", default=[15_000, 150_000])
    flags = parser.parse_args()

    tables = [measure(program, flags.adds, flags.entries) for program in flags.programs]
    print(f"| | {' | '.join(map(str, flags.programs))} |\n{'|---' * (len(tables) + 1)}|")
    for row in tables[0]:
        print(f"| {row} | {' | '.join(f'{table[row]:.2f}' for table in tables)} |")


if __name__ == "__main__":
    main()
