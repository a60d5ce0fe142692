//! Takes a *block*, some twelve seconds of a song, apart into *stems*: vocals, drums, bass and the rest.
//!
//! 1. The sound is brought to the level that the networks know, and turned into 512 spectra of 2,049 frequencies (*bins*).
//! 2. A neural network says which *share* of each bin is sung.
//! 3. A second one says, in 128 *bands* of neighbouring bins, how much of the remainder is drums and how much is bass. It learned
//!    from rendered music only, so its answer is combined with that of a [`rule`], which also tells the bins of a band apart.
//! 4. Each stem gets its share of each bin, and more of it if the sound comes from the stem's [`direction`].
//!
//! A user's own networks are believed as they are: they get neither the rule nor the directions. One network may do steps 2 and 3.
//! A *frame* is the left and the right sample of one moment.

mod bands;
mod direction;
mod network;
mod rule;

use std::path::Path;
use std::sync::Arc;

use rten::{RunOptions, ThreadPool};

use self::bands::{BANDS, band_of_bin, loudness};
use self::direction::Directions;
use self::network::{Network, Shapes};
use crate::grid::{HOP, LEAD_FRAMES, SPECTRA, input_range, output_range};
use crate::spectrum::{BINS, Bin, Scratch, Transform, energy};
use crate::{Error, Result, STEMS, Stems};

/// The root mean square that a block is scaled to: −17 dB of full scale. Four stems add up to it if each has 0.07, the level
/// that `scripts/assets/train_sound.py` gives a stem.
const LEVEL: f64 = 0.14;
/// A block below this root mean square is silence, and is scaled no further.
const LEVEL_MIN: f64 = 1e-6;
/// How many frequencies a network of Spleeter's kind gets: those below 11 kHz.
const LOW_BINS: usize = 1024;

/// By channel, spectrum and bin.
const MAGNITUDES: &[usize] = &[1, 2, SPECTRA, LOW_BINS];
const VOCALS_SHAPES: Shapes = Shapes { input: MAGNITUDES, output: MAGNITUDES, output_names: &["vocals"] };
const STEMS_SHAPES: Shapes = Shapes { input: MAGNITUDES, output: MAGNITUDES, output_names: &STEMS };
/// The input is by band and spectrum. The output has such a table for the shares of drums, of bass and of the rest.
const REST_SHAPES: Shapes =
    Shapes { input: &[1, BANDS, SPECTRA], output: &[1, 3, BANDS, SPECTRA], output_names: &["shares"] };

/// Takes blocks of a song apart. Each call computes with one thread; to use more processors, call it from several threads at once.
pub struct Separator {
    networks: Networks,
    transform: Transform,
}

enum Networks {
    Two {
        vocals: Box<Network>,
        rest: Box<Network>,
    },
    /// It has an output for each stem.
    One(Box<Network>),
}

impl Separator {
    /// Loads the built-in networks. In the folder `models`, `vocals.onnx` and `rest.onnx` each replace one of them, and
    /// `stems.onnx` replaces both.
    pub fn load(models: Option<&Path>) -> Result<Separator> {
        let own = |name: &str| models.map(|folder| folder.join(name)).filter(|path| path.exists());
        let load = |file: Option<_>, built_in, shapes| match file {
            Some(path) => Network::load_file(path, shapes).map(Box::new),
            None => Network::built_in(built_in, shapes).map(Box::new),
        };
        let networks = match (models, own("vocals.onnx"), own("rest.onnx"), own("stems.onnx")) {
            (Some(folder), None, None, None) => {
                let folder = folder.display();
                return Err(Error::Models(format!(
                    "there is no stems.onnx, vocals.onnx or rest.onnx in {folder}"
                )));
            }
            (_, None, None, Some(stems)) => {
                Networks::One(Box::new(Network::load_file(stems, &STEMS_SHAPES)?))
            }
            (Some(folder), _, _, Some(_)) => {
                let folder = folder.display();
                return Err(Error::Models(format!(
                    "{folder} has stems.onnx beside vocals.onnx or rest.onnx; keep one kind"
                )));
            }
            (_, vocals, rest, _) => Networks::Two {
                vocals: load(vocals, &include_bytes!("../../models/vocals.onnx")[..], &VOCALS_SHAPES)?,
                rest: load(rest, &include_bytes!("../../models/rest.onnx")[..], &REST_SHAPES)?,
            },
        };
        Ok(Separator { networks, transform: Transform::new() })
    }

