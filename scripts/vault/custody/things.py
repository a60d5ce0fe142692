"""The things that a seed plays with, and what the model remembers of each."""

import os
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from pathlib import Path

from driver import Process
from mock_bucket import MockBucket
from storages import Words


class Broken(Exception):
    """The program has broken a promise, and the seed cannot go on."""


class NotPossible(Exception):
    """A step lacks something that it needs, or its command was refused or killed. The seed goes on with another."""


def files_below(folder: Path) -> list[Path]:
    """Also works while a node adds and deletes files there."""
    paths = sorted(f"{parent}/{name}" for parent, _, names in os.walk(folder) for name in names)
    return [Path(path) for path in paths]


class Disk:
    """A file system in memory, which exists only in the seed's mount namespace."""

    def __init__(self, folder: Path, megabytes: int) -> None:
        self.folder = folder
        self.size = f"size={megabytes}m"
        folder.mkdir()
        subprocess.run(["mount", "-t", "tmpfs", "-o", f"{self.size},mode=700", "disk", folder], check=True)

    def remount(self, size: str) -> bool:
        command: Words = ["mount", "--options-mode", "ignore", "-o", f"remount,{size}", self.folder]
        return subprocess.run(command, capture_output=True, check=False).returncode == 0

    @contextmanager
    def full(self, free_bytes: int) -> Iterator[None]:
        usage = os.statvfs(self.folder)
        used_bytes = (usage.f_blocks - usage.f_bfree) * usage.f_frsize
        # That fails if a node has written more meanwhile. A size of 0 would mean no limit.
        if not self.remount(f"size={max(1, used_bytes + free_bytes)}"):
            raise NotPossible

        try:
            yield
        finally:
            if not self.remount(self.size):
                raise OSError(f"{self.folder} cannot be made larger")


@dataclass(eq=False)
class Album:
    name: str
    owner: str
    # Everybody whom a person has ever let in.
    readers: set[str] = field(default_factory=set)
    # Somebody has quit or deleted it, or has lost a role in it. The model then does not know who can still open it.
    has_lost_members: bool = False
    removed_users: set[str] = field(default_factory=set)
    # Those of them whose removal has reached the central server, from which every member can learn it.
    announced_removals: set[str] = field(default_factory=set)
    is_deleted: bool = False
    has_expiring_trash: bool = False


@dataclass(eq=False)
class Folders:
    """A person's folders on an external disk, which outlives their computer."""

    pictures: Path
    # It has the backup and the exported tree. Some people keep it inside `pictures`.
    archive: Path
    # The photos that the person has put into `pictures`.
    own_photos: list["Photo"] = field(default_factory=list)
    # The photos whose file in the tree was damaged by a mishap.
    damaged_in_tree: set["Photo"] = field(default_factory=set)
    # The same for the backup, until it is read again.
    damaged_in_backup: set["Photo"] = field(default_factory=set)
    is_backup_damaged: bool = False
    # The last backup of a household has failed, so a person's part may be missing.
    is_backup_partial: bool = False

    @property
    def backup(self) -> Path:
        return self.archive / "backup"

    @property
    def tree(self) -> Path:
        return self.archive / "tree"


@dataclass(eq=False)
class Computer:
    name: str
    disk: Disk
    folders: Folders
    # The first is the owner's. The others belong to the people of the household.
    homes: list["Home"] = field(default_factory=list)
    node: Process | None = None
    last_day_on: int = 0
    # Whether it uses its built-in central server, which knows nobody.
    is_alone: bool = False
    # Its device was revoked, or its user was removed.
    is_shut_out: bool = False
    # The names of computers that it knows to be gone: it has revoked them, or was restored from their backup.
    knows_gone: set[str] = field(default_factory=set)
    # The album for which its owner has set `watch_folder`.
    watches_for: Album | None = None


