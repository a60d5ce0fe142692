//! Guests: people with an invitation code, who are no members yet. They connect to the same port as peers, but their
//! first byte differs from that of TLS. The caller of this crate handles the rest of the conversation.

use std::net::SocketAddr;
use std::sync::Arc;

use tokio::net::TcpStream;
use tokio::sync::mpsc;

use crate::state::Shared;
use crate::{Net, limits};

/// First byte of a guest's connection. TLS begins with 22.
pub const GUEST_FIRST_BYTE: u8 = b'c';

/// A guest's connection, from its first byte on.
pub struct Guest {
    /// The connection; [`GUEST_FIRST_BYTE`] is not read yet.
    pub tcp: TcpStream,
    /// The guest's address.
    pub address: SocketAddr,
}

impl Net {
    /// Accepts guests from now on, until the receiver is dropped. While `limits::GUESTS_WAITING_MAX` guests wait in
    /// the channel, further ones are refused.
    pub fn accept_guests(&self) -> mpsc::Receiver<Guest> {
        let (sender, guests) = mpsc::channel(limits::GUESTS_WAITING_MAX);
        *self.shared.guests.lock() = Some(sender);
        guests
    }
}

/// Hands a guest's connection to the caller of [`Net::accept_guests`]; returns any other connection.
pub(crate) async fn hand_over_guest(
    shared: &Arc<Shared>,
    tcp: TcpStream,
    address: SocketAddr,
) -> Option<TcpStream> {
    let mut first_byte = [0];
    if !matches!(tcp.peek(&mut first_byte).await, Ok(1)) || first_byte != [GUEST_FIRST_BYTE] {
        return Some(tcp);
    }
    let handed_over = shared.guests.lock().as_ref().map(|sender| sender.try_send(Guest { tcp, address }));
    if !matches!(handed_over, Some(Ok(()))) {
        // Nobody accepts guests now, or too many of them wait. This counts like a half-open connection that was closed to make
        // room.
        shared.report_refusal("half_open", None, format!("{address}: no guest is waited for"));
    }
    None
}
