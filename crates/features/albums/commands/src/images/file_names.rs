//! Names for the files that `export` and `save` write. Every disk takes them, also those of Windows and macOS, and no
//! two images get the same name.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound::{Excluded, Unbounded};

use ::central::names::caseless;
use commands_core::prelude::DIGITS_MIN;
use crdt::id::BlobHash;
use platform::names::Style;

/// Longest name of a file, in bytes, that the usual file systems take.
pub(crate) const FILE_NAME_BYTES_MAX: usize = 255;
/// Longest file ending, with its dot, that is kept when a name has to be changed, in bytes.
const ENDING_BYTES_MAX: usize = 16;

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FileName {
    /// The name of the file.
    pub name: String,
    /// The name that the file may have from an earlier export: without digits if it has some now, and the other way
    /// round. Which image is the first with its name can change between two exports.
    pub former_name: String,
}

/// The file names of all images of an album, from the names that the images were added with. If names are the same, or
/// differ only by capital letters, all but the first get digits of their hash, as in `DSC_0001~56ef31.jpg`.
///
/// Other programs know a pair by its stem. So if one of its files needs digits, all get those of its photo, which `photo_of_pair`
/// tells.
pub fn file_names(
    images: &[(String, BlobHash)],
    photo_of_pair: &dyn Fn(&BlobHash) -> Option<BlobHash>,
) -> Vec<FileName> {
    let portable_names: Vec<PortableName> =
        images.iter().map(|(name, hash)| PortableName::new(name, *hash)).collect();
    let mut namesakes: BTreeMap<&str, Namesakes> = BTreeMap::new();
    for PortableName { caseless, hash, .. } in &portable_names {
        let group =
            namesakes.entry(caseless).or_insert_with(|| Namesakes { first: *hash, all: BTreeSet::new() });
        group.all.insert(*hash);
    }
    // Files that share their marks: those of a pair, by its photo and stem; else a file by itself, by its hash and name.
    let group_of = |image: &PortableName| match photo_of_pair(&image.hash) {
        Some(photo) => (photo, image.caseless.rsplit_once('.').map_or("", |(stem, _)| stem).to_owned()),
        None => (image.hash, image.caseless.clone()),
    };
    let mut marks: BTreeMap<(BlobHash, String), Marks> = BTreeMap::new();
    for image in &portable_names {
        let (namesakes, group) = (&namesakes[image.caseless.as_str()], group_of(image));
        let digits = distinguishing_digits(&group.0, &namesakes.all);
        let marks = marks.entry(group).or_default();
        marks.needs_digits |= namesakes.first != image.hash;
        // Each is a beginning of the same hash, so the greatest is the longest.
        marks.digits = digits.max(std::mem::take(&mut marks.digits));
    }
    let mut taken = TakenNames::default();
    portable_names.iter().map(|image| taken.choose_name(image, &marks[&group_of(image)])).collect()
}

/// What tells a file, or the files of a pair, from others with the same name.
#[derive(Default)]
struct Marks {
    digits: String,
    needs_digits: bool,
}

/// An image with a name that every disk takes, but that other images may have too.
struct PortableName {
    name: String,
    /// The same for names that differ only by capital letters.
    caseless: String,
    hash: BlobHash,
}

impl PortableName {
    fn new(added_name: &str, hash: BlobHash) -> Self {
        let name = make_portable(added_name);
        Self { caseless: caseless(&name), name, hash }
    }
}

/// The images that have the same caseless name.
struct Namesakes {
    first: BlobHash,
    all: BTreeSet<BlobHash>,
}

/// The image that has each file name so far, by the caseless name.
#[derive(Default)]
struct TakenNames(BTreeMap<String, BlobHash>);

