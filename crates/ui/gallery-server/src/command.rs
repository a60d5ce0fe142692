//! `POST api/command`: the page gives one of the program's own commands. The node has the closed list of these, and checks their
//! fields and who may send them (`crates/ui/gallery-api/src/page_command`).

use axum::Extension;
use axum::body::Body;
use axum::extract::State;
use node::ids::AlbumLabel;
use serde::Deserialize;

use super::away::only_at_home;
use super::in_album::PageAlbum;
use super::json_body::read_json;
use super::progress::{Reporter, answer_with_progress};
use super::responses::{Answer, Outcome};
use super::{Gallery, GalleryState};
use cli::api::{Agreed, PageAnswer, PageCommand, PageFields, PageImage, Result};
use cli::sharing::Browser;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct SentCommand {
    command: String,
    fields: Option<PageFields>,
    images: Option<Vec<PageImage>>,
    #[serde(default)]
    agreed: Agreed,
}

pub(crate) async fn handle_command(
    State(gallery): GalleryState,
    Extension(browser): Extension<Browser>,
    album: Result<PageAlbum, Answer>,
    body: Body,
) -> Outcome {
    // It waits and is not refused: most commands only look, and a page sends several of them at once.
    let permit = gallery.change_permits.clone().acquire_owned().await;
    let sent: SentCommand = read_json(body).await?;
    let album = album.ok().map(|PageAlbum(id)| id);
    let work = |reporter: Reporter| async move {
        let _permit = permit;
        sent.run(&gallery, &browser, album, &reporter).await
    };
    Ok(answer_with_progress(work).await)
}

impl SentCommand {
    async fn run(
        self,
        gallery: &Gallery,
        browser: &Browser,
        album: Option<AlbumLabel>,
        reporter: &Reporter,
    ) -> Result<PageAnswer> {
        let SentCommand { command, fields, images, agreed } = self;
        if browser.is_away && !cli::PAGE_RULES.works_away(&command) {
            return Err(only_at_home());
        }
        let sender = browser.access();
        let command = PageCommand {
            album,
            command,
            fields: fields.unwrap_or_default(),
            images,
            sender: sender.into(),
            agreed,
        };
        reporter.ask(&gallery.node.for_sender(sender), command).await
    }
}
