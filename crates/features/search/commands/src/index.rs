//! `index`: fetches the model, and has it look at all photos. It asks before a download. With `--faces` it is carried out by
//! `faces/index_faces.rs`.
//!
//! Effects of `index`: none.

use std::ffi::OsString;
use std::io::ErrorKind;
use std::path::Path;

use runner::{Files, Route};
use search_index::content;
use search_index::index;
use search_index::index::{Coverage, Kind};

use crate::faces::index_faces;
use crate::faces::index_faces::IndexedFaces;
use commands_core::command::ReplyType;
use commands_core::prelude::*;
use commands_core::progress::report_progress;

/// Build the index for searching by what pictures show
///
/// The first time, the command downloads a model (SigLIP, by Google; Apache-2.0) from Hugging Face. It shows the model's
/// size and asks you first. Nothing else leaves this computer.
///
/// It then indexes the photos of all albums, or of the album that you give with --album. This takes about half a second per
/// photo. If a member who is online has already indexed a photo, the result is copied from that member. You can stop the
/// command with Ctrl-C, and it continues from there the next time. From then on, new photos are indexed in the background.
///
/// With --faces, the command downloads the models YuNet and SFace instead (11 MB; MIT and Apache-2.0), and groups the faces
/// in the current album for /faces. The measurements of faces never leave this computer, and only members give names to
/// faces.
#[derive(Debug, Args)]
#[command(after_help = "Example:
  calotype index
  calotype index --faces
  /index --models ~/Downloads/siglip")]
pub struct Arguments {
    /// Take the model's files from this folder instead of downloading them
    #[arg(long, value_name = "DIR")]
    pub models: Option<OsString>,
    /// Delete the model from this computer; the index is kept, for /similar and for other members
    #[arg(long, conflicts_with = "models")]
    pub remove_model: bool,
    /// Look for faces in this album, now and from now on
    #[arg(long)]
    pub faces: bool,
    /// Stop looking for faces in this album, and delete their measurements; names are kept
    #[arg(long, requires = "faces", conflicts_with_all = ["models", "remove_model"])]
    pub off: bool,
}

impl Typed for Arguments {
    const ALBUM_IN_HINTS: AlbumInHints = AlbumInHints::Never;

    fn into_task(self, context: &Context<'_>) -> Result<DoorTask> {
        let index = Index {
            download: false,
            models: self.models.map(|folder| paths::resolve_path(&folder, context)).transpose()?,
            remove_model: self.remove_model,
            route: Route::own(),
            faces: self.faces,
            off: self.off,
        }
        .in_album(if self.faces { context.album() } else { context.album_flag() });
        Ok(DoorTask::Ask(index.into()))
    }
}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Index {
    /// Whether the user has agreed to a download.
    pub download: bool,
    /// A folder with the model's files.
    pub models: Option<PathBuf>,
    pub remove_model: bool,
    pub route: Route,
    /// Whether it is about the models for faces.
    pub faces: bool,
    /// With `faces`: stop looking for them.
    pub off: bool,
}

reply_forms! {
    pub enum IndexReply {
        Content(IndexReport),
        Faces(IndexedFaces),
        /// For `--faces --remove-model`.
        Done(DoneMessage),
    }
}

/// The facts of the question before the download.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct IndexQuestion {
    /// What is still to be fetched.
    pub bytes: u64,
    /// The address of the server.
    pub source: String,
    /// Where the model will be kept.
    pub folder: String,
}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct IndexReport {
    /// The id of the model.
    pub model: String,
    /// Whether it is on this machine now.
    pub has_model: bool,
    pub downloaded_bytes: u64,
    /// With `--remove-model`.
    pub freed_bytes: u64,
    pub albums: Vec<IndexedAlbum>,
    /// Whether the user has stopped it.
    pub stopped: bool,
}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct IndexedAlbum {
    pub album: String,
    /// Number of files that can be found by what they show.
    pub indexed: u64,
    /// Number of those that cannot be decoded.
    pub failed: u64,
    /// Number of all. Those that are neither indexed nor failed have no preview here, unless the command was stopped.
    pub of: u64,
}

