//! Writes a GIF frame by frame (GIF89a specification).
//!
//! The file has only the area of a frame that changed, with up to 255 colours of its own. Pixels within it that did not change are
//! written as transparent: they keep the colour that is on the screen, so they do not flicker.
//!
//! So a frame cannot make a pixel transparent. For that, the frame *before* must tell the player to clear the screen. This is why
//! each frame is held back until the next one has come.

use std::io::Write;

use filters::Raster;
use gif::{DisposalMethod, Encoder, Frame, Repeat};

use super::canvas::Area;
use super::palette::Palette;
use super::writer::changed_area;
use super::{ClipError, ClipWriter, FRAME_MS_MIN, RGBA, played_ms, rgba};
use crate::encode::EncodeError;
use crate::media::Media;

/// The encoder's id. Albums keep no GIFs of this encoder, so no peer has to make the same bytes again.
pub const ENCODER_GIF: &str = "gif-0.14.2";
/// Longest side, in pixels.
const SIDE_MAX: u32 = 65_535;
/// The shortest frame that plays as it is written, in milliseconds. A GIF counts in hundredths of a second.
const GIF_FRAME_MS_MIN: u32 = FRAME_MS_MIN.next_multiple_of(10);
/// Pixels with at least this alpha are written as opaque, others as transparent: a GIF has nothing between.
const OPAQUE_ALPHA_MIN: u8 = 128;

/// Writes a GIF.
pub struct GifWriter<W: Write> {
    /// Until the first frame comes; then `encoder` has it.
    output: Option<W>,
    encoder: Option<Encoder<W>>,
    /// How often the clip plays; `None` means for ever.
    plays: Option<u32>,
    size: (u32, u32),
    /// The pixels on the screen before the pending frame is drawn.
    screen: Vec<u8>,
    /// The last frame. It is not written yet, because the next frame decides whether the screen is cleared after it.
    pending_frame: Option<PendingFrame>,
    /// Milliseconds that were lost so far by rounding down to hundredths of a second. They are added to the next frame.
    owed_ms: u32,
    dropped_frames: u64,
}

struct PendingFrame {
    pixels: Vec<u8>,
    /// How long it is shown, in milliseconds.
    ms: u32,
}

impl<W: Write> GifWriter<W> {
    /// Writes a GIF that plays `plays` times, or for ever if that is `None`.
    pub fn new(output: W, plays: Option<u32>) -> GifWriter<W> {
        GifWriter {
            output: Some(output),
            encoder: None,
            plays,
            size: (0, 0),
            screen: Vec::new(),
            pending_frame: None,
            owed_ms: 0,
            dropped_frames: 0,
        }
    }
}

impl<W: Write> ClipWriter for GifWriter<W> {
    fn add(&mut self, frame: &Raster, ms: u32) -> Result<(), ClipError> {
        let ms = played_ms(ms);
        // A frame that would be too short stays for the time of this one too.
        if let Some(last_frame) = self.pending_frame.as_mut().filter(|last| last.ms < GIF_FRAME_MS_MIN) {
            last_frame.ms += ms;
            self.dropped_frames += 1;
            return Ok(());
        }

        let mut pixels = rgba(frame);
        for pixel in pixels.as_chunks_mut::<RGBA>().0 {
            let [red, green, blue, alpha] = *pixel;
            *pixel = if alpha < OPAQUE_ALPHA_MIN { [0; RGBA] } else { [red, green, blue, 255] };
        }
        match self.pending_frame.take() {
            None => {
                self.write_header(frame)?;
                self.screen = vec![0; pixels.len()];
            }
            Some(last_frame) => {
                // If a pixel becomes transparent, the whole screen must be cleared: drawing a frame cannot remove a pixel.
                let mut alphas = last_frame.pixels.iter().zip(&pixels).skip(3).step_by(RGBA);
                if alphas.any(|(last, new)| last > new) {
                    self.write_frame(&last_frame, DisposalMethod::Background)?;
                    self.screen = vec![0; pixels.len()];
                } else {
                    self.write_frame(&last_frame, DisposalMethod::Keep)?;
                    self.screen = last_frame.pixels;
                }
            }
        }
        self.pending_frame = Some(PendingFrame { pixels, ms });
        Ok(())
    }

