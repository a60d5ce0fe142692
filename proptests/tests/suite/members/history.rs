//! The steps of a history about members, as text and at random.

use std::fmt;

use crdt::fact::Role;
use proptests::world::PeerIndex;
use rand::seq::{IteratorRandom as _, SliceRandom as _};
use rand::{Rng as _, SeedableRng as _};
use rand_chacha::ChaCha12Rng;

/// Alice owns the album, and has the first two. At first Bob and Carol are curators, Dave is a contributor, and Eve is outside.
pub(crate) const COMPUTERS: [&str; 6] = ["laptop", "desktop", "bob", "carol", "dave", "eve"];
pub(crate) const LAPTOP: PeerIndex = 0;
pub(crate) const DESKTOP: PeerIndex = 1;
pub(crate) const BOB: PeerIndex = 2;
pub(crate) const EVE: PeerIndex = 5;

/// Each with the role that it gives.
const VERBS: [(&str, Role); 4] = [
    ("adds", Role::Contributor),
    ("appoints", Role::Curator),
    ("demotes", Role::Viewer),
    ("removes", Role::None),
];

/// A computer is off while no step names it, and the central is down while nobody visits it.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Step {
    /// The command is typed, unless the program would refuse it.
    Change {
        at: PeerIndex,
        user: PeerIndex,
        role: Role,
    },
    /// A changed program signs the change whatever its role. It may keep the op out of every copy.
    Forge {
        at: PeerIndex,
        user: PeerIndex,
        role: Role,
        is_withheld: bool,
    },
    /// From now on only these computers reach each other.
    Meet(Vec<PeerIndex>),
    Visit(PeerIndex),
    Photo(PeerIndex),
    /// The desktop revokes the laptop.
    Revoke,
    /// Somebody hands the computer any op about members that was ever signed, alone.
    Replay {
        at: PeerIndex,
        number: usize,
    },
    Crash(PeerIndex),
    Backup(PeerIndex),
    Restore(PeerIndex),
    BackupCentral,
    RestoreCentral,
    /// The owner names this computer's user as the heir.
    HandOver {
        at: PeerIndex,
        heir: PeerIndex,
    },
    /// `continue-album`, if the user is the heir.
    Continue {
        at: PeerIndex,
        without: Option<PeerIndex>,
        /// Whether the central is down.
        is_alone: bool,
    },
    /// A guest types a code that `inviter` has made at the beginning, and reaches this computer.
    Admit {
        at: PeerIndex,
        guest: PeerIndex,
        inviter: PeerIndex,
    },
    /// `quit-album`, unless the user is the owner.
    Quit(PeerIndex),
}

/// How news travels in a history, until all computers meet in the end.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Way {
    /// Computers meet, and visit a central server.
    Central,
    /// Computers meet, and a visit does nothing.
    Links,
    /// Computers never meet, and visit a vault.
    Vault,
}

impl Way {
    /// Half of the seeds have a central.
    pub(crate) fn of(seed: u64) -> Way {
        [Way::Central, Way::Links, Way::Central, Way::Central, Way::Vault, Way::Links][seed as usize % 6]
    }

    /// Turns the steps of a generated history into those that this way allows.
    pub(crate) fn adapt(self, steps: Vec<Step>) -> Vec<Step> {
        let adapt = |step| match (self, step) {
            (Way::Vault, Step::Meet(group)) => group.into_iter().map(Step::Visit).collect(),
            (_, step) => vec![step],
        };
        steps.into_iter().flat_map(adapt).collect()
    }
}

impl fmt::Display for Step {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let name = |at: &PeerIndex| COMPUTERS[*at];
        let verb = |role: &Role| VERBS.iter().find(|(_, given)| given == role).unwrap().0;

