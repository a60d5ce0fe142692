//! `stage`: members who are online look at one image together, and vote on a style for it. Each album has one such stage.
//!
//! A session goes: open an image, ask for the turn, propose recipes (filters such as `oil:4`), vote, keep the result, close.
//! This file turns each subcommand into an act and hands it to `node::stage`, which keeps the stage; its `show()` is the
//! running session, if there is one. One of the members' devices, the coordinator, accepts or refuses each act. Every
//! subcommand replies with the state of the stage afterwards (`stage/state.rs`).
//!
//! Effects of `stage`, `stage open`, `stage ask`, `stage propose`, `stage vote`, `stage close`: none.
//! Effects of `stage keep`: adds a file.

mod at_lab;
mod keep;
mod next_vote;
mod proposals;
mod state;

use clap::Subcommand;
use lab_client::AlgorithmCall;
use node::stage::{self, Refusal};
use tokio::time::{Instant, sleep};

use self::keep::keep_result;
use self::next_vote::{is_result_removed, picture_of_vote, propose};
use self::proposals::{fit_proposals, fit_vote};
pub use self::state::{Coordinator, StageEvent, StageRound, StageState};
use self::state::{add_pictures, read_state};
use crate::editing::filter::{FilterRemarks, Overruling};
use crate::editing::stage_video::{add_clip, is_video};
use crate::editing::versions::read_recipe;
use crate::editing::versions::upright::{Wording, upright};
use commands_core::arguments::when::parse_duration;
use commands_core::outsiders::cuts::Edits;
use commands_core::prelude::*;

/// How long `propose` waits for the right to propose, after it has asked for it.
const TURN_WAIT: Duration = Duration::from_secs(3);
/// Time between two checks whether the right was given.
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// Vote live with other members on a style for an image
///
/// All members who are online see the same image and vote on a style for it. One member at a time proposes recipes, written
/// as for /filter. Each member has one vote, and can change it while the vote is open. If two recipes have as many votes,
/// the one that was proposed first wins. The album changes only when somebody keeps the result, opens a video, or
/// proposes a picture that a job service makes.
///
/// The stage starts from the picture that the album shows: for an edited photo that is the edit, so what was cropped or
/// hidden stays so. The name of a version means that version. The next vote starts from the kept result, or from a later edit.
///
/// Of a video, the first 20 seconds come onto the stage, as a clip that is added to the album. Whoever opens the
/// video needs ffmpeg and the right to add images; the others need neither.
///
/// With --lab, a recipe may also be NAME:TEXT, for an algorithm of that job service (docs/lab/job-service.md). With background:NAME:TEXT,
/// the algorithm generates a background. The image is sent to the service at once, and the algorithm's picture is added to the
/// album before the vote begins, so that all members see it. Nobody can verify such a picture. Other members do not learn the
/// address, and do not need it to keep the winner.
///
/// /stage alone shows what is on the stage.
#[derive(Debug, Args)]
#[command(after_help = "Example:
  calotype stage open sunset.jpg
  calotype stage propose sepia oil:4 --time 1m
  calotype stage propose sepia 'dream:a castle in fog' --lab https://lab.example.org
  /stage propose 'background:dream:a beach' --lab http://studio:8480
  /stage vote oil:4
  /stage keep")]
pub struct Arguments {
    #[command(subcommand)]
    pub subcommand: Option<StageAct>,
}

#[derive(Debug, Clone, PartialEq, Subcommand, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum StageAct {
    #[command(skip)]
    Look,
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
        #[arg(id = "time", long = "time", value_name = "TIME", default_value = "30s", value_parser = parse_vote_time)]
        vote_ms: u64,
        /// Also allow the algorithms of the job service at this address
        #[arg(long, value_name = "URL")]
        lab: Option<String>,
    },
    /// Vote for a proposed recipe; vote again to change your vote
    Vote {
        /// The recipe, or its number in the list
        recipe: String,
    },
    /// Make the winner the photo's edit, as /filter --show does
    Keep {
        /// Name of the new entry
        #[arg(long = "as", value_name = "NAME")]
        new_name: Option<String>,
        /// Have the job service at this address make it, unless it is an algorithm's picture that the album has
        #[arg(long, value_name = "URL")]
        lab: Option<String>,
        /// Whether the user was asked about a clash with an edit that came during the vote.
        #[arg(skip)]
        #[serde(default)]
        overrules: bool,
    },
    /// Close the stage, for all members
    Close,
}

fn parse_vote_time(text: &str) -> Result<u64, String> {
    Ok(u64::try_from(parse_duration(text)?.as_millis()).unwrap_or(u64::MAX))
}

impl Typed for Arguments {
    arguments_are!([One(Image)].after_word("open"));

