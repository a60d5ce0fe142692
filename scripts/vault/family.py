"""Loses, moves and splits a household, and gets its photos back from backups and vaults. It also measures the room of a shared album.

    python3 scripts/vault/family.py [STORY…]

CALOTYPE names the program. It needs /dev/shm as a second disk.
"""

import copy
import json
import shlex
import shutil
import sys
import tempfile
import time
from contextlib import ExitStack
from pathlib import Path
from typing import Any

from mock_bucket import MockBucket
from storages import SECRET, SYNC, Machine, make_photos, skip, until

PEOPLE = ("ben", "mia")
ROOM_RATIO_MAX = 1.1


def home_of(machine: Machine, person: str) -> Machine:
    """The same computer, with a person's home."""
    theirs = copy.copy(machine)
    theirs.command = [f"home/household/{person}" if word == "home" else word for word in machine.command]
    return theirs


def refused(code: int, machine: Machine, *words: str | Path) -> str:
    run = machine.attempt(*words)
    assert run.returncode == code, f"{words} ended with {run.returncode}: {run.stdout}"
    return run.stdout


def files_in(folder: Path) -> list[Path]:
    return [path for path in folder.rglob("*") if path.is_file()]


def copies_of(photo: Path, folder: Path) -> list[Path]:
    content = photo.read_bytes()
    return [path for path in folder.glob("**/blobs/*/*") if path.stat().st_size == len(content) and path.read_bytes() == content]


def has(machine: Machine, album: str, photo: Path) -> bool:
    saved = machine.folder / "saved.jpg"
    saved.unlink(missing_ok=True)
    machine("save", photo.name, saved, "--album", album)
    return saved.read_bytes() == photo.read_bytes()


