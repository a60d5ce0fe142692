//! Who may do what: every command and route, against every kind of browser.

use serde_json::{Value, json};

use super::acts::{alone, these};
use super::curl::{Curl, text};
use super::pairing::link_of;
use super::tv::Tv;
use crate::readers::are_installed;
use crate::world::{Home, World, bmp};

/// Each may do all that those before it may. `guest+` may add and download, `away` is a paired browser that comes
/// through the proxy, and `visitor` was paired with `--for`.
const KINDS: [&str; 6] = ["guest", "guest+", "away", "visitor", "phone", "desktop"];

/// The first kind that may; a route, or a command of `api/command`; its body or fields. A command with `*` gets an image. The others
/// go to an album that does not exist, so that no row changes what the next one finds.
/// The rows of `tv` are for a television alone, which may do nothing else.
const TABLE: &str = r#"
tv      api/code {}
tv      album/{secret}/state
tv      album/{secret}/months
tv      album/{secret}/photos
tv      album/{secret}/position/{hash}
tv      album/{secret}/small/{hash}
tv      album/{secret}/large/{hash}
tv      album/{secret}/film/{hash}
guest   api/me
guest   api/months
guest   api/tiles
guest   api/position/{hash}
guest   api/image/{hash}
guest   api/recipe-words
guest   small/{hash}
guest   large/{hash}
guest   film/{hash}
guest+  original/{hash}
guest+  api/uploads/check {"files":[]}
guest+  api/uploads/send {}
guest+  api/uploads/add {"files":[]}
guest+  api/uploads/drop {"files":[]}
away    api/home
away    api/successions
away    api/images
away    api/members
away    api/stage
away    api/trash
away    api/filters
away    api/recipe
visitor api/places
visitor api/qr
visitor api/browsers
away    api/download {"images":[]}
away    download/{number}
visitor filtered/{hash}?recipe=invert
visitor made/{hash}/{first}
away    api/command {"command":"whole-trash"}
phone   api/browsers/pair {}
phone   api/browsers/away {}
phone   api/browsers/end {"id":"none"}
phone   api/guest-links
phone   api/guest-links/make {"seconds":60,"add":false,"originals":false}
phone   api/guest-links/end {"id":"none"}
desktop api/computer/words-kept {}
desktop before-letting-in
desktop api/computer/service
desktop api/computer/service {"on":false}
desktop api/computer/folders {"folder":"none"}
desktop api/computer/last-backup
desktop api/computer/backup {"folder":"none"}
desktop api/computer/restore {"folder":"none"}
desktop api/household
desktop api/household/add {"name":"<b>"}
desktop api/household/code {"name":"none"}
desktop api/household/remove {"name":"none"}
phone   api/person/words {}
phone   api/person/words-kept {}
away    info*
visitor verify*
away    rate* {"stars":3}
away    take-heart-back*
visitor remove*
visitor restore*
visitor filter* {"recipe":"none-such"}
visitor tag* {"word":"sea"}
visitor untag* {"word":"sea"}
visitor name-person* {"person":"Anna"}
visitor unname-person* {"person":"Anna"}
away    people-in*
away    people
visitor rename-person {"person":"Anna","new_name":"Hanna"}
visitor merge-people
visitor split-person {"person":"Anna"}
visitor hide-person {"person":"Anna"}
visitor forget-person {"person":"Anna"}
phone   forbid-faces
visitor caption* {"words":["sea"]}
away    comment* {"words":["sea"]}
away    comments*
visitor set-place* {"clear":true}
visitor set-date* {"clear":true}
visitor rename-image* {"new_name":"a.bmp"}
visitor turn* {"quarters":1}
away    copy-image* {"to":"none"}
visitor move-image* {"to":"none"}
visitor stage {"act":"close"}
visitor undo {"commands":[]}
away    tags
away    find
away    tiles
away    only-here
away    map-places
away    map-window
away    duplicates
visitor keep-best
away    say {"text":"hello"}
away    chat
away    unread
visitor remove-chat {"text":"hello"}
away    log
away    held
visitor devices
away    list
visitor create-album {"name":"trip"}
visitor enter-album
visitor rename-album {"name":"tour"}
visitor describe-album
visitor set-cover
visitor set-top*
away    chapters
visitor chapter {"title":"Sea"}
visitor arrange* {"first":true}
away    storage
away    holders
away    health
away    purges
away    vaults
phone   vaults {"check":true}
phone   vaults {"tidy":true}
phone   publish {"place":"/no/such/folder"}
phone   published
phone   change-link {"id":"none"}
phone   view-link
phone   answers
phone   web-space
phone   test-place {"place":"/no/such/folder"}
phone   guest-link* {"seconds":60}
phone   add-vault {"place":"/no/such/folder"}
desktop add-vault {"place":"/no/such/folder","password":"a guess"}
phone   add-library {"place":"/no/such/folder"}
desktop add-library {"place":"/no/such/folder","password":"a guess"}
phone   remove-vault {"name":"stick"}
phone   trust-vault {"name":"stick","trusted":true}
phone   invite-link {"role":"viewer"}
phone   index
phone   index-faces
phone   faces
phone   name-faces {"person":"Grandma","faces":["1"]}
phone   held {"act":"accept","all":true}
phone   held {"act":"drop","all":true}
phone   register {"user":"mia","password":"a long secret"}
phone   login {"user":"mia","password":"a long secret"}
phone   begin {"code":"7-carpet-monkey-lamp","account":{"user":"mia","password":"a long secret"}}
phone   join {"code":"7-carpet-monkey-lamp"}
phone   set-name
away    notices
phone   notices {"on":false}
desktop recovery-words
desktop change-password {"new_password":"a long secret"}
desktop approve-device
desktop approval
desktop invite-back {"user":"none"}
desktop link {"code":"7-carpet-monkey-lamp"}
desktop revoke-device {"device":"none"}
desktop last-copies {"device":"none"}
desktop recover {"name":"mia","password":"a long secret"}
phone   delete-album
phone   quit-album
desktop hand-over {"user":"nobody"}
phone   continue-album
phone   follow-albums {"albums":["none"]}
phone   invite
phone   invites
phone   connect {"kind":"folder","into":"none"}
phone   connections
phone   feeders
phone   invite-tv
phone   admit-tv {"digits":"000000","seconds":60}
phone   cancel-invite {"number":7}
phone   set-role {"user":"bob","role":"viewer"}
phone   last-copies {"user":"bob"}
phone   remove-user {"user":"bob"}
phone   storage {"set":{"keep":"previews"}}
phone   pin* {"pinned":false}
phone   free-space
phone   purge {"consent":"all"}
phone   purge*
phone   call-back {"digits":"000000"}
away    whole-trash
phone   set-aside
phone   restore-set-aside {"folder":"none"}
desktop delete-set-aside {"folder":"none"}
"#;