    fn into_task(self, context: &Context<'_>) -> Result<DoorTask> {
        let mut act = self.subcommand.unwrap_or(StageAct::Look);
        if let StageAct::Keep { new_name: Some(name), .. } = &mut act {
            *name = check::image_name(name)?;
        }
        Ok(DoorTask::Ask(Stage { act, wording: Wording::Typed }.in_album(context.album()).into()))
    }
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Stage {
    pub act: StageAct,
    /// Who has worded the proposed recipes.
    pub wording: Wording,
}

impl Command for Stage {
    const NAME: &str = "stage";
    const ACCESS: Access = Access::Terminal;
    const REVEALS: Reveals<Self> = Reveals::Nothing;

    const FROM_PAGE: &[PageRule] = &[PageRule::at_home("stage", |page| {
        let act = page.required("act")?;
        let wording = if matches!(act, StageAct::Propose { .. }) { Wording::Editor } else { Wording::Typed };
        Ok(Stage { act, wording }.in_album(page.album()?).into())
    })
    .with_details()];

    type Scope = OfAlbum;
    type Reply = StageState;

    fn typed_names(&mut self) -> Option<TypedNames<'_>> {
        let StageAct::Open { name } = &mut self.act else { return None };
        Some(TypedNames::new([name]))
    }

    fn access(&self) -> Access {
        match self.act {
            // No browser may make this computer contact an address.
            StageAct::Propose { lab: Some(_), .. } | StageAct::Keep { lab: Some(_), .. } => Self::ACCESS,
            StageAct::Look
            | StageAct::Open { .. }
            | StageAct::Ask
            | StageAct::Propose { .. }
            | StageAct::Vote { .. }
            | StageAct::Keep { .. }
            | StageAct::Close => Access::PairedTemporarily,
        }
    }

    fn only_looks(&self) -> bool {
        self.act == StageAct::Look
    }

    fn changes(&self) -> bool {
        match &self.act {
            StageAct::Propose { recipes, lab: Some(_), .. } => {
                recipes.iter().any(|recipe| at_lab::needs_picture(recipe))
            }
            act => matches!(act, StageAct::Keep { .. }),
        }
    }

    fn typed_file(&self) -> Option<TypedFile> {
        match &self.act {
            StageAct::Keep { new_name, .. } => TypedFile::entry(new_name.as_ref()),
            _ => None,
        }
    }

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let Self { act, wording } = self;
        let album_label = call.album;

        // Alone, this device would coordinate a stage of its own, which could later replace what the others have decided.
        if act != StageAct::Look {
            call.node.require_online()?;
        }

        let label = album_label.clone();
        let id = call.node.with(move |node| Ok::<_, Failure>(node.album(label.as_deref())?.id())).await??;
        node::swarm::join_stage(call.node, id).await?;

        let picture = picture_of_vote(call.node, id).await?;
        let mut remarks = FilterRemarks::default();
        let mut keep_id = None;
        match act {
            StageAct::Look => {}
            StageAct::Open { name } => open_image(call.node, id, name, call.progress).await?,
            StageAct::Ask => act_on_stage(call.node, id, stage::MemberAct::Ask {}).await?,
            StageAct::Propose { recipes: typed_recipes, vote_ms, lab: None } => {
                let no_lab = None;
                let (texts, hint) =
                    Box::pin(fit_proposals(call.node, id, &typed_recipes, no_lab, wording)).await?;
                remarks.hint = hint.filter(|_| wording == Wording::Typed);

                let mut recipes = Vec::new();
                for text in texts {
                    recipes.push(read_recipe(call.node, album_label.as_deref(), &text).await?.to_string());
                }
                let recipes = upright_proposals(call.node, id, recipes, wording).await?;
                Box::pin(propose(call.node, id, picture, recipes, vote_ms)).await?;
            }
            StageAct::Propose { recipes: typed_recipes, vote_ms, lab: Some(lab) } => {
                let (typed_recipes, hint) =
                    Box::pin(fit_proposals(call.node, id, &typed_recipes, Some(lab.as_str()), wording))
                        .await?;
                remarks.hint = hint;

                // Generating may take longer than the minute for proposing, so the turn is taken afterwards.
                let prepared =
                    at_lab::prepare_proposals(call.node, id, &typed_recipes, vote_ms, &lab, call.progress);
                let at_lab::LabProposals { recipes, lab_notes } = Box::pin(prepared).await?;
                remarks.lab_notes = lab_notes;

                let explain = |failure| at_lab::mention_pictures(failure, &typed_recipes);
                let recipes = upright_proposals(call.node, id, recipes, wording).await.map_err(explain)?;
                Box::pin(propose(call.node, id, picture, recipes, vote_ms)).await.map_err(explain)?;
            }
            StageAct::Vote { recipe } => {
                let fitted = Box::pin(fit_vote(call.node, id, &recipe)).await?;
                let stored = at_lab::with_known_background(call.node, id, fitted).await?;
                // A recipe that names an image was proposed with numbers in place of the name.
                let stored = read_recipe(call.node, album_label.as_deref(), &stored)
                    .await
                    .map_or(stored, |it| it.to_string());
                let vote = call.node.with(move |node| parse_vote(node, id, &stored, &recipe)).await??;
                act_on_stage(call.node, id, vote).await?;
            }
            StageAct::Keep { new_name, lab, overrules } => {
                let act = StageAct::Keep { new_name: new_name.clone(), lab: lab.clone(), overrules: true };
                let confirmed = Stage { act, wording }.in_album(Some(id.into()));
                let overruling = if overrules { Overruling::Clashes } else { Overruling::Nothing };

                let kept = keep_result(call.node, id, album_label, new_name, lab, overruling, call.progress);
                (remarks, keep_id) =
                    Box::pin(kept).await.map_err(|failure| ask_about_clash(failure, confirmed))?;
            }
            StageAct::Close => act_on_stage(call.node, id, stage::MemberAct::Close {}).await?,
        }

