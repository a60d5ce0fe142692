//! `storage`: shows what takes the room on this machine, and sets how much is kept.
//!
//! Effects of `storage`: moves a file, ends a file.

use clap::ValueEnum;
use commands_core::arguments::offered_line::flag_with_value;
use commands_core::arguments::sizes::{LIMIT_MIN, parse_limit};
use node::keep;

use crate::delete_set_aside::SetAsideFolder;
use commands_core::common::persons_report::PersonsReport;
use commands_core::prelude::*;
use commands_core::selection::all_albums::{ALL_ALBUMS, Meant};

const COPIES_MAX: u8 = 9;
/// Most members of an album that the page lists. `--json` has all.
const MEMBERS_SHOWN: usize = 6;

/// Show what uses disk space, or set how much is kept
///
/// "limit 20GB" sets a limit for all albums together, and "limit none" removes it. Beyond the limit, only previews are
/// kept, and old originals that other computers have are freed.
///
/// "keep previews" keeps no originals of this album on this computer, except pinned ones. "keep all" is the default.
/// Originals are downloaded when you need them, and the last copy of an original is never deleted.
///
/// An original is freed only if another computer has it. For one that you added, that must be a computer of yours, or else
/// two other members must have it. With "copies 1", one member is enough. With "copies 2", every original needs two other
/// computers. "copies default" reverts both. "trust NAME" lets a vault of this album count as a computer of yours, and
/// "distrust NAME" reverts that.
#[derive(Debug, Args)]
#[command(after_help = "Example:
  calotype storage --json
  calotype storage limit 20GB
  calotype storage trust disk --all-albums
  /storage keep previews
  /storage copies 2")]
pub struct Arguments {
    /// What to set
    #[arg(value_name = "limit|keep|copies|trust", requires = "value", ignore_case = true)]
    pub setting: Option<StorageSetting>,
    /// For limit, a size or none; for keep, all or previews; for copies, a number or default; otherwise the name of a vault
    #[arg(value_name = "VALUE", allow_negative_numbers = true)]
    pub value: Vec<String>,
    /// Keep or trust in all albums, later ones too
    #[arg(long)]
    pub all_albums: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum StorageSetting {
    /// The most disk space that this home may use
    Limit,
    /// Whether this album's originals are kept
    Keep,
    /// How many other computers must have an original before it is freed
    Copies,
    /// Count a vault as a copy
    Trust,
    /// Stop counting a vault as a copy
    Distrust,
}

impl Typed for Arguments {
    const ALBUM_IN_HINTS: AlbumInHints = AlbumInHints::Never;

