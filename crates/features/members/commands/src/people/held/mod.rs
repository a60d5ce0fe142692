//! `held`: lists, accepts or drops what is on hold in an album. A change is on hold if its author had no right to make it: every
//! member keeps it, but it has no effect. The list has one entry for each command of such an author, such as one `/addImage`.
//!
//! Accepting is an edit of the album, which reaches all members. Dropping only writes a note into this machine's database, which
//! hides the entry from the list. `revoked_work` repeats what no accept can release, and `page` shows the reply as text.
//!
//! Effects of `held`: none.
//! Effects of `held accept`: adds a file, moves a file, adds a right, ends a right.
//! Effects of `held drop`: moves a file.

mod page;
pub mod revoked_work;

use clap::Subcommand;
use crdt::HeldCommand;
use crdt::history::HeldReason;
use crdt::id::HeaderHash;
use crdt::revoked_work::{RevokedWork, gives_access, is_named, is_repeatable, open_commands};
use node::space::{IfUnreadable, Marks, Space};

use commands_core::changes::effects::Effect;
use commands_core::changes::history_reader::HistoryReader;
use commands_core::changes::overruled::OverruledWork;
use commands_core::common::held_work::LostInvitation;
use commands_core::prelude::*;

/// The part of this machine's database that notes what was dropped. A key is the album's id and the command's.
pub(crate) const DROPPED: Marks<(AlbumId, HeaderHash)> =
    Space::marks("held-dropped", IfUnreadable::Absent).per_album();

/// List changes on hold because their author lacked permission
///
/// A change is put on hold if, for example, a member adds photos while they are being removed or given a lower role. Such
/// changes are kept, but not shown. A curator or the owner can accept them, and they then take effect for all members. An
/// invitation by a revoked computer is accepted only by its id.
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

impl Typed for Arguments {
    fn into_task(self, context: &Context<'_>) -> Result<DoorTask> {
        let (act, which) = match self.subcommand {
            None => (HeldAct::List, Vec::new()),
            Some(HeldSubcommand::Accept(named)) => (HeldAct::Accept, named.which),
            Some(HeldSubcommand::Drop(named)) => (HeldAct::Drop, named.which),
        };
        let held = Held { act, which, all: self.all }.in_album(context.album());
        Ok(DoorTask::Ask(held.into()))
    }
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Held {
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
    /// The words that the listed commands have written.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub overruled: Vec<OverruledWork>,
    /// By id, what the commands have done that change members, or that the counts do not describe.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub did: BTreeMap<String, Vec<Effect>>,
    /// The ids of the commands that their author's name does not accept.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub only_by_id: Vec<String>,
    /// The names of the photos whose held edit is not repeated, because somebody else has edited them too.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub edited_meanwhile: Vec<String>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub lost_invitations: Vec<LostInvitation>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct HeldEntry {
    pub id: String,
    pub user: String,
    pub user_id: Hex<UserId>,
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
    const NAME: &str = "held";
    const ACCESS: Access = Access::Paired;
    const REVEALS: Reveals<Self> = Reveals::Nothing;

    const FROM_PAGE: &[PageRule] = &[PageRule::anywhere("held", |page| {
        Ok(Held { act: page.get_or("act", HeldAct::List)?, which: page.get("which")?, all: page.get("all")? }
            .in_album(page.album()?)
            .into())
    })];

    type Scope = OfAlbum;
    type Reply = HeldList;

    fn access(&self) -> Access {
        if self.only_looks() { Access::PairedTemporarily } else { Self::ACCESS }
    }

    fn changes(&self) -> bool {
        self.act == HeldAct::Accept
    }

    fn only_looks(&self) -> bool {
        self.act == HeldAct::List
    }

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let label = call.album.clone();
        let held = match self.act {
            HeldAct::List => {
                call.node.read_snapshot(move |node| self.list(call.album.as_deref(), node)).await??
            }
            HeldAct::Accept => Box::pin(self.accept(call.album.clone(), call.node)).await?,
            HeldAct::Drop => {
                let (held, durable) =
                    call.node.with(move |node| self.note_as_dropped(call.album.as_deref(), node)).await??;
                wait_until_stored(durable).await?;
                held
            }
        };

        let add_details = move |node: &Snapshot| match node.album(label.as_deref()) {
            Ok(album) => held.with_details(node, album),
            Err(_) => held,
        };
        call.node.read_snapshot(add_details).await
    }
}

