"""Pictures for the gallery, and the browser that clicks through it, by the DevTools protocol over a pipe.

    gallery.py paint FOLDER N                                     N pictures; the path of the last one
    gallery.py click BROWSER PROFILE URL N SHOTS PID COMMAND…     N images are there, COMMAND adds late.png, PID is the gallery
    gallery.py act BROWSER PROFILE URL N SHOTS PHOTOS             does all that the page can do; PHOTOS has new ones
    gallery.py words BROWSER PROFILE URL SHOTS PROGRAM…           PROGRAM is another member's, who changes the stack of bay.png
    gallery.py viewer BROWSER PROFILE URL SHOTS                   of somebody who may see, rate and chat
"""

import base64
import fcntl
import json
import math
import os
import random
import signal
import struct
import subprocess
import sys
import time
import zipfile
import zlib

FLAGS = """--headless --disable-gpu --disable-quic --no-first-run --disable-background-networking
--disable-component-update --disable-sync --hide-scrollbars --remote-debugging-pipe""".split()
# A mouse, which a machine without a screen has not: it hovers (2) and is fine (4).
FLAGS.append("--blink-settings=primaryHoverType=2,availableHoverTypes=2,primaryPointerType=4,availablePointerTypes=4")
# Chromium does not start as root without it.
if os.geteuid() == 0:
    FLAGS.append("--no-sandbox")
PATIENCE = 30


def paint(folder, n):
    """Hills before a sky, each with other colours; some upright."""
    os.makedirs(folder, exist_ok=True)
    for i in range(n):
        draw = random.Random(i + n)
        width, height = (400, 600) if i % 4 == 2 else (600, 400)
        sky, land = [[draw.randrange(90, 240) for _ in "rgb"] for _ in "ab"]
        hills = [(draw.uniform(0.004, 0.02), draw.uniform(0, 6), draw.uniform(0.4, 0.8)) for _ in range(3)]
        rows = bytearray()
        lines = [[height * (at + 0.09 * math.sin(x * wave + turn)) for x in range(width)] for wave, turn, at in hills]
        for y in range(height):
            rows.append(0)
            for x in range(width):
                depth = sum(y > line[x] for line in lines)
                color = [c * (1 - 0.45 * y / height) for c in sky] if not depth else [c * (1.1 - 0.3 * depth) for c in land]
                rows.extend(min(255, int(c)) for c in color)
        chunk = lambda kind, data: struct.pack(">I", len(data)) + kind + data + struct.pack(">I", zlib.crc32(kind + data))
        path = os.path.join(folder, f"skye-{i + 1:02}.png")
        with open(path, "wb") as out:
            head = struct.pack(">IIBBBBB", width, height, 8, 2, 0, 0, 0)
            out.write(b"\x89PNG\r\n\x1a\n" + chunk(b"IHDR", head) + chunk(b"IDAT", zlib.compress(rows)) + chunk(b"IEND", b""))
    print(path)


