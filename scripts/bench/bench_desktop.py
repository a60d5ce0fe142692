"""Prints the table of what a desktop user feels all day: quick commands beside a large album, the first `status`, and idling.

    python3 scripts/bench/bench_desktop.py PROGRAM [EARLIER] [--homes FOLDER] [--rows ROW…]

The large homes stay in FOLDER for the next run. Their entries have no files, and each is rated and tagged.
"""

import argparse
import hashlib
import json
import os
import re
import resource
import shutil
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from statistics import median

sys.path.append(str(Path(__file__).resolve().parent.parent / "lib"))

import idle_rows
from driver import Driver, Process, environment, stop

SAMPLES = Path(__file__).resolve().parents[2] / "samples"
ONE_SHOT_ENTRIES = 100_000
STATUS_ENTRIES = 150_000
START_ENTRIES = 300_000
ONE_SHOT_ROUNDS = 15
STARTS = 5
# What a start leaves to the background is not charged to the first command.
SETTLING_S = 2

# By the title of the row.
Figures = dict[str, str]


@dataclass
class Cost:
    clock: float
    processor: float


def ratio_text(costs: list[Cost], beside: list[Cost]) -> str:
    clock, other_clock = (median(cost.clock for cost in side) for side in (costs, beside))
    processor, other_processor = (median(cost.processor for cost in side) for side in (costs, beside))
    return f"{clock / other_clock:.2f} × ({clock * 1000:.0f} and {other_clock * 1000:.0f} ms); processor time {processor / other_processor:.2f} ×"


