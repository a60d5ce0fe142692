"""Opens a published album and the page of `calotype tv` in Chromium 87, the engine of LG's televisions of 2022, and uses them by a remote control's keys.
It also answers the published album with a photo and a comment.

    pip install PyQt5==5.15.11 PyQtWebEngine==5.15.7
    python3 scripts/publish/old_browser.py [FOLDER FOR SCREENSHOTS]

CALOTYPE names the program. Qt's engine has no H.264, so films are not tried.
"""

import importlib
import importlib.util
import os
import shutil
import sys
import tempfile
import time
from pathlib import Path
from typing import Any

sys.path.append(str(Path(__file__).resolve().parent.parent / "vault"))

from storages import DEADLINE_SECONDS, SCRIPTS, Machine, free_port, make_photos, skip
from web_server import from_how_to, start_nginx

if not importlib.util.find_spec("PyQt5") or not shutil.which("nginx"):
    skip("no nginx here, or no PyQt5 with PyQtWebEngine")
    sys.exit()

os.environ["QT_QPA_PLATFORM"] = "offscreen"
os.environ["QT_QUICK_BACKEND"] = "software"
os.environ["QTWEBENGINE_CHROMIUM_FLAGS"] = "--disable-gpu --disable-background-networking --no-proxy-server"
if os.geteuid() == 0:
    os.environ["QTWEBENGINE_DISABLE_SANDBOX"] = "1"

# By name, because the type checker runs where Qt is not installed.
core = importlib.import_module("PyQt5.QtCore")
engine = importlib.import_module("PyQt5.QtWebEngineWidgets")
testing = importlib.import_module("PyQt5.QtTest")
widgets = importlib.import_module("PyQt5.QtWidgets")

PHOTOS = SCRIPTS.parent / "samples"
TITLE = "document.querySelector('.viewer-title h2')?.textContent"
PICTURE = "document.querySelector('.viewer-slide:not([data-place=next]):not([data-place=previous]) img[data-side]')"


class Television:
    def __init__(self, url: str) -> None:
        self.errors: list[str] = []
        self.files_to_choose: list[str] = []
        methods = {"javaScriptConsoleMessage": self.note_message, "chooseFiles": lambda *_: self.files_to_choose}
        page = type("Page", (engine.QWebEnginePage,), methods)

        self.view = engine.QWebEngineView()
        self.view.setPage(page(engine.QWebEngineProfile(widgets.QApplication.instance()), self.view))
        self.view.resize(1920, 1080)
        self.view.load(core.QUrl(url))
        self.view.show()

    def note_message(self, level: int, message: str, line: int, source: str) -> None:
        if level == engine.QWebEnginePage.ErrorMessageLevel:
            self.errors.append(f"{source}:{line}: {message}")

    def evaluate(self, script: str) -> object:
        results: list[Any] = []
        self.view.page().runJavaScript(script, results.append)

        while not results:
            testing.QTest.qWait(20)
        return results[0]

    def wait_for(self, condition: str) -> None:
        deadline = time.monotonic() + DEADLINE_SECONDS

        while not self.evaluate(f"Boolean({condition})"):
            assert not self.errors, self.errors
            assert time.monotonic() < deadline, f"it never held that {condition}"
            testing.QTest.qWait(100)

    def press(self, key: str) -> None:
        testing.QTest.keyClick(self.view.focusProxy(), getattr(core.Qt, f"Key_{key}"))

    def click(self, label: str) -> None:
        self.evaluate(f"[...document.querySelectorAll('button')].find((button) => button.title === '{label}').click()")

    def submit(self, field: str, text: str) -> None:
        self.wait_for(f"document.querySelector('{field}')")
        self.evaluate(f"document.querySelector('{field}').focus()")
        testing.QTest.keyClicks(self.view.focusProxy(), text)
        self.press("Return")

    def photograph(self, name: str) -> None:
        if len(sys.argv) > 1:
            testing.QTest.qWait(1000)
            self.view.grab().save(str(Path(sys.argv[1]) / f"{name}.png"))


def publish(alice: Machine, world: Path, port: int) -> str:
    alice.register()
    alice("create-album", "Summers")
    alice("add-image", *sorted(PHOTOS.glob("*.webp")))
    return str(alice("publish", world / "site", "--url", f"http://127.0.0.1:{port}", "--add", "--comment")["url"])


