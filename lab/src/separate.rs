//! The command `calotype-lab separate`: takes a song apart into four *stems* (vocals, drums, bass and the rest) on this
//! machine, without a service. The crate `sound` does the work, block by block. This file checks the paths, shows the
//! progress, and stops at Ctrl-C.

use std::io::{IsTerminal as _, Write as _};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Instant;

use clap::Args;
use messages::Code;
use sound::{STEMS, Separator};

use crate::error::{self, Error, Result};
use crate::state::blocking;

/// Most threads that compute. Each takes about 130 MB of memory.
const THREADS_MAX: usize = 8;

/// Take a song apart into vocals, drums, bass and the rest
///
/// Writes vocals.flac, drums.flac, bass.flac and other.flac, which add up to the song. It needs no service.
#[derive(Args)]
#[command(after_help = "Example:
  calotype-lab separate song.mp3
  calotype-lab separate song.mp3 -o stems
  calotype-lab separate song.mp3 -o stems --models my-networks --force")]
pub struct Separate {
    /// Song to read: MP3, FLAC, WAV, AIFF, OGG or M4A
    #[arg(value_name = "SONG")]
    song: PathBuf,
    /// Folder to write to (default: SONG's name with -stems, in the current folder)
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
        let Separate { song, out, models, force } = self;
        std::fs::File::open(&song).map_err(|error| {
            error::new(
                Code::NotFound,
                format!("cannot read {}: {error}", song.display()),
                "give the path of a song",
            )
        })?;
        let default_folder =
            || format!("{}-stems", song.file_stem().unwrap_or_default().to_string_lossy()).into();
        let out: PathBuf = out.unwrap_or_else(default_folder);
        if !force {
            refuse_existing_stems(&out)?;
        }
        let is_new_folder = !out.exists();
        std::fs::create_dir_all(&out).map_err(|error| cannot_write(&out, &error))?;

        let is_interrupted = watch_for_ctrl_c();
        let (folder, song_name) = (out.clone(), song.display().to_string());
        let separated =
            blocking(move || separate_with_progress(&song, &folder, models.as_deref(), &is_interrupted))
                .await?;
        if is_new_folder && !matches!(separated, Ok(Some(_))) {
            // The folder was made for the stems, and there are none.
            let _ = std::fs::remove_dir(&out);
        }
        let separated = separated.map_err(|error| error_with_song_name(error, &song_name))?;
        let Some(separated) = separated else {
            eprintln!("stopped; nothing was written");
            // The exit status by which shells know that Ctrl-C ended a program.
            std::process::exit(130);
        };
        separated.files.iter().for_each(|path| println!("wrote {}", path.display()));
        if separated.lost_pieces > 0 {
            eprintln!(
                "the song is damaged: {} pieces of it could not be read and are left out",
                separated.lost_pieces
            );
        }
        Ok(())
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

/// Writes the stems into `folder`. Returns `None` if the user has interrupted it. It blocks its thread.
fn separate_with_progress(
    song: &Path,
    folder: &Path,
    models: Option<&Path>,
    is_interrupted: &AtomicBool,
) -> sound::Result<Option<sound::Separated>> {
    let separator = Separator::load(models)?;
    let threads = std::thread::available_parallelism().map_or(1, usize::from).min(THREADS_MAX);
    let progress_line =
        ProgressLine { started: Instant::now(), is_terminal: std::io::stderr().is_terminal() };
    // The work goes on while the callback returns true.
    sound::separate_file(song, folder, &separator, threads, |blocks_done, block_count| {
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
    started: Instant,
    is_terminal: bool,
}

impl ProgressLine {
    fn show(&self, blocks_done: u64, block_count: u64) {
        if blocks_done == 0 {
            return self.write("\r  0 % ");
        }
        let seconds_left =
            self.started.elapsed().as_secs_f64() * (block_count - blocks_done) as f64 / blocks_done as f64;
        let percent = blocks_done * 100 / block_count;
        self.write(&format!("\r{percent:3} %, {seconds_left:.0} s left    "));
    }

    fn clear(&self) {
        self.write(&format!("\r{:40}\r", ""));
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
