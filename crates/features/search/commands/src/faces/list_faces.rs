//! `faces`: lists the unnamed groups and the suggestions, or the faces of one; and hides groups.
//!
//! Effects of `faces`: none.

use search_index::faces;
use search_index::faces::{FaceConsent, FaceCounts, OpenFace, SortedFaces};

use super::index_faces::counts_line;
use super::{find_album, known_name, no_such_faces};
use crate::index::sources_of;
use commands_core::prelude::*;
use commands_core::selection::entries::heads;

/// Smaller groups are mostly passers-by.
const GROUP_FACES_MIN: usize = 3;
/// So many faces stand for a group in a list of groups.
const EXAMPLES: usize = 3;
const USUAL_LIMIT: u64 = 50;
const LIMIT_MAX: u64 = 5000;

/// List the faces that still need a name
///
/// After you have run /index --faces, similar faces are sorted into numbered groups. The largest group is listed first.
/// Faces that resemble a person who already has a name are suggested for that person, and uncertain suggestions are marked
/// "perhaps". To name faces, use /nameFaces. The gallery shows them under People.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, Args)]
#[command(after_help = "Example:
  calotype faces
  calotype faces --person Grandma
  /faces 12 --hide")]
pub struct Faces {
    /// List the faces of the group with this number
    #[arg(value_parser = parse_group)]
    pub group: Option<u32>,
    /// List the faces that are suggested for this person
    #[arg(long, value_name = "NAME", conflicts_with = "group")]
    pub person: Option<String>,
    /// Also list hidden groups, and groups with fewer than 3 images
    #[arg(long)]
    pub all: bool,
    /// Hide the group on this computer, for example if it shows a stranger, a statue or a dog
    #[arg(long, requires = "group")]
    pub hide: bool,
    /// List the group again
    #[arg(long, requires = "group", conflicts_with = "hide")]
    pub unhide: bool,
    /// Maximum number of groups or faces to list, up to 5000 [default: 50]
    #[arg(long, value_name = "N")]
    pub limit: Option<u64>,
}

fn parse_group(text: &str) -> Result<u32, &'static str> {
    text.parse().map_err(|_| "a group is a number; a name goes after --person")
}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct FaceList {
    pub album: String,
    pub state: FaceConsent,
    /// What `index --faces` would download, and from where.
    pub download_bytes: u64,
    pub sources: Vec<String>,
    pub counts: FaceCounts,
    pub suggestions: Vec<FaceGroup>,
    pub groups: Vec<FaceGroup>,
    /// Number of suggestions and groups, with those beyond the limit.
    pub total: u64,
    /// Whether one group or person was asked for. Otherwise each has only a few of its faces.
    pub is_single: bool,
}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct FaceGroup {
    /// The number of an unnamed group.
    pub group: Option<u32>,
    /// For whom the faces are suggested.
    pub person: Option<String>,
    pub hidden: bool,
    /// Number of all its faces. Each is in another image.
    pub images: u64,
    pub faces: Vec<FaceEntry>,
    /// The faces that are only perhaps the person's. They are not among `faces`, and `name-faces --suggested` leaves them out.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub perhaps: Option<DoubtfulFaces>,
}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct DoubtfulFaces {
    /// Number of all of them.
    pub images: u64,
    pub faces: Vec<FaceEntry>,
}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct FaceEntry {
    pub id: String,
    /// Of the image.
    pub name: String,
    pub hash: Hex<BlobHash>,
    pub turn: u16,
    /// As in `name-person --box`.
    #[serde(rename = "box")]
    pub area: [f64; 4],
}

reply_forms! {
    pub enum FacesReply {
        List(FaceList),
        /// For `--hide` and `--unhide`.
        Done(DoneMessage),
    }
}

impl Typed for Faces {
    asks_as_typed!();
}

impl Command for Faces {
    const NAME: &str = "faces";
    const ACCESS: Access = Access::Paired;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const PAUSES_BACKGROUND_WORK: bool = false;

