//! An act: what a member does on an album's live stage, where members look at one picture together and vote on a style for it.
//!
//! All acts go through one device, the coordinator, which puts them in order. The member's device signs each act, so nobody can
//! vote for somebody else, not even the coordinator. The sender turns a [`MemberAct`] into a [`SignedAct`]; each receiver checks
//! that, and gets a [`VerifiedAct`].

use crdt::Author;
use crdt::id::{AlbumId, BlobHash, PublicKey, Signature, UserId};
use crdt::keys::{Certificate, Domain, verify};
use serde::{Deserialize, Serialize};

use crate::limits::{
    ACT_BYTES_MAX, DEPTH_MAX, NUMBER_MAX, PROPOSALS_MAX, RECIPE_BYTES_MAX, VOTE_MS_MAX, VOTE_MS_MIN,
};

/// What a member does.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum MemberAct {
    /// Puts an image on the stage.
    Open {
        /// Its bytes.
        image: BlobHash,
        /// Its name in the album.
        name: String,
    },
    /// Asks for the right to propose.
    Ask {},
    /// Proposes recipes: opens a vote on them, or adds them to the one that is open.
    Propose {
        /// At most [`PROPOSALS_MAX`].
        recipes: Vec<String>,
        /// How long members may vote, milliseconds. Of no effect if a vote is open already.
        vote_ms: u64,
    },
    /// Votes; the last ballot counts.
    Vote {
        /// In which round.
        round: u64,
        /// One that was proposed.
        recipe: String,
    },
    /// Tells the others that the result is in the album now.
    Keep {
        /// The version's bytes.
        image: BlobHash,
        /// Its name in the album.
        name: String,
    },
    /// Closes the stage for all.
    Close {},
}

impl MemberAct {
    /// Whether its texts and numbers are within their limits. Whether a recipe can be applied is not checked.
    fn is_sound(&self) -> bool {
        let is_recipe = |text: &String| {
            !text.is_empty() && text.len() <= RECIPE_BYTES_MAX && !text.chars().any(char::is_control)
        };
        match self {
            MemberAct::Open { name, .. } | MemberAct::Keep { name, .. } => {
                crdt::name::image_name(name).is_ok_and(|normal| normal == *name)
            }
            MemberAct::Propose { recipes, vote_ms } => {
                (1..=PROPOSALS_MAX).contains(&recipes.len())
                    && recipes.iter().all(is_recipe)
                    && (VOTE_MS_MIN..=VOTE_MS_MAX).contains(vote_ms)
            }
            MemberAct::Vote { recipe, .. } => is_recipe(recipe),
            MemberAct::Ask {} | MemberAct::Close {} => true,
        }
    }
}

/// The text that is signed.
#[derive(Serialize, Deserialize)]
struct SignedText {
    /// Version of this format: 1.
    v: u64,
    album: AlbumId,
    /// Lamport time of the stage's opening; 0 in the act that opens it.
    stage: u64,
    /// Grows with each act of the device, so that an act that is sent again does not count twice.
    number: u64,
    act: MemberAct,
}

/// An act as it travels: a text with its signature, which may be wrong.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SignedAct {
    text: String,
    /// The user's statement that the signing device is theirs.
    cert: Certificate,
    sig: Signature,
}

/// An act whose signature and form were checked.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct VerifiedAct {
    /// Whose act it is: the user who certified the device.
    pub user: UserId,
    /// Who signed it.
    pub device: PublicKey,
    /// On which stage; see [`crate::Show::opened`].
    pub stage: u64,
    /// The device's number for it.
    pub number: u64,
    /// What is done.
    pub act: MemberAct,
}

impl SignedAct {
    /// Signs an act of `author`.
    pub fn new(author: &Author, album: AlbumId, stage: u64, number: u64, act: MemberAct) -> Self {
        let signed_text = SignedText { v: 1, album, stage, number, act };
        let text = serde_json::to_string(&signed_text).expect("plain data has a JSON text");
        let sig = author.device.sign(Domain::Stage, text.as_bytes());
        Self { text, cert: author.certificate.clone(), sig }
    }

    /// The device that is said to have signed it. Nothing is checked yet.
    pub fn device(&self) -> PublicKey {
        self.cert.device
    }

    /// The act, if it is for this album, within the limits, and its signature is valid.
    pub fn verify(&self, expected_album: AlbumId) -> Option<VerifiedAct> {
        let text = Some(self.text.as_str()).filter(|text| text.len() <= ACT_BYTES_MAX)?;
        crdt::text::check_depth(text, DEPTH_MAX).ok()?;
        let SignedText { v, album, stage, number, act } = serde_json::from_str(text).ok()?;
        let is_sound = v == 1 && album == expected_album && stage.max(number) <= NUMBER_MAX && act.is_sound();
        let (user, device) = (self.cert.user(), self.device());
        (is_sound && self.is_signed()).then_some(VerifiedAct { user, device, stage, number, act })
    }

    /// Whether the device signed a text that this program cannot read. A newer program may know more acts.
    pub(crate) fn is_of_newer_program(&self) -> bool {
        let is_readable = serde_json::from_str::<SignedText>(&self.text).is_ok_and(|text| text.v == 1);
        !is_readable && self.is_signed()
    }

    fn is_signed(&self) -> bool {
        self.cert.is_valid() && verify(&self.device(), Domain::Stage, self.text.as_bytes(), &self.sig)
    }
}
