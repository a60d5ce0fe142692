"""Times the exports that make new pictures, beside two `vipsthumbnail` processes. `beside.py` has the method and the flags.

    python3 scripts/bench/bench_deliveries.py PROGRAM [--rows ROW…] [--sizes small large]

libvips writes as many JPEGs, of the same size and quality, and enlarges none. Two processes keep two cores busy. It does less
than calotype in one respect: it checks no original against its hash. For `--web` it makes the small picture from the large one,
so that it too decodes each photo only once. It needs ffmpeg and libvips-tools.
"""

import subprocess
from collections.abc import Callable
from pathlib import Path

from bench_films import write_thumbnails
from beside import Bench, Comparison, files_in, main

DELIVERED_PHOTOS = 24


def long_sides(jpegs: list[Path]) -> list[int]:
    widths, heights = (subprocess.check_output(["vipsheader", "-f", field, *jpegs]).split() for field in ("width", "height"))
    return [max(int(width), int(height)) for width, height in zip(widths, heights)]


def writing(bench: Bench, write: Callable[[Path], object], photos: list[Path], *sides: int) -> Callable[[], float]:
    """A side of a comparison. `write` has to fill an empty folder with a JPEG of each photo in each of these sizes."""
    expected = sorted(min(side, own_side) for own_side in long_sides(photos) for side in sides)

    def turn() -> float:
        with bench.scratch() as folder:
            took, _ = bench.timed(lambda: write(folder))
            written = sorted(long_sides([path for path in files_in(folder) if path.suffix == ".jpg"]))
        assert written == expected, f"the long sides are {written}"
        return took

    return turn


def export_size(bench: Bench) -> Comparison:
    home, photos = bench.home, bench.photos
    ours = writing(bench, lambda folder: home.ask("a", "export", folder, "--size", "2048"), photos, 2048)
    theirs = writing(bench, lambda folder: write_thumbnails(photos, 2048, f"{folder}/%s.jpg[Q=85]"), photos, 2048)
    return Comparison(f"`export --size 2048` of {len(photos)} photos", ours, "two `vipsthumbnail`", theirs)


def export_web(bench: Bench) -> Comparison:
    home, photos = bench.home, bench.photos

    def write_both_sizes(folder: Path) -> None:
        write_thumbnails(photos, 2048, f"{folder}/%s.jpg[Q=80]")
        write_thumbnails(files_in(folder), 512, f"{folder}/small_%s.jpg[Q=80]")

    ours = writing(bench, lambda folder: home.ask("a", "export", "--web", folder), photos, 2048, 512)
    theirs = writing(bench, write_both_sizes, photos, 2048, 512)
    return Comparison(f"`export --web` of {len(photos)} photos", ours, "two `vipsthumbnail`", theirs)


def delivery(bench: Bench) -> Comparison:
    home, photos = bench.home, bench.photos[:DELIVERED_PHOTOS]
    home.ask("a", "tag", "best", *(photo.name for photo in photos))
    flags = ["--tag", "best", "--sort", "taken", "--size", "3000", "--credit", "--as", "weekend-##"]

    ours = writing(bench, lambda folder: home.ask("a", "export", folder, *flags), photos, 3000)
    theirs = writing(bench, lambda folder: write_thumbnails(photos, 3000, f"{folder}/%s.jpg[Q=85]"), photos, 3000)
    return Comparison(f"`export --size 3000 --credit --as` of {len(photos)} photos", ours, "two `vipsthumbnail`", theirs)


if __name__ == "__main__":
    main(__doc__, {"size": export_size, "web": export_web, "delivery": delivery})