impl TakenNames {
    /// Gives an image the first name that is free: `a.jpg` (only for the first of its namesakes), `a~56ef31.jpg`,
    /// `a~56ef31-2.jpg`, and so on. Even a name with digits may be taken, as when somebody has edited an exported file and
    /// added it.
    fn choose_name(&mut self, image: &PortableName, marks: &Marks) -> FileName {
        let PortableName { name, hash, .. } = image;
        let name_with_digits = insert_digits(name, &marks.digits);
        if !marks.needs_digits && self.claim(name, hash) {
            return FileName { name: name.clone(), former_name: name_with_digits };
        }
        let (mut free_name, mut number) = (name_with_digits.clone(), 1);
        while !self.claim(&free_name, hash) {
            number += 1;
            free_name = insert_before_ending(&name_with_digits, &format!("-{number}"));
        }
        FileName { name: free_name, former_name: name.clone() }
    }

    /// Takes a name for an image; `false` if an image with other bytes has it.
    fn claim(&mut self, name: &str, hash: &BlobHash) -> bool {
        *self.0.entry(caseless(name)).or_insert(*hash) == *hash
    }
}

/// The file name of a single image. `shown_name` is the name that the album shows: that with which the image was added
/// (`added_name`), and if others have the same, with digits behind it, as in `a.jpg~56ef31`.
pub(crate) fn file_name_of_one(shown_name: &str, added_name: &str) -> String {
    match shown_name.strip_prefix(added_name).and_then(|rest| rest.strip_prefix('~')) {
        Some(digits) => insert_digits(&make_portable(added_name), digits),
        None => make_portable(shown_name),
    }
}

/// Changes a name so that all systems take it.
pub(crate) fn make_portable(name: &str) -> String {
    let name = Style::Windows.file_name(name);
    if name.len() > FILE_NAME_BYTES_MAX { insert_before_ending(&name, "") } else { name }
}

/// `a.jpg` with the digits `56ef31` becomes `a~56ef31.jpg`.
fn insert_digits(name: &str, digits: &str) -> String {
    insert_before_ending(name, &format!("~{digits}"))
}

/// Inserts a text before the name's ending. If the name gets too long, the part before the text is cut.
fn insert_before_ending(name: &str, text: &str) -> String {
    let begins_ending = |dot: &usize| *dot > 0 && name.len() - dot <= ENDING_BYTES_MAX;
    let (stem, ending) = name.split_at(name.rfind('.').filter(begins_ending).unwrap_or(name.len()));
    let stem_bytes_max = FILE_NAME_BYTES_MAX - text.len() - ending.len();
    format!("{}{text}{ending}", &stem[..stem.floor_char_boundary(stem_bytes_max)])
}

