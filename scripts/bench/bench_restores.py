"""Times the commands that check or restore all photos, beside plain tools. `beside.py` has the method and the flags.

    python3 scripts/bench/bench_restores.py PROGRAM [--rows ROW…] [--sizes small large]

`cp -r` and `sync` copy the very folder that calotype reads, on the same disk. That is how somebody would restore it, or try whether
it can be read, without calotype. They neither decrypt nor check anything. `rehearse` writes no photo, whereas `cp` does. The times
of `restore-backup` and `recover` include the start of a new home, and that of `recover` the hashing of a password.

`fsck` is beside `b3sum` on one thread, which computes the same hash of the same stored files. It reads no history.

It needs ffmpeg and b3sum.
"""

from collections.abc import Callable
from functools import cache, partial
from pathlib import Path

from bench_films import copy_and_sync, run
from beside import Bench, Comparison, files_in, hashes_of, main


@cache
def vault_of(bench: Bench) -> Path:
    vault = bench.folder / "vault"
    bench.home.ask("a", "add-vault", vault, "--all-albums")
    bench.home.ask("a", "sync", "--timeout", "10m")
    return vault


@cache
def backup_of(bench: Bench) -> Path:
    backup = bench.folder / "backup"
    bench.home.ask("a", "backup", backup)
    return backup


def seconds_to_copy(bench: Bench, source: Path) -> float:
    with bench.scratch() as folder:
        took, _ = bench.timed(lambda: copy_and_sync(source, folder / "copy"))
        assert len(files_in(folder)) == len(files_in(source))
    return took


def seconds_to_rehearse(bench: Bench, source: Path) -> float:
    took, reply = bench.timed(lambda: bench.home.ask("a", "rehearse", source))
    (copy,) = reply["copies"]
    assert copy["photos_read"] == len(bench.photos) and not copy["faults"], copy
    assert copy["bytes_read"] >= sum(photo.stat().st_size for photo in bench.photos), copy
    return took


def seconds_to_restore(bench: Bench, *words: str | Path) -> float:
    """Runs the command on a new computer, which must then have every photo."""
    with bench.new_peers() as peers:
        took, _ = bench.timed(lambda: peers.ask("a", *words))
        assert hashes_of(bench.photos) <= hashes_of(files_in(peers.at / "a/blobs"))
    return took


def beside_copying(bench: Bench, title: str, ours: Callable[[], float], source: Path) -> Comparison:
    return Comparison(f"{title} with {len(bench.photos)} photos", ours, "`cp -r` and `sync`", partial(seconds_to_copy, bench, source))


def rehearse_vault(bench: Bench) -> Comparison:
    vault = vault_of(bench)
    return beside_copying(bench, "`rehearse` of a vault", partial(seconds_to_rehearse, bench, vault), vault)


def rehearse_backup(bench: Bench) -> Comparison:
    backup = backup_of(bench)
    return beside_copying(bench, "`rehearse` of a backup", partial(seconds_to_rehearse, bench, backup), backup)


def restore_backup(bench: Bench) -> Comparison:
    backup = backup_of(bench)
    return beside_copying(bench, "`restore-backup`", partial(seconds_to_restore, bench, "restore-backup", backup), backup)


def recover(bench: Bench) -> Comparison:
    vault = vault_of(bench)

    def ours() -> float:
        # The recovered computer writes to its vault, and must not meet the first one there.
        with bench.scratch() as folder:
            copy_and_sync(vault, folder / "vault")
            secrets: list[str | Path] = ["--words-file", bench.home.at / "words", "--password-file", "pw"]
            return seconds_to_restore(bench, "recover", "a", "--vault", folder / "vault", *secrets)

    return beside_copying(bench, "`recover --vault`", ours, vault)


def fsck(bench: Bench) -> Comparison:
    stored = files_in(bench.home.at / "a/blobs")

    def ours() -> float:
        took, report = bench.timed(lambda: bench.home.ask("a", "fsck"))
        assert report["image_bytes"] == sum(path.stat().st_size for path in stored), report
        return took

    def theirs() -> float:
        took, _ = bench.timed(lambda: run("b3sum", "--num-threads", "1", *stored))
        return took

    return Comparison(f"`fsck` with {len(bench.photos)} photos", ours, "`b3sum --num-threads 1`", theirs)


if __name__ == "__main__":
    rows = {"fsck": fsck, "rehearse-backup": rehearse_backup, "restore-backup": restore_backup, "rehearse-vault": rehearse_vault, "recover": recover}
    main(__doc__, rows)