class Browser:
    """One tab of a browser with a new profile."""

    def __init__(self, program, profile):
        (theirs_in, self.out), (self.inn, theirs_out) = os.pipe(), os.pipe()
        high = [fcntl.fcntl(fd, fcntl.F_DUPFD, 10) for fd in (theirs_in, theirs_out)]

        def place():
            os.dup2(high[0], 3)
            os.dup2(high[1], 4)

        words = [program, *FLAGS, f"--user-data-dir={profile}", "about:blank"]
        self.process = subprocess.Popen(words, preexec_fn=place, close_fds=False, stderr=subprocess.DEVNULL)
        for fd in (theirs_in, theirs_out, *high):
            os.close(fd)
        self.rest, self.number, self.session, self.complaints = b"", 0, None, []
        target = self.ask("Target.createTarget", url="about:blank")["targetId"]
        self.session = self.ask("Target.attachToTarget", targetId=target, flatten=True)["sessionId"]
        for domain in ("Page", "Runtime", "Log"):
            self.ask(f"{domain}.enable")
        self.ask("Emulation.setFocusEmulationEnabled", enabled=True)
        self.ask("Page.bringToFront")

    def ask(self, method, **params):
        self.number += 1
        words = {"id": self.number, "method": method, "params": params}
        if self.session:
            words["sessionId"] = self.session
        os.write(self.out, json.dumps(words).encode() + b"\0")
        while True:
            while b"\0" not in self.rest:
                more = os.read(self.inn, 1 << 20)
                assert more, "the browser ended"
                self.rest += more
            line, self.rest = self.rest.split(b"\0", 1)
            told = json.loads(line)
            self.listen(told.get("method"), told.get("params", {}))
            if told.get("id") == self.number:
                assert "error" not in told, f"{method}: {told['error']}"
                return told["result"]

    def listen(self, method, params):
        """Whatever would stand red on the console."""
        if method == "Runtime.exceptionThrown":
            self.complaints.append(params["exceptionDetails"].get("exception", {}).get("description", "an exception"))
        if method == "Runtime.consoleAPICalled" and params["type"] in ("error", "warning"):
            self.complaints.append(str(params["args"]))
        if method == "Log.entryAdded" and params["entry"]["level"] in ("error", "warning"):
            url = params["entry"].get("url", "")
            # Bytes on their way are asked for again; a recipe that is typed is refused until it is whole.
            expected = "/small/" in url and "404" or "/filtered/" in url and "400"
            if not expected or expected not in params["entry"]["text"]:
                self.complaints.append(f"{params['entry']['text']} {url}")

    def eval(self, code):
        told = self.ask("Runtime.evaluate", expression=code, returnByValue=True)
        assert "exceptionDetails" not in told, f"{code}: {told['exceptionDetails']}"
        return told["result"].get("value")

    def eval_later(self, code):
        """What a promise comes to."""
        told = self.ask("Runtime.evaluate", expression=code, returnByValue=True, awaitPromise=True)
        assert "exceptionDetails" not in told, f"{code}: {told['exceptionDetails']}"
        return told["result"].get("value")

    def until(self, what, code):
        end = time.monotonic() + PATIENCE
        while not self.eval(f"!!({code})"):
            assert time.monotonic() < end, f"waited in vain for {what}: {self.eval('document.body.innerText')}"
            time.sleep(0.02)
        print(f"  ok: {what}")

    def place(self, selector):
        """Its middle, where nothing else may lie above it."""
        code = f"""(() => {{ const e = document.querySelector({json.dumps(selector)});
            if (!e) return "is not there";
            e.scrollIntoView({{block: "nearest"}});
            const r = e.getBoundingClientRect(), x = r.x + r.width / 2, y = r.y + r.height / 2;
            const top = document.elementFromPoint(x, y);
            return e.contains(top) ? [x, y] : `is covered by ${{top?.outerHTML.slice(0, 80)}}`; }})()"""
        end = time.monotonic() + PATIENCE
        while isinstance(found := self.eval(code), str):
            assert time.monotonic() < end, f"{selector} {found}"
            time.sleep(0.02)
        return {"x": found[0], "y": found[1]}

    def click(self, selector, modifiers=0):
        place = self.place(selector)
        self.ask("Input.dispatchMouseEvent", type="mouseMoved", **place)
        for kind in ("mousePressed", "mouseReleased"):
            self.ask("Input.dispatchMouseEvent", type=kind, **place, button="left", clickCount=1, modifiers=modifiers)

    def tap(self, selector, held=0):
        self.ask("Input.dispatchTouchEvent", type="touchStart", touchPoints=[self.place(selector)])
        time.sleep(held)
        self.ask("Input.dispatchTouchEvent", type="touchEnd", touchPoints=[])

    def key(self, key, modifiers=0):
        code = KEYS.get(key) or ord(key.upper())
        text = {"text": "\r" if key == "Enter" else key} if key == "Enter" or len(key) == 1 and not modifiers else {}
        for kind in ("keyDown", "keyUp"):
            it = {**text} if kind == "keyDown" else {}
            self.ask("Input.dispatchKeyEvent", type=kind, key=key, windowsVirtualKeyCode=code, modifiers=modifiers, **it)

    def choose(self, selector, files):
        """Files in an input for them, as from the system's own window."""
        node = self.ask("Runtime.evaluate", expression=f"document.querySelector({json.dumps(selector)})")["result"]
        self.ask("DOM.setFileInputFiles", files=files, objectId=node["objectId"])

    def drop(self, selector, files):
        data = {"items": [], "files": files, "dragOperationsMask": 1}
        for kind in ("dragEnter", "dragOver", "drop"):
            self.ask("Input.dispatchDragEvent", type=kind, **self.place(selector), data=data)

    def heard(self):
        """What has no name for who hears the page."""
        tree = self.ask("Accessibility.getFullAXTree")["nodes"]
        roles = ("button", "link", "textbox", "searchbox", "combobox", "slider", "dialog", "image", "progressbar")
        nameless = [n for n in tree if n.get("role", {}).get("value") in roles and not n.get("name", {}).get("value", "").strip()]
        shown = [n["role"]["value"] for n in nameless if not n["ignored"]]
        assert not shown, f"without a name: {shown}"

    def width(self, width, height, scale=1):
        self.ask("Emulation.setDeviceMetricsOverride", width=width, height=height, deviceScaleFactor=scale, mobile=width < 500)

    def shoot(self, folder, name):
        if folder:
            self.until("pictures are drawn", "[...document.images].every((i) => !i.src || i.complete) && !document.getAnimations().length")
            with open(os.path.join(folder, f"{name}.png"), "wb") as out:
                out.write(base64.b64decode(self.ask("Page.captureScreenshot")["data"]))


