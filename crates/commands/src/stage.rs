//! `stage`: members who are online vote on a style for one image. What is on the stage, and whose turn it is, is kept by
//! `node::stage`.

use clap::Subcommand;
use messages::News;
use node::stage::{self, Refusal};
use tokio::time::{Instant, sleep};

use crate::api::{Filter, FilteredImage};
use crate::filter::add_version;
use crate::prelude::*;
use crate::shared::adding::{check_image_name, require_right_to_add};
use crate::shared::together::shares_text;
use crate::shared::versions::read_recipe;
use crate::stage_made::{StageMade, store_shared_result};
use crate::stage_video::{add_clip, is_video};
use crate::when::parse_duration;

/// How long `propose` waits for the right to propose, after it has asked for it.
const TURN_WAIT: Duration = Duration::from_secs(3);
/// Time between two checks whether the right was given.
const POLL_INTERVAL: Duration = Duration::from_millis(20);
/// How many of those who wait for the right to propose are named.
const NAMED_IN_QUEUE_MAX: usize = 5;

/// Choose a style for an image together, live
///
/// All members who are online see the same image and vote on a style for it. One member at a time proposes recipes, written
/// as for /filter. Each member has one vote, and can change it while the vote is open. If two recipes have as many votes,
/// the one that was proposed first wins. The album changes only when somebody keeps the result, or opens a video.
///
/// Of a video (MP4, MOV), the first 20 seconds come onto the stage, as a clip that is added to the album. Whoever opens the
/// video needs ffmpeg and the right to add images; the others need neither.
///
/// /stage alone shows what is on the stage.
#[derive(Debug, Args)]
#[command(after_help = "Example:
  calotype stage open sunset.jpg
  calotype stage propose sepia oil:4 --time 1m
  /stage vote oil:4
  /stage keep")]
pub struct Arguments {
    #[command(subcommand)]
    pub subcommand: Option<StageSubcommand>,
}

#[derive(Debug, Subcommand)]
pub enum StageSubcommand {
    /// Put an image on the stage, for all members
    Open {
        /// Name of the image
        name: String,
    },
    /// Ask for the right to propose: one member at a time has it, for a minute
    Ask,
    /// Propose recipes, and let all members vote on them
    Propose {
        /// Recipes to vote on, written as for /filter; up to 8
        #[arg(required = true, value_name = "RECIPE")]
        recipes: Vec<String>,
        /// How long the vote is open
        #[arg(long, value_name = "TIME", default_value = "30s", value_parser = parse_duration)]
        time: Duration,
    },
    /// Vote for a proposed recipe; vote again to change your vote
    Vote {
        /// The recipe, or its number in the list
        recipe: String,
    },
    /// Add the result to the album, as /filter does
    Keep {
        /// Name of the new entry
        #[arg(long = "as", value_name = "NAME")]
        new_name: Option<String>,
    },
    /// Close the stage, for all members
    Close,
}

