//! The part of `revoke-device` that is about the other accounts on the lost computer.
//!
//! Each person of a household has a device of their own there, and only their own root key can revoke it. So the node of each home
//! here is sent the same command, with the password that such a home keeps. Whoever cannot be covered so is named.

use crdt::keys::KeyPair;
use node::household::{FIRST_PASSWORD, PersonsHome};
use node::space::{IfUnreadable, Space};
use vault_sync::HasVaults as _;
use vault_sync::SpareKey;

use super::devices::{Device, Devices};
use super::revoke_device::{RevokeDevice, RevokedDevice};
use commands_core::common::covering;
use commands_core::prelude::*;
use storage_commands::last_copies::last_copies_warning;

/// How long to look for the household in a vault for all albums.
const VAULT_WAIT: Duration = Duration::from_secs(5);
/// The database's space of the accounts that were left on a revoked computer, by the revoked device.
pub(crate) const ACCOUNTS_LEFT: Space<PublicKey, Vec<LeftAccount>> =
    Space::json("accounts-left", IfUnreadable::Absent);

/// What has become of the other accounts on a revoked computer.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct OtherAccounts {
    /// The people whose devices there are revoked too.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) also_revoked: Vec<RevokedPerson>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) not_revoked: Vec<UnrevokedPerson>,
    /// Set if a vault that lists the household could not be read, so that `not_revoked` may lack somebody.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(crate) household_unread: bool,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct RevokedPerson {
    pub(crate) name: String,
    /// The names of their images that no other computer is known to have.
    pub(crate) last_copies: Vec<String>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct UnrevokedPerson {
    pub name: String,
    /// `false` if it is not known whether they had an account on that computer at all.
    pub(crate) is_certain: bool,
    pub(crate) why: String,
    /// What they have to type, and where.
    pub command: String,
    /// Set if nobody can revoke their device, so that the only way is to keep their account out of the albums.
    #[serde(skip)]
    has_to_leave: bool,
}

/// An account that `status` names until its user has revoked a further device.
#[derive(Serialize, Deserialize)]
pub(crate) struct LeftAccount {
    person: UnrevokedPerson,
    /// How many of their devices were revoked at the time.
    revoked_count: usize,
    /// As in [`UnrevokedPerson`], whose JSON leaves it out. Such an account is named only while it is a member of an album.
    #[serde(default)]
    has_to_leave: bool,
}

fn revoked_count_of(node: &Snapshot, name: &str) -> usize {
    node.engine.exclusions().devices.iter().filter(|(user, _)| node.name_of(user) == name).count()
}

fn is_in_some_album(node: &Snapshot, name: &str) -> bool {
    let mut members = node.engine.albums().flat_map(|album| album.members());
    members.any(|member| member.is_listed() && node.name_of(&member.user) == name)
}

/// The people whom the revocation of this device has left out, and who have not revoked anything since. Blocks.
pub fn people_still_to_revoke(node: &Snapshot, device: &PublicKey) -> Vec<UnrevokedPerson> {
    let mut accounts: Vec<LeftAccount> = ACCOUNTS_LEFT.get(node.db(), device).unwrap_or_default();

    accounts.retain(|account| revoked_count_of(node, &account.person.name) <= account.revoked_count);
    accounts.retain(|account| !account.has_to_leave || is_in_some_album(node, &account.person.name));
    accounts.into_iter().map(|account| account.person).collect()
}

/// What this home knows of the computer on which the revoked device was.
struct LostComputer {
    label: Option<String>,
    /// By device in hex, whether it is on that computer. Only devices that were linked with this one have told their computer.
    is_there: BTreeMap<String, bool>,
}

impl LostComputer {
    fn of(node: &Snapshot, device: &PublicKey) -> Self {
        let known = node.known_devices.get(device);
        let label = known.and_then(|known| known.label.clone());

        // If the revoked home is on this very computer, its neighbours are not lost with it.
        let is_here = known.is_some_and(node::health::computers::is_on_this_computer);
        let tag = known.and_then(|known| known.computer.as_ref()).filter(|_| !is_here);

        let compared = node
            .known_devices
            .iter()
            .filter_map(|(other, known)| Some((other.hex(), known.computer.as_ref()? == tag?)));
        LostComputer { label, is_there: compared.collect() }
    }