const REFUSALS: [&str; 7] = [
    "no such page", "link does not let you", "limited time", "paired phone cannot", "a browser cannot",
    "cannot give the command", "away from home a phone",
];

fn rows() -> impl Iterator<Item = (&'static str, &'static str, Option<&'static str>)> {
    TABLE.trim().lines().map(|line| {
        let (kind, rest) = line.split_once(' ').unwrap();
        let mut words = rest.trim_start().splitn(2, ' ');
        (kind, words.next().unwrap(), words.next())
    })
}

fn has_row(name: &str) -> bool {
    rows().any(|(_, row, _)| row.split(['*', '?']).next() == Some(name))
}

/// A browser of this kind, and the address of its page.
pub(super) fn browser(world: &World, home: &Home<'_>, kind: &'static str) -> (Curl, String) {
    let curl = Curl::new(world, kind, kind);
    let pair = |flags| curl.pair(text(&link_of(home, flags), "url"));
    let page = match kind {
        "guest" => text(&home.json(&["guest-link"]), "url").to_owned(),
        "guest+" => text(&home.json(&["guest-link", "--add", "--originals"]), "url").to_owned(),
        "away" => {
            let link = curl.post(&pair("--phone"), "api/browsers/away", "{}").json();
            assert_eq!(curl.get(text(&link, "url")).status, 200);
            text(&link, "url").split_once("open?").unwrap().0.to_owned()
        }
        "visitor" => pair("--phone --for 2h"),
        "phone" => pair("--phone"),
        _ => pair(""),
    };
    (curl, page)
}

