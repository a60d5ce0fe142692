"""An album gets another owner, and its vaults, links, phones and folders go on. The members meet only in a vault.

    python3 scripts/vault/continued.py [folder] [minio] [nginx] [rclone] [no-copy] [library] [late] [links]

CALOTYPE names the program. It needs /dev/shm as a second disk, and Python's cryptography for `links`.
"""

import base64
import importlib.util
import json
import shutil
import socket
import subprocess
import sys
import tempfile
import time
from contextlib import ExitStack, suppress
from pathlib import Path
from urllib.parse import urljoin
from urllib.request import ProxyHandler, Request, build_opener

from family import copies_of, has, refused
from mock_bucket import MockBucket
from storages import (
    SCRIPTS,
    Machine,
    Minio,
    Nginx,
    Rclone,
    Storage,
    files_in,
    make_photos,
    skip,
    stop,
    until,
)

PASSWORD = ("--password-file", "password")
# The pause before each kill is this much longer than the one before.
KILL_FACTOR = 1.5
WEB = build_opener(ProxyHandler({}))


class BucketThatCannotCopy(Storage):
    def start(self) -> None:
        self.bucket = MockBucket(self.folder / "bucket", self.stack)
        self.bucket.can_copy = False
        self.data = self.bucket.data
        self.secret_flags = ["--secret-file", self.bucket.secret_file]

    def place(self, machine: Machine) -> str:
        return Minio.place_at(self.bucket.port)


STORAGES = {"folder": Storage, "minio": Minio, "nginx": Nginx, "rclone": Rclone, "no-copy": BucketThatCannotCopy}


def packs_in(vault: Path) -> set[str]:
    """Each upload has a new key, and so a new name."""
    return {path.name for path in vault.glob("packs/*/*")}


