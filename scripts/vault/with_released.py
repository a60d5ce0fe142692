"""A released program and today's use one vault.

    python3 scripts/vault/with_released.py RELEASED_PROGRAM

CALOTYPE names today's program. scripts/e2e/with_release.sh calls this.
"""

import shutil
import sys
import tempfile
from pathlib import Path

from storages import PROGRAM, Machine, files_in, make_photos

# Above 64 KiB a photo has a preview of its own.
PHOTO_BYTES = 70_000
# Log files are merged from 64 on.
EDITS_MAX = 100


class Story:
    def __init__(self, world: Path, released: Path) -> None:
        self.world = world
        self.released = released
        self.vault = world / "vault"
        self.photos = make_photos(world / "pictures", 6, PHOTO_BYTES, (64, 48))
        self.machine_count = 0
        self.desk = Machine(world, "alice", released)

    def log_files(self) -> list[Path]:
        """Without their second copies."""
        return [path for path in files_in(self.vault / "log") if not path.suffix]

    def packs(self) -> dict[Path, int]:
        return {path: path.stat().st_mtime_ns for path in files_in(self.vault / "packs")}

    def recover(self, program: Path, vault: Path, photos: list[Path]) -> Machine:
        self.machine_count += 1
        machine = Machine(self.world, f"new{self.machine_count}", program)
        machine("recover", "alice", "--vault", vault, "--words-file", self.world / "words", "--password-file", "password")
        assert_has(machine, photos)
        return machine

    def update(self) -> None:
        """after an upgrade no pack is sent again, and each log file has its second copy"""
        (self.world / "words").write_text(self.desk.register())
        self.desk("create-album", "trip")
        self.desk("add-image", *self.photos[:2])
        self.desk("add-vault", self.vault)
        self.desk("add-image", self.photos[2])
        packs = self.packs()

        self.desk.command[0] = PROGRAM
        self.desk.sync()
        assert self.packs() == packs
        for path in self.log_files():
            assert path.with_suffix(".copy").read_bytes() == path.read_bytes(), path

    def flip(self) -> None:
        """then a flipped bit in any of its log files costs no photo"""
        for path in self.log_files():
            damaged = shutil.copytree(self.vault, self.world / path.name)
            content = bytearray(path.read_bytes())
            content[len(content) // 2] ^= 1
            (damaged / "log" / path.name).write_bytes(content)
            self.recover(PROGRAM, damaged, self.photos[:3])

    def go_back(self) -> None:
        """the released program recovers from what today's has written, and each reads the other's photos"""
        self.desk("add-image", self.photos[3])
        self.laptop = self.recover(self.released, self.vault, self.photos[:4])
        self.laptop("add-image", self.photos[4])
        self.desk("add-image", self.photos[5])
        for machine in self.desk, self.laptop:
            machine.sync()
            assert_has(machine, self.photos)

    def merge(self) -> None:
        """the released program merges and deletes today's log files, and both recover from the rest"""
        before = set(self.log_files())
        for number in range(EDITS_MAX):
            self.laptop("say", f"line {number}")
            if len(self.log_files()) >= 64:
                self.laptop("vaults", "--tidy")
            if not before & set(self.log_files()):
                break
        else:
            raise AssertionError("nothing was merged")

        self.desk.sync()
        (vault,) = self.desk("vaults", "--check", "--tidy")["vaults"]
        assert (vault["lacking_files"], vault["unreadable"]) == (0, 0), vault
        digest = self.laptop.digest()
        assert self.desk.digest() == digest
        for program in self.released, PROGRAM:
            assert self.recover(program, self.vault, self.photos).digest() == digest

    def all_albums(self) -> None:
        """the released program recovers an album from its folder in a place for all albums"""
        place = self.world / "library"
        self.desk("add-vault", place, "--all-albums")
        (folder,) = (path.parent for path in place.glob("*/log"))
        self.recover(self.released, folder, self.photos)

    def account_file(self) -> None:
        """the released program reads and writes a place that has today's account file, and today's recovers the settings from it"""
        place = self.world / "library"
        self.desk("config", "set", "strip_gps", "true")
        self.desk.sync()
        assert files_in(place / "accounts")

        old = self.recover(self.released, place, self.photos)
        old("create-album", "later")
        old("add-image", self.photos[0])
        old("vaults", "--all-albums", "--check", "--tidy")

        new = self.recover(PROGRAM, place, self.photos)
        assert list(new.images("--album", "later")) == [self.photos[0].name]
        assert "strip_gps = true" in (new.folder / ".config/calotype/config.toml").read_text()


def assert_has(machine: Machine, photos: list[Path]) -> None:
    target = machine.folder / "exported"
    machine("--no-sync", "export", target)
    exported = {path.name: path.read_bytes() for path in files_in(target) if not path.name.startswith(".")}
    assert exported == {path.name: path.read_bytes() for path in photos}, f"{machine.name} has {list(exported)}"
    shutil.rmtree(target)


def main() -> None:
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    world = Path(tempfile.mkdtemp(prefix="calotype-released."))
    print(f"- one vault for both programs, in {world}, which stays after a failure", flush=True)
    story = Story(world, Path(sys.argv[1]).resolve())
    steps = [story.update, story.flip, story.go_back, story.merge, story.all_albums, story.account_file]

    for step in steps:
        step()
        print(f"  ok: {step.__doc__}", flush=True)
    shutil.rmtree(world)


main()
