"""Checks the Python implementation against the conformance vectors, each in four orders of delivery.

check_vectors.py            checks the released vectors in proptests/vectors
check_vectors.py FILE…      checks other files of the same format
"""

import json
import random
import sys
from collections.abc import Iterator
from functools import lru_cache
from pathlib import Path
from typing import Any

import arrangement
import rights
import state
import view
from ops import Fact, Op, Role, parse_op
from replica import Replica
from text import binary, encode

RELEASED = sorted((Path(__file__).parent.parent / "vectors").glob("*.json"))


@lru_cache(maxsize=1024)
def hash_of_op(text: str) -> bytes:
    return parse_op(text).hash


def verdict_on(text: str, replica: Replica, valid: set[Op]) -> str:
    if text in replica.refused:
        return "refused"
    if text in replica.waiting:
        return "waiting"
    return "valid" if replica.received[hash_of_op(text)] in valid else "held"


def describe(replica: Replica, valid: set[Op], texts: list[str], has_order: bool) -> dict[str, Any]:
    """The replica's state, in the format of the vectors."""
    index_of = {hash_of_op(text): index for index, text in enumerate(texts) if text not in replica.refused}

    def place_of(fact: Fact) -> list[int]:
        return [index_of[fact.op.hash], fact.seq - fact.op.first]

    live = state.live_facts(valid)
    genesis = replica.received.get(replica.album)

    users = {binary(fact.keys["user"], 32) for fact in live if fact.kind in ("grant", "role")}
    users |= {op.author.user for op in valid}
    roles = {encode(user): rights.present_role(replica, valid, user) for user in users}

    images = view.images(live).items()
    ratings = view.ratings(live)

    return {
        "live": sorted(map(place_of, live)),
        "heads": sorted(index_of[op.hash] for op in state.heads(valid)),
        "digest": encode(state.digest(replica.album, valid)),
        "roles": {user: role.name for user, role in roles.items() if role != Role.none},
        "name": view.album_name(genesis, live) if genesis else "",
        "images": sorted([place_of(image), name, encode(view.added_by(image, valid, live))] for image, name in images),
        "ratings": sorted([rating.keys["image"], encode(rating.op.author.user), rating.keys["stars"]] for rating in ratings),
        "chat": [place_of(line) for line in view.chat(live)],
        "sections": arrangement.sections(live) if has_order else None,
    }


def differences(vector: dict[str, Any]) -> Iterator[str]:
    texts = [op["text"] for op in vector["ops"]]
    orders = {"as listed": texts, "reversed": texts[::-1]}

    for seed in (1, 2):
        orders[f"doubled and shuffled with seed {seed}"] = random.Random(seed).sample(texts * 2, len(texts) * 2)

    for order, deliveries in orders.items():
        replica = Replica(binary(vector["album"], 32))
        for text in deliveries:
            replica.deliver(text)

        valid = rights.valid_ops(replica)
        where = f"{vector['name']}, {order}"

        for index, op in enumerate(vector["ops"]):
            verdict = verdict_on(op["text"], replica, valid)
            if verdict != op["verdict"]:
                reason = replica.refused.get(op["text"], "")
                yield f"{where}: op {index} ({op.get('note', 'no note')}) should be {op['verdict']}, but is {verdict}. {reason}"

        found = describe(replica, valid, texts, "sections" in vector["state"])
        for key, expected in vector["state"].items():
            if found[key] != expected:
                yield f"{where}: `{key}` should be {expected}, but is {found[key]}"


def read(paths: list[Path]) -> list[dict[str, Any]]:
    return [vector for path in paths for vector in json.loads(path.read_text(encoding="utf-8"))]


def main() -> int:
    vectors = read([Path(name) for name in sys.argv[1:]] or RELEASED)
    failed = 0

    for vector in vectors:
        if difference := next(differences(vector), None):
            print(difference)
            failed += 1

    op_count = sum(len(vector["ops"]) for vector in vectors)
    print(f"{len(vectors)} vectors with {op_count} ops, each in 4 orders: {failed} failed")
    return 1 if failed or not vectors else 0


if __name__ == "__main__":
    sys.exit(main())
