"""Times a start, `status`, `info` and one edit from another member in a very large album, beside the last release. Prints a Markdown
table, and ends with 1 if one of them takes more than a tenth longer.

    python3 scripts/scale/beside_release.py FOLDER RELEASED PROGRAM [--entries N] [--rounds N]

The release makes the homes of two members once, and FOLDER keeps them for later runs. The entries have no files; each is rated and
tagged. Each program gets a copy of the homes, and they take turns. Times are the node's processor time, and the best round counts.
Both programs must be of the same kind of build. Everything is on loopback.
"""

import argparse
import hashlib
import json
import shutil
import subprocess
import sys
import tempfile
import time
from collections import defaultdict
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path

sys.path.insert(0, str(Path(__file__).parent.parent / "bench"))
from loopback import QUIET, Peers

RATIO_MAX = 1.1
# How often a command is given in each round. The mean counts, since one call is too short to measure.
REPEATS = 10
# A very large album needs longer than the deadline of the checks.
WAIT_SECONDS_MAX = 3600
IMAGE = "image-000000.jpg"


class Members(Peers):
    """`a` is measured, and `b` makes the edits."""

    def __init__(self, program: Path, at: Path) -> None:
        super().__init__(program.resolve(), at)
        self.env["CALOTYPE_TEST_CHEAP_PASSWORDS"] = "1"
        self.times: dict[str, list[float]] = defaultdict(list)

    def switch_on(self, user: str) -> None:
        self.env["CALOTYPE_COMPUTER"] = user
        self.running[user] = self.driver(user, "up").serve(ready=self.at / f"{user}.ready", **QUIET)

    @contextmanager
    def ending_nodes(self) -> Iterator[None]:
        try:
            yield
        finally:
            for user in reversed(list(self.running)):
                self.down(user)

    def says(self, user: str, *words: str) -> str:
        return self.run(user, *words, stdout=subprocess.PIPE).stdout.decode()

    def wait_until(self, condition: Callable[[], bool]) -> None:
        deadline = time.monotonic() + WAIT_SECONDS_MAX
        while not condition():
            assert time.monotonic() < deadline, "a node hangs"
            assert all(node.poll() is None for node in self.running.values()), "a node has ended"
            time.sleep(0.5)

    def sync(self) -> None:
        self.wait_until(lambda: self.start("b", "sync").wait() == 0)

    def seconds(self) -> float:
        # The clock that clock_getcpuclockid(3) gives on Linux. /proc counts only in steps of 10 ms.
        return time.clock_gettime((~self.running["a"].pid << 3) | 2)

    def seconds_at_rest(self) -> float:
        """Includes what a start or a command leaves to the background."""

        def is_resting() -> bool:
            before = self.seconds()
            time.sleep(1.5)
            return self.seconds() - before < 0.03

        self.wait_until(is_resting)
        return self.seconds()

    @contextmanager
    def measuring(self, title: str) -> Iterator[None]:
        before = self.seconds_at_rest()
        yield
        self.times[title].append((self.seconds_at_rest() - before) / REPEATS)


def make_homes(members: Members, entries: int) -> None:
    for user in "ab":
        members.run(user, "register", user, "--password-file", "pw")
    members.run("a", "create-album", "trip")

    # Stepping by a prime puts the names in no order.
    lines = (f"/addImage image-{n * 7919 % entries:06}.jpg {hashlib.sha256(b'%d' % n).hexdigest()} 1000\n" for n in range(entries))
    members.run("a", input="".join(lines).encode())

    members.switch_on("a")
    members.run("a", "rate-image", "*", "4")
    members.run("a", "tag", "beach", "*")
    members.run("a", "add-user", "b")

    members.switch_on("b")
    members.wait_until(lambda: members.start("b", "enter-album", "trip").wait() == 0)
    members.sync()
    assert json.loads(members.says("b", "get-images", "-n", "1", "--tag", "beach", "--json"))["total"] == entries


def kept_homes(options: argparse.Namespace) -> Path:
    kept: Path = options.folder.resolve() / str(options.entries)
    if not kept.exists():
        with tempfile.TemporaryDirectory(dir=kept.parent) as folder:
            members = Members(options.released, Path(folder, "new"))
            with members.ending_nodes():
                make_homes(members, options.entries)
            members.at.rename(kept)
    return kept


def measure_round(members: Members) -> None:
    members.switch_on("a")
    members.times["a start, until the node is ready"].append(members.seconds())
    members.times["a start, until it rests"].append(members.seconds_at_rest())

    members.switch_on("b")
    members.sync()
    for words in ["status"], ["info", IMAGE]:
        before = members.seconds_at_rest()
        members.run("a", *words)
        members.times[f"the first `{words[0]}`"].append(members.seconds() - before)

        with members.measuring(f"a further `{words[0]}`"):
            for _ in range(REPEATS):
                members.run("a", *words)

    with members.measuring("taking in one caption from the other member"):
        for _ in range(REPEATS):
            caption = f"written at {time.time_ns()}"
            members.run("b", "caption", IMAGE, caption)
            # Edits that arrive together would share their cost.
            time.sleep(0.5)
    assert caption in members.says("a", "info", IMAGE, "--json"), "the edit has not arrived within the measured time"


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    for name in "folder", "released", "program":
        parser.add_argument(name, type=Path)
    parser.add_argument("--entries", type=int, default=300_000)
    parser.add_argument("--rounds", type=int, default=3, help="(3); the first also pays for opening a copied home. 0 only makes the homes")
    options = parser.parse_args()

    options.folder.mkdir(parents=True, exist_ok=True)
    kept = kept_homes(options)
    with tempfile.TemporaryDirectory(dir=kept.parent) as folder:
        released = Members(options.released, Path(folder, "old"))
        current = Members(options.program, Path(folder, "new"))
        for members in released, current:
            for name in "a", "b", "central":
                shutil.copytree(kept / name, members.at / name)

        for members in [released, current] * options.rounds:
            with members.ending_nodes():
                measure_round(members)

    print(f"| {options.entries:,} entries | release | this program | ratio |\n|---|---|---|---|")
    is_met = True
    for title, times in released.times.items():
        theirs = min(times)
        ours = min(current.times[title])
        is_met &= ours <= RATIO_MAX * theirs
        print(f"| {title} | {1000 * theirs:,.1f} ms | {1000 * ours:,.1f} ms | {ours / theirs:.2f} × |")
    return 0 if is_met else 1


if __name__ == "__main__":
    sys.exit(main())
