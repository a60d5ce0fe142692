//! `rename-image`: gives images new names.
//!
//! Effects of `rename-image`: none.

use album_import::IMAGE_ENDINGS;
use crdt::note::Field;
use crdt::{Found, ImageView};
use node::stacks::Reach;

use super::writing::{NotedImages, write_notes};
use commands_core::prelude::*;
use commands_core::selection::image_choice::ImageChoice;
use commands_core::selection::select::{NoStacksFlag, SelectFlags};

/// Rename images
///
/// An image keeps its file extension, author, ratings, caption, tags and comments. Members with an older version of
/// calotype still see the old name.
///
/// If you rename several photos, they are numbered as you type their names, or in the album's order if it is arranged, or
/// else by their dates. The name rome gives rome-1.jpg, rome-2.jpg and so on. To choose where the number goes, put # there, as in 2024-###. A photo is renamed together with its RAW file
/// or Live Photo video, and they get the same number.
#[derive(Debug, Args)]
#[command(override_usage = "calotype rename-image [OPTIONS] <NAME>... <NEW>")]
#[command(after_help = "Example:
  calotype rename-image --taken 2024-07 rome
  /renameImage IMG_0042.jpg sunset")]
pub struct Arguments {
    /// Names of images, or patterns; then the new name
    // One argument: clap cannot tell the last of several words where a flag stands between them.
    #[arg(id = "words", value_names = ["NAME", "NEW"], num_args = 1.., required = true)]
    pub words: Vec<String>,
    #[command(flatten)]
    pub select: SelectFlags,
    #[command(flatten)]
    pub stacks: NoStacksFlag,
}

impl Typed for Arguments {
    arguments_are!([Many(Image), One(NewName)]);

    fn into_task(mut self, context: &Context<'_>) -> Result<DoorTask> {
        let new_name = self.words.pop().unwrap_or_default();
        if self.words.is_empty() && !self.select.narrows() {
            let hint = "the new name comes last: \0/renameImage IMG_0042.jpg sunset";
            return Err(Failure::new(Code::Usage, "an image and its new name are needed", hint));
        }
        let which = ImageChoice { names: self.words, select: self.stacks.apply(self.select) };
        Ok(DoorTask::Ask(RenameImage { which, new_name }.in_album(context.album()).into()))
    }
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct RenameImage {
    pub which: ImageChoice,
    pub new_name: String,
}

impl Command for RenameImage {
    const NAME: &str = "rename-image";
    const ACCESS: Access = Access::PairedTemporarily;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    selects_by!(which.select, harmless);
    needs_one_album!(Edits);
    completes_names_in!(which.names);
    changes_album!();

    const FROM_PAGE: &[PageRule] = &[PageRule::at_home("rename-image", |page| {
        Ok(RenameImage { which: page.stacks()?, new_name: page.get("new_name")? }
            .in_album(page.album()?)
            .into())
    })];

    type Scope = OfAlbum;
    type Reply = NotedImages;

    fn typed_file(&self) -> Option<TypedFile> {
        TypedFile::entry(Some(&self.new_name))
    }

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let Self { which, new_name } = self;
        let album = call.album;
        let typed = check::image_name(&new_name)?;
        write_notes(call.node, album, Field::Name, move |node, album, plan| {
            let mut views = which.find_chosen(node, album)?;

            // Photos get the numbers. A version that was selected with its photo keeps its name.
            let stacks = which.select.stacks_that_count(node, album);
            let chosen: BTreeSet<_> = views.iter().map(|view| view.image.hash).collect();
            views.retain(|view| {
                let is_with_photo =
                    stacks.top_above(&view.image.hash).is_some_and(|top| chosen.contains(&top));
                view.image.version.is_none() || !is_with_photo
            });

            if which.has_typed_order() && !is_sorted_by_shell(&which.names) {
                views = which.in_typed_order(album, views);
            } else if which.select.sort.is_none() && which.select.album_order(node, album).is_none() {
                // Scans have no date, and the shell's `*` hands them over letter by letter.
                views.sort_by(|one, other| match (&one.image.taken, &other.image.taken) {
                    (None, None) => terminal::order::compare_names(&one.name, &other.name),
                    (one, other) => (one.is_none(), one).cmp(&(other.is_none(), other)),
                });
            }
            let (numbers, views) = number_pairs(node, album, &which.select, views);
            let count = numbers.iter().copied().max().unwrap_or(0);
            let renamed: BTreeSet<_> = views.iter().map(|view| view.id).collect();
            let (stem, ending) = split_typed(&typed, &views)?;

            // Nobody knows beforehand how many images a pattern or a flag finds. One that is named may be called `Room #5`.
            let is_numbered = count > 1 || (stem.contains('#') && !names_each_image(&which, album));
            for (number, view) in numbers.into_iter().zip(&views) {
                let stem = if is_numbered { numbered(stem, number, count) } else { stem.to_owned() };
                let own_ending = ending_of(&view.image.name);
                let ending = if fits_image(ending, view) { ending } else { own_ending };
                let name = check::image_name(&format!("{stem}{ending}"))?;
                if let Found::One(other) = album.image_named(&name)
                    && other.name == name
                    && !renamed.contains(&other.id)
                {
                    let message = format!("{} has an image {name:?} already", album.name());
                    return Err(Failure::new(
                        Code::Exists,
                        message,
                        "choose another name, or rename that one first",
                    )
                    .because(Reason::ImageExists { name: name.clone() }));
                }
                match album.fact(&view.id).map(|element| element.fact) {
                    Some(Fact::Image(added)) if name != view.image.name => {
                        plan.write(view, &added.name, Some(name))
                    }
                    Some(Fact::Image(added)) => plan.confirm(album, view, &added.name, Some(name)),
                    _ => plan.leave(view),
                }
            }
            Ok(())
        })
        .await
    }
}

