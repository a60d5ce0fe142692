//! The comments and hearts of a link's guests. They are comments of the album, which all members see; guests see only those that came
//! by their own link, and the answers to it.
//!
//! Effects of `GuestTalk`: none.

use commands_core::outsiders::talk::{GuestDeed, GuestLine, Speaker};

use commands_core::entrances::secret_hash;
use commands_core::entrances::shared_album::shared_album;
use commands_core::prelude::*;

/// Reads what was said of an image, after `deed` if there is one.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct GuestTalk {
    /// Ids of the album, the link and its maker.
    pub album: Hex<AlbumId>,
    pub link: String,
    pub maker: Hex<UserId>,
    pub hash: Hex<BlobHash>,
    /// Drawn by the guest's browser. It lets that browser take back what it wrote.
    pub browser: Secret,
    pub deed: Option<GuestDeed>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct GuestLines {
    /// The oldest first.
    pub lines: Vec<GuestLine>,
}

impl Command for GuestTalk {
    const NAME: &str = "guest-talk";
    const ACCESS: Access = Access::Guest;
    const REVEALS: Reveals<Self> = Reveals::Nothing;

    type Scope = OfHome;
    type Reply = GuestLines;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let talk = move |node: &mut Node| {
            let album = shared_album(node, self.album, self.maker)?;
            let file = Some(self.hash.0).filter(|file| album.glances_of(file).next().is_some());
            let file = file.ok_or_else(|| {
                Failure::new(Code::NotFound, "the album does not have this image", "load the page again")
            })?;
            let browser = secret_hash(&format!("{} {}", self.link, self.browser.0))[..16].to_owned();
            let speaker = Speaker { link: self.link, maker: self.maker, browser, now: clock_ms() };
            let (id, (facts, removes)) = (album.id(), speaker.draft(album, file, self.deed.as_ref())?);
            let durable = edit_by(node, Origin::Background, id, facts, removes)?;
            Ok::<_, Failure>((speaker.conversation(node, album_here(node, id)?, file), durable))
        };
        let (lines, durable) = call.node.with(talk).await??;
        wait_until_stored(durable).await?;
        Ok(GuestLines { lines })
    }
}

impl Show for GuestLines {
    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(GivenKeys::of_reply("lines"))
    }

    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        format!("{}\n", human::count(self.lines.len() as u64, "line", "lines")).into()
    }
}
