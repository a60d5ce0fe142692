//! Cuts a picture into *bands* of consecutive rows, and joins them again. Between the two, `equalize.rs` has different
//! workers work on the bands. All of this runs on workers.
//!
//! The raw samples of a band are stored at the service under their hash. A [`Band`] only describes them, and travels as
//! JSON from job to job. Each band also carries what the join must know about the original file: its format and its
//! metadata.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use codec::{Media, Metadata};
use filters::{Channels, Raster, Samples};
use serde::{Deserialize, Serialize};
use versions::finishing::Credits;
use versions::finishing::{LastTouches, Origin, Resolution, SourceFacts};

use super::filter::{ResultFile, damage_note, result_file};
use super::{JobContext, from_json, result_media, to_json};
use crate::error::{Result, explained, internal};
use crate::state::blocking;

/// Some consecutive rows of a picture.
#[derive(Clone, Serialize, Deserialize)]
pub(super) struct Band {
    /// The hash of the band's samples, pixel by pixel. Samples of 16 bits are little-endian.
    hash: String,
    width: u32,
    rows: u32,
    /// How many samples a pixel has: 1 to 4.
    channels: usize,
    /// Samples have 16 bits, not 8.
    #[serde(rename = "deep")]
    has_16_bits: bool,
    source: Source,
}

/// What the result needs of the source besides its pixels.
#[derive(Clone, Serialize, Deserialize)]
struct Source {
    media: String,
    /// The hash of [`StoredMetadata`] as JSON.
    metadata: String,
    /// What is wrong with the source, if it is damaged.
    damaged: Option<String>,
    /// The last four fields are the result's [`LastTouches`].
    dots_per_inch: Option<u16>,
    taken: Option<String>,
    place: Option<(f64, f64)>,
    #[serde(default)]
    credits: Credits,
}

impl Source {
    fn last_touches(&self) -> LastTouches {
        LastTouches {
            resolution: self.dots_per_inch.map(Resolution),
            origin: Origin { taken: self.taken.clone(), place: self.place },
            credits: self.credits.clone(),
            wipes_second_pictures: false,
        }
    }
}

/// The four kinds of [`Metadata`] in base64, in the order of its fields.
#[derive(Serialize, Deserialize)]
struct StoredMetadata([Option<String>; 4]);

/// Decodes the picture whose file has this hash, and stores it as `bands_max` bands. A picture of fewer rows gets a band
/// for each.
pub(super) async fn cut_picture(hash: &str, bands_max: u32, context: &JobContext) -> Result<Vec<Band>> {
    let file = context.load(hash).await?;
    let picture = context.decoder.decode(&file).await.map_err(|error| explained(&error))?;
    let touches = LastTouches::like_source(SourceFacts::of_bytes(&file), &picture.decoded.probe);
    drop(file);
    let decoded = &picture.decoded;
    let raster = &decoded.raster;
    let Metadata { exif, icc, xmp, iptc } = &decoded.metadata;
    let to_base64 = |bytes: &Option<Vec<u8>>| bytes.as_ref().map(|bytes| STANDARD.encode(bytes));
    let stored_metadata = StoredMetadata([exif, icc, xmp, iptc].map(to_base64));
    let source = Source {
        media: decoded.probe.media.mime().into(),
        metadata: context.store(to_json(stored_metadata).to_string().as_bytes()).await?,
        damaged: decoded.damaged.clone(),
        dots_per_inch: touches.resolution.map(|resolution| resolution.0),
        taken: touches.origin.taken,
        place: touches.origin.place,
        credits: touches.credits,
    };
    let mut bands = Vec::new();
    let row_samples = raster.width as usize * raster.channels.count();
    let count = bands_max.clamp(1, raster.height.max(1));
    // The heights of the bands differ by one row at most.
    let first_row = |band: u32| (u64::from(band) * u64::from(raster.height) / u64::from(count)) as u32;
    for band in 0..count {
        let rows = first_row(band)..first_row(band + 1);
        let range = rows.start as usize * row_samples..rows.end as usize * row_samples;
        let samples = match &raster.samples {
            Samples::U8(samples) => Samples::U8(samples[range].to_vec()),
            Samples::U16(samples) => Samples::U16(samples[range].to_vec()),
        };
        bands.push(Band {
            hash: context.store(&bytes_of_samples(samples)).await?,
            width: raster.width,
            rows: rows.end - rows.start,
            channels: raster.channels.count(),
            has_16_bits: raster.samples.bits() == 16,
            source: source.clone(),
        });
    }
    Ok(bands)
}

