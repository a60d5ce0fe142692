//! What is said of true versions, of false ones, and of those that cannot be checked.

use codec::Media;
use crdt::id::Digest;
use filters::Raster;

use super::*;

fn go_on(_: u64, _: u64) -> ControlFlow<()> {
    ControlFlow::Continue(())
}

/// Decodes in this process, unlike the program.
fn decode(file: &[u8]) -> Result<Picture, VersionError> {
    let decoded = codec::decode(file, &codec::Limits::default()).map_err(DecodeError::from)?;
    Ok(decoded.into())
}

/// A picture with some structure, as a file.
fn source(media: Media) -> Vec<u8> {
    let samples = (0..20 * 14 * 3u32).map(|at| (at * at % 251) as u8).collect();
    let raster = Raster::new(20, 14, filters::Channels::Rgb, filters::Samples::U8(samples)).unwrap();
    codec::encode_as(media, &raster, &codec::Metadata::default()).unwrap().bytes
}

/// The version that `recipe` makes from a source, with everything that an honest author would state, and its file.
fn honest(source: &[u8], recipe: &str) -> (Version, Vec<u8>) {
    let source_of = decode(source).unwrap().decoded;
    let self_test = SelfTest::run();
    let made = versions::make(&self_test, &source_of, &recipe.parse().unwrap(), None, &mut go_on).unwrap();
    let version = Version {
        source: BlobHash(*blake3::hash(source).as_bytes()),
        recipe: recipe.to_owned(),
        pixel_engine: made.pixel_engine,
        encoder: made.encoder,
        pixels: Digest(made.pixels),
    };
    (version, made.bytes)
}

/// Checks a version with a self-test that found no difference.
fn check(source: &[u8], version: &Version, file: &[u8]) -> CheckResult {
    let hash = BlobHash(*blake3::hash(file).as_bytes());
    check_with(&SelfTest::default(), version, &hash, source, file)
}

fn check_with(
    self_test: &SelfTest,
    version: &Version,
    hash: &BlobHash,
    source: &[u8],
    file: &[u8],
) -> CheckResult {
    check_version(self_test, (version, hash), source, &|_| Some(file.to_vec()), &decode, &mut go_on).unwrap()
}

/// An earlier release made its version of an HDR picture as if the file did not say that it is HDR.
#[test]
fn a_version_of_an_hdr_picture_is_checked_in_the_way_that_it_was_made() {
    let plain = source(Media::Png);
    let hdr = [&plain[..33], b"\0\0\0\x04cICP\x09\x10\0\x01\x4d\x23\x23\xfe", &plain[33..]].concat();
    let (earlier, newer) = (honest(&plain, "invert"), honest(&hdr, "invert"));
    assert_ne!(earlier.0.pixels, newer.0.pixels);
    for (version, file) in [earlier, newer] {
        assert_eq!(check(&hdr, &version, &file), CheckResult::AsStated);
    }
}

