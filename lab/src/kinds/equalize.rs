//! Histogram equalisation of one picture on many machines. It spreads the picture's *luma* (brightness) evenly over the
//! whole range.
//!
//! A picture cannot be equalised piece by piece, as each piece would get its own table of new lumas. So the work has four
//! stages:
//!
//! | stage | jobs | what a job does |
//! |---|---|---|
//! | 0 | one | cuts the picture into *bands* of rows |
//! | 1 | one for each band | counts how often each luma occurs |
//! | 2 | one for each band | applies the table, which follows from the sum of all counts |
//! | 3 | one | joins the bands |
//!
//! The service calls [`plan`] for the jobs of each stage, and workers call [`run_job`]. The result does not depend on the
//! number of bands, and is the same as that of OpenCV's `equalizeHist`.

use filters::Histogram;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::bands::{Band, cut_picture, join_bands, load_band, store_changed_band};
use super::{JobContext, Kind, NextStage, PictureResult, PictureTask, from_json, to_json};
use crate::error::{Result, explained, internal};
use crate::state::blocking;

pub(crate) const KIND: Kind<PictureTask, Box<PictureResult>> = Kind {
    name: "equalize",
    stages: 4,
    // For an album `filter` does the work, as only that makes what an album notes about a result.
    can_do: |task| task.recipe == "equalize" && task.bands > 1 && !task.is_for_album,
    plan,
    run_job: |input, context| Box::pin(run_job(input, context)),
};

/// The input of a job, one kind for each stage. It has all that this stage and the later ones need.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
enum JobInput {
    /// Cuts the picture into this many bands. The output is the bands.
    Cut {
        hash: String,
        #[serde(rename = "parts")]
        bands: u32,
    },
    /// Counts how often each luma occurs in a band. The output is the band and the counts.
    Count(Band),
    /// Replaces each luma of a band by its entry in the table. The output is the new band.
    Apply(Band, Vec<u16>),
    /// Joins the bands. The output is the result.
    Join(Vec<Band>),
}

/// Returns the jobs of `stage`, from the `outputs` of the stage before. With stage 4 all are done, and it returns the
/// result.
fn plan(task: &PictureTask, stage: i64, outputs: &[Value]) -> Result<NextStage<Box<PictureResult>>> {
    let band_count = task.bands.max(1) as u64;
    let one_job =
        |input: JobInput| Ok(NextStage::Jobs(vec![task.new_job(KIND.name, stage, 0, task.memory, &input)]));
    let job_for_each_band = |inputs: Vec<JobInput>| {
        let job = |(index, input)| task.new_job(KIND.name, stage, index, task.memory / band_count, input);
        Ok(NextStage::Jobs(inputs.iter().enumerate().map(job).collect()))
    };
    match (stage, outputs) {
        (0, _) => one_job(JobInput::Cut { hash: task.hash.clone(), bands: band_count as u32 }),
        (1, [bands]) => {
            job_for_each_band(from_json::<Vec<Band>>(bands)?.into_iter().map(JobInput::Count).collect())
        }
        (2, counted_bands) => {
            let counted_bands: Vec<(Band, Vec<u32>)> =
                counted_bands.iter().map(from_json).collect::<Result<_>>()?;
            let table = sum_histograms(&counted_bands)?.equalize_table();
            let inputs = counted_bands.into_iter().map(|(band, _)| JobInput::Apply(band, table.clone()));
            job_for_each_band(inputs.collect())
        }
        (3, bands) => one_job(JobInput::Join(bands.iter().map(from_json).collect::<Result<_>>()?)),
        (4, [result]) => from_json(result).map(NextStage::Done),
        _ => Err(internal(format!("stage {stage} of equalize has {} outputs", outputs.len()))),
    }
}

/// The histogram of the whole picture, from the counts of its bands.
fn sum_histograms(counted_bands: &[(Band, Vec<u32>)]) -> Result<Histogram> {
    let mut sum: Option<Histogram> = None;
    for (_, counts) in counted_bands {
        let histogram = Histogram::from_counts(counts.clone());
        let histogram = histogram.ok_or_else(|| internal("a histogram has 256 or 65,536 counts"))?;
        match &mut sum {
            None => sum = Some(histogram),
            Some(sum) if sum.counts().len() == histogram.counts().len() => sum.merge(&histogram),
            Some(_) => return Err(internal("the bands differ in depth")),
        }
    }
    sum.ok_or_else(|| internal("no bands"))
}

async fn run_job(input: Value, context: JobContext) -> Result<Value> {
    match from_json(&input)? {
        JobInput::Cut { hash, bands } => cut_picture(&hash, bands, &context).await.map(to_json),
        JobInput::Count(band) => {
            let raster = load_band(&band, &context).await?;
            let histogram =
                blocking(move || Histogram::of(&raster)).await?.map_err(|error| explained(&error))?;
            Ok(to_json((band, histogram.counts())))
        }
        JobInput::Apply(band, table) => {
            let raster = load_band(&band, &context).await?;
            let equalized = blocking(move || filters::replace_luma(&raster, &table)).await?;
            let equalized = equalized.map_err(|error| explained(&error))?;
            store_changed_band(band, equalized.samples, &context).await.map(to_json)
        }
        JobInput::Join(bands) => context.store_result(join_bands(bands, &context).await?).await,
    }
}
