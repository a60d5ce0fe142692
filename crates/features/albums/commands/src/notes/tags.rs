//! `tags`: lists the tags of an album.
//!
//! Effects of `tags`: none.

use commands_core::prelude::*;
use commands_core::selection::entries::heads;
use commands_core::selection::twins::glances_once;

/// List the tags, and how many images have each
#[derive(Debug, Clone, PartialEq, Args, Serialize, Deserialize)]
#[command(after_help = "Example:
  calotype tags --json
  /tags")]
pub struct Tags {}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct TagList {
    pub album: String,
    /// A to Z.
    pub tags: Vec<TagCount>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct TagCount {
    pub tag: String,
    pub images: u64,
}

impl Typed for Tags {
    asks_as_typed!();
}

impl Command for Tags {
    const NAME: &str = "tags";
    const ACCESS: Access = Access::PairedTemporarily;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const ONLY_LOOKS: bool = true;
    needs_one_album!(ReadsFacts);

    const FROM_PAGE: &[PageRule] =
        &[PageRule::anywhere("tags", |page| Ok(Tags {}.in_album(page.album()?).into()))];

    type Scope = OfAlbum;
    type Reply = TagList;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let read_tags = move |node: &Snapshot| {
            let album = node.album(call.album.as_deref())?;
            Ok(TagList { album: album.name().to_owned(), tags: count_tags(album) })
        };
        call.node.read_snapshot(read_tags).await?
    }
}

/// The tags of the album's images, A to Z. Spellings that differ in letter case count as one.
pub fn count_tags(album: &Album) -> Vec<TagCount> {
    let mut counts: BTreeMap<String, TagCount> = BTreeMap::new();
    for image in glances_once(album) {
        let tags: BTreeMap<String, &str> =
            album.tags(&image.file).map(|tag| (tag.to_lowercase(), tag)).collect();
        for (lowercase, tag) in tags {
            let count =
                counts.entry(lowercase).or_insert_with(|| TagCount { tag: tag.to_owned(), images: 0 });
            count.images += 1;
            // So every device shows the same spelling.
            if tag < count.tag.as_str() {
                tag.clone_into(&mut count.tag);
            }
        }
    }
    counts.into_values().collect()
}

impl Show for TagList {
    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(GivenKeys::of_reply("album tags"))
    }

    fn page(&self, paint: Paint, _columns: Option<usize>) -> Page {
        let Some(first) = self.tags.first() else {
            let notes = format!("{} has no tags yet\n", clean(&self.album));
            return Page { notes, next: Some("\0/tag TAG NAMES".to_owned()), ..Page::default() };
        };
        let mut rows = vec![heads(paint, [left("tag"), right("images")])];
        rows.extend(self.tags.iter().map(|it| vec![left(&it.tag), right(human::group_digits(it.images))]));
        let next = format!("\0/getImages --tag={}", quote_if_needed(&first.tag));
        Page { out: lay_out_rows("", &rows), next: Some(next), ..Page::default() }
    }
}
