//! Sample replies about paired browsers and guest links.

use super::types::*;
use super::{HASH, HOSTILE_TEXT};
use commands_core::command::{AudienceChange, Onlooker, StillShown};
use commands_core::entrances::AlbumAudience;
use publish_commands::web_space::SendingResult;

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
        album_id: HASH.parse().unwrap(),
        label: Some(HOSTILE_TEXT.into()),
        may_add: true,
        bytes_left: Some(2_000_000_000),
        may_download: false,
        may_comment: false,
        sees_names: false,
        chosen: None,
        reach: "lan".into(),
        lacks_ffmpeg: false,
        served: false,
        made: AT.into(),
        until: LATER.into(),
        withheld: Vec::new(),
    };
    let tv = TvEntry {
        id: "3f2a9c1b".into(),
        url: "http://192.168.1.20:24004".into(),
        machine: "192.168.1.31".into(),
        album: "trip".into(),
        album_id: HASH.parse().unwrap(),
        label: Some(HOSTILE_TEXT.into()),
        served: true,
        made: AT.into(),
        until: LATER.into(),
    };
    let tv_address = TvAddress {
        url: tv.url.clone(),
        album: "trip".into(),
        reach: "lan".into(),
        served: true,
        until: AT.into(),
    };
    let proxy = ProxyState {
        url: Some("https://photos.example.org".into()),
        upstream: Some("http://127.0.0.1:8490".into()),
        phones: false,
        browsers: false,
        ended_links: Vec::new(),
        ended_connections: Vec::new(),
    };
    let connection = ConnectionEntry {
        id: "3f2a9c1b".into(),
        kind: commands_core::entrances::ConnectionKind::Phone,
        label: Some(HOSTILE_TEXT.into()),
        album: Some("camera".into()),
        album_id: Some(HASH.parse().unwrap()),
        members: 1,
        audience: Some(AlbumAudience::default()),
        further: Default::default(),
        unsafe_images: 12,
        may_see: false,
        url: "https://192.168.1.20:24003".into(),
        reach: "lan".into(),
        served: true,
        is_ended: false,
        is_held: false,
        made: AT.into(),
        last_seen: Some(LATER.into()),
        last_file: Some(AT.into()),
        received: 15,
        waiting: 2,
        kept: 1,
        kept_in: "/home/alice/calotype/gallery/connections/3f2a9c1b/files".into(),
        refused: vec![RefusedUpload { path: HOSTILE_TEXT.into(), why: "it is no image".into() }],
        warnings: vec!["silent for 9 days".into()],
        unserved_warning: None,
    };
    let connected = NewConnection {
        id: connection.id.clone(),
        url: connection.url.clone(),
        lasting_url: Some("https://calotype-5d4140.local:24003".into()),
        dav: "https://192.168.1.20:24003/remote.php/dav/files/phone-3f2a9c1b/".into(),
        user: Some("phone-3f2a9c1b".into()),
        password: Some("abcde-fghjk-mnpqr-stuvw".into()),
        code: Some("nc://login/".into()),
        fingerprint: Some("5D:41:40".into()),
        connection: connection.clone(),
        is_renewed: false,
        strips_places: false,
    };
    let entry = FolderEntry {
        name: HOSTILE_TEXT.into(),
        size: 7,
        seconds: 0,
        hash: Some(HASH.parse().unwrap()),
        sides: None,
    };
    let problem = Failure::new(Code::Unreachable, "it answers with 403", "the bucket is not public");
    let left_out = vec![LeftOut { name: HOSTILE_TEXT.into(), why: "it is cut short".into() }];
    let published = PublishedLink {
        id: link.id.clone(),
        url: "https://example.org/5d41402abc4b2a76/index.html#9f86d081884c7d659a2feaa0c55ad015".into(),
        album: "trip".into(),
        album_id: HASH.parse().unwrap(),
        label: link.label.clone(),
        place: "s3://family/web".into(),
        has_password: true,
        made: AT.into(),
        until: Some(LATER.into()),
        status: LinkStatus {
            state: LinkState::Current,
            images: 12,
            bytes: 7_100_000,
            left_out,
            ..LinkStatus::default()
        },
        problem: Some(problem),
        ..PublishedLink::default()
    };
    let elsewhere = vec![Publication {
        id: "2c26b46b".into(),
        album: "trip".into(),
        album_id: HASH.parse().unwrap(),
        by: "bob".into(),
        host: HOSTILE_TEXT.into(),
        made: AT.into(),
        ..Publication::default()
    }];
    let changed = ChangedLink {
        link: published.clone(),
        gained: 2,
        lost: 1,
        widened: vec![Widening::Originals],
        ..ChangedLink::default()
    };
    let view = VisitorView {
        album: "trip".into(),
        photos: vec![VisitorPhoto {
            name: HOSTILE_TEXT.into(),
            kind: "photo".into(),
            caption: Some(HOSTILE_TEXT.into()),
            ..VisitorPhoto::default()
        }],
        withheld: vec![WithheldPhoto {
            name: HOSTILE_TEXT.into(),
            hash: HASH.parse().unwrap(),
            why: Withheld::EditRemoved,
        }],
        ..VisitorView::default()
    };
    let sender = AnswerSender {
        id: "3f2a9c1b7d40".into(),
        name: HOSTILE_TEXT.into(),
        link: "2c26b46b".into(),
        images: 3,
        waiting: 1,
        waiting_images: vec![PageImage { hash: HASH.parse().unwrap(), name: HOSTILE_TEXT.into() }],
        comments: 2,
    };
    let lines = vec![GuestLine { name: "Anna".into(), text: None, at: 1, mine: true, is_answer: false }];
    vec![
        ("published link", Reply::new(published.clone())),
        (
            "published list",
            Reply::new(PublishedList { links: vec![published], elsewhere, ..PublishedList::default() }),
        ),
        ("changed link", Reply::new(changed)),
        ("visitor view", Reply::new(view)),
        ("guest lines", Reply::new(GuestLines { lines })),
        ("browsers", Reply::new(browsers)),
        ("guest link", Reply::new(link.clone())),
        (
            "guest links",
            Reply::new(GuestLinkList { links: vec![link], tvs: Vec::new(), ended: vec!["2c26b46b".into()] }),
        ),
        ("removed, but still on links", still_on_links()),
        ("web space that takes no answers", without_sending()),
        ("tv address", Reply::new(tv_address)),
        ("tv", Reply::new(tv)),
        ("tv album", Reply::new(TvAlbum { name: HOSTILE_TEXT.into(), mark: "12".into() })),
        (
            "web space",
            Reply::new(WebSpaceReport {
                place: Some("s3://family/web".into()),
                url: Some("https://example.org/".into()),
                files: 70,
                bytes: 7_100_000,
                tested: true,
                problem: None,
                cautions: vec![Caution::KeepsHistory],
                has_answer_key: false,
                ..WebSpaceReport::default()
            }),
        ),
        (
            "answers",
            Reply::new(AnswerList { album: "trip".into(), senders: vec![sender], ..AnswerList::default() }),
        ),
        ("guest proxy", Reply::new(proxy)),
        (
            "notices",
            Reply::new(NoticeSwitches {
                albums: vec![NoticeSwitch {
                    album: "trip".into(),
                    album_id: HASH.parse().unwrap(),
                    on: true,
                }],
            }),
        ),
        ("connected", Reply::new(connected)),
        (
            "connections",
            Reply::new(ConnectionList {
                connections: vec![connection],
                watched_folders: Vec::new(),
                ended: vec!["2c26b46b".into()],
                fed_album: None,
                further: Default::default(),
            }),
        ),
        (
            "fates",
            Reply::new(ReceivedFates {
                fates: vec![Some(dav::Fate::Removed)],
                problem: None,
                have_places: vec![true],
            }),
        ),
        ("album folder", Reply::new(FolderEntries { album_id: HASH.parse().unwrap(), entries: vec![entry] })),
    ]
}

