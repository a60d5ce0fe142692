"""Spreads WORLD/photos by Syncthing among the homes of bench_swarm.sh: syncthing_homes.py WORLD HOMES SECONDS.

Prints the milliseconds that it took, or SECONDS if that was not enough, and how many files arrived.
"""

import pathlib
import shutil
import subprocess
import sys
import time

from syncthing import Device, until


def main() -> None:
    world, homes, patience = pathlib.Path(sys.argv[1]), int(sys.argv[2]), int(sys.argv[3])
    devices = [Device(world / f"syncthing{n}", f"198.19.{n}.2", f"home{n}") for n in range(1, homes + 1)]
    try:
        for device in devices:
            device.start([other for other in devices if other is not device])
        until(lambda: all(device.links() == homes - 1 for device in devices))
        start = time.monotonic()
        shutil.copytree(world / "photos", devices[0].shared, dirs_exist_ok=True)
        devices[0].ask("db/scan?folder=shared", post=True)
        wanted, arrived = len(list((world / "photos").iterdir())) * (homes - 1), 0
        while arrived < wanted and time.monotonic() < start + patience:
            time.sleep(0.5)
            arrived = sum(len(list(device.shared.glob("*.jpg"))) for device in devices[1:])
        print(f"{(time.monotonic() - start) * 1000:.0f} {arrived} of {wanted} files")
    finally:
        for device in devices:
            if isinstance(device.process, subprocess.Popen):
                device.stop()


main()