impl Arguments {
    pub(super) fn into_task(self, context: &Context<'_>) -> Result<DoorTask> {
        let act = match self.subcommand {
            None => StageAct::Look,
            Some(StageSubcommand::Open { name }) => StageAct::Open { name },
            Some(StageSubcommand::Ask) => StageAct::Ask,
            Some(StageSubcommand::Propose { recipes, time }) => {
                let vote_ms = u64::try_from(time.as_millis()).unwrap_or(u64::MAX);
                StageAct::Propose { recipes, vote_ms }
            }
            Some(StageSubcommand::Vote { recipe }) => StageAct::Vote { recipe },
            Some(StageSubcommand::Keep { new_name }) => {
                StageAct::Keep { new_name: new_name.map(|name| check::image_name(&name)).transpose()? }
            }
            Some(StageSubcommand::Close) => StageAct::Close,
        };
        Ok(DoorTask::Ask(Stage { album: context.album(), act }.into()))
    }
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Stage {
    pub album: Option<String>,
    pub act: StageAct,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum StageAct {
    Look,
    Open { name: String },
    Ask,
    Propose { recipes: Vec<String>, vote_ms: u64 },
    Vote { recipe: String },
    Keep { new_name: Option<String> },
    Close,
}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct StageState {
    pub album: String,
    /// Name of the image on the stage; `null`: none is open.
    pub image: Option<String>,
    pub hash: Option<String>,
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
    #[serde(default)]
    pub made: Option<StageMade>,
    /// Name of the version that was kept of it.
    pub result: Option<String>,
    /// Devices that take part.
    pub present: u64,
    /// All events since the opening, in the same order on every device: by `lamport`, then `device`.
    pub events: Vec<StageEvent>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Coordinator {
    pub user: String,
    /// Device key, hex.
    pub device: String,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct StageRound {
    pub number: u64,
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
    pub lamport: u64,
    pub device: String,
    /// By the coordinator's clock.
    pub at: String,
    #[serde(flatten)]
    pub news: News,
}

impl Command for Stage {
    fn only_looks(&self) -> bool {
        self.act == StageAct::Look
    }

    fn changes(&self) -> bool {
        matches!(self.act, StageAct::Keep { .. })
    }

    fn album(&self) -> Option<&str> {
        self.album.as_deref()
    }

    async fn run(self, node: &Handle, progress_sender: &ProgressSender) -> Result<Reply> {
        let Self { album: album_label, act } = self;
        let label = album_label.clone();
        let id = node.with(move |node| Ok::<_, Failure>(node.album(label.as_deref())?.id())).await??;
        match act {
            StageAct::Look => {}
            StageAct::Open { name } => {
                let find_image = move |node: &mut Node| {
                    let album = album_here(node, id)?;
                    rights::require_role(node, album, Role::Viewer)?;
                    let image = image_named(album, &name)?.image;
                    let is_occupied = node.stages.of(&id).is_some_and(|stage| stage.show().is_some());
                    // No clip is made for a stage that will refuse it.
                    match is_video(&image) && is_occupied {
                        true => Err(explain_refusal(Refusal::Occupied)),
                        false => Ok(image),
                    }
                };
                let image = node.with(find_image).await??;
                let (image, name) = match is_video(&image) {
                    true => add_clip(node, id, image, progress_sender).await?,
                    false => (image.hash, image.name),
                };
                act_on_stage(node, id, stage::MemberAct::Open { image, name }).await?;
            }
            StageAct::Ask => act_on_stage(node, id, stage::MemberAct::Ask {}).await?,
            StageAct::Propose { recipes: typed_recipes, vote_ms } => {
                let mut recipes = Vec::new();
                for text in typed_recipes {
                    recipes.push(read_recipe(node, album_label.as_deref(), &text).await?.to_string());
                }
                take_turn(node, id).await?;
                act_on_stage(node, id, stage::MemberAct::Propose { recipes, vote_ms }).await?;
            }
            StageAct::Vote { recipe } => {
                let vote = node.with(move |node| parse_vote(node, id, &recipe)).await??;
                act_on_stage(node, id, vote).await?;
            }
            StageAct::Keep { new_name } => {
                keep_result(node, id, album_label, new_name, progress_sender).await?;
            }
            StageAct::Close => act_on_stage(node, id, stage::MemberAct::Close {}).await?,
        }
        node.with(move |node| Ok(Reply::Stage(Box::new(read_state(node, id)?)))).await?
    }
}

/// Acts on the stage, and returns once the coordinator has accepted the act.
async fn act_on_stage(node: &Handle, id: AlbumId, act: stage::MemberAct) -> Result<()> {
    let outcome = node.with(move |node| node.act_on_stage(id, act)).await?.map_err(explain_refusal)?;
    outcome.await.unwrap_or(Err(Refusal::NoCoordinator)).map_err(explain_refusal)
}

fn explain_refusal(why: Refusal) -> Failure {
    let (code, hint) = match why {
        Refusal::NoStage => (Code::NotFound, "/stage open NAME puts an image on it"),
        Refusal::Occupied => (Code::Exists, "/stage shows it; /stage close ends it"),
        Refusal::Asked => (Code::Exists, "/stage shows whose turn it is"),
        Refusal::Turn => (Code::Denied, "/stage ask asks for it; /stage shows who has it"),
        Refusal::Late => (Code::NotFound, "your vote was not counted; /stage shows what won"),
        Refusal::NotProposed => (Code::NotFound, "/stage lists what was proposed"),
        Refusal::Proposed => (Code::Exists, "/stage lists what was proposed"),
        Refusal::NoResult => (Code::NotFound, "/stage propose RECIPE begins a vote"),
        Refusal::TooMany => (Code::TooLarge, "wait for the next round, or open the stage anew"),
        Refusal::Form => (
            Code::Usage,
            "a vote lasts 1 second to 10 minutes and has up to 8 recipes, each of 400 bytes at most",
        ),
        Refusal::NoCoordinator => (Code::Unreachable, "try again; /peers shows who is there"),
        Refusal::Repeated | Refusal::Other => (Code::Denied, "/stage shows what is on the stage"),
    };
    Failure::new(code, why.to_string(), hint)
}

/// Asks for the right to propose and waits until it is given, but only if nobody has it and nobody else waits for it.
async fn take_turn(node: &Handle, id: AlbumId) -> Result<()> {
    let is_free = move |node: &mut Node| {
        let show = node.stages.of(&id).and_then(|stage| stage.show());
        show.is_some_and(|show| show.performer.is_none() && show.queue.is_empty())
    };
    if !node.with(is_free).await? {
        return Ok(());
    }
    act_on_stage(node, id, stage::MemberAct::Ask {}).await?;
    let deadline = Instant::now() + TURN_WAIT;
    let is_own_turn = move |node: &mut Node| {
        let show = node.stages.of(&id).and_then(|stage| stage.show());
        show.is_some_and(|show| show.performer.is_some() && show.performer == node.user())
    };
    while !node.with(is_own_turn).await? && Instant::now() < deadline {
        sleep(POLL_INTERVAL).await;
    }
    Ok(())
}

/// Reads what somebody votes for: a recipe, or its number in the list.
fn parse_vote(node: &mut Node, id: AlbumId, typed: &str) -> Result<stage::MemberAct> {
    let show = node
        .stages
        .of(&id)
        .and_then(|stage| stage.show())
        .ok_or_else(|| explain_refusal(Refusal::NoStage))?;
    let round = show.round.as_ref().ok_or_else(|| {
        Failure::new(Code::NotFound, "nothing was proposed yet", "/stage propose RECIPE begins a vote")
    })?;
    // The list counts from 1.
    let index = typed.parse::<usize>().ok().and_then(|number| number.checked_sub(1));
    let recipe = match index.and_then(|index| round.proposed.get(index)) {
        Some(numbered_recipe) => numbered_recipe.clone(),
        // In its normal form: `Blur:2` and `blur:2` are the same recipe.
        None => match typed.parse::<filters::Recipe>() {
            Ok(recipe) => recipe.to_string(),
            Err(_) => typed.to_owned(),
        },
    };
    // If the vote is over, that is what the user learns instead.
    if round.is_open && !round.proposed.contains(&recipe) {
        let message = format!("nobody proposed {typed:?}");
        return Err(Failure::new(
            Code::NotFound,
            message,
            crate::did_you_mean(typed, &round.proposed, "/stage lists what was proposed"),
        ));
    }
    Ok(stage::MemberAct::Vote { round: round.number, recipe })
}

/// Adds the result to the album as an ordinary version, and tells the others on the stage.
async fn keep_result(
    node: &Handle,
    id: AlbumId,
    album_label: Option<String>,
    new_name: Option<String>,
    progress_sender: &ProgressSender,
) -> Result<()> {
    let find_source = move |node: &mut Node| {
        let show = node.stages.of(&id).and_then(|stage| stage.show());
        let show = show.ok_or_else(|| explain_refusal(Refusal::NoStage))?;
        let (image, style) = (show.image, show.style.clone());
        let style = style.ok_or_else(|| explain_refusal(Refusal::NoResult))?;
        let view = album_here(node, id)?.images_of_blob(&image).into_iter().next();
        let view = view.ok_or_else(|| {
            let message = "the image on the stage is not in the album any more";
            Failure::new(Code::NotFound, message, "/restore brings it back")
        })?;
        Ok::<_, Failure>((view.name, style))
    };
    let (name, recipe) = node.with(find_source).await??;
    require_right_to_add(node, album_label.clone()).await?;
    let new_name = new_name.as_deref().map(check_image_name).transpose()?;
    let reply = match store_shared_result(node, id, &recipe, progress_sender).await? {
        Some(version) => add_version(node, id, name, version, new_name).await?,
        // Nobody shares work, so this machine makes the version.
        None => {
            let filter = Filter { album: album_label, name, recipe, new_name, together: false };
            filter.run(node, progress_sender).await?
        }
    };
    let Reply::Filtered(FilteredImage { image: entry, .. }) = reply else { return Ok(()) };
    let image = BlobHash::from_hex(&entry.hash);
    let image =
        image.ok_or_else(|| Failure::new(Code::Internal, "the version has no hash", "please report this"))?;
    // The name in the album itself. `entry.name` may have digits added that tell equal names apart on this device.
    let read_name = move |node: &mut Node| {
        let view = node.engine.album(&id)?.images_of_blob(&image).into_iter().next();
        view.map(|view| view.image.name)
    };
    let name = node.with(read_name).await?.unwrap_or(entry.name);
    act_on_stage(node, id, stage::MemberAct::Keep { image, name }).await
}

fn read_state(node: &mut Node, id: AlbumId) -> Result<StageState> {
    let album = album_here(node, id)?.name().to_owned();
    let now = node.now();
    // A result that failed is not shown: nothing more comes of it.
    let result = node.stage_result(id).filter(|result| !result.progress().has_failed());
    let result_progress = result.map(|result| StageMade::of(&result));
    let name_of = |user: &UserId| node.name_of(user);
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
        news: node.stage_news(event),
    });
    Ok(StageState {
        album,
        image: Some(show.name.clone()),
        hash: Some(show.image.hex()),
        term,
        coordinator,
        performer: show.performer.as_ref().map(name_of),
        queue: show.queue.iter().map(name_of).collect(),
        round,
        style: show.style.clone(),
        made: result_progress,
        result: show.kept.as_ref().map(|(_, name)| name.clone()),
        present: stage.present(now) as u64,
        events: events.collect(),
    })
}

impl Show for StageState {
    fn page(&self, paint: Paint, _columns: Option<usize>) -> Page {
        let short = |text: &str| shorten(text, RECIPE_COLUMNS);
        let Some(image) = &self.image else {
            return page_with_next(format!("no stage is open in {}", clean(&self.album)), "/stage open NAME");
        };
        let mut out = paint.bold(&short(image));
        if let Some(style) = &self.style {
            out.push_str(&format!(", {}", short(style)));
        }
        if let Some(result_name) = &self.result {
            out.push_str(&format!(", kept as {}", short(result_name)));
        }
        out.push('\n');
        if let Some(round) = &self.round {
            let row = |(index, recipe): (usize, &String)| {
                let votes = round.ballots.get(recipe).copied().unwrap_or(0);
                let remark = if round.winner.as_ref() == Some(recipe) {
                    "won"
                } else if round.mine.as_ref() == Some(recipe) {
                    "your vote"
                } else {
                    ""
                };
                vec![
                    right((index + 1).to_string()),
                    left(short(recipe)),
                    right(human::count(votes, "vote", "votes")),
                    left(remark).paint(|t| paint.good(t)),
                ]
            };
            let rows: Vec<_> = round.proposed.iter().enumerate().map(row).collect();
            out.push_str(&lay_out_rows("  ", &rows));
        }
        let seconds_left = self.round.as_ref().and_then(|round| round.seconds_left);
        let turn = match (&self.performer, seconds_left) {
            (_, Some(seconds)) => format!("{} left to vote\n", human::count(seconds, "second", "seconds")),
            (Some(user), None) => format!("{} may propose\n", shorten(user, USER_NAME_COLUMNS)),
            (None, None) => String::new(),
        };
        let result_progress = match &self.made {
            Some(made) if self.result.is_none() => match made.percent {
                100 => shares_text(&made.by),
                percent => format!("{percent} % of the result is made\n"),
            },
            _ => String::new(),
        };
        let queue = match &self.queue[..] {
            [] => String::new(),
            users => {
                let (first_users, others) = users.split_at(users.len().min(NAMED_IN_QUEUE_MAX));
                let mut names: Vec<String> =
                    first_users.iter().map(|user| shorten(user, USER_NAME_COLUMNS)).collect();
                if !others.is_empty() {
                    names.push(format!("{} more", others.len()));
                }
                format!("next to propose: {}\n", names.join(", then "))
            }
        };
        let next = match (seconds_left.is_some(), &self.style, &self.result) {
            (true, ..) => "/stage vote RECIPE",
            (false, Some(_), None) => "/stage keep, /stage propose RECIPE…",
            _ => "/stage propose RECIPE…, /stage close",
        };
        Page { out, notes: result_progress + &turn + &queue, next: Some(next.to_owned()) }
    }
}