    /// Takes a block apart. `frames` is the length of the song, and `input` the frames of it that [`input_range`] names.
    pub fn separate(&self, block: u64, frames: u64, input: &[[f32; 2]]) -> Result<Stems> {
        let (needed, output) = (input_range(block, frames), output_range(block, frames));
        let needed_frames = needed.end - needed.start;
        if needed_frames == 0 || input.len() as u64 != needed_frames {
            let message = format!("block {block} needs {needed_frames} frames, not {}", input.len());
            return Err(Error::Mismatch(message));
        }
        let energy_sum: f64 = input.as_flattened().iter().map(|&sample| f64::from(sample).powi(2)).sum();
        let gain = (LEVEL / (energy_sum / (2 * input.len()) as f64).sqrt().max(LEVEL_MIN)) as f32;
        // The spectra always cover the same length, which begins `LEAD_FRAMES` before the block's output. Where that is before the
        // song's start or after its end, there is silence.
        let mut sound = vec![[0.0; 2]; LEAD_FRAMES as usize + SPECTRA * HOP];
        let lead_in_song = (output.start - needed.start) as usize;
        for (frame, input) in sound[LEAD_FRAMES as usize - lead_in_song..].iter_mut().zip(input) {
            *frame = input.map(|sample| sample * gain);
        }
        let mut stems = self.separate_sound(sound)?;
        stems.iter_mut().flatten().flatten().for_each(|sample| *sample /= gain);
        let length = (output.end - output.start) as usize;
        let output_stems = stems.each_ref().map(|stem| &stem[LEAD_FRAMES as usize..][..length]);
        Ok(Stems::new(block, frames, &input[lead_in_song..][..length], output_stems))
    }

    /// Returns vocals, drums and bass. The fourth stem is whatever remains of the sound, so nobody computes it here.
    fn separate_sound(&self, sound: Vec<[f32; 2]>) -> Result<[Vec<[f32; 2]>; 3]> {
        let one_thread = Some(Arc::new(ThreadPool::with_num_threads(1)));
        let options = RunOptions::default().with_thread_pool(one_thread);
        let mut spectra = Vec::with_capacity(SPECTRA * BINS);
        self.transform.for_each_spectrum(&sound, |_, spectrum| spectra.extend_from_slice(spectrum));
        let length = sound.len();
        drop(sound);
        let (shares, has_built_in_networks) = match &self.networks {
            Networks::One(network) => (shares_by_one(network, &spectra, &options)?, false),
            Networks::Two { vocals, rest } => {
                (shares_by_two(vocals, rest, &spectra, &options)?, vocals.is_built_in() && rest.is_built_in())
            }
        };
        let directions = has_built_in_networks.then(|| Directions::measure(&spectra, &shares));
        let mut stems = [(); 3].map(|()| vec![[0.0; 2]; length]);
        let (mut stem_spectra, mut scratch) =
            ([(); 3].map(|()| vec![Bin::default(); BINS]), Scratch::default());
        for (number, (spectrum, shares)) in spectra.chunks(BINS).zip(shares.chunks(BINS)).enumerate() {
            for (index, (&bin, shares)) in spectrum.iter().zip(shares).enumerate() {
                let parts = match &directions {
                    Some(directions) => directions.divide(index, bin, shares),
                    None => {
                        [0, 1, 2].map(|stem| [0, 1].map(|side| bin[side].map(|it| it * shares[side][stem])))
                    }
                };
                stem_spectra.iter_mut().zip(parts).for_each(|(spectrum, part)| spectrum[index] = part);
            }
            for (spectrum, stem) in stem_spectra.iter().zip(&mut stems) {
                self.transform.add_sound(number, spectrum, stem, &mut scratch);
            }
        }
        Ok(stems)
    }
}

