//! `rate-image`: gives images 0 to 5 stars, or takes this user's rating back.
//!
//! Effects of `rate-image`: none.

use node::photos::{PhotoCount, Photos};
use serde_json::json;

use commands_core::prelude::*;
use commands_core::selection::all_albums::{AllAlbumsFlag, ForPhotos};
use commands_core::selection::image_choice::{ImageChoice, means_one_image};
use commands_core::selection::select::SelectFlags;

/// Rate images with 0 to 5 stars
///
/// Each member has one rating per image, and a new rating replaces the old one. To remove your rating, give none as the
/// stars, or use --clear. You can select several images by name, with patterns such as 'IMG*', or with the flags of
/// get-images. One /undo reverts all the ratings of the command.
#[derive(Debug, Args)]
#[command(override_usage = "calotype rate-image [OPTIONS] <NAME>... <STARS>")]
#[command(after_help = "Example:
  calotype rate-image sunset.jpg 5
  calotype rate-image --name 'IMG_00*' none
  /rateImage sunset.jpg moon.jpg 5")]
pub struct Arguments {
    /// Names of images, or patterns; then 0 to 5, or none
    // One argument: clap cannot tell the last of several words where a flag stands between them.
    #[arg(id = "words", value_names = ["NAME", "STARS"], num_args = 1.., required_unless_present = "clear")]
    #[arg(allow_negative_numbers = true)]
    pub words: Vec<String>,
    /// Remove your ratings
    #[arg(long)]
    pub clear: bool,
    #[command(flatten)]
    pub albums: AllAlbumsFlag,
    /// Which images.
    #[command(flatten)]
    pub select: SelectFlags,
}

impl Typed for Arguments {
    arguments_are!([Many(Image), One(Stars)]);

