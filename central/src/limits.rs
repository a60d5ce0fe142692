//! Every limit of the central server, of its clients and of its relay. Most have a test at the limit and one past it.
//!
//! A connection begins *half open*. Once it has said `hello` it is a *guest*, and while a device is logged in on it, it
//! has a *session*. A *push* is a message that the central sends without being asked.

use std::time::Duration;

// Messages: `frame`, `proto`.

/// Longest frame in either direction, in bytes, without its length field.
pub const FRAME_BYTES_MAX: usize = 64 * 1024;
/// Longest message of OPAQUE, the protocol for passwords, in bytes. The longest real one has 320. Other binary values
/// have this limit too, except the messages of an exchange ([`MAIL_BYTES_MAX`]).
pub const OPAQUE_BYTES_MAX: usize = 1024;
/// Longest password, in bytes.
pub const PASSWORD_BYTES_MAX: usize = 1024;

// Where devices can be reached: `registry/presence.rs`.

/// Most addresses in one announcement of a device.
pub const ADDRESSES_MAX: usize = 8;
/// Longest address as text, in bytes.
pub const ADDRESS_BYTES_MAX: usize = 64;
/// How long an announcement of a device counts, in milliseconds.
pub(crate) const PRESENCE_MS: u64 = 60_000;

// The lists of albums' members: `lists`, `registry/albums/mod.rs`.

/// Longest album list, in bytes of text.
pub const LIST_BYTES_MAX: usize = 48 * 1024;
/// Most members in one album list. [`LIST_BYTES_MAX`] is reached before, at about 400 members.
pub const MEMBERS_MAX: usize = 1_000;
/// Most albums with the same owner.
pub const ALBUMS_PER_OWNER_MAX: usize = 256;
/// Longest text of all album lists together, in bytes. They are kept in memory.
pub(crate) const LISTS_BYTES_MAX: usize = 128 * 1024 * 1024;
/// Most bytes of all albums' ops about members together. They are kept in memory. `crdt::member_ops` has the limits for one album.
pub(crate) const MEMBER_OPS_BYTES_MAX: usize = 256 * 1024 * 1024;
/// Most bytes of those that one device has signed in all albums of one owner.
pub(crate) const MEMBER_OPS_BYTES_PER_DEVICE_MAX: usize = 2 * 1024 * 1024;
/// The same for all devices of one user. It is more, so that a stolen computer cannot use up its owner's room.
pub(crate) const MEMBER_OPS_BYTES_PER_USER_MAX: usize = 4 * MEMBER_OPS_BYTES_PER_DEVICE_MAX;
/// The same for all curators of one owner. It is more again, so that no curator can use up the room of the others.
pub(crate) const MEMBER_OPS_BYTES_OF_CURATORS_MAX: usize = 2 * MEMBER_OPS_BYTES_PER_USER_MAX;
/// Most bytes of entries on one page of `albums` or `album-peers`. The rest of the frame is for the envelope.
pub(crate) const PAGE_BYTES_MAX: usize = FRAME_BYTES_MAX - 256;

// Accounts and their devices: `registry`.

/// Most accounts.
pub(crate) const ACCOUNTS_MAX: usize = 100_000;
/// Most devices of one account, without revoked ones.
pub const DEVICES_PER_ACCOUNT_MAX: usize = 32;
/// Most revoked devices of one account.
pub const REVOKED_PER_ACCOUNT_MAX: usize = 256;

/// Largest integer in a signed text or message: 2^53 − 1, which every JSON reader holds exactly (RFC 8259 §6).
pub const INTEGER_MAX: u64 = (1 << 53) - 1;

// The client: `client`.

