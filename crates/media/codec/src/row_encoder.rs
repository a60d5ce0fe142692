//! Writes a JPEG or a PNG while its rows are still being made. The bytes are those of [`encode_file`](crate::encode_file).

use std::io::{self, Write};

use filters::Shape;

use crate::baseline_encoder::JpegWriter;
use crate::decode::Metadata;
use crate::encode::{self, ENCODER_PNG_QUICK};
use crate::media::Media;
use crate::quick_png::QuickPng;

/// Takes the rows of a picture with 8 bits from the top, and writes them at once.
pub struct RowEncoder<'a> {
    format: Format<'a>,
    id: &'static str,
}

/// Where a file is written to.
type Out<'a> = &'a mut (dyn Write + Send);

enum Format<'a> {
    Jpeg(Box<JpegWriter>, Out<'a>),
    Png(Box<QuickPng>, Out<'a>),
}

impl<'a> RowEncoder<'a> {
    /// Begins a file. `None` if it cannot be written row by row: a WebP, a JPEG of a picture with transparency, and all for which
    /// [`encode_file`](crate::encode_file) has an error.
    pub fn new(media: Media, shape: Shape, metadata: &Metadata, out: Out<'a>) -> io::Result<Option<Self>> {
        Ok(match media {
            Media::Jpeg if !shape.channels.has_alpha() => encode::start_jpeg_file(shape, metadata)
                .ok()
                .map(|(writer, id)| RowEncoder { format: Format::Jpeg(Box::new(writer), out), id }),
            Media::Png => {
                let writer = QuickPng::new(encode::png_file_info(shape, metadata))?;
                Some(RowEncoder { format: Format::Png(Box::new(writer), out), id: ENCODER_PNG_QUICK })
            }
            _ => None,
        })
    }

    /// The id of the encoder, as in [`Encoded::encoder`](crate::Encoded::encoder).
    pub fn id(&self) -> &'static str {
        self.id
    }

    /// Writes the next rows. Their number must be a multiple of 8, unless they are the last. A JPEG is encoded with all threads of
    /// the current rayon pool.
    pub fn add_rows(&mut self, samples: &[u8]) -> io::Result<()> {
        match &mut self.format {
            Format::Jpeg(writer, out) => {
                writer.add_rows(samples);
                writer.move_bytes_to(out)
            }
            Format::Png(writer, out) => {
                writer.add_rows(samples)?;
                out.write_all(&writer.take_bytes())
            }
        }
    }

    /// Writes the end of the file. All rows must have been added.
    pub fn finish(self) -> io::Result<()> {
        match self.format {
            Format::Jpeg(writer, out) => out.write_all(&writer.finish()),
            Format::Png(writer, out) => out.write_all(&writer.finish()?),
        }
    }
}

#[cfg(test)]
mod tests {
    use filters::{Channels, Raster, Samples};

    use super::*;

    fn write_in_pieces(
        media: Media,
        shape: Shape,
        samples: &[u8],
        metadata: &Metadata,
        rows: usize,
    ) -> (Vec<u8>, &'static str) {
        let mut file = Vec::new();
        let mut encoder = RowEncoder::new(media, shape, metadata, &mut file).unwrap().unwrap();
        samples.chunks(rows * shape.row_len()).for_each(|piece| encoder.add_rows(piece).unwrap());
        let id = encoder.id();
        encoder.finish().unwrap();
        (file, id)
    }

    #[test]
    fn the_bytes_are_those_of_the_whole_picture() {
        let xmp = br#"<x:xmpmeta xmlns:x="adobe:ns:meta/"><rdf:RDF><rdf:Description dc:format="image"/></rdf:RDF></x:xmpmeta>"#;
        let icc = Some(crate::profile::tests::display_p3());
        let metadata = Metadata { xmp: Some(xmp.to_vec()), icc, ..Metadata::default() };
        for (width, height, channels) in
            [(1, 1, Channels::Rgb), (131, 77, Channels::Gray), (301, 650, Channels::Rgb)]
        {
            let shape = Shape { width, height, channels };
            let sample = |index: usize| {
                (index / 5 + ((index as u32).wrapping_mul(2_654_435_761) >> 28) as usize) as u8
            };
            let samples: Vec<u8> = (0..shape.row_len() * height as usize).map(sample).collect();
            let raster = Raster::new(width, height, channels, Samples::U8(samples.clone())).unwrap();
            for media in [Media::Jpeg, Media::Png] {
                let whole = crate::encode_file(media, &raster, &metadata).unwrap();
                for rows in [8, 40, 304] {
                    let (file, id) = write_in_pieces(media, shape, &samples, &metadata, rows);
                    assert!(file == whole.bytes, "{media:?}, {shape:?}, {rows} rows at a time");
                    assert_eq!(id, whole.encoder);
                }
            }
        }
    }

    #[test]
    fn other_files_are_left_to_the_encoder_of_whole_pictures() {
        let shape = |width, channels| Shape { width, height: 9, channels };
        for (media, shape) in [
            (Media::Webp, shape(9, Channels::Rgb)),
            (Media::Jpeg, shape(9, Channels::Rgba)),
            (Media::Jpeg, shape(65_536, Channels::Rgb)),
        ] {
            let mut file = Vec::new();
            assert!(RowEncoder::new(media, shape, &Metadata::default(), &mut file).unwrap().is_none());
            assert!(file.is_empty());
        }
    }

    #[test]
    fn a_full_disk_is_told_as_such() {
        struct FullDisk;
        impl Write for FullDisk {
            fn write(&mut self, _: &[u8]) -> io::Result<usize> {
                Err(io::ErrorKind::StorageFull.into())
            }
            fn flush(&mut self) -> io::Result<()> {
                Ok(())
            }
        }
        let shape = Shape { width: 8, height: 8, channels: Channels::Gray };
        for media in [Media::Jpeg, Media::Png] {
            let mut disk = FullDisk;
            let written = RowEncoder::new(media, shape, &Metadata::default(), &mut disk)
                .and_then(|encoder| encoder.unwrap().add_rows(&[0; 64]));
            assert_eq!(written.unwrap_err().kind(), io::ErrorKind::StorageFull);
        }
    }
}
