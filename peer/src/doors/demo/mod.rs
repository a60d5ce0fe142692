//! `calotype demo`: starts real peers on this machine, as child processes with their data in a temporary folder ([`Cast`]).
//!
//! - With a file or `-i`, they play a [`story`]: lines that each of them types.
//! - With `--gallery`, three of them fill an album, which is shown in a browser ([`gallery`]).
//! - Otherwise they play the built-in demo, whose steps are listed here. Each step writes what it did and saw into the [`Report`].
//!   Most steps are stories. The others need what a story cannot tell, such as mallory, a member whose program cheats.

mod cast;
mod cheat;
mod comparing;
mod forged_ops;
mod gallery;
mod mallory;
mod peer;
mod photos;
mod pictures;
mod process;
mod report;
mod samples;
mod settling;
mod steps;
mod story;
mod vault;
mod vote;
mod world;

use super::interrupt::{listen, stop_signal};
use super::{CANCELLED, Invocation, block_on, report_failure};
use cast::Cast;
use cli::api::{Code, Failure, Result};
use cli::demo::Demo;
use cli::names::Spelling;
use cli::ui::Ui;
use platform::signals::Signal;
use platform::tty::SavedModes;
use report::Report;
use story::Performance;
use tempfile::TempDir;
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
        title: "Two cameras give two photos the same name",
        proves: "no edit overwrites another; equal names are told apart, everywhere alike.",
    },
    StepText {
        title: "Bob filters a photo, and carol makes his version again",
        proves: "a version travels like any image, and anyone can check it by running its recipe.",
    },
    StepText {
        title: "Everyone rates, someone chats",
        proves: "each member's rating counts once, and all see the same mean.",
    },
    StepText {
        title: "One removes a photo while another adds it",
        proves: "a removal takes away only what it saw, so the addition wins.",
    },
    StepText {
        title: "A partition: both sides go on, then meet",
        proves: "concurrent edits merge without a leader, and a conflict loses nothing.",
    },
    StepText {
        title: "A crash: bob is killed with the central in him",
        proves: "what was acknowledged is durable, and any peer can be the central.",
    },
    StepText {
        title: "Four peers vote on a style; one votes twice, and the coordinator is killed",
        proves: "everybody has one vote, and the vote goes on without any of its members.",
    },
    StepText {
        title: "A member cheats",
        proves: "every peer judges independently: what a role does not allow is held, what is forged dropped.",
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

pub(crate) fn run(invocation: &Invocation, flags: Demo) -> Result<u8> {
    let code = match Performance::prepare(invocation, &flags) {
        Ok(None) => return block_on(run_demo(invocation, &flags, invocation.ui())),
        Ok(Some(performance)) => {
            // An interactive session may end while its prompt has the terminal in raw mode.
            let saved_modes = performance.is_interactive().then(SavedModes::save);
            let code = block_on(run_story(invocation, &flags, performance));
            if let Some(modes) = saved_modes {
                modes.restore();
            }
            code
        }
        Err(failure) => Err(failure),
    };

    // The hints of a story offer lines for the story, which has the prompt's spelling.
    let ui = Ui { spelling: Spelling::Slash, ..invocation.ui() };
    Ok(code.unwrap_or_else(|failure| report_failure(&ui, &failure)))
}

async fn run_story(invocation: &Invocation, flags: &Demo, performance: Performance) -> Result<u8> {
    // At the prompt, Ctrl-C stops only the command that is running.
    let mut stop_signal = match performance.is_interactive() {
        true => listen(&[Signal::Terminate, Signal::TerminalClosed])?,
        false => stop_signal()?,
    };
    // From here on Ctrl-C no longer ends the process, which would leave the folder behind.
    let _interrupt = listen(&[Signal::Interrupt])?;

    let folder = temporary_folder()?;
    let mut cast = Cast::new(folder.path())?;
    let code = tokio::select! {
        biased;
        () = stop_signal.received() => Ok(CANCELLED),
        result = Box::pin(performance.run(&mut cast, invocation)) => result.map(|()| 0),
    };

    cast.end().await;
    keep_if_asked(folder, flags, &invocation.ui());
    code
}

async fn run_demo(invocation: &Invocation, flags: &Demo, ui: Ui) -> Result<u8> {
    // The gallery waits for as long as its terminal is open.
    let mut stop_signal = match flags.gallery {
        true => listen(&[Signal::Terminate, Signal::Interrupt, Signal::TerminalClosed])?,
        false => stop_signal()?,
    };
    let (photos, left_out) = match &flags.photos {
        Some(dir) => photos::photos_in(&invocation.absolute(dir))?,
        None => (Vec::new(), 0),
    };
    let folder = temporary_folder()?;
    let mut world = World { cast: Cast::new(folder.path())?, mallory: None, photos };
    let mut report = Report::new(ui.clone(), STEPS.len());
    if !flags.gallery {
        report.print_opening(folder.path());
    }
    if left_out > 0 {
        ui.print_message(&format!("{left_out} files of that folder stay out of the demo\n"));
    }
    if flags.gallery {
        let code = Box::pin(gallery::show(&mut world, &ui, &mut stop_signal)).await;
        world.cast.stop_peers().await;
        world.cast.end().await;
        keep_if_asked(folder, flags, &ui);
        return code;
    }
    let was_played = tokio::select! {
        biased;
        () = stop_signal.received() => false,
        () = Box::pin(play(&mut world, &mut report)) => true,
    };
    let failed_exits = world.cast.stop_peers().await;
    world.cast.end().await;
    if !was_played {
        keep_if_asked(folder, flags, &ui);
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

fn temporary_folder() -> Result<TempDir> {
    let folder = tempfile::Builder::new().prefix("calotype-demo-").tempdir();
    let private =
        folder.and_then(|folder| platform::private::close_to_others(folder.path()).map(|()| folder));

    private.map_err(|e| {
        let hint = format!("set {} to a folder that you may write to", platform::dirs::TEMP_VARIABLE);
        Failure::new(Code::Denied, format!("cannot make a temporary folder: {e}"), hint)
    })
}

/// Removes the demo's folder, unless `--keep` was given.
fn keep_if_asked(folder: TempDir, flags: &Demo, ui: &Ui) {
    if flags.keep {
        ui.print_message(&format!("homes and logs: {}\n", folder.keep().display()));
    }
}

/// Runs the steps in order and stops at the first that fails, because later steps build on earlier ones.
async fn play(world: &mut World, report: &mut Report) {
    for (index, text) in STEPS.into_iter().enumerate() {
        report.begin_step(text.title, text.proves);
        let result = match index {
            0 => steps::share_album(world, report).await,
            1 => steps::play_story("two-cameras", world, report).await,
            2 => steps::play_story("filter", world, report).await,
            3 => steps::play_story("ratings", world, report).await,
            4 => steps::play_story("add-wins", world, report).await,
            5 => steps::play_story("partition", world, report).await,
            6 => steps::kill_central(world, report).await,
            7 => vote::vote_on_style(world, report).await,
            8 => cheat::cheat(world, report).await,
            9 => steps::play_story("removed-member", world, report).await,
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