/// How long a client waits for an answer.
pub(crate) const CLIENT_ANSWER_DEADLINE: Duration = Duration::from_secs(5);
/// How long a client waits for TCP, TLS and `hello` together.
pub(crate) const CLIENT_CONNECT_DEADLINE: Duration = Duration::from_secs(5);
/// After this long a client says `hello` again, so that neither end takes the connection for dead.
pub(crate) const CLIENT_KEEPALIVE: Duration = Duration::from_secs(30);
/// Most requests that a client may have under way on one connection.
pub(crate) const CLIENT_REQUESTS_MAX: usize = 64;
/// Most pushes that wait to be read by the client's caller. Further ones are dropped and counted.
pub const CLIENT_PUSHES_MAX: usize = 256;
/// Most pages of one listing that a client reads. That is 16 MiB from a central that never ends, or some 40,000
/// devices.
pub(crate) const CLIENT_PAGES_MAX: usize = 256;

// Connections at the central: `gate`, `connection`, `hub`.

/// Most sessions. Further ones are refused.
pub(crate) const SESSIONS_MAX: usize = 10_000;
/// Most sessions of one device. A newer one ends the oldest.
pub(crate) const SESSIONS_PER_DEVICE_MAX: usize = 4;
/// Most connections that have not said `hello` yet. A newer one ends the oldest.
pub(crate) const HALF_OPEN_MAX: usize = 64;
/// Most connections from one address that have not said `hello` yet. A newer one ends the oldest from that address.
pub const HALF_OPEN_PER_ADDRESS_MAX: usize = 16;
/// Most connections that have said `hello` but have no session. A newer one ends the oldest.
pub(crate) const GUESTS_MAX: usize = 1_024;
/// How long TLS and `hello` together may take.
pub(crate) const HANDSHAKE_DEADLINE: Duration = Duration::from_secs(5);
/// A connection is closed if it sends no whole frame for this long: three keep-alives of a client.
pub(crate) const IDLE_DEADLINE: Duration = Duration::from_secs(95);
/// A connection is closed if it takes longer than this to read a frame.
pub(crate) const WRITE_DEADLINE: Duration = Duration::from_secs(10);
/// Most frames that wait for one connection. One more closes it. At most one of them is an answer; the others are
/// pushes of about 1 KiB.
pub(crate) const OUTGOING_FRAMES_MAX: usize = 1_024;
/// Most bytes that wait for all connections together. Beyond that, connections with more than [`OUTGOING_FRAMES_FAIR`]
/// waiting frames are closed.
pub(crate) const OUTGOING_BYTES_MAX: usize = 16 * 1024 * 1024;
/// Frames that may always wait for a connection, however much waits for others.
pub(crate) const OUTGOING_FRAMES_FAIR: usize = 64;
/// How long a stopping central waits for the requests that are under way.
pub(crate) const DRAIN_DEADLINE: Duration = Duration::from_secs(3);
/// Most changes that wait to be written to the database.
pub(crate) const CHANGES_WAITING_MAX: usize = 256;

// How often something may happen: a number at once, and then one more after each interval (`bucket`).

/// Requests that a connection may send at once. A costly request counts as several. A session begins with two for each
/// album.
pub const REQUESTS_BURST: u64 = 4 * ALBUMS_PER_OWNER_MAX as u64;
/// After this many milliseconds a connection may send one more request. If it sends more, it is read more slowly.
pub(crate) const REQUESTS_INTERVAL_MS: u64 = 20;
/// This many pushes, albums or devices of an album's members cost as much as one more request.
pub(crate) const COST_DIVISOR: u64 = 16;
/// Most pushes that one announcement or album list may cause.
pub(crate) const PUSHES_PER_REQUEST_MAX: usize = 4_096;

/// Failed logins at once. Each pair of an account and an address is counted by itself.
pub(crate) const ATTEMPTS_BURST: u64 = 3;
/// After this many milliseconds one more attempt is allowed (0.17/s).
pub const ATTEMPTS_INTERVAL_MS: u64 = 5_900;
/// Most accounts, devices or addresses that one rate limit counts at the same time.
pub(crate) const ATTEMPTS_KEYS_MAX: usize = 65_536;
/// New accounts at once from one address. Loopback has no limit.
pub(crate) const REGISTRATIONS_BURST: u64 = 20;
/// After this many milliseconds one more new account is allowed.
pub(crate) const REGISTRATIONS_INTERVAL_MS: u64 = 10_000;

