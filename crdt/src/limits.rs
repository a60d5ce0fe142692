//! The limits of ops, with their units (docs/internals/protocol.md §9). An *op* is one signed change to an album. It has a
//! header, which is signed, and *facts*, single statements such as one image. Its *envelope* is the JSON object around
//! both. Most limits are tested at their value and one past it in `tests/suite/limits.rs`.
//!
//! All members' programs must have the same limits, or they would disagree about what an album contains. Each program
//! may choose only these for itself: `DEPS_INTRO_MAX`, `WAITING_OPS_MAX`, `WAITING_BYTES_MAX`, `CHECKPOINT_BYTES_MAX`,
//! `HISTORY_NAMES_MAX`, `PEOPLE_PER_MEMBER_MAX`, `PEOPLE_PER_FILE_MAX` and `ADD_OVERHEAD_BYTES_MAX`.

/// Largest integer in signed text and messages: 2^53 − 1, what every JSON reader holds exactly (RFC 8259 §6).
pub const INTEGER_MAX: u64 = (1 << 53) - 1;
/// Deepest nesting of a signed text (a header or a fact), and of a message apart from the ops in it. It is counted
/// from the text's own braces. Counted from those of the message around it, one op could be received by one path and
/// refused by another.
pub const DEPTH_MAX: usize = 8;
/// Levels of nesting that an op's envelope adds around a fact: its object and the list of facts.
pub(crate) const ENVELOPE_DEPTH: usize = 2;
/// Deepest nesting of a message that carries ops: `{"ops":[op]}` adds two levels around the envelope.
pub const MESSAGE_DEPTH_MAX: usize = DEPTH_MAX + ENVELOPE_DEPTH + 2;

/// Largest text of one header, in bytes.
pub const HEADER_BYTES_MAX: usize = 16 * 1024;
/// Largest text of one fact, in bytes.
pub const FACT_BYTES_MAX: usize = 4 * 1024;
/// Most facts of one op.
pub const FACTS_PER_OP_MAX: usize = 256;
/// Largest text of all facts of one op together, in bytes.
pub const OP_FACTS_BYTES_MAX: usize = 200 * 1024;
/// Bytes of an envelope besides header and facts: keys, signature, commas, white space.
pub(crate) const ENVELOPE_BYTES_MAX: usize = 4 * 1024;
/// Largest op as it travels, in bytes. It fits into one request frame of 256 KiB.
pub const OP_BYTES_MAX: usize = HEADER_BYTES_MAX + OP_FACTS_BYTES_MAX + ENVELOPE_BYTES_MAX;

// `deps` are the ops of others on which an op builds, and `removes` the facts that it removes. An *empty* op has
// neither facts nor removes; it only joins ops that were written apart. An *actor* is an author of ops: one device of a
// user.

/// Most `deps` of an op that has facts or removes.
pub const DEPS_MAX: usize = 4;
/// Most `deps` that this program gives to an actor's first op with facts. The room of the others is taken by its intro,
/// which says who the actor is.
pub const DEPS_INTRO_MAX: usize = 2;
/// Most `deps` of an empty op.
pub const DEPS_EMPTY_MAX: usize = 32;
/// Most runs in `removes`. A run names facts of one actor that were written one after the other.
pub const REMOVE_RUNS_MAX: usize = 256;
/// Most facts that one op names in `removes`.
pub const REMOVE_DOTS_MAX: u64 = 4_096;
/// Most entries of one accept, the fact that lets ops count whose author had lost the right to write them.
pub const ACCEPT_ENTRIES_MAX: usize = 32;
/// Most ops that one entry of an accept names.
pub const ACCEPT_RUN_MAX: u64 = 65_536;

/// Most ops per album that wait for their past: for ops that their authors had seen and that are not here yet.
pub const WAITING_OPS_MAX: usize = 4_096;
/// Most bytes per album of ops that wait for their past.
pub const WAITING_BYTES_MAX: usize = 16 * 1024 * 1024;

/// Largest *checkpoint*, the saved copy of one album's memory, in bytes. Offsets into its data are `u32`.
pub const CHECKPOINT_BYTES_MAX: usize = 1024 * 1024 * 1024;

/// Longest chat line, in bytes.
pub const CHAT_BYTES_MAX: usize = 2_000;
/// Longest caption, comment or description, in bytes. IPTC allows a caption as many.
pub const WORDS_BYTES_MAX: usize = 2_000;
/// Longest tag, name of a person or title of a chapter, in bytes.
pub const TAG_BYTES_MAX: usize = 200;
/// Longest key by which a photo or a chapter is sorted, in bytes. It has room for about 7,000 moves into one gap.
pub const SORT_KEY_BYTES_MAX: usize = 1_000;
/// Most people whom one member brings into an album. A limit for the album would let one member use it up for all.
pub const PEOPLE_PER_MEMBER_MAX: usize = 5_000;
/// Most people who are named in one file.
pub const PEOPLE_PER_FILE_MAX: usize = 500;
/// Longest name of an image, in bytes.
pub const IMAGE_NAME_BYTES_MAX: usize = 255;
/// Longest name of a user or an album, in bytes.
pub const NAME_BYTES_MAX: usize = 64;
/// Highest rating.
pub const STARS_MAX: u64 = 5;

/// Hex digits of a blob hash that are added to a name which several entries have. All members see the same names
/// (docs/internals/protocol.md §4). Also the fewest digits by which a command may name an entry.
pub(crate) const HASH_DIGITS_MIN: usize = 6;
/// Most images of one command that the history lists by name. Its counts include all of them.
pub const HISTORY_NAMES_MAX: usize = 100;
/// Most bytes of header, signature and envelope in an op that adds one image, whatever the number of past actors. An
/// actor's first op stays within it by [`DEPS_INTRO_MAX`]. Tests check this for our own ops; larger ones of others are
/// not refused.
pub const ADD_OVERHEAD_BYTES_MAX: usize = 700;
/// Bytes of a late preview. Members fetch it even if they keep no originals.
pub const LATE_PREVIEW_BYTES_MAX: u64 = 1 << 20;
