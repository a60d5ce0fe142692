//! `show`: draws an image in the terminal. The node only tells where the image's file is; the process of the shell or the
//! prompt draws it. `preview`, `compare` and the gallery ask for files in the same way.
//!
//! Effects of `show`: none.

use crdt::ImageView;
use decoder::Decoder;
use decoder::explain::{self, ExplainedError as _};
use filters::{Recipe, RecipeError};
use node::storage::blobs::discard_if_damaged;
use search_index::index::renewed_preview;

use crate::editing::versions::sizing::recipe_for;
use crate::editing::versions::upright::Wording;
use crate::editing::versions::{read_open_recipe, version_recipe};
use crate::viewing::browse_album;
use crate::viewing::picture_of::PictureOf;
use albums_commands::images::files::lend_copy;
use commands_core::common::transfers;
use commands_core::outsiders::cuts::{Edits, has_hide};
use commands_core::prelude::*;

/// Show an image in the terminal
///
/// The image is drawn as sharply as the terminal allows. calotype uses real pixels if the terminal supports Kitty's
/// protocol, iTerm2's protocol or sixel. Otherwise it uses coloured blocks or, failing that, plain characters.
///
/// A photo is drawn with its edit. With --json, the command prints the path of a copy of the picture. Without a name, it opens /browse.
#[derive(Debug, Args)]
#[command(after_help = "Example:
  calotype show sunset.jpg
  /show dusk.jpg --source --width 60")]
pub struct Arguments {
    /// Name of the image
    pub name: Option<String>,
    /// Columns to use (default: the terminal's)
    #[arg(long, value_name = "COLUMNS", requires = "name", value_parser = clap::value_parser!(u16).range(1..=500))]
    pub width: Option<u16>,
    /// Show the version's source next to it
    #[arg(long, requires = "name")]
    pub source: bool,
}

impl Typed for Arguments {
    arguments_are!([One(Image)]);

    fn into_task(self, context: &Context<'_>) -> Result<DoorTask> {
        let Some(name) = self.name else {
            let hint = "name it, as in \0/show sunset.jpg; only at a terminal does it open \0/browse";
            context.require_screen(|| Failure::new(Code::Usage, "no image is named", hint))?;
            return browse_album::Arguments::default().into_task(context);
        };

        let picture = Picture { name, source: self.source, as_shown: true, ..Picture::default() }
            .in_album(context.album());
        Ok(DoorTask::Show { request: picture.into(), width: self.width })
    }
}

/// Asks for the file of an image, and for that of a second one to show beside it.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Picture {
    pub name: String,
    /// Whether the name of a photo means the edit that the album shows for it.
    pub as_shown: bool,
    /// Whether the second image is the one that this one was made of.
    pub source: bool,
    /// Another image to show beside it.
    pub beside: Option<String>,
    /// Whether to return the images themselves instead of their previews.
    pub whole: bool,
    /// A recipe to apply. The answer has the recipe with numbers in place of images' names.
    pub recipe: Option<String>,
    /// Whether the files are for another program. It then gets read-only copies, not the stored files.
    pub copy: bool,
    /// Whether to return a photo itself if it is here, and its preview otherwise.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub detailed: bool,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct ShownImage {
    pub album: String,
    pub image: PictureFile,
    /// The second image.
    pub source: Option<PictureFile>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub recipe: Option<String>,
    /// For [`PictureOf`] with a recipe: the hash of the image on which `recipe` runs.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub runs_on: Option<Hex<BlobHash>>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct PictureFile {
    pub name: String,
    /// Width of the image itself in pixels; `null` for entries that were added without a file.
    pub width: Option<u32>,
    pub height: Option<u32>,
    pub recipe: Option<String>,
    /// The file, checked just now. For other programs it is a read-only copy that is kept for a day.
    pub path: String,
    /// Whether the file is the preview, with at most 512 pixels a side, and not the image itself.
    pub preview: bool,
    /// Degrees by which it is to be shown turned, clockwise. The file, `width` and `height` are not turned.
    pub turn: u16,
}

impl Command for Picture {
    const NAME: &str = "picture";
    const ACCESS: Access = Access::Terminal;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    needs_one_album!(ReadsFiles);

    type Scope = OfAlbum;
    type Reply = ShownImage;

