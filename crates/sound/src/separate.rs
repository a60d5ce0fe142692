//! Takes a *block*, some twelve seconds of a song, apart into *stems*: vocals, drums, bass and the rest.
//!
//! The sound is turned into 512 spectra, each with 2,049 frequencies (*bins*). Two neural networks then say which share of each
//! frequency belongs to which stem:
//! 1. The first gets the magnitudes of the bins, and says how much of each is sung.
//! 2. The vocals are removed. The second gets how loud the remainder is in 128 *bands* of neighbouring bins, and says how much
//!    of each band is drums and how much is bass.
//! 3. Each spectrum is multiplied by these shares, and turned back into sound for each stem.
//!
//! Each step computes the spectra anew, because keeping them would take much memory. A *frame* is the left and the right sample of
//! one moment.

use std::path::Path;
use std::sync::Arc;

use rten::{RunOptions, ThreadPool};

use crate::bands::{BANDS, band_of_bin, loudness};
use crate::grid::{HOP, LEAD_FRAMES, SPECTRA, input_range, output_range};
use crate::network::{Network, Shapes};
use crate::spectrum::{BINS, Bin, Scratch, Transform, energy};
use crate::{Error, Result, Stems};

/// How many frequencies the network for vocals gets: those below 11 kHz.
const VOCAL_BINS: usize = 1024;

/// Both are by channel, spectrum and bin.
const VOCALS_SHAPES: Shapes =
    Shapes { input: &[1, 2, SPECTRA, VOCAL_BINS], output: &[1, 2, SPECTRA, VOCAL_BINS] };
/// The input is by band and spectrum. The output has such a table for the shares of drums, of bass and of the rest. The last one is
/// not read, as the fourth stem is what remains of the song.
const REST_SHAPES: Shapes = Shapes { input: &[1, BANDS, SPECTRA], output: &[1, 3, BANDS, SPECTRA] };

/// Takes blocks of a song apart. Each call computes with one thread; to use more processors, call it from several threads at once.
pub struct Separator {
    vocals: Network,
    rest: Network,
    transform: Transform,
    band_of_bin: Vec<usize>,
}

impl Separator {
    /// Loads the built-in networks. `vocals.onnx` and `rest.onnx` in the folder `models`, or one of them, replace the built-in
    /// ones.
    pub fn load(models: Option<&Path>) -> Result<Separator> {
        let own_model = |name: &str| models.map(|folder| folder.join(name)).filter(|path| path.exists());
        let (vocals, rest) = (own_model("vocals.onnx"), own_model("rest.onnx"));
        if let (Some(folder), None, None) = (models, &vocals, &rest) {
            return Err(Error::Models(format!(
                "there is no vocals.onnx or rest.onnx in {}",
                folder.display()
            )));
        }
        Ok(Separator {
            vocals: Network::load(vocals, include_bytes!("../models/vocals.onnx"), &VOCALS_SHAPES)?,
            rest: Network::load(rest, include_bytes!("../models/rest.onnx"), &REST_SHAPES)?,
            transform: Transform::new(),
            band_of_bin: band_of_bin(),
        })
    }

    /// Takes a block apart. `frames` is the length of the song, and `input` the frames of it that [`input_range`] names.
    pub fn separate(&self, block: u64, frames: u64, input: &[[f32; 2]]) -> Result<Stems> {
        let (needed, output) = (input_range(block, frames), output_range(block, frames));
        let needed_frames = needed.end - needed.start;
        if needed_frames == 0 || input.len() as u64 != needed_frames {
            let message = format!("block {block} needs {needed_frames} frames, not {}", input.len());
            return Err(Error::Mismatch(message));
        }
        // The spectra always cover the same length, which begins `LEAD_FRAMES` before the block's output. Where that is before the
        // song's start or after its end, there is silence.
        let mut sound = vec![[0.0; 2]; LEAD_FRAMES as usize + SPECTRA * HOP];
        let silent_frames = (LEAD_FRAMES - (output.start - needed.start)) as usize;
        sound[silent_frames..silent_frames + input.len()].copy_from_slice(input);
        let one_thread = Some(Arc::new(ThreadPool::with_num_threads(1)));
        let options = RunOptions::default().with_thread_pool(one_thread);
        let stems = self.separate_sound(&sound, &options)?;
        let output_in_sound = LEAD_FRAMES as usize..(LEAD_FRAMES + output.end - output.start) as usize;
        let output_stems = stems.each_ref().map(|stem| &stem[output_in_sound.clone()]);
        Ok(Stems::new(block, frames, &sound[output_in_sound.clone()], output_stems))
    }

