//! Lists the finished files for the gallery's Download. The gallery's server makes them of the stored files while it sends them.
//!
//! Effects of `ListFinished`: none.

use super::{OriginalFile, OriginalFiles, Originals};
pub use albums_commands::images::finished::{FileRecipient, FileWishes, FinishedFile, Finishing, JpegWish};
pub use albums_commands::images::name_pattern::NamePattern;
pub use albums_commands::images::purpose::ExportPurpose;
pub use albums_commands::images::sent_film::{FilmFacts, SentFilm};
use albums_commands::images::writing::shown::finished_images;
use commands_core::common::transfers;
use commands_core::prelude::*;
use node::photos::library_with;

/// Asks for the same files as [`Originals`] does, with their names as finished files.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct ListFinished {
    #[serde(flatten)]
    pub originals: Originals,
    pub wishes: FileWishes,
    /// Whether the photos get the details that they have among all photos, and not those of their album.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub among_all: bool,
}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct FinishedList {
    /// Hashes and sizes are those of the stored files.
    pub stored: OriginalFiles,
    /// By the hashes of those that are not sent as they are.
    pub finishings: BTreeMap<Hex<BlobHash>, Finishing>,
    /// What the album says of each file, by its hash.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub films: BTreeMap<Hex<BlobHash>, FilmFacts>,
}

impl Command for ListFinished {
    const NAME: &str = "list-finished";
    const ACCESS: Access = Access::Guest;
    const REVEALS: Reveals<Self> = Reveals::Nothing;

    type Scope = OfAlbum;
    type Reply = FinishedList;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let ListFinished { originals, wishes, among_all } = self;
        let label = call.album.clone();
        let mut stored = originals.run(call.clone()).await?;

        let sizes: BTreeMap<BlobHash, u64> =
            stored.files.drain(..).map(|file| (file.hash.0, file.size)).collect();
        let pictures: Vec<BlobHash> = sizes.keys().copied().collect();
        let list = move |node: &Snapshot| {
            let album = node.album(label.as_deref())?;
            let among = if among_all { library_with(node, album) } else { vec![album] };
            let stacks = node::stacks::current(node, album);
            let mut listed = finished_images(node, album, &among, &stacks, &pictures, wishes);

            // A version is named after its photo, and not after its recipe.
            let mut taken: BTreeSet<String> =
                listed.iter().map(|(image, _)| image.file.name.to_lowercase()).collect();
            for (image, _) in &mut listed {
                if let Some(top) = stacks.top_above(&image.hash)
                    && let Some(photo) = album.entry_refs_of(&top).next()
                    && let Some(name) = without_recipe(&image.file.name, photo.name(), &mut taken)
                {
                    image.file.name = name;
                }
            }
            Ok::<_, Failure>(listed)
        };

        let (mut finishings, mut films) = (BTreeMap::new(), BTreeMap::new());
        for (image, finishing) in call.node.read_snapshot(list).await?? {
            let with_name =
                |why: Failure| Failure { message: format!("{}: {}", image.shown_name, why.message), ..why };

            if let Some(mut finishing) = finishing.map_err(with_name)? {
                let prepared =
                    finishing.prepare(call.node, image.hash, &image.shown_name, call.progress).await;
                transfers::end_use(call.node, vec![image.hash]);
                if prepared.is_err() {
                    stored.missing.push(image.shown_name);
                    continue;
                }
                finishings.insert(image.hash.into(), finishing);
            }
            films.insert(image.hash.into(), image.film_facts);

            let size = sizes.get(&image.hash).copied().unwrap_or(image.size);
            stored.files.push(OriginalFile {
                name: image.file.name,
                hash: image.hash.into(),
                size,
                time: image.time,
            });
        }
        Ok(FinishedList { stored, finishings, films })
    }
}

/// `lake.webp` for the version `lake.sepia.webp` of `lake.jpg`, or `lake (2).webp` if that is taken. `None` if the file is not
/// named in that way. `taken` has the names in lower case, and gets the new one.
fn without_recipe(file_name: &str, photo_name: &str, taken: &mut BTreeSet<String>) -> Option<String> {
    let (stem, _) = photo_name.rsplit_once('.')?;
    let (_recipe, ending) = file_name.strip_prefix(stem)?.strip_prefix('.')?.rsplit_once('.')?;

    let (mut name, mut number) = (format!("{stem}.{ending}"), 1);
    while !taken.insert(name.to_lowercase()) {
        number += 1;
        name = format!("{stem} ({number}).{ending}");
    }
    Some(name)
}

impl Show for FinishedList {
    fn page(&self, paint: Paint, columns: Option<usize>) -> Page {
        self.stored.page(paint, columns)
    }
}
