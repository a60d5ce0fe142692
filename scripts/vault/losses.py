"""No photo is lost: random commands and mishaps on real processes, judged by what is on the disks.

  1. Once somebody was told "added" or "stored", a photo goes only by the word of a person who was told what would go.
  2. Its album goes on listing it, also after `fsck` and after a restore.
  3. It reaches only people whom somebody chose, and nobody who was removed or revoked before it was added.
  4. What `status` calls safe comes back after that computer is destroyed.
  5. `recover`, `backup`, `export`, `fsck` and `vaults --check` end with 0, and `sync` says "switch off", only if that is true.
  6. Each command that states an effect at the head of its file has worked at least once.

CALOTYPE names the program. A seed fixes the draws, but not the timing. A failed one prints its commands. The model is in custody/.

Each seed gets its own network and its own disks in memory. On a computer where no node is running, everyday commands load only the album
that they use, however small the other albums are.
"""

import argparse
import importlib.util
import json
import os
import re
import shlex
import shutil
import subprocess
import sys
import tempfile
import traceback
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from storages import FAKETIME, SCRIPTS, Words, files_in, make_photos, skip

if not all(map(importlib.util.find_spec, ("nacl", "cryptography", "tomllib"))) or not FAKETIME:
    skip("no Python 3.11 with PyNaCl and cryptography here, or no libfaketime")
    sys.exit()

sys.path.append(str(SCRIPTS / "publish"))

from custody.drawing import STEPS, THEMES
from custody.play import play
from custody.things import Disk
from custody.world import World

EFFECTS = re.compile(r"^//! Effects of (.*): (?:adds|moves|ends) ", re.MULTILINE)
# A seed has disks and a network of its own, and none of its processes outlives it.
NAMESPACES = ["unshare", "--user", "--map-root-user", "--net", "--mount", "--pid", "--mount-proc", "--fork", "--kill-child"]
PICTURE_COUNT = 100
# How often further seeds are played for commands that have not worked yet.
FURTHER_ROUNDS_MAX = 12
# Besides commands, a whole run must have had these.
EVENTS = ("photos from visitors", "photos back from vaults", "photos back from computers", "starts with one album", "photos from watched folders")


def commands_with_effects() -> set[str]:
    files = (SCRIPTS.parent / "crates").glob("**/src/**/*.rs")
    lists = (names for file in files for names in EFFECTS.findall(file.read_text()))
    return {name for names in lists for name in re.findall(r"`(.*?)`", names)}


def play_inside(arguments: argparse.Namespace) -> None:
    """Plays one seed in its namespaces. Leaves a report in its folder, and after a failure a copy of all disks."""
    folder: Path = arguments.inside
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    world = World(Disk(folder / "w", 1000).folder, arguments.first, files_in(arguments.pictures))

    try:
        play(world, arguments.first, arguments.steps, set(arguments.prefer))
    except Exception:  # noqa: BLE001 (also an error of the model needs its story)
        world.complain("the seed cannot go on", traceback.format_exc())

    if world.findings:
        subprocess.run(["cp", "-a", "--sparse=always", world.folder, folder / "disks"], stderr=subprocess.DEVNULL, check=False)
    (folder / "story").write_text("\n".join(world.story))

    # Only processes that were waited for count in the processor time.
    for computer in world.computers:
        world.kill(computer)
    world.central.kill()
    world.central.wait()
    (folder / "report").write_text(json.dumps({"findings": world.findings, "worked": world.worked}))


