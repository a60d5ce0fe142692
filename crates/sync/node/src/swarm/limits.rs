//! Refuses one album or one member too many, at the command that would add it.

use central::limits::{ALBUMS_PER_OWNER_MAX, LIST_BYTES_MAX};
use crdt::Album;
use crdt::fact::Role;
use crdt::id::{AlbumId, UserId};
use messages::{Code, Failure};

use crate::run::Node;

/// Most members of an album. With names of up to 34 bytes their list fits into [`LIST_BYTES_MAX`] at a central.
const MEMBERS_MAX: usize = 400;
/// Bytes of that list for a member with the longest role, without the name; and for all that is no member.
const ENTRY_BYTES: usize = 86;
const HEAD_BYTES: usize = 320;

/// Fails with `too_large` if this home cannot take up `album`, or with `None` make a new one.
pub fn require_room_for_album(node: &Node, album: Option<AlbumId>) -> Result<(), Failure> {
    let albums_max = net::limits::TOPICS_MAX;
    let own = || node.engine.all_albums().filter(|album| node.my_role(album) == Role::Owner).count();
    let (message, hint) = if album.is_some_and(|album| node.engine.album(&album).is_some()) {
        return Ok(());
    } else if node.engine.all_albums().count() >= albums_max {
        (format!("a home holds at most {albums_max} albums"), "use a second home for more: --home FOLDER")
    } else if album.is_none() && own() >= ALBUMS_PER_OWNER_MAX {
        let hint = "use one that you have, or let another member make it";
        (format!("a user owns at most {ALBUMS_PER_OWNER_MAX} albums"), hint)
    } else {
        return Ok(());
    };
    Err(Failure::new(Code::TooLarge, message, hint))
}

/// Fails with `too_large` if the album has no room for this user under this name, or with `None` for anybody new.
pub fn require_room_for_member(album: &Album, newcomer: Option<(UserId, &str)>) -> Result<(), Failure> {
    if newcomer.is_some_and(|(user, _)| album.lists(&user)) {
        return Ok(());
    }
    let members = album.members().filter(|member| member.is_listed()).map(|member| member.name);
    let names: Vec<String> = members.chain([newcomer.map_or("", |(_, name)| name).to_owned()]).collect();
    let name_bytes = |name: &String| serde_json::to_string(name).map_or(0, |json| json.len());
    let list_bytes = HEAD_BYTES + names.iter().map(|name| ENTRY_BYTES + name_bytes(name)).sum::<usize>();
    let limit = match names.len() - 1 {
        count if count >= MEMBERS_MAX => format!("an album has at most {MEMBERS_MAX} members"),
        count if list_bytes > LIST_BYTES_MAX => format!("the names of its {count} members fill its list"),
        _ => return Ok(()),
    };
    let message = format!("{} is full: {limit}", album.name());
    Err(Failure::new(Code::TooLarge, message, "remove a member with \0/removeUser, or begin a second album"))
}

#[cfg(test)]
mod tests {
    use crdt::fact::Fact;
    use crdt::id::{AlbumSeed, Incarnation};
    use crdt::keys::KeyPair;
    use crdt::{Author, Draft};

    use super::*;

    /// The central takes the list of an album that is just full.
    #[test]
    fn members_are_let_in_as_long_as_their_list_fits() {
        for (name_bytes, expected) in [(34, MEMBERS_MAX), (64, 321)] {
            let device = KeyPair::from_seed(&[2; 32]);
            let certificate = crdt::keys::Certificate::issue(&KeyPair::from_seed(&[1; 32]), &device.public());
            let owner = Author { device: device.clone(), certificate, incarnation: Incarnation([1; 16]) };
            let name = "n".repeat(name_bytes);
            let (mut album, _) =
                Album::create(&owner, AlbumSeed([1; 16]), &"\"".repeat(64), &name, 1).unwrap();
            let users = (0..1000_u32).map(|number| UserId(*blake3::hash(&number.to_le_bytes()).as_bytes()));
            let grant =
                |user| Fact::Grant { user, role: Role::Contributor, name: name.clone(), at: 1, invite: None };
            let mut users = users.peekable();
            let facts = users.by_ref().take(300).map(grant).collect();
            album.author(&owner, Draft { facts, removes: Vec::new() }).unwrap();
            while let Some(user) =
                users.next_if(|user| require_room_for_member(&album, Some((*user, &name))).is_ok())
            {
                album.author(&owner, Draft { facts: vec![grant(user)], removes: Vec::new() }).unwrap();
            }
            assert_eq!(album.members().count(), expected);
            assert!(
                crate::discovery::central::sign_list(&album, &Default::default(), &device).text.len()
                    <= LIST_BYTES_MAX
            );
            let refusal = require_room_for_member(&album, Some((users.next().unwrap(), &name))).unwrap_err();
            assert!(refusal.code == Code::TooLarge && refusal.message.contains(&expected.to_string()));
            assert!(require_room_for_member(&album, Some((owner.user(), &name))).is_ok());
        }
    }
}
