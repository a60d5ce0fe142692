//! The command `calotype-lab equalize`, a client of the service: it logs in, uploads a picture, follows the progress of the
//! work, and writes the result to a file.

use std::path::{Path, PathBuf};

use clap::Args;
use lab_client::{Client, File};
use messages::Code;

use crate::error::{self, Error, Result};
use crate::serve::PORT;

/// Equalise the histogram of a picture, with all workers together
///
/// The result does not depend on the number of workers. The service keeps a copy, under FILE's name with -EQUALIZED.
#[derive(Args)]
#[command(after_help = "Example:
  calotype-lab equalize scan.jpg
  calotype-lab equalize scan.jpg -o even.jpg --service http://192.168.1.5:8480 --login-file me")]
pub struct Equalize {
    /// Picture to read
    #[arg(value_name = "FILE")]
    from: PathBuf,
    /// File to write (default: FILE's name with -EQUALIZED, in the current folder)
    #[arg(short, long, value_name = "FILE")]
    out: Option<PathBuf>,
    /// Address of the service
    #[arg(long, value_name = "URL", default_value_t = format!("http://127.0.0.1:{PORT}"))]
    service: String,
    /// File with NAME:PASSWORD in its first line (default: an account that is made for you)
    #[arg(long, value_name = "FILE")]
    login_file: Option<PathBuf>,
    /// How many pieces to cut the picture into (default: depends on its size and the workers)
    #[arg(long, value_name = "N")]
    parts: Option<u32>,
}

impl Equalize {
    pub async fn run(self) -> Result<()> {
        let bytes = std::fs::read(&self.from).map_err(|error| {
            error::new(
                Code::NotFound,
                format!("cannot read {}: {error}", self.from.display()),
                "give the path of a picture",
            )
        })?;
        let client = lab_client::sign_in(&self.service, self.login_file.as_deref()).await?;
        let name = self.from.file_name().unwrap_or_default().to_string_lossy();
        let mut path = format!("/equalize?name={}", crate::http::percent_encode(&name));
        if let Some(parts) = self.parts {
            path += &format!("&parts={parts}");
        }
        let file: File = client.post(&path, "application/octet-stream", &bytes).await?.json().await?;
        let file = wait_for_result(&client, &file.file_id).await?;
        let Some(result_name) = &file.result_name else {
            let why = file.error.unwrap_or_else(|| "it was cancelled".into());
            return Err(error::new(Code::Damaged, format!("{}: {why}", self.from.display()), ""));
        };
        let mut result = client.get(&format!("/files/{}/content", file.file_id)).await?.bytes().await?;
        let out = self.out.unwrap_or_else(|| default_out(&self.from, result_name));
        if result_name.ends_with(".jpg")
            && out.extension().is_some_and(|ending| ending.eq_ignore_ascii_case("png"))
        {
            result = convert_to_png(&result).await?;
        }
        std::fs::write(&out, result).map_err(|error| {
            let hint = "the service still has the result; choose another file with -o";
            error::new(Code::Denied, format!("cannot write {}: {error}", out.display()), hint)
        })?;
        println!("wrote {}", out.display());
        if let Some(note) = file.error {
            eprintln!("  {}", terminal::clean(&note));
        }
        Ok(())
    }
}

/// The service answers a photo with a JPEG, but a file that the user has named `.png` must be a PNG.
async fn convert_to_png(jpeg: &[u8]) -> Result<Vec<u8>> {
    let picture = decoder::Decoder::own().decode(jpeg).await.map_err(|error| error::explained(&error))?;
    let png = codec::encode_file(codec::Media::Png, &picture.decoded.raster, &picture.decoded.metadata);
    Ok(png.map_err(|error| error::explained(&error))?.bytes)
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

/// Waits for the end of the work. On a terminal it shows the progress meanwhile.
async fn wait_for_result(client: &Client, id: &str) -> Result<File> {
    use std::io::{IsTerminal as _, Write as _};
    let mut events = client.get(&format!("/files/{id}/events")).await?;
    let mut output = std::io::stderr();
    let is_terminal = output.is_terminal();
    while let Some(lab_client::Event { name, data }) = events.next_event().await? {
        let Ok(file) = serde_json::from_str::<File>(&data) else { continue };
        if is_terminal {
            let _ = write!(output, "\r{:3} % ", file.progress);
            let _ = output.flush();
        }
        if name == "done" || name == "failed" {
            if is_terminal {
                let _ = write!(output, "\r      \r");
            }
            return Ok(file);
        }
    }
    Err(Error::from(messages::Failure::new(
        Code::Unreachable,
        "the connection to the service ended before the result came",
        "the work goes on as soon as the service is back; try again to get the result",
    )))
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
