//! Takes the words from an XMP packet or sidecar: the properties of the standard, and those of Lightroom, digiKam and Windows.

use super::write::is_decade;
use std::collections::BTreeSet;

use super::tree::{self, Property, Value};
use super::{CALOTYPE, DC, EXIF, IPTC, MWG, PHOTOSHOP, TIFF, XMP, regions};
use crate::limits::{VALUES_MAX, XMP_BYTES_MAX};
use crate::position::{self, Axis};
use crate::words::written_by_a_person;
use crate::{Comment, Credits, Exported, Named, Orientation, Unreadable, Version, Words, decode_text};

const MICROSOFT: &str = "http://ns.microsoft.com/photo/1.0/";

/// Gives each property a constant, and lists them all in `WANTED`.
macro_rules! properties {
    ($($constant:ident = $namespace:expr, $name:literal;)*) => {
        $(const $constant: Property = ($namespace, $name);)*
        const WANTED: &[Property] = &[$($constant),*];
    };
}

properties! {
    DESCRIPTION = DC, "description";
    TITLE = DC, "title";
    HEADLINE = PHOTOSHOP, "Headline";
    KEYWORDS = DC, "subject";
    CREATORS = DC, "creator";
    RIGHTS = DC, "rights";
    PEOPLE = IPTC, "PersonInImage";
    REGIONS = MWG, "Regions";
    WINDOWS_REGIONS = "http://ns.microsoft.com/photo/1.2/", "RegionInfo";
    ACDSEE_REGIONS = "http://ns.acdsee.com/regions/", "Regions";
    LIGHTROOM_PATHS = "http://ns.adobe.com/lightroom/1.0/", "hierarchicalSubject";
    DIGIKAM_PATHS = "http://www.digikam.org/ns/1.0/", "TagsList";
    WINDOWS_PATHS = MICROSOFT, "LastKeywordXMP";
    RATING = XMP, "Rating";
    PERCENT = MICROSOFT, "Rating";
    ORIGINAL_TIME = EXIF, "DateTimeOriginal";
    CREATED = PHOTOSHOP, "DateCreated";
    CIRCA = IPTC, "CircaDateCreated";
    ORIENTATION = TIFF, "Orientation";
    LATITUDE = EXIF, "GPSLatitude";
    NORTH_OR_SOUTH = EXIF, "GPSLatitudeRef";
    LONGITUDE = EXIF, "GPSLongitude";
    EAST_OR_WEST = EXIF, "GPSLongitudeRef";
    FOR_ENDING = PHOTOSHOP, "SidecarForExtension";
    RAW_NAME = "http://ns.adobe.com/camera-raw-settings/1.0/", "RawFileName";
    DERIVED_FROM = "http://ns.adobe.com/xap/1.0/mm/", "DerivedFrom";
    FILE = CALOTYPE, "File";
    NAME = CALOTYPE, "Name";
    EXPORTED_BY = CALOTYPE, "ExportedBy";
    TURN = CALOTYPE, "Turn";
    STARS = CALOTYPE, "Stars";
    COMMENTS = CALOTYPE, "Comments";
    VERSION = CALOTYPE, "Version";
}

/// Reads a sidecar, or a packet from inside a file.
pub fn read_xmp(bytes: &[u8]) -> Result<Words, Unreadable> {
    if bytes.len() > XMP_BYTES_MAX {
        return Err(Unreadable::TooLarge("XMP"));
    }
    let packet = Packet(tree::parse(decode_text(bytes).trim_end_matches('\0'), WANTED)?);
    let exported = packet.exported();
    let number =
        |property| packet.text(property)?.replace(',', ".").parse().ok().filter(|it: &f64| it.is_finite());
    // Windows writes 1, 25, 50, 75 and 99.
    let of_percent = |percent: f64| if percent > 0.0 { percent / 25.0 + 1.0 } else { 0.0 };
    let by_a_person = |property| packet.main_text(property).and_then(written_by_a_person);
    let degrees =
        |axis: Axis, value, hemisphere| axis.read(packet.text(value)?, packet.text(hemisphere).unwrap_or(""));
    let position = degrees(position::LATITUDE, LATITUDE, NORTH_OR_SOUTH).zip(degrees(
        position::LONGITUDE,
        LONGITUDE,
        EAST_OR_WEST,
    ));
    let mut people = Named::each_once(packet.people());
    people.extend(Named::each_once(packet.regions().flat_map(regions::further_faces)));
    // What an export lacks was taken off in any case.
    let is_cleared = |property| exported.is_none() && packet.is_stated_as_empty(property);
    let mut words = Words {
        caption: by_a_person(DESCRIPTION).or_else(|| is_cleared(DESCRIPTION).then(String::new)),
        title: by_a_person(TITLE).or_else(|| by_a_person(HEADLINE)),
        tags: packet.tags(exported.is_some()),
        has_cleared_tags: is_cleared(KEYWORDS),
        people,
        size: packet.regions().find_map(regions::size),
        rating: number(RATING).or_else(|| number(PERCENT).map(of_percent)),
        taken: packet
            .text(ORIGINAL_TIME)
            .or_else(|| packet.text(CREATED))
            .or_else(|| packet.text(CIRCA).filter(|text| is_decade(text)))
            .map(str::to_owned),
        taken_utc: None,
        position: position.filter(position::is_known),
        has_bad_position: position.is_none() && packet.text(LATITUDE).or(packet.text(LONGITUDE)).is_some(),
        // The last is a plain name only where darktable writes it.
        about: [FOR_ENDING, RAW_NAME, DERIVED_FROM]
            .into_iter()
            .find_map(|it| packet.text(it))
            .map(str::to_owned),
        credits: Credits::new(packet.texts(CREATORS), packet.main_text(RIGHTS)),
        is_withheld: false,
        orientation: packet.text(ORIENTATION).and_then(|text| Orientation::new(text.parse().ok()?)),
        exported,
    };
    if words.exported.is_some() {
        words.caption = packet.main_text(DESCRIPTION).map(str::to_owned);
    }
    if words.tags.len() > VALUES_MAX { Err(Unreadable::TooLarge("XMP")) } else { Ok(words) }
}

