//! `info`: shows all that is known about one image.
//!
//! Effects of `info`: none.

use commands_core::selection::entries::taken_text;
use std::io::{Read as _, Seek as _, SeekFrom};
use std::path::Path;

use crdt::note::Field;
use node::stacks::Part;
use search_index::index::camera_name;

use crate::images::details::{ImageDetails, details_of};
use crate::notes::comments::comment_lines;
use crate::notes::source::CameFrom;
use commands_core::changes::carried::CarriedBy;
use commands_core::changes::overruled::OverruledWork;
use commands_core::common::recoverable::Recoverable;
use commands_core::prelude::*;
use commands_core::selection::entries::{rating_text, remarks_with, word_lines};
use search_index::camera_facts;
use search_index::camera_facts::{Place, PlaceAndCamera};

/// How much of the beginning and of the end of a file is searched for EXIF, in bytes. WebP and some PNG have it last.
const SEARCHED_BYTES: u64 = 1 << 20;

/// Show an image's camera, date, place, captions, stars, versions
///
/// The output says where the date and the location came from: the file, a sidecar, a Google or iCloud export, or a member.
///
/// The lens and the exposure are read from the original, if it is on this computer. The location and the camera can also
/// come from other members.
#[derive(Debug, Clone, PartialEq, Args, Serialize, Deserialize)]
#[command(after_help = "Example:
  calotype info sunset.jpg --json
  /info sunset.jpg")]
pub struct Info {
    /// Name of the image
    pub name: String,
}

impl Typed for Info {
    arguments_are!([One(Image)]);
    asks_as_typed!();
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct ImageInfo {
    #[serde(flatten)]
    pub details: ImageDetails,
    /// The name under which it was added.
    pub added_as: String,
    /// When the file says that it was taken, whatever was mended since.
    pub taken_by_file: Option<String>,
    pub taken_from: Option<CameFrom>,
    pub place: Option<Place>,
    /// Latitude and longitude, in degrees.
    pub position: Option<(f64, f64)>,
    pub place_from: Option<CameFrom>,
    /// Maker and model.
    pub camera: Option<String>,
    pub lens: Option<String>,
    pub exposure: Exposure,
    /// Changes that do not show because they lost a conflict.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub overruled: Vec<OverruledWork>,
    #[serde(flatten)]
    pub carried: CarriedBy,
    /// The originals that no member has, but a backup, an export or another computer's vault.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub recoverable: Vec<Recoverable>,
}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Exposure {
    pub seconds: Option<f64>,
    /// The f-number.
    pub aperture: Option<f64>,
    pub iso: Option<u32>,
    /// In millimetres.
    pub focal_length: Option<f64>,
}

impl Command for Info {
    const NAME: &str = "info";
    const ACCESS: Access = Access::PairedTemporarily;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const ONLY_LOOKS: bool = true;
    needs_one_album!(ReadsFiles);
    completes_names_in!(name);

    const FROM_PAGE: &[PageRule] = &[PageRule::anywhere("info", |page| {
        Ok(Info { name: page.one_image()? }.in_album(page.album()?).into())
    })
    .with_details()];

