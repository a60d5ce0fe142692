"""When an album may stop listing a photo. Bytes that no album names are of little use to a person."""

from .things import Album, Entry, Home, Photo
from .world import World


def may_be_unlisted(world: World, album: Album, photo: Photo) -> bool:
    if photo.removed_by or photo.all_purges() or album.has_lost_members:
        return True

    # What a revoked computer or a removed user has written may be put on hold.
    shut_out = [home for computer in world.gone if computer.is_shut_out for home in computer.homes]
    return any(album in home.albums for home in shut_out)


def due_entries(world: World, home: Home) -> set[Entry]:
    """What a home has listed once, it must go on listing."""
    return {(album, photo) for album, photo in home.entries if not may_be_unlisted(world, album, photo)}


def read_albums(world: World, home: Home) -> set[Entry]:
    """Asks a home what all its albums list now."""
    albums = {album.name: album for album in world.albums}
    entries: set[Entry] = set()
    for image in world.ask(home, "get-images", "--all-albums").get("images", []):
        for photo in world.named([image]):
            for album in (albums[each["name"]] for each in image["albums"] if each["name"] in albums):
                world.note_entry(home, album, photo)
                entries.add((album, photo))
    return entries


def check_albums(world: World, home: Home, occasion: str) -> set[Entry]:
    """Returns what the home lists."""
    entries = read_albums(world, home)
    lacking = due_entries(world, home) - entries
    world.require_none({photo for _, photo in lacking}, f"an album no longer lists its photos (seen after {occasion})")
    home.entries -= lacking
    return entries
