//! *Names to show*, such as "Anna Berg" for the account `anna`. Each member chooses their own, so it proves nothing: commands and
//! replies keep to the names of accounts, and a name that reads like somebody else's is shown with its account.

use std::collections::{BTreeMap, BTreeSet};

use crate::space::{IfUnreadable, Space};
use ::central::names::caseless;
use crdt::Album;
use crdt::fact::{Called, Fact};
use crdt::id::{AlbumId, UserId};
use engine::{Engine, Token};
use messages::Failure;
use serde::{Deserialize, Serialize};
use store::{Db, Write};

use crate::run::{Durable, Handle, Node, Snapshot};

pub use crate::common::name_to_show::checked;

/// The space of the database with the own user's choice, for the time before the first album.
pub(crate) const CALLED: Space<UserId, Called> = Space::json("called", IfUnreadable::Absent);

/// Names that people could mix up share one of these. They disregard case, accents, punctuation, and letters that are drawn alike
/// (the skeleton of Unicode Technical Standard 39). There are several, as `I` is both the capital of `i` and the twin of `l`.
fn looks(name: &str) -> [String; 3] {
    let folded = |name: &str| -> String {
        let is_letter = |c: &char| c.is_alphanumeric();
        caseless(&unicode_security::skeleton(&caseless(name)).collect::<String>())
            .chars()
            .filter(is_letter)
            .collect()
    };
    let drawn = |name: &str| folded(&unicode_security::skeleton(name).collect::<String>());
    let capitalized: String =
        name.chars().take(1).flat_map(char::to_uppercase).chain(name.chars().skip(1)).collect();
    [folded(name), drawn(name), drawn(&capitalized)]
}

/// How people are shown, by the names of their accounts. It has only those who chose a name.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct NamesToShow(BTreeMap<String, String>);

impl NamesToShow {
    /// The names of the members of a home's albums, and that of its own user, whose choice may be in no album yet.
    pub fn in_home(node: &Snapshot) -> Self {
        let own_choice = node.user().map(|me| (me, OwnName::read(me, node.db(), &node.engine).choice));

        Self::with_choices(own_choice.into_iter().collect(), node.engine.albums_and_archives(), |user| {
            node.name_of(user)
        })
    }

    /// The names as these albums have them, and so as the other members see them.
    pub fn of<'a>(albums: impl Iterator<Item = &'a Album>, account_name: impl Fn(&UserId) -> String) -> Self {
        Self::with_choices(BTreeMap::new(), albums, account_name)
    }

    /// Adds the albums' choices to those given. Of each user's, the newest counts.
    fn with_choices<'a>(
        mut choices: BTreeMap<UserId, Option<Called>>,
        albums: impl Iterator<Item = &'a Album>,
        account_name: impl Fn(&UserId) -> String,
    ) -> Self {
        for album in albums {
            for member in album.members() {
                let newest = choices.entry(member.user).or_default();
                *newest = newest.take().max(album.called(&member.user));
            }
        }
        let named = |(user, choice): (UserId, Option<Called>)| {
            (account_name(&user), choice.map(|it| it.name).unwrap_or_default())
        };
        Self::among(choices.into_iter().map(named))
    }

    /// `people` are all accounts, each with what its user has chosen.
    pub fn among(people: impl Iterator<Item = (String, String)>) -> Self {
        let people: Vec<_> = people.map(|(account, name)| (account, checked(&name).ok())).collect();
        let mut bearers: BTreeMap<String, BTreeSet<&str>> = BTreeMap::new();
        for (account, name) in &people {
            for look in name.iter().chain([account]).flat_map(|name| looks(name)) {
                bearers.entry(look).or_default().insert(account);
            }
        }
        let shown = people.iter().filter_map(|(account, name)| {
            let name = name.as_ref()?;
            let is_shared = looks(name).iter().any(|look| bearers[look].len() > 1);
            Some((account.clone(), if is_shared { format!("{name} ({account})") } else { name.clone() }))
        });
        Self(shown.collect())
    }

    pub fn get<'a>(&'a self, account: &'a str) -> &'a str {
        self.0.get(account).map_or(account, String::as_str)
    }
}

/// The choice of this home's user.
pub struct OwnName {
    user: UserId,
    choice: Option<Called>,
}

impl OwnName {
    /// The newest one, whichever of the user's devices it was made on.
    pub fn read(user: UserId, db: &Db, engine: &Engine) -> Self {
        let stored = CALLED.get(db, &user);
        Self {
            user,
            choice: engine.albums_and_archives().filter_map(|album| album.called(&user)).chain(stored).max(),
        }
    }

    pub fn name(&self) -> Option<String> {
        checked(&self.choice.as_ref()?.name).ok()
    }

    /// What stores another choice. That is newer than this one, also if a clock was wrong.
    pub fn replacement(&self, name: String, now_ms: u64) -> Write {
        let at = self.choice.as_ref().map_or(now_ms, |last| now_ms.max(last.at.saturating_add(1)));
        CALLED.put(&self.user, &Called { at, name })
    }

    /// Writes it into an album that lacks it, if the user may write there.
    pub(crate) fn tell(&self, engine: &mut Engine, now: u64, id: AlbumId) -> Option<Token> {
        let told = engine.album(&id).filter(|album| !album.is_deleted())?.called(&self.user);
        let choice = self.choice.clone().filter(|_| self.choice > told)?;
        engine.edit(now, id, vec![Fact::Called(choice)], Vec::new()).ok()
    }
}

/// Writes the user's choice into all their albums.
pub async fn tell_all(handle: &Handle, me: UserId) -> Result<(OwnName, Vec<Durable>), Failure> {
    let tell = move |node: &mut Node| {
        let (own, now) = (OwnName::read(me, node.db(), &node.engine), node.now());
        let mut albums: Vec<AlbumId> = node.engine.albums().map(Album::id).collect();
        albums.retain(|id| !crate::common::has_quit(node, id));
        let writes = albums
            .into_iter()
            .filter_map(|id| own.tell(&mut node.engine, now, id).map(|token| node.durable(token)));
        let writes = writes.collect();
        (own, writes)
    };
    handle.with(tell).await
}
