//! `export`: writes the images of an album, originals and versions, into a folder or an archive.
//!
//! Effects of `export`: moves a file.

use std::ffi::OsString;

use node::loading::AlbumUse;
use node::stacks::Reach;

use crate::images::export_follow::{Followed, KEPT_REMARK, RECOVERED_REMARK, REMOVED_REMARK, WAITING_REMARK};
use crate::images::export_shown::ExportShown;
use crate::images::export_tree::ExportTree;
use crate::images::export_web::{ExportWeb, WebPage};
use crate::images::finished::{FileWishes, JpegWish};
use crate::images::name_pattern::NamePattern;
use crate::images::purpose::ExportPurpose;
use crate::images::watched_output::WatchedForOthers;
use crate::images::writing::{ArchiveWriter, ImageToWrite, images_to_write, write_images};
use commands_core::prelude::*;
use commands_core::printing::page::{first_frame_note, names_note};
use commands_core::selection::select::{SelectFlags, StackFlags};

/// Export exact copies of the album's images to a folder
///
/// The folder is created if it does not exist. If you export to the same folder again, only new files are written. An
/// existing file with different content is not overwritten: it is listed in the output, and the exit code is 7. The file
/// names are valid on every file system. If two names are equal or differ only in case, the second name also gets digits of
/// the file's hash (DSC_0001~56ef31.jpg). --zip writes one ZIP archive instead of a folder.
///
/// --shown exports the photos as the album shows them, for example for a print shop. Each photo becomes one upright,
/// full-size file with its edit applied, under the photo's name. --jpeg does the same, and converts each picture that is no
/// JPEG. These files keep their location, unless you add --strip-gps.
///
/// --size makes small JPEGs for other people. They have only their date, the album's caption, and the photographer and
/// copyright. Videos keep only their pictures, sound and date. --keep-gps also keeps the location. With --size or
/// --strip-gps, a photo is left out while another album hides a part of it.
///
/// --credit names the member who added a photo as its photographer, if the file names none. --as 'weekend-##' numbers the
/// files in the order of the selection, and renames nothing in the album.
///
/// A later export with --shown, --jpeg, --size or --as updates the files that an export of this album has written into the
/// folder with the same format, size, quality and location. To replace those of another kind, add --force. It deletes the
/// files of a photo that has a new name, is withheld or was purged, and those whose number is no longer used. A file that
/// somebody has changed or added stays as it is.
///
/// --sidecars writes an XMP file x.jpg.xmp next to each x.jpg. It contains the caption, tags, people, comments, rating,
/// date, location and rotation, and who added the photo. Other photo programs can read these files, and so can add-image.
/// Lightroom and Capture One expect the name x.xmp, so add --lightroom for them. Lightroom ignores the sidecars of JPEG
/// files. The manual explains how to embed the sidecars in the exported files with exiftool.
///
/// --follow keeps the folder up to date until you stop the command: new images are added, renamed images are moved, and
/// removed or purged images go into its subfolder removed/. A file that somebody has changed or added in the folder is
/// never overwritten or deleted. Changes in the folder never affect the album.
///
/// --all-albums exports each album on this computer to its own folder, sorted by date and with sidecars. Each folder also
/// gets a file album.txt with the album's description, members, comments and chat. Run the same command again to update the
/// folders, as --follow would. With the setting export_folder, calotype does this automatically while it runs.
///
/// --web writes a web page that any browser can open, from a USB drive or a web server. The page has smaller copies of the
/// pictures with their captions, and videos if ffmpeg is installed. Its files contain no location data. Export to the same
/// folder again to update the page. Printed from a browser, it is a book.
///
/// To export only some images, name them or use the selection flags, which get-images --help also describes. A selected photo is
/// exported together with its RAW file, its Live Photo video and its versions.
#[derive(Debug, Args)]
#[command(after_help = "Example:
  calotype export ~/trip-backup
  calotype export /media/disk/photos --all-albums
  calotype export --zip trip.zip --min-rating 4
  calotype export ~/best --sort rating --limit 20
  calotype export ~/prints --shown --tag print
  calotype export ~/to-send --size 2048
  calotype export ~/paper --tag best --sort taken --size 3000 --credit --as 'weekend-##'
  calotype export ~/book --chapter Mallorca --as 'page-##'
  calotype export ~/library --sidecars --by-date
  calotype export ~/Pictures/trip --follow --by-date
  calotype export --web /media/usb/trip --taken 2024
  /export ~/trip-backup")]
