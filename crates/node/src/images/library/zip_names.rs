//! Reads the names in a ZIP archive. Windows writes them in the code page of its language, and does not say which that is.

use std::collections::BTreeSet;
use std::fs::File;
use std::io::{self, BufReader, Read, Seek, SeekFrom};
use std::path::Path;

use chardetng::{EncodingDetector, Iso2022JpDetection, Utf8Detection};
use zip::ZipArchive;

/// The bytes from 0x80 on in code page 850 of Western Europe, which has the Latin letters of 437 in the same places. The detector knows neither.
const WESTERN_SIGNS: &str = "ÇüéâäàåçêëèïîìÄÅÉæÆôöòûùÿÖÜø£Ø×ƒáíóúñÑªº¿®¬½¼¡«»░▒▓│┤ÁÂÀ©╣║╗╝¢¥┐\
    └┴┬├─┼ãÃ╚╔╩╦╠═╬¤ðÐÊËÈıÍÎÏ┘┌█▄¦Ì▀ÓßÔÒõÕµþÞÚÛÙýÝ¯´\u{ad}±‗¾¶§÷¸°¨·¹³²■\u{a0}";
/// So many names are enough to tell their encoding.
const SAMPLES_MAX: usize = 1_000;

/// Guesses the encoding from the names of one archive, and returns what makes text of each, with `/` between its folders.
pub(super) fn decoder(names: &[&[u8]]) -> impl Fn(&[u8]) -> String + use<> {
    let parts = names.iter().flat_map(|name| name.split(|byte| *byte == b'/'));
    let samples: BTreeSet<&[u8]> =
        parts.filter(|part| str::from_utf8(part).is_err()).take(SAMPLES_MAX).collect();
    let western_count = samples.iter().filter(|name| reads_well(&as_western(name))).count();
    // The Latin letters of DOS end at 0xa5, and those of Windows begin at 0xc0.
    let is_dos = samples.iter().copied().flatten().all(|byte| *byte <= 0xa5);
    let encoding = (2 * western_count <= samples.len()).then(|| {
        let mut detector = EncodingDetector::new(Iso2022JpDetection::Deny);
        detector.feed(&Vec::from_iter(samples).join(&b' '), true);
        detector.guess(None, Utf8Detection::Deny)
    });
    let encoding = encoding.filter(|it| !(is_dos && it.is_single_byte() && it.name() != "IBM866"));
    move |name| {
        // Many programs write UTF-8 without saying so.
        let text = String::from_utf8(name.to_vec()).unwrap_or_else(|_| {
            let guessed =
                encoding.and_then(|it| it.decode_without_bom_handling_and_without_replacement(name));
            let guessed = guessed.filter(|text| !text.contains(char::is_control));
            // After a wrong guess, the second byte of a letter may stand as `\` before the ending.
            let text = guessed.map_or_else(|| as_western(name), String::from);
            match text.rsplit_once("\\.").filter(|(_, ending)| ending.len() <= 4) {
                Some((stem, ending)) => format!("{stem}_.{ending}"),
                None => text,
            }
        });
        text.replace('\\', "/")
    }
}

fn as_western(name: &[u8]) -> String {
    let sign = |byte: u8| WESTERN_SIGNS.chars().nth(byte.checked_sub(0x80)?.into());
    name.iter().map(|byte| sign(*byte).unwrap_or(char::from(*byte))).collect()
}

/// Whether the signs beyond ASCII stand as in words of a Western language.
fn reads_well(name: &str) -> bool {
    let signs: Vec<char> = name.chars().collect();
    let is_usual = |sign: &char| sign.is_alphanumeric() || " .,-_()'&+!\\°´¿¡£«»".contains(*sign);
    let mut pairs = signs.windows(2).filter(|pair| !pair.iter().all(char::is_ascii));
    pairs.all(|pair| pair.iter().all(is_usual) && !(pair[0].is_lowercase() && pair[1].is_uppercase()))
        && signs.windows(3).all(|three| three.iter().any(char::is_ascii))
        && name.rsplit_once('.').map_or(name, |(stem, _)| stem).contains(|it: char| it.is_ascii_alphabetic())
}

/// The names of the entries that `zip` does not list: of several with one name it keeps the last. The layout is that of APPNOTE 4.3.12.
pub(super) fn shadowed(path: &Path, zip: &ZipArchive<impl Read + Seek>) -> io::Result<Vec<Vec<u8>>> {
    let mut names = Vec::new();
    if !zip.has_duplicate_names() {
        return Ok(names);
    }
    let listed: BTreeSet<u64> = (0..zip.len())
        .flat_map(|index| zip.by_index_data(index))
        .map(|it| it.central_header_start())
        .collect();
    let (mut file, mut start, mut head) =
        (BufReader::new(File::open(path)?), zip.central_directory_start(), [0; 46]);
    file.seek(SeekFrom::Start(start))?;
    while listed.last().is_some_and(|last| start < *last) {
        file.read_exact(&mut head)?;
        let [name_len, extra_len, comment_len] =
            [28, 30, 32].map(|at| usize::from(u16::from_le_bytes([head[at], head[at + 1]])));
        let mut rest = vec![0; name_len + extra_len + comment_len];
        file.read_exact(&mut rest)?;
        if !listed.contains(&start) {
            names.push(rest[..name_len].to_vec());
        }
        start += (head.len() + rest.len()) as u64;
    }
    Ok(names)
}
