"""Who may get a photo: the people who were let into an album that a person has named for it, unless they were shut out before."""

from .things import Home, Photo
from .world import World


def report(world: World, home: Home, photos: set[Photo], promise: str) -> None:
    """A leaked photo stays where it is, so only the step that has brought it there is named."""
    world.require_none(photos - home.leaked_photos, promise)
    home.leaked_photos |= photos


def check_nothing_leaks(world: World, step: str) -> None:
    for home in world.homes():
        arrived = {photo for photo in world.stored_in(home) if home.user not in photo.audience}
        removed = {photo for photo in arrived if any(home.user in album.removed_users for album in photo.albums)}
        report(world, home, removed, f"after {step}, a new photo has reached {home.user}, who was removed")
        report(world, home, arrived, f"a photo has reached {home.user}, whom nobody chose")

        # The other members may be off. They get the photo as soon as they are on.
        misplaced = {photo for album, photo in home.entries if album not in photo.chosen_albums and album.readers - photo.audience}
        world.require_none(misplaced, "a photo is in a shared album that nobody chose for it")

    for home in (home for computer in world.stolen for home in computer.homes):
        arrived = {photo for photo in world.stored_in(home) if home in photo.barred_homes}
        whose = "its owner" if home.is_first else "a person of its household"
        report(world, home, arrived, f"after {step}, a new photo has reached a revoked computer, in the home of {whose}")
