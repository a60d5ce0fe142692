//! Reads size, turn and date of Canon's old RAW format, CRW (CIFF 1.0). Behind its header the file is a *heap*: data, then a table of
//! it, and at the very end where that table begins. Positions count from the start of the heap, and data may be a heap again:
//!
//! ```text
//! table   number of entries (2 bytes) | for each: kind (2), length (4), position (4)
//! ```

use crate::exif::Exif;
use crate::moment::Moment;

/// Seconds since 1970 by the camera's clock.
const CAPTURED_TIME: u16 = 0x180e;
/// Width, height, the shape of a pixel, and the turn in degrees with the clock: 4 bytes each.
const IMAGE_SPEC: u16 = 0x1810;
/// The heap that has both.
const IMAGE_PROPS: u16 = 0x300a;

pub(super) struct Crw {
    pub size: Option<(u32, u32)>,
    /// 1 to 8, as in EXIF.
    pub orientation: u8,
    pub taken: Option<Moment>,
}

impl Crw {
    pub(crate) fn read(bytes: &[u8]) -> Crw {
        let number = |kind, position| {
            // The header begins with the byte order and its own length.
            let file = Exif::without_header(bytes, bytes.get(..2)?)?;
            let heap = file.with_bytes(bytes.get(file.u32(2)? as usize..)?);
            find(find(heap, IMAGE_PROPS)?, kind)?.u32(position)
        };
        let orientation = match number(IMAGE_SPEC, 12).map(|degrees| degrees.cast_signed().rem_euclid(360)) {
            Some(90) => 6,
            Some(180) => 3,
            Some(270) => 8,
            _ => 1,
        };
        let seconds = number(CAPTURED_TIME, 0).filter(|seconds| *seconds > 0);
        let taken = seconds.and_then(|seconds| Moment::from_unix(seconds.into()));
        Crw { size: number(IMAGE_SPEC, 0).zip(number(IMAGE_SPEC, 4)), orientation, taken }
    }
}

/// The data of a kind in a heap.
fn find(heap: Exif<'_>, kind: u16) -> Option<Exif<'_>> {
    let table = heap.u32(heap.bytes().len().checked_sub(4)?)? as usize;
    let mut entries = (0..usize::from(heap.u16(table)?)).map(|index| table + 2 + 10 * index);
    let entry = entries.find(|entry| heap.u16(*entry) == Some(kind))?;
    let (len, start) = (heap.u32(entry + 2)? as usize, heap.u32(entry + 6)? as usize);
    Some(heap.with_bytes(heap.bytes().get(start..)?.get(..len)?))
}