/// As many first digits of a hash as tell it from the others.
fn distinguishing_digits(hash: &BlobHash, hashes: &BTreeSet<BlobHash>) -> String {
    let mut hex = hash.hex();
    // The hashes are sorted, so none has more first digits in common with this one than its two neighbours.
    let previous = hashes.range(..hash).next_back();
    let next = hashes.range((Excluded(hash), Unbounded)).next();
    let common_digits =
        |other: &BlobHash| hex.bytes().zip(other.hex().bytes()).take_while(|(a, b)| a == b).count();
    let common_digits_max = previous.into_iter().chain(next).map(common_digits).max().unwrap_or(0);
    hex.truncate(DIGITS_MIN.max(common_digits_max + 1));
    hex
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_are_taken_by_every_disk() {
        let check = |name: &str, expect: &str| assert_eq!(make_portable(name), expect, "{name}");
        check("sunset.jpg", "sunset.jpg");
        check("写真 1.jpg", "写真 1.jpg");
        check("10:30 <a|b>?.jpg", "10_30 _a_b__.jpg");
        check("a*\"b\".jpg", "a__b_.jpg");
        check("photo.", "photo_");
        check("photo. .", "photo___");
        check("...", "___");
        check("CON", "CON_");
        check("con.jpg", "con_.jpg");
        check("NUL .tar.gz", "NUL_ .tar.gz");
        check("com1.png", "com1_.png");
        check("LPT².png", "LPT²_.png");
        check("com10.png", "com10.png");
        check("console.png", "console.png");
        check(".hidden", ".hidden");
        check(&"x".repeat(255), &"x".repeat(255));
        check(&format!("con.{}", "x".repeat(251)), &format!("con_.{}", "x".repeat(250)));
    }

    #[test]
    fn one_file_has_its_digits_before_the_ending() {
        assert_eq!(file_name_of_one("a.jpg", "a.jpg"), "a.jpg");
        assert_eq!(file_name_of_one("a.jpg~56ef31", "a.jpg"), "a~56ef31.jpg");
        assert_eq!(file_name_of_one("a~b.jpg", "a~b.jpg"), "a~b.jpg");
    }

    #[test]
    fn names_that_are_equal_on_some_disk_get_digits_before_their_ending() {
        let hash = |first: u8, last: u8| {
            let mut bytes = [first; 32];
            bytes[31] = last;
            BlobHash(bytes)
        };
        let names = |images: &[(&str, BlobHash)]| -> Vec<String> {
            let images: Vec<_> = images.iter().map(|(name, hash)| ((*name).to_owned(), *hash)).collect();
            file_names(&images, &|_| None).into_iter().map(|it| it.name).collect()
        };
        let (a, b) = (hash(0xaa, 0), hash(0xbb, 0));
        assert_eq!(names(&[("DSC_1.jpg", a), ("DSC_2.jpg", b)]), ["DSC_1.jpg", "DSC_2.jpg"]);
        assert_eq!(names(&[("DSC_1.jpg", a), ("DSC_1.jpg", b)]), ["DSC_1.jpg", "DSC_1~bbbbbb.jpg"]);
        assert_eq!(names(&[("Été.JPG", a), ("ÉTÉ.jpg", b)]), ["Été.JPG", "ÉTÉ~bbbbbb.jpg"]);
        assert_eq!(names(&[("\u{e9}.jpg", a), ("e\u{301}.jpg", b)]), ["\u{e9}.jpg", "e\u{301}~bbbbbb.jpg"]);
        assert_eq!(names(&[("a?.jpg", a), ("a*.jpg", b)]), ["a_.jpg", "a_~bbbbbb.jpg"]);
        assert_eq!(names(&[("a.jpg", a), ("a.jpg", a)]), ["a.jpg", "a.jpg"], "one file is enough");
        assert_eq!(names(&[(".a", a), (".a", b)]), [".a", ".a~bbbbbb"]);
        // Names that are those of others with their digits.
        let c = hash(0xcc, 0);
        assert_eq!(
            names(&[("a.jpg", a), ("a.jpg", b), ("A~bbbbbb.jpg", c)]),
            ["a.jpg", "a~bbbbbb.jpg", "A~bbbbbb~cccccc.jpg"]
        );
        assert_eq!(
            names(&[("a~bbbbbb.jpg", c), ("a.jpg", a), ("a.jpg", b)]),
            ["a~bbbbbb.jpg", "a.jpg", "a~bbbbbb-2.jpg"]
        );
        // Two hashes with the same first digits.
        let similar = names(&[("a.jpg", b), ("a.jpg", a), ("a.jpg", hash(0xaa, 1))]);
        assert_ne!(similar[1], similar[2]);
        let long = format!("{}.jpeg", "é".repeat(125));
        let long = names(&[(&long, a), (&long, b)]);
        assert!(long[1].len() <= FILE_NAME_BYTES_MAX && long[1].ends_with("é~bbbbbb.jpeg"), "{long:?}");
        let former = file_names(&[("a.jpg".into(), a), ("b.jpg".into(), a), ("b.jpg".into(), b)], &|_| None);
        let former: Vec<&str> = former.iter().map(|it| it.former_name.as_str()).collect();
        assert_eq!(former, ["a~aaaaaa.jpg", "b~aaaaaa.jpg", "b.jpg"]);
    }
}
