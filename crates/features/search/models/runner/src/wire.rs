//! What a process of the model and its parent say to each other.
//!
//! A question is its length and its bytes. Those are UTF-8 for a text; for a picture its width, and then its rows in 8-bit RGB.
//! Numbers have four bytes, the lowest first. An answer is a line of JSON.

use std::io::{self, ErrorKind, Read};

use filters::{Raster, Samples};
use messages::{Code, Failure};

/// The largest picture. Models see far fewer pixels.
pub const PIXELS_MAX: u64 = 4096 * 4096;
/// The rest of a longer text is left out. That is more than the model reads.
pub const TEXT_BYTES_MAX: usize = 4096;

/// The question about a text.
pub fn encode_text(text: &str) -> Vec<u8> {
    with_length(&text.as_bytes()[..text.floor_char_boundary(TEXT_BYTES_MAX)])
}

/// Transparent pixels become white, as in previews.
pub fn encode_picture(picture: &Raster) -> Result<Vec<u8>, Failure> {
    let Raster { width, height, channels, samples } = picture;
    let pixels = u64::from(*width) * u64::from(*height);
    if pixels > PIXELS_MAX {
        return Err(Failure::new(
            Code::TooLarge,
            format!("{width} × {height} pixels are too many for the model"),
            "",
        ));
    }
    if pixels == 0 || samples.len() != pixels as usize * channels.count() {
        return Err(Failure::new(Code::NotAnImage, "the picture lacks pixels", ""));
    }
    let sample = |index: usize| match samples {
        Samples::U8(samples) => u32::from(samples[index]),
        Samples::U16(samples) => u32::from(samples[index] >> 8),
    };
    let mut bytes = width.to_le_bytes().to_vec();
    for pixel in (0..samples.len()).step_by(channels.count()) {
        let alpha = if channels.has_alpha() { sample(pixel + channels.colors()) } else { 255 };
        let colours = [0, 1, 2].map(|colour| sample(pixel + colour % channels.colors()));
        bytes.extend(colours.map(|colour| (255 - (255 - colour) * alpha / 255) as u8));
    }
    Ok(with_length(&bytes))
}

/// The width and the rows of a picture.
pub fn decode_picture(question: &[u8]) -> io::Result<(usize, &[u8])> {
    let (width, rgb) = question.split_first_chunk().ok_or(ErrorKind::InvalidInput)?;
    Ok((u32::from_le_bytes(*width) as usize, rgb))
}

fn with_length(bytes: &[u8]) -> Vec<u8> {
    [&(bytes.len() as u32).to_le_bytes(), bytes].concat()
}

pub(crate) fn read_question(pipe: &mut impl Read) -> io::Result<Vec<u8>> {
    let mut length = [0; 4];
    pipe.read_exact(&mut length)?;
    let mut question = vec![0; u32::from_le_bytes(length) as usize];
    pipe.read_exact(&mut question)?;
    Ok(question)
}

#[cfg(test)]
mod tests {
    use filters::Channels;

    use super::*;

    #[test]
    fn each_kind_of_pixel_becomes_rgb() {
        for (channels, samples, rgb) in [
            (Channels::Gray, Samples::U8(vec![7]), [7, 7, 7]),
            (Channels::GrayAlpha, Samples::U8(vec![7, 0]), [255, 255, 255]),
            (Channels::Rgb, Samples::U16(vec![0xffff, 0x8080, 0]), [255, 128, 0]),
            (Channels::Rgba, Samples::U8(vec![0, 255, 0, 51]), [204, 255, 204]),
        ] {
            let sent = encode_picture(&Raster { width: 1, height: 1, channels, samples }).unwrap();
            let question = read_question(&mut &sent[..]).unwrap();
            assert_eq!(decode_picture(&question).unwrap(), (1, &rgb[..]));
        }
    }

    #[test]
    fn questions_have_limits() {
        let code = |width| {
            let picture = Raster { width, height: 1, channels: Channels::Gray, samples: Samples::U8(vec![]) };
            encode_picture(&picture).unwrap_err().code
        };
        assert_eq!([PIXELS_MAX as u32, PIXELS_MAX as u32 + 1].map(code), [Code::NotAnImage, Code::TooLarge]);
        let full = "a".repeat(TEXT_BYTES_MAX);
        assert_eq!(encode_text(&full)[4..], *full.as_bytes());
        assert_eq!(encode_text(&format!("{}é", &full[1..]))[4..], full.as_bytes()[1..]);
    }
}
