//! The images that only one member or one device has, for `remove-user` and `revoke-device`. Nothing is fetched from a machine that
//! is cut off, so they are named, and can be fetched before.
//!
//! Effects of `LastCopies`: none.

use crdt::ImageView;
use node::custody::{Custody, HomePlace, Place, not_taken_over};

use commands_core::common::named::find_device;
use commands_core::common::removals::find_removals;
use commands_core::common::transfers;
use commands_core::prelude::*;
use commands_core::selection::all_albums::ALL_ALBUMS;
use commands_core::selection::image_choice::view_of_removed;
use vaults_commands::reading_first::{read_vaults, unread_vaults_warning};

const NAMES_SHOWN: usize = 20;
/// Files that are waited for at once. The node's loop looks at each of them many times a second.
const FETCHED_AT_ONCE: usize = 64;

/// Who is about to be cut off, as the user has named them.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum CutOff {
    Member { album: Option<AlbumLabel>, user: String },
    Device(String),
}

/// How far a person is with the questions about last copies, which come before somebody is cut off.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum LastCopiesConsent {
    /// They have not been asked yet.
    #[default]
    Ask,
    /// They want what is within reach fetched first.
    Fetch,
    /// They have seen the list, and want nothing fetched.
    DoNotFetch,
    /// They want what is within reach fetched first, and do without the rest. This is what `--yes` means.
    FetchAndGoOn,
    /// They do without the last copies.
    GoOn,
}

/// Lists the last copies. The gallery sends it, and asks in its own words.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct LastCopies {
    pub of: CutOff,
    /// Whether to pin and download first what is within reach. The reply has what is left.
    pub fetch: bool,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct LastCopyList {
    pub holder: String,
    /// The names of the images that no other machine is known to have.
    pub last_copies: Vec<String>,
    /// Those of them that are in the trash. No machine sends these.
    pub in_trash: Vec<String>,
    /// How many of them can be fetched now, and their size.
    pub within_reach: u64,
    pub bytes: u64,
    /// The names of the vaults that could not be read. They may have more of this holder's.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unread_vaults: Vec<String>,
}

pub struct LastCopy {
    pub name: String,
    file: BlobHash,
    size: u64,
    is_in_trash: bool,
}

impl LastCopy {
    /// What only this member's machines have.
    pub fn of_member(node: &Snapshot, album: &Album, user: UserId) -> Vec<Self> {
        // The file of a copied photo comes from the member who copied it.
        let giver = |view: &crdt::ImageView| {
            if album.carried_by(&view.id).is_some() { view.user } else { view.added_by }
        };
        Self::in_album(node, album, |holder| holder.user == user, |view| giver(view) == user)
    }

    /// What only this device has, in all albums that it is still in, and in their archives.
    pub fn of_device(node: &Snapshot, device: PublicKey) -> Vec<Self> {
        let is_in = |album: &&Album| node.user().is_some_and(|user| !album.device_revoked(&user, &device));
        let in_album = |album: &Album| {
            let commands = album.history().filter(|command| command.device == device);
            let actors: BTreeSet<_> =
                commands.filter_map(|it| Some(album.op(&it.id)?.header.actor)).collect();
            Self::in_album(
                node,
                album,
                |holder| holder.device == device,
                |view| actors.contains(&view.id.actor),
            )
        };
        let mut last: Vec<Self> = node.engine.albums().filter(is_in).flat_map(in_album).collect();

        // A device that was lost before a succession is known as a holder only in the archive.
        for album in node.engine.albums() {
            let archives = node.archives_of(album.id());
            for archive in archives.iter().filter_map(|id| node.engine.album(id)).filter(is_in) {
                let mut found = in_album(archive);
                let left_behind =
                    not_taken_over(node, archive.id(), found.iter().map(|copy| copy.file).collect());
                let listed: BTreeSet<BlobHash> = last.iter().map(|copy| copy.file).collect();

                let custody = Custody::of(node, album);
                let trash: BTreeSet<BlobHash> = album.gone().iter().map(|gone| gone.image.hash).collect();
                let is_missed = |file: &BlobHash| {
                    let rest = custody.verdict_of(file, |place| stays(place, |home| home.device == device));
                    let is_carried = album.names_blob(file) || trash.contains(file);
                    left_behind.contains(file) || (is_carried && !rest.exists())
                };
                found.retain(|copy| !listed.contains(&copy.file) && is_missed(&copy.file));
                last.extend(found);
            }
        }
        last
    }

