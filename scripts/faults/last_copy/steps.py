"""What a seed draws from. The weights make last copies common: much is freed, and machines are often off."""

import random
import shutil
import signal
import time
from collections.abc import Callable
from contextlib import suppress
from subprocess import TimeoutExpired

from machine import Failed, Machine, until_none
from promises import Album, Photo
from world import PASSWORD, USER_OF, Call, World

# The commands that may also be killed or frozen midway. Words in capitals are drawn from what the machine lists.
COMMANDS = {
    "remove-image IMAGE": 8,
    "move-image IMAGE --to OTHER": 8,
    "copy-image IMAGE --to OTHER": 4,
    "free-space": 6,
    "free-space IMAGE": 2,
    "storage keep previews": 2,
    "storage keep all": 1,
    "storage copies 1": 1,
    "storage limit 20MB": 1,
    "storage limit none": 1,
    "pin IMAGE": 1,
    "keep-best --all": 2,
    "keep-best --keep DUPLICATE": 2,
    "purge IMAGE": 3,
    "purge TRASHED": 3,
    "empty-trash": 5,
    "purges --call-back PURGE": 4,
    "restore TRASHED": 4,
    "restore PURGED": 3,
    "undo": 5,
    "quit-album": 3,
    "delete-set-aside FOLDER": 4,
}


