//! `held`: lists, accepts or drops what is on hold in an album. A change is on hold if its author had no right to make it: every
//! member keeps it, but it has no effect. The list has one entry for each command of such an author, such as one `/addImage`.
//!
//! Accepting is an edit of the album, which reaches all members. Dropping only writes a note into this machine's database, which
//! hides the entry from the list. `held/page.rs` shows the reply as text.

mod page;
mod revoked_owner;

use clap::Subcommand;
use crdt::HeldCommand;
use crdt::id::HeaderHash;
use store::Write;

use self::revoked_owner::OwnPhotos;
use crate::changes::history_reader::HistoryReader;
use crate::changes::overruled::OverruledKeys;
use crate::changes::overruled::OverruledWork;
use crate::prelude::*;

/// The part of this machine's database that notes what was dropped. A key is the album's id and the command's.
const DROPPED_SPACE: &str = "held-dropped";

/// List changes on hold because their author lacked permission
///
/// A change is put on hold if, for example, a member adds photos while they are being removed or given a lower role. Such
/// changes are kept, but not shown. A curator or the owner can accept them, and they then take effect for all members. From
/// a revoked device of the owner, only photos can be accepted.
///
/// If you do not want to see changes in this list, drop them. This has no effect on other members, and the changes can
/// still be accepted.
#[derive(Debug, Args)]
#[command(after_help = "Example:
  calotype held
  /held accept bob
  /held drop 1a2b3c4d")]
pub struct Arguments {
    /// Also list the changes that were dropped on this computer
    #[arg(long)]
    pub all: bool,
    #[command(subcommand)]
    subcommand: Option<HeldSubcommand>,
}

#[derive(Debug, Subcommand)]
#[command(disable_help_subcommand = true)]
enum HeldSubcommand {
    /// Accept changes, so that they take effect for all members
    Accept(NamedCommands),
    /// Hide changes from this list, on this computer only; nothing is lost
    Drop(NamedCommands),
}

#[derive(Debug, Args)]
struct NamedCommands {
    /// Name of the changes' author, or the first digits of a change's id
    #[arg(required = true, value_name = "USER|ID")]
    which: Vec<String>,
}

