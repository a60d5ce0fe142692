"""The processes of one group of checks: starting them, reading their output, and ending all of them."""

import contextlib
import os
import signal
import subprocess
import sys
import time
from dataclasses import dataclass
from pathlib import Path

from group_table import Group

POLL_SECONDS = 0.1

# A group that hangs must not keep the others from running. This is far more than any group takes on a slow and busy computer.
HANG_SECONDS = int(os.environ.get("CHECK_HANG_SECONDS", "7200"))

# How long the processes of a group get to clean up before they are killed.
CLEAN_UP_SECONDS = 10


@dataclass(frozen=True)
class Outcome:
    """How a group ended."""

    group: Group
    # Why it failed or could not start. None if it passed.
    failure: str | None
    clock_seconds: float = 0
    processor_seconds: float = 0
    # None if it did not start.
    log: Path | None = None
    # The tests and scripts that could not run on this computer, each with its reason.
    skips: tuple[str, ...] = ()


class RunningGroup:
    """The command of a group, in a process group of its own. Its output goes to a log file."""

    def __init__(self, group: Group, log_folder: Path) -> None:
        self.group = group
        self.log = log_folder / f"{group.name}.log"
        self.started_at = time.monotonic()

        # scripts/lib/skip.sh and skip.rs append to this file, from any working folder.
        self.skips_file = (log_folder / f"{group.name}.skips").resolve()
        self.skips_file.write_text("")
        environment = os.environ | {"CALOTYPE_SKIPS": str(self.skips_file)}

        command = ["bash", "-e", "-o", "pipefail", "-c", group.command]
        if group.background:
            command = ["nice", "-n", "19", *command]

        # A process group of its own lets us end all that it starts. It is not a new session, because Linux shares processor time
        # equally between sessions, and `nice` would then have no effect.
        with self.log.open("wb") as log_file:
            self.process = subprocess.Popen(
                command, env=environment, stdin=subprocess.DEVNULL, stdout=log_file, stderr=subprocess.STDOUT, process_group=0
            )

        # These stay readable even if somebody runs `cargo clean` meanwhile.
        self.log_reader = self.log.open("rb")
        self.skips_reader = self.skips_file.open(errors="replace")

        # If we are killed, the system closes this pipe. The watcher then ends the process group that it is in.
        self.watcher = subprocess.Popen(
            ["sh", "-c", "read -r _; kill -TERM 0"], stdin=subprocess.PIPE, stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL, process_group=self.process.pid,
        )

    @property
    def runs_alone(self) -> bool:
        """Whether no other group prints while this one runs, so that its output can be shown as it comes."""
        return self.group.at_once == 1 and not self.group.background

    def print_new_output(self) -> None:
        """Copies what the log has gained to our own output."""
        sys.stdout.flush()
        sys.stdout.buffer.write(self.log_reader.read())
        sys.stdout.flush()

    def outcome(self) -> Outcome | None:
        """How the group has ended, or None while it runs. Once it has ended, none of its processes is left."""
        clock_seconds = time.monotonic() - self.started_at

        # Unlike `Popen.poll`, this also gives the processor time of the process and of those that it has waited for.
        ended_id, status, usage = os.wait4(self.process.pid, os.WNOHANG)
        if ended_id != 0:
            exit_code = os.waitstatus_to_exitcode(status)
            self.process.returncode = exit_code
            failure = None if exit_code == 0 else f"exit code {exit_code}"
        elif clock_seconds >= HANG_SECONDS:
            failure = f"not done after {HANG_SECONDS} s"
        else:
            return None

        self.send(signal.SIGTERM)
        self.wait_or_kill()

        skips = tuple(sorted(set(self.skips_reader.read().splitlines())))
        return Outcome(self.group, failure, clock_seconds, usage.ru_utime + usage.ru_stime, self.log, skips)

    def send(self, signal_number: int) -> bool:
        """Sends a signal to all processes of the group, and says whether there were any."""
        with contextlib.suppress(ProcessLookupError, PermissionError):
            os.killpg(self.process.pid, signal_number)
            return True
        return False

    def wait_or_kill(self) -> None:
        """After a SIGTERM, gives the processes time to end their own children and to remove their files. Then kills the rest."""
        deadline = time.monotonic() + CLEAN_UP_SECONDS
        while time.monotonic() < deadline:
            # Our own children count as members of the group until we have collected their exit codes.
            self.process.poll()
            self.watcher.poll()

            # Signal 0 only asks whether a process is there.
            if not self.send(0):
                return
            time.sleep(POLL_SECONDS)

        self.send(signal.SIGKILL)