    const FROM_PAGE: &[PageRule] = &[PageRule::at_home("faces", |page| {
        Ok(Faces {
            group: page.get("group")?,
            person: page.get("person")?,
            all: page.get("all")?,
            hide: page.get("hide")?,
            unhide: page.get("unhide")?,
            limit: page.get("limit")?,
        }
        .in_album(page.album()?)
        .into())
    })];

    type Scope = OfAlbum;
    type Reply = FacesReply;

    fn only_looks(&self) -> bool {
        !self.hide && !self.unhide
    }

    async fn run(mut self, call: Call<'_>) -> Result<Self::Reply> {
        let (id, album) = find_album(call.node, call.album.clone()).await?;
        if let Some(group) = self.group.filter(|_| !self.only_looks()) {
            let done = match faces::hide(call.node, id, group, self.hide).await? {
                false => Err(no_such_faces(&group.to_string())),
                true if self.hide => {
                    reply_done(format!("hid group {group} on this computer; --unhide lists it again"))
                }
                true => reply_done(format!("group {group} is listed again")),
            };
            return done.map(FacesReply::Done);
        }
        let model = faces::model(call.node).files();
        let list = FaceList {
            album,
            state: faces::consent(call.node, id).await?,
            download_bytes: model.missing_bytes(),
            sources: sources_of(model, &runner::Route::default()),
            is_single: self.group.is_some() || self.person.is_some(),
            ..FaceList::default()
        };
        if list.state != FaceConsent::On && !list.is_single {
            return Ok(list.into());
        }
        if let Some(name) = self.person {
            self.person = Some(known_name(call.node, id, name).await?);
        }
        let sorted = self.narrow(faces::sort(call.node, id).await?)?;
        call.node.with(move |node| Ok(self.describe(album_here(node, id)?, sorted, list).into())).await?
    }
}

impl Faces {
    fn narrow(&self, mut sorted: SortedFaces) -> Result<SortedFaces> {
        // Somebody for whom all faces are doubtful is listed too.
        for (name, _) in &sorted.doubtful {
            if !sorted.suggestions.iter().any(|(other, _)| other == name) {
                sorted.suggestions.push((name.clone(), Vec::new()));
            }
        }
        sorted
            .suggestions
            .retain(|(name, _)| self.group.is_none() && self.person.as_ref().is_none_or(|it| it == name));
        sorted.groups.retain(|group| match self.group {
            Some(label) => group.label == label,
            None => {
                self.person.is_none()
                    && (self.all || (!group.is_hidden && group.faces.len() >= GROUP_FACES_MIN))
            }
        });
        match self.group {
            Some(label) if sorted.groups.is_empty() => Err(no_such_faces(&label.to_string())),
            _ => Ok(sorted),
        }
    }

    fn describe(&self, album: &Album, sorted: SortedFaces, list: FaceList) -> FaceList {
        let limit = self.limit.unwrap_or(USUAL_LIMIT).clamp(1, LIMIT_MAX) as usize;
        let entry = |face: &OpenFace| {
            let name = album.images_of_blob(&face.file).into_iter().next()?.name;
            Some(FaceEntry {
                id: face.id(),
                name,
                hash: face.file.into(),
                turn: album.turn(&face.file),
                area: face.area.parts(),
            })
        };
        let with = |faces: &[OpenFace]| FaceGroup {
            images: faces.len() as u64,
            faces: faces
                .iter()
                .take(if list.is_single { limit } else { EXAMPLES })
                .filter_map(entry)
                .collect(),
            ..FaceGroup::default()
        };
        let perhaps = |name: &String| {
            let (_, faces) = sorted.doubtful.iter().find(|(other, _)| other == name)?;
            let FaceGroup { images, faces, .. } = with(faces);
            Some(DoubtfulFaces { images, faces })
        };
        let suggestions = sorted.suggestions.iter().map(|(name, faces)| FaceGroup {
            person: Some(name.clone()),
            perhaps: perhaps(name),
            ..with(faces)
        });
        let groups = sorted.groups.iter().map(|it| FaceGroup {
            group: Some(it.label),
            hidden: it.is_hidden,
            ..with(&it.faces)
        });
        FaceList {
            counts: sorted.counts,
            total: (suggestions.len() + groups.len()) as u64,
            suggestions: suggestions.take(limit).collect(),
            groups: groups.take(limit).collect(),
            ..list
        }
    }
}

