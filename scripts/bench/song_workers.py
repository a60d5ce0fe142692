"""Prints how much quicker two workers of the job service take a song apart than one, each with one job at a time.

    song_workers.py CALOTYPE-LAB SONG FOLDER ROUNDS

There is one processor for each worker, and the service and this program run on those too. Otherwise a single worker would have help
from the idle processor, which two cannot have on a machine with two. One and two workers take turns.
The best time of each counts, as other load on the machine only ever makes a run slower.
"""

import base64
import http.client
import json
import os
import subprocess
import sys
import time

# Each question costs the service and this program less than a thousandth of a second.
POLL_SECONDS = 0.05
PROCESSORS = sorted(os.sched_getaffinity(0))


def request(address, method, path, body=b"", headers=None):
    """Sends a request and returns the JSON of its answer."""
    connection = http.client.HTTPConnection(address)
    connection.request(method, path, body, headers or {})
    answer = connection.getresponse()
    text = answer.read()
    if answer.status >= 400:
        sys.exit(f"{method} {path}: {answer.status} {text.decode()}")
    return json.loads(text)


def upload(address, song):
    """Uploads the song as a form and returns its number."""
    with open(song, "rb") as file:
        sound = file.read()
    boundary = "a-boundary-that-no-song-has"
    head = f'--{boundary}\r\nContent-Disposition: form-data; name="body"; filename="song.flac"\r\n\r\n'
    form = head.encode() + sound + f"\r\n--{boundary}--\r\n".encode()
    kind = {"Content-Type": f"multipart/form-data; boundary={boundary}"}
    return request(address, "POST", "/music", form, kind)["music_id"]


def seconds_taken(program, song, folder, workers):
    """Returns the seconds from the start of the song's work to its end, by a service of its own."""
    os.makedirs(folder)
    # Processes that are started from now on inherit this.
    os.sched_setaffinity(0, PROCESSORS[:workers])
    ready = os.path.join(folder, "ready")
    quiet = {"stdout": subprocess.DEVNULL, "stderr": subprocess.DEVNULL}
    serve = [program, "serve", "--http", "127.0.0.1:0", "--workers", "0", "--data", os.path.join(folder, "data")]
    processes = [subprocess.Popen([*serve, "--ready-file", ready], **quiet)]
    try:
        while not os.path.exists(ready):
            time.sleep(POLL_SECONDS)
        with open(ready, encoding="utf-8") as file:
            address = json.load(file)["http"]
        for number in range(workers):
            worker = [program, "worker", "--controller", address, "--worker-name", f"w{number}", "--jobs", "1"]
            processes.append(subprocess.Popen(worker, **quiet))
        login = {"Authorization": "Basic " + base64.b64encode(b"ann:a").decode()}
        token = {"Authorization": "Bearer " + request(address, "POST", "/login", headers=login)["token"]}
        while len(request(address, "GET", "/status", headers=token)["workers"]) < workers:
            time.sleep(POLL_SECONDS)
        number = upload(address, song)
        started = time.monotonic()
        request(address, "POST", f"/music/{number}")
        while request(address, "GET", f"/music/{number}")["progress"] < 100:
            time.sleep(POLL_SECONDS)
        return time.monotonic() - started
    finally:
        for process in processes:
            process.terminate()
        for process in processes:
            process.wait()


def main():
    program, song, folder, rounds = sys.argv[1:]
    best = {}
    for number in range(int(rounds)):
        for workers in (1, 2):
            taken = seconds_taken(program, song, os.path.join(folder, f"{number}-{workers}"), workers)
            print(f"{workers} at work: {taken:.1f} s", flush=True)
            best[workers] = min(taken, best.get(workers, taken))
    print(f"two workers: {best[1] / best[2]:.2f} times one (the best of each)")


main()
