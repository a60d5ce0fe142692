"""Whoever was shut out keeps their computer, and tries to get new photos. leaks.py judges what arrives."""

import shutil

from driver import stop

from ..drawing import draws
from ..processes import PASSWORD, SYNC, try_for
from ..rescue import recover_from
from ..rules import knows_of_removal
from ..things import Album, Computer, Home, NotPossible
from ..world import World
from .account import revoke_computer
from .backups import back_up_computer, merge_into, restore_from
from .household import add_person_to
from .members import any_member, bring_together, remove_from
from .photos import add_photos, create_album_in


def thief_fetches(world: World, computer: Computer) -> None:
    """Asks for every album that each account there is told of, also for later ones."""
    world.switch_on(computer)
    for home in computer.homes:
        world.run(home, *SYNC)
        for album in world.ask(home, "list").get("albums", []):
            if not album["here"]:
                world.run(home, "enter-album", album["name"])
            world.run(home, *SYNC, "--album", album["name"])
    world.switch_off(computer)


def add_alone(world: World, home: Home, album: Album) -> None:
    """Only this computer is on afterwards, so no other can tell it who is out."""
    for computer in world.computers:
        world.switch_off(computer)
    world.switch_on(home.computer)
    add_photos(world, home, album, 1)


@draws(account=0.5)
def thief_tries(world: World) -> None:
    stolen = world.pick(world.stolen)
    users = {home.user for home in stolen.homes}
    home, album = world.pick((home, album) for home, album in world.memberships() if album.readers & users)

    add_alone(world, home, album)
    world.run(home, *SYNC, "--album", album.name)
    thief_fetches(world, stolen)


@draws("create-album")
def thief_tries_later_album(world: World) -> None:
    stolen = world.pick(world.stolen)
    home = world.pick(world.homes(stolen.homes[0].user))

    create_album_in(world, home)
    add_photos(world, home, home.albums[-1], 1)
    world.run(home, *SYNC, "--album", home.albums[-1].name)
    thief_fetches(world, stolen)


@draws("revoke-device")
def revoke_computer_with_another_album(world: World) -> None:
    """The stolen computer has an album that the revoking one has never entered."""
    home = world.pick(world.homes("alice"))
    other = world.pick(other for other in world.homes("alice") if other is not home)
    friend = world.pick(friend for friend in world.first_homes() if friend.user != "alice")
    world.switch_off(home.computer)

    create_album_in(world, friend)
    album = friend.albums[-1]
    world.share(album, "alice")
    world.do(friend, "add-user", "alice", "--yes", "--album", album.name)
    bring_together(world, friend, other, [album])

    world.switch_off(friend.computer)
    revoke_computer(world, home, other.computer)
    add_alone(world, friend, album)
    thief_fetches(world, other.computer)


@draws("recover", "revoke-device")
def revoke_household(world: World) -> None:
    """As the manual says: all accounts come back from the vault on a new computer, which then revokes the old one."""
    world.require_room_for_computer()
    old = world.pick(world.homes("alice")).computer
    if len(old.homes) == 1:
        add_person_to(world, old.homes[0])

    storage = world.pick(storage for storage in world.storages if storage.is_plugged)
    world.switch_on(old)
    world.run(old.homes[0], "add-vault", *storage.words("all"), "--all-albums", "--name", f"{storage.name}-all", *PASSWORD)
    for home in old.homes:
        for album in home.albums:
            world.run(home, *SYNC, "--album", album.name)
    world.switch_off(old)

    with world.new_computer("alice") as new:
        recover_from(world, new, storage, storage.folder / "all")
        world.find_homes_and_albums(new.computer)
        if not new.albums:
            raise NotPossible
    world.find_vaults(new)

    revoke_computer(world, new, old)
    add_alone(world, new, world.pick(album for album in new.albums if album in old.homes[-1].albums))
    thief_fetches(world, old)


@draws("remove-user", members=0.3)
def remove_while_others_are_off(world: World) -> None:
    owner, album, user = any_member(world)
    for computer in world.computers:
        world.switch_off(computer)
    remove_from(world, owner, album, user)

    removed_member_tries(world)


@draws(members=0.5)
def removed_member_tries(world: World) -> None:
    removed, album = world.pick((home, album) for home, album in world.memberships() if home.user in album.removed_users)
    members = [home for home in world.homes() if album in home.albums and home.user not in album.removed_users]
    members = [home for home in members if home.computer is not removed.computer]

    # A member who has not heard of the removal is the one who might leak.
    member = world.pick([home for home in members if (album, removed.user) not in home.has_removed] or members)
    add_alone(world, member, album)
    bring_together(world, member, removed, [album])


def copy_central(world: World, source: str, target: str) -> None:
    stop(world.central)
    world.tell(f"the folder {source} is copied to {target}")
    shutil.rmtree(world.folder / target, ignore_errors=True)
    shutil.copytree(world.folder / source, world.folder / target)
    world.central = world.start_central()


def is_told(world: World, home: Home, album: Album) -> bool:
    """Gives a removed member the time to connect and be refused. Only then can a restored computer learn it from them."""
    world.switch_on(home.computer)
    knows = try_for(10, lambda: knows_of_removal(world, home, album))
    world.switch_off(home.computer)
    return knows


@draws("backup", "restore-backup")
def restore_from_before_shutting_out(world: World) -> None:
    """The central server may go back to that day too, as a built-in one does. Then only those who were shut out know of it."""
    owner = world.pick(home for home in world.homes("alice") if len(home.computer.homes) == 1)
    album = world.pick(album for album in owner.albums if album.owner == owner.user)
    others = [home for home in world.first_homes() if album in home.albums and home is not owner]
    other = world.pick(home for home in others if home.user not in album.removed_users)
    is_central_restored = world.happens(0.7)

    # A third computer that is on would hear of it, and tell the restored one.
    for computer in world.computers:
        world.switch_off(computer)
    back_up_computer(world, owner.computer)
    copy_central(world, "central", "central-backup")
    world.switch_on(owner.computer)

    if other.user == owner.user:
        revoke_computer(world, owner, other.computer)
        thief_fetches(world, other.computer)
    else:
        remove_from(world, owner, album, other.user)
        is_central_restored &= all(is_told(world, home, album) for home in world.homes(other.user))

    backup = world.backups[-1]
    with world.all_off():
        world.destroy(owner.computer)
        if is_central_restored:
            copy_central(world, "central-backup", "central")
    restored = restore_from(world, backup)

    add_alone(world, restored, album)
    if other.user == owner.user:
        thief_fetches(world, other.computer)
    else:
        bring_together(world, restored, other, [album])


@draws("backup", "recover", "revoke-device", "restore-backup", backups=0.7, account=0.5)
def merge_backup_after_theft(world: World) -> None:
    """The account comes back by its words, and the albums by the backup. The thief is revoked before the merge or after it."""
    world.require_room_for_computer()
    old = world.pick(home for home in world.homes("alice") if len(home.computer.homes) == 1 and not home.computer.is_alone)
    back_up_computer(world, old.computer)
    backup = world.backups[-1]
    world.switch_off(old.computer)

    with world.new_computer(old.user) as new:
        world.do(new, "recover", old.user, "--words-file", f"{old.user}.words", *PASSWORD)
    world.find_homes_and_albums(new.computer)

    is_revoked_first = world.happens(0.5)
    if is_revoked_first:
        revoke_computer(world, new, old.computer)
    merge_into(world, new, backup)
    if not is_revoked_first:
        revoke_computer(world, new, old.computer)

    add_alone(world, new, world.pick(new.albums))
    thief_fetches(world, old.computer)
