//! The route `GET /workloads/ID/zip`: sends all filtered pictures of a workload (a group of pictures that got the same
//! filter) as one ZIP file.
//!
//! The file is never whole in memory. A thread loads one picture after the other and writes the ZIP format into a channel,
//! from which the answer's body reads.

use std::collections::HashSet;
use std::io::{Seek, SeekFrom, Write};

use axum::body::{Body, Bytes};
use axum::extract::{Path, State};
use axum::http::header;
use axum::response::{IntoResponse as _, Response};
use messages::Code;
use tokio::runtime::Handle;
use tokio::sync::mpsc;
use zip::write::{PreparedZipFile, SimpleFileOptions};
use zip::{CompressionMethod, ZipWriter};

use super::{Account, download};
use crate::error::{self, Result, internal};
use crate::records::{self, StoredPicture};
use crate::state::Lab;

/// How many pieces of a ZIP file are made ahead of the client that receives it.
const ZIP_PIECES_AHEAD: usize = 4;
/// Size of such a piece, in bytes.
const ZIP_PIECE_BYTES: usize = 256 << 10;

pub(crate) async fn zip(
    State(lab): State<Lab>,
    Account(account): Account,
    Path(id): Path<String>,
) -> Result<Response> {
    let results = lab.run(move |sql| records::list_results(sql, &account, &id)).await?;
    if results.is_empty() {
        return Err(error::new(
            Code::NotFound,
            "this workload has no results yet",
            "GET /workloads/ID shows how far it is",
        ));
    }
    let runtime = Handle::current();
    let body = zip_body(results, move |hash| runtime.block_on(lab.load(hash)));
    let headers = [
        (header::CONTENT_TYPE, "application/zip"),
        (header::CONTENT_DISPOSITION, "attachment; filename=\"calotype.zip\""),
    ];
    Ok((headers, body).into_response())
}

/// Makes the ZIP file on a thread of its own. If a picture cannot be loaded, the answer breaks off.
fn zip_body(results: Vec<StoredPicture>, load: impl Fn(&str) -> Result<Vec<u8>> + Send + 'static) -> Body {
    let (sender, pieces) = mpsc::channel(ZIP_PIECES_AHEAD);
    tokio::task::spawn_blocking(move || {
        let out = std::io::BufWriter::with_capacity(ZIP_PIECE_BYTES, ChannelWriter(sender.clone()));
        // The usual reason is a client that has closed the connection, so this is no warning.
        if let Err(error) = write_zip(out, &results, load) {
            tracing::debug!("a ZIP file was not finished: {}", error.0);
            let _ = sender.blocking_send(Err(std::io::Error::other(error.0.message)));
        }
    });
    download::body_from_pieces(pieces)
}

/// Writes the ZIP file. Its pictures are compressed already, so they are stored as they are.
fn write_zip(
    out: impl Write,
    results: &[StoredPicture],
    load: impl Fn(&str) -> Result<Vec<u8>>,
) -> Result<()> {
    // Not `new_stream`: that puts each size behind its file, which Java's ZipInputStream refuses for stored files.
    let mut zip = ZipWriter::new(ForwardOnly { out, position: 0 });
    let mut names = HashSet::new();
    let zip_error = |error: zip::result::ZipError| internal(error.to_string());
    for stored in results {
        let bytes = load(&stored.hash)?;
        let options = SimpleFileOptions::default().compression_method(CompressionMethod::Stored);
        let options = options.last_modified_time(local_time(stored.created).unwrap_or_default());
        let file = PreparedZipFile::from_data(unique_name(&mut names, &stored.name), options, &bytes);
        zip.add_prepared_file(file.map_err(zip_error)?).map_err(zip_error)?;
    }
    zip.finish().map_err(zip_error)?.flush()?;
    Ok(())
}

/// A ZIP file states its times without a zone. They are in that of this machine.
fn local_time(ms: i64) -> Option<zip::DateTime> {
    let time = jiff::tz::TimeZone::system().to_datetime(jiff::Timestamp::from_millisecond(ms).ok()?);
    let [month, day, hour, minute, second] =
        [time.month(), time.day(), time.hour(), time.minute(), time.second()].map(|number| number as u8);
    zip::DateTime::from_date_and_time(time.year() as u16, month, day, hour, minute, second).ok()
}

/// Tells a writer where it is, and refuses to go anywhere else.
struct ForwardOnly<W> {
    out: W,
    position: u64,
}

impl<W: Write> Write for ForwardOnly<W> {
    fn write(&mut self, bytes: &[u8]) -> std::io::Result<usize> {
        self.out.write(bytes).inspect(|written| self.position += *written as u64)
    }

    fn flush(&mut self) -> std::io::Result<()> {
        self.out.flush()
    }
}

impl<W> Seek for ForwardOnly<W> {
    fn seek(&mut self, to: SeekFrom) -> std::io::Result<u64> {
        let stays = [SeekFrom::Current(0), SeekFrom::End(0), SeekFrom::Start(self.position)].contains(&to);
        if stays { Ok(self.position) } else { Err(std::io::ErrorKind::NotSeekable.into()) }
    }
}

/// Gives the second `a.png` the name `a (2).png`, and so on.
fn unique_name(names: &mut HashSet<String>, name: &str) -> String {
    let (stem, ending) = name.rsplit_once('.').unwrap_or((name, ""));
    let mut numbered_names = (2..).map(|number| format!("{stem} ({number}).{ending}"));
    let mut candidate = name.to_owned();
    while !names.insert(candidate.to_lowercase()) {
        candidate = numbered_names.next().unwrap_or_default();
    }
    candidate
}

/// Sends what is written to it, for [`download::body_from_pieces`].
struct ChannelWriter(mpsc::Sender<std::io::Result<Bytes>>);

impl Write for ChannelWriter {
    fn write(&mut self, bytes: &[u8]) -> std::io::Result<usize> {
        let no_reader = |_| std::io::Error::from(std::io::ErrorKind::BrokenPipe);
        self.0.blocking_send(Ok(Bytes::copy_from_slice(bytes))).map_err(no_reader)?;
        Ok(bytes.len())
    }

    fn flush(&mut self) -> std::io::Result<()> {
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_zip_file_without_all_its_pictures_breaks_off() {
        let picture = |name: &str| StoredPicture {
            name: name.into(),
            media: "image/png".into(),
            hash: name.into(),
            created: 0,
        };
        let results = vec![picture("here.png"), picture("lost.png")];
        let load = |hash: &str| if hash == "here.png" { Ok(vec![7]) } else { Err(internal("it is lost")) };
        assert!(axum::body::to_bytes(zip_body(results, load), usize::MAX).await.is_err());
    }
}
