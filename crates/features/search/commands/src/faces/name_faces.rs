//! `name-faces`: a member says whose some faces are, or are not. The album gets names and boxes, and nothing of groups or vectors.
//!
//! Effects of `name-faces`: none.

use crdt::note::people::Presence;
use node::stacks::PhotoPeople;
use search_index::faces;
use search_index::faces::{OpenFace, SortedFaces};

use super::{find_album, known_name, no_such_faces};
use albums_commands::notes::naming::say_of_files;
use albums_commands::notes::writing::NotedImages;
use commands_core::prelude::*;

/// Name groups of faces, or confirm suggestions
///
/// All members see the name and the position of the face, as with /namePerson. One /undo reverts the whole command. When
/// you name a group, an image is skipped if a member has recorded that the person is not in it, or is in another part of
/// it.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, Args)]
#[command(after_help = "Example:
  calotype name-faces Grandma 12 31
  /nameFaces Grandma 9f86d08188-7a40 --not
  /nameFaces Grandma --suggested")]
pub struct NameFaces {
    /// The person's name
    #[arg(value_name = "NAME")]
    pub person: String,
    /// Numbers of groups, or single faces, as /faces lists them
    #[arg(value_name = "GROUP|FACE", required_unless_present = "suggested")]
    pub faces: Vec<String>,
    /// Confirm all faces that are suggested for this person, except those marked "perhaps"
    #[arg(long)]
    pub suggested: bool,
    /// Record that these faces are not this person, so that they are never suggested for this person again
    #[arg(long, conflicts_with = "except")]
    pub not: bool,
    /// Record that this one of the faces is not this person; can be given several times
    #[arg(long, value_name = "FACE")]
    pub except: Vec<String>,
}

#[derive(Clone, Copy)]
enum Choice {
    /// One of a group, or of all suggestions.
    AmongMany,
    Single,
    Not,
}

impl Typed for NameFaces {
    asks_as_typed!();
}

impl Command for NameFaces {
    const NAME: &str = "name-faces";
    const ACCESS: Access = Access::Paired;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    changes_album!();

    const FROM_PAGE: &[PageRule] = &[PageRule::at_home("name-faces", |page| {
        Ok(NameFaces {
            person: page.get("person")?,
            faces: page.get("faces")?,
            except: page.get("except")?,
            ..NameFaces::default()
        }
        .in_album(page.album()?)
        .into())
    })];

    type Scope = OfAlbum;
    type Reply = NotedImages;

    async fn run(mut self, call: Call<'_>) -> Result<Self::Reply> {
        let (id, _) = find_album(call.node, call.album.clone()).await?;
        call.node
            .with(move |node| rights::require_role(node, album_here(node, id)?, Role::Contributor))
            .await??;
        if self.suggested || self.not {
            self.person = known_name(call.node, id, self.person).await?;
        }
        let (sorted, person, name) =
            (faces::sort(call.node, id).await?, self.person.clone(), self.person.clone());
        let chosen = blocking(move || self.choose(&sorted)).await?;
        let said = call
            .node
            .read_snapshot(move |node| {
                album_here(node, id).map(|album| presences(node, album, &person, chosen))
            })
            .await??;
        if said.is_empty() {
            let message = format!("no face is left of which to say whether it is {}", shorten(&name, 64));
            return Err(Failure::new(
                Code::NotFound,
                message,
                "\0/namePerson and \0/unnamePerson change what was said of an image",
            ));
        }
        say_of_files(call.node, Some(id.into()), &name, said).await
    }
}

impl NameFaces {
    /// A later choice of a face replaces an earlier one.
    fn choose(&self, sorted: &SortedFaces) -> Result<Vec<(OpenFace, Choice)>> {
        let groups: BTreeMap<u32, &Vec<OpenFace>> =
            sorted.groups.iter().map(|it| (it.label, &it.faces)).collect();
        let all = sorted
            .suggestions
            .iter()
            .chain(&sorted.doubtful)
            .map(|(_, faces)| faces)
            .chain(groups.values().copied())
            .flatten();
        let by_id: BTreeMap<String, &OpenFace> = all.map(|face| (face.id(), face)).collect();
        let single =
            |id: &str| by_id.get(&id.to_lowercase()).map(|face| [**face]).ok_or_else(|| no_such_faces(id));
        let mut chosen = BTreeMap::new();
        let mut choose = |faces: &[OpenFace], choice| {
            chosen.extend(
                faces.iter().map(|face| (face.id(), (*face, if self.not { Choice::Not } else { choice }))),
            );
        };
        for (_, faces) in sorted.suggestions.iter().filter(|(name, _)| self.suggested && *name == self.person)
        {
            choose(faces, Choice::AmongMany);
        }
        for word in BTreeSet::from_iter(&self.faces) {
            match word.parse::<u32>().ok().and_then(|label| groups.get(&label)) {
                Some(faces) => choose(faces, Choice::AmongMany),
                None => choose(&single(word)?, Choice::Single),
            }
        }
        for id in &self.except {
            choose(&single(id)?, Choice::Not);
        }
        Ok(chosen.into_values().collect())
    }
}

/// What is to be said of each photo. Only the choice of a single face overrules what a member has said before.
fn presences(
    node: &Snapshot,
    album: &Album,
    name: &str,
    chosen: Vec<(OpenFace, Choice)>,
) -> Vec<(BlobHash, Presence)> {
    let (person, mut said) = (album.people().named(name), BTreeMap::new());
    let people = PhotoPeople::of(node, album);
    for (OpenFace { file, area }, choice) in chosen {
        match (choice, person.and_then(|person| people.presence(person, &file))) {
            (Choice::Single, _) | (Choice::AmongMany, None | Some(Presence::In(None))) => {
                _ = said.insert(file, Presence::In(Some(area)))
            }
            // The person may be another face of the same photo.
            (Choice::Not, None) => _ = said.entry(file).or_insert(Presence::Not),
            _ => {}
        }
    }
    said.into_iter().collect()
}
