//! The images that a command such as `rate-image` or `save` acts on. People choose them by names, by patterns such as `IMG*`,
//! and by flags such as `--by bob`. The request carries that as an [`ImageChoice`], and the node looks it up in the album:
//! first the names and patterns, then the flags. An `ImageView` is an entry of the album, a `GoneView` one that was removed.

use std::cell::OnceCell;

use crdt::story::{GoneView, gone_named};
use crdt::{Found, ImageView};
use node::images::pattern::Pattern;
use terminal::reads_as;

use crate::prelude::*;
use crate::selection::select::{SelectFlags, name_matches};

/// Says which images a command acts on. If there are names and flags, an image has to match both.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct ImageChoice {
    /// Names, patterns, or the first digits of hashes.
    pub names: Vec<String>,
    pub select: SelectFlags,
}

impl ImageChoice {
    pub fn from_names(names: Vec<String>) -> Self {
        Self { names, select: SelectFlags::default() }
    }

    /// The name, if a single name is all that was given.
    pub fn single_name(&self) -> Option<&str> {
        match &self.names[..] {
            [name] if self.select == SelectFlags::default() => Some(name),
            _ => None,
        }
    }

    /// Refuses an empty choice, so that no command acts on all images because somebody forgot to say which.
    /// Errors: `usage`.
    pub fn refuse_if_empty(self, example: &str) -> Result<Self> {
        if self.names.is_empty() && !self.select.narrows() {
            let hint = format!("name them, as in {example}, or choose them by a flag such as --by or --name");
            return Err(Failure::new(Code::Usage, "no image is named", hint));
        }
        Ok(self)
    }

    /// Finds the chosen images of an album, at least one.
    /// Errors: `not_found`, also if only one of several names matches nothing; `ambiguous`.
    pub fn find(&self, node: &Snapshot, album: &Album) -> Result<Vec<ImageView>> {
        if self.names.is_empty() {
            return at_least_one(self.select.find(node, album)?.views, album.image_count());
        }

        let list_all = || self.select.possible_images(album);
        self.find_among(node, album, list_all, |name| image_named(album, name))
    }

    /// Whether the user has said in which order the images come, by typing several names and no `--sort`.
    pub fn has_typed_order(&self) -> bool {
        self.names.len() > 1 && self.select.sort.is_none()
    }

    /// Puts images that were found by these names into the order in which the names were typed. Those of one pattern keep theirs.
    pub fn in_typed_order(&self, album: &Album, mut views: Vec<ImageView>) -> Vec<ImageView> {
        if !self.has_typed_order() {
            return views;
        }

        let (mut named, mut patterns) = (BTreeMap::new(), Vec::new());
        for (position, name) in self.names.iter().enumerate() {
            match image_named(album, name) {
                Ok(view) => _ = named.entry(view.image.hash).or_insert(position),
                Err(_) => patterns.extend(parse_pattern(name).map(|pattern| (position, pattern))),
            }
        }

        views.sort_by_cached_key(|view| {
            let by_pattern = || {
                patterns
                    .iter()
                    .find(|(_, pattern)| name_matches(view, pattern))
                    .map(|(position, _)| *position)
            };
            named.get(&view.image.hash).copied().or_else(by_pattern).unwrap_or(usize::MAX)
        });
        views
    }

    /// As `find`, among the removed images `gone`. `find_one` finds the one that a name means.
    pub fn find_removed(
        &self,
        node: &Snapshot,
        album: &Album,
        gone: &[GoneView],
        find_one: impl Fn(&str) -> Result<ImageView>,
    ) -> Result<Vec<ImageView>> {
        self.find_among(node, album, || gone.iter().map(view_of_removed).collect(), find_one)
    }

    /// Finds the images that the names choose, and of those the ones that the flags choose. `list_all` lists the images
    /// that there are, and `find_one` finds the one that a name means.
    pub fn find_among(
        &self,
        node: &Snapshot,
        album: &Album,
        list_all: impl Fn() -> Vec<ImageView>,
        find_one: impl Fn(&str) -> Result<ImageView>,
    ) -> Result<Vec<ImageView>> {
        let mut views = match self.names.is_empty() {
            true => list_all(),
            false => self.find_by_names(album, list_all, find_one)?,
        };
        if self.names.len() > 1 {
            let mut seen_ids = BTreeSet::new();
            views.retain(|view| seen_ids.insert(view.id));
        }
        let named_count = views.len();
        at_least_one(self.select.select_from(node, album, views)?.views, named_count)
    }

