"""Folders of pictures that are watched or added, while the current album changes and calotype writes into them."""

import signal
from contextlib import ExitStack
from pathlib import Path

from driver import stop

from ..drawing import draws
from ..listings import check_albums
from ..processes import comes_true, try_for
from ..things import Album, Home, NotPossible, Photo
from ..world import World

# A watched folder waits for three seconds until it takes a file for complete, and looks every two or three.
NOTICING_SECONDS = 7


def must_take_photos(home: Home, album: Album) -> bool:
    return album in home.albums and not album.has_lost_members


def drop_photo(world: World, home: Home, album: Album, folder: Path) -> Photo:
    photo = world.new_photo(home, album)
    world.tell(f"{photo.name} is put into {folder}, which is meant for {album.name}")
    (folder / photo.name).write_bytes(photo.content)
    # The model follows it from now on, but expects nothing of it yet.
    world.photos[len(photo.content)] = photo
    return photo


def wait_until_added(world: World, home: Home, album: Album, photo: Photo) -> None:
    def albums_with_it() -> set[Album]:
        # Looking at the disk costs less than a command.
        entries = check_albums(world, home, "ordinary use") if photo in world.stored_in(home) else set()
        return {each for each, listed in entries if listed is photo}

    def has_come_or_is_let_in() -> bool:
        if try_for(NOTICING_SECONDS, albums_with_it):
            return True

        # Somebody may have come to see the album without the person's yes.
        for folder in world.ask(home, "connections").get("watched_folders", []):
            if folder["is_held"]:
                world.ask(home, "connections", "--agree", folder["id"], "--yes")
        return False

    if not must_take_photos(home, album):
        try_for(NOTICING_SECONDS, albums_with_it)
    elif not comes_true(has_come_or_is_let_in):
        world.complain("a watched folder does not add a photo", photo.name)

    if (album, photo) in home.entries:
        world.acknowledge(photo)
        world.worked["photos from watched folders"] += 1
    elif any(listed is photo for _, listed in home.entries):
        world.complain("a watched folder has added a photo to another album than its own", photo.name)


@draws("enter-album", folders=4, phones=0.7, members=0.3, trees=0.3)
def change_current_album(world: World) -> None:
    watching = [computer.homes[0] for computer in world.computers if computer.watches_for]
    home = world.pick(watching if watching and world.happens(0.7) else world.homes())
    album = world.pick([album for album in home.albums if album is not home.computer.watches_for] or home.albums)

    world.do(home, "enter-album", album.name)
    if home.computer.node and world.happens(0.5):
        world.switch_off(home.computer)
        world.switch_on(home.computer)


@draws("config set", folders=0.7, phones=0.5, household=0.2)
def set_watch_folder(world: World) -> None:
    home = world.pick(world.homes("alice"))
    album = world.pick(home.albums)
    folders = home.computer.folders
    # The program may refuse to guess, unless the folder is new and the current album is private.
    is_plain = album.readers == {home.user} and not folders.own_photos
    flags = [] if is_plain and world.happens(0.5) else ["--album", album.name]

    for photo in folders.own_photos:
        photo.choose(album)
    world.do(home, "enter-album", album.name)
    world.do(home, "config", "set", "watch_folder", folders.pictures, "--yes", *flags)
    home.computer.watches_for = album

    world.switch_off(home.computer)
    take_photo_in(world, home)


@draws(folders=3, phones=1, household=0.3)
def take_photo(world: World) -> None:
    take_photo_in(world, world.pick(computer.homes[0] for computer in world.computers if computer.watches_for))


def take_photo_in(world: World, home: Home) -> None:
    """The photo stays in the folder. If the computer's disk is full at first, it has to be added later."""
    computer = home.computer
    album = computer.watches_for
    if not album:
        raise NotPossible
    world.switch_on(computer)

    with ExitStack() as stack:
        is_full = world.happens(0.15)
        if is_full:
            stack.enter_context(computer.disk.full(0))
            world.tell(f"the disk of {computer.name} is full for a while")

        photo = drop_photo(world, home, album, computer.folders.pictures)
        computer.folders.own_photos.append(photo)
        if is_full:
            try_for(NOTICING_SECONDS, lambda: photo in world.stored_in(home))

    wait_until_added(world, home, album, photo)


@draws("watch-folder", phones=1.5, folders=0.7)
def watch_by_command(world: World) -> None:
    """The person enters another album meanwhile, and deletes each file from the folder as soon as it was added."""
    home, album = world.any_album()
    folder = world.folder / f"watched-{world.next_number()}"
    folder.mkdir()
    world.switch_on(home.computer)
    world.do(home, "enter-album", album.name)

    watcher = world.start(home, "watch-folder", folder, "--yes", *world.pick([[], ["--album", album.name]]))
    try:
        for next_album in home.albums[::-1]:
            photo = drop_photo(world, home, album, folder)
            wait_until_added(world, home, album, photo)
            if photo not in world.expected:
                break

            world.worked["watch-folder"] += 1
            (folder / photo.name).unlink()
            world.do(home, "enter-album", next_album.name)
    finally:
        stop(watcher, signal.SIGKILL)


@draws("export", folders=1)
def export_into_pictures(world: World) -> None:
    home, album = world.any_album()
    world.do(home, "export", home.computer.folders.pictures / f"export-{world.next_number()}", "--album", album.name)


@draws("add-image", folders=1.5, trees=0.5)
def add_pictures_folder(world: World) -> None:
    """The person means the pictures that they have put there, and not what calotype has written there."""
    home = world.pick(world.first_homes())
    album = world.pick(home.albums)
    folders = home.computer.folders

    for photo in folders.own_photos:
        photo.choose(album)
    world.run(home, "add-image", folders.pictures, "--album", album.name)
    check_albums(world, home, "ordinary use")
