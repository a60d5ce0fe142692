"""Writes docs/reference/commands.md, the reference of commands, from the help of the built program.

With --check it writes nothing, and fails if the page differs from the help.
"""

import argparse
import difflib
import os
import re
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path

PAGE = Path(__file__).resolve().parents[2] / "docs/reference/commands.md"

INTRODUCTION = """\
<!-- Written by scripts/book/commands_page.py. To change this page, change the program's help, and run that script again. -->

# Commands

This page has the help of every command, as `calotype help COMMAND` prints it. At the prompt, write `/addImage` for `calotype add-image`, and likewise for
the other commands. The [flags of every command](#flags-of-every-command) and the [flags that select images](#flags-that-select-images) are at the end.
[The command line](command-line.md) explains names, the prompt and the settings.
"""

# A row of a list of commands begins with two spaces. A line that is indented further continues the row above it.
LISTED_COMMAND = re.compile(r"^  ([a-z][a-z-]*)", re.MULTILINE)

# These topics of the help are not commands, and get these headings.
OTHER_TOPICS = {"flags": "Flags of every command", "selecting": "Flags that select images"}

# The help of every command ends with this line. The introduction says it once.
COMMON_FOOTER = "Every command also takes"


def help_on(program: Path, topic: list[str]) -> str:
    # The developer's settings, colours and terminal must not change the page, so the program gets an environment of its own.
    with tempfile.TemporaryDirectory() as home:
        environment = {"HOME": home, "PATH": os.defpath, "NO_COLOR": "1"}
        result = subprocess.run(
            [program, "help", *topic], env=environment, stdin=subprocess.DEVNULL, capture_output=True, encoding="utf-8", check=False
        )

    if result.returncode != 0:
        sys.exit(f"`calotype help {' '.join(topic)}` failed: {result.stderr}")
    return result.stdout


def commands_by_group(program: Path) -> dict[str, list[str]]:
    groups = {}
    for paragraph in help_on(program, ["all"]).split("\n\n"):
        group, _, rows = paragraph.partition(":\n")
        groups[group] = LISTED_COMMAND.findall(rows)

    if not all(groups.values()):
        sys.exit("`calotype help all` is no longer a list of groups with their commands")
    return groups


def subcommands_in(help_text: str) -> list[str]:
    _, _, rest = help_text.partition("\nCommands:\n")
    rows, _, _ = rest.partition("\n\n")
    return LISTED_COMMAND.findall(rows)


def section(heading: str, help_text: str) -> str:
    paragraphs = [paragraph for paragraph in help_text.strip().split("\n\n") if not paragraph.startswith(COMMON_FOOTER)]
    body = "\n".join(line.rstrip() for line in "\n\n".join(paragraphs).splitlines())
    return f"{heading}\n\n```text\n{body}\n```\n"


def sections_of(program: Path, command: str) -> str:
    """The section of a command, followed by those of its subcommands, such as `stage open`."""
    help_text = help_on(program, [command])

    sections = [section(f"### {command}", help_text)]
    for name in subcommands_in(help_text):
        sections.append(section(f"#### {command} {name}", help_on(program, [command, name])))
    return "\n".join(sections)


def page_of(program: Path) -> str:
    overview = "| group | commands |\n|---|---|\n"
    sections = []

    for group, names in commands_by_group(program).items():
        links = ", ".join(f"[{name}](#{name})" for name in names)
        overview += f"| {group} | {links} |\n"

        sections.append(f"## {group.capitalize()} commands\n")
        with ThreadPoolExecutor() as pool:
            sections.extend(pool.map(partial(sections_of, program), names))

    for topic, heading in OTHER_TOPICS.items():
        sections.append(section(f"## {heading}", help_on(program, [topic])))

    return "\n".join([INTRODUCTION, overview, *sections])


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", type=Path, help="the built calotype, such as target/debug/calotype")
    parser.add_argument("--check", action="store_true", help="only compare the page with the help")
    arguments = parser.parse_args()

    if not arguments.program.is_file():
        sys.exit(f"there is no program {arguments.program}; `cargo build` makes target/debug/calotype")

    page = page_of(arguments.program.resolve())
    if not arguments.check:
        PAGE.write_text(page, encoding="utf-8")
        return

    stored = PAGE.read_text(encoding="utf-8")
    if stored != page:
        sys.stdout.writelines(difflib.unified_diff(stored.splitlines(True), page.splitlines(True), "docs/reference/commands.md", "the help"))
        sys.exit(f"docs/reference/commands.md is stale; run: python3 scripts/book/commands_page.py {arguments.program}")


if __name__ == "__main__":
    main()
