"""People come into albums, change their roles, and leave."""

from ..drawing import draws
from ..processes import SYNC
from ..rescue import accept_held
from ..things import Album, Home, NotPossible
from ..world import World
from .keeping import delete_set_aside
from .photos import add_photos


def bring_together(world: World, host: Home, guest: Home, albums: list[Album]) -> None:
    was_on = bool(host.computer.node)
    world.switch_on(host.computer)

    for album in albums:
        if album not in guest.albums and world.run(guest, "enter-album", album.name).code == 0:
            guest.albums.append(album)
        if album in guest.albums:
            world.run(guest, *SYNC, "--album", album.name)

    if not was_on:
        world.switch_off(host.computer)


def let_in(world: World, owner: Home, album: Album, guest: Home) -> None:
    world.share(album, guest.user)
    if owner.computer.node and world.happens(0.6):
        code = world.do(owner, "invite", album.name, "--yes")["code"]
        world.do(guest, "join", code, "--timeout", "20s")
    else:
        world.do(owner, "add-user", guest.user, "--yes", "--album", album.name)

    album.removed_users.discard(guest.user)
    bring_together(world, owner, guest, [album])


@draws("add-user", "invite", "join", "enter-album", members=1.5, trash=0.5, account=1)
def share_album(world: World) -> None:
    owner, album = world.any_own_album()
    outsiders = [home for home in world.homes() if album not in home.albums or home.user in album.removed_users]
    let_in(world, owner, album, world.pick(home for home in outsiders if home.user != owner.user))


@draws("enter-album", members=1.5, links=0.7, trash=1, account=1, folders=1, repairs=0.5, trees=0.5)
def meet(world: World) -> None:
    host = world.pick(world.homes())
    guest = world.pick(home for home in world.homes() if home.computer is not host.computer)
    bring_together(world, host, guest, [album for album in host.albums if album in guest.albums or host.user == guest.user])


@draws("filter", members=1.5, trash=1.5)
def edit_apart(world: World) -> None:
    """Two computers edit one photo while all are off. The edits merge when they meet, and the replaced ones go to the trash."""
    host, album, photo = world.any_photo()
    guest = world.pick(home for home in world.homes() if home.computer is not host.computer and album in home.albums)
    bring_together(world, host, guest, [album])

    with world.all_off():
        for home, recipe in (host, f"look:vivid,{world.chance.randint(20, 99)}"), (guest, f"hide:0,0,9,{world.chance.randint(2, 9)}"):
            world.run(home, "filter", photo.name, recipe, "--show", "--album", album.name)
    bring_together(world, host, guest, [album])


def any_member(world: World) -> tuple[Home, Album, str]:
    """An owner's home, an album, and another member of it."""
    owner, album = world.any_own_album()
    users = {home.user for computer in world.computers + world.gone for home in computer.homes if album in home.albums}
    return owner, album, world.pick(sorted(users - album.removed_users - {owner.user}))


@draws("set-role", members=1.5, links=3, phones=1, trash=0.5)
def set_role(world: World) -> None:
    owner, album, user = any_member(world)
    role = world.pick(["viewer", "viewer", "contributor", "curator"])
    album.has_lost_members |= role == "viewer"
    world.do(owner, "set-role", user, role, "--album", album.name)


@draws("remove-user", members=2, links=0.5, phones=0.5)
def remove_user(world: World) -> None:
    """The person goes on using their computer."""
    remove_from(world, *any_member(world))


def remove_from(world: World, owner: Home, album: Album, user: str) -> None:
    album.has_lost_members = True
    reply = world.do(owner, "remove-user", user, "--yes", "--album", album.name)

    album.removed_users.add(user)
    owner.has_removed.add((album, user))
    if reply["announced"]:
        album.announced_removals.add(user)


@draws("remove-user")
def shut_out_user(world: World) -> None:
    """The person is never heard of again, but the album must keep what they have put into its vault."""
    owner, album, user = any_member(world)
    theirs = [computer for computer in world.computers + world.gone if computer.homes[0].user == user]
    if not theirs or owner.computer in theirs:
        raise NotPossible

    world.do(owner, "remove-user", user, "--yes", "--album", album.name)
    album.removed_users.add(user)
    for computer in theirs:
        computer.is_shut_out = True
        if computer in world.computers:
            world.destroy(computer)


@draws("held accept", "held drop", members=1)
def add_while_losing_the_right(world: World) -> None:
    """What a member adds before they hear of their new role is put on hold, and the owner decides about it."""
    owner, album, user = any_member(world)
    member = world.pick(home for home in world.homes(user) if home.computer is not owner.computer)
    world.switch_off(member.computer)
    world.switch_off(owner.computer)
    add_photos(world, member, album, 1)

    album.has_lost_members = True
    world.do(owner, "set-role", user, "viewer", "--album", album.name)
    bring_together(world, owner, member, [album])
    for decision in world.pick([["accept"], ["drop"], ["drop", "accept"]]):
        world.run(owner, "held", decision, user, "--album", album.name)

    world.do(owner, "set-role", user, "contributor", "--album", album.name)
    bring_together(world, owner, member, [album])


@draws("held accept", account=0.5)
def accept(world: World) -> None:
    accept_held(world, *world.any_album())


@draws("quit-album", "delete-album", may_be_disturbed=True, members=0.7, household=0.1, links=0.2, phones=0.3, backups=0.3, trees=0.3, folders=0.3)
def quit_album(world: World) -> None:
    home, album = world.any_album()
    album.has_lost_members = True
    home.may_free = True
    if album.owner == home.user:
        album.is_deleted = True
        world.run(home, "delete-album", album.name, "--yes")

    world.do(home, "quit-album", album.name, "--yes")
    home.albums.remove(album)


@draws("delete-set-aside", members=0.2)
def quit_and_make_room(world: World) -> None:
    quit_album(world)
    delete_set_aside(world)
