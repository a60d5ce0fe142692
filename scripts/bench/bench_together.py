"""Prints how much quicker members who share work are than one alone. scripts/bench/bench_together.sh says how to call it.

Each member has one processor for itself and all that it starts, as if it were a machine of its own. Three jobs filter the same
pictures, in turns (turns.py):

    together   a member on each processor, who share the work
    apart      a member on each processor, who each do all of the work
    alone      one member, while the other processors rest

Two machines do not slow each other down, but two processors of one machine do: they share caches and memory, and often a core. So
"together beside apart" is what separate machines gain, and "together beside alone" is what this machine gains.
"""

import os
import random
import statistics
import struct
import subprocess
import sys
import tempfile
import time
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parent.parent / "lib"))

from driver import DEADLINE_SECONDS, Driver, stop
from turns import Job, time_in_turns

# With three, the members who share work are stopped for 1.5 s at a time. After 3 s a helper would count as lost.
PROCESSORS = sorted(os.sched_getaffinity(0))[:3]


def wait_until(condition, what):
    deadline = time.monotonic() + DEADLINE_SECONDS
    while not condition():
        if time.monotonic() > deadline:
            sys.exit(f"gave up waiting until {what}")
        time.sleep(0.05)


class Member:
    """A running peer on one processor. Members with the same `central` folder find each other."""

    def __init__(self, calotype, name, central, processor):
        self.name = name
        environment = ["env", f"CALOTYPE_CENTRAL_DIR={os.path.abspath(central)}"]
        pinned = ["taskset", "--cpu-list", str(processor)]
        self.program = [*environment, *pinned, calotype, "--home", name, "--no-lan", "--no-mdns"]
        self.driver = Driver(self.program, Path.cwd(), dict(os.environ))
        up = ["up", "--user", name, "--password-file", "pw", "--register"]
        with open(f"{name}.log", "w") as log:
            self.process = self.driver.serve(*up, ready=Path(f"{name}.ready"), stdout=subprocess.DEVNULL, stderr=log)

    def end(self, show_log):
        code = stop(self.process)
        if show_log:
            with open(f"{self.name}.log") as log:
                print(f"{self.name} ended with {code}:\n{log.read()}", file=sys.stderr)

    def run(self, *arguments):
        return self.driver.run(*arguments, capture_output=True).stdout

    def links(self):
        return self.run("peers", "--json").count(b'"state":"linked"')

    def ticks(self):
        """Its processor time and that of its ended decoders, in hundredths of a second."""
        with open(f"/proc/{self.process.pid}/stat", "rb") as file:
            return sum(map(int, file.read().rpartition(b") ")[2].split()[11:15]))


def make_pictures(calotype, count, kind):
    """Writes pictures of noise and returns their names."""
    width, height = 1500, 1000
    size = 3 * width * height
    header = struct.pack("<2sI4xIIiiHH24x", b"BM", 54 + size, 54, 40, width, height, 1, 24)
    for n in range(count):
        with open(f"p{n}.bmp", "wb") as file:
            file.write(header + random.Random(n).randbytes(size))
        if kind == "camera":
            resize = [calotype, "apply", f"p{n}.bmp", f"p{n}.jpg", "resize:4242x2828", "--force"]
            subprocess.run(resize, check=True, capture_output=True)
    return [f"p{n}.{'jpg' if kind == 'camera' else 'bmp'}" for n in range(count)]


def share_album(members, pictures):
    """The first member makes an album of the pictures, and the others download it."""
    owner, *others = members
    owner.run("create-album", "trip")
    for other in others:
        owner.run("add-user", other.name)
        other.run("enter-album", "trip")
    owner.run("add-image", *pictures)
    for other in others:
        other.run("sync")
    wait_until(lambda: owner.links() == len(others), "the members are linked")


def take_back(askers, members):
    """Undoes the last command, so that the next round finds nothing made. Then waits until all have stopped downloading versions."""
    for asker in askers:
        asker.run("undo")
    before = -len(members) - 1
    while (now := sum(member.ticks() for member in members)) - before > len(members):
        before = now
        time.sleep(0.7)


def measure(together, apart, alone, recipe, rounds):
    """Prints each round. Returns how many times quicker `together` was in each than `apart` and than `alone`."""

    def job(members, askers, turns, *flags):
        commands = [[*asker.program, "filter", "--all", recipe, *flags] for asker in askers]
        return Job([member.process.pid for member in members], commands, turns)

    count = len(together)
    jobs = [job(together, together[:1], 1, "--together"), job(apart, apart, count), job([alone], [alone], count)]
    gains = []
    for _ in range(rounds):
        [together_s], each_apart_s, [alone_s] = time_in_turns(jobs)
        # The time of a processor of the mean speed.
        apart_s = statistics.harmonic_mean(each_apart_s)
        gains.append((apart_s / together_s, alone_s / together_s))
        print(f"together {together_s:.2f} s, apart {apart_s:.2f} s, alone {alone_s:.2f} s", flush=True)
        take_back([together[0], *apart, alone], [*together, *apart, alone])
    return gains


def main(calotype, count, recipe, rounds, kind):
    if len(PROCESSORS) < 2:
        sys.exit("this needs two processors")
    os.environ.update(CALOTYPE_NO_DESKTOP="1", CALOTYPE_NO_PORT_MAPPING="1", XDG_RUNTIME_DIR=os.getcwd(), XDG_CONFIG_HOME=os.path.abspath("config"))
    os.makedirs("config/calotype")
    for path, text in [("config/calotype/config.toml", "share_work = true"), ("pw", "a password of benches")]:
        with open(path, "w") as file:
            print(text, file=file)
    pictures = make_pictures(calotype, int(count), kind)
    members, gains = [], None

    def start(name, central, processor):
        members.append(Member(calotype, name, central, processor))
        return members[-1]

    try:
        together = [start(f"together{n}", "central", n) for n in PROCESSORS]
        apart = [start(f"apart{n}", f"central{n}", n) for n in PROCESSORS]
        alone = start("alone", "central-alone", PROCESSORS[0])
        for group in [together, *([member] for member in [*apart, alone])]:
            share_album(group, pictures)
        # Each process tests a filter when it first uses it.
        for member in members:
            member.run("filter", pictures[0], recipe)
            take_back([member], members)
        gains = measure(together, apart, alone, recipe, int(rounds))
    finally:
        for member in members:
            member.end(show_log=gains is None)
    for name, each in zip(["apart", "alone"], zip(*gains)):
        figures = f"{statistics.median(each):.2f} x ({min(each):.2f} to {max(each):.2f})"
        print(f"{count} pictures, {len(together)} members together beside {name}: {figures}")


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as folder:
        os.chdir(folder)
        main(*sys.argv[1:])
