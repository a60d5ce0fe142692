//! `people`: lists who is in an album, or in one photo.
//!
//! Effects of `people`: none.

use std::cmp::Reverse;

use crdt::note::people::{Area, Person};
use node::stacks::PhotoPeople;

use super::namesakes;
use commands_core::prelude::*;
use commands_core::selection::entries::heads;

/// Most people in a list.
const LISTED_MAX: usize = 5_000;
/// Among how many of a person's photos the largest face is looked for.
const PORTRAITS_MAX: usize = 32;
/// Most merged names that are told of one person.
const MERGED_MAX: usize = 20;

/// List the people, and how many photos each is in
#[derive(Debug, Clone, PartialEq, Args, Serialize, Deserialize)]
#[command(after_help = "Example:
  calotype people sunset.jpg --json
  /people")]
pub struct People {
    /// Only the people in this image
    #[arg(value_name = "IMAGE")]
    pub image: Option<String>,
    /// Also list hidden people
    #[arg(long)]
    pub hidden: bool,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct PeopleList {
    pub album: String,
    /// Those in most photos first; at most 5,000.
    pub people: Vec<PersonEntry>,
    /// How many there are.
    pub total: u64,
    /// Whether the owner forbids grouping faces.
    pub faces_forbidden: bool,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct PersonEntry {
    pub name: String,
    /// In how many photos they are. A stack counts once.
    pub images: u64,
    pub hidden: bool,
    /// The names of those who were merged into them.
    pub merged: Vec<String>,
    /// The first names of those who became this person when members who were apart gave them one name.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub namesakes: Vec<String>,
    /// A photo of them; the one that was asked for, if any.
    pub face: Portrait,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Portrait {
    pub hash: Hex<BlobHash>,
    pub name: String,
    pub turn: u16,
    /// Left, top, width and height, as fractions of the picture before its turn.
    #[serde(rename = "box")]
    pub area: Option<Area>,
}

impl Command for People {
    const NAME: &str = "people";
    const ACCESS: Access = Access::PairedTemporarily;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const ONLY_LOOKS: bool = true;
    needs_one_album!(ReadsFacts);
    completes_names_in!(image);

    const FROM_PAGE: &[PageRule] = &[
        PageRule::anywhere("people", |page| {
            Ok(People { image: None, hidden: page.get("hidden")? }.in_album(page.album()?).into())
        }),
        PageRule::anywhere("people-in", |page| {
            Ok(People { image: Some(page.one_image()?), hidden: false }.in_album(page.album()?).into())
        }),
    ];

    type Scope = OfAlbum;
    type Reply = PeopleList;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        call.node.read_snapshot(move |node| self.list(call.album.as_deref(), node)).await?
    }
}

impl Typed for People {
    arguments_are!([One(Image)]);
    asks_as_typed!();
}

impl People {
    fn list(&self, album_label: Option<&str>, node: &Snapshot) -> Result<PeopleList> {
        let album = node.album(album_label)?;
        let people = PhotoPeople::of(node, album);
        let asked = self.image.as_deref().map(|name| image_named(album, name)).transpose()?;
        let asked = asked.map(|view| (view.image.hash, people.people_in(&view.image.hash)));
        let in_asked = |person: &Person| {
            let (file, present) = asked.as_ref()?;
            present.iter().find(|(other, _)| other.name == person.name).map(|(_, area)| (*file, *area))
        };
        let is_wanted =
            |it: &&Person| (self.hidden || !it.is_hidden) && (asked.is_none() || in_asked(it).is_some());
        let wanted = album.people().all().iter().filter(is_wanted);
        let mut counted: Vec<_> =
            wanted.map(|it| (it, count_photos(album, &people, it))).filter(|it| it.1 > 0).collect();
        counted.sort_by_key(|(_, images)| Reverse(*images));
        let entry = |&(person, images): &(&Person, u64)| {
            let (file, area) = in_asked(person).or_else(|| largest_face(node, album, &people, person))?;
            let name = album.images_of_blob(&file).pop()?.name;
            Some(PersonEntry {
                name: person.name.clone(),
                images,
                hidden: person.is_hidden,
                merged: person.merged_names().into_iter().take(MERGED_MAX).map(str::to_owned).collect(),
                namesakes: namesakes::first_names(person).into_iter().take(MERGED_MAX).collect(),
                face: Portrait { hash: file.into(), name, turn: album.turn(&file), area },
            })
        };
        Ok(PeopleList {
            album: album.name().to_owned(),
            people: counted.iter().take(LISTED_MAX).filter_map(entry).collect(),
            total: counted.len() as u64,
            faces_forbidden: album.forbids_faces(),
        })
    }
}

fn count_photos(album: &Album, people: &PhotoPeople<'_>, person: &Person) -> u64 {
    let files = people.files_with(person).into_iter().filter(|file| album.has_file(file));
    files.map(|file| people.top_of(&file)).collect::<BTreeSet<_>>().len() as u64
}

/// A photo with a box is the last choice, since the box may be on this face.
fn largest_face(
    node: &Snapshot,
    album: &Album,
    people: &PhotoPeople<'_>,
    person: &Person,
) -> Option<(BlobHash, Option<Area>)> {
    let files = album.files_with(person).filter(|file| !people.is_denied(person, file));
    let faces = files.take(PORTRAITS_MAX).map(|file| (file, album.area_of(person, &file)));

    let (stacks, edits) =
        (node::stacks::current(node, album), commands_core::outsiders::cuts::Edits::of(album));
    faces.max_by_key(|(file, area)| (edits.with_boxes(&stacks, *file) == Some(*file), area.map(Area::size)))
}

impl Show for PeopleList {
    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(GivenKeys::of_reply("album people total faces_forbidden"))
    }

    fn page(&self, paint: Paint, _columns: Option<usize>) -> Page {
        let Some(first) = self.people.first() else {
            let next = Some("\0/namePerson PERSON IMAGES".to_owned());
            return Page { notes: "nobody is named here\n".to_owned(), next, ..Page::default() };
        };
        let mut rows = vec![heads(paint, [left("person"), right("photos"), left("")])];
        for PersonEntry { name, images, hidden, merged, .. } in &self.people {
            let merged = (!merged.is_empty()).then(|| format!("also {}", human::list_names(merged, 3)));
            let remarks: Vec<_> = hidden.then(|| "hidden".to_owned()).into_iter().chain(merged).collect();
            rows.push(vec![left(name), right(human::group_digits(*images)), left(remarks.join(", "))]);
        }
        let mut notes = match self.total.saturating_sub(self.people.len() as u64) {
            0 => String::new(),
            more => format!("and {} more, in as few photos or fewer\n", human::group_digits(more)),
        };
        for PersonEntry { name, namesakes, .. } in
            self.people.iter().filter(|entry| !entry.namesakes.is_empty())
        {
            notes += &format!(
                "{} may be several people: members who were apart gave that name to {}; \0/splitPerson {} parts them\n",
                shorten(name, 40),
                human::list_names(namesakes, 3),
                quote_if_needed(&clean(name)),
            );
        }
        let next = format!("\0/getImages --person={}", quote_if_needed(&first.name));
        Page { out: lay_out_rows("", &rows), notes, next: Some(next) }
    }
}