    /// The homes of a household all give their computer the same name, which has to do where no link has told more.
    fn has(&self, device: &Device) -> bool {
        let has_same_name = self.label.is_some() && device.label == self.label;
        !device.here && self.is_there.get(&device.device).copied().unwrap_or(has_same_name)
    }

    /// Whether links have shown that this user has a device there, or that none of their devices is. Then a vault has nothing
    /// to add about them.
    fn has_placed(&self, node: &Snapshot, user: UserId) -> bool {
        let theirs = node.known_devices.iter().filter(|(_, known)| known.certificate.user() == user);
        let places: Vec<Option<bool>> =
            theirs.map(|(device, _)| self.is_there.get(&device.hex()).copied()).collect();

        places.contains(&Some(true)) || (!places.is_empty() && !places.contains(&None))
    }
}

/// The devices of members that are known to be on the same computer as a revoked one, and are not revoked.
fn accounts_left_with(node: &Snapshot, revoked: &PublicKey) -> Vec<(UserId, PublicKey)> {
    let computer = LostComputer::of(node, revoked);
    let is_member = |user: &UserId| node.engine.albums().any(|album| album.lists(user));

    let devices = node.known_devices.iter().map(|(device, known)| (known.certificate.user(), *device));
    let is_left = |(user, device): &(UserId, PublicKey)| {
        computer.is_there.get(&device.hex()) == Some(&true)
            && is_member(user)
            && !node.is_device_revoked(user, device)
    };
    devices.filter(is_left).collect()
}

impl UnrevokedPerson {
    /// Somebody whose home is not on this computer. `revoked` is the device of this home's user, who is called `own_name`.
    fn elsewhere(name: String, device: Option<PublicKey>, own_name: &str, revoked: &PublicKey) -> Self {
        let which = device.map_or("NAME".to_owned(), |device| human::short_id(&device.hex()));

        // A person of a household seldom has recovery words, but the owner's words open their key in the vault.
        let command = format!(
            "`calotype revoke-device {which}` on another computer of theirs, or after `calotype recover {}` with their own \
             words. If they are of your household, type `calotype recover {} --vault PLACE` here instead, which brings their \
             home back, and then `calotype revoke-device {}` again",
            quote_if_needed(&name),
            quote_if_needed(own_name),
            human::short_id(&revoked.hex())
        );
        UnrevokedPerson {
            name,
            is_certain: device.is_some(),
            why: "their key is not here".to_owned(),
            command,
            has_to_leave: false,
        }
    }

    /// Somebody whose device on that computer is known to no vault, album or central server. Only their account can be shut out.
    fn without_device(person: &PersonsHome) -> Self {
        let command = format!(
            "`calotype remove-user {} --all-albums` in your home if they are in an album of yours, and go on under a new name",
            quote_if_needed(&person.name)
        );
        let why = "their device there is not known here".to_owned();
        UnrevokedPerson { name: person.name.clone(), is_certain: true, why, command, has_to_leave: true }
    }

    /// `which` names the device in their command. `vault` is the address of a vault for all albums, if this home has one.
    fn in_home(
        person: &PersonsHome,
        device: Option<&Device>,
        which: &str,
        vault: Option<&str>,
        why: String,
    ) -> Self {
        let program = format!("calotype --home {}", quote_if_needed(&person.path.to_string_lossy()));
        let mut command = format!("`{program} revoke-device {}` on this computer", quote_if_needed(which));

        // After a recovery, the home of somebody who has recovery words of their own is missing. The central server may be
        // lost too, and then only the vault knows their albums and their old device.
        if person.require_present().is_err() {
            let name = quote_if_needed(&person.name);
            let flag =
                vault.map(|address| format!(" --vault {}", quote_if_needed(address))).unwrap_or_default();
            command =
                format!("`{program} recover {name}{flag}` with their recovery words, and then {command}");
            command += "; if their home does not know the lost computer, revoke it once more in yours";
        }

        UnrevokedPerson {
            name: person.name.clone(),
            is_certain: device.is_some(),
            why,
            command,
            has_to_leave: false,
        }
    }
}

