//! Reads the headers of a JPEG for our own decoder (ITU-T T.81, annex B). That decoder takes only ordinary files, and must give
//! the same pixels as the crate zune-jpeg. So every function here returns `None` for anything unusual, and the file is left to
//! zune-jpeg.
//!
//! The headers are *segments*, each a marker with its content. [`Picture::read`] collects three kinds, until the *scan* header
//! says which tables each component uses and the coded pixels begin:
//! - the *frame* header, with the size and the *components*: brightness (luma), and two for colour unless the picture is gray;
//! - quantization *steps*, by which the 64 stored numbers (*coefficients*) of each block of 8 × 8 samples are multiplied;
//! - Huffman tables, with the codes for these numbers.
//!
//! An *MCU* is the smallest set of blocks that covers the same pixels in all components.

use super::huffman::HuffmanTable;
use crate::jpeg::huffman::define_tables;
use crate::jpeg_markers as markers;
use crate::jpeg_tables::ZIGZAG;

/// What the headers of an ordinary JPEG say.
pub(super) struct Picture<'a> {
    /// In pixels.
    pub width: usize,
    pub height: usize,
    /// One for gray; luma, blue and red for colours.
    pub components: Vec<Component>,
    /// How many blocks of luma an MCU has across and down. Of the other components it has one block.
    pub luma_blocks: (usize, usize),
    /// MCUs between restart markers; 0 if there are none.
    pub restart_interval: usize,
    /// All after the headers: the coded data, then the end marker.
    pub data: &'a [u8],
}

/// What it takes to decode a component.
pub(super) struct Component {
    /// The step by which each coefficient is multiplied, by its position in a block.
    pub steps: [i32; 64],
    /// For the means of blocks.
    pub mean_codes: HuffmanTable,
    /// For all other coefficients.
    pub other_codes: HuffmanTable,
}

/// A component as the frame header gives it.
#[derive(Clone, Copy)]
struct FrameComponent {
    id: u8,
    /// Blocks in an MCU.
    across: u8,
    down: u8,
    /// Which table of quantization steps it uses.
    steps_number: u8,
}

/// The tables that were defined so far, by their numbers.
#[derive(Default)]
struct Tables {
    steps: [Option<[i32; 64]>; 4],
    /// For means and for other coefficients.
    codes: [[Option<HuffmanTable>; 4]; 2],
}

impl Picture<'_> {
    /// Reads the headers. `None` if the file is of another kind, or if there is anything unusual about it.
    pub(crate) fn read(bytes: &[u8]) -> Option<Picture<'_>> {
        let mut rest = bytes.strip_prefix(&[0xff, markers::START_OF_PICTURE])?;
        let mut tables = Tables::default();
        let mut frame = None;
        let mut adobe_transform = None;
        let mut restart_interval = 0;
        loop {
            let [0xff, marker, length_high, length_low, after_length @ ..] = rest else { return None };
            let length = usize::from(u16::from_be_bytes([*length_high, *length_low]));
            let (body, after_body) = after_length.split_at_checked(length.checked_sub(2)?)?;
            rest = after_body;
            match (*marker, body) {
                (markers::BASELINE_FRAME | markers::EXTENDED_FRAME, _) if frame.is_none() => {
                    frame = Some(read_frame(body)?)
                }
                (markers::HUFFMAN_TABLES, _) => define_tables(&mut tables.codes, body, HuffmanTable::new)?,
                (markers::QUANTIZATION_STEPS, _) => tables.define_steps(body)?,
                (markers::RESTART_INTERVAL, [high, low]) => {
                    restart_interval = u16::from_be_bytes([*high, *low]).into()
                }
                // Adobe's segment says how the colours are stored. If it follows the frame header, zune-jpeg reads the colours
                // differently; so such a file is left to it.
                (markers::APP14, [b'A', b'd', b'o', b'b', b'e', ..]) if frame.is_none() => {
                    adobe_transform = Some(*body.get(11)?);
                }
                (markers::APP14, [b'A', b'd', b'o', b'b', b'e', ..]) => return None,
                (markers::APP0..=markers::APP15 | markers::COMMENT, _) => {}
                (markers::SCAN, _) => {
                    let ((width, height), frame_components) = frame?;
                    let luma = *frame_components.first()?;
                    // In Adobe's segment, 1 stands for the usual luma and two colour differences (YCbCr).
                    if frame_components.len() == 3 && adobe_transform.is_some_and(|transform| transform != 1)
                    {
                        return None;
                    }
                    return Some(Picture {
                        width,
                        height,
                        components: tables.components_of_scan(&frame_components, body)?,
                        luma_blocks: (luma.across.into(), luma.down.into()),
                        restart_interval,
                        data: rest,
                    });
                }
                _ => return None,
            }
        }
    }

    pub(crate) fn has_size(&self, (width, height): (u32, u32)) -> bool {
        (self.width, self.height) == (width as usize, height as usize)
    }

    /// Samples in a row of pixels. Each is a byte.
    pub(crate) fn row_bytes(&self) -> usize {
        self.width * self.components.len()
    }

    /// MCUs from left to right.
    pub(crate) fn mcus_across(&self) -> usize {
        self.width.div_ceil(8 * self.luma_blocks.0)
    }

    /// MCUs from top to bottom.
    pub(crate) fn mcu_rows(&self) -> usize {
        self.height.div_ceil(8 * self.luma_blocks.1)
    }
}

