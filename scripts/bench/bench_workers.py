"""What a broken worker costs the job service, and its frames a second beside another build.

    bench_workers.py CALOTYPE_LAB OTHER_CALOTYPE_LAB [--rounds N]

Both programs must be of the same profile. The runs take turns, so that other load on the machine slows all alike. The processor time is
that of the service, the workers and the children that they have waited for. It needs ffmpeg, to make the pictures.
"""

import argparse
import base64
import json
import os
import statistics
import subprocess
import sys
import tempfile
import time
import urllib.request
from collections.abc import Callable
from contextlib import ExitStack
from pathlib import Path
from typing import Any, NamedTuple

sys.path.append(str(Path(__file__).resolve().parent.parent / "lib"))

from driver import DEADLINE_SECONDS

PICTURES = 100
# The options of each kind of worker. The sound one waits as for a graphics processor.
SOUND = ["--algorithm", """dream=sh -c 'sleep 0.25; cp "$1" "$2"' sh"""]
BROKEN = ["--algorithm", "dream=sh -c 'echo CUDA out of memory >&2; exit 1'"]
PLAIN: list[str] = []


class Run(NamedTuple):
    done: int
    seconds: float
    processor_seconds: float


class Client:
    def __init__(self, address: str) -> None:
        self.address = address
        self.opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        self.authorization = "Basic " + base64.b64encode(b"ann:secret").decode()
        self.authorization = "Bearer " + self.ask("/login")["token"]

    def ask(self, path: str, body: bytes | None = None, media: str = "application/json") -> dict[str, Any]:
        request = urllib.request.Request(f"http://{self.address}{path}", body, {"Authorization": self.authorization, "Content-Type": media})
        with self.opener.open(request, timeout=DEADLINE_SECONDS) as answer:
            return json.load(answer)


def wait_until(condition: Callable[[], bool]) -> None:
    deadline = time.monotonic() + DEADLINE_SECONDS
    while not condition():
        assert time.monotonic() < deadline, "the service takes too long"
        time.sleep(0.03)


def make_pictures(size: str) -> list[bytes]:
    with tempfile.TemporaryDirectory() as folder:
        source = ["-f", "lavfi", "-i", f"testsrc2=size={size}", "-frames", str(PICTURES)]
        subprocess.run(["ffmpeg", "-nostdin", "-v", "error", *source, f"{folder}/%03d.png"], check=True)
        return [path.read_bytes() for path in sorted(Path(folder).iterdir())]


def start(processes: ExitStack, *command: str) -> None:
    process = subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    processes.callback(process.wait)
    processes.callback(process.terminate)


def processor_seconds_of_children() -> float:
    times = os.times()
    return times.children_user + times.children_system


def measure(program: str, workers: list[list[str]], recipe: str, pictures: list[bytes], database: str | None = None) -> Run:
    """Starts a service with these workers, and measures from the first upload to the last result. `database` is a URL of PostgreSQL."""
    processor_before = processor_seconds_of_children()

    with tempfile.TemporaryDirectory() as folder, ExitStack() as processes:
        ready = Path(folder, "ready")
        storage = ["--database", database] if database else ["--data", f"{folder}/data"]
        start(processes, program, "serve", "--http", "127.0.0.1:0", "--workers", "0", *storage, "--ready-file", str(ready))
        wait_until(ready.exists)
        client = Client(json.loads(ready.read_text())["http"])

        for options in workers:
            start(processes, program, "worker", "--controller", client.address, "--jobs", "1", *options)
        wait_until(lambda: len(client.ask("/status")["workers"]) == len(workers))
        workload = client.ask("/workloads", json.dumps({"filter": recipe}).encode())["workload_id"]
        state_path = f"/workloads/{workload}?ids=false"

        started = time.monotonic()
        for picture in pictures:
            client.ask(f"/images?workload_id={workload}&name=frame.png", picture, "image/png")
        wait_until(lambda: client.ask(state_path)["status"] == "completed")
        seconds = time.monotonic() - started
        done = client.ask(state_path)["done"]

    return Run(done, seconds, processor_seconds_of_children() - processor_before)


def report(label: str, run: Run) -> Run:
    rate = run.done / run.seconds
    print(f"  {label}: {run.done} of {PICTURES} in {run.seconds:.1f} s, {rate:.1f} a second; processor {run.processor_seconds:.1f} s", flush=True)
    return run


def compare(rounds: int, cases: dict[str, Callable[[], Run]]) -> None:
    """Runs two cases in pairs, each first in turn, and prints how the first compares with the second."""
    first, second = cases
    times, processor_times = [], []

    for number in range(rounds):
        order = [second, first] if number % 2 else [first, second]
        runs = {label: report(label, cases[label]()) for label in order}
        assert all(run.done == PICTURES for run in runs.values()), "pictures were given up"

        times.append(runs[first].seconds / runs[second].seconds)
        processor_times.append(runs[first].processor_seconds / runs[second].processor_seconds)

    for what, ratios in (("time", times), ("processor time", processor_times)):
        print(f"{first} beside {second}: {statistics.median(ratios):.2f} × the {what} ({min(ratios):.2f}–{max(ratios):.2f})")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("program")
    parser.add_argument("other")
    parser.add_argument("--rounds", type=int, default=5)
    arguments = parser.parse_args()

    print("an algorithm of 0.25 s a picture, two sound workers")
    small = make_pictures("320x240")
    report("the other build with a broken worker", measure(arguments.other, [SOUND, SOUND, BROKEN], "dream", small))
    compare(arguments.rounds, {
        "with a broken worker": lambda: measure(arguments.program, [SOUND, SOUND, BROKEN], "dream", small),
        "without": lambda: measure(arguments.program, [SOUND, SOUND], "dream", small),
    })

    print("frames of 1280×720, grayscale, two workers")
    frames = make_pictures("1280x720")
    compare(arguments.rounds, {
        "this build": lambda: measure(arguments.program, [PLAIN, PLAIN], "grayscale", frames),
        "the other": lambda: measure(arguments.other, [PLAIN, PLAIN], "grayscale", frames),
    })


if __name__ == "__main__":
    main()
