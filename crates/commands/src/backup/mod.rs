//! `backup`: copies calotype's data folder (the home) into a folder, while calotype runs. `restore.rs` and `merge.rs` have the way back, and
//! `node::backup` does the work.

pub(crate) mod first_start;
pub(crate) mod merge;
mod moving_out;
pub(crate) mod restore;

pub use node::backup::{BackupReport, LackingImage, RestoreReport};
pub use restore::RestoreBackup;

use std::ffi::OsString;

use crate::common::absent_albums::{self, AbsentAlbum};
use crate::common::covering;
use crate::extension::AddedFlags;
use crate::prelude::*;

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
    arguments_are!([One(Target)]);

    pub fn into_task(self, context: &Context<'_>) -> Result<DoorTask> {
        let home = &context.settings.home.value;
        // A mistyped --home must not become a home.
        if !home.join("lock").exists() {
            let message = format!("{} is not a home folder of calotype", home.display());
            return Err(Failure::new(Code::NotFound, message, "name the right one with --home"));
        }
        let dir = paths::resolve_path(&self.dir, context)?;
        Ok(DoorTask::Ask(Backup { dir, settings: context.settings.file.clone(), verify: self.verify }.into()))
    }
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Backup {
    pub dir: PathBuf,
    /// The file with the settings; it need not exist.
    pub settings: PathBuf,
    pub verify: bool,
}

/// The added keys of `backup`.
#[derive(Default, Serialize, Deserialize)]
#[serde(default)]
struct BackupKeys {
    /// The images whose originals this computer had lost, and has got back from the backup.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    given_back: Vec<String>,
    /// How many edits it has got back.
    #[serde(skip_serializing_if = "Option::is_none")]
    edits_given_back: Option<u64>,
    /// The folders of earlier states that stay in the backup, because they may have more than the new ones.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    kept_states: Vec<String>,
    /// The user's albums that the backup lacks because this computer does.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    missing_albums: Vec<AbsentAlbum>,
    /// How many stored files no album lists since the database has lost edits. A restore would not list them either.
    #[serde(skip_serializing_if = "Option::is_none")]
    unlisted_files: Option<u64>,
}

impl ReplyKeys for BackupKeys {}

impl Command for Backup {
    const ACCESS: Access = Access::Local;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const IS_AWAITED_AFTER_STOP: bool = true;
    takes_flags!();

    fn typed_file(&self) -> Option<TypedFile> {
        Some(TypedFile::Path(self.dir.clone()))
    }

    async fn run(self, node: &Handle, progress_sender: &ProgressSender) -> Result<Reply> {
        let Self { dir, settings, verify } = self;
        let people = covering::people_of(node).await?;
        let mut missing_albums = AbsentAlbum::read(node).await?;
        let made = node::backup::make_and_recover(
            node::backup::Purpose::Keeping,
            node,
            (dir.clone(), settings),
            verify,
            progress_sender,
        );
        let (mut report, recovered) = Box::pin(made).await?;
        let mut given_back = recovered.images;
        let mut edits = recovered.edits;
        let mut kept_states = Vec::from_iter(recovered.kept_state.map(|folder| folder.display().to_string()));
        let mut unlisted_count = 0;
        if !report.stopped {
            node::custody::further::remember_backup(node, &dir).await;
            unlisted_count = node::unlisted::count_after_loss(node).await?;
        }

        for person in people {
            if report.stopped {
                break;
            }

            // The settings are the first home's, so a person's part is given a file that does not exist.
            let settings = person.path.join("config.toml");
            let request =
                Backup { dir: store::backup::folder_of_person(&dir, &person.name), settings, verify };
            let request = Request::from(request).with_flags(AddedFlags::default());
            let reply = covering::ask(&person, request, progress_sender).await;
            if let Ok(reply) = &reply {
                let keys = reply.keys::<BackupKeys>()?;
                given_back.extend(keys.given_back);
                edits += keys.edits_given_back.unwrap_or(0);
                kept_states.extend(keys.kept_states);
                unlisted_count += keys.unlisted_files.unwrap_or(0);
                missing_albums.extend(keys.missing_albums.into_iter().map(|it| it.of_person(&person.name)));
            }

            let failure = match reply.map(Reply::without_keys).and_then(BackupReport::try_from) {
                Ok(part) => {
                    add_part(&mut report, &person.name, part);
                    None
                }
                Err(failure) => Some(failure),
            };
            if !report.stopped {
                report.household.push(covering::outcome(person, failure));
            }
        }

        given_back.sort();
        given_back.dedup();
        let keys = BackupKeys {
            given_back,
            edits_given_back: (edits > 0).then_some(edits),
            kept_states,
            missing_albums,
            unlisted_files: (unlisted_count > 0).then_some(unlisted_count),
        };
        Ok(Reply::BackedUp(report).with_keys(&keys))
    }
}

