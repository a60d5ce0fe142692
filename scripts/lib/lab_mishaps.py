"""The page of the job service in a real browser: styles, a film, backgrounds, and what goes wrong. It starts the service and the workers itself.

    lab_mishaps.py BROWSER CALOTYPE_LAB FOLDER SHOTS PICTURE…
"""

import json
import subprocess
import sys
import time
from collections.abc import Callable
from contextlib import ExitStack
from pathlib import Path

from driver import DEADLINE_SECONDS
from gallery import NARROW, Browser

ROW = "document.querySelector('#workloads li')"


class Lab:
    """A service without workers of its own. `processes` ends all that it starts."""

    def __init__(self, program: str, folder: Path, processes: ExitStack) -> None:
        self.program, self.folder, self.processes = program, folder, processes
        self.address, self.data = "127.0.0.1:0", str(folder / "mishaps-data")
        self.serve()

    def run(self, *words: str) -> subprocess.Popen[bytes]:
        process = subprocess.Popen([self.program, *words], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        self.processes.callback(process.wait)
        self.processes.callback(process.terminate)
        return process

    def serve(self) -> None:
        ready, end = self.folder / "mishaps-ready", time.monotonic() + DEADLINE_SECONDS
        ready.unlink(missing_ok=True)
        self.service = self.run("serve", "--http", self.address, "--workers", "0", "--retry-time", "1s", "--data", self.data, "--ready-file", str(ready))
        while not ready.exists():
            assert self.service.poll() is None and time.monotonic() < end, "the service did not start"
            time.sleep(0.02)
        self.address = json.loads(ready.read_text())["http"]

    def worker(self, *words: str) -> subprocess.Popen[bytes]:
        return self.run("worker", "--controller", self.address, "--jobs", "1", *words)


def log_in(it: Browser, name: str) -> None:
    it.until("the way in", "document.querySelector('#enter')?.hidden === false")
    it.eval(f"document.querySelector('#user').value = {json.dumps(name)}; document.querySelector('#password').value = 'secret'")
    it.click("#enter button")
    it.until("an answer to the login", "document.querySelector('#ask').open || !document.querySelector('main').hidden")
    if it.eval("document.querySelector('#ask').open"):
        it.click("#remove")
    it.until("the drop zone", "!document.querySelector('main').hidden")


def start(it: Browser, recipe: str, files: list[str]) -> None:
    it.eval(f"document.querySelector('#recipe').value = {json.dumps(recipe)}")
    it.choose("#files", files)
    it.click("#start:enabled")


def styles(it: Browser, shots: str) -> None:
    names = it.eval_later("fetch('/filters').then(a => a.json()).then(all => all.find(f => f.name === 'style').choices)")
    assert it.eval("[...document.querySelectorAll('#styles button')].map(b => b.innerText)") == names
    last_corner = """(async () => {
      const look = getComputedStyle(document.querySelector('#styles button:last-child span')), sheet = new Image();
      sheet.src = look.backgroundImage.slice(5, -2);
      await sheet.decode();
      const [x, y] = look.backgroundPosition.split(' ').map(parseFloat);
      return [parseFloat(look.width) - x - sheet.width, parseFloat(look.height) - y - sheet.height];
    })()"""
    assert it.eval_later(last_corner) == [0, 0], "the last style is not the last tile of the sheet"
    it.click("#styles button[value='style:starry']")
    it.until("a style is chosen by its picture", "document.querySelector('#recipe').value === 'style:starry'")
    assert it.eval("document.querySelector('#styles [aria-pressed=true]').innerText") == "starry"
    assert "IMAGE" not in it.eval("document.querySelector('#about').innerText")
    it.shoot(shots, "styles")


def refused_files(it: Browser, shots: str, folder: Path) -> None:
    files = {"notes.png": b"no picture", "notes.mp3": b"no song", "new.avif": b"\0\0\0\x14ftypavif\0\0\0\0avif"}
    for name, content in files.items():
        (folder / name).write_bytes(content)
    start(it, "sepia", [str(folder / name) for name in files])
    reasons = "document.querySelectorAll('#workloads .bad').length === 2"
    it.until("each refused file says why", f"{reasons} && document.querySelector('#uploads .bad')")
    it.until("no row goes on waiting", "!document.querySelector('main progress:not([hidden])')")
    said = it.eval("document.querySelector('#uploads').innerText + document.querySelector('#workloads').innerText")
    assert not any(words in said for words in ("/open", "add that", "album", "are kept", "`calotype ")), said
    it.shoot(shots, "refused")
    it.click("#uploads button")
    it.until("a song's row can be dismissed", "!document.querySelector('#uploads li')")

    it.reload()
    it.until("the service remembers the pictures", f"{reasons} && {ROW}.innerText.includes('0 of 2 done · 2 refused')")
    assert "notes.png: " in it.eval(f"{ROW}.innerText") and "not uploaded" not in it.eval(f"{ROW}.innerText")
    assert "waiting" not in it.eval(f"{ROW}.innerText")
    it.click("#workloads .actions button")
    it.click("#remove")
    it.until("their workload can be removed", f"!{ROW}")


def second_choice(it: Browser, pictures: list[str]) -> None:
    it.choose("#files", pictures[:2])
    it.until("two files are chosen", "document.querySelector('#start').innerText === 'Start 2 files'")
    it.choose("#files", pictures[1:4])
    it.until("a second choice adds the new ones", "document.querySelector('#start').innerText === 'Start 4 files'")
    it.click("#clear")
    it.until("the choice can be cleared", "document.querySelector('#start:disabled')?.innerText === 'Start' && document.querySelector('#look').hidden")


def many_workloads(it: Browser) -> None:
    count = "document.querySelectorAll('#workloads > li').length"
    before = it.eval(count)
    assert not it.eval("document.querySelector('#older').checkVisibility()")
    create = "fetch('workloads', { method: 'POST', headers: { 'Calotype-User': 'ann' } })"
    it.eval_later(f"Promise.all(Array.from({{ length: 100 }}, () => {create}))")

    it.until("a long list offers older workloads", f"{count} === 100 && !document.querySelector('#older').hidden")
    it.click("#older")
    it.until("then it has all", f"{count} === {100 + before} && document.querySelector('#older').hidden")


def film(it: Browser, shots: str, lab: Lab) -> None:
    path = str(lab.folder / "film.mp4")
    sources = ["-f", "lavfi", "-i", "testsrc2=size=192x108:rate=25:duration=6", "-f", "lavfi", "-i", "sine=duration=6"]
    subprocess.run(["ffmpeg", "-nostdin", "-v", "error", *sources, "-pix_fmt", "yuv420p", path], check=True)
    start(it, "style:starry", [path])
    it.until("it says whom it waits for", f"{ROW}?.innerText.includes('waiting for a worker with ffmpeg')")
    lab.worker()
    it.until("frames are shown as they come", "document.querySelector('.frames img')?.naturalWidth === 192 && !document.querySelector('video')")
    it.shoot(shots, "frames")
    it.until("the film can be played", "Math.round(document.querySelector('video')?.duration) === 6")
    it.until("its frames have made room", "!document.querySelector('.frames img')")
    it.shoot(shots, "film")


def removing(it: Browser, shots: str) -> None:
    it.click("#workloads .actions button")
    it.until("Remove asks", "document.querySelector('#ask').open && document.querySelector('#question').innerText.includes('film.mp4')")
    it.shoot(shots, "question")
    it.key("Enter")
    it.until("Enter keeps it", "!document.querySelector('#ask').open")
    it.reload()
    it.click("#workloads .actions button")
    it.click("#remove")
    it.until("it is removed after a yes", f"!{ROW}")


def failing_worker(it: Browser, shots: str) -> None:
    assert it.eval("document.querySelector('.failures .bad').innerText").endswith("(worker attic <b>)")
    it.until("the header tells of a failing worker", "document.querySelector('#workers').innerText.startsWith('2 workers (1 failing)')")
    assert not it.eval("document.querySelector('#worker-list').checkVisibility()")

    it.click("#workers")
    cells = "[...document.querySelectorAll('#worker-list:not([hidden]) .bad > *')].map(cell => cell.innerText)"
    # The two pictures have had three rounds each. An algorithm gets no preview.
    it.until("the table names it, with its jobs", f"{cells}.slice(0, 4).join('|') === 'attic <b>|0 of 1|0|6 (6 in a row)'")
    it.shoot(shots, "workers")


def webm_files(it: Browser, folder: Path) -> None:
    song, video = str(folder / "tune.webm"), str(folder / "video.webm")
    with_sound = ["ffmpeg", "-nostdin", "-v", "error", "-f", "lavfi", "-i", "sine=duration=1"]
    subprocess.run([*with_sound, song], check=True)
    subprocess.run([*with_sound, "-f", "lavfi", "-i", "color=size=16x16:duration=1", video], check=True)

    it.choose("#files", [video, song])
    it.until("a WebM without pictures is a song", "document.querySelectorAll('#songs .part').length === 4")
    assert it.eval("[...document.querySelectorAll('#songs h2')].map(title => title.innerText)") == ["tune"]


def trying_again(it: Browser, shots: str, lab: Lab, pictures: list[str]) -> None:
    mended = lab.folder / "mended"
    lab.worker("--worker-name", "attic <b>", "--algorithm", f"""copy=sh -c 'test -e "$0" && cp "$1" "$2"' '{mended}' {{input}} {{output}}""")
    it.until("a worker's algorithm is listed", "document.querySelector('#filter option[value=copy]')")
    start(it, "copy:", pictures[:2])
    assert it.eval("document.querySelector('#no-preview').checkVisibility()")
    it.until("what was given up says so", f"{ROW}?.innerText.includes('2 failed') && document.querySelectorAll('.failures .bad').length === 2")
    failing_worker(it, shots)
    it.width(390, 844, 2)
    it.until("nothing wider than a phone", NARROW)
    it.shoot(shots, "given-up-phone")
    it.width(1280, 800)
    mended.touch()
    assert it.eval("document.querySelector('#workloads .actions button').innerText") == "Try again"
    it.click("#workloads .actions button")
    it.until("Try again gives the results", "document.querySelectorAll('.results img').length === 2 && !document.querySelector('.failures .bad')")
    asked = it.eval("performance.getEntriesByType('resource').map(it => it.name).filter(it => /(workloads|status)(\\?.*)?$/.test(it))")
    lists = it.eval_later(f"Promise.all({json.dumps(sorted(set(asked)))}.map(it => fetch(it).then(a => a.text())))")
    with_ids = [text for text in lists if '"filtered_images":["' in text]
    # The one without a query is the POST that has made the workload.
    assert sum("?" not in address for address in asked) == len(with_ids) == 1, asked
    print("  ok: the page asks for no list of ids")


def shows(image: str, colour: list[int]) -> str:
    """A condition: the corner of an image has this red, green, blue and opacity."""
    return f"""(image => {{
      if (!image?.complete || !image.naturalWidth) return false;
      const pen = new OffscreenCanvas(1, 1).getContext('2d');
      pen.drawImage(image, 0, 0);
      return String(pen.getImageData(0, 0, 1, 1).data) === String({colour});
    }})({image})"""


def backgrounds(it: Browser, shots: str, folder: Path) -> None:
    # Nobody is in `wall`, so all of it is replaced.
    wall, beach = str(folder / "wall.png"), str(folder / "sand + sea, 1.png")
    for path, colour in ((wall, "gray"), (beach, "0x2080c0")):
        subprocess.run(["ffmpeg", "-nostdin", "-v", "error", "-f", "lavfi", "-i", f"color={colour}:96x64,format=rgb24", "-frames", "1", path], check=True)
    change = "(it => {{ it.value = '{1}'; it.dispatchEvent(new Event('change')); }})(document.querySelector('{0}'))".format
    assert not it.eval("document.querySelector('#backgrounds').checkVisibility()")
    it.eval(change("#filter", "background"))
    choices: list[tuple[str, Callable[[], object], list[int]]] = [
        ("a colour", lambda: it.eval(change("#background-colour", "#102030")), [16, 32, 48, 255]),
        ("nothing", lambda: it.click("#background-none"), [0, 0, 0, 0]),
        ("a picture", lambda: it.choose("#background-file", [beach]), [32, 128, 192, 255]),
    ]
    for name, choose, expected in choices:
        it.choose("#files", [wall])
        choose()
        it.until(f"the preview has {name} as its background", shows("document.querySelector('#after')", expected))
        it.shoot(shots, "background")
        it.click("#start:enabled")
        it.until("so has the result", shows(f"{ROW}.querySelector('.results img')", expected))
    it.width(390, 844, 2)
    it.until("the choice fits a phone", NARROW)
    it.width(1280, 800)


def large_photo(it: Browser, shots: str, folder: Path) -> None:
    photo = str(folder / "phone.jpg")
    subprocess.run(["ffmpeg", "-nostdin", "-v", "error", "-f", "lavfi", "-i", "testsrc2=size=4000x3000", "-frames", "1", photo], check=True)
    it.eval("(it => { it.value = 'pixelate'; it.dispatchEvent(new Event('change')); })(document.querySelector('#filter'))")
    it.choose("#files", [photo])
    it.until("the example grows with the photo", "document.querySelector('#recipe').value === 'pixelate:64'")

    pixels = """(image => {{
      if (!image?.complete || image.naturalWidth !== 4000) return null;
      const pen = new OffscreenCanvas(200, 150).getContext('2d');
      pen.drawImage(image, 0, 0, 200, 150);
      return String(pen.getImageData(0, 0, 200, 150).data);
    }})({0})""".format
    preview = pixels("document.querySelector('#after:not(.old)')")
    it.until("the real photo is filtered for the preview", f"window.previewed = {preview}")
    it.shoot(shots, "large-preview")

    it.click("#start:enabled")
    result = pixels(f"{ROW}.querySelector('.results img[alt^=phone]')")
    it.until("its result comes", f"({ROW}.scrollIntoView(), {result})")
    assert it.eval(f"{result} === window.previewed"), "the preview is not the result"

    it.eval("document.querySelector('#recipe').value = 'pixelate:9'")
    it.choose("#files", [str(folder / "wall.png")])
    it.until("another picture has its preview", "document.querySelector('#after:not(.old)')?.naturalWidth === 96")
    assert it.eval("document.querySelector('#recipe').value") == "pixelate:9", "a typed recipe must stay"


def waiting_song(it: Browser, shots: str, lab: Lab) -> None:
    worker = lab.worker("--worker-name", "studio", "--separator", "slow=sh -c 'sleep 600'")
    it.until("a worker with a separator comes", "document.querySelector('#workers').innerText.startsWith('3 workers')")
    it.choose("#files", [str(lab.folder / "tune.webm")])
    it.until("its song is begun", "document.querySelector('#songs').innerText.includes('0 of 1 blocks done')")

    worker.terminate()
    it.until("a song says whom it waits for", "document.querySelector('#songs').innerText.includes('waiting for a worker with the separator slow')")
    it.shoot(shots, "song-waiting")


def lost_service(it: Browser, shots: str, lab: Lab) -> None:
    lab.service.kill()
    lab.service.wait()
    it.until("a lost service is told", "document.querySelector('#lost').checkVisibility()")
    it.shoot(shots, "lost")
    lab.serve()
    it.until("the notice goes when it is back", "!document.querySelector('footer p:not([hidden])')")


def main(browser: str, program: str, work: str, shots: str, *pictures: str) -> None:
    with ExitStack() as processes:
        lab = Lab(program, Path(work), processes)
        it = Browser(browser, f"{work}/mishaps-profile")
        processes.callback(it.process.wait)
        processes.callback(it.process.terminate)
        it.width(1280, 800)
        it.ask("Page.navigate", url=f"http://{lab.address}/")
        log_in(it, "ann")
        styles(it, shots)
        refused_files(it, shots, Path(work))
        film(it, shots, lab)
        removing(it, shots)
        trying_again(it, shots, lab, list(pictures))
        second_choice(it, list(pictures))
        backgrounds(it, shots, Path(work))
        large_photo(it, shots, Path(work))
        webm_files(it, Path(work))
        waiting_song(it, shots, lab)
        it.heard()
        lost_service(it, shots, lab)
        many_workloads(it)
        # The browser itself notes each request that fails.
        complaints = [text for text in it.complaints if not text.startswith("Failed to load resource")]
        assert not complaints, complaints


if __name__ == "__main__":
    main(*sys.argv[1:])
