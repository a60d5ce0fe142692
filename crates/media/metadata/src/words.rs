//! What a file or its sidecar says about a photo, whatever the format. The texts are as they were found.

use std::collections::{BTreeMap, BTreeSet};

use crate::{Credits, Orientation};

/// What cameras write where a person would write a caption, in lower case.
const FILLERS: [&str; 20] = [
    "sony dsc", "default", "dcim", "exif_jpeg_picture", "exif_jpeg_420", "exif_jpeg_422", "samsung",
    "samsung csc", "samsung camera pictures", "digital camera", "<digital camera>", "cof", "dav", "sdr",
    "mde", "rhdr", "oznor", "rbt", "my beautiful picture", "created with gimp",
];
const FILLER_MAKERS: [&str; 9] =
    ["olympus", "minolta", "konica minolta", "samsung", "sanyo", "kodak", "benq", "ricoh", "ge"];

/// What is said about a photo.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Words {
    /// Its description. An empty one was *cleared*: unlike one that is not stated, it leaves no gap for other sources to fill.
    pub caption: Option<String>,
    /// Its title or headline.
    pub title: Option<String>,
    /// Keywords and people; of a hierarchy each level.
    pub tags: Vec<String>,
    /// Whether the list of keywords is stated and empty, so that those of other sources do not count.
    pub has_cleared_tags: bool,
    /// Who is in it. A name that a program has given to two faces is here twice.
    pub people: Vec<Named>,
    /// Width and height of the picture on which the boxes of people were drawn.
    pub size: Option<(u32, u32)>,
    /// As in XMP: 1 to 5, also with a fraction; 0 is "not rated", and -1 "rejected".
    pub rating: Option<f64>,
    /// When it was taken by the camera's clock, as written: from `1965` to `1965-07-14T18:30:05.2+02:00`.
    pub taken: Option<String>,
    /// When it was taken, in seconds since 1970.
    pub taken_utc: Option<i64>,
    /// Where it was taken: latitude and longitude in degrees.
    pub position: Option<(f64, f64)>,
    /// Whether a place is stated that cannot be read.
    pub has_bad_position: bool,
    /// The name of the file that a sidecar says it is for, or only its ending: `a.NEF`, `NEF`.
    pub about: Option<String>,
    /// How it is to be shown.
    pub orientation: Option<Orientation>,
    /// Only those of a sidecar. The file's own stay in the file, where [`Credits::read`] finds them.
    pub credits: Credits,
    /// Whether its owner has put it into Google's trash or Locked Folder.
    pub is_withheld: bool,
    /// Only in the sidecars of an export.
    pub exported: Option<Box<Exported>>,
}

/// Somebody in a photo.
#[derive(Debug, Clone, PartialEq)]
pub struct Named {
    /// Their name.
    pub name: String,
    /// Left, top, width and height of their face, as fractions of the picture. In files that is the picture as it is stored,
    /// before its [`Orientation`].
    pub area: Option<[f64; 4]>,
}

impl Named {
    pub(crate) fn anywhere(name: &str) -> Named {
        Named { name: name.to_owned(), area: None }
    }

    /// From A to Z, each with their first box.
    pub(crate) fn each_once(people: impl Iterator<Item = Named>) -> Vec<Named> {
        let mut by_name: BTreeMap<String, Named> = BTreeMap::new();
        for person in people {
            let area = person.area;
            let first = by_name.entry(person.name.to_lowercase()).or_insert(person);
            first.area = first.area.or(area);
        }
        by_name.into_values().collect()
    }

    /// Whether both have a box, and each has the other's centre in it. Programs draw different margins around one face.
    pub(crate) fn is_same_face(&self, other: &Named) -> bool {
        let (Some(one), Some(other)) = (self.area, other.area) else { return false };
        (0..2).all(|axis| {
            let centre = |area: [f64; 4]| area[axis] + area[axis + 2] / 2.0;
            (centre(one) - centre(other)).abs() <= one[axis + 2].min(other[axis + 2]) / 2.0
        })
    }
}

