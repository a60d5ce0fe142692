"""Section 4 of the protocol: what an album shows where its live facts conflict."""

from collections import defaultdict

from ops import Fact, Op
from text import binary


def order(fact: Fact) -> tuple[int, bytes, bytes, int]:
    return fact.op.lamport, fact.op.actor, fact.op.hash, fact.seq


def of_kind(live: set[Fact], kind: str, *keys: str) -> list[Fact]:
    """The live facts of one kind that have the given keys, from the lowest to the highest."""
    return sorted((fact for fact in live if fact.kind == kind and fact.keys.keys() >= {"at", *keys}), key=order)


def album_name(genesis: Op, live: set[Fact]) -> str:
    return [*genesis.facts, *of_kind(live, "album", "name")][-1].keys["name"]


def images(live: set[Fact]) -> dict[Fact, str]:
    """The live images, each with the name under which it is shown."""
    shown: dict[Fact, str] = {}
    groups = defaultdict(list)

    for image in of_kind(live, "image", "name", "hash", "size"):
        name = image.keys["name"]
        if name in shown.values():
            groups[f"{name}~{binary(image.keys['hash'], 32).hex()[:6]}"].append(image)
        else:
            shown[image] = name

    for name, group in groups.items():
        ops = {image.op for image in group}
        digits = next(count for count in range(6, 65) if len({op.hash.hex()[:count] for op in ops}) == len(ops))

        for image in group:
            by_op = f"~{image.op.hash.hex()[:digits]}" if len(group) > 1 else ""
            by_seq = f"~{image.seq}" if len(ops) < len(group) else ""
            shown[image] = name + by_op + by_seq

    return shown


def added_by(image: Fact, valid: set[Op], live: set[Fact]) -> bytes:
    """The user who counts as having added an image. For a restored image, that is not the author of its op."""
    removed = [fact for op in image.op.past & valid for fact in op.facts if fact not in live]
    originals = [fact for fact in removed if image.op.has_batch and fact.text == image.text]
    return min(originals, key=order, default=image).op.author.user


def ratings(live: set[Fact]) -> set[Fact]:
    """The ratings that count: one for each user and each file that a live image has."""
    files = {image.keys["hash"] for image in images(live)}
    highest = {(rating.op.author.user, rating.keys["image"]): rating for rating in of_kind(live, "rating", "image", "stars")}
    return {rating for rating in highest.values() if rating.keys["image"] in files}


def chat(live: set[Fact]) -> list[Fact]:
    return of_kind(live, "chat", "text")
