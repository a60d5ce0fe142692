//! What the model makes of a picture or a text, and how two of them are compared.

/// A picture fits a text from this cosine on. That keeps about 95 % of the right answers, and most absent things give no hit.
pub const MATCH_MIN: f32 = 0.05;
/// The same for a person who asks for more hits. It also finds small things in the background, and more wrong ones.
pub const LOOSE_MATCH_MIN: f32 = 0.03;
/// Two pictures mostly show the same kind of thing from this cosine on. Of all pairs of everyday photos, 3 % reach it.
pub const SIMILAR_MIN: f32 = 0.7;
/// Two machines get at least this cosine for the same picture. They do not get the same bytes, as processors round differently.
pub const SAME_MIN: f32 = 0.99;

/// A direction in the model's space. Pictures and texts that mean the same point the same way.
#[derive(Clone, Debug, PartialEq)]
pub struct Vector {
    /// Each is an `i8`.
    bytes: [u8; Vector::BYTES],
    /// Never zero.
    length: f32,
}

impl Eq for Vector {}

impl Vector {
    /// The size of a stored vector.
    pub const BYTES: usize = 768;

    /// Reads what [`Vector::as_bytes`] gave. `None` for another number of bytes, and for zeros alone, which point nowhere.
    pub fn from_bytes(bytes: &[u8]) -> Option<Vector> {
        let bytes = bytes.try_into().ok()?;
        let length = (dot_product(&bytes, &bytes) as f32).sqrt();
        (length > 0.0).then_some(Vector { bytes, length })
    }

    /// Rounds the model's output so that its largest number is ±127. A shorter output is filled up with zeros.
    pub(crate) fn from_floats(floats: &[f32]) -> Option<Vector> {
        let largest = floats.iter().fold(0.0, |largest, float| float.abs().max(largest));
        let mut bytes = [0; Vector::BYTES];
        for (byte, float) in bytes.iter_mut().zip(floats) {
            *byte = ((float / largest * 127.0).round() as i8).cast_unsigned();
        }
        Vector::from_bytes(&bytes)
    }

    /// For storing and sending.
    pub fn as_bytes(&self) -> &[u8; Vector::BYTES] {
        &self.bytes
    }

    /// From −1 to 1; the higher, the more alike.
    pub fn cosine(&self, other: &Vector) -> f32 {
        dot_product(&self.bytes, &other.bytes) as f32 / (self.length * other.length)
    }
}

fn dot_product(a: &[u8; Vector::BYTES], b: &[u8; Vector::BYTES]) -> i32 {
    // The sum stays below 2^24. Wrapping only keeps checks for overflow out of the loop, so that it is vectorised in each profile.
    let products = a.iter().zip(b).map(|(a, b)| i32::from(a.cast_signed()) * i32::from(b.cast_signed()));
    products.fold(0, i32::wrapping_add)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_cosine_depends_on_the_direction_alone() {
        let of = |floats: &[f32]| Vector::from_floats(floats).unwrap();
        assert!((of(&[3.0, 4.0]).cosine(&of(&[-0.1, 0.0])) + 0.6).abs() < 0.005);
        let [short, long] = [0xff, 0x80].map(|byte| Vector::from_bytes(&[byte; Vector::BYTES]).unwrap());
        assert!((short.cosine(&long) - 1.0).abs() < 1e-6);
    }

    #[test]
    fn only_a_whole_direction_is_a_vector() {
        let vector = Vector::from_floats(&[0.5, -1.0]).unwrap();
        assert_eq!(vector.as_bytes()[..3], [64, 0x81, 0]);
        assert_eq!(Vector::from_bytes(vector.as_bytes()), Some(vector));
        for bytes in [&[1; Vector::BYTES - 1][..], &[1; Vector::BYTES + 1], &[0; Vector::BYTES]] {
            assert_eq!(Vector::from_bytes(bytes), None);
        }
        assert_eq!(Vector::from_floats(&[f32::NAN, 0.0]), None);
    }
}