impl Arguments {
    pub(crate) fn into_task(self, context: &Context<'_>) -> Result<DoorTask> {
        let (act, which) = match self.subcommand {
            None => (HeldAct::List, Vec::new()),
            Some(HeldSubcommand::Accept(named)) => (HeldAct::Accept, named.which),
            Some(HeldSubcommand::Drop(named)) => (HeldAct::Drop, named.which),
        };
        let held = Held { album: context.album(), act, which, all: self.all };
        Ok(DoorTask::Ask(held.into()))
    }
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Held {
    pub album: Option<String>,
    pub act: HeldAct,
    /// What to accept or drop: names of members, or the first digits of ids.
    pub which: Vec<String>,
    pub all: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum HeldAct {
    List,
    Accept,
    Drop,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct HeldList {
    pub album: String,
    pub act: HeldAct,
    /// The commands that are on hold; for `accept` and `drop` those that were meant. Grouped by member, the newest
    /// first.
    pub held: Vec<HeldEntry>,
    /// How many commands are not listed because they were dropped here.
    pub dropped: u64,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct HeldEntry {
    pub id: String,
    pub user: String,
    pub user_id: String,
    pub device: String,
    /// When it was done, RFC 3339 UTC, by the author's clock; `null` if the command states no time.
    pub at: Option<String>,
    /// Why it is on hold, in words.
    pub why: String,
    /// The role that is needed to accept it; `null` if it cannot be accepted.
    pub accept: Option<String>,
    /// `held`, `dropped` (on this machine) or `accepted`.
    pub state: String,
    /// How many images and versions it adds.
    pub images: u64,
    pub ratings: u64,
    pub chat: u64,
    /// How many entries it would remove.
    pub removals: u64,
    /// How many members it lets in or gives another role.
    pub members: u64,
    pub other: u64,
    /// Names of the first images that it adds.
    pub names: Vec<String>,
}

impl Command for Held {
    const ACCESS: Access = Access::Paired;
    const REVEALS: Reveals<Self> = Reveals::Nothing;

    fn access(&self) -> Access {
        if self.only_looks() { Access::Visitor } else { Self::ACCESS }
    }

    fn changes(&self) -> bool {
        self.act == HeldAct::Accept
    }

    fn only_looks(&self) -> bool {
        self.act == HeldAct::List
    }

    fn album(&self) -> Option<&str> {
        self.album.as_deref()
    }

    async fn run(self, node: &Handle, _progress_sender: &ProgressSender) -> Result<Reply> {
        let label = self.album.clone();
        let carry_out = move |node: &mut Node| match self.act {
            HeldAct::List => self.list(node),
            HeldAct::Accept => self.accept(node),
            HeldAct::Drop => self.note_as_dropped(node),
        };
        let (held, durable) = node.with(carry_out).await??;
        wait_until_stored(durable).await?;

        // The list names images itself, but only counts words.
        let add_words = move |node: &Snapshot| {
            let Ok(album) = node.album(label.as_deref()) else { return Reply::Held(held) };
            let listed: BTreeSet<_> =
                held.held.iter().filter_map(|entry| HeaderHash::from_hex(&entry.id)).collect();

            let mut found = if listed.is_empty() { Vec::new() } else { album.overruled() };
            found.retain(|work| {
                listed.contains(&work.command) && matches!(album.read_fact(&work.id), Some(Fact::Note(_)))
            });
            Reply::Held(held).with_keys(&OverruledKeys {
                overruled: OverruledWork::first_of_each(node, album, &found, |work| work.command),
            })
        };
        node.read_snapshot(add_words).await
    }
}

/// The reply, and the write that has to be on disk before it is given.
type ListAndWrite = Result<(HeldList, Option<Durable>)>;

impl Held {
    fn list(&self, node: &Snapshot) -> ListAndWrite {
        let album = node.album(self.album.as_deref())?;
        let dropped = read_dropped(node, &album.id());
        let mut held = album.held();
        let own_photos = OwnPhotos::among(album, &held);
        held.retain(|command| !own_photos.is_brought_in(command));
        let count_before = held.len();
        held.retain(|command| self.all || !dropped.contains(&command.id));
        let list = HeldList {
            dropped: (count_before - held.len()) as u64,
            ..self.build_reply(node, album, &held, &dropped)
        };
        Ok((list, None))
    }

    fn accept(&self, node: &mut Node) -> ListAndWrite {
        let album = node.album(self.album.as_deref())?;
        rights::require_role(node, album, Role::Curator)?;
        let (id, own_role) = (album.id(), node.my_role(album));
        let chosen = self.find_commands(node, album)?;
        // `command.accept` is the role that it takes to accept the command.
        let may_accept =
            |command: &&HeldCommand| command.accept.is_some_and(|needed_role| needed_role <= own_role);
        let acceptable: Vec<&HeldCommand> = chosen.iter().filter(may_accept).collect();
        let mut facts = album.accepts(acceptable, clock_ms());
        if own_role == Role::Owner {
            facts.extend(OwnPhotos::among(album, &chosen).into_facts());
        }
        if facts.is_empty() {
            return Err(why_not_acceptable(node, album, &chosen, own_role));
        }
        let no_removes = Vec::new();
        let durable = edit_by(node, Origin::Person, id, facts, no_removes)?;
        let album = album_here(node, id)?;
        // The commands that have an effect now. The others are still on hold.
        let freed: BTreeSet<HeaderHash> = album.freed(&chosen).into_iter().collect();
        let own_photos = OwnPhotos::among(album, &chosen);
        let mut held = self.build_reply(node, album, &chosen, &read_dropped(node, &id));
        // `find_commands` has grouped them by member too, so both lists have the same order.
        for (entry, command) in held.held.iter_mut().zip(&chosen) {
            if freed.contains(&command.id) || own_photos.is_brought_in(command) {
                entry.state = "accepted".into();
                node.delete(DROPPED_SPACE, &dropped_key(&id, &command.id));
            }
        }
        Ok((held, durable))
    }

    fn note_as_dropped(&self, node: &Node) -> ListAndWrite {
        let album = node.album(self.album.as_deref())?;
        let chosen = self.find_commands(node, album)?;
        let note = |command: &HeldCommand| Write::Put {
            space: DROPPED_SPACE,
            key: dropped_key(&album.id(), &command.id),
            value: Vec::new(),
        };
        let durable = node.write_durably(chosen.iter().map(note).collect());
        let dropped = chosen.iter().map(|command| command.id).collect();
        Ok((self.build_reply(node, album, &chosen, &dropped), Some(durable)))
    }

    /// The commands on hold that are meant, grouped by member.
    fn find_commands(&self, node: &Node, album: &Album) -> Result<Vec<HeldCommand>> {
        let held_commands = album.held();
        let mut ids = BTreeSet::new();
        for word in &self.which {
            let of_user = held_commands.iter().filter(|command| node.name_of(&command.user) == *word);
            let mut command_ids: BTreeSet<HeaderHash> = of_user.map(|command| command.id).collect();
            if command_ids.is_empty() && word.len() >= DIGITS_MIN {
                let digits = word.to_ascii_lowercase();
                let same_digits =
                    held_commands.iter().filter(|command| command.id.hex().starts_with(&digits));
                command_ids = same_digits.map(|command| command.id).collect();
                if command_ids.len() > 1 {
                    let hint = format!("give more digits; {} fit", command_ids.len());
                    let message = format!("{word:?} could be several commands");
                    return Err(Failure::new(Code::Ambiguous, message, hint));
                }
            }
            if command_ids.is_empty() {
                let message = format!("nothing of {word:?} is on hold in {}", album.name());
                return Err(Failure::new(Code::NotFound, message, "/held --all lists what is on hold"));
            }
            ids.extend(command_ids);
        }
        let mut chosen: Vec<HeldCommand> =
            held_commands.into_iter().filter(|command| ids.contains(&command.id)).collect();
        chosen.sort_by_cached_key(|command| node.name_of(&command.user));
        Ok(chosen)
    }

    /// Builds the reply. It keeps the order of `held`, but groups by member.
    fn build_reply(
        &self,
        node: &Snapshot,
        album: &Album,
        held: &[HeldCommand],
        dropped: &BTreeSet<HeaderHash>,
    ) -> HeldList {
        let mut reader = HistoryReader::new(node, album);
        let own_photos = OwnPhotos::among(album, held);
        let entry = |command: &HeldCommand| {
            let accept = command.accept.or(own_photos.can_bring_in(command).then_some(Role::Owner));
            let state = if dropped.contains(&command.id) { "dropped" } else { "held" };
            HeldEntry {
                id: command.id.hex(),
                user: reader.name(&command.user),
                user_id: command.user.hex(),
                device: command.device.hex(),
                at: command.at.map(rfc3339),
                why: reader.reason(&command.user, command.reason),
                accept: accept.map(|role| role.to_string()),
                state: state.into(),
                images: command.sums.images,
                ratings: command.sums.ratings,
                chat: command.sums.chat,
                removals: command.sums.removals,
                members: command.sums.members,
                other: command.sums.other,
                names: command.names.clone(),
            }
        };
        let mut entries: Vec<HeldEntry> = held.iter().map(entry).collect();
        entries.sort_by(|a, b| a.user.cmp(&b.user));
        HeldList { album: album.name().to_owned(), act: self.act, held: entries, dropped: 0 }
    }
}

/// The failure if the user can accept none of the chosen commands: their role is too low, or nobody can accept them.
fn why_not_acceptable(node: &Node, album: &Album, chosen: &[HeldCommand], own_role: Role) -> Failure {
    if let Some(needed_role) = chosen.iter().find_map(|command| command.accept) {
        return rights::missing_role_failure(needed_role, own_role);
    }
    let reader = HistoryReader::new(node, album);
    let why = chosen.first().map(|command| reader.reason(&command.user, command.reason));
    let message = format!("this cannot be accepted: {}", why.unwrap_or_default());
    let hint = "give them the role with /addUser or /setRole; then they can do it again";
    Failure::new(Code::Denied, message, hint)
}

/// 32 bytes of the album's id, then 32 of the command's.
fn dropped_key(album: &AlbumId, command: &HeaderHash) -> Vec<u8> {
    [album.0, command.0].concat()
}

fn read_dropped(node: &Snapshot, album: &AlbumId) -> BTreeSet<HeaderHash> {
    let notes = node.db().scan(DROPPED_SPACE, &album.0).unwrap_or_default();
    let command = |key: Vec<u8>| Some(HeaderHash(key.get(32..)?.try_into().ok()?));
    notes.into_iter().filter_map(|(key, _)| command(key)).collect()
}
