//! Lists the files for a download from the gallery, an album's page in a browser. The page names the images; the reply says which
//! file each one is, and what to call it. The bytes are not part of the reply.
//!
//! Effects of `Originals`: none.

use node::custody::Custody;
use node::stacks::{self, Reach};

use albums_commands::images::writing::images_to_write;
use commands_core::common::transfers::{is_within_reach, not_here};
use commands_core::page::entries::entries_with_hashes;
use commands_core::prelude::*;
use commands_core::selection::page_image::PageImage;

/// Asks for the original files of some images.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Originals {
    pub images: Vec<PageImage>,
    /// Whether what lies beneath them in their stacks is wanted too.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub stacks: bool,
}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct OriginalFiles {
    pub album: String,
    /// Each file once, even if two of the images have the same bytes and name.
    pub files: Vec<OriginalFile>,
    /// Names of images that are not downloaded yet.
    pub missing: Vec<String>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct OriginalFile {
    /// The file's name, as `export` would call it.
    pub name: String,
    pub hash: Hex<BlobHash>,
    pub size: u64,
    /// When the photo was taken, or if that is not known when it was added. Begins like `2026-11-21T08:30:00`.
    pub time: String,
}

impl Command for Originals {
    const NAME: &str = "originals";
    const ACCESS: Access = Access::Guest;
    const REVEALS: Reveals<Self> = Reveals::Nothing;

    type Scope = OfAlbum;
    type Reply = OriginalFiles;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let list_files = move |node: &Snapshot| {
            let album = node.album(call.album.as_deref())?;
            let (mut views, mut missing) =
                entries_with_hashes(self.images, |hash| album.images_of_blob(hash));
            if self.stacks {
                views = stacks::current(node, album).extend(album, views, Reach::Beneath);
            }
            let (downloaded, missing_bytes): (Vec<_>, Vec<_>) =
                views.into_iter().partition(|view| is_within_reach(node, &view.image.hash));
            if let ([], [view, ..]) = (&downloaded[..], &missing_bytes[..])
                && Custody::of(node, album).verdict(&view.image.hash).exists()
            {
                return Err(not_here(node, &view.image.hash, &view.name));
            }
            missing.extend(missing_bytes.into_iter().map(|view| view.name));
            let sizes: BTreeMap<BlobHash, u64> =
                downloaded.iter().map(|view| (view.image.hash, view.image.size)).collect();
            let mut names = BTreeSet::new();
            let files = images_to_write(album, downloaded).into_iter();
            let files = files.filter(|image| names.insert(image.file.name.clone()));
            let files = files.map(|image| OriginalFile {
                name: image.file.name,
                hash: image.hash.into(),
                size: sizes.get(&image.hash).copied().unwrap_or_default(),
                time: image.time,
            });
            let files = files.collect();
            Ok(OriginalFiles { album: album.name().to_owned(), files, missing })
        };
        let (mut originals, blobs) = (call.node.read_snapshot(list_files).await??, call.node.blobs.clone());
        // A download states its length, and an entry that was typed by hand may have a wrong size.
        let mend_sizes = move || {
            for file in &mut originals.files {
                let stored_size = blobs.size(file.hash.as_bytes());
                file.size = stored_size.unwrap_or(file.size);
            }
            Ok(originals)
        };
        blocking(mend_sizes).await
    }
}

impl Show for OriginalFiles {
    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        let line = |file: &OriginalFile| format!("{}\n", clean(&file.name));
        self.files.iter().map(line).collect::<String>().into()
    }
}
