"""The command line behind scripts/check.sh, whose head explains it.

`--nightly-for-bash` and `--nightly-for-github` print the nightly groups for scripts/nightly.sh and for the workflow.
CHECK_TABLE names another table than scripts/checks.toml, which the tests of this program use.
"""

import json
import os
import shlex
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from pathlib import Path

import summary
from group_table import TIERS, Group, Table, UsageError, read_table
from scheduler import Scheduler

# The exit code that shells give to a program that Ctrl-C has ended.
INTERRUPTED = 130


def list_groups(table: Table, tiers: list[str]) -> None:
    """Prints the groups that these tiers run, or all groups, one a line."""
    for tier in tiers:
        if tier not in TIERS:
            raise UsageError(f"there is no tier called {tier}; the tiers are {', '.join(TIERS)}")

    tiers = tiers or list(TIERS)
    print(f"{'group':<18} {'tier':<8} {'part':<9} {'time':>10}  command")

    for group in table.select([tier for tier in tiers if tier != "nightly"]):
        print(f"{group.name:<18} {group.tier:<8} {group.part:<9} {group.seconds:>8} s  {group.command}")

    if "nightly" in tiers:
        for long_group in table.nightly:
            limit = f"<= {long_group.limit_minutes} min"
            print(f"{long_group.name:<18} {'nightly':<8} {'-':<9} {limit:>10}  {long_group.command}")


def print_nightly_for_bash(table: Table) -> None:
    """Prints a call of the function `part` of scripts/nightly.sh for each nightly group."""
    for group in table.nightly:
        own_build = "yes" if group.own_build else ""
        print(shlex.join(["part", group.name, str(group.limit_minutes), group.figures, group.command, own_build]))


def make_build_folder(folder: Path) -> None:
    """Makes Cargo's build folder, with the tag that keeps it out of backups.

    Cargo makes a missing folder under another name and then renames it. If two of them start together, one of them fails.
    """
    if not folder.is_dir():
        folder.mkdir(parents=True)
        (folder / "CACHEDIR.TAG").write_text("Signature: 8a477f597d28d172789f06886806bc55\n")


def run_groups(table: Table, groups: list[Group]) -> bool:
    """Runs the groups, prints the summary, and says whether all have passed."""
    build_folder = Path(os.environ.get("CARGO_TARGET_DIR", "target"))
    make_build_folder(build_folder)

    log_folder = build_folder / "checks"
    log_folder.mkdir(exist_ok=True)
    started_at = time.monotonic()

    with tempfile.TemporaryDirectory() as scratch:
        skips_file = Path(scratch, "skips")
        skips_file.touch()

        os.environ.update(
            CALOTYPE=str(build_folder / "debug" / "calotype"),
            CALOTYPE_SKIPS=str(skips_file),
            CALOTYPE_TEST_REPORTS=scratch,
            SYSTEM_PYTHON=shutil.which("/usr/bin/python3") or "python3",
        )
        outcomes = Scheduler(groups, log_folder).run()

        summary.print_times(outcomes)
        summary.print_slowest_tests(Path(scratch))
        summary.print_skips(skips_file)

    summary.print_left_out(table, outcomes)

    failed = [outcome for outcome in outcomes if outcome.failure]
    if failed:
        summary.print_failures(failed)

    print(f"\nThe run took {time.monotonic() - started_at:.0f} s.")
    print(f"groups: {len(outcomes) - len(failed)} passed, {len(failed)} failed", flush=True)
    return not failed


def run(table: Table, words: list[str]) -> bool:
    """Runs what the words name, and says whether all has passed. Nightly groups come last."""
    nightly_names = [group.name for group in table.nightly]
    nightly_words = [word for word in words if word == "nightly" or word.partition("=")[0] in nightly_names]
    groups = table.select([word for word in words if word not in nightly_words])

    has_passed = run_groups(table, groups) if groups else True

    if nightly_words:
        # Without arguments, that script runs the whole tier.
        arguments = [] if "nightly" in nightly_words else nightly_words
        has_passed &= subprocess.run(["bash", "scripts/nightly.sh", *arguments], check=False).returncode == 0

    return has_passed


def main(words: list[str]) -> int:
    """Returns the exit code."""
    table = read_table(Path(os.environ.get("CHECK_TABLE", "scripts/checks.toml")))

    match words:
        case ["list", *tiers]:
            list_groups(table, tiers)
        case ["--nightly-for-bash"]:
            print_nightly_for_bash(table)
        case ["--nightly-for-github"]:
            print(json.dumps([group.name for group in table.nightly if not group.not_on_github]))
        case _:
            return 0 if run(table, words or ["gate"]) else 1

    return 0


if __name__ == "__main__":
    # These signals take the way of Ctrl-C, on which the scheduler ends the processes that it has started.
    for signal_number in (signal.SIGTERM, signal.SIGHUP):
        signal.signal(signal_number, signal.default_int_handler)

    try:
        sys.exit(main(sys.argv[1:]))
    except UsageError as error:
        print(error, file=sys.stderr)
        sys.exit(2)
    except KeyboardInterrupt:
        print("\nThe checks were interrupted.", file=sys.stderr)
        sys.exit(INTERRUPTED)
    except BrokenPipeError:
        # The reader of our output, such as `head`, has gone. Python would complain once more when it flushes at its exit.
        os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())
        sys.exit(1)
