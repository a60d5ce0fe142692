#!/usr/bin/env python3
"""Makes docs/pictures/three-peers.svg, the picture at the top of README.md: three peers, each at its prompt.

The script runs the real program three times in tmux, types the commands, and draws what the three terminals show.
CALOTYPE names the program; by default it is that of the last dev build. Needs Linux, tmux, unshare and ip.
"""

import os
import re
import shlex
import subprocess
import sys
import tempfile
import time
from dataclasses import dataclass
from html import escape
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
PICTURE = ROOT / "docs/pictures/three-peers.svg"

COLUMNS = 110
ROWS = 50
TIMEOUT_S = 120
PASSWORD = "a password for the picture"

# In pixels.
FONT_SIZE = 14
COLUMN_WIDTH = 8.4
ROW_HEIGHT = 19
TITLE_HEIGHT = 26
PADDING = 10
GAP = 8

BACKGROUND = "#1c2128"
TITLE_BAR = "#373e47"
FOREGROUND = "#e6edf3"

# The SVG attribute and its value for each parameter of the escape sequence SGR that the picture supports.
STYLES = {
    "1": ("font-weight", "bold"),
    "2": ("fill-opacity", "0.7"),
    "31": ("fill", "#ff938a"),
    "32": ("fill", "#6bc46d"),
    "33": ("fill", "#daaa3f"),
    "34": ("fill", "#6cb6ff"),
    "35": ("fill", "#dcbdfb"),
    "36": ("fill", "#56d4dd"),
    "39": ("fill", FOREGROUND),
}
SGR = re.compile(r"\x1b\[([0-9;]*)m")


@dataclass
class Terminal:
    """One peer at its prompt, in a tmux session that is named after its user."""

    user: str
    tmux_socket: Path

    def tmux(self, *words: str) -> str:
        command = ["tmux", "-u", "-f", "/dev/null", "-S", str(self.tmux_socket), *words]
        return subprocess.run(command, check=True, stdout=subprocess.PIPE, encoding="utf-8").stdout

    def screen(self) -> str:
        """The text on the screen, with the escape sequences for its colours."""
        return self.tmux("capture-pane", "-p", "-e", "-t", self.user).rstrip()

    def wait_for(self, pattern: str) -> None:
        deadline = time.monotonic() + TIMEOUT_S

        while True:
            text = SGR.sub("", self.screen()).rstrip()
            if re.search(pattern, text, re.DOTALL):
                return
            if time.monotonic() > deadline:
                sys.exit(f"the terminal of {self.user} does not show {pattern!r}:\n{text}")
            time.sleep(0.1)

    def type_line(self, line: str) -> None:
        self.tmux("send-keys", "-t", self.user, "-l", line)
        self.tmux("send-keys", "-t", self.user, "Enter")

    def run(self, line: str, reply: str) -> None:
        """Types a command, and waits for its reply and for the next prompt."""
        self.type_line(line)
        self.wait_for(f"{re.escape(line)}.*{reply}.* >$")

    def start_and_register(self, program: str, home: Path) -> None:
        command = shlex.join([program, "--home", str(home)])
        self.tmux("new-session", "-d", "-s", self.user, "-x", str(COLUMNS), "-y", str(ROWS), "-c", str(ROOT), command)
        self.wait_for("calotype >$")

        self.type_line(f"/register {self.user}")
        for question in ["Password of [a-z]+:$", "The same again:$"]:
            self.wait_for(question)
            self.type_line(PASSWORD)
        self.wait_for(f"registered {self.user}.* >$")

    def clear(self) -> None:
        self.tmux("send-keys", "-t", self.user, "C-l")
        self.wait_for(r"^[^\n]* >$")


def play(program: str, folder: Path) -> list[Terminal]:
    """Sets up an album with three members, clears the screens, and types the commands that the picture shows."""
    terminals = [Terminal(user, folder / "tmux") for user in ["alice", "bob", "carol"]]
    alice, bob, carol = terminals
    for terminal in terminals:
        terminal.start_and_register(program, folder / terminal.user)

    alice.run("/createAlbum trip", "created trip")
    for member in [bob, carol]:
        alice.run(f"/addUser {member.user}", member.user)
        member.run("/enterAlbum trip", "trip")

    for terminal in terminals:
        terminal.wait_for(r"\(2 peers\) >$")

    # The prompt collects news for a moment before it prints them. The news of the setup must not come after the clearing.
    time.sleep(3)
    for terminal in terminals:
        terminal.clear()

    alice.run("/addImage samples/tea-gardens.webp", "added")
    for member in [bob, carol]:
        member.wait_for("alice added tea-gardens.webp")

    bob.run("/filter tea-gardens.webp sepia", "made tea-gardens.sepia.jpg")
    for member in [alice, carol]:
        member.wait_for("bob added tea-gardens.sepia.jpg")

    carol.run("/rateImage tea-gardens.sepia.jpg 5", "rated")
    for member in [alice, bob]:
        member.wait_for("carol rated.* >$")

    return terminals


