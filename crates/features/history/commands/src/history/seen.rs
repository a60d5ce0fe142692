//! What others did while a person was away from an album. The prompt asks for it; there is no command for it.
//!
//! The node notes how many ops (edits) of the album it had received when the person last looked: so no other clock decides
//! what is new. The number is noted when a prompt opens on the album, at each line that is typed there, and when the
//! prompt ends, since news that came while it was open was shown above the line. Single commands, scripts and `up` do
//! not change it. If a prompt is killed, the number is that of the last typed line; so something may be reported twice,
//! but nothing is left out.
//!
//! Effects of `Seen`: none.

use commands_core::changes::activity::{Activity, removals_by_others};
use commands_core::prelude::*;

/// Notes that a person at a prompt has seen the album as it is now, and asks what others did since the last time.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Seen {}

/// What others did since the person last looked, as far as it has arrived here.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct MissedChanges {
    pub album: String,
    pub images: u64,
    pub images_by: Vec<String>,
    pub removed: u64,
    pub removed_by: Vec<String>,
    pub ratings: u64,
    pub chat: u64,
    pub comments: u64,
    /// Who was let in.
    pub members: Vec<String>,
    /// The name of the owner, if that is another user and has deleted the album.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub deleted_by: Option<String>,
    /// How many of this user's changes lost a conflict, by album.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub not_shown: Vec<node::overruled::NotShown>,
    #[serde(default, skip_serializing_if = "Activity::is_empty")]
    pub activity: Activity,
    /// Says that photos of this user are shown under other names.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub changed_names: Option<String>,
}

impl Command for Seen {
    const NAME: &str = "seen";
    const ACCESS: Access = Access::Terminal;
    const REVEALS: Reveals<Self> = Reveals::Nothing;

    type Scope = OfAlbum;
    type Reply = MissedChanges;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let mark_seen = move |node: &Snapshot| {
            let album = node.album(call.album.as_deref())?;
            let (id, op_count) = (album.id(), album.received());
            // At the first visit everything is new, so there is nothing that the person has missed.
            let seen_op_count = node.seen_op_counts.get(&id).copied();
            let changes = changes_since(node, album, seen_op_count.unwrap_or(op_count));
            node.handle.enqueue(move |node| node::note_seen(node, id, op_count));
            Ok::<_, Failure>((id, changes))
        };
        let (id, mut changes) = call.node.read_snapshot(mark_seen).await??;

        changes.not_shown.extend(Box::pin(node::overruled::for_next_prompt(call.node, id)).await?);
        Ok(changes)
    }
}

/// Counts what others did in the ops after the first `seen_op_count`, as far as it still has an effect.
fn changes_since(node: &Snapshot, album: &crdt::Album, seen_op_count: u64) -> MissedChanges {
    let mut changes = MissedChanges { album: album.name().to_owned(), ..MissedChanges::default() };
    changes.deleted_by = node::albums::deleted_by(node, album).filter(|_| album.owner() != node.user());
    if seen_op_count >= album.received() {
        return changes;
    }
    let me = node.user();
    let (mut adders, mut guests, mut removers) = (BTreeSet::new(), BTreeSet::new(), BTreeSet::new());
    let mut changed_entries = BTreeSet::new();
    for (user, element) in album.live_after(seen_op_count) {
        let guest = album.guest_of(&element.fact, user);
        if Some(user) == me && guest.is_none() {
            continue;
        }

        match element.fact {
            Fact::Image(_) => {
                changes.images += 1;
                changed_entries.insert(element.id);
                match guest {
                    Some(guest) => guests.insert(node::guests::guest_name(guest)),
                    None => adders.insert(user),
                };
            }
            Fact::Rating { .. } => changes.ratings += 1,
            Fact::Chat { .. } => changes.chat += 1,
            Fact::Note(note) if note.field == crdt::note::Field::Comment => changes.comments += 1,
            Fact::Grant { user, .. } if Some(user) != me => changes.members.push(node.name_of(&user)),
            _ => {}
        }
    }

    for (user, id) in removals_by_others(node, album, seen_op_count) {
        changed_entries.insert(id);
        changes.removed += 1;
        removers.insert(user);
    }
    let sorted_names = |users: BTreeSet<UserId>| {
        let mut names: Vec<String> = users.iter().map(|user| node.name_of(user)).collect();
        names.sort();
        names
    };
    changes.images_by = sorted_names(adders).into_iter().chain(guests).collect();
    changes.removed_by = sorted_names(removers);
    changes.members.sort();
    changes.members.dedup();

    changes.activity = Activity::since(node, album, seen_op_count);
    changes.changed_names = node::news::changed_names_text(node, album, &changed_entries);
    changes
}

impl Show for MissedChanges {
    /// Empty if nothing happened.
    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        let mut out = if self.activity.is_empty() { self.counts_line() } else { self.activity_lines() };

        out += &self.deletion_line();
        out.extend(self.changed_names.iter().map(|text| format!("{}\n", clean(text))));
        out.extend(self.not_shown.iter().map(|work| work.text("\0/") + "\n"));
        out.into()
    }
}

impl MissedChanges {
    /// Says what each member did.
    fn activity_lines(&self) -> String {
        let mut lines = self.activity.lines();
        lines.extend(self.joined_text());
        lines.push(self.activity.way_to_the_rest().to_owned());

        let indented_lines: String = lines.iter().map(|line| format!("  {line}\n")).collect();
        format!("since you left:\n{indented_lines}")
    }

    /// `since you left: 12 images by bob, 3 ratings, 2 chat lines`. Empty if nothing is counted.
    fn counts_line(&self) -> String {
        let authors_text = |names: &[String]| match names {
            [] => String::new(),
            names => format!(" by {}", human::list_names(names, 3)),
        };
        let count_text = |count, one, many| (count > 0).then(|| human::count(count, one, many));
        let added = count_text(self.images, "file", "files");
        let removed = count_text(self.removed, "file", "files");
        let parts = [
            added.map(|images| images + &authors_text(&self.images_by)),
            removed.map(|images| format!("{images} removed{}", authors_text(&self.removed_by))),
            count_text(self.ratings, "rating", "ratings"),
            count_text(self.comments, "comment", "comments"),
            count_text(self.chat, "chat line", "chat lines"),
            self.joined_text(),
        ];
        let parts: Vec<String> = parts.into_iter().flatten().collect();
        let missed = (!parts.is_empty()).then(|| format!("since you left: {}\n", parts.join(", ")));
        missed.unwrap_or_default()
    }

    fn joined_text(&self) -> Option<String> {
        match self.members.len() {
            0 => None,
            1..=3 => Some(format!("{} joined", human::list_names(&self.members, 3))),
            n => Some(format!("{n} joined")),
        }
    }

    fn deletion_line(&self) -> String {
        let deletion =
            self.deleted_by.as_ref().map(|owner| albums_commands::albums::deletion_text(owner, &self.album));
        deletion.map(|text| text + "\n").unwrap_or_default()
    }
}
