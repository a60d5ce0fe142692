"""One seed from start to end."""

from contextlib import ExitStack, suppress
from itertools import islice

from .drawing import ROUNDS, STEPS, THEMES, draw_by_topic, go_round
from .rescue import (
    can_be_asked_for,
    get_back_from_computers,
    get_back_from_vaults,
    repair_storages,
)
from .rules import check_nothing_is_lost
from .steps import account, mishaps
from .things import Broken, NotPossible
from .world import World

DISTURBANCE_CHANCE = 0.12
# Most draws for each step that is taken. A step that lacks what it needs costs nothing, and does not count.
DRAWS_PER_STEP = 30
# What a topic is about is there from the start.
OPENINGS = {
    "household": ["switch_on", "add_person"],
    "links": ["new_member", "publish"],
    "members": ["new_member", "switch_on", "switch_on"],
    "trash": ["new_member", "switch_on", "switch_on"],
    "backups": ["switch_on"],
    "vaults": ["add_vault", "switch_on"],
    "phones": ["connect_phone"],
    "account": ["switch_on"],
}


def take(world: World, name: str, disturbance_chance: float = 0) -> bool:
    """Returns whether anything has happened."""
    step = STEPS[name]
    line_count = len(world.story)
    command_count = world.command_count
    is_disturbed = step.may_be_disturbed and world.happens(disturbance_chance)

    with suppress(NotPossible), ExitStack() as stack:
        if is_disturbed:
            stack.enter_context(mishaps.any_disturbance(world))
        step.action(world)

    if len(world.story) == line_count:
        return False
    check_nothing_is_lost(world, name)
    return not is_disturbed or world.command_count > command_count


def begin(world: World, theme: str) -> None:
    account.register(world, "alice")
    take(world, "create_album")
    take(world, "add")
    if not world.photos:
        raise Broken("the first photo cannot be added")

    for name in OPENINGS.get(theme, ["add_vault"]):
        take(world, name)
    if theme in ROUNDS and world.happens(0.4):
        take(world, "new_member")


def get_all_back(world: World) -> None:
    for computer in world.computers:
        world.switch_off(computer)
    repair_storages(world)

    wanted = {photo for photo in world.existing() if can_be_asked_for(photo)}
    in_vaults = wanted & world.in_vaults()
    get_back_from_computers(world, wanted - in_vaults)
    get_back_from_vaults(world, in_vaults, is_alone=True)
    check_nothing_is_lost(world, "getting all back")


def play(world: World, seed: int, step_count: int, wanted: set[str]) -> None:
    theme = THEMES[seed % len(THEMES)]
    begin(world, theme)

    is_round = theme in ROUNDS
    names = go_round(world.chance, theme.split()) if is_round else draw_by_topic(world.chance, theme, wanted)
    taken_count = 0
    for name in islice(names, step_count if is_round else step_count * DRAWS_PER_STEP):
        taken_count += take(world, name, 0 if is_round else DISTURBANCE_CHANCE)
        if taken_count == step_count:
            break

    if not is_round:
        take(world, "forty_days_pass")
        take(world, "fire_if_safe")
    get_all_back(world)
