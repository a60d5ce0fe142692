//! The command `calotype-lab equalize`, a client of the service: it logs in, uploads a picture, follows the progress of the
//! work, and writes the result to a file.

use std::io::IsTerminal as _;
use std::path::{Path, PathBuf};

use clap::Args;
use lab_client::{File, Session, Wait};
use messages::Code;
use parking_lot::Mutex;
use platform::disk::Destination;
use tokio::signal::unix::{SignalKind, signal};

use crate::error::{self, Result};
use crate::output_format;
use crate::serve::PORT;

/// The exit status by which shells know that Ctrl-C ended a program.
const INTERRUPTED: i32 = 130;

/// Equalise the histogram of a picture, with all workers together
///
/// The result does not depend on the number of workers. The service keeps a copy, under FILE's name with -EQUALIZED. Ctrl-C
/// cancels the work, and removes the picture from the service.
#[derive(Args)]
#[command(after_help = "Example:
  calotype-lab equalize scan.jpg
  calotype-lab equalize scan.jpg -o even.jpg --service http://192.168.1.5:8480 --login-file me")]
pub(crate) struct Equalize {
    /// Picture to read
    #[arg(value_name = "FILE")]
    from: PathBuf,
    /// File to write; its ending chooses the format: .jpg, .png or .webp (default: FILE's name with -EQUALIZED, in the current folder)
    #[arg(short, long, value_name = "FILE")]
    out: Option<PathBuf>,
    /// Replace that file if it exists
    #[arg(long)]
    force: bool,
    /// Address of the service
    #[arg(long, value_name = "URL", default_value_t = format!("http://127.0.0.1:{PORT}"))]
    service: String,
    /// File with NAME:PASSWORD in its first line (default: ~/.config/calotype-lab/login)
    #[arg(long, value_name = "FILE")]
    login_file: Option<PathBuf>,
    /// How many pieces to cut the picture into (default: depends on its size and the workers)
    #[arg(long, value_name = "N")]
    parts: Option<u32>,
}

impl Equalize {
    pub(crate) async fn run(self) -> Result<()> {
        let bytes = std::fs::read(&self.from).map_err(|error| {
            error::new(
                Code::NotFound,
                format!("cannot read {}: {error}", self.from.display()),
                "give the path of a picture",
            )
        })?;
        if let Some(out) = &self.out {
            output_format::check_name(out, &bytes)?;
            Destination::new(out, self.force).check().map_err(|error| write_failure(out, &error))?;
        }

        let session = Session::open(&self.service, self.login_file.as_deref()).await?;

        let mut interrupt = signal(SignalKind::interrupt())?;
        let mut picture_id = None;
        let status = StatusLine::default();
        let outcome = tokio::select! {
            outcome = self.request(&session, &bytes, &mut picture_id, &status) => Some(outcome),
            _ = interrupt.recv() => None,
        };
        status.clear();

        let Some(outcome) = outcome else { exit_after_ctrl_c(&session, picture_id).await };
        let (file, result) = outcome?;
        let result_name = file.result_name.as_deref().unwrap_or_default();
        let out = self.out.unwrap_or_else(|| default_out(&self.from, result_name));
        let result = output_format::convert_for(&out, result).await?;
        Destination::new(&out, self.force).write(&result).map_err(|error| write_failure(&out, &error))?;
        println!("wrote {}", out.display());
        if let Some(note) = file.error {
            eprintln!("  {}", terminal::clean(&note));
        }
        Ok(())
    }

    /// Has the service equalise the picture, and returns its record and the result. Sets `picture_id` as soon as the service has it.
    async fn request(
        &self,
        session: &Session,
        bytes: &[u8],
        picture_id: &mut Option<String>,
        status: &StatusLine,
    ) -> Result<(File, Vec<u8>)> {
        let name = self.from.file_name().unwrap_or_default().to_string_lossy();
        let mut query = format!("name={}", crate::http::percent_encode(&name));
        if let Some(parts) = self.parts {
            query += &format!("&parts={parts}");
        }

        let on_wait = |wait: &Wait| status.show(wait);
        let id = picture_id.insert(session.equalize(&query, bytes, &on_wait).await?);
        let file = session.wait_for_end(id, &on_wait).await?;
        if file.result_name.is_none() {
            let why = file.error.unwrap_or_else(|| "it was cancelled".into());
            return Err(error::new(Code::Damaged, format!("{}: {why}", self.from.display()), ""));
        }

        let result = session.fetch_result(id, &on_wait).await?;
        Ok((file, result))
    }
}

fn write_failure(out: &Path, error: &std::io::Error) -> error::Error {
    if error.kind() == std::io::ErrorKind::AlreadyExists {
        let hint = "choose another file with -o, or replace it with --force";
        return error::new(Code::Exists, format!("{} exists already", out.display()), hint);
    }
    let hint = "the service still has the result; choose another file with -o";
    error::new(Code::Denied, format!("cannot write {}: {error}", out.display()), hint)
}

/// Removes the picture from the service, if it has arrived there, and ends the program.
async fn exit_after_ctrl_c(session: &Session, picture_id: Option<String>) -> ! {
    eprintln!("stopped; nothing was written");
    if let Some(id) = picture_id
        && let Err(failure) = session.forget_picture(&id).await
    {
        eprintln!("  the service may still have the picture: {}", terminal::clean(&failure.message));
    }
    std::process::exit(INTERRUPTED)
}

/// The file to write if the user has named none. Only the format is taken from the service's name for the result, as the service
/// must not choose which file is replaced.
fn default_out(from: &Path, result_name: &str) -> PathBuf {
    let stem = from.file_stem().unwrap_or_default().to_string_lossy();
    let ending =
        result_name.rsplit('.').next().filter(|ending| ["jpg", "gif", "webp", "mp4"].contains(ending));
    let ending = ending.unwrap_or("png");
    format!("{stem}-EQUALIZED.{ending}").into()
}

/// Tells the user what the command waits for. The percentage is shown only on a terminal, where the next one replaces it. Whatever
/// holds the work up gets a line of its own, so that a log has it too.
#[derive(Default)]
struct StatusLine {
    last_wait: Mutex<Option<Wait>>,
}

impl StatusLine {
    fn show(&self, wait: &Wait) {
        let last_wait = self.last_wait.lock().replace(wait.clone());
        if last_wait.as_ref() == Some(wait) {
            return;
        }

        self.clear();
        if !matches!(wait, Wait::Work { .. }) {
            eprintln!("{}", terminal::clean(&wait.to_string()));
        } else if std::io::stderr().is_terminal() {
            eprint!("{wait} ");
        }
    }

    /// Wipes the percentage away.
    fn clear(&self) {
        if std::io::stderr().is_terminal() {
            eprint!("\r        \r");
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_service_does_not_choose_which_file_is_written() {
        let out = |result_name: &str| default_out(Path::new("in/scan.a.jpeg"), result_name);
        assert_eq!(out("scan.a-EQUALIZED.jpg"), Path::new("scan.a-EQUALIZED.jpg"));
        assert_eq!(out("scan.a-EQUALIZED.png"), Path::new("scan.a-EQUALIZED.png"));
        assert_eq!(out("../.bashrc"), Path::new("scan.a-EQUALIZED.png"));
        assert_eq!(out("/etc/passwd.jpg"), Path::new("scan.a-EQUALIZED.jpg"));
    }
}
