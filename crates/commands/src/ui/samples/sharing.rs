//! Sample replies about paired browsers and guest links.

use super::{HASH, HOSTILE_TEXT};
use crate::api::*;

const AT: &str = "2026-11-21T08:30:00Z";
const LATER: &str = "2026-11-28T08:30:00Z";

pub(super) fn replies() -> Vec<(&'static str, Reply)> {
    let browser = |name: &str, phone: bool| BrowserEntry {
        id: "3f2a9c1b".into(),
        name: name.into(),
        phone,
        address: if phone { "https://192.168.1.20:24001" } else { "http://127.0.0.1:24000" }.into(),
        served: !phone,
        first_seen: AT.into(),
        last_seen: AT.into(),
        until: phone.then(|| LATER.into()),
    };
    let browsers = BrowserList {
        browsers: vec![browser("Firefox on Linux", false), browser("Safari on iPhone", true)],
        ended: vec![browser(HOSTILE_TEXT, true)],
    };
    let link = GuestLinkEntry {
        id: "3f2a9c1b".into(),
        url: "https://192.168.1.20:24002/guest/9f86d081884c7d659a2feaa0c55ad015/".into(),
        album: "trip".into(),
        album_id: HASH.into(),
        label: Some(HOSTILE_TEXT.into()),
        may_add: true,
        bytes_left: Some(2_000_000_000),
        may_download: false,
        reach: "lan".into(),
        lacks_ffmpeg: false,
        served: false,
        made: AT.into(),
        until: LATER.into(),
    };
    let proxy = ProxyState {
        url: Some("https://photos.example.org".into()),
        upstream: Some("http://127.0.0.1:8490".into()),
    };
    vec![
        ("browsers", Reply::Browsers(browsers)),
        ("guest link", Reply::GuestLink(link.clone())),
        (
            "guest links",
            Reply::GuestLinks(GuestLinkList { links: vec![link], ended: vec!["2c26b46b".into()] }),
        ),
        ("guest proxy", Reply::GuestProxy(proxy)),
    ]
}
