//! `filter`: makes filtered *versions* of one image or of many, and adds them to the album as one command. This machine makes them,
//! or a job service (the *lab*), or members who share work.
//!
//! This file has the arguments, and the requests that they become: [`Filter`] for one image, and [`FilterMany`] for `--all`,
//! several names or a pattern.
//! The node (the running peer) carries a request out in these steps:
//! 1. `plan.rs` finds the images that are still to be filtered (only for many).
//! 2. `making.rs` makes their versions, and `progress.rs` tells the user how far that is.
//! 3. The versions are added to the album, and `report.rs` says what came of each image.
//!
//! With `--show` or `--separate` the request is [`EditPhotos`] (`edit/`) instead.
//!
//! Effects of `filter`: adds a file.

mod edit;
mod making;
mod named;
mod plan;
mod progress;
mod report;

use crdt::fact::Image;
use decoder::explain::ExplainedError as _;
use filters::FilterError;
use filters::vocabulary;
use node::together::SharedWork;

use self::making::{VersionMaker, filter_images, filter_one};
use self::named::images_to_filter;
use self::plan::{Planned, Wanted, plan};
use crate::editing::generated_background::BackgroundWish;
use crate::editing::lab::{Lab, Order, names_algorithm, spell_for_lab};
use crate::editing::nobody::{
    NobodyFound, source_without_person, sources_with_more_frames, sources_without_person,
};
use crate::editing::together;
use crate::editing::versions::sizing::{offer_stronger, read_size};
use crate::editing::versions::upright::Wording;
use crate::editing::versions::{make_version, progress_reporter, read_recipe};
use albums_commands::images::adding::{
    IfKnown, add_images, check_image_name, entries_of, require_right_to_add,
};
use commands_core::arguments::offered_line::flag_with_value;
use commands_core::arguments::recipe_words::{has_comparative, open_form};
use commands_core::outsiders::cuts::has_hide;
use commands_core::prelude::*;
use commands_core::selection::image_choice::{ImageChoice, looks_like_pattern, means_one_image};
use commands_core::selection::select::{FilterChoice, SelectFlags};

pub use self::edit::merging;
pub use self::edit::{EditKind, EditPhotos, Overruling};
pub(crate) use self::edit::{recipe::preview_of_edit, winner};
pub use self::report::{
    FailedVersion, FilterRemarks, FilterReply, FilteredImage, FilteredImages, KnownVersion,
};
pub use crate::editing::together::Share;