        match self {
            Step::Change { at, user, role } => write!(f, "{} {} {}", name(at), verb(role), name(user)),
            Step::Forge { at, user, role, is_withheld } => {
                let how = if *is_withheld { "withheld" } else { "forged" };
                write!(f, "{} {} {} {how}", name(at), verb(role), name(user))
            }
            Step::Meet(group) => write!(f, "meet {}", group.iter().map(name).collect::<Vec<_>>().join(" ")),
            Step::Visit(at) => write!(f, "{} visits", name(at)),
            Step::Photo(at) => write!(f, "{} photo", name(at)),
            Step::Revoke => write!(f, "desktop revokes"),
            Step::Replay { at, number } => write!(f, "{} hears {number}", name(at)),
            Step::Crash(at) => write!(f, "{} crashes", name(at)),
            Step::Backup(at) => write!(f, "{} backup", name(at)),
            Step::Restore(at) => write!(f, "{} restore", name(at)),
            Step::BackupCentral => write!(f, "central backup"),
            Step::RestoreCentral => write!(f, "central restore"),
            Step::HandOver { at, heir } => write!(f, "{} names {}", name(at), name(heir)),
            Step::Continue { at, without, is_alone } => {
                let without = without.map(|user| format!(" without {}", name(&user))).unwrap_or_default();
                write!(f, "{} continues{}{without}", name(at), if *is_alone { " alone" } else { "" })
            }
            Step::Admit { at, guest, inviter } => {
                write!(f, "{} admits {} for {}", name(at), name(guest), name(inviter))
            }
            Step::Quit(at) => write!(f, "{} quits", name(at)),
        }
    }
}

pub(crate) fn to_text(steps: &[Step]) -> String {
    steps.iter().map(Step::to_string).collect::<Vec<_>>().join("; ")
}

/// Reads what [`to_text`] writes.
pub(crate) fn parse(text: &str) -> Vec<Step> {
    let computer = |name: &str| COMPUTERS.iter().position(|it| *it == name).unwrap();
    let role = |verb: &str| VERBS.iter().find(|(it, _)| *it == verb).unwrap().1;

    let parse_step = |step: &str| match step.split_whitespace().collect::<Vec<_>>()[..] {
        ["meet", ref group @ ..] => Step::Meet(group.iter().map(|name| computer(name)).collect()),
        ["central", "backup"] => Step::BackupCentral,
        ["central", "restore"] => Step::RestoreCentral,
        ["desktop", "revokes"] => Step::Revoke,
        [at, "visits"] => Step::Visit(computer(at)),
        [at, "photo"] => Step::Photo(computer(at)),
        [at, "crashes"] => Step::Crash(computer(at)),
        [at, "backup"] => Step::Backup(computer(at)),
        [at, "restore"] => Step::Restore(computer(at)),
        [at, "continues", ref how @ ..] => {
            let without = how.last().filter(|_| how.contains(&"without")).map(|user| computer(user));
            Step::Continue { at: computer(at), without, is_alone: how.contains(&"alone") }
        }
        [at, "admits", guest, "for", inviter] => {
            Step::Admit { at: computer(at), guest: computer(guest), inviter: computer(inviter) }
        }
        [at, "quits"] => Step::Quit(computer(at)),
        [at, "names", heir] => Step::HandOver { at: computer(at), heir: computer(heir) },
        [at, "hears", number] => Step::Replay { at: computer(at), number: number.parse().unwrap() },
        [at, verb, user] => Step::Change { at: computer(at), user: computer(user), role: role(verb) },
        [at, verb, user, how] => Step::Forge {
            at: computer(at),
            user: computer(user),
            role: role(verb),
            is_withheld: how == "withheld",
        },
        _ => panic!("no step: {step}"),
    };
    text.split(';').map(parse_step).collect()
}