KEYS = {"Escape": 27, "ArrowLeft": 37, "ArrowRight": 39, "ArrowDown": 40, "Enter": 13, "Delete": 46}
CONTROL, SHIFT = 2, 8
HERE = "document.querySelectorAll('.frame.loaded').length"
NARROW = "document.documentElement.scrollWidth <= innerWidth"


def click(program, profile, url, n, shots, gallery, *command):
    n = int(n)
    it = Browser(program, profile)
    try:
        it.width(1280, 800)
        it.ask("Page.navigate", url=url)
        it.until("the album's name", "document.querySelector('h1')?.innerText === 'Isle of Skye'")
        it.until(f"{n} images counted", f"document.querySelector('#album-summary').innerText.startsWith('{n} images')")
        it.until("pictures", f"{HERE} >= 8 && ![...document.querySelectorAll('.frame')].some((f) => !f.matches('.loaded'))")
        it.until("both online", "document.querySelectorAll('#members .online').length === 2")
        assert "token" not in it.eval("location.href"), it.eval("location.href")
        it.shoot(shots, "grid-1280")
        it.until("nothing wider than the window", NARROW)
        sideways(it, shots, "1280")
        it.eval("document.querySelector('.tile').focus()")
        it.key("ArrowRight")
        it.key("Enter")
        it.until("the second image by the keyboard", "document.querySelector('#viewer[open]')")
        it.until("its version", "document.querySelector('#versions button')?.innerText.includes('sepia+vignette')")
        it.until("ratings by member", "document.querySelectorAll('#ratings li').length === 2")
        it.shoot(shots, "image-1280")
        it.key("ArrowLeft")
        it.until("the image before it", "document.querySelector('#previous-button').disabled")
        it.key("Escape")
        it.until("the grid again", "!document.querySelector('#viewer[open]')")

        subprocess.run(command, check=True, stdout=subprocess.DEVNULL, stdin=subprocess.DEVNULL)
        it.until("what bob added meanwhile", f"document.querySelector('#album-summary').innerText.startsWith('{n + 1} images')")
        it.until("who added it", "document.querySelector('#news-line.visible')?.innerText === 'bob added late.png'")

        it.width(390, 844, 2)
        it.until("two columns on a phone", "getComputedStyle(document.querySelector('#tiles')).gridTemplateColumns.split(' ').length === 2")
        it.until("nothing wider than a phone", NARROW)
        it.shoot(shots, "grid-390")
        sideways(it, shots, "390")
        it.width(1280, 800)
        it.ask("Emulation.setEmulatedMedia", features=[{"name": "prefers-color-scheme", "value": "dark"}])
        it.shoot(shots, "grid-dark")
        it.eval("document.querySelector('#search-text').value = 'nobody'; document.querySelector('#search-text').oninput()")
        it.until("a search that finds nothing says so", "document.querySelector('#empty-text').innerText.startsWith('Nothing is called that')")
        assert not it.complaints, it.complaints
        print("  ok: nothing on the console")

        os.kill(int(gallery), signal.SIGTERM)
        it.until("the page says that it was left", "document.querySelector('#banner').innerText.includes('connection is lost')")
    finally:
        it.process.terminate()
        it.process.wait()


