//! Texts about images in lists: their rating, what is special about them, and which part of a list is shown.

use crdt::note::RoughDate;
use node::photos::PhotoCount;
use terminal::table::Cell;

use crate::prelude::*;

/// The first row of a table, which says what its columns are.
pub fn heads(paint: Paint, cells: impl IntoIterator<Item = Cell>) -> Vec<Cell> {
    cells.into_iter().map(|cell| cell.paint(|t| paint.dim(t))).collect()
}

/// The lines of a caption, a comment or a description, cleaned. Each is whole if it keeps to the limit of such texts.
pub fn word_lines(text: &str) -> impl Iterator<Item = String> {
    let cut = |line: &str| match line.char_indices().nth(crdt::limits::WORDS_BYTES_MAX) {
        Some((end, _)) => format!("{}…", &line[..end]),
        None => line.to_owned(),
    };
    text.lines().map(move |line| cut(&terminal::clean::clean_uncut(line)))
}

/// The day on which an image was taken, or `-`.
pub fn day_text(taken: Option<&str>) -> String {
    taken.map_or("-".to_owned(), |taken| RoughDate::told(taken).chars().take(10).collect())
}

/// The same with the time of day, if that is known: `2024-07-14 18:30:05`.
pub fn taken_text(taken: &str) -> String {
    RoughDate::told(taken).replacen('T', " ", 1)
}

/// The mean and the number of ratings: `4.50 (2)`, or `-` if nobody has rated the image.
pub fn rating_text(rating: &Rating) -> String {
    match rating.mean {
        Some(mean) => format!("{mean:.2} ({})", rating.count),
        None => "-".to_owned(),
    }
}

/// A note about images on hold. They are not listed, as whoever added them had no right to, and may wonder why.
pub fn hold_note(image_count: u64) -> String {
    match image_count {
        0 => String::new(),
        n => format!("{} on hold; \0/held tells why\n", human::files(n)),
    }
}

/// Which part of an album's images a list shows.
pub struct ListPart<'a> {
    pub album: &'a str,
    pub shown_count: u64,
    /// How many matching images come before these.
    pub offset: u64,
    /// How many images match the flags.
    pub total: u64,
    /// How many files the album has.
    pub in_album: u64,
    /// How many photos it has, if the list is one of photos.
    pub photos: Option<PhotoCount>,
}

impl ListPart<'_> {
    /// `12 photos`, or `15 files`.
    pub fn whole(&self) -> String {
        self.photos.map_or_else(|| human::files(self.in_album), |photos| photos.to_string())
    }

    /// A note that says which part it is, if it is not the whole list; and the next step to suggest.
    pub fn note_and_next(&self) -> (String, Option<String>) {
        let Self { shown_count, offset, total, in_album, .. } = *self;
        let album = clean(self.album);
        if in_album == 0 {
            return (format!("{album} has no photos yet\n"), Some("\0/addImage PATH".to_owned()));
        }
        if total == 0 {
            let note = format!("none of {} in {album} matches\n", self.whole());
            let next = "\0/getImages shows all, \0/tags the tags, \0/places the places; --name has to match the whole name, as in --name '*set*'";
            return (note, Some(next.to_owned()));
        }
        let rows = if self.photos.is_some() { "photos" } else { "files" };
        let next_offset = offset.saturating_add(shown_count);
        let first = human::group_digits(offset.saturating_add(1));
        let (last, all) = (human::group_digits(next_offset), human::group_digits(total));
        let note = if shown_count == 0 {
            format!("nothing after --offset {offset}: the list ends at {all}\n")
        } else if next_offset < total {
            format!("{rows} {first} to {last} of {all}; --offset {next_offset} shows the next ones\n")
        } else if offset > 0 {
            format!("{rows} {first} to {last} of {all}\n")
        } else {
            String::new()
        };
        (note, None)
    }
}

/// What is special about an image: `sepia of sunset.jpg, verified, downloading`.
pub fn remarks(image: &ImageEntry) -> String {
    // The entry does not tell whether a backup has the original, so this does not call it lost.
    remarks_with(image, || "no member has the original".to_owned())
}

/// As [`remarks`]. `without_original` gives the remark for an image whose original no member has.
pub fn remarks_with(image: &ImageEntry, without_original: impl FnOnce() -> String) -> String {
    let mut remarks = Vec::new();
    remarks.extend(version_text(image));
    if let Some(restorer) = &image.restored_by {
        remarks.push(format!("restored by {}", shorten(restorer, USER_NAME_COLUMNS)));
    }
    match image.verified {
        Some(true) => remarks.push("verified".to_owned()),
        Some(false) => remarks.push("NOT what its recipe gives".to_owned()),
        None => {}
    }
    if image.turn > 0 {
        remarks.push(format!("turned {}°", image.turn));
    }
    if image.damaged {
        remarks.push("damaged".to_owned());
    }
    match &*image.state {
        "ready" => {}
        "fetching" => remarks.push("downloading".to_owned()),
        "missing" if image.lost => remarks.push(without_original()),
        // An entry counts only computers, and a vault may have the file.
        "missing" if image.preview_only && image.lacks_copy() => {
            remarks.push("preview only, on no known computer".to_owned())
        }
        "missing" if image.preview_only => remarks.push("preview only".to_owned()),
        "missing" if image.media.is_none() && image.copies == 0 => {
            remarks.push("nobody has brought its file".to_owned())
        }
        "missing" => remarks.push("not downloaded yet".to_owned()),
        other => remarks.push(shorten(other, 20)),
    }
    if !image.albums.is_empty() {
        let names: Vec<String> = image.albums.iter().map(|album| shorten(&album.name, 40)).collect();
        remarks.push(format!("in {}", human::list_names(&names, 5)));
    }
    remarks.join(", ")
}

/// For a filtered version of another image: `sepia of sunset.jpg`.
pub fn version_text(image: &ImageEntry) -> Option<String> {
    image.version_of.as_ref()?;
    let source = match &image.source {
        Some(name) => shorten(name, IMAGE_NAME_COLUMNS),
        None => match &image.removed_source {
            Some(name) => format!("{} (removed)", shorten(name, IMAGE_NAME_COLUMNS)),
            None => "a photo that the album lacks".to_owned(),
        },
    };
    let recipe = shorten(image.recipe.as_deref().unwrap_or("version"), 40);
    Some(format!("{recipe} of {source}{}", unverifiable_mark(image)))
}

/// Marks a version that another program has made, such as an algorithm of a job service. Empty for other images.
pub fn unverifiable_mark(image: &ImageEntry) -> &'static str {
    let is_video = image.media.as_deref().is_some_and(|media| media.starts_with("video/"));

    if image.recipe.as_deref().is_some_and(|recipe| is_video || lab_client::AlgorithmCall::is_in(recipe)) {
        ", not verifiable"
    } else {
        ""
    }
}
