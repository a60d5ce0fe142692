"""The plain model: which photos each album must still have, and who belongs to it. It holds disks and counts against that."""

from collections.abc import Iterable
from dataclasses import dataclass, field

from machine import Machine


@dataclass(frozen=True)
class Photo:
    name: str
    blob: str
    content: bytes

    def is_on(self, machine: Machine) -> bool:
        return machine.stored(self.blob) == self.content


@dataclass
class Album:
    name: str
    owner: Machine
    members: list[Machine]
    # Their user has quit on another machine. They keep their copies until the user quits there too.
    left_behind: list[Machine] = field(default_factory=list)
    # Added and not purged; the trash counts.
    photos: set[Photo] = field(default_factory=set)

    def holders(self, photo: Photo) -> list[Machine]:
        return [machine for machine in self.members + self.left_behind if photo.is_on(machine)]

    def shut_out(self, machines: list[Machine]) -> None:
        self.members = [it for it in self.members if it not in machines]
        self.left_behind = [it for it in self.left_behind if it not in machines]


@dataclass
class Promises:
    machines: list[Machine]
    albums: list[Album]
    photos: dict[str, Photo] = field(default_factory=dict)
    # The photos that may be on no member's machine, each with the reason.
    excused: dict[Photo, str] = field(default_factory=dict)

    def named(self, names: Iterable[str]) -> set[Photo]:
        """A second entry of one name is shown as `NAME~DIGITS`."""
        return {self.photos[name.split("~")[0]] for name in names}

    def excuse(self, photos: Iterable[Photo], reason: str) -> None:
        self.excused.update(dict.fromkeys(photos, reason))

    def end_excuses(self) -> None:
        """An excuse does not cover a later loss of a photo that the members turned out to have."""
        for photo in list(self.excused):
            if all(album.holders(photo) for album in self.albums if photo in album.photos):
                del self.excused[photo]

    def gone(self) -> set[Photo]:
        """The photos that were not purged, and that no machine of a member has."""
        kept = {photo for album in self.albums for photo in album.photos if album.holders(photo)}
        return {photo for album in self.albums for photo in album.photos} - kept

    def silent_loss(self) -> str | None:
        for photo in self.gone() - self.excused.keys():
            # `storage` names these, also if the quit was killed before its reply.
            if any(photo.content in machine.set_aside() for machine in self.machines):
                self.excuse([photo], "set aside")
                continue
            albums = [album.name for album in self.albums if photo in album.photos]
            others = [machine.name for machine in self.machines if photo.is_on(machine)]
            return f"LOST: no member of {albums} has {photo.name}, and nobody was told; other machines that have it: {others}"
        return None

    def count_too_high(self, album: Album, machine: Machine) -> str | None:
        for image in machine.must("holders", "--album", album.name)["images"]:
            (photo,) = self.named([image["name"]])
            holders = [it.name for it in album.holders(photo)]
            if image["copies"] > len(holders):
                counted = [it["label"] for it in image["holders"]] + [machine.name] * image["local"]
                return f"COUNT: {machine.name} counts {counted} for {photo.name} in {album.name}, but it is on {holders}"
        return None
