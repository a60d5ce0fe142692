"""Lists the changes of library crates that may break another program.

    python3 scripts/interface/compare.py RELEASED TODAY

Both are folders that describe.sh has made. Each released item gets a *successor*: today's item at the same public path, or, if it has
no such path, at the same place in a signature. Two types are equal if they differ only by successors. So the private module or the
crate in which an item is defined does not matter.
"""

import gc
import sys
from collections import deque
from pathlib import Path

from workspace import Foreign, Item, Json, Workspace

# These are generated from the list of commands, and each new command adds to them.
GROWING_ENUMS = ["commands::api::Request", "commands::api::Reply", "commands::CommonCommand"]
# The compiler implements these, and a stable one lets no program name them.
UNSTABLE_TRAITS = {"Freeze", "StructuralPartialEq", "TrivialClone", "UnsafeUnpin"}

# For each kind of item, the parts of rustdoc's description that have to stay as they are.
SIGNATURE_KEYS = {
    "assoc_const": ["type"],
    "assoc_type": ["generics", "bounds", "type"],
    "constant": ["type"],
    "enum": ["generics"],
    "function": ["sig", "generics"],
    "impl": ["trait", "for", "generics", "is_negative"],
    "macro": [],
    "module": [],
    "static": ["type", "is_mutable"],
    "struct": ["generics"],
    "trait": ["generics", "bounds", "is_unsafe"],
    "type_alias": ["type", "generics"],
    "variant": [],
}


def signature(item: Item) -> Json:
    if item.kind == "struct_field":
        return item.details

    parts = {key: item.details[key] for key in SIGNATURE_KEYS[item.kind]}
    if item.kind == "function":
        # The names of parameters do not matter, except that `self` makes a method.
        inputs = [[name == "self", type_] for name, type_ in parts["sig"]["inputs"]]
        parts["sig"] = parts["sig"] | {"inputs": inputs}
        parts["header"] = item.details["header"] | {"is_const": None}
    return parts


class Fields:
    """Those of a struct or a variant."""

    def __init__(self, item: Item) -> None:
        shape = item.details["kind"]
        if isinstance(shape, str):
            self.shape, numbers, has_private = "unit", [], False
        elif "tuple" in shape:
            self.shape, numbers, has_private = "tuple", shape["tuple"], None in shape["tuple"]
        else:
            [named] = shape.values()
            self.shape, numbers, has_private = "named", named["fields"], named["has_stripped_fields"]

        self.public = [item.crate.items[number] for number in numbers if number is not None]
        self.allows_literal = not has_private and not item.is_non_exhaustive


def is_required(member: Item) -> bool:
    """Whether whoever implements a trait has to write this item."""
    default = {"function": "has_body", "assoc_const": "value", "assoc_type": "type"}[member.kind]
    return not member.details[default]


def methods(item: Item) -> list[Item]:
    blocks = [block for block in item.children("impls") if not block.details["trait"]]
    return [method for block in blocks for method in block.children("items")]


def trait_name(block: Item) -> str | None:
    trait = block.details["trait"]
    return trait["path"].split("::")[-1] if trait else None


def added_names(old: list[Item], new: list[Item]) -> list[str]:
    return sorted({item.name for item in new} - {item.name for item in old})