/// Whether names come as a shell hands `*` over: letter by letter, with `scan 10` before `scan 2`. Nobody types them so.
fn is_sorted_by_shell(names: &[String]) -> bool {
    let are_by_letters = names.is_sorted() || names.is_sorted_by_key(|name| name.to_lowercase());
    are_by_letters && !names.is_sorted_by(|one, other| terminal::order::compare_names(one, other).is_le())
}

/// Whether the images were chosen one by one, by their names or in the gallery.
fn names_each_image(which: &ImageChoice, album: &Album) -> bool {
    if which.names.is_empty() {
        return which.select.ids.is_some();
    }

    which.names.iter().all(|name| image_named(album, name).is_ok())
}

/// Numbers the images from 1. If stacks count, the other files of their pairs are added, each with the number of its pair.
fn number_pairs(
    node: &Snapshot,
    album: &Album,
    select: &SelectFlags,
    chosen: Vec<ImageView>,
) -> (Vec<usize>, Vec<ImageView>) {
    let stacks = select.stacks_that_count(node, album);
    // The album may have a file of the pair under another name too, which is not meant.
    let pair_of = |view: &ImageView| {
        Some((stacks.photo_of_pair(&view.image.hash)?, node::stacks::stem(&view.image.name)))
    };
    let (chosen_count, mut count, mut numbers_of_pairs) = (chosen.len(), 0, BTreeMap::new());
    let numbered =
        stacks.extend(album, chosen, Reach::Pair).into_iter().enumerate().filter_map(|(index, view)| {
            let pair = pair_of(&view);
            if let Some(number) = pair.as_ref().and_then(|pair| numbers_of_pairs.get(pair)) {
                return Some((*number, view));
            }
            (index < chosen_count).then(|| {
                count += 1;
                numbers_of_pairs.extend(pair.map(|pair| (pair, count)));
                (count, view)
            })
        });
    numbered.unzip()
}

/// The ending of a file's name, with its dot; empty if it has none.
fn ending_of(name: &str) -> &str {
    let ending = name.rfind('.').filter(|dot| *dot > 0).map_or("", |dot| &name[dot..]);
    let is_ending =
        (2..=6).contains(&ending.len()) && ending.bytes().skip(1).all(|byte| byte.is_ascii_alphanumeric());
    if is_ending { ending } else { "" }
}

fn is_same_ending(one: &str, other: &str) -> bool {
    let short = |ending: &str| ending.to_ascii_lowercase().replace("jpeg", "jpg").replace("tiff", "tif");
    short(one) == short(other)
}

/// Whether an image may get this ending: it is the one that it has, or that of its real format.
fn fits_image(ending: &str, view: &ImageView) -> bool {
    let media = view.image.shape.as_ref().and_then(|shape| codec::Media::from_mime(&shape.media));
    let is_true = media.is_some_and(|media| is_same_ending(ending, &format!(".{}", media.extension())));

    is_true || is_same_ending(ending, ending_of(&view.image.name))
}

/// The typed name as stem and ending. Only what fits one of the images is an ending: `St.Peter` has none.
fn split_typed<'a>(typed: &'a str, views: &[ImageView]) -> Result<(&'a str, &'a str)> {
    let ending = ending_of(typed);
    let is_ending = views.iter().any(|view| fits_image(ending, view));
    if !is_ending && IMAGE_ENDINGS.contains(&ending.trim_start_matches('.').to_ascii_lowercase().as_str()) {
        let message = format!("renaming does not convert the file to {ending}");
        return Err(Failure::new(
            Code::Usage,
            message,
            "leave out the file extension: each image keeps its own; \0/save NAME PATH writes a converted copy",
        ));
    }
    Ok(typed.split_at(typed.len() - if is_ending { ending.len() } else { 0 }))
}

/// A stem with a number: in the place of its last run of `#`, or else behind it. All `count` numbers have the same width, so that
/// the names sort as they do.
pub(crate) fn numbered(stem: &str, number: usize, count: usize) -> String {
    let digits = count.to_string().len();
    let Some((before, after)) = stem.rsplit_once('#') else {
        return format!("{stem}-{number:0digits$}");
    };
    let start = before.trim_end_matches('#');
    format!("{start}{number:0width$}{after}", width = digits.max(before.len() - start.len() + 1))
}