/// Reads the size and the components (T.81, B.2.2).
fn read_frame(body: &[u8]) -> Option<((usize, usize), Vec<FrameComponent>)> {
    // Only 8 bits a sample. Each component has 3 bytes.
    let [8, height_high, height_low, width_high, width_low, count, components @ ..] = body else {
        return None;
    };
    let side = |high, low| usize::from(u16::from_be_bytes([high, low]));
    let size = (side(*width_high, *width_low), side(*height_high, *height_low));
    let components: Vec<FrameComponent> = components
        .chunks(3)
        .map(|component| {
            let [id, sampling, steps_number] = *component.as_array()?;
            Some(FrameComponent { id, across: sampling >> 4, down: sampling & 15, steps_number })
        })
        .collect::<Option<_>>()?;
    let sampling = |component: &FrameComponent| (component.across, component.down);
    let is_ordinary = match &components[..] {
        [gray] => sampling(gray) == (1, 1),
        [luma, blue, red] => {
            let ids = [luma.id, blue.id, red.id];
            matches!(sampling(luma), (1 | 2, 1 | 2))
                && sampling(blue) == (1, 1)
                && sampling(red) == (1, 1)
                && ids[0] != ids[1]
                && ids[1] != ids[2]
                && ids[0] != ids[2]
                // zune-jpeg takes these letters for the names of the colours.
                && ids != *b"RGB"
        }
        _ => false,
    };
    (is_ordinary && usize::from(*count) == components.len() && size.0 > 0 && size.1 > 0)
        .then_some((size, components))
}

impl Tables {
    /// Reads quantization steps (B.2.4.1).
    fn define_steps(&mut self, mut body: &[u8]) -> Option<()> {
        while let [bytes_and_number, rest @ ..] = body {
            // 0 stands for steps of one byte, 1 for two.
            let bytes = match bytes_and_number >> 4 {
                0 => 1,
                1 => 2,
                _ => return None,
            };
            let (ordered_steps, rest) = rest.split_at_checked(64 * bytes)?;
            let steps = self.steps.get_mut(usize::from(bytes_and_number & 15))?.insert([0; 64]);
            for (position, step) in ZIGZAG.iter().zip(ordered_steps.chunks(bytes)) {
                steps[usize::from(*position)] =
                    step.iter().fold(0, |step, byte| step << 8 | i32::from(*byte));
            }
            body = rest;
        }
        Some(())
    }

    /// Reads the header of a scan (B.2.3) that has all components with all their coefficients.
    fn components_of_scan(&self, frame: &[FrameComponent], body: &[u8]) -> Option<Vec<Component>> {
        // The number of components; for each its id and the numbers of its two Huffman tables; the range of coefficients.
        let (count, rest) = body.split_first()?;
        let (pairs, range) = rest.split_at_checked(2 * frame.len())?;
        if usize::from(*count) != frame.len() || range != [0, 63, 0] {
            return None;
        }
        let components = frame.iter().zip(pairs.as_chunks::<2>().0).map(|(component, [id, tables])| {
            let [means, others] = &self.codes;
            if component.id != *id {
                return None;
            }
            Some(Component {
                steps: (*self.steps.get(usize::from(component.steps_number))?)?,
                mean_codes: means.get(usize::from(tables >> 4))?.clone()?,
                other_codes: others.get(usize::from(tables & 15))?.clone()?,
            })
        });
        components.collect()
    }
}
