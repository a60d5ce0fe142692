"""Measures what idle nodes cost, and how fast photos spread. These are rows of bench_desktop.py. It needs Linux and ffmpeg, and for
the wake-ups whatever bench_idle.sh needs.

Run by itself, it prints one figure for each program. A figure takes two to four minutes.
"""

import argparse
import os
import re
import subprocess
import tempfile
import time
from pathlib import Path

import bench_household
from loopback import Peers

# The index and the check of files begin 30 s after a start. Multicast DNS repeats its first query at doubling intervals, which are
# longer than a minute after this time.
SETTLING_SECONDS = 90
# Each timer of an idle node comes at least once in this time.
IDLE_SECONDS = 60


def switches_by_thread(process_id: int) -> dict[str, int]:
    counts = {}
    for thread in Path(f"/proc/{process_id}/task").iterdir():
        try:
            status = (thread / "status").read_text()
        except OSError:
            # The thread has just ended.
            continue
        counts[thread.name] = int(status.split("\nvoluntary_ctxt_switches:")[1].split()[0])
    return counts


def switches_a_second(process_ids: list[int]) -> list[float]:
    """Reads the counts each second, because a thread that ends takes its count with it."""
    latest = {process_id: switches_by_thread(process_id) for process_id in process_ids}
    at_start = {process_id: sum(counts.values()) for process_id, counts in latest.items()}
    began = time.monotonic()

    while time.monotonic() - began < IDLE_SECONDS:
        time.sleep(1)
        for process_id, counts in latest.items():
            counts.update(switches_by_thread(process_id))

    seconds = time.monotonic() - began
    return [(sum(counts.values()) - at_start[process_id]) / seconds for process_id, counts in latest.items()]


def settled_wake_ups(process_ids: list[int]) -> list[float]:
    """Voluntary context switches a second of all threads, for each of these nodes, once their work after a start is done."""
    time.sleep(SETTLING_SECONDS)
    return switches_a_second(process_ids)


def new_peers(program: Path, folder: Path) -> Peers:
    folder.mkdir(parents=True, exist_ok=True)
    return Peers(program.resolve(), Path(tempfile.mkdtemp(dir=folder)) / "w")


def stop_all(peers: Peers) -> None:
    for user in list(peers.running):
        peers.down(user)


def wake_ups(program: Path, _folder: Path) -> float:
    """The wake-ups a second of the busier of two linked nodes with the default settings, by bench_idle.sh."""
    script = Path(__file__).resolve().with_name("bench_idle.sh")
    printed = subprocess.check_output([script], env={**os.environ, "CALOTYPE": str(program.resolve())}, text=True)

    found = re.search(r"wake-ups a second: ([\d.]+) at the inviter, ([\d.]+) at the guest", printed)
    if not found:
        raise RuntimeError(f"bench_idle.sh has measured nothing: {printed}")
    return max(float(found[1]), float(found[2]))


def household_percent(program: Path, folder: Path) -> float:
    """The share of a core that the five idle homes of bench_household.py take, with fewer photos."""
    options = argparse.Namespace(photos=50, shared=2)
    peers = new_peers(program, folder)
    try:
        peers.up("a")
        bench_household.fill(peers, options)
        service = bench_household.restart_and_settle(peers)
        return bench_household.percent_of_core(service, 2 * IDLE_SECONDS)
    finally:
        stop_all(peers)


def spread_ratio(program: Path, _folder: Path) -> float:
    """The time until 12 homes have 26 MB, in times of one upload, by bench_swarm.sh. That script makes its own folder."""
    script = Path(__file__).resolve().with_name("bench_swarm.sh")
    variables = {**os.environ, "CALOTYPE": str(program.resolve()), "SYNCTHING_SECONDS": "0"}
    printed = subprocess.check_output([script, "photos"], env=variables, text=True)

    found = re.search(r"calotype: all have all after \d+ s, ([\d.]+) ×", printed)
    if not found:
        raise RuntimeError(f"bench_swarm.sh has measured nothing: {printed}")
    return float(found[1])


def main() -> None:
    measures = {"wake-ups": wake_ups, "household": household_percent, "spread": spread_ratio}
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("figure", choices=measures)
    parser.add_argument("programs", type=Path, nargs="+")
    options = parser.parse_args()

    for program in options.programs:
        with tempfile.TemporaryDirectory() as folder:
            print(f"{program}: {measures[options.figure](program, Path(folder)):.2f}")


if __name__ == "__main__":
    main()
