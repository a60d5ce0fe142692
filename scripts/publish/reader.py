"""Reads a published album as docs/internals/protocol.md §26 describes it, with Python's `cryptography`."""

import hashlib
import json
import unicodedata
import urllib.request
from typing import Any

from cryptography.hazmat.primitives.ciphers.aead import AESGCM
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.kdf.hkdf import HKDF

DIRECT = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def derive(secret: bytes, purpose: str, length: int) -> bytes:
    return HKDF(SHA256(), length, None, f"calotype published 1 {purpose}".encode()).derive(secret)


def names_of(file: dict[str, Any]) -> list[str]:
    hashes = (hashlib.sha256(f"{file['id']}/{number}".encode()).hexdigest() for number in range(-(-file["size"] // file["piece"])))
    return [f"{digits[0]}/{digits[1:32]}" for digits in hashes]


class Visit:
    """`items` has the photos and films by name, in the order of the timeline."""

    def __init__(self, link: str, password: str = "") -> None:
        self.base, key = link.split("index.html#")
        root, secret = self.get("root/main"), bytes.fromhex(key)
        assert root[0] == 1 and root[5:13] == derive(secret, "link", 8)
        if rounds := int.from_bytes(root[1:5], "big"):
            secret += hashlib.pbkdf2_hmac("sha256", unicodedata.normalize("NFC", password.strip()).encode(), secret, rounds)
        if root[13:21] != derive(secret, "password", 8):
            raise PermissionError
        self.cipher = AESGCM(derive(secret, "files", 32))
        self.root = json.loads(self.unseal(root[21:], root[:21]))
        self.items = {item["name"]: item for part in self.root["parts"] for item in json.loads(self.read(part["file"]))}

    def get(self, name: str) -> bytes:
        with DIRECT.open(self.base + name) as answer:
            return answer.read()

    def unseal(self, sealed: bytes, place: bytes) -> bytes:
        return self.cipher.decrypt(sealed[:12], sealed[12:], place)

    def read(self, file: dict[str, Any]) -> bytes:
        return b"".join(self.unseal(self.get(name), name.encode())[: file["piece"]] for name in names_of(file))[: file["size"]]
