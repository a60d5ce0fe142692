"""What the scripts for vaults stand on: members that have no way to each other, and storage servers on loopback."""

import json
import os
import shutil
import socket
import subprocess
import sys
import time
from collections.abc import Iterable, Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path
from typing import Any

SCRIPTS = Path(__file__).resolve().parent.parent
sys.path += [str(SCRIPTS / "bench"), str(SCRIPTS / "lib")]

from driver import DEADLINE_SECONDS, Driver, environment, logged, running, stop
from syncthing import Device, free_port, until

PROGRAM = Path(os.environ.get("CALOTYPE", SCRIPTS.parent / "target/debug/calotype")).resolve()
USER, SECRET = "family", "the-secret-of-the-storage"
DAV_MODULE = Path("/usr/lib/nginx/modules/ngx_http_dav_ext_module.so")
FAKETIME = next(Path("/usr/lib").glob("*/faketime/libfaketimeMT.so.1"), None)
# A `sync` that has to succeed.
SYNC = ("sync", "--timeout", f"{DEADLINE_SECONDS}s")
Words = list[str | Path]


def skip(reason: str) -> None:
    subprocess.run(["bash", "-c", 'source "$1"; skip "$2"', sys.argv[0], SCRIPTS / "lib/skip.sh", reason], check=True)


def files_in(folder: Path) -> list[Path]:
    return sorted(path for path in folder.rglob("*") if path.is_file())


def fake_clock(setting: str) -> dict[str, str]:
    """The variables that give a process another wall clock, such as "+31d", or "+0 x60" for a faster one. Timeouts keep their length."""
    return {"LD_PRELOAD": str(FAKETIME), "FAKETIME": setting, "FAKETIME_DONT_FAKE_MONOTONIC": "1", "NO_FAKE_STAT": "1"}


class Machine:
    """It has a home and a central of its own, and looks for no peer."""

    def __init__(self, world: Path, name: str, program: Path = PROGRAM) -> None:
        self.name, self.folder = name, world / name
        self.folder.mkdir(mode=0o700)
        (self.folder / ".config/calotype").mkdir(parents=True)
        (self.folder / ".config/calotype/config.toml").write_text('purge_delay = "0s"\nlan = false\nmdns = false\ninternet = false\n')
        (self.folder / "password").write_text("a password of tests\n")
        self.command: Words = [program, "--home", "home", "--device-name", name, "--no-input"]
        # For the environment of its single commands.
        self.variables: dict[str, str] = {}

    def driver(self, **variables: str) -> Driver:
        return Driver(self.command, self.folder, environment(self.folder, **variables))

    def attempt(self, *words: str | Path) -> subprocess.CompletedProcess[str]:
        run = self.driver(**self.variables).run("--json", *words, input="", capture_output=True, text=True, check=False)
        assert SECRET not in run.stdout + run.stderr, f"{words[0]} shows the secret"
        return run

    def __call__(self, *words: str | Path) -> dict[str, Any]:
        """Runs a command that has to work, and returns its reply."""
        run = self.attempt(*words)
        assert run.returncode == 0, f"{self.name}: {words[0]} ended with {run.returncode}: {run.stdout[-2000:]}{run.stderr}"
        return json.loads(run.stdout.splitlines()[-1])

    def script(self, lines: Iterable[str]) -> None:
        """Runs lines such as `/createAlbum trip` in one process. All have to work."""
        text = "\n".join(lines)
        run = self.driver().run(input=text, capture_output=True, text=True, check=False)
        assert run.returncode == 0, f"{self.name}: a script ended with {run.returncode}: {run.stdout[-2000:]}{run.stderr}"

    def register(self) -> str:
        """Returns the 24 words."""
        return self("register", self.name, "--password-file", "password")["recovery_words"]

    def sync(self) -> dict[str, Any]:
        # The benchmarks sync whole libraries over slow lines with this, which takes longer than the deadline.
        return self("sync", "--timeout", "1h")

    def images(self, *flags: str) -> dict[str, Any]:
        return {image["name"]: image for image in self("--no-sync", "get-images", *flags)["images"]}

    def digest(self) -> str:
        return self("--no-sync", "get-or-set", "--limit", "0")["digest"]

    @contextmanager
    def up(self, **variables: str) -> Iterator[subprocess.Popen[bytes]]:
        with logged(self.folder) as streams:
            process = self.driver(**variables).serve("up", ready=self.folder / "ready", **streams)

        try:
            yield process
        finally:
            stop(process)