impl OtherAccounts {
    /// Revokes the household's devices on the computer that `device` is on. `root` is the root key of this home's user.
    pub(super) async fn revoke(
        node: &Handle,
        device: PublicKey,
        root: &KeyPair,
        progress_sender: &ProgressSender,
    ) -> Result<Self> {
        let computer = node.with(move |node| LostComputer::of(node, &device)).await?;
        let people = covering::people_of(node).await?;

        let (in_vaults, is_complete) = household_in_vaults(node, root).await;
        let vault = node.vaults().libraries().first().map(|library| library.place.address.to_string());

        let mut accounts = OtherAccounts { household_unread: !is_complete, ..OtherAccounts::default() };
        for person in &people {
            let lived_there =
                in_vaults.iter().any(|key| key.name == person.name && key.owners_device() == device);

            let revoking =
                accounts.revoke_in_home(person, lived_there, &computer, vault.as_deref(), progress_sender);
            if let Err(unrevoked) = Box::pin(revoking).await {
                accounts.not_revoked.push(unrevoked);
            }
        }

        let read_others = move |node: &mut Node| {
            let left = accounts_left_with(node, &device).into_iter();
            let left = left.map(|(user, device)| (node.name_of(&user), Some(device)));

            let unplaced = in_vaults.into_iter().filter(|key| !computer.has_placed(node, key.user));
            left.chain(unplaced.map(|key| (key.name, None))).collect::<Vec<_>>()
        };
        let others = node.with(read_others).await?;

        let me = crdt::keys::user_id(&root.public());
        let own_name = node.with(move |node| node.name_of(&me)).await?;

        for (name, their_device) in others {
            let is_covered = people.iter().any(|person| person.name == name)
                || accounts.not_revoked.iter().any(|person| person.name == name);
            if !is_covered {
                accounts.not_revoked.push(UnrevokedPerson::elsewhere(name, their_device, &own_name, &device));
            }
        }

        accounts.remember_those_left(node, device).await?;
        Ok(accounts)
    }

    /// Finishes each revocation that was typed on this computer before the household's homes were back.
    pub(super) async fn revoke_after_recovery(
        node: &Handle,
        root: &KeyPair,
        progress_sender: &ProgressSender,
    ) -> Result<Self> {
        let stored = node.read_snapshot(|node| ACCOUNTS_LEFT.scan(node.db(), &())).await?;

        let mut accounts = OtherAccounts::default();
        for (device, _) in stored {
            let of_device = Box::pin(Self::revoke(node, device, root, progress_sender)).await?;
            accounts.also_revoked.extend(of_device.also_revoked);
            accounts.not_revoked.extend(of_device.not_revoked);
        }
        Ok(accounts)
    }

    async fn remember_those_left(&self, node: &Handle, device: PublicKey) -> Result<()> {
        let people = self.not_revoked.clone();
        let add_counts = move |node: &mut Node| {
            let with_count = |person: UnrevokedPerson| LeftAccount {
                revoked_count: revoked_count_of(node, &person.name),
                has_to_leave: person.has_to_leave,
                person,
            };
            people.into_iter().map(with_count).collect::<Vec<_>>()
        };

        let accounts = node.with(add_counts).await?;
        node.commit(ACCOUNTS_LEFT.put(&device, &accounts)).await
    }

