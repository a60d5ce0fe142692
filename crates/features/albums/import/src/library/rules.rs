//! The one place that decides between a file and what lies beside it. Of each row, the first that has a value counts:
//!
//! | what | order |
//! |---|---|
//! | caption, stars | XMP sidecar, Google's JSON, iCloud's list, the file |
//! | tags, people | those of all |
//! | date | XMP sidecar, a camcorder's MOI, Google's JSON, the file, iCloud's list, the file's name, its last change |
//! | place | XMP sidecar, Google's JSON, the file |
//! | turn | XMP sidecar |
//!
//! What only repeats the file changes nothing: the same moment in another zone, as an album keeps the camera's clock, and a place
//! within [`SAME_PLACE_DEGREES`]. Google's date yields to the file's if it is that of the upload. The sidecar of an export has no
//! gaps to fill. `namesakes` decides which files a sidecar is about.

use crdt::note::RoughDate;
use std::path::Path;

use codec::Moment;
use crdt::note::Source;
use metadata::{Embedded, Words};

use super::{KEPT_BYTES_MAX, KEPT_ITEMS_MAX};
use crate::dating;
use crate::dating::{ZONES, seconds};

/// Programs round a position when they copy it. This is about 30 m, or a second of arc.
const SAME_PLACE_DEGREES: f64 = 0.0003;

/// What the XMP sidecars of a file say.
#[derive(Clone, Default)]
pub(super) struct OfSidecars {
    pub(super) words: Words,
    /// A date that may be of a scan or an edit, and so mends none.
    pub(super) other_date: Option<Moment>,
}

impl OfSidecars {
    pub(super) fn or(self, less_specific: OfSidecars) -> OfSidecars {
        // An export has no gaps. The other sidecar is that of a namesake.
        if self.words.exported.is_some() {
            return self;
        }
        OfSidecars {
            words: self.words.or(less_specific.words),
            other_date: self.other_date.or(less_specific.other_date),
        }
    }
}

/// What Google's or Apple's export says of a file.
#[derive(Default)]
pub(super) struct OfExport {
    pub(super) google: Words,
    /// Whether `google` is really from the JSON of immich-go, which counts in the same way.
    pub(super) is_of_immich: bool,
    pub(super) is_dated_by_upload: bool,
    pub(super) icloud: Words,
}

/// What counts of all that a file and its sidecars say.
#[derive(Default, PartialEq)]
pub struct FileWords {
    /// The boxes of its people are those in the upright picture.
    pub words: Words,
    /// By how many degrees clockwise a sidecar has it shown turned.
    pub turn: u16,
    /// Latitude and longitude, unless they are the file's own.
    pub place: Option<((f64, f64), Source)>,
    /// Where the date of its new entry is from.
    pub dated_by: Source,
    /// What the sidecars say of when it was taken.
    taken: Option<(Moment, Source)>,
    /// The time in UTC by the camera's clock, if its owner may have set it, so that it counts against the file's.
    mending_time: Option<Moment>,
    /// Where that time is from.
    json_source: Source,
    is_film: bool,
    /// That of the camera's clock, if a sidecar has a date to compare: `+02:00`.
    zone: Option<String>,
    has_own_zone: bool,
    /// The file's own date, if it states only a decade, a year or a month.
    rough_date: Option<RoughDate>,
    /// The date of the XMP sidecar with its time zone, unless the file states the same.
    pub taken_with_zone: Option<String>,
}

impl FileWords {
    /// `path` is the file's, as its owner knows it.
    pub(super) fn weigh(
        path: &Path,
        sidecars: OfSidecars,
        export: &OfExport,
        file: &Embedded,
        is_film: bool,
    ) -> FileWords {
        let (xmp, google) = (sidecars.words, export.google.clone());
        let stated = xmp.taken.as_deref().and_then(stated_date).map(|(date, _)| date);
        let json_source = if export.is_of_immich { Source::Sidecar } else { Source::Google };
        let local_time =
            |utc: i64| Some(dating::clock_of_photo(Moment::from_unix(utc)?, path, file.zone.as_deref()));
        let json_time = google.taken_utc.and_then(local_time);
        let dates = [
            (stated.or(sidecars.other_date), Source::Sidecar),
            (json_time.clone(), json_source),
            (export.icloud.taken_utc.and_then(local_time), Source::Icloud),
        ];
        let place = first([(xmp.position, Source::Sidecar), (google.position, json_source)]);
        let mut words = xmp.or(google).or(export.icloud.clone()).or(file.words.clone());
        words.cut_to(KEPT_BYTES_MAX, KEPT_ITEMS_MAX);
        for area in words.people.iter_mut().filter_map(|it| it.area.as_mut()) {
            *area = file.orientation.unwrap_or_default().shown_area(*area);
        }
        // Programs that must have a title take the file's name.
        words.title.take_if(|title| [path.file_name(), path.file_stem()].contains(&Some(title.as_ref())));
        let turn = match file.orientation.zip(words.orientation) {
            Some((stored, wanted)) => stored.turn_to(wanted),
            None => words.exported.as_ref().map(|exported| exported.turn),
        };
        let taken_with_zone = words.taken.as_deref().and_then(metadata::with_zone_of_clock);
        FileWords {
            taken_with_zone: taken_with_zone.filter(|told| file.taken_with_zone.as_ref() != Some(told)),
            has_own_zone: file.taken_with_zone.is_some(),
            rough_date: file.short_date.as_deref().and_then(RoughDate::parse),
            zone: file.zone.clone().filter(|_| words.taken.is_some()),
            words,
            turn: turn.unwrap_or(0),
            place,
            dated_by: Source::File,
            taken: first(dates),
            mending_time: json_time.filter(|_| !export.is_dated_by_upload),
            json_source,
            is_film,
        }
    }