/// Asks for each route of the table as a TV, also behind its secret. A command is sent to the route `api/command`, which has a row.
fn faults_of_tv(tv: &Tv, hash: &str) -> Vec<String> {
    let mut faults = Vec::new();
    for (kind, name, body) in rows().filter(|(_, name, _)| name.contains('/')) {
        let route = name.replace("{hash}", hash).replace("{secret}", &tv.secret);
        let flags = body.map_or(vec!["-g"], |body| vec!["-g", "--data-binary", body]);
        let status_of = |route: &str| tv.curl.ask(&format!("{}/{route}", tv.url), &flags).status;

        // The image is no film.
        let is_own = kind == "tv" && !name.contains("film/");
        if (status_of(&route) != 404) != is_own {
            faults.push(format!("tv {name}"));
        }

        let is_picture = name.starts_with("small/") || name.starts_with("large/");
        if !is_picture && status_of(&format!("album/{}/{route}", tv.secret)) != 404 {
            faults.push(format!("tv {name}, behind its secret"));
        }
    }
    faults
}

#[test]
fn the_table_has_every_command_and_route() {
    let commands = cli::PAGE_RULES.names().into_iter();
    let routers = [
        include_str!("../../../../crates/ui/gallery-server/src/routes.rs"),
        include_str!("../../../../crates/ui/gallery-server/src/guests/routes.rs"),
        include_str!("../../../../crates/ui/gallery-server/src/computer/mod.rs"),
        include_str!("../../../../crates/ui/gallery-server/src/televisions/routes.rs"),
        include_str!("../../../../crates/ui/gallery-server/src/people_at_home.rs"),
        include_str!("../../../../crates/ui/gallery-server/src/pairing/routes.rs"),
        include_str!("../../../../crates/ui/gallery-server/src/uploads/in_pieces.rs"),
    ];
    let routes = routers.iter().flat_map(|code| code.split(".route(").skip(1));
    let routes = routes.map(|rest| rest.split('"').nth(1).unwrap().trim_start_matches('/'));
    let without_row: Vec<&str> = commands.chain(routes).filter(|name| !has_row(name)).collect();
    // The news has no end, and only guests have the talk; `guests.rs` asks for both.
    assert_eq!(without_row, ["api/events", "api/talk/{hash}"]);
}

#[test]
fn each_kind_of_browser_may_do_what_the_table_says_and_no_more() {
    if !are_installed(&["curl"]) {
        return;
    }
    let world = World::new();
    let alice = alone(&world).in_lan();
    let _up = alice.up(&[]);
    world.image("a.bmp", 1);
    alice.ok(&["add-image", "a.bmp"]);
    let images = these(&alice, &["a.bmp"]);

    // The requests without a row are for nobody.
    let others = cli::requests().map(|entry| entry.name).filter(|name| !has_row(name));
    let mut rows: Vec<(&str, &str, Option<&str>)> = rows().collect();
    rows.extend(others.map(|name| ("nobody", name, None)));
    assert!(rows.contains(&("nobody", "shutdown", None)));

    // The proxy's address is that of its own port, so that no web server is needed.
    let proxy = alice.json(&["guest-proxy", "http://127.0.0.1"]);
    alice.ok(&["guest-proxy", text(&proxy, "upstream"), "--browsers"]);
    let browsers = KINDS.map(|kind| browser(&world, &alice, kind));
    let tv = Tv::admit(&world, &alice);
    let mut faults = faults_of_tv(&tv, text(&images[0], "hash"));
    for (rank, (curl, page)) in browsers.iter().enumerate() {
        let request = |(_, name, body): &(&str, &str, Option<&str>)| {
            if name.contains('/') {
                let route = name.replace("{hash}", text(&images[0], "hash")).replace("{secret}", &tv.secret);
                return (route.replace("{number}", "0").replace("{first}", "0"), body.map(str::to_owned));
            }
            let fields: Value = serde_json::from_str(body.unwrap_or("{}")).unwrap();
            let images = name.ends_with('*').then_some(&images);
            let has_own_album = images.is_some() || KINDS[rank].starts_with("guest");
            let album = if has_own_album { String::new() } else { format!("albums/{}/", "0".repeat(64)) };
            let sent = json!({"command": name.trim_end_matches('*'), "fields": fields, "images": images});
            (format!("{album}api/command"), Some(sent.to_string()))
        };
        let answers = curl.ask_all(page, &rows.iter().map(request).collect::<Vec<_>>());
        assert_eq!(answers.len(), rows.len());
        for ((first, name, _), answer) in rows.iter().zip(answers) {
            let is_refused = REFUSALS.iter().any(|words| answer.contains(words));
            // Such a request has not come as far as the check.
            let is_malformed = answer.is_empty() || (!is_refused && answer.contains("load the page again"));
            if is_malformed || is_refused == KINDS[..=rank].contains(first) {
                faults.push(format!("{} {name}: {answer}", KINDS[rank]));
            }
        }
    }
    assert!(faults.is_empty(), "{}", faults.join("\n"));
}

