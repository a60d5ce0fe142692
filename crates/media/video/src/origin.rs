//! When and where a film was taken, for the files that are made of it.

use std::fs::File;
use std::path::Path;

use codec::FilmOutline;
use containers::boxes::{find_box, find_box_by_path, read_number};
use containers::quicktime;
use jiff::civil::DateTime;
use jiff::tz::{Offset, TimeZone};
use jiff::{SignedDuration, Timestamp};
use versions::finishing::{Origin, read_place};

/// No time zone is further from UTC.
const ZONE_OFFSET_MAX: SignedDuration = SignedDuration::from_hours(15);
/// All time zones are multiples of a quarter of an hour.
const ZONE_STEP_SECONDS: i64 = 15 * 60;
/// A camera does not note its two times in the same instant.
const ZONE_SLACK_SECONDS: i64 = 10;

/// The date and the place of a film. The default has neither.
#[derive(Debug, Clone, Default)]
pub struct FilmOrigin {
    /// What the camera's clock showed.
    local: Option<DateTime>,
    /// The time in the head of an MP4, which is the only one that most players read.
    utc: Option<Timestamp>,
    place: Option<(f64, f64)>,
}

impl FilmOrigin {
    /// Reads the film's metadata by the same rules as an album does. What cannot be read is left out.
    pub fn read(film: &Path) -> FilmOrigin {
        let Ok(file) = File::open(film) else { return FilmOrigin::default() };
        let (local, utc) = read_times(&file).unwrap_or_default();
        FilmOrigin { local, utc, place: read_place(&file) }
    }

    pub fn without_place(self) -> FilmOrigin {
        FilmOrigin { place: None, ..self }
    }

    /// `YYYY-MM-DDTHH:MM:SS`. If the film has only UTC, it is this computer's time, as in an album.
    pub(crate) fn local_time(&self) -> Option<String> {
        let local = self.local.or_else(|| Some(TimeZone::system().to_datetime(self.utc?)));
        local.map(|time| time.to_string())
    }

    /// The camera's clock as `YYYY-MM-DDTHH:MM:SS`, if the film also has another time in UTC. The difference tells the zone.
    pub fn clock_beside_utc(&self) -> Option<String> {
        let (local, utc) = (self.local?, self.utc?);
        (offset(local, utc).as_secs() != 0).then(|| local.to_string())
    }

    /// The metadata for a picture of this film.
    pub fn for_picture(&self) -> codec::Metadata {
        let origin = Origin { taken: self.local_time(), place: self.place };
        codec::Metadata { exif: origin.to_exif(), ..codec::Metadata::default() }
    }

    /// The arguments with which ffmpeg writes it into an MP4, as the boxes `mvhd`, `©day` and `loci`.
    pub(crate) fn arguments(&self) -> Vec<String> {
        let mut tags = Vec::new();

        // Without a time in UTC the head gets the local time, as many cameras write it.
        if let Some(utc) = self.utc.or_else(|| TimeZone::UTC.to_timestamp(self.local?).ok()) {
            tags.push(format!("creation_time={utc}"));
        }
        if let Some(local) = self.local {
            tags.push(format!("date={local}{}", self.zone_text().unwrap_or_default()));
        }
        if let Some((latitude, longitude)) = self.place {
            tags.push(format!("location={latitude:+09.5}{longitude:+010.5}/"));
        }

        tags.into_iter().flat_map(|tag| ["-metadata".to_owned(), tag]).collect()
    }

    /// The camera's time zone, such as `+0200`, if the two times tell it. Equal times may both be local.
    fn zone_text(&self) -> Option<String> {
        let utc = self.utc?;
        let offset = zone_offset(self.local?, utc).filter(|offset| offset.seconds() != 0)?;
        Some(utc.to_zoned_datetime(TimeZone::fixed(offset)).strftime("%z").to_string())
    }

