"""Runs the program in the homes of a seed, with the seed's clock, and keeps the story of what was typed."""

import fcntl
import json
import os
import signal
import subprocess
import time
from collections import Counter
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from driver import DEADLINE_SECONDS, Driver, Failed, Process, environment, stop
from storages import PROGRAM, Words, fake_clock

from .things import Broken, Computer, Home, NotPossible

# Each seed has a network of its own, so the port is free.
CENTRAL = "127.0.0.1:7000"
SETTINGS = 'purge_delay = "0s"\nmdns = false\ninternet = false\n'
PASSWORD = ("--password-file", "password")
# This is no deadline: the others may be off, and then the command is expected to give up.
SYNC = ("sync", "--timeout", "3s")
# A command on a computer that is off then loads only its album, as it would beside large ones, and says so.
ONE_ALBUM = {"CALOTYPE_TEST_LEAVE_OUT_SMALL_ALBUMS": "1", "CALOTYPE_LOG": "node::loading=debug"}
# The exit code of a command that names what it had to leave out.
PARTLY_DONE = 7
# Exit codes above this one mean a panic.
EXIT_CODE_MAX = 7


@dataclass
class Result:
    code: int
    text: str

    @property
    def reply(self) -> dict[str, Any]:
        """The last object that a command printed with --json."""
        objects = [line for line in self.text.splitlines() if line.startswith("{")]
        return json.loads(objects[-1]) if objects else {}


def comes_true(condition: Callable[[], object]) -> bool:
    """Waits for something that has to happen. False means that the deadline has passed."""
    return try_for(DEADLINE_SECONDS, condition)


def try_for(seconds: float, condition: Callable[[], object]) -> bool:
    """Gives some time to something that may never happen. The pauses grow, since most conditions cost a command."""
    deadline = time.monotonic() + seconds
    pause = 0.1
    while not condition():
        if time.monotonic() > deadline:
            return False
        time.sleep(pause)
        pause = min(2 * pause, 10)
    return True


def is_closed(home: Home) -> bool:
    try:
        with (home.path / "lock").open() as lock:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        return False
    except FileNotFoundError:
        pass
    return True


class Processes:
    """A command on a computer that is off starts a node of its own, which ends with it."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        (folder / "password").write_text("a password of tests\n")
        self.day = 0
        self.story: list[str] = []
        self.command_count = 0
        # How often each command has worked, by its first word and by its first two words.
        self.worked: Counter[str] = Counter()
        # If set, the computer of the next command loses power after so many seconds.
        self.kill_after: float | None = None
        self.central = self.start_central()

    def tell(self, line: str) -> None:
        self.story.append(line.replace(f"{self.folder}/", ""))

    def clock(self) -> dict[str, str]:
        return fake_clock(f"+{self.day}d") if self.day else {}

    def start_central(self) -> Process:
        driver = Driver([PROGRAM], self.folder, environment(self.folder, **self.clock()))
        words = ["central", "--listen", CENTRAL, "--data", "central", "--no-mdns"]
        return driver.serve(*words, ready=self.folder / "ready", stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)

    def advance_clock(self, days: int) -> None:
        """All computers must be off, since a process reads its clock's offset only at its start."""
        stop(self.central)
        self.day += days
        self.central = self.start_central()

    def driver(self, home: Home) -> Driver:
        computer = home.computer
        computer.last_day_on = self.day

        variables = {"CALOTYPE_COMPUTER": computer.name, "CALOTYPE_TEST_LAN": "127.0.0.1", "XDG_RUNTIME_DIR": str(self.folder)}
        if not computer.is_alone:
            variables["CALOTYPE_CENTRAL"] = CENTRAL

        command: Words = [PROGRAM, "--home", home.path, "--device-name", computer.name, "--no-input"]
        return Driver(command, self.folder, environment(computer.disk.folder, **variables, **ONE_ALBUM, **self.clock()))

    def start(self, home: Home, *words: str | Path) -> Process:
        self.command_count += 1
        self.tell(f"{home.user}@{home.computer.name}$ {' '.join(map(str, words)).removesuffix(' --json')}")
        return self.driver(home).start(*words, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, process_group=0)

    def finish(self, process: Process) -> Result:
        try:
            text, _ = process.communicate(timeout=DEADLINE_SECONDS)
        except subprocess.TimeoutExpired as error:
            raise Broken(f"the command has not ended after {DEADLINE_SECONDS} s") from error

        if "only one album is loaded" in text:
            self.worked["starts with one album"] += 1

        result = Result(process.returncode, text)
        if not 0 <= result.code <= EXIT_CODE_MAX:
            raise Broken(f"the command has crashed with {result.code}: {text}")
        if result.code != 0:
            self.tell(f"    exit {result.code}: {result.reply.get('error', {}).get('message') or text.strip()[-300:]}")
        return result

    def run_for_text(self, home: Home, *words: str | Path) -> Result:
        process = self.start(home, *words)
        if self.kill_after is not None:
            with suppress(subprocess.TimeoutExpired):
                process.wait(self.kill_after)
            self.kill_after = None
            self.kill(home.computer, process)
            raise NotPossible

        result = self.finish(process)
        if result.code == 0:
            self.worked.update({str(words[0]), " ".join(map(str, words[:2]))})
        return result

    def run(self, home: Home, *words: str | Path) -> Result:
        """Gives a command that may fail."""
        return self.run_for_text(home, *words, "--json")

    def do(self, home: Home, *words: str | Path) -> dict[str, Any]:
        """Gives a command without which the step cannot go on."""
        result = self.run(home, *words)
        if result.code != 0:
            raise NotPossible
        return result.reply

    def ask(self, home: Home, *words: str | Path) -> dict[str, Any]:
        """Gives a command that only looks. It is never killed, and does not count as drawn."""
        return self.finish(self.start(home, *words, "--no-sync", "--json")).reply

    def switch_on(self, computer: Computer) -> None:
        if computer.node:
            return

        self.tell(f"{computer.name} is switched on")
        with (self.folder / f"{computer.name}.log").open("a") as log:
            try:
                driver = self.driver(computer.homes[0])
                computer.node = driver.serve("up", ready=self.folder / "ready", stdout=log, stderr=log, process_group=0)
            except Failed as failure:
                raise Broken(f"{computer.name} does not start: {Path(log.name).read_text()[-500:]}") from failure
        self.worked["up"] += 1

    def switch_off(self, computer: Computer) -> None:
        if computer.node:
            self.tell(f"{computer.name} is switched off")
            code = stop(computer.node)
            computer.node = None
            if not 0 <= code <= EXIT_CODE_MAX:
                raise Broken(f"the node of {computer.name} has crashed with {code}")
        self.wait_until_closed(computer)

    def kill(self, computer: Computer, command: Process | None = None) -> None:
        self.tell(f"{computer.name} is killed")
        for process in computer.node, command:
            if process and process.poll() is None:
                os.killpg(process.pid, signal.SIGKILL)
                process.wait()
        computer.node = None
        self.wait_until_closed(computer)

    def wait_until_closed(self, computer: Computer) -> None:
        """The nodes of a household end a moment after the first."""
        if not comes_true(lambda: all(is_closed(home) for home in computer.homes)):
            raise Broken(f"a node of {computer.name} goes on running")
