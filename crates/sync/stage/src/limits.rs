//! Every limit and time of the live stage, where members look at one picture together and vote on a style for it.
//!
//! Members send acts, such as votes. One device, the coordinator, puts them in order as events. An election chooses it: among the
//! candidates, the device with the highest key wins. Each new coordinator has a higher number, its term.

// Sizes and counts. Each is the most that is allowed.

/// Bytes of one message.
pub const MESSAGE_BYTES_MAX: usize = 256 * 1024;
/// Bytes of events in one message. A device that needs more asks again.
pub(crate) const EVENTS_BYTES: usize = 160 * 1024;
/// Nesting of a message's JSON.
pub const DEPTH_MAX: usize = 10;
/// Bytes of the signed text of an act.
pub(crate) const ACT_BYTES_MAX: usize = 4 * 1024;
/// Recipes that may be proposed in one round.
pub const PROPOSALS_MAX: usize = 8;
/// Bytes of a recipe on the stage.
pub const RECIPE_BYTES_MAX: usize = 400;
/// Times that a member may cast a ballot in one round.
pub(crate) const BALLOTS_MAX: u32 = 16;
/// Times that a result may be kept in one round.
pub(crate) const KEEPS_MAX: u32 = 16;
/// Members that may wait for the right to propose.
pub const QUEUE_MAX: usize = 100;
/// Events after which the only act that the stage accepts is the one that closes it.
pub const EVENTS_MAX: usize = 2_000;
/// Largest number of a term, a time or an event.
pub(crate) const NUMBER_MAX: u64 = (1 << 53) - 1;
/// How far the term or the clock of a message may lie ahead of those known here.
pub(crate) const JUMP_MAX: u64 = 1_000_000;

// Load on one device.

/// Other devices whose messages are accepted.
pub const PEERS_MAX: usize = 128;
/// Messages that a device may send at once.
pub(crate) const MESSAGES_BURST: u64 = 200;
/// Milliseconds after which a device may send one more message.
pub(crate) const MESSAGE_MS: u64 = 20;
/// How many further messages a request for events counts as: its answer may be long.
pub(crate) const WANT_COST: u64 = 10;
/// Acts of this device's user that may wait for the coordinator.
pub(crate) const PENDING_MAX: usize = 64;

// The election, and the exchange of acts and events.

/// Milliseconds between signs of life.
pub(crate) const BEAT_MS: u64 = 500;
/// Milliseconds of silence after which a device counts as gone.
pub(crate) const SILENT_MS: u64 = 2_000;
/// Milliseconds that a candidate waits for an answer of higher devices.
pub(crate) const ANSWER_MS: u64 = 500;
/// Milliseconds that a candidate waits for a coordinator after a higher device answered.
pub const WAIT_MS: u64 = 2_000;
/// Milliseconds that a candidate waits for the events that it lacks.
pub(crate) const GATHER_MS: u64 = 1_000;
/// Milliseconds for which a coordinator accepts no acts, so that a higher device can take over.
pub(crate) const YIELD_MS: u64 = 1_600;
/// Milliseconds for which elections go on without a higher device that did not lead, and for which a device that sent or claimed
/// something wrong is not accepted as coordinator.
pub(crate) const PASSED_MS: u64 = 30_000;
/// How often a device may claim to coordinate, or be a candidate, without leading then.
pub(crate) const CLAIMS_MAX: u32 = 5;
/// Milliseconds between two requests for events.
pub(crate) const WANT_MS: u64 = 250;
/// Milliseconds after which an act without an answer is sent again.
pub(crate) const RESEND_MS: u64 = 600;
/// Milliseconds after which an act without an answer has failed.
pub(crate) const GIVE_UP_MS: u64 = 10_000;
/// Milliseconds for which a device still gives signs of life after the last act or election, or after it closed a forgotten
/// stage.
pub(crate) const AWAKE_MS: u64 = 5_000;

// Times that people notice.

/// Milliseconds for which a member may propose.
pub const TURN_MS: u64 = 60_000;
/// Shortest time for votes, milliseconds.
pub const VOTE_MS_MIN: u64 = 1_000;
/// Longest time for votes, milliseconds.
pub const VOTE_MS_MAX: u64 = 10 * 60_000;
/// Milliseconds for which a vote stays open after the last act, once all who are here have voted.
pub const LAST_WORD_MS: u64 = 3_000;
/// Milliseconds without an act after which the coordinator closes the stage.
pub const FORGOTTEN_MS: u64 = 60 * 60_000;
