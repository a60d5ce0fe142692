"""Section 2 of the protocol, first half: the format of an op, and the checks that need no other op."""

import json
from dataclasses import dataclass, field
from enum import IntEnum
from typing import Any

from text import (
    Refused,
    actor_id,
    array,
    binary,
    hash_of,
    is_signed,
    number,
    parse_strict,
    parts,
    require,
    user_id,
)

Role = IntEnum("Role", ["none", "viewer", "contributor", "curator", "owner"])

# The id of a fact: its actor and its seq.
Dot = tuple[bytes, int]

# How `deps` and `accept` name an op: its actor, its last seq, and the first 16 bytes of its hash.
Reference = tuple[bytes, int, bytes]

MEMBER_KINDS = {"genesis", "grant", "role", "accept", "revoke"}
HEADER_KEYS = {"v", "album", "actor", "first", "count", "lamport", "prev", "deps", "root", "removes", "batch", "intro"}


@dataclass(frozen=True)
class Author:
    user: bytes
    device: bytes
    is_root: bool


@dataclass(eq=False)
class Fact:
    op: "Op"
    seq: int
    text: bytes
    keys: dict[str, Any]

    @property
    def kind(self) -> str:
        return self.keys["kind"]


@dataclass(eq=False)
class Op:
    header: bytes
    hash: bytes
    signature: bytes
    album: bytes | None
    actor: bytes
    first: int
    last: int
    lamport: int
    prev: bytes | None
    deps: list[Reference]
    removes: set[Dot]
    has_batch: bool
    intro: Author | None
    facts: list[Fact] = field(default_factory=list)

    # The replica sets these when it receives the op, because they follow from the op's past.
    author: Author = field(init=False)
    past: set["Op"] = field(default_factory=set)
    removed: list[Fact] = field(default_factory=list)

    def sees(self, other: "Op") -> bool:
        return other in self.past


def parse_op(text: str) -> Op:
    """Reads an op, or raises `Refused`."""
    try:
        require(len(text.encode()) <= 220 * 1024, "an op has at most 220 KiB")
        require(isinstance(json.loads(text), dict), "an op is an object")
        pieces = parts(text)
        keys = [json.loads(key) for key in pieces[::2]]
        require(sorted(keys) == ["facts", "header", "sig"], "an op has three keys")

        texts = dict(zip(keys, pieces[1::2]))
        require(texts["facts"].startswith("["), "the facts are a list")
        return read_op(texts["header"], binary(json.loads(texts["sig"]), 64), parts(texts["facts"]))
    except (ValueError, TypeError, KeyError, AttributeError, RecursionError) as error:
        raise Refused(f"the op is malformed: {error!r}") from error


