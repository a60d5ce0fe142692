//! Adds files that the gallery's server has received from a browser, as one command, and says what became of each.
//!
//! Effects of `AddUploads`: adds a file.

use album_import::FailedFile;
use album_import::library::SentFolders;

use albums_commands::images::add_image::{AddImage, FoundBy};
use commands_core::prelude::*;

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct AddUploads {
    pub paths: Vec<PathBuf>,
    /// Whether the files are of a folder that was dropped on the page. Then removed images are left out.
    pub from_folder: bool,
    pub folders: SentFolders,
    /// Id and label of the link by which a guest has sent them.
    pub guest_link: Option<(String, String)>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct AddedUploads {
    pub added: u64,
    /// The id of the command, if anything was written.
    pub command: Option<String>,
    /// By path, the hash of each file that the album has now. Without its place a file has another one than it had.
    pub hashes: BTreeMap<String, Hex<BlobHash>>,
    /// Paths of the files that the album had already.
    pub already: Vec<String>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub words_left_out: Vec<albums_commands::images::add_image::LostWords>,
    pub failed: Vec<FailedFile>,
}

impl Command for AddUploads {
    const NAME: &str = "add-uploads";
    const ACCESS: Access = Access::Guest;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    changes_album!();

    type Scope = OfAlbum;
    type Reply = AddedUploads;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let AddUploads { paths, from_folder, folders, guest_link } = self;
        let album = call.album;
        let found_by = match guest_link {
            Some((link, label)) => FoundBy::Guest { link, label },
            None if from_folder => FoundBy::FolderSearch,
            None => FoundBy::User,
        };
        let (add, mut hashes) = (AddImage { paths, ..AddImage::default() }, BTreeMap::new());
        let (report, command) = Box::pin(add.add_noting_hashes(
            album,
            found_by,
            Some(folders),
            call.node,
            call.progress,
            &mut hashes,
        ))
        .await?;
        let mut failed = report.failed;
        let mut leave_out = |path, message, hint: &str| {
            failed.push(FailedFile { path, code: Code::Denied, message, hint: hint.to_owned(), cause: None });
        };
        for file in report.removed {
            let message = format!("{} removed it from the album", file.removed_by);
            leave_out(file.path, message, "choose only this file to add it again");
        }
        let unsupported =
            report.left_out.into_iter().map(|it| (format!("not supported: {}", it.kind), it.paths));
        for (reason, paths) in unsupported.chain(report.passed_over) {
            paths.into_iter().for_each(|path| leave_out(path, reason.clone(), ""));
        }
        Ok(AddedUploads {
            added: report.added.len() as u64,
            command: command.map(|command| command.hex()),
            hashes,
            already: report.already.into_iter().map(|image| image.path).collect(),
            words_left_out: report.words_left_out,
            failed,
        })
    }
}

impl Show for AddedUploads {
    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        format!("added {}\n", human::files(self.added)).into()
    }
}