def look_at_album(tv: Television) -> None:
    tv.wait_for("document.querySelectorAll('.tile.loaded').length >= 3")
    assert "Chrome/87." in str(tv.evaluate("navigator.userAgent")), "this Qt has another Chromium"
    tv.photograph("timeline")

    tv.press("Down")
    tv.wait_for("document.activeElement.matches('.tile')")
    tv.press("Return")
    tv.wait_for(f"{PICTURE}?.naturalWidth")
    tv.wait_for(f"{PICTURE}.offsetHeight === innerHeight || {PICTURE}.offsetWidth === innerWidth")
    tv.photograph("photo")

    first = tv.evaluate(TITLE)
    tv.press("Right")
    tv.wait_for(f"{TITLE} !== '{first}'")
    tv.press("Escape")
    tv.wait_for("!document.querySelector('.viewer') && !location.hash.includes('/photo/')")

    tv.click("Start a slideshow")
    tv.wait_for(TITLE)
    first = tv.evaluate(TITLE)
    tv.wait_for(f"{TITLE} !== '{first}'")
    tv.photograph("slideshow")
    assert not tv.errors, tv.errors


def answer(tv: Television, alice: Machine, world: Path) -> None:
    [photo] = make_photos(world / "photos", 1, size=2_500_000)
    tv.files_to_choose = [str(photo)]

    # A browser opens its chooser only for a real key or click.
    add = "[...document.querySelectorAll('button')].find((button) => button.textContent.trim() === 'Add')"
    tv.wait_for(add)
    tv.evaluate(f"{add}.focus()")
    tv.press("Space")
    tv.submit("input[name=name]", "Oma")
    tv.wait_for("document.querySelector('.answer.stored')")
    tv.photograph("answer")

    tv.press("Escape")
    tv.wait_for("document.querySelector('.tile.loaded') && !document.querySelector('.answer')")
    tv.evaluate("document.querySelector('.tile.loaded').click()")
    tv.wait_for(TITLE)
    tv.click("Comment")
    field = 'input[placeholder="Write a comment"]'
    tv.submit(field, "lovely")
    tv.wait_for("document.querySelector('.viewer-comments').textContent.includes('lovely')")
    tv.photograph("comment")

    # The viewer's text is nearly white.
    field_colour = tv.evaluate(f"getComputedStyle(document.querySelector('{field}')).backgroundColor")
    assert field_colour != "rgb(255, 255, 255)"
    assert not tv.errors, tv.errors

    alice("published", "--update")
    [comment] = alice("comments", str(tv.evaluate(TITLE)))["comments"]
    assert (comment["user"], comment["text"]) == ("Oma (guest)", "lovely"), comment

    alice("export", world / "export")
    assert (world / "export" / photo.name).read_bytes() == photo.read_bytes()


def look_at_page_for_tvs(alice: Machine) -> None:
    facts = "document.querySelector('.facts').textContent"
    tv = Television(alice("tv")["url"])

    tv.wait_for("document.querySelector('.digits')")
    alice("tv", str(tv.evaluate("document.querySelector('.digits').textContent")))
    tv.wait_for("document.querySelectorAll('.tile img[class]').length >= 3")
    tv.photograph("tv-grid")

    tv.press("Right")
    tv.press("Return")
    tv.wait_for(f"document.querySelector('.slide img') && {facts}.includes('2 / ')")
    tv.photograph("tv-photo")

    tv.press("Return")
    tv.wait_for(f"{facts}.includes('3 / ')")
    tv.press("Escape")
    tv.wait_for("document.querySelector('.slides.hidden')")

    tv.press("Escape")
    tv.wait_for("document.querySelector('.item.focus')")
    tv.press("Return")
    tv.wait_for("!document.querySelector('.slides.hidden')")
    assert not tv.errors, tv.errors


def main() -> None:
    with tempfile.TemporaryDirectory() as folder:
        world = Path(folder)
        (world / "site").mkdir()

        application = widgets.QApplication(["old_browser"])
        alice = Machine(world, "alice")
        port = free_port()

        with start_nginx(world, "site", port, from_how_to("nginx")):
            url = publish(alice, world, port)
            look_at_album(Television(url))
            answer(Television(url), alice, world)

        with alice.up():
            look_at_page_for_tvs(alice)
        application.quit()

    print("all held in Chromium 87")


main()
