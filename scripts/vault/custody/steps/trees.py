"""The exported tree of all albums, and the edits that make it move its files."""

from ..drawing import draws
from ..listings import due_entries
from ..processes import try_for
from ..things import Computer
from ..world import World
from .backups import called_lost


@draws("export", may_be_disturbed=True, trees=6, folders=2, repairs=1, trash=0.7, household=0.5, backups=0.5, members=0.3)
def export_tree(world: World) -> None:
    export_tree_of(world, world.pick(world.computers))


def export_tree_of(world: World, computer: Computer) -> None:
    first = computer.homes[0]
    tree = computer.folders.tree
    due = {home: {photo for _, photo in due_entries(world, home)} & world.stored_in(home) for home in computer.homes}
    lost = called_lost(world, first, world.photos_below(tree) - world.on_computer(computer))

    reply = world.do(first, "export", tree, "--all-albums")
    world.worked["exported trees"] += 1

    # An export does not read again what it has written, so it cannot know of damage there.
    written = world.photos_below(tree) | computer.folders.damaged_in_tree
    world.require_none(due.pop(first) - written, "export --all-albums ends with 0, but the tree lacks photos")
    for home, photos in due.items():
        if home.user not in str(reply):
            world.require_none(photos - written, "export --all-albums leaves out a person of the household, and does not say so")

    if not world.is_disk_full:
        world.require_none(lost - world.on_computer(computer), "a tree has a lost photo, and does not give it back")


@draws("config set", trees=1, folders=0.3, trash=0.2)
def set_export_folder(world: World) -> None:
    """From now on the running node changes the tree after each step."""
    home = world.pick(world.first_homes())
    tree = home.computer.folders.tree
    world.do(home, "config", "set", "export_folder", tree)

    world.switch_off(home.computer)
    world.switch_on(home.computer)
    try_for(3, lambda: world.photos_below(tree))


@draws(may_be_disturbed=True, trees=3, repairs=0.3, folders=0.3)
def change_date(world: World) -> None:
    home, album, photo = world.any_photo()
    world.do(home, "set-date", photo.name, "--to", f"{world.chance.randint(1950, 2020)}-08-17", "--album", album.name)
