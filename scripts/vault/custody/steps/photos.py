"""Adding, copying, removing and purging photos."""

from pathlib import Path

from ..drawing import draws
from ..processes import try_for
from ..things import Album, Home, Photo
from ..world import PHOTO_BYTES, World

ALBUMS_EACH_MAX = 2


def create_album_in(world: World, home: Home) -> None:
    album = Album(f"{home.user}-{world.next_number()}", home.user, readers={home.user})
    world.do(home, "create-album", album.name)
    world.albums.append(album)
    home.albums.append(album)
    home.vaults += [(album, name) for name in sorted({name for _, name in home.vaults}) if name.endswith("-all")]


@draws("create-album", folders=1, trash=2, members=1, vaults=0.5, household=0.3)
def create_album(world: World) -> None:
    create_album_in(world, world.pick(home for home in world.homes() if len(home.albums) < ALBUMS_EACH_MAX))


def add_photos(world: World, home: Home, album: Album, count: int, picture: Path | None = None, size: int = PHOTO_BYTES) -> None:
    photos = {photo.name: photo for photo in (world.new_photo(home, album, picture, size) for _ in range(count))}

    # The home that has removed somebody knows of it. The other members can learn what the central server has heard.
    for photo in photos.values():
        photo.audience -= {user for other, user in home.has_removed if other is album}
        if home.user not in album.removed_users:
            photo.audience -= album.announced_removals
            photo.barred_homes = [other for computer in world.stolen for other in computer.homes if other.is_revoked]

    for image in world.run(home, "add-image", *photos, "--album", album.name).reply.get("added", []):
        world.acknowledge_added(photos[image["name"]])


@draws("add-image", may_be_disturbed=True, household=4, members=4, trash=5, backups=2, vaults=3, account=3, repairs=3, trees=2, folders=1)
def add(world: World) -> None:
    add_photos(world, *world.any_album(), world.chance.randint(1, 2))


@draws("filter", may_be_disturbed=True, trash=0.7)
def make_version(world: World) -> None:
    home, album, photo = world.any_photo()
    world.do(home, "filter", photo.name, "sepia", "--album", album.name)


@draws("stage keep", phones=0.7)
def keep_from_stage(world: World) -> None:
    home, album, photo = world.any_photo()
    world.switch_on(home.computer)
    for words in ["open", photo.name], ["ask"], ["propose", "invert"], ["vote", "1"]:
        world.do(home, "stage", *words, "--album", album.name)

    try_for(10, lambda: world.run(home, "stage", "keep", "--album", album.name).code == 0)
    world.do(home, "stage", "close", "--album", album.name)


@draws("copy-image", "move-image", trees=0.7, trash=3, members=1, household=0.5)
def copy_or_move(world: World) -> None:
    home, album, photo = world.any_photo()
    target = world.pick(other for other in home.albums if other not in photo.albums)
    command = world.pick(["copy-image", "move-image"])

    photo.choose(target)
    world.run(home, command, photo.name, "--to", target.name, "--album", album.name)
    if photo in world.listed(home, target) and command == "move-image":
        photo.removed_by.add(home.user)


@draws("remove-image", may_be_disturbed=True, trash=3, phones=1, vaults=0.5, trees=1.2, repairs=0.3)
def remove(world: World) -> None:
    home, album, photo = world.any_photo()
    photo.removed_by.add(home.user)
    world.do(home, "remove-image", photo.name, "--album", album.name)


@draws(trash=2, members=1.5, household=0.5, vaults=0.5, phones=0.3, links=0.3)
def work_in_one_album(world: World) -> None:
    """Types commands that leave an album out, in another one that has the same file."""
    home, album, photo = world.any_photo()
    world.switch_off(home.computer)
    if len(home.albums) == 1:
        create_album_in(world, home)

    other = world.pick(other for other in home.albums if other is not album)
    photo.choose(other)
    world.run(home, "copy-image", photo.name, "--to", other.name, "--album", album.name)
    world.listed(home, other)

    add_photos(world, home, other, 1)
    world.do(home, "rate-image", photo.name, "4", "--album", other.name)
    photo.removed_by.add(home.user)
    world.do(home, "remove-image", photo.name, "--album", other.name)


def in_trash(world: World, home: Home, album: Album) -> set[Photo]:
    return world.named(world.ask(home, "trash", "--album", album.name).get("images", []))


def run_removing(world: World, home: Home, album: Album, *words: str) -> None:
    """Gives a command that chooses by itself which photos go to the trash."""
    before = in_trash(world, home, album)
    world.run(home, *words, "--album", album.name)
    for photo in in_trash(world, home, album) - before:
        photo.removed_by.add(home.user)


@draws("undo", trash=1, phones=0.5)
def undo(world: World) -> None:
    home, album = world.any_album()
    members_before = world.ask(home, "members", "--album", album.name).get("members", [])
    # It may take a removal back.
    world.share(album, *album.readers)
    run_removing(world, home, album, "undo")

    members = world.ask(home, "members", "--album", album.name).get("members", [])
    if [member["role"] for member in members] != [member["role"] for member in members_before]:
        album.has_lost_members = True


@draws("keep-best", trash=0.7)
def keep_best(world: World) -> None:
    home, album = world.any_album()
    add_photos(world, home, album, 2, world.pick(world.pictures))
    run_removing(world, home, album, "keep-best", "--all", "--yes")


@draws("restore", may_be_disturbed=True, trash=1.5)
def restore(world: World) -> None:
    photo = world.pick(photo for photo in world.photos.values() if photo.removed_by)
    home, album = world.pick((home, album) for home, album in world.memberships() if album in photo.albums)
    world.do(home, "restore", photo.name, "--album", album.name)


@draws("purge", may_be_disturbed=True, trash=3, members=1, household=0.5, phones=1, vaults=0.5, trees=1.5, repairs=0.3)
def purge(world: World) -> None:
    purge_photo(world, *world.any_photo())


def purge_photo(world: World, home: Home, album: Album, photo: Photo) -> None:
    photo.purges.add((home.user, album))
    reply = world.run(home, "purge", photo.name, "--yes", "--album", album.name).reply
    if reply.get("error", {}).get("code") in ("not_found", "denied"):
        photo.purges.clear()


@draws("empty-trash", trash=2, phones=0.5)
def empty_trash(world: World) -> None:
    home, album = world.any_album()
    reply = world.run(home, "empty-trash", "--yes", "--album", album.name).reply
    for photo in world.named(reply.get("purged", [])):
        photo.purges.add((home.user, album))


@draws("trash", trash=0.7)
def let_trash_expire(world: World) -> None:
    home, album = world.any_own_album()
    album.has_expiring_trash = True
    world.do(home, "trash", "--expire", "30d", "--album", album.name)


@draws("config set", "config unset", trash=1.5)
def change_purge_delay(world: World) -> None:
    home = world.pick(world.first_homes())
    world.do(home, "config", *world.pick([["set", "purge_delay", "0s"], ["set", "purge_delay", "1d"], ["unset", "purge_delay"]]))
    world.switch_off(home.computer)
    world.switch_on(home.computer)


@draws("purges", trash=0.7)
def purge_and_call_back(world: World) -> None:
    home, album, photo = world.any_photo()
    world.do(home, "config", "unset", "purge_delay")
    world.switch_off(home.computer)
    world.switch_on(home.computer)

    purge_photo(world, home, album, photo)
    chosen = world.pick(world.ask(home, "purges", "--album", album.name).get("purges", []))
    world.do(home, "purges", "--call-back", chosen["id"][:8], "--album", album.name)
