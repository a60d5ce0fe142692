"""A vault for all albums is damaged at random, and `rehearse`, `recover` and `status` have to agree about it.

  1. `rehearse` succeeds exactly if `recover` on a new computer succeeds and gives back every file, edit and setting.
  2. After the rehearsal, `status` counts no photo as in the vault that `recover` does not bring.
  3. `status` stops counting a vault at once if it is deleted from its drive, and not if the drive is unplugged.
  4. `sync` repairs what a rehearsal has found.
  5. `status` on the new computer counts no photo that did not come, and has a problem for them. A late pack counts once it is there.
  6. `status` does not show an earlier success after a rehearsal has failed.

Before the seeds, each kind of damage in `FIXED_CASES` is played once.

CALOTYPE names the program. All seeds begin with copies of one home and one vault. The drive is read-only while it is judged, so
that no repair comes between the commands.
"""

import argparse
import json
import os
import random
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Callable
from pathlib import Path

import tomllib
from storages import SYNC, Machine, files_in, make_photos, skip

NAMESPACES = ["unshare", "--user", "--map-root-user", "--net", "--mount"]
ALBUMS = ("trip", "family", "later")
# Above 64 KiB a photo has a preview of its own.
PHOTO_BYTES = 70_000
DRIVE_SIZE = "size=100m"
# A rehearsal finds the damaged packs that a damaged log file names only after the log was repaired.
REPAIR_ROUNDS = 2
FIXED_CASES = ("cut_packs", "delete_packs", "cut_packs_and_readme", "delete_album", "delete_album_and_marker")


def mount(*words: str | Path) -> None:
    subprocess.run(["mount", "--options-mode", "ignore", *words], check=True)


def replace_folder(folder: Path, source: Path | None) -> None:
    shutil.rmtree(folder, ignore_errors=True)
    if source and source.exists():
        shutil.copytree(source, folder, ignore=lambda parent, names: [name for name in names if Path(parent, name).is_socket()])


def settings_of(machine: Machine) -> dict[str, object]:
    return tomllib.loads((machine.folder / ".config/calotype/config.toml").read_text())


def blobs_of(machine: Machine) -> set[bytes]:
    return {path.read_bytes() for path in files_in(machine.folder / "home/blobs") if len(path.name) == 64}


def digests_of(machine: Machine) -> list[str]:
    """One for each album that it has."""
    lines = "\n".join(f"/getOrSet --limit 0 --album {album}" for album in ALBUMS)
    run = machine.driver().run("--json", "--no-sync", "--keep-going", input=lines, capture_output=True, text=True, check=False)
    return [reply["digest"] for reply in map(json.loads, run.stdout.splitlines()) if "digest" in reply]


