"""Times the job service on PostgreSQL beside the same on SQLite. `beside.py` has the method and the flags.

    python3 scripts/bench/bench_postgres.py CALOTYPE_LAB [--sizes small large]

Two workers turn PNG frames grey, from the first upload to the last result, as in `bench_workers.py`. That filter is quick, so the
database has as large a share of the time as it can have. Each turn has an empty database. The script starts a PostgreSQL of its own
with the default settings, which sync each commit. It is reached by a Unix socket, and shares the cores. It needs ffmpeg too.
"""

import itertools
import os
import shutil
import signal
import subprocess
import tempfile
import urllib.parse
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from bench_workers import PLAIN, make_pictures, measure
from beside import Bench, Comparison, main

# isort: split
from driver import logged, stop, wait_until_ready


def folder_of_programs() -> Path:
    # Debian keeps them outside the PATH.
    initdb = shutil.which("initdb") or max(Path("/usr/lib/postgresql").glob("*/bin/initdb"), default=None)
    assert initdb, "PostgreSQL is not installed"
    return Path(initdb).resolve().parent


@contextmanager
def postgres(programs: Path) -> Iterator[str]:
    """Gives the folder of its socket."""
    with tempfile.TemporaryDirectory() as folder:
        options: dict[str, Any] = {"cwd": folder}
        # PostgreSQL does not run as root.
        if os.geteuid() == 0:
            shutil.chown(folder, "nobody")
            options["user"] = "nobody"

        def is_ready() -> bool:
            return subprocess.run([programs / "pg_isready", "--quiet", "-h", folder, "-U", "lab"], check=False).returncode == 0

        with logged(Path(folder)) as streams:
            initdb: list[str | Path] = [programs / "initdb", "-D", "data", "-U", "lab", "--auth=trust", "-E", "UTF8", "--locale=C"]
            subprocess.run(initdb, check=True, stdout=subprocess.DEVNULL, **options)
            server = subprocess.Popen([programs / "postgres", "-D", "data", "-k", folder, "-c", "listen_addresses="], **options, **streams)
            wait_until_ready(server, is_ready)
        try:
            yield folder
        finally:
            stop(server, signal.SIGINT)


def frames(bench: Bench) -> Comparison:
    programs = folder_of_programs()
    socket_folder = bench.stack.enter_context(postgres(programs))
    pictures = make_pictures("1280x720")[: bench.size.photos]
    numbers = itertools.count()

    def turn(database: str | None = None) -> float:
        os.sync()
        run = measure(str(bench.program), [PLAIN, PLAIN], "grayscale", pictures, database)
        assert run.done == len(pictures), run
        return run.seconds

    def on_postgres() -> float:
        name = f"turn{next(numbers)}"
        subprocess.run([programs / "createdb", "-h", socket_folder, "-U", "lab", name], check=True)
        return turn(f"postgres://lab@{urllib.parse.quote(socket_folder, safe='')}/{name}")

    return Comparison(f"the job service on PostgreSQL, {len(pictures)} frames of 1280×720", on_postgres, "on SQLite", turn)


if __name__ == "__main__":
    main(__doc__, {"frames": frames})