pub(crate) fn generate(seed: u64) -> Vec<Step> {
    let rng = &mut ChaCha12Rng::seed_from_u64(seed);

    // A history that keeps to a few computers and users reaches deeper states.
    let (computer_count, user_count) = (rng.gen_range(3..=6), rng.gen_range(1..=4));
    let computers = (LAPTOP..=EVE).choose_multiple(rng, computer_count);
    let users = (BOB..=EVE).choose_multiple(rng, user_count);

    let mut steps = Vec::new();
    for _ in 0..rng.gen_range(6..30) {
        let (at, user) = (*computers.choose(rng).unwrap(), *users.choose(rng).unwrap());
        let roles =
            [Role::Contributor, Role::Contributor, Role::None, Role::None, Role::Curator, Role::Viewer];
        let role = *roles.choose(rng).unwrap();
        let group_size = *[0, 2, 2, 2, 2, 3].choose(rng).unwrap();

        match rng.gen_range(0..76) {
            0..10 => steps.push(Step::Change { at, user, role }),
            10..24 => {
                steps.extend([Step::Meet(Vec::new()), Step::Change { at, user, role }, Step::Visit(at)])
            }
            24..46 => steps.push(Step::Meet(computers.choose_multiple(rng, group_size).copied().collect())),
            46..56 => steps.push(Step::Visit(at)),
            56..60 => steps.push(Step::Photo(at)),
            60..62 => steps.extend([Step::Meet(Vec::new()), Step::Revoke, Step::Visit(DESKTOP)]),
            62 => steps.push(Step::Revoke),
            63..65 => steps.push(Step::Replay { at, number: rng.gen_range(0..40) }),
            65..68 => steps.push(Step::Forge { at, user, role, is_withheld: rng.r#gen() }),
            68..71 => steps.push(Step::Crash(at)),
            71 => steps.push(Step::Backup(at)),
            72..74 => steps.push(Step::Restore(at)),
            74 => steps.push(Step::BackupCentral),
            _ => steps.push(Step::RestoreCentral),
        }
    }
    Way::of(seed).adapt(steps)
}

/// A history in which Alice hands the album over, and in which the heir may hand it on, also back to her and her two computers.
pub(crate) fn generate_with_hand_overs(seed: u64) -> Vec<Step> {
    let rng = &mut ChaCha12Rng::seed_from_u64(seed);
    let mut heirs: Vec<PeerIndex> = [BOB, BOB + 1, BOB + 2].choose_multiple(rng, 2).copied().collect();
    if rng.gen_ratio(1, 2) {
        heirs[1] = LAPTOP;
    }
    let user_count = rng.gen_range(1..=4);
    let users = (BOB..=EVE).choose_multiple(rng, user_count);

    let mut steps = steps_beside_hand_overs(rng, &users);
    for (owner, heir) in [(LAPTOP, heirs[0]), (heirs[0], heirs[1])].into_iter().take(rng.gen_range(1..=2)) {
        let heirs_computers = if heir == LAPTOP { vec![LAPTOP, DESKTOP] } else { vec![heir] };
        let witness = rng.gen_range(BOB..EVE);
        steps.extend([
            Step::HandOver { at: owner, heir },
            Step::Meet([&heirs_computers[..], &[owner]].concat()),
            Step::Meet(Vec::new()),
        ]);
        steps.extend(steps_beside_hand_overs(rng, &users));

        // The owner removes her heir, who does not hear of it in time.
        let is_quarrel = heir != LAPTOP && rng.gen_ratio(1, 6);
        if is_quarrel {
            let removal = Step::Change { at: owner, user: heir, role: Role::None };
            steps.extend([Step::Meet(Vec::new()), Step::Photo(owner), removal]);
            steps.extend([Step::Visit(owner), Step::Visit(witness)]);
        }

        for at in heirs_computers {
            let without = rng.gen_ratio(1, 3).then(|| rng.gen_range(DESKTOP..=EVE));
            let is_alone = rng.gen_ratio(1, 4);
            steps.extend((!is_quarrel && !is_alone).then_some(Step::Visit(at)));
            steps.push(Step::Continue { at, without, is_alone });
            steps.extend((!is_alone).then_some(Step::Visit(at)));
            steps.extend(steps_beside_hand_overs(rng, &users));
        }
    }
    Way::of(seed).adapt(steps)
}

fn steps_beside_hand_overs(rng: &mut ChaCha12Rng, users: &[PeerIndex]) -> Vec<Step> {
    let mut steps = Vec::new();
    for _ in 0..rng.gen_range(0..8) {
        let (at, user) = (rng.gen_range(LAPTOP..=EVE), *users.choose(rng).unwrap());
        let roles =
            [Role::Contributor, Role::Contributor, Role::None, Role::None, Role::Curator, Role::Viewer];
        let change = Step::Change { at, user, role: *roles.choose(rng).unwrap() };

        match rng.gen_range(0..24) {
            0..4 => steps.push(change),
            4..10 => steps.extend([Step::Meet(Vec::new()), Step::Photo(at), change, Step::Visit(at)]),
            10..16 => steps.push(Step::Meet((LAPTOP..=EVE).choose_multiple(rng, 2))),
            16..19 => steps.push(Step::Visit(at)),
            19 => steps.extend([Step::Quit(at), Step::Meet(vec![at, user])]),
            20..23 => steps.push(Step::Admit { at, guest: EVE, inviter: user }),
            _ => steps.push(Step::Crash(at)),
        }
    }
    steps
}
