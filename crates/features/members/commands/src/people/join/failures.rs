//! What `join` tells a guest who did not get into the album, and what they can do then.

use messages::ELSEWHERE;
use node::invitations::invite_words::SpokenCode;

use commands_core::prelude::*;

pub(super) fn wrong_words(code: &SpokenCode) -> Failure {
    let number = code.number;
    Failure::new(
        Code::Auth,
        format!("the words of code {number} are wrong, or somebody in between changed a message"),
        "the code is used up now, unless it is for several people: check its words, or ask for a new one",
    )
    .because(Reason::WrongCodeWords)
}

pub(super) fn different_centrals() -> Failure {
    let hint = "ask for a new code; the line \"central\" of \0/status should be the same on both sides";
    Failure::new(
        Code::Auth,
        "the two of you do not see the same central server: somebody may be in between",
        hint,
    )
}

/// `online` is the number of devices that could have answered, according to the central server.
pub(super) fn nobody_answered(online: u32) -> Failure {
    let (message, hint) = match online {
        0 => (
            "nobody who can let you in is online",
            "the code stays good for its day: ask them to start calotype, then join again with it",
        ),
        // A device stays silent if the code has expired by its own clock.
        _ => (
            "calotype runs on a computer that can let you in, but has not answered",
            "ask them to check that computer's date and time, then join again; or ask for a new code",
        ),
    };
    let failure = Failure::new(Code::Unreachable, message, hint);
    if online == 0 { failure.because(Reason::NoInviterOnline) } else { failure }
}

pub(super) fn no_connection() -> Failure {
    Failure::new(
        Code::Unreachable,
        "the computer of the person who invited you was found, but the two routers let no connection through",
        format!(
            "the code stays good: try another network, such as a phone's hotspot, or allow UPnP in either router (\0/doctor tells more). \
             A link through a vault needs no connection: ask them to type {ELSEWHERE}\0/invite --link"
        ),
    )
}

pub(super) fn host_went_away(address: std::net::SocketAddr) -> Failure {
    Failure::new(
        Code::Unreachable,
        format!(
            "the computer of the person who invited you was found at {address}, but did not answer for the code"
        ),
        format!(
            "ask whether calotype still runs there and {ELSEWHERE}\0/invites shows the code as open, then join again with it"
        ),
    )
}

/// The guest was turned down. `code` is the kind of refusal, as the member's device sends it.
pub(super) fn refusal(code: &str, message: &str) -> Failure {
    let code = match code {
        "auth" => Code::Auth,
        "usage" => Code::Usage,
        "unreachable" => Code::Unreachable,
        _ => Code::Denied,
    };
    Failure::new(
        code,
        format!("you were not let in: {}", shorten(message, REASON_COLUMNS)),
        "ask for a new code",
    )
}