/// Adds the report of a person's home to that of the household.
fn add_part(report: &mut BackupReport, name: &str, part: BackupReport) {
    report.copied += part.copied;
    report.copied_bytes += part.copied_bytes;
    report.already += part.already;
    report.kept += part.kept;
    report.damaged += part.damaged;

    report.lacking.extend(part.lacking.into_iter().map(|image| image.of_person(name)));
    report.stopped = part.stopped;
}

/// A line for each album and reason.
fn lacking_lines(images: &[node::backup::LackingImage]) -> String {
    let mut notes = String::new();
    let mut lacking: BTreeMap<(&str, &str), Vec<String>> = BTreeMap::new();
    for image in images {
        lacking.entry((&image.album, &image.why)).or_default().push(image.name.clone());
    }
    for ((album, why), names) in lacking {
        let (album, why) = (shorten(album, IMAGE_NAME_COLUMNS), shorten(why, REASON_COLUMNS));
        notes += &format!("lacking in {album} ({why}): {}\n", human::list_names(&names, NAMES_SHOWN));
    }
    notes
}

impl Show for BackupReport {
    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        let dir = shorten(&self.dir, REASON_COLUMNS);
        let copied =
            format!("{} ({})", human::count(self.copied, "file", "files"), human::bytes(self.copied_bytes));
        if self.stopped {
            let notes =
                "run it again to finish; until then only an earlier backup can be restored from there\n"
                    .into();
            return Page { out: format!("stopped after copying {copied} to {dir}\n"), notes, next: None };
        }
        let mut out = format!("backed up to {dir}: copied {copied}, {} already there\n", self.already);
        out.extend(covering::covered_line(&self.household));
        if self.kept > 0 {
            let kept = human::count(self.kept, "original", "originals");
            out += &format!("it still has {kept} that this computer no longer has\n");
        }
        let mut notes = String::new();
        if self.damaged > 0 {
            let damaged = human::count(self.damaged, "file was", "files were");
            notes +=
                &format!("{damaged} damaged in the backup, and copied again if possible: check that disk\n");
        }
        notes += &lacking_lines(&self.lacking);
        if self.has_central == Some(false) {
            notes +=
                "the accounts of the built-in central server could not be read, and are not in the backup\n";
        }
        notes += match self.private {
            true => "the backup holds your secret keys: keep it private\n",
            false => {
                "the backup holds your secret keys, and this disk lets anybody read them: keep it private\n"
            }
        };
        Page { out, notes, next: None }
    }

    fn page_with_keys(&self, keys: &AddedKeys, paint: Paint, columns: Option<usize>) -> Result<Page> {
        let keys: BackupKeys = keys.read()?;
        let mut page = self.page(paint, columns);

        if !keys.given_back.is_empty() {
            let names = human::list_names(&keys.given_back, 10);
            page.out += &format!("copied back from the backup, as this computer had lost them: {names}\n");
        }
        if let Some(count) = keys.edits_given_back {
            let edits = human::count(count, "edit", "edits");
            page.out += &format!("got {edits} back from the backup that this computer had lost\n");
        }
        for folder in &keys.kept_states {
            page.notes +=
                &format!("the earlier state may have more than this one, and is kept as {}\n", clean(folder));
        }
        page.notes += &absent_albums::notes(&keys.missing_albums);
        if let Some(count) = keys.unlisted_files {
            let text = crate::keep::storage::unlisted_text(count);
            page.notes += &format!("the backup is incomplete: {text}; then back up again\n");
        }
        Ok(page)
    }

    fn shortfall(&self) -> Option<Failure> {
        if let Some(failure) = covering::shortfall(&self.household, "the backup has nothing new of") {
            return Some(failure);
        }

        if self.lacking.iter().any(|file| file.hash.is_empty()) {
            let lacking = human::count(self.lacking.len() as u64, "file", "files");
            let hint =
                "all else is in it; make those of the home ordinary, readable files, or move them out of it";
            return Some(Failure::new(Code::Partial, format!("the backup lacks {lacking}"), hint));
        }

        (!self.lacking.is_empty()).then(|| {
            // A photo of several albums is listed for each.
            let files: BTreeSet<&String> = self.lacking.iter().map(|image| &image.hash).collect();
            let lacking = human::count(files.len() as u64, "original", "originals");
            let hint = "all else is in it; `calotype status` says where they may be. \
                        Back up again once they are here, or on a computer that has them";
            Failure::new(Code::Partial, format!("the backup lacks {lacking}"), hint)
        })
    }
}