pub struct Arguments {
    /// Folder to export to
    #[arg(required_unless_present_any = ["zip", "web"])]
    pub dir: Option<OsString>,
    /// Only these images, in this order
    #[arg(value_name = "NAME", conflicts_with_all = ["follow", "all_albums"])]
    pub names: Vec<String>,
    /// Write a new ZIP archive instead
    #[arg(long, value_name = "FILE")]
    pub zip: Option<OsString>,
    /// Write a web page into this folder instead
    #[arg(long, value_name = "DIR", conflicts_with_all = ["zip", "sidecars", "lightroom", "by_date"])]
    pub web: Option<OsString>,
    /// Keep the folder up to date until you stop the command
    #[arg(long, conflicts_with_all = ["zip", "web"])]
    pub follow: bool,
    /// What is written, and where.
    #[command(flatten)]
    pub layout: ExportLayout,
    /// Which images.
    #[command(flatten)]
    pub select: SelectFlags,
    #[command(flatten)]
    pub stacks: StackFlags,
    /// Write one file for each photo, edited and rotated as the album shows it
    #[arg(long, conflicts_with_all = ["web", "follow", "sidecars", "no_stacks"])]
    pub shown: bool,
    /// As --shown, and write each picture as a JPEG
    #[arg(long, conflicts_with_all = ["web", "follow", "sidecars", "no_stacks"])]
    pub jpeg: bool,
    /// As --jpeg, for other people: at most this many pixels on the long side, and no location
    #[arg(long, value_name = "PIXELS", conflicts_with_all = ["web", "follow", "sidecars", "no_stacks"])]
    #[arg(value_parser = clap::value_parser!(u32).range(16..=65_535))]
    pub size: Option<u32>,
    /// As --jpeg, with this quality from 1 to 100 (default: 85 with --size, otherwise 92)
    #[arg(long, value_name = "N", conflicts_with_all = ["web", "follow", "sidecars", "no_stacks", "all_albums"])]
    #[arg(value_parser = clap::value_parser!(u8).range(1..=100))]
    pub quality: Option<u8>,
    /// With --size, name the member who added a photo as its creator, if the file names none
    #[arg(long, requires = "size")]
    pub credit: bool,
    /// As --shown, and number the files; ## stands for the number
    #[arg(long = "as", value_name = "PATTERN", conflicts_with_all = ["web", "follow", "sidecars", "no_stacks", "all_albums"])]
    pub pattern: Option<String>,
    /// As --shown, and remove the GPS location from each file
    #[arg(long, conflicts_with_all = ["web", "follow", "sidecars", "no_stacks"])]
    pub strip_gps: bool,
    /// Keep the GPS location, also with --size
    #[arg(long, conflicts_with_all = ["web", "strip_gps"])]
    pub keep_gps: bool,
    /// Replace the unchanged files of an earlier export with another format, size, quality or location
    #[arg(long, conflicts_with_all = ["zip", "web", "follow", "all_albums"])]
    pub force: bool,
    /// Export each album to its own folder, with its metadata, comments and chat
    #[arg(long, conflicts_with_all = ["zip", "web", "follow", "shown", "jpeg", "size", "strip_gps", "lightroom"])]
    pub all_albums: bool,
}

impl Arguments {
    fn wants_jpegs(&self) -> bool {
        self.jpeg || self.size.is_some() || self.quality.is_some()
    }

    fn purpose(&self) -> ExportPurpose {
        // A converted photo is meant to be passed on, so it must not show what an edit leaves out.
        if !(self.shown || self.wants_jpegs() || self.strip_gps || self.pattern.is_some()) {
            return ExportPurpose::Archive;
        }

        let keeps_place = (self.keep_gps || self.strip_gps).then_some(self.keep_gps);
        ExportPurpose::of_shown(self.size.is_some(), keeps_place)
    }