/// Whether two pictures have the same proportions, so that a box of one fits the other. The picture within a RAW file differs
/// from its sensor by some rows.
pub fn is_same_shape((width, height): (u32, u32), (other_width, other_height): (u32, u32)) -> bool {
    const DIFFERENCE_MAX: f64 = 0.02;
    let ratio = f64::from(width) * f64::from(other_height) / (f64::from(height) * f64::from(other_width));
    (ratio - 1.0).abs() <= DIFFERENCE_MAX
}

/// What an album knows of a file and XMP has no usual property for.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Exported {
    /// The file's hash, in hex.
    pub file: String,
    /// Its name in the album, if the file has another.
    pub name: Option<String>,
    /// Who exported it.
    pub by: String,
    /// By how many degrees it is shown turned, clockwise.
    pub turn: u16,
    /// Each member's stars.
    pub ratings: Vec<(String, u8)>,
    /// The oldest first.
    pub comments: Vec<Comment>,
    /// How it was made, if it is a version.
    pub version: Option<Version>,
}

/// What a member said about a photo.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Comment {
    /// The member's name.
    pub author: String,
    /// RFC 3339.
    pub time: String,
    /// What they said.
    pub text: String,
}

/// How a version was made, in the texts that its album has.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Version {
    /// The hash of its original.
    pub source: String,
    /// The filters.
    pub recipe: String,
    /// Decoder and kernels.
    pub pixel_engine: String,
    /// What made the file.
    pub encoder: String,
    /// The hash of its pixels.
    pub pixels: String,
}

impl Words {
    /// These words, with the gaps filled from others, and with the tags and people of both. An export has no gaps: what it lacks
    /// was taken off.
    #[must_use]
    pub fn or(mut self, mut others: Words) -> Words {
        if self.exported.is_some() {
            return self;
        }
        self.take_people(&mut others);
        if !self.has_cleared_tags {
            self.tags.extend(others.tags);
        }
        // A title would take the place of the caption.
        if self.caption.as_deref() == Some("") {
            others.title = None;
        }
        let mut seen = BTreeSet::new();
        self.tags.retain(|tag| seen.insert(tag.to_lowercase()));
        Words {
            caption: self.caption.or(others.caption),
            title: self.title.or(others.title),
            tags: self.tags,
            has_cleared_tags: self.has_cleared_tags || others.has_cleared_tags,
            people: self.people,
            size: self.size,
            rating: self.rating.or(others.rating),
            taken: self.taken.or(others.taken),
            taken_utc: self.taken_utc.or(others.taken_utc),
            position: self.position.or(others.position),
            has_bad_position: self.has_bad_position || others.has_bad_position,
            about: self.about.or(others.about),
            orientation: self.orientation.or(others.orientation),
            credits: self.credits.or(others.credits),
            is_withheld: self.is_withheld || others.is_withheld,
            exported: others.exported,
        }
    }

    /// What an album shows as the caption: the description, or else the title.
    pub fn shown_caption(&self) -> Option<&str> {
        self.caption.as_deref().filter(|text| !text.is_empty()).or(self.title.as_deref())
    }

    /// Whether the boxes of its people fit a picture of this width and height, as far as that is known. Programs state the size
    /// before or after the picture's orientation, so swapped sides prove nothing.
    pub fn has_boxes_for(&self, (width, height): (u32, u32)) -> bool {
        self.size
            .is_none_or(|size| is_same_shape(size, (width, height)) || is_same_shape(size, (height, width)))
    }

