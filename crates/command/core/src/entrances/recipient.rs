//! Those who get what a phone or a folder adds to an album, and the rule by which a yes covers them. It is pure.
//!
//! A yes covers those whom the user was told of, and nobody who comes later: the album may also be shared from another computer, or by
//! another member.

use crdt::id::InviteId;

use crate::prelude::*;

const SHARED_ELSEWHERE: &str = "shared elsewhere";
const WHOLE_ALBUM: &str = "all";

/// Something that adds to an album without a command for each file.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Feed {
    /// A phone or a watched folder, which sends whatever appears there.
    Automatic,
    /// A folder into which the user puts each file on purpose.
    ByHand,
}

/// Somebody who would get a photo that is added now.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Recipient {
    /// A removal ends the yes to a member, so one who has come back is another recipient.
    Member { user: UserId, removals: usize },
    /// Whoever has the link or the TV with this id.
    Link(String),
    /// A link that shows the whole album is a second recipient, so that the yes to a selection ends if the link is widened.
    LinkToAll(String),
    /// Whoever takes this open seat of an invitation, since they get the earlier photos too.
    Seat(InviteId),
    /// Whomever another of the user's computers may have let in without asking.
    SharedElsewhere,
}

impl Recipient {
    /// The form in which a yes is stored (docs/internals/protocol.md §22). It is `None` for a link whose maker has given it an id
    /// that would be read as somebody else. So no yes ever covers such a link.
    pub(super) fn to_text(&self) -> Option<String> {
        let text = match self {
            Recipient::Member { user, removals: 0 } => user.hex(),
            Recipient::Member { user, removals } => format!("{}+{removals}", user.hex()),
            Recipient::Link(id) => id.clone(),
            Recipient::LinkToAll(id) => format!("{id}+{WHOLE_ALBUM}"),
            Recipient::Seat(seat) => seat.hex(),
            Recipient::SharedElsewhere => SHARED_ELSEWHERE.to_owned(),
        };
        (Recipient::read(&text) == *self).then_some(text)
    }

    /// The ids of users, seats and links differ in their lengths.
    pub(super) fn read(text: &str) -> Recipient {
        if text == SHARED_ELSEWHERE {
            return Recipient::SharedElsewhere;
        }
        if let Some(seat) = InviteId::from_hex(text) {
            return Recipient::Seat(seat);
        }

        let (id, suffix) = text.split_once('+').unwrap_or((text, "0"));
        match (UserId::from_hex(id), suffix.parse()) {
            (Some(user), Ok(removals)) => Recipient::Member { user, removals },
            _ if suffix == WHOLE_ALBUM => Recipient::LinkToAll(id.to_owned()),
            _ => Recipient::Link(text.to_owned()),
        }
    }
}

/// Whether a yes to `agreed` covers all of `present`. `joined` has the users who have come in by each seat.
pub(super) fn are_covered(
    feed: Feed,
    present: &BTreeSet<Recipient>,
    agreed: &BTreeSet<Recipient>,
    joined: &[(InviteId, UserId)],
) -> bool {
    let has_agreed_seat = |user: &UserId| {
        joined.iter().any(|(seat, joiner)| joiner == user && agreed.contains(&Recipient::Seat(*seat)))
    };
    let is_covered = |recipient: &Recipient| match recipient {
        _ if agreed.contains(recipient) => true,
        Recipient::Member { user, removals: 0 } => has_agreed_seat(user),
        // A mere doubt does not hold back a file that the user has put there on purpose.
        Recipient::SharedElsewhere => feed == Feed::ByHand,
        Recipient::Member { .. } | Recipient::Link(_) | Recipient::LinkToAll(_) | Recipient::Seat(_) => false,
    };
    present.iter().all(is_covered)
}

#[cfg(test)]
mod tests {
    use rand::rngs::StdRng;
    use rand::{Rng as _, SeedableRng as _};

    use super::*;

