//! The messages on a link's control stream. Each side first sends its hello, then heartbeats, and a goodbye at the end.
//! Each message is one frame with a JSON object.

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use crdt::keys::Certificate;
use serde::{Deserialize, Serialize};

use crate::limits;

/// Version of everything inside a link.
const VERSION: u32 = 1;

/// The first frame of either side.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Hello {
    v: u32,
    /// The certificate in which the user's root key vouches for the device. TLS has proved the device's key.
    pub(crate) cert: Certificate,
    /// Bytes that the program which uses this crate sends along ([`crate::Config::hello`]), in base64.
    #[serde(rename = "hello")]
    extra: String,
    /// A random number that the peer chose when its program started. If it changes, a link from the earlier run is dead,
    /// even if TCP has not noticed that yet.
    #[serde(rename = "run")]
    pub(crate) run_id: u32,
    /// To how many albums each side may subscribe, if both say so. The hello of a program that is refused may lack it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) topics: Option<usize>,
}

impl Hello {
    pub(crate) fn new(cert: Certificate, extra: &[u8], run_id: u32) -> Self {
        Self { v: VERSION, cert, extra: URL_SAFE_NO_PAD.encode(extra), run_id, topics: None }
    }

    /// To how many albums each side of a link with this peer may subscribe.
    pub(crate) fn topics_max(&self) -> usize {
        self.topics.unwrap_or(0).clamp(limits::SUBSCRIPTIONS_MAX, limits::TOPICS_MAX)
    }

    /// Checks the form of the whole hello, and returns its extra bytes. `None` if it is of another version, or the bytes are too
    /// many or no base64.
    pub(crate) fn check_and_read_extra(&self) -> Option<Vec<u8>> {
        let extra = URL_SAFE_NO_PAD.decode(&self.extra).ok()?;
        (self.v == VERSION && extra.len() <= limits::HELLO_EXTRA_BYTES_MAX).then_some(extra)
    }
}

/// Every message after the hello.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum ControlMessage {
    /// A heartbeat with its number.
    Beat(u64),
    /// The link ends, for this reason.
    Bye(String),
    /// A report (`transport/pacer.rs`): so many bytes of the link had come at this millisecond of the sender's clock.
    Got(u64, u64),
}

/// What may come as the first message: a hello, or a goodbye instead. A heartbeat parses too, but the handshake refuses it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(untagged)]
pub(crate) enum FirstMessage {
    Hello(Box<Hello>),
    Other(ControlMessage),
}

/// A goodbye for this reason, cleaned by [`clean_reason`].
pub(crate) fn goodbye(reason: &str) -> ControlMessage {
    ControlMessage::Bye(clean_reason(reason))
}

/// A reason without control characters, so that a log can show it, and cut to [`limits::BYE_REASON_BYTES_MAX`]. Both sides do
/// this, since a peer may run another program.
pub(crate) fn clean_reason(text: &str) -> String {
    let end = text.floor_char_boundary(limits::BYE_REASON_BYTES_MAX);
    text[..end].chars().map(|c| if c.is_control() { ' ' } else { c }).collect()
}

/// The JSON of a message. The types here always serialise, so the empty default is never used. Each fits into a control frame.
pub(crate) fn encode(message: &impl Serialize) -> Vec<u8> {
    serde_json::to_vec(message).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crdt::keys::KeyPair;

    fn hello(extra: usize) -> Hello {
        let (root, device) = (KeyPair::from_seed(&[1; 32]), KeyPair::from_seed(&[2; 32]));
        Hello::new(Certificate::issue(&root, &device.public()), &vec![0xff; extra], u32::MAX)
    }

    #[test]
    fn the_longest_hello_fits_its_frame_and_one_more_byte_is_refused() {
        let most = hello(limits::HELLO_EXTRA_BYTES_MAX);
        let bytes = encode(&most);
        assert!(bytes.len() <= limits::CONTROL_FRAME_BYTES_MAX, "{}", bytes.len());
        let read: FirstMessage = serde_json::from_slice(&bytes).unwrap();
        assert_eq!(read, FirstMessage::Hello(Box::new(most.clone())));
        assert_eq!(most.check_and_read_extra().unwrap().len(), limits::HELLO_EXTRA_BYTES_MAX);
        assert_eq!(hello(limits::HELLO_EXTRA_BYTES_MAX + 1).check_and_read_extra(), None);
        assert_eq!(Hello { v: 2, ..hello(0) }.check_and_read_extra(), None);
    }

    #[test]
    fn control_frames_have_one_form() {
        assert_eq!(encode(&ControlMessage::Beat(7)), br#"{"beat":7}"#);
        let read: FirstMessage = serde_json::from_slice(br#"{"bye":"full"}"#).unwrap();
        assert_eq!(read, FirstMessage::Other(ControlMessage::Bye("full".to_owned())));
        assert_eq!(goodbye("a\nb\u{1b}[31m"), ControlMessage::Bye("a b [31m".to_owned()));
        let long = "é".repeat(limits::BYE_REASON_BYTES_MAX);
        let ControlMessage::Bye(cut) = goodbye(&long) else { panic!() };
        assert_eq!(cut.len(), limits::BYE_REASON_BYTES_MAX);
        let at = "x".repeat(limits::BYE_REASON_BYTES_MAX);
        assert_eq!(goodbye(&at), ControlMessage::Bye(at.clone()));
        assert_eq!(goodbye(&format!("{at}x")), ControlMessage::Bye(at));
    }
}
