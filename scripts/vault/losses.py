"""No photo is lost through a vault: random commands and mishaps on real processes, held against a plain model.

  1. No command deletes the last copy of a photo that was not purged.
  2. `recover` and `vaults --check` end with 0, and `sync` says "switch off", only if that is true.
  3. In the end each photo whose bytes are intact in a vault or on a computer can be got back from there.

CALOTYPE names the program. A seed fixes the draws, but not the names of a vault's files or the timing. A failed one prints its commands.
"""

import argparse
import importlib.util
import json
import os
import random
import shutil
import sys
import tempfile
from collections import Counter
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from pathlib import Path

from storages import FAKETIME, files_in, make_photos, skip

# A folder counts as a copy only on another file system than the home's.
OTHER_DISK = Path("/dev/shm")

if not importlib.util.find_spec("nacl") or not FAKETIME or not OTHER_DISK.is_dir():
    skip("no PyNaCl for Python, libfaketime or /dev/shm here")
    sys.exit()

from household import Broken, Computer, Household, Photo, Place, require_none
from ledger import name_of

ALBUMS = ("trip", "family")
COMPUTERS_MAX = 4
JUMP_CHANCE = 0.25
# A file of up to 64 KiB is its own preview, and is never freed.
PHOTO_BYTES = 70_000
SYNC = ("sync", "--timeout", "4s")
PASSWORD = ("--password-file", "password")
WORDS = ("--words-file", "words")
# Returns whether it had an effect.
Step = Callable[[], bool]


