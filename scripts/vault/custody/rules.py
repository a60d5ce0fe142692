"""When a photo may be gone, and when it may be called safe. No rule depends on how fast the nodes work."""

from typing import Any

from .things import Album, Computer, Home, Photo
from .world import World

SILENT_DAYS_MAX = 180


def is_given_up(photo: Photo) -> bool:
    """Whether its author has removed or purged it. A trash that expires is nobody's word."""
    return photo.added_in.user in {user for user, _ in photo.purges} | photo.removed_by


def must_stay_with_its_author(world: World, photo: Photo) -> bool:
    """Whatever others do, a photo stays on the computer where it was added, until its author decides otherwise."""
    home = photo.added_in
    if home not in world.homes() or home.may_free or home.computer.name in photo.destroyed_in:
        return False

    return not is_given_up(photo)


def may_be_gone(photo: Photo) -> bool:
    purged_in = {album for _, album in photo.all_purges()}
    if not purged_in:
        return False

    # Somebody else's purge leaves one copy, also of a freed photo. Only a mishap or a person's choice can take that one.
    if not is_given_up(photo) and not photo.destroyed_in:
        return False

    # A purge in one album spares the photo in another, unless that album has lost its own copy.
    others = [album for album in photo.albums if album not in purged_in and not album.has_lost_members]
    return not others or bool(photo.destroyed_in)


def find_losses(world: World) -> tuple[set[Photo], set[Photo]]:
    """Returns the photos that are wrongly gone: from everywhere, and from their author's computer."""
    places = world.places()
    existing = set().union(*places.values())
    lost = {photo for photo in world.expected - existing if not may_be_gone(photo)}

    protected = [photo for photo in world.expected if photo.all_purges() and must_stay_with_its_author(world, photo)]
    waiting = {photo for photo in protected if photo.is_on_web_space()}
    taken = {photo for photo in protected if photo not in places[photo.added_in.computer.name]}
    return lost, taken - waiting


def check_nothing_is_lost(world: World, step_name: str) -> None:
    if not any(find_losses(world)):
        return

    # A file may have been moved while the disks were read, so only a look at resting disks counts.
    with world.all_off():
        lost, taken = find_losses(world)

    unreceived = {photo for photo in lost if photo.pieces and not photo.last_seen}
    world.require_none(unreceived, f"a visitor's stored file was deleted before it arrived (seen after {step_name})")
    world.require_none(lost - unreceived, f"the last copy was deleted (seen after {step_name})")
    world.require_none(taken, "somebody else's purge has deleted a photo on its author's computer")
    world.expected -= lost | taken


def check_archives_keep_last_copies(world: World, step_name: str) -> None:
    """No command asks a person to give up what is in a backup or a tree. Even `purge` says that those keep their files."""
    in_archives = world.in_archives()
    world.archived |= in_archives
    if not world.archived:
        return

    existing = world.existing()
    if world.archived - in_archives - existing:
        with world.all_off():
            lost = world.archived - world.in_archives() - world.existing()

        purged = {photo for photo in lost if photo.all_purges()}
        world.require_none(purged, f"a purged photo has left a backup or a tree, and is nowhere (seen after {step_name})")
        world.require_none(lost - purged, f"the last copy was deleted in a backup or a tree (seen after {step_name})")
        world.archived -= lost

    # A lost photo that an archive has given back is under the first rule again.
    world.expected |= world.archived & existing
    # An archive may drop a mere copy. That of a purged photo is none, since the other places are about to delete theirs.
    world.archived = {photo for photo in world.archived if photo in in_archives or photo.all_purges()}


def believable_places(world: World, computer: Computer, photo: Photo) -> set[str]:
    """The other places where a computer may believe a photo to be. It cannot know of a fire elsewhere, only of a long silence."""
    recent = {name for name, day in photo.last_seen.items() if world.day - day <= SILENT_DAYS_MAX}
    return recent - computer.knows_gone - {computer.name}


def knows_of_removal(world: World, home: Home, album: Album) -> bool:
    if home.user not in album.removed_users:
        return False
    error = world.run(home, "say", "hello", "--album", album.name).reply.get("error", {})
    return "removed" in error.get("message", "")


def why_unsafe(world: World, home: Home, photo: Photo, is_member: bool) -> str | None:
    computer = home.computer
    places = believable_places(world, computer, photo)
    if not places:
        had_other_places = set(photo.last_seen) - computer.knows_gone - {computer.name}
        return "whose other places have long been silent" if had_other_places else "that are in no other place"

    strangers = {other.name for other in world.computers + world.gone if other.homes[0].user != home.user}
    if not is_member and places <= strangers:
        return "that are only with the members of an album that the user was removed from"
    return None


def shown_in(world: World, home: Home) -> dict[Photo, bool]:
    """The photos that a home shows. The value says whether it still takes itself for a member of one of their albums."""
    shown: dict[Photo, bool] = {}
    for album in home.albums:
        is_member = not knows_of_removal(world, home, album)
        for photo in world.listed(home, album):
            shown[photo] = shown.get(photo, False) or is_member
    return shown


def check_safety(world: World, home: Home, shown: dict[Photo, bool], safety: dict[str, Any]) -> set[Photo]:
    """`status` must warn of at least as many photos as have no other place. Returns the rest, unless it calls none safe."""
    world.tell(f"    for {home.user}: {safety['safe']} of {safety['photos']} are safe")
    warned_count = safety["photos"] - safety["safe"]

    reasons = {photo: why_unsafe(world, home, photo, is_member) for photo, is_member in shown.items()}

    # For `status`, a backup or a tree is a second copy. It cannot know of damage there.
    in_archives = world.in_archives().union(*(folders.damaged_in_tree | folders.damaged_in_backup for folders in world.folders))
    unsafe = {photo for photo, reason in reasons.items() if reason} - in_archives
    if len(unsafe) > warned_count:
        # A removal may have arrived between the listing and `status`.
        unsafe &= set(shown_in(world, home))
    if len(unsafe) > warned_count:
        whose = "photos" if home.is_first else "the household's photos"
        kinds = sorted({str(reasons[photo]) for photo in unsafe})
        world.require_none(unsafe, f"status does not warn of {whose} {', or '.join(kinds)}")

    return {photo for photo, reason in reasons.items() if not reason} if safety["safe"] else set()


def check_status(world: World, computer: Computer) -> set[Photo]:
    """Asks the first home, which speaks for all homes of its computer. Returns the photos that must survive a fire."""
    shown = {home: shown_in(world, home) for home in computer.homes}
    status = world.ask(computer.homes[0], "status")
    world.places()

    # A home that cannot be asked is named as a problem, and none of its photos is called safe.
    of_people = {person["name"]: person.get("safety") for person in status.get("household", [])}
    for person in status.get("household", []):
        if "safety" not in person:
            world.tell(f"    for {person['name']}: {person['error']}")

    called_safe: set[Photo] = set()
    for home in computer.homes:
        # If a person is not mentioned, the reader takes the main line to be about them too.
        if safety := of_people.get(home.user, status.get("safety")):
            called_safe |= check_safety(world, home, shown[home], safety)
    return called_safe
