//! Converts sound to spectra and back, for [`Separator`](crate::Separator): a short-time Fourier transform.
//!
//! A *frame* is the left and the right sample of one moment. Each spectrum is that of 4,096 frames (a *window*), and begins
//! 1,024 frames (a *hop*) after the one before.
//!
//! One complex transform serves both channels: that of left + i·right. Call it Z, and let Z̄ be the complex conjugate of Z at
//! the mirrored frequency, 4,096 − k for k. The spectrum of a real signal is symmetric in this way, so left is (Z + Z̄) / 2 and
//! right is (Z − Z̄) / 2i.

use std::f64::consts::PI;

use crate::fft::{ComplexBuffer, Fourier};
use crate::grid::{HOP, WINDOW};

/// How many frequencies a spectrum has, from 0 Hz to half the sampling rate.
pub(crate) const BINS: usize = WINDOW / 2 + 1;

/// One frequency of a spectrum: for the left and the right channel the real and the imaginary part.
pub(crate) type Bin = [[f32; 2]; 2];

/// The energy of one channel at one frequency.
pub(crate) fn energy([re, im]: [f32; 2]) -> f32 {
    re * re + im * im
}

/// Converts in both directions. It holds only constant tables.
pub(crate) struct Transform {
    fourier: Fourier,
    /// By how much each frame of a window is multiplied. The factors fade both ends.
    weights: Vec<f32>,
}

/// Memory for [`Transform::add_sound`], which is used again for each spectrum.
#[derive(Default)]
pub(crate) struct Scratch {
    /// Both channels as one complex signal: left is the real part and right the imaginary one.
    both: ComplexBuffer,
    /// The scratch memory of [`Fourier::transform`].
    fourier: ComplexBuffer,
}

impl Transform {
    pub(crate) fn new() -> Transform {
        let hann_weight = |frame: usize| (0.5 - 0.5 * (2.0 * PI * frame as f64 / WINDOW as f64).cos()) as f32;
        Transform { fourier: Fourier::new(), weights: (0..WINDOW).map(hann_weight).collect() }
    }

    /// Computes the spectra of this sound, one hop apart, and passes each to `handle` with its number.
    pub(crate) fn for_each_spectrum(&self, sound: &[[f32; 2]], mut handle: impl FnMut(usize, &mut [Bin])) {
        let mut spectrum = vec![Bin::default(); BINS];
        let Scratch { mut both, fourier: mut scratch } = Scratch::default();
        for (number, window) in sound.windows(WINDOW).step_by(HOP).enumerate() {
            for (i, ([left, right], weight)) in window.iter().zip(&self.weights).enumerate() {
                (both.re[i], both.im[i]) = (left * weight, right * weight);
            }
            self.fourier.transform(&mut both.re, &mut both.im, &mut scratch);
            // Separates the channels, by the formulas at the top of this file.
            for (index, bin) in spectrum.iter_mut().enumerate() {
                let mirrored = (WINDOW - index) % WINDOW;
                let (re, im) = ([both.re[index], both.re[mirrored]], [both.im[index], both.im[mirrored]]);
                *bin = [
                    [(re[0] + re[1]) * 0.5, (im[0] - im[1]) * 0.5],
                    [(im[0] + im[1]) * 0.5, (re[1] - re[0]) * 0.5],
                ];
            }
            handle(number, &mut spectrum);
        }
    }

    /// Converts spectrum `number` back and adds it to `sound`. Each moment of sound is complete when all four spectra that
    /// cover it were added.
    pub(crate) fn add_sound(
        &self,
        number: usize,
        spectrum: &[Bin],
        sound: &mut [[f32; 2]],
        scratch: &mut Scratch,
    ) {
        let Scratch { both, fourier: scratch } = scratch;
        // Z is left + i·right. At the mirrored frequency it is the same of their complex conjugates.
        for (index, [left, right]) in spectrum.iter().enumerate() {
            (both.re[index], both.im[index]) = (left[0] - right[1], left[1] + right[0]);
            if index > 0 {
                let mirrored = WINDOW - index;
                (both.re[mirrored], both.im[mirrored]) = (left[0] + right[1], right[0] - left[1]);
            }
        }
        // With real and imaginary parts exchanged, this is the inverse transform.
        self.fourier.transform(&mut both.im, &mut both.re, scratch);
        // The inverse is `WINDOW` times too large. And each sample is weighted twice, before the transform and here, in each of
        // four windows: these squared weights add up to 3/2.
        let scale = 1.0 / (1.5 * WINDOW as f32);
        let window = &mut sound[number * HOP..number * HOP + WINDOW];
        for (i, (frame, weight)) in window.iter_mut().zip(&self.weights).enumerate() {
            frame[0] += both.re[i] * weight * scale;
            frame[1] += both.im[i] * weight * scale;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sound_comes_back_from_its_spectra() {
        let wave = |frame: usize, pitch: f32| (frame as f32 * pitch).sin() * 0.7;
        let sound: Vec<[f32; 2]> =
            (0..16 * HOP).map(|frame| [wave(frame, 0.031), wave(frame, 0.5)]).collect();
        let (transform, mut back, mut count) = (Transform::new(), vec![[0.0; 2]; sound.len()], 0);
        transform.for_each_spectrum(&sound, |number, spectrum| {
            // Each channel is loudest at the frequency of its own tone.
            for (channel, pitch) in [(0, 0.031), (1, 0.5)] {
                let loud = |bin: &usize| energy(spectrum[*bin][channel]);
                let loudest = (0..BINS).max_by(|a, b| loud(a).total_cmp(&loud(b)));
                assert_eq!(loudest, Some((pitch / (2.0 * PI) * WINDOW as f64).round() as usize));
            }
            transform.add_sound(number, spectrum, &mut back, &mut Scratch::default());
            count += 1;
        });
        assert_eq!(count, 13);
        for (frame, (back, sound)) in back.iter().zip(&sound).enumerate().take(13 * HOP).skip(3 * HOP) {
            assert!((back[0] - sound[0]).abs() < 1e-5 && (back[1] - sound[1]).abs() < 1e-5, "{frame}");
        }
    }
}