    #[test]
    fn a_stored_yes_keeps_its_text_and_no_link_passes_for_somebody_else() {
        let (user, seat) = (UserId([0xab; 32]), InviteId([0xcd; 16]));

        for (text, recipient) in [
            (user.hex(), Recipient::Member { user, removals: 0 }),
            (format!("{}+2", user.hex()), Recipient::Member { user, removals: 2 }),
            ("3f2a9c1b".to_owned(), Recipient::Link("3f2a9c1b".to_owned())),
            ("3f2a9c1b+all".to_owned(), Recipient::LinkToAll("3f2a9c1b".to_owned())),
            (seat.hex(), Recipient::Seat(seat)),
            ("shared elsewhere".to_owned(), Recipient::SharedElsewhere),
        ] {
            assert_eq!(Recipient::read(&text), recipient);
            assert_eq!(recipient.to_text(), Some(text));
        }

        for id in [user.hex(), seat.hex(), "3f2a9c1b+all".to_owned()] {
            assert_eq!(Recipient::Link(id).to_text(), None);
        }
    }

    /// An album's audience, in which each one is marked with whether the user has been told of them.
    #[derive(Default)]
    struct Model {
        is_known: BTreeMap<Recipient, bool>,
        removals: BTreeMap<UserId, usize>,
        joined: Vec<(InviteId, UserId)>,
    }

    impl Model {
        fn member(&self, user: UserId) -> Recipient {
            Recipient::Member { user, removals: self.removals.get(&user).copied().unwrap_or(0) }
        }

        fn change(&mut self, step: u8, random: &mut StdRng) {
            let user = UserId([random.gen_range(0..3); 32]);
            let member = self.member(user);
            let first_of =
                |is_meant: fn(&Recipient) -> bool| self.is_known.keys().find(|it| is_meant(it)).cloned();
            let seat = first_of(|it| matches!(it, Recipient::Seat(_)));
            let link = first_of(|it| matches!(it, Recipient::Link(_)));

            match (random.gen_range(0..7), seat, link) {
                (0, ..) => _ = self.is_known.entry(member).or_insert(false),
                (1, ..) if self.is_known.remove(&member).is_some() => {
                    *self.removals.entry(user).or_default() += 1
                }
                (2, ..) => _ = self.is_known.insert(Recipient::Seat(InviteId([step; 16])), false),
                (3, Some(Recipient::Seat(seat)), _) if !self.is_known.contains_key(&member) => {
                    let was_seat_known = self.is_known.remove(&Recipient::Seat(seat)).unwrap();
                    self.is_known.insert(member, was_seat_known && !self.removals.contains_key(&user));
                    self.joined.push((seat, user));
                }
                (4, ..) => _ = self.is_known.insert(Recipient::Link(format!("{step:08x}")), false),
                (5, _, Some(Recipient::Link(id))) => {
                    _ = self.is_known.entry(Recipient::LinkToAll(id)).or_insert(false)
                }
                (6, _, Some(Recipient::Link(id))) => {
                    self.is_known.remove(&Recipient::LinkToAll(id.clone()));
                    self.is_known.remove(&Recipient::Link(id));
                }
                _ => {}
            }
        }
    }

    #[test]
    fn in_any_history_files_pass_just_while_the_user_has_been_told_of_everybody() {
        let mut outcomes = BTreeSet::new();

        for seed in 0..300 {
            let mut random = StdRng::seed_from_u64(seed);
            let (mut model, mut stored) = (Model::default(), Vec::new());

            for step in 0..40 {
                if random.gen_bool(0.3) {
                    stored.extend(model.is_known.keys().filter_map(Recipient::to_text));
                    model.is_known.values_mut().for_each(|is_known| *is_known = true);
                } else {
                    model.change(step, &mut random);
                }

                let present = model.is_known.keys().cloned().collect();
                let agreed = stored.iter().map(|text| Recipient::read(text)).collect();
                let passes = are_covered(Feed::Automatic, &present, &agreed, &model.joined);
                assert_eq!(
                    passes,
                    model.is_known.values().all(|is_known| *is_known),
                    "seed {seed}, step {step}"
                );
                outcomes.insert(passes);
            }
        }
        assert_eq!(outcomes.len(), 2);
    }

    #[test]
    fn a_doubt_about_other_computers_holds_only_an_automatic_feed() {
        let present = [Recipient::SharedElsewhere].into();

        assert!(!are_covered(Feed::Automatic, &present, &BTreeSet::new(), &[]));
        assert!(are_covered(Feed::ByHand, &present, &BTreeSet::new(), &[]));
    }
}
