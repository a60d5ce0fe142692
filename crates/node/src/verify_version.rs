//! Checks whether a version is what its author states, by applying the recipe to the source again. The input is bytes,
//! the result a judgement, which claims only what can be known here. It runs on the blocking pool, or in the node's
//! spare time.

use std::collections::BTreeMap;
use std::ops::ControlFlow;
use std::sync::LazyLock;

use codec::{CodecError, Decoded, SelfTest};
use crdt::fact::Version;
use crdt::id::BlobHash;
use filters::{FilterError, Raster, Recipe};

use decoder::{DecodeError, Picture};
use messages::{Difference, Step};
use versions::VersionError;

/// Largest number of findings to keep. Of more, some are forgotten; they are found again when they are needed.
pub const FINDINGS_MAX: usize = 65_536;

/// Progress is reported in this many parts for each step of a recipe.
const PROGRESS_PER_STEP: u64 = 100;
/// The pixel engines of this program. Each is a decoder with the filters, as in `png-0.18.1/calotype-2`.
static ENGINES: LazyLock<Vec<String>> = LazyLock::new(codec::pixel_engines);

/// Identifies what an author states of a version: a hash of all of it, and of whether this program has the engine and the
/// encoder to check it. So a finding stays valid after a restart, but not in a program that has gained or lost one of
/// them.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Claim([u8; 32]);

impl Claim {
    pub fn of(version: &Version, file: &BlobHash) -> Self {
        let mut hasher = blake3::Hasher::new_derive_key("calotype 2026-11 what a version states");
        hasher.update(&file.0).update(&version.source.0).update(&version.pixels.0);
        for text in [&version.recipe, &version.pixel_engine, &version.encoder] {
            hasher.update(&(text.len() as u64).to_le_bytes()).update(text.as_bytes());
        }
        let can_check = [ENGINES.contains(&version.pixel_engine), is_encoder(&version.encoder)];
        hasher.update(&can_check.map(u8::from));
        Claim(hasher.finalize().into())
    }

    /// The key under which the home stores the finding.
    pub fn key(&self) -> &[u8; 32] {
        &self.0
    }
}

/// Which versions were as stated and which were not, also from earlier runs. Versions that cannot be checked here
/// ([`CheckResult::Unknown`]) are not among them; the audit remembers those until the program ends.
#[derive(Default)]
pub struct Findings(BTreeMap<Claim, bool>);

impl Findings {
    /// Whether the version was as stated; `None` if it was not checked or cannot be.
    pub fn get(&self, version: &Version, file: &BlobHash) -> Option<bool> {
        self.0.get(&Claim::of(version, file)).copied()
    }

    /// Takes in a finding that the home has stored.
    pub fn load(&mut self, key: Vec<u8>, value: &[u8]) {
        if let (Ok(key), [is_as_stated @ (0 | 1)]) = (key.try_into(), value) {
            self.note(Claim(key), *is_as_stated == 1);
        }
    }

    /// Notes a finding. If there are too many, one is forgotten, and returned.
    pub fn note(&mut self, claim: Claim, is_as_stated: bool) -> Option<Claim> {
        self.0.insert(claim, is_as_stated);
        if self.0.len() <= FINDINGS_MAX {
            return None;
        }
        // Claims are hashes, so the first one is a random one.
        let other = *self.0.keys().find(|other| **other != claim)?;
        self.0.remove(&other);
        Some(other)
    }
}

/// The result of making a version again.
#[derive(Debug, PartialEq, Eq)]
pub enum CheckResult {
    /// Its pixels and its file are what the author states.
    AsStated,
    NotAsStated(Mismatch),
    /// It cannot be checked here, for this reason.
    Unknown(String),
}

/// What is not as the author of a version states.
#[derive(Debug, PartialEq, Eq)]
pub struct Mismatch {
    pub differs: Difference,
    /// The first step of the recipe that was not done, if that can be told.
    pub step: Option<Step>,
    pub why: Option<String>,
}

/// The recipe of a version, if this program can check it at all; else the reason.
pub fn checkable_recipe(version: &Version) -> Result<Recipe, String> {
    let recipe = version.recipe.parse();
    let recipe = recipe.map_err(|_| format!("the recipe {} is not known here", version.recipe))?;
    if ENGINES.contains(&version.pixel_engine) {
        Ok(recipe)
    } else {
        Err(format!("it was made by {}, which is not here", version.pixel_engine))
    }
}

fn is_encoder(id: &str) -> bool {
    codec::ENCODERS.contains(&id) || id == codec::clip::ENCODER_CLIP
}

