//! What people see of an album (docs/protocol.md §4): images under their names, ratings, chat, members. An *entry* is a
//! live fact that adds an image; one file may have several. If two have the same name, one is shown with digits of its
//! file's hash behind it. So shown names are unique, unless somebody names an image just like that (`cat~1a2b3c`). Then
//! the name means this image, and the other one is found by its hash.

use std::collections::{BTreeMap, BTreeSet};

use crate::album::{Album, FactId};
use crate::fact::{Fact, Image, Role};
use crate::graph::{FactPosition, OpNumber};
use crate::id::{ActorId, BlobHash, HeaderHash, InviteId, PublicKey, UserId};
use crate::limits::HASH_DIGITS_MIN;
use crate::live;
use crate::name::clean_for_display;

/// A live entry.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ImageView {
    /// Its identity.
    pub id: FactId,
    /// The name it is shown under: `NAME~6hex` where another entry has the same name.
    pub name: String,
    /// The entry as it was written.
    pub image: Image,
    /// Who added it.
    pub user: UserId,
    /// Its op's lamport clock.
    pub lamport: u64,
}

/// Outcome of a search for one entry.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Found<T> {
    /// Exactly one fits.
    One(T),
    /// Several fit.
    Ambiguous(Vec<T>),
    /// Nothing fits.
    None,
}

/// The votes for an image.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct RatingView {
    /// Sum of the stars.
    pub stars: u64,
    /// Number of votes.
    pub count: u64,
}

impl RatingView {
    /// Mean of the stars; none without a vote.
    pub fn mean(&self) -> Option<f64> {
        (self.count > 0).then(|| self.stars as f64 / self.count as f64)
    }
}

/// A line of chat.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ChatLine {
    /// Its identity.
    pub id: FactId,
    /// Who wrote it.
    pub user: UserId,
    /// The line as written. It must be cleaned before it is shown.
    pub text: String,
    /// The author's clock, ms since 1970.
    pub at: u64,
    /// Its op's lamport clock.
    pub lamport: u64,
}

/// A member, present or former.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MemberView {
    /// The user.
    pub user: UserId,
    /// The member's name, cleaned for display.
    pub name: String,
    /// The member's present role.
    pub role: Role,
}

/// An element of the set: a live fact.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Element {
    /// Its identity.
    pub id: FactId,
    /// What it says.
    pub fact: Fact,
    /// Its text as signed.
    pub text: String,
}

