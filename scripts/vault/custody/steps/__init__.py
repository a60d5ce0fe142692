"""The steps, by subject. Importing a file puts its steps into the list of drawing.py."""

from . import (
    account,
    backups,
    databases,
    folders,
    household,
    keeping,
    links,
    members,
    mishaps,
    photos,
    staying_out,
    succession,
    trees,
    uploads,
    vaults,
)

__all__ = [
    "account",
    "backups",
    "databases",
    "folders",
    "household",
    "keeping",
    "links",
    "members",
    "mishaps",
    "photos",
    "staying_out",
    "succession",
    "trees",
    "uploads",
    "vaults",
]