fn still_on_links() -> Reply {
    let elsewhere = StillShown {
        link: "3f2a9c1b".into(),
        by: "alice".into(),
        host: "example.org".into(),
        is_here: false,
        computer: Some(HOSTILE_TEXT.into()),
        is_certain: false,
    };
    let here = StillShown { is_here: true, computer: None, is_certain: true, ..elsewhere.clone() };

    let removed = RemovedImage {
        album: "trip".into(),
        name: "sunset.jpg".into(),
        hash: HASH.parse().unwrap(),
        with: Vec::new(),
        left: Vec::new(),
    };
    let mut reply = Reply::new(removed);
    reply.warnings.still_shown = vec![elsewhere, here];
    let text = "bob's guest link".into();
    let lost = vec![Onlooker { user: "bob".into(), text, link: Some("5d41402a".into()), is_ending: true }];
    reply.warnings.audience_changes =
        vec![AudienceChange { album: HOSTILE_TEXT.into(), gained: Vec::new(), lost }];
    reply
}

fn without_sending() -> Reply {
    let report = WebSpaceReport {
        place: Some("s3://family/web".into()),
        url: Some("https://example.org/".into()),
        tested: true,
        ..WebSpaceReport::default()
    };
    let problem = Some(Failure::new(Code::Usage, "it answers with 403", "check the key for answers"));

    Reply::new(WebSpaceReport { sending: Some(Box::new(SendingResult { problem })), ..report })
}
