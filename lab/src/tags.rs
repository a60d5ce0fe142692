//! Finds a song's title and artist when it is uploaded: in its *tags*, which the crate `sound` reads, or in the name of its file.
//!
//! [`may_be_sound`] uses the first bytes to refuse uploads that are clearly no songs.

/// Longer titles and names are cut.
const CHARS_MAX: usize = 200;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Tags {
    pub title: String,
    pub artist: String,
}

/// Takes title and artist from a file's tags. If one is missing, it is taken from the file's name, which may be `ARTIST -
/// TITLE.mp3`.
pub(crate) fn read(tags: &sound::Tags, file_name: &str) -> Tags {
    let stem = file_name.rsplit_once('.').map_or(file_name, |(stem, _)| stem);
    let (artist, title) = stem.split_once(" - ").unwrap_or(("", stem));
    let choose =
        |name, from_name| clean(tags.get(name).filter(|text| !text.trim().is_empty()).unwrap_or(from_name));
    Tags { title: choose("TITLE", title), artist: choose("ARTIST", artist) }
}

/// Whether a file may be a song, by its first bytes. This mainly refuses texts: an MPEG frame can begin anywhere, and
/// among megabytes of other data something looks like one. Only a worker finds out whether it really is a song.
pub(crate) fn may_be_sound(start: &[u8]) -> bool {
    // The magic bytes of each format, after their position in the file.
    let formats: [(usize, &[u8]); 7] =
        [(0, b"ID3"), (0, b"fLaC"), (0, b"OggS"), (4, b"ftyp"), (8, b"WAVE"), (8, b"AIFF"), (8, b"AIFC")];
    formats.iter().any(|(position, magic)| start.get(*position..).is_some_and(|rest| rest.starts_with(magic)))
        || start.starts_with(&crate::song_conversion::MATROSKA_MAGIC)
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

#[cfg(test)]
mod tests {
    use super::*;

    fn tags(title: &str, artist: &str) -> Tags {
        Tags { title: title.into(), artist: artist.into() }
    }

    fn read(file: &[u8], name: &str) -> Tags {
        super::read(&sound::Tags::of_file_ends(file.to_vec(), Vec::new(), file.len() as u64), name)
    }

    /// An ID3v2.3 tag with these frames. Each is given by its name and its bytes.
    fn id3v23(frames: &[(&str, &[u8])]) -> Vec<u8> {
        let mut file = b"ID3\x03\0\0\0\0\x20\0".to_vec();
        for (name, text) in frames {
            file.extend([name.as_bytes(), &(text.len() as u32).to_be_bytes(), &[0, 0], text].concat());
        }
        file.extend([0; 20]);
        file
    }

    #[test]
    fn title_and_artist_are_read_around_a_picture() {
        let utf16_title: Vec<u8> = "\u{feff}Für Elise\0".encode_utf16().flat_map(u16::to_le_bytes).collect();
        let file = id3v23(&[
            ("TPE1", b"\0Beethoven\0Brendel"),
            ("APIC", &[7; 3000]),
            ("TIT2", &[&[1], utf16_title.as_slice()].concat()),
        ]);
        assert_eq!(read(&file, "x.mp3"), tags("Für Elise", "Beethoven"));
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
