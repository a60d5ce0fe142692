"""Section 4 of the protocol: the live facts, and the digest."""

from collections import defaultdict

from ops import Fact, Op
from text import hash_of


def live_facts(valid: set[Op]) -> set[Fact]:
    added = {fact for op in valid for fact in op.facts}
    removed = {fact for op in valid for fact in op.removed}
    return added - removed


def heads(valid: set[Op]) -> set[Op]:
    needed = valid.union(*(op.past for op in valid))
    named_as_prev = {op.prev for op in needed}
    return {op for op in needed if op.hash not in named_as_prev}


def digest(album: bytes, valid: set[Op]) -> bytes:
    head_entries = [op.actor + op.last.to_bytes(8, "little") + op.hash for op in heads(valid)]
    fact_entries = [fact.op.actor + fact.seq.to_bytes(8, "little") + fact.op.hash + hash_of(fact.text) for fact in live_facts(valid)]

    heads_root = tree_root(head_entries, key_length=16)
    facts_root = tree_root(fact_entries, key_length=56)
    return hash_of(b"calotype 1 digest\n" + album + heads_root + facts_root)


def tree_root(entries: list[bytes], key_length: int) -> bytes:
    """The root of a hash tree. In both trees, the key of an entry is its first `key_length` bytes."""
    buckets = defaultdict(list)
    for entry in sorted(entries):
        bucket = int.from_bytes(hash_of(entry[:key_length])[:2], "big") >> 4
        buckets[bucket].append(entry)

    leaves = [bytes(32)] * 4096
    for bucket, contents in buckets.items():
        leaves[bucket] = hash_of(b"".join(contents))

    nodes = [hash_of(b"".join(leaves[start : start + 64])) for start in range(0, 4096, 64)]
    return hash_of(b"".join(nodes))