    fn into_task(self, context: &Context<'_>) -> Result<DoorTask> {
        let album = if self.all_albums { Some(ALL_ALBUMS.into()) } else { context.album() };
        let value = self.value.join(" ");
        let refuse = |why: &str, hint| Failure::new(Code::Usage, format!("{value:?} {why}"), hint);
        let set = match (self.setting, value.to_lowercase().as_str()) {
            (None, _) => None,
            (Some(setting @ (StorageSetting::Trust | StorageSetting::Distrust)), _) => {
                let trusted = setting == StorageSetting::Trust;
                return Ok(DoorTask::Ask(
                    vaults_commands::trust_vault::TrustVault { name: value, trusted }.in_album(album).into(),
                ));
            }
            (Some(StorageSetting::Limit), text) => Some(StorageChange::Limit(
                parse_limit(text).map_err(|why| refuse(why, "for example 20GB, 500MB or none"))?,
            )),
            (Some(StorageSetting::Keep), "all") => Some(StorageChange::Keep(Kept::All)),
            (Some(StorageSetting::Keep), "previews") => Some(StorageChange::Keep(Kept::Previews)),
            (Some(StorageSetting::Keep), _) => return Err(refuse("cannot be kept", "write all or previews")),
            (Some(StorageSetting::Copies), "default") => Some(StorageChange::Copies(None)),
            (Some(StorageSetting::Copies), text) => match text.parse() {
                Ok(copies @ 1..=COPIES_MAX) => Some(StorageChange::Copies(Some(copies))),
                _ => return Err(refuse("is no number of copies", "write a whole number from 1 to 9")),
            },
        };
        Ok(DoorTask::Ask(Storage { set }.in_album(album).into()))
    }
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Storage {
    pub set: Option<StorageChange>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum StorageChange {
    Limit(Option<u64>),
    Keep(Kept),
    /// `None` for the default.
    Copies(Option<u8>),
}

impl StorageChange {
    /// Holds a change that was not typed to the same limits.
    pub fn checked(self) -> Result<Self> {
        let (why, hint) = match self {
            Self::Limit(Some(bytes)) if (bytes as f64) < LIMIT_MIN => {
                ("the limit is too little", "the least is 20 MB")
            }
            Self::Copies(Some(copies)) if !(1..=COPIES_MAX).contains(&copies) => {
                ("this is no number of copies", "1 to 9")
            }
            _ => return Ok(self),
        };
        Err(Failure::new(Code::Usage, why, hint))
    }
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Kept {
    #[default]
    All,
    Previews,
}

/// All sizes are bytes on this machine.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct StorageUse {
    /// All together. A file that several albums have counts once.
    pub bytes: u64,
    pub limit: Option<u64>,
    /// On how many other machines an original must stay when it is freed.
    pub copies: u8,
    /// The database, unfinished downloads and the like.
    pub other_bytes: u64,
    /// What originals may still take of the disk.
    pub disk_room: u64,
    /// The largest first.
    pub albums: Vec<AlbumUse>,
    /// Originals of albums that were quit, of which no member proved a copy.
    pub set_aside: Vec<SetAsideFolder>,
    /// In the first home of a household: the other homes.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub household: Vec<PersonsReport>,
    /// The files that are set aside for other members.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub kept_for: Vec<node::purge::keepers::KeptFor>,
    /// How many stored files no album lists.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unlisted_files: Option<u64>,
    /// For the folders of files that are set aside: the album that they come from, if it is on this computer.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub set_aside_from: BTreeMap<String, String>,
}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct AlbumUse {
    pub album: String,
    pub keep: Kept,
    /// Originals, previews and trash.
    pub bytes: u64,
    /// Number of originals in the album, and of those that are here.
    pub originals: u64,
    pub originals_here: u64,
    pub original_bytes: u64,
    /// The part of that which is pinned.
    pub pinned_bytes: u64,
    pub preview_bytes: u64,
    pub trash_bytes: u64,
    /// Originals and previews by who added them, the most first.
    pub members: Vec<MemberUse>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct MemberUse {
    pub user: String,
    pub images: u64,
    pub bytes: u64,
}

impl StorageUse {
    /// Leaves out what was set aside of people who have left the household, since no phone may learn of another's photos. Blocks.
    pub fn without_other_people(mut self) -> Self {
        let is_marked = |folder: &mut SetAsideFolder| {
            std::path::Path::new(&folder.path).join(SetAsideFolder::MARK_OF_PERSON).exists()
        };
        for folder in self.set_aside.extract_if(.., is_marked) {
            self.other_bytes += folder.bytes;
        }
        self
    }
}

impl Command for Storage {
    const NAME: &str = "storage";
    const ACCESS: Access = Access::Paired;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const MAY_MAKE_HOME: bool = true;

    const FROM_PAGE: &[PageRule] = &[PageRule::anywhere("storage", |page| {
        let set = page.get::<Option<StorageChange>>("set")?.map(StorageChange::checked).transpose()?;
        Ok(Storage { set }
            .in_album(if matches!(set, Some(StorageChange::Keep(_))) { page.album()? } else { None })
            .into())
    })];

    type Scope = OfAlbum;
    type Reply = StorageUse;

    fn access(&self) -> Access {
        if self.only_looks() { Access::PairedTemporarily } else { Self::ACCESS }
    }

    fn only_looks(&self) -> bool {
        self.set.is_none()
    }

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let reply = self.run_for_this_home(call.album.clone(), call.node).await?;
        let household = crate::household_room::measure(call.node).await?;
        let kept_for = node::purge::keepers::kept_for_others(call.node).await?;
        let unlisted_files =
            Some(node::storage::unlisted::count(call.node).await?).filter(|count| *count > 0);
        let set_aside_from =
            SetAsideFolder::albums_of(call.node, &SetAsideFolder::all(call.node).await).await?;

        Ok(StorageUse { household, kept_for, unlisted_files, set_aside_from, ..reply })
    }
}

impl Storage {
    /// Without the other homes of the household, which a page neither waits for nor shows to a phone.
    pub async fn run_for_this_home(
        self,
        album_label: Option<AlbumLabel>,
        node: &Handle,
    ) -> Result<StorageUse> {
        match self.set {
            None => {}
            Some(StorageChange::Limit(bytes)) => {
                keep::change_limits(node, move |it| it.bytes = bytes).await?
            }
            Some(StorageChange::Copies(copies)) => {
                let change = move |limits: &mut keep::Limits| {
                    limits.copies = copies.unwrap_or(1);
                    limits.trusts_one_person = copies == Some(1);
                };
                keep::change_limits(node, change).await?
            }
            Some(StorageChange::Keep(kept)) => {
                let mut ids = BTreeSet::<AlbumId>::new();
                if album_label.as_deref() == Some(ALL_ALBUMS) {
                    keep::later_albums::choose(node, kept == Kept::Previews).await?;

                    // After a recovery, albums are here before their history is. They are neither later albums nor in any scope.
                    let find_awaited = |node: &Snapshot| {
                        let awaited = node.engine.albums().filter(|album| !album.has_genesis());
                        awaited.map(Album::id).collect::<Vec<_>>()
                    };
                    ids.extend(node.read_snapshot(find_awaited).await?);
                }

                let meant = Meant::by(node, album_label).await?;
                ids.extend(meant.scope.albums().iter().copied());
                let change = move |policy: &mut engine::Policy| {
                    policy.freed.retain(|(album, _)| !ids.contains(album));
                    match kept {
                        Kept::All => policy.previews_only.retain(|album| !ids.contains(album)),
                        Kept::Previews => policy.previews_only.extend(ids),
                    }
                };
                keep::change_policy(node, change).await?;
            }
        }
        let blobs = node.blobs.clone();
        let (other_bytes, disk_room) =
            blocking(move || (blobs.other_bytes(), blobs.room_for_originals())).await;
        let set_aside = SetAsideFolder::all(node).await;
        let read = move |node: &Snapshot| {
            let all: Vec<&Album> = node.engine.albums().collect();
            let mut bytes = other_bytes;
            let mut albums: Vec<AlbumUse> =
                (0..all.len()).map(|index| use_of(node, all[index], &all[..index], &mut bytes)).collect();
            albums.sort_by(|a, b| (b.bytes, &a.album).cmp(&(a.bytes, &b.album)));
            let keep::Limits { bytes: limit, copies, .. } = keep::limits(node);
            let other_bytes = other_bytes.saturating_sub(set_aside.iter().map(|folder| folder.bytes).sum());
            StorageUse {
                bytes,
                limit,
                copies,
                other_bytes,
                disk_room,
                albums,
                set_aside,
                ..StorageUse::default()
            }
        };
        node.read_snapshot(read).await
    }
}

/// Adds up an album's files by the sizes that it states, as asking the disk for each would take seconds. Those that no `earlier`
/// album has are added to `total` too.
fn use_of(node: &Snapshot, album: &Album, earlier: &[&Album], total: &mut u64) -> AlbumUse {
    let policy = node.engine.policy();
    let keep = if policy.previews_only.contains(&album.id()) { Kept::Previews } else { Kept::All };
    let mut it = AlbumUse { album: album.name().to_owned(), keep, ..AlbumUse::default() };
    let add = |sum: &mut u64, bytes: u64| *sum = sum.saturating_add(bytes);
    let mut bytes_here = |blob: &BlobHash, size: u64| {
        let bytes = if node.engine.is_here(blob) { size } else { 0 };
        add(total, if earlier.iter().any(|album| album.names_blob(blob)) { 0 } else { bytes });
        bytes
    };
    let (mut by_user, mut last_file) = (BTreeMap::<UserId, (u64, u64)>::new(), None);
    for (_, image, user) in album.entries_from(&BlobHash([0; 32])) {
        let (images, bytes) = by_user.entry(user).or_default();
        *images += 1;
        if last_file.replace(image.hash) == Some(image.hash) {
            continue;
        }
        let original = bytes_here(&image.hash, image.size);
        let preview = image.preview.map_or(0, |preview| bytes_here(&preview.hash, preview.size));
        it.originals += 1;
        it.originals_here += u64::from(original > 0);
        add(&mut it.original_bytes, original);
        add(&mut it.pinned_bytes, if policy.pinned.contains(&image.hash) { original } else { 0 });
        add(&mut it.preview_bytes, preview);
        add(bytes, original.saturating_add(preview));
    }
    let trash = node::photos::trash::entries(node, album).into_iter().flat_map(|view| {
        view.image
            .preview
            .map(|it| (it.hash, it.size))
            .into_iter()
            .chain([(view.image.hash, view.image.size)])
    });
    for (blob, size) in trash.filter(|(blob, _)| !album.names_blob(blob)).collect::<BTreeMap<_, _>>() {
        add(&mut it.trash_bytes, bytes_here(&blob, size));
    }
    it.bytes = it.original_bytes.saturating_add(it.preview_bytes).saturating_add(it.trash_bytes);
    let member = |(user, (images, bytes))| MemberUse { user: node.name_of(&user), images, bytes };
    it.members = by_user.into_iter().map(member).collect();
    it.members.sort_by(|a, b| (b.bytes, &a.user).cmp(&(a.bytes, &b.user)));
    it
}

/// What `status`, `storage` and `fsck` say about stored files that no album lists.
pub fn unlisted_text(count: u64) -> String {
    let files = human::count(count, "stored file is", "stored files are");
    format!(
        "{files} in no album; end calotype and run `calotype fsck`, which repairs the albums or sets the files aside"
    )
}

impl Show for StorageUse {
    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(GivenKeys::of_reply("bytes limit copies other_bytes disk_room albums set_aside"))
    }

    fn names_commands(&self) -> bool {
        true
    }

    fn page(&self, paint: Paint, _columns: Option<usize>) -> Page {
        let row = |name: String, bytes: u64, remark: String| {
            vec![
                left(name),
                right(human::bytes(bytes)),
                terminal::table::sentence(remark).paint(|t| paint.dim(t)),
            ]
        };
        let mut rows = Vec::new();
        for album in &self.albums {
            let here = format!(
                "{} of {}",
                human::group_digits(album.originals_here),
                human::count(album.originals, "original", "originals")
            );
            let kept = if album.keep == Kept::All { "keeps all" } else { "keeps previews" };
            let pinned =
                (album.pinned_bytes > 0).then(|| format!(", {} pinned", human::bytes(album.pinned_bytes)));
            let remark = format!("{kept}; {here} here{}", pinned.unwrap_or_default());
            rows.push(row(shorten(&album.album, IMAGE_NAME_COLUMNS), album.bytes, remark));
            let (shown, others) = album.members.split_at(album.members.len().min(MEMBERS_SHOWN));
            for member in shown {
                let name = format!("  {}", shorten(&member.user, USER_NAME_COLUMNS));
                rows.push(row(name, member.bytes, human::files(member.images)));
            }
            if !others.is_empty() {
                let bytes = others.iter().fold(0, |sum: u64, member| sum.saturating_add(member.bytes));
                rows.push(row(format!("  {} more", others.len()), bytes, String::new()));
            }
            if album.trash_bytes > 0 {
                rows.push(row(
                    "  trash".to_owned(),
                    album.trash_bytes,
                    format!("\0/emptyTrash {} deletes it", clean(&flag_with_value("album", &album.album))),
                ));
            }
        }
        if !self.set_aside.is_empty() {
            let bytes = self.set_aside.iter().fold(0, |sum: u64, folder| sum.saturating_add(folder.bytes));
            rows.push(row("set aside".to_owned(), bytes, "in no album; these may be last copies".to_owned()));
        }
        rows.push(row("database and other".to_owned(), self.other_bytes, String::new()));
        let limit =
            self.limit.map_or("no limit".to_owned(), |limit| format!("limit {}", human::bytes(limit)));
        let remark = format!("{limit}; the disk has space for {} more", human::bytes(self.disk_room));
        let label = if self.household.is_empty() { "all" } else { "this home" };
        rows.push(row(label.to_owned(), self.bytes, remark));

        let mut together = self.bytes;
        for person in &self.household {
            let bytes = person.bytes.unwrap_or(0);
            let remark =
                shorten(person.error.as_deref().unwrap_or("besides the files above"), REASON_COLUMNS);
            rows.push(row(format!("home of {}", shorten(&person.name, USER_NAME_COLUMNS)), bytes, remark));
            together = together.saturating_add(bytes);
        }
        if !self.household.is_empty() {
            let remark = "a limit is for one home; a file takes disk space while any home keeps it";
            rows.push(row("all".to_owned(), together, remark.to_owned()));
        }

        let advice =
            |folder: &SetAsideFolder| folder.advice(&self.kept_for, self.set_aside_from.get(&folder.name));
        let mut notes: String = self.set_aside.iter().map(advice).collect();
        if let Some(count) = self.unlisted_files {
            notes += &format!("{}\n", unlisted_text(count));
        }
        if self.copies > 1 {
            notes += &format!("an original is freed only if {} other computers have it\n", self.copies);
        }
        if self.limit.is_some_and(|limit| self.bytes > limit) {
            notes += "above the limit: originals go when other computers have proved their copies; pinned ones and the trash stay\n";
        }
        Page { out: lay_out_rows("", &rows), notes, next: None }
    }
}

#[cfg(test)]
mod tests {
    use commands_core::arguments::sizes::parse_limit;

    #[test]
    fn a_limit_is_read_as_people_write_it_or_refused() {
        let sizes = [
            ("20gb", 20e9),
            ("20 g", 20e9),
            ("1,5tb", 1.5e12),
            ("0.125 gb", 125e6),
            ("1gib", 1_073_741_824.0),
            ("20mb", 20e6),
        ];
        for (text, bytes) in sizes {
            assert_eq!(parse_limit(text), Ok(Some(bytes as u64)), "{text}");
        }
        assert_eq!(parse_limit("none"), Ok(None));
        for text in ["", "20", "gb", "1.500gb", "19.9mb", "-5gb", "20gbit", "20%", "0"] {
            assert!(parse_limit(text).is_err(), "{text}");
        }
    }
}
