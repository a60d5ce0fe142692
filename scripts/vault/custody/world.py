"""All things of one seed, and where the bytes of each photo are. That is read from the disks, never from the program's replies."""

import random
import shutil
from collections.abc import Iterable, Iterator
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path
from typing import Any, TypeVar

from mock_bucket import MockBucket

from .ledger import Ledger
from .processes import SETTINGS, Processes
from .things import (
    Album,
    Backup,
    Computer,
    Disk,
    Folders,
    Home,
    Link,
    NotPossible,
    Phone,
    Photo,
    Storage,
    files_below,
)
from .web_space import WebSpace

COMPUTERS_MAX = 4
# A file of up to 64 KiB is its own preview, and is never freed.
PHOTO_BYTES = 70_000
# The smallest limit that a home or a link can have, and a photo of which two exceed it.
SMALL_LIMIT = "20MB"
LARGE_PHOTO_BYTES = 10_100_000
WEB_SPACE = "web space"
END_OF_JPEG = b"\xff\xd9"
# Most losses take several steps with one photo.
SAME_PHOTO_CHANCE = 0.5

T = TypeVar("T")


def padded(jpeg: bytes, size: int, chance: random.Random) -> bytes:
    """Fills a JPEG up with random bytes behind its end, where cameras put data of their own."""
    # Such data is often a second JPEG, so the file ends with the end mark again.
    return jpeg + chance.randbytes(size - len(jpeg) - len(END_OF_JPEG)) + END_OF_JPEG


