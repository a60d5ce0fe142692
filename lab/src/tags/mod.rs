//! Reads a song's title and artist (its *tags*) from the beginning of its file, when it is uploaded. Each format stores
//! them in its own way: MP3 as ID3 (`id3.rs`), FLAC and OGG as Vorbis comments (`vorbis.rs`), and M4A in boxes (here). If a
//! tag is damaged, or stands further back, it counts as missing.
//!
//! [`may_be_sound`] uses the same first bytes to refuse uploads that are clearly no songs.

mod id3;
mod vorbis;

/// Longer titles and names are cut.
const CHARS_MAX: usize = 200;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Tags {
    pub title: String,
    pub artist: String,
}

/// Reads title and artist from a file's first bytes. If one is missing, it is taken from the file's name, which may be `ARTIST -
/// TITLE.mp3`.
pub fn read(start: &[u8], file_name: &str) -> Tags {
    let tags = match start {
        [b'I', b'D', b'3', ..] => id3::read_id3(start),
        [b'f', b'L', b'a', b'C', ..] => vorbis::read_flac(start),
        [b'O', b'g', b'g', b'S', ..] => vorbis::read_ogg(start),
        _ => read_mp4(start),
    };
    let tags = tags.unwrap_or_default();
    let stem = file_name.rsplit_once('.').map_or(file_name, |(stem, _)| stem);
    let (artist, title) = stem.split_once(" - ").unwrap_or(("", stem));
    let choose = |tag: String, from_name: &str| clean(if tag.trim().is_empty() { from_name } else { &tag });
    Tags { title: choose(tags.title, title), artist: choose(tags.artist, artist) }
}

/// Whether a file may be a song, by its first bytes. This mainly refuses texts: an MPEG frame can begin anywhere, and
/// among megabytes of other data something looks like one. Only a worker finds out whether it really is a song.
pub fn may_be_sound(start: &[u8]) -> bool {
    // The magic bytes of each format, after their position in the file.
    let formats: [(usize, &[u8]); 7] =
        [(0, b"ID3"), (0, b"fLaC"), (0, b"OggS"), (4, b"ftyp"), (8, b"WAVE"), (8, b"AIFF"), (8, b"AIFC")];
    formats.iter().any(|(position, magic)| start.get(*position..).is_some_and(|rest| rest.starts_with(magic)))
        || start.windows(3).any(is_mpeg_frame)
}

/// Whether three bytes can begin a frame of an MP3 file (ISO 11172-3, 2.4.2.3). Their bits are `11111111 111..LL. BBBBRR..`, with
/// the layer L, the bit rate B and the sampling rate R. Each of these has one value that is not allowed.
fn is_mpeg_frame(bytes: &[u8]) -> bool {
    let has_eleven_ones = bytes[0] == 0xff && bytes[1] >= 0b1110_0000;
    let layer = (bytes[1] >> 1) & 0b11;
    let bit_rate = bytes[2] >> 4;
    let sampling_rate = (bytes[2] >> 2) & 0b11;
    has_eleven_ones && layer != 0 && bit_rate != 0b1111 && sampling_rate != 0b11
}

/// Removes control characters and the spaces at both ends, and cuts long texts.
fn clean(text: &str) -> String {
    let text: String = text.chars().filter(|c| !c.is_control()).take(CHARS_MAX).collect();
    text.trim().to_owned()
}

/// M4A, as iTunes writes it. The file is made of nested *boxes*. This does not walk through them, but searches for the name of
/// the tag's box, after which a box called `data` has the text:
///
/// ```text
/// "©nam", size of the data box (4 bytes), "data", 8 other bytes, text
///         ^ data_box                      ^ +8           ^ +16
/// ```
fn read_mp4(file: &[u8]) -> Option<Tags> {
    let read_tag = |name: &[u8; 4]| {
        let data_box = file.windows(4).position(|bytes| bytes == name)? + 4;
        let size = parse_number(file.get(data_box..data_box + 4)?, 8);
        let text = file.get(data_box + 16..data_box.checked_add(size)?)?;
        (file[data_box + 4..data_box + 8] == *b"data").then(|| String::from_utf8_lossy(text).into_owned())
    };
    let (title, artist) = (read_tag(b"\xa9nam"), read_tag(b"\xa9ART"));
    Some(Tags { title: title.unwrap_or_default(), artist: artist.unwrap_or_default() })
}

