//! What the Nextcloud apps ask besides WebDAV, to learn that they have a server and an account.

mod login;
mod viewer;

use axum::http::{StatusCode, header};
use axum::response::IntoResponse as _;
use serde_json::{Value, json};

pub use self::login::{LOGIN_POLICY, Logins, form_value, login_page};
pub use self::viewer::{ViewerRoute, logged_out, new_stream};
use crate::Answer;

/// The version that the apps are told. The Android app calls 30 outdated, and from 33 on the iOS app makes no folders.
/// With `extendedSupport` the Android app does not warn when its limit has passed this version.
const MAJOR: u32 = 32;

/// What a path asks for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Route<'a> {
    /// Whether this is a server. It needs no password.
    Status,
    /// Whether the network lets requests through. It needs no password.
    Probe,
    /// Begins a login by a typed address.
    BeginLogin,
    /// The page of the login with this key.
    LoginPage(&'a str),
    /// Asks whether a login has succeeded.
    PollLogin,
    /// The account, by this version of the API.
    User(&'a str),
    /// What the server can do, by this version of the API.
    Capabilities(&'a str),
    /// Files or chunks.
    WebDav,
    /// A feature of Nextcloud that is not here.
    Unknown,
}

impl<'a> Route<'a> {
    /// `path` is without what a proxy puts before it.
    pub fn of(path: &'a [String]) -> Self {
        match path.iter().map(String::as_str).collect::<Vec<_>>()[..] {
            ["status.php"] => Route::Status,
            ["index.php", "204"] => Route::Probe,
            ["index.php", "login", "v2"] => Route::BeginLogin,
            ["index.php", "login", "v2", "flow", key] => Route::LoginPage(key),
            ["index.php", "login", "v2", "poll"] => Route::PollLogin,
            ["ocs", version, "cloud", "user"] => Route::User(version),
            ["ocs", version, "cloud", "capabilities"] => Route::Capabilities(version),
            ["remote.php", ..] => Route::WebDav,
            _ => Route::Unknown,
        }
    }
}

/// The paths of a user's files: today's, and an older one that other programs use.
pub fn files_paths(user: &str) -> [String; 2] {
    [format!("/remote.php/dav/files/{user}/"), "/remote.php/webdav/".to_owned()]
}

/// The path under which a user sends chunks.
pub fn transfers_path(user: &str) -> String {
    format!("/remote.php/dav/uploads/{user}/")
}

/// The text of the QR code that the apps scan. The iOS app needs this order, and decodes nothing.
pub fn login_code(server: &str, user: &str, password: &str) -> String {
    format!("nc://login/user:{user}&password:{password}&server:{server}")
}

fn json_answer(status: StatusCode, value: &Value) -> Answer {
    (status, [(header::CONTENT_TYPE, "application/json")], value.to_string()).into_response()
}

fn ocs(version: &str, data: &Value) -> Answer {
    let meta =
        json!({"status": "ok", "statuscode": if version == "v1.php" { 100 } else { 200 }, "message": "OK"});
    json_answer(StatusCode::OK, &json!({"ocs": {"meta": meta, "data": data}}))
}

/// The answer to [`Route::Status`].
pub fn status() -> Answer {
    let status = json!({
        "installed": true, "maintenance": false, "needsDbUpgrade": false, "extendedSupport": true, "edition": "",
        "version": format!("{MAJOR}.0.0.0"), "versionstring": format!("{MAJOR}.0.0"), "productname": "calotype",
    });
    json_answer(StatusCode::OK, &status)
}

/// The answer to [`Route::User`].
pub fn user(version: &str, id: &str, label: &str, free_bytes: u64) -> Answer {
    // -3 stands for "no quota".
    let quota = json!({"free": free_bytes, "used": 0, "total": free_bytes, "relative": 0, "quota": -3});
    ocs(version, &json!({"id": id, "enabled": true, "display-name": label, "quota": quota}))
}

/// The answer to [`Route::Capabilities`].
pub fn capabilities(version: &str) -> Answer {
    let data = json!({
        "version": {"major": MAJOR, "minor": 0, "micro": 0, "string": format!("{MAJOR}.0.0"), "edition": "", "extendedSupport": true},
        "capabilities": {
            "core": {"pollinterval": 60, "webdav-root": "remote.php/webdav"},
            "files": {"bigfilechunking": true},
            "dav": {"chunking": "1.0"},
            "checksums": {"supportedTypes": ["SHA1"], "preferredUploadType": "SHA1"},
        },
    });
    ocs(version, &data)
}

/// The answer to [`Route::Unknown`].
pub fn unknown() -> Answer {
    let meta = json!({"status": "failure", "statuscode": 404, "message": "calotype does not have this"});
    json_answer(StatusCode::NOT_FOUND, &json!({"ocs": {"meta": meta, "data": []}}))
}
