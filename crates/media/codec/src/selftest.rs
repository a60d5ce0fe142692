//! Self-test: checks that this machine makes exactly the same pixels and files as all others.
//!
//! Peers check a filtered picture (a *version*) by making it again. For that it names two ids: its *pixel engine*, which is the
//! decoder together with the filters (`zune-jpeg-0.5.15/calotype-2`), and its encoder. A machine that computes otherwise would
//! make versions that nobody can confirm, and call honest ones false. So it must not use such an id.
//!
//! [`SelfTest::run`] compares with known results, the *golden* tables. Each filter is run on a test picture; that table is in
//! the crate `filters`. Then the picture is written to files and read again ([`GOLDEN_FILES`]). The decoders of GIF, BMP and
//! TIFF are not tested: they copy pixels rather than compute them. Callers ask [`SelfTest::check`] before they use an id.

use std::sync::LazyLock;

use filters::golden::{GOLDEN, Golden, head, picture};
use filters::{Channels, PIXEL_ENGINE, Recipe};
use thiserror::Error;

use crate::decode::{Limits, Metadata, decode, pixel_engine, pixel_engines};
use crate::encode::{ENCODER_JPEG, ENCODER_PNG, ENCODER_WEBP, encode_as};
use crate::media::Media;

/// The result of the self-test in this process. The first call runs it, which takes one or two tenths of a second. So call this
/// where pictures are processed anyway, never at the start of the program or in the loop of a node.
pub fn here() -> &'static SelfTest {
    static HERE: LazyLock<SelfTest> = LazyLock::new(SelfTest::run);
    &HERE
}

/// A pixel engine or an encoder that gives another result here than on other machines.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
#[error("this processor or build computes otherwise than {id}: {what}")]
pub struct Inexact {
    /// A pixel engine or an encoder.
    pub id: String,
    /// What is different.
    pub what: String,
}

/// What must come out when the test picture [`picture`] is written to a file and read again:
/// 1. the type of the file;
/// 2. the channels of the picture;
/// 3. whether it has 16 bits;
/// 4. the first eight bytes of two hashes: BLAKE3 of the file, and the pixel hash of the decoded picture.
pub type GoldenFile = (Media, Channels, bool, [u64; 2]);

/// A file for each encoder and its decoder.
pub const GOLDEN_FILES: &[GoldenFile] = &[
    (Media::Jpeg, Channels::Rgb, false, [0x53e5_4493_0599_48b8, 0x56a3_d59e_795f_29c0]),
    (Media::Jpeg, Channels::Gray, false, [0xd250_61d8_9848_80d4, 0xfc31_a335_ac4d_84ef]),
    (Media::Webp, Channels::Rgba, false, [0xc474_3dfc_10a8_16b5, 0x9561_c2be_2491_70f5]),
    (Media::Webp, Channels::Rgb, false, [0x07ad_d5e2_52ac_beca, 0x530d_ed28_25d3_915b]),
    (Media::Png, Channels::Rgb, true, [0x2d27_3143_5320_dfef, 0x4dad_7cc2_4801_6992]),
    (Media::Png, Channels::GrayAlpha, false, [0xde5b_011b_9681_eda2, 0x38fc_1a43_101f_3d33]),
];

/// The result of a self-test: what gives another result here than on other machines.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SelfTest(Vec<Inexact>);

impl SelfTest {
    /// Tests all filters, encoders and decoders, in one or two tenths of a second.
    pub fn run() -> SelfTest {
        SelfTest::against(&GOLDEN, GOLDEN_FILES)
    }

    /// Tests only what a single picture needs: the filters of `recipe`, and the types of `files` that are read and written. It is
    /// faster, for a program that ends afterwards.
    pub fn of(recipe: &Recipe, files: &[Media]) -> SelfTest {
        // A step such as `oil:4` begins with the name of its filter.
        let filter_name = |step: &str| step.split(':').next().map(str::to_owned);
        let filters: Vec<_> = recipe.steps().iter().map(|step| filter_name(&step.to_string())).collect();
        let kernels: Vec<Golden> =
            GOLDEN.iter().filter(|(step, _)| filters.contains(&filter_name(step))).copied().collect();
        let files: Vec<GoldenFile> =
            GOLDEN_FILES.iter().filter(|(media, ..)| files.contains(media)).copied().collect();
        SelfTest::against(&kernels, &files)
    }

