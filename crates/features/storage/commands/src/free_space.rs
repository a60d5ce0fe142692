//! `free-space`: deletes originals here that other machines have.
//!
//! Effects of `free-space`: ends a file.

use node::custody::{Custody, Place};
use node::keep;

use commands_core::common::only_here::count_copied_only_here;
use commands_core::prelude::*;
use commands_core::selection::all_albums::{ALL_ALBUMS, Meant, Shelf};
use commands_core::selection::image_choice::ImageChoice;
use commands_core::selection::select::SelectFlags;

/// Free disk space: delete originals that are stored elsewhere
///
/// The images stay in the album with their previews, and an original is downloaded again when you need it. An original is
/// deleted only after another computer has read its own copy and proved that it has it, so that computer must be online. To
/// require two such computers, use /storage copies 2.
///
/// The files of the edits that these photos have had before are deleted without a proof. If you go back to such an edit,
/// it is calculated again.
///
/// An original that you added needs a computer or a trusted vault of yours, or two other members. If only one other member
/// has it, the command asks first; --yes answers.
///
/// Without names or flags, the command frees all originals of the album that are not pinned. /pin downloads selected
/// originals again, and /storage keep all downloads all of them.
#[derive(Debug, Clone, Default, PartialEq, Args, Serialize, Deserialize)]
#[command(after_help = "Example:
  calotype free-space --sort size --limit 10
  calotype free-space --all-albums
  /freeSpace video.mp4")]
pub struct FreeSpace {
    /// Names of images, or patterns (default: all images)
    #[arg(value_name = "NAME", num_args = 1..)]
    pub names: Vec<String>,
    /// Free originals in all albums; --limit counts in each
    #[arg(long)]
    // The node reads it from `album`.
    #[serde(skip)]
    pub all_albums: bool,
    #[command(flatten)]
    pub select: SelectFlags,
    #[arg(skip)]
    pub own_originals: OwnOriginals,
}

/// What becomes of the user's own originals of which only one other person has a copy.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub enum OwnOriginals {
    #[default]
    Ask,
    /// They go, if they are the ones that the question has listed.
    Free(Consent),
    /// They stay, and the others go.
    Keep,
}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct FreedSpace {
    pub album: String,
    /// Names of the images whose originals were deleted here.
    pub freed: Vec<String>,
    pub bytes: u64,
    /// Those that stay because too few machines have proved a copy.
    pub kept: Vec<String>,
    pub pinned: Vec<String>,
    /// How many stay because they serve as previews, or lie in the trash of another album too.
    pub needed: u64,
    /// How many of the freed ones are now only in other homes on this computer.
    pub only_on_this_computer: u64,
    /// How many files of replaced edits were deleted. `bytes` includes them.
    pub earlier_edits: u64,
}

impl Typed for FreeSpace {
    arguments_are!([Many(Image)].deleting());

    fn into_task(self, context: &Context<'_>) -> Result<DoorTask> {
        let album = if self.all_albums { Some(ALL_ALBUMS.into()) } else { context.album() };
        Ok(DoorTask::Ask(self.in_album(album).into()))
    }
}

impl FreeSpace {
    /// The question about the user's own originals with these names.
    fn question(self, album: Option<AlbumLabel>, names: &[String], consent: Consent) -> Question {
        let text = format!(
            "Only one other member has a copy of {} that you added: {}\n\
             If that member removes you or loses the files, you cannot get them back.\n",
            human::count(names.len() as u64, "original", "originals"),
            human::list_names(names, 10)
        );
        let confirmed = FreeSpace { own_originals: OwnOriginals::Free(consent), ..self }.in_album(album);
        let otherwise = Otherwise::Stop("nothing was freed".to_owned());
        Question::new(text, "Leave your own originals to one other member?", confirmed, otherwise)
    }