/// Bob states a recipe and sends what only some of its steps make. The missing step is named, separately for the
/// pixels that he states and for the file that he sends.
#[test]
fn the_step_that_is_missing_is_named() {
    let source = source(Media::Png);
    let (version, file) = honest(&source, "grayscale+blur:2+invert");
    assert_eq!(check(&source, &version, &file), CheckResult::AsStated);
    let check_mismatch =
        |recipe: &str, pixels_of: &str, file_of: &str, differs, step: Option<(u64, &str)>, why: &str| {
            let (right, file) = honest(&source, recipe);
            let pixels = match pixels_of {
                "" => Digest(decode(&source).unwrap().decoded.raster.pixel_hash()),
                "right" => right.pixels,
                other => honest(&source, other).0.pixels,
            };
            let file = if file_of == "right" { file } else { honest(&source, file_of).1 };
            let lie = CheckResult::NotAsStated(Mismatch {
                differs,
                step: step.map(|(number, recipe)| Step { number, recipe: recipe.into() }),
                why: Some(why.into()),
            });
            assert_eq!(check(&source, &Version { pixels, ..right }, &file), lie);
        };
    let pixels = Difference::Pixels;
    let three = "grayscale+blur:2+invert";
    check_mismatch(
        "grayscale+blur:2",
        "grayscale",
        "grayscale",
        pixels,
        Some((2, "blur:2")),
        "only grayscale was applied, blur:2 was left out",
    );
    check_mismatch(
        three,
        "grayscale",
        "right",
        pixels,
        Some((2, "blur:2")),
        "its author states other pixels than its file has",
    );
    check_mismatch(
        three,
        "",
        "grayscale+blur:2",
        pixels,
        Some((3, "invert")),
        "only grayscale+blur:2 was applied, invert was left out",
    );
    check_mismatch("sepia", "", "invert", pixels, Some((1, "sepia")), "sepia was not applied");
    check_mismatch(
        three,
        "grayscale",
        "grayscale",
        pixels,
        Some((2, "blur:2")),
        "only grayscale was applied, the rest was left out",
    );
    check_mismatch(three, "", "invert", pixels, Some((1, "grayscale")), "none of its filters was applied");
    check_mismatch(three, "sepia", "sepia", pixels, None, "it shows another picture");
    check_mismatch(
        three,
        "right",
        "grayscale+blur:2",
        Difference::File,
        Some((3, "invert")),
        "only grayscale+blur:2 was applied, invert was left out",
    );
    check_mismatch(three, "right", "sepia", Difference::File, None, "it shows another picture");
}

/// JPEG changes pixels, so nothing is claimed that only the original pixels could show. If a file cannot be read,
/// just that is reported.
#[test]
fn what_a_file_shows_is_told_as_far_as_it_can_be_known() {
    let why = |judgement| match judgement {
        CheckResult::NotAsStated(lie) => lie.why.unwrap(),
        other => panic!("{other:?}"),
    };
    let unexplained =
        || CheckResult::NotAsStated(Mismatch { differs: Difference::File, step: None, why: None });
    let jpeg = source(Media::Jpeg);
    let (version, file) = honest(&jpeg, "sepia");
    assert_eq!(check(&jpeg, &version, &file), CheckResult::AsStated);
    let (_, other) = honest(&jpeg, "invert");
    assert_eq!(check(&jpeg, &version, &other), unexplained());
    assert!(why(check(&jpeg, &version, &file[..40])).starts_with("its file shows no picture: "));
    let png = source(Media::Png);
    let (version, file) = honest(&png, "sepia");
    let raster = decode(&file).unwrap().decoded.raster;
    let same = codec::encode_as(Media::Png, &raster, &codec::Metadata::default()).unwrap();
    assert_eq!(
        why(check(&png, &version, &same.bytes)),
        "its pixels are right, but it was saved in another way"
    );
    let hash = BlobHash([9; 32]);
    let self_test = SelfTest::default();
    let away = check_version(&self_test, (&version, &hash), &png, &|_| None, &decode, &mut go_on).unwrap();
    assert_eq!(away, unexplained());
}

/// A step that does not fit the source is named. From a source that is no picture nothing can have been made.
#[test]
fn what_cannot_be_made_was_not_made() {
    let png = source(Media::Png);
    let (version, file) = honest(&png, "sepia");
    let recipe = |recipe: &str| Version { recipe: recipe.into(), ..version.clone() };
    let CheckResult::NotAsStated(lie) = check(&png, &recipe("flip:h+crop:10,0,11,1+sepia"), &file) else {
        panic!("it cannot be made");
    };
    let step = Step { number: 2, recipe: "crop:10,0,11,1".into() };
    assert_eq!((lie.differs, lie.step), (Difference::Recipe, Some(step)));
    let CheckResult::NotAsStated(lie) = check(&png[..60], &version, &file) else {
        panic!("it has no source");
    };
    assert_eq!((lie.differs, lie.step), (Difference::Recipe, None));
}