/// Reads a number from bytes that have `bits` bits each, the most significant byte first.
fn parse_number(bytes: &[u8], bits: u32) -> usize {
    bytes.iter().fold(0, |number, byte| number << bits | usize::from(*byte))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn tags(title: &str, artist: &str) -> Tags {
        Tags { title: title.into(), artist: artist.into() }
    }

    /// An ID3v2.3 tag with these frames. Each is given by its name and its bytes.
    fn id3v23(frames: &[(&str, &[u8])]) -> Vec<u8> {
        let mut file = b"ID3\x03\0\0\0\0\x10\0".to_vec();
        for (name, text) in frames {
            file.extend([name.as_bytes(), &(text.len() as u32).to_be_bytes(), &[0, 0], text].concat());
        }
        file.extend([0; 20]);
        file
    }

    #[test]
    fn title_and_artist_are_read_from_each_format() {
        let utf16_title: Vec<u8> = "\u{feff}Für Elise\0".encode_utf16().flat_map(u16::to_le_bytes).collect();
        let file = id3v23(&[
            ("TPE1", b"\0Beethoven\0Brendel"),
            ("APIC", &[7; 3000]),
            ("TIT2", &[&[1], utf16_title.as_slice()].concat()),
        ]);
        assert_eq!(read(&file, "x.mp3"), tags("Für Elise", "Beethoven"));
        let comment = |text: &str| [&(text.len() as u32).to_le_bytes(), text.as_bytes()].concat();
        let comments = [comment("me"), vec![2, 0, 0, 0], comment("Title=A\nB"), comment("ARTIST=C")].concat();
        let flac = [b"fLaC\0\0\0\x02xx\x84\0\0\x30".as_slice(), &comments].concat();
        assert_eq!(read(&flac, "x.flac"), tags("AB", "C"));
        let ogg = [b"OggS....\x03vorbis".as_slice(), &comments].concat();
        assert_eq!(read(&ogg, "x.ogg"), tags("AB", "C"));
        let box_of = |name: &[u8], text: &[u8]| {
            [name, &(16 + text.len() as u32).to_be_bytes(), b"data\0\0\0\x01\0\0\0\0", text].concat()
        };
        let m4a =
            [b"\0\0\0\x08ftypM4A ".as_slice(), &box_of(b"\xa9nam", b"D"), &box_of(b"\xa9ART", b"E")].concat();
        assert_eq!(read(&m4a, "x.m4a"), tags("D", "E"));
    }

    #[test]
    fn a_title_is_read_from_an_unsynchronised_tag() {
        // The title is `ÿB` in UTF-16. Its frame has seven bytes and two inserted zeros.
        let file = [
            b"ID3\x03\0\x80\0\0\x10\0".as_slice(),
            b"TIT2\0\0\0\x07\0\0\x01\xff\0\xfe\xff\0\0B\0",
            b"TPE1\0\0\0\x02\0\0\0C",
        ];
        assert_eq!(read(&file.concat(), "x.mp3"), tags("ÿB", "C"));
    }

    #[test]
    fn without_tags_the_file_name_gives_title_and_artist() {
        assert_eq!(read(b"\xff\xfb\x90", "Queen - Another One.mp3"), tags("Another One", "Queen"));
        assert_eq!(read(b"RIFF", "song"), tags("song", ""));
    }

    /// A wrong length in a file must not cause a panic.
    #[test]
    fn damaged_tags_cause_no_panic() {
        let whole = id3v23(&[("TIT2", b"\0A"), ("TPE1", b"\x03B")]);
        for at in 0..whole.len() {
            read(&whole[..at], "a.mp3");
            let mut changed = whole.clone();
            changed[at] = 0xff;
            read(&changed, "a.mp3");
            for kind in
                [b"fLaC".as_slice(), b"OggS\x03vorbis", b"....ftyp\xa9nam", b"ID3\x02", b"ID3\x04\0\x40"]
            {
                read(&[kind, &changed[at..]].concat(), "a");
            }
        }
    }

    #[test]
    fn only_files_that_begin_like_sound_are_accepted() {
        for text in ["no song at all", "RIFF", "", "Ümläute"] {
            assert!(!may_be_sound(text.as_bytes()), "{text}");
        }
        for sound in [
            b"ID3".as_slice(),
            b"fLaC",
            b"\0\0\0\0\xff\xfb\x90\x64",
            b"RIFF....WAVEfmt ",
            b"\0\0\0\x20ftypM4A ",
        ] {
            assert!(may_be_sound(sound));
        }
    }
}
