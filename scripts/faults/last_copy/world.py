"""Three users on four machines with two albums: how their homes are made, how they meet, and what a reply means to the model."""

import json
import random
import struct
import time
from collections import Counter
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from subprocess import Popen

from machine import CENTRAL, Failed, Json, Machine, read_if_there, reply_of, until_none
from promises import Album, Photo, Promises

USER_OF = {"alice": "alice", "bob": "bob", "carol": "carol", "laptop": "carol"}
OWNER_OF = {"trip": "alice", "family": "bob"}
PASSWORD = ("--password-file", "password")
SETTINGS = "lan = false\nmdns = false\ninternet = false\nverify = false\n"
SETTINGS_FILE = ".config/calotype/config.toml"
# How long news may be on its way before a check fails. This is no deadline: a count that stays too high for minutes is a fault,
# even if a later round of syncing corrects it.
SETTLE_S = 20


def picture(motif: int, scale: int) -> bytes:
    """A BMP of 8 × 6 coloured squares. Two scales of one motif are duplicates."""
    chance = random.Random(motif)
    pixels = b"".join(b"".join(chance.randbytes(3) * scale for _ in range(8)) * scale for _ in range(6))
    return struct.pack("<2sI4xIIiiHH24x", b"BM", 54 + len(pixels), 54, 40, 8 * scale, 6 * scale, 1, 24) + pixels


@dataclass
class Call:
    machine: Machine
    album: Album
    words: list[str]


