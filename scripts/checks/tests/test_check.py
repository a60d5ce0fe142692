"""Tests scripts/check.sh from outside, with small tables of shell commands."""

import os
import signal
import subprocess
import tempfile
import time
import unittest
from pathlib import Path

CHECK = Path(__file__).resolve().parents[2] / "check.sh"

# No command of these tests takes longer, however busy the computer is.
DEADLINE_SECONDS = 300


def row(name: str, command: str, fields: str = "") -> str:
    return f"{name} = {{ part = 'tests', seconds = 7, {fields} command = '{command}' }}\n"


def waits(name: str) -> str:
    """A command that waits for a signal, and then needs a moment to clean up. It leaves a file at each stage."""
    clean_up = f"touch $HERE/{name}-ending; sleep 0.5; touch $HERE/{name}-ended"
    return f'trap "{clean_up}" EXIT; touch $HERE/{name}-started; sleep 600 & wait'


class CheckTest(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def start(self, table: str, *words: str, **environment: str) -> subprocess.Popen[str]:
        """Starts check.sh with this table. Its commands find a folder for their files in $HERE."""
        (self.folder / "table.toml").write_text(table)
        environment.update(
            CHECK_TABLE=str(self.folder / "table.toml"), CARGO_TARGET_DIR=str(self.folder / "target"), HERE=str(self.folder)
        )
        return subprocess.Popen(
            ["bash", CHECK, *words], env=os.environ | environment, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True
        )

    def check(self, table: str, *words: str, **environment: str) -> tuple[int, str]:
        process = self.start(table, *words, **environment)
        output, _ = process.communicate(timeout=DEADLINE_SECONDS)
        return process.returncode, output

    def has_run(self, name: str) -> bool:
        return (self.folder / name).exists()

    def test_the_gate_is_the_default_and_names_what_it_left_out(self) -> None:
        table = "[gate]\n" + row("small", "touch $HERE/small") + "[full]\n" + row("large", "touch $HERE/large")

        code, output = self.check(table)

        self.assertEqual(code, 0, output)
        self.assertTrue(self.has_run("small"))
        self.assertFalse(self.has_run("large"))
        self.assertIn("not run, of the tier full\n  large\n", output)

    def test_full_goes_on_after_a_failure_and_lists_it(self) -> None:
        table = "[gate]\n" + row("broken", "echo the cause; false | cat") + "[full]\n"
        table += row("dependent", "touch $HERE/dependent", "needs = ['broken'],") + row("other", "touch $HERE/other")

        code, output = self.check(table, "full")

        self.assertEqual(code, 1, output)
        self.assertTrue(self.has_run("other"))
        self.assertFalse(self.has_run("dependent"))
        self.assertIn("broken.log\nthe cause\n", output)
        self.assertIn("scripts/check.sh broken dependent\n", output)
        self.assertIn("1 passed, 2 failed", output)

    def test_a_failure_in_the_background_fails_the_run(self) -> None:
        # Each waits for the other, so they pass this point only if they run side by side.
        table = "[gate]\n" + row("lint", "touch $HERE/lint; until [ -e $HERE/test ]; do sleep 0.1; done; exit 3", "background = true,")
        table += row("test", "until [ -e $HERE/lint ]; do sleep 0.1; done; touch $HERE/test")

        code, output = self.check(table)

        self.assertEqual(code, 1, output)
        self.assertIn("  lint: exit code 3\n", output)

    def test_a_single_group_runs_after_what_it_needs_and_without_the_others(self) -> None:
        table = "[gate]\n" + row("build", "sleep 0.5; touch $HERE/build", "at_once = 2,") + row("other", "touch $HERE/other")
        table += "[full]\n" + row("demo", "test -e $HERE/build", "at_once = 2, needs = ['build'],")

        code, output = self.check(table, "demo")

        self.assertEqual(code, 0, output)
        self.assertFalse(self.has_run("other"))
        self.assertIn("not run, of the tier gate\n  other\n", output)

    def test_a_group_without_at_once_has_no_neighbour(self) -> None:
        # `mkdir` fails while another group holds the folder.
        command = "mkdir $HERE/busy; sleep 0.5; rmdir $HERE/busy"
        table = "[gate]\n" + row("before", command, "at_once = 3,") + row("alone", command) + row("after", command, "at_once = 3,")

        code, output = self.check(table)

        self.assertEqual(code, 0, output)

    def test_skips_are_listed(self) -> None:
        table = "[gate]\n" + row("lacking", "source scripts/lib/skip.sh; skip no such tool")

        code, output = self.check(table, CI="")

        self.assertEqual(code, 0, output)
        self.assertIn("== skipped\n  lacking: bash: no such tool\n", output)
        self.assertIn("0 passed, 0 failed, 1 skipped\n", output)

    def test_a_group_that_hangs_fails(self) -> None:
        code, output = self.check("[gate]\n" + row("hanging", "sleep 600"), CHECK_HANG_SECONDS="1")

        self.assertEqual(code, 1, output)
        self.assertIn("  hanging: not done after 1 s\n", output)

    def wait_for(self, name: str) -> None:
        deadline = time.monotonic() + DEADLINE_SECONDS
        while not self.has_run(name):
            self.assertLess(time.monotonic(), deadline)
            time.sleep(0.1)

    def test_an_interruption_ends_the_running_groups_and_lists_earlier_failures(self) -> None:
        table = "[gate]\n" + row("broken", "false")
        table += row("one", waits("one"), "at_once = 2,") + row("two", waits("two"), "at_once = 2,")
        process = self.start(table)
        self.wait_for("one-started")
        self.wait_for("two-started")

        # The second signal comes while the groups clean up.
        process.send_signal(signal.SIGTERM)
        self.wait_for("one-ending")
        process.send_signal(signal.SIGTERM)
        output, _ = process.communicate(timeout=DEADLINE_SECONDS)

        self.assertEqual(process.returncode, 130, output)
        self.assertTrue(self.has_run("one-ended") and self.has_run("two-ended"))
        self.assertIn("scripts/check.sh broken\n", output)
        self.assertNotIn(" passed, ", output)

    def test_the_groups_end_when_the_runner_is_killed(self) -> None:
        process = self.start("[gate]\n" + row("long", waits("long")))
        self.wait_for("long-started")

        process.kill()
        process.communicate(timeout=DEADLINE_SECONDS)

        self.wait_for("long-ended")

    def test_a_process_that_a_group_leaves_behind_is_ended(self) -> None:
        command = f"({waits('child')}) & until [ -e $HERE/child-started ]; do sleep 0.1; done"

        code, output = self.check("[gate]\n" + row("leaking", command))

        self.assertEqual(code, 0, output)
        self.assertTrue(self.has_run("child-ended"))

    def test_two_runs_take_turns(self) -> None:
        table = "[gate]\n" + row("alone", "mkdir $HERE/busy; until [ -e $HERE/go ]; do sleep 0.1; done; rmdir $HERE/busy")
        first = self.start(table)
        self.wait_for("busy")

        second = self.start(table)
        assert second.stdout is not None
        self.assertIn("Waiting for another run", second.stdout.readline())
        (self.folder / "go").touch()

        for process in (first, second):
            output, _ = process.communicate(timeout=DEADLINE_SECONDS)
            self.assertEqual(process.returncode, 0, output)

    def test_a_nightly_group_gets_its_size_and_reports_what_did_not_run(self) -> None:
        table = "[gate]\n" + row("small", "true") + "[nightly]\n"
        for name, command in [("sized", "echo figure {5}"), ("lacking", "echo figure 1; echo not run: no tool")]:
            table += f"{name} = {{ limit_minutes = 5, own_build = true, figures = 'figure', command = '{command}' }}\n"

        code, output = self.check(table, "sized=7")
        self.assertEqual(code, 0, output)
        self.assertIn("sized: figure 7 ", output)

        code, output = self.check(table, "lacking")
        self.assertEqual(code, 1, output)
        self.assertIn("only partly run", output)

        for words in (["sized=many"], ["small", "sized"], ["nightly", "sized=7"]):
            self.assertEqual(self.check(table, *words)[0], 2, words)

    def test_list_prints_a_tier_and_runs_nothing(self) -> None:
        table = "[gate]\n" + row("small", "touch $HERE/small") + "[full]\n" + row("large", "touch $HERE/large")

        code, output = self.check(table, "list", "gate")

        self.assertEqual(code, 0, output)
        self.assertRegex(output, r"\nsmall +gate +tests +7 s  touch \$HERE/small\n$")
        self.assertFalse(self.has_run("small") or self.has_run("target"))

    def test_a_wrong_name_is_refused_before_anything_runs(self) -> None:
        table = "[gate]\n" + row("small", "touch $HERE/small")

        for words in (["small", "smal"], ["full", "smal"], ["list", "smal"]):
            code, output = self.check(table, *words)

            self.assertEqual(code, 2, output)
            self.assertIn("called smal; did you mean small?", output)
            self.assertFalse(self.has_run("small"))

    def test_a_wrong_table_is_refused(self) -> None:
        for table, cause in [
            ("[gate]\n" + row("one", "true", "at_onec = 2,"), "at_onec"),
            ("[gate]\n" + row("one", "true", "needs = ['two'],") + row("two", "true"), "not above it"),
            ("[gate]\n" + row("one", "true") + "[full]\n" + row("one", "true"), "taken already"),
            ("[gates]\n" + row("one", "true"), "no tier called gates"),
        ]:
            code, output = self.check(table)

            self.assertEqual(code, 2, output)
            self.assertIn(cause, output)


if __name__ == "__main__":
    unittest.main()