/// Decodes a file into a picture.
pub type Decode<'a> = dyn Fn(&[u8]) -> Result<Picture, VersionError> + 'a;
/// Called with the part of the work that is done, and the whole. It can stop the work. If a version is not as stated,
/// the work to find out why counts from 0 again.
pub type ReportProgress<'a> = dyn FnMut(u64, u64) -> ControlFlow<()> + 'a;

/// Makes a version again and compares it with what its author states. `hash` is that of the version's file. `read_file`
/// returns the file's bytes, which are read only if they can tell more. The result is [`CheckResult::Unknown`] if
/// `self_test` has found that this process computes otherwise than others.
/// Fails if the encoder fails, the decoder cannot work, or `report_progress` stops the work: then nothing is known.
pub fn check_version(
    self_test: &SelfTest,
    (version, hash): (&Version, &BlobHash),
    source: &[u8],
    read_file: &dyn Fn() -> Option<Vec<u8>>,
    decode: &Decode<'_>,
    report_progress: &mut ReportProgress<'_>,
) -> Result<CheckResult, VersionError> {
    let recipe = match checkable_recipe(version) {
        Ok(recipe) => recipe,
        Err(why) => return Ok(CheckResult::Unknown(why)),
    };
    if let Err(inexact) = self_test.check_recipe(&version.pixel_engine, &recipe) {
        return Ok(CheckResult::Unknown(inexact.to_string()));
    }
    let picture = match decode(source) {
        Ok(picture) => picture,
        Err(VersionError::Decode(DecodeError::File(error))) => return Ok(explain_undecodable_source(&error)),
        Err(VersionError::Decode(error @ (DecodeError::Memory | DecodeError::Time))) => {
            return Ok(CheckResult::Unknown(format!("its source: {error}")));
        }
        Err(error) => return Err(error),
    };
    let decoded = &picture.decoded;
    let own_engine = decoded.probe.pixel_engine();
    if version.pixel_engine != own_engine {
        let why = format!("it was made by {}, here is {own_engine}", version.pixel_engine);
        return Ok(CheckResult::Unknown(why));
    }
    let total = recipe.steps().len() as u64 * PROGRESS_PER_STEP;
    let mut report_filters =
        |progress: filters::Progress| report_progress(progress.done * total / progress.total.max(1), total);
    let applied = recipe.apply(&decoded.raster, &mut report_filters);
    let investigation = Investigation { version, hash, read_file, recipe: &recipe, decode };
    let raster = match applied {
        Ok(raster) => raster,
        Err(FilterError::CropOutside { .. }) => {
            return investigation.explain_failed_step(picture, report_progress);
        }
        // Another program with the same engine may have other limits, so this proves nothing.
        Err(error @ FilterError::TooLarge { .. }) => return Ok(CheckResult::Unknown(error.to_string())),
        Err(error) => return Err(error.into()),
    };
    if version.pixels.0 != raster.pixel_hash() {
        return investigation.explain_other_pixels(picture, report_progress);
    }
    let encoded = investigation.encode(&picture, &raster)?;
    if version.encoder != encoded.encoder {
        let (theirs, ours) = (&version.encoder, encoded.encoder);
        let why = format!("its pixels are right, but its file was written by {theirs}, here is {ours}");
        return Ok(CheckResult::Unknown(why));
    }
    if blake3::hash(&encoded.bytes) == hash.0 {
        return Ok(CheckResult::AsStated);
    }
    if let Err(inexact) = self_test.check(encoded.encoder) {
        return Ok(CheckResult::Unknown(format!("its pixels are right, but {inexact}")));
    }
    investigation.explain_other_file(picture, report_progress)
}

/// If the source cannot be decoded, no version was made from it, so the statement is false. A source that is too large
/// proves nothing: another program with the same engine may have other limits.
pub(super) fn explain_undecodable_source(error: &CodecError) -> CheckResult {
    match error.code() {
        "too_large" => CheckResult::Unknown(format!("its source is too large here: {error}")),
        _ => {
            let why = Some(format!("its source: {error}"));
            CheckResult::NotAsStated(Mismatch { differs: Difference::Recipe, step: None, why })
        }
    }
}

/// A version that is not as stated. It is made again step by step, to find out what is wrong.
struct Investigation<'a> {
    version: &'a Version,
    hash: &'a BlobHash,
    read_file: &'a dyn Fn() -> Option<Vec<u8>>,
    recipe: &'a Recipe,
    decode: &'a Decode<'a>,
}

