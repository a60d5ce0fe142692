"""What happens without a command: time passes, computers stop or burn, and storage is away, full or damaged."""

from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path

from mock_bucket import error

from ..drawing import draws
from ..ledger import name_of
from ..rescue import (
    can_be_asked_for,
    get_back_from_computers,
    get_back_from_vaults,
    repair_storages,
)
from ..rules import check_status
from ..things import NotPossible, Photo, Storage, files_below
from ..world import World

# Power and time


@draws("up", household=4, members=3, trash=3, phones=5, backups=3, account=3, vaults=2, links=4, repairs=0.7, trees=0.7, folders=1)
def switch_on(world: World) -> None:
    world.switch_on(world.pick(computer for computer in world.computers if not computer.node))


@draws(household=0.3, members=1, trash=0.7, phones=1, links=0.5, account=0.5, repairs=0.5, trees=0.5, folders=0.5)
def switch_off_or_kill(world: World) -> None:
    computer = world.pick(computer for computer in world.computers if computer.node)
    world.pick([world.switch_off, world.kill])(computer)


@draws(household=0.2, members=0.2, trash=0.3, links=0.2, phones=0.2)
def forty_days_pass(world: World) -> None:
    """The program distrusts a clock that jumps by more than a week. So a home that has files outside its store is used each week."""
    with world.all_off():
        world.tell("40 days pass")
        weekly = [home for home in world.homes() if any(world.photos_below(home.path / name) for name in ("set-aside", "gallery"))]
        for days in [1, 7, 7, 7, 7, 7, 4] if weekly else [40]:
            world.advance_clock(days)
            for home in weekly:
                world.ask(home, "storage")

    for computer in world.computers:
        world.switch_on(computer)


@draws(members=0.7, vaults=0.7, account=0.7)
def long_silence(world: World) -> None:
    computer = world.pick(world.computers)
    for other in world.computers:
        world.switch_off(other)
    world.places()

    world.tell("200 days pass")
    world.advance_clock(200)
    world.switch_on(computer)
    check_status(world, computer)


@contextmanager
def any_disturbance(world: World) -> Iterator[None]:
    """Lasts for one step."""
    kind = world.pick(["kill", "kill", "full computers", "full storage", "bucket away"])
    world.tell(f"during the next step: {kind}")
    free_bytes = world.pick([0, 20_000, 100_000])

    with ExitStack() as stack:
        try:
            if kind == "kill":
                world.kill_after = 0.02 * 20 ** world.chance.random()
            elif kind == "full computers":
                world.is_disk_full = True
                for computer in world.computers:
                    stack.enter_context(computer.disk.full(free_bytes))
            elif kind == "full storage":
                world.bucket.fault = lambda request: error(507, "QuotaExceeded") if request.method == "PUT" else None
                for disk in filter(None, (storage.disk for storage in world.storages)):
                    stack.enter_context(disk.full(free_bytes))
            else:
                world.bucket.fault = lambda request: error(404, "NoSuchBucket")

            world.worked[kind] += 1
            yield
        finally:
            world.kill_after = None
            world.is_disk_full = False
            world.bucket.fault = lambda request: None


# Computers


@draws(account=0.7, members=0.2)
def lose(world: World) -> None:
    if len(world.computers) < 2:
        raise NotPossible
    world.destroy(world.pick(world.computers))


@draws(household=0.2, vaults=0.2, account=0.5, members=0.2)
def fire_if_safe(world: World) -> None:
    """Takes `status` at its word: destroys the computer, and gets back each photo that no mishap has taken from its other place."""
    computer = world.pick(world.computers)
    called_safe = {photo for photo in check_status(world, computer) if can_be_asked_for(photo)}
    if not called_safe:
        return

    for other in world.computers:
        world.switch_off(other)
    world.destroy(computer)
    world.worked["fires"] += 1

    repair_storages(world)
    lacking = called_safe - get_back_from_computers(world, called_safe)
    get_back_from_vaults(world, lacking & world.in_vaults(), is_alone=False)


