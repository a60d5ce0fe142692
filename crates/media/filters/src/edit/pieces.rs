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
    let mut pieces = Vec::new();

    for (upright, group) in groups_of(&texts) {
        let piece_for = |text: &&str| match Step::parse(text) {
            Ok(step) => piece_of(step, upright),
            Err(_) => Piece::Unknown((*text).to_owned()),
        };
        let (moves, others): (Vec<Piece>, Vec<Piece>) =
            group.iter().map(piece_for).partition(|piece| matches!(piece, Piece::Placed(_)));

        // The two rotations are moves only if a flip or a resize in the group needs them as well.
        if upright.is_none() || moves.len() > 2 {
            pieces.extend(moves);
        }
        pieces.extend(others);
    }
    pieces
}

/// The steps of a stored recipe without the rotations that set the photo upright. Nobody typed them, so names leave them out.
pub fn steps_as_typed(recipe: &str) -> Vec<&str> {
    let texts: Vec<&str> = steps_of(recipe).collect();
    let groups = groups_of(&texts).into_iter();
    let typed = groups.flat_map(|(upright, group)| match upright {
        Some(_) => &group[1..group.len() - 1],
        None => group,
    });
    typed.copied().collect()
}

/// Each step by itself, or an upright group with its first rotation.
fn groups_of<'a, 'text>(mut texts: &'a [&'text str]) -> Vec<(Option<Turn>, &'a [&'text str])> {
    let mut groups = Vec::new();
    while !texts.is_empty() {
        let (upright, length) = upright_group(texts).map_or((None, 1), |(turn, length)| (Some(turn), length));
        groups.push((upright, &texts[..length]));
        texts = &texts[length..];
    }
    groups
}

fn piece_of(step: Step, upright: Option<Turn>) -> Piece {
    let text = step.to_string();
    match Role::of(&text) {
        Role { kind, rank: Some(rank) } => Piece::Setting((rank, kind.to_owned()), Setting { step, upright }),
        Role { rank: None, .. } => Piece::Placed(step),
    }
}

/// The first rotation and the number of steps, if these begin with two rotations that cancel around steps which depend on which
/// way is up.
fn upright_group(texts: &[&str]) -> Option<(Turn, usize)> {
    let turn_at = |position: usize| match Step::parse(texts.get(position)?) {
        Ok(Step::Rotate(Rotate::Turn(turn))) => Some(turn),
        _ => None,
    };
    let needs_upright = |text: &&&str| {
        matches!(
            Step::parse(text),
            Ok(Step::Backdrop(_) | Step::Background(_) | Step::Flip(_) | Step::Resize(_))
        )
    };

    let there = turn_at(0)?;
    let enclosed = texts[1..].iter().take_while(needs_upright).count();
    let back = turn_at(enclosed + 1)?;
    (enclosed > 0 && there.degrees() + back.degrees() == 360).then_some((there, enclosed + 2))
}