    fn in_album(
        node: &Snapshot,
        album: &Album,
        is_cut_off: impl Fn(&HomePlace) -> bool,
        was_added_there: impl Fn(&ImageView) -> bool,
    ) -> Vec<Self> {
        let custody = Custody::of(node, album);
        let is_last = |view: &ImageView| {
            let file = &view.image.hash;

            // An entry can come by way of a third member, without any word from the machine that has its file. But one that was
            // added by name, hash and size alone may never have had a file.
            let is_from_there = view.image.shape.is_some() && was_added_there(view);
            !custody.verdict_of(file, |place| stays(place, &is_cut_off)).exists()
                && (custody.holders(file).any(|home| is_cut_off(&home)) || is_from_there)
        };
        let trash = album.gone().into_iter().map(|gone| (view_of_removed(&gone), true));
        let views = album.images().map(|view| (view, false)).chain(trash).filter(|(view, _)| is_last(view));
        views
            .map(|(ImageView { name, image, .. }, is_in_trash)| Self {
                name,
                file: image.hash,
                size: image.size,
                is_in_trash,
            })
            .collect()
    }
}

/// Whether a place can still give its files afterwards.
fn stays(place: &Place, is_cut_off: impl Fn(&HomePlace) -> bool) -> bool {
    match place {
        Place::ThisHome => true,
        Place::Home(home) => !is_cut_off(home),
        Place::Vault(vault) => vault.is_within_reach,
    }
}

impl CutOff {
    /// Also returns the files that can be fetched now.
    fn list(&self, node: &Snapshot) -> Result<(LastCopyList, Vec<BlobHash>)> {
        let (holder, last) = match self {
            CutOff::Device(name) => (name, LastCopy::of_device(node, find_device(node, name)?)),
            CutOff::Member { album, user } => {
                let (member, albums) = find_removals(node, album.as_deref(), user)?;
                let albums = albums.iter().filter_map(|id| node.engine.album(id));
                (user, albums.flat_map(|album| LastCopy::of_member(node, album, member)).collect())
            }
        };
        let near: Vec<&LastCopy> =
            last.iter().filter(|it| !it.is_in_trash && transfers::is_within_reach(node, &it.file)).collect();
        let sizes: BTreeMap<BlobHash, u64> = near.iter().map(|it| (it.file, it.size)).collect();
        let list = LastCopyList {
            holder: holder.clone(),
            last_copies: last.iter().map(|it| it.name.clone()).collect(),
            in_trash: last.iter().filter(|it| it.is_in_trash).map(|it| it.name.clone()).collect(),
            within_reach: near.len() as u64,
            bytes: sizes.values().fold(0, |sum, size| size.saturating_add(sum)),
            unread_vaults: Vec::new(),
        };
        Ok((list, sizes.into_keys().collect()))
    }
}

impl Command for LastCopies {
    const NAME: &str = "last-copies";
    const ACCESS: Access = Access::Local;
    const REVEALS: Reveals<Self> = Reveals::Nothing;

    const FROM_PAGE: &[PageRule] = &[PageRule::at_home("last-copies", |page| {
        let of = match page.get("device")? {
            Some(device) => CutOff::Device(device),
            None => CutOff::Member { album: page.album()?, user: page.get("user")? },
        };
        Ok(LastCopies { of, fetch: page.get("fetch")? }.into())
    })];

    type Scope = OfHome;
    type Reply = LastCopyList;

    fn access(&self) -> Access {
        if matches!(self.of, CutOff::Member { .. }) { Access::Paired } else { Self::ACCESS }
    }

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let Self { of, fetch } = self;
        let album = match of.clone() {
            CutOff::Member { album, .. } if album.as_deref() != Some(ALL_ALBUMS) => {
                Some(call.node.with(move |node| node.album(album.as_deref()).map(Album::id)).await??)
            }
            _ => None,
        };
        let unread_vaults = Box::pin(read_vaults(call.node, album)).await?;

        let list = move |node: &Snapshot| of.list(node);
        if fetch {
            let (_, files) = call.node.read_snapshot(list.clone()).await??;
            pin_and_download(call.node, files, call.progress).await?;
        }
        Ok(LastCopyList { unread_vaults, ..call.node.read_snapshot(list).await??.0 })
    }
}

