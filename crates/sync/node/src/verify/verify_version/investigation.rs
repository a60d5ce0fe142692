//! Explains to people what is wrong with a version, after `check_version` has found that it is not as stated.
//!
//! A *version* is an image whose author states its source, a recipe of filters, the hash of its pixels and the hash of its file.
//! The investigation applies the recipe again, one step at a time, and hashes the pixels and the encoded file after each step. If
//! the author's hashes match an earlier step, the rest was left out. For the recipe `grayscale+blur:2`:
//!
//! | steps applied | if the version matches this result |
//! |---|---|
//! | 0 | "none of its filters was applied" |
//! | 1 | "only grayscale was applied, blur:2 was left out" |
//!
//! If no step matches, the version's file is decoded, to say what it shows.

use codec::Decoded;
use crdt::fact::Version;
use crdt::id::BlobHash;
use decoder::{DecodeError, Picture};
use filters::{FilterError, Raster, Recipe};
use messages::{Difference, Step};
use versions::VersionError;

use super::{CheckResult, Decode, Mismatch, PROGRESS_PER_STEP, ReadFile, ReportProgress};

/// A version that is not as stated. It is made again step by step, to find out what is wrong.
pub(super) struct Investigation<'a> {
    pub(super) version: &'a Version,
    /// The hash of the version's file.
    pub(super) hash: &'a BlobHash,
    pub(super) read_file: &'a ReadFile<'a>,
    pub(super) recipe: &'a Recipe,
    pub(super) decode: &'a Decode<'a>,
}

impl Investigation<'_> {
    /// Explains a version that cannot have been made, as a step of its recipe fails.
    pub(super) fn explain_failed_step(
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
    pub(super) fn explain_other_pixels(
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
    pub(super) fn explain_other_file(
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
        let bytes = (self.read_file)(self.hash)?;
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

    /// Writes a picture as the version's encoder does. If that is not known here, writes it with this program's own.
    pub(super) fn encode(
        &self,
        source: &Picture,
        raster: &Raster,
    ) -> Result<codec::Encoded, codec::EncodeError> {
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
        for (index, single_step) in (0..).zip(self.recipe.single_steps()) {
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
