//! Safety words, such as `route elbow bargain …`: two people read them to each other, to make sure that each has the
//! other's key. If somebody in between has given them false keys, the words differ.

use central::words::spell;
use crdt::id::UserId;

/// Number of words for two people. Somebody between them can choose both keys that they show, so only half of the bits
/// protect: 66 of 132.
pub(crate) const SAFETY_WORDS: usize = 12;
/// Bytes of the hash that the words need: each word stands for 11 bits.
const SAFETY_BYTES: usize = (SAFETY_WORDS * 11).div_ceil(8);

/// The safety words of two users: the same for both, others for any other pair (docs/internals/protocol.md §14).
pub fn words_of_pair(a: &UserId, b: &UserId) -> String {
    let (first, second) = if a <= b { (a, b) } else { (b, a) };
    let mut hasher = blake3::Hasher::new_derive_key("calotype 1 safety words");
    hasher.update(&first.0).update(&second.0);
    let mut bytes = [0; SAFETY_BYTES];
    hasher.finalize_xof().fill(&mut bytes);
    spell(&bytes, SAFETY_WORDS)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Both people read the same words. Another key on either side changes them. Later releases give the same words.
    #[test]
    fn a_pair_has_its_words() {
        let [alice, bob, mallory] = [1, 2, 3].map(|byte| UserId([byte; 32]));
        let words = words_of_pair(&alice, &bob);
        assert_eq!(words, words_of_pair(&bob, &alice));
        assert_ne!(words, words_of_pair(&alice, &mallory));
        assert_ne!(words_of_pair(&alice, &mallory), words_of_pair(&mallory, &bob));
        assert_eq!(words, "route elbow bargain then usual mushroom certain oil humble spy under leg");
    }

    /// The list is complete, and every word in it can occur.
    #[test]
    fn all_words_are_in_use() {
        let mut seen = std::collections::BTreeSet::new();
        for n in 0..4_000u16 {
            let mut other = [0; 32];
            other[..2].copy_from_slice(&n.to_le_bytes());
            let words = words_of_pair(&UserId([9; 32]), &UserId(other));
            seen.extend(words.split(' ').map(str::to_owned));
        }
        assert_eq!(seen.len(), 2048);
    }
}