/// Puts the bands together from top to bottom, and encodes the picture with the original's metadata.
pub(super) async fn join_bands(bands: Vec<Band>, context: &JobContext) -> Result<ResultFile> {
    let first = bands.first().ok_or_else(|| internal("no bands"))?.clone();
    let mut samples = if first.has_16_bits { Samples::U16(Vec::new()) } else { Samples::U8(Vec::new()) };
    for band in &bands {
        match (&mut samples, load_band(band, context).await?.samples) {
            (Samples::U8(samples), Samples::U8(band_samples)) => samples.extend(band_samples),
            (Samples::U16(samples), Samples::U16(band_samples)) => samples.extend(band_samples),
            _ => return Err(internal("the bands differ in depth")),
        }
    }
    let stored_metadata = context.load(&first.source.metadata).await?;
    // `cut_picture` has written this, and `load` has compared its hash. So neither the JSON nor the base64 can be wrong.
    let StoredMetadata(texts) = from_json(&serde_json::from_slice(&stored_metadata).unwrap_or_default())?;
    let [exif, icc, xmp, iptc] = texts.map(|text| text.and_then(|text| STANDARD.decode(text).ok()));
    let metadata = Metadata { exif, icc, xmp, iptc };
    let height = bands.iter().map(|band| band.rows).sum();
    let raster = raster_like(&first, height, samples)?;
    let (width, source) = (first.width, first.source);
    let media = result_media(Media::from_mime(&source.media).unwrap_or(Media::Png), &raster);
    let encoded = blocking(move || codec::encode_file(media, &raster, &metadata)).await?;
    let encoded = encoded.map_err(|error| explained(&error))?;
    let bytes = source.last_touches().give_to(encoded.bytes);
    Ok(result_file(bytes, media, (width, height), source.damaged.as_deref().map(damage_note)))
}

pub(super) async fn load_band(band: &Band, context: &JobContext) -> Result<Raster> {
    let bytes = context.load(&band.hash).await?;
    let samples = match band.has_16_bits {
        true => Samples::U16(bytes.as_chunks::<2>().0.iter().map(|pair| u16::from_le_bytes(*pair)).collect()),
        false => Samples::U8(bytes),
    };
    raster_like(band, band.rows, samples)
}

/// Stores the samples of a band that was changed, and returns its new description.
pub(super) async fn store_changed_band(band: Band, samples: Samples, context: &JobContext) -> Result<Band> {
    let hash = context.store(&bytes_of_samples(samples)).await?;
    Ok(Band { hash, ..band })
}

/// A picture of `height` rows with these samples, as wide and with the same channels as the band.
fn raster_like(band: &Band, height: u32, samples: Samples) -> Result<Raster> {
    let all_channels = [Channels::Gray, Channels::GrayAlpha, Channels::Rgb, Channels::Rgba];
    let channels = all_channels.into_iter().find(|channels| channels.count() == band.channels);
    let channels = channels.ok_or_else(|| internal("a pixel has 1 to 4 samples"))?;
    Raster::new(band.width, height, channels, samples).map_err(|error| explained(&error))
}

fn bytes_of_samples(samples: Samples) -> Vec<u8> {
    match samples {
        Samples::U8(samples) => samples,
        Samples::U16(samples) => samples.iter().flat_map(|sample| sample.to_le_bytes()).collect(),
    }
}
