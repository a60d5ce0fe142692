"""An album gets another owner, and its vaults go on. For the model it stays one album, as it does for people."""

from contextlib import suppress

from ..drawing import draws
from ..processes import PASSWORD, SYNC
from ..rules import believable_places, check_nothing_is_lost
from ..things import Album, Home, NotPossible
from ..world import World
from .members import bring_together
from .mishaps import any_disturbance
from .vaults import any_vault

DISTURBANCE_CHANCE = 0.4


def possible_heirs(world: World, album: Album) -> list[Home]:
    homes = [home for home in world.first_homes() if album in home.albums and not album.is_deleted]
    return [home for home in homes if home.user not in album.removed_users | {album.owner}]


def follows(world: World, home: Home, album: Album, successor: str) -> bool:
    world.run(home, *SYNC, "--album", album.name)
    if world.run(home, "enter-album", successor, "--yes").code != 0:
        return False

    world.run(home, *SYNC, "--album", album.name)
    return True


def succeed(world: World, heir: Home, album: Album) -> None:
    # Until all have followed, the model does not know in which of the two albums a photo is. It still knows that none may go.
    had_lost_members = album.has_lost_members
    album.has_lost_members = True
    # The heir may not have heard of a removal that has not reached the central server.
    world.share(album, *(album.readers - album.announced_removals))

    if world.happens(DISTURBANCE_CHANCE):
        with suppress(NotPossible), any_disturbance(world):
            world.do(heir, "continue-album", "--album", album.name)
        check_nothing_is_lost(world, "a disturbed continue-album")

    shown = world.listed(heir, album)
    [continued] = world.do(heir, "continue-album", "--album", album.name)["albums"]
    album.owner = heir.user
    lacking = {photo for photo in shown - world.listed(heir, album) if not photo.removed_by and not photo.all_purges()}
    world.require_none(lacking, "a continued album lacks photos")

    was_on = bool(heir.computer.node)
    world.switch_on(heir.computer)
    others = [home for home in world.homes() if album in home.albums and home is not heir]
    staying = [home for home in others if not follows(world, home, album, continued["album_id"])]

    # A lost computer may have left photos in a vault that the heir has not read.
    unlisted = set(world.photos.values()) - world.listed(heir, album)
    has_all = all(photo.removed_by or photo.all_purges() or album not in photo.albums for photo in unlisted)
    if not was_on:
        world.switch_off(heir.computer)

    # A restored backup is in the old album again.
    album.has_lost_members = had_lost_members or bool(staying) or bool(world.backups) or not has_all


@draws("continue-album", members=0.7, vaults=0.5, links=0.5, trash=0.3, phones=0.3)
def continue_album(world: World) -> None:
    album = world.pick(world.albums)
    succeed(world, world.pick(possible_heirs(world, album)), album)


@draws("continue-album", members=0.5, vaults=0.3, links=0.3)
def hand_over_album(world: World) -> None:
    owner, album = world.any_own_album()
    heir = world.pick(possible_heirs(world, album))

    world.do(owner, "set-role", heir.user, "owner", "--album", album.name, *PASSWORD)
    bring_together(world, owner, heir, [album])
    succeed(world, heir, album)


@draws("remove-vault", may_be_disturbed=True, vaults=0.5)
def delete_former_vault(world: World) -> None:
    home = world.pick(home for home in world.homes() if home.vaults)
    former = world.pick(world.ask(home, "vaults", "--all-albums").get("former_vaults", []))
    world.do(home, "remove-vault", former["name"], "--delete", "--yes", "--album", former["album_id"])


@draws("storage trust", "storage keep", "free-space", may_be_disturbed=True, vaults=1, household=0.5)
def free_all_albums(world: World) -> None:
    home, album, name = any_vault(world)
    home.may_free = True
    scope = ["--all-albums"] if name.endswith("-all") else ["--album", album.name]
    world.run(home, "storage", "trust", name, *scope)
    if world.happens(0.3):
        world.run(home, "storage", "keep", world.pick(["previews", "all"]), "--all-albums")

    names = world.run(home, "free-space", "--all-albums", "--yes").reply.get("freed", [])
    world.places()
    freed = [photo for photo in world.photos.values() if photo.name in names]
    unproved = [photo for photo in freed if not believable_places(world, home.computer, photo)]
    world.require_none(unproved, "free-space --all-albums has freed photos that no other place has")