def sideways(it, shots, name):
    """Finds the version by its name, opens it, lays the source over it, and closes it."""
    it.eval("document.querySelector('#search-text').value = 'evening'; document.querySelector('#search-text').oninput()")
    it.until("the search finds one", f"{HERE} === 1 && document.querySelector('.tile-recipe').innerText === 'sepia+vignette:40 ✓'")
    it.click(".tile")
    it.until("its recipe", "document.querySelector('#recipe-steps')?.innerText.split('\\n').join('+') === 'sepia+vignette:40'")
    it.until("verified ✓", "document.querySelector('#verification').innerText.startsWith('verified ✓')")
    it.until("the source beside it", "!document.querySelector('#source-picture').hidden && document.querySelector('#source-picture').complete")
    it.until("the large picture", "document.querySelector('#viewer-picture').src.includes('/large/')")
    it.until("nothing wider than the window", NARROW)
    it.shoot(shots, f"version-{name}")
    it.click("#close-viewer-button")
    it.until("the grid again", "!document.querySelector('#viewer[open]')")
    it.eval("document.querySelector('#search-text').value = ''; document.querySelector('#search-text').oninput()")
    it.until("all of them again", f"{HERE} > 5")


NOTICE = "document.querySelector('#notice-text').innerText"
IMAGES = "document.querySelector('#album-summary').innerText"
MARKS = "[...document.querySelectorAll('.tile-stack:not(:empty)')].map((mark) => mark.innerText).join('|')"
CHOSEN = "document.querySelector('#choice-text').innerText"


