"""Runs groups of checks as processes: in the order of the table, and side by side where the table allows it."""

import contextlib
import os
import signal
import subprocess
import sys
import time
from dataclasses import dataclass
from fractions import Fraction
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


class RunningGroup:
    """The process of a group. Its output goes to a log file."""

    def __init__(self, group: Group, log_folder: Path) -> None:
        self.group = group
        self.log = log_folder / f"{group.name}.log"
        self.started_at = time.monotonic()
        self.printed_bytes = 0

        command = ["bash", "-e", "-o", "pipefail", "-c", group.command]
        if group.background:
            command = ["nice", "-n", "19", *command]

        # A process group of its own lets us end all that it starts. It is not a new session, because Linux shares processor time
        # equally between sessions, and `nice` would then have no effect.
        with self.log.open("wb") as log_file:
            self.process = subprocess.Popen(
                command, stdin=subprocess.DEVNULL, stdout=log_file, stderr=subprocess.STDOUT, process_group=0
            )

    @property
    def runs_alone(self) -> bool:
        """Whether no other group prints while this one runs, so that its output can be shown as it comes."""
        return self.group.at_once == 1 and not self.group.background

    def print_new_output(self) -> None:
        """Copies what the log has gained to our own output."""
        with self.log.open("rb") as log_file:
            log_file.seek(self.printed_bytes)
            new_bytes = log_file.read()

        self.printed_bytes += len(new_bytes)
        sys.stdout.flush()
        sys.stdout.buffer.write(new_bytes)
        sys.stdout.flush()

    def outcome(self) -> Outcome | None:
        """How the group has ended, or None while it runs."""
        clock_seconds = time.monotonic() - self.started_at

        # Unlike `Popen.poll`, this also gives the processor time of the process and of those that it has waited for.
        ended_id, status, usage = os.wait4(self.process.pid, os.WNOHANG)
        if ended_id == 0:
            if clock_seconds < HANG_SECONDS:
                return None

            self.stop()
            return Outcome(self.group, f"not done after {HANG_SECONDS} s", clock_seconds, log=self.log)

        exit_code = os.waitstatus_to_exitcode(status)
        self.process.returncode = exit_code

        failure = None if exit_code == 0 else f"exit code {exit_code}"
        return Outcome(self.group, failure, clock_seconds, usage.ru_utime + usage.ru_stime, self.log)

    def stop(self) -> None:
        """Ends the group's processes. They first get the chance to remove their files."""
        for signal_number in (signal.SIGTERM, signal.SIGKILL):
            with contextlib.suppress(ProcessLookupError):
                os.killpg(self.process.pid, signal_number)
            with contextlib.suppress(subprocess.TimeoutExpired):
                self.process.wait(CLEAN_UP_SECONDS)


class Scheduler:
    """Runs each group once. A failure stops only the groups that need the failed one."""

    def __init__(self, groups: list[Group], log_folder: Path) -> None:
        self.waiting = list(groups)
        self.running: list[RunningGroup] = []
        self.outcomes: dict[str, Outcome] = {}
        self.log_folder = log_folder
        self.started_at = time.monotonic()

    def run(self) -> list[Outcome]:
        """Returns the outcomes in the order in which the groups ended."""
        try:
            while self.waiting or self.running:
                self.start_next(background=False)
                self.start_next(background=True)

                time.sleep(POLL_SECONDS)
                self.collect_ended()
        finally:
            for running in self.running:
                running.stop()

        return list(self.outcomes.values())

    def start_next(self, background: bool) -> None:
        """Starts the first waiting group of the foreground or of the background, if its turn has come."""
        group = next((group for group in self.waiting if group.background == background), None)
        if group is None or not all(need in self.outcomes for need in group.needs):
            return

        failed_needs = [need for need in group.needs if self.outcomes[need].failure]
        if failed_needs:
            self.waiting.remove(group)
            self.outcomes[group.name] = Outcome(group, f"not started, because it needs {', '.join(failed_needs)}")
            return

        # A group takes a whole computer, a half or a third. The background counts separately, since it only gets idle time.
        neighbours = [running.group for running in self.running if running.group.background == background]
        if sum(Fraction(1, other.at_once) for other in [*neighbours, group]) > 1:
            return

        self.waiting.remove(group)
        self.running.append(RunningGroup(group, self.log_folder))
        self.announce(f"{group.name} starts: {group.command}")

    def collect_ended(self) -> None:
        """Prints the groups' output, and notes the outcome of each group that has ended."""
        for running in list(self.running):
            outcome = running.outcome()
            if outcome is None:
                if running.runs_alone:
                    running.print_new_output()
                continue

            self.running.remove(running)
            self.outcomes[outcome.group.name] = outcome

            # The output of a group that ran beside others is printed in one piece.
            if not running.runs_alone:
                self.announce(f"output of {outcome.group.name}")
            running.print_new_output()

            verdict = f"FAILED ({outcome.failure})" if outcome.failure else "passed"
            self.announce(f"{outcome.group.name} {verdict} in {outcome.clock_seconds:.0f} s")

    def announce(self, text: str) -> None:
        """Prints a heading, with the time since the start of the run."""
        minutes, seconds = divmod(int(time.monotonic() - self.started_at), 60)
        print(f"== {minutes}:{seconds:02} {text}", flush=True)