    /// Finds the images that the names and patterns mean. An image may be found several times.
    fn find_by_names(
        &self,
        album: &Album,
        list_all: impl Fn() -> Vec<ImageView>,
        find_one: impl Fn(&str) -> Result<ImageView>,
    ) -> Result<Vec<ImageView>> {
        // Filled only when the first pattern needs it.
        let all_images = OnceCell::new();
        let (mut named, mut patterns) = (Vec::new(), Vec::new());
        for name in &self.names {
            match (find_one(name), parse_pattern(name)) {
                // No image has this name, so it is taken as a pattern.
                (Err(failure), Some(pattern)) if failure.code == Code::NotFound => {
                    if !all_images.get_or_init(&list_all).iter().any(|view| name_matches(view, &pattern)) {
                        let message = format!("no image in {} matches {name:?}", album.name());
                        return Err(Failure { message, ..failure });
                    }
                    patterns.push(pattern);
                }
                (view, _) => named.push(view?),
            }
        }
        let mut views = all_images.into_inner().unwrap_or_default();
        views.retain(|view| patterns.iter().any(|pattern| name_matches(view, pattern)));
        views.append(&mut named);
        Ok(views)
    }
}

/// `total` is how many images there were to choose from.
fn at_least_one(selected: Vec<ImageView>, total: usize) -> Result<Vec<ImageView>> {
    if selected.is_empty() {
        let message = format!("none of {} matches", human::files(total as u64));
        return Err(Failure::new(
            Code::NotFound,
            message,
            "\0/getImages shows all; leave out some of the flags",
        ));
    }
    Ok(selected)
}

/// Whether a name has a character that patterns use. An image may have such a name all the same.
pub fn looks_like_pattern(name: &str) -> bool {
    name.contains(['*', '?', '['])
}

/// Reads a name as a pattern, for when no image has that name.
fn parse_pattern(name: &str) -> Option<Pattern> {
    looks_like_pattern(name).then(|| Pattern::new(name).ok())?
}

/// Whether a name means a single image: it is no pattern, or an image has exactly this name.
pub async fn means_one_image(node: &Handle, label: Option<&str>, name: &str) -> Result<bool> {
    if parse_pattern(name).is_none() {
        return Ok(true);
    }
    let (label, name) = (label.map(str::to_owned), name.to_owned());
    let has_image = move |node: &Snapshot| {
        let album = node.album(label.as_deref())?;
        Ok(image_named(album, &name).is_ok())
    };
    node.read_snapshot(has_image).await?
}

/// The removed image that is meant by a name or by the first digits of its hash. If there is none, a name that reads alike
/// counts.
pub fn removed_image_named<'a>(gone: &'a [GoneView], name: &str) -> Found<&'a GoneView> {
    match gone_named(gone, name) {
        Found::None => {
            let mut similar: Vec<&GoneView> = gone.iter().filter(|view| reads_as(&view.name, name)).collect();
            match similar.len() {
                0 => Found::None,
                1 => Found::One(similar.swap_remove(0)),
                _ => Found::Ambiguous(similar),
            }
        }
        found => found,
    }
}

/// The files that ever had this name. It may end in the digits by which the history tells namesakes apart.
pub fn files_ever_named(album: &Album, name: &str) -> BTreeSet<BlobHash> {
    let mut files = album.files_named(name);

    if let Some((plain_name, _digits)) = name.rsplit_once('~') {
        let namesakes = album.files_named(plain_name).into_iter();
        files.extend(namesakes.filter(|file| crdt::name_with_digits(plain_name, file) == name));
    }
    files
}

/// What lists call a removed image. It has its digits if another image has its name in the album or in the trash.
pub fn shown_name_of_removed(album: &Album, gone: &GoneView) -> String {
    let has_digits = gone.name != gone.image.name;
    album.shown_name(&gone.id).filter(|_| !has_digits).unwrap_or_else(|| gone.name.clone())
}

/// Describes a removed image like one that is in the album.
pub fn view_of_removed(gone: &GoneView) -> ImageView {
    let GoneView { id, name, image, user, added_by, lamport, .. } = gone.clone();
    ImageView { id, name, image, user, added_by, lamport }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_empty_choice_is_refused() {
        let one_name = ImageChoice::from_names(vec!["a.jpg".into()]);
        assert_eq!(one_name.single_name(), Some("a.jpg"));
        assert!(one_name.refuse_if_empty("/removeImage a.jpg").is_ok());
        let choice = |select: SelectFlags| ImageChoice { select, ..ImageChoice::default() };
        let bobs = choice(SelectFlags { by: Some("bob".into()), ..SelectFlags::default() });
        assert_eq!(bobs.single_name(), None);
        assert!(bobs.refuse_if_empty("/removeImage a.jpg").is_ok());
        for nothing in
            [ImageChoice::default(), choice(SelectFlags { reverse: true, ..SelectFlags::default() })]
        {
            let failure = nothing.refuse_if_empty("/removeImage a.jpg").unwrap_err();
            assert!(
                failure.code == Code::Usage && failure.hint.contains("/removeImage a.jpg"),
                "{failure:?}"
            );
        }
    }
}