    /// The names and files of the images that are meant.
    fn chosen_images(&self, shelf: &Shelf<'_>) -> Result<Vec<(String, BlobHash)>> {
        let find_named = |names: &[String]| {
            let choice = || ImageChoice { names: names.to_vec(), select: self.select.clone() };
            shelf.find_in_each(&|album: &Album| match names {
                [] => Ok(self.select.find(shelf.node, album)?.views),
                _ => choice().find(shelf.node, album),
            })
        };

        let mut found = Vec::new();
        if shelf.single().is_some() || self.names.is_empty() {
            found.extend(find_named(&self.names)?);
        } else {
            // Each name may be in another album.
            for name in self.names.chunks(1) {
                found.extend(find_named(name)?);
            }
        }

        if shelf.single().is_none() {
            let mut seen = BTreeSet::new();
            found.retain(|(_, view)| seen.insert(view.image.hash));
        }
        Ok(found.into_iter().map(|(_, view)| (view.name, view.image.hash)).collect())
    }
}

/// A file needs a proof in each album that shows it. Returns the names of the albums in which nobody else has one of these files,
/// although somebody has it in another album, and the number of such files.
fn albums_without_copy(node: &Snapshot, files: &BTreeSet<BlobHash>) -> (Vec<String>, usize) {
    let albums: Vec<_> = node.engine.albums().map(|album| (album, Custody::of(node, album))).collect();
    let mut names = BTreeSet::new();
    let mut file_count = 0;

    for file in files {
        let showing = albums.iter().filter(|(album, _)| album.names_blob(file));
        let (with_copy, without_copy): (Vec<_>, Vec<_>) =
            showing.partition(|(_, custody)| custody.places(file).any(|place| place != Place::ThisHome));

        if !with_copy.is_empty() && !without_copy.is_empty() {
            names.extend(without_copy.iter().map(|(album, _)| album.name().to_owned()));
            file_count += 1;
        }
    }
    (names.into_iter().collect(), file_count)
}

impl Command for FreeSpace {
    const NAME: &str = "free-space";
    const ACCESS: Access = Access::Paired;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    deletes_by_names_in!(names);
    selects_by!(select);

    const FROM_PAGE: &[PageRule] = &[PageRule::at_home("free-space", |page| {
        Ok(FreeSpace {
            all_albums: false,
            names: Vec::new(),
            select: page.if_chosen(PageInput::select)?.unwrap_or_default(),
            own_originals: OwnOriginals::Keep,
        }
        .in_album(page.album()?)
        .into())
    })];

