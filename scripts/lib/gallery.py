"""For the tests of the lab's page: painted pictures, and a browser that is driven by the DevTools protocol over a pipe.

    gallery.py paint FOLDER N    N pictures; the path of the last one
"""

import base64
import fcntl
import json
import math
import os
import random
import struct
import subprocess
import sys
import time
import zlib

from driver import DEADLINE_SECONDS

FLAGS = """--headless --disable-gpu --disable-quic --no-first-run --disable-background-networking
--disable-component-update --disable-sync --hide-scrollbars --remote-debugging-pipe""".split()
# A mouse, which a machine without a screen has not: it hovers (2) and is fine (4).
FLAGS.append("--blink-settings=primaryHoverType=2,availableHoverTypes=2,primaryPointerType=4,availablePointerTypes=4")
# Chromium does not start as root without it.
if os.geteuid() == 0:
    FLAGS.append("--no-sandbox")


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
            self.complaints.append(f"{params['entry']['text']} {params['entry'].get('url', '')}")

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
        end = time.monotonic() + DEADLINE_SECONDS
        while not self.eval(f"!!({code})"):
            assert time.monotonic() < end, f"waited in vain for {what}: {self.eval('document.body.innerText')}"
            time.sleep(0.02)
        print(f"  ok: {what}")

    def reload(self):
        """Returns when the old page is gone, so that no later check can pass on that."""
        self.eval("window.isOld = true")
        self.ask("Page.reload")
        self.until("the page is loaded again", "!window.isOld")

    def place(self, selector):
        """Its middle, where nothing else may lie above it."""
        code = f"""(() => {{ const e = document.querySelector({json.dumps(selector)});
            if (!e) return "is not there";
            e.scrollIntoView({{block: "nearest"}});
            const r = e.getBoundingClientRect(), x = r.x + r.width / 2, y = r.y + r.height / 2;
            const top = document.elementFromPoint(x, y);
            return e.contains(top) ? [x, y] : `is covered by ${{top?.outerHTML.slice(0, 80)}}`; }})()"""
        end = time.monotonic() + DEADLINE_SECONDS
        while isinstance(found := self.eval(code), str):
            assert time.monotonic() < end, f"{selector} {found}"
            time.sleep(0.02)
        return {"x": found[0], "y": found[1]}

    def click(self, selector, modifiers=0):
        place = self.place(selector)
        self.ask("Input.dispatchMouseEvent", type="mouseMoved", **place)
        for kind in ("mousePressed", "mouseReleased"):
            self.ask("Input.dispatchMouseEvent", type=kind, **place, button="left", clickCount=1, modifiers=modifiers)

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
NARROW = "document.documentElement.scrollWidth <= innerWidth"


if __name__ == "__main__":
    paint(sys.argv[2], int(sys.argv[3]))