    /// What the user wants of finished files. `None` for an archive.
    fn wishes(&self) -> Option<FileWishes> {
        let jpeg = self.wants_jpegs().then_some(JpegWish { long_side: self.size, quality: self.quality });
        let purpose = self.purpose();
        (purpose != ExportPurpose::Archive).then_some(FileWishes { purpose, jpeg, credits: self.credit })
    }
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Args, Serialize, Deserialize)]
pub struct ExportLayout {
    /// Write captions, tags, comments, ratings, dates, locations and rotations to an XMP file next to each file
    #[arg(long)]
    pub sidecars: bool,
    /// Name the sidecars x.xmp, as Lightroom and Capture One do
    #[arg(long, requires = "sidecars")]
    pub lightroom: bool,
    /// Sort the files into folders by the date they were taken, such as 2024/07/
    #[arg(long)]
    pub by_date: bool,
}

impl Typed for Arguments {
    arguments_are!([One(Target), Any(Image)]);

    fn into_task(mut self, context: &Context<'_>) -> Result<DoorTask> {
        // With `--zip` and `--web`, the first word is a name too.
        let first_name = self.dir.take_if(|_| self.zip.is_some() || self.web.is_some());
        self.select.typed_names = first_name
            .iter()
            .map(|name| name.to_string_lossy().into_owned())
            .chain(self.names.drain(..))
            .collect();

        if let Some(dir) = &self.web {
            // A page shows a stack as one image, whoever reads the report.
            let select = SelectFlags { stacks: self.stacks.or(true), ..self.select };
            let dir = paths::resolve_path(dir, context)?;
            return Ok(DoorTask::Ask(ExportWeb { dir, select }.in_album(context.album()).into()));
        }
        let wishes = self.wishes();
        if self.force && wishes.is_none() {
            let hint = "--force goes with --shown, --jpeg, --size or --as";
            return Err(Failure::new(Code::Usage, "an export of exact copies replaces no file", hint));
        }
        let pattern = self.pattern.as_deref().map(NamePattern::new).transpose()?;
        // A finished file stands for its whole stack.
        let select = SelectFlags { stacks: wishes.is_some() || self.stacks.are_taken(), ..self.select };
        let is_archive = self.zip.is_some();
        let dir = paths::resolve_path(&self.zip.or(self.dir).unwrap_or_default(), context)?;

        let export = Export { dir, is_archive, select, layout: self.layout };
        let album = context.album();
        Ok(match wishes {
            Some(wishes) => DoorTask::Ask(
                ExportShown { export, wishes, pattern, force: self.force }.in_album(album).into(),
            ),
            None if self.all_albums => DoorTask::Ask(ExportTree::instead_of(export)?.into()),
            None if self.follow => DoorTask::Follow(export.in_album(album).into()),
            None => DoorTask::Ask(export.in_album(album).into()),
        })
    }
}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Export {
    /// The folder, or the archive.
    pub dir: PathBuf,
    pub is_archive: bool,
    pub select: SelectFlags,
    pub layout: ExportLayout,
}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct ExportReport {
    pub album: String,
    /// The folder, or the archive.
    pub dir: String,
    pub written: u64,
    /// How many files were there already, with the same bytes.
    pub already: u64,
    /// How many sidecars were written, or brought up to date.
    pub sidecars: u64,
    /// Names of images that are not downloaded yet.
    pub missing: Vec<String>,
    /// Files that are there with other bytes, and stayed.
    pub clashes: Vec<String>,
    /// The images that cannot be made fit for their purpose, by their names. They become the command's failure.
    #[serde(skip)]
    pub refused: Vec<(String, Failure)>,
    /// Files of an earlier export of finished files that this one has made needless, or that show what is now hidden or purged.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub deleted: Vec<String>,
    /// Other files of such exports, which stay as they were.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub not_updated: Vec<String>,
    /// Files of such exports that show what is now hidden or purged, and stay because they were changed or cannot be deleted.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub not_deleted: Vec<String>,
    /// Whether the home's disk was too full to note the files. A later export then leaves them as they are.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_unnoted: bool,
    /// How many of the images the album shows turned. Their files are not.
    pub turned: u64,
    /// The names of those images.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub turned_names: Vec<String>,
    /// Images whose files lack a date or a place that a member has set, because their format cannot take it.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub uncorrected: Vec<String>,
    /// Images whose files have only the first of their frames or pages.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub first_frame_only: Vec<String>,
    /// Only for `--web`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub web: Option<Box<WebPage>>,
    /// Only for `--follow`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub follow: Option<Box<Followed>>,
}

impl Command for Export {
    const NAME: &str = "export";
    const ACCESS: Access = Access::Terminal;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const ONLY_COPIES_OUT: bool = true;
    const IS_AWAITED_AFTER_STOP: bool = true;
    selects_by!(select);

