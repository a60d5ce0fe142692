//! Lends images to other programs, such as the system's viewer. They never get the stored file: they get a read-only
//! copy with the image's own name.

use std::fs::File;
use std::io::Read as _;

use node::storage::blobs::{discard_if_damaged, reporting_bytes};
use platform::names::Style;
use store::BlobError;

use super::file_names::FILE_NAME_BYTES_MAX;
use commands_core::prelude::*;

/// An image whose bytes are on this machine.
pub struct LocalImage {
    /// The name that the album shows.
    pub name: String,
    /// The name that it was added with. Other images of the album may have the same one.
    pub file_name: String,
    pub hash: BlobHash,
    /// Degrees by which the album shows it turned.
    pub turn: u16,
}

impl LocalImage {
    pub(super) fn of(album: &Album, view: crdt::ImageView) -> Self {
        let hash = view.image.hash;
        LocalImage { name: view.name, file_name: view.image.name, hash, turn: album.turn(&hash) }
    }
}

/// Downloads the file of an image, unless it is here.
pub(super) async fn fetch(node: &Handle, image: &LocalImage, progress_sender: &ProgressSender) -> Result<()> {
    // A file that has vanished from the disk must stop counting as here, or it would not be fetched.
    let file = image.hash;
    if !node.blobs.has(&file.0) && node.with(move |node| node.engine.is_here(&file)).await? {
        discard_if_damaged(node, file).await;
    }

    commands_core::common::transfers::require(node, image.hash, &image.name, progress_sender).await
}

/// Makes a read-only copy of an image's bytes, and returns its path.
/// Errors: `not_found` if the bytes are not here or are damaged; `not_an_image`; `disk_full`.
pub async fn lend_copy(
    node: &Handle,
    name: &str,
    hash: BlobHash,
    progress_sender: Option<&ProgressSender>,
) -> Result<PathBuf> {
    let reporting =
        |sender: &ProgressSender| reporting_bytes(&node.blobs, sender.clone(), format!("preparing {name}"));
    let blobs = progress_sender.map_or_else(|| node.blobs.clone(), reporting);
    let image_name = name.to_owned();
    let copy_path = blocking(move || {
        let path = blobs.path(&hash.0).ok_or(BlobError::Missing { hash: hash.0 })?;
        let mut first_bytes = Vec::new();
        File::open(&path)
            .and_then(|file| file.take(codec::HEAD_BYTES).read_to_end(&mut first_bytes))
            .map_err(|source| BlobError::Io { path, source })?;
        // If the disk gave wrong bytes here, that does no harm: `lend` checks the bytes against their hash, and then makes no
        // copy.
        match codec::file_name_endings(&first_bytes) {
            Some(endings) => blobs.lend(&hash.0, &with_fitting_ending(&image_name, endings)).map(Some),
            None => Ok(None),
        }
    });
    // `Ok(None)`: the first bytes are not those of a known kind of picture, perhaps because they are damaged.
    match copy_path.await {
        Ok(Some(path)) => Ok(path),
        Ok(None) if discard_if_damaged(node, hash).await => Err(not_downloaded(name)),
        Ok(None) => Err(Failure::new(
            Code::NotAnImage,
            format!("{name} is not a picture that calotype knows, so it is not handed to other programs"),
            "\0/save NAME PATH writes the file as it is",
        )),
        Err(BlobError::Missing { .. } | BlobError::Corrupt { .. }) => {
            discard_if_damaged(node, hash).await;
            Err(not_downloaded(name))
        }
        Err(error) => Err(write_failure(&error)),
    }
}

fn not_downloaded(name: &str) -> Failure {
    let hint = "\0/sync fetches what online members have";
    Failure::new(Code::NotFound, format!("{name} is not downloaded yet"), hint)
}

/// The image's name as this system takes it, if it has one of the endings that fit its bytes; otherwise with the first of these
/// endings behind it. The system chooses a program by the ending, and a member may have called a picture `holiday.html`.
pub fn with_fitting_ending(name: &str, fitting: &[&str]) -> String {
    let name = Style::HERE.file_name(name);
    let ending = name.rsplit_once('.').map(|(_, ending)| ending.to_ascii_lowercase());
    if ending.is_some_and(|ending| fitting.contains(&ending.as_str())) {
        return name;
    }
    let usual = fitting.first().copied().unwrap_or_default();
    let stem = &name[..name.floor_char_boundary(FILE_NAME_BYTES_MAX - 1 - usual.len())];
    format!("{stem}.{usual}")
}

/// The failure for a file that could not be written.
pub fn write_failure(error: &BlobError) -> Failure {
    let (code, hint) = match error {
        _ if error.is_stop() => {
            return Failure::new(Code::Partial, "stopped; the file is not written", "start it again");
        }
        BlobError::DiskFull { .. } => (Code::DiskFull, "free some space and try again"),
        BlobError::Exists { .. } => (Code::Exists, "choose another name, or --force"),
        BlobError::Corrupt { .. } => (Code::Damaged, "other members will send it again"),
        _ => (Code::Denied, "check the folder and its permissions"),
    };
    Failure::new(code, error.to_string(), hint)
}

/// A folder for a file that ffmpeg writes. Dropping it deletes it.
pub fn temporary_folder() -> Result<tempfile::TempDir> {
    tempfile::tempdir().map_err(|error| {
        let hint = format!("check the folder for temporary files ({})", platform::dirs::TEMP_VARIABLE);
        Failure::new(Code::Denied, format!("cannot make a folder for the clip: {error}"), hint)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_lent_file_has_an_ending_that_fits_its_bytes() {
        let check = |name: &str, fitting: &[&str], expect: &str| {
            assert_eq!(with_fitting_ending(name, fitting), expect);
        };
        let jpeg = &["jpg", "jpeg"];
        check("sunset.jpg", jpeg, "sunset.jpg");
        check("DSC_0001.JPEG", jpeg, "DSC_0001.JPEG");
        check("sunset", &["png"], "sunset.png");
        check("sunset.jpg", &["png"], "sunset.jpg.png");
        check("holiday.html", jpeg, "holiday.html.jpg");
        check("run.desktop", &["bmp"], "run.desktop.bmp");
        check("jpg", jpeg, "jpg.jpg");
        let long = "写".repeat(85);
        check(&long, &["webp"], &format!("{}.webp", "写".repeat(83)));
        let fits = format!("{}.gif", "x".repeat(251));
        check(&fits, &["gif"], &fits);
    }
}
