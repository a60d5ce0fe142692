//! A story's `/burst`: each named peer in turn rates all photos of its album without a pause, and one table says what that cost.

use terminal::table::{lay_out_rows, left, right};

use crate::doors::demo::cast::Cast;
use cli::api::{Net, RateInBurst, Result};
use cli::ui::bytes;

pub(super) async fn play(cast: &mut Cast, names: &[String]) -> Result<String> {
    let mut heads = vec![left("peer"), left("strategy")];
    heads.extend(["changes", "messages", "bytes", "per change"].map(right));
    let mut rows = vec![heads];

    for name in names {
        let peer = cast.peer(name)?;
        peer.get(Net { reset: true, follow: false }).await?;

        peer.get(RateInBurst {}).await?;
        cast.settle().await?;

        let traffic = cast.peer(name)?.get(Net { reset: false, follow: false }).await?;
        let sent = traffic.published;
        rows.push(vec![
            left(name),
            left(traffic.replication),
            right(sent.edits.to_string()),
            right(sent.messages.to_string()),
            right(bytes(sent.bytes)),
            right(bytes(sent.bytes.checked_div(sent.edits).unwrap_or(0))),
        ]);
    }
    Ok(lay_out_rows("", &rows))
}
