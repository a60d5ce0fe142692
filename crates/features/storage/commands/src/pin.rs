//! `pin`: keeps originals on this machine, whatever the album's setting and the limit say.
//!
//! Effects of `pin`: moves a file.

use commands_core::prelude::*;
use commands_core::selection::image_choice::ImageChoice;
use commands_core::selection::select::SelectFlags;

/// Always keep these originals on this computer
///
/// Originals that are not on this computer yet are downloaded. Pinned originals are never freed, even if the album keeps
/// only previews, the storage limit is reached, or you run /freeSpace. To allow freeing them again, use /unpin.
#[derive(Debug, Args)]
#[command(after_help = "Example:
  calotype pin --min-rating 4
  /pin sunset.jpg 'IMG_00*'")]
pub struct Arguments {
    /// Names of images, or patterns
    #[arg(value_name = "NAME", num_args = 1..)]
    pub names: Vec<String>,
    #[command(flatten)]
    pub select: SelectFlags,
}

impl Typed for Arguments {
    arguments_are!([Many(Image)]);

    fn into_task(self, context: &Context<'_>) -> Result<DoorTask> {
        let which =
            ImageChoice { names: self.names, select: self.select }.refuse_if_empty("\0/pin sunset.jpg")?;
        Ok(DoorTask::Ask(Pin { which, pinned: true }.in_album(context.album()).into()))
    }
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Pin {
    pub which: ImageChoice,
    /// `false` takes the pins away.
    pub pinned: bool,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct PinnedImages {
    pub album: String,
    pub pinned: bool,
    pub names: Vec<String>,
    /// Bytes of them that are not here.
    pub missing_bytes: u64,
}

impl Command for Pin {
    const NAME: &str = "pin";
    const ACCESS: Access = Access::Paired;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    selects_by!(which.select, harmless);
    completes_names_in!(which.names);

    const FROM_PAGE: &[PageRule] = &[PageRule::at_home("pin", |page| {
        Ok(Pin { which: page.files()?, pinned: page.get_or("pinned", true)? }.in_album(page.album()?).into())
    })];

    type Scope = OfAlbum;
    type Reply = PinnedImages;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let pinned = self.pinned;
        let find = move |node: &Snapshot| {
            let album = node.album(call.album.as_deref())?;
            let views = self.which.find(node, album)?;
            let sizes: BTreeMap<BlobHash, u64> =
                views.iter().map(|it| (it.image.hash, it.image.size)).collect();
            let missing = sizes.iter().filter(|(blob, _)| !node.engine.is_here(blob));
            let missing_bytes = missing.fold(0, |sum: u64, (_, size)| sum.saturating_add(*size));
            let names = views.into_iter().map(|view| view.name).collect();
            Ok::<_, Failure>((
                PinnedImages { album: album.name().to_owned(), pinned, names, missing_bytes },
                sizes,
            ))
        };
        let (reply, sizes) = call.node.read_snapshot(find).await??;
        let change = move |policy: &mut engine::Policy| match pinned {
            true => policy.pinned.extend(sizes.into_keys()),
            false => policy.pinned.retain(|blob| !sizes.contains_key(blob)),
        };
        node::keep::change_policy(call.node, change).await?;
        Ok(reply)
    }
}

impl Show for PinnedImages {
    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(GivenKeys::of_reply("album pinned names missing_bytes"))
    }

    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        let done = if self.pinned { "pinned" } else { "unpinned" };
        let line = format!("{done} {} in {}", human::list_names(&self.names, 5), clean(&self.album));
        match self.missing_bytes {
            bytes if bytes > 0 && self.pinned => page_with_next(
                format!("{line}; {} to download\n", human::bytes(bytes)),
                "\0/sync waits for them",
            ),
            _ => format!("{line}\n").into(),
        }
    }
}
