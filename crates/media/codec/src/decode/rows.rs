//! Decodes a picture row by row, so that it is never whole in memory. The process that decodes files (crate `decoder`) tries
//! this first when it is asked for pixels, and falls back to [`decode()`](crate::decode()).

use std::io;

use filters::Channels;

use super::opened::{Purpose, Reader};
use super::{Limits, Metadata, with_opened};
use crate::baseline_decoder::RowDecoder;
use crate::media::Media;
use crate::png_rows::PngRows;

/// Opens a picture to take its pixels row by row. `None` if the file must be decoded as a whole: only the HEICs of phones,
/// and ordinary JPEGs and PNGs that need no turning, can be read in rows.
pub fn open_rows<'a>(bytes: &'a [u8], limits: &Limits) -> Option<PictureRows<'a>> {
    let opened = with_opened(Purpose::Pixels, bytes, limits, Ok).ok()?;
    let (channels, decoder) = match opened.reader {
        _ if opened.probe.orientation != 1 => return None,
        Reader::Jpeg(jpeg, headers) => {
            (headers.channels, RowReader::Jpeg(RowDecoder::new(jpeg, headers.size)?.into()))
        }
        Reader::Image(_, channels, None) if opened.probe.media == Media::Png => {
            (channels, RowReader::Png(PngRows::new(bytes)?.into()))
        }
        #[cfg(feature = "heic")]
        Reader::Heic(_, channels, _) => (channels, RowReader::Heic(crate::heic::grid_of(bytes)?.into())),
        _ => return None,
    };
    Some(PictureRows { channels, notes: opened.notes, metadata: opened.metadata, decoder })
}

/// A picture whose pixels can be taken while later ones are still being decoded. So it is never in memory as a whole.
pub struct PictureRows<'a> {
    /// The samples of a pixel. Each has 8 bits.
    pub channels: Channels,
    /// What people should know about the file, in whole sentences without a full stop.
    pub notes: Vec<String>,
    /// The metadata that a filtered picture takes over.
    pub metadata: Metadata,
    decoder: RowReader<'a>,
}

/// What decodes the pixels row by row.
enum RowReader<'a> {
    Jpeg(Box<RowDecoder<'a>>),
    Png(Box<PngRows<'a>>),
    #[cfg(feature = "heic")]
    Heic(Box<crate::heic::Grid>),
}

impl PictureRows<'_> {
    /// Gives the samples of all pixels to `take`, several rows at a time. Returns `false` if the file turns out to be damaged or
    /// unusual; then the caller must discard what it got, and use [`decode()`](crate::decode()).
    ///
    /// `take` may be called by another thread, and should allocate no memory there: that would cost address space, of which a
    /// decoder process has little.
    pub fn decode(self, take: impl FnMut(&[u8]) -> io::Result<()> + Send) -> io::Result<bool> {
        match self.decoder {
            RowReader::Jpeg(decoder) => decoder.decode(take),
            RowReader::Png(decoder) => decoder.decode(take),
            #[cfg(feature = "heic")]
            RowReader::Heic(grid) => match super::catch_panics(Media::Heic, || grid.decode_rows(take)) {
                Ok(taken) => taken.map(|()| true),
                Err(_) => Ok(false),
            },
        }
    }
}
