//! `people`: lists who is in an album, or in one photo.

use std::cmp::Reverse;

use crdt::note::people::{Area, Person};
use node::stacks::{self, Reach, Stacks};

use crate::images::entries::heads;
use crate::prelude::*;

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
    #[arg(skip)]
    pub album: Option<String>,
    /// Only those in this image
    #[arg(value_name = "IMAGE")]
    pub image: Option<String>,
    /// Also those who are hidden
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
    /// A photo of them; the one that was asked for, if any.
    pub face: Portrait,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Portrait {
    pub hash: String,
    pub name: String,
    pub turn: u16,
    /// Left, top, width and height, as fractions of the picture before its turn.
    #[serde(rename = "box")]
    pub area: Option<Area>,
}

impl Command for People {
    const ACCESS: Access = Access::Visitor;
    const ONLY_LOOKS: bool = true;

    async fn run(self, node: &Handle, _progress_sender: &ProgressSender) -> Result<Reply> {
        node.read_snapshot(move |node| self.list(node).map(Reply::People)).await?
    }
}

impl People {
    fn list(&self, node: &Snapshot) -> Result<PeopleList> {
        let album = node.album(self.album.as_deref())?;
        let stacks = stacks::current(node, album);
        let asked = self.image.as_deref().map(|name| asked_image(album, name)).transpose()?;
        // Lightroom names people in the RAW, which lies beneath its photo.
        let asked = asked
            .map(|view| [vec![view.image.hash], stacks.others([view.image.hash], Reach::Beneath)].concat());
        let asked_file = |person: &Person| asked.iter().flatten().copied().find(|file| person.is_in(file));
        let is_wanted =
            |it: &&Person| (self.hidden || !it.is_hidden) && (asked.is_none() || asked_file(it).is_some());
        let wanted = album.people().all().iter().filter(is_wanted);
        let mut counted: Vec<_> =
            wanted.map(|it| (it, count_photos(album, &stacks, it))).filter(|it| it.1 > 0).collect();
        counted.sort_by_key(|(_, images)| Reverse(*images));
        let entry = |&(person, images): &(&Person, u64)| {
            let file = asked_file(person).or_else(|| largest_face(album, person))?;
            let (name, area) = (album.images_of_blob(&file).pop()?.name, album.area_of(person, &file));
            Some(PersonEntry {
                name: person.name.clone(),
                images,
                hidden: person.is_hidden,
                merged: person.merged_names().into_iter().take(MERGED_MAX).map(str::to_owned).collect(),
                face: Portrait { hash: file.hex(), name, turn: album.turn(&file), area },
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

fn asked_image(album: &Album, name: &str) -> Result<crdt::ImageView> {
    image_named(album, name).map_err(|mut failure| {
        if let Some(person) = album.people().named(name) {
            failure.hint =
                format!("/getImages --person={} lists their photos", quote_if_needed(&person.name));
        }
        failure
    })
}

fn count_photos(album: &Album, stacks: &Stacks, person: &Person) -> u64 {
    let tops = album.files_with(person).map(|file| stacks.top_above(&file).unwrap_or(file));
    tops.collect::<BTreeSet<_>>().len() as u64
}

fn largest_face(album: &Album, person: &Person) -> Option<BlobHash> {
    album
        .files_with(person)
        .take(PORTRAITS_MAX)
        .max_by_key(|file| album.area_of(person, file).map(Area::size))
}

impl Show for PeopleList {
    fn page(&self, paint: Paint, _columns: Option<usize>) -> Page {
        let Some(first) = self.people.first() else {
            let next = Some("/namePerson PERSON IMAGES".to_owned());
            return Page { notes: "nobody is named here\n".to_owned(), next, ..Page::default() };
        };
        let mut rows = vec![heads(paint, [left("person"), right("photos"), left("")])];
        for PersonEntry { name, images, hidden, merged, .. } in &self.people {
            let merged = (!merged.is_empty()).then(|| format!("also {}", human::list_names(merged, 3)));
            let remarks: Vec<_> = hidden.then(|| "hidden".to_owned()).into_iter().chain(merged).collect();
            rows.push(vec![left(name), right(human::group_digits(*images)), left(remarks.join(", "))]);
        }
        let notes = match self.total.saturating_sub(self.people.len() as u64) {
            0 => String::new(),
            more => format!("and {} more, in as few photos or fewer\n", human::group_digits(more)),
        };
        let next = format!("/getImages --person={}", quote_if_needed(&first.name));
        Page { out: lay_out_rows("", &rows), notes, next: Some(next) }
    }
}
