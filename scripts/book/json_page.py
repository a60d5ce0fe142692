"""Writes the samples at the end of docs/reference/json.md, from the replies that the tests of the contract have recorded.

With --check it writes nothing, and fails if the page differs from those snapshots. Either way it fails for a command of
docs/reference/commands.md that has no sample, unless WITHOUT_REPLY lists it.
"""

import argparse
import json
import re
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
PAGE = ROOT / "docs/reference/json.md"
COMMANDS_PAGE = ROOT / "docs/reference/commands.md"
# One file for each command, by walk.rs.
SNAPSHOTS = ROOT / "peer/tests/contract/goldens"
# One file for each reply that the walk does not reach, by samples.rs.
FURTHER_SNAPSHOTS = ROOT / "peer/tests/contract/samples"

WITHOUT_REPLY = ["browse", "household run", "service open", "service run"]

# All that follows this line is written here.
MARK = "<!-- The rest is written by scripts/book/json_page.py. -->\n"

INTRODUCTION = f"""
## A sample of each reply

The tests record these replies. Each list is cut to its first entry. `…` and capitals such as `TIME` stand for values that vary.
For `up` and `central`, the sample is the ready file.

These commands have no reply in JSON: {", ".join(f"`{command}`" for command in WITHOUT_REPLY)}.
"""

# A call, and the first object that it has printed. The snapshots indent it, so it ends with a brace in the first column.
JSON_CALL = re.compile(r"^\$ (?P<call>[^\n]*?)(?: --json)?\n(?P<reply>\{\n.*?\n\})$", re.MULTILINE | re.DOTALL)

# The walk cannot make these commands succeed, since they need another computer, a server or a model. Each has a made-up reply.
MADE_UP_REPLIES = ROOT / "crates/ui/cli/src/ui/snapshots/cli__ui__goldens__replies_as_json.snap"
MADE_UP_NAMES = {
    "approve-device": "approved",
    "connect": "connected",
    "continue-album": "continued",
    "copy-image": "copied",
    "gallery": "gallery",
    "guest-link": "guest link",
    "join": "joined",
    "move-image": "moved",
    "name-faces": "name-person",
    "publish": "published link",
    "recover": "recovered",
    "revoke-device": "revoked",
    "similar": "found",
    "tv": "tv",
}
# The made-up replies have this text wherever other people may write.
HOSTILE_TEXT = "e\x1b[2J\x07v\u202egpj.\nil"


def shortened(value: object) -> object:
    if isinstance(value, list):
        return [shortened(item) for item in value[:1]]
    if isinstance(value, dict):
        return {key.replace(HOSTILE_TEXT, "TEXT"): shortened(item) for key, item in value.items()}
    return value.replace(HOSTILE_TEXT, "TEXT") if isinstance(value, str) else value


def made_up_reply(command: str) -> str:
    _, _, rest = MADE_UP_REPLIES.read_text(encoding="utf-8").partition(f"\n## {MADE_UP_NAMES[command]}\n")
    return rest.partition("\n## ")[0]


def recorded_replies() -> dict[str, str]:
    """Each reply by its call, such as `tag beach a.bmp`."""
    replies = {command: made_up_reply(command) for command in MADE_UP_NAMES}
    for snapshot in [*SNAPSHOTS.glob("*.snap"), *FURTHER_SNAPSHOTS.glob("*.snap")]:
        found = JSON_CALL.search(snapshot.read_text(encoding="utf-8"))
        if found is not None:
            replies[found["call"]] = found["reply"]
    return replies


def check_commands(calls: list[str]) -> None:
    """Ends the script unless each command either has a sample or is listed as having no reply."""
    commands = re.findall(r"^####? (.+)$", COMMANDS_PAGE.read_text(encoding="utf-8"), re.MULTILINE)
    without_sample = {command for command in commands if not any(f"{call} ".startswith(f"{command} ") for call in calls)}

    if missing := without_sample - set(WITHOUT_REPLY):
        sys.exit(f"no sample of {sorted(missing)}: record one in peer/tests/contract/samples.rs, or add the command to WITHOUT_REPLY")
    if needless := set(WITHOUT_REPLY) - without_sample:
        sys.exit(f"WITHOUT_REPLY lists {sorted(needless)}, but each has a sample or is no command")


def sample(call: str, reply: str) -> str:
    line = json.dumps(shortened(json.loads(reply)), ensure_ascii=False, separators=(",", ":"))
    return f"\n`calotype {call}`\n\n```json\n{line}\n```\n"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--check", action="store_true", help="only compare the page with the snapshots")
    arguments = parser.parse_args()

    replies = recorded_replies()
    check_commands(list(replies))

    stored = PAGE.read_text(encoding="utf-8")
    written_by_hand, _, _ = stored.partition(MARK)
    samples = "".join(sample(call, replies[call]) for call in sorted(replies))
    page = written_by_hand + MARK + INTRODUCTION + samples

    if not arguments.check:
        PAGE.write_text(page, encoding="utf-8")
    elif stored != page:
        sys.exit("docs/reference/json.md is stale; run: python3 scripts/book/json_page.py")


if __name__ == "__main__":
    main()
