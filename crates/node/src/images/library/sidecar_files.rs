//! Finds the sidecars of a photo among the names in its folder: `x.jpg.xmp` and `x.xmp`, which photo programs write, and the JSON
//! of Google's export (Takeout). Letter case does not matter.

use std::collections::BTreeMap;
use std::ffi::{OsStr, OsString};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use unicode_normalization::UnicodeNormalization as _;

/// After this many characters Google's export cuts the name of a JSON file, the ending not counted. That of a photo keeps one more.
const GOOGLE_NAME_CHARS_MAX: usize = 46;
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
    name.to_str().map_or_else(escaped, |name| name.nfc().collect()).to_lowercase()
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
    /// How many other files have each caseless name without its ending.
    stem_counts: BTreeMap<String, usize>,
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
        match is_sidecar(name) {
            true => self.sidecars.entry(caseless(name)).or_default().push(name.to_owned()),
            false => *self.stem_counts.entry(split_ending(&caseless(name)).0.to_owned()).or_default() += 1,
        }
    }

    pub(super) fn folder(&self) -> &Path {
        &self.folder
    }

    /// Whether a file other than a sidecar has this caseless name before its ending.
    pub(super) fn has_stem(&self, stem: &str) -> bool {
        self.stem_counts.contains_key(stem)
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
        let is_stem_shared = self.stem_counts.get(stem).is_some_and(|count| *count > 1);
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

/// The JSON of a photo. `parts` has its folder in each part of the export.
pub(super) fn google_sidecar(parts: &[Arc<Listing>], photo: &OsStr) -> Option<PathBuf> {
    if parts.iter().all(|part| part.sidecars.is_empty()) {
        return None;
    }
    let find_named = |name: String| parts.iter().find_map(|it| Some(it.folder.join(it.find(&name, photo)?)));
    let find = |(original, number): &(String, String)| {
        json_stems(original).iter().find_map(|stem| find_named(format!("{stem}{number}.json")))
    };
    google_originals(&caseless(photo)).iter().find_map(find)
}

/// Whether the title in one of Google's JSON files names another photo than that file is named after. The export cuts names, numbers
/// them and replaces signs in them; and a title need not be a file's name.
pub(super) fn is_of_another(json: &Path, title: &str) -> bool {
    let (name, title) = (caseless(json.file_name().unwrap_or_default()), caseless(title.as_ref()));
    let key = |name: &str| -> String {
        name.chars().take_while(|c| !".(".contains(*c)).filter(char::is_ascii_alphanumeric).collect()
    };
    let is_cut = name.find(['.', '(']) >= Some(GOOGLE_NAME_CHARS_MAX - char::MAX.len_utf8());
    crate::images::import::IMAGE_ENDINGS.contains(&split_ending(&title).1)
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

/// The names without `.json` that the export makes of a photo's name: with the suffix, without it, and cut.
fn json_stems(original: &str) -> [String; 5] {
    let whole = format!("{original}{GOOGLE_SUFFIX}");
    let cut_to = |chars| whole.chars().take(chars).collect();
    let cut_by_bytes = whole[..whole.floor_char_boundary(GOOGLE_NAME_CHARS_MAX)].to_owned();
    [
        whole.clone(),
        cut_to(GOOGLE_NAME_CHARS_MAX),
        original.to_owned(),
        cut_to(GOOGLE_NAME_CHARS_MAX + 1),
        cut_by_bytes,
    ]
}

/// `a` for `a-edited`. In a name that was cut, a beginning of the word is enough.
fn without_edited(stem: &str) -> Option<&str> {
    let (original, word) = stem.rsplit_once('-')?;
    let is_cut = stem.chars().count() >= GOOGLE_NAME_CHARS_MAX;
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
}
