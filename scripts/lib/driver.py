"""How the Python checks and benchmarks start calotype and other servers, wait until they serve, and end them."""

import os
import signal
import subprocess
import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any

# The one deadline of all waits; waiting.sh reads the same file. It only ends a script that hangs, so it is far longer than anything
# takes, also with a very large home on a busy computer.
DEADLINE_SECONDS = int(Path(__file__).with_name("deadline_seconds.txt").read_text())
# Benchmarks measure the time to start, so the pause between two looks is short.
PAUSE_S = 0.005
# No notice may reach the developer's desktop, and no request their router.
KEEP_TO_ITSELF = {"CALOTYPE_NO_DESKTOP": "1", "CALOTYPE_NO_PORT_MAPPING": "1"}

Process = subprocess.Popen[Any]


class Failed(Exception):
    """A program has broken a promise, or the check cannot go on."""


def environment(folder: Path, **more: str) -> dict[str, str]:
    """One with nothing of the user's own: no settings, keys or proxy."""
    folders = {"PATH": os.environ["PATH"], "HOME": str(folder), "XDG_RUNTIME_DIR": str(folder)}
    return {**folders, "CALOTYPE_TEST_CHEAP_PASSWORDS": "1", **KEEP_TO_ITSELF, **more}


def wait_until_ready(process: Process, is_ready: Callable[[], bool]) -> None:
    """Fails at once if the process ends. If the wait fails or is interrupted, the process is killed."""
    deadline = time.monotonic() + DEADLINE_SECONDS
    try:
        while not is_ready():
            if process.poll() is not None:
                printed = process.communicate()[0] or ""
                raise Failed(f"{process.args!r} ended with {process.returncode} before it was ready {printed}")
            if time.monotonic() > deadline:
                raise Failed(f"{process.args!r} is not ready after {DEADLINE_SECONDS} s")
            time.sleep(PAUSE_S)
    except BaseException:
        stop(process, signal.SIGKILL)
        raise


def stop(process: Process, number: signal.Signals = signal.SIGTERM) -> int:
    """Sends the signal, and returns the exit code."""
    process.send_signal(number)
    try:
        return process.wait(DEADLINE_SECONDS)
    except subprocess.TimeoutExpired as error:
        process.kill()
        process.wait()
        raise Failed(f"{process.args!r} has not ended {DEADLINE_SECONDS} s after {number.name}") from error


@dataclass
class Driver:
    """Runs calotype for one home. `command` is the program with the flags that each call gets; `options` are those of `subprocess`."""

    command: Sequence[str | Path]
    folder: Path
    env: dict[str, str]

    def _options(self, given: dict[str, Any]) -> dict[str, Any]:
        no_input = {} if "input" in given else {"stdin": subprocess.DEVNULL}
        return {"cwd": self.folder, "env": self.env | KEEP_TO_ITSELF, **no_input, **given}

    def start(self, *words: str | Path, **options: object) -> Process:
        return subprocess.Popen([*self.command, *words], **self._options(options))

    def run(self, *words: str | Path, check: bool = True, **options: object) -> subprocess.CompletedProcess[Any]:
        return subprocess.run([*self.command, *words], check=check, **self._options(options))

    def serve(self, *words: str | Path, ready: Path, **options: object) -> Process:
        """Starts `up` or `central`, and returns when it has written the file `ready`."""
        # A process that was killed has left its file behind.
        ready.unlink(missing_ok=True)

        process = self.start(*words, "--ready-file", ready, **options)
        wait_until_ready(process, ready.exists)
        return process


@contextmanager
def logged(folder: Path) -> Iterator[dict[str, Any]]:
    """The options that send a process's output to the file `output`. If its start fails, the error shows that file."""
    with (folder / "output").open("ab") as log:
        try:
            yield {"stdout": log, "stderr": log}
        except Failed as failure:
            raise Failed(f"{failure}\n{(folder / 'output').read_text()}") from None


@contextmanager
def running(words: Sequence[str | Path], folder: Path, is_ready: Callable[[], bool], **variables: str) -> Iterator[Process]:
    """Keeps another server running, such as nginx or MinIO."""
    with logged(folder) as streams:
        process = subprocess.Popen(words, cwd=folder, env=environment(folder, **variables), stdin=subprocess.DEVNULL, **streams)
        wait_until_ready(process, is_ready)

    try:
        yield process
    finally:
        stop(process)
