//! What the record keeps of a watched folder: the album that it feeds, and whom the user has agreed to show its photos. It needs the
//! same yes as a phone. The watching itself is done by a door (`peer/src/doors/folder`).

use node::health::jobs::{Job, JobKind};

use super::phone_notes::{AlbumPast, set_up_for_phones};
use super::{Agreement, Feed, Record, change_record, folder_of, upload_audience_text};
use crate::command::asking::require_yes_to;
use crate::prelude::*;
use crate::settings::FolderBinding;

/// Most folders that are remembered. For one more, the one that was begun longest ago has to be agreed to again.
const REMEMBERED_MAX: usize = 64;

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct FolderFeed {
    pub id: String,
    /// Its path, as text.
    pub folder: String,
    /// Id of the album.
    pub album: Hex<AlbumId>,
    /// The config.toml whose setting `watch_folder` has named it, if one has.
    pub settings_file: Option<PathBuf>,
    pub agreement: Agreement,
}

impl FolderFeed {
    /// Finds the entry of a folder that is about to feed an album, and makes one if there is none.
    pub async fn begin(
        node: &Handle,
        folder: String,
        album: AlbumId,
        settings_file: Option<PathBuf>,
    ) -> Result<Self> {
        let album = Hex(album);

        change_record(node, move |_, record| {
            let feeds = &mut record.watched_folders;
            let earlier = feeds.extract_if(.., |feed| feed.folder == folder && feed.album == album).last();
            let mut feed = earlier.unwrap_or_else(|| FolderFeed {
                id: Record::new_id(),
                folder,
                album,
                settings_file: None,
                agreement: Agreement::default(),
            });

            // The setting feeds one album at a time.
            if settings_file.is_some() {
                feeds.iter_mut().for_each(|other| other.settings_file = None);
                feed.settings_file = settings_file;
            }
            feeds.push(feed.clone());
            feeds.drain(..feeds.len().saturating_sub(REMEMBERED_MAX));
            Ok(feed)
        })
        .await
    }

    /// The entry for the files of a folder. If the record has lost it, it is made again, without a yes.
    pub async fn of(node: &Handle, folder: String, album: AlbumId) -> Result<Self> {
        let mut feeds = Self::all(node).await?.into_iter();

        match feeds.find(|feed| feed.folder == folder && feed.album == album.into()) {
            Some(feed) => Ok(feed),
            None => Self::begin(node, folder, album, None).await,
        }
    }

    /// Also those that are not being watched now. Their yes still counts when they are watched again.
    pub async fn all(node: &Handle) -> Result<Vec<Self>> {
        let folder = folder_of(node).await?;
        Ok(blocking(move || folder.read()).await?.watched_folders)
    }

    /// Those that are being watched, or will be as soon as `up` runs.
    pub async fn in_use(node: &Handle) -> Result<Vec<Self>> {
        let mut feeds = Self::all(node).await?;
        let mut jobs = node.jobs().list();
        jobs.retain(|(job, _)| job.kind == JobKind::Watch);

        // A job keeps the id of an album that has been continued since.
        let find_running = move |node: &mut Node| {
            let with_album = |(job, _): (Job, _)| Some((job.id, node.followed(job.album?).into()));
            jobs.into_iter().filter_map(with_album).collect::<Vec<_>>()
        };
        let running = node.with(find_running).await?;

        let keep_used = move || {
            feeds
                .retain(|feed| running.contains(&(feed.folder.clone(), feed.album)) || feed.is_in_settings());
            feeds
        };
        Ok(blocking(keep_used).await)
    }

    /// Blocks.
    fn is_in_settings(&self) -> bool {
        let binding =
            self.settings_file.as_ref().and_then(|file| FolderBinding::read(file, "watch_folder").ok()?);
        binding.is_some_and(|binding| binding.folder.display().to_string() == self.folder)
    }

    /// Errors: `busy` while its files wait for a yes.
    pub async fn require_agreed(&self, node: &Handle) -> Result<()> {
        let feed = self.clone();
        let Some(question) = node.with(move |node| feed.open_question(node)).await?? else { return Ok(()) };

        let message = format!("new files wait, since {}", question.trim_end());
        Err(Failure::new(Code::Busy, message, format!("\0/connections --agree {} lets them in", self.id)))
    }

    /// What the user has to be told first. `None` if they have agreed to all who would get the folder's next photo.
    fn open_question(&self, node: &Node) -> Result<Option<String>> {
        let album = node.album(Some(&self.album.hex()))?;
        if self.agreement.covers(Feed::Automatic, node, album) {
            return Ok(None);
        }

        let who = upload_audience_text(Feed::Automatic, node, album).unwrap_or_default();
        let (folder, name) =
            (shorten(&self.folder, REASON_COLUMNS), shorten(album.name(), IMAGE_NAME_COLUMNS));
        Ok(Some(format!("all that appears in {folder} would go to {name}, and be seen by {who}\n")))
    }

    /// Asks, unless the user has agreed to all who would get the folder's next photo, and notes the yes.
    pub async fn require_consent(self, node: &Handle) -> Result<()> {
        let feed = self.clone();
        let find_question = move |node: &mut Node| {
            let everybody = Agreement::to_everybody_in(node, node.album(Some(&feed.album.hex()))?);
            Ok::<_, Failure>(feed.open_question(node)?.map(|text| (text, everybody)))
        };
        let Some((text, everybody)) = node.with(find_question).await?? else { return Ok(()) };
        require_yes_to(&(&self.folder, &self.album, &everybody), text, "Let its files in?", &[])?;

        // This note makes the user's other computers ask from now on, so the yes need not cover what they do.
        set_up_for_phones(node, self.album, AlbumPast::Unknown).await?;
        change_record(node, move |_, record| {
            for feed in record.watched_folders.iter_mut().filter(|feed| feed.id == self.id) {
                feed.agreement = everybody.without_doubt();
            }
            Ok(())
        })
        .await
    }
}