/// Add filtered versions of images; the originals do not change
///
/// A recipe is one filter, or several joined with +. /filters lists them, and /preview shows the result without adding
/// anything.
///
/// Type a filter in everyday words, such as `blur 3` and `rotate left`, by its name in the gallery's editor, or as
/// FILTER[:parameters]. A length that you leave out grows with the photo: `blur` is blur:8 on a photo of 4000 pixels. With
/// --lab it is the value that /filters -v shows.
///
/// Give the names of one or more images, or patterns such as 'IMG*'. With --all, the recipe is applied to every image that
/// matches the selection flags. Patterns and --all select only originals, unless you use --filter. Images that already have
/// this version are skipped.
///
/// If an image cannot be filtered, it is listed in the output, the other images are still filtered, and the exit code is 7.
/// If you press Ctrl-C, the finished versions are kept. One /undo reverts the whole command.
///
/// --show edits the photos. It adds the recipe to each photo's current edit, applies all the steps to the original, and makes
/// the album show the result. A step replaces the earlier one of its kind, as `vivid 50%` replaces any look, and `vivid 0%`
/// takes it off. like:NAME copies the look and the sliders of another photo, except exposure and warmth. What was cropped or
/// hidden stays so. The earlier edit goes to the trash, unless somebody has named it, rated it or written about it. Among many
/// photos, those that would not change are skipped. A recipe with `hide` is shown without --show too, and every later
/// version gets its boxes.
///
/// --separate adds the result as a separate photo, for example to cut each print out of a scan.
///
/// Filtering a video needs ffmpeg. The result keeps the sound, and nobody can verify it. `hide` is refused for a video.
///
/// With --lab, a job service does the work (see docs/lab/job-service.md). As a check, this computer also computes one of the versions.
/// If the two results differ, nothing from the service is added. The recipe can also be NAME:TEXT, which runs an algorithm
/// that one of the service's workers offers. Nobody can verify such a version. With background:NAME:TEXT, the algorithm
/// generates a picture, which is added to the album and placed behind the person.
///
/// With --together, members who are online and have turned on the setting share_work compute some of the versions, or parts
/// of one large image. As a check, this computer also computes some of their pixels and compares them.
#[derive(Debug, Args)]
#[command(override_usage = "calotype filter [OPTIONS] [NAME]... <RECIPE>")]
#[command(after_help = "Example:
  /filter sunset.jpg sepia
  /filter sunset.jpg black and white, then crop square
  calotype filter sunset.jpg moon.jpg enhance
  calotype filter sunset.jpg brighter --show
  calotype filter sunset.jpg grayscale+blur:2 --as dusk.jpg
  calotype filter --all enhance --show
  calotype filter 'IMG*' like:sunset.jpg --show
  calotype filter scan.jpg crop:0,0,1800,1200 --separate --as 1974.jpg
  calotype filter sepia --min-rating 4
  calotype filter --all oil:6 --lab http://studio:8480
  calotype filter sunset.jpg 'dream:a castle in fog' --lab https://lab.example.org
  calotype filter anna.jpg 'background:dream:a beach' --lab http://studio:8480
  calotype filter --all style:starry --together
  /filter resize:1024 --by bob --name 'IMG*'")]
#[allow(
    rustdoc::broken_intra_doc_links,
    reason = "these comments are the help, where brackets mark what may be left out"
)]
pub struct Arguments {
    /// Names of images or patterns (omit them with --all or a selection flag), followed by the recipe
    // One argument: clap cannot tell the last of several words where a flag stands between them.
    #[arg(id = "words", value_names = ["NAME", "RECIPE"], num_args = 1.., required = true)]
    pub words: Vec<String>,
    /// Apply the recipe to each photo's current edit, and show the result in the album
    #[arg(long, conflicts_with_all = ["lab", "together"])]
    pub show: bool,
    /// Name of the new version
    #[arg(long = "as", value_name = "NAME2", conflicts_with = "all")]
    pub new_name: Option<String>,
    /// Filter every image; a selection flag such as --tag needs no --all
    #[arg(long)]
    pub all: bool,
    /// Compute the versions on the job service at this address
    #[arg(long, value_name = "URL")]
    pub lab: Option<String>,
    /// Share the work with online members who have turned on share_work
    #[arg(long, conflicts_with = "lab")]
    pub together: bool,
    /// Which of them.
    #[command(flatten)]
    pub select: SelectFlags,
    /// Add the result as a separate photo
    #[arg(long, conflicts_with_all = ["show", "lab", "together"])]
    pub separate: bool,
}

impl Typed for Arguments {
    arguments_are!([Many(Image), One(Recipe)]);

