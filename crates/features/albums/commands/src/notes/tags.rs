//! `tags`: lists the tags of an album.
//!
//! Effects of `tags`: none.

use commands_core::prelude::*;
use commands_core::selection::entries::heads;
use crdt::id::BlobHash;
use crdt::note::Field;
use node::photos::{PhotoCount, Photos};

/// List the tags, and how many photos have each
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
    /// How many files have it, and how many photos.
    pub images: u64,
    pub photos: PhotoCount,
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
            Ok(TagList { album: album.name().to_owned(), tags: count_tags(&Photos::of_album(node, album)) })
        };
        call.node.read_snapshot(read_tags).await?
    }
}

/// The tags of these photos, A to Z. Spellings that differ in letter case count as one.
pub fn count_tags(photos: &Photos<'_>) -> Vec<TagCount> {
    let mut by_lowercase: BTreeMap<String, (&str, Vec<BlobHash>)> = BTreeMap::new();
    for album in &photos.albums {
        for (file, _, tag) in album.words_in(&[Field::Tag]).filter(|(file, ..)| album.has_file(file)) {
            let (spelling, files) = by_lowercase.entry(tag.to_lowercase()).or_insert((tag, Vec::new()));
            // So every device shows the same spelling.
            *spelling = tag.min(*spelling);
            files.push(file);
        }
    }

    let count = |(tag, mut files): (&str, Vec<BlobHash>)| {
        files.sort_unstable();
        files.dedup();
        TagCount { tag: tag.to_owned(), images: files.len() as u64, photos: photos.count_touched(files) }
    };
    by_lowercase.into_values().map(count).collect()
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
        let mut rows = vec![heads(paint, [left("tag"), right("photos")])];
        rows.extend(
            self.tags.iter().map(|it| vec![left(&it.tag), right(human::group_digits(it.photos.get()))]),
        );
        let next = format!("\0/getImages --tag={}", quote_if_needed(&first.tag));
        Page { out: lay_out_rows("", &rows), next: Some(next), ..Page::default() }
    }
}
