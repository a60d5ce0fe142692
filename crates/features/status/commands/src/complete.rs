//! Tab completion: the names of images, albums and members that begin with what was typed. The prompt asks for them
//! when somebody presses Tab.
//!
//! Effects of `Names`: none.

use albums_commands::albums::list::known_albums;
use commands_core::prelude::*;
use commands_core::selection::twins::LaterTwins;

/// Largest number of names in one answer. Nobody reads more, and readline counts its candidates in 16 bits.
const NAMES_MAX: usize = 1_000;

/// Asks for names that begin with a text; capital and small letters are the same.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Names {
    pub kind: NameKind,
    /// What was typed of the name so far.
    pub begin: String,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum NameKind {
    Image,
    /// A removed image.
    Gone,
    Album,
    Member,
    Tag,
    Person,
    /// A town or a country.
    Place,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct NameList {
    /// Sorted. If there are too many, only some of them, always with the first and the last.
    pub names: Vec<String>,
}

impl Command for Names {
    const NAME: &str = "names";
    const ACCESS: Access = Access::Terminal;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const PAUSES_BACKGROUND_WORK: bool = false;

    type Scope = OfAlbum;
    type Reply = NameList;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let begin = self.begin.to_lowercase();
        let mut names = match self.kind {
            NameKind::Place => place_names(call.node, call.album).await?,
            _ => call.node.read_snapshot(move |node| self.album_names(call.album.as_deref(), node)).await??,
        };
        names.retain(|name| name.to_lowercase().starts_with(&begin));
        let names = limit_names(names, NAMES_MAX);
        Ok(NameList { names })
    }
}

impl Names {
    fn album_names(&self, album_label: Option<&str>, node: &Snapshot) -> Result<Vec<String>> {
        let album = || node.album(album_label);
        Ok(match self.kind {
            NameKind::Image => {
                let hidden = LaterTwins::of(album()?);
                album()?.images().filter(|image| !hidden.has(&image.id)).map(|image| image.name).collect()
            }
            NameKind::Gone => {
                node::photos::trash::entries(node, album()?).into_iter().map(|image| image.name).collect()
            }
            NameKind::Album => known_albums(node).into_iter().map(|album| album.name).collect(),
            NameKind::Tag => {
                albums_commands::notes::tags::count_tags(&node::photos::Photos::of_album(node, album()?))
                    .into_iter()
                    .map(|it| it.tag)
                    .collect()
            }
            NameKind::Person => commands_core::selection::person::all_names(album()?),
            NameKind::Member => album()?.members().map(|member| node.name_of(&member.user)).collect(),
            // They are no part of the album.
            NameKind::Place => Vec::new(),
        })
    }
}

/// The towns, regions and countries of the photos whose positions have been read so far: Tab does not wait for the others.
async fn place_names(node: &Handle, label: Option<AlbumLabel>) -> Result<Vec<String>> {
    let album = node.with(move |node| node.album(label.as_deref()).map(Album::id)).await??;
    let atlas = search_index::places::atlas(node, album).await?;
    Ok(blocking(move || atlas.names()).await)
}

/// Sorts names and removes duplicates. Of more than `count_max` names it keeps the first ones and the last one: all
/// names begin with what the first and the last have in common, and Tab completes that.
fn limit_names(mut names: Vec<String>, count_max: usize) -> Vec<String> {
    names.sort();
    names.dedup();
    if names.len() > count_max {
        let last = names.len() - 1;
        names.swap(count_max - 1, last);
        names.truncate(count_max);
    }
    names
}

impl Show for NameList {
    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        self.names.iter().map(|name| format!("{}\n", clean(name))).collect::<String>().into()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_limited_list_keeps_the_first_and_the_last_name() {
        let names = |n: usize| (0..n).rev().map(|i| format!("IMG_{i:04}")).collect::<Vec<String>>();
        let at_limit = limit_names(names(NAMES_MAX), NAMES_MAX);
        assert_eq!((at_limit.len(), at_limit[at_limit.len() - 1].as_str()), (NAMES_MAX, "IMG_0999"));
        let over_limit = limit_names(names(NAMES_MAX + 5), NAMES_MAX);
        assert_eq!((over_limit.len(), over_limit[over_limit.len() - 1].as_str()), (NAMES_MAX, "IMG_1004"));
        assert_eq!(over_limit[0], "IMG_0000");
        assert_eq!(limit_names(vec!["b".into(), "a".into(), "b".into()], 9), ["a", "b"]);
    }
}