def act(program, profile, url, n, shots, photos):
    """With the mouse and the keyboard, then with a finger on a phone."""
    n = int(n)
    it = Browser(program, profile)
    fetched = os.path.join(profile, "fetched")
    os.makedirs(fetched, exist_ok=True)
    new = sorted(os.path.join(photos, name) for name in os.listdir(photos))
    try:
        it.ask("Browser.setDownloadBehavior", behavior="allow", downloadPath=fetched)
        it.width(1280, 800)
        it.ask("Page.navigate", url=url)
        it.until("the grid", f"{HERE} >= 8")

        it.eval("document.querySelector('.tile').focus()")
        it.key("4")
        it.until("four stars by a key", f"{NOTICE}.startsWith('★★★★ for ') && document.querySelector('.tile-rating').innerText.includes('you 4')")
        it.click("#tiles li:nth-child(2) .star:nth-child(3)")
        it.until("three by a click", "document.querySelector('#tiles li:nth-child(2) .tile-rating').innerText.includes('you 3')")
        it.shoot(shots, "act-stars")
        it.key("z", CONTROL)
        it.until("and taken back", f"{NOTICE}.startsWith('Undone') && !document.querySelector('#tiles li:nth-child(2) .tile-rating').innerText.includes('you 3')")
        it.key("?")
        it.until("help", "document.querySelector('#help-dialog[open]')")
        it.heard()
        it.shoot(shots, "act-help")
        it.key("Escape")

        it.click("#tiles li:nth-child(2) .check")
        it.click("#tiles li:nth-child(4) .tile", SHIFT)
        it.until("three chosen by Shift", f"{CHOSEN} === '3 chosen'")
        it.click("#choice-stars .star:nth-child(5)")
        it.until("five stars for three", f"{NOTICE}.includes('for 3 pictures')")
        it.shoot(shots, "act-chosen")
        it.click("#filter-choice-button")
        it.until("filters", "document.querySelectorAll('#filter-list button').length > 10")
        it.eval("document.querySelector('#recipe-input').value = 'sepi'; document.querySelector('#recipe-input').oninput()")
        it.until("what is wrong with a recipe", "document.querySelector('#recipe-error').innerText.includes('sepi')")
        it.eval("[...document.querySelectorAll('#filter-list button')].find((b) => b.innerText.startsWith('oil')).click()")
        it.until("what comes out", "[...document.querySelectorAll('#filter-samples img')].every((i) => i.complete && i.naturalWidth && i.src.includes('oil')) && !document.querySelector('.loading')")
        it.heard()
        it.shoot(shots, "act-filter")
        it.click("#confirm-filter-button")
        it.until("three versions", f"{NOTICE}.startsWith('Made 3 versions') && {MARKS} === '+ 2 versions|+ 1 version|+ 1 version'")
        it.click("#notice-button")
        it.until("and none again", f"{MARKS} === '+ 1 version'")

        it.eval("document.querySelector('.tile').focus()")
        it.key("a", CONTROL)
        it.until("all chosen", f"{CHOSEN} === '{n} chosen'")
        it.click("#download-choice-button")
        archive = os.path.join(fetched, "Isle of Skye.zip")
        wait("the archive", lambda: os.path.exists(archive))
        with zipfile.ZipFile(archive) as zipped:
            assert len(zipped.namelist()) == n + 1 and zipped.testzip() is None
        it.click("#remove-choice-button")
        it.until("all removed", f"{NOTICE}.startsWith('Removed {n} pictures, with 1 more file') && {IMAGES}.startsWith('0 images')")
        it.shoot(shots, "act-removed")
        it.click("#notice-button")
        it.until("all back", f"{IMAGES}.startsWith('{n} images') && {HERE} >= 8")

        it.click(".tile")
        it.until("one image", "document.querySelector('#viewer[open]')")
        name = it.eval("document.querySelector('#image-name').innerText")
        it.click("#image-stars .star:nth-child(2)")
        it.until("two stars in it", "document.querySelectorAll('#image-stars .filled').length === 2")
        it.click("#download-button")
        wait("the file", lambda: os.path.exists(os.path.join(fetched, name)))
        it.heard()
        it.shoot(shots, "act-image")
        it.key("Delete")
        it.until("the next one", f"document.querySelector('#image-name').innerText !== {json.dumps(name)}")
        it.until("the way back above it", f"{NOTICE} === {json.dumps('Removed ' + name)}")
        it.shoot(shots, "act-image-removed")
        it.key("Escape")
        it.click("#trash-button")
        it.until("the trash, with the three versions taken back", f"{HERE} === 4 && document.querySelector('.tile-author').innerText === 'removed by alice'")
        it.eval(f"[...document.querySelectorAll('#tiles li')].find((li) => li.innerText.includes({json.dumps(name)})).querySelector('.check').click()")
        it.until("it is chosen", f"{CHOSEN} === '1 chosen'")
        it.shoot(shots, "act-trash")
        it.click("#restore-choice-button")
        it.until("the others left", f"{HERE} === 3")
        it.click("#trash-button")
        it.until("all there", f"{IMAGES}.startsWith('{n} images')")

        bad = os.path.join(profile, "notes.txt")
        with open(bad, "w") as out:
            out.write("no image")
        it.choose("#file-input", [*new[:3], bad])
        it.until("three added", f"{NOTICE}.startsWith('Added 3 pictures') && {IMAGES}.startsWith('{n + 3} images')")
        it.until("the fourth is named", "document.querySelector('#failed-files').innerText.startsWith('notes.txt: ')")
        it.heard()
        it.shoot(shots, "act-added")
        it.click("#stop-upload-button")
        it.click("#notice-button")
        it.until("none of them", f"{IMAGES}.startsWith('{n} images')")
        it.drop("#grid", new[:2])
        it.until("two by dropping", f"{IMAGES}.startsWith('{n + 2} images')")

        it.width(390, 844, 2)
        it.ask("Emulation.setTouchEmulationEnabled", enabled=True)
        it.eval("scrollTo(0, 0)")
        it.until("a phone", f"{HERE} >= 4 && innerWidth === 390")
        it.tap("#tiles li:nth-child(1) .tile", held=0.7)
        it.until("a finger that rests chooses", f"{CHOSEN} === '1 chosen' && !document.querySelector('#viewer[open]')")
        it.tap("#tiles li:nth-child(2) .tile")
        it.until("a tap one more", f"{CHOSEN} === '2 chosen'")
        it.until("nothing wider than a phone", NARROW)
        it.shoot(shots, "phone-chosen")
        it.tap("#filter-choice-button")
        it.until("filters", "document.querySelectorAll('#filter-list button').length > 10")
        it.eval("[...document.querySelectorAll('#filter-list button')].find((b) => b.innerText.startsWith('sepia')).click()")
        it.until("what comes out", "[...document.querySelectorAll('#filter-samples img')].every((i) => i.complete && i.naturalWidth && i.src.includes('sepia'))")
        it.until("nothing wider than a phone", NARROW)
        it.shoot(shots, "phone-filter")
        it.tap("#cancel-filter-button")
        it.tap("#remove-choice-button")
        it.until("two removed", f"{IMAGES}.startsWith('{n} images')")
        it.shoot(shots, "phone-removed")
        it.tap("#notice-button")
        it.until("two back", f"{IMAGES}.startsWith('{n + 2} images')")
        it.tap(".tile")
        it.until("one image", "document.querySelector('#viewer[open]')")
        it.tap("#image-stars .star:nth-child(4)")
        it.until("four stars", "document.querySelectorAll('#image-stars .filled').length === 4")
        it.shoot(shots, "phone-image")
        it.tap("#close-viewer-button")
        assert not it.complaints, it.complaints
        print("  ok: nothing on the console")
    finally:
        it.process.terminate()
        it.process.wait()


