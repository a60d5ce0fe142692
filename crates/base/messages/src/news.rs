//! Messages that the node (the running peer) sends without being asked: [`Progress`] while it works on a request, and a [`Notice`]
//! for each piece of [`News`] to programs that watch it, such as the prompt and the gallery.
//!
//! A *home* is the folder with one user's account and albums on this device. A *version* is an image that a recipe, a chain of
//! filters, has made from another image, its source.

use serde::{Deserialize, Serialize};

/// A step of a recipe: one filter.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Step {
    /// Its number in the recipe, from 1.
    pub number: u64,
    /// Its text, for example `blur:2`.
    pub recipe: String,
}

/// How a version differs from what its recipe makes of its source.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Difference {
    /// The recipe cannot be applied to this source.
    Recipe,
    /// The pixels are not those that the recipe gives.
    Pixels,
    /// The pixels are right, but the bytes of the file are not.
    File,
}

/// How far long work has got: `done` of `total`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Progress {
    /// What is being done, for example `importing`.
    pub doing: String,
    pub done: u64,
    pub total: u64,
    /// What `done` and `total` count, for example `images`. Two values are special: with `share` people see only a
    /// percentage, and with `nothing` they see no number.
    pub unit: String,
    /// A line for each member who shares the work.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub helpers: Vec<String>,
}

impl Progress {
    /// The progress of work that this device does alone.
    pub fn new(doing: impl Into<String>, done: u64, total: u64, unit: &str) -> Self {
        Progress { doing: doing.into(), done, total, unit: unit.into(), helpers: Vec::new() }
    }
}

/// A piece of news with its time and album.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Notice {
    /// The time by this node's clock, in RFC 3339 and UTC.
    pub at: String,
    #[serde(flatten)]
    pub news: News,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub album: Option<String>,
    /// For news of an album's changes: the ID with which `watch --since` goes on after this notice, and misses nothing.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub since: Option<String>,
}

/// Kinds of news. `user`, `by`, `author` and `owner` are names of people.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum News {
    /// An image became part of the album.
    ImageAdded {
        name: String,
        hash: String,
        author: String,
        /// The hash of its source, and the recipe that was applied to it. `None` for an image that is no version.
        version_of: Option<String>,
        recipe: Option<String>,
        /// Whether it is no photo by itself, but a version, a RAW file or the video of a Live Photo.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        beneath: bool,
    },
    /// An image left the album.
    ImageRemoved {
        name: String,
        hash: String,
        author: String,
        by: String,
        /// Whether it is no photo by itself, but a version, a RAW file or the video of a Live Photo.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        beneath: bool,
    },
    /// An image's bytes are here and verified.
    BytesReady {
        name: String,
        hash: String,
        author: String,
        size: u64,
        /// Whether the image was made here from its source and recipe, instead of downloaded.
        #[serde(default)]
        rebuilt: bool,
    },
    /// Another member's version was checked by applying its recipe again, and is not what its author states.
    VersionFalse {
        name: String,
        hash: String,
        author: String,
        /// The hash of its source.
        version_of: String,
        /// The name of its source, if that is in the album.
        source: Option<String>,
        recipe: String,
        differs: Difference,
        /// The first step that was not done, if that can be told.
        step: Option<Step>,
        why: Option<String>,
    },
    /// Somebody rated an image, or took their rating back (`stars` is `null`).
    Rated { name: String, hash: String, author: String, by: String, stars: Option<u8>, mean: Option<f64> },
    /// Somebody wrote `count` captions, tags, comments or the like, which `field` says, or took them back. The other fields
    /// are those of the first.
    Noted {
        by: String,
        field: String,
        count: u64,
        name: String,
        hash: String,
        key: String,
        value: Option<String>,
        taken_back: bool,
        /// `counts` if the album shows it, `lost` if it lost a conflict, `replaced`, or `void`.
        standing: String,
    },
    /// Somebody became a member.
    MemberAdded { user: String, role: String, by: String },
    /// A member's role changed. `mine` says whether that member is this home's user.
    RoleChanged { user: String, role: String, was: String, by: String, mine: bool },
    /// Somebody's membership ended.
    MemberRemoved { user: String, by: String },
    /// This home's user may now enter an album.
    Invited { by: String, owner: String },
    /// Somebody joined by an invitation code that this home's user has made. `number` tells that user's codes apart.
    CodeUsed { number: u32, user: String },
    /// Somebody tried a code of this home's user with wrong words. That uses up one of its places; `left` people can
    /// still join by it.
    CodeBurnt {
        number: u32,
        #[serde(default)]
        left: u32,
    },
    /// This home's user is no longer a member.
    Uninvited { by: String },
    /// A member chose a name to show, or gave it up.
    MemberNamed { user: String, name: Option<String> },
    /// The owner gave the album a new name; `was` is the one before.
    AlbumRenamed { was: String, by: String },
    /// The owner deleted the album. This machine keeps its copy.
    AlbumDeleted { by: String },
    /// The owner took that back.
    AlbumRestored { by: String },
    /// A chat line.
    Chat {
        user: String,
        text: String,
        /// Set if the line only spells out that this member is to continue the album.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        heir: Option<String>,
    },
    /// A link to a member's device was made.
    PeerJoined {
        user: String,
        device: String,
        /// The device's name for itself, if its user has several devices.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        label: Option<String>,
    },
    /// The link to a member's device ended.
    PeerLeft {
        user: String,
        device: String,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        label: Option<String>,
        reason: String,
    },
    /// The central server can be reached again.
    CentralUp { address: String },
    /// The central server cannot be reached. Albums work without it.
    CentralDown { reason: String },
    /// Edits of a member are on hold and change nothing: they were not allowed, or no longer count. `count` is the number
    /// of edits (signed operations), `images` that of the images in them.
    Held { user: String, count: u64, images: u64, why: String },
    /// A device of this member has written two different histories, for example because its home was copied. The proof
    /// is kept.
    Fork { user: String },
    /// A member put an image on the album's stage: there the connected members look at it together, take turns to propose
    /// recipes, and vote on them.
    StageOpened { user: String, name: String, hash: String },
    /// A member asks for the right to propose.
    StageAsked { user: String },
    /// A member has the right to propose now. If `user` is `null`, anybody may propose.
    StageTurn { user: Option<String> },
    /// A member proposes recipes, and all vote on them.
    StageProposed { user: String, recipes: Vec<String>, seconds: u64 },
    /// A member voted. If they vote again, the last vote counts.
    StageVoted { user: String, round: u64, recipe: String },
    /// The vote has ended. If `winner` is `null`, nobody voted.
    StageDecided { round: u64, winner: Option<String>, votes: u64 },
    /// Members who share work have made `percent` of the winner's picture. At 100 it can be kept.
    StageMade { recipe: String, percent: u64 },
    /// A member added the result to the album.
    StageKept { user: String, name: String },
    /// The stage is closed. If `user` is `null`, it was closed because nobody had done anything for an hour.
    StageClosed { user: Option<String> },
    /// From now on, a device of this member decides on the order of the stage's events.
    StageCoordinator { user: String, term: u64 },
    /// The last `count` stage events that were reported here do not count: while this device was cut off, the others went
    /// on without them.
    StageDropped { count: u64 },
    /// So many changes came at once that `count` further ones are not told one by one.
    MoreChanges { count: u64, by: String },
    /// A photo of the user's is shown under another name, because one with the same name has come or gone.
    NameChanged { text: String },
    /// So many of the user's changes do not show, because of what others did meanwhile.
    Overruled { count: u64, text: String },
    /// Something that the user should know, in words.
    Warning { text: String },
}
