"""The list of all steps, and how a seed chooses among them.

A loss takes four or five certain steps, which an even draw from all steps would seldom bring together. So each step belongs to some
topics, and a seed draws mostly from one or two of them.
"""

import random
from collections.abc import Callable, Iterator
from dataclasses import dataclass

from .world import World

# The gate plays the first few seeds, from 1 on.
TOPICS = ("household", "repairs", "trees", "folders", "links", "members", "trash", "backups", "vaults", "phones", "account")
# How much a step's weight counts in the seed's second topic, and the weight of steps of neither topic.
SECOND_TOPIC_SHARE = 0.2
STRAY_WEIGHT = 0.03
WANTED_WEIGHT = 20

# Some faults need even longer chains. Some seeds therefore go round one of these, and jump within it now and then.
ROUNDS = {
    "changing vaults": "add trust_and_free plug_or_unplug link lose plug_or_unplug add_vault remove_vault add_vault",
    "shutting out": "link add add plug_or_unplug revoke shut_out_user plug_or_unplug sync accept recover trust_and_free",
    "tidying": "link add trust_and_free garble_log tidy tidy purge remove_vault add_vault",
    "damaged vaults": "add trust_and_free damage_pack check_vaults check_vaults damage_log purge add_vault sync",
    "heirs": "add free_all_albums plug_or_unplug continue_album plug_or_unplug add purge delete_former_vault hand_over_album check_vaults recover",
    "damaged homes": "add back_up damage_database merge_backup back_up restore_backup rot check_home",
    "moving trees": "add export_tree rot change_date export_tree remove export_tree purge export_tree",
    "changing albums": "change_current_album take_photo add export_tree add_pictures_folder export_into_pictures set_watch_folder",
    "exports among pictures": "add export_into_pictures add_pictures_folder add export_into_pictures meet add_pictures_folder",
    "removed members": "remove_while_others_are_off share_album restore_from_before_shutting_out removed_member_tries share_album add",
    "thieves": "revoke_computer_with_another_album thief_tries_later_album link restore_from_before_shutting_out thief_tries revoke_household merge_backup_after_theft link",
}
JUMP_CHANCE = 0.25
THEMES = (*TOPICS, *ROUNDS)

Action = Callable[[World], None]


@dataclass
class Step:
    action: Action
    commands: tuple[str, ...]
    weights: dict[str, float]
    may_be_disturbed: bool


STEPS: dict[str, Step] = {}


def draws(*commands: str, may_be_disturbed: bool = False, **weights: float) -> Callable[[Action], Action]:
    """Makes a function a step.

    `commands` are the commands and requests that it gives, and `weights` says how often it is drawn in each of its topics.
    A step that `may_be_disturbed` also runs on a full disk, or is killed. So it notes what the person agrees to before it gives the command.
    """
    assert set(weights) <= set(TOPICS), weights

    def register(action: Action) -> Action:
        assert action.__name__ not in STEPS, action.__name__
        STEPS[action.__name__] = Step(action, commands, weights, may_be_disturbed)
        return action

    return register


def go_round(chance: random.Random, names: list[str]) -> Iterator[str]:
    position = 0
    while True:
        if chance.random() < JUMP_CHANCE:
            position = chance.randrange(len(names))
        yield names[position % len(names)]
        position += 1


def draw_by_topic(world: World, topic: str, wanted: set[str]) -> Iterator[str]:
    """Prefers the steps for the `wanted` commands until these have worked, and ends then."""
    second_topic = world.pick(TOPICS)
    names = sorted(STEPS)

    def weight_of(step: Step) -> float:
        if any(not world.worked[command] for command in wanted & set(step.commands)):
            return WANTED_WEIGHT
        return step.weights.get(topic, 0) + SECOND_TOPIC_SHARE * step.weights.get(second_topic, 0) + STRAY_WEIGHT

    while not wanted or not all(world.worked[command] for command in wanted):
        yield from world.chance.choices(names, [weight_of(STEPS[name]) for name in names])