impl FaceGroup {
    fn title(&self) -> String {
        match &self.person {
            Some(name) => format!("{}?", shorten(name, 40)),
            None => {
                format!("{}{}", self.group.unwrap_or_default(), if self.hidden { " (hidden)" } else { "" })
            }
        }
    }

    /// Its faces, and after them the doubtful ones; each with whether it is such.
    fn all_faces(&self) -> impl Iterator<Item = (&FaceEntry, bool)> {
        let doubtful = self.perhaps.iter().flat_map(|perhaps| &perhaps.faces);
        self.faces.iter().map(|face| (face, false)).chain(doubtful.map(|face| (face, true)))
    }

    /// `12`, or `12 + 3 perhaps`.
    fn count_text(&self) -> String {
        let sure = human::group_digits(self.images);
        match &self.perhaps {
            Some(perhaps) => format!("{sure} + {} perhaps", human::group_digits(perhaps.images)),
            None => sure,
        }
    }

    /// The commands that list its faces, and that name them.
    fn commands(&self) -> [String; 2] {
        match (self.person.as_ref().map(|name| quote_if_needed(name)), self.group.unwrap_or_default()) {
            (Some(name), _) if self.images == 0 => {
                [format!("\0/faces --person {name}"), format!("\0/nameFaces {name} FACE")]
            }
            (Some(name), _) => {
                [format!("\0/faces --person {name}"), format!("\0/nameFaces {name} --suggested")]
            }
            (None, group) => [format!("\0/faces {group}"), format!("\0/nameFaces NAME {group}")],
        }
    }
}

impl Show for FaceList {
    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(GivenKeys::of_reply(
            "album state download_bytes sources counts suggestions groups total is_single",
        ))
    }

    fn page(&self, paint: Paint, _columns: Option<usize>) -> Page {
        if self.state != FaceConsent::On {
            let Failure { message, hint, .. } = self.state.refusal();
            return page_with_next(message, hint);
        }
        let (groups, mut notes) = (
            Vec::from_iter(self.suggestions.iter().chain(&self.groups)),
            counts_line(&self.album, self.counts),
        );
        let Some(first) = groups.first() else {
            return Page {
                out: String::new(),
                notes: notes + "nothing waits for a name\n",
                next: Some("\0/faces --all".into()),
            };
        };
        let (mut rows, total, next);
        if self.is_single {
            let place = |[x, y, width, height]: [f64; 4]| format!("{x:.2},{y:.2},{width:.2},{height:.2}");
            rows = vec![heads(paint, [left("face"), left("image"), left("box")])];
            for (face, is_doubtful) in first.all_faces() {
                let remark = if is_doubtful { "  perhaps" } else { "" };
                rows.push(vec![
                    left(shorten(&face.id, 20)),
                    left(shorten(&face.name, 40)),
                    left(place(face.area) + remark),
                ]);
            }
            if first.perhaps.is_some() {
                notes += "--suggested leaves out those that say \"perhaps\"; look at them, and name them by their faces\n";
            }
            total = first.images + first.perhaps.as_ref().map_or(0, |perhaps| perhaps.images);
            [_, next] = first.commands();
        } else {
            let names = |group: &FaceGroup| {
                Vec::from_iter(group.all_faces().take(EXAMPLES).map(|(face, _)| shorten(&face.name, 20)))
                    .join(", ")
            };
            rows = vec![heads(paint, [left("group"), right("files"), left("such as")])];
            rows.extend(
                groups.iter().map(|it| vec![left(it.title()), right(it.count_text()), left(names(it))]),
            );
            (total, next) = (self.total, first.commands().join(", "));
        }
        if let more @ 1.. = total.saturating_sub(rows.len() as u64 - 1) {
            notes += &format!("{} more; --limit lists them\n", human::group_digits(more));
        }
        Page { out: lay_out_rows("", &rows), notes, next: Some(next) }
    }
}
