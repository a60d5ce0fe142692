"""Published links, and visitors who send photos to them."""

from urllib.error import HTTPError

from sender import Sender

from ..drawing import draws
from ..things import Link, NotPossible
from ..world import PHOTO_BYTES, SMALL_LIMIT, World
from .photos import run_removing


def any_link(world: World) -> Link:
    return world.pick(link for link in world.links if (link.home, link.album) in world.memberships())


@draws("web-space", "publish", links=3, backups=0.7, household=0.2)
def publish(world: World) -> None:
    publishers = [link.home for link in world.links]
    home, album = world.pick((home, album) for home, album in world.memberships() if home not in publishers)
    limit = ["--up-to", SMALL_LIMIT] if world.happens(0.3) else []

    world.share(album, "visitors")
    world.do(home, "web-space", world.web_space.folder, "--url", world.web_space.url)
    reply = world.do(home, "publish", "--add", "--yes", *limit, "--album", album.name)
    world.links.append(Link(home, album, reply["id"], reply["url"], has_limit=bool(limit)))


def send_photo(world: World, link: Link) -> None:
    """Like the page, it sends only what the link's offer allows."""
    sender = Sender(link.url, "visitor")
    photo = world.new_photo(link.home, link.album, size=world.large_size() if link.has_limit else PHOTO_BYTES)
    if sender.offer["closes"] < sender.now or sender.offer["bytes_left"] < len(photo.content):
        raise NotPossible

    _, pieces = sender.file_pieces(photo.name, photo.content)
    for piece in pieces:
        slot = sender.draw_slot(is_file=True)
        if not sender.put(slot, piece):
            raise NotPossible
        photo.pieces.append(world.web_space.folder / slot.removeprefix(f"{world.web_space.url}/"))

    world.tell(f"a visitor has stored {photo.name} ({len(photo.content):,} bytes) at the link {link.id}")
    link.sent.append(photo)
    world.acknowledge(photo)
    world.worked["photos from visitors"] += 1


@draws(links=6, backups=3, household=1)
def visitors_send(world: World) -> None:
    link = world.pick(world.links)
    # A running node takes photos in at once, which leaves nothing to go wrong.
    if link.home in world.homes() and world.happens(0.7):
        world.switch_off(link.home.computer)

    try:
        for _ in range(world.chance.randint(1, 2)):
            send_photo(world, link)
    except HTTPError as error:
        raise NotPossible from error


@draws("published", may_be_disturbed=True, links=1.5)
def take_answers_in(world: World) -> None:
    link = any_link(world)
    world.do(link.home, "published", "--update", "--album", link.album.name)


@draws("published", may_be_disturbed=True, links=1)
def change_link(world: World) -> None:
    link = any_link(world)
    link.has_limit = True
    flags = world.pick([["--no-add"], ["--no-add", "--comment"], ["--add"], ["--up-to", SMALL_LIMIT], ["--up-to", "1GB"], ["--for", "7d"]])
    world.do(link.home, "published", "--change", link.id, *flags, "--album", link.album.name)


@draws("published", may_be_disturbed=True, links=0.7)
def end_link(world: World) -> None:
    link = any_link(world)
    world.links.remove(link)
    home = world.pick(home for home in world.homes() if home is link.home or home.user == link.album.owner)
    world.do(home, "published", "--end", link.id, "--album", link.album.name)


@draws("answers", links=1)
def judge_answers(world: World) -> None:
    link = any_link(world)
    sender = world.pick(world.ask(link.home, "answers", "--album", link.album.name).get("senders", []))
    run_removing(world, link.home, link.album, "answers", world.pick(["--let-out", "--remove"]), sender["id"])
