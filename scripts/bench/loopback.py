"""Peers on loopback for benchmarks: users of one central, each with a home of their own. `a` owns the album `trip`."""

import json
import os
import subprocess
import sys
from pathlib import Path
from typing import Any

sys.path.append(str(Path(__file__).resolve().parent.parent / "lib"))

from driver import KEEP_TO_ITSELF, Driver, Failed, stop
from syncthing import until

QUIET: dict[str, Any] = {"stdout": subprocess.DEVNULL, "stderr": subprocess.DEVNULL}


class Peers:
    def __init__(self, program: str | Path, at: Path) -> None:
        self.program, self.at = program, at
        at.mkdir()
        (at / "pw").write_text("a password of benches\n")
        self.env = {**os.environ, **KEEP_TO_ITSELF, "XDG_RUNTIME_DIR": str(at), "XDG_CONFIG_HOME": str(at / "config")}
        self.env["CALOTYPE_CENTRAL_DIR"] = str(at / "central")
        self.running: dict[str, subprocess.Popen[bytes]] = {}

    def driver(self, user: str, *words: str | Path) -> Driver:
        return Driver(self.command(user, *words), self.at, self.env)

    def start(self, user: str, *words: str | Path, **streams: object) -> subprocess.Popen[bytes]:
        return self.driver(user, *words).start(**{**QUIET, **streams})

    def run(self, user: str, *words: str | Path, **streams: object) -> subprocess.CompletedProcess[bytes]:
        return self.driver(user, *words).run(check=True, **{**QUIET, **streams})

    def ask(self, user: str, *words: str | Path) -> dict[str, Any]:
        """Runs a command that has to work, and returns its reply."""
        result = self.driver(user, "--json", *words).run(check=False, capture_output=True, text=True)
        if result.returncode != 0:
            raise Failed(f"{words[0]} ended with {result.returncode}: {result.stdout[-2000:]}{result.stderr}")
        return dict(json.loads(result.stdout.splitlines()[-1]))

    def command(self, user: str, *words: str | Path) -> list[str | Path]:
        return [self.program, "--home", self.at / user, "--no-lan", "--no-mdns", "--no-internet", *words]

    def up(self, user: str) -> None:
        account = ["--user", user, "--register", "--password-file", "pw"]
        self.running[user] = self.driver(user, "up").serve(*account, ready=self.at / f"{user}.ready", **QUIET)

    def down(self, user: str) -> None:
        stop(self.running.pop(user))

    def join(self, user: str) -> None:
        self.run("a", "add-user", user)
        self.run(user, "enter-album", "trip")

    def all_at(self, user: str, pictures: int) -> None:
        """Waits until that user has all files that `a` has, who has at least so many."""
        until(lambda: self.blobs(user) >= self.blobs("a") >= pictures)

    def blobs(self, user: str) -> int:
        return sum(len(files) for _, _, files in os.walk(self.at / user / "blobs"))

    def resident_mb(self, user: str) -> float:
        status = Path(f"/proc/{self.running[user].pid}/status").read_text()
        return int(status.split("VmRSS:")[1].split()[0]) / 1000
