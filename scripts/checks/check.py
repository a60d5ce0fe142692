"""The command line behind scripts/check.sh, whose head explains it.

`--nightly-for-bash` and `--nightly-for-github` print the nightly groups for scripts/nightly.sh and for the workflow.
CHECK_TABLE names another table than scripts/checks.toml, which the tests of this program use.
"""

import fcntl
import json
import os
import shlex
import shutil
import signal
import sys
import tempfile
import time
from pathlib import Path
from typing import IO

import summary
from group_table import TIERS, Group, Table, UsageError, read_table
from scheduler import STOP_SIGNALS, Scheduler

# The exit code that shells give to a program that Ctrl-C has ended.
INTERRUPTED = 130


def list_groups(table: Table, words: list[str]) -> None:
    """Prints the groups that these tiers, parts and names would run, or all groups, one a line."""
    words = words or list(TIERS)
    nightly_groups = [group for group in table.nightly if "nightly" in words or group.name in words]
    nightly_words = {"nightly", *(group.name for group in nightly_groups)}
    groups = table.select([word for word in words if word not in nightly_words])

    print(f"{'group':<18} {'tier':<8} {'part':<9} {'time':>10}  command")
    for group in groups:
        print(f"{group.name:<18} {group.tier:<8} {group.part:<9} {group.seconds:>8} s  {group.command}")

    for nightly_group in nightly_groups:
        limit = f"<= {nightly_group.limit_minutes} min"
        print(f"{nightly_group.name:<18} {'nightly':<8} {'-':<9} {limit:>10}  {nightly_group.command}")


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


def lock_logs(log_folder: Path) -> IO[str]:
    """Waits until no other run uses the logs. The lock lasts until the returned file is closed."""
    lock_file = (log_folder / "lock").open("w")

    try:
        fcntl.flock(lock_file, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        print(f"Waiting for another run of the checks, which uses {log_folder}.", flush=True)
        fcntl.flock(lock_file, fcntl.LOCK_EX)

    return lock_file


def run_groups(table: Table, groups: list[Group]) -> int:
    """Runs the groups, prints the summary, and returns the exit code."""
    build_folder = Path(os.environ.get("CARGO_TARGET_DIR", "target"))
    make_build_folder(build_folder)

    log_folder = build_folder / "checks"
    log_folder.mkdir(exist_ok=True)

    with lock_logs(log_folder), tempfile.TemporaryDirectory() as report_folder:
        os.environ["CALOTYPE"] = str(build_folder / "debug" / "calotype")
        os.environ["CALOTYPE_TEST_REPORTS"] = report_folder
        os.environ["SYSTEM_PYTHON"] = shutil.which("/usr/bin/python3") or "python3"

        scheduler = Scheduler(groups, log_folder)
        was_interrupted = False
        try:
            scheduler.run()
        except KeyboardInterrupt:
            was_interrupted = True

        outcomes = list(scheduler.outcomes.values())
        summary.print_times(outcomes)
        summary.print_slowest_tests(Path(report_folder))
        summary.print_left_out(table, outcomes)
        summary.print_skips(outcomes)

        failed = [outcome for outcome in outcomes if outcome.failure]
        if failed:
            summary.print_failures(failed)

    if was_interrupted:
        print(f"\nThe run was interrupted after {len(outcomes)} of {len(groups)} groups.")
        return INTERRUPTED

    print(f"\nThe run took {time.monotonic() - scheduler.started_at:.0f} s.")
    summary.print_counts(outcomes)
    return 1 if failed else 0


def run(table: Table, words: list[str]) -> int:
    """Runs what the words name, and returns the exit code."""
    nightly_names = [group.name for group in table.nightly]
    nightly_words = [word for word in words if word == "nightly" or word.partition("=")[0] in nightly_names]
    groups = table.select([word for word in words if word not in nightly_words])

    if not nightly_words:
        return run_groups(table, groups)

    if groups or ("nightly" in words and len(words) > 1):
        raise UsageError(f"{nightly_words[0]} has its own build and report; name either the tier nightly, or only groups of it")

    # That script takes the place of this process. Without arguments, it runs the whole tier.
    arguments = [] if words == ["nightly"] else words

    # Python ignores SIGPIPE, and the script's pipelines would inherit that.
    signal.signal(signal.SIGPIPE, signal.SIG_DFL)
    os.execvp("bash", ["bash", "scripts/nightly.sh", *arguments])


def main(words: list[str]) -> int:
    """Returns the exit code."""
    table = read_table(Path(os.environ.get("CHECK_TABLE", "scripts/checks.toml")))

    match words:
        case ["list" | "--list", *names]:
            list_groups(table, names)
        case ["--nightly-for-bash"]:
            print_nightly_for_bash(table)
        case ["--nightly-for-github"]:
            print(json.dumps([group.name for group in table.nightly if not group.not_on_github]))
        case _:
            return run(table, words or ["gate"])

    return 0


if __name__ == "__main__":
    # These signals take the way of Ctrl-C, on which the scheduler ends the processes that it has started.
    # One that is ignored stays so, because that is how `nohup` protects a run.
    for signal_number in STOP_SIGNALS:
        if signal.getsignal(signal_number) != signal.SIG_IGN:
            signal.signal(signal_number, signal.default_int_handler)

    try:
        sys.exit(main(sys.argv[1:]))
    except UsageError as error:
        print(error, file=sys.stderr)
        sys.exit(2)
    except KeyboardInterrupt:
        sys.exit(INTERRUPTED)
    except BrokenPipeError:
        # The reader of our output, such as `head`, has gone. Python would complain once more when it flushes at its exit.
        os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())
        sys.exit(1)
