"""Accounts, and the computers that belong to them."""

import json
import signal

from driver import stop

from ..drawing import draws
from ..processes import PARTLY_DONE, PASSWORD
from ..rescue import recover_from
from ..things import Computer, Home, NotPossible
from ..world import World
from .members import bring_together, let_in
from .vaults import add_vault_in


def register(world: World, user: str) -> Home:
    with world.new_computer(user) as home:
        words = world.do(home, "register", user, *PASSWORD)["recovery_words"]
    (world.folder / f"{user}.words").write_text(words)
    world.rescuer_of[user] = user
    return home


@draws("register", members=0.3, household=0.3, phones=0.7, account=0.5, repairs=0.3, trees=0.3)
def new_member(world: World) -> None:
    world.require_room_for_computer()
    owner, album = world.any_own_album()
    user = world.pick([user for user in ("bob", "carol") if user not in world.rescuer_of][:1])

    home = register(world, user)
    let_in(world, owner, album, home)
    if owner.vaults:
        add_vault_in(world, home, album)


@draws("approve-device", "link", account=1.5, vaults=0.2)
def link(world: World) -> None:
    world.require_room_for_computer()
    old = world.pick(world.homes("alice"))

    with world.new_computer(old.user) as new:
        approval = world.start(old, "approve-device", *PASSWORD, "--json")
        assert approval.stdout
        code = next((json.loads(line).get("code") for line in approval.stdout if line.startswith("{")), None)
        if not code or world.run(new, "link", code).code != 0:
            stop(approval, signal.SIGKILL)
            raise NotPossible
        world.worked["approve-device"] += world.finish(approval).code == 0

    bring_together(world, old, new, old.albums)
    if world.usual_storage.is_plugged and world.happens(0.7):
        add_vault_in(world, new, world.pick(new.albums))


@draws("escrow", "login", account=1)
def log_in_by_password(world: World) -> None:
    world.require_room_for_computer()
    old = world.pick(world.first_homes())
    world.do(old, "escrow", "on", "--yes", *PASSWORD)
    with world.new_computer(old.user) as new:
        world.do(new, "login", old.user, *PASSWORD)

    world.run(old, "escrow", "off", *PASSWORD)
    bring_together(world, old, new, old.albums)


@draws("change-password", account=1)
def change_password(world: World) -> None:
    home = world.pick(world.first_homes())
    world.do(home, "change-password", "--words-file", f"{home.user}.words", "--new-password-file", "password")


@draws("recover", account=1, vaults=0.2, backups=0.3)
def recover(world: World) -> None:
    world.require_room_for_computer()
    storage = world.pick(storage for storage in world.storages if storage.is_plugged and storage.vault_folders())

    with world.new_computer("alice") as home:
        recover_from(world, home, storage, world.pick(storage.vault_folders()))
        world.find_homes_and_albums(home.computer)
        if not home.albums:
            raise NotPossible
    world.find_vaults(home)


@draws("revoke-device", account=1.5)
def revoke(world: World) -> None:
    home = world.pick(world.first_homes())
    # A restored computer has the key of the one that it replaces, and its name in the list of devices.
    replaced = {name for computer in world.computers + world.gone for name in computer.knows_gone}
    others = [other for other in world.computers + world.gone if other.homes[0].user == home.user and other is not home.computer]
    other = world.pick(other for other in others if not other.is_shut_out and other.name not in replaced)

    revoke_computer(world, home, other)


def revoke_computer(world: World, home: Home, other: Computer) -> None:
    """If that computer still exists, a thief has it from now on."""
    result = world.run(home, "revoke-device", other.name, *PASSWORD, "--yes")
    if result.code not in (0, PARTLY_DONE):
        raise NotPossible

    other.is_shut_out = True
    if other in world.computers:
        world.steal(other)

    # The command has to revoke each account that has a home on both computers, or else name it.
    covered = {each.user for each in home.computer.homes} - {person["name"] for person in result.reply.get("not_revoked", [])}
    for each in other.homes:
        each.is_revoked = result.reply["announced"] and each.user in covered

    if len(other.homes) == 1 and len(home.computer.homes) == 1:
        home.computer.knows_gone.add(other.name)