impl HeldList {
    /// Adds what the listed commands have done, and what accepting them would leave out.
    fn with_details(self, node: &Snapshot, album: &Album) -> Self {
        let entries = &self.held;
        let id_of = |entry: &HeldEntry| HeaderHash::from_hex(&entry.id);
        let listed: BTreeSet<HeaderHash> = entries.iter().filter_map(id_of).collect();
        let lost_invitations = LostInvitation::all_in(node, album);
        if listed.is_empty() {
            return HeldList { lost_invitations, ..self };
        }

        // The list names images itself, but only counts words.
        let mut words = album.overruled();
        words.retain(|work| {
            listed.contains(&work.command) && matches!(album.read_fact(&work.id), Some(Fact::Note(_)))
        });
        let overruled = OverruledWork::first_of_each(node, album, &words, |work| work.command);

        let has_words: BTreeSet<&String> = overruled.iter().map(|work| &work.command).collect();
        let needs_description = |entry: &&HeldEntry| {
            let is_described = entry.images + entry.ratings + entry.chat > 0 || has_words.contains(&entry.id);
            entry.members > 0 || !is_described
        };
        let undescribed: BTreeSet<HeaderHash> =
            entries.iter().filter(needs_description).filter_map(id_of).collect();

        let mut reader = HistoryReader::new(node, album);
        let commands = album.history().filter(|command| undescribed.contains(&command.id));
        let mut log: Vec<_> =
            commands.take(undescribed.len()).map(|command| reader.entry(&command)).collect();
        reader.fill_rated_names(&mut log);

        let mut still_held = open_commands(album);
        still_held.retain(|command| listed.contains(&command.id));
        let by_name = Acceptance::plan(node, album, &still_held, &BTreeSet::new());
        let edited = by_name.own_work.edited_meanwhile.iter().flat_map(|photo| album.images_of_blob(photo));

        HeldList {
            overruled,
            did: log.into_iter().map(|entry| (entry.id, entry.did)).collect(),
            only_by_id: by_name.only_by_id.iter().map(|id| id.hex()).collect(),
            edited_meanwhile: edited.map(|view| view.name).collect(),
            lost_invitations,
            ..self
        }
    }
}

/// What this user's `held accept` does with some commands.
struct Acceptance {
    /// The facts that release those for which an accept is enough.
    accepts: Vec<Fact>,
    own_work: RevokedWork,
    /// The commands that stay on hold, because they were not named by their ids.
    only_by_id: Vec<HeaderHash>,
}

impl Acceptance {
    fn plan(node: &Snapshot, album: &Album, chosen: &[HeldCommand], named: &BTreeSet<HeaderHash>) -> Self {
        let own_role = node.my_role(album);

        // Other members need not repeat anything, since the owner can release their work.
        let own_commands = if own_role == Role::Owner { chosen } else { &[] };
        let own_work = revoked_work::choose(node, album, own_commands, named);
        let mut only_by_id = own_work.only_by_id.clone();

        let paused = revoked_work::paused_in(node, album.id());
        let mut released = Vec::new();
        for command in chosen.iter().filter(|command| command.accept.is_some_and(|needed| needed <= own_role))
        {
            let may_admit_a_thief = command.reason == HeldReason::Revoked
                && album.held_changes(command).iter().any(|change| gives_access(album, &paused, change));

            if may_admit_a_thief && !is_named(command, named) {
                only_by_id.push(command.id);
            } else {
                released.push(command);
            }
        }
        Acceptance { accepts: album.accepts(released, clock_ms()), own_work, only_by_id }
    }
}

impl Held {
    fn list(&self, album_label: Option<&str>, node: &Snapshot) -> Result<HeldList> {
        let album = node.album(album_label)?;
        let dropped = read_dropped(node, &album.id());
        let mut held = open_commands(album);

        let count_before = held.len();
        held.retain(|command| self.all || !dropped.contains(&command.id));
        Ok(HeldList {
            dropped: (count_before - held.len()) as u64,
            ..self.build_reply(node, album, &held, &dropped)
        })
    }

    async fn accept(self, album_label: Option<AlbumLabel>, node: &Handle) -> Result<HeldList> {
        let plan = move |node: &Snapshot| {
            let album = node.album(album_label.as_deref())?;
            rights::require_role(node, album, Role::Curator)?;

            let (chosen, named) = self.find_commands(node, album)?;
            let acceptance = Acceptance::plan(node, album, &chosen, &named);
            if acceptance.accepts.is_empty() && acceptance.own_work.is_empty() {
                return Err(why_not_acceptable(node, album, &chosen, &acceptance.only_by_id));
            }

            let list = self.build_reply(node, album, &chosen, &read_dropped(node, &album.id()));
            Ok((album.id(), list, chosen, acceptance))
        };
        let (id, mut list, chosen, Acceptance { accepts, own_work, .. }) = node.read_snapshot(plan).await??;

        revoked_work::repeat(node, id, own_work).await?;
        let durable = node.with(move |node| edit_by(node, Origin::Person, id, accepts, Vec::new())).await??;
        wait_until_stored(durable).await?;

        let mark_accepted = move |node: &mut Node| {
            let freed: BTreeSet<HeaderHash> = album_here(node, id)?.freed(&chosen).into_iter().collect();

            for entry in &mut list.held {
                if let Some(command) =
                    HeaderHash::from_hex(&entry.id).filter(|command| freed.contains(command))
                {
                    entry.state = "accepted".into();
                    node.queue(DROPPED.delete(&(id, command)));
                }
            }
            Ok(list)
        };
        node.with(mark_accepted).await?
    }

