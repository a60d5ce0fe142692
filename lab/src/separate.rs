//! The command `calotype-lab separate`: takes songs apart into four *stems* (vocals, drums, bass and the rest) on this
//! machine, without a service. The crate `sound` does the work, block by block. This file checks the paths, shows the
//! progress, and stops at Ctrl-C.

use std::collections::HashSet;
use std::io::{IsTerminal as _, Write as _};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Instant;

use clap::Args;
use messages::Code;
use sound::{STEMS, Separated, Separator};

use crate::error::{self, Error, Result};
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
  calotype-lab separate album/*.flac -o stems
  calotype-lab separate song.mp3 -o stems --models my-networks --force")]
pub struct Separate {
    /// Songs to read: MP3, FLAC, WAV, AIFF, OGG or M4A
    #[arg(value_name = "SONG", required = true)]
    songs: Vec<PathBuf>,
    /// Folder to write to (default: SONG's name with -stems, in the current folder). Several songs get such a folder each in it
    #[arg(short, long, value_name = "DIR")]
    out: Option<PathBuf>,
    /// Folder with your own models (docs/sound.md)
    #[arg(long, value_name = "DIR")]
    models: Option<PathBuf>,
    /// Replace existing files
    #[arg(long)]
    force: bool,
}

impl Separate {
    pub async fn run(self) -> Result<()> {
        let is_interrupted = watch_for_ctrl_c();
        blocking(move || self.separate_all(&is_interrupted)).await?
    }

    /// A song that fails does not stop the others. The exit code is that of the first failure. It blocks its thread.
    fn separate_all(&self, is_interrupted: &AtomicBool) -> Result<()> {
        let separator = Separator::load(self.models.as_deref())?;
        let (song_count, mut failures) = (self.songs.len(), Vec::new());
        for (index, (song, folder)) in self.songs.iter().zip(self.folders()).enumerate() {
            let label =
                if song_count > 1 { format!("song {} of {song_count}: ", index + 1) } else { String::new() };
            match self.separate_one(song, &folder, &separator, label, is_interrupted) {
                Ok(Some(separated)) => report(song, &separated),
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
        is_interrupted: &AtomicBool,
    ) -> Result<Option<Separated>> {
        let cannot_read = |why: &dyn std::fmt::Display| {
            error::new(
                Code::NotFound,
                format!("cannot read {}: {why}", song.display()),
                "give the path of a song",
            )
        };
        std::fs::File::open(song).map_err(|error| cannot_read(&error))?;
        if song.is_dir() {
            return Err(cannot_read(&"it is a folder; name the songs in it, as in FOLDER/*.mp3"));
        }
        if !self.force {
            refuse_existing_stems(folder)?;
        }
        let is_new_folder = !folder.exists();
        std::fs::create_dir_all(folder).map_err(|error| cannot_write(folder, &error))?;
        let separated = separate_with_progress(song, folder, separator, label, is_interrupted);
        if is_new_folder && !matches!(separated, Ok(Some(_))) {
            // The folder was made for the stems, and there are none.
            let _ = std::fs::remove_dir(folder);
        }
        separated.map_err(|error| error_with_song_name(error, &song.display().to_string()))
    }
}

fn report(song: &Path, separated: &Separated) {
    let shown = |path: &Path| terminal::clean(&path.display().to_string()).to_string();
    separated.files.iter().for_each(|path| println!("wrote {}", shown(path)));
    if separated.lost_pieces > 0 {
        let (song, lost) = (shown(song), separated.lost_pieces);
        eprintln!("{song}: the song is damaged: {lost} pieces of it could not be read and are left out");
    }
}

fn refuse_existing_stems(folder: &Path) -> Result<()> {
    let files = STEMS.map(|stem| folder.join(format!("{stem}.flac")));
    let Some(existing_file) = files.into_iter().find(|path| path.exists()) else { return Ok(()) };
    let hint = "choose another folder with -o, or replace the files with --force";
    Err(error::new(Code::Exists, format!("{} exists already", existing_file.display()), hint))
}

/// Returns a flag that is set when the user presses Ctrl-C.
fn watch_for_ctrl_c() -> Arc<AtomicBool> {
    let is_interrupted = Arc::new(AtomicBool::new(false));
    let flag = is_interrupted.clone();
    tokio::spawn(async move {
        if tokio::signal::ctrl_c().await.is_ok() {
            flag.store(true, Ordering::Relaxed);
        }
    });
    is_interrupted
}

/// Writes the stems into `folder`, and shows how far that is, behind `label`.
fn separate_with_progress(
    song: &Path,
    folder: &Path,
    separator: &Separator,
    label: String,
    is_interrupted: &AtomicBool,
) -> sound::Result<Option<Separated>> {
    let threads = std::thread::available_parallelism().map_or(1, usize::from).min(THREADS_MAX);
    let progress_line =
        ProgressLine { label, started: Instant::now(), is_terminal: std::io::stderr().is_terminal() };
    // The work goes on while the callback returns true.
    sound::separate_file(song, folder, separator, threads, |blocks_done, block_count| {
        let stop = is_interrupted.load(Ordering::Relaxed);
        if stop || blocks_done == block_count {
            progress_line.clear();
        } else {
            progress_line.show(blocks_done, block_count);
        }
        !stop
    })
}

/// Puts the song's name before the message, if the song is to blame.
fn error_with_song_name(error: sound::Error, song_name: &str) -> Error {
    use sound::Error::{Damaged, NotAudio, TooLong};
    let is_about_song = matches!(error, NotAudio(_) | Damaged(_) | TooLong(_));
    let Error(mut failure) = error.into();
    if is_about_song {
        failure.message = format!("{song_name}: {}", failure.message);
    }
    Error(failure)
}

/// Shows the progress on one line of standard error, if that is a terminal.
struct ProgressLine {
    /// Which song it is, if there are several.
    label: String,
    started: Instant,
    is_terminal: bool,
}

impl ProgressLine {
    fn show(&self, blocks_done: u64, block_count: u64) {
        if blocks_done == 0 {
            return self.write(&format!("\r{}  0 % ", self.label));
        }
        let seconds_left =
            self.started.elapsed().as_secs_f64() * (block_count - blocks_done) as f64 / blocks_done as f64;
        let percent = blocks_done * 100 / block_count;
        self.write(&format!("\r{}{percent:3} %, {seconds_left:.0} s left    ", self.label));
    }

    fn clear(&self) {
        self.write(&format!("\r{:50}\r", ""));
    }

    fn write(&self, text: &str) {
        if self.is_terminal {
            let mut output = std::io::stderr();
            let _ = output.write_all(text.as_bytes());
            let _ = output.flush();
        }
    }
}

fn cannot_write(folder: &Path, error: &std::io::Error) -> Error {
    error::new(
        Code::Denied,
        format!("cannot write to {}: {error}", folder.display()),
        "choose another folder with -o",
    )
}
