//! How blobs are grouped into requests, and what is taken from an answer.

use store::CHUNK_BYTES;

use super::*;
use crate::storage::small_blobs::fetching::{ANSWER_BYTES_MAX, Received, read_frame};

fn small_blob(album: u8, size: u64) -> SmallBlob {
    let (album, blob) = (AlbumId([album; 32]), BlobHash(*blake3::hash(&vec![7; size as usize]).as_bytes()));
    SmallBlob { fetch: FetchId(1), album, blob, size }
}

#[test]
fn a_request_is_for_one_album_and_has_a_limit() {
    let group_sizes = |unrequested: Vec<SmallBlob>| {
        let mut queue = PeerQueue { unrequested: unrequested.into(), request_count: 0 };
        std::iter::from_fn(|| queue.next_group()).map(|group| group.len()).collect::<Vec<_>>()
    };
    assert_eq!(group_sizes(vec![small_blob(1, 1); BLOBS_MAX + 1]), [BLOBS_MAX, 1]);
    assert_eq!(group_sizes(vec![small_blob(1, 1), small_blob(1, 1), small_blob(2, 1)]), [2, 1]);
    assert_eq!(group_sizes(vec![small_blob(1, REQUEST_BYTES / 2); 3]), [2, 1]);
    assert_eq!(group_sizes(vec![small_blob(1, REQUEST_BYTES); 9]), [1; REQUESTS_AT_ONCE]);
}

/// If an entry of a frame was not asked for, or comes twice, nothing is taken from that entry on.
#[test]
fn only_the_requested_bytes_are_taken_from_a_frame() {
    let group = [small_blob(1, 3), small_blob(1, 5)];
    let entry = |position: u32, bytes: &[u8]| {
        [&position.to_le_bytes()[..], &(bytes.len() as u32).to_le_bytes(), bytes].concat()
    };
    let read = |frame: &[u8]| {
        let mut received = vec![Received::NOTHING; 2];
        let is_good = read_frame(frame, &group, &mut received).is_some();
        let byte_count = received.iter().map(|received| received.bytes.len()).sum::<usize>();
        (is_good, received.iter().map(|received| received.outcome).collect::<Vec<_>>(), byte_count)
    };
    use Outcome::{Done, NotThere, Wrong};
    let both = [entry(1, &[7; 5]), entry(0, &[7; 3])].concat();
    assert_eq!(read(&both), (true, vec![Done, Done], 8));
    assert_eq!(read(&both[..both.len() - 1]), (false, vec![NotThere, Done], 5));
    assert_eq!(read(&entry(0, &[8; 3])), (true, vec![Wrong, NotThere], 0));
    assert_eq!(read(&entry(0, &[7; 4])), (true, vec![Wrong, NotThere], 0));
    assert_eq!(read(&entry(2, &[7; 3])), (false, vec![NotThere, NotThere], 0));
    assert_eq!(read(&[entry(0, &[7; 3]), entry(0, &[7; 3])].concat()), (false, vec![Done, NotThere], 3));
    assert_eq!(read(&[0, 0, 0, 0, 255, 255, 255, 255]), (false, vec![NotThere, NotThere], 0));
}

/// The album states that each blob has one byte, but they are as long as they may be.
#[test]
fn bytes_with_a_false_size_are_taken_up_to_a_limit() {
    let bytes = vec![7; CHUNK_BYTES];
    let blob = BlobHash(*blake3::hash(&bytes).as_bytes());
    let count_max = ANSWER_BYTES_MAX / CHUNK_BYTES;
    let group = vec![SmallBlob { blob, ..small_blob(1, 1) }; count_max + 1];
    let mut received = vec![Received::NOTHING; group.len()];
    for position in 0..group.len() as u32 {
        let frame = [&position.to_le_bytes()[..], &(CHUNK_BYTES as u32).to_le_bytes(), &bytes].concat();
        assert!(read_frame(&frame, &group, &mut received).is_some());
    }
    assert!(received[..count_max].iter().all(|received| received.outcome == Outcome::Done));
    assert_eq!(received[count_max], Received { outcome: Outcome::Broken, bytes: Vec::new() });
}
