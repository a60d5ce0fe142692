#!/usr/bin/env python3
"""Prints the TypeScript types of all replies, for tsc's check of the gallery's page. Run it in the root of the repository.

It reads the definitions as rustfmt lays them out, and stops at a type or an attribute of serde that it does not know. The golden
replies follow the types, so that tsc also compares these with what serde really writes.
"""

import json
import os
import re
import sys
from pathlib import Path
from typing import NamedTuple

# Of several types with one name, the page means the one that is nearest to this file.
COMMANDS = Path("crates/ui/cli/src/lib.rs")
GOLDENS = Path("crates/ui/cli/src/ui/snapshots/cli__ui__goldens__replies_as_json.snap")
PAGE_TYPES = Path("crates/ui/gallery-page/assets/core/types.js")

ATTRIBUTES = r"(?:#\[(?:[^\]\"]|\"[^\"]*\")*\]\s*)*"
PUB = r"(?:pub(?:\(\w+\))? )?"
DEFINITION = re.compile(
    rf"^( *)(#\[derive\([^)]*\bSerialize\b[^)]*\)\]\s*{ATTRIBUTES})({PUB})(struct|enum) (\w+)(<[^>]*>)? ?"
    r"(\((?:[^;]|; )*\)|\{\}|\{.*?^\1\})",
    re.MULTILINE | re.DOTALL,
)
KNOWN = {"default", "deserialize_with", "flatten", "rename", "rename_all", "skip", "skip_serializing_if", "tag", "transparent"}
# These are right only for a type that has the shape of what it is converted to. The goldens tell.
KNOWN |= {"into", "try_from"}
# These belong to a field that is never written.
KNOWN |= {"skip_deserializing", "serialize_with"}
STANDARD = {
    "String|str|PathBuf|SocketAddr|IpAddr|AlbumLabel": "string",
    r"[uif](\d+|size)": "number",
    "bool": "boolean",
    "T": "T",
    "Value": "unknown",
    "Option": "{0} | null",
    "Vec|BTreeSet": "Array<{0}>",
    "BTreeMap": "Record<string, {1}>",
    "Box|Cow": "{0}",
}


class Definition(NamedTuple):
    file: Path
    attributes: str
    visibility: str
    kind: str
    name: str
    generics: str
    body: str

    def nearness(self, user: Path) -> tuple[bool, bool, bool, int, bool]:
        """Decides between namesakes. Of an import, only the name of the crate is read."""
        manifest = Path(*self.file.parts[: self.file.parts.index("src")], "Cargo.toml").read_text("utf-8")
        crate = re.findall(r'^name = "(.*)"', manifest, re.MULTILINE)[0].replace("-", "_")
        is_imported = re.search(rf"^use {crate}::[^;]*\b{self.name}\b", user.read_text("utf-8"), re.MULTILINE) is not None
        shared_path = os.path.commonpath([self.file, user])
        return self.file == user, is_imported, self.visibility == "pub ", len(shared_path), crate in ("messages", "node")


def serde_of(attributes: str) -> dict[str, str]:
    options = dict(re.findall(r'(\w+)(?: = "([^"]*)")?', " ".join(re.findall(r"#\[serde\(([^)]*)\)", attributes))))
    if options.keys() - KNOWN and options != {"with": "node::ids::or_empty"}:
        sys.exit(f"{__file__} does not know {attributes}")
    return options


def items_of(bracketed: str) -> list[str]:
    """Splits what is between the outer brackets at its own commas."""
    items, depth = [""], 0
    for token in re.findall(r'"[^"]*"|.', bracketed[1:-1], re.DOTALL):
        depth += (token in "([{<") - (token in ")]}>")
        if token == "," and depth == 0:
            items.append("")
        else:
            items[-1] += token
    return [item.strip() for item in items if item.strip()]


def members_of(body: str, case: str | None) -> list[tuple[dict[str, str], str, str]]:
    """For each field or variant: its options of serde, its name as JSON, and what follows the name."""
    members = []
    for item in items_of(body):
        [(attributes, name, rest)] = re.findall(rf"^({ATTRIBUTES}){PUB}(\w+)(?::| = \d+)?\s*(.*)", item, re.DOTALL)
        if case:
            joint = {"lowercase": "", "snake_case": "_", "kebab-case": "-"}[case]
            name = re.sub(r"_|\B(?=[A-Z])", joint, name).lower()
        options = serde_of(attributes)
        if "skip" not in options and "skip_deserializing" not in options:
            members.append((options, json.dumps(options.get("rename", name)), rest))
    return members