impl Command for Index {
    const NAME: &str = "index";
    const ACCESS: Access = Access::Paired;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const IS_AWAITED_AFTER_STOP: bool = true;
    const MAY_MAKE_HOME: bool = true;

    const FROM_PAGE: &[PageRule] = &[
        PageRule::at_home("index", |page| {
            Ok(Index { download: page.get("download")?, ..Index::default() }.in_album(page.album()?).into())
        }),
        PageRule::at_home("index-faces", |page| {
            let (download, off) = (page.get("download")?, page.get("off")?);
            Ok(Index { download, faces: true, off, ..Index::default() }.in_album(page.album()?).into())
        }),
    ];

    type Scope = OfAlbum;
    type Reply = IndexReply;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        if self.faces {
            return Box::pin(index_faces::run(self, call)).await;
        }

        let model = content::model(call.node);
        let mut report = IndexReport { model: model.id().to_owned(), ..IndexReport::default() };
        if self.remove_model {
            report.freed_bytes = remove_model(model.files()).await?;
            return Ok(report.into());
        }
        // Before the download, so that a misspelt album costs none.
        let label = call.album.clone();
        let albums = call.node.with(move |node| choose_albums(node, label.as_deref())).await??;
        // Before the question, since places and duplicates need no model.
        index::retry_failed(call.node).await?;
        self.require_agreement(call.album, model.files(), |download| download)?;
        report.downloaded_bytes = self.install(model.files(), call.progress).await?;
        report.has_model = model.files().is_installed();
        if report.has_model {
            for (id, album) in albums {
                let Coverage { indexed, failed, of, .. } = update_album(call.node, id, call.progress).await?;
                report.albums.push(IndexedAlbum { album, indexed, failed, of });
            }
        }
        Ok(IndexReport { stopped: call.progress.is_closed(), ..report }.into())
    }
}

impl Index {
    /// Fails with a question if this would download the model, and the user has not agreed. `describe` makes the question's facts.
    pub(super) fn require_agreement<Facts: ReplyType>(
        &self,
        album: Option<AlbumLabel>,
        model: &Files,
        describe: fn(IndexQuestion) -> Facts,
    ) -> Result<()> {
        if model.is_installed() || self.download || self.models.is_some() {
            return Ok(());
        }

        let bytes = model.missing_bytes();
        let source = sources_of(model, &self.route).join(" or ");
        let message =
            format!("this downloads {} from {source}, and nobody can be asked here", human::bytes(bytes));
        let hint = "agree with --yes, or name a folder with the model by --models";

        let facts = describe(IndexQuestion { bytes, source, folder: model.folder().display().to_string() });
        let confirmed = Index { download: true, ..self.clone() }.in_album(album);
        let stop = Otherwise::Stop("nothing was downloaded".to_owned());
        let question = Question::about(facts, "Download it?", confirmed, stop);
        Err(question.attached_to(Failure::new(Code::Usage, message, hint)))
    }

    /// Returns the bytes that were downloaded.
    pub(super) async fn install(&self, model: &Files, progress_sender: &ProgressSender) -> Result<u64> {
        let doing = if self.models.is_some() { "copying the model" } else { "downloading the model" };
        let progress = |done, total| _ = report_progress(progress_sender, doing, done, total, "bytes");
        let waiting = |pause: std::time::Duration| {
            let doing = format!("the model's server is busy or away; asking again in {} s", pause.as_secs());
            _ = report_progress(progress_sender, &doing, 0, 0, "bytes");
        };
        if let Some(folder) = &self.models {
            return index::until_stopped(progress_sender, model.copy_from(folder, progress))
                .await
                .transpose()
                .map(|_| 0);
        }
        let missing_bytes = model.missing_bytes();
        index::until_stopped(progress_sender, model.download_by(&self.route, progress, waiting))
            .await
            .transpose()?;
        Ok(missing_bytes.saturating_sub(model.missing_bytes()))
    }
}

/// The servers that a download may ask.
pub(super) fn sources_of(model: &Files, route: &Route) -> Vec<String> {
    [model.source_by(route)].into_iter().chain(model.publisher()).map(String::from).collect()
}