pub(super) struct Packet(pub(super) Vec<(Property, Value)>);

impl Packet {
    fn items(&self, wanted: Property) -> impl Iterator<Item = &Value> {
        self.0.iter().filter(move |(property, _)| *property == wanted).flat_map(|(_, value)| value.items())
    }

    fn texts(&self, wanted: Property) -> impl Iterator<Item = &str> {
        self.items(wanted).map(|item| item.text.trim()).filter(|text| !text.is_empty())
    }

    pub(super) fn text(&self, wanted: Property) -> Option<&str> {
        self.texts(wanted).next()
    }

    fn is_stated_as_empty(&self, wanted: Property) -> bool {
        // Cameras fill a field with spaces, which clears nothing. Line breaks only lay out a list without items.
        let is_empty = |item: &Value| item.text.is_empty() || item.text.contains('\n');
        self.items(wanted).any(is_empty) && self.text(wanted).is_none()
    }

    /// Of a text in several languages the default one, or else the first.
    fn main_text(&self, wanted: Property) -> Option<&str> {
        let is_default = |item: &&Value| item.child("lang").is_some_and(|lang| lang.text == "x-default");
        let default = self.items(wanted).find(is_default).map(|item| item.text.trim());
        default.filter(|text| !text.is_empty()).or_else(|| self.text(wanted))
    }

    /// At most one more than the limit. In an export a `|` is part of its tag, and people are no tags.
    fn tags(&self, is_export: bool) -> Vec<String> {
        // darktable tags each photo for its own use: `darktable|format|jpg`. Older versions also list the levels as keywords.
        let is_darktables = |path: &&str| path.starts_with("darktable|");
        let own_paths = self.texts(LIGHTROOM_PATHS).filter(is_darktables);
        let own_levels: BTreeSet<&str> =
            own_paths.flat_map(|path| path.split('|')).take(VALUES_MAX).collect();
        let keywords =
            self.texts(KEYWORDS).filter(|it| is_export || !(own_levels.contains(it) || is_darktables(it)));
        let keywords = keywords.flat_map(|keyword| keyword.split(move |c| c == '|' && !is_export));
        let paths = self.texts(LIGHTROOM_PATHS).filter(|path| !is_darktables(path));
        let slashed_paths = self.texts(DIGIKAM_PATHS).chain(self.texts(WINDOWS_PATHS));
        let levels =
            paths.flat_map(|path| path.split('|')).chain(slashed_paths.flat_map(|path| path.split('/')));
        let people: Vec<Named> = self.people().filter(|_| !is_export).collect();
        let mut seen = BTreeSet::new();
        let tags = keywords.chain(levels).chain(people.iter().map(|it| &it.name[..])).map(str::trim);
        tags.filter(|tag| !tag.is_empty() && seen.insert(*tag))
            .take(VALUES_MAX + 1)
            .map(str::to_owned)
            .collect()
    }

    /// Programs name a person in several properties.
    fn people(&self) -> impl Iterator<Item = Named> {
        self.texts(PEOPLE).map(Named::anywhere).chain(self.regions().flat_map(regions::read))
    }

    /// The properties that have regions.
    fn regions(&self) -> impl Iterator<Item = &Value> {
        [REGIONS, WINDOWS_REGIONS, ACDSEE_REGIONS].into_iter().flat_map(|property| self.items(property))
    }

    fn exported(&self) -> Option<Box<Exported>> {
        let text = |property| self.text(property).map(str::to_owned);
        let field = |value: &Value, name| Some(value.child(name)?.text.clone());
        let stars = |item| Some((field(item, "User")?, field(item, "Count")?.parse().ok()?));
        let comment = |item| {
            Some(Comment {
                author: field(item, "Author")?,
                time: field(item, "Time")?,
                text: field(item, "Text")?,
            })
        };
        let version = |item| {
            Some(Version {
                source: field(item, "Source")?,
                recipe: field(item, "Recipe")?,
                pixel_engine: field(item, "PixelEngine")?,
                encoder: field(item, "Encoder")?,
                pixels: field(item, "Pixels")?,
            })
        };
        Some(Box::new(Exported {
            file: text(FILE)?,
            name: self.items(NAME).next().map(|name| name.text.clone()),
            by: text(EXPORTED_BY).unwrap_or_default(),
            turn: self.text(TURN).and_then(|degrees| degrees.parse().ok()).unwrap_or(0),
            ratings: self.items(STARS).filter_map(stars).collect(),
            comments: self.items(COMMENTS).filter_map(comment).collect(),
            version: self.items(VERSION).find_map(version),
        }))
    }
}