    fn note_as_dropped(&self, album_label: Option<&str>, node: &Node) -> Result<(HeldList, Durable)> {
        let album = node.album(album_label)?;
        let (chosen, _) = self.find_commands(node, album)?;
        let note = |command: &HeldCommand| DROPPED.mark(&(album.id(), command.id));
        let durable = node.write_durably(chosen.iter().map(note).collect());
        let dropped = chosen.iter().map(|command| command.id).collect();
        Ok((self.build_reply(node, album, &chosen, &dropped), durable))
    }

    /// The commands on hold that are meant, the newest first, and those of them that were named by their ids.
    fn find_commands(
        &self,
        node: &Snapshot,
        album: &Album,
    ) -> Result<(Vec<HeldCommand>, BTreeSet<HeaderHash>)> {
        let held_commands = open_commands(album);
        let mut ids = BTreeSet::new();
        let mut named = BTreeSet::new();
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
                named.extend(command_ids.first().copied());
            }
            if command_ids.is_empty() {
                let message = format!("nothing of {word:?} is on hold in {}", album.name());
                return Err(Failure::new(Code::NotFound, message, "\0/held --all lists what is on hold"));
            }
            ids.extend(command_ids);
        }
        let chosen = held_commands.into_iter().filter(|command| ids.contains(&command.id)).collect();
        Ok((chosen, named))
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
        let entry = |command: &HeldCommand| {
            let state = if dropped.contains(&command.id) { "dropped" } else { "held" };
            let notes = count_succession_notes(album, command);
            let about = if notes > 0 { "it is about a change of owner; " } else { "" };
            HeldEntry {
                id: command.id.hex(),
                user: reader.name(&command.user),
                user_id: command.user.into(),
                device: command.device.hex(),
                at: command.at.map(rfc3339),
                why: format!("{about}{}", reader.reason(&command.user, command.reason)),
                accept: role_to_accept(album, command).map(|role| role.to_string()),
                state: state.into(),
                images: command.sums.images,
                ratings: command.sums.ratings,
                chat: command.sums.chat.saturating_sub(notes),
                removals: command.sums.removals,
                members: command.sums.members,
                other: command.sums.other + notes,
                names: command.names.clone(),
            }
        };
        let mut entries: Vec<HeldEntry> = held.iter().map(entry).collect();
        entries.sort_by(|a, b| a.user.cmp(&b.user));
        HeldList {
            album: album.name().to_owned(),
            act: self.act,
            held: entries,
            dropped: 0,
            overruled: Vec::new(),
            did: BTreeMap::new(),
            only_by_id: Vec::new(),
            edited_meanwhile: Vec::new(),
            lost_invitations: Vec::new(),
        }
    }
}

/// How many of a command's facts are about a succession. They are stored as chat, although nobody has said them.
fn count_succession_notes(album: &Album, command: &HeldCommand) -> u64 {
    if command.sums.chat == 0 || !album.knows_succession() {
        return 0;
    }

    let mut changes = album.held_changes(command);
    changes.retain(|change| match &change.fact {
        _ if change.is_removal => false,
        Fact::Opaque { kind } => kind == "chat",
        _ => album.heir_in_line(&change.id).is_some(),
    });
    changes.len() as u64
}

/// `None` if nobody can accept the command.
fn role_to_accept(album: &Album, command: &HeldCommand) -> Option<Role> {
    let can_owner_repeat = Some(command.user) == album.owner() && is_repeatable(&album.held_changes(command));
    if can_owner_repeat { Some(Role::Owner) } else { command.accept }
}

/// The failure if the user can accept none of the chosen commands: they need their ids or a higher role, or nobody can accept them.
fn why_not_acceptable(
    node: &Snapshot,
    album: &Album,
    chosen: &[HeldCommand],
    only_by_id: &[HeaderHash],
) -> Failure {
    if !only_by_id.is_empty() {
        let hint = "\0/held shows what each change does; \0/held accept ID accepts one";
        let message = format!("nothing else is left to accept; {}", page::ONLY_BY_ID);
        return Failure::new(Code::NotFound, message, hint);
    }
    if let Some(needed_role) = chosen.iter().find_map(|command| role_to_accept(album, command)) {
        return rights::missing_role_failure(needed_role, node.my_role(album));
    }

    let reader = HistoryReader::new(node, album);
    let why = chosen.first().map(|command| reader.reason(&command.user, command.reason));
    let message = format!("this cannot be accepted: {}", why.unwrap_or_default());
    let hint = if chosen.iter().all(|command| command.reason == HeldReason::Revoked) {
        "purges, vaults and links of a revoked computer are not repeated; do that again if you want it, or \0/held drop ID"
    } else {
        "give them the role with \0/addUser or \0/setRole; then they can do it again"
    };
    Failure::new(Code::Denied, message, hint)
}

fn read_dropped(node: &Snapshot, album: &AlbumId) -> BTreeSet<HeaderHash> {
    DROPPED.scan(node.db(), album).into_iter().map(|((_, command), ())| command).collect()
}
