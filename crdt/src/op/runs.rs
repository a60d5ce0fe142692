//! Verifies a long run of ops by one device, such as a phone's years of photos, more quickly. Signatures are a
//! large part of a newcomer's work.
//!
//! Ed25519 asks whether `[s]B − [k]A` encodes to `R` (RFC 8032, 5.1.7). With a table of multiples of the key `A`, that takes 64
//! additions and no doubling. The rule stays that of `verify_strict`, which has no form with a table. Verifying in batches would be
//! another rule, on which peers could disagree. Nothing here is secret, so nothing needs constant time.

use std::sync::LazyLock;

use curve25519_dalek::constants::ED25519_BASEPOINT_POINT;
use curve25519_dalek::edwards::CompressedEdwardsY;
use curve25519_dalek::{EdwardsPoint, Scalar};
use sha2::{Digest as _, Sha512};

use super::Op;
use crate::album::Album;
use crate::id::{PublicKey, Signature};
use crate::keys::Domain;

/// After so many ops in a row a key gets a table. Making it takes 4,096 additions.
const RUN_MIN: usize = 128;
/// The highest digit of a scalar in base 256, with digits from −127.
const DIGIT_MAX: usize = 128;

static OF_BASEPOINT: LazyLock<Multiples> = LazyLock::new(|| Multiples::of(ED25519_BASEPOINT_POINT));

/// Follows whose ops come. It takes 650 kB during a run.
#[derive(Default)]
pub struct RunVerifier {
    key: Option<PublicKey>,
    length: usize,
    of_negated_key: Option<Multiples>,
}

impl RunVerifier {
    /// Whether a new op's signature is good, and is all that the album would verify. If not, the album is to verify it as usual.
    pub fn vouches_for(&mut self, album: &Album, op: &Op) -> bool {
        let actor = album
            .graph
            .actor(&op.header.actor)
            .filter(|_| op.header.intro.is_none() && !album.knows(&op.hash));
        actor.is_some_and(|actor| {
            self.verifies(
                album.graph.actors[actor as usize].intro.device,
                op.header_text().as_bytes(),
                &op.sig,
            )
        })
    }

    /// Whether `signature` over an op's header is `key`'s. It is always false before the run of that key is long enough for a table.
    /// Public for the fuzz target `signature`, which compares it with `verify_strict`.
    pub fn verifies(&mut self, key: PublicKey, header: &[u8], signature: &Signature) -> bool {
        if self.key != Some(key) {
            *self = RunVerifier { key: Some(key), ..RunVerifier::default() };
        }
        self.length += 1;
        if self.length == RUN_MIN {
            let point = CompressedEdwardsY(key.0).decompress().filter(|point| !point.is_small_order());
            self.of_negated_key = point.map(|point| Multiples::of(-point));
        }
        let (Some(of_negated_key), [r, s]) = (&self.of_negated_key, signature.0.as_chunks::<32>().0) else {
            return false;
        };
        let Some(s) = Option::from(Scalar::from_canonical_bytes(*s)) else { return false };
        let point = OF_BASEPOINT.times(s) + of_negated_key.times(challenge(r, &key, header));
        point.compress().0 == *r && !point.is_small_order()
    }
}

/// The number `k`.
fn challenge(r: &[u8; 32], key: &PublicKey, header: &[u8]) -> Scalar {
    let hash = Sha512::new()
        .chain_update(r)
        .chain_update(key.0)
        .chain_update(Domain::Op.prefix())
        .chain_update(header);
    Scalar::from_bytes_mod_order_wide(&hash.finalize().into())
}

/// Row `i` has a point times `256^i`, times 1 to [`DIGIT_MAX`].
struct Multiples(Vec<EdwardsPoint>);

impl Multiples {
    fn of(mut unit: EdwardsPoint) -> Self {
        let mut rows = Vec::with_capacity(32 * DIGIT_MAX);
        for _ in 0..32 {
            let mut multiple = EdwardsPoint::default();
            for _ in 0..DIGIT_MAX {
                multiple += unit;
                rows.push(multiple);
            }
            unit = multiple + multiple;
        }
        Multiples(rows)
    }

    /// A scalar is below 2^253, so its last digit carries nothing.
    fn times(&self, scalar: Scalar) -> EdwardsPoint {
        let (mut sum, mut carry) = (EdwardsPoint::default(), 0);
        for (row, byte) in self.0.chunks(DIGIT_MAX).zip(scalar.to_bytes()) {
            let digit = usize::from(byte) + carry;
            carry = usize::from(digit > DIGIT_MAX);
            match digit {
                0 | 256 => {}
                1..=DIGIT_MAX => sum += row[digit - 1],
                _ => sum -= row[256 - digit - 1],
            }
        }
        sum
    }
}

#[cfg(test)]
mod tests {
    use curve25519_dalek::constants::EIGHT_TORSION;

    use super::*;
    use crate::keys::{KeyPair, verify};

    /// Returns the verdict, which must be that of `verify_strict`.
    fn agreed(run: &mut RunVerifier, key: PublicKey, header: &[u8], signature: Signature) -> bool {
        while run.key != Some(key) || run.length < RUN_MIN {
            run.verifies(key, header, &signature);
        }
        let verdict = verify(&key, Domain::Op, header, &signature);
        assert_eq!(run.verifies(key, header, &signature), verdict, "{key:?} {signature:?}");
        verdict
    }

    #[test]
    fn good_signatures_pass_and_none_with_a_flipped_bit_or_of_another_text() {
        let (pair, mut run) = (KeyPair::from_seed(&[7; 32]), RunVerifier::default());
        for bit in 0..512_usize {
            let header = bit.to_le_bytes();
            let mut signature = pair.sign(Domain::Op, &header);
            assert!(agreed(&mut run, pair.public(), &header, signature));
            assert!(!agreed(&mut run, pair.public(), b"other", signature));
            signature.0[bit / 8] ^= 1 << (bit % 8);
            assert!(!agreed(&mut run, pair.public(), &header, signature));
        }
    }

    /// The cases in which verifiers differ (Chalkias, Garillot and Nikolaenko, "Taming the many EdDSAs", 2020).
    #[test]
    fn points_of_small_or_mixed_order_and_unreduced_scalars_get_the_strict_verdict() {
        let points = || {
            [0_u8, 9]
                .map(Scalar::from)
                .into_iter()
                .flat_map(|n| EIGHT_TORSION.map(|it| (n, (EdwardsPoint::mul_base(&n) + it).compress().0)))
        };
        let (mut run, mut passed) = (RunVerifier::default(), 0);
        for (secret, key) in points().map(|(secret, key)| (secret, PublicKey(key))) {
            for ((nonce, r), header) in points().flat_map(|r| (0..4).map(move |header| (r, [header]))) {
                let s = (nonce + challenge(&r, &key, &header) * secret).to_bytes();
                let with = |s| Signature([r, s].concat().try_into().unwrap());
                passed += usize::from(agreed(&mut run, key, &header, with(s)));
                let (order_less_one, mut sum) = ((-Scalar::ONE).to_bytes(), 256);
                let plus_order = std::array::from_fn(|at| {
                    sum = (sum >> 8) + u16::from(s[at]) + u16::from(order_less_one[at]);
                    sum as u8
                });
                assert!(!agreed(&mut run, key, &header, with(plus_order)));
            }
        }
        assert!(passed > 4, "some of mixed order pass too");
    }
}
