//! Runs in the decoder process: reads where and with which camera a file was taken, from pieces that it asks its parent for.

use std::io::{self, ErrorKind, Read, Write};

use codec::{Shot, ShotDetails};

use crate::wire::{ShotAnswer, send_frame};

/// `length` is what came in place of the file.
pub(super) fn send_shot(length: &[u8], stdin: &mut impl Read, stdout: &mut impl Write) -> io::Result<()> {
    let length = u64::from_le_bytes(length.try_into().map_err(|_| ErrorKind::InvalidInput)?);
    let mut ask_parent = |start, len| {
        send_frame(stdout, Ok(ShotAnswer::Piece { start, len })).ok()?;
        let mut piece = vec![0; len];
        stdin.read_exact(&mut piece).ok().map(|()| piece)
    };
    let ShotDetails { shot, lens, is_screenshot } = ShotDetails::read(length, &mut ask_parent);
    let Shot { degrees, make, model } = shot;
    send_frame(stdout, Ok(ShotAnswer::Found { degrees, make, model, lens, is_screenshot }))
}
