//! The asker: has filtered images made in parts, by the devices of connected members and by this machine.
//!
//! A command begins [`SharedWork`] and calls [`SharedWork::make_version`] for each image. A *version* is the file that results from
//! an image and a recipe of filters. The steps are:
//! 1. The image's header is read (`wanted_picture.rs`), and the rows of the result are cut into parts (`parts.rs`).
//! 2. The dispatcher, a task of its own, has each part made by some device and sends its rows back (`dispatcher.rs`).
//! 3. If one of these devices was caught with wrong pixels meanwhile, step 2 is repeated.
//! 4. The parts are joined, and the file is encoded here.
//!
//! The same steps make the *result of a stage*: the picture that members have voted for, which all their screens want at once.

mod assigned_part;
mod dispatcher;
mod parts;
mod wanted_picture;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use crdt::id::{AlbumId, BlobHash, PublicKey};
use filters::{FilterError, Recipe};
use parking_lot::Mutex;
use shared_work::Crew;
use tokio::sync::{mpsc, watch};
use versions::{Version, VersionError};

use self::dispatcher::{Dispatcher, PictureOrder};
use self::parts::{cut_into_parts, join_parts};
use self::wanted_picture::WantedPicture;
use super::limits::{PARTS_AT_ONCE, STAGE_PARTS};
use crate::common::blocking;
use crate::run::Handle;

pub use self::parts::MadePart;

/// Fewest rows of a part. Many filters also read rows above and below the part, and that work is done twice.
const ROWS_MIN: u32 = 256;
/// Fewest rows of a part of a stage's result: people watch it, so parts should come often.
const STAGE_ROWS_MIN: u32 = 128;

/// What the user is told of a device that helps with a command.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Helper {
    /// `None` for this machine.
    pub name: Option<String>,
    /// What it does now, such as `lake.jpg 40 %`.
    pub activity: String,
    /// Pixels of its results that count.
    pub pixels: u64,
}

/// The work of one command, shared with other devices. Clones stand for the same work; when the last one is dropped, the work
/// stops on all machines.
#[derive(Clone)]
pub struct SharedWork {
    node: Handle,
    recipe: Recipe,
    /// Sends pictures to the dispatcher, which ends when all senders are dropped.
    order_sender: mpsc::UnboundedSender<PictureOrder>,
    helpers: watch::Receiver<Vec<Helper>>,
    /// Whether the work is the result of a stage.
    is_stage_result: bool,
    /// The key that stands for this machine among the makers of parts. For the result of a stage it is the device's real key, since
    /// other devices choose by it too. Otherwise it is all zeros: any key will do that no other device has.
    own_key: PublicKey,
    /// Number of pictures that are not begun yet. [`SharedWork::make_version`] is called once for each.
    pictures_left: Arc<AtomicU64>,
    /// The devices that made rows of each image.
    makers: Arc<Mutex<BTreeMap<BlobHash, BTreeSet<PublicKey>>>>,
}

impl SharedWork {
    /// Begins work on this number of pictures of an album.
    pub async fn begin(node: &Handle, album: AlbumId, recipe: Recipe, picture_count: u64) -> Self {
        let own_key = PublicKey([0; 32]);
        Self::begin_with(node, album, recipe, picture_count, Crew::new(), own_key).await
    }

    /// Begins the result of a stage. Every member's screen wants it, so all of them ask the same device for the same rows. This
    /// machine (`own_device`) takes part if it shares work, or if no other does.
    pub(crate) async fn begin_stage_result(
        node: &Handle,
        album: AlbumId,
        recipe: Recipe,
        own_device: PublicKey,
    ) -> Self {
        let picture_count = 1;
        Self::begin_with(node, album, recipe, picture_count, Crew::shared(), own_device).await
    }

    /// Starts the dispatcher. The `crew` decides for it which device makes which part.
    async fn begin_with(
        node: &Handle,
        album: AlbumId,
        recipe: Recipe,
        picture_count: u64,
        crew: Crew,
        own_key: PublicKey,
    ) -> Self {
        let is_stage_result = crew.is_shared();
        // Those who share work on a stage take part in it, and so are linked.
        if !is_stage_result {
            crate::swarm::call_helpers(node, album).await;
        }
        let (order_sender, orders) = mpsc::unbounded_channel();
        let (helpers_sender, helpers) = watch::channel(Vec::new());
        let mut dispatcher =
            Dispatcher::new(node.clone(), album, recipe.to_string(), helpers_sender, crew, own_key);
        dispatcher.update_devices_and_parts().await;
        dispatcher.publish_helpers();
        platform::tasks::spawn(dispatcher.run(orders));
        SharedWork {
            node: node.clone(),
            recipe,
            order_sender,
            helpers,
            is_stage_result,
            own_key,
            pictures_left: Arc::new(AtomicU64::new(picture_count)),
            makers: Arc::default(),
        }
    }

