//! Has other members help this machine to make filtered versions of images, for `filter --together`. Helpers are members who
//! lend their machines (the setting `share_work`); each makes some rows of a picture. `node::together` hands out the rows.
//! This file makes one version with it, and has the texts that say who did how much.

use std::sync::atomic::{AtomicU64, Ordering};

use crdt::fact::Image;
use decoder::explain::ExplainedError as _;
use node::together::{Helper, MadePart, SharedWork};

use crate::editing::versions::{apply_recipe, read_image_bytes, store_version};
use commands_core::prelude::*;

/// How much of the work one machine did.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Share {
    /// Whose machine; `null`: this one.
    pub helper: Option<String>,
    pub pixels: u64,
}

/// Makes a version of an image, as [`crate::editing::versions::make_version`] does; `None` if the work was stopped.
/// `on_progress` is called with the number of rows that are made, and with the number of all rows.
pub async fn make_version(
    shared_work: &SharedWork,
    node: &Handle,
    source: &Image,
    progress_sender: &ProgressSender,
    on_progress: impl Fn(u64, u64),
) -> Result<Option<Image>> {
    let recipe = shared_work.recipe();
    let bytes = read_image_bytes(node, source.hash).await?;
    if versions::clip::may_be_clip(&bytes) {
        // Helpers make rows of single pictures; of a clip (a picture that moves) they would use only the first frame. So this
        // machine makes it alone.
        let Some(version) = apply_recipe(node, &bytes, recipe, progress_sender).await? else {
            return Ok(None);
        };
        return store_version(node, source, recipe.to_string(), version).await.map(Some);
    }
    let rows_done = AtomicU64::new(0);
    let count_rows = |part: &MadePart| {
        let rows = part.rows.len() as u64;
        on_progress(rows_done.fetch_add(rows, Ordering::Relaxed) + rows, part.picture_height.into());
    };
    let version = tokio::select! {
        version = shared_work.make_version((source.hash, &source.name), bytes, count_rows) => version,
        () = progress_sender.closed() => return Ok(None),
    };
    let version = version.map_err(|error| error.failure())?;
    store_version(node, source, recipe.to_string(), version).await.map(Some)
}

/// A line for each helper: `bob  lake.jpg 40 %, 12.0 MP done`.
pub(crate) fn helper_lines(helpers: &[Helper]) -> Vec<String> {
    let line = |helper: &Helper| {
        let name = helper.name.as_deref().unwrap_or("this computer");
        let done_text = match helper.pixels {
            0 => String::new(),
            pixels => format!(", {} done", megapixels(pixels)),
        };
        format!("{}  {}{done_text}", shorten(name, 30), shorten(&helper.activity, 60))
    };
    helpers.iter().map(line).collect()
}

/// How much each machine did, the largest share first.
pub(crate) fn list_shares(shared_work: &SharedWork) -> Vec<Share> {
    let helpers = shared_work.helpers().into_iter().filter(|helper| helper.pixels > 0);
    let mut shares: Vec<Share> =
        helpers.map(|helper| Share { helper: helper.name, pixels: helper.pixels }).collect();
    shares.sort_by_key(|share| std::cmp::Reverse(share.pixels));
    shares
}

/// `made by bob (24.1 MP) and this computer (12.0 MP)`; empty if nobody else helped.
pub(crate) fn shares_text(shares: &[Share]) -> String {
    if shares.iter().all(|share| share.helper.is_none()) {
        return String::new();
    }
    let share_text = |share: &Share| {
        let name = share.helper.as_deref().unwrap_or("this computer");
        format!("{} ({})", shorten(name, USER_NAME_COLUMNS), megapixels(share.pixels))
    };
    format!("made by {}\n", human::list_names(&shares.iter().map(share_text).collect::<Vec<_>>(), 8))
}

/// `24.1 MP`.
fn megapixels(pixels: u64) -> String {
    format!("{}.{} MP", pixels / 1_000_000, pixels / 100_000 % 10)
}