class World(Processes):
    def __init__(self, folder: Path, seed: int, pictures: list[Path]) -> None:
        super().__init__(folder)
        self.chance = random.Random(seed)
        self.pictures = pictures
        self.number = 0
        # The broken promises, each with the photos of its first case.
        self.findings: dict[str, str] = {}

        # The servers end with the seed's process.
        self.web_space = WebSpace(folder / "web", lambda: self.day)
        self.bucket = MockBucket(folder / "bucket", ExitStack())
        self.storages = [self.new_stick("stick"), self.new_stick("disk"), Storage("cloud", self.bucket.data, bucket=self.bucket)]
        self.usual_storage = self.pick(self.storages)
        self.all_albums_chance = self.pick([0, 0.3, 1])
        self.is_disk_full = False
        self.ledger = Ledger()
        self.damaged_logs: set[str] = set()
        # Log files of which all copies are garbled for a while, with their right contents.
        self.garbled: list[tuple[Storage, Path, bytes]] = []

        self.computers: list[Computer] = []
        self.gone: list[Computer] = []
        # Those of the gone ones that a thief can still switch on.
        self.stolen: list[Computer] = []
        self.albums: list[Album] = []
        self.phones: list[Phone] = []
        self.links: list[Link] = []
        self.backups: list[Backup] = []
        self.folders: list[Folders] = []
        # For each user, whose recovery words bring them back. The people of a household never write down their own.
        self.rescuer_of: dict[str, str] = {}

        # All photos that somebody was told were added or stored, or has put into a watched folder, by their size.
        self.photos: dict[int, Photo] = {}
        # The acknowledged ones whose last copy neither a mishap nor `delete-set-aside` has taken.
        self.expected: set[Photo] = set()
        # Those that a backup or an exported tree is relied on to keep.
        self.archived: set[Photo] = set()
        self.last_photo: Photo | None = None

    def complain(self, promise: str, details: str = "") -> None:
        if promise not in self.findings:
            self.findings[promise] = details
            self.tell(f"BROKEN: {promise}: {details}")

    def require_none(self, photos: Iterable[Photo], promise: str) -> None:
        if names := sorted(photo.name for photo in photos):
            self.complain(promise, ", ".join(names))

    # Drawing

    def pick(self, choices: Iterable[T]) -> T:
        listed = list(choices)
        if not listed:
            raise NotPossible
        return self.chance.choice(listed)

    def happens(self, probability: float) -> bool:
        return self.chance.random() < probability

    def homes(self, user: str | None = None) -> list[Home]:
        return [home for computer in self.computers for home in computer.homes if user in (None, home.user)]

    def first_homes(self) -> list[Home]:
        """Those of the people who know their password and their recovery words."""
        return [home for home in self.homes() if self.rescuer_of.get(home.user) == home.user]

    def memberships(self) -> list[tuple[Home, Album]]:
        return [(home, album) for home in self.homes() for album in home.albums]

    def any_album(self) -> tuple[Home, Album]:
        return self.pick(self.memberships())

    def any_own_album(self) -> tuple[Home, Album]:
        """The albums of a household's people stay private."""
        return self.pick((home, album) for home in self.first_homes() for album in home.albums if album.owner == home.user)

    def any_photo(self) -> tuple[Home, Album, Photo]:
        photos = [photo for photo in self.photos.values() if not photo.purges]
        if self.last_photo and not self.last_photo.purges and self.happens(SAME_PHOTO_CHANCE):
            photos = [self.last_photo]

        home, album, photo = self.pick((home, album, photo) for home, album in self.memberships() for photo in photos if album in photo.albums)
        self.last_photo = photo
        return home, album, photo

    # New things

    def next_number(self) -> int:
        self.number += 1
        return self.number

    def new_disk(self, name: str) -> Disk:
        # The program takes file systems of equal size for volumes of one disk.
        return Disk(self.folder / name, 2000 + self.next_number())

    def new_stick(self, name: str) -> Storage:
        disk = self.new_disk(name)
        (disk.folder / "vaults").mkdir()

        # Without this link, the path is on another disk, as after an unmount.
        link = self.folder / f"{name}-vaults"
        link.symlink_to(disk.folder / "vaults")
        return Storage(name, link, disk)

    def new_folders(self, name: str) -> Folders:
        pictures = self.folder / f"pictures-{name}"
        archive = pictures / "archive" if self.happens(0.5) else self.folder / f"archive-{name}"
        pictures.mkdir()
        archive.mkdir()

        self.folders.append(Folders(pictures, archive))
        return self.folders[-1]

    def require_room_for_computer(self) -> None:
        if len(self.computers) >= COMPUTERS_MAX:
            raise NotPossible

    @contextmanager
    def new_computer(self, user: str) -> Iterator[Home]:
        """The computer takes part from now on, unless setting it up fails."""
        name = f"pc{len(self.computers) + len(self.gone) + 1}"
        computer = Computer(name, self.new_disk(name), self.new_folders(name))
        computer.homes.append(Home(user, computer.disk.folder / "home", computer))
        settings = computer.disk.folder / ".config/calotype/config.toml"
        settings.parent.mkdir(parents=True)
        settings.write_text(SETTINGS)

        self.computers.append(computer)
        try:
            yield computer.homes[0]
        except NotPossible:
            self.destroy(computer)
            raise

    def new_photo(self, home: Home, album: Album, picture: Path | None = None, size: int = PHOTO_BYTES) -> Photo:
        number = self.next_number()
        picture = picture or self.pictures[number % len(self.pictures)]
        photo = Photo(f"photo-{number}.jpg", padded(picture.read_bytes(), size + number, self.chance), home, [album])
        photo.choose(album)
        (self.folder / photo.name).write_bytes(photo.content)
        return photo

    def large_size(self) -> int:
        """Large photos take time, so only the first two of a seed are large."""
        large_count = sum(size > LARGE_PHOTO_BYTES for size in self.photos)
        return LARGE_PHOTO_BYTES if large_count < 2 else PHOTO_BYTES

    def acknowledge(self, photo: Photo) -> None:
        """Somebody was told "added" or "stored"."""
        self.photos[len(photo.content)] = photo
        self.expected.add(photo)

    def acknowledge_added(self, photo: Photo) -> None:
        """Unlike "stored", which a phone or a visitor is told, "added" means that the album lists the photo."""
        self.acknowledge(photo)
        self.note_entry(photo.added_in, photo.albums[0], photo)

    def share(self, album: Album, *users: str) -> None:
        """A person chooses who gets an album, with all that was chosen for it. That counts even if the command then fails."""
        album.readers.update(users)
        album.announced_removals -= set(users)
        for photo in self.photos.values():
            if album in photo.chosen_albums:
                photo.audience.update(users)
        for home in self.homes():
            home.has_removed -= {(album, user) for user in users}

    # What the program says

    def named(self, images: Iterable[dict[str, Any]]) -> set[Photo]:
        return {self.photos[image["size"]] for image in images if image["size"] in self.photos}

    def listed(self, home: Home, album: Album) -> set[Photo]:
        """The photos that an album shows in a home, with or without their originals."""
        photos = self.named(self.ask(home, "get-images", "--album", album.name).get("images", []))
        for photo in photos:
            self.note_entry(home, album, photo)
        return photos

    def note_entry(self, home: Home, album: Album, photo: Photo) -> None:
        home.entries.add((album, photo))
        if album not in photo.albums:
            photo.albums.append(album)

    def find_homes_and_albums(self, computer: Computer) -> None:
        """Learns what a recovery or a restore has brought."""
        known = {home.path for home in computer.homes}
        for account in sorted(computer.homes[0].path.glob("household/[!.]*/account.json")):
            if account.parent not in known:
                computer.homes.append(Home(account.parent.name, account.parent, computer))

        for home in computer.homes:
            names = {album["name"] for album in self.ask(home, "list").get("albums", []) if album["here"]}
            home.albums = [album for album in self.albums if album.name in names]

    def find_vaults(self, home: Home) -> None:
        for album in home.albums:
            vaults = self.ask(home, "vaults", "--album", album.name).get("vaults", [])
            home.vaults += [(album, vault["name"]) for vault in vaults if vault["state"] != "unused"]

    # What is on the disks

    def copies_below(self, folder: Path) -> Iterator[tuple[Path, Photo]]:
        """Temporary files do not count, since the next start deletes them."""
        for path in files_below(folder):
            with suppress(FileNotFoundError):
                photo = self.photos.get(path.stat().st_size)
                if photo and "tmp" not in path.relative_to(folder).parts and path.read_bytes() == photo.content:
                    yield path, photo

    def photos_below(self, folder: Path) -> set[Photo]:
        return {photo for _, photo in self.copies_below(folder)}

    def stored_in(self, home: Home) -> set[Photo]:
        return self.photos_below(home.path / "blobs")

    def on_computer(self, computer: Computer) -> set[Photo]:
        return self.photos_below(computer.disk.folder)

    def in_vaults_below(self, folder: Path) -> set[Photo]:
        for computer in self.computers:
            self.ledger.add_readers(computer.homes[0].path)
        with self.bucket.lock:
            self.ledger.read_new_files(folder)
            return {self.photos[size] for size in self.ledger.intact_sizes(folder) if size in self.photos}

    def in_vaults(self) -> set[Photo]:
        return {photo for storage in self.storages for photo in self.in_vaults_below(storage.folder)}

    def places(self) -> dict[str, set[Photo]]:
        """What each place has now. A backup or a tree is no such place: the program may delete nothing because of one."""
        places = {WEB_SPACE: {photo for photo in self.photos.values() if photo.is_on_web_space()}}
        places |= {computer.name: self.on_computer(computer) for computer in self.computers}
        places |= {storage.name: self.in_vaults_below(storage.folder) for storage in self.storages}

        days = {computer.name: computer.last_day_on for computer in self.computers}
        days |= {storage.name: self.day for storage in self.storages if storage.is_plugged}
        for name, day in days.items():
            for photo in places[name]:
                photo.last_seen[name] = day
        return places

    def existing(self) -> set[Photo]:
        return set().union(*self.places().values())

    def in_archives(self) -> set[Photo]:
        return {photo for folders in self.folders for folder in (folders.backup, folders.tree) for photo in self.photos_below(folder)}

    # Mishaps

    @contextmanager
    def all_off(self) -> Iterator[None]:
        running = [computer for computer in self.computers if computer.node]
        for computer in running:
            self.switch_off(computer)
        self.places()

        yield

        for computer in running:
            if computer in self.computers:
                self.switch_on(computer)

    @contextmanager
    def mishap(self) -> Iterator[None]:
        """What is destroyed in here is not the program's fault. No node runs, or one might act on a proof from a moment before."""
        with self.all_off():
            before = self.places()
            anywhere_before = self.in_archives().union(*before.values())
            yield
            after = self.places()

            remaining = set().union(*after.values())
            for name, photos in before.items():
                for photo in photos - after.get(name, set()):
                    photo.destroyed_in.add(name)
                self.expected -= photos - remaining
            self.archived -= anywhere_before - remaining - self.in_archives()

    def destroy(self, computer: Computer) -> None:
        with self.mishap():
            self.tell(f"{computer.name} is destroyed")
            self.computers.remove(computer)
            self.gone.append(computer)
            for folder in computer.disk.folder.iterdir():
                shutil.rmtree(folder)

    def steal(self, computer: Computer) -> None:
        """Its copies count as destroyed, but its disk stays as it is."""
        with self.mishap():
            self.tell(f"{computer.name} is stolen")
            self.computers.remove(computer)
            self.gone.append(computer)
            self.stolen.append(computer)
