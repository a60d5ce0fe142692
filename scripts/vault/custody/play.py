"""One seed from start to end."""

from contextlib import ExitStack, suppress
from itertools import islice

from .drawing import ROUNDS, STEPS, THEMES, draw_by_topic, go_round
from .leaks import check_nothing_leaks
from .listings import check_albums
from .rescue import (
    can_be_asked_for,
    get_back_from_computers,
    get_back_from_vaults,
    repair_storages,
)
from .rules import check_archives_keep_last_copies, check_nothing_is_lost, check_status
from .steps import account, mishaps
from .things import Broken, NotPossible
from .world import World

DISTURBANCE_CHANCE = 0.12
# Most draws for each step that is taken. A step that lacks what it needs costs nothing, and does not count.
DRAWS_PER_STEP = 30
# A step of at least this weight in the seed's topic is tried at the end, if it was not drawn before.
MAIN_STEP_WEIGHT = 1.5
ROUNDS_OF_STORIES = ("removed members", "thieves")
# What a theme is about is there from the start. The other rounds are about vaults.
OPENINGS = {
    "household": ["switch_on", "add_person", "add"],
    "links": ["new_member", "publish", "publish"],
    "members": ["new_member", "switch_on", "switch_on"],
    "trash": ["new_member", "switch_on", "switch_on"],
    "backups": ["switch_on"],
    "vaults": ["add_vault", "switch_on"],
    "phones": ["connect_phone"],
    "account": ["switch_on"],
    "repairs": ["add", "back_up"],
    "trees": ["add", "export_tree"],
    "folders": ["create_album", "add", "new_member", "set_watch_folder"],
    "damaged homes": [],
    "moving trees": [],
    "changing albums": ["create_album", "new_member", "set_watch_folder"],
    "exports among pictures": ["create_album", "new_member"],
    "removed members": ["new_member", "new_member", "link"],
    "thieves": ["new_member", "add_vault", "link"],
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
    check_archives_keep_last_copies(world, name)
    check_nothing_leaks(world, name)
    return not is_disturbed or world.command_count > command_count


def begin(world: World, theme: str) -> None:
    account.register(world, "alice")
    take(world, "create_album")
    take(world, "add")
    if not world.photos:
        raise Broken("the first photo cannot be added")

    for name in OPENINGS.get(theme, ["add_vault"]):
        take(world, name)
    if theme in ROUNDS and len(world.computers) == 1 and (theme == "heirs" or world.happens(0.4)):
        take(world, "new_member")


def get_all_back(world: World) -> None:
    for computer in world.computers:
        world.switch_off(computer)
    repair_storages(world)

    for home in world.homes():
        check_albums(world, home, "the last step")
    check_nothing_leaks(world, "the last step")

    wanted = {photo for photo in world.existing() if can_be_asked_for(photo)}
    in_vaults = wanted & world.in_vaults()
    get_back_from_computers(world, wanted - in_vaults)
    get_back_from_vaults(world, in_vaults, is_alone=True)
    check_nothing_is_lost(world, "getting all back")


def play_round(world: World, theme: str, step_count: int) -> None:
    # Many of a round's steps lack what they need, so it gets half as many again. Some rounds have whole stories as their steps.
    count = step_count // 2 if theme in ROUNDS_OF_STORIES else step_count * 3 // 2
    for name in islice(go_round(world.chance, ROUNDS[theme].split()), count):
        take(world, name)


def play_topic(world: World, topic: str, step_count: int, wanted: set[str]) -> None:
    taken: list[str] = []
    for name in islice(draw_by_topic(world, topic, wanted), step_count * DRAWS_PER_STEP):
        if take(world, name, DISTURBANCE_CHANCE):
            taken.append(name)
        if len(taken) == step_count:
            break
    if wanted:
        return

    left_out = [name for name in sorted(STEPS) if name not in taken and STEPS[name].weights.get(topic, 0) >= MAIN_STEP_WEIGHT]
    world.chance.shuffle(left_out)
    for name in left_out:
        take(world, name)

    # Only a restore shows what a backup is worth.
    take(world, "restore_backup")
    take(world, "forty_days_pass")
    if len(world.computers) > 1:
        for computer in world.computers:
            check_status(world, computer)
    take(world, "check_vaults")
    take(world, "fire_if_safe")


def play(world: World, seed: int, step_count: int, wanted: set[str]) -> None:
    theme = THEMES[seed % len(THEMES)]
    begin(world, theme)
    if theme in ROUNDS:
        play_round(world, theme, step_count)
    else:
        play_topic(world, theme, step_count, wanted)
    get_all_back(world)