/// The picture after some of the steps, by its hashes.
struct StepResult {
    pixels: [u8; 32],
    /// Hash of the file that would be written from the picture.
    file: Option<blake3::Hash>,
}

/// The source, and the picture after each step up to the first that fails.
struct StepResults {
    /// The result after `n` steps has the index `n`.
    results: Vec<StepResult>,
    /// Why the next step failed, if one did.
    error: Option<FilterError>,
}

impl Investigation<'_> {
    /// Writes a picture as the version's encoder does. If that is not known here, writes it with this program's own.
    fn encode(&self, source: &Picture, raster: &Raster) -> Result<codec::Encoded, codec::EncodeError> {
        let Decoded { probe, metadata, .. } = &source.decoded;
        codec::encode_version_by(&self.version.encoder, raster, probe.media, metadata)
    }

    /// Applies the recipe step by step. The source is dropped at the end, since its memory may be needed to decode the
    /// version's file.
    fn apply_steps(
        &self,
        source: Picture,
        report_progress: &mut ReportProgress<'_>,
    ) -> Result<StepResults, VersionError> {
        let result_of = |raster: &Raster| StepResult {
            pixels: raster.pixel_hash(),
            file: self.encode(&source, raster).ok().map(|encoded| blake3::hash(&encoded.bytes)),
        };
        let mut results = vec![result_of(&source.decoded.raster)];
        let mut last_raster: Option<Raster> = None;
        let total = self.recipe.steps().len() as u64 * PROGRESS_PER_STEP;
        for (index, step) in (0..).zip(self.recipe.steps()) {
            let single_step: Recipe = step.to_string().parse().expect("a step is a recipe");
            let input = last_raster.as_ref().unwrap_or(&source.decoded.raster);
            let mut report_step = |progress: filters::Progress| {
                let done = progress.done * PROGRESS_PER_STEP / progress.total.max(1);
                report_progress(index * PROGRESS_PER_STEP + done, total)
            };
            match single_step.apply(input, &mut report_step) {
                Ok(raster) => {
                    results.push(result_of(&raster));
                    last_raster = Some(raster);
                }
                Err(FilterError::Cancelled) => return Err(FilterError::Cancelled.into()),
                Err(error) => return Ok(StepResults { results, error: Some(error) }),
            }
        }
        Ok(StepResults { results, error: None })
    }

    /// The step with this index, counted from 0.
    fn step(&self, index: usize) -> Option<Step> {
        Some(Step { number: index as u64 + 1, recipe: self.recipe.steps().get(index)?.to_string() })
    }

    /// Says that only the first `count` steps were applied, as in `only grayscale was applied, blur:2 was left out`.
    fn describe_applied_steps(&self, count: usize) -> String {
        let steps: Vec<String> = self.recipe.steps().iter().map(ToString::to_string).collect();
        let (applied, left_out) = steps.split_at(count);
        match (applied, left_out) {
            ([], [step]) => format!("{step} was not applied"),
            ([], _) => "none of its filters was applied".to_owned(),
            (_, [step]) => format!("only {} was applied, {step} was left out", applied.join("+")),
            _ => format!("only {} was applied, the rest was left out", applied.join("+")),
        }
    }

    /// The number of steps after which writing the picture gives exactly the version's file.
    fn steps_in_file(&self, results: &[StepResult]) -> Option<usize> {
        results.iter().rposition(|result| result.file.is_some_and(|file| file == self.hash.0))
    }

    /// Explains a version that cannot have been made, as a step of its recipe fails.
    fn explain_failed_step(
        &self,
        source: Picture,
        report_progress: &mut ReportProgress<'_>,
    ) -> Result<CheckResult, VersionError> {
        let StepResults { results, error } = self.apply_steps(source, report_progress)?;
        Ok(CheckResult::NotAsStated(Mismatch {
            differs: Difference::Recipe,
            step: self.step(results.len() - 1),
            why: error.map(|error| error.to_string()),
        }))
    }

    /// Explains a version whose stated pixels are not what its recipe makes.
    fn explain_other_pixels(
        &self,
        source: Picture,
        report_progress: &mut ReportProgress<'_>,
    ) -> Result<CheckResult, VersionError> {
        let results = self.apply_steps(source, report_progress)?.results;
        let steps_in_pixels = results.iter().position(|result| result.pixels == self.version.pixels.0);
        let steps_in_file = self.steps_in_file(&results);
        let is_file_right = steps_in_file.is_some_and(|count| count + 1 == results.len());
        // People see the file, so it counts more than the pixels that the author states.
        let applied_steps = steps_in_file.filter(|_| !is_file_right).or(steps_in_pixels);
        let why = match applied_steps {
            _ if is_file_right => Some("its author states other pixels than its file has".to_owned()),
            Some(count) => Some(self.describe_applied_steps(count)),
            None => self.describe_file(&results),
        };
        let step = applied_steps.and_then(|count| self.step(count));
        Ok(CheckResult::NotAsStated(Mismatch { differs: Difference::Pixels, step, why }))
    }

    /// Explains a version whose pixels are right, but whose file is another one.
    fn explain_other_file(
        &self,
        source: Picture,
        report_progress: &mut ReportProgress<'_>,
    ) -> Result<CheckResult, VersionError> {
        let results = self.apply_steps(source, report_progress)?.results;
        let steps_in_file = self.steps_in_file(&results);
        let why = match steps_in_file {
            Some(count) => Some(self.describe_applied_steps(count)),
            None => self.describe_file(&results),
        };
        let step = steps_in_file.and_then(|count| self.step(count));
        Ok(CheckResult::NotAsStated(Mismatch { differs: Difference::File, step, why }))
    }

    /// Says what the version's file shows. `None` if that cannot be told, for example because the file is not here.
    fn describe_file(&self, results: &[StepResult]) -> Option<String> {
        let bytes = (self.read_file)()?;
        let shown_pixels = match (self.decode)(&bytes) {
            Ok(picture) => picture.decoded.raster.pixel_hash(),
            Err(VersionError::Decode(DecodeError::File(error))) if error.code() != "too_large" => {
                return Some(format!("its file shows no picture: {error}"));
            }
            Err(_) => return None,
        };
        match results.iter().rposition(|result| result.pixels == shown_pixels) {
            Some(count) if count + 1 == results.len() => {
                Some("its pixels are right, but it was saved in another way".to_owned())
            }
            Some(count) => Some(self.describe_applied_steps(count)),
            // JPEG changes pixels, so they cannot be compared with those of the steps.
            None if self.version.encoder.starts_with(codec::ENCODER_JPEG) => None,
            None => Some("it shows another picture".to_owned()),
        }
    }
}