    /// Returns vocals, drums and bass. The fourth stem is whatever remains of the sound, so nobody computes it here.
    fn separate_sound(&self, sound: &[[f32; 2]], options: &RunOptions) -> Result<[Vec<[f32; 2]>; 3]> {
        let vocal_shares = VocalShares(self.vocals.run(self.magnitudes(sound), options)?);
        let rest_shares = self.rest.run(self.loudness_without_vocals(sound, &vocal_shares), options)?;
        Ok(self.apply_shares(sound, &vocal_shares, &rest_shares))
    }

    /// The input of the network for vocals: the magnitudes of each channel, spectrum by spectrum.
    fn magnitudes(&self, sound: &[[f32; 2]]) -> Vec<f32> {
        let mut magnitudes = vec![0.0; 2 * SPECTRA * VOCAL_BINS];
        let (left, right) = magnitudes.split_at_mut(SPECTRA * VOCAL_BINS);
        self.transform.for_each_spectrum(sound, |number, spectrum| {
            for (index, bin) in spectrum[..VOCAL_BINS].iter().enumerate() {
                left[number * VOCAL_BINS + index] = energy(bin[0]).sqrt();
                right[number * VOCAL_BINS + index] = energy(bin[1]).sqrt();
            }
        });
        magnitudes
    }

    /// The input of the second network: how loud each band of each spectrum is once the vocals are removed.
    fn loudness_without_vocals(&self, sound: &[[f32; 2]], vocal_shares: &VocalShares) -> Vec<f32> {
        let mut rest_loudness = vec![0.0; BANDS * SPECTRA];
        self.transform.for_each_spectrum(sound, |number, spectrum| {
            vocal_shares.remove_vocals(number, spectrum, |_, _| {});
            for (band, value) in loudness(spectrum).into_iter().enumerate() {
                rest_loudness[band * SPECTRA + number] = value;
            }
        });
        rest_loudness
    }

    /// Makes the sound of vocals, drums and bass from the outputs of the two networks.
    fn apply_shares(
        &self,
        sound: &[[f32; 2]],
        vocal_shares: &VocalShares,
        rest_shares: &[f32],
    ) -> [Vec<[f32; 2]>; 3] {
        let [mut vocals, mut drums, mut bass] = [(); 3].map(|()| vec![[0.0; 2]; sound.len()]);
        let (mut stem_spectrum, mut scratch) = (vec![Bin::default(); BINS], Scratch::default());
        self.transform.for_each_spectrum(sound, |number, spectrum| {
            vocal_shares.remove_vocals(number, spectrum, |bin, sung| stem_spectrum[bin] = sung);
            self.transform.add_sound(number, &stem_spectrum, &mut vocals, &mut scratch);
            // `spectrum` now has what is not sung.
            for (index, stem) in [&mut drums, &mut bass].into_iter().enumerate() {
                for ((stem_bin, bin), band) in
                    stem_spectrum.iter_mut().zip(spectrum.iter()).zip(&self.band_of_bin)
                {
                    let share = rest_shares[(index * BANDS + band) * SPECTRA + number];
                    *stem_bin = bin.map(|channel| channel.map(|part| part * share));
                }
                self.transform.add_sound(number, &stem_spectrum, stem, &mut scratch);
            }
        });
        [vocals, drums, bass]
    }
}

/// The output of the network for vocals: which share of each frequency is sung, for each channel, spectrum by spectrum.
struct VocalShares(Vec<f32>);

impl VocalShares {
    /// Removes the vocals from spectrum `number` of a block, and passes them to `handle`, bin by bin.
    fn remove_vocals(&self, number: usize, spectrum: &mut [Bin], mut handle: impl FnMut(usize, Bin)) {
        let shares_of = |channel: usize| &self.0[(channel * SPECTRA + number) * VOCAL_BINS..][..VOCAL_BINS];
        let shares = [shares_of(0), shares_of(1)];
        // For frequencies above those of the network: the mean share of its highest quarter.
        let shares_above =
            shares.map(|shares| shares[VOCAL_BINS * 3 / 4..].iter().sum::<f32>() / (VOCAL_BINS / 4) as f32);
        for (index, bin) in spectrum.iter_mut().enumerate() {
            let share = if index < VOCAL_BINS { [shares[0][index], shares[1][index]] } else { shares_above };
            let vocals = [0, 1].map(|channel| bin[channel].map(|part| part * share[channel]));
            *bin = [0, 1].map(|channel| [0, 1].map(|part| bin[channel][part] - vocals[channel][part]));
            handle(index, vocals);
        }
    }
}
