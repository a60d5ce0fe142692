"""Reads rustdoc's JSON of several crates, and finds the paths by which another program can name their items.

The format is described at https://docs.rs/rustdoc-types.
"""

from __future__ import annotations

import json
from collections import defaultdict
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

Json = dict[str, Any]
# A name or a path, and its namespace: a module and a function may have the same name.
Name = tuple[str, str]

NAMESPACES = {"function": "value", "constant": "value", "static": "value", "macro": "macro"}


@dataclass(frozen=True)
class Foreign:
    """An item of which only the path is known, usually because it is in a dependency."""

    path: str
    kind: str


class Item:
    """A module, type, field, variant, function, constant, trait or `impl` block."""

    def __init__(self, crate: Crate, described: Json) -> None:
        self.crate = crate
        self.name: str = described["name"]
        [(self.kind, self.details)] = described["inner"].items()

        self.is_public = described["visibility"] == "public"
        self.is_hidden = {"other": "#[doc(hidden)]"} in described["attrs"]
        self.is_non_exhaustive = "non_exhaustive" in described["attrs"]

        span = described["span"]
        self.place = f"{span['filename']}:{span['begin'][0]}" if span else ""

    def children(self, key: str) -> list[Item]:
        return [self.crate.items[number] for number in self.details[key] if number in self.crate.items]


class Crate:
    def __init__(self, workspace: Workspace, file: Path) -> None:
        described = json.loads(file.read_bytes())
        self.workspace = workspace
        self.paths = {int(number): Foreign("::".join(entry["path"]), entry["kind"]) for number, entry in described["paths"].items()}

        # An `impl<T> Trait for T` is repeated for every type. These copies are most of the file, and tell nothing new.
        self.items = {
            item["id"]: Item(self, item)
            for item in described["index"].values()
            if item["crate_id"] == 0 and not item["inner"].get("impl", {}).get("blanket_impl")
        }
        self.root = self.items[described["root"]]

    def resolve(self, number: int, written: str) -> Item | Foreign:
        """The item that this crate refers to by a number. It may be in another crate of the workspace."""
        if number in self.items:
            return self.items[number]

        foreign = self.paths.get(number)
        if foreign in self.workspace.definitions:
            return self.workspace.definitions[foreign]
        if foreign and foreign.path.split("::")[0] not in self.workspace.crates:
            return foreign

        # It is private, so its module does not matter.
        return Foreign(written.split("::")[-1], "private")


class Workspace:
    def __init__(self, folder: Path) -> None:
        self.crates = {file.stem: Crate(self, file) for file in sorted(folder.glob("*.json"))}
        if not self.crates:
            raise SystemExit(f"{folder} describes no crate")

        self.definitions = {
            path: crate.items[number] for crate in self.crates.values() for number, path in crate.paths.items() if number in crate.items
        }

    def public_paths(self, with_hidden: bool) -> dict[Name, Item | Foreign]:
        def walk(path: str, module: Item, outer: list[Item]) -> Iterator[tuple[Name, Item | Foreign]]:
            for (name, namespace), item in exports(module, with_hidden, []).items():
                yield (f"{path}::{name}", namespace), item
                if isinstance(item, Item) and item.kind == "module" and item not in outer:
                    yield from walk(f"{path}::{name}", item, [*outer, item])

        return {path: item for name, crate in self.crates.items() for path, item in walk(name, crate.root, [crate.root])}


def exports(module: Item, with_hidden: bool, importers: list[Item]) -> dict[Name, Item | Foreign]:
    """The public names in a module. `importers` are the modules whose `use …::*` led here, which may form a cycle."""
    if module in importers:
        return {}
    if module.kind == "enum":
        return {(variant.name, "type"): variant for variant in module.children("variants")}

    def counts(item: Item | Foreign) -> bool:
        return with_hidden or isinstance(item, Foreign) or not item.is_hidden

    named: dict[Name, Item | Foreign] = {}
    from_globs: dict[Name, set[Item | Foreign]] = defaultdict(set)
    for item in module.children("items"):
        if not item.is_public or not counts(item):
            continue
        if item.kind != "use":
            named[item.name, NAMESPACES.get(item.kind, "type")] = item
            continue

        target = module.crate.resolve(item.details["id"], item.details["source"])
        if item.details["is_glob"] and isinstance(target, Item):
            for name, imported in exports(target, with_hidden, [*importers, module]).items():
                from_globs[name].add(imported)
        elif counts(target):
            named[item.details["name"], NAMESPACES.get(target.kind, "type")] = target

    # A name that two globs bring cannot be used, and a name of the module itself goes before them.
    return {name: items.pop() for name, items in from_globs.items() if len(items) == 1} | named
