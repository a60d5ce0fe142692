"""Measures what answers cost: the requests of an idle link, then a film's rate and memory: python3 scripts/publish/bench_answers.py.

CALOTYPE names the program. It needs what answers.py needs, chromium, `npm ci --prefix crates/ui/gallery-server/tests`, and 5 GB of disk. Linux only.
"""

import os
import shutil
import subprocess
import sys
import tempfile
import time
from contextlib import ExitStack
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parent.parent / "vault"))

from answers import Story
from storages import PROGRAM, SCRIPTS, Nginx, fake_clock

HOURS = 2
SPEED = 120


def count_idle_requests() -> None:
    """The node starts two days later, so that the daily renewal is due, and its clock runs fast."""
    with ExitStack() as stack:
        world = Path(stack.enter_context(tempfile.TemporaryDirectory()))
        share = Nginx(world, stack)
        story = Story(world, share)
        story.set_up_nginx()
        story.alice(*story.publishing())

        before = share.requests()
        with story.alice.up(**fake_clock(f"+2d x{SPEED}")):
            time.sleep(5)
            # The request for the storage's clock goes to the web server, and not to the share.
            at_start = share.requests() - before + 1
            time.sleep(HOURS * 3600 / SPEED)
            later = share.requests() - before + 1 - at_start

    per_day = at_start + later * 24 // HOURS
    print(f"| an idle link: {at_start} requests with the renewal, {later} in {HOURS} hours | {per_day} a day | ≤ 100 |", flush=True)


print("| | measured | goal |\n|---|---|---|", flush=True)
count_idle_requests()
chromium = os.environ.get("CHROMIUM") or shutil.which("chromium-headless-shell") or shutil.which("chromium") or sys.exit("no chromium here")
variables = {**os.environ, "CHROMIUM": chromium, "CALOTYPE": str(PROGRAM)}
subprocess.run(["node", SCRIPTS.parent / "crates/ui/gallery-server/tests/published/answers_benchmark.js"], env=variables, check=True)