    /// Tests against these tables: `kernels` for the filters, and `files` for the encoders and decoders.
    pub fn against(kernels: &[Golden], files: &[GoldenFile]) -> SelfTest {
        let mut inexact = Vec::new();
        // The filters are a part of every pixel engine.
        if let Some(what) = filters::golden::differs(kernels) {
            inexact.extend(pixel_engines().into_iter().map(|id| Inexact { id, what: what.clone() }));
        }
        for file in files {
            inexact.extend(test_file(file));
        }
        SelfTest(inexact)
    }

    /// Fails if the pixel engine or encoder `id` gives another result here than on other machines. Ids that this program does not
    /// know pass.
    pub fn check(&self, id: &str) -> Result<(), Inexact> {
        let plain_id = with_plain_decoder(id);
        let affects_id =
            |inexact: &&Inexact| is_or_extends(id, &inexact.id) || is_or_extends(&plain_id, &inexact.id);
        self.0.iter().find(affects_id).map_or(Ok(()), |inexact| Err(inexact.clone()))
    }

    /// The same check for a recipe, a list of filters. Some filters are tested only when they are first used; this tests them.
    pub fn check_recipe(&self, id: &str, recipe: &Recipe) -> Result<(), Inexact> {
        self.check(id)?;
        filters::golden::late_filters_differ(recipe)
            .map_or(Ok(()), |what| Err(Inexact { id: id.to_owned(), what }))
    }

    /// All differences, as text. Filters affect many pixel engines, but are listed once.
    pub fn failures(&self) -> Vec<String> {
        let mut lines: Vec<String> = Vec::new();
        for inexact in &self.0 {
            // A difference in a filter stands once for each pixel engine.
            let is_in_filter = inexact.id.ends_with(PIXEL_ENGINE)
                && self.0.iter().filter(|other| other.what == inexact.what).count() > 1;
            let id = if is_in_filter { PIXEL_ENGINE } else { &inexact.id };
            let line = format!("{id}: {}", inexact.what);
            if !lines.contains(&line) {
                lines.push(line);
            }
        }
        lines
    }
}

/// A pixel engine without the suffix of its decoder: `png-0.18.1+late/calotype-2` becomes `png-0.18.1/calotype-2`. Only the plain
/// decoder is tested, and the other one builds on it.
fn with_plain_decoder(id: &str) -> String {
    match id.split_once('+') {
        Some((decoder, rest)) => {
            let filters = rest.find('/').map_or("", |slash| &rest[slash..]);
            format!("{decoder}{filters}")
        }
        None => id.to_owned(),
    }
}

/// Whether `id` is `base`, or `base` with further parts. An encoder's longer ids, such as `…/meta-2`, differ only in the metadata.
fn is_or_extends(id: &str, base: &str) -> bool {
    id.strip_prefix(base).is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
}

