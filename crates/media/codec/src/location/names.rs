//! Names that belong to a location: properties of XMP, data sets of IPTC, and words in data of unknown formats.
//!
//! They come from IIM 4.2, the IPTC Photo Metadata Standard, Darwin Core and PRISM, and from the tags of cameras that ExifTool 13
//! groups under "Location".

use crate::version_metadata::FILM_PROPERTIES;

/// Prefixes of XML's own names, which are no properties.
const XML_PREFIXES: [&str; 3] = ["xmlns", "xml", "rdf"];

/// Names of properties that tell a location, sorted, in lower case with letters and digits only.
const LOCATION_NAMES: [&str; 49] = [
    "cellid", "cgi", "city", "continent", "country", "countrycode", "countryname", "county", "coverage",
    "dctermslocation", "footprintwkt", "geo", "geography", "geohash", "geolocation", "geotag",
    "highergeography", "highergeographyid", "island", "islandgroup", "lac", "lat", "lng", "locality",
    "location", "locationaccordingto", "locationcreated", "locationid", "locationname", "locationremarks",
    "locationshown", "lon", "long", "mcc", "mnc", "municipality", "place", "placename", "poi", "province",
    "provincestate", "shotlocation", "spatial", "state", "stateprovince", "sublocation", "verbatimlocality",
    "waterbody", "worldregion",
];

/// Whether a property of XMP tells where a picture was taken, whoever wrote it, under any prefix and in almost any letter case.
/// The address of the photographer (`CiAdrCity`) does not tell that, nor does the subject's position within the picture
/// (`SubjectLocation`).
pub(super) fn is_location_property(name: &str) -> bool {
    let (prefix, local_name) = name.rsplit_once(':').unwrap_or(("", name));
    if XML_PREFIXES.contains(&prefix) || XML_PREFIXES.contains(&name) {
        return false;
    }
    let letters = local_name.chars().filter(char::is_ascii_alphanumeric);
    let plain_name: String = letters.map(|c| c.to_ascii_lowercase()).collect();
    // `Longtitude` is how DJI's drones write it.
    let words = ["latitude", "longitude", "longtitude", "altitude", "coordinates", "georeference"];
    plain_name.starts_with("gps")
        || words.iter().any(|word| plain_name.contains(word))
        // The capital letter begins a word: `LRFTargetLat`, but not `Flat`.
        || ["Lat", "Lon", "Lng"].iter().any(|end| local_name.ends_with(end))
        || LOCATION_NAMES.binary_search(&plain_name.as_str()).is_ok()
}

/// Whether a property announces a film behind the picture (a motion photo). Such properties are removed together with the film.
pub(super) fn announces_film(name: &str) -> bool {
    let local_name = name.rsplit(':').next().unwrap_or(name);
    FILM_PROPERTIES.iter().any(|begin| local_name.starts_with(begin))
}

/// Whether a data set of IPTC tells a location (IIM 4.2, §6). Two numbers identify a data set: that of its record, and its own.
pub(super) fn is_location_data_set(record: u8, number: u8) -> bool {
    // Code and name of the place, city, part of the city, state, code and name of the country.
    record == 2 && [26, 27, 90, 92, 95, 100, 101].contains(&number)
}

/// Whether data of an unknown format has words about a location: in XML, JSON or plain text, as GoPro's keys, or in NMEA sentences.
pub(super) fn mentions_location(data: &[u8]) -> bool {
    const WORDS: [&[u8]; 5] = [b"latitude", b"longitude", b"longtitude", b"gpsinfo", b"gpsposition"];
    // Receivers that use several satellite systems write `$GN` instead of `$GP`.
    const KEYS: [&[u8]; 9] =
        [b"GPS5", b"GPS9", b"GPSU", b"GPSP", b"GPSF", b"$GPGGA", b"$GPRMC", b"$GNGGA", b"$GNRMC"];
    let begins_with_word = |rest: &[u8]| {
        let is_word =
            |word: &&[u8]| rest.get(..word.len()).is_some_and(|text| text.eq_ignore_ascii_case(word));
        WORDS.iter().any(is_word) || KEYS.iter().any(|key| rest.starts_with(key))
    };
    // All words and keys begin with one of these. To look for them first is quicker.
    let may_begin_word = |byte: u8| matches!(byte, b'l' | b'L' | b'g' | b'G' | b'$');
    (0..data.len()).any(|start| may_begin_word(data[start]) && begins_with_word(&data[start..]))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn properties_that_tell_a_location_are_known_by_name() {
        assert!(LOCATION_NAMES.is_sorted());
        for name in [
            "exif:GPSLatitude", "drone-dji:GpsLatitude", "drone-dji:GpsLongtitude",
            "drone-dji:AbsoluteAltitude", "drone-dji:LRFTargetLat", "drone-skydio:Longitude",
            "Camera:GPSXYAccuracy", "photoshop:City", "PHOTOSHOP:CITY", "Iptc4xmpCore:Location",
            "Iptc4xmpCore:CountryCode", "Iptc4xmpExt:LocationCreated", "xmpDM:shotLocation",
            "dwc:verbatimCoordinates", "geo:lat", "cell:cellid", "City",
        ] {
            assert!(is_location_property(name), "{name}");
        }
        for name in [
            "xmlns:geo",
            "xmlns:GPS",
            "xmlns",
            "rdf:Alt",
            "rdf:about",
            "x:xmpmeta",
            "dc:title",
            "exif:SubjectLocation",
            "exif:DateTimeOriginal",
            "tiff:Orientation",
            "photoshop:DateCreated",
            "Iptc4xmpCore:CreatorContactInfo",
            "Iptc4xmpCore:CiAdrCity",
            "hdrgm:GainMapMax",
            "Container:Directory",
            "crs:LensProfileSetup",
            "xmpMM:DocumentID",
        ] {
            assert!(!is_location_property(name), "{name}");
        }
    }

    #[test]
    fn properties_that_announce_a_film_are_known_by_name() {
        for name in [
            "GCamera:MotionPhoto", "GCamera:MicroVideoOffset", "OpCamera:OLivePhotoVersion",
            "OpCamera:VideoLength",
        ] {
            assert!(announces_film(name), "{name}");
        }
        assert!(!announces_film("dc:title"));
    }

    #[test]
    fn words_about_a_location_are_found_in_any_data() {
        for text in ["{\"Latitude\":46.9}", "\0\x01GPSLongitude=7", "\0\x02GPS5l", "$GPGGA,1", "$GNRMC,1"] {
            assert!(mentions_location(text.as_bytes()), "{text}");
        }
        for text in ["", "lat", "gps", "GPSlens", "a longer line", "latitud"] {
            assert!(!mentions_location(text.as_bytes()), "{text}");
        }
    }
}
