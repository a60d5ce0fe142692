"""Measures `continue-album` on one large album beside a newcomer to that album, and prints a Markdown table.

    python3 scripts/scale/continuing.py [--entries N] [--photos N] PROGRAM

Each entry is rated and tagged by the owner. Only the photos among them have files. The newcomer is then the heir, after a restart,
and has a vault in a folder. It fails if the heir takes more than twice a newcomer's time or memory, or if a file is sent again.
"""

import argparse
import json
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any, NamedTuple

from large_album import Nodes, fill

RATIO_MAX = 2


class Cost(NamedTuple):
    clock_s: float
    processor_s: float
    peak_mb: float


def reply(nodes: Nodes, user: str, *words: str) -> dict[str, Any]:
    return json.loads(nodes.says(user, "--json", *words))


def cost_of(nodes: Nodes, user: str, work: Callable[[], object]) -> Cost:
    """Processor time and memory include what the work leaves to the background."""
    for name in nodes.running:
        nodes.wait_for_rest(name)

    # The peak begins anew at what is resident, as the password has taken much memory (proc_pid_clear_refs(5)).
    Path(f"/proc/{nodes.running[user].pid}/clear_refs").write_text("5")
    began, used = time.monotonic(), nodes.seconds(user)
    work()
    clock_s = time.monotonic() - began

    time.sleep(5)
    nodes.wait_for_rest(user)
    return Cost(clock_s, nodes.seconds(user) - used, nodes.peak_mb(user))


def enter(nodes: Nodes, user: str, *words: str) -> None:
    """The command may give up waiting before all has arrived."""
    nodes.wait_until(lambda: nodes.start(user, "enter-album", *words).wait() == 0, 1)
    nodes.wait_until(lambda: len({reply(nodes, name, "--no-sync", "get-or-set", "--limit", "0")["digest"] for name in "ab"}) == 1, 1)


def file_bytes(nodes: Nodes) -> int:
    """What the running nodes have received since they started."""
    return sum(flow["bytes_in"] for user in nodes.running for flow in reply(nodes, user, "net")["kinds"] if flow["kind"] == "blobs")


def packs_in(vault: Path) -> dict[int, int]:
    """Their sizes by inode, since a folder copies by hard links."""
    return {path.stat().st_ino: path.stat().st_size for path in vault.glob("**/packs/*/*")}


def wait_for_vault(nodes: Nodes, files: int) -> None:
    def is_filled() -> bool:
        vaults = reply(nodes, "b", "vaults")["vaults"]
        return any(vault["state"] == "ok" and vault["files"] >= files and vault["to_send_bytes"] == 0 for vault in vaults)

    nodes.wait_until(is_filled, 2)


def make_album(nodes: Nodes, entries: int, photos: int) -> None:
    fill(nodes, entries - photos)
    subprocess.run([sys.executable, Path(__file__).parent.parent / "lib/small_jpegs.py", nodes.at / "photos", str(photos)], check=True)

    nodes.restart()
    nodes.run("a", "add-image", "photos")
    nodes.run("a", "rate-image", "picture-*", "4")
    nodes.run("a", "tag", "beach", "picture-*")


def measure(nodes: Nodes, entries: int, photos: int) -> bool:
    """Returns whether the goals are met."""
    make_album(nodes, entries, photos)
    nodes.up("b")
    nodes.run("a", "add-user", "b")
    newcomer = cost_of(nodes, "b", lambda: enter(nodes, "b", "trip"))
    print("the newcomer:", newcomer, file=sys.stderr)

    nodes.all_at("b", photos)
    first_sent = file_bytes(nodes)
    vault = nodes.at / "vault"
    nodes.start("b", "add-vault", vault).wait()
    wait_for_vault(nodes, photos)
    first_packs = packs_in(vault)
    assert first_sent and first_packs, "the files are not counted"

    # The owner is away while the heir goes on, and follows when she is back.
    nodes.down("a")
    nodes.down("b")
    nodes.up("b")
    heir = cost_of(nodes, "b", lambda: nodes.run("b", "continue-album"))
    print("the heir:", heir, file=sys.stderr)

    wait_for_vault(nodes, photos)
    nodes.restart()
    follower = cost_of(nodes, "a", lambda: enter(nodes, "a", "trip@b", "--yes"))

    for user in "ab":
        assert [album["owner"] for album in reply(nodes, user, "list")["albums"]] == ["b"]
        assert reply(nodes, user, "get-images", "-n", "1", "--tag", "beach", "--rating", "4")["total"] == entries
    assert list(vault.glob("continued-*/packs/*/*")), "the vault has not gone on"
    sent = file_bytes(nodes)
    stored = sum(size for inode, size in packs_in(vault).items() if inode not in first_packs)

    print(f"| {entries:,} entries | a newcomer | the heir | a member who follows |\n|---|---|---|---|")
    for title, base, *others in zip(("by the clock, s", "processor time, s", "most memory, MB"), newcomer, heir, follower):
        print(f"| {title} | {base:.1f} | {' | '.join(f'{value:.1f} ({value / base:.2f} ×)' for value in others)} |")
    print(f"\nbytes of files between members: {first_sent:,} at first, {sent:,} again")
    print(f"bytes of files into the vault: {sum(first_packs.values()):,} at first, {stored:,} again")

    return sent == stored == 0 and all(value <= RATIO_MAX * base for value, base in zip(heir, newcomer))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("program", type=Path)
    parser.add_argument("--entries", type=int, default=100_000)
    parser.add_argument("--photos", type=int, default=200)
    flags = parser.parse_args()

    with tempfile.TemporaryDirectory() as folder:
        nodes = Nodes(flags.program.resolve(), Path(folder) / "homes")
        nodes.under = []
        try:
            if not measure(nodes, flags.entries, flags.photos):
                sys.exit("a goal is missed")
        finally:
            for user in list(nodes.running):
                nodes.down(user)


if __name__ == "__main__":
    main()