    /// Takes the people of other words, as far as these do not correct them. A wrong name also leaves the others' tags.
    fn take_people(&mut self, others: &mut Words) {
        // Only one size is kept, so boxes that were drawn on another shape could not be checked later.
        if others.size.is_some_and(|size| !self.has_boxes_for(size)) {
            others.people.iter_mut().for_each(|person| person.area = None);
        }
        self.size = self.size.or(others.size);

        // For each name, whether it has a box.
        let mut own_names: BTreeMap<String, bool> = BTreeMap::new();
        for person in &self.people {
            *own_names.entry(person.name.to_lowercase()).or_default() |= person.area.is_some();
        }

        let mut wrong_names = BTreeSet::new();
        let mut more_people = Vec::new();
        for person in std::mem::take(&mut others.people) {
            let name = person.name.to_lowercase();
            let is_face_taken = self.people.iter().any(|own| own.is_same_face(&person));
            match own_names.get(&name) {
                None if is_face_taken => _ = wrong_names.insert(name),
                None | Some(false) if !is_face_taken => more_people.push(person),
                _ => {}
            }
        }
        others.tags.retain(|tag| !wrong_names.contains(&tag.to_lowercase()));

        self.people.extend(more_people);
        self.people.sort_by_cached_key(|person| (person.name.to_lowercase(), person.area.is_none()));
        self.people.dedup_by(|later, first| {
            later.area.is_none() && later.name.to_lowercase() == first.name.to_lowercase()
        });
    }

    /// Cuts each text to so many bytes, and each list to so many items. A small archive may unpack to large sidecars without end.
    pub fn cut_to(&mut self, bytes: usize, items: usize) {
        fn cut_list<T>(list: &mut Vec<T>, items: usize) {
            list.truncate(items);
            list.shrink_to_fit();
        }
        cut_list(&mut self.tags, items);
        cut_list(&mut self.people, items);
        let mut texts: Vec<&mut String> = self.tags.iter_mut().collect();
        texts.extend(self.people.iter_mut().map(|it| &mut it.name));
        texts.extend(
            [&mut self.caption, &mut self.title, &mut self.taken, &mut self.about].into_iter().flatten(),
        );
        if let Some(Exported { file, name, by, ratings, comments, version, turn: _ }) =
            self.exported.as_deref_mut()
        {
            cut_list(ratings, items);
            texts.extend([file, by].into_iter().chain(name).chain(ratings.iter_mut().map(|(user, _)| user)));
            texts.extend(comments.iter_mut().flat_map(|it| [&mut it.author, &mut it.time, &mut it.text]));
            let version = version.iter_mut();
            texts.extend(version.flat_map(|it| {
                [&mut it.source, &mut it.recipe, &mut it.pixel_engine, &mut it.encoder, &mut it.pixels]
            }));
        }
        for text in texts.into_iter().filter(|text| text.len() > bytes) {
            *text = text[..text.floor_char_boundary(bytes)].to_owned();
        }
    }

    /// The stars that become this user's. A rejected photo gets 0.
    pub fn stars_of(&self, user: &str) -> Option<u8> {
        let ratings = self.exported.as_ref().map_or(&[][..], |exported| &exported.ratings);
        // The exporter's own are in `rating`, where another program may have changed them since.
        let is_exporter = self.exported.as_ref().is_some_and(|exported| exported.by == user);
        let listed = ratings.iter().find(|(name, _)| name == user && !is_exporter);
        listed.map(|(_, stars)| (*stars).min(5)).or(match self.rating? {
            rating if rating < 0.0 => Some(0),
            rating if rating > 0.0 => Some(rating.round().clamp(1.0, 5.0) as u8),
            _ => (!ratings.is_empty()).then_some(0),
        })
    }
}

/// The text, unless it is empty or a camera wrote it.
pub(crate) fn written_by_a_person(text: &str) -> Option<String> {
    let text = text.trim_matches(|c: char| c.is_whitespace() || c == '\0');
    let lower = text.to_lowercase();
    let maker = lower.strip_suffix(" digital camera").or(lower.strip_suffix(" digital still camera"));
    let is_filler = FILLERS.contains(&&lower[..])
        || maker.is_some_and(|maker| FILLER_MAKERS.contains(&maker))
        // GoPro and DJI write the file's path on the card; Samsung's older cameras their model.
        || lower.starts_with("dcim\\")
        || lower.starts_with("dcim/")
        || lower.starts_with("<digimax ")
        || lower.starts_with("<samsung ");
    (!text.is_empty() && !is_filler).then(|| text.to_owned())
}
