"""Plays the examples of docs/start/how-albums-merge.md, and checks that each prints the graph that the page shows after it.

The ids differ in every run, and concurrent changes may swap places. So the check compares each change's mark, text, dots and vector
clock, and ignores their order and the lines between them. The clocks determine those lines.
"""

import os
import re
import subprocess
import sys
import tempfile
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
PAGE = ROOT / "docs/start/how-albums-merge.md"
CALOTYPE = os.environ.get("CALOTYPE", str(ROOT / "target/debug/calotype"))

# A change takes two lines. The first has its mark, its id and its text, and the second has its dots and its clock.
CHANGE = re.compile(r"^[│ ]*([○◌×])[│ ]+[0-9a-f]{8} +(.*)\n.*?(dots? .*?) +clock (.*)$", re.MULTILINE)
LET_IN_ON_HOLD = re.compile(r" let (\w+) in as \w+ \(on hold")
RANDOM_DIGITS = re.compile(r"\b[0-9a-f]{8}\b|/[0-9a-f]{4,}\b")


def changes_in(text: str) -> list[list[str]]:
    changes = []

    for match in CHANGE.finditer(text):
        mark, description, dots, clock = (RANDOM_DIGITS.sub("", part) for part in match.groups())
        changes.append([mark, description, dots, *sorted(clock.split())])

    return sorted(changes)


def play(example: str) -> subprocess.CompletedProcess[str]:
    """Runs the script that an example names, or else plays the example as a story."""
    with tempfile.TemporaryDirectory() as folder:
        if example.startswith("$ "):
            command = [str(ROOT / example.removeprefix("$ ").strip())]
        else:
            Path(folder, "example.story").write_text(example, encoding="utf-8")
            command = [os.path.abspath(CALOTYPE), "demo", "example.story"]

        variables = {**os.environ, "CALOTYPE": os.path.abspath(CALOTYPE)}
        return subprocess.run(command, cwd=folder, env=variables, capture_output=True, encoding="utf-8", check=False)


def main() -> int:
    # The page has an example, then its graph, then the next example, and so on.
    blocks = re.findall(r"^```\w*\n(.*?)^```", PAGE.read_text(encoding="utf-8"), re.MULTILINE | re.DOTALL)

    for example, graph in zip(blocks[::2], blocks[1::2], strict=True):
        played = play(example)

        # Of somebody whom only a change on hold lets in, a peer shows the id until the central server has told it the name.
        # The change that lets them in has the name in any case. Ids are not compared, so both sides get an id for the name.
        on_page = graph
        printed = played.stdout
        for name in LET_IN_ON_HOLD.findall(graph):
            on_page = on_page.replace(name, "00000000")
            printed = printed.replace(name, "00000000")

        shown = changes_in(on_page)
        if played.returncode != 0 or not shown or changes_in(printed) != shown:
            print(f"The page shows this graph:\n{graph}\nBut its example has printed:\n{played.stdout}{played.stderr}")
            return 1

    print(f"{len(blocks) // 2} examples print the graphs that the page shows")
    return 0 if blocks else 1


if __name__ == "__main__":
    sys.exit(main())
