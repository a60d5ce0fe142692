//! `POST api/command`: the page gives one of the program's own commands. The node has the closed list of these, and checks their
//! fields and who may send them (`crates/commands/src/page_command`).

use axum::Extension;
use axum::body::Body;
use axum::extract::State;
use serde::Deserialize;

use super::away::only_at_home;
use super::changes::read_json;
use super::in_album::InAlbum;
use super::progress::{Reporter, answer_with_progress};
use super::responses::{Answer, json_response};
use super::{Gallery, GalleryState};
use commands::api::{PageCommand, PageFields, PageImage, PageUploads, Reply, Result, page_answer};
use commands::sharing::Browser;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct SentCommand {
    pub command: String,
    pub fields: Option<PageFields>,
    pub images: Option<Vec<PageImage>>,
    /// Files that were sent to `api/upload` before, by their numbers.
    pub uploads: Option<Vec<u64>>,
}

pub async fn handle_command(
    State(gallery): GalleryState,
    Extension(browser): Extension<Browser>,
    album: Result<InAlbum, Answer>,
    body: Body,
) -> Answer {
    // It waits and is not refused: most commands only look, and a page sends several of them at once.
    let permit = gallery.change_permits.clone().acquire_owned().await;
    let sent: SentCommand = match read_json(body).await {
        Ok(sent) => sent,
        Err(failure) => return json_response(Err(failure)),
    };
    let album = album.ok().map(|InAlbum(id)| id);
    let work = |reporter: Reporter| async move {
        let _permit = permit;
        sent.run(&gallery, &browser, album, &reporter).await
    };
    answer_with_progress(work, page_answer).await
}

impl SentCommand {
    pub(super) async fn run(
        self,
        gallery: &Gallery,
        browser: &Browser,
        album: Option<String>,
        reporter: &Reporter,
    ) -> Result<Reply> {
        let SentCommand { command, fields, images, uploads } = self;
        if browser.is_away && !PageCommand::works_away(&command) {
            return Err(only_at_home());
        }
        // Dropping them deletes them, so they are held until the node has answered.
        let files = uploads.map(|numbers| gallery.uploads.take(&numbers)).transpose()?;
        let uploads = files
            .as_ref()
            .map(|files| PageUploads { paths: files.iter().map(|file| file.path.clone()).collect() });
        let command = PageCommand {
            album,
            command,
            fields: fields.unwrap_or_default(),
            images,
            uploads,
            is_local: false,
        };
        let sender = browser.access();
        reporter.ask(&gallery.node.for_sender(sender), command.sent_by(sender)).await
    }
}