    type Scope = OfAlbum;
    type Reply = FreedSpace;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let meant = Meant::by(call.node, call.album.clone()).await?;
        let request = self.clone();
        let find = move |shelf: &Shelf<'_>| {
            let name = shelf.single().map_or("all albums", Album::name).to_owned();
            Ok((name, request.chosen_images(shelf)?))
        };
        let (album, images) = meant.read(call.node, find).await?;

        let files: BTreeSet<BlobHash> = images.iter().map(|(_, blob)| *blob).collect();
        let mut rule = call.node.with(|node| keep::limits(node).proof_rule()).await?;
        if self.own_originals != OwnOriginals::Keep && !rule.trusts_one_person {
            let at_stake = keep::left_to_one_person(call.node, files.clone(), rule).await?;
            let needed = Consent::to(&at_stake);
            rule.trusts_one_person =
                matches!(&self.own_originals, OwnOriginals::Free(given) if given.covers(&needed));

            if !at_stake.is_empty() && !rule.trusts_one_person {
                let named = images.into_iter().filter(|(_, blob)| at_stake.contains(blob));
                let names: Vec<String> = named.map(|(name, _)| name).collect();
                return Err(self.question(call.album, &names, needed).into());
            }
        }

        let (earlier_edits, bytes_of_edits) = keep::free_replaced_edits(call.node, files.clone()).await?;
        let (freed, reasons) = keep::free_with_reasons(call.node, files, rule, call.progress).await?;
        let refused = freed.refused.clone();
        let is_stopped = call.progress.is_closed();
        let report = move |node: &Snapshot| {
            let mut report = FreedSpace {
                album,
                bytes: freed.bytes + bytes_of_edits,
                earlier_edits,
                ..FreedSpace::default()
            };
            for (name, blob) in images {
                if freed.blobs.contains(&blob) {
                    report.freed.push(name);
                } else if freed.refused.contains(&blob) {
                    report.kept.push(name);
                } else if node.engine.policy().pinned.contains(&blob) {
                    report.pinned.push(name);
                } else {
                    report.needed += u64::from(node.engine.is_here(&blob) && !is_stopped);
                }
            }

            let mut uncounted = freed.blobs.clone();
            for album in meant.scope.albums().iter().filter_map(|id| node.engine.album(id)) {
                let (own, rest): (BTreeSet<BlobHash>, _) =
                    uncounted.into_iter().partition(|blob| album.names_blob(blob));
                report.only_on_this_computer += count_copied_only_here(node, album, own.into_iter());
                uncounted = rest;
            }
            (report, keep::limits(node).copies)
        };
        let (report, copies) = call.node.read_snapshot(report).await?;
        if report.kept.is_empty() {
            return Ok(report);
        }
        let who = if copies == 1 {
            "no other computer has".to_owned()
        } else {
            format!("fewer than {copies} computers have")
        };

        let refused_count = refused.len();
        let (albums, explained_count) =
            call.node.read_snapshot(move |node: &Snapshot| albums_without_copy(node, &refused)).await?;
        let albums = human::list_names(&albums, 3);
        let kept = human::list_names(&report.kept, 10);

        let mut hints = Vec::from_iter(reasons);
        if explained_count > 0 {
            hints.push(format!("each album that shows a photo needs a copy of its own, so give {albums} another computer or a trusted vault"));
        }
        let message = if explained_count == refused_count {
            format!("{who} proved a copy for {albums}, so not freed: {kept}")
        } else {
            let hint = "\0/holders shows who has them; that computer must be online, and neither a home of this household nor an older program can prove a copy";
            hints.push(hint.to_owned());
            format!("{who} proved a copy, so not freed: {kept}")
        };

        let hint = hints.join("; ");
        Err(Failure::new(Code::Partial, message, hint).with_reply(report))
    }
}

impl Show for FreedSpace {
    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(GivenKeys::of_reply("album freed bytes kept pinned needed only_on_this_computer"))
    }

    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        let (album, originals) =
            (clean(&self.album), human::count(self.freed.len() as u64, "original", "originals"));
        let edits = human::count(self.earlier_edits, "earlier edit", "earlier edits");
        let bytes = human::bytes(self.bytes);
        let out = match (self.freed.len(), self.earlier_edits) {
            (0, 0) => format!("freed nothing in {album}\n"),
            (_, 0) => format!("freed {bytes} in {album}: {originals}\n"),
            (0, _) => format!("freed {bytes} in {album}: {edits}\n"),
            _ => format!("freed {bytes} in {album}: {originals}, {edits}\n"),
        };
        let mut notes = String::new();
        if self.bytes == 0 && !self.freed.is_empty() {
            notes += "another home on this computer has the same files; their disk space is free when it has freed them too\n";
        }
        if !self.pinned.is_empty() {
            notes += &format!("pinned, so not freed: {}\n", human::list_names(&self.pinned, 10));
        }
        if self.needed > 0 {
            let images = human::files(self.needed);
            notes += &format!("needed as a preview or for another album's trash, so not freed: {images}\n");
        }
        notes.extend(self.warning());
        Page { out, notes, next: None }
    }

    fn warning(&self) -> Option<String> {
        let originals = human::count(self.only_on_this_computer, "original", "originals");
        let text = format!(
            "warning: only another home on this computer has {originals}; no other computer has a copy\n"
        );
        (self.only_on_this_computer > 0).then_some(text)
    }
}
