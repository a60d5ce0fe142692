"""What a run of checks prints at its end: times, skips, the groups that were left out, and failures."""

import contextlib
import textwrap
from pathlib import Path
from xml.etree import ElementTree

from group_table import Table
from running_group import Outcome

# How much of a failed group's output is repeated at the end, where a reader of a long log looks first.
FAILURE_LINES = 40


def print_times(outcomes: list[Outcome]) -> None:
    """Prints how long each group took, beside the time that the table gives for it."""
    print("\n== times in seconds")
    print(f"{'clock':>7} {'processor':>9} {'in the table':>12}  group")

    for outcome in outcomes:
        if outcome.log is not None:
            group = outcome.group
            print(f"{outcome.clock_seconds:7.0f} {outcome.processor_seconds:9.0f} {group.seconds:12}  {group.name}")


def print_slowest_tests(report_folder: Path) -> None:
    """Prints the slowest tests of the JUnit reports that scripts/lib/run_tests.sh has left in the folder."""
    tests = []
    for report in report_folder.glob("*.xml"):
        # A group that was killed may have left half a report. That must not cost us the rest of the summary.
        with contextlib.suppress(ElementTree.ParseError):
            for case in ElementTree.parse(report).iter("testcase"):
                tests.append((float(case.get("time", 0)), f"{case.get('classname')} {case.get('name')}"))

    if tests:
        print("\n== the ten slowest tests")
    for seconds, name in sorted(tests, reverse=True)[:10]:
        print(f"{seconds:7.0f} s  {name}")


def print_skips(outcomes: list[Outcome]) -> None:
    """Prints the tests and scripts that could not run on this computer."""
    lines = [f"  {outcome.group.name}: {skip}" for outcome in outcomes for skip in outcome.skips]

    print("\n== skipped" if lines else "\n== no test or script skipped itself")
    for line in lines:
        print(line)


def print_left_out(table: Table, outcomes: list[Outcome]) -> None:
    """Names the groups that have not run, so that nobody takes a passed run for more than it is."""
    selected = {outcome.group.name for outcome in outcomes}
    left_out = {
        "gate": [group.name for group in table.groups if group.tier == "gate" and group.name not in selected],
        "full": [group.name for group in table.groups if group.tier == "full" and group.name not in selected],
        "nightly": [group.name for group in table.nightly],
    }

    for tier, names in left_out.items():
        if names:
            print(f"\n== not run, of the tier {tier}")
            print(textwrap.fill(" ".join(names), 120, initial_indent="  ", subsequent_indent="  ", break_on_hyphens=False))


def print_failures(failed: list[Outcome]) -> None:
    """Prints the end of each failed group's output, then the list of failures and the command that repeats them."""
    for outcome in failed:
        if outcome.log is not None and outcome.log.exists():
            print(f"\n== the end of {outcome.log}")
            lines = outcome.log.read_text(errors="replace").splitlines()
            print("\n".join(lines[-FAILURE_LINES:]))

    print("\n== FAILED")
    for outcome in failed:
        print(f"  {outcome.group.name}: {outcome.failure}")

    names = " ".join(outcome.group.name for outcome in failed)
    print(f"To repeat them: scripts/check.sh {names}")


def print_counts(outcomes: list[Outcome]) -> None:
    """Prints the last line. A group that has skipped something does not count as passed."""
    failed_count = sum(1 for outcome in outcomes if outcome.failure)
    skipped_count = sum(1 for outcome in outcomes if outcome.skips and not outcome.failure)
    passed_count = len(outcomes) - failed_count - skipped_count

    skipped = f", {skipped_count} skipped" if skipped_count else ""
    print(f"groups: {passed_count} passed, {failed_count} failed{skipped}", flush=True)