class Comparison:
    def __init__(self, released: Workspace, today: Workspace) -> None:
        self.breaks: list[str] = []
        self.successors: dict[Item, Item] = {}
        self.waiting: deque[tuple[str, Item, Item]] = deque()

        # What was hidden was never promised. What is hidden today still compiles.
        self.old_paths = released.public_paths(with_hidden=False)
        self.new_paths = today.public_paths(with_hidden=True)
        self.growing = {self.old_paths.get((path, "type")) for path in GROWING_ENUMS}

        # Literals, full matches and implementations need a name. A type that only stands in signatures may grow.
        self.nameable = set(self.old_paths.values())

    def run(self) -> list[str]:
        for (path, namespace), old in self.old_paths.items():
            new = self.new_paths.get((path, namespace))
            if new is None:
                self.breaks.append(f"{path} is gone")
            elif isinstance(old, Item) and isinstance(new, Item):
                self.pair(path, old, new)
            elif old != new:
                self.breaks.append(f"{path} is another item")

        while self.waiting:
            self.compare(*self.waiting.popleft())
        return sorted(set(self.breaks))

    def report(self, path: str, change: str, new: Item) -> None:
        self.breaks.append(f"{path} {change} ({new.place})")

    def pair(self, path: str, old: Item, new: Item) -> None:
        successor = self.successors.get(old)
        if successor is new:
            return
        if successor and old.kind in ("struct", "enum", "trait"):
            self.report(path, "is no longer the same type as at its other paths", new)
            return

        self.successors[old] = new
        self.waiting.append((path, old, new))

    def pair_members(self, path: str, old: list[Item], new: list[Item]) -> None:
        for member in old:
            if member.is_hidden:
                continue

            # `impl Type<A>` and `impl Type<B>` may each have a method of this name.
            namesakes = [other for other in new if other.name == member.name]
            equal = [other for other in namesakes if self.has_same_signature(path, member, other)]
            if namesakes:
                self.pair(f"{path}::{member.name}", member, (equal or namesakes)[0])
            else:
                self.breaks.append(f"{path}::{member.name} is gone")

    def has_same_signature(self, path: str, old: Item, new: Item) -> bool:
        """If it has, the types in it that have no public path get their successors."""
        unnamed: dict[Item, Item] = {}

        def is_same_item(was: Item | Foreign, now: Item | Foreign) -> bool:
            if isinstance(was, Foreign) or isinstance(now, Foreign):
                return was == now
            if was in self.successors:
                return self.successors[was] is now
            return was.name == now.name and unnamed.setdefault(was, now) is now

        def is_same(was: object, now: object) -> bool:
            if isinstance(was, list) and isinstance(now, list):
                return len(was) == len(now) and all(map(is_same, was, now))
            if not isinstance(was, dict) or not isinstance(now, dict) or was.keys() != now.keys():
                return was == now

            # The path of a type, and the name of a parameter `impl Trait`, are only how the source spells them.
            if "id" in was:
                old_target = old.crate.resolve(was["id"], was["path"])
                new_target = new.crate.resolve(now["id"], now["path"])
                return is_same_item(old_target, new_target) and is_same(was["args"], now["args"])
            if was.get("name", "").startswith("impl "):
                return is_same(was["kind"], now["kind"])
            return all(is_same(was[key], now[key]) for key in was)

        if old.kind != new.kind or not is_same(signature(old), signature(new)):
            return False

        for was, now in unnamed.items():
            if not was.is_hidden:
                self.pair(f"{path} > {was.name}", was, now)
        return True

    def compare(self, path: str, old: Item, new: Item) -> None:
        if not self.has_same_signature(path, old, new):
            self.report(path, "has another type or signature", new)
            return

        if old.kind == "function" and old.details["header"]["is_const"] and not new.details["header"]["is_const"]:
            self.report(path, "is no longer const", new)
        if old.kind in ("struct", "variant"):
            self.compare_fields(path, old, new)
        if old.kind == "enum":
            self.compare_variants(path, old, new)
        if old.kind in ("struct", "enum"):
            self.pair_members(path, methods(old), methods(new))
            self.compare_implementations(path, old, new, "impls")
        if old.kind == "trait":
            self.compare_trait(path, old, new)
            self.compare_implementations(path, old, new, "implementations")

    def compare_fields(self, path: str, old: Item, new: Item) -> None:
        was = Fields(old)
        now = Fields(new)
        self.pair_members(path, was.public, now.public)
        if not was.allows_literal or old not in self.nameable:
            return

        if was.shape != now.shape or not now.allows_literal:
            self.report(path, "no longer takes the same literal", new)
        for name in added_names(was.public, now.public):
            self.report(path, f"has the new field {name}", new)

    def compare_variants(self, path: str, old: Item, new: Item) -> None:
        was = old.children("variants")
        now = new.children("variants")
        self.pair_members(path, was, now)
        if old not in self.nameable:
            return

        self.nameable.update(was)
        if old.is_non_exhaustive:
            return

        if new.is_non_exhaustive:
            self.report(path, "has become non-exhaustive", new)
        if old not in self.growing:
            for name in added_names(was, now):
                self.report(path, f"has the new variant {name}", new)

    def compare_trait(self, path: str, old: Item, new: Item) -> None:
        was = old.children("items")
        now = new.children("items")
        self.pair_members(path, was, now)
        if old not in self.nameable:
            return

        if old.details["is_dyn_compatible"] and not new.details["is_dyn_compatible"]:
            self.report(path, "can no longer be used with dyn", new)
        for name in added_names(list(filter(is_required, was)), list(filter(is_required, now))):
            self.report(path, f"newly requires {name}", new)

    def compare_implementations(self, path: str, old: Item, new: Item, key: str) -> None:
        new_blocks = new.children(key)
        for block in old.children(key):
            name = trait_name(block)
            if name is None or name in UNSTABLE_TRAITS or block.details["is_negative"] or block.is_hidden:
                continue

            namesakes = (other for other in new_blocks if trait_name(other) == name)
            successor = next((other for other in namesakes if self.has_same_signature(path, block, other)), None)
            if successor is None:
                self.report(path, f"has lost an implementation of {name}", new)
                continue

            # The trait itself decides the signatures of the methods.
            types = [member for member in block.children("items") if member.kind == "assoc_type"]
            self.pair_members(path, types, successor.children("items"))


# docs/internals/interface.md says why these could not be avoided. They occur only beside b0b019bd and earlier releases: in later ones
# `Step` is non-exhaustive, so a new filter is no break.
NEW_FILTERS = ["Enhance", "Balance", "Exposure", "Unfade", "Straighten", "Unskew", "Hide"]
KNOWN_BREAKS = ["filters::Step has become non-exhaustive", *(f"filters::Step has the new variant {name}" for name in NEW_FILTERS)]


def main() -> None:
    if len(sys.argv) != 3:
        sys.exit(__doc__)

    # The JSON becomes millions of objects without garbage among them, which the collector would search again and again.
    gc.disable()

    released = Workspace(Path(sys.argv[1]))
    comparison = Comparison(released, Workspace(Path(sys.argv[2])))
    breaks = []
    for line in comparison.run():
        if line.rpartition(" (")[0] in KNOWN_BREAKS:
            print(f"known: {line}")
        else:
            breaks.append(line)

    for line in breaks:
        print(line)
    print(f"{len(comparison.successors)} released items of {len(released.crates)} crates compared; breaks: {len(breaks)}")
    sys.exit(1 if breaks else 0)


if __name__ == "__main__":
    main()