#[cfg(test)]
mod tests {
    use codec::Media;
    use crdt::id::Digest;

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
        let made =
            versions::make(&self_test, &source_of, &recipe.parse().unwrap(), None, &mut go_on).unwrap();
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
        check_version(self_test, (version, hash), source, &|| Some(file.to_vec()), &decode, &mut go_on)
            .unwrap()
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
        check_mismatch(
            three,
            "",
            "invert",
            pixels,
            Some((1, "grayscale")),
            "none of its filters was applied",
        );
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
        let away = check_version(&self_test, (&version, &hash), &png, &|| None, &decode, &mut go_on).unwrap();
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
            check_version(&SelfTest::default(), (&version, &hash), &png, &|| None, &fails, &mut go_on)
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
        let titled =
            codec::Metadata { xmp: Some(b"<a dc:title='Hut'/>".to_vec()), ..codec::Metadata::default() };
        let jpeg = codec::encode_as(Media::Jpeg, &raster, &titled).unwrap().bytes;
        let (now, file) = honest(&jpeg, "sepia");
        assert_eq!(now.encoder, "jpeg-encoder-0.7.1/q92-444/meta-2");
        assert_eq!(check(&jpeg, &now, &file), CheckResult::AsStated);
        let source_of = decode(&jpeg).unwrap().decoded;
        let (self_test, sepia) = (SelfTest::default(), "sepia".parse().unwrap());
        let made =
            versions::make(&self_test, &source_of, &sepia, Some(codec::ENCODER_JPEG), &mut go_on).unwrap();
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

    /// A member floods an album with versions. The number of findings that are kept has a limit, and the newest one is
    /// kept.
    #[test]
    fn findings_have_an_end() {
        let mut findings = Findings::default();
        let claim = |number: usize| Claim(*blake3::hash(&number.to_le_bytes()).as_bytes());
        for number in 0..FINDINGS_MAX {
            assert_eq!(findings.note(claim(number), true), None);
        }
        let gone = findings.note(claim(FINDINGS_MAX), false).unwrap();
        assert_ne!(gone, claim(FINDINGS_MAX));
        assert_eq!(findings.0.len(), FINDINGS_MAX);
        assert_eq!(findings.0.get(&claim(FINDINGS_MAX)), Some(&false));
    }
}
