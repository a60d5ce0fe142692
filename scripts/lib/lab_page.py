"""Clicks through the page of the job service in a real browser.

    lab_page.py BROWSER PROFILE URL SHOTS SONG PICTURE…
    lab_page.py song FILE SECONDS                         writes a song
"""

import array
import math
import random
import sys
import wave

from gallery import NARROW, Browser


def song(path, seconds):
    """A beat, a bass, a tune."""
    draw, rate, samples = random.Random(7), 44_100, array.array("h")
    noise = [draw.uniform(-1, 1) for _ in range(4096)]
    notes = [draw.choice([0, 3, 5, 7, 10]) for _ in range(64)]
    for at in range(int(float(seconds) * rate)):
        beat, since = divmod(at / rate, 0.5)
        wave_of = lambda hertz, note: math.sin(math.tau * hertz * 2 ** (notes[int(note) % 64] / 12) * at / rate)
        drum = 0.5 * math.sin(math.tau * 60 * since) * math.exp(-18 * since) + 0.2 * noise[at % 4096] * math.exp(-40 * since)
        both = drum + 0.2 * wave_of(55, beat // 4)
        tune = 0.15 * wave_of(440, beat) * math.exp(-2 * since)
        samples.extend(int(30_000 * max(-1, min(1, it))) for it in (both + tune, both - tune))
    with wave.open(path, "wb") as out:
        out.setparams((2, 2, rate, 0, "NONE", None))
        out.writeframes(samples.tobytes())


def listen(it, shots, files, path):
    """Brings a song, mixes and plays its parts."""
    place = lambda: it.eval("document.querySelector('#songs .where input').valueAsNumber")
    it.ask("DOM.setFileInputFiles", files=[path], objectId=files)
    it.until("a song at work", "document.querySelector('#songs progress') || document.querySelector('#songs .part')")
    # A quick machine is done before anybody looks.
    it.until("its blocks are counted", "/of [1-9]\\d* blocks/.test(document.querySelector('#songs .head p').innerText) || document.querySelector('#songs .part')")
    it.shoot(shots, "song-at-work")
    it.until("its parts", "document.querySelectorAll('#songs .part').length === 4")
    assert it.eval("document.querySelector('#songs h2').innerText") == "Nine Lives"
    assert it.eval("document.querySelector('.player > a').href").endswith("/mix.wav?drums=100&bass=100")
    it.eval("const s = document.querySelector('.part input'); s.value = 60; s.dispatchEvent(new Event('input'))")
    it.until("the mix follows the sliders", "document.querySelector('.player > a').href.endsWith('vocals=60&drums=100&bass=100')")
    heard = """(async () => {
      const bytes = await (await fetch(document.querySelector('.player > a').href)).arrayBuffer();
      const sound = await new OfflineAudioContext(2, 1, 44100).decodeAudioData(bytes);
      return [sound.duration, Math.max(...sound.getChannelData(0).subarray(0, 44100))];
    })()"""
    length, loudest = it.eval_later(heard)
    assert length == 20 and loudest > 0.05, (length, loudest)
    print("  ok: the mix can be downloaded")
    karaoke = "[...document.querySelectorAll('.player > a')].find(a => a.innerText === 'Without vocals')"
    assert it.eval(f"{karaoke}.href").endswith("/mix.flac?drums=100&bass=100&other=100")
    length, loudest = it.eval_later(heard.replace("document.querySelector('.player > a')", karaoke))
    assert length == 20 and loudest > 0.05, (length, loudest)
    print("  ok: so can the song without its vocals")
    it.click(".part:nth-of-type(3) button")
    it.until("the mix follows “Only this”", "document.querySelector('.player > a').href.endsWith('/mix.wav?drums=100')")
    it.click(".part:nth-of-type(3) button")
    it.until("and the sliders again", "document.querySelector('.player > a').href.endsWith('vocals=60&drums=100&bass=100')")
    it.until("“Only this” has started the song", "document.querySelector('.play').innerText === 'Pause'")
    it.click(".play")
    it.until("it pauses", "document.querySelector('.play').innerText === 'Play'")
    it.click(".play")
    it.until("it plays", "document.querySelector('#songs .where input').valueAsNumber > 0.3")
    it.until("what it plays is heard", "document.querySelector('#songs li').player.level() > 0.01")
    it.eval("const w = document.querySelector('.where input'); w.value = 17; w.dispatchEvent(new Event('input'))")
    it.until("it goes on elsewhere", "document.querySelector('#songs .where input').valueAsNumber > 17.2")
    it.until("it stops at the end", "document.querySelector('.play').innerText === 'Play'")
    assert place() >= 19.8, place()
    it.until("nothing wider than the window", NARROW)
    it.shoot(shots, "song")
    it.reload()
    it.until("a reload shows the same", "document.querySelector('.part input')?.valueAsNumber === 60")
    it.width(390, 844, 2)
    it.until("nothing wider than a phone", NARROW)
    it.shoot(shots, "song-phone")
    it.width(1280, 800)
    it.eval("[...document.querySelectorAll('#songs .head button')].at(-1).click()")
    it.click("#remove")
    it.until("the song is gone", "!document.querySelector('#songs li')")


def main(program, profile, url, shots, music, *pictures):
    it = Browser(program, profile)
    try:
        it.width(1280, 800)
        it.ask("Page.navigate", url=url)
        it.until("the way in", "document.querySelector('#enter')?.hidden === false")
        it.shoot(shots, "login")
        it.eval("document.querySelector('#user').value = 'Änne'; document.querySelector('#password').value = 'geheim ✓'")
        # After a no there is still no account.
        for button in ("#keep", "#remove"):
            it.click("#enter button")
            it.until("a new name is asked about", "document.querySelector('#ask[open]')?.innerText.includes('no account Änne')")
            it.click(button)
        it.until("the drop zone", "!document.querySelector('main').hidden")
        it.until("a worker", "document.querySelector('#workers').innerText.startsWith('1 worker')")

        files = it.ask("Runtime.evaluate", expression="document.querySelector('#files')")["result"]["objectId"]
        listen(it, shots, files, music)
        files = it.ask("Runtime.evaluate", expression="document.querySelector('#files')")["result"]["objectId"]
        it.ask("DOM.setFileInputFiles", files=list(pictures), objectId=files)
        it.until("a preview", "!document.querySelector('#look').hidden && document.querySelector('#after').naturalWidth > 0")
        first = it.eval("document.querySelector('#after').src")
        it.eval("const f = document.querySelector('#filter'); f.selectedIndex = [...f.options].findIndex(o => o.text === 'cartoon');"
                "f.dispatchEvent(new Event('change'))")
        it.until("another preview", f"document.querySelector('#after').src !== {first!r} && document.querySelector('#told').innerText === 'after'")
        it.until("nothing wider than the window", NARROW)
        it.shoot(shots, "preview")
        it.click("#start")
        n = len(pictures)
        it.until("all results", f"document.querySelector('#workloads li .head p')?.innerText.includes('{n} of {n} done')")
        it.until("pictures of them", f"document.querySelectorAll('.results img').length === {n}")
        it.until("a way to have all", "document.querySelector('#workloads a').getAttribute('href').endsWith('/zip')")
        it.shoot(shots, "results")
        size = it.eval_later("fetch(document.querySelector('#workloads a').href).then(a => a.blob()).then(b => b.size)")
        assert size > 1000, size
        print("  ok: the ZIP file comes with the page's own login")

        it.ask("DOM.setFileInputFiles", files=[pictures[0]], objectId=files)
        it.eval("const r = document.querySelector('#recipe'); r.value = 'nonsense:<b>1</b>'; r.dispatchEvent(new Event('change'))")
        it.until("a mistake is told as text", "document.querySelector('#trouble').innerText.includes('nonsense')")
        assert it.eval("document.querySelector('#trouble').children.length") == 0
        it.width(390, 844, 2)
        it.until("nothing wider than a phone", NARROW)
        it.shoot(shots, "phone")
        it.width(1280, 800)
        it.click("#trouble")
        it.until("the mistake is closed", "document.querySelector('#trouble').hidden")
        it.click("#workloads .head button")
        it.click("#remove")
        it.until("the workload is gone", "!document.querySelector('#workloads li')")
        it.click("#leave")
        it.until("the way in again", "document.querySelector('#enter')?.hidden === false")
        # The browser itself notes each refused request.
        complaints = [it for it in it.complaints if "the server responded with a status of 400" not in it]
        assert not complaints, complaints
        print("  ok: nothing else on the console")
    finally:
        it.process.terminate()
        it.process.wait()


if __name__ == "__main__":
    (song if sys.argv[1] == "song" else main)(*sys.argv[2 if sys.argv[1] == "song" else 1 :])
