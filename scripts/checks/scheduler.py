"""Runs groups of checks in the order of the table, and side by side where the table allows it."""

import signal
import time
from fractions import Fraction
from pathlib import Path

from group_table import Group
from running_group import POLL_SECONDS, Outcome, RunningGroup

# The signals that ask us to stop.
STOP_SIGNALS = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP, signal.SIGQUIT)


class Scheduler:
    """Runs each group once. A failure stops only the groups that need the failed one."""

    def __init__(self, groups: list[Group], log_folder: Path) -> None:
        self.waiting = list(groups)
        self.running: list[RunningGroup] = []
        self.outcomes: dict[str, Outcome] = {}
        self.log_folder = log_folder
        self.started_at = time.monotonic()

    def run(self) -> None:
        """Fills `outcomes`, in the order in which the groups end."""
        try:
            while self.waiting or self.running:
                self.start_next(background=False)
                self.start_next(background=True)

                time.sleep(POLL_SECONDS)
                self.collect_ended()
        finally:
            self.stop_running_groups()

    def stop_running_groups(self) -> None:
        """Ends the groups that still run after an interruption."""
        if not self.running:
            return

        # A second Ctrl-C must not cut this short, or processes would be left behind.
        for signal_number in STOP_SIGNALS:
            signal.signal(signal_number, signal.SIG_IGN)

        for running in self.running:
            running.send(signal.SIGTERM)
        for running in self.running:
            running.wait_or_kill()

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
            skips = f", but skipped {len(outcome.skips)}" if outcome.skips else ""
            self.announce(f"{outcome.group.name} {verdict} in {outcome.clock_seconds:.0f} s{skips}")

    def announce(self, text: str) -> None:
        """Prints a heading, with the time since the start of the run."""
        minutes, seconds = divmod(int(time.monotonic() - self.started_at), 60)
        print(f"== {minutes}:{seconds:02} {text}", flush=True)
