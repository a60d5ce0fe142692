"""Times what has to look at all albums of a home. `beside.py` has the method and the flags.

    python3 scripts/bench/bench_many_albums.py PROGRAM [--rows ROW…] [--sizes small large]

No other program has these albums, so the baseline is calotype where it need not look at many:

- A change with `--all-albums` or in Photos is beside the same change in each album that has the photo, named one by one.
- The first tiles of Photos are beside those of a home that has as many entries in one album. An entry is added before each
  turn, so that neither side can answer from what it has kept.
- Each change compares who sees the albums before and after it. So `rate-image`, and `add-user`, which has something to report, are
  beside the same command in a home with only that album. The difference is all that the other albums cost, not only that report.

The entries have no files.
"""

import hashlib
import itertools
import json
from collections.abc import Callable
from functools import cache, partial
from typing import Any

from beside import Bench, Comparison, Page, images_in, main, open_gallery
from loopback import Peers

ENTRIES_IN_ALBUM = 100
# These albums also have the photo `shared.jpg`.
SHARING = ["album-0", "album-1", "album-2"]
# As in crates/ui/gallery-page/assets/timeline/tiles.js.
TILES_IN_PAGE = 100
# The same rating again would write nothing.
STARS = itertools.cycle(range(1, 6))


def hash_of(name: str) -> str:
    return hashlib.sha256(name.encode()).hexdigest()


@cache
def home_with(bench: Bench, albums: int, entries: int) -> Peers:
    """Its albums are `album-0` and so on, each with so many entries of its own."""
    lines = []
    for album in range(albums):
        names = [f"{album}-{number}.jpg" for number in range(entries)]
        if f"album-{album}" in SHARING:
            names.append("shared.jpg")
        lines.append(f"/createAlbum album-{album}")
        lines += [f"/addImage {name} {hash_of(name)} 1000" for name in names]

    peers = bench.stack.enter_context(bench.new_peers())
    peers.up("a")
    peers.run("a", input="\n".join(lines).encode())
    return peers


def many_albums(bench: Bench) -> Peers:
    return home_with(bench, bench.size.albums, ENTRIES_IN_ALBUM)


@cache
def page_of(bench: Bench, peers: Peers) -> Page:
    return bench.stack.enter_context(open_gallery(peers))


def album_ids(peers: Peers) -> dict[str, str]:
    return {album["name"]: album["album_id"] for album in peers.ask("a", "list")["albums"]}


def seconds_to_rate(bench: Bench, peers: Peers, albums: list[str], rate: Callable[[int], object]) -> float:
    """`rate` has to give `shared.jpg` so many stars in these albums."""
    stars = next(STARS)
    took, _ = bench.timed(lambda: rate(stars))
    for album in albums:
        (image,) = (image for image in images_in(peers, album) if image["name"] == "shared.jpg")
        assert image["rating"]["mine"] == stars, image
    return took


def beside_each_album(bench: Bench, title: str, in_all: Callable[[int], object], in_each: Callable[[int], object]) -> Comparison:
    turn = partial(seconds_to_rate, bench, many_albums(bench), SHARING)
    title = f"{title}, of a photo in {len(SHARING)} of {bench.size.albums} albums"
    return Comparison(title, partial(turn, in_all), "a rating in each of them", partial(turn, in_each))


def all_albums(bench: Bench) -> Comparison:
    peers = many_albums(bench)

    def in_all(stars: int) -> None:
        peers.ask("a", "rate-image", "shared.jpg", str(stars), "--all-albums")

    def in_each(stars: int) -> None:
        script = "".join(f"/rateImage shared.jpg {stars} --album {album}\n" for album in SHARING)
        peers.run("a", input=script.encode())

    return beside_each_album(bench, "`rate-image --all-albums`", in_all, in_each)


def change_in_photos(bench: Bench) -> Comparison:
    peers = many_albums(bench)
    page, ids = page_of(bench, peers), album_ids(peers)
    photo = [{"name": "shared.jpg", "hash": hash_of("shared.jpg")}]

    def in_all(stars: int) -> None:
        page.run("all", "rate", {"stars": stars}, photo)

    def in_each(stars: int) -> None:
        for album in SHARING:
            page.run(ids[album], "rate", {"stars": stars}, photo)

    return beside_each_album(bench, "a rating in Photos", in_all, in_each)


def first_tiles(bench: Bench) -> Comparison:
    entries = bench.size.albums * ENTRIES_IN_ALBUM
    many, one = many_albums(bench), home_with(bench, 1, entries)
    numbers = itertools.count()

    def read_tiles(page: Page, album: str) -> dict[str, Any]:
        with page.browser.open(f"{page.address}albums/{album}/api/months") as months:
            months.read()
        with page.browser.open(f"{page.address}albums/{album}/api/tiles?offset=0&limit={TILES_IN_PAGE}") as tiles:
            return dict(json.load(tiles))

    def turn(peers: Peers, album: str) -> float:
        page, name = page_of(bench, peers), f"new-{next(numbers)}.jpg"
        peers.ask("a", "add-image", name, hash_of(name), "1000", "--album", "album-0")

        took, reply = bench.timed(lambda: read_tiles(page, album))
        assert len(reply["tiles"]) == TILES_IN_PAGE and reply["total"] > entries, reply["total"]
        return took

    title = f"the first tiles of Photos, with {entries:,} entries in {bench.size.albums} albums"
    return Comparison(title, partial(turn, many, "all"), "those of one such album", partial(turn, one, album_ids(one)["album-0"]))


def beside_one_album(bench: Bench, title: str, turn: Callable[[Peers], float]) -> Comparison:
    many, one = many_albums(bench), home_with(bench, 1, ENTRIES_IN_ALBUM)
    return Comparison(f"{title} in one of {bench.size.albums} albums", partial(turn, many), "a home with one album", partial(turn, one))


def same_audience(bench: Bench) -> Comparison:
    def turn(peers: Peers) -> float:
        return seconds_to_rate(bench, peers, ["album-0"], lambda stars: peers.ask("a", "rate-image", "shared.jpg", str(stars), "--album", "album-0"))

    return beside_one_album(bench, "`rate-image`", turn)


def new_audience(bench: Bench) -> Comparison:
    numbers = itertools.count()

    def turn(peers: Peers) -> float:
        guest = f"guest{next(numbers)}"
        peers.ask(guest, "register", guest, "--password-file", "pw")

        took, reply = bench.timed(lambda: peers.ask("a", "add-user", guest, "--album", "album-0"))
        (change,) = reply["audience_changes"]
        assert [onlooker["user"] for onlooker in change["gained"]] == [guest], change
        return took

    return beside_one_album(bench, "`add-user`", turn)


if __name__ == "__main__":
    rows = {"all-albums": all_albums, "photos-change": change_in_photos, "tiles": first_tiles, "same-audience": same_audience, "new-audience": new_audience}
    main(__doc__, rows)
