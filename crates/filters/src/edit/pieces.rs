//! Cuts a stored recipe into the pieces of an edit.
//!
//! A filter that looks for a person needs the photo upright, so for a turned photo it stands between two rotations, as in
//! `rotate:90+backdrop:blur:8+rotate:270`. These two belong to that filter, and are none of the steps that move pixels.

use std::fmt;

use super::roles::{Role, steps_of};
use crate::{Rotate, Step, Turn};

/// The rank and the name of a kind of steps. Kinds run in this order.
pub(super) type Kind = (usize, String);

#[derive(Clone, Debug)]
pub(super) enum Piece {
    /// A box, or a step that moves pixels.
    Placed(Step),
    Setting(Kind, Setting),
    Unknown(String),
}

/// A slider, a look, or another step that fits any photo.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Setting {
    pub step: Step,
    /// The rotation that sets the picture upright for this step.
    upright: Option<Turn>,
}

impl fmt::Display for Setting {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.upright.map(Turn::degrees) {
            Some(degrees) => write!(f, "rotate:{degrees}+{}+rotate:{}", self.step, 360 - degrees),
            None => self.step.fmt(f),
        }
    }
}

pub(super) fn pieces_of(recipe: &str) -> Vec<Piece> {
    let texts: Vec<&str> = steps_of(recipe).collect();
    let steps: Vec<Option<Step>> = texts.iter().map(|text| Step::parse(text).ok()).collect();
    let mut pieces = Vec::new();
    let mut position = 0;

    while position < steps.len() {
        let Some((turn, group)) = upright_group(&steps[position..]) else {
            let unknown = || Piece::Unknown(texts[position].to_owned());
            pieces.push(steps[position].map_or_else(unknown, |step| piece_of(step, None)));
            position += 1;
            continue;
        };

        // A flip or a resize in the same group needs the two rotations as well.
        let (moves, settings): (Vec<Step>, Vec<Step>) =
            group.iter().flatten().partition(|step| step.is_geometry());
        if moves.len() > 2 {
            pieces.extend(moves.into_iter().map(Piece::Placed));
        }
        pieces.extend(settings.into_iter().map(|step| piece_of(step, Some(turn))));
        position += group.len();
    }
    pieces
}

fn piece_of(step: Step, upright: Option<Turn>) -> Piece {
    let text = step.to_string();
    match Role::of(&text) {
        Role { kind, rank: Some(rank) } => Piece::Setting((rank, kind.to_owned()), Setting { step, upright }),
        Role { rank: None, .. } => Piece::Placed(step),
    }
}

/// The first steps, if they are two rotations that cancel around steps which depend on which way is up.
fn upright_group(steps: &[Option<Step>]) -> Option<(Turn, &[Option<Step>])> {
    let turn_at = |position: usize| match steps.get(position) {
        Some(Some(Step::Rotate(Rotate::Turn(turn)))) => Some(*turn),
        _ => None,
    };
    let needs_upright = |step: &&Option<Step>| {
        matches!(step, Some(Step::Backdrop(_) | Step::Background(_) | Step::Flip(_) | Step::Resize(_)))
    };

    let there = turn_at(0)?;
    let enclosed = steps[1..].iter().take_while(needs_upright).count();
    let back = turn_at(enclosed + 1)?;
    (enclosed > 0 && there.degrees() + back.degrees() == 360).then(|| (there, &steps[..enclosed + 2]))
}
