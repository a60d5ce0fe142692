//! Finds the sidecars of a photo among the names in its folder: `x.jpg.xmp` and `x.xmp`, which photo programs write, and the JSON
//! of Google's export (Takeout). Letter case does not matter.

use std::collections::BTreeMap;
use std::ffi::{OsStr, OsString};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use unicode_normalization::UnicodeNormalization as _;

use super::folders::ByFolder;
use crate::IMAGE_ENDINGS;

/// Google's export cuts the name of a file to this many units of UTF-16. The ending counts and stays whole; a number comes on top.
const GOOGLE_NAME_UNITS_MAX: usize = 51;
const JSON_STEM_UNITS_MAX: usize = GOOGLE_NAME_UNITS_MAX - ".json".len();
/// The name of a JSON file that was cut has at least this many bytes before its ending, however its letters were counted.
const CUT_STEM_BYTES_MIN: usize = JSON_STEM_UNITS_MAX - char::MAX.len_utf8();
const GOOGLE_SUFFIX: &str = ".supplemental-metadata";
/// What Google's export puts behind the name of an edited copy, in the language of the account.
const EDITED: [&str; 30] = [
    "edited", "bearbeitet", "modifié", "editado", "editada", "ha editado", "editat", "modificato", "bewerkt",
    "edytowane", "redigerad", "redigeret", "redigert", "muokattu", "upraveno", "upravené", "szerkesztett",
    "düzenlendi", "diedit", "изменено", "измененный", "відредаговано", "επεξεργασμένο", "編集済み", "已修改",
    "已编辑", "已編輯", "수정됨", "effects", "smile",
];
/// The film of a Live Photo or a motion photo has no JSON of its own.
const FILM_ENDINGS: [&str; 3] = ["mov", "mp4", "mp"];
const PHOTO_ENDINGS: [&str; 5] = ["heic", "jpg", "jpeg", "heif", "png"];

/// Whether a file is a sidecar by its name.
pub(super) fn is_sidecar(name: &OsStr) -> bool {
    Path::new(name)
        .extension()
        .is_some_and(|it| ["xmp", "json", "csv", "moi"].iter().any(|ending| it.eq_ignore_ascii_case(ending)))
}

/// The same for names that differ by letter case, or as macOS and other systems compose their accents.
pub(super) fn caseless(name: &OsStr) -> String {
    let escaped = || name.as_encoded_bytes().escape_ascii().to_string();
    let composed = name.to_str().map_or_else(escaped, |name| name.nfc().collect());
    // Letter by letter, because `str::to_lowercase` spells a sigma by what follows it, and names get cut.
    composed.chars().flat_map(char::to_lowercase).collect()
}

pub(super) fn split_ending(name: &str) -> (&str, &str) {
    name.rsplit_once('.').unwrap_or((name, ""))
}

/// What has to be known of a folder to find sidecars in it.
#[derive(Default)]
pub(super) struct Listing {
    folder: PathBuf,
    /// By their caseless names.
    sidecars: BTreeMap<String, Vec<OsString>>,
    /// The endings of the other files, by their names without them. Both are caseless.
    endings: BTreeMap<String, Vec<String>>,
}

/// An XMP sidecar of a photo.
pub(super) struct XmpSidecar<'a> {
    pub(super) name: &'a OsStr,
    /// Whether it belongs to other files too, as `a.xmp` does to `a.nef` and `a.jpg`.
    pub(super) is_shared: bool,
    /// Whether its name lacks the photo's ending.
    pub(super) is_short: bool,
}

impl Listing {
    pub(super) fn empty(folder: &Path) -> Listing {
        Listing { folder: folder.to_owned(), ..Listing::default() }
    }

    pub(super) fn of_folder(folder: &Path) -> Listing {
        let mut listing = Listing::empty(folder);
        std::fs::read_dir(folder)
            .into_iter()
            .flatten()
            .flatten()
            .for_each(|entry| listing.add(&entry.file_name()));
        if listing.sidecars.is_empty() { Listing::empty(folder) } else { listing }
    }

    pub(super) fn add(&mut self, name: &OsStr) {
        let key = caseless(name);
        if is_sidecar(name) {
            self.sidecars.entry(key).or_default().push(name.to_owned());
        } else {
            let (stem, ending) = split_ending(&key);
            self.endings.entry(stem.to_owned()).or_default().push(ending.to_owned());
        }
    }

    pub(super) fn folder(&self) -> &Path {
        &self.folder
    }

    /// Whether a file other than a sidecar has this caseless name before its ending.
    pub(super) fn has_stem(&self, stem: &str) -> bool {
        self.endings.contains_key(stem)
    }

