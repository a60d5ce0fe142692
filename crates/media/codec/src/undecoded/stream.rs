//! Tells the films apart that do not consist of boxes, and reads from their first bytes the size, the date, and how long the file
//! should be. So an album knows these also where ffmpeg is not installed. Only H.264 and its successors in an MTS, and an FLV, do not
//! state their size in a fixed place.

use containers::boxes::read_number;

use super::stream_dates::{avchd_date, avi_date, dv_date};
use super::{UndecodedFile, UndecodedHeader, UndecodedMedia};
use crate::location::find;
use crate::moment::Moment;

/// How much of a film is read.
pub(super) const START_BYTES: usize = 1 << 20;
/// Bytes of a packet in a transport stream (ISO/IEC 13818-1, §2.4.3), and the first of them.
const PACKET_BYTES: usize = 188;
const SYNC: u8 = 0x47;
/// The ids of objects in a WMV: the header, the properties of the file, and those of a stream of pictures (ASF 1.20, §10).
const ASF_HEADER: &[u8] = b"\x30\x26\xb2\x75\x8e\x66\xcf\x11";
const ASF_FILE: &[u8] = b"\xa1\xdc\xab\x8c\x47\xa9\xcf\x11";
const ASF_VIDEO: &[u8] = b"\xc0\xef\x19\xbc\x4d\x5b\xcf\x11";

pub(super) fn sniff(bytes: &[u8]) -> Option<UndecodedMedia> {
    let has = |word: &[u8]| find(&bytes[..bytes.len().min(64)], word).is_some();
    Some(match bytes {
        [b'R', b'I', b'F', b'F', _, _, _, _, b'A', b'V', b'I', b' ', ..] => UndecodedMedia::Avi,
        [0x1a, 0x45, 0xdf, 0xa3, ..] if has(b"webm") => UndecodedMedia::Webm,
        [0x1a, 0x45, 0xdf, 0xa3, ..] => UndecodedMedia::Matroska,
        [0, 0, 1, 0xba, ..] => UndecodedMedia::Mpeg,
        [b'F', b'L', b'V', 1, ..] => UndecodedMedia::Flv,
        [0x1f, 0x07, 0x00, 0x3f | 0xbf, ..] => UndecodedMedia::Dv,
        _ if bytes.starts_with(ASF_HEADER) => UndecodedMedia::Wmv,
        _ => return packet_prefix(bytes).map(|_| UndecodedMedia::Mts),
    })
}

/// If the file is a transport stream: how many bytes stand before each packet. Camcorders put a time there.
fn packet_prefix(bytes: &[u8]) -> Option<usize> {
    /// How many packets must be in their places.
    const PACKETS: usize = 5;
    // A picture of one colour or a text may have that byte there too, but then also all around it, or never a 0.
    let begins_packet = |start: usize| matches!(bytes.get(start..), Some([SYNC, next, ..]) if *next != SYNC);
    let is_stream =
        |prefix: &usize| (0..PACKETS).all(|n| begins_packet(prefix + n * (prefix + PACKET_BYTES)));
    [0, 4]
        .into_iter()
        .find(is_stream)
        .filter(|_| bytes[..(PACKETS - 1) * PACKET_BYTES].contains(&0) && !bytes.starts_with(b"GIF8"))
}

/// What the start of a film says.
#[derive(Default)]
struct Found {
    size: (u64, u64),
    taken: Option<Moment>,
    stated_bytes: Option<u64>,
}

pub(super) fn probe_stream(kind: UndecodedMedia, bytes: &[u8]) -> Result<UndecodedHeader, &'static str> {
    let start = &bytes[..bytes.len().min(START_BYTES)];
    let found = match kind {
        UndecodedMedia::Avi => read_avi(start),
        UndecodedMedia::Matroska | UndecodedMedia::Webm => read_matroska(start),
        UndecodedMedia::Wmv => read_wmv(start),
        UndecodedMedia::Mts => Some(read_mpeg(&payloads(start))),
        UndecodedMedia::Mpeg => Some(read_mpeg(start)),
        UndecodedMedia::Dv => {
            let has_625_lines = start[3] == 0xbf;
            Some(Found {
                size: (720, if has_625_lines { 576 } else { 480 }),
                taken: dv_date(start),
                stated_bytes: None,
            })
        }
        // The lowest bit of an FLV's flags says that it has pictures.
        _ => start.get(4).filter(|flags| *flags & 1 == 1).map(|_| Found::default()),
    };
    let Found { size, taken, stated_bytes } =
        found.ok_or("it names no picture: it has only sound, or was cut off")?;
    let side = |side| u16::try_from(side).ok().filter(|side| *side > 0).map(u32::from);
    let (width, height) = side(size.0).zip(side(size.1)).unwrap_or_default();
    let is_utc = matches!(kind, UndecodedMedia::Matroska | UndecodedMedia::Webm | UndecodedMedia::Wmv);
    Ok(UndecodedHeader {
        file: UndecodedFile { kind, width, height, taken, damaged: None },
        is_utc,
        stated_bytes,
    })
}

