"""A home with its running calotype, seen from outside: by commands with --json, by signals, and by the files on its disk."""

import json
import os
import signal
import subprocess
import sys
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

sys.path.append(str(Path(__file__).resolve().parents[2] / "lib"))

from driver import DEADLINE_SECONDS, Driver, Failed, stop

Json = dict[str, Any]

# Each seed has a network of its own, so ports can be fixed, and copied homes find each other where they were.
CENTRAL = "127.0.0.1:7440"


def until_none(complaint: Callable[[], str | None], seconds: float = DEADLINE_SECONDS) -> None:
    """Waits until there is nothing to complain of, and fails with the last complaint."""
    deadline, pause = time.monotonic() + seconds, 0.02
    while text := complaint():
        if time.monotonic() > deadline:
            raise Failed(text)
        time.sleep(pause)
        pause = min(pause * 1.5, 1)


def reply_of(command: subprocess.Popen[bytes]) -> Json:
    """The last object that a command prints. It is empty if the command was killed before that."""
    try:
        lines = command.communicate(timeout=DEADLINE_SECONDS)[0].splitlines()
    except subprocess.TimeoutExpired as error:
        raise Failed(str(error)) from error
    if not lines and command.returncode != -signal.SIGKILL:
        raise Failed(f"{command.args!r} ended with {command.returncode} and no reply")
    return json.loads(lines[-1]) if lines else {}


class Machine:
    def __init__(self, folder: Path, name: str, program: Path, address: str) -> None:
        self.folder, self.name, self.program, self.address = folder, name, program, address
        self.home = folder / name
        self.log = folder / f"{name}.log"
        self.node: subprocess.Popen[bytes] | None = None

    def driver(self) -> Driver:
        environment = {
            "PATH": os.environ["PATH"],
            "HOME": str(self.folder),
            "XDG_RUNTIME_DIR": str(self.folder / "run"),
            "CALOTYPE_HOME": str(self.home),
            "CALOTYPE_CENTRAL": CENTRAL,
            "CALOTYPE_DEVICE_NAME": self.name,
        }
        return Driver([self.program], self.folder, environment)

    def begin(self, *words: str) -> subprocess.Popen[bytes]:
        with self.log.open("ab") as log:
            return self.driver().start(*words, "--json", "--no-sync", "--yes", stdout=subprocess.PIPE, stderr=log)

    def ask(self, *words: str) -> Json:
        return reply_of(self.begin(*words))

    def must(self, *words: str) -> Json:
        reply = self.ask(*words)
        if "error" in reply:
            raise Failed(f"{self.name}: {' '.join(words)}: {reply['error']['message']}")
        return reply

    def start(self, *words: str) -> None:
        """Starts `up`, or the server that the words name."""
        ready = self.folder / f"{self.name}.ready"
        with self.log.open("ab") as log:
            self.node = self.driver().serve(*(words or ["up"]), "--listen", self.address, ready=ready, stdout=log, stderr=log)

    def check_alive(self) -> None:
        if self.node and self.node.poll() is not None:
            raise Failed(f"{self.name} ended by itself with {self.node.returncode}")

    def send(self, number: signal.Signals) -> None:
        assert self.node
        self.node.send_signal(number)

    def stop(self, number: signal.Signals = signal.SIGTERM) -> None:
        assert self.node
        stop(self.node, number)
        self.node = None

    def stored(self, blob: str) -> bytes | None:
        return read_if_there(self.home / "blobs" / blob[:2] / blob)

    def set_aside(self) -> list[bytes | None]:
        return [read_if_there(Path(folder, name)) for folder, _, names in os.walk(self.home / "set-aside") for name in names]


def read_if_there(file: Path) -> bytes | None:
    try:
        return file.read_bytes()
    except FileNotFoundError:
        return None