    fn typed_names(&mut self) -> Option<TypedNames<'_>> {
        Some(TypedNames::new(std::iter::once(&mut self.name).chain(&mut self.beside)))
    }

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let mut file_choice = FileChoice { whole: self.whole, copy: self.copy };
        let detailed = self.detailed;
        let recipe = match &self.recipe {
            Some(text) => Some(read_open_recipe(call.node, call.album.as_deref(), text).await?),
            None => None,
        };
        let find_images = move |node: &Snapshot| {
            let album = node.album(call.album.as_deref())?;
            let mut view = image_named(album, &self.name)?;
            let (stacks, edits) = (node::stacks::current(node, album), Edits::of(album));
            if self.as_shown {
                view = edits.covered_picture(&stacks, view)?;
                view = stacks.shown(album, &view.image.hash).unwrap_or(view);
            }

            let second_image = match &self.beside {
                Some(other) => Some(image_named(album, other)?),
                None if self.source => {
                    // `show --source` is content with previews.
                    let is_for_compare = self.whole;
                    Some(find_source(album, &view, is_for_compare)?)
                }
                None => None,
            };

            // Whoever names a version has not asked for the original.
            let named = std::iter::once(&view).chain(second_image.as_ref().filter(|_| self.beside.is_some()));
            for version in named.filter(|view| view.image.version.is_some()) {
                edits.require_boxes(&stacks, &version.image, "")?;
            }

            let turn_of = |view: &ImageView| album.turn(&view.image.hash);
            let turns = (turn_of(&view), second_image.as_ref().map_or(0, turn_of));
            let steps =
                recipe.map(|recipe| recipe_for(album, &view.image, &recipe, Wording::Typed)).transpose()?;
            let recipe = steps.map(|steps| version_recipe(node, album, &view.image, &steps, Wording::Typed));
            let recipe = recipe.transpose()?.map(|recipe| recipe.to_string());
            Ok::<_, Failure>((album.name().to_owned(), view, second_image, turns, recipe))
        };
        let (album, view, second_image, (turn, second_turn), recipe) =
            call.node.read_snapshot(find_images).await??;

        // Boxes count the pixels of the whole picture.
        file_choice.whole |= recipe.as_deref().is_some_and(has_hide);
        let choice_for = move |view: &ImageView| {
            let is_photo = view.image.shape.as_ref().is_some_and(|shape| shape.media.starts_with("image/"));
            let has_detail = detailed && is_photo && call.node.blobs.has(&view.image.hash.0);
            FileChoice { whole: file_choice.whole || has_detail, ..file_choice }
        };
        for view in std::iter::once(&view).chain(&second_image) {
            let preview =
                view.image.preview.filter(|_| !file_choice.whole && !call.node.blobs.has(&view.image.hash.0));
            let blob = preview.map_or(view.image.hash, |preview| preview.hash);
            match file_choice.whole {
                true => transfers::require(call.node, blob, &view.name, call.progress).await?,
                false => _ = transfers::download(call.node, vec![blob], &view.name, call.progress).await?,
            }
        }
        let image = picture_file(call.node, &view, turn, choice_for(&view)).await?;
        let source = match second_image {
            Some(second) => Some(picture_file(call.node, &second, second_turn, choice_for(&second)).await?),
            None => None,
        };
        let mut files = std::iter::once(&image).chain(&source);
        // Whoever asked for whole images cannot use a preview.
        if let Some(preview) = files.find(|file| file_choice.whole && file.preview) {
            return Err(not_downloaded(&preview.name));
        }
        Ok(ShownImage { album, image, source, recipe, runs_on: None })
    }
}

/// Finds the image that a version was made of. `is_for_compare` says which command asks, for the hint.
fn find_source(album: &Album, view: &ImageView, is_for_compare: bool) -> Result<ImageView> {
    let hint =
        if is_for_compare { "name another image to compare it with" } else { "show it without --source" };
    let Some(version) = &view.image.version else {
        let message = format!("{} was not made of another image", view.name);
        return Err(Failure::new(Code::NotFound, message, hint));
    };
    album.images_of_blob(&version.source).into_iter().next().ok_or_else(|| {
        let message = format!("the image that {} was made of is not in the album any more", view.name);
        Failure::new(Code::NotFound, message, hint)
    })
}

/// Which file of an image is wanted.
#[derive(Clone, Copy)]
pub(crate) struct FileChoice {
    /// Whether to prefer the image itself to its preview.
    pub whole: bool,
    /// Whether to make a read-only copy for another program.
    pub copy: bool,
}