/// The album that is named, or else all; each with its name.
fn choose_albums(node: &Node, label: Option<&str>) -> Result<Vec<(AlbumId, String)>> {
    let is_entered = |album: &&Album| album.has_genesis() && node.entered_albums.contains(&album.id());
    let mut albums: Vec<&Album> =
        match label.filter(|label| *label != commands_core::selection::all_albums::ALL_ALBUMS) {
            Some(_) => vec![node.album(label)?],
            None => node.engine.albums().filter(is_entered).collect(),
        };
    albums.sort_by_key(|album| (Some(album.id()) != node.current_album, album.name()));
    Ok(albums.into_iter().map(|album| (album.id(), album.name().to_owned())).collect())
}

/// Brings all kinds up to date, and tells of the vectors.
async fn update_album(node: &Handle, album: AlbumId, progress_sender: &ProgressSender) -> Result<Coverage> {
    index::update(node, album, Kind::Camera, progress_sender).await?;
    index::update(node, album, Kind::Fingerprint, progress_sender).await?;
    index::update(node, album, Kind::Vector, progress_sender).await
}

/// Returns the bytes of the files that it had.
pub(super) async fn remove_model(model: &Files) -> Result<u64> {
    let folder = model.folder().to_owned();
    blocking(move || remove_folder(&folder)).await
}

fn remove_folder(folder: &Path) -> Result<u64> {
    let files = std::fs::read_dir(folder).into_iter().flatten().flatten();
    let bytes = files.filter_map(|file| file.metadata().ok()).map(|about| about.len()).sum();
    match platform::scratch::remove_folder(folder) {
        Err(error) if error.kind() != ErrorKind::NotFound => {
            let message = format!("cannot delete {}: {error}", folder.display());
            Err(Failure::new(Code::Denied, message, "check the folder's owner and permissions"))
        }
        _ => Ok(bytes),
    }
}

impl Show for IndexQuestion {
    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(GivenKeys::of_question("bytes source folder"))
    }

    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        format!(
            "To see what is in pictures, calotype needs a model: {} from {}.\n\
             It is fetched once, and kept in {}. Your photos stay on this computer.\n",
            human::bytes(self.bytes),
            clean(&self.source),
            clean(&self.folder)
        )
        .into()
    }
}

impl IndexedAlbum {
    /// `trip: 97 of 100 images are indexed; 1 cannot be read; 2 have no preview here`.
    fn line(&self, is_stopped: bool) -> String {
        let IndexedAlbum { album, indexed, failed, of } = self;
        let (all, done) = (human::files(*of), human::group_digits(*indexed));
        let mut line = format!("{}: {done} of {all} indexed", shorten(album, 64));
        if *failed > 0 {
            line += &format!("; {} cannot be read", human::group_digits(*failed));
        }
        let waiting = of.saturating_sub(indexed + failed);
        if waiting > 0 && !is_stopped {
            line += &format!("; {} no preview here", human::count(waiting, "has", "have"));
        }
        line + "\n"
    }
}

impl Show for IndexReport {
    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(GivenKeys::of_reply("model has_model downloaded_bytes freed_bytes albums stopped"))
    }

    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        let mut out = match self.downloaded_bytes {
            0 => String::new(),
            bytes => format!("downloaded {}\n", human::bytes(bytes)),
        };
        out.extend(self.albums.iter().map(|album| album.line(self.stopped)));
        let (last_line, next) = match (self.has_model, self.stopped, self.freed_bytes) {
            (true, true, _) => {
                ("stopped; the rest follows in spare time\n".to_owned(), "\0/index goes on now")
            }
            (false, true, _) => {
                ("stopped before the model was here\n".to_owned(), "\0/index goes on from there")
            }
            (true, false, _) => {
                ("new photos are indexed in spare time\n".to_owned(), "\0/search dog on a beach")
            }
            (false, false, 0) => ("the model is not on this computer\n".to_owned(), "\0/index fetches it"),
            (false, false, bytes) => (
                format!("removed the model, which frees {}\n", human::bytes(bytes)),
                "\0/index fetches it again",
            ),
        };
        Page { out: out + &last_line, notes: String::new(), next: Some(next.to_owned()) }
    }
}
