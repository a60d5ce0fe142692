"""Three members who are never on together share an album through a vault. Then all their machines are lost.

    python3 scripts/vault/apart.py [folder] [syncthing] [minio] [nginx] [rclone]

CALOTYPE names the program. Each command is a process of its own, which has ended before the next begins.
"""

import shutil
import sys
import tempfile
import time
from contextlib import ExitStack
from pathlib import Path

from storages import (
    SECRET,
    Machine,
    Minio,
    Nginx,
    Rclone,
    Storage,
    Syncthing,
    files_in,
    make_photos,
    skip,
)

KINDS = {"folder": Storage, "syncthing": Syncthing, "minio": Minio, "nginx": Nginx, "rclone": Rclone}
ALBUM, CAPTION, CHAT = "summer-by-the-lake", "The first swim of the year", "Who has the key to the boat?"
NAMES = ("lake.jpg", "blurred.jpg", "boat.jpg", "forest.jpg", "afterwards.jpg", "unwanted.jpg")
PASSPORT_BYTES = 1_000_000


class Story:
    def __init__(self, world: Path, storage: Storage) -> None:
        self.world, self.storage = world, storage
        self.alice, self.bob, self.carol = (Machine(world, name) for name in ("alice", "bob", "carol"))
        made = [*make_photos(world / "small", len(NAMES)), *make_photos(world / "large", 1, PASSPORT_BYTES, (640, 480))]
        self.photos = {name: path.rename(world / name) for name, path in zip([*NAMES, "passport.jpg"], made)}

    def switch_on(self, *machines: Machine) -> None:
        for machine in machines:
            self.storage.settle()
            machine.sync()

    def stored_bytes(self) -> int:
        self.storage.settle()
        return sum(path.stat().st_size for path in files_in(self.storage.data))

    def begin(self) -> None:
        """Alice makes an album, a vault and a link"""
        (self.world / "words").write_text(self.alice.register())
        self.alice("create-album", ALBUM)
        self.alice("add-image", *(self.photos[name] for name in ("lake.jpg", "blurred.jpg", "passport.jpg")))
        self.alice("add-vault", self.storage.place(self.alice), *self.storage.secret_flags, "--share")
        self.link = self.alice("invite", "--link", "--uses", "2", "--yes")["link"]

    def join(self) -> None:
        """Bob and Carol see the album at once; what Bob adds goes in after Alice has been on"""
        for guest in self.bob, self.carol:
            self.storage.settle()
            guest("join", self.link, "--vault", self.storage.place(guest), "--user", guest.name, "--password-file", "password")
            assert set(guest.images()) == {"lake.jpg", "blurred.jpg", "passport.jpg"}
        assert self.bob("add-image", self.photos["boat.jpg"])["waiting"] == 1
        self.switch_on(self.alice, self.bob, self.carol)
        boat = self.carol.images()["boat.jpg"]
        assert boat["author"] == "bob" and boat["local"], boat

    def edit(self) -> None:
        """photos, a version, stars, words and chat reach all three"""
        self.carol("add-image", self.photos["forest.jpg"])
        self.carol("rate-image", "lake.jpg", "5")
        self.carol("say", CHAT)
        self.bob("rate-image", "lake.jpg", "4")
        self.bob("filter", "lake.jpg", "sepia")
        self.alice("caption", "lake.jpg", CAPTION)
        self.alice("remove-image", "blurred.jpg")
        self.switch_on(self.bob, self.carol, self.alice)
        assert self.alice.digest() == self.bob.digest() == self.carol.digest()
        self.check_edits(self.bob)

    def check_edits(self, machine: Machine) -> None:
        images = machine.images()
        assert "forest.jpg" in images and "blurred.jpg" not in images and all(image["local"] for image in images.values()), images
        assert any(image.get("version_of") == images["lake.jpg"]["hash"] for image in images.values()), images
        assert (images["lake.jpg"]["rating"]["mean"], images["lake.jpg"]["caption"]) == (4.5, CAPTION)
        assert CHAT in str(machine("--no-sync", "chat"))

    def remove_member(self) -> None:
        """Carol is removed: with the storage's secret she reads nothing newer, and adds nothing"""
        self.alice("remove-user", "carol", "--yes")
        self.alice("add-image", self.photos["afterwards.jpg"])
        self.carol.attempt("add-image", self.photos["unwanted.jpg"])
        self.switch_on(self.bob, self.alice)
        self.carol.attempt("sync", "--timeout", "3s")
        for machine in self.alice, self.bob:
            assert set(machine.images()) & {"forest.jpg", "afterwards.jpg", "unwanted.jpg"} == {"forest.jpg", "afterwards.jpg"}
        assert has(self.bob.folder, self.piece_of("afterwards.jpg")) and has(self.bob.folder, b"afterwards.jpg")
        assert not has(self.carol.folder, self.piece_of("afterwards.jpg")) and not has(self.carol.folder, b"afterwards.jpg")

    def purge(self) -> None:
        """a purged photo leaves Bob's machine and the vault"""
        before = self.stored_bytes()
        assert has(self.bob.folder, self.piece_of("passport.jpg"))
        self.alice("purge", "passport.jpg", "--yes")
        # Bob learns of it one day, and deletes on the next.
        self.switch_on(self.alice, self.bob, self.bob, self.alice)
        assert not has(self.bob.folder, self.piece_of("passport.jpg"))
        assert before - self.stored_bytes() > 0.9 * PASSPORT_BYTES, (before, self.stored_bytes())
        (vault,) = self.bob("vaults", "--check")["vaults"]
        assert (vault["damaged"], vault["lacking_files"], vault["purges_pending"]) == (0, 0, 0), vault

    def look_at_storage(self) -> None:
        """the storage has no name, word, hash or piece of a photo"""
        hashes = [image["hash"] for image in self.alice.images().values()]
        texts = [ALBUM, CAPTION, CHAT, SECRET, "alice", "carol", *self.photos, *hashes]
        header = self.photos["lake.jpg"].read_bytes()[:8]
        for plain in [*map(str.encode, texts), *map(bytes.fromhex, hashes), *map(self.piece_of, self.photos), header]:
            assert not has(self.storage.data, plain), plain

    def recover(self) -> None:
        """all homes and centrals are deleted: the words and the vault give the same digest and every file"""
        digest, files = self.alice.digest(), exported(self.alice)
        assert self.bob.digest() == digest and files["forest.jpg"] == self.photos["forest.jpg"].read_bytes()
        for machine in self.alice, self.bob, self.carol:
            shutil.rmtree(machine.folder)
        self.storage.settle()
        new = Machine(self.world, "new")
        secrets = ["--words-file", str(self.world / "words"), "--password-file", "password"]
        new("recover", "alice", "--vault", self.storage.place(new), *self.storage.secret_flags, *secrets)
        assert new.digest() == digest and exported(new) == files
        self.check_edits(new)
        new("restore", "blurred.jpg")
        new.sync()
        assert exported(new)["blurred.jpg"] == self.photos["blurred.jpg"].read_bytes()

    def piece_of(self, name: str) -> bytes:
        return self.photos[name].read_bytes()[-400:]


def has(folder: Path, content: bytes) -> bool:
    return any(content in bytes(path.relative_to(folder)) + path.read_bytes() for path in files_in(folder))


def exported(machine: Machine) -> dict[str, bytes]:
    machine("--no-sync", "export", "exported")
    return {path.name: path.read_bytes() for path in files_in(machine.folder / "exported") if not path.name.startswith(".")}


def play(kind: str) -> None:
    world, begun = Path(tempfile.mkdtemp(prefix="calotype-vault.")), time.monotonic()
    print(f"- {kind}, in {world}, which stays after a failure", flush=True)
    with ExitStack() as stack:
        story = Story(world, KINDS[kind](world, stack))
        for step in story.begin, story.join, story.edit, story.remove_member, story.purge, story.look_at_storage, story.recover:
            step()
            print(f"  ok: {step.__doc__}", flush=True)
    shutil.rmtree(world)
    print(f"{kind}: all held in {time.monotonic() - begun:.0f} s")


def main() -> None:
    if set(sys.argv[1:]) - set(KINDS):
        sys.exit(__doc__)
    for kind in sys.argv[1:] or KINDS:
        if KINDS[kind].is_installed():
            play(kind)
        else:
            skip(f"no {kind} here")


main()
