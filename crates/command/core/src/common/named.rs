//! Finds the member or the device that a person has named.

use crdt::MemberView;

use crate::prelude::*;

/// Finds the other device of this account that a label, or the first digits of a key, mean. It may be revoked already.
pub fn find_device(node: &Snapshot, label_or_digits: &str) -> Result<PublicKey> {
    let digits = label_or_digits.to_ascii_lowercase();
    let is_match = |device: &PublicKey, label: Option<&str>| {
        label == Some(label_or_digits) || (digits.len() >= DIGITS_MIN && device.hex().starts_with(&digits))
    };
    let devices: Vec<PublicKey> = node
        .my_devices()
        .filter(|(device, known_device)| is_match(device, known_device.label.as_deref()))
        .map(|(device, _)| *device)
        .collect();
    let own_device = node.device();
    match devices[..] {
        [device] => Ok(device),
        [] if own_device.is_some_and(|own_device| is_match(&own_device, Some(&node.config.device_name))) => {
            Err(Failure::new(
                Code::Usage,
                format!("{label_or_digits} is the device that you are using"),
                "revoke it on another of your devices; delete the home here if you give the computer away",
            ))
        }
        [] => Err(Failure::new(
            Code::NotFound,
            format!("you have no other device {label_or_digits:?}"),
            "\0/devices lists them, and a backup's computer once `calotype restore-backup` has merged it",
        )),
        _ => {
            let keys: Vec<String> = devices.iter().map(|device| device.hex()[..8].to_owned()).collect();
            Err(Failure::new(
                Code::Ambiguous,
                format!(
                    "{} of your devices are called {label_or_digits:?}: {}",
                    devices.len(),
                    keys.join(", ")
                ),
                "name one by the first digits of its key",
            ))
        }
    }
}

/// Finds a member by the name that is shown, by the name that was stated when they were let in, or by the first digits
/// of the id.
pub fn find_member(node: &Snapshot, album: &Album, name: &str) -> Result<MemberView> {
    let members: Vec<MemberView> = album.members().filter(|member| member.is_listed()).collect();
    let mut matching: Vec<&MemberView> =
        members.iter().filter(|member| node.name_of(&member.user) == name).collect();
    if matching.is_empty() {
        let account = check::without_spaces(name);
        matching = members.iter().filter(|member| member.name == account).collect();
    }
    if matching.is_empty() && name.len() >= DIGITS_MIN {
        let digits = name.to_ascii_lowercase();
        matching = members.iter().filter(|member| member.user.hex().starts_with(&digits)).collect();
    }
    match matching[..] {
        [member] => Ok(member.clone()),
        [] => {
            let names: Vec<String> = members.iter().map(|member| node.name_of(&member.user)).collect();
            let hint = did_you_mean(name, &names, "\0/members lists them; \0/addUser lets somebody in");
            let message = format!("no member {name:?} in {}", album.name());
            Err(Failure::new(Code::NotFound, message, hint))
        }
        _ => {
            let ids: Vec<String> = matching.iter().map(|member| member.user.hex()[..8].to_owned()).collect();
            let message = format!("{} members are called {name:?}", ids.len());
            let hint = format!("give the first digits of the one you mean: {}", ids.join(", "));
            Err(Failure::new(Code::Ambiguous, message, hint))
        }
    }
}

/// As [`find_member`], in several albums. `None` if none of them has such a member.
pub fn find_member_of_any(node: &Snapshot, albums: &[&Album], name: &str) -> Result<Option<UserId>> {
    let mut users = BTreeSet::new();
    for album in albums {
        match find_member(node, album, name) {
            Ok(member) => users.extend([member.user]),
            Err(failure) if failure.code == Code::NotFound => {}
            Err(failure) => return Err(failure),
        }
    }

    // A name must not stand for one user in this album and for another in the next.
    if users.len() > 1 {
        let message = format!("{} members of your albums are called {name:?}", users.len());
        return Err(Failure::new(
            Code::Ambiguous,
            message,
            "give the first digits of the id; see \0/members",
        ));
    }
    Ok(users.first().copied())
}

/// The albums that `--all-albums` chooses from, by name.
pub fn albums_in_use(node: &Snapshot) -> Vec<&Album> {
    let is_usable = |album: &&Album| {
        node.is_listed_in(album) && !album.is_deleted() && !node::albums::has_quit(node, &album.id())
    };
    let mut albums: Vec<&Album> = node.engine.albums().filter(is_usable).collect();
    albums.sort_by_key(|album| album.name());
    albums
}