    fn has_file(&self, stem: &str, ending: &str) -> bool {
        self.endings.get(stem).is_some_and(|endings| endings.iter().any(|own| own == ending))
    }

    pub(super) fn sidecars_ending(&self, ending: &'static str) -> impl Iterator<Item = PathBuf> {
        let found = self.sidecars.iter().filter(move |(name, _)| name.ends_with(ending));
        found.flat_map(|(_, names)| names).map(|name| self.folder.join(name))
    }

    /// Of names that differ only by letter case, the one that begins most like the photo's.
    fn find(&self, wanted: &str, photo: &OsStr) -> Option<&OsStr> {
        let common_len = |name: &&OsString| {
            name.as_encoded_bytes().iter().zip(photo.as_encoded_bytes()).take_while(|(a, b)| a == b).count()
        };
        self.sidecars.get(wanted)?.iter().max_by_key(common_len).map(OsString::as_os_str)
    }

    /// The MOI of a camcorder's film.
    pub(super) fn camcorder_sidecar(&self, film: &OsStr) -> Option<PathBuf> {
        let name = caseless(film);
        let (stem, ending) = split_ending(&name);
        if !super::camcorder::FILM_ENDINGS.contains(&ending) {
            return None;
        }
        Some(self.folder.join(self.find(&format!("{stem}.moi"), film)?))
    }

    /// The more specific first.
    pub(super) fn xmp_sidecars(&self, photo: &OsStr) -> Vec<XmpSidecar<'_>> {
        let name = caseless(photo);
        let stem = split_ending(&name).0;
        let is_stem_shared = self.endings.get(stem).is_some_and(|endings| endings.len() > 1);
        let sidecar = |base: &str, is_shared| {
            Some(XmpSidecar {
                name: self.find(&format!("{base}.xmp"), photo)?,
                is_shared,
                is_short: base != name,
            })
        };
        sidecar(&name, false)
            .into_iter()
            .chain(sidecar(stem, is_stem_shared).filter(|_| stem != name))
            .collect()
    }
}

/// JSON files whose names are the same but for their numbers, in the order of these. Each has its title, if that can be read.
type Series = Arc<[(PathBuf, Option<String>)]>;

/// Finds the JSON of photos. It keeps the titles that it has read, since a thousand long names may begin alike.
#[derive(Default)]
pub(super) struct GoogleSidecars(ByFolder<Series>);

impl GoogleSidecars {
    /// The JSON of a photo. `parts` has its folder in each part of the export.
    pub(super) fn find(
        &self,
        parts: &[Arc<Listing>],
        photo: &OsStr,
        read_title: impl Fn(&Path) -> Option<String>,
    ) -> Option<PathBuf> {
        if parts.iter().all(|part| part.sidecars.is_empty()) {
            return None;
        }
        let find_named = |stem: &str, number: &str| {
            let name = format!("{stem}{number}.json");
            parts.iter().find_map(|part| Some(part.folder.join(part.find(&name, photo)?)))
        };
        // It ends at a missing number. That file may have been of any photo, so the later ones cannot be counted.
        let read_series = |stem: &str| -> Series {
            let numbers = [String::new()].into_iter().chain((1..).map(|number| format!("({number})")));
            let paths = numbers.map_while(|number| find_named(stem, &number));
            paths.map(|path| (path.clone(), read_title(&path))).collect()
        };

        let series_of = |stem: &str| self.0.get_or(&parts[0].folder.join(stem), || read_series(stem));

        let name = caseless(photo);
        let stem_units_max = GOOGLE_NAME_UNITS_MAX.saturating_sub(split_ending(&name).1.len() + 1);
        let find_with_stem = |original: &str, number: &str, stem: &str| {
            if !may_be_cut_within(original, stem) {
                return find_named(stem, number);
            }

            // Photos and JSON files are numbered apart, each among those whose cut names are the same. So the photo with the
            // number 2 has the third JSON whose title gives its name, whatever number that file has.
            find_named(stem, "")?;
            let series = series_of(stem);
            let is_named_alike = |title: &Option<String>| match title {
                Some(title) => gives_name(title, original, stem, stem_units_max),
                None => split_number(split_ending(original).0).1.is_empty() || stem == original,
            };
            let position = number.trim_matches(['(', ')']).parse().unwrap_or(0);
            let (path, title) = series.iter().filter(|(_, title)| is_named_alike(title)).nth(position)?;

            // An emoji that the cut would halve is left out. So `a.heic` and `a🎉.heic` can be numbered as photos of one name,
            // although their JSON files are `a..json` and `a.json`. Nothing tells which photo is which, so one of the two series
            // has to account for all these photos.
            let (photo_stem, ending) = split_ending(original);
            if ending.len() == "json".len() && title.as_deref().is_some_and(is_cut_one_unit_short) {
                let count_in =
                    |stem: &str| series_of(stem).iter().filter(|(_, title)| is_named_alike(title)).count();
                let other_stem = if stem == photo_stem { format!("{stem}.") } else { photo_stem.to_owned() };
                let next_photo = format!("{photo_stem}({})", count_in(stem));
                if count_in(&other_stem) > 0 || parts.iter().any(|part| part.has_file(&next_photo, ending)) {
                    return None;
                }
            }
            Some(path.clone())
        };
        google_originals(&name).iter().find_map(|(original, number)| {
            json_stems(original).iter().find_map(|stem| find_with_stem(original, number, stem))
        })
    }
}

