//! Finds how long each frame lasts in a film whose rate varies, as that of phones and screen recordings does. At a constant rate
//! some of its frames would be dropped and others doubled.

use std::io::Read as _;
use std::path::Path;
use std::process::Stdio;

use crate::{FfmpegProcess, file_argument, reading_program};

/// Most bytes that are read of ffprobe's list: more than the most frames of a clip take.
const LIST_BYTES_MAX: u64 = 1 << 20;

/// The milliseconds of each frame. `None` if the rate is constant, or the film does not tell.
pub(crate) fn uneven_lengths(path: &Path, format: &str) -> Option<Vec<u32>> {
    let mut command = reading_program("ffprobe");
    command.args(["-v", "quiet", "-f", format, "-select_streams", "v:0", "-of", "csv"]);
    command.args(["-show_entries", "packet=pts_time,flags:format=start_time"]).arg(file_argument(path));
    let mut ffprobe = FfmpegProcess::start(command.stdin(Stdio::null()).stdout(Stdio::piped())).ok()?;
    let mut list = String::new();
    ffprobe.child.stdout.take()?.take(LIST_BYTES_MAX).read_to_string(&mut list).ok()?;
    let ms = |seconds: &str| Some((seconds.parse::<f64>().ok()? * 1000.0).round() as i64);
    let (mut times, mut start) = (Vec::new(), None);
    for line in list.lines() {
        match line.split(',').collect::<Vec<_>>()[..] {
            // D marks a frame that was trimmed off.
            ["packet", time, flags, ..] if !flags.contains('D') => times.push(ms(time)?),
            ["format", time, ..] => start = ms(time),
            _ => {}
        }
    }
    times.sort_unstable();
    let between = |from: i64, to: i64| u32::try_from(to.checked_sub(from)?).ok();
    let mut lengths: Vec<u32> =
        times.windows(2).map(|pair| between(pair[0], pair[1])).collect::<Option<_>>()?;
    let (shortest, longest) = (*lengths.iter().min()?, *lengths.iter().max()?);
    // Rounding alone makes a difference of 1.
    if shortest == 0 || longest - shortest <= 1 {
        return None;
    }
    // The last frame has no next one that would end it. The first also stands for the time by which the sound begins earlier.
    lengths.push(lengths[0].min(lengths[1]));
    lengths[0] = lengths[0].checked_add(between(start?, times[0]).unwrap_or(0))?;
    Some(lengths)
}
