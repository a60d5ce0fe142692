//! The facts that the prompt shows in front of each line: user, album, connected peers and downloads. The prompt asks
//! for them before each line, so the answer has to be cheap.
//!
//! Effects of `Prompt`: none.

use crate::offline::with_offline_notice;
use commands_core::prelude::*;

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Prompt {}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct PromptFacts {
    pub user: Option<String>,
    pub album: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub album_id: Option<Hex<AlbumId>>,
    /// Connected devices of the album's members.
    pub peers: u64,
    /// Images that are missing here and can come now: they are being downloaded, or a connected device has them.
    pub fetching: u64,
    /// While members filter an image together, in the style that won a vote (`/stage`): how much is made, in percent.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub making: Option<u64>,
    /// The connection with the central server: `connected`, `down`, `none`.
    pub central: String,
    /// The central server that the node uses, as `--central` would name it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub central_name: Option<String>,
    /// Whether `offline` has cut all syncing.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub offline: bool,
}

impl Command for Prompt {
    const NAME: &str = "prompt";
    const ACCESS: Access = Access::Terminal;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const ONLY_LOOKS: bool = true;
    const PAUSES_BACKGROUND_WORK: bool = false;

    type Scope = OfAlbum;
    type Reply = PromptFacts;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let album_id = album_of_prompt(call.node, call.album).await?;
        let offline = call.node.is_offline();
        let fetching = match call.node.with(|node| node.engine.pending()).await? {
            (0, _) => 0,
            _ => call.node.read_snapshot(|node| node.engine.images_coming()).await?,
        };
        let read_facts = move |node: &mut Node| {
            let album = album_id.and_then(|id| node.engine.album(&id));
            let is_member = |user: &UserId| album.is_some_and(|album| album.lists(user));
            let stage_result_percent = album_id.and_then(|id| node.stage_results.percent(&id));
            let account = node.account.as_ref().filter(|_| node.signed_in);
            PromptFacts {
                user: account.map(|account| account.name.clone()),
                album: album.map(|album| album.name().to_owned()),
                album_id: album_id.map(Hex::from),
                peers: node.engine.linked().filter(|(_, user)| is_member(user)).count() as u64,
                fetching,
                making: stage_result_percent.filter(|percent| *percent < 100),
                // The prompt would call the central away, although it only refuses a revoked computer.
                central: node.central.state_name(node.signed_in && !node.is_revoked()).into(),
                central_name: Some(node.config.central.name().to_owned()),
                offline,
            }
        };
        call.node.with(read_facts).await
    }
}

/// Each prompt keeps its own album, so that nothing typed in another window changes where a line goes. An album that is not here any
/// more, because the user has quit it, counts as none.
pub(super) async fn album_of_prompt(node: &Handle, label: Option<AlbumLabel>) -> Result<Option<AlbumId>> {
    node.with(move |node| node.album_id(label.as_deref()).ok().map(|id| node.followed(id))).await
}

impl Show for PromptFacts {
    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        let line = format!("{}\n", clean(self.user.as_deref().unwrap_or("nobody")));
        with_offline_notice(line.into(), self.offline)
    }
}