/// Whether other photos than `original` may have a JSON with this stem too.
fn may_be_cut_within(original: &str, stem: &str) -> bool {
    let has_ending = IMAGE_ENDINGS.contains(&split_ending(original).1);
    // Without an ending, even the point behind the name may be that of another photo's ending.
    let telling_len = if has_ending { original.len() } else { original.len() + ".s".len() };
    (CUT_STEM_BYTES_MIN..telling_len).contains(&stem.len())
}

/// As much of `text` as has room in so many units of UTF-16. An emoji takes two.
fn cut_to_units(text: &str, units_max: usize) -> String {
    let mut units = 0;
    let has_room = |sign: &char| {
        units += sign.len_utf16();
        units <= units_max
    };
    text.chars().take_while(has_room).collect()
}

/// Whether a title without its ending leaves one unit of a JSON's name free, because it ends there or goes on with an emoji.
fn is_cut_one_unit_short(title: &str) -> bool {
    cut_to_units(split_ending(title).0, JSON_STEM_UNITS_MAX).encode_utf16().count() == JSON_STEM_UNITS_MAX - 1
}

/// Whether the export calls the photo with this title `name`. Both are known to begin as `json_stem` does.
fn gives_name(title: &str, name: &str, json_stem: &str, stem_units_max: usize) -> bool {
    let (stem, ending) = split_ending(name);
    let title_stem = match split_ending(title) {
        (title_stem, own) if own.eq_ignore_ascii_case(ending) => title_stem,
        (_, other) if IMAGE_ENDINGS.contains(&&other.to_ascii_lowercase()[..]) => return false,
        // Some uploads had no ending.
        _ => title,
    };

    let cut_stem = cut_to_units(title_stem, stem_units_max);

    // A number at the end of the JSON's name may be the export's, and no part of the title.
    let mut known_chars = split_number(json_stem).0.chars().count();
    // The JSON's name may have any sign for half an emoji, for which the photo's name has room.
    if stem_units_max > JSON_STEM_UNITS_MAX && is_cut_one_unit_short(title) {
        let before_emoji = cut_to_units(title_stem, JSON_STEM_UNITS_MAX);
        known_chars = known_chars.min(caseless(before_emoji.as_ref()).chars().count());
    }
    // The export writes `_` for the signs that some systems forbid in names.
    let rest = |text: &str| {
        let rest: String = caseless(text.as_ref()).chars().skip(known_chars).collect();
        rest.trim_end().replace(|sign| "\"%&'*/:;<>?\\|".contains(sign), "_")
    };
    let own_rest = rest(stem);
    rest(&cut_stem) == own_rest || rest(title_stem) == own_rest
}

/// Whether the title in one of Google's JSON files names another photo than that file is named after. The export cuts names, numbers
/// them and replaces signs in them; and a title need not be a file's name.
pub(super) fn is_of_another(json: &Path, title: &str) -> bool {
    let (name, title) = (caseless(json.file_name().unwrap_or_default()), caseless(title.as_ref()));
    let key = |name: &str| -> String {
        name.chars().take_while(|c| !".(".contains(*c)).filter(char::is_ascii_alphanumeric).collect()
    };
    let is_cut = name.find(['.', '(']) >= Some(CUT_STEM_BYTES_MIN);
    IMAGE_ENDINGS.contains(&split_ending(&title).1)
        && key(&title) != key(&name)
        && !(is_cut && key(&title).starts_with(&key(&name)))
}