/// A recipe, an engine or an encoder of another program, or a source that is too large for this one, is no lie.
#[test]
fn what_cannot_be_known_here_is_left_open() {
    let png = source(Media::Png);
    let (version, file) = honest(&png, "sepia");
    let (_, other) = honest(&png, "invert");
    let open = |version: Version, file: &[u8]| match check(&png, &version, file) {
        CheckResult::Unknown(why) => why,
        other => panic!("{other:?}"),
    };
    let pixels = Digest([0; 32]);
    let newer = Version { pixel_engine: "image-9/calotype-2".into(), pixels, ..version.clone() };
    assert!(open(newer, &file).contains("image-9/calotype-2"));
    let jpegs = Version { pixel_engine: codec::pixel_engine(Media::Jpeg), pixels, ..version.clone() };
    assert!(open(jpegs, &file).ends_with(&codec::pixel_engine(Media::Png)));
    let recipe = Version { recipe: "sepia+hologram:3".into(), ..version.clone() };
    assert!(open(recipe, &file).contains("hologram"));
    let large = Version { recipe: "resize:65535x65535".into(), ..version.clone() };
    assert!(open(large, &file).contains("too large"));
    let encoded = Version { encoder: "png-9".into(), ..version };
    assert!(open(encoded, &other).starts_with("its pixels are right"));
}

/// If a decoder fails, that says nothing about the version.
#[test]
fn a_decoder_that_fails_is_no_proof() {
    let png = source(Media::Png);
    let (version, file) = honest(&png, "sepia");
    let hash = BlobHash(*blake3::hash(&file).as_bytes());
    let judged = |error: DecodeError| {
        let fails = move |_: &[u8]| Err(VersionError::Decode(error.clone()));
        check_version(&SelfTest::default(), (&version, &hash), &png, &|_| None, &fails, &mut go_on)
    };
    for error in [DecodeError::Memory, DecodeError::Time] {
        assert!(matches!(judged(error), Ok(CheckResult::Unknown(_))));
    }
    for error in [DecodeError::Killed("signal 9".into()), DecodeError::Disbelieved("a lie")] {
        assert!(judged(error).is_err());
    }
}

/// A processor that computes differently (simulated by a table with one wrong hash) makes no versions and calls
/// nobody a liar.
#[test]
fn who_computes_otherwise_makes_nothing_and_judges_nobody() {
    let png = source(Media::Png);
    let (version, file) = honest(&png, "sepia");
    let lie = Version { pixels: Digest([1; 32]), ..version.clone() };
    let hash = BlobHash(*blake3::hash(&file).as_bytes());
    let mut kernels = filters::golden::GOLDEN.to_vec();
    kernels[1].1[0] ^= 1;
    let self_test = SelfTest::against(&kernels, codec::GOLDEN_FILES);
    let why = "this processor or build computes otherwise than png-0.18.1/calotype-2: \
               sepia of RGB comes out otherwise";
    for version in [&version, &lie] {
        assert_eq!(check_with(&self_test, version, &hash, &png, &file), CheckResult::Unknown(why.into()));
    }
    let source_of = decode(&png).unwrap().decoded;
    let sepia: Recipe = "sepia".parse().unwrap();
    let made = versions::make(&self_test, &source_of, &sepia, None, &mut go_on);
    let refused = made.err().unwrap();
    assert_eq!(refused.to_string(), why);
    assert_eq!(decoder::explain::ExplainedError::code(&refused), messages::Code::Internal);

    // If an encoder writes differently, the pixels can be judged, but not the file.
    let mut files = codec::GOLDEN_FILES.to_vec();
    for file in files.iter_mut().filter(|file| file.0 == Media::Webp) {
        file.3[0] ^= 1;
    }
    let self_test = SelfTest::against(&[], &files);
    let other = BlobHash([9; 32]);
    assert!(matches!(check_with(&self_test, &version, &other, &png, &file),
        CheckResult::Unknown(why) if why.starts_with("its pixels are right, but this processor")));
    assert!(matches!(check_with(&self_test, &lie, &hash, &png, &file), CheckResult::NotAsStated(_)));
    assert!(versions::make(&self_test, &source_of, &sepia, None, &mut go_on).is_err());
}