def stage(program, profile, url, shots, phones_url):
    """Two people choose a filter together, one at a desk, one on a phone."""
    desk = Browser(program, profile)
    phone = Browser(program, f"{profile}-phone")
    both = [(desk, "the desk"), (phone, "the phone")]
    try:
        desk.width(1280, 800)
        phone.width(390, 844, 2)
        phone.ask("Emulation.setTouchEmulationEnabled", enabled=True)
        for (it, where), page in zip(both, [url, phones_url]):
            it.ask("Page.navigate", url=page)
            it.until(f"the grid at {where}", f"{HERE} >= 4")
        desk.click(".tile")
        desk.until("one image", "document.querySelector('#viewer[open]')")
        desk.click("#stage-button")
        live = "!document.querySelector('#stage').hidden && document.querySelector('#stage-picture').naturalWidth"
        for it, where in both:
            it.until(f"it is on the stage at {where}", live)
        desk.click("#propose-button")
        desk.until("filters", "document.querySelectorAll('#filter-list button').length > 10")
        desk.eval("document.querySelector('#recipe-input').value = 'sepia oil:4'; document.querySelector('#recipe-input').oninput()")
        desk.until("what comes out", "document.querySelector('#filter-samples img').src.includes('oil') && !document.querySelector('#confirm-filter-button').disabled")
        desk.click("#confirm-filter-button")
        for it, where in both:
            it.until(f"two proposals at {where}", "[...document.querySelectorAll('#proposals img')].filter((i) => i.naturalWidth).length === 2")
        second = "#proposals li:nth-child(2)"
        phone.tap(f"{second} button")
        desk.click(f"{second} button")
        for it, where in both:
            it.until(f"two votes at {where}", f"document.querySelector('{second}').innerText.includes('2 votes · yours')")
            it.until("nothing wider than the screen", NARROW)
        desk.shoot(shots, "stage-desk")
        phone.shoot(shots, "stage-phone")
        desk.until("the last seconds", "/ 0:0\\d left/.test(document.querySelector('#vote-clock').innerText)")
        for it, where in both:
            it.until(f"the winner at {where}", f"document.querySelector('{second}.won') && document.querySelector('#stage-recipe').innerText === 'oil:4'")
        desk.click("#keep-button")
        for it, where in both:
            it.until(f"kept for both at {where}", "document.querySelector('#stage-turn').innerText.startsWith('Kept as ')")
        same = "document.querySelector('#stage-events').innerText"
        assert desk.eval(same) == phone.eval(same), "each screen tells the same in the same order"
        desk.shoot(shots, "stage-kept")
        desk.click("#close-stage-button")
        for it, where in both:
            it.until(f"the stage is empty at {where}", "document.querySelector('#stage').hidden")
            assert not it.complaints, it.complaints
    finally:
        for it, _ in both:
            it.process.terminate()
            it.process.wait()


