"""Section 30 of the protocol: chapters, and the order of an album's files."""

import re
from typing import Any

from ops import Fact
from text import binary
from view import of_kind

ID = "[0-9a-f]{12}"
KEY = "(?:[0-9a-f]{2}){1,1000}"
LONGEST_TEXTS = {"chapter": 200, "intro": 2000}
PATTERNS = {"rank": KEY, "position": f"{ID}/(?:{KEY})?|/{KEY}", "taken": r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d"}


def is_well_formed(note: dict[str, Any]) -> bool:
    field, value = note["field"], note.get("value")
    if field in ("position", "taken"):
        has_subject = "image" in note and "key" not in note
    else:
        has_subject = "image" not in note and re.fullmatch(ID, note.get("key", "")) is not None

    if value is None or not has_subject:
        return has_subject
    return bool(re.fullmatch(PATTERNS[field], value)) if field in PATTERNS else 1 <= len(value.encode()) <= LONGEST_TEXTS[field]


def values(live: set[Fact], field: str) -> dict[str, str]:
    """For each file or chapter, the value of its highest note of this field. Those that are cleared are left out."""
    notes = [fact.keys for fact in of_kind(live, "note", "field") if fact.keys["field"] == field and is_well_formed(fact.keys)]
    highest = {note.get("image") or note["key"]: note.get("value") for note in notes}
    return {subject: value for subject, value in highest.items() if value is not None}


def chapters(live: set[Fact]) -> list[list[str]]:
    """The ids of each chapter, in the order of the chapters."""
    titles, ranks = values(live, "chapter"), values(live, "rank")
    by_title: dict[str, list[str]] = {}

    for chapter in sorted(titles, key=lambda chapter: ranks.get(chapter, "") + chapter):
        by_title.setdefault(titles[chapter].lower(), []).append(chapter)
    return list(by_title.values())


def key_by_date(taken: str, name: str) -> bytes:
    def number(match: re.Match[bytes]) -> bytes:
        digits = match[0].lstrip(b"0")
        return b"0" + bytes([len(digits)]) + digits

    has_date = taken != "" and 1 <= int(taken[5:7]) <= 12 and 1 <= int(taken[8:10]) <= 31
    time = re.sub(r"\D", "", taken) if has_date else "~" * 14
    return time.encode() + re.sub(rb"[0-9]+", number, name.encode().lower()) + b"\0"


def sections(live: set[Fact]) -> list[list[Any]]:
    """The title, the text and the files of each chapter, and last the files that are in none."""
    titles, texts, positions, dates = (values(live, field) for field in ("chapter", "intro", "position", "taken"))
    first_entries = {image.keys["hash"]: image.keys for image in reversed(of_kind(live, "image", "name", "hash", "size"))}

    def chapter_of(file: str) -> str:
        return positions.get(file, "/").split("/")[0]

    def key_of(file: str) -> bytes:
        entry, key = first_entries[file], positions.get(file, "/").split("/")[1]
        start = bytes.fromhex(key) or key_by_date(dates.get(file, entry.get("taken", "")), entry["name"])
        return start + binary(file, 32)

    files = sorted(first_entries, key=key_of)
    found: list[list[Any]] = []

    for ids in chapters(live):
        written = [texts[chapter] for chapter in ids if chapter in texts][:64]
        different = [text for index, text in enumerate(written) if written[index - 1 : index] != [text]]
        found.append([titles[ids[0]], "\n\n".join(different) or None, [file for file in files if chapter_of(file) in ids]])

    return [*found, [None, None, [file for file in files if chapter_of(file) not in titles]]]