        let mut state = call.node.with(move |node| read_state(node, id)).await??;
        // A result that was undone can be kept again.
        if is_result_removed(call.node, id).await? {
            state.result = None;
        }

        add_pictures(call.node, id, &mut state).await?;
        Ok(StageState { keep_id, remarks, ..state })
    }
}

/// The proposals for the picture of the vote, which may be turned. That of an algorithm stays as it is.
async fn upright_proposals(
    node: &Handle,
    id: AlbumId,
    proposals: Vec<String>,
    wording: Wording,
) -> Result<Vec<String>> {
    let picture = picture_of_vote(node, id).await?.ok_or_else(|| explain_refusal(Refusal::NoStage))?;
    let set_upright = move |node: &mut Node| {
        let album = album_here(node, id)?;

        let upright_text = |text: String| upright_proposal(album, &picture, text, wording);
        proposals.into_iter().map(upright_text).collect::<Result<Vec<String>>>()
    };
    node.with(set_upright).await?
}

fn upright_proposal(album: &Album, picture: &BlobHash, text: String, wording: Wording) -> Result<String> {
    match text.parse::<filters::Recipe>() {
        Ok(recipe) => Ok(upright(album, picture, &recipe, wording)?.to_string()),
        Err(_) => Ok(text),
    }
}

/// Puts the picture that the album shows for an image on the stage. Of a video, a clip is added to the album first, and that comes onto the stage.
async fn open_image(
    node: &Handle,
    id: AlbumId,
    name: String,
    progress_sender: &ProgressSender,
) -> Result<()> {
    let find_image = move |node: &Snapshot| {
        let album = album_here(node, id)?;
        rights::require_role(node, album, Role::Viewer)?;

        let named = image_named(album, &name)?;
        let stacks = node::stacks::current(node, album);
        let image = stacks.shown(album, &named.image.hash).unwrap_or(named).image;
        Edits::of(album).require_boxes(&stacks, &image, "").map(|()| image)
    };
    let image = node.read_snapshot(find_image).await??;
    let is_occupied = move |node: &mut Node| open_show(node, id).is_ok();
    // No clip is made for a stage that will refuse it.
    if is_video(&image) && node.with(is_occupied).await? {
        return Err(explain_refusal(Refusal::Occupied));
    }
    let (image, name) = match is_video(&image) {
        true => add_clip(node, id, image, progress_sender).await?,
        false => (image.hash, image.name),
    };
    act_on_stage(node, id, stage::MemberAct::Open { image, name }).await
}

/// The running session.
fn open_show(node: &Node, id: AlbumId) -> Result<&::stage::Show> {
    node.stages.of(&id).and_then(|stage| stage.show()).ok_or_else(|| explain_refusal(Refusal::NoStage))
}

fn image_on_stage(node: &Node, id: AlbumId) -> Result<crdt::ImageView> {
    let show = open_show(node, id)?;
    album_here(node, id)?.images_of_blob(&show.image).into_iter().next().ok_or_else(|| {
        let message = "the image on the stage is not in the album any more";
        Failure::new(Code::NotFound, message, "\0/restore NAME brings it back").because(Reason::ImageRemoved)
    })
}

/// Turns a clash of the winner with a later edit into a question. Any other failure stays as it is.
fn ask_about_clash(failure: Failure, confirmed: InAlbum<Stage>) -> Failure {
    if failure.reason.as_deref() != Some(&Reason::EditClash) {
        return failure;
    }

    let otherwise = Otherwise::Stop("nothing was kept".to_owned());
    let question = Question::new(
        format!("{}\n", clean(&failure.message)),
        "Keep the winner anyway?",
        confirmed,
        otherwise,
    );
    question.because(&failure.message).because(Reason::EditClash)
}

