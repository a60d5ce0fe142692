"""People get a home on somebody else's computer, and move out again."""

from storages import Words

from ..drawing import draws
from ..things import Backup, Home
from ..world import World
from .photos import add_photos, create_album_in

HOMES_MAX = 3


def any_person(world: World) -> Home:
    return world.pick(home for home in world.homes() if not home.is_first)


@draws("household add", household=1, backups=1, phones=0.5, repairs=0.2, trees=0.3, folders=0.2)
def add_person(world: World) -> None:
    add_person_to(world, world.pick(home for home in world.first_homes() if len(home.computer.homes) < HOMES_MAX))


def add_person_to(world: World, first: Home) -> None:
    album = world.pick(album for album in first.albums if album.owner == first.user)
    user = f"child{world.next_number()}"
    home = Home(user, first.path / "household" / user, first.computer)

    world.share(album, user)
    world.switch_on(first.computer)
    result = world.run(first, "household", "add", user, "--yes", "--album", album.name)
    if (home.path / "account.json").exists():
        first.computer.homes.append(home)
    if result.code == 0:
        world.rescuer_of[user] = first.user
        home.albums.append(album)
        create_album_in(world, home)
        add_photos(world, home, home.albums[-1], 1)


@draws("household code", household=0.5)
def new_code(world: World) -> None:
    home = any_person(world)
    world.do(home.computer.homes[0], "household", "code", home.user)


@draws("household remove", may_be_disturbed=True, household=1.2, phones=0.5)
def remove_person(world: World) -> None:
    home = any_person(world)
    first = home.computer.homes[0]
    folder = world.folder / f"backup-{world.next_number()}"
    flags: Words = ["--to", folder] if world.happens(0.4) else []

    home.may_free = True
    for album in world.albums:
        album.has_lost_members |= album.owner == home.user
    try:
        world.do(first, "household", "remove", home.user, "--yes", *flags)
    finally:
        if not home.path.exists():
            home.computer.homes.remove(home)

    if flags:
        world.backups.append(Backup(folder, home, entries={home.user: home.entries}))
    for album in first.albums:
        images = world.ask(first, "holders", "--album", album.name).get("images", [])
        stale = [image for image in images for holder in image["holders"] if holder["user"] == home.user and holder.get("on_this_computer")]
        world.require_none(world.named(stale), "a removed home still counts as a copy")


@draws(household=0.1, backups=1)
def move_home_and_leave_a_link(world: World) -> None:
    home = world.pick(home for home in world.homes() if not home.is_first and not home.path.is_symlink())
    target = home.computer.disk.folder / f"moved-{home.user}"
    with world.all_off():
        world.tell(f"{home.path} is moved, and a symbolic link is left")
        home.path.rename(target)
        home.path.symlink_to(target)
