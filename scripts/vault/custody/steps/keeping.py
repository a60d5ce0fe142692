"""What a computer keeps, and what it says about that."""

from pathlib import Path

from ..drawing import draws
from ..processes import SYNC
from ..rules import believable_places, check_status
from ..things import Album, Home, files_below
from ..world import SMALL_LIMIT, World
from .photos import add_photos, purge_photo


@draws("sync", may_be_disturbed=True, household=1, members=2, trash=1, vaults=2, links=1, account=1)
def sync(world: World) -> None:
    home, album = world.any_album()
    is_quiet = not any(computer.node for computer in world.computers)
    # While nodes run, photos may arrive after the reply.
    listed = set() if is_quiet else world.listed(home, album)
    if "can switch off" not in world.run_for_text(home, *SYNC, "--album", album.name).text:
        return

    world.places()
    if is_quiet:
        storages = {storage.name for storage in world.storages}
        lacking = {photo for photo in world.listed(home, album) - world.in_vaults() if not photo.destroyed_in & storages}
    else:
        lacking = {photo for photo in listed if not believable_places(world, home.computer, photo) and not photo.destroyed_in}
        lacking = {photo for photo in lacking if not photo.removed_by}
    world.require_none((photo for photo in lacking if not photo.all_purges()), 'sync says "you can switch off" too early')


def free_album(world: World, home: Home, album: Album) -> None:
    home.may_free = True
    consent = ["--yes"] if world.happens(0.7) else []
    names = world.run(home, "free-space", "--album", album.name, *consent).reply.get("freed", [])

    world.places()
    freed = [photo for photo in world.photos.values() if photo.name in names]
    unproved = [photo for photo in freed if not believable_places(world, home.computer, photo)]
    world.require_none(unproved, "free-space has freed photos that no other place has")


@draws("free-space", may_be_disturbed=True, household=5, members=1.5, account=1, phones=0.5, trees=0.3, repairs=0.3)
def free_space(world: World) -> None:
    free_album(world, *world.any_album())


@draws("free-space", "purge", trash=2, members=1, vaults=0.5)
def purge_what_its_author_has_freed(world: World) -> None:
    author, album = world.pick((home, album) for home, album in world.memberships() if home.user != album.owner)
    owner = world.pick(home for home, other in world.memberships() if other is album and home.user == album.owner)
    for home in author, owner:
        world.switch_on(home.computer)

    add_photos(world, author, album, 1)
    world.run(author, *SYNC, "--album", album.name)
    for home in world.pick([[author], [author, owner]]):
        free_album(world, home, album)

    photo = world.pick(photo for photo in world.listed(owner, album) if photo.added_in is author)
    if world.pick([True, False]):
        purge_photo(world, owner, album, photo)
    else:
        album.has_expiring_trash = True
        photo.removed_by.add(owner.user)
        world.do(owner, "trash", "--expire", "30d", "--album", album.name)
        world.do(owner, "remove-image", photo.name, "--album", album.name)


@draws("storage", "storage limit", "storage keep", "storage copies", household=1.5, members=1.5, vaults=1.5)
def choose_what_to_keep(world: World) -> None:
    home, album = world.any_album()
    home.may_free = True
    choice = world.pick(["limit none", "keep previews", "keep all", "copies 2", "copies 1"])
    world.do(home, "storage", *choice.split(), "--album", album.name)


@draws("storage limit", household=0.3, members=0.3, vaults=0.2)
def outgrow_limit(world: World) -> None:
    home, album = world.any_album()
    home.may_free = True
    add_photos(world, home, album, 2, size=world.large_size())
    world.do(home, "storage", "limit", SMALL_LIMIT)


@draws("pin", "unpin", members=1, vaults=1)
def pin_or_unpin(world: World) -> None:
    home, album, photo = world.any_photo()
    world.do(home, world.pick(["pin", "unpin"]), photo.name, "--album", album.name)


@draws("export", may_be_disturbed=True, vaults=1, members=0.5)
def export_album(world: World) -> None:
    """An export fetches freed originals, and frees them again."""
    home, album = world.any_album()
    world.do(home, "export", f"export-{world.next_number()}", "--album", album.name)


@draws("delete-set-aside", household=0.5, members=1, trash=1.5, repairs=0.3)
def delete_set_aside(world: World) -> None:
    home = world.pick(home for home in world.homes() if files_below(home.path / "set-aside"))
    folder = world.pick(world.ask(home, "storage").get("set_aside", []))
    shown = {photo for path, photo in world.copies_below(Path(folder["path"])) if path.name in folder["files"]}

    deleted = world.run(home, "delete-set-aside", folder["name"], "--yes").reply.get("deleted", [])
    chosen = shown | {photo for photo in world.photos.values() if photo.name in deleted}
    for photo in chosen:
        photo.destroyed_in.add(home.computer.name)
    world.expected -= chosen - world.existing()


@draws(household=2, members=3, vaults=1.5, account=1.5, backups=0.5, phones=0.5)
def read_status(world: World) -> None:
    check_status(world, world.pick(world.computers))
