//! Tells the door what the words of a refused line name in the node: images, removed images, albums, members, tags and people.
//! `resolver` draws the conclusions.
//!
//! Effects of `LookUpWords`: none.

use crdt::Found;
use crdt::story::GoneView;
use unicode_normalization::UnicodeNormalization as _;

use albums_commands::albums::list::known_albums;
use commands_core::prelude::*;
use commands_core::selection::short_names::{Among, whole_name};

/// What a text can name.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum NamedKind {
    Image,
    /// An image in the trash.
    Removed,
    Album,
    Member,
    Tag,
    Person,
    /// A file or a folder. Only the door finds these, because the node may not be allowed to see them.
    Path,
}

/// One thing that a text names.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct WordMeaning {
    pub text: String,
    pub kind: NamedKind,
    /// For an image whose file extension was left out: its whole name.
    pub whole_name: Option<String>,
    /// For a removed image: who removed it.
    pub removed_by: Option<String>,
    /// For a removed image: how to get it back.
    pub hint: Option<String>,
}

impl WordMeaning {
    pub fn new(text: &str, kind: NamedKind) -> Self {
        WordMeaning { text: text.to_owned(), kind, whole_name: None, removed_by: None, hint: None }
    }

    pub fn name(&self) -> &str {
        self.whole_name.as_deref().unwrap_or(&self.text)
    }
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct LookUpWords {
    pub texts: BTreeSet<String>,
}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct WordMeanings {
    /// The name of the album in which the texts were looked up. Without one, only albums were looked for.
    pub looked_in: Option<String>,
    pub meanings: Vec<WordMeaning>,
}

impl Command for LookUpWords {
    const NAME: &str = "look-up-words";
    const ACCESS: Access = Access::Terminal;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const ONLY_LOOKS: bool = true;
    const PAUSES_BACKGROUND_WORK: bool = false;

    type Scope = OfAlbum;
    type Reply = WordMeanings;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        call.node.read_snapshot(move |node| find_meanings(node, call.album.as_deref(), &self.texts)).await
    }
}

impl Show for WordMeanings {
    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        self.meanings.iter().map(|meaning| format!("{}\n", clean(meaning.name()))).collect::<String>().into()
    }
}

fn find_meanings(node: &Snapshot, label: Option<&str>, texts: &BTreeSet<String>) -> WordMeanings {
    let albums = known_albums(node).into_iter();
    let album_names = albums.flat_map(|album| [format!("{}@{}", album.name, album.owner), album.name]);
    let mut meanings = find_among(texts, album_names, NamedKind::Album);

    let Ok(album) = node.album(label) else { return WordMeanings { looked_in: None, meanings } };

    let members = album.members().filter(|member| member.is_listed());
    let member_names = members.map(|member| node.name_of(&member.user));
    let tags = albums_commands::notes::tags::count_tags(&node::photos::Photos::of_album(node, album))
        .into_iter()
        .map(|count| count.tag);
    let people = commands_core::selection::person::all_names(album).into_iter();

    meanings.extend(find_images(node, album, texts));
    meanings.extend(find_removed_images(node, album, texts));
    meanings.extend(find_among(texts, member_names, NamedKind::Member));
    meanings.extend(find_among(texts, tags, NamedKind::Tag));
    meanings.extend(find_among(texts, people, NamedKind::Person));
    WordMeanings { looked_in: Some(album.name().to_owned()), meanings }
}

/// Names are stored in this form. A name that was copied on macOS may have another one.
fn normal_form(text: &str) -> String {
    text.nfc().collect()
}

fn without_extension(name: &str) -> &str {
    name.rsplit_once('.').map_or(name, |(stem, _)| stem)
}

/// The texts that are one of these names, whatever their letter case.
fn find_among(
    texts: &BTreeSet<String>,
    names: impl Iterator<Item = String>,
    kind: NamedKind,
) -> Vec<WordMeaning> {
    let names: BTreeSet<String> = names.map(|name| name.to_lowercase()).collect();

    let found = texts.iter().filter(|text| names.contains(&normal_form(text).to_lowercase()));
    found.map(|text| WordMeaning::new(text, kind)).collect()
}

fn find_images(node: &Snapshot, album: &Album, texts: &BTreeSet<String>) -> Vec<WordMeaning> {
    // Completing a name takes a look at every image. One such look finds the few texts for which that is worth it.
    let wanted: BTreeSet<String> = texts.iter().map(|text| normal_form(text)).collect();
    let short_names: BTreeSet<&String> =
        album.entry_refs().filter_map(|entry| wanted.get(without_extension(entry.name()))).collect();

    let mut meanings = Vec::new();
    for text in texts {
        let name = normal_form(text);
        let meaning = WordMeaning::new(text, NamedKind::Image);

        if !matches!(album.image_named(&name), Found::None) {
            meanings.push(meaning);
        } else if short_names.contains(&name) {
            // A name that fits several images stays short, and the command lists them.
            let whole = whole_name(node, album, &name, Among::Album).ok().flatten();
            meanings.push(WordMeaning { whole_name: Some(whole.unwrap_or(name)), ..meaning });
        }
    }
    meanings
}

fn find_removed_images(node: &Snapshot, album: &Album, texts: &BTreeSet<String>) -> Vec<WordMeaning> {
    let trash = album.gone();

    // A later entry replaces an earlier one, so a whole name wins over a short one.
    let by_short_name = trash.iter().map(|image| (without_extension(&image.name), image));
    let by_whole_name = trash.iter().map(|image| (image.name.as_str(), image));
    let by_name: BTreeMap<&str, &GoneView> = by_short_name.chain(by_whole_name).collect();

    let mut meanings = Vec::new();
    for text in texts {
        let name = normal_form(text);
        let with_digits = || {
            let (plain_name, _) = name.rsplit_once('~')?;
            by_name
                .get(plain_name)
                .filter(|image| crdt::name_with_digits(plain_name, &image.image.hash) == name)
        };
        let Some(&image) = by_name.get(name.as_str()).or_else(with_digits) else { continue };

        let is_own_removal = node.user() == Some(image.removed_by);
        meanings.push(WordMeaning {
            whole_name: (!name.starts_with(&image.name)).then(|| image.name.clone()),
            removed_by: Some(if is_own_removal { "you".to_owned() } else { node.name_of(&image.removed_by) }),
            hint: Some(restore_hint(node, album, image)),
            ..WordMeaning::new(text, NamedKind::Removed)
        });
    }
    meanings
}

fn restore_hint(node: &Snapshot, album: &Album, image: &GoneView) -> String {
    let name = commands_core::selection::image_choice::shown_name_of_removed(album, image);
    let restore = format!("\0/restore {} brings it back", as_argument(&name));

    if rights::require_role(node, album, Role::Contributor).is_ok() && rights::may_restore(node, album, image)
    {
        return restore;
    }
    let ask = rights::whom_to_ask(node, album, &[image.added_by, image.removed_by]);
    format!("{restore}, but your role does not allow that; {ask}")
}