@dataclass(eq=False)
class Home:
    user: str
    path: Path
    computer: Computer
    albums: list[Album] = field(default_factory=list)
    # The vaults that it was told of, as album and name.
    vaults: list[tuple[Album, str]] = field(default_factory=list)
    # Its user has asked it to give up originals that have a copy elsewhere.
    may_free: bool = False
    # What it was seen to list, or has said that it added.
    entries: set["Entry"] = field(default_factory=set)
    # The removals that were typed here, as album and user.
    has_removed: set[tuple[Album, str]] = field(default_factory=set)
    # Its device was revoked, and the central server has heard of that.
    is_revoked: bool = False
    # The photos that it should never have got.
    leaked_photos: set["Photo"] = field(default_factory=set)

    @property
    def is_first(self) -> bool:
        return self is self.computer.homes[0]


@dataclass(eq=False)
class Photo:
    """No two photos have the same size, so the size identifies one in replies and in vaults."""

    name: str
    content: bytes = field(repr=False)
    added_in: Home
    # The album that it was added to, and then those that it was copied to.
    albums: list[Album]
    # The albums that a person has named for it, whether the command worked or not, and the people who may therefore get it.
    chosen_albums: set[Album] = field(default_factory=set)
    audience: set[str] = field(default_factory=set)
    # The homes that were revoked before it was added.
    barred_homes: list[Home] = field(default_factory=list)
    removed_by: set[str] = field(default_factory=set)
    # By whom it was purged, and in which album.
    purges: set[tuple[str, Album]] = field(default_factory=set)
    # What its damaged files contain.
    rotten_contents: set[bytes] = field(default_factory=set, repr=False)
    # The names of the places where a mishap, or a person's choice, has destroyed a copy.
    destroyed_in: set[str] = field(default_factory=set)
    # For each place that ever had it: the last day on which that place had it and could be reached.
    last_seen: dict[str, int] = field(default_factory=dict)
    # For a visitor's photo: the sealed files on the web space.
    pieces: list[Path] = field(default_factory=list)

    def choose(self, album: Album) -> None:
        self.chosen_albums.add(album)
        self.audience |= album.readers

    def is_on_web_space(self) -> bool:
        return bool(self.pieces) and all(piece.exists() for piece in self.pieces)

    def all_purges(self) -> set[tuple[str, Album]]:
        """An owner who lets the trash expire purges whatever is removed."""
        expired = {(album.owner, album) for album in self.albums if album.has_expiring_trash and self.removed_by}
        return self.purges | expired


Entry = tuple[Album, Photo]


@dataclass(eq=False)
class Storage:
    """A stick, or the bucket. Each album's vault is a folder in it, and `all` is the place for all albums."""

    name: str
    mount_point: Path
    disk: Disk | None = None
    bucket: MockBucket | None = None
    is_plugged: bool = True

    @property
    def folder(self) -> Path:
        """Where its files are now."""
        return self.mount_point if self.is_plugged else self.mount_point.with_suffix(".drawer")

    def words(self, inner: str) -> Words:
        return self.bucket.place(inner) if self.bucket else [self.mount_point / inner]

    def vault_folders(self) -> list[Path]:
        return sorted({path.parent.parent for path in files_below(self.folder) if path.parent.name == "log"})

    def set_plugged(self, is_plugged: bool) -> None:
        before = self.folder
        self.is_plugged = is_plugged
        if self.folder.exists():
            raise Broken(f"something was written to the mount point of {self.name} while it was unplugged")
        before.rename(self.folder)


@dataclass(eq=False)
class Phone:
    home: Home
    album: Album
    id: str
    url: str
    login: str
    sent: list[str] = field(default_factory=list)


@dataclass(eq=False)
class Link:
    """A published link that takes answers."""

    home: Home
    album: Album
    id: str
    url: str
    has_limit: bool
    sent: list[Photo] = field(default_factory=list)


@dataclass(eq=False)
class Backup:
    folder: Path
    home: Home
    # Those that the home had when the backup was made.
    links: list[Link] = field(default_factory=list)
    phones: list[Phone] = field(default_factory=list)
    # For each user: what their home listed at this backup, or at an earlier one into the same folder.
    entries: dict[str, set[Entry]] = field(default_factory=dict)