/// An unsigned little-endian number.
fn read_little(bytes: &[u8], start: usize, width: usize) -> Option<u64> {
    Some(bytes.get(start..)?.get(..width)?.iter().rfold(0, |number, byte| number << 8 | u64::from(*byte)))
}

fn read_avi(start: &[u8]) -> Option<Found> {
    let header = find(start, b"avih")?;
    let size = read_little(start, header + 40, 4).zip(read_little(start, header + 44, 4))?;
    // A program that cannot go back in its file leaves the largest length there.
    let stated_bytes = read_little(start, 4, 4).filter(|len| *len != u64::from(u32::MAX));
    Some(Found { size, taken: avi_date(start), stated_bytes })
}

fn read_wmv(start: &[u8]) -> Option<Found> {
    /// Seconds from 1601, where its times start to count, to 1970.
    const TO_1970: u64 = 11_644_473_600;
    let (file, video) = (find(start, ASF_FILE)?, find(start, ASF_VIDEO)?);
    let size = read_little(start, video + 54, 4).zip(read_little(start, video + 58, 4))?;
    let seconds = (read_little(start, file + 48, 8)? / 10_000_000).checked_sub(TO_1970).filter(|it| *it > 0);
    let is_broadcast = read_little(start, file + 88, 4)? & 1 == 1;
    let stated_bytes = read_little(start, file + 40, 8).filter(|_| !is_broadcast);
    Some(Found { size, taken: seconds.and_then(|seconds| Moment::from_unix(seconds as i64)), stated_bytes })
}

/// Walks the elements before the first pictures: each is an id, a length and a content (RFC 9559, §5.1).
fn read_matroska(start: &[u8]) -> Option<Found> {
    const SEGMENT: u64 = 0x1853_8067;
    /// Info, Tracks, TrackEntry and Video, whose contents are elements.
    const HOLDERS: [u64; 4] = [0x1549_a966, 0x1654_ae6b, 0xae, 0xe0];
    const CLUSTER: u64 = 0x1f43_b675;
    const DATE: u64 = 0x4461;
    const WIDTH: u64 = 0xb0;
    const HEIGHT: u64 = 0xba;
    /// Seconds from 1970 to 2001, where its dates start to count.
    const TO_2001: i64 = 978_307_200;
    // The zeros that lead an id or a length say how many more bytes it has; a 1 follows them (RFC 8794, §4).
    let read = |position: usize| {
        let width = start.get(position).filter(|first| **first != 0)?.leading_zeros() as usize + 1;
        Some((read_number(start, position, width)?, width))
    };
    let (mut found, mut position) = (Found::default(), 0);
    while let Some((id, id_width)) = read(position).filter(|(id, _)| *id != CLUSTER) {
        let Some((marked_len, len_width)) = read(position + id_width) else { break };
        let unknown_len = (1 << (7 * len_width)) - 1;
        let len = marked_len & unknown_len;
        position += id_width + len_width;
        let value = read_number(start, position, len.min(8) as usize).unwrap_or(0);
        match id {
            SEGMENT => found.stated_bytes = (len != unknown_len).then_some(position as u64 + len),
            DATE if value != 0 => {
                found.taken = Moment::from_unix(value.cast_signed() / 1_000_000_000 + TO_2001)
            }
            WIDTH if found.size.0 == 0 => found.size.0 = value,
            HEIGHT if found.size.1 == 0 => found.size.1 = value,
            _ => {}
        }
        if id != SEGMENT && !HOLDERS.contains(&id) {
            position += len.min(START_BYTES as u64) as usize;
        }
    }
    (found.size.0 > 0).then_some(found)
}

/// MPEG-1 and MPEG-2 have width and height in the header of a sequence, 12 bits each (ISO/IEC 13818-2, §6.2.2.1).
fn read_mpeg(data: &[u8]) -> Found {
    let sides = find(data, &[0, 0, 1, 0xb3]).and_then(|header| read_number(data, header + 4, 3)).unwrap_or(0);
    Found { size: (sides >> 12, sides & 0xfff), taken: avchd_date(data), stated_bytes: None }
}

/// What the packets of a transport stream carry, without their heads.
fn payloads(start: &[u8]) -> Vec<u8> {
    let prefix = packet_prefix(start).unwrap_or(0);
    let packets = start.chunks_exact(prefix + PACKET_BYTES).map(|packet| &packet[prefix..]);
    let payloads = packets.filter_map(|packet| {
        // This bit announces a field that begins with its length.
        let has_adaptation = packet[3] & 0x20 != 0;
        packet.get(if has_adaptation { 5 + usize::from(packet[4]) } else { 4 }..)
    });
    payloads.collect::<Vec<_>>().concat()
}