class Types:
    def __init__(self) -> None:
        self.definitions: list[Definition] = []
        self.names: dict[Definition, str] = {}
        for file in sorted([*Path("crates").glob("**/src/**/*.rs"), *Path("crdt/src").rglob("*.rs")]):
            code = re.sub(r"^ *//.*\n", "", file.read_text("utf-8"), flags=re.MULTILINE)
            self.definitions += [Definition(file, *found[1:]) for found in DEFINITION.findall(code)]
            for name, rust in re.findall(r"^pub type (\w+) = (.*);", code, re.MULTILINE):
                self.definitions.append(Definition(file, "", "pub ", "type", name, "", rust))

    def of(self, rust: str, file: Path) -> str:
        """The type for a type of Rust that `file` names."""
        if rust.startswith("("):
            parts = [self.of(re.sub(f"^{PUB}", "", item), file) for item in items_of(rust)]
            return parts[0] if len(parts) == 1 else f"[{', '.join(parts)}]"
        if rust.startswith("["):
            return f"Array<{self.of(rust[1:].rpartition(';')[0], file)}>"
        if rust.startswith("{"):
            return self.of_fields(rust, None, file)
        [(name, arguments)] = re.findall(r"^(?:&'\w+ )?(?:\w+::)*(\w+)(.*)", rust, re.DOTALL)
        if name == "Hex":
            return "string"
        given = [self.of(item, file) for item in items_of(arguments) if not item.startswith("'")]
        for pattern, form in STANDARD.items():
            if re.fullmatch(pattern, name):
                return form.format(*given)
        namesakes = [it for it in self.definitions if it.name == name]
        if not namesakes:
            sys.exit(f"{__file__} finds no {name} that derives Serialize, for {file}")
        declared = self.declare(max(namesakes, key=lambda it: it.nearness(file)))
        return f"{declared}<{', '.join(given)}>" if given else declared

    def of_fields(self, body: str, case: str | None, file: Path) -> str:
        fields, flattened = [], []
        for options, key, rust in members_of(body, case):
            # An optional id is written as an empty text if there is none.
            value = "string" if options.get("with") == "node::ids::or_empty" else self.of(rust, file)
            if "flatten" in options:
                flattened.append(re.sub(r"(.*) \| null$", r"Partial<\1>", value))
            elif "skip_serializing_if" in options:
                fields.append(f"{key}?: {value.removesuffix(' | null')}")
            else:
                fields.append(f"{key}: {value}")
        return " & ".join([f"{{{', '.join(fields)}}}", *flattened])

    def of_variant(self, key: str, content: str, tag: str | None, file: Path) -> str:
        if tag:
            return f"{{{tag}: {key}}}" + (f" & {self.of(content, file)}" if content else "")
        return f"{{{key}: {self.of(content, file)}}}" if content else key

    def declare(self, it: Definition) -> str:
        """Prints a definition, once. Returns its name."""
        if it not in self.names:
            self.names[it] = it.name + "_" * sum(other.name == it.name for other in self.names)
            options = serde_of(it.attributes)
            case = options.get("rename_all")
            body, parameters = it.body, ""
            if generic := re.fullmatch(r"<(\w+) = (\w+)>", it.generics):
                body, parameters = re.sub(rf"\b{generic[1]}\b", "T", body), f"<T = {self.of(generic[2], it.file)}>"
            if it.kind == "enum":
                variants = members_of(body, case)
                text = " | ".join(self.of_variant(key, content, options.get("tag"), it.file) for _, key, content in variants)
            else:
                text = self.of_fields(body, case, it.file) if body.startswith("{") else self.of(body, it.file)
            print(f"export type {self.names[it]}{parameters} = {text}; // {it.file}")
        return self.names[it]


def main() -> None:
    print("// Written by scripts/lint/reply_types.py.")
    types = Types()
    for name in re.findall(r"\bRust\.(\w+)", PAGE_TYPES.read_text("utf-8")):
        types.of(name, COMMANDS)

    # A reply is whatever implements `Show`.
    replies = []
    for file in sorted(Path("crates").glob("**/src/**/*.rs")):
        for name in re.findall(r"^impl (?:\w+::)*Show for (\w+)", file.read_text("utf-8"), re.MULTILINE):
            # The answer to a page may have any keys, so every golden reply would satisfy it.
            if name != "PageAnswer":
                replies.append(types.of(name, file))

    # A warning may have the name of a reply's own key, which keeps its type there.
    warnings = types.of("Warnings", COMMANDS)
    print(f"type WithWarnings<R> = R extends unknown ? R & Omit<{warnings}, keyof R> : never;")
    print(f"type Reply = {{schema: 1}} & WithWarnings<{' | '.join(replies)}>;")
    for name, text in re.findall(r"^## (.*?)\n(.*?^\})", GOLDENS.read_text("utf-8"), re.MULTILINE | re.DOTALL):
        print(f"({json.dumps(json.loads(text))}) satisfies Reply; // {name}")


if __name__ == "__main__":
    main()
