//! Checks the *genesis*, the op (signed edit) that begins an album. The hash of its header is the album's id, and its
//! author is the owner.
//!
//! So header and signature alone prove who owns an album. That is how the central, the server for accounts and invites,
//! learns the owner without seeing the album's content.

use super::refusal::{Refusal, at_most};
use super::{check_certificate, check_signature};
use crate::fail_if;
use crate::header::Header;
use crate::id::{AlbumId, PublicKey, Signature, UserId};
use crate::limits::HEADER_BYTES_MAX;
use crate::text;

/// What a genesis header alone says about an album.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Genesis {
    /// The album.
    pub album: AlbumId,
    /// Root key of its owner.
    pub root: PublicKey,
    /// Its owner.
    pub user: UserId,
}

/// Checks a genesis by its header and signature, without its fact.
pub fn check_genesis(header_text: &str, sig: &Signature) -> Result<Genesis, Refusal> {
    at_most("header bytes", header_text.len(), HEADER_BYTES_MAX)?;
    text::check(header_text).map_err(Refusal::Text)?;
    // The hash is of these bytes, so there must be one spelling: no white space around the braces.
    if !(header_text.starts_with('{') && header_text.ends_with('}')) {
        return Err(Refusal::Form("a header is an object"));
    }
    let header = Header::read(header_text)?;
    check_genesis_header(&header)?;
    // The intro has the author's keys.
    let Some(intro) = header.intro else { return Err(Refusal::Form("a genesis has an intro")) };
    check_signature(&intro.device, header_text, sig)?;
    check_certificate(&header)?;
    let hash = blake3::hash(header_text.as_bytes());
    Ok(Genesis { album: AlbumId(*hash.as_bytes()), root: intro.root, user: intro.user() })
}

/// A genesis has one fact and builds on nothing. A device must sign it, not the user's root key.
pub(super) fn check_genesis_header(header: &Header) -> Result<(), Refusal> {
    let begins_album = header.album.is_none()
        && header.first == 1
        && header.count == 1
        && header.lamport == 1
        && header.deps.is_empty()
        && header.removes.is_empty()
        && header.batch.is_none();
    fail_if(!begins_album, Refusal::Form("a genesis is the first op of its album, alone"))?;
    fail_if(header.intro.is_some_and(|intro| intro.is_root()), Refusal::RootActor)
}