class Story:
    def __init__(self, stack: ExitStack) -> None:
        self.stack = stack
        self.world = Path(stack.enter_context(tempfile.TemporaryDirectory()))
        self.disk = Path(stack.enter_context(tempfile.TemporaryDirectory(dir="/dev/shm")))
        self.photos = make_photos(self.world / "photos", 4, size=300_000, pixels=(64, 48))

        self.alice = Machine(self.world, "alice")
        (self.world / "words").write_text(self.alice.register())
        self.alice("create-album", "trip")

    def add_people(self, shared: list[Path]) -> dict[str, Path]:
        """Returns the photo in each person's private album."""
        private = {person: self.photos.pop() for person in PEOPLE}
        with self.alice.up():
            self.alice("add-image", *shared)
            for person, photo in private.items():
                self.alice("household", "add", person, "--album", "trip")
                home_of(self.alice, person).script(["/createAlbum camera", f"/addImage {photo}"])

            home = self.alice.folder / "home"
            stored = [path.relative_to(home) for path in home.glob("blobs/*/*")]
            until(lambda: all((home / "household" / person / path).exists() for person in PEOPLE for path in stored))
        return private

    def recover(self, name: str, place: Path) -> tuple[Machine, dict[str, Any]]:
        new = Machine(self.world, name)
        return new, new("recover", "alice", "--vault", place, "--words-file", self.world / "words", "--password-file", "password")

    def fire(self) -> None:
        """the owner's words bring back each person, until that person has confirmed their own"""
        private = self.add_people([self.photos.pop()])
        self.alice("add-vault", self.disk, "--all-albums")

        marker = (self.disk / "calotype.txt").rename(self.disk / "away")
        self.alice("household", "add", "cy")
        assert "the key of cy is not in the vault" in self.alice.attempt("status").stdout
        marker.rename(self.disk / "calotype.txt")
        self.alice("add-vault", self.disk, "--all-albums")

        ben = home_of(self.alice, "ben")
        bens_words = self.world / "ben.words"
        bens_words.write_text(ben("recovery-words", "--password-file", "home/household/ben/first-password")["recovery_words"])
        ben("confirm-words", "--words-file", bens_words)
        self.alice(*SYNC)
        shutil.rmtree(self.alice.folder)
        for key in self.disk.glob("household/*.copy"):
            key.with_suffix("").write_text("damaged")

        new, reply = self.recover("new", self.disk)
        assert reply["recovered_people"] == ["cy", "mia"] and reply["vault"]["unopened"] == 1, reply
        assert has(home_of(new, "mia"), "camera", private["mia"]) and not copies_of(private["ben"], new.folder)
        status = new("status")
        assert "is not in the vault" not in str(status)
        assert [person["name"] for person in status["household"] if person["error"]] == ["ben"]

        _, _, home, *command = shlex.split(reply["people_to_recover"]["ben"])
        assert Path(home) == new.folder / "home/household/ben"
        home_of(new, "ben")(*command, "--words-file", bens_words, "--password-file", "password")
        assert has(home_of(new, "ben"), "camera", private["ben"])

        # After a second fire Mia still has not confirmed her words, and who was removed stays away.
        new("household", "remove", "cy", "--yes")
        new(*SYNC)
        assert self.recover("third", self.disk)[1]["recovered_people"] == ["mia"]

        # If photos are missing, the failure still says who is back.
        for packs in list(self.disk.rglob("packs")):
            shutil.rmtree(packs)
        secrets = "--words-file", str(self.world / "words"), "--password-file", "password"
        reply = json.loads(refused(7, Machine(self.world, "fourth"), "recover", "alice", "--vault", self.disk, *secrets))
        assert reply["recovered_people"] == ["mia"] and list(reply["people_to_recover"]) == ["ben"], reply
        assert "mia: " in reply["error"]["message"], reply

    def room(self) -> None:
        """a shared album takes its room once, also after a move to another disk, which names the phones"""
        # Whole homes are measured, and each has 4 MB of reserve even if it is empty.
        shared = make_photos(self.world / "shared", 25, size=8_000_000, pixels=(96, 64))
        self.add_people(shared)
        phone = home_of(self.alice, "mia")("connect", "phone", "--label", "Pixel")["id"]

        self.alice("add-vault", self.world / "vault", "--all-albums")
        home = self.alice.folder / "home"
        shutil.copytree(home.rename(self.world / "old"), home)
        assert "Pixel" in self.alice.attempt("status").stdout
        assert "cannot be renewed" in refused(4, home_of(self.alice, "mia"), "connect", "phone", "--renew", phone)
        home_of(self.alice, "mia")("connect", "phone", "--label", "Pixel")
        assert "Pixel" not in self.alice.attempt("status").stdout

        self.alice("fsck")
        for folder in home, self.world / "vault":
            sizes = {path.stat().st_ino: path.stat().st_size for path in files_in(folder)}
            ratio = sum(sizes.values()) / sum(photo.stat().st_size for photo in shared)
            print(f"  {folder.name}: {ratio:.2f} × the originals")
            assert ratio <= ROOM_RATIO_MAX

    def backup(self) -> None:
        """a backup takes unknown files, names what it cannot take, and gives a lost original back"""
        shared = self.photos.pop()
        private = self.add_people([shared])
        home = self.alice.folder / "home"
        others = [Path("set-aside/old/10:30 Größe.jpg"), Path("household/mia/notes/new.txt")]
        for path in others:
            (home / path).parent.mkdir(parents=True)
            (home / path).write_text(path.name)
        home_of(self.alice, "mia")("connect", "phone", "--label", "Pixel")

        # What only the other homes have is not lacking.
        min(copies_of(shared, home)).unlink()
        self.alice("backup", self.disk)

        for path in copies_of(shared, home):
            path.write_bytes(bytes(path.stat().st_size))
        self.alice.attempt("fsck")
        reply = self.alice("backup", self.disk)
        assert reply["given_back"] == [shared.name] and reply["kept"] == 0, reply
        assert has(self.alice, "trip", shared)

        for path in Path("household/ben"), Path("set-aside"):
            (home / path).symlink_to((home / path).rename(self.world / path.name))
        reply = json.loads(refused(7, self.alice, "backup", self.disk))
        assert [file["name"] for file in reply["lacking"]] == ["set-aside"] and "symbolic link" in reply["error"]["message"], reply

        new = Machine(self.world, "new")
        new.attempt("restore-backup", self.disk)
        assert all((new.folder / "home" / path).read_text() == path.name for path in others)
        assert has(home_of(new, "ben"), "camera", private["ben"])
        assert "Pixel" in new.attempt("status").stdout

        # A damaged list still gives the files that it names.
        for path in self.disk.glob("state-*/files.json"):
            path.write_bytes(b"?" + path.read_bytes()[1:])
        third = Machine(self.world, "third")
        assert "keep this backup" in refused(7, third, "restore-backup", self.disk)
        assert (third.folder / "home" / others[0]).read_text() == others[0].name

    def links(self) -> None:
        """a restored home does not bring back a link that has ended, nor a photo that has left one"""
        self.alice("add-image", *self.photos[:2])
        space = self.world / "space"
        ended, changed = (self.alice("publish", space, "--url", "http://127.0.0.1:0", "--label", label)["id"] for label in "ab")
        self.alice("backup", self.disk)
        self.alice("published", "--end", ended)
        self.alice("remove-image", self.photos[0].name)
        self.alice.attempt("published", "--update")
        before = set(files_in(space))

        new = Machine(self.world, "new")
        new("restore-backup", self.disk)
        with new.up():
            until(lambda: [link["id"] for link in new("published")["links"]] == [changed])
            until(lambda: "has changed since the backup" in new.attempt("status").stdout)
            assert set(files_in(space)) == before
            new.attempt("published", "--update")
            assert set(files_in(space)) != before

    def second_vault(self) -> None:
        """freed originals pass to a second vault without being stored here, and until then the first is not removed"""
        photos = [*self.photos[1:], *make_photos(self.world / "long", 1, size=20_000_000, pixels=(96, 64))]
        self.alice("add-image", *photos)
        self.alice("add-vault", self.disk / "old", "--all-albums", "--name", "old")
        self.alice("storage", "trust", "old")
        self.alice("backup", self.world / "stick")
        self.alice("free-space")
        assert self.alice("backup", self.world / "stick")["kept"] == len(photos)
        assert "only copy of 4 originals" in refused(2, self.alice, "remove-vault", "old", "--all-albums")
        self.alice("remove-vault", "old", "--yes")
        self.alice("add-vault", self.disk / "old", "--all-albums")

        (self.disk / "old").rename(self.disk / "drawer")
        self.alice("add-vault", self.disk / "new", "--all-albums", "--name", "new")
        (self.disk / "drawer").rename(self.disk / "old")
        self.alice(*SYNC)
        assert not any(copies_of(photo, self.alice.folder) for photo in photos)
        self.alice("remove-vault", "old", "--all-albums")

        new, _ = self.recover("new", self.disk / "new")
        assert all(copies_of(photo, new.folder) for photo in photos)

    def moving_out(self) -> None:
        """who moves out has the originals that only the household's vault had, and neither its secret nor the central's"""
        shared = self.photos.pop()
        private = self.add_people([shared])["mia"]
        bucket = MockBucket(self.world / "bucket", self.stack)
        self.alice("add-vault", *bucket.place("all"), "--all-albums", "--name", "cloud")
        home_of(self.alice, "mia").script(["/storage trust cloud --album camera", "/freeSpace --album camera"])
        assert not copies_of(private, self.alice.folder)
        assert "mia still uses" in refused(2, self.alice, "remove-vault", "cloud", "--all-albums")
        assert home_of(self.alice, "ben")("vaults")["vaults"]

        [central_key] = self.alice.folder.rglob("identity.key")
        secrets = SECRET.encode(), central_key.read_bytes()
        assert any(secrets[0] in path.read_bytes() for path in files_in(self.alice.folder / "home/household/mia"))
        words = self.alice("household", "remove", "mia", "--to", self.disk, "--yes")["recovery_words"]
        assert not [path for path in files_in(self.disk) for secret in secrets if secret in path.read_bytes()]

        laptop = Machine(self.world, "laptop")
        laptop("restore-backup", self.disk)
        assert has(laptop, "camera", private) and has(laptop, "trip", shared) and not laptop("vaults")["vaults"]
        (laptop.folder / "words").write_text(words)
        laptop("change-password", "--words-file", "words", "--new-password-file", "password")


STORIES = {story.__name__: story for story in (Story.fire, Story.room, Story.backup, Story.links, Story.second_vault, Story.moving_out)}


def main() -> None:
    if set(sys.argv[1:]) - set(STORIES):
        sys.exit(__doc__)
    if not Path("/dev/shm").is_dir():
        skip("there is no /dev/shm")
        return

    for name in sys.argv[1:] or STORIES:
        begun = time.monotonic()
        with ExitStack() as stack:
            STORIES[name](Story(stack))
        print(f"  ok: {STORIES[name].__doc__} ({time.monotonic() - begun:.0f} s)", flush=True)


if __name__ == "__main__":
    main()