def read_op(header_text: str, signature: bytes, fact_texts: list[str]) -> Op:
    header = parse_strict(header_text)
    require(len(header_text.encode()) <= 16 * 1024, "a header has at most 16 KiB")
    require(header.keys() <= HEADER_KEYS, "a header has no unknown key")
    require(number(header["v"]) == 1, "the version is 1")

    first = number(header["first"], 1)
    count = number(header["count"], 0, 256)
    require(("prev" in header) == (first > 1), "every op but an actor's first has `prev`")
    require(("intro" in header) == (first == 1), "only an actor's first op has `intro`")
    require(header.get("deps") != [] and header.get("removes") != [], "an empty list is left out")

    if "batch" in header:
        binary(header["batch"], 16)

    actor = binary(header["actor"], 16)
    op = Op(
        header=header_text.encode(),
        hash=hash_of(header_text.encode()),
        signature=signature,
        album=binary(header["album"], 32) if "album" in header else None,
        actor=actor,
        first=first,
        last=number(first + max(1, count) - 1),
        lamport=number(header["lamport"], 1),
        prev=binary(header["prev"], 32) if "prev" in header else None,
        deps=[read_reference(*dep) for dep in array(header.get("deps", []))],
        removes=read_removes(array(header.get("removes", []))),
        has_batch="batch" in header,
        intro=read_intro(header["intro"], actor) if "intro" in header else None,
    )
    op.facts = [read_fact(op, first + index, text) for index, text in enumerate(fact_texts)]

    require(op.deps == sorted(set(op.deps)), "`deps` are sorted")
    require(len(op.deps) <= (4 if op.facts or op.removes else 32), "an op has at most 4 `deps`, and an empty op 32")

    root = hash_of(b"".join(hash_of(fact.text) for fact in op.facts)) if op.facts else None
    require(count == len(op.facts), "`count` matches the facts")
    require(root == (binary(header["root"], 32) if "root" in header else None), "`root` matches the facts")
    require(sum(len(fact.text) for fact in op.facts) <= 200 * 1024, "the facts have at most 200 KiB")

    kinds = [fact.kind for fact in op.facts]
    require(("genesis" in kinds) == (op.album is None), "the genesis, and no other op, lacks `album`")
    require(op.album or not header.keys() & {"prev", "deps", "removes", "batch"}, "the genesis names no other op")
    require(len(kinds) == 1 or not {"genesis", "revoke"} & set(kinds), "a genesis or a revocation is the only fact of its op")
    return op


def read_reference(actor: object, last: object, short_hash: object) -> Reference:
    return binary(actor, 16), number(last), binary(short_hash, 16)


def read_removes(runs: list[Any]) -> set[Dot]:
    require(len(runs) <= 256, "`removes` has at most 256 runs")
    require(sum(number(length, 1) for _, _, length in runs) <= 4096, "an op removes at most 4,096 dots")
    return {(binary(actor, 16), number(first, 1) + step) for actor, first, length in runs for step in range(length)}


def read_intro(intro: dict[str, Any], actor: bytes) -> Author:
    require(sorted(intro) == ["cert", "device", "incarnation", "root"], "`intro` has four keys")
    root = binary(intro["root"], 32)
    device = binary(intro["device"], 32)
    user = user_id(root)

    require(is_signed(root, "calotype 1 device certificate\n", root + device, binary(intro["cert"], 64)), "the certificate is right")
    require(actor == actor_id(user, device, binary(intro["incarnation"], 16)), "the actor id is the hash of `intro`")
    return Author(user, device, is_root=device == root)


def read_fact(op: Op, seq: int, text: str) -> Fact:
    fact = Fact(op, seq, text.encode(), parse_strict(text))
    require(len(fact.text) <= 4096, "a fact has at most 4 KiB")
    require(isinstance(fact.kind, str), "a fact has a kind")

    # Malformed content is kept, because a newer program may understand it.
    if fact.kind in MEMBER_KINDS:
        check_member_fact(fact.kind, fact.keys)
    return fact


def check_member_fact(kind: str, keys: dict[str, Any]) -> None:
    number(keys["at"])

    if kind == "genesis":
        require(number(keys["rules"]) == 1, "the rules are those of version 1")
        binary(keys["random"], 16)
        check_name_length(keys["name"])
        check_name_length(keys["by"])
    elif kind == "grant":
        binary(keys["user"], 32)
        require(keys["role"] in ("viewer", "contributor", "curator"), "a grant gives one of three roles")
        check_name_length(keys["name"])
    elif kind == "role":
        binary(keys["user"], 32)
        require(keys["role"] in ("none", "viewer", "contributor", "curator"), "a role fact gives one of four roles")
    elif kind == "accept":
        require(len(array(keys["ops"])) <= 32, "an accept fact has at most 32 elements")
        for *reference, length in keys["ops"]:
            read_reference(*reference)
            number(length, 1, 65536)
    elif kind == "revoke":
        binary(keys["device"], 32)


def check_name_length(name: object) -> None:
    require(isinstance(name, str) and 1 <= len(name.encode()) <= 64, "a name has 1 to 64 bytes")
