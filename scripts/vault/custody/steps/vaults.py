"""Adding, trusting, checking and ending vaults."""

from pathlib import Path
from typing import Any

from ..drawing import draws
from ..processes import PASSWORD
from ..things import Album, Home, Photo
from ..world import World
from .keeping import free_album


def any_vault(world: World) -> tuple[Home, Album, str]:
    return world.pick((home, album, name) for home in world.homes() for album, name in home.vaults if album in home.albums)


def photos_in(world: World, vault: dict[str, Any]) -> set[Photo]:
    """What a vault from the reply of `vaults` really has. One that is unplugged has nothing."""
    address = vault["place"]
    if not address.startswith("s3://"):
        return world.in_vaults_below(Path(address))
    inner = address.partition("?")[0].split("/", 3)[3]
    return world.in_vaults_below(world.bucket.data / inner)


def add_vault_in(world: World, home: Home, album: Album) -> None:
    # A home's first vault is mostly in the same storage, so that computers meet there.
    storage = world.usual_storage
    if not storage.is_plugged or world.happens(0.5 if home.vaults else 0.2):
        storage = world.pick(other for other in world.storages if other.is_plugged)

    flags: list[str] = []
    if home.vaults and world.happens(0.2):
        flags.append("--previews-only")
    elif world.happens(0.3):
        flags.append("--with-originals")
    if world.happens(0.3):
        flags += PASSWORD

    has_household = len(home.computer.homes) > 1
    if world.happens(0.8 if has_household else world.all_albums_chance):
        name = f"{storage.name}-all"
        world.do(home, "add-vault", *storage.words("all"), "--all-albums", "--name", name, *flags)
        covered = [(other, its_album) for other in home.computer.homes for its_album in other.albums]
    else:
        name = storage.name
        world.do(home, "add-vault", *storage.words(album.name), "--album", album.name, "--name", name, "--share", *flags)
        covered = [(home, album)]

    for other, its_album in covered:
        if (its_album, name) not in other.vaults:
            other.vaults.append((its_album, name))


@draws("add-vault", may_be_disturbed=True, vaults=4, household=1.5, account=1, phones=0.5, trash=0.3, repairs=0.3, trees=0.2)
def add_vault(world: World) -> None:
    home = world.pick(world.first_homes())
    add_vault_in(world, home, world.pick(home.albums))


@draws("storage trust", vaults=4, household=0.5, account=0.5)
def trust_and_free(world: World) -> None:
    home, album, name = any_vault(world)
    world.run(home, "storage", "trust", name, "--album", album.name)
    free_album(world, home, album)


@draws("storage distrust", vaults=0.7)
def distrust(world: World) -> None:
    home, album, name = any_vault(world)
    world.do(home, "storage", "distrust", name, "--album", album.name)


@draws("vaults", may_be_disturbed=True, vaults=3)
def check_vaults(world: World) -> None:
    home, album, _ = any_vault(world)
    listed = {photo for photo in world.listed(home, album) if not photo.all_purges()}
    stored = world.stored_in(home)
    reply = world.do(home, "vaults", "--check", "--album", album.name)

    in_use = [vault for vault in reply["vaults"] if vault["state"] not in ("unused", "waiting") and not vault["previews_only"]]
    contents = [photos_in(world, vault) for vault in in_use]
    for content in contents:
        lacking = listed - content
        world.require_none(lacking & stored, "vaults --check ends with 0, but a vault lacks photos that are here")

        # Another computer may have them and send them, for all that this one knows, unless there never was another.
        if len(world.rescuer_of) == 1 and len(world.computers + world.gone) == 1:
            world.require_none(lacking - world.existing(), "vaults --check ends with 0, but photos are lost")
            world.require_none(lacking & set().union(*contents), "vaults --check ends with 0, but a vault lacks photos that another has")


@draws("vaults", may_be_disturbed=True, vaults=1)
def tidy(world: World) -> None:
    home, album, _ = any_vault(world)
    world.run(home, "vaults", "--tidy", "--album", album.name)

    # Leftovers go only at a second call, 30 days after the first.
    if world.happens(0.5) and not any(computer.node for computer in world.computers):
        world.places()
        world.tell("31 days pass")
        world.advance_clock(31)
        world.run(home, "vaults", "--tidy", "--album", album.name)


@draws("remove-vault", may_be_disturbed=True, vaults=2)
def remove_vault(world: World) -> None:
    home, album, name = any_vault(world)
    flags = ["--delete", "--yes"] if world.happens(0.7) else []
    world.do(home, "remove-vault", name, *flags, "--album", album.name)
    home.vaults.remove((album, name))

    storage_name = name.removesuffix("-all")
    has_other_vault_there = any(other.startswith(storage_name) for _, other in home.vaults)
    if flags or has_other_vault_there:
        return

    places = world.places()
    only_there = places.pop(storage_name, set()).difference(*places.values()) & world.listed(home, album)
    # The computer cannot know that a copy elsewhere has gone.
    known = [photo for photo in only_there if not photo.destroyed_in and set(photo.last_seen) <= {storage_name, home.computer.name}]
    world.require_none(known, "remove-vault has ended the only place of photos without asking")