class Play:
    def __init__(self, world: Household, seed: int, pictures: list[Path], knows_all_albums: bool) -> None:
        self.world = world
        self.chance = random.Random(seed)
        self.unused_pictures = list(pictures)
        self.knows_all_albums = knows_all_albums
        self.tally: Counter[str] = Counter()
        self.usual_place = self.chance.choice(world.places)
        self.all_albums_chance = self.chance.choice([0, 0.3, 1]) if knows_all_albums else 0

        self.albums: list[str] = []
        # The photos that must still exist after the present step.
        self.expected: set[Photo] = set()
        self.lost: list[Computer] = []
        # The names of the computers that were revoked, or whose user was removed.
        self.shut_out: set[str] = set()
        self.ever_removed: set[Photo] = set()
        # The photos that damage has taken out of a vault. Nobody can know that without reading all of it.
        self.ever_damaged: set[Photo] = set()
        self.damaged_logs: set[str] = set()
        # Log files of which all copies are garbled for a while, with their right contents.
        self.garbled: list[tuple[Place, Path, bytes]] = []

    # What is drawn

    def any_computer(self) -> tuple[Computer, str]:
        """A computer and one of its albums."""
        computer = self.chance.choice(self.world.computers)
        return computer, self.chance.choice(computer.albums)

    def owners_computers(self) -> list[Computer]:
        return [computer for computer in self.world.computers if computer.user == "alice"]

    def any_vault(self) -> tuple[Computer, str, str] | None:
        """A computer, an album, and the name of a vault of that album."""
        known = [(computer, album, name) for computer in self.world.computers for album, name in computer.vaults]
        return self.chance.choice(known) if known else None

    def any_plugged_place(self) -> Place:
        """Mostly the same one, so that computers meet there."""
        if self.usual_place.is_plugged and self.chance.random() < 0.8:
            return self.usual_place
        return self.chance.choice([place for place in self.world.places if place.is_plugged])

    def any_file(self, folder_name: str) -> tuple[Place, Path] | None:
        """One that the ledger has read, in the order of their writing, so that a seed draws the same again."""
        known = list(self.world.ledger.logs if folder_name == "log" else self.world.ledger.packs)
        files = [(place, path) for place in self.world.places for path in files_in(place.folder) if name_of(path) in known]
        files.sort(key=lambda file: (known.index(name_of(file[1])), file[1].name))
        # The newest files are the ones that other machines have not read.
        return self.chance.choice(files[-self.chance.choice([3, len(files)]) :]) if files else None

    # Everyday commands

    def create_album(self) -> bool:
        if len(self.albums) == len(ALBUMS) or not self.owners_computers():
            return False
        computer = self.chance.choice(self.owners_computers())
        album = ALBUMS[len(self.albums)]
        self.world.must(computer, "create-album", album)
        self.albums.append(album)
        computer.albums.append(album)
        computer.vaults += [(album, name) for _, name in computer.vaults if name.endswith("-all")]
        return True

    def add(self) -> bool:
        computer, album = self.any_computer()
        pictures = [Path(shutil.copy(self.unused_pictures.pop(0), self.world.folder)) for _ in range(self.chance.randint(1, 2))]
        if self.world.run(computer, "add-image", *pictures, "--album", album).code != 0:
            return False
        images = self.world.must(computer, "get-images", "--album", album, "--no-sync")["images"]
        blobs = {image["name"]: image["hash"] for image in images}
        self.world.photos += [Photo(path.name, album, blobs[path.name], computer.name, path.read_bytes()) for path in pictures]
        return True

    def sync(self) -> bool:
        computer, album = self.any_computer()
        result = self.world.run_for_text(computer, *SYNC, "--album", album)
        if "can switch off" in result.text:
            self.world.read_new_files()
            lacking = self.world.listed(computer, album) - self.world.in_vaults() - self.ever_damaged
            require_none(lacking, 'it says "you can switch off", but no vault has')
        return result.code == 0

    def meet(self) -> bool:
        if len(self.world.computers) < 2:
            return False
        self.bring_together(*self.chance.sample(self.world.computers, 2))
        return True

    def bring_together(self, host: Computer, guest: Computer) -> None:
        with self.world.switched_on(host):
            for album in host.albums:
                may_enter = guest.user == "alice" or album == ALBUMS[0]
                if album not in guest.albums and may_enter and self.world.run(guest, "enter-album", album).code == 0:
                    guest.albums.append(album)
                if album in guest.albums:
                    self.world.run(guest, *SYNC, "--album", album)

    def any_photo(self) -> tuple[Computer, Photo] | None:
        pairs = [(computer, photo) for computer in self.world.computers for photo in self.world.photos if photo.album in computer.albums]
        return self.chance.choice(pairs) if pairs else None

    def remove(self) -> bool:
        if not (drawn := self.any_photo()):
            return False
        computer, photo = drawn
        self.ever_removed.add(photo)
        return self.world.run(computer, "remove-image", photo.name, "--album", photo.album).code == 0

    def purge(self) -> bool:
        if not (drawn := self.any_photo()):
            return False
        computer, photo = drawn
        is_purged = "purged" in self.world.run(computer, "purge", photo.name, "--yes", "--album", photo.album).reply
        if is_purged:
            self.world.photos.remove(photo)
        return is_purged

    # Vaults

    def add_vault(self) -> bool:
        computer, album = self.any_computer()
        return self.add_vault_on(computer, album)

    def add_vault_on(self, computer: Computer, album: str) -> bool:
        place = self.any_plugged_place()
        flags: list[str] = []
        if self.chance.random() < 0.2 and computer.vaults:
            flags.append("--previews-only")
        elif self.knows_all_albums and self.chance.random() < 0.3:
            flags.append("--with-originals")
        if self.chance.random() < 0.3:
            flags += PASSWORD

        if self.chance.random() < self.all_albums_chance:
            name = f"{place.name}-all"
            albums = computer.albums
            words = [*place.words("all"), "--all-albums"]
        else:
            name = place.name
            albums = [album]
            words = [*place.words(album), "--album", album]
        if self.world.run(computer, "add-vault", *words, "--name", name, *flags).code != 0:
            return False
        computer.vaults += [(album, name) for album in albums if (album, name) not in computer.vaults]
        return True

    def trust_and_free(self) -> bool:
        if not (drawn := self.any_vault()):
            return False
        computer, album, name = drawn
        self.world.run(computer, "storage", "trust", name, "--album", album)
        return bool(self.world.run(computer, "free-space", "--album", album).reply.get("freed"))

    def check(self) -> bool:
        if not (drawn := self.any_vault()):
            return False
        computer, album, _ = drawn
        result = self.world.run(computer, "vaults", "--check", "--album", album)
        if result.code != 0:
            return False

        self.world.read_new_files()
        listed = self.world.listed(computer, album)
        for vault in result.reply["vaults"]:
            if vault["state"] in ("unused", "waiting") or vault["previews_only"]:
                continue
            lacking = listed - self.world.intact_in(self.world.folder_of(vault["place"]))
            require_none({photo for photo in lacking if computer.has(photo)}, f"--check ends with 0, but has not given {vault['name']}")
            # Another computer may have it, for all that this one knows, unless there never was another.
            if self.world.computer_count == 1:
                require_none(lacking - self.world.existing(), "--check ends with 0, but these are lost")
        return True

    def tidy(self) -> bool:
        if not (drawn := self.any_vault()):
            return False
        computer, album, _ = drawn
        has_tidied = self.world.run(computer, "vaults", "--tidy", "--album", album).code == 0
        # Leftovers go only at a second call, 30 days after the first.
        if self.chance.random() < 0.5:
            self.world.read_new_files()
            self.world.days_passed += 31
            self.world.tell("31 days pass")
            self.world.run(computer, "vaults", "--tidy", "--album", album)
        return has_tidied

    def remove_vault(self) -> bool:
        if not (drawn := self.any_vault()):
            return False
        computer, album, name = drawn
        flags = ["--delete", "--yes"] if self.chance.random() < 0.8 else []
        if self.world.run(computer, "remove-vault", name, *flags, "--album", album).code != 0:
            return False
        computer.vaults.remove((album, name))
        return True

    # People and computers

    def invite_bob(self) -> bool:
        (alice,) = self.world.computers
        bob = self.world.new_computer("bob")
        self.world.must(bob, "register", "bob", *PASSWORD)
        self.world.welcome(bob)
        self.world.must(alice, "add-user", "bob", "--album", ALBUMS[0])
        self.bring_together(alice, bob)
        if not bob.albums:
            raise Broken("bob cannot enter the album")
        self.add_vault_on(bob, ALBUMS[0])
        return True

    def link(self) -> bool:
        if not self.owners_computers() or len(self.world.computers) == COMPUTERS_MAX:
            return False
        old = self.chance.choice(self.owners_computers())
        new = self.world.new_computer("alice")
        approval = self.world.start(old, "approve-device", *PASSWORD, "--json")
        assert approval.stdout
        code = next(json.loads(line)["code"] for line in approval.stdout if line.startswith("{"))
        try:
            self.world.must(new, "link", code)
        except Broken:
            approval.terminate()
            raise
        finally:
            self.world.finish(approval)

        self.world.welcome(new)
        self.bring_together(old, new)
        if not new.albums:
            raise Broken("a linked computer cannot enter any album")
        if self.usual_place.is_plugged and self.chance.random() < 0.7:
            self.add_vault_on(new, new.albums[0])
        return True

    def recover(self) -> bool:
        vaults = [(place, folder) for place in self.world.places if place.is_plugged for folder in place.vault_folders()]
        if not vaults or len(self.world.computers) == COMPUTERS_MAX:
            return False
        place, folder = self.chance.choice(vaults)
        new = self.world.new_computer("alice")
        self.recover_from(new, place, folder)
        if not (new.home / "account.json").exists():
            return False

        self.world.welcome(new)
        for album in self.albums:
            vaults_here = self.world.run(new, "vaults", "--album", album).reply.get("vaults", [])
            names = [vault["name"] for vault in vaults_here if vault["state"] != "unused"]
            new.albums += [album] if names else []
            new.vaults += [(album, name) for name in names]
        if not new.albums:
            self.world.lose(new)
        return bool(new.albums)

    def recover_from(self, computer: Computer, place: Place, folder: Path) -> None:
        ops = self.world.ledger.ops_in(folder)
        inner = str(folder.relative_to(place.folder)).removeprefix(".")
        if self.world.run(computer, "recover", "alice", "--vault", *place.words(inner), *WORDS, *PASSWORD).code != 0:
            return
        # Photos in the trash or on hold need a further command.
        due = {photo for photo in self.world.photos if photo.name in ops and photo.author not in self.shut_out} - self.ever_removed
        require_none({photo for photo in due if not computer.has(photo)}, "recover ends with 0, but has not brought")

    def revoke(self) -> bool:
        if not self.owners_computers():
            return False
        computer = self.chance.choice(self.owners_computers())
        others = [other for other in self.world.computers + self.lost if other.user == "alice" and other is not computer]
        others = [other for other in others if other.name not in self.shut_out]
        if not others:
            return False
        other = self.chance.choice(others)
        return self.cut_off(other, computer, "revoke-device", other.name, *PASSWORD)

    def remove_user(self) -> bool:
        curators = [computer for computer in self.owners_computers() if ALBUMS[0] in computer.albums]
        bobs = [other for other in self.world.computers + self.lost if other.user == "bob" and other.name not in self.shut_out]
        if not curators or not bobs:
            return False
        return self.cut_off(bobs[0], self.chance.choice(curators), "remove-user", "bob", "--album", ALBUMS[0])

    def cut_off(self, other: Computer, computer: Computer, *words: str) -> bool:
        if self.world.run(computer, *words, "--yes").code != 0:
            return False
        self.shut_out.add(other.name)
        if other in self.world.computers:
            self.without_blame(lambda: self.world.lose(other))
        return True

    def accept(self) -> bool:
        return self.accept_all(*self.any_computer())

    def accept_all(self, computer: Computer, album: str) -> bool:
        held = self.world.run(computer, "held", "--album", album).reply.get("held", [])
        users = sorted({entry["user"] for entry in held})
        codes = [self.world.run(computer, "held", "accept", user, "--album", album).code for user in users]
        return 0 in codes

    # Mishaps

    def without_blame(self, mishap: Callable[[], object]) -> None:
        """What a mishap takes is not the fault of a command."""
        self.world.read_new_files()
        before = self.world.existing()
        mishap()
        self.expected -= before - self.world.existing()

    def lose(self) -> bool:
        if len(self.world.computers) < 2:
            return False
        computer = self.chance.choice(self.world.computers)
        self.without_blame(lambda: self.world.lose(computer))
        self.lost.append(computer)
        return True

    def plug_or_unplug(self) -> bool:
        sticks = [place for place in self.world.places if not place.bucket and place.vault_folders()]
        if not sticks:
            return False
        stick = self.chance.choice(sticks)
        stick.set_plugged(not stick.is_plugged)
        self.world.tell(f"{stick.name} is {'plugged in' if stick.is_plugged else 'unplugged'}")
        return True

    def damage(self, path: Path) -> None:
        content = bytearray(path.read_bytes())
        position = int(self.chance.random() * len(content))
        way = self.chance.choice(["flipped", "cut", "deleted", "renamed"] if content else ["deleted"])
        self.world.tell(f"{path} is {way}" + (f" at byte {position}" if way in ("flipped", "cut") else ""))
        if way == "flipped":
            content[position] ^= 1
            path.write_bytes(content)
        elif way == "cut":
            path.write_bytes(content[:position])
        elif way == "deleted":
            path.unlink()
        else:
            path.rename(f"{path} (2)")

    def damage_pack(self) -> bool:
        if not (drawn := self.any_file("packs")):
            return False
        place, path = drawn
        before = self.world.intact_in(place.folder)
        self.without_blame(lambda: self.damage(path))
        self.ever_damaged |= before - self.world.intact_in(place.folder)
        return True

    def damage_log(self) -> bool:
        """A log file may lose one copy. It is damaged again only once it has two good ones."""
        if not (drawn := self.any_file("log")):
            return False
        place, path = drawn
        name = name_of(path)
        if name in self.damaged_logs and len(self.world.ledger.intact_copies(place.folder, name)) < 2:
            return False
        self.damaged_logs.add(name)
        self.damage(path)
        return True

    def garble_log(self) -> bool:
        """All copies of a log file are wrong until the end, when they come back from the provider's old versions."""
        if not (drawn := self.any_file("log")):
            return False
        place, path = drawn
        self.damaged_logs.add(name_of(path))
        for copy in self.world.ledger.intact_copies(place.folder, name_of(path)):
            content = copy.read_bytes()
            self.world.tell(f"{copy} is garbled")
            self.garbled.append((place, copy.relative_to(place.folder), content))
            copy.write_bytes(content[::-1])
        return True

    # A whole seed

    def draw_steps(self, seed: int, count: int) -> list[Step]:
        """A loss takes four or five certain steps in a row, which pure chance seldom draws.

        So four seeds of five go round a theme, and jump within it now and then. The fifth draws from all steps.
        """
        plug = self.plug_or_unplug
        free = self.trust_and_free
        themes: list[list[Step]] = [
            [self.add, free, plug, self.link, self.lose, plug, self.add_vault, self.remove_vault, self.add_vault],
            [self.link, self.add, self.add, plug, self.revoke, self.remove_user, plug, self.sync, self.accept, self.recover, free],
            [self.link, self.add, free, self.garble_log, self.tidy, self.tidy, self.purge, self.remove_vault, self.add_vault],
            [self.add, free, self.damage_pack, self.check, self.check, self.damage_log, self.purge, self.add_vault, self.sync],
        ]
        theme_number = seed % (len(themes) + 1)
        if theme_number == len(themes):
            others: list[Step] = [self.create_album, self.meet, self.remove]
            all_steps = [step for theme in themes for step in theme] + 2 * others
            return self.chance.choices(all_steps, k=count)

        theme = themes[theme_number]
        steps = []
        position = 0
        for _ in range(count):
            if self.chance.random() < JUMP_CHANCE:
                position = self.chance.randrange(len(theme))
            steps.append(theme[position % len(theme)])
            position += 1
        return steps

    def take(self, step: Step) -> None:
        self.expected = self.world.existing()
        self.tally[step.__name__] += step()
        self.world.read_new_files()
        require_none((self.expected & set(self.world.photos)) - self.world.existing(), "the last copy was deleted")

    def play(self, seed: int, step_count: int) -> None:
        first = self.world.new_computer("alice")
        (self.world.folder / "words").write_text(self.world.must(first, "register", "alice", *PASSWORD)["recovery_words"])
        self.world.welcome(first)
        for step in self.create_album, self.add, self.add_vault:
            self.take(step)
        if self.chance.random() < 0.4:
            self.take(self.invite_bob)

        for step in self.draw_steps(seed, step_count):
            self.take(step)

        self.get_all_back()

    def get_all_back(self) -> None:
        for place in self.world.places:
            if not place.is_plugged:
                place.set_plugged(True)
        for place, inner, content in self.garbled:
            if (place.folder / inner).exists():
                (place.folder / inner).write_bytes(content)
        self.world.tell("all sticks are plugged in, and garbled log files are put back")

        in_vaults = self.world.in_vaults()
        only_at_home = self.world.existing() - in_vaults
        require_none(in_vaults - self.recover_without_any_computer(in_vaults), "intact in a vault, but not to be got back")
        self.tally["photos back from vaults"] += len(in_vaults)

        for computer in self.world.computers:
            wanted = {photo for photo in only_at_home if computer.has(photo)}
            only_at_home -= self.export(computer, wanted)
            self.tally["photos back from computers"] += len(wanted)
        require_none(only_at_home, "on a computer, but not to be got back")

    def recover_without_any_computer(self, wanted: set[Photo]) -> set[Photo]:
        new = self.world.new_computer("alice")
        new.central = "new-central"
        got: set[Photo] = set()
        # One vault may say that another was removed, so a person who still lacks photos names each place once more.
        for _ in range(2):
            for place in self.world.places:
                folders = place.vault_folders()
                for folder in [place.folder] if folders and self.knows_all_albums else folders:
                    self.recover_from(new, place, folder)
            got |= self.export(new, wanted - got)
            if got == wanted:
                break
        return got

    def export(self, computer: Computer, wanted: set[Photo]) -> set[Photo]:
        """Does what a person would do to get these photos as files. Returns those that came byte for byte."""
        target = self.world.folder / f"{computer.name}-export"
        for album in sorted({photo.album for photo in wanted}):
            if self.shut_out:
                self.accept_all(computer, album)
            for photo in sorted(wanted & self.ever_removed, key=lambda photo: photo.name):
                if photo.album == album:
                    self.world.run(computer, "restore", photo.name, "--album", album)
            if not all(computer.has(photo) for photo in wanted if photo.album == album):
                self.world.run(computer, *SYNC, "--album", album)
            self.world.run(computer, "export", target / album, "--album", album)
        contents = {path.read_bytes() for path in files_in(target)}
        return {photo for photo in wanted if photo.content in contents}