class Run:
    def __init__(self, arguments: argparse.Namespace, pictures: Path) -> None:
        self.arguments = arguments
        self.pictures = pictures
        self.worked: Counter[str] = Counter()
        self.seed_count = 0
        self.failed_count = 0

    def play_seed(self, seed: int, flags: list[str]) -> Path:
        folder = Path(tempfile.mkdtemp(prefix=f"losses-{seed}."))
        inside: Words = ["--inside", folder, "--pictures", self.pictures, "--first", str(seed)]
        subprocess.run([*NAMESPACES, sys.executable, __file__, *inside, *flags], check=True)
        return folder

    def play_seeds(self, seeds: dict[int, list[str]]) -> None:
        """Takes the commands that each seed prefers."""
        flags = {seed: ["--steps", str(self.arguments.steps), "--prefer", *names] for seed, names in seeds.items()}
        with ThreadPoolExecutor(self.arguments.jobs) as pool:
            for seed, folder in zip(seeds, pool.map(self.play_seed, seeds, flags.values())):
                report = json.loads((folder / "report").read_text())
                self.worked.update(report["worked"])
                self.seed_count += 1

                if report["findings"] or self.arguments.verbose:
                    print((folder / "story").read_text(), flush=True)
                if not report["findings"]:
                    shutil.rmtree(folder)
                    continue

                self.failed_count += 1
                for promise, details in report["findings"].items():
                    print(f"SEED {seed}: {promise}: {details}")
                print(f"its disks are in {folder}; to draw it again: --first {seed} --seeds 1 {shlex.join(flags[seed]).removesuffix(' --prefer')}\n", flush=True)

    def missing_by_topic(self) -> dict[str, set[str]]:
        """The commands that have not worked yet, under the topic in which their step is drawn most."""
        missing: dict[str, set[str]] = {}
        for step in STEPS.values():
            names = {name for name in step.commands if not self.worked[name]}
            if names and step.weights:
                topic = max(step.weights, key=step.weights.__getitem__)
                missing.setdefault(topic, set()).update(names)
        return missing

    def draw_the_rest(self, commands: set[str]) -> list[str]:
        """Timing decides whether a command works, so seeds follow that prefer the missing ones. Returns those that never work."""
        end = self.arguments.first + self.arguments.seeds
        for number in range(1, FURTHER_ROUNDS_MAX + 1):
            missing = self.missing_by_topic()
            if not missing or self.failed_count:
                break

            # A seed's remainder chooses its topic.
            first = (end // len(THEMES) + number) * len(THEMES)
            self.play_seeds({first + THEMES.index(topic): sorted(names) for topic, names in missing.items()})

        return sorted(name for name in commands if not self.worked[name])


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--seeds", type=int, default=len(THEMES), help="how many (%(default)s); with fewer, point 6 is not checked")
    parser.add_argument("--first", type=int, default=1, help="the first seed (1)")
    parser.add_argument("--stride", type=int, default=1, help=f"from one seed to the next (1); {len(THEMES)} stays with one topic")
    parser.add_argument("--steps", type=int, default=20, help="how many each seed draws (20)")
    parser.add_argument("--jobs", type=int, default=6, help="seeds side by side (6)")
    parser.add_argument("--prefer", nargs="*", default=[], metavar="COMMAND", help="draws these more often, and ends when all have worked")
    parser.add_argument("--verbose", action="store_true", help="also prints the commands of seeds that pass")
    parser.add_argument("--inside", type=Path, help=argparse.SUPPRESS)
    parser.add_argument("--pictures", type=Path, help=argparse.SUPPRESS)
    return parser.parse_args()


def main() -> None:
    arguments = parse_arguments()
    if arguments.inside:
        play_inside(arguments)
        return

    commands = {name for step in STEPS.values() for name in step.commands}
    if untaught := commands_with_effects() - commands:
        sys.exit(f"no step in scripts/vault/custody/steps draws: {', '.join(sorted(untaught))}")
    if not all(map(shutil.which, ("unshare", "ip"))) or subprocess.run([*NAMESPACES, "true"], check=False).returncode != 0:
        skip("no ip or no user namespaces here")
        return

    with tempfile.TemporaryDirectory() as folder:
        run = Run(arguments, Path(folder, "pictures"))
        make_photos(run.pictures, PICTURE_COUNT, pixels=(64, 48))
        seeds = [arguments.first + number * arguments.stride for number in range(arguments.seeds)]
        run.play_seeds(dict.fromkeys(seeds, arguments.prefer))
        missing = run.draw_the_rest(commands | set(EVENTS)) if len(seeds) >= len(THEMES) else []

    counted = [*sorted(commands), *EVENTS, "damaged databases", "exported trees", "fires", "kill", "full computers", "full storage"]
    print(", ".join(f"{run.worked[name]} {name}" for name in counted))
    if missing:
        print(f"these have never worked: {', '.join(missing)}")
    print(f"{run.seed_count} seeds, {run.failed_count} failed, {sum(os.times()[:4]):.0f} s of processor time")
    sys.exit(1 if run.failed_count or missing else 0)


main()
