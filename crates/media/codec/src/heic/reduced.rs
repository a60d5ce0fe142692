//! Decodes a [`Grid`] at a half, a quarter or an eighth of its size, for a preview.
//!
//! All coded data is read and checked as for the whole picture. But each tile is scaled down before its colours are converted, and
//! the *loop filters* are left out. They take a fifth of the time to smooth the edges of blocks, which scaling down does too.

use filters::Raster;
use heic_decoder::bitreader::{ebsp_lens_to_rbsp_lens, rbsp_len_to_ebsp_pos, strip_emulation_prevention};
use heic_decoder::hevc::ctu::{Picture, decode_slice};
use heic_decoder::hevc::nal::{NAL_PPS, is_irap_nal, is_slice_nal, parse_nal_header};
use heic_decoder::hevc::params::parse_pps;
use heic_decoder::hevc::slice::parse_slice_header;
use heic_decoder::isobmff::{ResolvedImage, split_length_prefixed_nalus};
use rayon::prelude::*;

use super::grid::{Chroma, Grid, Planes, decode_tile, parameter_set, planes_of, sequence_parameters};
use super::threads::{keep_freed_tiles, on_threads};
use crate::error::CodecError;
use crate::orient;

/// The result must be larger than a preview by a half, so that scaling it down smooths its edges.
const SIDE_MIN: usize = crate::PREVIEW_SIDE_MAX as usize * 3 / 2;

impl Grid {
    /// The upright picture at a smaller size. `None` if it is small already.
    pub(crate) fn decode_reduced(&self) -> Option<Result<Raster, CodecError>> {
        let (width, height) = self.size;
        let fits = |divisor: &usize| width.max(height) / divisor >= SIDE_MIN && width.min(height) >= *divisor;
        let divisor = [8, 4, 2].into_iter().find(fits)?;

        keep_freed_tiles();
        Some(on_threads(self.pixel_count(), || {
            let small_tiles =
                self.tiles.par_iter().with_max_len(1).map(|tile| self.small_tile(tile, divisor));
            let small_tiles = small_tiles.collect::<Result<Vec<Planes>, CodecError>>()?;
            let planes = [0, 1, 2].map(|plane| self.join_tiles(&small_tiles, plane, divisor));
            let stored = self.to_rgb(planes, (width / divisor, height / divisor), Chroma::ForEachPixel)?;
            Ok(orient::turn_upright(stored, self.orientation))
        }))
    }

    /// A tile whose three planes all have one sample for a square of `divisor` × `divisor` pixels.
    fn small_tile(&self, tile: &ResolvedImage, divisor: usize) -> Result<Planes, CodecError> {
        let [luma, blue, red] = match decode_without_loop_filters(tile) {
            Some(picture) => planes_of(picture),
            // The crate says whether it is only unusual, or what is wrong with it.
            None => decode_tile(tile)?,
        };
        let width = self.format.width;
        Ok([
            means_of_squares(&luma, width, divisor),
            means_of_squares(&blue, width / 2, divisor / 2),
            means_of_squares(&red, width / 2, divisor / 2),
        ])
    }

    /// Puts one plane of the small tiles together, without what lies beyond the picture.
    fn join_tiles(&self, small_tiles: &[Planes], plane: usize, divisor: usize) -> Vec<i32> {
        let width = self.size.0 / divisor;
        let height = self.size.1 / divisor;
        let tile_width = self.format.width / divisor;
        let tile_height = self.format.height / divisor;

        let mut samples = Vec::with_capacity(width * height + tile_width);
        for y in 0..height {
            for tile in &small_tiles[y / tile_height * self.columns..][..self.columns] {
                samples.extend_from_slice(&tile[plane][y % tile_height * tile_width..][..tile_width]);
            }
            samples.truncate((y + 1) * width);
        }
        samples
    }
}

/// The mean of each square of samples. `side` is a power of two, and divides the width and the height.
fn means_of_squares(samples: &[i32], width: usize, side: usize) -> Vec<i32> {
    let shift = 2 * side.ilog2();
    let half = (1 << shift) / 2;
    let mut means = Vec::with_capacity(samples.len() >> shift);
    let mut column_sums = vec![0; width];

    for rows in samples.chunks_exact(width * side) {
        column_sums.fill(0);
        for row in rows.chunks_exact(width) {
            for (sum, sample) in column_sums.iter_mut().zip(row) {
                *sum += sample;
            }
        }
        means.extend(column_sums.chunks_exact(side).map(|sums| (sums.iter().sum::<i32>() + half) >> shift));
    }
    means
}

/// Decodes a tile that is coded in one piece (a *slice*). `None` for all others, and if anything is wrong with it.
fn decode_without_loop_filters(tile: &ResolvedImage) -> Option<Picture> {
    let sps = sequence_parameters(tile)?;
    let pps = parse_pps(&parameter_set(tile, NAL_PPS)?).ok()?;
    if pps.tiles_enabled || pps.sao_offset_scale != [0; 2] {
        return None;
    }

    let length_bytes = usize::from(tile.hevc_config.length_size_minus_one) + 1;
    let units = split_length_prefixed_nalus(&tile.data, length_bytes).ok()?;
    let mut slices = Vec::new();
    for unit in &units {
        let (header, payload) = parse_nal_header(unit).ok()?;
        if is_slice_nal(header.nal_unit_type) {
            slices.push((header, payload));
        }
    }
    let [(unit_header, escaped)] = slices[..] else { return None };
    if !is_irap_nal(unit_header.nal_unit_type) || unit_header.nuh_layer_id != 0 {
        return None;
    }

    let slice = strip_emulation_prevention(escaped);
    let (header, data_start) = parse_slice_header(&slice, unit_header.nal_unit_type, &sps, &pps).ok()?;
    if header.slice_segment_address != 0 || header.inter.is_some() {
        return None;
    }

    let row_starts = row_starts(escaped, data_start, &header.entry_point_offsets)?;
    let mut picture = Picture::new(
        sps.pic_width_in_luma_samples as usize,
        sps.pic_height_in_luma_samples as usize,
        sps.sub_width_c() as usize,
        sps.sub_height_c() as usize,
        sps.bit_depth_luma,
        sps.bit_depth_chroma,
        sps.log2_min_luma_coding_block_size,
        sps.ctb_log2_size_y(),
    );
    decode_slice(
        &mut picture,
        slice.get(data_start..)?,
        &row_starts,
        &sps,
        &pps,
        header.slice_qp_y,
        header.sao_luma,
        header.sao_chroma,
        header.cb_qp_offset,
        header.cr_qp_offset,
        None,
        None,
    )
    .ok()?;
    Some(picture)
}

/// Where the second and later rows of blocks begin in the data of a slice, if they are coded apart. The header gives their lengths
/// with the bytes that escape start codes (ITU-T H.265, §7.4.7.1), but the decoder gets the data without these.
fn row_starts(escaped: &[u8], data_start: usize, row_lengths: &[u32]) -> Option<Vec<usize>> {
    if row_lengths.is_empty() {
        return Some(Vec::new());
    }
    let mut position = rbsp_len_to_ebsp_pos(escaped, data_start).ok()?;
    let mut escaped_starts = Vec::new();
    for length in row_lengths {
        position = position.checked_add(*length as usize)?;
        escaped_starts.push(position);
    }
    let starts = ebsp_lens_to_rbsp_lens(escaped, &escaped_starts);
    starts.into_iter().map(|start| start.checked_sub(data_start)).collect()
}