def play_seed(seed: int, pictures: list[Path], arguments: argparse.Namespace) -> Counter[str] | None:
    """Returns how often each step had an effect, or nothing after a failure."""
    folder = Path(tempfile.mkdtemp(prefix=f"calotype-losses-{seed}."))
    with ExitStack() as stack:
        other_disk = Path(stack.enter_context(tempfile.TemporaryDirectory(dir=OTHER_DISK)))
        world = Household(folder, other_disk, stack)
        play = Play(world, seed, pictures, knows_all_albums=not arguments.one_album_at_a_time)
        try:
            play.play(seed, arguments.steps)
        except Broken as broken:
            shutil.copytree(other_disk, folder / "sticks")
            print("\n".join([*world.story, f"SEED {seed}: {broken} (homes and vaults are in {folder})\n"]), flush=True)
            return None
    shutil.rmtree(folder)
    return play.tally


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--seeds", type=int, default=5, help="how many (5)")
    parser.add_argument("--first", type=int, default=1, help="the first seed (1)")
    parser.add_argument("--steps", type=int, default=30, help="of each seed (30)")
    parser.add_argument("--jobs", type=int, default=5, help="seeds side by side (5)")
    parser.add_argument("--one-album-at-a-time", action="store_true", help="for a program that has no `add-vault --all-albums`")
    arguments = parser.parse_args()

    seeds = range(arguments.first, arguments.first + arguments.seeds)
    with tempfile.TemporaryDirectory() as folder, ThreadPoolExecutor(arguments.jobs) as pool:
        pictures = make_photos(Path(folder, "pictures"), 2 * (arguments.steps + 1), PHOTO_BYTES, (64, 48))
        tallies = list(pool.map(lambda seed: play_seed(seed, pictures, arguments), seeds))

    total = sum((tally for tally in tallies if tally), Counter[str]())
    print(", ".join(f"{count} {what}" for what, count in sorted(total.items())))
    times = os.times()
    failed = tallies.count(None)
    print(f"{len(seeds)} seeds, {failed} failed, {sum(times[:4]):.0f} s of processor time")
    sys.exit(1 if failed else 0)


main()