// Mailboxes, through which people who share a code find each other: `registry/mailboxes/mod.rs`. Somebody *knocks* at
// the mailbox with a *guess* at the code's words, and then has an *exchange* of messages with a device of the inviters.

/// How long a code may be valid, in milliseconds: a day.
pub const MAILBOX_TTL_MS_MAX: u64 = 24 * 60 * 60 * 1_000;
/// How long a mailbox is kept after it expired, in milliseconds. Until then its number is not used again, so that an
/// old code does not lead to somebody else's mailbox.
pub const MAILBOX_REST_MS: u64 = MAILBOX_TTL_MS_MAX;
/// Most mailboxes, including those that have ended.
pub(crate) const MAILBOXES_MAX: usize = 10_000;
/// Most mailboxes of one user, including those that have ended.
pub(crate) const MAILBOXES_PER_USER_MAX: usize = 128;
/// Most mailboxes of one album that have not ended.
pub(crate) const MAILBOXES_PER_ALBUM_MAX: usize = 64;
/// Most people that one code for an album may invite. Each gives an attacker one guess at 33 bits.
pub const MAILBOX_USES_MAX: u32 = 50;
/// Most devices that may answer for one mailbox. Each has a box there, with what it needs to answer.
pub const BOXES_MAX: usize = 32;
/// Longest box, in bytes. The longest real one has about 800.
pub const BOX_BYTES_MAX: usize = 1_024;
/// Most bytes of all boxes together. They are kept in memory until their mailbox ends.
pub(crate) const BOXES_BYTES_MAX: usize = 64 * 1024 * 1024;
/// Most exchanges under way. They are kept in memory only.
pub const EXCHANGES_MAX: usize = 1_024;
/// Longest message of an exchange, in bytes.
pub const MAIL_BYTES_MAX: usize = 4_096;
/// Most messages of one exchange after its first. Further ones are refused.
pub(crate) const MAILS_PER_EXCHANGE_MAX: u32 = 16;
/// How long a device has to answer a knock before the next device is asked, in milliseconds.
pub(crate) const ANSWER_WAIT_MS: u64 = 5_000;
/// How long an exchange may take after its first answer, in milliseconds. After that its guess is used up.
pub(crate) const EXCHANGE_MS: u64 = 60_000;

// The relay: `relay`.

/// Most pairs of devices that a relay carries, including those that have not connected yet.
pub(crate) const RELAY_PAIRS_MAX: usize = 512;
/// Most pairs of a relay that one device has asked for.
pub(crate) const RELAY_PAIRS_PER_DEVICE_MAX: usize = 64;
/// Bytes a second that a relay carries for all pairs together, in both directions, unless the operator sets another
/// rate. This is a gigabit a second.
pub(crate) const RELAY_BYTES_PER_S: u64 = 125_000_000;
/// Size of the buffer for one direction of a relayed pair, in bytes.
pub(crate) const RELAY_BUFFER_BYTES: usize = 64 * 1024;
/// How long a relay ticket is valid, and how long the first device of a pair waits for the second.
pub(crate) const RELAY_WAIT: Duration = Duration::from_secs(10);
/// How long one side of a relayed pair may fail to acknowledge what was sent to it, in milliseconds (TCP_USER_TIMEOUT).
/// After that it counts as gone.
pub(crate) const RELAY_GONE_MS: u32 = 7_000;
/// A relayed pair is closed if one direction carries nothing for this long. Links send something every 3 s.
pub(crate) const RELAY_IDLE: Duration = Duration::from_secs(60);

// Guesses at codes: `registry/mailboxes/knocks.rs`.

/// Knocks at once by one device.
pub(crate) const KNOCKS_BURST: u64 = 5;
/// After this many milliseconds a device may knock once more.
pub(crate) const KNOCKS_INTERVAL_MS: u64 = 60_000;
/// Knocks at once from one address. Loopback has no limit.
pub(crate) const KNOCKS_PER_ADDRESS_BURST: u64 = 20;
/// After this many milliseconds one more knock is allowed from an address.
pub(crate) const KNOCKS_PER_ADDRESS_INTERVAL_MS: u64 = 15_000;