    /// `lived_there` says that a vault knows the person to have had a home on that computer.
    async fn revoke_in_home(
        &mut self,
        person: &PersonsHome,
        lived_there: bool,
        computer: &LostComputer,
        vault: Option<&str>,
        progress_sender: &ProgressSender,
    ) -> Result<(), UnrevokedPerson> {
        let failed = |device: Option<&Device>, why: &str| {
            let which = device.map(|device| human::short_id(&device.device)).or(computer.label.clone());
            UnrevokedPerson::in_home(
                person,
                device,
                which.as_deref().unwrap_or("NAME"),
                vault,
                why.to_owned(),
            )
        };

        let listing = covering::ask(person, Devices {}, progress_sender).await;
        let listing = listing.map_err(|failure| failed(None, &failure.message))?;
        let (revoked, in_use): (Vec<&Device>, Vec<&Device>) =
            listing.devices.iter().filter(|device| computer.has(device)).partition(|device| device.revoked);

        // A device that is revoked already is revoked again, which records that in the albums that have come since.
        let device = match (&in_use[..], revoked.first()) {
            ([device], _) | ([], Some(device)) => *device,
            ([], None) if listing.complete && lived_there => {
                return Err(UnrevokedPerson::without_device(person));
            }
            ([], None) if listing.complete => return Ok(()),
            ([], None) => {
                return Err(failed(
                    None,
                    "the central server, which lists their computers, cannot be reached",
                ));
            }
            _ => return Err(failed(None, "several of their computers have that name")),
        };

        let Ok(password) = tokio::fs::read_to_string(person.path.join(FIRST_PASSWORD)).await else {
            return if device.revoked {
                Ok(())
            } else {
                Err(failed(Some(device), "it needs their password"))
            };
        };
        let mut request = RevokeDevice {
            device: device.device.clone(),
            password: Secret(password),
            ..RevokeDevice::default()
        };
        request.agree();
        let reply = covering::ask(person, request, progress_sender).await;

        // That home names the accounts that it cannot revoke, which are those that this one is about to.
        let reply = reply.or_else(|failure| failure.reply::<RevokedDevice>().ok_or(failure));
        match reply {
            Ok(done) => self
                .also_revoked
                .push(RevokedPerson { name: person.name.clone(), last_copies: done.last_copies }),
            Err(_) if device.revoked => {}
            Err(failure) if failure.code == Code::Auth => {
                return Err(failed(Some(device), "it needs their password"));
            }
            Err(failure) => return Err(failed(Some(device), &failure.message)),
        }
        Ok(())
    }

    /// The failure if an account may be left on that computer.
    pub(super) fn shortfall(&self) -> Option<Failure> {
        let names: Vec<String> = self.not_revoked.iter().map(|person| person.name.clone()).collect();

        (!names.is_empty()).then(|| {
            let message =
                format!("that computer can still get new photos as {}", human::list_names(&names, 10));
            Failure::new(
                Code::Partial,
                message,
                "until they have revoked it, \0/removeUser keeps an album from it",
            )
        })
    }

    pub(super) fn add_to(&self, page: &mut Page) {
        let names: Vec<String> = self.also_revoked.iter().map(|person| person.name.clone()).collect();
        if !names.is_empty() {
            page.out += &format!("also revoked for {}\n", human::list_names(&names, 10));
        }

        for person in &self.also_revoked {
            let holder = format!("the home of {} there", person.name);
            let way_back = "if you still have the computer, export the images there and add the files here";
            page.notes.extend(last_copies_warning(&holder, &person.last_copies, way_back));
        }

        for person in &self.not_revoked {
            let (name, why) =
                (shorten(&person.name, USER_NAME_COLUMNS), shorten_advice(&person.why, 2 * REASON_COLUMNS));
            let condition = if person.is_certain { "" } else { "if they had an account there, " };
            let command = shorten_advice(&person.command, 6 * REASON_COLUMNS);
            page.notes +=
                &format!("warning: not revoked for {name}: {why}; {condition}they have to type {command}\n");
        }

        if self.household_unread {
            page.notes += "warning: your vault could not tell who else has an account on that computer; if you have a household, \
                           type this command again when the vault can be reached\n";
        }
    }
}

/// The people who have lived in a household of this user, as the vaults for all albums tell, and whether each vault has told all.
async fn household_in_vaults(node: &Handle, root: &KeyPair) -> (Vec<SpareKey>, bool) {
    let libraries = node.vaults().libraries();
    if node.is_offline() {
        return (Vec::new(), libraries.is_empty());
    }

    let mut people = Vec::new();
    let mut is_complete = true;
    for library in libraries {
        match tokio::time::timeout(VAULT_WAIT, Box::pin(SpareKey::all_at(&library.place, root))).await {
            Ok(Ok(keys)) => {
                is_complete &= keys.iter().all(Option::is_some);
                people.extend(keys.into_iter().flatten());
            }
            Ok(Err(_)) | Err(_) => is_complete = false,
        }
    }
    (people, is_complete)
}