def rot_file(world: World, path: Path, photo: Photo) -> None:
    """The file is changed in place, so all its hard links are damaged too."""
    way = world.pick(["garbled", "garbled", "garbled", "cut", "deleted"])
    world.tell(f"{photo.name} is {way} in {path.parent}")
    world.last_photo = photo

    path.chmod(0o600)
    if way == "deleted":
        path.unlink()
    else:
        # Half of a photo does not have the size of another.
        rotten = photo.content[::-1] if way == "garbled" else photo.content[: len(photo.content) // 2]
        photo.rotten_contents.add(rotten)
        path.write_bytes(rotten)


@draws(backups=2, household=1, members=0.3, vaults=0.3, repairs=1.5, trees=2.5)
def rot(world: World) -> None:
    home = world.pick(world.homes())
    path, photo = world.pick(world.copies_below(home.path / "blobs"))
    with world.mishap():
        if path.exists():
            rot_file(world, path, photo)
            photo.destroyed_in.add(home.computer.name)


@draws(trees=0.7, repairs=0.7, backups=0.3)
def rot_in_archive(world: World) -> None:
    folders = world.pick(world.computers).folders
    path, photo = world.pick(world.copies_below(folders.archive))
    with world.mishap():
        if not path.exists():
            return

        rot_file(world, path, photo)
        world.archived.discard(photo)
        if path.is_relative_to(folders.tree):
            folders.damaged_in_tree.add(photo)
        else:
            folders.damaged_in_backup.add(photo)
            folders.is_backup_damaged = True


# Storage


@draws(vaults=6)
def plug_in(world: World) -> None:
    stick = world.pick(storage for storage in world.storages if not storage.is_plugged)
    stick.set_plugged(True)
    world.tell(f"{stick.name} is plugged in")


@draws(vaults=1, household=0.7, account=0.5)
def plug_or_unplug(world: World) -> None:
    stick = world.pick(storage for storage in world.storages if storage.disk and storage.vault_folders())
    stick.set_plugged(not stick.is_plugged)
    world.tell(f"{stick.name} is {'plugged in' if stick.is_plugged else 'unplugged'}")

    # A node may have written to it since the last look.
    for photo in world.in_vaults_below(stick.folder):
        photo.last_seen[stick.name] = world.day


def any_file(world: World, known: list[str]) -> tuple[Storage, Path]:
    """`known` has names in the order of their writing, so that a seed draws the same again."""
    files = [(storage, path) for storage in world.storages for path in files_below(storage.folder) if name_of(path) in known]
    files.sort(key=lambda file: (known.index(name_of(file[1])), file[1].name))
    # The newest files are the ones that other computers have not read.
    return world.pick(files[-world.pick([3, len(files)]) :])


def damage(world: World, path: Path) -> None:
    if not path.exists():
        return
    content = bytearray(path.read_bytes())
    position = int(world.chance.random() * len(content))
    way = world.pick(["flipped", "cut", "deleted", "renamed"] if content else ["deleted"])
    world.tell(f"{path} is {way}" + (f" at byte {position}" if way in ("flipped", "cut") else ""))

    if way == "flipped":
        content[position] ^= 1
        path.write_bytes(content)
    elif way == "cut":
        path.write_bytes(content[:position])
    elif way == "deleted":
        path.unlink()
    else:
        path.rename(f"{path} (2)")


@draws(vaults=0.7)
def damage_pack(world: World) -> None:
    _, path = any_file(world, list(world.ledger.packs))
    with world.mishap():
        damage(world, path)


@draws(vaults=0.5)
def damage_log(world: World) -> None:
    """A log file may lose one copy. It is damaged again only once it has two good ones."""
    storage, path = any_file(world, list(world.ledger.logs))
    name = name_of(path)
    with world.all_off():
        # A node that was stopped or had no room may have written only one copy so far.
        may_have_one_copy = name in world.damaged_logs or any(world.worked[what] for what in ("up", "kill", "full storage"))
        if not may_have_one_copy or len(world.ledger.intact_copies(storage.folder, name)) >= 2:
            world.damaged_logs.add(name)
            damage(world, path)


@draws(vaults=0.3)
def garble_log(world: World) -> None:
    """All copies of a log file are wrong, until they come back from the provider's old versions."""
    storage, path = any_file(world, list(world.ledger.logs))
    world.damaged_logs.add(name_of(path))
    with world.all_off():
        for copy in world.ledger.intact_copies(storage.folder, name_of(path)):
            content = copy.read_bytes()
            world.tell(f"{copy} is garbled")
            world.garbled.append((storage, copy.relative_to(storage.folder), content))
            copy.write_bytes(content[::-1])
