"""Checking a home, backing it up, and restoring it."""

from contextlib import suppress
from urllib.error import HTTPError

from ..drawing import draws
from ..listings import check_albums, read_albums
from ..processes import PARTLY_DONE, comes_true
from ..things import Backup, Computer, Home, Link, NotPossible, Photo, files_below
from ..world import World
from .links import send_photo


def has_rotten_file(world: World, computer: Computer) -> bool:
    for home in computer.homes:
        for path in files_below(home.path / "blobs"):
            with suppress(FileNotFoundError):
                photo = world.photos.get(path.stat().st_size)
                if photo and path.read_bytes() != photo.content:
                    return True
    return False


def has_undetected_damage(home: Home, photo: Photo) -> bool:
    """A damaged file leaves the home's blobs when it is detected. By the manual, only then does a backup give it back."""
    for path in files_below(home.path / "blobs"):
        with suppress(FileNotFoundError):
            if path.read_bytes() in photo.rotten_contents:
                return True
    return False


@draws("fsck", may_be_disturbed=True, backups=2, household=1.5, repairs=1.5, trees=0.7)
def check_home(world: World) -> None:
    computer = world.pick(world.computers)
    world.do(computer.homes[0], "fsck")
    if has_rotten_file(world, computer):
        world.complain("fsck ends with 0, but a file on this computer is damaged", computer.name)


def called_lost(world: World, home: Home, among: set[Photo]) -> set[Photo]:
    lost: set[Photo] = set()
    for album in home.albums if among else []:
        images = world.ask(home, "get-images", "--album", album.name).get("images", [])
        lost |= world.named(image for image in images if image.get("lost"))
    return lost & among


@draws("backup", may_be_disturbed=True, backups=5, household=1, links=1.5, phones=1, repairs=4, trees=0.5, folders=0.7)
def back_up(world: World) -> None:
    back_up_computer(world, world.pick(world.computers))


def back_up_computer(world: World, computer: Computer) -> None:
    home = computer.homes[0]
    folder = computer.folders.backup
    before = {photo for photo in world.on_computer(computer) if not photo.all_purges()}
    lost = called_lost(world, home, world.photos_below(folder) - before)

    computer.folders.is_backup_partial = len(computer.homes) > 1
    # Only with this flag does a backup read again what it has written.
    reply = world.do(home, "backup", folder, *(["--verify"] if computer.folders.is_backup_damaged else []))
    computer.folders.is_backup_damaged = False
    computer.folders.damaged_in_backup.clear()
    computer.folders.is_backup_partial = False

    links = [link for link in world.links if link.home is home]
    phones = [phone for phone in world.phones if phone.home is home]
    # What the home has lost since an earlier backup must stay in the folder.
    earlier = next((backup.entries for backup in world.backups if backup.folder == folder), {})
    entries = {each.user: each.entries | earlier.get(each.user, set()) for each in computer.homes}
    if reply.get("unlisted_files"):
        world.tell("    the backup is called incomplete")
        entries = earlier

    world.backups = [backup for backup in world.backups if backup.folder != folder]
    world.backups.append(Backup(folder, home, links, phones, entries))

    after = world.on_computer(computer)
    world.require_none((before & after) - world.photos_below(folder), "backup ends with 0, but lacks photos that are on this computer")
    if not world.is_disk_full:
        world.require_none(lost - after, "a backup has a lost photo, and does not give it back")


def check_link_works_again(world: World, link: Link) -> None:
    may_add = link.home.user == link.album.owner or not link.album.has_lost_members
    if link.has_limit or link.album.is_deleted or not may_add:
        return

    with suppress(NotPossible, HTTPError):
        send_photo(world, link)

    def waiting() -> list[Photo]:
        return [photo for photo in link.sent if photo.is_on_web_space()]

    def take_in() -> bool:
        world.run(link.home, "published", "--update", "--album", link.album.name)
        return not waiting()

    if waiting() and not comes_true(take_in):
        world.require_none(waiting(), "a restored home does not take in what waits at its link")


@draws("restore-backup", backups=1.5, household=0.5, links=1.5, phones=0.7, repairs=0.7, trees=0.3)
def restore_backup(world: World) -> None:
    restore_from(world, world.pick(backup for backup in world.backups if not backup.home.computer.is_shut_out))


def restore_from(world: World, backup: Backup) -> Home:
    """A restored home is the same device as the old one, so the old computer breaks first."""
    old = backup.home
    if old in world.homes():
        world.destroy(old.computer)
    world.require_room_for_computer()
    # Other backups from that computer may have the same devices.
    world.backups = [other for other in world.backups if other.home.computer is not old.computer]

    folders = old.computer.folders
    good_codes = (0, PARTLY_DONE) if folders.is_backup_damaged or folders.is_backup_partial else (0,)
    with world.new_computer(old.user) as home:
        if world.run(home, "restore-backup", backup.folder).code not in good_codes:
            world.complain("a backup cannot be restored", backup.folder.name)
            raise NotPossible

    if old.is_first:
        home.computer.knows_gone.add(old.computer.name)
        home.computer.folders = folders
    world.find_homes_and_albums(home.computer)
    world.find_vaults(home)
    for restored in home.computer.homes:
        restored.may_free = old.may_free or any(other.may_free for other in old.computer.homes)
        restored.entries = set(backup.entries.get(restored.user, ()))
        check_albums(world, restored, "restore-backup")

    if set(backup.phones) & set(world.phones) and not world.ask(home, "connections").get("connections"):
        world.complain("after a restore nothing says that a phone has to be connected again", home.computer.name)
    for link in backup.links:
        if link in world.links:
            link.home = home
            check_link_works_again(world, link)
    return home


@draws("restore-backup", backups=1.5, repairs=0.7, account=0.3)
def merge_backup(world: World) -> None:
    backup, home = world.pick((backup, home) for backup in world.backups for home in world.homes(backup.home.user) if home.is_first)
    merge_into(world, home, backup)


def merge_into(world: World, home: Home, backup: Backup) -> None:
    """The home stays the device that it is, and must then list what the backup lists, even if the backup's computer is revoked."""
    reply = world.run(home, "restore-backup", backup.folder)
    world.find_homes_and_albums(home.computer)
    if reply.code not in (0, PARTLY_DONE):
        world.complain("a backup cannot be merged", backup.folder.name)
    if reply.code != 0:
        raise NotPossible

    entries = backup.entries.get(home.user, set())
    due = {(album, photo) for album, photo in entries if album in home.albums and not album.has_lost_members}
    due = {(album, photo) for album, photo in due if not photo.removed_by and not photo.all_purges()}
    # What another revoked computer has added may be on hold.
    due = {(album, photo) for album, photo in due if photo.added_in is backup.home or not photo.added_in.computer.is_shut_out}
    world.require_none({photo for _, photo in due - read_albums(world, home)}, "a merge ends with 0, but an album lacks photos of the backup")

    if not home.may_free:
        in_backup = {photo for _, photo in due} & world.photos_below(backup.folder)
        lacking = {photo for photo in in_backup - world.stored_in(home) if not has_undetected_damage(home, photo)}
        world.require_none(lacking, "a merge ends with 0, but has not brought all originals")
