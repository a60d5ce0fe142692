//! `export --web`: writes an album as a page of plain files, which opens from a stick or any web space.
//!
//! No file of the album is copied. Each picture is decoded and encoded anew, and each film is written anew by ffmpeg, so nothing
//! of their metadata gets out, and with that no place. `outsiders` says what goes out, `entry.rs` names its files, `making.rs` makes them,
//! `folder.rs` keeps them, and `page.rs` writes the page that shows them.
//!
//! Effects of `ExportWeb`: part of `export`.

pub mod entry;
mod folder;
pub mod making;
mod page;

use commands_core::selection::select::Sort;
use node::timeline::AlbumOrder;
use std::sync::Arc;

use tokio::task::JoinSet;

use self::entry::Entry;
use self::folder::WebFolder;
use self::making::{Maker, Outcome};
use self::page::Heading;
use crate::images::export::ExportReport;
use crate::images::export_shown::PICTURES_AT_ONCE;
use commands_core::common::holders::holders_hint;
use commands_core::outsiders::left_out::LeftOut;
use commands_core::outsiders::{Grant, Outside};
use commands_core::prelude::*;
use commands_core::progress::report_progress;
use commands_core::selection::select::SelectFlags;

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct ExportWeb {
    pub dir: PathBuf,
    pub select: SelectFlags,
}

/// What a report tells only of a page.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct WebPage {
    /// The file to open.
    pub page: String,
    /// How many photos and films it shows.
    pub images: u64,
    /// How many it was to show.
    pub chosen: u64,
    /// How many files of an earlier export were deleted.
    pub deleted: u64,
    /// Images that cannot be shown, or not played.
    pub left_out: Vec<LeftOut>,
    /// Images that outsiders do not get. That is no failure of the export.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub withheld: Vec<LeftOut>,
}

impl Command for ExportWeb {
    const NAME: &str = "export-web";
    const ACCESS: Access = Access::Terminal;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const ONLY_COPIES_OUT: bool = true;
    const IS_AWAITED_AFTER_STOP: bool = true;
    selects_by!(select);

    type Scope = OfAlbum;
    type Reply = ExportReport;

    fn typed_file(&self) -> Option<TypedFile> {
        Some(TypedFile::Path(self.dir.clone()))
    }

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        Box::pin(export(self, call.album, call.node, call.progress)).await
    }
}

async fn export(
    request: ExportWeb,
    album: Option<AlbumLabel>,
    node: &Handle,
    progress_sender: &ProgressSender,
) -> Result<ExportReport> {
    let ExportWeb { dir, select } = request;
    let read_album = move |node: &Snapshot| {
        let album = node.album(album.as_deref())?;
        let mut views = select.find(node, album)?.views;
        let outside = Outside::of(node, album, Grant::default());
        let withheld = outside.sift(&mut views);

        let mut entries = Vec::new();
        for mut photo in views.into_iter().filter_map(|view| outside.photo(view).ok()) {
            // Where each file counts by itself, the film of a Live Photo is an image of its own.
            if !select.stacks && !photo.is_film() {
                photo.film = None;
            }
            entries.push(Arc::new(Entry::new(photo)));
        }
        let order = if select.sort == Some(Sort::Album) {
            Some(AlbumOrder::of(node, album))
        } else {
            AlbumOrder::if_arranged(node, album)
        };
        match &order {
            Some(order) => entries.sort_by_cached_key(|entry| order.place_of(entry.file())),
            None => entries.sort_by(|a, b| b.order().cmp(&a.order())),
        }
        Ok::<_, Failure>((Heading::of(node, album), entries, order, withheld))
    };
    let (heading, entries, order, withheld) = node.read_snapshot(read_album).await??;

    let (album, dir_name) = (heading.name.clone(), dir.display().to_string());
    let mut report = ExportReport { album, dir: dir_name, ..ExportReport::default() };
    let (opened_for, wanted) = (heading.clone(), entries.iter().flat_map(|entry| entry.files()).collect());
    let folder = Arc::new(blocking(move || WebFolder::open(dir, &opened_for, &wanted)).await?);
    let write_page = {
        let (entries, folder) = (entries.clone(), folder.clone());
        move || {
            let (list, images) = page::list(&heading, &entries, order.as_deref(), &folder);
            folder.write_page(&heading, &list).map(|()| images)
        }
    };
    // What has left the album leaves the page now, however the export ends.
    blocking(write_page.clone()).await?;
    let page = folder.page_path().display().to_string();
    let mut web = WebPage { page, chosen: entries.len() as u64, withheld, ..WebPage::default() };

    let maker = Arc::new(Maker::new(node.clone(), folder.clone(), progress_sender.clone()));
    let mut first_missing = None;
    let mut note = |outcome| match outcome {
        Outcome::Done => {}
        Outcome::Missing(name, blob) => {
            first_missing.get_or_insert(blob);
            report.missing.push(name);
        }
        Outcome::LeftOut(left_out) => web.left_out.push(left_out),
    };
    let mut made = make_pictures(&maker, &entries, progress_sender, &mut note).await;
    // One at a time, since ffmpeg takes all cores.
    for entry in entries.iter().filter(|entry| entry.film.is_some()) {
        if made.is_ok() && !progress_sender.is_closed() {
            made = maker.make_film(entry).await.map(&mut note);
        }
    }

    // Also after a stop or a failure the page shows what is there.
    let finished = blocking(write_page).await;
    web.images = made.and(finished)?;
    folder.count_files(&mut report, &mut web);
    report.missing.sort();
    web.left_out.sort_by(|a, b| a.name.cmp(&b.name));
    report.web = Some(Box::new(web));
    let hint = node.with(move |node| first_missing.map(|blob| holders_hint(node, &blob))).await?;
    report.into_reply(&hint.unwrap_or_default())
}