    fn into_task(mut self, context: &Context<'_>) -> Result<DoorTask> {
        let recipe = self.words.pop().unwrap_or_default();
        // A selection needs no `--all`.
        self.all |= self.words.is_empty() && self.new_name.is_none() && self.select.narrows();
        self.check_recipe(&recipe)?;

        let Self { words: names, new_name, all, lab, together, mut select, show, separate } = self;
        let is_one_image = matches!(&names[..], [name] if new_name.is_some() || !looks_like_pattern(name));

        let usage = |message: &str, hint: &str| Err(Failure::new(Code::Usage, message, hint));
        if names.is_empty() && !all {
            return usage(
                "which image is to be filtered?",
                "\0/filter NAME RECIPE, or \0/filter --all RECIPE for every image",
            );
        }
        if !names.is_empty() && all {
            return usage("--all takes a recipe and no name", "leave --all out: \0/filter 'IMG*' RECIPE");
        }
        if is_one_image && select != SelectFlags::default() {
            return usage(
                "these flags choose among several images, but one is named",
                "\0/filter RECIPE with them, or \0/filter NAME RECIPE without",
            );
        }
        if !is_one_image && new_name.is_some() {
            return usage(
                "--as fits one image only",
                "leave it out; each version is then named after its original",
            );
        }

        if all {
            // Without `--filter`, only originals are filtered.
            select.filter = select.filter.or(Some(FilterChoice::None));
        }
        let new_name = new_name.map(|name| check::image_name(&name)).transpose()?;
        let (album, wording) = (context.album(), Wording::Typed);

        // `a bit brighter` after `brighter` must not replace the larger value by the smaller one.
        let replaces = !has_comparative(context.typed_words.iter().map(String::as_str));

        // A box in a version that the album does not show would hide nothing.
        let hides = !names_algorithm(&recipe) && has_hide(&open_form(&recipe).unwrap_or_default());
        if hides && (lab.is_some() || together) {
            return usage(
                "a box is a part of the photo's edit, which this computer makes",
                "leave out --lab and --together",
            );
        }

        let request: Request = if show || separate || hides {
            EditPhotos {
                which: ImageChoice { names, select },
                recipe,
                new_name,
                kind: if separate { EditKind::Separate } else { EditKind::Show },
                replaces,
                wording,
                is_previewed: false,
                began_from: None,
                overruling: Overruling::Nothing,
                in_sight: Default::default(),
            }
            .in_album(album)
            .into()
        } else if is_one_image {
            Filter { name: names[0].clone(), recipe, new_name, lab, together, wording }.in_album(album).into()
        } else {
            FilterMany { names, recipe, select, lab, together, wording }.in_album(album).into()
        };
        Ok(DoorTask::Ask(request))
    }
}

impl Arguments {
    /// Checks the form of the recipe. The node reads it in full. `self.words` are the words before it.
    fn check_recipe(&self, recipe: &str) -> Result<()> {
        if self.lab.is_some() && (names_algorithm(recipe) || BackgroundWish::parse(recipe).is_some()) {
            return Ok(());
        }
        let Err(wrong_recipe) = open_form(recipe) else { return Ok(()) };

        // The last word is often no misspelt filter but the name of an image: the filter was forgotten, or came first.
        let looks_like_image =
            !recipe.contains([':', '+']) && (recipe.contains('.') || looks_like_pattern(recipe));
        let is_only_word = self.words.is_empty() && !self.all;
        let name = quote_if_needed(recipe);

        let failure = if looks_like_image || is_only_word {
            let hint = format!("it comes last, as in \0/filter {name} sepia; \0/filters lists them");
            Failure::new(Code::Usage, format!("no filter is named for {name}"), hint)
        } else {
            wrong_recipe
        };
        Err(failure)
    }
}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Filter {
    pub name: String,
    pub recipe: String,
    pub new_name: Option<String>,
    /// Address of a job service that makes the version.
    pub lab: Option<String>,
    /// Whether members who share work help.
    pub together: bool,
    pub wording: Wording,
}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct FilterMany {
    /// Names of images, or patterns. Without any, `select` alone chooses.
    pub names: Vec<String>,
    pub recipe: String,
    pub select: SelectFlags,
    /// Address of a job service that makes them.
    pub lab: Option<String>,
    /// Whether members who share work help.
    pub together: bool,
    pub wording: Wording,
}

impl Command for Filter {
    const NAME: &str = "filter";
    const ACCESS: Access = Access::Terminal;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    completes_names_in!(name);
    changes_album!();

    type Scope = OfAlbum;
    type Reply = FilteredImage;

    fn typed_file(&self) -> Option<TypedFile> {
        TypedFile::entry(self.new_name.as_ref())
    }

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        Box::pin(self.make(call.album.clone(), call.node, call.progress)).await
    }
}