def kill_until_done(machine: Machine, *words: str) -> None:
    pause = 0.02
    while True:
        process = machine.driver().start(*words, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        with suppress(subprocess.TimeoutExpired):
            process.wait(pause)
            break
        process.kill()
        process.wait()
        pause *= KILL_FACTOR
    machine(*words)


def let_tv_in(machine: Machine) -> tuple[str, str]:
    """Returns its id, and the address of its list of photos."""
    with machine.up():
        origin = urljoin(machine("tv")["url"], "/").removesuffix("/")
        request = Request(f"{origin}/api/code", b"", {"calotype-tv": "none", "Origin": origin})
        album = f"{origin}/album/{json.load(WEB.open(request))['secret']}"
        digits = json.load(WEB.open(f"{album}/state"))["digits"]
        return machine("tv", digits)["id"], f"{album}/photos"


class Story:
    def __init__(self, stack: ExitStack, kind: type[Storage]) -> None:
        self.stack = stack
        self.world = Path(stack.enter_context(tempfile.TemporaryDirectory()))
        self.disk = Path(stack.enter_context(tempfile.TemporaryDirectory(dir="/dev/shm")))
        self.storage = kind(self.disk if kind is Storage else self.world, stack)
        self.photos = make_photos(self.world / "photos", 6, size=100_000, pixels=(64, 48))
        self.first = [self.photos.pop(), self.photos.pop()]

        self.alice = self.register("alice")
        self.place = self.storage.place(self.alice)
        self.alice("create-album", "trip")
        self.alice("add-image", *self.first)
        self.alice("add-vault", self.place, *self.storage.secret_flags, "--name", "attic", "--share")
        self.bob = self.let_in("bob")

    def register(self, name: str) -> Machine:
        machine = Machine(self.world, name)
        (self.world / f"{name}.words").write_text(machine.register())
        return machine

    def let_in(self, name: str) -> Machine:
        guest = self.register(name)
        guest("join", self.alice("invite", "--link", "--yes")["link"], "--vault", self.place)
        self.alice.sync()
        guest.sync()
        return guest

    def recover(self, user: str, *place: str | Path) -> Machine:
        new = Machine(self.world, f"new-{user}")
        reply = new("recover", user, "--vault", *place, "--words-file", self.world / f"{user}.words", *PASSWORD)
        assert reply["albums"] == ["trip"] and reply["vault"]["photos"] == len(new.images()), reply
        return new

    def shared(self) -> None:
        """originals that only the shared vault has go on through two successions, and who is left out reads nothing new"""
        alice, bob = self.alice, self.bob
        self.let_in("eve")
        for machine in alice, bob:
            machine("storage", "trust", "attic")
            machine("free-space")

        kill_until_done(bob, "continue-album", "--without", "eve")
        assert bob("continue-album")["albums"][0]["vaults"] == ["attic"]
        [vault] = bob.sync()["vaults"]
        assert vault["shared"] and vault["trusted"] and vault["lacking_files"] == 0, vault
        assert not any(copies_of(photo, bob.folder) for photo in self.first)

        old = self.storage.data / "album"
        [new] = old.glob("continued-*")
        uploaded = packs_in(new) - packs_in(old)
        assert packs_in(new) and bool(uploaded) == isinstance(self.storage, BucketThatCannotCopy), uploaded

        later = self.photos.pop()
        bob("add-image", later)
        alice.sync()
        alice("enter-album", "trip@bob", "--yes")
        alice.sync()
        assert has(alice, "trip", later)
        assert later.name not in self.recover("eve", self.place, *self.storage.secret_flags).images()

        bob("set-role", "alice", "owner", *PASSWORD)
        alice.sync()
        alice("continue-album")
        bob.sync()
        assert [album["owner"] for album in bob("list")["albums"]] == ["alice"]
        assert len(list(old.glob("continued-*"))) == 2
        assert not bob("add-vault", self.place)["created"]

        recovered = self.recover("bob", self.place, *self.storage.secret_flags)
        assert all(has(recovered, "trip", photo) for photo in [*self.first, later])

        # Eve has not followed, so the first vault keeps it.
        assert alice("purge", self.first[0].name, "--yes")["former_vaults"]
        assert alice("purges")["former_vaults"]

    def library(self) -> None:
        """a disk for all albums is trusted for later ones, goes on after a time in a drawer, and loses what is purged"""
        # Without the link, the place is on the homes' disk, as after an unmount.
        link = self.world / "link"
        link.symlink_to(self.disk)
        bob, place = self.bob, link / "all"
        bob("remove-vault", "attic")
        bob("add-vault", self.world / "near", "--all-albums", "--name", "near")
        assert "same disk" in refused(5, bob, "storage", "trust", "near", "--all-albums")
        bob("remove-vault", "near", "--all-albums")
        bob("add-vault", place, "--all-albums", "--name", "disk")
        bob("storage", "trust", "disk", "--all-albums")

        own = self.photos.pop()
        bob.script(["/createAlbum later", "/storage distrust disk", f"/addImage {own}", "/enterAlbum trip"])
        assert own.name in refused(7, bob, "free-space", "--all-albums") and copies_of(own, bob.folder)
        bob("storage", "trust", "disk", "--all-albums")
        assert bob("free-space", "--all-albums")["freed"] == [own.name]
        bob("storage", "keep", "previews", "--all-albums")
        bob.script(["/createAlbum last", "/enterAlbum trip"])
        assert {album["keep"] for album in bob("storage")["albums"]} == {"previews"}
        assert bob("vaults", "--album", "last")["vaults"][0]["trusted"]
        for album in "later", "last":
            bob("delete-album", album, "--yes")

        def stored_packs() -> set[int]:
            return {path.stat().st_ino for path in place.glob("*/packs/*/*")}

        before = stored_packs()
        drawer = link.rename(self.world / "drawer")
        bob("continue-album")
        assert bob("status")["safety"]["in_vault"] >= len(self.first) and not place.exists()
        drawer.rename(link)
        bob.attempt("sync")
        states = {vault["name"]: (vault["state"], vault["lacking_files"]) for vault in bob("vaults")["vaults"]}
        assert states == {"attic": ("unused", 0), "disk": ("ok", 0)} and stored_packs() == before, states

        purged, kept = self.first
        bob("purge", purged.name, "--yes")
        bob("vaults", "--tidy")
        [former] = bob("vaults")["former_vaults"]
        assert former["purged_files"] == 0, former

        bob("remove-vault", "disk", "--delete", "--yes", "--album", former["album_id"])
        assert not packs_in(Path(former["place"]))
        assert has(self.recover("bob", place), "trip", kept)

        # A new album has its vault at once. A single try might meet the timer that also makes it.
        bob.script(f"/createAlbum new{number}\n/storage distrust disk" for number in range(10))

    def late(self) -> None:
        """a member who was let in later, and recovers the successor before the old album, does not claim to use it"""
        bob = self.bob
        bob("continue-album", "--without", "alice", "--yes")

        # His own central does not know her. With one that is away, her name is looked up in his albums.
        with socket.socket() as nobody_listens:
            nobody_listens.bind(("127.0.0.1", 0))
            bob("--central", f"127.0.0.1:{nobody_listens.getsockname()[1]}", "add-user", "alice", "--yes")
        bob.sync()

        # A recovery reads the vaults that are nearer to the top first.
        copy = self.disk / "copy"
        shutil.copytree(self.storage.data / "album", copy / "deeper/old")
        [new] = (copy / "deeper/old").glob("continued-*")
        new.rename(copy / "new")

        recovered = self.recover("alice", copy)
        database = b"".join(file.read_bytes() for file in recovered.folder.glob("home/calotype.db*"))
        assert database and b"newcomer" not in database, "she has written a record of a newcomer"

        albums = [(album["owner"], album["here"], album["role"]) for album in recovered("list")["albums"]]
        assert albums == [("alice", True, "owner"), ("bob", False, "contributor")], albums

    def links(self) -> None:
        """a published link, its answers, a guest link, a TV, a phone and a watched folder keep their addresses"""
        if not importlib.util.find_spec("cryptography"):
            skip("no cryptography for Python here")
            return
        sys.path.append(str(SCRIPTS / "publish"))
        from custody.web_space import WebSpace
        from sender import Sender

        bob = self.bob
        answer, from_phone, dropped, purged = self.photos
        space = WebSpace(self.world / "space", lambda: 0)
        self.alice("guest-link")
        self.alice.sync()
        old_id = bob("list")["albums"][0]["album_id"]
        bob("add-image", purged)
        bob("purge", purged.name, "--yes")
        bob("web-space", space.folder, "--url", space.url)
        tv_id, tv_photos = let_tv_in(bob)
        link, guest, phone = bob("publish", "--add"), bob("guest-link"), bob("connect", "phone", "--yes", "--album", "trip")

        sender = Sender(link["url"], "visitor")
        published = {path for path in files_in(space.folder) if "in" not in path.parts}
        kill_until_done(bob, "continue-album")
        assert published <= set(files_in(space.folder))
        [album] = bob("list")["albums"]
        assert {announced["id"] for announced in album["links"]} == {link["id"], guest["id"], tv_id}, album
        assert "alice's guest link" in str(bob("status")["successions"])

        for piece in sender.file_pieces(answer.name, answer.read_bytes())[1]:
            assert sender.put(sender.draw_slot(is_file=True), piece)
        watched = self.world / "watched"
        watched.mkdir()
        for photo in dropped, purged:
            shutil.copy(photo, watched)

        with bob.up():
            watcher = bob.driver().start("watch-folder", watched, "--album", old_id, "--yes", stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
            self.stack.callback(stop, watcher)
            bob("published", "--update")

            login = base64.b64encode(f"{phone['user']}:{phone['password']}".encode()).decode()
            WEB.open(Request(phone["dav"] + from_phone.name, from_phone.read_bytes(), {"Authorization": f"Basic {login}"}, method="PUT"))
            until(lambda: {answer.name, from_phone.name, dropped.name} <= set(bob.images()))
            assert purged.name not in bob.images()
            assert dropped.name in WEB.open(guest["url"] + "api/tiles").read().decode()
            assert bob.images()[dropped.name]["hash"] in WEB.open(tv_photos).read().decode()
            stop(watcher)


def main() -> None:
    stories = {**dict.fromkeys(STORAGES, Story.shared), "library": Story.library, "late": Story.late, "links": Story.links}
    if set(sys.argv[1:]) - set(stories):
        sys.exit(__doc__)

    for name in sys.argv[1:] or stories:
        kind = STORAGES.get(name, Storage)
        if not kind.is_installed() or not Path("/dev/shm").is_dir():
            skip(f"no {name} here, or no /dev/shm")
            continue

        begun = time.monotonic()
        with ExitStack() as stack:
            stories[name](Story(stack, kind))
        print(f"  ok: {name}: {stories[name].__doc__} ({time.monotonic() - begun:.0f} s)", flush=True)


if __name__ == "__main__":
    main()
