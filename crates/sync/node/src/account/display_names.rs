//! The names by which people are shown.
//!
//! A name is only a label that somebody states: an album's owner states their own, whoever lets somebody in states that
//! of their guest, and the central states anybody's. So a second user may appear with a name that is known here, or with
//! one that looks the same. Only one user is then shown by the plain name: this home's own user, or else the one whom
//! it knew by that name first (see `name_keys`). The others are shown with the first digits of their ids, such as
//! `bob~1a2b3c4d`. Images with the same name are shown in the same way.

use std::collections::BTreeMap;

use ::central::names::visible_form;
use crdt::id::UserId;

use crate::run::{Node, Snapshot};

/// Digits of a user's id that tell users with the same name apart.
const ID_DIGITS: usize = 8;

/// For each name, the user who is shown by it plainly; `None` if several users have it and none was first. The keys are
/// the *visible forms* of the names: names that look the same have the same one.
pub type NameOwners = BTreeMap<String, Option<UserId>>;

/// A user with the name that somebody states for them.
type NamedUser = (UserId, String);

impl Snapshot {
    /// The name by which a user is shown.
    pub fn name_of(&self, user: &UserId) -> String {
        match self.stated_name(user) {
            Some(name) if self.user() == Some(*user) => name,
            Some(name) => self.display_name(user, name),
            None => user.hex()[..ID_DIGITS].to_owned(),
        }
    }

    /// The name to show for a user, if somebody states `name`.
    pub fn display_name(&self, user: &UserId, name: String) -> String {
        match self.name_owners.get(&visible_form(&name)) {
            Some(owner) if *owner != Some(*user) => format!("{name}~{}", &user.hex()[..ID_DIGITS]),
            _ => name,
        }
    }

    /// The name that a user's account, an album or the central states.
    pub fn stated_name(&self, user: &UserId) -> Option<String> {
        let own_account = self.account.as_ref().filter(|account| account.certificate.user() == *user);
        let name_in_albums = || self.name_in_albums(user);
        // The central states these names.
        let name_of_device = || {
            let mut devices = self.known_devices.values();
            let named = devices.find(|known| known.certificate.user() == *user && !known.name.is_empty());
            named.map(|known| known.name.clone())
        };
        // Any contributor can state such a name, so it comes last.
        let carried_name = || self.engine.albums().find_map(|album| album.carried_name(user));
        own_account
            .map(|account| account.name.clone())
            .or_else(name_in_albums)
            .or_else(name_of_device)
            .or_else(|| self.engine.name_in_news(user).map(|name| crdt::name::clean_for_display(&name)))
            .or_else(carried_name)
    }
}

impl Node {
    /// Called when members, their names, or what this home knows of them have changed.
    pub fn update_names(&mut self) {
        let mut names = self.first_names_of_members();
        let own_user = self.user();
        if let Some((own_user, name)) = own_user.zip(own_user.and_then(|user| self.stated_name(&user))) {
            names.insert(own_user, name);
        }
        let mut users_by_visible_form: BTreeMap<String, Vec<NamedUser>> = BTreeMap::new();
        for (user, name) in names {
            users_by_visible_form.entry(visible_form(&name)).or_default().push((user, name));
        }
        let owner_of = |visible_form: &str, users: &[NamedUser]| match users {
            [(only_user, _)] => Some(*only_user),
            _ => own_user
                .filter(|own_user| users.iter().any(|(user, _)| user == own_user))
                .or_else(|| self.first_known_user(visible_form, users)),
        };
        let owners = users_by_visible_form.iter().map(|(form, users)| (form.clone(), owner_of(form, users)));
        self.name_owners = owners.collect();
    }

    /// Of several users whose names look the same, the one to whom the name is bound. If each is bound to a spelling of
    /// their own, the one whose name is spelled as it looks.
    fn first_known_user(&self, visible_form: &str, users: &[NamedUser]) -> Option<UserId> {
        let is_bound =
            |(user, name): &&NamedUser| self.name_binding(name).is_some_and(|binding| binding.user == *user);
        let bound_users: Vec<_> = users.iter().filter(is_bound).collect();
        match bound_users[..] {
            [(user, _)] => Some(*user),
            _ => bound_users.iter().find(|(_, name)| name == visible_form).map(|(user, _)| *user),
        }
    }
}
