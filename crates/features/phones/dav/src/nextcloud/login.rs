//! Nextcloud's "login flow v2", which the apps use for a typed address. The app gets a token and opens a page; there its user types
//! the password, which the app then fetches with the token. The page's key is a hash of the token, so nothing is kept for strangers.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use axum::http::StatusCode;
use axum::response::{Html, IntoResponse as _};
use parking_lot::Mutex;
use serde_json::json;

use super::{json_answer, unknown};
use crate::{Answer, hash_text};

/// The content security policy that the page needs.
pub const LOGIN_POLICY: &str =
    "default-src 'none'; style-src 'unsafe-inline'; form-action 'self'; frame-ancestors 'none'";
/// How long a typed password waits for its app.
const GRANT_LIFE: Duration = Duration::from_secs(10 * 60);

/// The logins whose password was typed; for each user the last.
#[derive(Default)]
pub struct Logins(Mutex<BTreeMap<String, Grant>>);

struct Grant {
    key: String,
    password: String,
    at: Instant,
}

impl Logins {
    /// Answers an app that wants to log in at the address `server`.
    pub fn begin(server: &str) -> Answer {
        let (token, base) =
            (format!("{:032x}", rand::random::<u128>()), format!("{server}/index.php/login/v2"));
        let poll = json!({"token": token, "endpoint": format!("{base}/poll")});
        json_answer(
            StatusCode::OK,
            &json!({"login": format!("{base}/flow/{}", hash_text(&token)), "poll": poll}),
        )
    }

    /// Answers the page with this key, on which a right password was typed.
    pub fn grant(&self, key: &str, user: String, password: String) -> Answer {
        self.0.lock().insert(user, Grant { key: key.to_owned(), password, at: Instant::now() });
        page("<p>This phone is connected. Close this page, and go back to the app.</p>")
    }

    /// Gives the app its account, once.
    pub fn poll(&self, server: &str, token: &str) -> Answer {
        let (mut grants, key) = (self.0.lock(), hash_text(token));
        grants.retain(|_, grant| grant.at.elapsed() < GRANT_LIFE);
        let Some((user, grant)) = grants.extract_if(.., |_, grant| grant.key == key).next() else {
            return unknown();
        };
        json_answer(
            StatusCode::OK,
            &json!({"server": server, "loginName": user, "appPassword": grant.password}),
        )
    }
}

/// The page that asks for the password, perhaps after a wrong one.
pub fn login_page(was_wrong: bool) -> Answer {
    let remark = if was_wrong { "<p role=\"alert\"><b>That is not the password.</b></p>" } else { "" };
    let form = "<form method=\"post\"><label>The password that calotype shows for this phone\
        <input name=\"password\" required autofocus autocomplete=\"off\" autocapitalize=\"none\" spellcheck=\"false\"></label>\
        <button>Connect</button></form><p>Type it only if the app on this phone has opened this page.</p>";
    (if was_wrong { StatusCode::FORBIDDEN } else { StatusCode::OK }, page(&format!("{remark}{form}")))
        .into_response()
}

/// A field of a form or a query.
pub fn form_value(form: &[u8], name: &str) -> Option<String> {
    form_urlencoded::parse(form).find(|(key, _)| key == name).map(|(_, value)| value.into_owned())
}

fn page(content: &str) -> Answer {
    let head = "<!doctype html><html lang=\"en\"><meta charset=\"utf-8\"><meta name=\"viewport\" content=\"width=device-width\">\
        <title>calotype</title><style>:root{color-scheme:light dark}body{font:18px/1.5 system-ui;max-width:24em;margin:auto;padding:1em}\
        input,button{font:inherit;box-sizing:border-box;width:100%;margin:.5em 0;padding:.6em}</style>";
    Html(format!("{head}<h1>calotype</h1>{content}</html>\n")).into_response()
}