impl Filter {
    async fn make(
        self,
        album_label: Option<AlbumLabel>,
        node: &Handle,
        progress_sender: &ProgressSender,
    ) -> Result<FilteredImage> {
        let Filter { name, recipe, new_name, lab, together, wording } = self;
        let album = album_label;
        let (album, lab) = (album.as_deref(), lab.as_deref());
        let id = require_right_to_add(node, album.map(AlbumLabel::from)).await?;
        let new_name = new_name.as_deref().map(check_image_name).transpose()?;

        let mut text = match lab {
            Some(lab) => Box::pin(spell_for_lab(node, id, lab, &recipe)).await,
            None => open_form(&recipe)?,
        };
        let mut hint = None;
        if !names_algorithm(&text) {
            let size = read_size(node, id, &name, wording).await?;
            let flags = Vec::from_iter(lab.map(|lab| flag_with_value("lab", lab)));
            hint = offer_stronger(&text, size, "\0/filter", &[name.as_str()], &flags);
            text = vocabulary::complete(&text, size);
        }

        // A wrong recipe is refused before the photo is fetched.
        let (order, (source_name, source)) = if let Some(lab) = lab
            && let Some(wish) = BackgroundWish::read(node, id, &text).await?
        {
            let (source_name, source) = find_source(node, id, name, progress_sender).await?;
            let recipe = wish.generate(node, id, &source, lab, progress_sender).await?;
            (Order::Filters(recipe), (source_name, source))
        } else {
            let order = match lab {
                Some(_) => Order::read(node, album, &text).await?,
                None => Order::Filters(read_recipe(node, album, &text).await?),
            };
            (order, find_source(node, id, name, progress_sender).await?)
        };

        let picture = source.clone();
        let fit = move |node: &Snapshot| order.fitted(node, album_here(node, id)?, &picture, wording);
        let order = node.read_snapshot(fit).await??;

        let image_count = 1;
        let maker = open_maker(node, id, lab, together, order, image_count).await?;
        let version = match &maker {
            VersionMaker::ThisMachine(recipe) => {
                let on_progress = progress_reporter(progress_sender);
                make_version(node, &source, recipe.clone(), progress_sender, on_progress).await
            }
            _ => filter_one(node, (source_name.clone(), source), progress_sender, &maker).await,
        };
        let lab_notes = maker.leave().await;

        let version = version?.ok_or_else(|| FilterError::Cancelled.failure())?;
        let mut reply = add_version(node, id, source_name, version, new_name).await?;
        let hint = hint.filter(|_| wording == Wording::Typed);
        reply.remarks = FilterRemarks { lab_notes, hint, ..reply.remarks };
        Ok(reply)
    }
}

/// Finds the image that a name means, with its full name. Its bytes are fetched if they are not here.
async fn find_source(
    node: &Handle,
    id: AlbumId,
    name: String,
    progress_sender: &ProgressSender,
) -> Result<(String, Image)> {
    let view = node.read_snapshot(move |node| image_named(album_here(node, id)?, &name)).await??;
    commands_core::common::transfers::require(node, view.image.hash, &view.name, progress_sender).await?;
    Ok((view.name, view.image))
}

