#!/usr/bin/env python3
"""Times `export --all-albums`: the first one, and one with nothing new. Fails if that takes more than a tenth of the first.

    CALOTYPE=target/release/calotype scripts/bench/bench_export.py [ALBUMS] [PHOTOS_IN_EACH] [KILOBYTES]

A node is running, and the files are in the system's cache. Each photo is a small JPEG, filled up with random bytes.
"""

import datetime
import os
import statistics
import subprocess
import sys
import tempfile
import time
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "scripts/lib"))

from dated_jpegs import NEWEST, with_date
from driver import Driver, environment, logged, stop

RUNS = 3
SHARE_MAX = 0.1


def fill_album(home: Driver, name: str, photos: int, kilobytes: int) -> None:
    jpeg = (home.folder / "small.jpg").read_bytes()
    with tempfile.TemporaryDirectory(dir=home.folder) as card:
        for number in range(photos):
            dated = with_date(jpeg, NEWEST - datetime.timedelta(days=number))
            Path(card, f"IMG_{number:05}.jpg").write_bytes(dated + os.urandom(kilobytes * 1000))

        home.run("create-album", name, capture_output=True)
        home.run("add-image", card, capture_output=True)


def seconds_to_export(home: Driver, tree: str) -> float:
    began = time.monotonic()
    home.run("export", tree, "--all-albums", stdout=subprocess.DEVNULL)
    return time.monotonic() - began


def measure(folder: Path, albums: int = 10, photos: int = 100, kilobytes: int = 1000) -> float:
    """Prints the medians, and returns the second one's share of the first."""
    program = Path(os.environ.get("CALOTYPE", ROOT / "target/release/calotype")).resolve()
    home = Driver([program, "--home", "home", "--no-input"], folder, environment(folder))
    (folder / "password").write_text("a password of tests")
    home.run("apply", min((ROOT / "samples").glob("*.webp")), "small.jpg", "resize:64", "--force", capture_output=True)

    account = ["--register", "--user", "alice", "--password-file", "password"]
    with logged(folder) as streams:
        node = home.serve("up", "--no-lan", "--no-mdns", "--no-internet", *account, ready=folder / "ready", **streams)
    try:
        for number in range(albums):
            fill_album(home, f"album-{number}", photos, kilobytes)
        os.sync()

        trees = [f"tree-{run}" for run in range(RUNS)]
        first = statistics.median(seconds_to_export(home, tree) for tree in trees)
        again = statistics.median(seconds_to_export(home, tree) for tree in trees)
    finally:
        stop(node)

    print(f"{albums} albums of {photos} photos of {kilobytes} kB: first {first:.2f} s, again {again:.3f} s ({again / first:.1%})")
    return again / first


if __name__ == "__main__":
    with tempfile.TemporaryDirectory(prefix="calotype-export.") as scratch:
        share = measure(Path(scratch), *map(int, sys.argv[1:]))
    sys.exit(share > SHARE_MAX)
