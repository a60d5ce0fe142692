"""Times the commands that bring stored photos into an album, beside the same with folders. `beside.py` has the method and the flags.

    python3 scripts/bench/bench_moves.py PROGRAM [--rows ROW…] [--sizes small large]

None of these commands copies a photo's bytes, and each is durable when it ends. So `copy-image` is beside hard links (`cp -al`)
and `sync`. `move-image` and `held accept` are beside `mv` and `sync`. A folder has no signed history, so these baselines take only
milliseconds: read the times, and not only the ratios. It needs ffmpeg and b3sum.
"""

import hashlib
import itertools
from functools import partial
from pathlib import Path

from bench_films import run
from beside import Bench, Comparison, files_in, hashes_of, images_in, main
from syncthing import until


def seconds_with_folders(bench: Bench, *command: str) -> float:
    """The command gets all photos, and an empty folder for them."""
    with bench.scratch() as source, bench.scratch() as target:
        run("cp", "-al", *bench.photos, source)
        words: list[str | Path] = [*command, *files_in(source), target]

        def run_and_sync() -> None:
            run(*words)
            run("sync")

        took, _ = bench.timed(run_and_sync)
        assert len(files_in(target)) == len(bench.photos)
    return took


def copy_image(bench: Bench) -> Comparison:
    home, numbers = bench.home, itertools.count()

    def ours() -> float:
        target = f"copied-{next(numbers)}"
        home.ask("a", "create-album", target)

        took, _ = bench.timed(lambda: home.ask("a", "copy-image", "*", "--album", "trip", "--to", target))
        assert {image["hash"] for image in images_in(home, target)} == hashes_of(bench.photos)
        return took

    return Comparison(f"`copy-image` of {len(bench.photos)} photos", ours, "`cp -al` and `sync`", partial(seconds_with_folders, bench, "cp", "-al"))


def move_image(bench: Bench) -> Comparison:
    home, numbers = bench.home, itertools.count()

    def ours() -> float:
        number = next(numbers)
        source, target = f"from-{number}", f"to-{number}"
        home.ask("a", "create-album", source)
        home.ask("a", "create-album", target)
        home.ask("a", "copy-image", "*", "--album", "trip", "--to", source)

        took, _ = bench.timed(lambda: home.ask("a", "move-image", "*", "--album", source, "--to", target, "--yes"))
        assert {image["hash"] for image in images_in(home, target)} == hashes_of(bench.photos)
        assert not images_in(home, source)
        return took

    return Comparison(f"`move-image` of {len(bench.photos)} photos", ours, "`mv` and `sync`", partial(seconds_with_folders, bench, "mv"))


def held_accept(bench: Bench) -> Comparison:
    count = len(bench.photos)
    # Entries without files, each in a change of its own. Accepting them reads no file.
    script = "".join(f"/addImage {number}.jpg {hashlib.sha256(b'%d' % number).hexdigest()} 1000\n" for number in range(count))

    def ours() -> float:
        with bench.new_album("b") as peers:
            # `b` adds while `a` is off, and `a` demotes `b` without having seen that.
            peers.down("a")
            peers.run("b", "--no-sync", input=script.encode())
            peers.down("b")
            peers.up("a")
            peers.ask("a", "set-role", "b", "viewer")
            peers.up("b")
            until(lambda: sum(change["images"] for change in peers.ask("a", "held")["held"]) == count)
            assert not images_in(peers, "trip")

            took, _ = bench.timed(lambda: peers.ask("a", "held", "accept", "b", "--yes"))
            assert len(images_in(peers, "trip")) == count
        return took

    return Comparison(f"`held accept` of {count} additions", ours, "`mv` and `sync`", partial(seconds_with_folders, bench, "mv"))


if __name__ == "__main__":
    main(__doc__, {"copy-image": copy_image, "move-image": move_image, "held-accept": held_accept})
