"""Gets photos back as a person would: from the computers that are left, and from vaults by the recovery words."""

from contextlib import suppress
from pathlib import Path

from .processes import PASSWORD
from .things import Album, Computer, Home, NotPossible, Photo, Storage
from .world import World


def can_be_asked_for(photo: Photo) -> bool:
    """Of other photos the model checks only that their bytes exist."""
    return not photo.all_purges() and not any(album.has_lost_members for album in photo.albums)


def repair_storages(world: World) -> None:
    for storage in world.storages:
        if not storage.is_plugged:
            storage.set_plugged(True)
    for storage, inner, content in world.garbled:
        if (storage.folder / inner).exists():
            (storage.folder / inner).write_bytes(content)
    world.garbled.clear()
    world.tell("all sticks are plugged in, and garbled log files are put back")


def accept_held(world: World, home: Home, album: Album) -> None:
    held = world.ask(home, "held", "--all", "--album", album.name).get("held", [])
    for user in sorted({entry["user"] for entry in held}):
        world.run(home, "held", "accept", user, "--album", album.name)


def recover_from(world: World, home: Home, storage: Storage, folder: Path) -> None:
    ops = world.ledger.ops_in(folder)
    inner = str(folder.relative_to(storage.folder)).removeprefix(".")
    words = ["--words-file", f"{home.user}.words"]
    if world.run(home, "recover", home.user, "--vault", *storage.words(inner), *words, *PASSWORD).code != 0:
        return

    due = {photo for photo in world.photos.values() if photo.name in ops and can_be_asked_for(photo)}
    due = {photo for photo in due if all(album.owner == home.user for album in photo.albums)}
    # Photos in the trash or on hold need a further command.
    due = {photo for photo in due if not photo.removed_by and not photo.added_in.computer.is_shut_out}
    world.require_none(due - world.on_computer(home.computer), "recover ends with 0, but has not brought all photos")


def export(world: World, computer: Computer, wanted: set[Photo]) -> set[Photo]:
    """Returns those of the photos that came out byte for byte."""
    target = world.folder / f"export-{world.next_number()}"
    for home in computer.homes:
        for album in home.albums:
            lacking = {photo for photo in wanted - world.photos_below(target) if album in photo.albums}
            if not lacking:
                continue

            if any(other.is_shut_out for other in world.gone):
                accept_held(world, home, album)
            for name in sorted(photo.name for photo in lacking if photo.removed_by):
                world.run(home, "restore", name, "--album", album.name)
            if lacking - world.stored_in(home):
                world.run(home, "sync", "--timeout", "20s", "--album", album.name)
            world.run(home, "export", target / f"{home.user}-{album.name}", "--album", album.name)
    return wanted & world.photos_below(target)


def set_unlisted_aside(world: World, computer: Computer) -> set[Photo]:
    """A home may have been restored from a backup that was called incomplete. Its user runs `fsck`, but only if `status` says so."""
    found: set[Photo] = set()
    for home in computer.homes:
        if world.ask(home, "status").get("unlisted_files"):
            world.run(home, "fsck")
            found |= world.photos_below(home.path / "set-aside")
    return found


def get_back_from_computers(world: World, wanted: set[Photo]) -> set[Photo]:
    stored: set[Photo] = set()
    got: set[Photo] = set()
    for computer in world.computers:
        here = wanted & {photo for home in computer.homes for photo in world.stored_in(home)}
        stored |= here
        got |= export(world, computer, here - got)
        if here - got:
            world.find_homes_and_albums(computer)
            got |= export(world, computer, here - got)
        if here - got:
            got |= here & set_unlisted_aside(world, computer)

    # Only its author or a curator can restore a photo, and they may have no computer left.
    stuck = {photo for photo in stored - got if not (photo.removed_by and photo.destroyed_in)}
    world.require_none(stuck, "a computer has photos that cannot be exported")
    world.worked["photos back from computers"] += len(got)
    return got


def bring_late_photos(world: World, home: Home) -> None:
    """A photo may have reached only the old album's vault. The heir fetches it from there, but only if `status` says so."""
    for note in world.ask(home, "status").get("successions", []):
        world.tell(f"    {note['text']}; {note['fix']}")
        if note["kind"] == "stayed-behind" and "continue" in note["fix"]:
            world.run(home, "continue-album", "--album", note["album_id"])


def recover_everything(world: World, home: Home, wanted: set[Photo]) -> set[Photo]:
    got: set[Photo] = set()
    # One vault may say that another was removed, so a person who still lacks photos names each place once more.
    for _ in range(2):
        for storage in world.storages:
            if storage.vault_folders():
                recover_from(world, home, storage, storage.folder)
        world.find_homes_and_albums(home.computer)
        got |= export(world, home.computer, wanted - got)
        if got == wanted:
            break
        bring_late_photos(world, home)
    return got


def get_back_from_vaults(world: World, wanted: set[Photo], is_alone: bool) -> None:
    """Each person who has recovery words and lacks a photo sets up a new computer."""
    lacking = set(wanted)
    for user in sorted(set(world.rescuer_of.values())):
        theirs = {photo for photo in lacking if any(world.rescuer_of.get(album.owner) == user for album in photo.albums)}
        if not theirs:
            continue

        with suppress(NotPossible), world.new_computer(user) as home:
            home.computer.is_alone = is_alone
            lacking -= recover_everything(world, home, theirs)
            if not home.albums:
                raise NotPossible
            if not is_alone:
                world.find_vaults(home)

    of_household = {photo for photo in lacking if photo.albums[0].owner not in world.rescuer_of.values()}
    world.require_none(of_household, "the owner's words do not bring the household's photos back from a vault")
    world.require_none(lacking - of_household, "a vault has photos that cannot be got back")
    world.worked["photos back from vaults"] += len(wanted - lacking)
