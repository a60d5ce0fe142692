"""Syncthing on loopback or in network namespaces, as a peer of our benchmarks: it announces itself to nobody, and uses no relay, port mapping, report or upgrade."""

import json
import os
import pathlib
import re
import socket
import subprocess
import sys
import time
import urllib.request

sys.path.append(str(pathlib.Path(__file__).resolve().parent.parent / "lib"))

from driver import DEADLINE_SECONDS

KEY = "benchmark"


def free_port():
    with socket.socket() as one:
        one.bind(("127.0.0.1", 0))
        return one.getsockname()[1]


class Device:
    """One that shares the folder `shared` with others."""

    def __init__(self, folder, address="127.0.0.1", namespace=None):
        self.address, self.inside = address, ["ip", "netns", "exec", namespace] if namespace else []
        self.home, self.shared = pathlib.Path(folder) / "home", pathlib.Path(folder) / "shared"
        self.shared.mkdir(parents=True)
        (self.shared / ".stfolder").mkdir()
        subprocess.run(["syncthing", "generate", "--home", self.home], check=True, capture_output=True)
        self.id = re.search(r'<device id="([A-Z0-9-]+)"', (self.home / "config.xml").read_text()).group(1)
        self.port, self.api, self.process = free_port(), free_port(), None

    def start(self, others):
        devices = "".join(
            f'<device id="{it.id}" name="{it.port}"><address>tcp://{it.address}:{it.port}</address></device>'
            for it in [self, *others]
        )
        members = "".join(f'<device id="{it.id}"/>' for it in [self, *others])
        off = ["globalAnnounceEnabled", "localAnnounceEnabled", "relaysEnabled", "natEnabled", "startBrowser"]
        off += ["crashReportingEnabled", "announceLANAddresses"]
        options = "".join(f"<{name}>false</{name}>" for name in off)
        (self.home / "config.xml").write_text(
            f"""<configuration version="36">
            <folder id="shared" path="{self.shared}" type="sendreceive" rescanIntervalS="0" fsWatcherEnabled="false">{members}</folder>
            {devices}
            <gui enabled="true" tls="false"><address>127.0.0.1:{self.api}</address><apikey>{KEY}</apikey></gui>
            <options><listenAddress>tcp://{self.address}:{self.port}</listenAddress>{options}<urAccepted>-1</urAccepted>
            <autoUpgradeIntervalH>0</autoUpgradeIntervalH><reconnectionIntervalS>1</reconnectionIntervalS></options>
            </configuration>"""
        )
        command = [*self.inside, "syncthing", "serve", "--home", self.home, "--no-browser", "--no-restart", "--no-upgrade"]
        self.process = subprocess.Popen(
            command, env={**os.environ, "STNOUPGRADE": "1"}, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL
        )
        until(lambda: self.ask("system/ping"))

    def ask(self, what, post=False):
        if self.inside:
            curl = ["curl", "-sfX", "POST" if post else "GET", "-H", f"X-API-Key: {KEY}", f"http://127.0.0.1:{self.api}/rest/{what}"]
            answer = subprocess.run([*self.inside, *curl], capture_output=True)
            return None if answer.returncode else json.loads(answer.stdout or "{}") or True
        request = urllib.request.Request(
            f"http://127.0.0.1:{self.api}/rest/{what}", method="POST" if post else "GET", headers={"X-API-Key": KEY}
        )
        try:
            with urllib.request.urlopen(request, timeout=DEADLINE_SECONDS) as answer:
                return json.loads(answer.read() or "{}") or True
        except OSError:
            return None

    def is_linked(self):
        return self.links() > 0

    def links(self):
        told = self.ask("system/connections") or {}
        return sum(it["connected"] for it in told.get("connections", {}).values())

    def has(self, files):
        told = self.ask("db/status?folder=shared") or {}
        return told.get("localFiles") == files and told.get("needFiles") == 0

    def stop(self):
        self.process.terminate()
        self.process.wait()


def until(there):
    deadline = time.monotonic() + DEADLINE_SECONDS
    while not there():
        if time.monotonic() > deadline:
            raise TimeoutError
        time.sleep(0.02)