class World:
    def __init__(self, folder: Path, programs: dict[str, Path]) -> None:
        self.folder = folder
        self.central = Machine(folder, "central", programs["central"], CENTRAL)
        self.machines = {name: Machine(folder, name, programs[name], f"127.0.0.1:{port}") for port, name in enumerate(USER_OF, 7441)}
        self.albums = [Album(name, self.machines[owner], list(self.machines.values())) for name, owner in OWNER_OF.items()]
        self.promises = Promises(list(self.machines.values()), self.albums)
        self.revoked: list[Machine] = []
        self.tally: Counter[str] = Counter()
        self.began = time.monotonic()

    def make_homes(self) -> None:
        """Accounts are dear, so this is done once, and each seed gets a copy."""
        (self.folder / "run").mkdir(mode=0o700)
        (self.folder / SETTINGS_FILE).parent.mkdir(parents=True)
        (self.folder / SETTINGS_FILE).write_text(SETTINGS)
        (self.folder / "password").write_text("a password of tests\n")
        self.start_central()
        alice, bob, carol, laptop = self.machines.values()
        for machine in alice, bob, carol:
            machine.start("up", "--register", "--user", machine.name, *PASSWORD)
        approval = carol.begin("approve-device", *PASSWORD)
        assert approval.stdout
        laptop.must("link", json.loads(approval.stdout.readline())["code"])
        reply_of(approval)
        laptop.start()
        for album in self.albums:
            album.owner.must("create-album", album.name)
            for user in sorted(set(USER_OF.values()) - {album.owner.name}):
                self.let_in(album, user)
        self.meet()
        for machine in alice, bob, carol, laptop, self.central:
            machine.stop()

    def set_purge_delay(self, delay: str) -> None:
        self.log(f"the delay of purges is {delay}")
        (self.folder / SETTINGS_FILE).write_text(f'{SETTINGS}purge_delay = "{delay}"\n')

    def start_central(self) -> None:
        self.central.start("central", "--data", "central-data", "--no-mdns")

    def log(self, text: str) -> None:
        print(f"{time.monotonic() - self.began:5.1f} s  {text}", flush=True)

    def machines_of(self, user: str) -> list[Machine]:
        return [it for it in self.machines.values() if USER_OF[it.name] == user and it not in self.revoked]

    def other_album(self, album: Album) -> Album:
        return next(it for it in self.albums if it is not album)

    def names(self, machine: Machine, album: Album, *lists: str) -> list[str]:
        return sorted(image["name"] for it in lists for image in machine.ask(it, "--album", album.name).get("images", []))

    def held_by(self, machine: Machine) -> set[Photo]:
        return {photo for photo in self.promises.photos.values() if photo.is_on(machine)}

    def let_in(self, album: Album, user: str) -> None:
        if "error" in self.run(album.owner, album, "add-user", user, "--role", "curator"):
            return
        machines = self.machines_of(user)
        for machine in machines:
            until_none(partial(self.refusal_to_enter, machine, album))
        album.shut_out(machines)
        album.members += machines

    def refusal_to_enter(self, machine: Machine, album: Album) -> str | None:
        error = machine.ask("enter-album", album.name).get("error")
        return f"{machine.name} cannot enter {album.name}: {error['message']}" if error else None

    def add(self, machine: Machine, album: Album, scales: list[int]) -> None:
        motif = len(self.promises.photos)
        files = {f"p{motif + number}.bmp": picture(motif, scale) for number, scale in enumerate(scales)}
        for name, content in files.items():
            (self.folder / name).write_bytes(content)
        for image in self.run(machine, album, "add-image", *files).get("added", []):
            photo = Photo(image["name"], image["hash"], files[image["name"]])
            self.promises.photos[photo.name] = photo
            album.photos.add(photo)

    def run(self, machine: Machine, album: Album, *words: str) -> Json:
        call = Call(machine, album, list(words))
        return self.finish(call, self.begin(call))

    def begin(self, call: Call) -> Popen[bytes]:
        return call.machine.begin(*call.words, "--album", call.album.name)

    def finish(self, call: Call, process: Popen[bytes]) -> Json:
        reply = reply_of(process)
        error = reply.get("error", {})
        # `storage` lists whole folders under this key.
        set_aside = reply.get("set_aside", []) if call.words[0] == "quit-album" else []
        told = {key: names for key in ("freed", "copied", "purged", "last_copies", "unsent") if (names := names_in(reply, key))}
        outcome = error.get("message", "ok") if reply else "killed"
        self.log(f"{call.machine.name}@{call.album.name}: {' '.join(call.words)} -> {outcome} {told or ''}")
        if error.get("code") in ("usage", "internal"):
            raise Failed(f"{call.words}: {outcome}")
        self.tally[call.words[0] if outcome == "ok" else "refused or killed"] += 1
        named = self.promises.named
        self.other_album(call.album).photos |= named(told.get("copied", []))
        call.album.photos -= named(told.get("purged", []))
        self.promises.excuse(named(told.get("last_copies", []) + told.get("unsent", [])), f"named by {call.words[0]}")
        for file in set_aside:
            (photo,) = named([file["name"]])
            if read_if_there(Path(file["path"])) != photo.content:
                raise Failed(f"LOST: {photo.name} is not at {file['path']}")
            self.log(f"  {photo.name} is set aside")
            self.promises.excuse([photo], "set aside")
        if call.words[0] == "quit-album" and reply and error.get("code") in (None, "not_found"):
            self.note_quit(call.machine, call.album)
        return reply

    def note_quit(self, machine: Machine, album: Album) -> None:
        others = [it for it in self.machines_of(USER_OF[machine.name]) if it is not machine and it in album.members]
        album.shut_out([machine, *others])
        album.left_behind += others

    def check_photos(self) -> None:
        for machine in self.machines.values():
            machine.check_alive()
        until_none(self.promises.silent_loss, SETTLE_S)
        for album in self.albums:
            if not album.members + album.left_behind:
                album.photos &= self.promises.gone()

    def meet(self) -> None:
        """Starts all machines, waits until the members agree, and checks their counts."""
        self.log("all meet")
        for machine in self.machines.values():
            if not machine.node:
                machine.start()
        for album in (it for it in self.albums if it.members):
            until_none(partial(self.disagreement, album))
            for machine in album.members:
                until_none(partial(self.promises.count_too_high, album, machine), SETTLE_S)
            # What a call back, an undo or a killed command has brought into the album must stay from now on.
            listed = self.promises.named(self.names(album.members[0], album, "get-images", "trash"))
            album.photos |= {photo for photo in listed if album.holders(photo)}
        self.check_photos()
        self.promises.end_excuses()

    def disagreement(self, album: Album) -> str | None:
        digests = {it.name: it.ask("get-or-set", "--limit", "0", "--album", album.name).get("digest") for it in album.members}
        is_agreed = len(set(digests.values())) == 1 and all(digests.values())
        return None if is_agreed else f"the members of {album.name} do not agree: {digests}"


def names_in(reply: Json, key: str) -> list[str]:
    """A mere number, as a purge gives of last copies, names nothing."""
    items = reply.get(key)
    return [it if isinstance(it, str) else it["name"] for it in items] if isinstance(items, list) else []
