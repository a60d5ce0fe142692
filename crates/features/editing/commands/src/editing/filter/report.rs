//! What the command `filter` answers, as data and as text: [`FilteredImage`] for one image, [`FilteredImages`] for `--all`.
//! A *version* is the image that a recipe of filters makes of a *source* image.

use crate::editing::lab_hints::warn_of_filter_in_text;
use crate::editing::nobody::NobodyFound;
use crate::editing::together::{self, Share};
use crate::editing::versions::upright::Wording;
use albums_commands::images::adding::KnownEntry;
use commands_core::entrances::announcements::{HideWarning, Publication};
use commands_core::prelude::*;
use commands_core::printing::page;
use commands_core::selection::entries::{unverifiable_mark, version_text};

reply_forms! {
    pub enum FilterReply {
        One(FilteredImage),
        Many(FilteredImages),
    }
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct FilteredImage {
    pub album: String,
    /// The new entry, or the known one where it was made before.
    pub image: ImageEntry,
    pub source: String,
    /// `false`: this very version was here already.
    pub new: bool,
    #[serde(flatten)]
    pub remarks: FilterRemarks,
}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct FilteredImages {
    pub album: String,
    pub recipe: String,
    pub made: Vec<ImageEntry>,
    /// Images that have this version already.
    pub already: Vec<KnownVersion>,
    pub failed: Vec<FailedVersion>,
    /// Number of images that were to be filtered.
    pub total: u64,
    /// How many images were not filtered because the work was stopped.
    pub left: u64,
    /// Who made how much, where members helped.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub shares: Vec<Share>,
    /// After the gallery's editor has saved: the links that showed an edit, and now show what has replaced it.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub replacement_seen_by: Vec<Publication>,
    #[serde(flatten)]
    pub remarks: FilterRemarks,
    /// Id of the command, hex, if it wrote something. Only the gallery reads it.
    #[serde(skip)]
    pub command: Option<String>,
}

/// A version that was in the album before.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct KnownVersion {
    /// Name of the image that it was made of.
    pub source: String,
    pub name: String,
    pub hash: Hex<BlobHash>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct FailedVersion {
    pub source: String,
    pub code: Code,
    pub message: String,
    pub hint: String,
}

impl FailedVersion {
    pub(super) fn new(source: String, failure: Failure) -> Self {
        FailedVersion { source, code: failure.code, message: failure.message, hint: failure.hint }
    }
}

impl From<KnownEntry> for KnownVersion {
    fn from(KnownEntry { source, name, hash }: KnownEntry) -> Self {
        KnownVersion { source, name, hash }
    }
}

/// What else there is to say of new versions. It is a part of the replies of `filter` and `stage`.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct FilterRemarks {
    #[serde(flatten)]
    pub nobody: NobodyFound,
    /// The photos of which only the first frame or page was filtered.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub first_frame_only: Vec<String>,
    /// The image that has the very bytes of the result, though it was not made of this photo.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub same_file_as: Option<String>,
    /// With `--show`: the photos that show another picture now.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub edited: Vec<String>,
    /// With `--show`: the photos that show their originals, since their edits have no step left.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub unedited: Vec<String>,
    /// With `--show`: the earlier edits that went to the trash.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub replaced: Vec<String>,
    #[serde(flatten)]
    pub hide: HideWarning,
    /// With `--separate`: the links that may show the new photos.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub public_links: Vec<String>,
    /// With `--lab`: what the job service says about its results, such as that an animation became a still picture.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub lab_notes: Vec<String>,
    /// With `--show` and many photos: those that were skipped because the recipe does not change them.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub unchanged: Vec<String>,
    /// Offers a better recipe, if this one hardly shows.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub hint: Option<String>,
}

impl FilterRemarks {
    pub(crate) fn warnings(&self) -> Vec<String> {
        let mut warnings = Vec::from_iter(self.nobody.note());
        warnings.extend(page::first_frame_note(&self.first_frame_only));
        warnings.extend(self.hide.warnings());
        warnings.extend(self.lab_notes.iter().map(|note| clean(note).to_string()));

        if !self.public_links.is_empty() {
            let links = self.public_links.join(", ");
            warnings.push(format!("new photos may be seen by whoever has {}", clean(&links)));
        }
        warnings.extend(self.hint.clone());
        warnings
    }