/// Returns `Ok` if nothing is left that only `who` has and all vaults were read, or the person has agreed to do without it.
/// Errors: the next question. `request_with` makes the request that cuts `who` off, with the answer.
pub async fn secure_last_copies(
    who: CutOff,
    consent: LastCopiesConsent,
    request_with: impl Fn(LastCopiesConsent) -> Request,
    node: &Handle,
    progress_sender: &ProgressSender,
) -> Result<()> {
    if consent == LastCopiesConsent::GoOn {
        return Ok(());
    }

    let is_first = matches!(consent, LastCopiesConsent::Ask | LastCopiesConsent::FetchAndGoOn);
    let fetch = matches!(consent, LastCopiesConsent::Fetch | LastCopiesConsent::FetchAndGoOn);
    let listing = LastCopies { of: who, fetch };
    let list = match Box::pin(listing.run(Call::of_home(node, progress_sender))).await {
        // A device may be known only to the central. The command itself reports a wrong name.
        Err(failure) if is_first && matches!(failure.code, Code::Usage | Code::NotFound) => return Ok(()),
        list => list?,
    };

    let has_nothing_left = list.last_copies.is_empty() && list.unread_vaults.is_empty();
    if has_nothing_left || consent == LastCopiesConsent::FetchAndGoOn {
        return Ok(());
    }

    if is_first && list.within_reach > 0 {
        let count = human::files(list.within_reach);
        let prompt = format!("Fetch and pin {count} ({}) first?", human::bytes(list.bytes));
        let otherwise = Otherwise::Send(request_with(LastCopiesConsent::DoNotFetch));
        let question = Question::about(list, &prompt, request_with(LastCopiesConsent::Fetch), otherwise);
        let hint = "--yes fetches what is within reach, and then goes on".to_owned();
        return Err(Failure { hint, ..question.into() });
    }

    let otherwise = Otherwise::Stop("nobody was removed or revoked".to_owned());
    let mut question =
        Question::about(list, "Go on without them?", request_with(LastCopiesConsent::GoOn), otherwise);
    if consent == LastCopiesConsent::DoNotFetch {
        // The list is still on the screen.
        question.text.clear();
    }
    Err(question.into())
}

/// Without a pin they could be freed again, on a proof of the very machine that is about to go.
async fn pin_and_download(
    node: &Handle,
    files: Vec<BlobHash>,
    progress_sender: &ProgressSender,
) -> Result<()> {
    if files.is_empty() {
        return Ok(());
    }

    let pinned = files.clone();
    node::keep::change_policy(node, move |policy: &mut engine::Policy| policy.pinned.extend(pinned)).await?;
    for (index, part) in files.chunks(FETCHED_AT_ONCE).enumerate() {
        let (part, before) = (part.to_vec(), index * FETCHED_AT_ONCE);
        let name = format!("images {} to {} of {}", before + 1, before + part.len(), files.len());
        transfers::download(node, part.clone(), &name, progress_sender).await?;
        let has_any_come = node.with(move |node| part.iter().any(|file| node.engine.is_here(file))).await?;
        if !has_any_come || progress_sender.is_closed() {
            break;
        }
    }
    Ok(())
}

fn only_at(holder: &str, names: &[String]) -> String {
    let (holder, count) = (shorten(holder, DEVICE_NAME_COLUMNS), human::files(names.len() as u64));
    format!("no copy of {count} is known except at {holder}: {}\n", human::list_names(names, NAMES_SHOWN))
}

/// For the reply of the command that has cut `holder` off. `way_back` says how the files can still be got.
pub fn last_copies_warning(holder: &str, names: &[String], way_back: &str) -> Option<String> {
    (!names.is_empty()).then(|| format!("warning: {}{way_back}\n", only_at(holder, names)))
}

impl Show for LastCopyList {
    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(GivenKeys::of_reply("holder last_copies in_trash within_reach bytes unread_vaults"))
    }

    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        let mut out = unread_vaults_warning(&self.unread_vaults, &self.holder).unwrap_or_default();
        if out.is_empty() || !self.last_copies.is_empty() {
            out += &only_at(&self.holder, &self.last_copies);
        }
        if !self.in_trash.is_empty() {
            let names = human::list_names(&self.in_trash, NAMES_SHOWN);
            out.push_str(&format!("what is in the trash can be fetched only after \0/restore: {names}\n"));
        }
        let away = self.last_copies.len().saturating_sub(self.in_trash.len()) as u64;
        let away = away.saturating_sub(self.within_reach);
        if away > 0 {
            let count = human::files(away);
            out.push_str(&format!("{count} can be fetched only while that computer is online\n"));
        }
        out.into()
    }
}