    type Scope = OfAlbum;
    type Reply = ImageInfo;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let read_details = move |node: &Snapshot| {
            let album = node.album(call.album.as_deref())?;
            let view = image_named(album, &self.name)?;
            let details = details_of(node, album, &view);
            let overruled = OverruledWork::at_photo(node, album, &view);
            let (file, taken) = (view.image.hash, view.image.taken.as_deref());
            let taken_from = taken.map(|taken| CameFrom::of(node, album, &file, Field::Taken, taken));
            let top = node::stacks::current(node, album).top_above(&file);
            let place_from = std::iter::once(file).chain(top).find_map(|file| {
                Some(CameFrom::of(node, album, &file, Field::Place, album.noted(&file, Field::Place)?))
            });
            let carried = CarriedBy::of(node, album.carried_by(&view.id).map(|_| (view.user, view.added_by)));
            let added = match album.fact(&view.id).map(|element| element.fact) {
                Some(Fact::Image(added)) => added,
                _ => view.image,
            };
            let recoverable = Recoverable::among(node, [&details.image]);
            Ok::<_, Failure>((
                album.id(),
                details,
                added,
                taken_from,
                place_from,
                overruled,
                carried,
                recoverable,
            ))
        };
        let (album, details, added, taken_from, place_from, overruled, carried, recoverable) =
            call.node.read_snapshot(read_details).await??;
        let facts =
            camera_facts::read(call.node, album, std::slice::from_ref(&details.image), call.progress).await;
        let PlaceAndCamera { place, position, camera } = facts.into_iter().next().unwrap_or_default();
        let (blobs, file) = (call.node.blobs.clone(), added.hash);
        let read_camera = move || Some(codec::Camera::read(&read_ends(&blobs.path(&file.0)?).ok()?));
        let codec::Camera { make, model, lens, seconds, aperture, iso, focal_length, .. } =
            blocking(read_camera).await.unwrap_or_default();
        Ok(ImageInfo {
            details,
            added_as: added.name,
            taken_by_file: added.taken,
            taken_from,
            place,
            position,
            place_from: position.map(|_| place_from.unwrap_or_default()),
            camera: camera.or_else(|| camera_name(make, model)),
            lens,
            exposure: Exposure { seconds, aperture, iso, focal_length },
            overruled,
            carried,
            recoverable,
        })
    }
}

/// The beginning and the end of a file.
fn read_ends(path: &Path) -> std::io::Result<Vec<u8>> {
    let (mut file, mut bytes) = (std::fs::File::open(path)?, Vec::new());
    file.by_ref().take(SEARCHED_BYTES).read_to_end(&mut bytes)?;
    let end_start = file.metadata()?.len().saturating_sub(SEARCHED_BYTES).max(SEARCHED_BYTES);
    file.seek(SeekFrom::Start(end_start))?;
    file.take(SEARCHED_BYTES).read_to_end(&mut bytes)?;
    Ok(bytes)
}

impl Exposure {
    /// `1/250 s, f/2.8, ISO 100, 35 mm`.
    fn text(&self) -> String {
        let tenths = |number: f64| (number * 10.0).round() / 10.0;
        let time = |seconds: f64| match seconds < 0.3 {
            true => format!("1/{:.0} s", 1.0 / seconds),
            false => format!("{} s", tenths(seconds)),
        };
        let parts = [
            self.seconds.map(time),
            self.aperture.map(|number| format!("f/{}", tenths(number))),
            self.iso.map(|iso| format!("ISO {iso}")),
            self.focal_length.map(|length| format!("{} mm", tenths(length))),
        ];
        parts.into_iter().flatten().collect::<Vec<_>>().join(", ")
    }
}

/// The label of the value below which overruled work is shown.
fn label_of(work: &OverruledWork) -> &str {
    match work.deed.field.as_str() {
        label @ ("caption" | "taken" | "place" | "stars") => label,
        "tag" => "tags",
        "person" => "people",
        "top" => "versions",
        "position" => "chapter",
        _ => "file",
    }
}

