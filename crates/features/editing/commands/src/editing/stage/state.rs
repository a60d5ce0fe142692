//! The reply of `stage`. On an album's stage, the members who are online vote on a style for one image. [`read_state`] copies
//! what the node knows of the stage into a [`StageState`], with names in place of ids. Below that stands how the state reads
//! as text.

use lab_client::AlgorithmCall;
use messages::News;

use super::next_vote::{newest_picture, next_picture};
use crate::editing::filter::FilterRemarks;
use crate::editing::lab_hints::warn_of_filter_in_text;
use crate::editing::stage_made::StageMade;
use crate::editing::together::shares_text;
use commands_core::prelude::*;
use commands_core::selection::page_image::PageImage;
use commands_core::selection::twins::photo_of_edit;

/// How many of those who wait for the right to propose are named.
const NAMED_IN_QUEUE_MAX: usize = 5;

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct StageState {
    pub album: String,
    /// Name of the image on the stage; `null`: none is open.
    pub image: Option<String>,
    pub hash: Option<Hex<BlobHash>>,
    /// Whether the album shows it turned. The rows of `made` are those of its file.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_turned: bool,
    /// Grows with each election of a coordinator.
    pub term: u64,
    /// The device that puts all events in their order.
    pub coordinator: Option<Coordinator>,
    /// Who may propose.
    pub performer: Option<String>,
    /// Who waits for the right to propose, the next one first.
    pub queue: Vec<String>,
    /// The last vote.
    pub round: Option<StageRound>,
    /// The recipe that won last.
    pub style: Option<String>,
    /// How much of the result is made by members who share work; `null` if nobody shares work.
    pub made: Option<StageMade>,
    /// Name of the version that was kept of it.
    pub result: Option<String>,
    /// Devices that take part.
    pub present: u64,
    /// All events since the opening, in the same order on every device: by `lamport`, then `device`.
    pub events: Vec<StageEvent>,
    /// The photo whose edit is on the stage, if the album shows that edit.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub edit_of: Option<String>,
    /// The picture from which the next vote starts, unless that is the one on the stage.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub next_picture: Option<PageImage>,
    /// While a vote is open: the picture that the album has come to show since the stage was opened. The winner will merge with it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub newer_picture: Option<PageImage>,
    /// For each of the named pictures that is an edit: the name of its photo.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub photos: BTreeMap<String, String>,
    /// For `keep`: the id of the command that has added the result.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub keep_id: Option<String>,
    #[serde(flatten)]
    pub remarks: FilterRemarks,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Coordinator {
    pub user: String,
    /// Device key, hex.
    pub device: String,
}

/// One vote among proposed recipes.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct StageRound {
    pub number: u64,
    /// Who proposed the recipes.
    pub by: String,
    pub proposed: Vec<String>,
    /// Votes by recipe.
    pub ballots: BTreeMap<String, u64>,
    /// My own vote.
    pub mine: Option<String>,
    /// When the vote ends, by this node's clock; `null`: it has ended.
    pub deadline: Option<String>,
    pub seconds_left: Option<u64>,
    pub winner: Option<String>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct StageEvent {
    /// Its Lamport time, which orders causes before effects.
    pub lamport: u64,
    pub device: String,
    /// By the coordinator's clock.
    pub at: String,
    #[serde(flatten)]
    pub news: News,
}

pub(super) fn read_state(node: &mut Node, id: AlbumId) -> Result<StageState> {
    let album = album_here(node, id)?.name().to_owned();
    let now = node.now();
    // A result that failed is not shown: nothing more comes of it.
    let result = node.stage_result(id).filter(|result| !result.progress().has_failed());
    let result_progress = result.map(|result| StageMade::of(&result));
    let name_of = |user: &UserId| node.name_of(user);
    // `show` is the running session. There is none while no image is on the stage.
    let stage = node.stages.of(&id);
    let Some((stage, show)) = stage.and_then(|stage| Some((stage, stage.show()?))) else {
        return Ok(StageState { album, ..StageState::default() });
    };
    let (term, coordinating_device) = stage.coordinator();
    let coordinator = coordinating_device.map(|device| Coordinator {
        user: node.user_of_device(&device).as_ref().map(name_of).unwrap_or_default(),
        device: device.hex(),
    });
    let vote_left_ms = stage.vote_left(now);
    let round = show.round.as_ref().map(|round| StageRound {
        number: round.number,
        by: name_of(&round.by),
        proposed: round.proposed.clone(),
        ballots: round
            .counts()
            .into_iter()
            .map(|(recipe, count)| (recipe.to_owned(), count as u64))
            .collect(),
        mine: node.user().and_then(|me| round.ballots.get(&me).cloned()),
        deadline: vote_left_ms.map(|ms| rfc3339(clock_ms() + ms)),
        seconds_left: vote_left_ms.map(|ms| ms.div_ceil(1000)),
        winner: round.winner.clone(),
    });
    let events = stage.events().map(|event| StageEvent {
        lamport: event.lamport,
        device: event.device.hex(),
        at: rfc3339(event.at),
        news: node.stage_news_in(id, event),
    });

    // Several images may have the name that the event gives. The album adds the digits that tell them apart.
    let name_here = |hash: &BlobHash, announced: &str| {
        let views = node.engine.album(&id).map(|album| album.images_of_blob(hash)).unwrap_or_default();
        let view = views.into_iter().find(|view| view.image.name == announced);
        view.map_or_else(|| announced.to_owned(), |view| view.name)
    };

    Ok(StageState {
        album,
        image: Some(name_here(&show.image, &show.name)),
        hash: Some(show.image.into()),
        is_turned: album_here(node, id)?.turn(&show.image) != 0,
        term,
        coordinator,
        performer: show.performer.as_ref().map(name_of),
        queue: show.queue.iter().map(name_of).collect(),
        round,
        style: show.style.clone(),
        made: result_progress,
        result: show.kept.as_ref().map(|(hash, name)| name_here(hash, name)),
        present: stage.present(now) as u64,
        events: events.collect(),
        ..StageState::default()
    })
}

/// Fills in `edit_of`, `next_picture`, `newer_picture` and `photos`, which may take too long for the node's loop.
pub(super) async fn add_pictures(node: &Handle, id: AlbumId, state: &mut StageState) -> Result<()> {
    let Some(Hex(picture)) = state.hash else {
        return Ok(());
    };

    let find_photo = move |node: &Snapshot| {
        let album = album_here(node, id).ok()?;
        // Finding the stacks may take a pass over the album, and an original needs none.
        album.images_of_blob(&picture).pop().filter(|view| view.image.version.is_some())?;

        let stacks = node::stacks::current(node, album);
        let photo = stacks.top_above(&picture)?;
        stacks.shown(album, &photo).filter(|edit| edit.image.hash == picture)?;
        album.images_of_blob(&photo).pop().map(|view| view.name)
    };
    state.edit_of = node.read_snapshot(find_photo).await?;

    let named = |view: crdt::ImageView| PageImage { hash: view.image.hash.into(), name: view.name };
    match state.seconds_to_vote() {
        Some(_) => state.newer_picture = newest_picture(node, id).await?.map(named),
        None => state.next_picture = next_picture(node, id).await?.map(named),
    }

    let next = state.next_picture.iter().map(|next| &next.name);
    let names: Vec<String> = state.image.iter().chain(&state.result).chain(next).cloned().collect();
    let find_photos = move |node: &Snapshot| {
        let with_photo = |name: String| {
            let album = node.engine.album(&id)?;
            let photo = photo_of_edit(album, &image_named(album, &name).ok()?.image)?;
            Some((name, album.images_of_blob(&photo).pop()?.name))
        };
        names.into_iter().filter_map(with_photo).collect()
    };
    state.photos = node.read_snapshot(find_photos).await?;
    Ok(())
}

impl Show for StageState {
    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(
            GivenKeys::of_reply(
                "album image hash is_turned term coordinator performer queue round style made result present \
         events",
            )
            .visitor_details(
                "photos edit_of nobody_found same_file_as edited links_of_others public_links unchanged hint",
            )
            .full_details("next_picture newer_picture keep_id unedited replaced lab_notes first_frame_only"),
        )
    }

    fn warning(&self) -> Option<String> {
        self.round.as_ref()?.proposed.iter().find_map(|recipe| warn_of_filter_in_text(recipe))
    }

    fn page(&self, paint: Paint, _columns: Option<usize>) -> Page {
        let mut page = self.vote_page(paint);

        if let Some(photo) = &self.edit_of {
            let photo = shorten(photo, IMAGE_NAME_COLUMNS);
            page.notes
                .insert_str(0, &format!("the stage starts from the edit that the album shows of {photo}\n"));
        }
        if let Some(next) = self.next_picture.as_ref().filter(|next| Some(&next.name) != self.result.as_ref())
        {
            let name = match self.photos.get(&next.name) {
                Some(photo) => format!("the edit of {}", shorten(photo, IMAGE_NAME_COLUMNS)),
                None => shorten(&next.name, IMAGE_NAME_COLUMNS),
            };
            page.notes += &format!("the next vote starts from {name}, which the album shows now\n");
        }
        page.notes.extend(self.remarks.warnings().iter().map(|warning| format!("{warning}\n")));
        page
    }
}

