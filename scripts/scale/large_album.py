"""Measures programs on one large album, one after the other, and prints a Markdown table with the last one's ratio to the first.

    python3 scripts/scale/large_album.py [--entries N] [--under COMMAND] [--loop] PROGRAM…

The album's entries have no files; each is rated and tagged. Times are the node's processor time. Everything is on loopback.
"""

import argparse
import hashlib
import json
import os
import re
import shlex
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from pathlib import Path

sys.path.insert(0, str(Path(__file__).parent.parent / "bench"))
from loopback import Peers

QUESTIONS = [
    # The first one also has the filters test themselves, whatever the album.
    "status --json",
    "status",
    "log --limit 20",
    "get-images -n 40 --sort name",
    "get-images -n 40 --tag beach",
    "search image-012345",
]
# In this order. Those with `!` are meant to fail. The second member is removed halfway, as it would compete for the processor.
LONG_COMMANDS = [
    "sync", "block b", "unblock b", "sync", "storage keep previews", "storage keep all", "remove-user b --yes",
    "get-images", "get-images -n 40 --sort rating", "log -n 20 --json", "!info no-such-image", "!comments no-such-image", "timeline", "tags",
    "storage", "holders -n 40", "members", "duplicates", "places", "search beach -n 40", "get-or-set -n 40", "doctor", "why image-012345.jpg",
    "pin *", "unpin *", "tag sun *", "rate-image * 5", "undo", "!backup copy", "remove-image *", "trash -n 40", "undo",
    "purge image-012345.jpg --yes", "purge image-01* --yes", "purges", "delete-album trip --yes", "quit-album trip --yes",
]  # fmt: skip


class Nodes(Peers):
    """`under` is put before the command of each node."""

    under: list[str]

    def command(self, user: str, *words: str | Path) -> list[str | Path]:
        return [*(self.under if words[:1] == ("up",) else []), *super().command(user, *words)]

    def seconds(self, user: str) -> float:
        # The clock that clock_getcpuclockid(3) gives on Linux. /proc counts only in steps of 10 ms.
        return time.clock_gettime((~self.running[user].pid << 3) | 2)

    def peak_mb(self, user: str) -> float:
        status = Path(f"/proc/{self.running[user].pid}/status").read_text()
        return int(status.split("VmHWM:")[1].split()[0]) / 1000

    def says(self, user: str, *words: str) -> str:
        return self.run(user, *words, stdout=subprocess.PIPE).stdout.decode()

    def restart(self) -> None:
        """Without a password, as a service starts."""
        with open(self.at / "a.log", "w") as log:
            self.running["a"] = self.driver("a", "up").serve(ready=self.at / "a.ready", stdout=subprocess.DEVNULL, stderr=log)

    def wait_for_rest(self, user: str) -> None:
        """Until the node takes less than a tenth of a core, a minute at most."""
        for _ in range(200):
            before = self.seconds(user)
            time.sleep(0.3)
            if self.seconds(user) - before < 0.03:
                return

    def wait_until(self, holds: Callable[[], bool], pause: float) -> None:
        deadline = time.monotonic() + 1800
        while not holds():
            assert time.monotonic() < deadline and all(node.poll() is None for node in self.running.values()), "a node hangs or has ended"
            time.sleep(pause)


def fill(nodes: Nodes, entries: int) -> dict[str, float]:
    nodes.up("a")
    nodes.run("a", "create-album", "trip")
    nodes.down("a")
    # Names in no order.
    lines = (f"/addImage image-{n * 7919 % entries:06}.jpg {hashlib.sha256(b'%d' % n).hexdigest()} 1000\n" for n in range(entries))
    (nodes.at / "script").write_text("".join(lines))
    before = os.times()
    with open(nodes.at / "script") as script:
        nodes.run("a", stdin=script)
    _, _, user, system, elapsed = (now - then for now, then in zip(os.times(), before))
    nodes.restart()
    nodes.run("a", "rate-image", "*", "4")
    nodes.run("a", "tag", "beach", "*")
    rows = {
        "a scripted add, ms": (user + system) * 1000 / entries,
        "the same by the clock, ms": elapsed * 1000 / entries,
        "most memory while rating and tagging all, MB": nodes.peak_mb("a"),
    }
    nodes.down("a")
    return rows