/// Adds a finished version of the image named `source` to the album.
pub(crate) async fn add_version(
    node: &Handle,
    id: AlbumId,
    source: String,
    mut version: Image,
    new_name: Option<String>,
) -> Result<FilteredImage> {
    version.name = new_name.unwrap_or(version.name);
    let hash = version.hash;
    let made = version.clone();
    let outcome = add_images(node, id, vec![(source.clone(), version)], IfKnown::LeaveOut).await?;
    let read_entry = move |node: &mut Node| {
        let album = node.engine.album(&id)?;
        let view = album.images_of_blob(&hash).into_iter().next()?;
        let filtered = FilteredImage {
            album: album.name().to_owned(),
            image: node.image_entry(album, &view),
            source,
            new: !outcome.added.is_empty(),
            remarks: FilterRemarks::default(),
        };
        Some((filtered, view.image))
    };
    let (filtered, stored) = node.with(read_entry).await?.ok_or_else(|| {
        let message = "the version was removed as it was added";
        Failure::new(Code::NotFound, message, "\0/getImages shows what is here")
    })?;

    // Two photos can give the same file, as when a background covers both. The album's entry then describes the other photo.
    let source_of = |image: &Image| image.version.as_ref().map(|version| version.source);
    let is_of_other_photo = !filtered.new && source_of(&stored) != source_of(&made);
    let same_file_as = is_of_other_photo.then(|| filtered.image.name.clone());

    let nobody_found = Vec::from_iter(Box::pin(source_without_person(node, id, made)).await);
    let first_frame_only =
        Box::pin(sources_with_more_frames(node, id, std::slice::from_ref(&filtered.image))).await;
    let remarks = FilterRemarks {
        nobody: NobodyFound { nobody_found },
        first_frame_only,
        same_file_as,
        ..FilterRemarks::default()
    };
    Ok(FilteredImage { remarks, ..filtered })
}

impl Command for FilterMany {
    const NAME: &str = "filter-many";
    const ACCESS: Access = Access::Terminal;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const IS_AWAITED_AFTER_STOP: bool = true;
    selects_by!(select, harmless);
    completes_names_in!(names);
    changes_album!();

    type Scope = OfAlbum;
    type Reply = FilterReply;

    fn access(&self) -> Access {
        // No browser may make this computer contact an address, or hand out work.
        if self.lab.is_some() || self.together { Self::ACCESS } else { Access::PairedTemporarily }
    }

    async fn run(mut self, mut call: Call<'_>) -> Result<Self::Reply> {
        // `a[1].jpg` looks like a pattern. If an image has that name, the reply is that for one image.
        if let [name] = &self.names[..]
            && !self.select.narrows()
            && means_one_image(call.node, call.album.as_deref(), name).await?
        {
            let name = name.clone();
            let FilterMany { recipe, lab, together, wording, .. } = self;
            let album = call.album;
            let filter = Filter { name, recipe, new_name: None, lab, together, wording }.in_album(album);
            return filter.run(call.node, call.progress).await.map(FilterReply::One);
        }

        let id = require_right_to_add(call.node, call.album.clone()).await?;
        // The current album may change while this command runs.
        call.album = Some(id.into());
        if !self.names.is_empty() {
            let choice = ImageChoice { names: std::mem::take(&mut self.names), select: self.select };
            let find_images = move |node: &Snapshot| images_to_filter(node, album_here(node, id)?, &choice);
            self.select = SelectFlags::of_entries(call.node.read_snapshot(find_images).await??);
        }

        if let Some(lab) = &self.lab {
            self.recipe = Box::pin(spell_for_lab(call.node, id, lab, &self.recipe)).await;
        }
        if let Some(lab) = &self.lab
            && let Some(wish) = BackgroundWish::read(call.node, id, &self.recipe).await?
        {
            // All images get the same background, which is generated for the first of them.
            let (album, first_image) = self.first_image(call.node, id).await?;
            let Some(photo) = first_image else {
                return Ok(FilteredImages { album, recipe: self.recipe, ..FilteredImages::default() }.into());
            };
            self.recipe = wish.generate(call.node, id, &photo, lab, call.progress).await?.to_string();
        }

        let wording = self.wording;
        let mut report =
            Box::pin(self.add_versions(call.album.clone(), call.node, id, call.progress)).await?;
        report.remarks.first_frame_only =
            Box::pin(sources_with_more_frames(call.node, id, &report.made)).await;
        if wording == Wording::Typed {
            report.remarks.nobody = sources_without_person(call.node, id, &report.made, call.progress).await;
        }
        report.into_result(wording).map(FilterReply::Many)
    }
}

