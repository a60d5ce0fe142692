//! Tests of fingerprints and their groups, with made-up pictures and bits.

use super::{DISTANCE_MAX, Fingerprint, groups};

/// Numbers that look random and are always the same (SplitMix64).
struct Chance(u64);

impl Chance {
    fn next(&mut self) -> u64 {
        self.0 = self.0.wrapping_add(0x9E37_79B9_7F4A_7C15);
        let mixed = (self.0 ^ (self.0 >> 30)).wrapping_mul(0xBF58_476D_1CE4_E5B9);
        let mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94D0_49BB_1331_11EB);
        mixed ^ (mixed >> 31)
    }

    fn fingerprint(&mut self) -> Fingerprint {
        Fingerprint([(); 4].map(|()| self.next()))
    }

    /// The fingerprint with exactly `count` of its bits changed.
    fn changed(&mut self, from: Fingerprint, count: u32) -> Fingerprint {
        let mut changed = from;
        while changed.differing_bits(&from) < count {
            let bit = self.next() % 256;
            changed.0[bit as usize / 64] ^= 1 << (bit % 64);
        }
        changed
    }
}

const WIDTH: usize = 180;
const HEIGHT: usize = 120;

/// Grey squares of 6 pixels. Each seed gives others.
fn scene(seed: u64, x: usize, y: usize) -> u8 {
    Chance((seed << 32) + (((x / 6) << 16) + y / 6) as u64).next() as u8
}

fn fingerprint(width: usize, height: usize, grey: impl Fn(usize, usize) -> u8) -> Option<Fingerprint> {
    let samples: Vec<u8> = (0..width * height).map(|at| grey(at % width, at / width)).collect();
    Fingerprint::of(&samples, width, height)
}

fn of_scene(seed: u64) -> Fingerprint {
    fingerprint(WIDTH, HEIGHT, |x, y| scene(seed, x, y)).unwrap()
}

#[test]
fn a_copy_is_near_whatever_its_size_turn_and_noise() {
    let (right, bottom) = (WIDTH - 1, HEIGHT - 1);
    let noise = |x: usize, y: usize| Chance((y * WIDTH + x) as u64).next() as u8 % 32;
    for (what, copy) in [
        ("shrunk", fingerprint(WIDTH / 3, HEIGHT / 3, |x, y| scene(1, 3 * x, 3 * y))),
        ("dark and noisy", fingerprint(WIDTH, HEIGHT, |x, y| scene(1, x, y) / 2 + noise(x, y))),
        ("mirrored", fingerprint(WIDTH, HEIGHT, |x, y| scene(1, right - x, y))),
        ("flipped", fingerprint(WIDTH, HEIGHT, |x, y| scene(1, x, bottom - y))),
        ("upside down", fingerprint(WIDTH, HEIGHT, |x, y| scene(1, right - x, bottom - y))),
        ("turned right", fingerprint(HEIGHT, WIDTH, |x, y| scene(1, y, bottom - x))),
        ("turned left", fingerprint(HEIGHT, WIDTH, |x, y| scene(1, right - y, x))),
        ("transposed", fingerprint(HEIGHT, WIDTH, |x, y| scene(1, y, x))),
        ("transposed the other way", fingerprint(HEIGHT, WIDTH, |x, y| scene(1, right - y, bottom - x))),
    ] {
        let distance = of_scene(1).distance(&copy.unwrap());
        assert!(distance <= 8, "{what}: {distance}");
    }
    assert!((2..20).all(|seed| of_scene(1).distance(&of_scene(seed)) > 2 * DISTANCE_MAX));
}

#[test]
fn colours_and_alpha_give_the_fingerprint_of_their_brightness() {
    for channels in 2..=4 {
        let pixel = |at: usize| {
            let (grey, alpha) = (scene(1, at % WIDTH, at / WIDTH), scene(2, at % WIDTH, at / WIDTH));
            [vec![grey, alpha], vec![grey; 3], vec![grey, grey, grey, alpha]][channels - 2].clone()
        };
        let samples: Vec<u8> = (0..WIDTH * HEIGHT).flat_map(pixel).collect();
        assert_eq!(Fingerprint::of(&samples, WIDTH, HEIGHT), Some(of_scene(1)), "{channels}");
    }
}

#[test]
fn flat_pictures_and_wrong_sizes_have_none() {
    assert_eq!(fingerprint(WIDTH, HEIGHT, |_, _| 255), None);
    assert_eq!(fingerprint(WIDTH, HEIGHT, |x, y| (x / 2 + y) as u8), None, "a gradient");
    assert_eq!(fingerprint(WIDTH, HEIGHT, |_, y| scene(1, 0, y)), None, "stripes");
    assert_eq!(fingerprint(40, 16, |x, y| scene(1, 6 * x, 6 * y)), None, "too few pixels");
    for (length, width, height) in [(0, 0, 0), (0, 20, 20), (401, 20, 20), (2000, 20, 20), (9, usize::MAX, 2)]
    {
        let samples: Vec<u8> = (0..length).map(|at| Chance(at).next() as u8).collect();
        assert_eq!(Fingerprint::of(&samples, width, height), None, "{length}");
    }
}

#[test]
fn bytes_give_the_fingerprint_back() {
    let bytes = of_scene(1).to_bytes();
    assert_eq!(Fingerprint::from_bytes(&bytes), Some(of_scene(1)));
    assert_eq!(Fingerprint::from_bytes(&bytes[1..]), None);
    assert_eq!(Fingerprint::from_bytes(&[0; 33]), None);
}

/// How many of 2,000 pairs that differ in so many bits are found.
fn pairs_found(distance: u32) -> usize {
    let mut chance = Chance(distance.into());
    let mut pair = |number: usize| {
        let first = chance.fingerprint();
        [first, chance.changed(first, distance).turns()[number % 8]]
    };
    let found = groups(&(0..2000).flat_map(&mut pair).collect::<Vec<_>>());
    assert!(found.iter().all(|group| group[0] % 2 == 0 && group[1..] == [group[0] + 1]));
    found.len()
}

#[test]
fn the_bands_miss_next_to_nothing() {
    assert_eq!([0, 15, 30, DISTANCE_MAX + 1].map(pairs_found), [2000, 2000, 2000, 0]);
    let at_limit = pairs_found(DISTANCE_MAX);
    assert!(at_limit >= 1980, "{at_limit}");
}

#[test]
fn thousands_of_nearly_equal_pictures_are_one_group() {
    let mut chance = Chance(1);
    let first = chance.fingerprint();
    let crowd: Vec<_> = (0..5000).map(|_| chance.changed(first, 12)).collect();
    assert_eq!(groups(&crowd), [Vec::from_iter(0..5000)]);
}

#[test]
fn a_chain_is_cut_into_duplicates_of_their_first() {
    let mut chance = Chance(1);
    let chain = std::iter::successors(Some(chance.fingerprint()), |last| Some(chance.changed(*last, 6)));
    let chain: Vec<_> = chain.take(1000).collect();
    let found = groups(&chain);
    for group in &found {
        assert!(
            group.is_sorted() && group.iter().all(|at| chain[group[0]].distance(&chain[*at]) <= DISTANCE_MAX)
        );
    }
    // About eight steps stay within the limit.
    assert!(found.len() < 160 && found.concat().len() > 990, "{} {}", found.len(), found.concat().len());
}

#[test]
fn nothing_has_no_groups() {
    assert!(groups(&[]).is_empty() && groups(&[of_scene(1)]).is_empty());
}