impl StageState {
    fn vote_page(&self, paint: Paint) -> Page {
        let Some(image) = &self.image else {
            return page_with_next(
                format!("no stage is open in {}", clean(&self.album)),
                "\0/stage open NAME",
            );
        };
        let mut out = self.heading(image, paint);
        if let Some(round) = &self.round {
            out.push_str(&round.table(paint));
        }
        let mut notes = self.progress_note() + self.algorithm_note() + &self.turn_note() + &self.queue_note();
        notes.extend(self.warning());
        let next = match (self.seconds_to_vote().is_some(), &self.style, &self.result) {
            (true, ..) => "\0/stage vote RECIPE",
            (false, Some(_), None) => "\0/stage keep, \0/stage propose RECIPE…",
            _ => "\0/stage propose RECIPE…, \0/stage close",
        };
        Page { out, notes, next: Some(next.to_owned()) }
    }

    /// `sunset.jpg, oil:4, kept as painted.jpg`
    fn heading(&self, image: &str, paint: Paint) -> String {
        let short = |text: &str| shorten(text, RECIPE_COLUMNS);
        let mut out = paint.bold(&short(self.photos.get(image).map_or(image, String::as_str)));

        // An open vote is about the picture, and not about the winner of the last one.
        if self.seconds_to_vote().is_some() {
            return out + "\n";
        }

        if let Some(style) = &self.style {
            out.push_str(&format!(", {}", short(style)));
        }
        match &self.result {
            Some(result) if self.photos.contains_key(result) => out.push_str(", kept as its edit"),
            Some(result) => out.push_str(&format!(", kept as {}", short(result))),
            None => {}
        }
        out + "\n"
    }