/// Acts on the stage, and returns once the coordinator has accepted the act.
async fn act_on_stage(node: &Handle, id: AlbumId, act: stage::MemberAct) -> Result<()> {
    let outcome = node.with(move |node| node.act_on_stage(id, act)).await?.map_err(explain_refusal)?;
    outcome.await.unwrap_or(Err(Refusal::NoCoordinator)).map_err(explain_refusal)
}

fn explain_refusal(why: Refusal) -> Failure {
    let (code, hint) = match why {
        Refusal::NoStage => (Code::NotFound, "\0/stage open NAME puts an image on it"),
        Refusal::Occupied => (Code::Exists, "\0/stage shows it; \0/stage close ends it"),
        Refusal::Asked => (Code::Exists, "\0/stage shows whose turn it is"),
        Refusal::Turn => (Code::Denied, "\0/stage ask asks for it; \0/stage shows who has it"),
        Refusal::Late => (Code::NotFound, "your vote was not counted; \0/stage shows what won"),
        Refusal::NotProposed => (Code::NotFound, "\0/stage lists what was proposed"),
        Refusal::Proposed => (Code::Exists, "\0/stage lists what was proposed"),
        Refusal::NoResult => (Code::NotFound, "\0/stage propose RECIPE begins a vote"),
        Refusal::TooMany => (Code::TooLarge, "wait for the next round, or open the stage again"),
        Refusal::Form => (
            Code::Usage,
            "a vote lasts 1 second to 10 minutes and has up to 8 recipes, each of 400 bytes at most",
        ),
        Refusal::NoCoordinator => (Code::Unreachable, "try again; \0/peers shows who is there"),
        Refusal::Repeated | Refusal::Other => (Code::Denied, "\0/stage shows what is on the stage"),
    };
    Failure::new(code, why.to_string(), hint)
}

/// Asks for the right to propose and waits until it is given, but only if nobody has it and nobody else waits for it.
/// The member who has it is the `performer`.
async fn take_turn(node: &Handle, id: AlbumId) -> Result<()> {
    let is_free = move |node: &mut Node| {
        open_show(node, id).is_ok_and(|show| show.performer.is_none() && show.queue.is_empty())
    };
    if !node.with(is_free).await? {
        return Ok(());
    }
    act_on_stage(node, id, stage::MemberAct::Ask {}).await?;
    let deadline = Instant::now() + TURN_WAIT;
    let is_own_turn = move |node: &mut Node| {
        open_show(node, id).is_ok_and(|show| show.performer.is_some() && show.performer == node.user())
    };
    while !node.with(is_own_turn).await? && Instant::now() < deadline {
        sleep(POLL_INTERVAL).await;
    }
    Ok(())
}

/// Reads what somebody votes for: a recipe in its canonical text, or its number in the list. A failure quotes `own_words`,
/// which have names where the canonical text has hashes.
fn parse_vote(node: &mut Node, id: AlbumId, typed: &str, own_words: &str) -> Result<stage::MemberAct> {
    let show = open_show(node, id)?;
    let round = show.round.as_ref().ok_or_else(|| {
        Failure::new(Code::NotFound, "nothing was proposed yet", "\0/stage propose RECIPE begins a vote")
    })?;
    // The list counts from 1.
    let index = typed.parse::<usize>().ok().and_then(|number| number.checked_sub(1));
    let recipe = match index.and_then(|index| round.proposed.get(index)) {
        Some(numbered_recipe) => numbered_recipe.clone(),
        None => {
            // An algorithm may be typed without `algorithm:` in front, and a recipe without the rotations that set it upright.
            let algorithm = AlgorithmCall::parse(typed).ok().map(|call| call.to_string());
            let album = album_here(node, id)?;
            let turned = upright_proposal(album, &show.image, typed.to_owned(), Wording::Typed).ok();
            let is_meant = |call: &String| {
                round.proposed.contains(call) && !round.proposed.iter().any(|other| other == typed)
            };
            algorithm.into_iter().chain(turned).find(is_meant).unwrap_or_else(|| typed.to_owned())
        }
    };
    // If the vote is over, that is what the user learns instead.
    if round.is_open && !round.proposed.contains(&recipe) {
        if let Some(recipe) = at_lab::proposal_with_text(album_here(node, id)?, &round.proposed, own_words)? {
            return Ok(stage::MemberAct::Vote { round: round.number, recipe });
        }

        let message = format!("nobody proposed {own_words:?}");
        return Err(Failure::new(
            Code::NotFound,
            message,
            did_you_mean(own_words, &round.proposed, "\0/stage lists what was proposed"),
        ));
    }
    Ok(stage::MemberAct::Vote { round: round.number, recipe })
}