impl Album {
    /// The live entries, by name, and within a name by the total order.
    pub fn images(&self) -> impl Iterator<Item = ImageView> + '_ {
        let mut entries = self.live.names.iter().peekable();
        let groups_by_name = std::iter::from_fn(move || {
            let first = entries.next()?;
            let name = live::image_keys(&self.graph, first).name;
            let mut same_name = vec![first];
            while let Some(entry) =
                entries.next_if(|entry| live::image_keys(&self.graph, *entry).name == name)
            {
                same_name.push(entry);
            }
            Some(same_name)
        });
        groups_by_name.flat_map(|same_name| {
            let shown_names = self.shown_names(&same_name);
            let entries = same_name.into_iter().zip(shown_names);
            entries.filter_map(|(entry, name)| self.image_view(entry, name))
        })
    }

    /// A page of the live entries, in the total order or with `reverse` in the opposite one. It skips the first
    /// `offset` entries and has at most `limit`. Entries outside the page are not looked at closely, so the page of a
    /// large album costs little more than its own entries.
    pub fn images_page(&self, reverse: bool, offset: usize, limit: usize) -> Vec<ImageView> {
        // The total order begins with the lamport clock, which is read once for each entry.
        let with_lamport = |entry: FactPosition| (self.graph.node(entry.op).lamport, entry);
        let mut entries: Vec<(u64, FactPosition)> = self.live.names.iter().map(with_lamport).collect();
        let compare = |(lamport, entry): &(u64, FactPosition),
                       (other_lamport, other): &(u64, FactPosition)| {
            let order = lamport
                .cmp(other_lamport)
                .then_with(|| self.graph.order(*entry).cmp(&self.graph.order(*other)));
            if reverse { order.reverse() } else { order }
        };
        let page_end = offset.saturating_add(limit).min(entries.len());
        if page_end < entries.len() {
            entries.select_nth_unstable_by(page_end, compare);
            entries.truncate(page_end);
        }
        entries.sort_unstable_by(compare);
        entries.into_iter().skip(offset).filter_map(|(_, entry)| self.view_of(entry)).collect()
    }

    /// Number of live entries.
    pub fn image_count(&self) -> usize {
        self.live.names.len()
    }

    /// Finds a live entry by the name it is shown under, or else by the first digits (6 or more) of its blob hash.
    pub fn image_named(&self, text: &str) -> Found<ImageView> {
        if let Some(view) = self.image_shown_as(text) {
            return Found::One(view);
        }
        let digits = text.to_ascii_lowercase();
        // The lowest hash that begins with these digits.
        let lowest = BlobHash::from_hex(&format!("{digits:0<64}"));
        let Some(lowest) = lowest.filter(|_| digits.len() >= HASH_DIGITS_MIN) else { return Found::None };
        let has_digits =
            |entry: &FactPosition| live::image_keys(&self.graph, *entry).hash.hex().starts_with(&digits);
        let entries = self.live.files_from(&self.graph, lowest).take_while(has_digits);
        let mut views: Vec<ImageView> = entries.filter_map(|entry| self.view_of(entry)).collect();
        match views.len() {
            0 => Found::None,
            1 => views.pop().map_or(Found::None, Found::One),
            _ => Found::Ambiguous(views),
        }
    }

    /// Finds a live entry by the name it is shown under. An entry that has this very name goes before one that is
    /// shown under it with digits added.
    fn image_shown_as(&self, text: &str) -> Option<ImageView> {
        if let Some(first) = self.live.named(&self.graph, text).first() {
            return self.image_view(*first, text.to_owned());
        }
        // The digits stand behind a `~`, which a name may have too. So each `~` is tried.
        let tildes = text.char_indices().filter(|(_, c)| *c == '~');
        let names = tildes.map(|(offset, _)| &text[..offset]);
        let entries = names.flat_map(|name| {
            let same_name = self.live.named(&self.graph, name);
            let shown_names = self.shown_names(&same_name);
            same_name.into_iter().zip(shown_names)
        });
        let mut shown_as_text = entries.filter(|(_, shown_name)| shown_name == text);
        shown_as_text.next().and_then(|(entry, name)| self.image_view(entry, name))
    }

    /// A live entry by its identity.
    pub fn image(&self, id: &FactId) -> Option<ImageView> {
        self.find_fact(id).filter(|fact| self.is_live(*fact)).and_then(|fact| self.view_of(fact))
    }

    /// The live entries with this file, the first added first.
    pub fn images_of_blob(&self, blob: &BlobHash) -> Vec<ImageView> {
        let entries = self.live.of_file(&self.graph, blob).into_iter();
        entries.filter_map(|entry| self.view_of(entry)).collect()
    }

    /// The live entries in the order of their files' hashes, from `hash` on: identity, content and who added each.
    /// The names they are shown under are left out, as finding them costs more.
    pub fn entries_from(&self, hash: &BlobHash) -> impl Iterator<Item = (FactId, Image, UserId)> + '_ {
        let entries = self.live.files_from(&self.graph, *hash);
        entries.filter_map(|entry| match self.graph.read_fact(entry) {
            Fact::Image(image) => Some((self.fact_id(entry), image, self.user_of(entry))),
            _ => None,
        })
    }

    /// Whether a live entry names this file, as image or as preview.
    pub fn names_blob(&self, blob: &BlobHash) -> bool {
        self.live.has_file(&self.graph, blob) || self.live.has_preview(&self.graph, blob)
    }

    /// The files of live entries: each image once, then each preview once. A file that is both comes twice. The size of
    /// each is the one stated in its first entry.
    pub fn blobs(&self) -> impl Iterator<Item = (BlobHash, u64)> + '_ {
        let read_image = |entry: FactPosition| match self.graph.read_fact(entry) {
            Fact::Image(image) => Some(image),
            _ => None,
        };
        let images = self
            .live
            .images
            .iter()
            .filter_map(move |entry| read_image(entry).map(|image| (image.hash, image.size)));
        let previews = self.live.previews.iter().filter_map(move |entry| {
            let preview = read_image(entry)?.preview?;
            Some((preview.hash, preview.size))
        });
        images.filter(is_first_of_file()).chain(previews.filter(is_first_of_file()))
    }

    /// An entry under the name that it is shown under.
    fn view_of(&self, entry: FactPosition) -> Option<ImageView> {
        let same_name = self.live.named(&self.graph, live::image_keys(&self.graph, entry).name);
        let index = same_name.iter().position(|other| *other == entry)?;
        let shown_name = self.shown_names(&same_name).into_iter().nth(index)?;
        self.image_view(entry, shown_name)
    }

    fn image_view(&self, entry: FactPosition, shown_name: String) -> Option<ImageView> {
        let Fact::Image(image) = self.graph.read_fact(entry) else { return None };
        Some(ImageView {
            id: self.fact_id(entry),
            name: shown_name,
            image,
            user: self.user_of(entry),
            lamport: self.graph.node(entry.op).lamport,
        })
    }

    /// The names under which entries with one and the same name are shown, in the entries' order. The first keeps the
    /// name. The others add digits of their blob hash. Those that are still equal add digits of their header hash,
    /// and entries of one op their seq.
    pub(crate) fn shown_names(&self, entries: &[FactPosition]) -> Vec<String> {
        let Some((first, others)) = entries.split_first() else { return Vec::new() };
        let first_name = live::image_keys(&self.graph, *first).name.to_owned();
        let name_with_digits = |entry: &FactPosition| {
            let keys = live::image_keys(&self.graph, *entry);
            format!("{}~{}", keys.name, &keys.hash.hex()[..HASH_DIGITS_MIN])
        };
        let long_names: Vec<String> = others.iter().map(name_with_digits).collect();
        // The header hashes of the entries that still have the same name.
        let mut headers_by_name: BTreeMap<&str, Vec<HeaderHash>> = BTreeMap::new();
        for (entry, name) in others.iter().zip(&long_names) {
            headers_by_name.entry(name).or_default().push(self.graph.node(entry.op).hash);
        }
        let endings: BTreeMap<&str, NameEnding> =
            headers_by_name.into_iter().map(|(name, headers)| (name, NameEnding::new(headers))).collect();
        let other_names = others.iter().zip(&long_names).map(|(entry, name)| match endings.get(&**name) {
            Some(ending) if ending.header_digits > 0 => {
                let header = self.graph.node(entry.op).hash.hex();
                let seq = if ending.has_seq { format!("~{}", self.graph.seq(*entry)) } else { String::new() };
                format!("{name}~{}{seq}", &header[..ending.header_digits])
            }
            _ => name.clone(),
        });
        std::iter::once(first_name).chain(other_names).collect()
    }

    /// The user who wrote a fact.
    pub(crate) fn user_of(&self, fact: FactPosition) -> UserId {
        self.graph.author(fact.op)
    }

    /// The votes for a file; `None` unless a live entry has this file.
    pub fn rating(&self, blob: &BlobHash) -> Option<RatingView> {
        self.live.has_file(&self.graph, blob).then(|| {
            self.ratings(blob).fold(RatingView::default(), |votes, (_, stars)| RatingView {
                stars: votes.stars + u64::from(stars),
                count: votes.count + 1,
            })
        })
    }

    /// Each user's stars for a file, whether or not a live entry has this file. Of a user's live ratings the last in
    /// the total order counts.
    pub fn ratings(&self, blob: &BlobHash) -> impl Iterator<Item = (UserId, u8)> + '_ {
        let ratings_by_user = self.live.ratings.get(blob).into_iter().flatten();
        ratings_by_user.filter_map(|(user, ratings)| match self.graph.read_fact(*ratings.last()?) {
            Fact::Rating { stars, .. } => Some((self.graph.users[*user as usize], stars)),
            _ => None,
        })
    }

    /// A user's live ratings of a file. The user's next rating removes them all.
    pub fn rating_ids(&self, user: &UserId, blob: &BlobHash) -> Vec<FactId> {
        let user = self.graph.user(user);
        let ratings = user.and_then(|user| self.live.ratings.get(blob)?.get(&user));
        ratings.into_iter().flatten().map(|rating| self.fact_id(*rating)).collect()
    }

    /// The live lines of chat in the total order.
    pub fn chat(&self) -> impl DoubleEndedIterator<Item = ChatLine> + '_ {
        self.live.chat.iter().filter_map(|line| match self.graph.read_fact(*line) {
            Fact::Chat { text, at } => {
                let lamport = self.graph.node(line.op).lamport;
                Some(ChatLine { id: self.fact_id(*line), user: self.user_of(*line), text, at, lamport })
            }
            _ => None,
        })
    }

    /// The live facts that set the album's name. The next such fact removes them all.
    pub fn setting_ids(&self) -> Vec<FactId> {
        self.live.settings.iter().map(|setting| self.fact_id(*setting)).collect()
    }

    /// The live facts, in the order in which their ops were received.
    pub fn elements(&self) -> impl Iterator<Item = Element> + '_ {
        self.live.all().into_iter().map(|fact| self.element(fact))
    }

    /// Bytes on the heap of the live facts, their indices and their digest. The rest of an album's memory is its log.
    pub fn live_heap(&self) -> usize {
        self.live.heap_bytes(&self.graph)
    }

    /// Number of live facts.
    pub fn element_count(&self) -> usize {
        self.live.tree.len()
    }

    /// A received fact, live or dead.
    pub fn fact(&self, id: &FactId) -> Option<Element> {
        self.find_fact(id).map(|fact| self.element(fact))
    }

    /// Whether a fact is received and live.
    pub fn is_fact_live(&self, id: &FactId) -> bool {
        self.find_fact(id).is_some_and(|fact| self.is_live(fact))
    }

    /// The user who wrote a received op.
    pub fn author_of(&self, header: &HeaderHash) -> Option<UserId> {
        self.graph.find(header).map(|op| self.graph.author(op))
    }

    /// The user behind a known actor.
    pub fn user_of_actor(&self, actor: &ActorId) -> Option<UserId> {
        let number = self.graph.actor(actor)?;
        Some(self.graph.users[self.graph.actors[number as usize].user as usize])
    }

    pub(crate) fn element(&self, fact: FactPosition) -> Element {
        let packed = self.graph.packed(fact);
        Element { id: self.fact_id(fact), fact: packed.fact(), text: packed.text().into_owned() }
    }

    /// The owner and every user whom a member fact in force names, each once: facts about the owner are never in force.
    /// Former members have the role none.
    pub fn members(&self) -> impl Iterator<Item = MemberView> + '_ {
        let owner = self.rights.owner;
        owner.into_iter().chain(self.rights.named_users()).map(|user| {
            let user = self.graph.users[user as usize];
            MemberView { user, name: self.name_of(&user).unwrap_or_default(), role: self.role_of(&user) }
        })
    }

    /// Devices that were revoked by their users' root keys.
    pub fn revoked_devices(&self) -> impl Iterator<Item = (UserId, PublicKey)> + '_ {
        self.rights.revoked_devices().map(|(user, device)| (self.graph.users[user as usize], device))
    }

    /// The users whom grants with this invite's id let in, valid grants or held ones, sorted. There is more than one
    /// where two devices that could not hear each other both answered.
    pub fn invited(&self, invite: &InviteId) -> Vec<UserId> {
        let let_in = self.grants_received.iter().filter(|(user, ops)| {
            let mut facts = ops.iter().flat_map(|op| self.graph.node(*op).member_facts());
            facts.any(|(_, fact)| match fact {
                Fact::Grant { user: granted, invite: Some(id), .. } => granted == *user && id == invite,
                _ => false,
            })
        });
        let_in.map(|(user, _)| *user).collect()
    }

    /// The invites whose ids stand in grants, valid or held, with the users whom these name.
    pub fn invited_by(&self) -> BTreeMap<InviteId, BTreeSet<UserId>> {
        let mut users: BTreeMap<InviteId, BTreeSet<UserId>> = BTreeMap::new();
        for op in self.grants_received.values().flatten() {
            for (_, fact) in self.graph.node(*op).member_facts() {
                if let Fact::Grant { user, invite: Some(id), .. } = fact {
                    users.entry(*id).or_default().insert(*user);
                }
            }
        }
        users
    }

    /// The users whom grants with these invites' ids let in, valid grants or held ones, in the order in which they came.
    pub fn invited_in_order(&self, invites: &[InviteId]) -> Vec<UserId> {
        let mut users: Vec<(_, UserId)> = Vec::new();
        for (user, ops) in &self.grants_received {
            let lets_in = |op: &&OpNumber| {
                self.graph.node(**op).member_facts().iter().any(|(_, fact)| {
                    matches!(fact, Fact::Grant { user: granted, invite: Some(id), .. }
                        if granted == user && invites.contains(id))
                })
            };
            let first_grant = ops.iter().filter(lets_in).map(|op| self.graph.op_order(*op)).min();
            users.extend(first_grant.map(|order| (order, *user)));
        }
        users.sort_unstable();
        users.into_iter().map(|(_, user)| user).collect()
    }

    /// The invites whose id stands in grants for several users, with these users.
    pub fn invited_twice(&self) -> Vec<(InviteId, Vec<UserId>)> {
        let several = self.invited_by().into_iter().filter(|(_, users)| users.len() > 1);
        several.map(|(id, users)| (id, users.into_iter().collect())).collect()
    }

    /// A member's name, cleaned for display: from the newest grant, or for the owner from the genesis.
    pub fn name_of(&self, user: &UserId) -> Option<String> {
        let number = self.graph.user(user)?;
        let newest_grant = self.rights.grants(number).max_by_key(|grant| self.graph.order(*grant));
        let genesis = self.genesis_fact().filter(|_| self.rights.owner == Some(number));
        match self.graph.read_fact(genesis.or(newest_grant)?) {
            Fact::Genesis { by: name, .. } | Fact::Grant { name, .. } => Some(clean_for_display(&name)),
            _ => None,
        }
    }
}

