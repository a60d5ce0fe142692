//! Mixes decoded sound with any number of channels to stereo, for [`Song`](crate::Song).
//!
//! Mono goes to both sides. Surround channels go to their side and the centre to both, all 3 dB lower (ITU-R BS.775); the
//! subwoofer is left out.

use symphonia::core::audio::{Channels, GenericAudioBufferRef, Position};

/// The left and the right sample of each moment, where 1 is full scale. Samples that are infinite or not a number become silence;
/// others are limited to 8 times the full scale.
pub(crate) fn mix_to_stereo(sound: &GenericAudioBufferRef<'_>) -> Vec<[f32; 2]> {
    let channel_count = sound.num_planes();
    let mut samples: Vec<f32> = Vec::new();
    sound.copy_to_vec_interleaved(&mut samples);
    let clean = |sample: f32| if sample.is_finite() { sample.clamp(-8.0, 8.0) } else { 0.0 };
    match channel_count {
        1 => samples.iter().map(|&sample| [clean(sample); 2]).collect(),
        2 => samples.as_chunks::<2>().0.iter().map(|frame| frame.map(clean)).collect(),
        _ => {
            let weights = stereo_weights(sound.spec().channels(), channel_count);
            let mix_side = |frame: &[f32], side: usize| {
                frame.iter().zip(&weights).map(|(&sample, weight)| clean(sample) * weight[side]).sum()
            };
            let frames = samples.chunks_exact(channel_count);
            frames.map(|frame| [mix_side(frame, 0), mix_side(frame, 1)]).collect()
        }
    }
}

/// How much of each channel goes to the left and to the right.
fn stereo_weights(channels: &Channels, channel_count: usize) -> Vec<[f32; 2]> {
    const LEFT: Position = Position::FRONT_LEFT.union(Position::FRONT_LEFT_CENTER);
    const RIGHT: Position = Position::FRONT_RIGHT.union(Position::FRONT_RIGHT_CENTER);
    const SURROUND_LEFT: Position = Position::REAR_LEFT.union(Position::SIDE_LEFT);
    const SURROUND_RIGHT: Position = Position::REAR_RIGHT.union(Position::SIDE_RIGHT);
    const SUBWOOFER: Position = Position::LFE1.union(Position::LFE2);
    // 3 dB lower.
    let lower = std::f32::consts::FRAC_1_SQRT_2;
    let weight_of = |position: Position| match position {
        _ if LEFT.contains(position) => [1.0, 0.0],
        _ if RIGHT.contains(position) => [0.0, 1.0],
        _ if SURROUND_LEFT.contains(position) => [lower, 0.0],
        _ if SURROUND_RIGHT.contains(position) => [0.0, lower],
        _ if SUBWOOFER.contains(position) => [0.0, 0.0],
        _ => [lower, lower],
    };
    let mut weights: Vec<[f32; 2]> = match channels {
        Channels::Positioned(positions) => positions.iter().map(weight_of).collect(),
        _ => Vec::new(),
    };
    // Channels whose position is unknown go to both sides.
    weights.resize(channel_count, [0.5, 0.5]);
    // Even if all channels are at their loudest, their sum must not clip.
    let sums = [0, 1].map(|side| weights.iter().map(|weight| weight[side]).sum::<f32>());
    let scale = 1.0 / sums[0].max(sums[1]).max(1.0);
    weights.iter().map(|weight| weight.map(|side| side * scale)).collect()
}
