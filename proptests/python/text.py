"""Section 1 of the protocol: strict JSON, binary values, ids and signatures."""

import base64
import json
import re
from functools import lru_cache
from typing import Any

from blake3 import blake3
from nacl.exceptions import BadSignatureError
from nacl.signing import VerifyKey

MAX_NUMBER = 2**53 - 1
MAX_DEPTH = 8


class Refused(Exception):
    """The op breaks a rule of the protocol, and no later op can change that."""


def require(condition: object, rule: str) -> None:
    if not condition:
        raise Refused(rule)


def parse_strict(text: str) -> dict[str, Any]:
    """Parses a header or a fact by the strict text rule."""

    def integer(digits: str) -> int:
        require(re.fullmatch("[0-9]{1,16}", digits) and int(digits) <= MAX_NUMBER, "numbers are integers from 0 to 2^53 - 1")
        return int(digits)

    def unique(pairs: list[tuple[str, Any]]) -> dict[str, Any]:
        require(len(dict(pairs)) == len(pairs), "no key occurs twice")
        return dict(pairs)

    value = json.loads(text, parse_int=integer, parse_float=integer, parse_constant=integer, object_pairs_hook=unique)
    require(not re.search("[\ud800-\udfff]", json.dumps(value, ensure_ascii=False)), "no string has half a surrogate pair")
    require(depth(value) <= MAX_DEPTH, "values are nested at most 8 levels deep")
    return value


def depth(value: object) -> int:
    if isinstance(value, dict):
        value = list(value.values())
    if isinstance(value, list):
        return 1 + max(map(depth, value), default=0)
    return 0


def parts(text: str) -> list[str]:
    """Splits a JSON array into the texts of its elements, or an object into those of its keys and values in turn.

    Hashes and signatures cover the text as it arrived, so a header or a fact must be cut out and never encoded again.
    """
    found = []
    rest = text.strip()[1:-1].strip()

    while rest:
        _, end = json.JSONDecoder().raw_decode(rest)
        found.append(rest[:end])
        # Skip the comma or the colon that follows.
        rest = rest[end:].lstrip()[1:].lstrip()

    return found


def number(value: object, lowest: int = 0, highest: int = MAX_NUMBER) -> int:
    # In Python, `True` is an instance of `int`.
    if not isinstance(value, int) or isinstance(value, bool) or not lowest <= value <= highest:
        raise Refused(f"a number from {lowest} to {highest} is expected")
    return value


def array(value: object) -> list[Any]:
    if not isinstance(value, list):
        raise Refused("a list is expected")
    return value


def encode(data: bytes) -> str:
    return base64.urlsafe_b64encode(data).decode().rstrip("=")


def binary(value: object, length: int) -> bytes:
    """Decodes a binary value of `length` bytes, which must have its one canonical spelling."""
    data = base64.urlsafe_b64decode(f"{value}==")
    require(len(data) == length and encode(data) == value, "binary values are canonical base64url")
    return data


def hash_of(data: bytes) -> bytes:
    return blake3(data).digest()


def user_id(root_key: bytes) -> bytes:
    return blake3(root_key, derive_key_context="calotype 1 user id").digest()


def actor_id(user: bytes, device: bytes, incarnation: bytes) -> bytes:
    return blake3(user + device + incarnation, derive_key_context="calotype 1 actor id").digest()[:16]


@lru_cache(maxsize=1024)
def is_signed(key: bytes, domain: str, data: bytes, signature: bytes) -> bool:
    try:
        VerifyKey(key).verify(domain.encode() + data, signature)
    except BadSignatureError:
        return False
    return True
