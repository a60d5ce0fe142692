//! `backup`: copies calotype's data folder (the home) into a folder, while calotype runs. `restore.rs` and `merge.rs` have the way back, and
//! `backup_files` does the work.
//!
//! Effects of `backup`: adds a place.
//! Effects of `Backup`: part of `backup`.

#![allow(missing_docs, reason = "only our programs use it; a clear name needs no comment")]
#![cfg_attr(test, allow(clippy::unwrap_used))]

pub mod first_start;
pub mod merge;
mod moving_out;
pub mod restore;
pub mod table;

pub use backup_files::{BackupReport, LackingImage, RestoreReport};
pub use restore::{RestoreBackup, RestoredBackup};

use std::ffi::OsString;

use commands_core::common::absent_albums::{self, AbsentAlbum};
use commands_core::common::covering;
use commands_core::prelude::*;

/// Most lacking images that are named for one album and reason; `--json` has all.
const NAMES_SHOWN: usize = 10;

/// Back up your account, albums and images to a folder
///
/// For most people a vault is the better copy, because it is encrypted and updates itself: see /addVault.
///
/// You can make a backup while calotype is running. The folder must be new or empty, or contain an earlier backup of this
/// home. In an earlier backup, only new images are copied, and no image is deleted. The backup includes the homes of your
/// household. It contains your secret keys, so keep it private.
///
/// If this computer has lost originals or edits that the backup has, they are copied back from the backup. If neither this
/// computer nor the backup has an image's original, the image is listed in the output, and the exit code is 7.
#[derive(Debug, Args)]
#[command(after_help = "Example:
  calotype backup /media/usb/calotype
  calotype backup /media/usb/calotype --verify")]
pub struct Arguments {
    /// Folder of the backup
    pub dir: OsString,
    /// Also read the images that are already in the backup, and replace damaged ones
    #[arg(long)]
    pub verify: bool,
}

impl Arguments {
    arguments_are!(pub [One(Target)]);

    pub fn into_task(self, context: &Context<'_>) -> Result<DoorTask> {
        let home = &context.settings.home.value;
        // A mistyped --home must not become a home.
        if !home.join("lock").exists() {
            let message = format!("{} is not a home folder of calotype", home.display());
            return Err(Failure::new(Code::NotFound, message, "name the right one with --home"));
        }
        let dir = paths::resolve_path(&self.dir, context)?;
        let settings = context.settings.file.clone();
        Ok(DoorTask::Ask(Backup { dir, settings, verify: self.verify, moving_out: false }.into()))
    }
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Backup {
    pub dir: PathBuf,
    /// The file with the settings; it need not exist.
    pub settings: PathBuf,
    pub verify: bool,
    /// Whether the backup is for a person who leaves the household (`moving_out.rs`). `household remove --to` sets this.
    pub moving_out: bool,
}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct MadeBackup {
    #[serde(flatten)]
    pub report: BackupReport,
    /// The images whose originals this computer had lost, and has got back from the backup.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub given_back: Vec<String>,
    /// How many edits it has got back.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub edits_given_back: u64,
    /// The folders of earlier states that stay in the backup, because they may have more than the new ones.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub kept_states: Vec<String>,
    /// The user's albums that the backup lacks because this computer does.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub missing_albums: Vec<AbsentAlbum>,
    /// How many stored files no album lists since the database has lost edits. A restore would not list them either.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub unlisted_files: u64,
}

impl From<BackupReport> for MadeBackup {
    fn from(report: BackupReport) -> Self {
        MadeBackup { report, ..MadeBackup::default() }
    }
}

impl Command for Backup {
    const NAME: &str = "backup";
    const ACCESS: Access = Access::Local;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const ONLY_COPIES_OUT: bool = true;
    const IS_AWAITED_AFTER_STOP: bool = true;

    type Scope = OfHome;
    type Reply = MadeBackup;

    fn typed_file(&self) -> Option<TypedFile> {
        Some(TypedFile::Path(self.dir.clone()))
    }

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        if self.moving_out {
            let report = Box::pin(moving_out::back_up(self, call.node, call.progress)).await?;
            return Ok(report.into());
        }

        let Self { dir, settings, verify, .. } = self;
        let people = covering::people_of(call.node).await?;
        let missing_albums = AbsentAlbum::read(call.node).await?;
        let making = backup_files::make_and_recover(
            backup_files::Purpose::Keeping,
            call.node,
            (dir.clone(), settings),
            verify,
            call.progress,
        );
        let (report, recovered) = Box::pin(making).await?;

        let mut backup = MadeBackup {
            report,
            given_back: recovered.images,
            edits_given_back: recovered.edits,
            kept_states: Vec::from_iter(recovered.kept_state.map(|folder| folder.display().to_string())),
            missing_albums,
            unlisted_files: 0,
        };
        if !backup.report.stopped {
            node::custody::further::remember_backup(call.node, &dir).await;
            backup.unlisted_files = node::storage::unlisted::count_after_loss(call.node).await?;
        }

        for person in people {
            if backup.report.stopped {
                break;
            }

            // The settings are the first home's, so a person's part is given a file that does not exist.
            let settings = person.path.join("config.toml");
            let dir = store::backup::folder_of_person(&dir, &person.name);
            let request = Backup { dir, settings, verify, moving_out: false };

            let failure = match covering::ask(&person, request, call.progress).await {
                Ok(part) => {
                    backup.add_part(&person.name, part);
                    None
                }
                Err(failure) => Some(failure),
            };
            if !backup.report.stopped {
                backup.report.household.push(covering::outcome(person, failure));
            }
        }