def ask(nodes: Nodes) -> dict[str, float]:
    nodes.restart()
    rows = {"start, s": nodes.seconds("a"), "resident after it, MB": nodes.resident_mb("a")}
    # What a start leaves to the background is not charged to the first question.
    time.sleep(5)
    rows["the 5 s after it, s"] = nodes.seconds("a") - rows["start, s"]
    for question in QUESTIONS:
        before = nodes.seconds("a")
        assert nodes.says("a", *question.split())
        rows[f"`{question}`, s"] = nodes.seconds("a") - before
    before = nodes.seconds("a")
    time.sleep(20)
    return {**rows, "the 20 s of idling after these, s": nodes.seconds("a") - before, "resident then, MB": nodes.resident_mb("a")}


def join(nodes: Nodes) -> dict[str, float]:
    nodes.up("b")
    before = nodes.seconds("b")
    nodes.run("a", "add-user", "b")
    # A released program gives up waiting before the history has arrived.
    nodes.wait_until(lambda: nodes.start("b", "enter-album", "trip").wait() == 0, 1)
    time.sleep(5)
    rows = {"a newcomer gets it, s": nodes.seconds("b") - before, "the newcomer's most memory, MB": nodes.peak_mb("b")}
    assert len({json.loads(nodes.says(user, "get-images", "-n", "1", "--tag", "beach", "--json"))["total"] for user in "ab"}) == 1
    return rows


def beside(nodes: Nodes, command: str, probe: Callable[[], object]) -> tuple[float, float]:
    """Runs a command. Returns the milliseconds of the longest turn of the node's loop, and the most that `probe` takes meanwhile."""
    with open(nodes.at / "a.log") as log:
        log.read()
        running, longest = nodes.start("a", *command.lstrip("!").split()), 0.0
        while running.poll() is None:
            began = time.monotonic()
            probe()
            longest = max(longest, time.monotonic() - began)
            time.sleep(0.02)
        # What it leaves to the background counts too.
        nodes.wait_for_rest("a")
        turns = [int(ms) for ms in re.findall(r"a long turn ms=(\d+)", log.read())]
    if (running.returncode != 0) != command.startswith("!"):
        print(f"`{command}` ended with {running.returncode}", file=sys.stderr)
    return max(turns, default=0), longest * 1000


def hold_up(nodes: Nodes) -> None:
    def chat() -> None:
        line = f"at {time.monotonic()}"
        nodes.run("b", "say", line)
        nodes.wait_until(lambda: line in nodes.says("a", "chat", "-n", "1"), 0.01)

    def row(title: str, turn: float, wait: float) -> None:
        print(f"| {title} | {turn or 'below 5'} | {wait:.0f} | {nodes.peak_mb('a'):.0f} |", flush=True)
        # Begins the count of the peak anew (proc_pid_clear_refs(5)).
        Path(f"/proc/{nodes.running['a'].pid}/clear_refs").write_text("5")

    print("\n| by the clock | the loop's longest turn, ms | the longest `chat` beside it, ms | most memory, MB |\n|---|---|---|---|")
    row("`tag sea *`; here a member's line is said, and has to arrive", *beside(nodes, "tag sea *", chat))
    for command in LONG_COMMANDS:
        row(f"`{command.lstrip('!')}`", *beside(nodes, command, lambda: nodes.start("a", "chat", "-n", "1").wait()))
        if command.startswith("remove-user"):
            nodes.down("b")


def measure(program: Path, flags: argparse.Namespace) -> dict[str, float]:
    with tempfile.TemporaryDirectory() as folder:
        nodes = Nodes(program.resolve(), Path(folder) / "homes")
        nodes.under = shlex.split(flags.under)
        nodes.env["CALOTYPE_LOG"] = "node::run=debug"
        try:
            rows = fill(nodes, flags.entries) | ask(nodes) | join(nodes)
            print(program, rows, file=sys.stderr)
            if flags.loop and program == flags.programs[-1]:
                hold_up(nodes)
            return rows
        finally:
            for user in list(nodes.running):
                nodes.down(user)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("programs", nargs="+", type=Path)
    parser.add_argument("--entries", type=int, default=300_000, help="more than 12,345")
    parser.add_argument("--under", default="", help="starts each node, such as 'systemd-run --user --scope -p MemoryMax=512M'")
    parser.add_argument("--loop", action="store_true", help="also: how long commands hold up the last program's node, by the clock")
    flags = parser.parse_args()
    tables = [measure(program, flags) for program in flags.programs]
    print(f"\n| {flags.entries:,} entries | {' | '.join(map(str, flags.programs))} | ratio |\n{'|---' * (len(tables) + 2)}|")
    for row, last in tables[-1].items():
        cells = [f"{table[row]:.{0 if table[row] >= 20 else 3}f}" if row in table else "" for table in tables]
        print(f"| {row} | {' | '.join(cells)} | {f'{last / tables[0][row]:.3f}' if tables[0].get(row) else ''} |")


if __name__ == "__main__":
    main()