def draw_screen(screen: str, top: int) -> list[str]:
    """One SVG element for each row of a screen."""
    elements = []

    # tmux writes only the changes of style, so a style continues into the next row.
    style: dict[str, str] = {}

    for number, row in enumerate(screen.split("\n")):
        spans = ""

        # Splitting by a pattern with a group gives texts and parameters in turn.
        for index, part in enumerate(SGR.split(row)):
            if index % 2 == 1:
                apply_parameters(style, part)
            elif part:
                attributes = "".join(f' {name}="{value}"' for name, value in style.items())
                spans += f"<tspan{attributes}>{escape(part)}</tspan>"

        baseline = top + number * ROW_HEIGHT + FONT_SIZE
        elements.append(f'<text x="{PADDING}" y="{baseline}" xml:space="preserve">{spans}</text>')

    return elements


def apply_parameters(style: dict[str, str], parameters: str) -> None:
    for parameter in parameters.split(";"):
        if parameter in ("", "0"):
            style.clear()
        elif parameter in STYLES:
            name, value = STYLES[parameter]
            style[name] = value
        elif parameter != "49":  # The default background, which is the only one in the picture.
            sys.exit(f"the program uses a style that this script cannot draw: {parameters}")


def draw(terminals: list[Terminal]) -> str:
    """The terminals as windows, one above the other."""
    width = round(COLUMNS * COLUMN_WIDTH) + 2 * PADDING
    elements = []
    top = 0

    for terminal in terminals:
        screen = terminal.screen()
        height = TITLE_HEIGHT + len(screen.split("\n")) * ROW_HEIGHT + 2 * PADDING
        elements += [
            f'<rect y="{top}" width="{width}" height="{height}" fill="{BACKGROUND}"/>',
            f'<rect y="{top}" width="{width}" height="{TITLE_HEIGHT}" fill="{TITLE_BAR}"/>',
            f'<text x="{width // 2}" y="{top + 18}" text-anchor="middle" font-weight="bold">{terminal.user}</text>',
            *draw_screen(screen, top + TITLE_HEIGHT + PADDING),
        ]
        top += height + GAP

    font = f'font-family="DejaVu Sans Mono, Menlo, Consolas, monospace" font-size="{FONT_SIZE}" fill="{FOREGROUND}"'
    opening = f'<svg xmlns="http://www.w3.org/2000/svg" width="{width}" viewBox="0 0 {width} {top - GAP}" {font}>'
    return "\n".join([opening, *elements, "</svg>\n"])


def run_in_namespaces() -> int:
    """Runs this script again where nothing reaches a real network. tmux and the peers end with it."""
    target = Path(os.environ.get("CARGO_TARGET_DIR", ROOT / "target"))
    program = Path(os.environ.get("CALOTYPE", target / "debug/calotype")).resolve()
    if not program.is_file():
        sys.exit(f"{program} does not exist: run `cargo build`, or set CALOTYPE")

    unshare = ["unshare", "--user", "--map-root-user", "--net", "--mount", "--pid", "--mount-proc", "--fork", "--kill-child"]

    with tempfile.TemporaryDirectory() as folder:
        # With this environment the program finds neither the user's settings nor a desktop.
        environment = {
            "PATH": os.environ["PATH"],
            "HOME": folder,
            "XDG_RUNTIME_DIR": folder,
            "LANG": "C.UTF-8",
            "CALOTYPE_NO_DESKTOP": "1",
            "CALOTYPE_NO_PORT_MAPPING": "1",
        }
        command = [*unshare, sys.executable, __file__, "--inside", str(program), folder]
        return subprocess.run(command, env=environment, check=False).returncode


def main() -> None:
    if len(sys.argv) == 1:
        sys.exit(run_in_namespaces())
    if len(sys.argv) != 4 or sys.argv[1] != "--inside":
        sys.exit(__doc__)

    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    terminals = play(sys.argv[2], Path(sys.argv[3]))

    PICTURE.write_text(draw(terminals), encoding="utf-8")
    print(f"{PICTURE.relative_to(ROOT)}: {PICTURE.stat().st_size} bytes")


if __name__ == "__main__":
    main()
