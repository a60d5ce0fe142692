"""Times several jobs that each need the whole machine, so that all of them meet the same disturbances.

On a shared machine the speed of a processor changes by a third from one minute to the next, which hides a difference of a few per
cent between two jobs that run one after the other. Here the jobs take turns of less than a second. The processes of all others
are stopped meanwhile, and a job's clock runs only in its own turns, also while its processes wait for each other.
"""

import os
import select
import signal
import subprocess
import tempfile
import time
from dataclasses import dataclass

# All turns are equally long, as each begins with cold caches.
TURN_SECONDS = 0.25


@dataclass
class Job:
    # The running processes that do the work. Their children are stopped with them.
    pids: list[int]
    # Commands that start the work and end with it. They run at the same time, and each is timed.
    commands: list[list[str]]
    # Its turns in each cycle. Give a job that takes twice as long twice as many, so that all jobs end together.
    turns: int


def children(parents):
    """The process ids of the children of these processes."""
    found = []
    for name in filter(str.isdigit, os.listdir("/proc")):
        try:
            with open(f"/proc/{name}/stat", "rb") as file:
                # The parent is the second field after the program's name, which may hold anything.
                if int(file.read().rpartition(b") ")[2].split()[1]) in parents:
                    found.append(int(name))
        except (OSError, IndexError):
            pass  # It has just ended.
    return found


def send(pids, number):
    for pid in pids:
        try:
            os.kill(pid, number)
        except ProcessLookupError:
            pass


class Run:
    """A job and its clock."""

    def __init__(self, job):
        self.job = job
        self.stopped = []
        self.clock = 0.0
        self.seconds = []
        # The commands that have not ended, by a file descriptor that becomes readable when they do.
        self.running = {}
        self.messages = tempfile.TemporaryFile("w+")

    def start(self):
        for command in self.job.commands:
            process = subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=self.messages)
            self.running[os.pidfd_open(process.pid)] = process

    def stop(self):
        """Stops the processes. Parents come first, so that they start no further children."""
        send(self.job.pids, signal.SIGSTOP)
        self.stopped = self.job.pids + children(self.job.pids)
        send(self.stopped, signal.SIGSTOP)

    def resume(self):
        send(self.stopped, signal.SIGCONT)

    def take_turn(self):
        began = time.monotonic()
        self.resume()
        while self.running and (left := began + TURN_SECONDS - time.monotonic()) > 0:
            for descriptor in select.select(list(self.running), [], [], left)[0]:
                self.seconds.append(self.clock + time.monotonic() - began)
                os.close(descriptor)
                process = self.running.pop(descriptor)
                if process.wait() != 0:
                    self.messages.seek(0)
                    raise RuntimeError(f"{process.args} ended with {process.returncode}:\n{self.messages.read()}")
        self.clock += time.monotonic() - began
        self.stop()


def time_in_turns(jobs):
    """Returns for each job the seconds of its commands, the quickest first."""
    runs = [Run(job) for job in jobs]
    try:
        for run in runs:
            run.stop()
            run.start()
        cycle = [run for turn in range(max(job.turns for job in jobs)) for run in runs if turn < run.job.turns]
        while any(run.running for run in runs):
            for run in cycle:
                if run.running:
                    run.take_turn()
    finally:
        for run in runs:
            run.resume()
    return [run.seconds for run in runs]