def words(program, profile, url, shots, *other):
    """A stack with a RAW and a version. Another member's notes appear while it is open, and their markup stays text."""
    it = Browser(program, profile)
    does = lambda *words: subprocess.run([*other, *words], check=True, capture_output=True, stdin=subprocess.DEVNULL)
    text = lambda selector: f"document.querySelector('{selector}').innerText"
    is_upright = lambda selector: f"((i) => i.naturalHeight > i.naturalWidth)(document.querySelector('{selector}'))"
    markup = "<img src=x onerror=alert(1)><b>&amp;</b>"
    try:
        it.width(1280, 800)
        it.ask("Page.navigate", url=url)
        it.until("the grid", f"{HERE} >= 8")
        it.eval("document.querySelector('#search-text').value = 'bay'; document.querySelector('#search-text').oninput()")
        it.until("three files as one", f"{HERE} === 1 && {MARKS} === '+ RAW, 1 version'")
        it.click(".tile")
        it.until("the RAW is offered", f"{text('#stack-files')}.includes('bay.nef') && !{is_upright('#viewer-picture')}")
        it.until("the mended date", f"{text('#image-facts')}.includes('2024-07-14 18:30:00 (mended)')")
        does("caption", "bay.png", f"The bay\n{markup}")
        does("tag", markup, "bay.png")
        does("comment", "bay.png", markup)
        does("turn", "bay.png", "90")
        does("rename-image", "bay.png", "bay at noon")
        for part in ("#image-caption", "#image-tags", "#comments"):
            it.until(f"markup as text in {part}", f"{text(part)}.includes({json.dumps(markup)}) && !document.querySelector('{part} :is(img, b)')")
        it.until("it is turned", f"{is_upright('#viewer-picture')} && {text('#image-facts')}.includes('400 × 600')")
        it.until("its new name", f"{text('#image-name')} === 'bay at noon.png'")
        it.heard()
        it.shoot(shots, "words")
        it.click("#stack-files button")
        it.until("the RAW, and the way back", f"{text('#image-name')} === 'bay at noon.nef' && {text('#stack-files')}.includes('the photo')")
        it.key("Escape")
        it.until("the tile is turned", is_upright(".frame img"))
        it.eval("document.querySelector('#search-text').value = ''; document.querySelector('#search-text').oninput()")
        it.eval("document.querySelector('#sort-order').value = 'newest'; document.querySelector('#sort-order').onchange()")
        it.until("all of them again", f"{HERE} >= 8")
        it.shoot(shots, "stacks")
        assert not it.complaints, it.complaints
    finally:
        it.process.terminate()
        it.process.wait()


def viewer(program, profile, url, shots):
    it = Browser(program, profile)
    try:
        it.width(1280, 800)
        it.ask("Page.navigate", url=url)
        it.until("the grid", f"{HERE} >= 8")
        it.until("what he may do", "document.querySelector('#role-text').innerText === 'You may see, rate and chat here.'")
        shown = "[...document.querySelectorAll('button')].filter((b) => b.checkVisibility()).map((b) => b.id)"
        it.click(".check")
        it.until("no button that would fail", f"!{shown}.some((id) => ['add-button', 'filter-choice-button', 'remove-choice-button', 'restore-choice-button'].includes(id)) && {shown}.includes('download-choice-button')")
        it.shoot(shots, "viewer")
        it.click("#choice-stars .star:nth-child(4)")
        it.until("his stars", f"{NOTICE}.startsWith('★★★★ for ')")
        assert not it.complaints, it.complaints
    finally:
        it.process.terminate()
        it.process.wait()


def wait(what, is_so):
    end = time.monotonic() + PATIENCE
    while not is_so():
        assert time.monotonic() < end, f"waited in vain for {what}"
        time.sleep(0.02)
    print(f"  ok: {what}")


if __name__ == "__main__":
    paint_them = lambda folder, n: paint(folder, int(n))
    {"paint": paint_them, "click": click, "act": act, "stage": stage, "words": words, "viewer": viewer}[sys.argv[1]](*sys.argv[2:])
