//! Chooses the sound that a copy of a film gets. The first track may be one that ffmpeg cannot decode, such as Apple's spatial
//! sound (APAC). Asked for that one, it would write no copy at all.

use std::path::Path;

use crate::reader::ffprobe_answer;

/// ffprobe prints a line for each track of sound: `index=1|sample_fmt=fltp|channels=2`.
const PROBE_ARGUMENTS: [&str; 8] = [
    "-v",
    "error",
    "-select_streams",
    "a",
    "-show_entries",
    "stream=index,sample_fmt,channels",
    "-of",
    "compact=p=0",
];

/// The arguments of ffmpeg that take the first track of sound that it can decode; none if there is no such track. `input` is the
/// number of the film among ffmpeg's inputs.
pub(crate) fn sound_arguments(film: &Path, format: &str, input: u8) -> Vec<String> {
    let track = match ffprobe_answer(film, format, &PROBE_ARGUMENTS) {
        Ok(answer) => answer.lines().find_map(index_if_decodable).map(|index| index.to_string()),
        // The sound is not given up because ffprobe has failed.
        Err(_) => Some("a:0?".to_owned()),
    };
    track.map_or(Vec::new(), |track| vec!["-map".to_owned(), format!("{input}:{track}")])
}

/// Only a decoder tells the format of the samples.
fn index_if_decodable(line: &str) -> Option<u32> {
    let value = |key: &str| line.split('|').find_map(|pair| pair.strip_prefix(key)?.strip_prefix('='));
    if value("sample_fmt")? == "unknown" || value("channels")? == "0" {
        return None;
    }
    value("index")?.parse().ok()
}
