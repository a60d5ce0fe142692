//! The command `calotype-lab separate`: takes songs apart into four *stems* (vocals, drums, bass and the rest) on this
//! machine, without a service. The crate `sound` does the work, block by block. This file checks the paths, shows the
//! progress, and stops at Ctrl-C.

use std::collections::HashSet;
use std::fs::File;
use std::io::{IsTerminal as _, Write as _};
use std::path::{Path, PathBuf};
use std::time::Instant;

use clap::Args;
use messages::Code;
use sound::{MIX, Outputs, STEMS, Separated, Separator, Song, Tags};
use tempfile::NamedTempFile;
use tokio_util::sync::CancellationToken;

use crate::error::{self, Error, Result};
use crate::song_conversion;
use crate::state::blocking;

/// Most threads that compute. Each takes about 150 MB of memory.
const THREADS_MAX: usize = 8;

/// Take songs apart into vocals, drums, bass and the rest
///
/// Writes vocals.flac, drums.flac, bass.flac and other.flac, which add up to the song and have its tags. It needs no service.
#[derive(Args)]
#[command(after_help = "Example:
  calotype-lab separate song.mp3
  calotype-lab separate song.mp3 -o stems
  calotype-lab separate song.mp3 --mix drums,bass,other
  calotype-lab separate album/*.flac -o stems
  calotype-lab separate song.mp3 -o stems --models my-networks --force")]
pub(crate) struct Separate {
    /// Songs to read: MP3, FLAC, WAV, AIFF, OGG or M4A; with ffmpeg also Opus, WebM and others
    #[arg(value_name = "SONG", required = true)]
    songs: Vec<PathBuf>,
    /// Folder to write to (default: SONG's name with -stems, in the current folder). Several songs get such a folder each in it
    #[arg(short, long, value_name = "DIR")]
    out: Option<PathBuf>,
    /// Also write mix.flac with these parts. drums,bass,other is the song without its vocals
    #[arg(long, value_name = "PART,PART", value_delimiter = ',', value_parser = parse_stem)]
    mix: Vec<String>,
    /// Folder with your own models (docs/lab/sound.md)
    #[arg(long, value_name = "DIR")]
    models: Option<PathBuf>,
    /// Replace existing files
    #[arg(long)]
    force: bool,
}

impl Separate {
    pub(crate) async fn run(self) -> Result<()> {
        let ctrl_c = watch_for_ctrl_c();
        blocking(move || self.separate_all(&ctrl_c)).await?
    }

    /// A song that fails does not stop the others. The exit code is that of the first failure. It blocks its thread.
    fn separate_all(&self, ctrl_c: &CancellationToken) -> Result<()> {
        let separator = Separator::load(self.models.as_deref())?;
        let (song_count, mut failures) = (self.songs.len(), Vec::new());
        for (index, (song, folder)) in self.songs.iter().zip(self.folders()).enumerate() {
            let label =
                if song_count > 1 { format!("song {} of {song_count}: ", index + 1) } else { String::new() };
            match self.separate_one(song, &folder, &separator, label, ctrl_c) {
                Ok(Some(separated)) => {
                    report(song, &separated);
                    self.warn_of_older_mix(&folder);
                }
                Ok(None) => {
                    eprintln!("stopped; nothing {}was written", if index > 0 { "more " } else { "" });
                    // The exit status by which shells know that Ctrl-C ended a program.
                    std::process::exit(130);
                }
                Err(error) if song_count == 1 => return Err(error),
                Err(Error(failure)) => {
                    eprintln!("calotype-lab: {}", terminal::clean(&failure.message));
                    failures.push(failure);
                }
            }
        }
        let Some(first) = failures.first() else { return Ok(()) };
        let message = format!("{} of {song_count} songs could not be taken apart", failures.len());
        Err(error::new(first.code, message, &first.hint))
    }

    /// A mix that this run has not written may be of another song. It may also be the user's own work, so it is not deleted.
    fn warn_of_older_mix(&self, folder: &Path) {
        let mix = folder.join(format!("{MIX}.flac"));

        if self.mix.is_empty() && mix.exists() {
            let path = mix.display().to_string();
            eprintln!(
                "{} is older and was not made of these parts; --mix with --force replaces it",
                terminal::clean(&path)
            );
        }
    }

    /// The folder of each song. Of songs with the same name, the second gets `NAME-2-stems`.
    fn folders(&self) -> Vec<PathBuf> {
        if let (Some(out), [_]) = (&self.out, &self.songs[..]) {
            return vec![out.clone()];
        }
        // In small letters, as some disks do not tell them from capitals.
        let mut taken_names = HashSet::new();
        let folder_of = |song: &PathBuf| {
            let stem = song.file_stem().unwrap_or_default().to_string_lossy();
            let (mut name, mut number) = (format!("{stem}-stems"), 1);
            while !taken_names.insert(name.to_lowercase()) {
                number += 1;
                name = format!("{stem}-{number}-stems");
            }
            self.out.clone().unwrap_or_default().join(name)
        };
        self.songs.iter().map(folder_of).collect()
    }

    /// Writes the stems of a song into `folder`. Returns `None` if the user has interrupted it.
    fn separate_one(
        &self,
        song: &Path,
        folder: &Path,
        separator: &Separator,
        label: String,
        ctrl_c: &CancellationToken,
    ) -> Result<Option<Separated>> {
        let cannot_read = |why: &dyn std::fmt::Display| {
            error::new(
                Code::NotFound,
                format!("cannot read {}: {why}", song.display()),
                "give the path of a song",
            )
        };
        File::open(song).map_err(|error| cannot_read(&error))?;
        if song.is_dir() {
            return Err(cannot_read(&"it is a folder; name the songs in it, as in FOLDER/*.mp3"));
        }
        if !self.force {
            refuse_existing_files(folder, &self.mix)?;
        }

        let with_name = |error: Error| error_with_song_name(error, song);
        let conversion = ctrl_c.run_until_cancelled(convert_if_needed(song));
        let Some(converted) = tokio::runtime::Handle::current().block_on(conversion) else {
            return Ok(None);
        };
        let converted = converted.map_err(with_name)?;
        let readable = converted.as_ref().map_or(song, NamedTempFile::path);

        // The song's own tags come first, as the conversion drops a cover. But those of a WebM can be read only after it.
        let mut tags = Tags::of_file(File::open(song)?);
        if tags.is_empty() {
            tags = Tags::of_file(File::open(readable)?);
        }
        let outputs = Outputs { folder, tags, mix: &self.mix, force: self.force };

        let is_new_folder = !folder.exists();
        std::fs::create_dir_all(folder).map_err(|error| cannot_write(folder, &error))?;
        let separated = separate_with_progress(readable, outputs, separator, label, ctrl_c);
        if is_new_folder && !matches!(separated, Ok(Some(_))) {
            // The folder was made for the stems, and there are none.
            let _ = std::fs::remove_dir(folder);
        }
        separated.map_err(|error| with_name(error.into()))
    }
}

fn parse_stem(text: &str) -> std::result::Result<String, String> {
    let name = text.trim().to_lowercase();
    if !STEMS.contains(&name.as_str()) {
        return Err(format!("the parts are {}", STEMS.join(", ")));
    }
    Ok(name)
}

/// Makes a FLAC file of a song that the built-in readers cannot read.
async fn convert_if_needed(song: &Path) -> Result<Option<NamedTempFile>> {
    let file = File::open(song)?;
    let opened = song_conversion::check_container(&file).and_then(|()| Ok(Song::open(file)?));
    let Err(refusal) = opened else { return Ok(None) };

    let flac = NamedTempFile::with_prefix("calotype-lab-")?;
    song_conversion::convert(File::open(song)?, flac.as_file(), refusal).await?;
    Ok(Some(flac))
}

fn report(song: &Path, separated: &Separated) {
    let shown = |path: &Path| terminal::clean(&path.display().to_string()).to_string();
    separated.files.iter().for_each(|path| println!("wrote {}", shown(path)));
    if separated.lost_pieces > 0 {
        let (song, lost) = (shown(song), separated.lost_pieces);
        eprintln!("{song}: the song is damaged: {lost} pieces of it could not be read and are left out");
    }
}

fn refuse_existing_files(folder: &Path, mix: &[String]) -> Result<()> {
    let names = STEMS.into_iter().chain((!mix.is_empty()).then_some(MIX));
    let mut files = names.map(|name| folder.join(format!("{name}.flac")));
    let Some(existing_file) = files.find(|path| path.exists()) else { return Ok(()) };
    let hint = "choose another folder with -o, or replace the files with --force";
    Err(error::new(Code::Exists, format!("{} exists already", existing_file.display()), hint))
}

/// Returns a token that is cancelled when the user presses Ctrl-C.
fn watch_for_ctrl_c() -> CancellationToken {
    let ctrl_c = CancellationToken::new();
    let token = ctrl_c.clone();
    tokio::spawn(async move {
        if tokio::signal::ctrl_c().await.is_ok() {
            token.cancel();
        }
    });
    ctrl_c
}

/// Writes the stems, and shows how far that is behind `label`, if standard error is a terminal.
fn separate_with_progress(
    song: &Path,
    outputs: Outputs<'_>,
    separator: &Separator,
    label: String,
    ctrl_c: &CancellationToken,
) -> sound::Result<Option<Separated>> {
    let threads = std::thread::available_parallelism().map_or(1, usize::from).min(THREADS_MAX);
    let (started, is_terminal) = (Instant::now(), std::io::stderr().is_terminal());
    // The work goes on while the callback returns true.
    sound::separate_file_into(song, outputs, separator, threads, |blocks_done, block_count| {
        let stop = ctrl_c.is_cancelled();
        let line = if stop || blocks_done == block_count {
            // This wipes the line.
            format!("\r{:50}\r", "")
        } else if blocks_done == 0 {
            format!("\r{label}  0 % ")
        } else {
            let seconds_left =
                started.elapsed().as_secs_f64() * (block_count - blocks_done) as f64 / blocks_done as f64;
            let percent = blocks_done * 100 / block_count;
            format!("\r{label}{percent:3} %, {seconds_left:.0} s left    ")
        };
        if is_terminal {
            let _ = std::io::stderr().write_all(line.as_bytes());
        }
        !stop
    })
}

/// Puts the song's name before the message, if the song is to blame.
fn error_with_song_name(Error(mut failure): Error, song: &Path) -> Error {
    if matches!(failure.code, Code::Damaged | Code::TooLarge) {
        failure.message = format!("{}: {}", song.display(), failure.message);
    }
    Error(failure)
}

fn cannot_write(folder: &Path, error: &std::io::Error) -> Error {
    error::new(
        Code::Denied,
        format!("cannot write to {}: {error}", folder.display()),
        "choose another folder with -o",
    )
}
