"""A home's database is damaged. Its user goes on for a while, and then runs `fsck`."""

import shutil
from collections.abc import Callable
from contextlib import suppress

from ..drawing import draws
from ..listings import check_albums, due_entries
from ..things import Home, NotPossible, Photo
from ..world import World
from .backups import back_up_computer
from .photos import add_photos
from .trees import export_tree_of

PAGE_BYTES = 4096


def damage_file(world: World, home: Home) -> None:
    database = home.path / "calotype.db"
    content = bytearray(database.read_bytes())

    # Most of a small database is empty, so the damage usually goes where a photo is named.
    positions = [content.find(photo.name.encode()) for photo in world.photos.values()]
    positions = [position for position in positions if position >= 0]
    position = world.pick(positions) if positions and world.happens(0.6) else int(world.chance.random() * len(content))
    page = position - position % PAGE_BYTES

    way = world.pick(["flipped", "flipped", "zeroed", "zeroed", "zeroed", "cut", "emptied", "deleted"])
    world.tell(f"{database} is {way}" + ("" if way in ("emptied", "deleted") else f" at byte {position}"))
    if way == "deleted":
        database.unlink()
        return

    if way == "flipped":
        content[position] ^= 1
    elif way == "zeroed":
        content[page : page + PAGE_BYTES] = bytes(PAGE_BYTES)
    else:
        del content[page if way == "cut" else 0 :]
    database.write_bytes(content)


def forget_links_and_phones(world: World, home: Home) -> None:
    """The keys of links and phones have no second copy in the home."""
    world.links = [link for link in world.links if link.home is not home]
    world.phones = [phone for phone in world.phones if phone.home is not home]


def go_on_unaware(world: World, home: Home) -> None:
    """Any of these commands may refuse to work. None may make things worse."""
    actions: list[Callable[[], object]] = [
        lambda: world.ask(home, "status"),
        lambda: add_photos(world, home, world.pick(home.albums), 1),
        lambda: back_up_computer(world, home.computer),
        lambda: export_tree_of(world, home.computer),
    ]
    for action in world.chance.sample(actions, world.pick([0, 0, 1, 2])):
        with suppress(NotPossible):
            action()


def ordinary_files(world: World, home: Home) -> set[Photo]:
    """The photos that a person can find on the computer without an album."""
    return {photo for path, photo in world.copies_below(home.computer.disk.folder) if "blobs" not in path.parts}


@draws("fsck", repairs=4, backups=1, household=0.5, trees=0.5, folders=0.4, members=0.3, trash=0.3, vaults=0.3)
def damage_database(world: World) -> None:
    home = world.pick(home for home in world.homes() if home.albums)
    world.switch_off(home.computer)
    # This command ends in an orderly way, so the home's checkpoints then have all that its database has.
    check_albums(world, home, "ordinary use")
    listed_before = {photo for _, photo in due_entries(world, home)}

    damage_file(world, home)
    forget_links_and_phones(world, home)
    world.worked["damaged databases"] += 1
    if world.happens(0.3):
        world.tell("the checkpoints are lost too")
        shutil.rmtree(home.path / "checkpoints")
        home.entries.clear()
        home.has_removed.clear()

    go_on_unaware(world, home)
    world.run(home.computer.homes[0], "fsck")

    entries = check_albums(world, home, "fsck")
    unlisted = listed_before - {photo for _, photo in entries}
    hidden = (unlisted & world.stored_in(home)) - ordinary_files(world, home)
    world.require_none(hidden, "after fsck, originals lie under their hashes, and no album lists them")

    if unlisted or not entries:
        world.find_homes_and_albums(home.computer)
