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
        self.assertIn("1 skipped\n  bash: no such tool\n", output)

    def test_a_group_that_hangs_fails(self) -> None:
        code, output = self.check("[gate]\n" + row("hanging", "sleep 600"), CHECK_HANG_SECONDS="1")

        self.assertEqual(code, 1, output)
        self.assertIn("  hanging: not done after 1 s\n", output)

    def test_an_interruption_ends_the_running_groups(self) -> None:
        command = 'trap "touch $HERE/ended" EXIT; touch $HERE/started; sleep 600 & wait'
        process = self.start("[gate]\n" + row("long", command))

        deadline = time.monotonic() + DEADLINE_SECONDS
        while not self.has_run("started"):
            self.assertLess(time.monotonic(), deadline)
            time.sleep(0.1)

        process.send_signal(signal.SIGTERM)
        output, _ = process.communicate(timeout=DEADLINE_SECONDS)

        self.assertEqual(process.returncode, 130, output)
        self.assertTrue(self.has_run("ended"))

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
            self.assertIn("called smal;", output)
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