    fn finish(&mut self) -> Result<(), ClipError> {
        let Some(last_frame) = self.pending_frame.take() else {
            return Err(EncodeError::of_encoder(ENCODER_GIF, "there is no frame").into());
        };
        self.write_frame(&last_frame, DisposalMethod::Keep)?;
        if let Some(encoder) = self.encoder.take() {
            encoder.into_inner().map_err(to_clip_error)?.flush()?;
        }
        Ok(())
    }

    fn dropped_frames(&self) -> u64 {
        self.dropped_frames
    }
}

impl<W: Write> GifWriter<W> {
    /// Writes what stands before the first frame. After `finish` there is no output left, so further frames are ignored.
    fn write_header(&mut self, frame: &Raster) -> Result<(), ClipError> {
        let side = frame.width.max(frame.height);
        if side > SIDE_MAX {
            return Err(EncodeError::Side { media: Media::Gif, side, most: SIDE_MAX }.into());
        }
        self.size = (frame.width, frame.height);
        let Some(output) = self.output.take() else { return Ok(()) };
        let encoder = Encoder::new(output, frame.width as u16, frame.height as u16, &[]);
        let mut encoder = encoder.map_err(to_clip_error)?;
        // The file says how often the clip is repeated after the first time, as a number of 16 bits.
        let repeat = match self.plays {
            Some(plays) => Repeat::Finite((plays.clamp(1, 1 << 16) - 1) as u16),
            None => Repeat::Infinite,
        };
        encoder.set_repeat(repeat).map_err(to_clip_error)?;
        self.encoder = Some(encoder);
        Ok(())
    }

    /// `dispose` says whether the screen is kept after the frame, or cleared.
    fn write_frame(&mut self, frame: &PendingFrame, dispose: DisposalMethod) -> Result<(), ClipError> {
        let (width, height) = self.size;
        let area = match dispose {
            DisposalMethod::Background => Area { left: 0, top: 0, width, height },
            _ => changed_area(&self.screen, &frame.pixels, width),
        };
        let frame =
            Frame { delay: self.take_delay(frame.ms), dispose, ..self.index_pixels(&frame.pixels, area) };
        match &mut self.encoder {
            Some(encoder) => encoder.write_frame(&frame).map_err(to_clip_error),
            // Only after `finish`.
            None => Ok(()),
        }
    }

    /// Makes a palette for the pixels of `area` that differ from the screen, and finds the number of each.
    fn index_pixels(&self, pixels: &[u8], Area { left, top, width, height }: Area) -> Frame<'static> {
        let frame_width = self.size.0;
        let rows = (top..top + height).map(|y| {
            let start = (y as usize * frame_width as usize + left as usize) * RGBA;
            start..start + width as usize * RGBA
        });
        let screen = &self.screen;
        // The colours that change; `None` for pixels that stay as they are on the screen.
        let new_colors = rows.flat_map(|row| {
            let frame_row = pixels[row.clone()].as_chunks::<RGBA>().0;
            let screen_row = screen[row].as_chunks::<RGBA>().0;
            frame_row.iter().zip(screen_row).map(|(new, old)| {
                let [red, green, blue, alpha] = *new;
                (new != old && alpha > 0).then_some([red, green, blue])
            })
        });
        let mut palette = Palette::new(new_colors.clone().flatten());
        // The last number of the palette stands for transparent pixels.
        let transparent = palette.colors.len() as u8;
        let numbers: Vec<u8> =
            new_colors.map(|color| color.map_or(transparent, |color| palette.number_of(color))).collect();
        let mut colors = palette.colors.concat();
        colors.extend([0; 3]);
        Frame {
            transparent: Some(transparent),
            left: left as u16,
            top: top as u16,
            width: width as u16,
            height: height as u16,
            palette: Some(colors),
            buffer: numbers.into(),
            ..Frame::default()
        }
    }

    /// How long a frame of `frame_ms` is shown, in hundredths of a second. What is left over is kept for the next frame.
    fn take_delay(&mut self, frame_ms: u32) -> u16 {
        // Only the last frame can be too short here.
        let ms = (frame_ms + self.owed_ms).max(GIF_FRAME_MS_MIN);
        let delay = (ms / 10).min(u32::from(u16::MAX));
        // What is beyond the longest time that a frame can have is lost.
        self.owed_ms = if delay == u32::from(u16::MAX) { 0 } else { ms % 10 };
        delay as u16
    }
}

fn to_clip_error(error: gif::EncodingError) -> ClipError {
    match error {
        gif::EncodingError::Io(error) => error.into(),
        error => EncodeError::of_encoder(ENCODER_GIF, error).into(),
    }
}
