"""Times commands on albums beside other programs on the same files, one right after the other, and prints a Markdown table.

Arguments: the program, an empty folder, rounds, small pictures, entries of the large album. Everything is on loopback.
"""

import hashlib
import json
import pathlib
import shutil
import statistics
import subprocess
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).parent.parent / "lib"))
import small_jpegs
from loopback import Peers
from syncthing import Device, until

program, folder, rounds, pictures, entries = sys.argv[1], pathlib.Path(sys.argv[2]), *map(int, sys.argv[3:6])
has_syncthing = shutil.which("syncthing") is not None
source = folder / "pictures"
QUIET = {"stdout": subprocess.DEVNULL, "stderr": subprocess.DEVNULL}
times = {}


def timed(name, work):
    begun = time.monotonic()
    result = work()
    times.setdefault(name, []).append(time.monotonic() - begun)
    return result


def ours(at):
    peers = Peers(program, at)
    peers.up("a")
    peers.up("b")
    peers.run("a", "create-album", "trip")
    peers.join("b")

    def add():
        peers.run("a", "add-image", source)
        peers.all_at("b", pictures)

    timed("add", add)
    timed("known", lambda: peers.run("a", "add-image", source))
    timed("export", lambda: peers.run("a", "export", at / "exported"))
    peers.up("c")

    def join():
        peers.join("c")
        peers.all_at("c", pictures)

    timed("newcomer", join)
    for user in list(peers.running):
        peers.down(user)


def others(at):
    timed("sha256sum", lambda: subprocess.run(["sha256sum", *source.iterdir()], check=True, **QUIET))
    timed("cp -r", lambda: subprocess.run(["cp", "-r", source, at / "copied"], check=True))
    if not has_syncthing:
        return
    a, b, c = (Device(at / name) for name in "abc")
    a.start([b, c])
    b.start([a])
    until(a.is_linked)
    shutil.copytree(source, a.shared, dirs_exist_ok=True)

    def add():
        a.ask("db/scan?folder=shared", post=True)
        until(lambda: b.has(pictures))

    timed("Syncthing adds", add)

    def join():
        c.start([a])
        until(lambda: c.has(pictures))

    timed("Syncthing's newcomer", join)
    for device in (a, b, c):
        device.stop()


def large(at):
    """An album whose bytes are elsewhere, made by a script."""
    peers = Peers(program, at)
    peers.up("a")
    peers.run("a", "create-album", "trip")
    peers.down("a")
    with open(at / "script", "w") as script:
        for number in range(entries):
            # Names in no order.
            name = number * 7919 % entries
            script.write(f"/addImage image-{name:06}.jpg {hashlib.sha256(b'%d' % number).hexdigest()} 1000\n")
    with open(at / "script") as script:
        timed("script", lambda: peers.run("a", stdin=script))
    peers.up("a")
    resident = peers.resident_mb("a")
    for _ in range(9):
        timed("first screen", lambda: peers.run("a", "get-images", "--limit", "40"))
        told = timed("whole list", lambda: peers.run("a", "get-images", "--json", stdout=subprocess.PIPE))
    assert json.loads(told.stdout)["total"] == entries
    peers.down("a")
    return resident


small_jpegs.write(source, pictures)
for number in range(rounds):
    for measure in (ours, others):
        at = folder / f"{measure.__name__}-{number}"
        at.mkdir() if measure is others else None
        measure(at)
        shutil.rmtree(at)

middle = {name: statistics.median(of) for name, of in times.items()}
print(f"| {pictures} JPEGs of 19 kB | ours | beside | ratio | goal |\n|---|---|---|---|---|")
for what, own, other, goal in [
    ("`add-image`, until all are at a second peer", "add", "Syncthing adds", 0.5),
    ("a newcomer gets them", "newcomer", "Syncthing's newcomer", 0.25),
    ("`add-image` of known files", "known", "sha256sum", 2),
    ("`export`", "export", "cp -r", None),
]:
    told = f"| {what} | {middle[own]:.2f} s "
    if other in middle:
        ratio = middle[own] / middle[other]
        aim = f"≤ {goal} × {'met' if ratio <= goal else '**not met**'}" if goal else "≤ 0.7 s"
        told += f"| {other} {middle[other]:.2f} s | {ratio:.2f} × | {aim} |"
    else:
        told += "| – | – | – |"
    print(told)

if entries:
    resident = large(folder / "large")
    print(f"\n| an album of {entries} entries | measured | goal |\n|---|---|---|")
    print(f"| as many scripted adds, each durable | {times['script'][0]:.1f} s | 30 s |")
    print(f"| first screen, whole process | {statistics.median(times['first screen']) * 1000:.0f} ms | 50 ms |")
    print(f"| whole list as JSON | {statistics.median(times['whole list']):.2f} s | 0.5 s |")
    print(f"| resident after a start | {resident:.0f} MB | 80 MB |")