/// Finds the wanted file of an image, or if that is not here the other one: the preview, or the image itself.
pub(crate) async fn picture_file(
    node: &Handle,
    view: &ImageView,
    turn: u16,
    choice: FileChoice,
) -> Result<PictureFile> {
    let preview = view.image.preview.as_ref().map(|preview| (preview.hash, true));
    let mut files: Vec<_> = preview.into_iter().chain([(view.image.hash, false)]).collect();
    if choice.whole {
        files.reverse();
    }
    // A film would take the whole line for hours, and only its preview can be shown.
    if files[0].1 || view.image.size <= store::BLOB_BYTES_MAX {
        transfers::hurry(node, files[0].0);
    }
    let picture_at = |path: PathBuf, is_preview: bool| PictureFile {
        name: view.name.clone(),
        width: view.image.shape.as_ref().map(|shape| shape.width),
        height: view.image.shape.as_ref().map(|shape| shape.height),
        recipe: view.image.version.as_ref().map(|version| version.recipe.clone()),
        path: path.display().to_string(),
        preview: is_preview,
        turn,
    };

    let wants_preview = !choice.whole || !node.blobs.has(&view.image.hash.0);
    if wants_preview && let Some(path) = renewed_preview_file(node, view, choice).await {
        return Ok(picture_at(path, true));
    }
    for (hash, is_preview) in files {
        if let Some(mut path) = intact_path(node, hash).await {
            if choice.copy {
                path = lend_copy(node, &view.image.name, hash, None).await?;
            }
            return Ok(picture_at(path, is_preview));
        }
    }
    Err(not_downloaded(&view.name))
}

/// The preview that this machine has made in place of an outdated one, if it has.
async fn renewed_preview_file(node: &Handle, view: &ImageView, choice: FileChoice) -> Option<PathBuf> {
    let file = view.image.hash;
    let path = renewed_preview(node, &file)?;
    if !choice.copy {
        return Some(path);
    }

    let blobs = node.blobs.clone();
    blocking(move || blobs.lend_made(&file.0, "preview.jpg", &std::fs::read(path).ok()?).ok()).await
}

fn not_downloaded(name: &str) -> Failure {
    let hint = "\0/sync fetches what online members have";
    Failure::new(Code::NotFound, format!("{name} is not downloaded yet"), hint)
}

/// The path of a stored file that is here and undamaged. A damaged one is moved away first.
async fn intact_path(node: &Handle, hash: BlobHash) -> Option<PathBuf> {
    // A film is checked by whoever copies it, since reading it takes minutes.
    if node.blobs.size(&hash.0)? <= store::BLOB_BYTES_MAX {
        discard_if_damaged(node, hash).await;
    }
    node.blobs.path(&hash.0)
}

impl Show for ShownImage {
    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        format!("{}\n", self.caption()).into()
    }
}

impl ShownImage {
    /// `dusk.jpg  768×512  sepia, beside it sunset.jpg`
    pub fn caption(&self) -> String {
        let mut text = shorten(&self.image.name, IMAGE_NAME_COLUMNS);
        if let (Some(width), Some(height)) = (self.image.width, self.image.height) {
            let (width, height) = if self.image.turn % 180 == 90 { (height, width) } else { (width, height) };
            text.push_str(&format!("  {width}×{height}"));
        }
        if let Some(recipe) = &self.image.recipe {
            text.push_str(&format!("  {}", shorten(recipe, 40)));
        }
        if let Some(source) = &self.source {
            text.push_str(&format!(", beside it {}", shorten(&source.name, IMAGE_NAME_COLUMNS)));
        }
        text
    }
}

/// Reads a recipe that the node has completed, for a process that applies it itself. If the recipe has an image of the album as its
/// background, `ask_node` is asked for that image's file, which is then decoded.
pub async fn load_recipe<Answer: Future<Output = Result<ShownImage>>>(
    text: &str,
    album: &str,
    decoder: &Decoder,
    ask_node: impl FnOnce(InAlbum<PictureOf>) -> Answer,
) -> Result<Recipe> {
    let recipe: Recipe = text.parse().map_err(|error: RecipeError| error.failure())?;
    let Some(hash) = recipe.missing_background().map(BlobHash) else { return Ok(recipe) };
    let request = PictureOf { hash: hash.into(), whole: true, steps: None }.in_album(Some(album.into()));
    let PictureFile { name, path, preview, .. } = ask_node(request).await?.image;
    if preview {
        return Err(not_downloaded(&name));
    }
    let bytes_max = decoder.limits().codec.file_bytes_max;
    let file = blocking(move || explain::read_file(path.as_ref(), bytes_max)).await?;
    let background = decoder.decode(&file).await.map_err(|error| error.failure_of(&name))?.decoded.raster;
    blocking(move || recipe.with_background(background)).await.map_err(|error| error.failure_of(&name))
}
