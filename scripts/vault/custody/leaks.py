"""Who may get a photo: the people who were let into an album that a person has named for it."""

from .world import World


def check_nothing_leaks(world: World) -> None:
    for home in world.homes():
        arrived = {photo for photo in world.stored_in(home) if home.user not in photo.audience}
        world.require_none(arrived, f"a photo has reached {home.user}, whom nobody chose")

        # The other members may be off. They get the photo as soon as they are on.
        misplaced = {photo for album, photo in home.entries if album not in photo.chosen_albums and album.readers - photo.audience}
        world.require_none(misplaced, "a photo is in a shared album that nobody chose for it")
