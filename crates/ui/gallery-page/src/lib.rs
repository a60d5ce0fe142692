//! The pages' own files (HTML, CSS, JavaScript, icons). `build.rs` puts all of `assets/` into the program.
//!
//! There are three pages: the user's gallery, that of guests, and that of a published album. The crate `gallery-server` serves the first
//! two, a [`file()`] at a time. The crate `commands` puts the [`published()`] page on a web space. `modules` joins their scripts,
//! and [`languages`] has their texts. A [`television`] gets a fourth, plainer page, and a browser without access a [`refusal`].

#![cfg_attr(test, allow(clippy::unwrap_used))]

pub mod languages;
mod modules;
pub mod refusal;
pub mod television;

use std::borrow::Cow;
use std::collections::BTreeMap;

/// Each file's path within `assets/` and its content, sorted by path.
const FILES: &[(&str, &[u8])] = include!(concat!(env!("OUT_DIR"), "/page_files.rs"));

/// The module that lays an album out as a book, and its style sheet. An exported page has them too.
pub const BOOK_MODULE: &str = include_str!("../assets/book/pages.js");
/// See [`BOOK_MODULE`].
pub const BOOK_STYLE: &str = include_str!("../assets/book/pages.css");

const START: &str = "languages/start.js";
const WORKER: &str = "published/worker.js";
const JAVASCRIPT: &str = "text/javascript; charset=utf-8";

/// A file as a browser gets it.
pub struct PageFile {
    /// The value of the header `Content-Type`.
    pub content_type: &'static str,
    /// A module comes joined with those that it imports.
    pub content: Cow<'static, [u8]>,
}

impl PageFile {
    fn script(code: String) -> Self {
        PageFile { content_type: JAVASCRIPT, content: code.into_bytes().into() }
    }
}

/// The file of the page with this path, if there is one.
pub fn file(path: &str) -> Option<PageFile> {
    if let Some(catalog) = path.strip_prefix("languages/").and_then(languages::catalog) {
        return Some(PageFile::script(catalog));
    }
    let content = content_of(path)?;
    let content_type = match path.rsplit_once('.')?.1 {
        "js" if is_module(path) => return Some(PageFile::script(modules::joined(path))),
        "js" => JAVASCRIPT,
        "html" => "text/html; charset=utf-8",
        "css" => "text/css; charset=utf-8",
        "json" => "application/json",
        "webmanifest" => "application/manifest+json",
        "svg" => "image/svg+xml",
        "png" => "image/png",
        _ => return None,
    };
    Some(PageFile { content_type, content: content.into() })
}

/// The files of a published album's page, by their names on the host.
pub fn published() -> Vec<(String, Vec<u8>)> {
    published_with(modules::requested_from(modules::PUBLISHED, &[modules::ANSWERS]))
}

/// The same for a link that takes answers. `storage_origin` is where they are sent, if that is not the page's own origin.
pub fn published_for_answers(storage_origin: Option<&str>) -> Vec<(String, Vec<u8>)> {
    let mut files = published_with(modules::requested_from(modules::PUBLISHED, &[]));

    if let Some(origin) = storage_origin
        && let Some((_, page)) = files.iter_mut().find(|(name, _)| name == "index.html")
    {
        let policy = format!("default-src 'self'; connect-src 'self' {origin};");
        *page = text_of("published.html").replacen("default-src 'self';", &policy, 1).into_bytes();
    }
    files
}

fn published_with(scripts: BTreeMap<String, String>) -> Vec<(String, Vec<u8>)> {
    let sources = || scripts.values().map(String::as_str).chain([text_of("published.html")]);
    let is_used_style = |path: &str| {
        let name = format!("{}\"", path.rsplit('/').next().unwrap_or(path));
        path.ends_with(".css") && sources().any(|source| source.contains(&name))
    };
    let mut files = Vec::new();
    for &(path, content) in FILES {
        let name = match path {
            "published.html" => "index.html",
            WORKER | "published/manifest.json" => path.trim_start_matches("published/"),
            _ if path == START || path.starts_with("icon") || is_used_style(path) => path,
            _ => continue,
        };
        files.push((name.to_owned(), content.to_vec()));
    }
    let catalogs = languages::catalogs_for(sources()).into_iter();
    let catalogs = catalogs.map(|(name, script)| (format!("languages/{name}"), script));
    files.extend(catalogs.chain(scripts).map(|(name, script)| (name, script.into_bytes())));
    files
}

fn is_module(path: &str) -> bool {
    path.ends_with(".js") && ![START, WORKER].contains(&path) && !path.starts_with(television::FOLDER)
}

fn content_of(path: &str) -> Option<&'static [u8]> {
    Some(FILES[FILES.binary_search_by_key(&path, |(path, _)| path).ok()?].1)
}

/// Empty if there is no such text.
fn text_of(path: &str) -> &'static str {
    content_of(path).and_then(|content| std::str::from_utf8(content).ok()).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_link_that_takes_answers_has_their_scripts_and_texts() {
        let has = |files: &[(String, Vec<u8>)], text: &str| {
            files
                .iter()
                .any(|(name, content)| name.contains(text) || String::from_utf8_lossy(content).contains(text))
        };
        let plain = published();
        let for_answers = published_for_answers(Some("https://storage.example.org"));

        for text in
            ["ECDH", "answers.css", "What you have sent", "connect-src 'self' https://storage.example.org;"]
        {
            assert!(!has(&plain, text) && has(&for_answers, text), "{text}");
        }
    }

    #[test]
    fn a_published_page_has_what_it_names_and_its_first_screen_is_small() {
        let files: BTreeMap<String, Vec<u8>> = published().into_iter().collect();
        let links = [" href=\"", " src=\""].map(|start| text_of("published.html").split(start).skip(1));
        let named = links.into_iter().flatten().map(|rest| rest.split_once('"').unwrap().0);
        let size = |name: &str| files.get(name).expect(name).len();
        let bytes: usize = named.chain(["index.html", "languages/fr.js"]).map(size).sum();
        assert!((50_000..280_000).contains(&bytes), "{bytes}");
        assert!(
            ["worker.js", "viewer/viewer.js", "viewer/viewer.css"].into_iter().all(|name| size(name) > 0)
        );
        assert!(!files.contains_key("main.js") && !files.contains_key("trash/trash.css"));
    }
}