/// Writes and reads one file of the table. If the written bytes differ, the decoder counts as different, too.
fn test_file((media, channels, has_16_bits, [file_hash, pixel_hash]): &GoldenFile) -> Vec<Inexact> {
    let mut inexact = Vec::new();
    let file = encode_as(*media, &picture(*channels, *has_16_bits), &Metadata::default()).ok();
    let file = file.filter(|file| head(blake3::hash(&file.bytes).as_bytes()) == *file_hash);
    if file.is_none() {
        let encoder = match media {
            Media::Jpeg => ENCODER_JPEG,
            Media::Webp => ENCODER_WEBP,
            _ => ENCODER_PNG,
        };
        let what = format!("a {} is written otherwise", media.name());
        inexact.push(Inexact { id: encoder.to_owned(), what });
    }
    let decoded = file.and_then(|file| decode(&file.bytes, &Limits::default()).ok());
    if decoded.is_none_or(|decoded| head(&decoded.raster.pixel_hash()) != *pixel_hash) {
        let what = format!("a {} is read otherwise", media.name());
        inexact.push(Inexact { id: pixel_engine(*media), what });
    }
    inexact
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::encode::encode_file;

    #[test]
    fn this_process_makes_what_its_ids_say() {
        let found: Vec<String> = GOLDEN_FILES
            .iter()
            .map(|(media, channels, deep, _)| {
                let file = encode_as(*media, &picture(*channels, *deep), &Metadata::default()).unwrap();
                let read = decode(&file.bytes, &Limits::default()).unwrap().raster;
                let heads = [head(blake3::hash(&file.bytes).as_bytes()), head(&read.pixel_hash())];
                format!("{media:?} {channels:?} {deep} {heads:#x?}")
            })
            .collect();
        assert_eq!(SelfTest::run(), SelfTest::default(), "found: {}", found.join("\n"));
    }

    /// A file that leaves the album has the same pixels as a stored one, also where it is written faster.
    #[test]
    fn a_file_for_others_holds_what_a_stored_one_holds() {
        for (media, channels, deep, _) in GOLDEN_FILES {
            let source = picture(*channels, *deep);
            let [stored, quick] =
                [encode_as, encode_file].map(|write| write(*media, &source, &Metadata::default()).unwrap());
            let pixels = |file: &crate::Encoded| decode(&file.bytes, &Limits::default()).unwrap().raster;
            assert_eq!(pixels(&stored), pixels(&quick));
            assert_eq!(stored.encoder == quick.encoder, *media != Media::Png, "{media:?}");
        }
    }

    /// A difference disables all ids that depend on it, and no others.
    #[test]
    fn what_fails_takes_its_ids_with_it() {
        let ids = || {
            Media::ALL
                .map(pixel_engine)
                .into_iter()
                .chain([ENCODER_JPEG, ENCODER_WEBP, ENCODER_PNG].map(str::to_owned))
        };
        let left = |test: &SelfTest| ids().filter(|id| test.check(id).is_ok()).collect::<Vec<_>>();
        assert_eq!(left(&SelfTest::default()).len(), Media::ALL.len() + 3);

        let mut kernels = GOLDEN.to_vec();
        kernels[0].1[2] ^= 1;
        let other_kernels = SelfTest::against(&kernels, GOLDEN_FILES);
        assert_eq!(left(&other_kernels), [ENCODER_JPEG, ENCODER_WEBP, ENCODER_PNG]);
        assert_eq!(other_kernels.failures(), ["calotype-2: grayscale of RGB of 16 bits comes out otherwise"]);

        let file = |change: fn(&mut GoldenFile)| {
            let mut files = GOLDEN_FILES.to_vec();
            change(&mut files[0]);
            SelfTest::against(&[], &files)
        };
        let other_writer = file(|file| file.3[0] ^= 1);
        for id in [ENCODER_JPEG, "jpeg-encoder-0.7.1/q92-444/meta-2", &pixel_engine(Media::Jpeg)] {
            assert!(other_writer.check(id).is_err(), "{id}");
        }
        // The pixel engines of JPEG and of the twelve RAW formats, which have a JPEG in them, and the encoder of JPEG are disabled.
        assert_eq!(left(&other_writer).len(), Media::ALL.len() + 3 - 14);
        assert_eq!(other_writer.failures()[0], "jpeg-encoder-0.7.1/q92-444: a JPEG is written otherwise");
        let other_reader = file(|file| file.3[1] ^= 1);
        assert_eq!(other_reader.failures(), ["zune-jpeg-0.5.15/calotype-2: a JPEG is read otherwise"]);
        assert_eq!(
            other_reader.check(&pixel_engine(Media::Jpeg)).unwrap_err().to_string(),
            "this processor or build computes otherwise than zune-jpeg-0.5.15/calotype-2: a JPEG is read otherwise"
        );
        // Ids of other programs always pass.
        assert!(other_kernels.check("image-9/calotype-77").is_ok());
    }
}
