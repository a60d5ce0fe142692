//! `calotype demo`: starts three real peers on this machine and takes them through edits, a partition, a crash, a cheat, a
//! removal and a vault. It reports what each step proves. The peers are alice, who owns the album, bob and carol; mallory cheats.
//!
//! The peers are child processes of this program, with their data in a temporary folder ([`World`]). One of them also serves the
//! central, the small server for accounts. [`play`] runs the steps, and each step writes what it did and saw into the [`Report`].
//! With `--gallery` the three fill an album instead, which is shown in a browser ([`gallery`]).

mod cast;
mod cheat;
mod collision;
mod crash;
mod forged_ops;
mod gallery;
mod mallory;
mod partition;
mod photos;
mod pictures;
mod report;
mod steps;
mod vault;
mod vote;
mod world;

use super::interrupt::{listen, stop_signal};
use super::{CANCELLED, Invocation, block_on};
use commands::api::{Code, Failure, Result};
use commands::demo::Demo;
use commands::ui::Ui;
use platform::signals::Signal;
use report::Report;
use world::World;

struct StepText {
    title: &'static str,
    /// What the step proves if all its checks pass.
    proves: &'static str,
}

/// The steps in their order; [`play`] has what each does.
const STEPS: [StepText; 11] = [
    StepText {
        title: "Three people share an album",
        proves: "edits and image bytes reach every member, and arrive unharmed.",
    },
    StepText {
        title: "Two add an image of the same name at the same moment",
        proves: "no edit overwrites another; equal names are told apart, everywhere alike.",
    },
    StepText {
        title: "A filtered version is a new entry",
        proves: "a version travels like any image and stays linked to its source.",
    },
    StepText {
        title: "Carol makes bob's version again",
        proves: "nobody has to believe a recipe: anyone can run it, and gets the same bits.",
    },
    StepText {
        title: "Everyone rates, someone chats",
        proves: "each member's rating counts once, and all see the same mean.",
    },
    StepText {
        title: "A partition: both sides go on, then meet",
        proves: "edits made apart merge without a leader; a remove takes away only what it saw.",
    },
    StepText {
        title: "A crash: bob is killed with the central in him",
        proves: "what was acknowledged is durable, transfers go on, and any peer can be the central.",
    },
    StepText {
        title: "Four peers vote on a style; one votes twice, and the coordinator is killed",
        proves: "everybody has one vote, and the vote goes on without any of its members.",
    },
    StepText {
        title: "A member cheats",
        proves: "every peer judges by itself: what a role does not allow is held, what is forged dropped.",
    },
    StepText {
        title: "A member is removed",
        proves: "what the removal saw stays; what comes after it is not accepted, nor anything sent.",
    },
    StepText {
        title: "A vault: two members are never on together",
        proves: "a folder that holds only ciphertext carries the album from one to the other.",
    },
];

pub fn run(invocation: &Invocation, flags: Demo) -> Result<u8> {
    block_on(run_demo(invocation, &flags, invocation.ui()))
}

async fn run_demo(invocation: &Invocation, flags: &Demo, ui: Ui) -> Result<u8> {
    // The gallery waits for as long as its terminal is open.
    let mut stop_signal = match flags.gallery {
        true => listen(&[Signal::Terminate, Signal::Interrupt, Signal::TerminalClosed])?,
        false => stop_signal()?,
    };
    let (photos, left_out) = match &flags.photos {
        Some(dir) => photos::photos_in(&invocation.cwd.join(dir))?,
        None => (Vec::new(), 0),
    };
    let folder = tempfile::Builder::new().prefix("calotype-demo-").tempdir().map_err(|e| {
        let why = format!("cannot make a temporary folder: {e}");
        Failure::new(
            Code::Denied,
            why,
            format!("set {} to a folder that you may write to", platform::dirs::TEMP_VARIABLE),
        )
    })?;
    let mut world = World::new(folder.path(), photos)?;
    let mut report = Report::new(ui, STEPS.len());
    if !flags.gallery {
        report.print_opening(folder.path());
    }
    if left_out > 0 {
        ui.print_message(&format!("{left_out} images of that folder stay out of the demo\n"));
    }
    if flags.gallery {
        let code = Box::pin(gallery::show(&mut world, &ui, &mut stop_signal)).await;
        world.end().await;
        if flags.keep {
            ui.print_message(&format!("homes and logs: {}\n", folder.keep().display()));
        }
        return code;
    }
    let was_played = tokio::select! {
        biased;
        () = stop_signal.received() => false,
        () = play(&mut world, &mut report) => true,
    };
    let failed_exits = world.end().await;
    if !was_played {
        if flags.keep {
            ui.print_message(&format!("homes and logs: {}\n", folder.keep().display()));
        }
        return Ok(CANCELLED);
    }
    if !failed_exits.is_empty() {
        let names = world::list(&failed_exits);
        report.add_general_failure(&format!("{names} did not end well when told to"));
    }
    let kept_folder = (flags.keep || !report.all_passed()).then(|| folder.keep());
    report.print_summary(kept_folder.as_deref());
    Ok(if report.all_passed() { 0 } else { Code::Internal.exit_code() })
}

/// Runs the steps in order and stops at the first that fails, because later steps build on earlier ones.
async fn play(world: &mut World, report: &mut Report) {
    for (index, text) in STEPS.into_iter().enumerate() {
        report.begin_step(text.title, text.proves);
        let result = match index {
            0 => steps::share_album(world, report).await,
            1 => steps::add_same_name_twice(world, report).await,
            2 => steps::filter_image(world, report).await,
            3 => steps::verify_version(world, report).await,
            4 => steps::rate_and_chat(world, report).await,
            5 => partition::part_and_meet(world, report).await,
            6 => crash::kill_central(world, report).await,
            7 => vote::vote_on_style(world, report).await,
            8 => cheat::cheat(world, report).await,
            9 => partition::remove_member(world, report).await,
            _ => vault::meet_in_vault(world, report).await,
        };
        if let Err(failure) = result {
            report.check_failed(failure.message);
        }
        if !report.end_step() {
            return;
        }
    }
}
