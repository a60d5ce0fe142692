//! Checks that a file has the format which the extension of its typed name promises.
//!
//! An entry of an album is never converted to fit its name, since other members verify a version in the format that its original
//! implies. `save` converts only to JPEG, PNG and WebP, and not with `--original`. In all other cases the reply says what the file
//! really is, and how to convert it.
//! `apply`, `preview` and `compare` need no check, because they choose the format by the extension.

use std::io::Read as _;
use std::path::Path;

use album_import::IMAGE_ENDINGS;
use codec::Media;
use crdt::ShownNames;

use albums_commands::images::save::SavedFile;
use commands_core::arguments::offered_line::{flag_with_value, offered_line};
use commands_core::arguments::spaced_names::file_extension;
use commands_core::command::WrongExtension;
use commands_core::prelude::*;

/// Extensions that promise a format, besides those of photos and videos. The `Peter` of `St.Peter` promises nothing.
const OTHER_EXTENSIONS: [&str; 12] =
    ["zip", "tar", "gz", "tgz", "7z", "rar", "pdf", "svg", "psd", "ico", "html", "txt"];
/// The extensions of the formats to which `save` and `preview` convert.
const WRITABLE_EXTENSIONS: [&str; 4] = ["png", "jpg", "jpeg", "webp"];
/// A recipe that leaves every pixel as it is.
const NEUTRAL_RECIPE: &str = "brightness:0";

/// The warning for a command that has made this entry or file, if its name is misleading.
pub(super) async fn check(
    typed: TypedFile,
    album: Option<AlbumLabel>,
    reply: &Reply,
    node: &Handle,
) -> Option<WrongExtension> {
    match (typed, reply.get::<SavedFile>().cloned()) {
        (TypedFile::Entry(name), _) => check_entry(node, album, name).await,
        // The typed path may be the folder into which the file was saved.
        (TypedFile::Path(_), Some(saved)) => {
            blocking(move || check_path(Path::new(&saved.path), Some(&saved.name))).await
        }
        (TypedFile::Path(path), None) => blocking(move || check_path(&path, None)).await,
    }
}

/// The extension of a name in lower case, if it promises a format.
fn promised_extension(name: &str) -> Option<String> {
    let extension = file_extension(name)?.to_ascii_lowercase();
    let is_known = IMAGE_ENDINGS.iter().chain(&OTHER_EXTENSIONS).any(|known| *known == extension);
    is_known.then_some(extension)
}

/// What a file is, by its first bytes.
struct Content {
    format: String,
    /// The extensions that fit it, the usual one first.
    extensions: &'static [&'static str],
    is_picture: bool,
}

impl Content {
    /// `None` if the format is unknown, or if the path is no ordinary file.
    fn read(path: &Path) -> Option<Self> {
        // Opening a named pipe would wait for a writer.
        if !path.is_file() {
            return None;
        }

        let mut head = Vec::new();
        std::fs::File::open(path).ok()?.take(codec::HEAD_BYTES).read_to_end(&mut head).ok()?;
        if head.starts_with(b"PK") {
            return Some(Content { format: "ZIP".to_owned(), extensions: &["zip"], is_picture: false });
        }

        let extensions = codec::file_name_endings(&head)?;
        let media = Media::sniff(&head).ok();
        let format = match media {
            Some(media) => media.name().to_owned(),
            None => extensions.first()?.to_ascii_uppercase(),
        };
        Some(Content { format, extensions, is_picture: media.is_some() })
    }

    /// The name with the usual extension of this format.
    fn true_name(&self, name: &str) -> Option<String> {
        Some(format!("{}.{}", name.rsplit_once('.')?.0, self.extensions.first()?))
    }

    /// The command that writes an image in the format of this path.
    fn conversion(&self, image: &str, path: &str, mut flags: Vec<String>) -> Option<String> {
        let is_possible =
            self.is_picture && WRITABLE_EXTENSIONS.contains(&promised_extension(path)?.as_str());
        let format_of = |name: &str| promised_extension(name).map(|it| it.replace("jpeg", "jpg"));

        // `save` keeps the album's date and credits, but does not convert to the format that the image's own name promises.
        let line = match format_of(image) == format_of(path) {
            true => {
                flags.insert(0, flag_with_value("output", path));
                offered_line("\0/preview", &[image, NEUTRAL_RECIPE], &flags)
            }
            false => offered_line("\0/save", &[image, path], &flags),
        };
        is_possible.then_some(line)
    }
}

/// `image` is the name of the image that was saved there.
fn check_path(path: &Path, image: Option<&str>) -> Option<WrongExtension> {
    let name = path.display().to_string();
    let extension = promised_extension(&name)?;

    if path.is_dir() {
        let fix = "\0/export --zip FILE writes the images into one file".to_owned();
        return Some(WrongExtension { name, format: WrongExtension::FOLDER.to_owned(), fix });
    }

    let content = Content::read(path).filter(|content| !content.extensions.contains(&extension.as_str()))?;
    let fix = match image.and_then(|image| content.conversion(image, &name, vec!["--force".to_owned()])) {
        // It replaces the file that has just been saved.
        Some(conversion) => format!("{conversion} converts it"),
        None => format!("rename it to {}", quote_if_needed(&content.true_name(&name)?)),
    };
    Some(WrongExtension { name, format: content.format, fix })
}

async fn check_entry(node: &Handle, label: Option<AlbumLabel>, name: String) -> Option<WrongExtension> {
    let extension = promised_extension(&name)?;

    // Several entries may have the name. The one that was just added is the newest.
    let typed_name = name.clone();
    let find_entry = move |node: &Snapshot| {
        let album = node.album(label.as_deref()).ok()?;
        let entry = album.entry_refs().rev().find(|entry| entry.name() == typed_name)?;
        ShownNames::of(album).view(entry)
    };
    let view = node.read_snapshot(find_entry).await.ok()??;

    let path = node.blobs.path(&view.image.hash.0)?;
    let content = blocking(move || Content::read(&path)).await?;
    if content.extensions.contains(&extension.as_str()) {
        return None;
    }

    let renaming = offered_line("\0/renameImage", &[&view.name, &content.true_name(&name)?], &[]);
    let mut fix = format!("{renaming} corrects the name");

    // `preview` replaces a file that exists, and one with the entry's own name may well be in the user's folder.
    if let Some(conversion) = content.conversion(&view.name, &format!("converted-{name}"), Vec::new()) {
        fix += &format!(", and {conversion} writes a converted copy");
    }
    Some(WrongExtension { name: view.name, format: content.format, fix })
}
