"""No photo goes without a word: random commands on real processes, held against a plain model.

After each step every photo that was not purged is on a member's machine, or was named to a person. Whenever all have met, nobody
counts more copies than there are. In most seeds one machine runs the released program.
A seed fixes the draws but not the timing, so a failed one leaves its steps, homes and logs.
"""

import argparse
import json
import os
import random
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from machine import Failed
from steps import Steps
from world import USER_OF, World

# Nothing leaves this network, and no process outlives its seed.
NAMESPACES = ["unshare", "--user", "--map-root-user", "--net", "--pid", "--mount-proc", "--fork", "--kill-child"]
HOMES = "homes"


def arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="python3 scripts/faults/last_copy", description=__doc__)
    parser.add_argument("program", type=Path, help="the calotype that is tested")
    parser.add_argument("released", type=Path, help="the calotype of the last release")
    parser.add_argument("--seeds", type=int, default=30, help="how many (30)")
    parser.add_argument("--first", type=int, default=1, help="the first seed (1)")
    parser.add_argument("--steps", type=int, default=30, help="of each seed (30)")
    parser.add_argument("--jobs", type=int, default=4, help="seeds side by side (4)")
    parser.add_argument("--inside", type=Path, help=argparse.SUPPRESS)
    given = parser.parse_args()
    for program in given.program, given.released:
        if not program.is_file():
            parser.error(f"no program at {program}")
    if min(given.seeds, given.steps, given.jobs) < 1:
        parser.error("seeds, steps and jobs must be at least 1")
    return given


def inside(given: argparse.Namespace, folder: Path) -> None:
    """Makes the homes, or plays the seed that the folder is named after. The last line is the tally, or what went wrong."""
    # The first process of a namespace gets no signal for which it has no handler.
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    names = [*USER_OF, "central"]
    if folder.name == HOMES:
        folder.mkdir()
        return World(folder, dict.fromkeys(names, given.released.resolve())).make_homes()
    shutil.copytree(folder.parent / HOMES, folder)
    chance = random.Random(int(folder.name))
    released = chance.choice([*USER_OF, None])
    world = World(folder, {name: (given.released if name == released else given.program).resolve() for name in names})
    world.log(f"the released program runs on {released or 'no machine'}")
    Steps(world, chance).play(given.steps)
    for machine in *world.machines.values(), world.central:
        machine.stop()
    shutil.rmtree(folder)
    print(json.dumps(world.tally))


def in_namespaces(folder: Path) -> str | None:
    """The last line, or nothing after a failure."""
    log, began = folder.with_suffix(".steps"), time.monotonic()
    with log.open("w") as out:
        command = [*NAMESPACES, sys.executable, *sys.argv, "--inside", str(folder)]
        has_failed = subprocess.run(command, stdout=out, stderr=out, check=False).returncode != 0
    last = log.read_text().strip().rpartition("\n")[2]
    print(f"SEED {folder.name}: {last} ({log})" if has_failed else f"{folder.name}: ok in {time.monotonic() - began:.0f} s", flush=True)
    return None if has_failed else last


def all_seeds(given: argparse.Namespace) -> None:
    folder = Path(tempfile.mkdtemp(prefix="last-copy."))
    if in_namespaces(folder / HOMES) is None:
        raise Failed("the homes could not be made")
    with ThreadPoolExecutor(given.jobs) as pool:
        results = list(pool.map(in_namespaces, (folder / str(given.first + it) for it in range(given.seeds))))
    tally: Counter[str] = sum((Counter(json.loads(it)) for it in results if it), Counter())
    print(", ".join(f"{count} {what}" for what, count in sorted(tally.items())))
    times = os.times()
    print(f"{given.seeds} seeds, {results.count(None)} failed, {times.children_user + times.children_system:.0f} s of processor time")
    if None in results:
        raise Failed(f"steps, homes and logs are in {folder}")
    shutil.rmtree(folder)


def main() -> None:
    given = arguments()
    try:
        if given.inside:
            inside(given, given.inside)
        else:
            all_seeds(given)
    except Failed as failure:
        sys.exit(str(failure))
    except KeyboardInterrupt:
        sys.exit(130)


if __name__ == "__main__":
    main()