    /// Adds the remarks to the hint of a failure.
    pub(super) fn add_to_hint(&self, mut failure: Failure) -> Failure {
        failure.hint.extend(self.unchanged_text().map(|text| format!("; {text}")));
        failure.hint.extend(self.warnings().iter().map(|warning| format!("; {warning}")));
        failure
    }

    fn unchanged_text(&self) -> Option<String> {
        match self.unchanged.len() {
            0 => None,
            1 => Some("1 photo needs no change".to_owned()),
            count => Some(format!("{count} photos need no change")),
        }
    }

    /// Ends the page of one image or of many.
    fn finish(&self, mut page: Page) -> Page {
        page.out.extend(self.unchanged_text().map(|text| text + "\n"));

        if !self.edited.is_empty() {
            page.next = Some("\0/undo takes it back".to_owned());
        }
        if !self.unedited.is_empty() {
            page.out +=
                &format!("the album shows the original of {}\n", human::list_names(&self.unedited, 5));
        }

        page.notes.extend(self.warnings().iter().map(|warning| format!("{warning}\n")));
        page
    }
}

impl FilteredImages {
    /// The command's result. If some images could not be filtered, it is a failure that also carries what was made. If the
    /// user stopped the work, it is no failure.
    pub fn into_result(mut self, wording: Wording) -> Result<FilteredImages> {
        let Some(first) = self.failed.first().filter(|_| self.left == 0) else {
            return Ok(self);
        };
        // Images that needed no change are in none of the lists, but count as done.
        let failed_count = self.failed.len();
        let is_nothing_done =
            self.made.is_empty() && self.already.is_empty() && failed_count as u64 >= self.total;
        let mut failure = if is_nothing_done {
            let message = match failed_count {
                1 => format!("{}: {}", first.source, first.message),
                count => format!("none of {count} files could be filtered"),
            };
            Failure::new(first.code, message, first.hint.clone())
        } else {
            let message = format!("{failed_count} of {} could not be filtered", self.total);
            Failure::new(Code::Partial, message, "the others are made; see each message")
        };
        // People read the hint last, so the warnings stand there. The gallery has places of its own for them.
        if wording != Wording::Editor {
            failure = self.remarks.add_to_hint(failure);
            self.remarks = FilterRemarks {
                edited: std::mem::take(&mut self.remarks.edited),
                ..FilterRemarks::default()
            };
        }
        Err(failure.with_reply(self))
    }
}

impl Show for FilteredImage {
    fn changed_photo_count(&self) -> Option<u64> {
        Some(1)
    }

    fn warning(&self) -> Option<String> {
        warn_of_filter_in_text(self.image.recipe.as_deref()?)
    }

    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        self.page_of(true)
    }

    /// The name of a new version tells its source and its recipe.
    fn brief_page(&self, _paint: Paint) -> Option<Page> {
        let is_usual_version = self.image.recipe.is_some() && unverifiable_mark(&self.image).is_empty();
        is_usual_version.then(|| self.page_of(false))
    }
}

impl FilteredImage {
    fn page_of(&self, describes_version: bool) -> Page {
        let remarks = &self.remarks;
        let name = shorten(&self.image.name, IMAGE_NAME_COLUMNS);
        let source = shorten(&self.source, IMAGE_NAME_COLUMNS);
        let recipe = shorten(self.image.recipe.as_deref().unwrap_or("a separate photo made"), RECIPE_COLUMNS);
        if !remarks.unedited.is_empty() {
            return remarks.finish(Page::default());
        }
        if let [photo] = &remarks.edited[..] {
            let is_long = |whole: &&str| whole.len() > RECIPE_COLUMNS;
            let summary = self.image.recipe.as_deref().filter(is_long).map(filters::edit::summary);
            let recipe = summary.map_or(recipe, |summary| shorten(&summary, RECIPE_COLUMNS));
            let out = format!(
                "edited {} in {}: {recipe}\n",
                shorten(photo, IMAGE_NAME_COLUMNS),
                clean(&self.album)
            );
            return remarks.finish(Page { out, notes: self.warning().unwrap_or_default(), next: None });
        }
        if !self.new {
            let open = format!("\0/open {}", as_argument(&self.image.name));
            let out = match &remarks.same_file_as {
                Some(other) => format!("nothing was added: the result is the same file as {}", clean(other)),
                None => format!("{name} is {recipe} of {source} already"),
            };
            return remarks.finish(page_with_next(out, open));
        }
        let (size, mark) = (human::bytes(self.image.size), unverifiable_mark(&self.image));
        let mut out = format!("made {name} in {}", clean(&self.album));
        if describes_version {
            out += &format!(": {recipe} of {source} ({size}){mark}");
        }

        let name = as_argument(&self.image.name);
        let next = format!("\0/show {name}, \0/save {name} PATH, \0/rateImage {name} 5");
        remarks.finish(Page { notes: self.warning().unwrap_or_default(), ..page_with_next(out, next) })
    }
}