#[test]
fn a_visitor_undoes_only_what_it_could_do() {
    if !are_installed(&["curl"]) {
        return;
    }
    let world = World::new();
    let alice = alone(&world).in_lan();
    let _up = alice.up(&[]);
    let [visitor, phone] = ["visitor", "phone"].map(|kind| browser(&world, &alice, kind));
    let post = |(curl, page): &(Curl, String), route: &str, body: &str| -> Value {
        serde_json::from_str(curl.post(page, route, body).text().lines().last().unwrap()).unwrap()
    };
    let undo = |ids: &Value| json!({"command": "undo", "fields": {"commands": ids}}).to_string();

    let added = super::guests::add(&world, &visitor.0, &visitor.1, "a.bmp", &bmp(1));
    let undone = post(&visitor, "api/command", &undo(&added["commands"]));
    assert!(alice.names().is_empty(), "{undone}");
    post(&visitor, "api/command", &undo(&undone["commands"]));
    assert_eq!(alice.names(), ["a.bmp"]);

    let assert_refused = |ids: &Value| {
        let digest = alice.digest();
        let answer = post(&visitor, "api/command", &undo(ids));
        assert!(answer.to_string().contains("limited time"), "{answer}");
        assert_eq!(alice.digest(), digest);
    };
    let last_command = || json!([alice.json(&["log", "--limit", "1"])["entries"][0]["id"]]);
    for command in
        [["trash", "--expire", "30d"], ["purge", "a.bmp", "--yes"], ["delete-album", "trip", "--yes"]]
    {
        alice.ok(&command);
        assert_refused(&last_command());
    }
    let undone = post(&phone, "api/command", &undo(&last_command()));
    // This would delete the album again.
    assert_refused(&undone["commands"]);
}

#[test]
fn a_visitor_learns_no_path_of_the_computer() {
    if !are_installed(&["curl"]) {
        return;
    }
    let world = World::new();
    let alice = alone(&world).in_lan();
    let photo = crate::world::bitmap(400, 400);
    std::fs::write(world.path("a.bmp"), &photo).unwrap();
    alice.ok(&["add-image", "a.bmp"]);
    alice.ok(&["backup", "stick"]);

    let hash = blake3::hash(&photo).to_hex();
    std::fs::remove_file(world.path(&format!("alice/blobs/{}/{hash}", &hash[..2]))).unwrap();
    let _up = alice.up(&[]);
    alice.ok(&["add-vault", "vault"]);
    let images = these(&alice, &["a.bmp"]);

    let folder = world.path("stick").parent().unwrap().display().to_string();
    let [visitor, phone] = ["visitor", "phone"].map(|kind| browser(&world, &alice, kind));
    let ask = |(curl, page): &(Curl, String), command: &str| {
        let images = (command == "info").then_some(&images);
        let body = json!({"command": command, "images": images}).to_string();
        curl.post(page, "api/command", &body).text().to_owned()
    };

    for command in ["health", "holders", "info", "vaults"] {
        let (to_phone, to_visitor) = (ask(&phone, command), ask(&visitor, command));
        assert!(to_phone.contains(&folder), "{command}: {to_phone}");
        assert!(!to_visitor.contains(&folder), "{command}: {to_visitor}");
    }

    // The page needs these to say that the photo is not lost for good.
    assert!(ask(&visitor, "health").contains(r#""recoverable":1"#));
    assert!(ask(&visitor, "holders").contains(r#""further_copy":"backup""#));
}
