"""The steps, by subject. Importing a file puts its steps into the list of drawing.py."""

from . import (
    account,
    backups,
    household,
    keeping,
    links,
    members,
    mishaps,
    photos,
    succession,
    uploads,
    vaults,
)

__all__ = ["account", "backups", "household", "keeping", "links", "members", "mishaps", "photos", "succession", "uploads", "vaults"]