class Steps:
    def __init__(self, world: World, chance: random.Random) -> None:
        self.world, self.chance = world, chance
        # What each machine had at its backup, and where it belonged then.
        self.backups: dict[Machine, tuple[set[Photo], list[tuple[bool, bool]]]] = {}
        self.command_seconds = 0.1

    def play(self, count: int) -> None:
        world = self.world
        steps: dict[Callable[[Machine, Album], None], int] = {
            self.command: 40,
            self.command_alone: 5,
            self.last_holder_goes: 6,
            self.killed_command: 6,
            self.frozen_command: 6,
            self.add: 8,
            self.leave_one_copy: 7,
            self.switch_off: 7,
            self.purge_by_mistake: 4,
            self.expire_trash: 2,
            self.remove_user: 1,
            self.revoke_device: 3,
            self.let_back_in: 4,
            self.quit_as_outsider: 3,
            self.back_up_or_restore: 6,
            self.meet: 2,
        }
        # With the one, purges reach every disk; with the other they can be called back.
        world.set_purge_delay(self.chance.choice(["1s", "7d"]))
        world.start_central()
        for machine in world.machines.values():
            machine.start()
        for album in world.albums:
            for scales in [12, 8], [8]:
                world.add(self.chance.choice(album.members), album, scales)
        world.meet()
        for album in world.albums:
            self.leave_one_copy(self.chance.choice(album.members), album)
            self.command(album.owner, album, {"remove-image IMAGE": 1, "move-image IMAGE --to OTHER": 1})
        for step in self.chance.choices(list(steps), list(steps.values()), k=count):
            places = [(machine, album) for album in world.albums for machine in album.members]
            if not places:
                break
            machine, album = self.chance.choices(places, [3 if it.node else 1 for it, _ in places])[0]
            self.switch_on(machine)
            step(machine, album)
            world.check_photos()
            world.tally["steps"] += 1
            world.tally["steps with a last copy"] += any(len(it.holders(photo)) == 1 for it in world.albums for photo in it.photos)
        world.meet()
        # Some deletions are made up for at a start.
        for machine in world.machines.values():
            machine.stop()
        world.meet()
        world.tally.update(f"photos {world.promises.excused[photo]}" for photo in world.promises.gone() & world.promises.excused.keys())

    def draw_call(self, machine: Machine, album: Album, commands: dict[str, int]) -> Call:
        while True:
            (line,) = self.chance.choices(list(commands), list(commands.values()))
            choices = [self.choices_for(word, machine, album) for word in line.split()]
            if all(choices):
                break
        if line == "quit-album" and machine is album.owner and "error" not in self.world.run(machine, album, "delete-album"):
            line = self.chance.choice(["quit-album", "undo"])
            return Call(machine, album, [line])
        return Call(machine, album, [self.chance.choice(it) for it in choices])

    def choices_for(self, word: str, machine: Machine, album: Album) -> list[str]:
        match word:
            case "IMAGE":
                return self.world.names(machine, album, "get-images")
            case "TRASHED":
                return self.world.names(machine, album, "trash")
            case "OTHER":
                other = self.world.other_album(album)
                return [other.name] if machine in other.members else []
            case "FOLDER":
                return sorted(it.name for it in machine.home.glob("set-aside/*") if it.is_dir())
            case "DUPLICATE":
                groups = machine.must("duplicates", "--album", album.name)["groups"]
                return [group[-1] for group in groups]
            case "PURGE":
                return [purge["id"][:8] for purge in machine.must("purges", "--album", album.name)["purges"]]
            case "PURGED":
                return [image["name"] for purge in machine.must("purges", "--album", album.name)["purges"] for image in purge["images"]]
        return [word]

    def command(self, machine: Machine, album: Album, commands: dict[str, int] = COMMANDS) -> None:
        call = self.draw_call(machine, album, commands)
        began = time.monotonic()
        self.world.finish(call, self.world.begin(call))
        self.command_seconds = min(time.monotonic() - began, 0.5)

    def command_alone(self, machine: Machine, album: Album) -> None:
        """Nobody hears of it, so the others go on with old receipts."""
        others = [it for it in self.world.machines.values() if it.node and it is not machine]
        for other in others:
            self.switch_off(other, album)
        self.command(machine, album, COMMANDS | {"quit-album": 30})
        self.switch_off(machine, album)
        for other in others:
            self.switch_on(other)

    def last_holder_goes(self, _machine: Machine, album: Album) -> None:
        if holders := [it for it in album.members if any(album.holders(photo) == [it] for photo in album.photos)]:
            machine = self.chance.choice(holders)
            self.switch_on(machine)
            if self.chance.random() < 0.3:
                self.remove_user(machine, album)
            else:
                self.command(machine, album, {"quit-album": 1})

    def pause_until_midway(self) -> None:
        time.sleep(self.chance.uniform(0.4, 1.2) * self.command_seconds)

    def killed_command(self, machine: Machine, album: Album) -> None:
        call = self.draw_call(machine, album, COMMANDS | {"quit-album": 20, "free-space": 20})
        process = self.world.begin(call)
        self.pause_until_midway()
        process.kill()
        machine.stop(signal.SIGKILL)
        reply = self.world.finish(call, process)
        self.world.log(f"{machine.name}: SIGKILL")
        # Without a reply, only the machine knows whether the command has taken effect.
        if not reply and call.words[0] == "quit-album":
            self.switch_on(machine)
            self.world.run(machine, album, "quit-album")
        elif not reply and call.words[0] in ("purge", "empty-trash"):
            self.switch_on(machine)
            self.note_purges(machine, album)

    def note_purges(self, machine: Machine, album: Album) -> None:
        album.photos -= self.world.promises.named(self.choices_for("PURGED", machine, album))

    def frozen_command(self, machine: Machine, album: Album) -> None:
        """One machine stalls while it gives up its copies, and meanwhile another does so."""
        others = [it for it in album.members if it.node and it is not machine]
        if not others:
            return
        giving_up = COMMANDS | {"free-space": 100, "quit-album": 40}
        first, second = (self.draw_call(it, album, giving_up) for it in (machine, self.chance.choice(others)))
        stalled = self.world.begin(first)
        self.pause_until_midway()
        machine.send(signal.SIGSTOP)
        self.world.log(f"{machine.name}: SIGSTOP amid the first of the next two, SIGCONT amid or after the second")
        meanwhile = self.world.begin(second)
        with suppress(TimeoutExpired):
            meanwhile.wait(self.chance.choice([0.3, 0.3, 5]))
        machine.send(signal.SIGCONT)
        self.world.finish(first, stalled)
        self.world.finish(second, meanwhile)

    def add(self, machine: Machine, album: Album) -> None:
        self.world.add(machine, album, self.chance.choice([[8], [12, 8]]))

    def leave_one_copy(self, machine: Machine, album: Album) -> None:
        for other in album.members:
            if other.node and other is not machine:
                self.world.run(other, album, "free-space")

    def switch_on(self, machine: Machine) -> None:
        if not machine.node:
            self.world.log(f"{machine.name}: starts")
            machine.start()

    def switch_off(self, machine: Machine, _album: Album) -> None:
        number = self.chance.choice([signal.SIGTERM, signal.SIGKILL])
        self.world.log(f"{machine.name}: {number.name}")
        machine.stop(number)

    def meet(self, _machine: Machine, _album: Album) -> None:
        self.world.meet()

    def purge_by_mistake(self, machine: Machine, album: Album) -> None:
        if names := self.world.names(machine, album, "get-images", "trash"):
            self.world.run(machine, album, "purge", self.chance.choice(names))
            caller = self.chance.choice([it for it in album.members if it.node])
            self.command(caller, album, {"undo": 1, "restore PURGED": 2, "purges --call-back PURGE": 2})

    def expire_trash(self, _machine: Machine, album: Album) -> None:
        owner = album.owner
        self.switch_on(owner)
        if "error" in self.world.run(owner, album, "trash", "--expire", "1s"):
            return
        # A file that is also in the album stays in the trash.
        with suppress(Failed):
            until_none(lambda: " ".join(self.world.names(owner, album, "trash")), 3)
        self.world.run(owner, album, "trash", "--expire", "never")
        self.note_purges(owner, album)

    def shut_out(self, call: Call, machines: list[Machine], albums: list[Album]) -> bool:
        """All meet before and after: nobody can name a photo, or distrust a machine, without having heard of it."""
        if call.machine not in call.album.members:
            return False
        self.world.meet()
        if self.chance.random() < 0.5:
            self.switch_off(machines[0], call.album)
        if "error" in self.world.finish(call, self.world.begin(call)):
            return False
        for album in albums:
            album.shut_out(machines)
        self.world.meet()
        return True

    def remove_user(self, machine: Machine, album: Album) -> None:
        user = USER_OF[machine.name]
        if machine is not album.owner:
            self.shut_out(Call(album.owner, album, ["remove-user", user]), self.world.machines_of(user), [album])

    def revoke_device(self, _machine: Machine, album: Album) -> None:
        if self.world.revoked:
            return
        machine, lost = self.chance.sample(self.world.machines_of("carol"), 2)
        albums = [it for it in self.world.albums if machine in it.members]
        if self.shut_out(Call(machine, album, ["revoke-device", lost.name, *PASSWORD]), [lost], albums):
            self.world.revoked.append(lost)

    def outsiders(self, album: Album) -> list[Machine]:
        return [it for it in self.world.machines.values() if it not in album.members + self.world.revoked]

    def let_back_in(self, _machine: Machine, album: Album) -> None:
        if album.owner not in album.members or not self.outsiders(album):
            return
        user = USER_OF[self.chance.choice(self.outsiders(album)).name]
        self.world.meet()
        if all(member["user"] != user for member in album.owner.must("members", "--album", album.name)["members"]):
            self.world.let_in(album, user)
            self.backups.clear()
            self.world.meet()

    def quit_as_outsider(self, _machine: Machine, album: Album) -> None:
        if machines := album.left_behind or self.outsiders(album):
            machine = self.chance.choice(machines)
            self.switch_on(machine)
            self.world.run(machine, album, "quit-album")

    def back_up_or_restore(self, machine: Machine, _album: Album) -> None:
        """The model does not follow a machine back to before it quit or was shut out."""
        usable = [it for it, (_, albums) in self.backups.items() if albums == self.albums_of(it)]
        if usable:
            return self.restore(self.chance.choice(usable))
        before = self.world.held_by(machine)
        self.world.log(f"{machine.name}: backup")
        reply = machine.ask("backup", f"{machine.name}.backup")
        if "dir" not in reply:
            raise Failed(f"no backup: {reply}")
        self.backups[machine] = (before & self.world.held_by(machine), self.albums_of(machine))
        self.world.tally["backup"] += 1

    def albums_of(self, machine: Machine) -> list[tuple[bool, bool]]:
        return [(machine in album.members, machine in album.left_behind) for album in self.world.albums]

    def restore(self, machine: Machine) -> None:
        world = self.world
        world.meet()
        world.log(f"{machine.name}: loses its disk; restore-backup")
        machine.stop(signal.SIGKILL)
        saved, _ = self.backups.pop(machine)
        world.promises.excuse(world.held_by(machine) - saved, "lost with a disk")
        shutil.rmtree(machine.home)
        reply = machine.ask("restore-backup", f"{machine.name}.backup")
        if "home" not in reply:
            raise Failed(f"no restore: {reply}")
        world.tally["restore-backup"] += 1
        world.meet()
