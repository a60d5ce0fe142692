"""Lists what a calotype program takes: a line for each spelling of each command with all of its flags, and one for each
named value. `calotype LINE` ends with 0 for each of them, since --help comes last; a line that begins with / is one of a script.

    python3 scripts/lib/flags.py target/debug/calotype
"""

import json
import re
import subprocess
import sys
import tempfile

PROGRAM = sys.argv[1]
# Tried in this order where a flag does not list its values.
VALUES = ["1", "30s", "today", "any", "127.0.0.1:7400", "2024-07-14", "+1h", "1GB", "0.4,0.2,0.1,0.15", "2048"]


def run(words, script=""):
    """The program, far from anybody's home."""
    with tempfile.TemporaryDirectory() as home:
        return subprocess.run([PROGRAM, *words], input=script, text=True, capture_output=True, env={"HOME": home})


def takes(words):
    """Whether the program understands these words."""
    return run([*words, "--help"]).returncode == 0


def takes_line(line):
    """The same for a line of a script."""
    return run([], line + "\n").returncode == 0


def camel(name):
    head, *rest = name.split("-")
    return head + "".join(word.capitalize() for word in rest)


def arguments(page):
    """Flags and words of a manual page: (names, how many values it takes, listed values)."""
    page = re.sub(r"\\f.|\\\*\(Aq", "", page).replace("\\-", "-")
    for entry in page[page.index(".SH OPTIONS"):].split(".TP\n")[1:]:
        head, _, rest = entry.partition("\n")
        listed = re.findall(r"^\.IP \\\(bu 2\n([^\s:]+)", rest, re.M)
        names = re.findall(r"(?:^|, )(--?[a-z-]+)", head)
        yield names, len(re.findall(r"<.+?>", head)) if names else 0, listed


def lines(words, page):
    """All lines of one command."""
    long, short, words_before = [], [], []
    spelled = [camel(words[0]), *words[1:]] if words else []
    for names, count, listed in arguments(page):
        if "--help" in names or "--version" in names:
            continue
        if not names:
            for each in listed:
                yield [*words, *words_before, each]
            words_before.append(listed[0] if listed else "x")
            continue
        values = listed or next(([each] for each in VALUES if count and takes([*words, names[-1], *[each] * count])), [])
        assert bool(values) == bool(count), f"no value fits {words} {names}"
        # Every command takes --color; its values are listed without a command.
        for each in values[1:] if listed and not (words and "--color" in names) else []:
            yield [*words, names[-1], each]
        long += [names[-1], *values[:1] * count]
        if len(names) > 1:
            short += [names[0], *values[:1] * count]
    yield [*words, *long]
    yield [*spelled, *short]


def main():
    pages = json.loads(run(["man", "--json"]).stdout)["pages"]
    at_prompt = []
    for page in pages:
        name = page["name"].removeprefix("calotype").removesuffix(".1").removeprefix("-")
        # `config-show` is a word of `config`; `verify-user` is a command.
        words = [name] if not name or takes([name]) else name.rsplit("-", 1)
        for line in lines([word for word in words if word], page["text"]):
            assert takes(line), line
            print(*line, "--help")
        if len(words) == 1 and name:
            for spelling in dict.fromkeys([name, camel(name)]):
                line = f"/{spelling} --album x --json -y --no-input --help"
                at_prompt += [line] if takes_line(line) else []
    for own in ["help", "more", "quit"]:
        assert takes_line(f"/{own} --help"), own
        at_prompt.append(f"/{own} --help")
    print("\n".join(at_prompt))


main()