        backup.given_back.sort();
        backup.given_back.dedup();
        Ok(backup)
    }
}

impl MadeBackup {
    /// Adds the backup of a person's home to that of the household.
    fn add_part(&mut self, name: &str, part: MadeBackup) {
        self.given_back.extend(part.given_back);
        self.edits_given_back += part.edits_given_back;
        self.kept_states.extend(part.kept_states);
        self.unlisted_files += part.unlisted_files;
        self.missing_albums.extend(part.missing_albums.into_iter().map(|album| album.of_person(name)));

        let report = &mut self.report;
        report.copied += part.report.copied;
        report.copied_bytes += part.report.copied_bytes;
        report.already += part.report.already;
        report.kept += part.report.kept;
        report.damaged += part.report.damaged;
        report.lacking.extend(part.report.lacking.into_iter().map(|image| image.of_person(name)));
        report.stopped = part.report.stopped;
    }
}

pub fn is_zero(count: &u64) -> bool {
    *count == 0
}

/// A line for each album and reason.
fn lacking_lines(images: &[backup_files::LackingImage]) -> String {
    let mut notes = String::new();
    let mut lacking: BTreeMap<(&str, &str), Vec<String>> = BTreeMap::new();
    for image in images {
        lacking.entry((&image.album, &image.why)).or_default().push(image.name.clone());
    }
    for ((album, why), names) in lacking {
        let (album, why) = (shorten(album, IMAGE_NAME_COLUMNS), shorten_advice(why, REASON_COLUMNS));
        notes += &format!("lacking in {album} ({why}): {}\n", human::list_names(&names, NAMES_SHOWN));
    }
    notes
}

/// What was copied into the backup, and what it lacks.
fn copying_page(report: &BackupReport) -> Page {
    let dir = shorten(&report.dir, REASON_COLUMNS);
    let copied =
        format!("{} ({})", human::count(report.copied, "file", "files"), human::bytes(report.copied_bytes));
    if report.stopped {
        let notes =
            "run it again to finish; until then only an earlier backup can be restored from there\n".into();
        return Page { out: format!("stopped after copying {copied} to {dir}\n"), notes, next: None };
    }
    let mut out = format!("backed up to {dir}: copied {copied}, {} already there\n", report.already);
    out.extend(covering::covered_line(&report.household));
    if report.kept > 0 {
        let kept = human::count(report.kept, "original", "originals");
        out += &format!("it still has {kept} that this computer no longer has\n");
    }
    let mut notes = String::new();
    if report.damaged > 0 {
        let damaged = human::count(report.damaged, "file was", "files were");
        notes += &format!("{damaged} damaged in the backup, and copied again if possible: check that disk\n");
    }
    notes += &lacking_lines(&report.lacking);
    if report.has_central == Some(false) {
        notes += "the accounts of the built-in central server could not be read, and are not in the backup\n";
    }
    notes += match report.private {
        true => "the backup holds your secret keys: keep it private\n",
        false => "the backup holds your secret keys, and this disk lets anybody read them: keep it private\n",
    };
    Page { out, notes, next: None }
}

impl Show for MadeBackup {
    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(GivenKeys::of_reply(
            "dir copied copied_bytes already kept lacking damaged has_settings has_central private stopped \
         household",
        ))
    }

    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        let mut page = copying_page(&self.report);

        if !self.given_back.is_empty() {
            let names = human::list_names(&self.given_back, 10);
            page.out += &format!("copied back from the backup, as this computer had lost them: {names}\n");
        }
        if self.edits_given_back > 0 {
            let edits = human::count(self.edits_given_back, "edit", "edits");
            page.out += &format!("got {edits} back from the backup that this computer had lost\n");
        }
        for folder in &self.kept_states {
            page.notes +=
                &format!("the earlier state may have more than this one, and is kept as {}\n", clean(folder));
        }
        page.notes += &absent_albums::notes(&self.missing_albums);
        if self.unlisted_files > 0 {
            let text = storage_commands::storage::unlisted_text(self.unlisted_files);
            page.notes += &format!("the backup is incomplete: {text}; then back up again\n");
        }
        page
    }

    fn shortfall(&self) -> Option<Failure> {
        if let Some(failure) = covering::shortfall(&self.report.household, "the backup has nothing new of") {
            return Some(failure);
        }

        if self.report.lacking.iter().any(|file| file.hash.is_empty()) {
            let lacking = human::count(self.report.lacking.len() as u64, "file", "files");
            let hint =
                "all else is in it; make those of the home ordinary, readable files, or move them out of it";
            return Some(Failure::new(Code::Partial, format!("the backup lacks {lacking}"), hint));
        }

        (!self.report.lacking.is_empty()).then(|| {
            // A photo of several albums is listed for each.
            let files: BTreeSet<&String> = self.report.lacking.iter().map(|image| &image.hash).collect();
            let lacking = human::count(files.len() as u64, "original", "originals");
            let hint = "all else is in it; `calotype status` says where they may be. \
                        Back up again once they are here, or on a computer that has them";
            Failure::new(Code::Partial, format!("the backup lacks {lacking}"), hint)
        })
    }
}
