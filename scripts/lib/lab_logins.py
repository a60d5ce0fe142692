"""The page of the job service in a real browser, when its login ends: by Log out, in another tab, or by a new password.

    lab_logins.py BROWSER CALOTYPE_LAB FOLDER PICTURE…
"""

import json
import subprocess
import sys
from contextlib import ExitStack
from pathlib import Path

from lab_mishaps import ROW, Lab, log_in, start
from lab_uploads import STATE, SlowBrowser

IS_NEW_PAGE = "!window.isOld && document.querySelector('#enter')?.hidden === false"
WARNING = "document.querySelector('#password-warning').textContent"


def log_out(it: SlowBrowser) -> None:
    it.eval("window.isOld = true")
    it.click("#leave")
    it.until("Log out loads the page again", IS_NEW_PAGE)


def next_user(it: SlowBrowser, address: str, picture: str) -> None:
    start(it, "sepia", [picture])
    it.pass_uploads(1)
    it.until("ann's result is shown", f"({ROW}?.scrollIntoView(), document.querySelector('.results img')?.naturalWidth)")
    result = it.eval("document.querySelector('.results img').src")
    it.choose("#files", [picture])
    it.until("so is her next picture", "document.querySelector('#after').naturalWidth")
    log_out(it)

    it.ask("Page.navigate", url=result)
    it.until("the address of her result is refused", "location.pathname.startsWith('/images/') && document.readyState === 'complete'")
    assert it.eval("[performance.getEntriesByType('navigation')[0].responseStatus, document.images.length]") == [401, 0]
    it.ask("Page.navigate", url=address)

    log_in(it, "bob")
    assert it.eval("document.querySelector('#start').disabled && !document.querySelector('img[src], #workloads li')")
    log_out(it)


def cut_uploads(it: SlowBrowser, pictures: list[str]) -> None:
    start(it, "invert", pictures[:5])
    it.pass_uploads(2)
    it.wait_for(it.held)
    log_out(it)
    assert not it.questions

    log_in(it, "ann")
    it.until("files that a logout has cut off are missing", f"{STATE} === 'invert · 2 of 5 done · 3 not uploaded'")
    lines = json.dumps("|".join(f"{Path(path).name}: not uploaded" for path in pictures[2:5]))
    it.until("they are named", f"[...{ROW}.querySelectorAll('.bad')].map(line => line.innerText).join('|') === {lines}")


def second_tab(it: SlowBrowser, address: str) -> None:
    first = it.session
    it.eval("window.isOld = true")
    it.session = None
    target = it.ask("Target.createTarget", url=address)["targetId"]
    it.session = it.ask("Target.attachToTarget", targetId=target, flatten=True)["sessionId"]
    it.until("a second tab has the same login", "document.querySelector('#user-name')?.innerText === 'ann'")
    log_out(it)

    it.session = first
    it.until("its logout ends the first tab too", IS_NEW_PAGE)
    it.ask("Target.closeTarget", targetId=target)
    it.ask("Page.bringToFront")


def replaced_login(it: SlowBrowser, picture: str) -> None:
    it.choose("#files", [picture])
    it.until("ann has chosen a picture", "!document.querySelector('#start').disabled")
    # A login form that was open all along sends this. Start follows before the page can notice.
    login = "fetch('login', { method: 'POST', headers: { Authorization: `Basic ${btoa('bob:secret')}` } })"
    it.eval(f"window.isOld = true; {login}.then(() => document.querySelector('#start').click())")

    it.until("another login ends her page", "!window.isOld && document.querySelector('#user-name')?.innerText === 'bob'")
    assert it.eval_later("fetch('workloads').then(answer => answer.json())") == []


def new_password(it: SlowBrowser, lab: Lab) -> None:
    it.eval("window.isOld = true")
    subprocess.run([lab.program, "user", "--data", lab.data, "add", "bob"], check=True, stdout=subprocess.DEVNULL)
    it.until("a new password ends the page", IS_NEW_PAGE)


def main(browser: str, program: str, work: str, *pictures: str) -> None:
    folder = Path(work)
    folder.mkdir()

    with ExitStack() as processes:
        lab = Lab(program, folder, processes)
        lab.worker()
        address = f"http://{lab.address}/"

        it = SlowBrowser(browser, f"{work}/profile")
        processes.callback(it.process.wait)
        processes.callback(it.process.terminate)
        it.width(1280, 800)
        it.hold_uploads()
        it.ask("Page.navigate", url=address)

        log_in(it, "ann")
        it.until("the short password of a new account gets a warning", f"{WARNING}.includes('easy to guess')")
        next_user(it, address, pictures[0])
        log_in(it, "Ann")
        assert not it.eval(WARNING)
        assert it.eval("document.querySelector('#user-name').innerText") == "ann"
        it.until("Ann is ann, with her workload", ROW)
        cut_uploads(it, list(pictures))
        second_tab(it, address)
        log_in(it, "ann")
        replaced_login(it, pictures[0])
        new_password(it, lab)
        # The browser itself notes each refused request, and the icon that it has asked for at the address of the result.
        complaints = [text for text in it.complaints if "a status of 401" not in text and not text.endswith("/favicon.ico")]
        assert not complaints, complaints


if __name__ == "__main__":
    main(*sys.argv[1:])