/// The names after which the JSON of a file may be named, the likeliest first, each with its number. Of two photos with one name the
/// export calls the second `a(1).jpg`, and its JSON `a.jpg(1).json`.
fn google_originals(name: &str) -> Vec<(String, String)> {
    let (stem, ending) = split_ending(name);
    let (unnumbered, number) = split_number(stem);
    let mut stems = vec![(stem, ""), (unnumbered, number)];
    let original = without_edited(unnumbered);
    match original {
        Some(original) if number.is_empty() => stems.extend([(original, ""), split_number(original)]),
        Some(original) => stems.push((original, number)),
        None => {}
    }
    stems.dedup();
    let mut endings = vec![ending];
    if original.is_some() || FILM_ENDINGS.contains(&ending) {
        endings.extend(PHOTO_ENDINGS);
    }
    // Without an ending: some uploads had none.
    endings.push("");
    let mut originals = vec![(name.to_owned(), String::new())];
    for (stem, number) in stems {
        let name = |ending: &&str| format!("{stem}.{ending}").trim_end_matches('.').to_owned();
        originals.extend(endings.iter().map(|ending| (name(ending), number.to_owned())));
    }
    // The film `a.MP` belongs to `a.MP.jpg`.
    originals.extend((ending == "mp").then(|| (format!("{name}.jpg"), String::new())));
    originals
}

/// The names without `.json` that the export may make of a photo's name: with the suffix, cut, and without the suffix.
///
/// Each length is tried, the longest first. Google has counted before the letter case and the accents were made alike.
fn json_stems(original: &str) -> Vec<String> {
    let whole = format!("{original}{GOOGLE_SUFFIX}");
    let cut_stems = (CUT_STEM_BYTES_MIN..whole.len()).rev().filter_map(|len| whole.get(..len));
    [&whole[..]].into_iter().chain(cut_stems).chain([original]).map(str::to_owned).collect()
}

/// `a` for `a-edited`. In a name that was cut, a beginning of the word is enough.
fn without_edited(stem: &str) -> Option<&str> {
    let (original, word) = stem.rsplit_once('-')?;
    let is_cut = stem.encode_utf16().count() >= GOOGLE_NAME_UNITS_MAX - ".jpeg".len();
    EDITED.iter().any(|edited| *edited == word || is_cut && edited.starts_with(word)).then_some(original)
}

/// Splits `a(1)` into `a` and `(1)`.
fn split_number(stem: &str) -> (&str, &str) {
    let is_number =
        |text: &str| text[1..].strip_suffix(')').is_some_and(|digits| digits.parse::<u32>().is_ok());
    stem.rfind('(').map(|at| stem.split_at(at)).filter(|(_, number)| is_number(number)).unwrap_or((stem, ""))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn listing(names: &[&str]) -> Listing {
        let mut listing = Listing::default();
        names.iter().for_each(|name| listing.add(name.as_ref()));
        listing
    }

    #[test]
    fn of_names_that_differ_by_letter_case_the_photos_own_is_taken() {
        let listing = listing(&["A.jpg", "a.jpg", "A.jpg.xmp", "a.jpg.XMP"]);
        let first = |photo: &str| listing.xmp_sidecars(photo.as_ref())[0].name.to_owned();
        assert_eq!([first("A.jpg"), first("a.jpg")], ["A.jpg.xmp", "a.jpg.XMP"]);
    }

    /// The title that each photo gets. In all names, `*` stands for 45 letters.
    fn titles_of(photos: &[&str], titles_by_json: &[(&str, &str)]) -> Vec<Option<String>> {
        let start = "a".repeat(45);
        let long = |name: &str| name.replace('*', &start);
        let titles: BTreeMap<PathBuf, String> =
            titles_by_json.iter().map(|(json, title)| (long(json).into(), long(title))).collect();

        let mut listing = Listing::default();
        photos.iter().for_each(|photo| listing.add(long(photo).as_ref()));
        titles.keys().for_each(|json| listing.add(json.as_os_str()));
        let (parts, sidecars) = ([Arc::new(listing)], GoogleSidecars::default());

        let title_of = |photo: &&str| {
            let json = sidecars.find(&parts, long(photo).as_ref(), |json| titles.get(json).cloned())?;
            Some(titles[&json].replace(&start, "*"))
        };
        photos.iter().map(title_of).collect()
    }

    #[test]
    fn a_cut_through_an_emoji_gives_no_photo_the_json_of_another() {
        let (plain, with_emoji) = (("*..json", "*.heic"), ("*.json", "*🎉.heic"));
        assert_eq!(titles_of(&["*.heic"], &[with_emoji]), [Some("*🎉.heic".to_owned())]);
        assert_eq!(titles_of(&["*.heic", "*(1).heic"], &[plain, with_emoji]), [None, None]);
        assert_eq!(titles_of(&["*.heic", "*(1).heic"], &[with_emoji]), [None, None]);

        let replaced = [("*_.json", "*🎉.jpg"), ("*_(1).json", "*_.jpg")];
        assert_eq!(titles_of(&["*_.jpg"], &replaced), [Some("*_.jpg".to_owned())]);
    }
}
