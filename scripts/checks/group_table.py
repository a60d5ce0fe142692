"""Reads the table of checks, scripts/checks.toml, and finds the groups that a command line asks for."""

import difflib
from dataclasses import dataclass
from pathlib import Path

import tomllib

TIERS = ("gate", "full", "nightly")

# Each group of `gate` and `full` belongs to one of these. On GitHub they are the jobs that run in parallel.
PARTS = ("lints", "tests", "browser", "networks")


class UsageError(Exception):
    """The table or the command line is wrong. The text says how."""


@dataclass(frozen=True)
class Group:
    """A row of the tier `gate` or `full`. The head of the table explains the fields."""

    name: str
    tier: str
    part: str
    seconds: int
    command: str
    needs: tuple[str, ...] = ()
    at_once: int = 1
    background: bool = False


@dataclass(frozen=True)
class NightlyGroup:
    """A row of the tier `nightly`, which scripts/nightly.sh runs."""

    name: str
    limit_minutes: int
    figures: str
    command: str
    own_build: bool = False
    not_on_github: str = ""


@dataclass(frozen=True)
class Table:
    """All groups, in the order in which they start."""

    groups: list[Group]
    nightly: list[NightlyGroup]

    def select(self, words: list[str]) -> list[Group]:
        """The groups that these tiers, parts and names stand for, with the builds that they need."""
        wanted: set[str] = set()
        for word in words:
            # Every group here is in `full`, because that tier includes the gate.
            found = {group.name for group in self.groups if word in (group.name, group.part, group.tier, "full")}
            if not found:
                raise UsageError(f"there is no group, part or tier called {word}; {self.advice_for(word)}")
            wanted |= found

        # A group needs only groups above it, so one pass from the bottom also finds what those need.
        for group in reversed(self.groups):
            if group.name in wanted:
                wanted.update(group.needs)

        return [group for group in self.groups if group.name in wanted]

    def advice_for(self, unknown_word: str) -> str:
        """Offers the name that is most like a mistyped one."""
        names = [*TIERS, *PARTS, "list", *(group.name for group in self.groups), *(group.name for group in self.nightly)]
        similar = difflib.get_close_matches(unknown_word.lower(), names, n=1)

        return f"did you mean {similar[0]}?" if similar else "`scripts/check.sh list` names them"


def read_table(path: Path) -> Table:
    """Reads the table, and refuses it if a row is incomplete or ambiguous."""
    try:
        sections = tomllib.loads(path.read_text(encoding="utf-8-sig"))
    except (OSError, UnicodeDecodeError, tomllib.TOMLDecodeError) as error:
        raise UsageError(f"{path} cannot be read: {error}") from error

    table = Table(groups=[], nightly=[])
    taken_names = {*TIERS, *PARTS, "list", "quick"}

    for tier, rows in sections.items():
        if tier not in TIERS:
            raise UsageError(f"{path}: there is no tier called {tier}")

        for name, row in rows.items():
            if name in taken_names:
                raise UsageError(f"{path}: the name {name} is taken already")
            taken_names.add(name)

            try:
                add_row(table, tier, name, row)
            except (TypeError, UsageError) as error:
                raise UsageError(f"{path}: the group {name} is wrong: {error}") from error

    return table


def add_row(table: Table, tier: str, name: str, row: dict) -> None:
    """Appends a row to the table. An unknown or missing field raises a TypeError."""
    if not isinstance(row, dict) or not row.get("command"):
        raise UsageError("it has no command")

    if tier == "nightly":
        table.nightly.append(NightlyGroup(name=name, **row))
        return

    needs = tuple(row.pop("needs", []))
    group = Group(name=name, tier=tier, needs=needs, **row)

    if group.part not in PARTS:
        raise UsageError(f"its part must be one of {', '.join(PARTS)}")
    if group.at_once not in (1, 2, 3):
        raise UsageError("at_once must be 1, 2 or 3")

    names_above = {other.name for other in table.groups}
    for need in needs:
        if need not in names_above:
            raise UsageError(f"it needs {need}, which is not above it")

    table.groups.append(group)
