"""Times the commands that compute with an album's pixels, beside libvips. `beside.py` has the method and the flags.

    python3 scripts/bench/bench_edits.py PROGRAM [--rows ROW…] [--sizes small large]

`vips linear` decodes the same JPEG, changes each sample, and encodes it with calotype's quality. With `--uchar` it stays in 8 bits,
which is its quickest way. It makes no preview, syncs nothing to disk, and sends nothing, so it is the least that an edit can cost.

`keep-best` confirms each pair of duplicates by its pixels. So it is beside `vipsthumbnail`, which decodes each of those files once,
and compares nothing. The pairs are the pictures in `samples/` at the size of the photos, each with a copy of half that size.

It needs ffmpeg, libvips-tools and b3sum.
"""

import itertools
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from bench_films import run, write_photos, write_thumbnails
from beside import Bench, Comparison, files_in, hashes_of, images_in, main
from loopback import Peers

# isort: split
from driver import wait_until_ready

SAMPLES = Path(__file__).resolve().parents[2] / "samples"
SLIDER_PHOTOS = 24


def brighten(photo: Path, folder: Path) -> None:
    run("vips", "linear", photo, f"{folder / photo.name}[Q=92]", "1", "20", "--uchar")


def seconds_to_brighten(bench: Bench, photos: list[Path]) -> float:
    """By two processes at once, if there are several photos."""
    with bench.scratch() as folder, ThreadPoolExecutor(2) as pool:
        took, _ = bench.timed(lambda: list(pool.map(brighten, photos, itertools.repeat(folder))))
        assert len(files_in(folder)) == len(photos)
    return took


def has_stored(peers: Peers, user: str, file_hash: str) -> bool:
    return any((peers.at / user / "blobs").glob(f"*/{file_hash}*"))


def share_one_photo(bench: Bench) -> tuple[Peers, Path]:
    peers = bench.stack.enter_context(bench.new_album("b"))
    (photo,) = write_photos(peers.at / "single", 1, bench.size.single_pixels)
    peers.ask("a", "add-image", photo)
    peers.all_at("b", 1)
    return peers, photo


def megapixels(pixels: tuple[int, int]) -> str:
    return f"{pixels[0] * pixels[1] / 1e6:.0f} MP"


def filter_for_member(bench: Bench) -> Comparison:
    peers, photo = share_one_photo(bench)
    # A recipe that the photo has a version of would be skipped.
    amounts = itertools.count(20)

    def filter_and_wait() -> str:
        version = peers.ask("a", "filter", photo.name, f"brightness:{next(amounts)}")
        assert version["new"], version
        wait_until_ready(peers.running["b"], lambda: has_stored(peers, "b", version["image"]["hash"]))
        return str(version["image"]["hash"])

    def ours() -> float:
        took, version = bench.timed(filter_and_wait)
        assert version in hashes_of(files_in(peers.at / "b/blobs"))
        assert version in {image["hash"] for image in images_in(peers, "trip", "b")}
        return took

    title = f"`filter` of {megapixels(bench.size.single_pixels)}, until another member has the result"
    return Comparison(title, ours, "`vips linear`", lambda: seconds_to_brighten(bench, [photo]))


def verify(bench: Bench) -> Comparison:
    peers, photo = share_one_photo(bench)
    amounts = itertools.count(20)

    def ours() -> float:
        # Each turn has a new version, so that no earlier verdict can be used.
        version = peers.ask("a", "filter", photo.name, f"brightness:{next(amounts)}")["image"]
        wait_until_ready(peers.running["b"], lambda: has_stored(peers, "b", version["hash"]))

        took, verdict = bench.timed(lambda: peers.ask("b", "verify", version["name"]))
        assert verdict["verified"] and verdict["hash"] == version["hash"], verdict
        return took

    title = f"`verify` of another member's version of {megapixels(bench.size.single_pixels)}"
    return Comparison(title, ours, "`vips linear`", lambda: seconds_to_brighten(bench, [photo]))


def slider(bench: Bench) -> Comparison:
    photos = bench.photos[:SLIDER_PHOTOS]

    def ours() -> float:
        with bench.new_album() as peers:
            peers.ask("a", "add-image", *photos)

            took, _ = bench.timed(lambda: peers.ask("a", "filter", "--all", "exposure:0.5", "--show"))
            edits = [image for image in images_in(peers, "trip") if image["recipe"] == "exposure:0.5"]
            assert len(edits) == len(photos), edits
            assert {edit["hash"] for edit in edits} <= hashes_of(files_in(peers.at / "a/blobs"))
        return took

    title = f"a slider for {len(photos)} photos: `filter --all exposure:0.5 --show`"
    return Comparison(title, ours, "two `vips linear`", lambda: seconds_to_brighten(bench, photos))


def keep_best(bench: Bench) -> Comparison:
    folder = bench.stack.enter_context(bench.scratch())
    samples = sorted(SAMPLES.glob("*.webp"))[: bench.size.photos]
    side = max(bench.size.pixels)
    run("vipsthumbnail", "-s", str(side), "-o", f"{folder}/%s.jpg[Q=92]", *samples)
    best = files_in(folder)
    write_thumbnails(best, side // 2, f"{folder}/%s-sent.jpg[Q=80]")
    pairs = files_in(folder)

    def ours() -> float:
        with bench.new_album() as peers:
            peers.ask("a", "add-image", folder)

            took, _ = bench.timed(lambda: peers.ask("a", "keep-best", "--all", "--yes"))
            kept = images_in(peers, "trip")
        # calotype keeps both of a pair whose pixels leave a doubt. It has compared them all the same.
        names = [image["name"] for image in kept]
        assert {image["hash"] for image in kept} >= hashes_of(best) and len(kept) <= len(best) + 1, names
        return took

    def theirs() -> float:
        with bench.scratch() as thumbnails:
            took, _ = bench.timed(lambda: write_thumbnails(pairs, 512, f"{thumbnails}/%s.jpg"))
            assert len(files_in(thumbnails)) == len(pairs)
        return took

    return Comparison(f"`keep-best --all` of {len(best)} pairs", ours, "two `vipsthumbnail`", theirs)


if __name__ == "__main__":
    main(__doc__, {"filter": filter_for_member, "slider": slider, "verify": verify, "keep-best": keep_best})
