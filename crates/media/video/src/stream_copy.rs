//! Copies the pictures and the sound of a camcorder's video into a new file of the same format, and nothing else. Unlike in an MP4, a
//! place cannot be overwritten in these formats, since it may stand between the pictures.

use std::fs::File;
use std::path::Path;
use std::process::Stdio;

use codec::UndecodedMedia;
use messages::{Code, Failure};

use crate::reader::run_ffprobe;
use crate::{FfmpegProcess, FilmOrigin, Result, file_argument, format_name, reading_program, start_failure};

/// Processor time that ffmpeg may take, in seconds. It decodes nothing.
const CPU_SECONDS_MAX: &str = "3600";

/// Returns a temporary file without a name. The same film and date give the same bytes. `taken` replaces the film's own date.
pub fn copy_streams(film: &Path, kind: UndecodedMedia, taken: Option<&str>) -> Result<File> {
    let format = format_name(kind);
    let failed = |why: &str| Failure::new(Code::Damaged, format!("ffmpeg cannot copy this video: {why}"), "");
    // The message of ffprobe names the file in the home, which a page must not learn.
    let track = run_ffprobe(film, format).map_err(|_| failed("it finds no pictures"))?;

    let own_date = FilmOrigin::read(film).local_time();
    let date = taken.or(own_date.as_deref()).filter(|date| date.contains('T'));
    let tags = date.into_iter().flat_map(|date| match kind {
        UndecodedMedia::Avi => ["-metadata".to_owned(), format!("date={date}")],
        _ => ["-metadata".to_owned(), format!("creation_time={date}{}", own_zone_mark(kind))],
    });

    let copy = tempfile::NamedTempFile::new().map_err(start_failure)?;
    let mut ffmpeg = reading_program("ffmpeg");
    ffmpeg
        .args(["-nostdin", "-y", "-v", "error", "-timelimit", CPU_SECONDS_MAX])
        .args(["-protocol_whitelist", "file", "-fflags", "+genpts", "-f", format, "-i"])
        .arg(file_argument(film))
        .args(["-map", "0:v:0", "-map", "0:a?", "-map_metadata", "-1", "-map_chapters", "-1", "-c", "copy"])
        .args(
            track
                .value("codec_name")
                .and_then(filter_for_notes)
                .into_iter()
                .flat_map(|filter| ["-bsf:v", filter]),
        )
        .args(tags)
        .args(["-fflags", "+bitexact", "-f", writer_name(kind)])
        .arg(file_argument(copy.path()));

    let mut process = FfmpegProcess::start(ffmpeg.stdin(Stdio::null()).stdout(Stdio::null()))?;
    match process.wait().map_err(start_failure)? {
        Ok(()) => Ok(copy.into_file()),
        Err(why) => Err(failed(&why.replace(&*film.to_string_lossy(), "the file"))),
    }
}

/// ffmpeg reads a time without a zone as this computer's, and writes UTC. That is right for all formats but DV, which has the camera's clock.
fn own_zone_mark(kind: UndecodedMedia) -> &'static str {
    if kind == UndecodedMedia::Dv { "Z" } else { "" }
}

/// Leaves out the units of a frame that hold notes: SEI in H.264 and HEVC, user data in MPEG-2, and EXIF and the like in Motion JPEG.
fn filter_for_notes(codec: &str) -> Option<&'static str> {
    match codec {
        "h264" => Some("filter_units=remove_types=6"),
        "hevc" => Some("filter_units=remove_types=39|40"),
        "mpeg2video" => Some("filter_units=remove_types=178"),
        "mjpeg" => Some("filter_units=remove_types=225-237|239|254"),
        _ => None,
    }
}

fn writer_name(kind: UndecodedMedia) -> &'static str {
    match kind {
        UndecodedMedia::Webm => "webm",
        UndecodedMedia::Mpeg => "vob",
        _ => format_name(kind),
    }
}