    /// The date that a file states itself. `decoded` is what its decoder has found, which fills a mere year up to its first moment.
    pub(crate) fn own_date(&self, decoded: Option<Moment>) -> Option<Moment> {
        let is_exact = |date: &Moment| self.rough_date.is_none() || !date.second.ends_with("-01T00:00:00");
        match decoded.filter(is_exact) {
            Some(exact) => Some(Moment { second: RoughDate::avoided_by(exact.second), ..exact }),
            None => self.rough_date.map(|date| Moment { second: date.to_taken(), micros: 0 }),
        }
    }

    /// Dates the new entry of a file that does not say when it was taken. `changed` is what it says of its last change.
    pub(super) fn date_entry(&mut self, path: &Path, changed: Option<Moment>) -> Option<Moment> {
        let named = dating::by_name(path).filter(|named| {
            let only_day = named.second.strip_suffix("00:00:00");
            !only_day.zip(changed.as_ref()).is_some_and(|(day, changed)| changed.second.starts_with(day))
        });
        let (date, source) =
            self.taken.clone().or(first([(named, Source::Name), (changed, Source::Change)]))?;
        self.dated_by = source;
        Some(date)
    }

    /// Forgets a place that only repeats that in the file.
    pub(super) fn compare_place(&mut self, own: (f64, f64)) {
        self.place
            .take_if(|(told, _)| (told.0 - own.0).abs().max((told.1 - own.1).abs()) < SAME_PLACE_DEGREES);
    }

    /// The date that it should have, if that is not `taken`.
    pub fn mended_date(&self, taken: Option<&str>) -> Option<String> {
        self.mending(taken).map(|(date, _)| date)
    }

    /// As [`FileWords::mended_date`], with what tells it. A sidecar that has only the year, the month or the day agrees with every
    /// time in that.
    pub fn mending(&self, taken: Option<&str>) -> Option<(String, Source)> {
        let Some(taken) = taken else {
            return self.taken.clone().map(|(date, source)| (date.second, source));
        };
        let text = self.words.taken.as_deref().unwrap_or_default();
        let Some((date, known_len)) = stated_date(text) else {
            let (utc, date) = self.words.taken_utc.zip(self.mending_time.clone())?;
            let is_same = ZONES.contains(&seconds(taken, "Z")?.saturating_sub(utc));
            return (!is_same).then_some((date.second, self.json_source));
        };
        let is_same = taken.get(..known_len) == date.second.get(..known_len)
            || self.is_same_moment(taken, &date.second, text).unwrap_or(false);
        (!is_same).then_some((date.second, Source::Sidecar))
    }

    /// Whether the time `stated`, which a sidecar writes as `text`, is the camera's in another zone.
    fn is_same_moment(&self, taken: &str, stated: &str, text: &str) -> Option<bool> {
        let zone = match text.get(16..)?.trim_start_matches(|c| matches!(c, '0'..='9' | ':' | '.' | ' ')) {
            // Films keep UTC, and programs copy it as it is.
            "" if self.is_film && self.words.exported.is_none() => "Z",
            zone => zone,
        };
        let moment = seconds(stated, zone)?;
        match self.zone.as_deref() {
            Some(own) if own == zone => return Some(false),
            Some(own) if seconds(taken, own).is_some_and(|own| own.abs_diff(moment) < 60) => {
                return Some(true);
            }
            _ => {}
        }
        let ahead = seconds(taken, "Z")? - moment;
        // A film that has only UTC is dated by this computer's zone. A zone in its sidecar is worth more.
        let by_this_computer = seconds(&dating::local_time(Moment::from_unix(moment)?).second, "Z")? - moment;
        let is_guessed = !self.has_own_zone && ahead.abs_diff(by_this_computer) < 60;

        // Whoever mends a photo's clock by hours leaves a time with a zone too. So only UTC is taken for a mere conversion.
        let is_converted = (self.is_film && !is_guessed) || seconds(stated, "Z")? == moment;
        Some(is_converted && dating::is_zone_offset(ahead))
    }
}

fn first<T>(told: impl IntoIterator<Item = (Option<T>, Source)>) -> Option<(T, Source)> {
    told.into_iter().find_map(|(value, source)| Some((value?, source)))
}

/// Reads a date of XMP. Also tells how many bytes of `YYYY-MM-DDTHH:MM:SS` it states.
pub(super) fn stated_date(text: &str) -> Option<(Moment, usize)> {
    if let Some(rough) = RoughDate::parse(text) {
        // All years of a decade have the same first three digits.
        let known_len = if matches!(rough, RoughDate::Decade(_)) { 3 } else { text.len() };
        return Some((Moment { second: rough.to_taken(), micros: 0 }, known_len));
    }

    let rest = "0000-01-01".get(text.len()..).unwrap_or_default();
    let date = Moment::read(format!("{text}{rest}").as_bytes())?;
    let has_seconds = text.as_bytes().get(16) == Some(&b':');
    Some((date, text.len().min(if has_seconds { 19 } else { 16 })))
}
