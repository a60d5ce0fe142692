"""Knows what vaults really hold, without asking calotype: it reads their files with libsodium, as docs/internals/protocol.md §25 describes them.

Each file is read when it is new. So the ledger can still tell what it held after it was damaged.
"""

import base64
import json
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from nacl.bindings import crypto_aead_xchacha20poly1305_ietf_decrypt
from nacl.exceptions import CryptoError
from nacl.public import SealedBox
from nacl.signing import SigningKey

from .things import files_below

SEGMENT_BYTES = 64 << 10
TAG_BYTES = 16
BOX_BYTES = 80
SIGNATURE_BYTES = 64
NAME_DIGITS = 64


@dataclass
class Piece:
    """A file of an album within a pack."""

    size: int
    start: int
    ciphertext: bytes


@dataclass
class LogFile:
    content: bytes
    ops: str


def name_of(path: Path) -> str:
    """The name that a file of a vault was written under. Copies and sync programs only add to it."""
    return path.name[:NAME_DIGITS]


def from_json(text: str) -> bytes:
    return base64.urlsafe_b64decode(text + "=")


def decrypt(ciphertext: bytes, key: bytes) -> bytes:
    step = SEGMENT_BYTES + TAG_BYTES
    segments = []
    for number, start in enumerate(range(0, len(ciphertext), step)):
        is_last = start + step >= len(ciphertext)
        nonce = bytes(19) + number.to_bytes(4, "big") + bytes([is_last])
        segments.append(crypto_aead_xchacha20poly1305_ietf_decrypt(ciphertext[start : start + step], None, nonce, key))
    return b"".join(segments)


def texts_in(plain: bytes) -> Iterator[str]:
    position = SIGNATURE_BYTES
    # The padding reads as a length of zero.
    while length := int.from_bytes(plain[position : position + 4], "big"):
        yield plain[position + 4 : position + 4 + length].decode()
        position += 4 + length


def sealed_position(plain_position: int) -> int:
    return plain_position + plain_position // SEGMENT_BYTES * TAG_BYTES


class Ledger:
    def __init__(self) -> None:
        self.readers: dict[str, SealedBox] = {}
        self.logs: dict[str, LogFile] = {}
        self.packs: dict[str, list[Piece]] = {}
        # What the log files say of each pack, by its name.
        self.announced: dict[str, dict[str, Any]] = {}

    def add_readers(self, home: Path) -> None:
        """Takes the keys of a home and its household. Each opens all that its home writes."""
        for account in [*home.glob("account.json"), *home.glob("household/*/account.json")]:
            seed = json.loads(account.read_text())["device_seed"]
            if seed not in self.readers:
                self.readers[seed] = SealedBox(SigningKey(bytes.fromhex(seed)).to_curve25519_private_key())

    def read_new_files(self, folder: Path) -> None:
        # A vault's `log` sorts before its `packs`. A running node may delete a file at any moment.
        for path in files_below(folder):
            name = name_of(path)
            with suppress(FileNotFoundError):
                if path.parent.name == "log" and not name.startswith(".") and name not in self.logs:
                    self.read_log(name, path.read_bytes())
                elif name in self.announced and name not in self.packs:
                    self.packs[name] = list(self.pieces_of(self.announced[name], path.read_bytes()))

    def read_log(self, name: str, content: bytes) -> None:
        head, *ops = texts_in(self.open_log(content))
        self.logs[name] = LogFile(content, "\n".join(ops))
        for pack in json.loads(head)["packs"]["added"]:
            self.announced[from_json(pack["name"]).hex()] = pack

    def open_log(self, content: bytes) -> bytes:
        body_start = 3 + BOX_BYTES * int.from_bytes(content[1:3], "big")
        for reader in reversed(self.readers.values()):
            for start in range(3, body_start, BOX_BYTES):
                with suppress(CryptoError):
                    return decrypt(content[body_start:], reader.decrypt(content[start : start + BOX_BYTES]))
        raise AssertionError("a new log file opens for no machine")

    @staticmethod
    def pieces_of(pack: dict[str, Any], content: bytes) -> Iterator[Piece]:
        """Only for files of up to 16 MiB, which are one piece each."""
        position = 0
        for piece in pack["pieces"]:
            start = sealed_position(position)
            position += piece["size"]
            end = sealed_position(position - 1) + 1
            yield Piece(piece["size"], start, content[start:end])

    def intact_sizes(self, folder: Path) -> set[int]:
        """The sizes of those files of albums whose own bytes are unchanged in some pack below a folder."""
        sizes = set()
        for path in files_below(folder):
            if pieces := self.packs.get(name_of(path)):
                with suppress(FileNotFoundError):
                    content = path.read_bytes()
                    sizes |= {piece.size for piece in pieces if content.startswith(piece.ciphertext, piece.start)}
        return sizes

    def ops_in(self, folder: Path) -> str:
        """The ops that were written to the log files below a folder, whether those are damaged now or not."""
        return "\n".join(self.logs[name_of(path)].ops for path in files_below(folder) if name_of(path) in self.logs)

    def intact_copies(self, folder: Path, log_name: str) -> list[Path]:
        copies = [path for path in files_below(folder) if name_of(path) == log_name]
        return [path for path in copies if path.read_bytes() == self.logs[log_name].content]