    fn into_task(mut self, context: &Context<'_>) -> Result<DoorTask> {
        let stars = match self.clear {
            true => Stars(None),
            false => {
                let hint = format!("the stars come last: {}", corrected_line(&self.words));
                parse_stars(&self.words.pop().unwrap_or_default())
                    .map_err(|failure| Failure { hint, ..failure })?
            }
        };
        let (album, which) =
            (self.albums.label(context), ImageChoice { names: self.words, select: self.select });
        Ok(DoorTask::Ask(
            RateImage { which: which.refuse_if_empty("\0/rateImage sunset.jpg 5")?, stars }
                .in_album(album)
                .into(),
        ))
    }
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct RateImage {
    pub which: ImageChoice,
    pub stars: Stars,
}

/// A rating to give; `None` takes this user's rating back.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Stars(pub Option<u8>);

/// The best rating.
const STARS_MAX: u8 = 5;

fn parse_stars(text: &str) -> Result<Stars> {
    match text.parse::<u8>() {
        Ok(n) if n <= STARS_MAX => Ok(Stars(Some(n))),
        _ if text == "none" => Ok(Stars(None)),
        _ => {
            let message = format!("{text:?} is not a rating: give 0 to 5 stars, or none");
            Err(Failure::new(Code::Usage, message, "the stars come last"))
        }
    }
}

/// An example with the first name and the stars among these words, which do not end in a rating.
fn corrected_line(words: &[String]) -> String {
    let stars = words.iter().find(|word| parse_stars(word).is_ok()).map_or("5", String::as_str);
    let name = words.iter().find(|word| *word != stars && word.parse::<f64>().is_err());

    format!("\0/rateImage {} {stars}", as_argument(name.map_or("NAME", String::as_str)))
}

impl RateImage {
    /// `None` takes this user's rating back.
    pub fn new(name: impl Into<String>, stars: Option<u8>) -> Self {
        Self { which: ImageChoice::from_names(vec![name.into()]), stars: Stars(stars) }
    }
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct RatedImage {
    pub album: String,
    pub name: String,
    /// The ratings of all members, this user's included.
    pub rating: Rating,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct RatedImages {
    pub album: String,
    /// The stars that were given; `null` if ratings were taken back.
    pub stars: Option<u8>,
    pub rated: Vec<RatedEntry>,
    /// How many photos these files belong to.
    pub photos: PhotoCount,
    /// Id of the command, hex, if it wrote something. Only the gallery reads it.
    #[serde(skip)]
    pub command: Option<String>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct RatedEntry {
    pub name: String,
    pub hash: Hex<BlobHash>,
    pub rating: Rating,
}

reply_forms! {
    pub enum RateReply {
        One(RatedImage),
        Many(RatedImages),
    }
}

impl Command for RateImage {
    const NAME: &str = "rate-image";
    const ACCESS: Access = Access::PairedTemporarily;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    selects_by!(which.select, harmless);
    needs_one_album!(Edits);
    completes_names_in!(which.names);
    changes_album!();

    type Scope = OfAlbum;
    type Reply = RateReply;

    fn for_photos(&self) -> Option<ForPhotos> {
        let which = self.which.clone().with_stacks(true);
        Some(ForPhotos { command: "rate", fields: json!({"stars": self.stars}), which })
    }

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let is_single_name = match super::only_name(&self.which) {
            Some(name) => means_one_image(call.node, call.album.as_deref(), name).await?,
            None => false,
        };
        let mut ratings = rate_images(call.node, call.album, self.which, self.stars).await?;

        // The answer to a pattern is a list, also if it matches a single image.
        Ok(match ratings.rated.pop_if(|_| is_single_name) {
            Some(RatedEntry { name, rating, .. }) => RatedImage { album: ratings.album, name, rating }.into(),
            None => ratings.into(),
        })
    }
}

async fn rate_images(
    node: &Handle,
    album_label: Option<AlbumLabel>,
    which: ImageChoice,
    stars: Stars,
) -> Result<RatedImages> {
    let stars = stars.0;
    // `parse_stars` has checked this, but anything can be written to the socket.
    if let Some(stars) = stars.filter(|stars| *stars > STARS_MAX) {
        let message = format!("{stars} stars are more than there are");
        return Err(Failure::new(Code::Usage, message, "rate from 0 to 5: \0/rateImage NAME 4"));
    }
    let plan_ratings = move |node: &Snapshot| {
        let album = node.album(album_label.as_deref())?;
        rights::require_role(node, album, Role::Viewer)?;
        let images = which.find(node, album)?.into_iter().map(|view| (view.name, view.image.hash));
        let mut images: Vec<(String, BlobHash)> = images.collect();
        // It has taken over the memory of the views.
        images.shrink_to_fit();
        let (id, me) = (album.id(), node.user());
        // Images with the same bytes share their rating, whatever their names.
        let files: BTreeSet<BlobHash> = images.iter().map(|(_, hash)| *hash).collect();
        // A new rating replaces the former ones: one edit adds it and removes them.
        let former_ratings =
            files.iter().flat_map(|hash| me.map(|me| album.rating_ids(&me, hash)).unwrap_or_default());
        let former_ratings = former_ratings.collect();
        let now = clock_ms();
        let new_ratings = match stars {
            Some(stars) => files.iter().map(|hash| Fact::Rating { image: *hash, stars, at: now }).collect(),
            None => Vec::new(),
        };
        Ok(((images, album.name().to_owned()), id, Wish::draft(new_ratings, former_ratings)))
    };
    let ((images, album), edit) = plan_edit(node, Origin::Person, plan_ratings).await?;
    // Writes nothing if there was no rating to take back.
    let (id, command) = (edit.album(), edit.write(node).await?);
    let read_ratings = move |node: &Snapshot| {
        let album_now = album_here(node, id)?;
        let photos = Photos::of_album(node, album_now).count_touched(images.iter().map(|(_, file)| *file));
        let rated = images.into_iter().map(|(name, hash)| {
            let rating = node.rating(album_now, &hash);
            RatedEntry { name, hash: hash.into(), rating }
        });
        Ok(RatedImages {
            album,
            stars,
            rated: rated.collect(),
            photos,
            command: command.map(|command| command.hex()),
        })
    };
    node.read_snapshot(read_ratings).await?
}

impl Show for RatedImage {
    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        let name = clean(&self.name);
        let change_text = match self.rating.mine {
            Some(stars) => format!("rated {name} {}", human::count(stars.into(), "star", "stars")),
            None => format!("took back your rating of {name}"),
        };
        let average = match self.rating.mean {
            Some(mean) => {
                format!("average {mean:.2} of {}", human::count(self.rating.count, "rating", "ratings"))
            }
            None => "no ratings left".to_owned(),
        };
        page_with_next(format!("{change_text} in {}; {average}", clean(&self.album)), "\0/getImages")
    }

    fn brief_page(&self, _paint: Paint) -> Option<Page> {
        let stars = human::count(self.rating.mine?.into(), "star", "stars");
        let mut out = format!("rated {} {stars} in {}", clean(&self.name), clean(&self.album));

        // The average of one rating is no news.
        if let Some(mean) = self.rating.mean.filter(|_| self.rating.count > 1) {
            out += &format!("; average {mean:.2}");
        }
        Some(page_with_next(out, "\0/getImages"))
    }
}

impl Show for RatedImages {
    fn changed_photo_count(&self) -> Option<u64> {
        Some(self.photos.get())
    }

    fn undo_id(&self) -> Option<&str> {
        self.command.as_deref()
    }

    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        // Twins differ only by the digits behind their name.
        let mut seen = BTreeSet::new();
        let names: Vec<String> = self
            .rated
            .iter()
            .filter(|it| seen.insert((&it.hash, it.name.split('~').next())))
            .map(|image| image.name.clone())
            .collect();
        let count = self.photos;
        let (names, album) = (human::list_names(&names, 5), clean(&self.album));
        let change_text = match self.stars {
            Some(stars) => {
                format!("rated {count} {} in {album}: {names}", human::count(stars.into(), "star", "stars"))
            }
            None => format!("took back your ratings of {count} in {album}: {names}"),
        };
        page_with_next(change_text, "\0/getImages, \0/undo")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_rating_is_a_whole_number_from_0_to_5_or_none() {
        for (text, expect) in [("0", Some(0)), ("5", Some(5)), ("none", None)] {
            assert_eq!(parse_stars(text).unwrap(), Stars(expect));
        }
        for wrong in ["6", "-1", "4.5", "", "sunset.jpg"] {
            assert_eq!(parse_stars(wrong).unwrap_err().code, Code::Usage, "{wrong}");
        }
    }
}