impl Show for FilteredImages {
    fn changed_photo_count(&self) -> Option<u64> {
        Some(self.total)
    }

    fn undo_id(&self) -> Option<&str> {
        self.command.as_deref()
    }

    fn warning(&self) -> Option<String> {
        warn_of_filter_in_text(&self.recipe)
    }

    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        let mut page = self.list_page();

        // "made 0 versions" would sound like a failure.
        if self.made.is_empty() && self.left == 0 && !self.remarks.unedited.is_empty() {
            page.out.clear();
        }
        self.remarks.finish(page)
    }
}

impl FilteredImages {
    fn list_page(&self) -> Page {
        let recipe = shorten(&self.recipe, RECIPE_COLUMNS);
        if self.total == 0 {
            return Page {
                notes: format!("no image in {} matches, so none was filtered\n", clean(&self.album)),
                next: Some(
                    "\0/getImages shows all; versions are left out unless --filter names them".to_owned(),
                ),
                ..Page::default()
            };
        }
        let (made_count, album) = (self.made.len() as u64, clean(&self.album));
        let are_separate = self.made.iter().any(|image| image.recipe.is_none());
        let (one, many) = if are_separate { ("photo", "photos") } else { ("version", "versions") };
        let edited_count = self.remarks.edited.len() as u64;
        let are_edits = edited_count > 0;
        let mut parts = vec![match self.left {
            0 if are_edits => {
                format!("edited {} in {album}: {recipe}", human::count(edited_count, "photo", "photos"))
            }
            _ if are_edits => {
                format!("edited {edited_count} of {} photos in {album}, cancelled: {recipe}", self.total)
            }
            0 => format!("made {} in {album}: {recipe}", human::count(made_count, one, many)),
            _ => format!("{made_count} of {} made in {album}, cancelled: {recipe}", self.total),
        }];
        // A photo may go back to a picture that the album has already.
        let edited: BTreeSet<&String> = self.remarks.edited.iter().collect();
        let known_count = self.already.iter().filter(|known| !edited.contains(&known.source)).count();
        if known_count > 0 {
            parts.push(format!("{known_count} there already"));
        }
        if !self.failed.is_empty() {
            parts.push(format!("{} failed", self.failed.len()));
        }
        let row = |image: &ImageEntry| {
            let name = shorten(&image.name, IMAGE_NAME_COLUMNS);
            vec![left(name), right(human::bytes(image.size)), left(version_text(image).unwrap_or_default())]
        };
        let rows: Vec<_> = self.made.iter().filter(|_| !are_edits).map(row).collect();
        let all_failed = self.failed.len() as u64 == self.total;
        let out = match all_failed {
            true => String::new(),
            false => format!("{}\n{}", parts.join(", "), lay_out_rows("  ", &rows)),
        };
        let mut notes = together::shares_text(&self.shares);
        notes.extend(self.warning());
        notes.extend(
            self.failed.iter().map(|failed| page::item_line(&failed.source, &failed.message, &failed.hint)),
        );
        let next = if are_separate {
            "\0/undo takes them all back"
        } else {
            "\0/undo takes them all back, \0/getImages --filter any lists them"
        };
        Page { out, notes, next: (made_count > 0).then(|| next.to_owned()) }
    }
}