impl FilterMany {
    /// The album's name, and the first of the selected images that filters can work on.
    async fn first_image(&self, node: &Handle, id: AlbumId) -> Result<(String, Option<Image>)> {
        let select = self.select.clone();
        let is_picture = |image: &Image| {
            image.shape.as_ref().is_some_and(|shape| codec::Media::from_mime(&shape.media).is_some())
        };

        let find_image = move |node: &Snapshot| {
            let album = album_here(node, id)?;
            let mut images = select.find(node, album)?.views.into_iter().map(|view| view.image);
            Ok((album.name().to_owned(), images.find(is_picture)))
        };
        node.read_snapshot(find_image).await?
    }

    async fn add_versions(
        self,
        album_label: Option<AlbumLabel>,
        node: &Handle,
        id: AlbumId,
        progress_sender: &ProgressSender,
    ) -> Result<FilteredImages> {
        let wording = self.wording;
        let wanted = Wanted::read(node, album_label.as_deref(), &self.recipe, self.lab.is_some()).await?;
        let select = self.select;
        let find_images = move |node: &Snapshot| plan(node, album_here(node, id)?, &select, &wanted, wording);
        let Planned { mut report, batches, hint } = node.read_snapshot(find_images).await??;

        let mut versions = Vec::new();
        let mut lab_notes = Vec::new();
        for (order, images) in batches {
            if progress_sender.is_closed() {
                report.left += images.len() as u64;
                continue;
            }

            let opened =
                open_maker(node, id, self.lab.as_deref(), self.together, order, images.len() as u64).await;
            let maker = match opened {
                Ok(maker) => maker,
                Err(failure) if versions.is_empty() => return Err(failure),
                // The versions of the earlier batches still have to be added.
                Err(failure) => {
                    let failed = |(source, _)| FailedVersion::new(source, failure.clone());
                    report.failed.extend(images.into_iter().map(failed));
                    continue;
                }
            };
            let made = filter_images(node, images, progress_sender, &maker).await;
            versions.extend(made.versions);
            report.failed.extend(made.failed);
            report.left += made.left;

            if let VersionMaker::Together(shared_work) = &maker {
                add_shares(&mut report.shares, together::list_shares(shared_work));
            }
            lab_notes.extend(maker.leave().await);
        }

        let outcome = add_images(node, id, versions, IfKnown::LeaveOut).await?;
        report.already.extend(outcome.known.into_iter().map(KnownVersion::from));
        let read_entries = move |node: &mut Node| {
            report.made = entries_of(node, album_here(node, id)?, &outcome.added);
            report.command = outcome.command.map(|command| command.hex());
            report.remarks = FilterRemarks { lab_notes, hint, ..FilterRemarks::default() };
            Ok::<_, Failure>(report)
        };
        node.with(read_entries).await?
    }
}

/// Chooses who makes the versions of one batch.
async fn open_maker(
    node: &Handle,
    id: AlbumId,
    lab: Option<&str>,
    together: bool,
    order: Order,
    image_count: u64,
) -> Result<VersionMaker> {
    let maker = match (lab, order.with_background(node, id).await?) {
        (Some(url), order) => VersionMaker::Lab(Lab::open(node, id, url, order).await?),
        (None, Order::Filters(recipe)) if together => {
            VersionMaker::Together(Box::new(SharedWork::begin(node, id, recipe, image_count).await))
        }
        (None, Order::Filters(recipe)) => VersionMaker::ThisMachine(recipe),
        (None, Order::Algorithm(_)) => {
            return Err(Failure::new(Code::Usage, "an algorithm needs a job service", "name it with --lab"));
        }
    };
    Ok(maker)
}

/// Each helper is listed once, also if it has worked on several batches.
fn add_shares(shares: &mut Vec<Share>, more: Vec<Share>) {
    for share in more {
        match shares.iter_mut().find(|earlier| earlier.helper == share.helper) {
            Some(earlier) => earlier.pixels += share.pixels,
            None => shares.push(share),
        }
    }
}
