//! Compares the verifier for long runs of ops (`crdt::op::RunVerifier`) with `verify_strict` of ed25519-dalek. Peers on which the
//! two disagreed would accept different ops, and never converge.
//!
//! Random bytes are never a good signature. So an input is a recipe for one, with the ingredients on which verifiers of Ed25519 are
//! known to differ: points of small or mixed order, encodings that are not canonical, and a scalar that is not reduced.

use crdt::id::{PublicKey, Signature};
use crdt::keys::{Domain, verify};
use crdt::op::RunVerifier;
use curve25519_dalek::constants::EIGHT_TORSION;
use curve25519_dalek::{EdwardsPoint, Scalar};
use sha2::{Digest as _, Sha512};

use crate::{Seed, seed};

/// After so many signatures of one key, the verifier has its table for that key.
const RUN_LENGTH: usize = 128;
/// What comes before a header in the signed message (docs/internals/protocol.md).
const DOMAIN: &[u8] = b"calotype 1 op\n";

/// Bytes of a [`Point`] in an input: a number, a choice of a small point, and the bits to flip.
const POINT_BYTES: usize = 32 + 1 + 32;
/// Where the parts of an input begin.
const KEY_AT: usize = 0;
const NONCE_AT: usize = KEY_AT + POINT_BYTES;
const UNREDUCED_AT: usize = NONCE_AT + POINT_BYTES;
const FLIPS_AT: usize = UNREDUCED_AT + 1;
const HEADER_AT: usize = FLIPS_AT + 32;

/// The public key, or the first half of a signature.
struct Point {
    secret: Scalar,
    encoded: [u8; 32],
}

impl Point {
    fn from_input(input: &[u8]) -> Self {
        let secret = Scalar::from_bytes_mod_order(input[..32].try_into().unwrap());
        let small_point = EIGHT_TORSION[usize::from(input[32]) % EIGHT_TORSION.len()];

        let mut encoded = (EdwardsPoint::mul_base(&secret) + small_point).compress().0;
        flip_bits(&mut encoded, &input[33..POINT_BYTES]);

        Self { secret, encoded }
    }
}

fn flip_bits(bytes: &mut [u8; 32], flips: &[u8]) {
    for (byte, flip) in bytes.iter_mut().zip(flips) {
        *byte ^= flip;
    }
}

/// Adds the order of the group, which gives another spelling of the same scalar.
fn add_group_order(scalar: &mut [u8; 32]) {
    let order_less_one = (-Scalar::ONE).to_bytes();

    let mut carry = 1;
    for (byte, summand) in scalar.iter_mut().zip(order_less_one) {
        let sum = u16::from(*byte) + u16::from(summand) + carry;
        *byte = sum.to_le_bytes()[0];
        carry = sum >> 8;
    }
}

/// Signs as the input says (RFC 8032, 5.1.6), and returns the verdict on which both verifiers agree.
fn agreed_verdict(input: &[u8]) -> bool {
    let mut input = input.to_vec();
    input.resize(input.len().max(HEADER_AT), 0);

    let key = Point::from_input(&input[KEY_AT..]);
    let nonce = Point::from_input(&input[NONCE_AT..]);
    let header = &input[HEADER_AT..];

    let hash = Sha512::digest([&nonce.encoded, &key.encoded, DOMAIN, header].concat());
    let challenge = Scalar::from_bytes_mod_order_wide(&hash.into());
    let mut response = (nonce.secret + challenge * key.secret).to_bytes();
    if input[UNREDUCED_AT] % 2 == 1 {
        add_group_order(&mut response);
    }
    flip_bits(&mut response, &input[FLIPS_AT..HEADER_AT]);

    let key = PublicKey(key.encoded);
    let signature = Signature([nonce.encoded, response].concat().try_into().unwrap());

    let mut verifier = RunVerifier::default();
    for _ in 1..RUN_LENGTH {
        verifier.verifies(key, header, &signature);
    }

    let verdict = verify(&key, Domain::Op, header, &signature);
    assert_eq!(verifier.verifies(key, header, &signature), verdict, "{key:?} {signature:?}");
    verdict
}

pub fn run(input: &[u8]) {
    agreed_verdict(input);
}

/// A good signature, and one for each reason to refuse it.
pub fn seeds() -> Vec<Seed> {
    let mut good = vec![0; HEADER_AT];
    good[KEY_AT] = 7;
    good[NONCE_AT] = 9;
    good.extend_from_slice(b"a header");
    assert!(agreed_verdict(&good), "the recipe makes good signatures");

    let changed = |name: &str, at: usize, byte: u8| {
        let mut input = good.clone();
        input[at] = byte;
        seed(name, input)
    };

    vec![
        changed("small-key", KEY_AT, 0),
        changed("small-nonce", NONCE_AT, 0),
        changed("mixed-key", KEY_AT + 32, 4),
        changed("mixed-nonce", NONCE_AT + 32, 4),
        changed("unreduced", UNREDUCED_AT, 1),
        changed("flipped", FLIPS_AT, 1),
        seed("good", good.clone()),
    ]
}

pub fn large() -> Vec<Vec<u8>> {
    let mut input = seeds().pop().unwrap().1;
    input.resize(1 << 20, b'x');
    vec![input]
}
