//! `trash --expire`: the owner lets the trash of an album expire, or ends that. `engine::purge` does the rest.
//!
//! Effects of `ExpireTrash`: part of `trash`.

use commands_core::arguments::period;
use commands_core::prelude::*;

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct ExpireTrash {
    /// In seconds; `None`: never.
    pub after: Option<u64>,
}

impl ExpireTrash {
    pub(crate) fn new(album: Option<AlbumLabel>, time: &str) -> Result<InAlbum<Self>> {
        let wrong = |hint: &str| {
            let message = format!("{time:?} is no time after which the trash can expire");
            Failure::new(Code::Usage, message, format!("{hint}; --expire never ends it"))
        };
        if ["never", "off", "none"].contains(&&*time.trim().to_lowercase()) {
            return Ok(Self { after: None }.in_album(album));
        }
        match period::parse(time).map_err(wrong)?.as_secs() {
            0 => Err(wrong("\0/emptyTrash deletes at once")),
            seconds => Ok(Self { after: Some(seconds) }.in_album(album)),
        }
    }
}

impl Command for ExpireTrash {
    const NAME: &str = "expire-trash";
    const ACCESS: Access = Access::Terminal;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    changes_album!();

    type Scope = OfAlbum;
    type Reply = DoneMessage;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let write = move |node: &mut Node| {
            let album = node.album(call.album.as_deref())?;
            rights::require_role(node, album, Role::Owner)?;
            let message = match self.after.map(|seconds| period::text(Duration::from_secs(seconds))) {
                Some(time) => format!(
                    "images are purged after {time} in the trash of {}, counted from now at the earliest; your computers do \
                     that while calotype runs. Photos that others added may then be permanently gone too, above all if they have left \
                     or have never connected",
                    album.name()
                ),
                None => format!("nothing leaves the trash of {} automatically", album.name()),
            };
            let after_ms = self.after.map(|seconds| seconds.saturating_mul(1000));
            let (removes, times): (Vec<_>, Vec<u64>) = album.expiries().into_iter().unzip();
            // Setting it again would start the wait anew.
            if times == after_ms.as_slice() {
                return Ok((message, None));
            }
            let fact = after_ms.map(|after| Fact::Expiry { after, at: clock_ms() });
            Ok::<_, Failure>((
                message,
                edit_by(node, Origin::Person, album.id(), fact.into_iter().collect(), removes)?,
            ))
        };
        let (message, durable) = call.node.with(write).await??;
        wait_until_stored(durable).await?;
        node::purge::sweep(call.node).await;
        reply_done(message)
    }
}