    /// `None` if no vote is open.
    fn seconds_to_vote(&self) -> Option<u64> {
        self.round.as_ref().and_then(|round| round.seconds_left)
    }

    fn progress_note(&self) -> String {
        match &self.made {
            Some(made) if self.result.is_none() => match made.percent {
                100 => shares_text(&made.by),
                percent => format!("{percent} % of the result is made\n"),
            },
            _ => String::new(),
        }
    }

    fn algorithm_note(&self) -> &'static str {
        let has_won = self.style.as_deref().is_some_and(AlgorithmCall::is_in);
        let mut proposed = self.round.iter().flat_map(|round| &round.proposed);
        let is_in_vote =
            self.seconds_to_vote().is_some() && proposed.any(|recipe| AlgorithmCall::is_in(recipe));
        if has_won || is_in_vote {
            "an algorithm's result is made by a lab, and is not verifiable\n"
        } else {
            ""
        }
    }

    fn turn_note(&self) -> String {
        match (&self.performer, self.seconds_to_vote()) {
            (_, Some(seconds)) => format!("{} left to vote\n", human::count(seconds, "second", "seconds")),
            (Some(user), None) => format!("{} may propose\n", shorten(user, USER_NAME_COLUMNS)),
            (None, None) => String::new(),
        }
    }

    fn queue_note(&self) -> String {
        if self.queue.is_empty() {
            return String::new();
        }
        let (first_users, others) = self.queue.split_at(self.queue.len().min(NAMED_IN_QUEUE_MAX));
        let mut names: Vec<String> =
            first_users.iter().map(|user| shorten(user, USER_NAME_COLUMNS)).collect();
        if !others.is_empty() {
            names.push(format!("{} more", others.len()));
        }
        format!("next to propose: {}\n", names.join(", then "))
    }
}

impl StageRound {
    /// One line for each recipe, with its number and its votes.
    fn table(&self, paint: Paint) -> String {
        let row = |(index, recipe): (usize, &String)| {
            let votes = self.ballots.get(recipe).copied().unwrap_or(0);
            let remark = if self.winner.as_ref() == Some(recipe) {
                "won"
            } else if self.mine.as_ref() == Some(recipe) {
                "your vote"
            } else {
                ""
            };
            vec![
                right((index + 1).to_string()),
                left(shorten(recipe, RECIPE_COLUMNS)),
                right(human::count(votes, "vote", "votes")),
                left(remark).paint(|t| paint.good(t)),
            ]
        };
        let rows: Vec<_> = self.proposed.iter().enumerate().map(row).collect();
        lay_out_rows("  ", &rows)
    }
}
