"""The page of the job service in a real browser, under the path /lab/ of a real nginx: uploads that take long, and leaving meanwhile.

    lab_uploads.py BROWSER CALOTYPE_LAB FOLDER SHOTS SONG PICTURE…
"""

import json
import shutil
import socket
import subprocess
import sys
import time
from contextlib import ExitStack
from pathlib import Path
from typing import Any

from driver import DEADLINE_SECONDS
from gallery import Browser
from lab_mishaps import ROW, Lab, log_in, start

STATE = f"{ROW}?.querySelector('.head p').innerText"
# nginx cannot choose a free port. So one is held at 127.0.0.1, and nginx takes it at this other address of the machine.
PROXY_HOST = "127.0.0.80"


class SlowBrowser(Browser):
    """A browser that can hold uploads back, and that answers the question before leaving a page."""

    def __init__(self, program: str, profile: str) -> None:
        self.held: list[str] = []
        self.questions: list[str] = []
        super().__init__(program, profile)

    def listen(self, method: str | None, params: dict[str, Any]) -> None:
        super().listen(method, params)
        if method == "Fetch.requestPaused":
            self.held.append(params["requestId"])
        if method == "Page.javascriptDialogOpening":
            self.questions.append(params["type"])

    def hold_uploads(self) -> None:
        self.ask("Fetch.enable", patterns=[{"urlPattern": "*/workloads/*/missing/*"}, {"urlPattern": "*/lab/music?name=*"}])

    def wait_for(self, events: list[str]) -> str:
        """Takes the next of these events. The browser's events are read only while it is asked something."""
        end = time.monotonic() + DEADLINE_SECONDS
        while not events:
            assert time.monotonic() < end, "the browser has not sent the event"
            self.ask("Page.bringToFront")
            time.sleep(0.02)
        return events.pop(0)

    def pass_uploads(self, count: int) -> None:
        for _ in range(count):
            self.ask("Fetch.continueRequest", requestId=self.wait_for(self.held))

    def reload_after_question(self, *, is_leaving: bool) -> None:
        self.eval("window.isOld = true; setTimeout(() => location.reload(), 100)")
        assert self.wait_for(self.questions) == "beforeunload"
        self.ask("Page.handleJavaScriptDialog", accept=is_leaving)


def start_proxy(lab: Lab) -> str:
    """Starts nginx, which has the service under /lab/ and nothing anywhere else. Returns its address."""
    held = lab.processes.enter_context(socket.create_server(("127.0.0.1", 0)))
    address = f"{PROXY_HOST}:{held.getsockname()[1]}"

    temporary = " ".join(f"{name}_temp_path {name};" for name in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
    locations = f"location / {{ return 404; }} location /lab/ {{ proxy_pass http://{lab.address}/; client_max_body_size 0; }}"
    http = f"access_log off; {temporary} server {{ listen {address}; {locations} }}"
    (lab.folder / "nginx.conf").write_text(f"daemon off; master_process off; pid pid; events {{}} http {{ {http} }}")

    nginx = subprocess.Popen(["nginx", "-e", "nginx.log", "-c", "nginx.conf", "-p", lab.folder])
    lab.processes.callback(nginx.wait)
    lab.processes.callback(nginx.terminate)

    end = time.monotonic() + DEADLINE_SECONDS
    while not (lab.folder / "pid").exists():
        assert nginx.poll() is None and time.monotonic() < end, "nginx did not start"
        time.sleep(0.02)
    return address


def counting(it: SlowBrowser, shots: str, pictures: list[str]) -> None:
    start(it, "sepia", pictures[:5])
    it.pass_uploads(2)
    it.until("files that are still to come are counted", f"{STATE} === 'sepia · 2 of 5 done · 3 still uploading'")
    assert it.eval(f"{ROW}.querySelector('.actions').innerText") == "Cancel"
    it.shoot(shots, "uploading")

    it.reload_after_question(is_leaving=False)
    it.pass_uploads(3)
    it.until("whoever stays gets all results", f"{STATE} === 'sepia · 5 of 5 done' && {ROW}.querySelector('.actions a')")
    size = it.eval_later(f"fetch({ROW}.querySelector('.actions a').href).then(answer => answer.blob()).then(blob => blob.size)")
    assert size > 1000, size

    it.eval("window.isOld = true; location.reload()")
    it.until("afterwards the page is left without a question", f"!window.isOld && {ROW}")
    assert not it.questions


def leaving(it: SlowBrowser, pictures: list[str]) -> None:
    start(it, "invert", pictures[:3])
    it.pass_uploads(1)
    it.wait_for(it.held)
    it.reload_after_question(is_leaving=True)
    it.until("whoever leaves is told what is missing", f"!window.isOld && {STATE} === 'invert · 1 of 3 done · 2 not uploaded'")
    # The old page may have begun its next upload while it was being left.
    it.held.clear()


def cancelling(it: SlowBrowser, pictures: list[str]) -> None:
    start(it, "flip:h", pictures[:3])
    it.wait_for(it.held)
    it.until("nothing has arrived yet", f"{STATE} === 'flip:h · 0 of 3 done · 3 still uploading'")
    it.click("#workloads .actions button")
    it.until("Cancel ends the uploads", f"{STATE} === 'flip:h · 0 of 3 done · 3 not uploaded · cancelled'")
    assert not it.held, "another upload has begun"
    assert not it.eval("!!document.querySelector('#uploads li, footer p:not([hidden])')")


def quoted_name(it: SlowBrowser, folder: Path, picture: str) -> None:
    start(it, "grayscale", [str(shutil.copy(picture, folder / 'the "best".png'))])
    it.pass_uploads(1)
    caption = json.dumps('the "best"-grayscale.png')
    it.until("a quote in a name stays a quote", f"{ROW}?.querySelector('.results figcaption')?.innerText === {caption}")
    it.eval(f"{ROW}.scrollIntoView()")
    it.until("its result is shown", f"{ROW}.querySelector('.results img').naturalWidth > 0")


def song_upload(it: SlowBrowser, song: str) -> None:
    it.choose("#files", [song])
    it.until("a song is on its way", "document.querySelector('#uploads li')")
    it.click("#workers")
    it.reload_after_question(is_leaving=False)
    it.pass_uploads(1)
    it.until("it is taken apart", "document.querySelectorAll('#songs .part').length === 4")
    it.click(".play")
    it.until("it plays", "document.querySelector('#songs li').player.meter && document.querySelector('#songs li').player.level() > 0.01")
    assert it.eval("[...document.querySelectorAll('a')].every(link => link.pathname.startsWith('/lab/'))")


def main(browser: str, program: str, work: str, shots: str, song: str, *pictures: str) -> None:
    folder = Path(work)
    folder.mkdir()

    with ExitStack() as processes:
        lab = Lab(program, folder, processes)
        lab.worker()
        address = start_proxy(lab)

        it = SlowBrowser(browser, f"{work}/profile")
        processes.callback(it.process.wait)
        processes.callback(it.process.terminate)
        it.width(1280, 800)
        it.hold_uploads()

        it.ask("Page.navigate", url=f"http://{address}/lab")
        log_in(it, "ann")

        counting(it, shots, list(pictures))
        leaving(it, list(pictures))
        cancelling(it, list(pictures))
        quoted_name(it, folder, pictures[0])
        song_upload(it, song)
        # A file that the page asks for outside /lab/ would be noted here.
        assert not it.complaints, it.complaints


if __name__ == "__main__":
    main(*sys.argv[1:])