    /// Whether a device that helped with this image was caught later with wrong pixels. Then the image is to be made again, by
    /// this machine alone.
    pub async fn is_in_doubt(&self, image: &BlobHash) -> bool {
        let makers = self.makers.lock().get(image).cloned().unwrap_or_default();
        self.has_false_helper(makers).await
    }

    /// Whether one of these devices has sent wrong pixels.
    async fn has_false_helper(&self, makers: BTreeSet<PublicKey>) -> bool {
        let has_false_helper = self
            .node
            .with(move |node| makers.iter().any(|maker| node.known_helpers.false_helpers.contains(maker)));
        has_false_helper.await.unwrap_or(false)
    }

    pub fn recipe(&self) -> &Recipe {
        &self.recipe
    }

    /// The devices that help, this machine included.
    pub fn helpers(&self) -> Vec<Helper> {
        self.helpers.borrow().clone()
    }

    /// How many pictures should be worked on at the same time, so that no device is idle.
    pub fn pictures_at_once(&self) -> usize {
        (self.helpers.borrow().len() * PARTS_AT_ONCE).clamp(2, 8)
    }

    /// Makes the version of an image, whose bytes are `file`. `on_part` is called with each part that arrives. Dropping the future
    /// stops the work.
    pub async fn make_version(
        &self,
        (image, name): (BlobHash, &str),
        file: Vec<u8>,
        on_part: impl Fn(&MadePart),
    ) -> Result<Version, VersionError> {
        // This picture is counted among them.
        let pictures_left = self.pictures_left.fetch_sub(1, Ordering::Relaxed);
        let picture = Arc::new(WantedPicture::new(&self.node.decoder, file, self.recipe.clone()).await?);
        let result = picture.result;
        let device_count = self.helpers.borrow().len().max(1) as u64;
        let parts = match self.is_stage_result {
            true => cut_into_parts(&result, STAGE_PARTS, STAGE_ROWS_MIN),
            false => cut_into_parts(&result, count_parts(pictures_left, device_count), ROWS_MIN),
        };
        let is_among_last = !self.is_stage_result && pictures_left <= device_count;
        let (made_parts, makers) = loop {
            let (part_sender, part_receiver) = mpsc::unbounded_channel();
            let order = PictureOrder {
                image,
                name: name.to_owned(),
                picture: picture.clone(),
                parts: parts.clone(),
                is_among_last,
                part_sender,
            };
            if self.order_sender.send(order).is_err() {
                return Err(FilterError::Cancelled.into());
            }
            let made_parts = receive_parts(part_receiver, result.shape().height, &on_part).await?;
            // A device that was caught meanwhile may have sent wrong rows of this picture too. Then the picture is made again.
            let makers: BTreeSet<PublicKey> = made_parts.values().map(|part| part.maker).collect();
            self.makers.lock().insert(image, makers.clone());
            if !self.has_false_helper(makers.clone()).await {
                break (made_parts, makers);
            }
        };
        let raster = join_parts(&result, made_parts.into_values().map(|part| part.pixels))?;
        let recipe = self.recipe.clone();
        let encode = move || {
            versions::from_pixels_of_recipe(codec::selftest::here(), picture.description(), &recipe, &raster)
        };
        let version = blocking(encode).await?;
        let file = BlobHash(*blake3::hash(&version.bytes).as_bytes());
        let own_key = self.own_key;
        // The node checks such a version later, like those of other members.
        self.node.enqueue(move |node| node.known_helpers.note_makers(file, makers, own_key));
        Ok(version)
    }
}

/// Into how many parts a picture is to be cut. While there is a picture for each device, cutting would only cost time. The last
/// pictures are cut into two parts for each device, so that all devices finish at about the same time.
fn count_parts(pictures_left: u64, device_count: u64) -> u32 {
    if pictures_left >= device_count {
        return 1;
    }
    (2 * device_count).div_ceil(pictures_left.max(1)) as u32
}

/// Receives parts until all `height` rows of a picture are here. Returns them by their first row.
async fn receive_parts(
    mut part_receiver: mpsc::UnboundedReceiver<Result<MadePart, VersionError>>,
    height: u32,
    on_part: &impl Fn(&MadePart),
) -> Result<BTreeMap<u32, MadePart>, VersionError> {
    let (mut parts_by_row, mut rows_made) = (BTreeMap::new(), 0);
    while rows_made < height {
        let part = part_receiver.recv().await.unwrap_or(Err(FilterError::Cancelled.into()))?;
        rows_made += part.rows.len() as u32;
        on_part(&part);
        parts_by_row.insert(part.rows.start, part);
    }
    Ok(parts_by_row)
}