/// A version from a program that did not take over titles yet is still right, and is made again in the same way.
#[test]
fn a_version_from_before_titles_is_true() {
    let samples = filters::Samples::U8((0..20 * 14 * 3u32).map(|at| (at * at % 251) as u8).collect());
    let raster = Raster::new(20, 14, filters::Channels::Rgb, samples).unwrap();
    let titled = codec::Metadata { xmp: Some(b"<a dc:title='Hut'/>".to_vec()), ..codec::Metadata::default() };
    let jpeg = codec::encode_as(Media::Jpeg, &raster, &titled).unwrap().bytes;
    let (now, file) = honest(&jpeg, "sepia");
    assert_eq!(now.encoder, "jpeg-encoder-0.7.1/q92-444/meta-2");
    assert_eq!(check(&jpeg, &now, &file), CheckResult::AsStated);
    let source_of = decode(&jpeg).unwrap().decoded;
    let (self_test, sepia) = (SelfTest::default(), "sepia".parse().unwrap());
    let made = versions::make(&self_test, &source_of, &sepia, Some(codec::ENCODER_JPEG), &mut go_on).unwrap();
    assert_ne!(made.bytes, file);
    let before = Version { encoder: made.encoder, ..now.clone() };
    assert_eq!(before.encoder, codec::ENCODER_JPEG);
    assert_eq!(check(&jpeg, &before, &made.bytes), CheckResult::AsStated);
    // With the name of another encoder it is not what that program wrote.
    assert!(matches!(check(&jpeg, &now, &made.bytes), CheckResult::NotAsStated(_)));
}

/// A finding is only valid for exactly what was stated, and as long as the engine and the encoder are here.
#[test]
fn a_finding_stands_for_just_this_claim() {
    let png = source(Media::Png);
    let (version, file) = honest(&png, "sepia");
    let hash = BlobHash(*blake3::hash(&file).as_bytes());
    let mut findings = Findings::default();
    assert_eq!(findings.note(Claim::of(&version, &hash), true), None);
    assert_eq!(findings.get(&version, &hash), Some(true));
    assert_eq!(findings.get(&version, &BlobHash([0; 32])), None);
    let others: [fn(&mut Version); 5] = [
        |version| version.source = BlobHash([1; 32]),
        |version| version.recipe.push_str("+sepia"),
        |version| version.pixel_engine.push('0'),
        |version| version.encoder.push('0'),
        |version| version.pixels = Digest([1; 32]),
    ];
    for change in others {
        let mut other = version.clone();
        change(&mut other);
        assert_eq!(findings.get(&other, &hash), None);
    }
}

/// A version with another image behind its person is checked with that image, and never called false for the lack of it.
#[test]
fn a_background_is_needed_as_it_was_decoded() {
    let (source, background) = (source(Media::Png), source(Media::Jpeg));
    let background_hash = BlobHash(*blake3::hash(&background).as_bytes());
    let mut draft: filters::Draft = "background:beach.jpg+invert".parse().unwrap();
    draft.set_background(background_hash.0, Some(decode(&background).unwrap().decoded.raster));
    let recipe = draft.finish(|_| Err(filters::RecipeError::Empty)).unwrap();
    let check = |applied: &Recipe, stored_background: Option<&[u8]>| {
        let decoded = decode(&source).unwrap().decoded;
        let made = versions::make(&SelfTest::default(), &decoded, applied, None, &mut go_on).unwrap();
        let version = Version {
            source: BlobHash(*blake3::hash(&source).as_bytes()),
            recipe: recipe.to_string(),
            pixel_engine: made.pixel_engine,
            encoder: made.encoder,
            pixels: Digest(made.pixels),
        };
        let stated = (&version, &BlobHash(*blake3::hash(&made.bytes).as_bytes()));
        let read =
            |hash: &BlobHash| stored_background.filter(|_| *hash == background_hash).map(<[u8]>::to_vec);
        check_version(&SelfTest::default(), stated, &source, &read, &decode, &mut go_on).unwrap()
    };
    assert_eq!(check(&recipe, Some(&background)), CheckResult::AsStated);
    for not_the_background in [None, Some(&source[..]), Some(&b"no picture"[..])] {
        assert!(matches!(check(&recipe, not_the_background), CheckResult::Unknown(_)));
    }
    let first_step = recipe.single_steps().next().unwrap();
    let CheckResult::NotAsStated(lie) = check(&first_step, Some(&background)) else {
        panic!("believed")
    };
    assert_eq!(lie.step.unwrap().recipe, "invert");
}