class World:
    """Alice's computer and her drive, with copies of both to begin each seed from."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.drive = folder / "drive"
        self.vault = self.drive / "photos"
        self.drive.mkdir()
        mount("-t", "tmpfs", "-o", DRIVE_SIZE, "drive", self.drive)
        self.photos = make_photos(folder / "pictures", 8, PHOTO_BYTES, (64, 48))

        self.alice = Machine(folder, "alice")
        (folder / "words").write_text(self.alice.register())
        self.alice("add-vault", self.vault, "--all-albums")
        for album, photo in zip(ALBUMS[:2], self.photos):
            self.alice("create-album", album)
            self.alice("add-image", photo)
        replace_folder(folder / "old-vault", self.vault)

        # A setting that the old vault lacks. `strip_gps` would not do, because it erases the comments that fill the photos.
        self.alice("config", "set", "port_mapping", "false")
        self.alice("create-album", ALBUMS[2])
        for album, photo in zip(ALBUMS, self.photos[2:]):
            self.alice("add-image", photo, "--album", album)
            self.alice("caption", photo.name, f"in {album}", "--album", album)
        self.alice(*SYNC)
        self.alice("rehearse")

        self.digests = digests_of(self.alice)
        assert len(self.digests) == len(ALBUMS), self.digests
        replace_folder(folder / "whole-vault", self.vault)
        replace_folder(folder / "whole-alice", self.alice.folder)

    def remount(self, options: str) -> None:
        mount("-o", f"remount,{options}", self.drive)

    def reset(self) -> None:
        self.remount(f"rw,{DRIVE_SIZE}")
        replace_folder(self.drive / "copy", None)
        replace_folder(self.folder / "new", None)
        replace_folder(self.vault, self.folder / "whole-vault")
        replace_folder(self.alice.folder, self.folder / "whole-alice")

    def count_in_vault(self) -> int:
        return json.loads(self.alice.attempt("status").stdout)["safety"]["in_vault"]


class Seed:
    def __init__(self, world: World, number: int, case: str | None = None) -> None:
        self.case = case
        self.world = world
        self.alice = world.alice
        self.random = random.Random(number)
        self.story: list[str] = []
        self.digests = world.digests
        world.reset()

        self.is_copy = self.random.random() < 0.3 and not case
        self.place = world.vault
        if self.is_copy:
            self.place = shutil.copytree(world.vault, world.drive / "copy")

    def pick_files(self) -> list[Path]:
        """A file, in half of the cases with its second copy. Names are random, so the seed goes by kind and size."""
        kind = self.random.choice(["/log/", "/log/", "/packs/", "/packs/", "/accounts/", ".txt"])
        files = [path for path in files_in(self.place) if kind in str(path)]
        files.sort(key=lambda path: (path.stat().st_size, path.stat().st_mtime_ns))
        if not files:
            return []

        chosen = self.random.choice(files)
        picked = [path for path in files if path.with_suffix("") == chosen.with_suffix("")] if self.random.random() < 0.5 else [chosen]
        self.story += [str(path.relative_to(self.place)) for path in picked]
        return picked

    def cut(self) -> None:
        for path in self.pick_files():
            os.truncate(path, int(path.stat().st_size * self.random.random()))

    def change(self) -> None:
        for path in self.pick_files():
            content = bytearray(path.read_bytes() or b"?")
            content[self.random.randrange(len(content))] ^= 1
            path.write_bytes(content)

    def delete(self) -> None:
        for path in self.pick_files():
            path.unlink()

    def put_back_old(self) -> None:
        """The whole vault, or one of its folders."""
        folders = sorted(path.name for path in self.place.glob("*/"))
        name = self.random.choice([".", *folders])
        self.story.append(name)
        replace_folder(self.place / name, self.world.folder / "old-vault" / name)

    def copy_half(self) -> None:
        """A copy has stopped somewhere. It may have gone through the files in either direction."""
        files = files_in(self.place)[:: self.random.choice([1, -1])]
        kept_count = int(len(files) * self.random.uniform(0.3, 1))
        self.story.append(f"{kept_count} of {len(files)} files")
        for path in files[kept_count:]:
            path.unlink()

    def album_folder(self) -> Path:
        return min(self.place.glob("*/log")).parent

    def cut_packs(self) -> None:
        for path in files_in(self.album_folder() / "packs"):
            os.truncate(path, 500)

    def delete_packs(self) -> None:
        shutil.rmtree(self.album_folder() / "packs")

    def cut_packs_and_readme(self) -> None:
        self.cut_packs()
        os.truncate(self.album_folder() / "README.txt", 0)

    def delete_album(self) -> None:
        shutil.rmtree(self.album_folder())

    def delete_album_and_marker(self) -> None:
        self.delete_album()
        (self.place / "calotype.txt").unlink()

    def fill_drive(self) -> None:
        usage = os.statvfs(self.world.drive)
        size = (usage.f_blocks - usage.f_bfree) * usage.f_frsize + self.random.randrange(4 * PHOTO_BYTES)
        self.world.remount(f"size={max(size, 1)}")
        self.alice("add-image", *self.world.photos[5:], "--album", self.random.choice(ALBUMS))
        self.digests = digests_of(self.alice)

    def unplug_and_delete(self) -> None:
        count = self.world.count_in_vault()
        drawer = Path(tempfile.mkdtemp(dir=self.world.folder))
        mount("--move", self.world.drive, drawer)
        try:
            assert self.world.count_in_vault() == count, "an unplugged vault does not count"
        finally:
            mount("--move", drawer, self.world.drive)

        replace_folder(self.place, None)
        assert self.is_copy or self.world.count_in_vault() == 0, "a deleted vault counts"

    def play(self) -> bool:
        """Returns whether the vault was still good."""
        damages: list[Callable[[], None]] = [self.cut, self.change, self.delete] * 3
        damages += [self.put_back_old, self.copy_half, self.fill_drive] * 2 + [self.unplug_and_delete]
        chosen = [getattr(self, self.case)] if self.case else self.random.sample(damages, self.random.choice([1, 1, 1, 2, 3]))
        for damage in chosen:
            self.story.append(f"{damage.__name__}:")
            damage()

        self.world.remount("ro")
        rehearsal = self.alice.attempt("rehearse", self.place)
        self.story.append(f"\nrehearse {self.place.name}: {rehearsal.stdout}")
        counted = self.world.count_in_vault()
        if not self.is_copy and rehearsal.returncode != 0:
            (shown,) = json.loads(self.alice.attempt("status").stdout)["rehearsals"]
            assert shown["faults"] or not shown["date"], f"status shows a success: {shown}"
        if self.case == "delete_album":
            assert any(f"in {album}, a restore would lack the whole album" in rehearsal.stdout for album in ALBUMS), "no album is named"

        new = Machine(self.world.folder, "new")
        recovery = new.attempt("recover", "alice", "--vault", self.place, "--words-file", "../words", "--password-file", "password")
        self.story.append(f"recover: {recovery.stdout}")

        blobs = blobs_of(new)
        has_all = recovery.returncode == 0 and blobs >= blobs_of(self.alice) and settings_of(new) == settings_of(self.alice)
        has_all = has_all and digests_of(new) == self.digests
        assert (rehearsal.returncode == 0) == has_all, f"rehearse ended with {rehearsal.returncode}, and all came back: {has_all}"

        recovered = sum(photo.read_bytes() in blobs for photo in self.world.photos)
        if json.loads(recovery.stdout.splitlines()[-1]).get("vault"):
            self.judge_new_computer(new, recovered, lacks_originals="did not come in" in recovery.stdout)
        if not self.is_copy:
            assert counted <= recovered and (counted == recovered or not has_all), f"status counts {counted}, and {recovered} came back"
        if not self.is_copy and not has_all:
            self.repair()
        return has_all

    def judge_new_computer(self, new: Machine, recovered: int, lacks_originals: bool) -> None:
        def read_status() -> tuple[int, bool]:
            status = json.loads(new.attempt("status").stdout)
            return status["safety"]["in_vault"], any(job["state"] == "attention" for job in status["jobs"])

        for moment in ("recover", "rehearse"):
            counted, has_problem = read_status()
            assert counted <= recovered, f"after {moment} the new computer counts {counted}, and {recovered} came"
            assert has_problem or not lacks_originals, f"after {moment} the new computer has no problem"
            new.attempt("rehearse")

        # The packs were only late, as in a folder that a sync program fills.
        if self.case in ("cut_packs", "delete_packs"):
            self.world.remount("rw")
            replace_folder(self.world.folder / "damaged-vault", self.place)
            shutil.copytree(self.world.folder / "whole-vault", self.place, dirs_exist_ok=True)
            new(*SYNC)
            blobs = blobs_of(self.alice)
            photo_count = sum(photo.read_bytes() in blobs for photo in self.world.photos)
            assert read_status() == (photo_count, False), "late packs do not count"
            replace_folder(self.place, self.world.folder / "damaged-vault")

    def has_damaged(self, pattern: str) -> bool:
        """Whether such a file is missing or changed. One that is missing with its whole folder inside the vault does not count."""
        whole_vault = self.world.folder / "whole-vault"
        for whole in whole_vault.glob(pattern):
            path = self.place / whole.relative_to(whole_vault)
            is_expected = path.parent == self.place or path.parent.exists()
            if is_expected and not (path.exists() and path.read_bytes() == whole.read_bytes()):
                return True
        return False

    def repair(self) -> None:
        self.world.remount(f"rw,{DRIVE_SIZE}")

        # Without a whole marker, only a person can tell that the folder is no empty mount point and no other vault.
        if self.has_damaged("calotype.txt"):
            self.alice("add-vault", self.place, "--all-albums")
        if self.has_damaged("*/README.txt"):
            self.alice.attempt("vaults", "--all-albums", "--check")

        for _ in range(REPAIR_ROUNDS):
            self.story.append(f"sync: {self.alice.attempt(*SYNC).stdout}")
            rehearsal = self.alice.attempt("rehearse")
            self.story.append(f"rehearse: {rehearsal.stdout}")
            if rehearsal.returncode == 0:
                return
        raise AssertionError("sync has not repaired the vault")


def play_seeds(folder: Path, numbers: range) -> int:
    """Returns how many have failed."""
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    mount("-t", "tmpfs", "world", folder)
    world = World(folder)

    failed_count = good_count = 0
    for number, case in [(0, case) for case in FIXED_CASES] + [(number, None) for number in numbers]:
        seed = Seed(world, number, case)
        try:
            good_count += seed.play()
        except AssertionError as error:
            failed_count += 1
            print(f"SEED {case or number}: {error}\n{' '.join(seed.story)}", flush=True)

    print(f"{len(numbers)} seeds, {failed_count} failed, {good_count} vaults were still good, {sum(os.times()[:4]):.0f} s of processor time")
    return failed_count


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--seeds", type=int, default=15, help="how many (15)")
    parser.add_argument("--first", type=int, default=1, help="the first seed (1)")
    parser.add_argument("--inside", type=Path, help=argparse.SUPPRESS)
    arguments = parser.parse_args()

    if arguments.inside:
        sys.exit(1 if play_seeds(arguments.inside, range(arguments.first, arguments.first + arguments.seeds)) else 0)
    if not all(map(shutil.which, ("unshare", "ip"))) or subprocess.run([*NAMESPACES, "true"], check=False).returncode != 0:
        skip("no ip or no user namespaces here")
        return

    with tempfile.TemporaryDirectory(prefix="calotype-rehearsals.") as folder:
        sys.exit(subprocess.run([*NAMESPACES, sys.executable, __file__, *sys.argv[1:], "--inside", folder], check=False).returncode)


main()