    type Scope = OfAlbum;
    type Reply = ExportReport;

    fn album_use(&self) -> Option<AlbumUse> {
        (!self.is_archive).then_some(AlbumUse::ReadsFiles)
    }

    fn typed_file(&self) -> Option<TypedFile> {
        Some(TypedFile::Path(self.dir.clone()))
    }

    /// If some images are missing or clash, it returns a failure (exit code 7) that carries the report.
    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let Self { dir, is_archive, select, layout } = self;
        let label = call.album;
        let watched =
            if is_archive { None } else { Some(WatchedForOthers::find(call.node, label.clone()).await?) };

        let find_images = move |node: &Snapshot| {
            let album = node.album(label.as_deref())?;
            let images = chosen_images(node, album, &select, layout)?;
            Ok::<_, Failure>((album.name().to_owned(), node.predecessors_of(album.id()), images))
        };
        let (album, former_albums, images) = call.node.read_snapshot(find_images).await??;
        if images.is_empty() && is_archive {
            return Err(nothing_to_pack(&album));
        }

        let report = ExportReport { album, dir: dir.display().to_string(), ..ExportReport::default() };
        if let Some(watched) = watched {
            let open_folder = move || watched.open_export(dir).map(|folder| folder.continuing(former_albums));
            return write_images(
                call.node,
                call.progress,
                images,
                ExportPurpose::Archive,
                open_folder,
                report,
            )
            .await;
        }
        let open_archive = move || ArchiveWriter::open(dir);
        write_images(call.node, call.progress, images, ExportPurpose::Archive, open_archive, report).await
    }
}

/// An empty archive would pass for a copy of the photos, and its name could not be used for the next try.
pub(super) fn nothing_to_pack(album: &str) -> Failure {
    let message = format!("no image of {album} matches, so no archive is written");
    Failure::new(Code::NotFound, message, "\0/getImages shows which images the same flags select")
}

pub(crate) fn chosen_images(
    node: &Snapshot,
    album: &Album,
    select: &SelectFlags,
    layout: ExportLayout,
) -> Result<Vec<ImageToWrite>> {
    let found = select.find(node, album)?;
    let mut images = images_to_write(album, select.add_stacked(node, album, found.views, Reach::Beneath));
    images.iter_mut().for_each(|image| image.lay_out(node, album, layout));
    Ok(images)
}

impl Show for ExportReport {
    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        if let Some(web) = &self.web {
            return web.show(self);
        }
        let mut written = human::count(self.written, "file", "files");
        if self.sidecars > 0 {
            written.push_str(&format!(" and {}", human::count(self.sidecars, "sidecar", "sidecars")));
        }
        let cleared = self.follow.as_ref().map(|it| it.cleared.clone()).unwrap_or_default();
        let count =
            |count: u64, what: &str| if count == 0 { String::new() } else { format!(", {count} {what}") };
        let others = count(self.already, "already there")
            + &count(cleared.moved.len() as u64, "moved")
            + &count(cleared.deleted, "deleted");
        let note = |names: &[String], reason: &str| names_note(reason, names, 10);
        let mut notes = note(&self.missing, "no copy on this computer, so not written")
            + &note(&self.clashes, "another file of that name is there, so not written")
            + &note(&cleared.kept, KEPT_REMARK)
            + &note(&self.deleted, "deleted, as left over from an earlier export")
            + &note(&self.not_updated, "still there from an earlier export, and not updated")
            + &note(
                &self.not_deleted,
                "warning: of a photo that is now hidden or purged, but changed or locked, so not deleted",
            )
            + &note(&self.uncorrected, crate::images::save::UNCORRECTED_REMARK)
            + &note(&cleared.waiting, WAITING_REMARK)
            + &note(&cleared.removed, REMOVED_REMARK)
            + &note(&cleared.recovered, RECOVERED_REMARK)
            + if self.is_unnoted {
                "the home's disk is full, so a later export will not update or delete these files\n"
            } else {
                ""
            }
            + &crate::images::save::turned_note(&self.turned_names);
        notes.extend(first_frame_note(&self.first_frame_only).map(|note| note + "\n"));
        Page { out: format!("wrote {written} to {}{others}\n", clean(&self.dir)), notes, next: None }
    }
}
