//! The page of `export --web`. Its own files are in `page/`; what it shows is in a list that is written for each export.
//!
//! A browser lets a page from a disk load neither modules nor data, so the list is a plain script.

use node::timeline::AlbumOrder;
use std::fmt::Write as _;
use std::sync::Arc;

use gallery_page::languages;

use super::entry::{Entry, public_id};
use super::folder::WebFolder;
use commands_core::prelude::*;

const FIXED_FILES: [(&str, &str); 5] = [
    ("book.css", gallery_page::BOOK_STYLE),
    ("start.js", languages::START_SCRIPT),
    ("page.css", include_str!("page/page.css")),
    ("timeline.js", include_str!("page/timeline.js")),
    ("viewer.js", include_str!("page/viewer.js")),
];
pub(super) const LIST_FILE: &str = "album.js";
/// How the mark begins by which a later export knows the page.
pub(super) const MARK_START: &str = album_import::PAGE_MARK_START;

/// The names and texts of the files beside the list.
pub(super) fn files() -> Vec<(&'static str, String)> {
    let mut files = languages::catalogs_for(FIXED_FILES.map(|(_, text)| text));
    files.extend(FIXED_FILES.map(|(name, text)| (name, text.to_owned())));
    let code = languages::LOOKUP_MODULE.replace("\nexport ", "\n");
    files.push(("language.js", format!("{{\n{code}window.language = {{ t, tn }};\n}}\n")));
    let code = gallery_page::BOOK_MODULE.replace("\nexport ", "\n");
    files.push(("book.js", format!("{{\n{code}window.bookElement = bookElement;\n}}\n")));
    files
}

#[derive(Clone, Serialize)]
pub(super) struct Heading {
    #[serde(skip)]
    id: String,
    /// The same for the albums that it continues, whose pages it takes over.
    #[serde(skip)]
    former_ids: Vec<String>,
    pub name: String,
    description: Option<String>,
}

impl Heading {
    pub(crate) fn of(node: &Snapshot, album: &Album) -> Self {
        let former_ids = node.predecessors_of(album.id()).iter().map(|id| public_id(&id.hex())).collect();
        let description = album.description().map(str::to_owned);
        Heading { id: public_id(&album.id().hex()), former_ids, name: album.name().to_owned(), description }
    }

    pub(crate) fn mark(&self) -> String {
        format!("{MARK_START}{}", self.id)
    }

    /// Whether a page that begins with this text is this album's.
    pub(crate) fn owns_page(&self, head: &str) -> bool {
        let mut ids = std::iter::once(&self.id).chain(&self.former_ids);
        ids.any(|id| head.contains(&format!("{MARK_START}{id}")))
    }
}

/// `ExportedImage` in `page/timeline.js` says what the fields mean.
#[derive(Serialize)]
struct ListedImage<'a> {
    id: &'a str,
    name: &'a str,
    taken: Option<String>,
    ratio: f32,
    #[serde(skip_serializing_if = "Option::is_none")]
    caption: Option<&'a str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    small: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    large: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    film: Option<ListedFilm>,
}

#[derive(Serialize)]
struct ListedFilm {
    file: Option<String>,
    live: bool,
    turn: u16,
}

impl<'a> ListedImage<'a> {
    /// `None` if the folder has nothing to show of it.
    fn of(entry: &'a Entry, folder: &WebFolder) -> Option<Self> {
        let if_there = |file: String| Some(file).filter(|file| folder.has(file));
        let (small, film_file) = (if_there(entry.small_file()), entry.film_file().and_then(if_there));
        if small.is_none() && (film_file.is_none() || !entry.is_film()) {
            return None;
        }
        let image = &entry.view.image;
        let shape = image.shape.as_ref().filter(|shape| shape.width > 0 && shape.height > 0);
        let ratio = shape.map_or(16.0 / 9.0, |shape| shape.width as f32 / shape.height as f32);
        let has_film = entry.is_film() || film_file.is_some();
        Some(ListedImage {
            id: &entry.id,
            name: &entry.view.name,
            taken: image.taken.as_deref().map(crdt::note::RoughDate::told),
            ratio: if entry.turn % 180 == 90 { ratio.recip() } else { ratio },
            caption: entry.caption.as_deref(),
            small,
            large: if_there(entry.large_file()),
            film: has_film.then(|| ListedFilm { file: film_file, live: !entry.is_film(), turn: entry.turn }),
        })
    }
}

/// The script with the list of those entries that the folder has, and their number.
pub(super) fn list(
    heading: &Heading,
    entries: &[Arc<Entry>],
    order: Option<&AlbumOrder>,
    folder: &WebFolder,
) -> (String, u64) {
    #[derive(Serialize)]
    struct List<'a> {
        #[serde(flatten)]
        heading: &'a Heading,
        images: Vec<ListedImage<'a>>,
        #[serde(skip_serializing_if = "Vec::is_empty")]
        chapters: Vec<crdt::order::Section>,
    }
    let (files, images): (Vec<_>, Vec<_>) =
        entries.iter().filter_map(|it| Some((it.file(), ListedImage::of(it, folder)?))).unzip();
    let list =
        List { heading, images, chapters: order.map(|order| order.sections(files)).unwrap_or_default() };
    // Only ASCII, since a web server may declare any encoding for it.
    let mut script = String::from("window.album = ");
    for unit in serde_json::to_string(&list).unwrap_or_default().encode_utf16() {
        match u8::try_from(unit) {
            Ok(byte) if byte.is_ascii() => script.push(char::from(byte)),
            _ => _ = write!(script, "\\u{unit:04x}"),
        }
    }
    (script + ";\n", list.images.len() as u64)
}

/// `index.html`. The addresses of the other files change with their content, so that no browser shows those of an earlier export.
pub(super) fn html(heading: &Heading, list: &str) -> String {
    let mut content = blake3::Hasher::new();
    for text in files().iter().map(|(_, text)| text.as_str()).chain([list]) {
        content.update(text.as_bytes());
    }
    let as_text = |c: char| match c.is_ascii_alphanumeric() || c == ' ' {
        true => c.to_string(),
        false => format!("&#{};", u32::from(c)),
    };
    include_str!("page/index.html")
        .replace("{mark}", &heading.mark())
        .replace("{version}", &content.finalize().to_hex()[..8])
        .replace("{name}", &heading.name.chars().map(as_text).collect::<String>())
}
