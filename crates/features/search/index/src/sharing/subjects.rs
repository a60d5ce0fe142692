//! The two kinds of values that members exchange, and the rules that differ between them.

use crdt::Album;
use crdt::id::{AlbumId, BlobHash, PublicKey};
use engine::Engine;
use messages::Failure;
use siglip::Vector;

use super::sample;
use crate::content;
use crate::index;
use crate::index::{CameraFacts, Index, Row, Source, Table, Value};
use node::run::Handle;

/// What one answer of a member has brought.
pub(super) struct Delivery<T> {
    pub(super) album: AlbumId,
    pub(super) device: PublicKey,
    pub(super) values: Vec<(BlobHash, T)>,
}

pub(super) trait Subject: Value + Sized + Send + Sync + 'static {
    /// What requests call it.
    fn name(handle: &Handle) -> &str;

    fn table(index: &Index) -> &Table<Self>;

    /// `None` for bytes that no honest program sends.
    fn read(bytes: &[u8]) -> Option<Self>;

    /// Whether members are asked for a file that has no value here.
    fn is_wanted(engine: &Engine, album: &Album, file: &BlobHash, has_model: bool) -> bool;

    /// Whether a value of this origin is given to others.
    fn is_passed_on(source: Source) -> bool;

    /// The rows to keep of a delivery. `passed` counts the checks that its device has passed.
    fn accept(
        handle: &Handle,
        delivery: Delivery<Self>,
        passed: &mut usize,
    ) -> impl Future<Output = Result<Vec<Row<Self>>, Failure>> + Send;
}

impl Subject for CameraFacts {
    fn name(_: &Handle) -> &str {
        ::find::exchange::CAMERA
    }

    fn table(index: &Index) -> &Table<Self> {
        &index.cameras
    }

    fn read(bytes: &[u8]) -> Option<Self> {
        Self::from_bytes(bytes).filter(|_| bytes.len() <= Self::BYTES_MAX)
    }

    fn is_wanted(engine: &Engine, _: &Album, file: &BlobHash, _: bool) -> bool {
        !engine.is_here(file)
    }

    /// Nobody can check them without the original, so a false one goes no further than its author's links.
    fn is_passed_on(source: Source) -> bool {
        source == Source::Own
    }

    async fn accept(_: &Handle, delivery: Delivery<Self>, _: &mut usize) -> Result<Vec<Row<Self>>, Failure> {
        Ok(rows_of(delivery.values, Source::Unchecked(delivery.device)))
    }
}

impl Subject for Vector {
    fn name(handle: &Handle) -> &str {
        content::model(handle).id()
    }

    fn table(index: &Index) -> &Table<Self> {
        &index.vectors
    }

    /// A true vector is scaled so that its largest number is ±127.
    fn read(bytes: &[u8]) -> Option<Self> {
        let largest = bytes.iter().map(|byte| byte.cast_signed().unsigned_abs()).max();
        Vector::from_bytes(bytes).filter(|_| largest == Some(127))
    }

    /// Whoever can check a vector waits for its picture, so that each one that is taken could be in the sample.
    fn is_wanted(engine: &Engine, album: &Album, file: &BlobHash, has_model: bool) -> bool {
        !has_model || index::picture_of(engine, album, file).is_some()
    }

    fn is_passed_on(source: Source) -> bool {
        !matches!(source, Source::Unchecked(_))
    }

    async fn accept(
        handle: &Handle,
        delivery: Delivery<Self>,
        passed: &mut usize,
    ) -> Result<Vec<Row<Self>>, Failure> {
        sample::check_delivery(handle, delivery, passed).await
    }
}

pub(super) fn rows_of<T>(values: Vec<(BlobHash, T)>, source: Source) -> Vec<Row<T>> {
    values.into_iter().map(|(file, value)| Row { file, value: Some(value), source }).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_vector_of_the_wrong_length_or_scale_is_refused() {
        let is_read = |byte: i8, length| Vector::read(&vec![byte.cast_unsigned(); length]).is_some();
        assert!(is_read(127, Vector::BYTES) && is_read(-127, Vector::BYTES));
        for (byte, length) in [(127, 0), (127, 767), (127, 769), (0, 768), (1, 768), (-128, 768)] {
            assert!(!is_read(byte, length), "{length} times {byte}");
        }
    }

    #[test]
    fn a_position_off_the_map_and_too_long_a_camera_are_refused() {
        let read = |latitude: i32, longitude: i32, camera_bytes| {
            let degrees = [latitude, longitude].map(|degrees| (degrees * 10_000_000).to_le_bytes());
            CameraFacts::read(&[degrees.as_flattened(), &vec![b'a'; camera_bytes]].concat())
        };
        assert!(read(90, -180, index::CAMERA_BYTES_MAX).unwrap().position.is_some());
        assert_eq!(read(42, 12, index::CAMERA_BYTES_MAX + 1), None);
        for (latitude, longitude) in [(0, 0), (91, 12), (42, -181)] {
            assert_eq!(read(latitude, longitude, 1), Some(CameraFacts::new(None, Some("a"))));
        }
    }
}