    /// The zone in which a corrected date of this film is meant. `None` if the film has no time in UTC.
    /// `added_as` is the date that it came into the album with, which may tell the camera's clock where the film does not.
    pub fn zone(&self, added_as: Option<&str>) -> Option<TimeZone> {
        let utc = self.utc?;
        let clock = self.local.or_else(|| added_as?.parse().ok());

        // This computer's zone is preferred where it fits, since it also knows the summer time of the new date.
        let here = TimeZone::system();
        let offset = clock.and_then(|clock| zone_offset(clock, utc));
        let elsewhere = offset.filter(|offset| *offset != here.to_offset(utc));
        Some(elsewhere.map_or(here, TimeZone::fixed))
    }
}

/// The local time of a film, and its time in UTC.
fn read_times(file: &File) -> Option<(Option<DateTime>, Option<Timestamp>)> {
    let outline = FilmOutline::read(file, file.metadata().ok()?.len()).ok()?;
    let header = codec::read_undecoded_header(outline.bytes())?.ok()?;
    let taken: DateTime = header.file.taken?.second.parse().ok()?;

    if header.is_utc {
        return Some((None, TimeZone::UTC.to_timestamp(taken).ok()));
    }

    // After a conversion, the head has the day of that conversion.
    let mut times = stated_time(outline.bytes()).into_iter().chain(head_time(outline.bytes()));
    let utc = times.find(|utc| offset(taken, *utc).abs() <= ZONE_OFFSET_MAX);
    Some((Some(taken), utc))
}

/// The moment of a date that states its zone, such as `2021-09-01T15:50:00+0545`.
fn stated_time(film: &[u8]) -> Option<Timestamp> {
    let dates = quicktime::texts(find_box(film, b"moov")?, &["creationdate", "date"], &[b"\xa9day"]);
    dates.into_iter().find_map(|date| str::from_utf8(date).ok()?.parse().ok())
}

/// The time in the box `mvhd`, which counts the seconds since 1904. From the box's version 1 on it has 8 bytes.
fn head_time(film: &[u8]) -> Option<Timestamp> {
    const SECONDS_UNTIL_1970: i64 = 2_082_844_800;
    let head = find_box_by_path(film, &[b"moov", b"mvhd"])?;
    let width = if *head.first()? == 0 { 4 } else { 8 };

    let seconds = i64::try_from(read_number(head, 4, width)?).ok()?;
    Timestamp::from_second(seconds - SECONDS_UNTIL_1970).ok()
}

fn offset(local: DateTime, utc: Timestamp) -> SignedDuration {
    local.duration_since(TimeZone::UTC.to_datetime(utc))
}

/// How far a clock is ahead of UTC, if a time zone explains that.
fn zone_offset(local: DateTime, utc: Timestamp) -> Option<Offset> {
    let ahead = offset(local, utc);
    let steps = (ahead.as_secs() + ZONE_STEP_SECONDS / 2).div_euclid(ZONE_STEP_SECONDS);
    let seconds = steps * ZONE_STEP_SECONDS;

    let is_zone = ahead.abs() <= ZONE_OFFSET_MAX && (ahead.as_secs() - seconds).abs() <= ZONE_SLACK_SECONDS;
    Offset::from_seconds(seconds as i32).ok().filter(|_| is_zone)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_zone_is_what_lies_between_the_clock_and_utc() {
        let utc: Timestamp = "2021-09-01T15:50:00+0545".parse().unwrap();
        let minutes_ahead = |local: Option<&str>, added_as: Option<&str>| {
            let local = local.map(|time| time.parse().unwrap());
            let origin = FilmOrigin { local, utc: Some(utc), place: None };
            origin.zone(added_as).unwrap().to_offset(utc).seconds() / 60
        };
        let here = TimeZone::system().to_offset(utc).seconds() / 60;

        assert_eq!(minutes_ahead(Some("2021-09-01T15:49:59"), None), 345);
        assert_eq!(minutes_ahead(None, Some("2021-09-01T06:35:02")), -210);
        assert_eq!(minutes_ahead(None, Some("1984-09-01T10:05:00")), here);
        assert!(FilmOrigin::default().zone(Some("2021-09-01T15:50:00")).is_none());
    }
}