impl Show for ImageInfo {
    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(GivenKeys::of_reply(
        "album image source versions ratings others names is_date_mended guest added_as taken_by_file \
         taken_from place position place_from camera lens exposure",
    )
    .visitor_details("overruled carried_by")
    .full_details("recoverable"))
    }

    fn page(&self, paint: Paint, _columns: Option<usize>) -> Page {
        let ImageDetails { album, image, versions, ratings, others, .. } = &self.details;
        let time = |time: &String| taken_text(time);
        let mut taken = image.taken.as_ref().map_or("not known".to_owned(), time);
        let mut origin = Vec::from_iter(self.taken_from.as_ref().map(CameFrom::text));
        if image.taken != self.taken_by_file {
            origin.push(format!(
                "corrected; the file says {}",
                self.taken_by_file.as_ref().map_or("nothing".into(), time)
            ));
        }
        if !origin.is_empty() {
            taken += &format!(" ({})", origin.join("; "));
        }
        let position = self.position.zip(self.place_from.as_ref());
        let position =
            position.map(|((north, east), from)| format!("{north:.5}, {east:.5} ({})", from.text()));
        let mut file = vec![human::bytes(image.size)];
        file.extend(image.width.zip(image.height).map(|(width, height)| format!("{width}×{height}")));
        file.extend(image.media.clone());
        let was_renamed = !image.name.starts_with(&self.added_as);
        let as_name = if was_renamed { format!(" as {}", self.added_as) } else { String::new() };
        let votes: Vec<String> = ratings.iter().map(|vote| format!("{} {}", vote.user, vote.stars)).collect();
        let stars =
            (!votes.is_empty()).then(|| format!("{}: {}", rating_text(&image.rating), votes.join(", ")));
        let version = |it: &ImageEntry| format!("{} ({})", it.name, it.recipe.as_deref().unwrap_or_default());
        let other = |it: &ImageEntry| {
            let part = match it.stack.as_ref().map(|place| place.part) {
                Some(Part::Top) => "the photo",
                Some(Part::Raw) => "RAW",
                Some(Part::Film) => "video",
                _ => "version",
            };
            format!("{} ({part}, {})", it.name, human::bytes(it.size))
        };
        let fields: [(&str, Vec<String>); 15] = [
            (
                "caption",
                image.caption.iter().flatten().flat_map(|it| it.lines()).map(str::to_owned).collect(),
            ),
            ("tags", vec![image.tags.clone().unwrap_or_default().join(", ")]),
            ("people", vec![image.people.join(", ")]),
            ("chapter", image.chapter.iter().cloned().collect()),
            ("taken", vec![taken]),
            ("place", self.place.iter().map(Place::to_string).chain(position).collect()),
            ("camera", self.camera.iter().cloned().collect()),
            ("lens", self.lens.iter().cloned().collect()),
            ("exposure", vec![self.exposure.text()]),
            (
                "file",
                vec![
                    file.join(", "),
                    remarks_with(image, || Recoverable::remark(&self.recoverable, &image.hash)),
                ],
            ),
            (
                "added",
                vec![format!("{} by {}{as_name}", terminal::time::date_and_time(&image.added), image.author)],
            ),
            ("stars", stars.into_iter().collect()),
            ("stack", others.iter().map(other).collect()),
            ("versions", versions.iter().map(version).collect()),
            ("blake3", vec![image.hash.hex()]),
        ];
        let mut out = format!("{}  in {}\n", paint.bold(&clean(&image.name)), clean(album));
        for (label, mut lines) in fields {
            let overruled = self.overruled.iter().filter(|work| label_of(work) == label);
            lines.extend(overruled.map(OverruledWork::line_at_photo));

            let labels = std::iter::once(label).chain(std::iter::repeat(""));
            for (label, line) in labels.zip(lines.iter().flat_map(|line| word_lines(line))) {
                out += &format!("  {} {}\n", paint.dim(&format!("{label:<9}")), line);
            }
        }
        if let Some(comments @ [_, ..]) = image.comments.as_deref() {
            out += &format!("  {}\n{}", paint.dim("comments"), comment_lines(comments, "    ", paint));
        }
        let mut notes = match image.local {
            true => String::new(),
            false if !self.recoverable.is_empty() => Recoverable::notes(&self.recoverable),
            false if image.lost => format!("{}\n", commands_core::common::holders::LOST_HINT),
            false => {
                "the original is not on this computer, so lens and exposure are not known; \0/pin fetches it\n"
                    .to_owned()
            }
        };
        notes.extend(self.overruled.iter().filter_map(|work| Some(work.settle.as_ref()?.text())));
        Page { out: out + &self.carried.lines(), notes, next: None }
    }
}