/// Makes the pictures that the folder lacks, until all are done or the user stops the command.
async fn make_pictures(
    maker: &Arc<Maker>,
    entries: &[Arc<Entry>],
    progress_sender: &ProgressSender,
    note: &mut impl FnMut(Outcome),
) -> Result<()> {
    let lacking: Vec<_> = entries.iter().filter(|entry| maker.lacks_pictures(entry)).cloned().collect();
    let (total, mut waiting, mut running) = (lacking.len() as u64, lacking.into_iter(), JoinSet::new());
    for done in 0..total {
        if report_progress(progress_sender, "exporting", done, total, "files").is_break() {
            break;
        }
        for entry in waiting.by_ref().take(PICTURES_AT_ONCE - running.len()) {
            let maker = maker.clone();
            running.spawn(async move { maker.make_pictures(&entry).await });
        }
        if let Some(outcome) = running.join_next().await {
            note(
                outcome.map_err(|error| {
                    Failure::new(Code::Internal, error.to_string(), "please report this")
                })??,
            );
        }
    }
    // What is begun is finished, so that no file is written after the page.
    while running.join_next().await.is_some() {}
    Ok(())
}

impl WebPage {
    pub(crate) fn show(&self, report: &ExportReport) -> Page {
        let files = |count| human::files(count);
        let part = if self.images < self.chosen { format!("{} of ", self.images) } else { String::new() };
        let mut out = format!(
            "{} shows {part}{}; wrote {}",
            clean(&self.page),
            human::count(self.chosen, "photo", "photos"),
            files(report.written)
        );
        if report.already > 0 {
            out.push_str(&format!(", {} already there", report.already));
        }
        if self.deleted > 0 {
            out.push_str(&format!(", deleted {}", self.deleted));
        }
        let mut by_reason: BTreeMap<&str, Vec<String>> = BTreeMap::new();
        if !report.missing.is_empty() {
            by_reason.insert("not downloaded yet, so shown small or not at all", report.missing.clone());
        }
        for LeftOut { name, why } in self.left_out.iter().chain(&self.withheld) {
            by_reason.entry(why).or_default().push(name.clone());
        }
        let lines = by_reason
            .iter()
            .map(|(why, names)| format!("{}: {}\n", clean_advice(why), human::list_names(names, 10)));
        Page { out: out + "\n", notes: lines.collect(), next: None }
    }
}