class Storage:
    """A plain folder. `data` has all that the storage's owner can see. Servers end with `stack`."""

    PROGRAM: str | None = None

    def __init__(self, world: Path, stack: ExitStack) -> None:
        self.folder, self.stack, self.port = world / "storage", stack, free_port()
        self.data = self.folder / "data/photos"
        self.data.mkdir(parents=True)
        self.secret_flags: Words = []
        self.start()

    @classmethod
    def is_installed(cls) -> bool:
        return cls.PROGRAM is None or bool(shutil.which(cls.PROGRAM))

    def start(self) -> None:
        pass

    def place(self, machine: Machine) -> str:
        return str(self.data / "album")

    def settle(self) -> None:
        """Waits until all machines see the same files."""

    def serve(self, *words: str | Path, **variables: str) -> None:
        def listens() -> bool:
            with socket.socket() as probe:
                return probe.connect_ex(("127.0.0.1", self.port)) == 0

        (self.folder / "secret").write_text(f"{USER}:{SECRET}\n")
        self.secret_flags = ["--secret-file", self.folder / "secret"]
        self.stack.enter_context(running([str(self.PROGRAM), *words], self.folder, listens, **variables))


class Syncthing(Storage):
    """Alice has one copy of the folder, and all other machines the other."""

    PROGRAM = "syncthing"

    def start(self) -> None:
        self.devices = [Device(self.folder / name) for name in "ab"]
        self.data = self.devices[1].shared
        for device, other in (self.devices, self.devices[::-1]):
            device.start([other])
            self.stack.callback(device.stop)

    def place(self, machine: Machine) -> str:
        return str(self.devices[machine.name != "alice"].shared / "album")

    def settle(self) -> None:
        def are_equal() -> bool:
            time.sleep(0.3)
            for device in self.devices:
                device.ask("db/scan?folder=shared", post=True)
            first, second = ([path.name for path in files_in(device.shared / "album")] for device in self.devices)
            return first == second

        until(are_equal)


class Minio(Storage):
    PROGRAM = "minio"

    def start(self) -> None:
        settings = {"MINIO_ROOT_USER": USER, "MINIO_ROOT_PASSWORD": SECRET, "MINIO_BROWSER": "off", "MINIO_UPDATE": "off"}
        self.serve("server", "data", "--address", f"127.0.0.1:{self.port}", **settings)
        # Its port answers before it has read its settings.
        until(lambda: "API: http" in (self.folder / "output").read_text())

    def place(self, machine: Machine) -> str:
        return self.place_at(self.port)

    @staticmethod
    def place_at(port: int) -> str:
        return f"s3://photos/album?endpoint=http://127.0.0.1:{port}"


class WebDav(Storage):
    def place(self, machine: Machine) -> str:
        return f"http://127.0.0.1:{self.port}/photos/album"


class Rclone(WebDav):
    PROGRAM = "rclone"

    def start(self) -> None:
        self.serve("serve", "webdav", "data", "--addr", f"127.0.0.1:{self.port}", "--user", USER, "--pass", SECRET)


class Nginx(WebDav):
    PROGRAM = "nginx"

    @classmethod
    def is_installed(cls) -> bool:
        return super().is_installed() and DAV_MODULE.exists()

    def start(self) -> None:
        temp = "".join(f"{kind}_temp_path tmp;" for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
        (self.folder / "users").write_text(f"{USER}:{{PLAIN}}{SECRET}\n")
        (self.folder / "nginx.conf").write_text(
            f"""load_module {DAV_MODULE}; daemon off; master_process off; pid pid; events {{}}
            http {{ {temp} access_log requests; server {{ listen 127.0.0.1:{self.port}; root data; client_max_body_size 32m;
              auth_basic share; auth_basic_user_file users; dav_methods PUT DELETE MKCOL COPY; dav_ext_methods PROPFIND; }} }}"""
        )
        self.serve("-e", "stderr", "-c", "nginx.conf", "-p", self.folder)

    def requests(self) -> int:
        return (self.folder / "requests").read_bytes().count(b"\n")


def make_photos(folder: Path, count: int, size: int = 0, pixels: tuple[int, int] = (400, 300)) -> list[Path]:
    """JPEGs of noise. Comments of random bytes fill each up to `size`."""
    subprocess.run([sys.executable, SCRIPTS / "lib/small_jpegs.py", folder, str(count), *map(str, pixels)], check=True)
    for path in files_in(folder) if size else []:
        jpeg = path.read_bytes()
        lengths = [min(rest, 60_000) for rest in range(size - len(jpeg), 0, -60_000)]
        comments = b"".join(b"\xff\xfe" + (length + 2).to_bytes(2, "big") + os.urandom(length) for length in lengths)
        path.write_bytes(jpeg[:2] + comments + jpeg[2:])
    return files_in(folder)