class Home:
    """A home with the album `small` of two photos, and unless `entries` is 0 with the current album `large`."""

    def __init__(self, program: Path, homes: Path, entries: int) -> None:
        self.folder = homes / str(entries)
        self.node: Process | None = None
        command: list[str | Path] = [program, "--home", self.folder / "home", "--no-lan", "--no-mdns", "--no-internet"]
        self.driver = Driver(command, self.folder, environment(self.folder))

        if not (self.folder / "complete").exists():
            print(f"making {self.folder}", file=sys.stderr)
            shutil.rmtree(self.folder, ignore_errors=True)
            self.folder.mkdir(mode=0o700, parents=True)
            self.fill(entries)
            (self.folder / "complete").touch()

    def run(self, *words: str | Path, **options: object) -> str:
        result = self.driver.run(*words, check=False, capture_output=True, text=True, **options)
        assert result.returncode == 0, f"{words}: {result.stderr}"
        return str(result.stdout)

    def fill(self, entries: int) -> None:
        (self.folder / "password").write_text("a password of benches\n")
        self.run("register", "alice", "--password-file", "password")
        self.run("create-album", "small")
        for number, photo in enumerate(sorted(SAMPLES.rglob("*.webp"))[:2]):
            self.run("add-image", photo, "--as", f"{number}.webp")
        if not entries:
            return

        self.run("create-album", "large")
        # The names are in no order.
        lines = (f"/addImage image-{n * 7919 % entries:06}.jpg {hashlib.sha256(b'%d' % n).hexdigest()} 1000\n" for n in range(entries))
        self.run(input="".join(lines))
        self.run("rate-image", "*", "4")
        self.run("tag", "beach", "*")
        assert json.loads(self.run("get-images", "-n", "1", "--json"))["total"] == entries

    @contextmanager
    def running(self) -> Iterator[None]:
        node = self.node = self.driver.serve("up", ready=self.folder / "ready", stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        try:
            time.sleep(SETTLING_S)
            yield
        finally:
            self.node = None
            stop(node)

    def processor_seconds(self) -> float:
        """Those of all ended commands, and of the node by the clock that clock_getcpuclockid(3) gives on Linux."""
        commands = resource.getrusage(resource.RUSAGE_CHILDREN)
        node = time.clock_gettime((~self.node.pid << 3) | 2) if self.node else 0
        return commands.ru_utime + commands.ru_stime + node

    def cost(self, *words: str) -> Cost:
        clock, processor = time.monotonic(), self.processor_seconds()
        self.run(*words)
        return Cost(time.monotonic() - clock, self.processor_seconds() - processor)


def one_shots(program: Path, folder: Path) -> Figures:
    homes = [Home(program, folder, ONE_SHOT_ENTRIES), Home(program, folder, 0)]
    # The first command of a day, or after another version, loads all albums.
    for home in homes:
        home.run("list")

    figures = {}
    for command in "get-images", "rate-image":
        costs: list[list[Cost]] = [[], []]
        for number in range(ONE_SHOT_ROUNDS):
            # The same rating again would write nothing.
            arguments = ["0.webp", str(1 + number % 5)] if command == "rate-image" else []
            for home, its_costs in zip(homes, costs):
                its_costs.append(home.cost(command, *arguments, "--album", "small"))

        title = f"one-shot `{command}` in a small album, with another of {ONE_SHOT_ENTRIES:,} entries in the home, beside a home without it"
        figures[title] = ratio_text(*costs)
    return figures


def first_status(program: Path, folder: Path) -> Figures:
    statuses, pages = [], []

    # A home remembers that a program file has tested its filters. This copy is new to it.
    with tempfile.TemporaryDirectory() as copies:
        Home(program, folder, STATUS_ENTRIES)
        home = Home(Path(shutil.copy(program, copies)), folder, STATUS_ENTRIES)
        for _ in range(1 + STARTS):
            with home.running():
                statuses.append(home.cost("status"))
                pages.append(home.cost("get-images", "-n", "40"))

    return {
        f"the first `status` after a start with {STATUS_ENTRIES:,} entries, beside a page of 40 images": ratio_text(statuses[1:], pages),
        "the same at once after an update, while the filters test themselves": ratio_text(statuses[:1], pages),
    }


def first_sync(program: Path, _homes: Path) -> Figures:
    """By bench_first_sync.sh, which makes its own homes and networks. The variable REPEATS sets the number of commands in each row."""
    script = Path(__file__).resolve().with_name("bench_first_sync.sh")
    repeats = os.environ.get("REPEATS", "25")
    printed = subprocess.check_output([script, repeats], env={**os.environ, "CALOTYPE": str(program)}, text=True)

    titles = {
        "alone": "`ls` in an album without other devices, with the default settings (goal: at most 1.1 × the earlier time)",
        "online": "`ls` with a member online in the local network (goal: at most 0.3 s more)",
        "off": "`ls` while all other members are off (goal: at most 0.3 s more)",
    }
    times = dict(re.findall(r"ok: (\w+): ([\d.]+ ms)", printed))
    if times.keys() != titles.keys():
        raise RuntimeError(f"bench_first_sync.sh has not measured all: {printed}")
    return {title: times[case] for case, title in titles.items()}


def start_and_status(program: Path, folder: Path) -> Figures:
    home = Home(program, folder, START_ENTRIES)

    # The first one also has the filters test themselves.
    costs = [home.cost("status") for _ in range(1 + STARTS)][1:]
    clock = median(cost.clock for cost in costs)
    processor = median(cost.processor for cost in costs)
    return {f"a start and `status` with {START_ENTRIES:,} entries": f"{clock * 1000:.0f} ms; processor time {processor * 1000:.0f} ms"}


def single_row(title: str, measure: Callable[[Path, Path], float], form: str) -> Callable[[Path, Path], Figures]:
    def figures(program: Path, _homes: Path) -> Figures:
        with tempfile.TemporaryDirectory() as folder:
            return {title: form.format(measure(program, Path(folder)))}

    return figures


ROWS: dict[str, Callable[[Path, Path], Figures]] = {
    "one-shot": one_shots,
    "first-sync": first_sync,
    "wake-ups": single_row("wake-ups of an idle node with one linked peer, in a local network, with the default settings", idle_rows.wake_ups, "{:.1f} a second"),
    "household": single_row("processor time of an idle household", idle_rows.household_percent, "{:.3f} %"),
    "status": first_status,
    "start": start_and_status,
    "spread": single_row("26 MB from one of 12 homes to all, in times of one upload", idle_rows.spread_ratio, "{:.2f} ×"),
}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("program", type=Path)
    parser.add_argument("earlier", type=Path, nargs="?", help="another program, for a column of its own")
    parser.add_argument("--homes", type=Path, metavar="FOLDER", help="where the large homes are kept; without it they are made anew")
    parser.add_argument("--rows", nargs="+", choices=ROWS, default=list(ROWS))
    flags = parser.parse_args()

    programs = {"earlier": flags.earlier} if flags.earlier else {}
    programs["measured"] = flags.program
    print(f"| | {' | '.join(programs)} |\n{'|---' * (len(programs) + 1)}|", flush=True)

    with tempfile.TemporaryDirectory() as temporary:
        homes = (flags.homes or Path(temporary)).resolve()
        for row in flags.rows:
            # Each has its own homes, since a program cannot open one that a newer one has opened.
            columns = [ROWS[row](program.resolve(), homes / name) for name, program in programs.items()]
            for title in columns[0]:
                print(f"| {title} | {' | '.join(column[title] for column in columns)} |", flush=True)


if __name__ == "__main__":
    main()