/// A filter for a list that is sorted by file: of neighbours with the same file it passes the first.
fn is_first_of_file() -> impl FnMut(&(BlobHash, u64)) -> bool {
    let mut last_file: Option<BlobHash> = None;
    move |(hash, _): &(BlobHash, u64)| last_file.replace(*hash) != Some(*hash)
}

/// What must stand behind the names of entries with the same name and the same file, to tell them apart.
struct NameEnding {
    /// Digits of the header hash; 0 for a single entry.
    header_digits: usize,
    /// Whether the seq must follow, as some of the entries are of one op.
    has_seq: bool,
}

impl NameEnding {
    /// `headers` are the header hashes of the entries.
    fn new(mut headers: Vec<HeaderHash>) -> NameEnding {
        let entry_count = headers.len();
        if entry_count < 2 {
            return NameEnding { header_digits: 0, has_seq: false };
        }
        headers.sort_unstable();
        headers.dedup();
        let hex: Vec<String> = headers.iter().map(HeaderHash::hex).collect();
        let common_digits =
            |pair: &[String]| pair[0].bytes().zip(pair[1].bytes()).take_while(|(a, b)| a == b).count();
        let longest_common = hex.windows(2).map(common_digits).max().unwrap_or(0);
        NameEnding {
            header_digits: HASH_DIGITS_MIN.max(longest_common + 1),
            has_seq: headers.len() < entry_count,
        }
    }
}