/// For the left and the right channel of a bin, the shares of vocals, drums and bass. The fourth stem has what is left of 1.
type Shares = [[f32; 3]; 2];

/// The shares of all bins by a network with an output for each stem. The outputs count in proportion to each other.
fn shares_by_one(network: &Network, spectra: &[Bin], options: &RunOptions) -> Result<Vec<Shares>> {
    let outputs = network.run(magnitudes(spectra), options)?;
    let outputs: Vec<_> = outputs.into_iter().map(|output| for_all_bins(&output)).collect();
    let shares_of = |position: usize, side: usize| {
        let sum: f32 = outputs.iter().map(|output| output[position][side]).sum();
        [0, 1, 2].map(|stem| if sum > 0.0 { outputs[stem][position][side] / sum } else { 0.0 })
    };
    Ok((0..spectra.len()).map(|position| [shares_of(position, 0), shares_of(position, 1)]).collect())
}

/// The shares of all bins by a network for the vocals and one for the rest.
fn shares_by_two(
    vocals: &Network,
    rest: &Network,
    spectra: &[Bin],
    options: &RunOptions,
) -> Result<Vec<Shares>> {
    let sung = for_all_bins(&vocals.run(magnitudes(spectra), options)?[0]);
    let unsung_energy = |(bin, sung): (&Bin, &[f32; 2])| {
        energy(bin[0]) * (1.0 - sung[0]).powi(2) + energy(bin[1]) * (1.0 - sung[1]).powi(2)
    };
    let unsung: Vec<f32> = spectra.iter().zip(&sung).map(unsung_energy).collect();
    let mut by_band = rest.run(loudness(&unsung), options)?.swap_remove(0);
    let by_rule = match rest.is_built_in() {
        true => {
            // Removing the vocals leaves holes that mislead the network, and so do the vocals. The two errors differ, and
            // count equally.
            let whole: Vec<f32> = spectra.iter().map(|bin| energy(bin[0]) + energy(bin[1])).collect();
            let of_whole = rest.run(loudness(&whole), options)?.swap_remove(0);
            by_band.iter_mut().zip(of_whole).for_each(|(share, other)| *share = (*share + other) / 2.0);
            Some(rule::Rule::new(&unsung))
        }
        false => None,
    };
    let band_of_bin = band_of_bin();
    let shares_of = |(position, sung): (usize, &[f32; 2])| {
        let (number, index) = (position / BINS, position % BINS);
        let by_network =
            [0, 1, 2].map(|stem| by_band[(stem * BANDS + band_of_bin[index]) * SPECTRA + number]);
        let [drums, bass, _] = by_rule.as_ref().map_or(by_network, |rule| rule.correct(position, by_network));
        sung.map(|sung| [sung, (1.0 - sung) * drums, (1.0 - sung) * bass])
    };
    Ok(sung.iter().enumerate().map(shares_of).collect())
}

/// The input of a network of Spleeter's kind.
fn magnitudes(spectra: &[Bin]) -> Vec<f32> {
    let low_bins = || spectra.chunks(BINS).flat_map(|spectrum| &spectrum[..LOW_BINS]);
    [0, 1].into_iter().flat_map(|side| low_bins().map(move |bin| energy(bin[side]).sqrt())).collect()
}

/// An output of such a network for the left and the right channel of each bin. The frequencies above its own get the mean of its
/// highest quarter.
fn for_all_bins(output: &[f32]) -> Vec<[f32; 2]> {
    let (left, right) = output.split_at(SPECTRA * LOW_BINS);
    let mean_at_top = |shares: &[f32]| shares[LOW_BINS * 3 / 4..].iter().sum::<f32>() / (LOW_BINS / 4) as f32;
    let mut all = Vec::with_capacity(SPECTRA * BINS);
    for (left, right) in left.chunks(LOW_BINS).zip(right.chunks(LOW_BINS)) {
        all.extend(left.iter().zip(right).map(|(&left, &right)| [left, right]));
        all.extend([[mean_at_top(left), mean_at_top(right)]; BINS - LOW_BINS]);
    }
    all
}
