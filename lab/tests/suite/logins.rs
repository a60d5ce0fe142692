//! Whose a login is, and when it ends.

use std::process::{Command, Output};

use lab_client::Client;
use messages::{Code, Secret};
use serde_json::{Value, json};
use tokio::task::block_in_place;

use crate::classic::send_request;
use crate::server::Server;
use crate::service::{PROGRAM, Service, json, png, raster, upload, workload};

/// `ann:a password` and `ben:a password`, for HTTP Basic.
const ANN: &str = "Basic YW5uOmEgcGFzc3dvcmQ=";
const BEN: &str = "Basic YmVuOmEgcGFzc3dvcmQ=";

/// Runs `calotype-lab user` in the service's folder, where the file `password` has a new password.
fn run_user(service: &Service, location: &[&str], words: &[&str]) -> Output {
    std::fs::write(service.path().join("password"), "a new password").unwrap();
    Command::new(PROGRAM).arg("user").args(location).args(words).current_dir(service.path()).output().unwrap()
}

async fn check_new_password(service: &Service, location: &[&str]) {
    // Workers' tokens are stored under this name too.
    let logins = [service.login("workers").await, service.login("workers").await];
    let ben = service.login("ben").await;
    let token = String::from_utf8(run_user(service, location, &["worker-token"]).stdout).unwrap();
    let nobody = || Client::new(&service.address).unwrap();
    let worker = nobody().with_token(Secret(token.trim().into()));

    assert!(run_user(service, location, &["add", "workers", "--password-file", "password"]).status.success());

    for login in logins {
        assert_eq!(login.get("/workloads").await.map(drop).unwrap_err().code, Code::Auth);
    }
    ben.get("/workloads").await.unwrap();
    let no_bytes = worker.get(&format!("/bytes/{}", "0".repeat(64))).await.map(drop).unwrap_err();
    assert_eq!(no_bytes.code, Code::NotFound);
    let again = nobody().login("workers", &Secret("a new password".into())).await.unwrap();
    again.get("/workloads").await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn a_new_password_ends_the_accounts_logins_and_no_others() {
    check_new_password(&Service::start(0, &[]), &["--data", "data"]).await;

    let Some(server) = block_in_place(Server::start) else { return };
    let location = ["--database", &block_in_place(|| server.database("logins"))];
    check_new_password(&Service::start(0, &location), &location).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn capitals_make_no_second_account() {
    let service = Service::start(0, &[]);
    service.login("änne").await;
    assert_eq!(json(&service.login("Änne").await, "/user").await, json!({ "user": "änne" }));

    let wrong = Client::new(&service.address).unwrap().login("ÄNNE", &Secret("another".into())).await;
    assert_eq!(wrong.map(drop).unwrap_err().code, Code::Auth);
    assert!(!run_user(&service, &["--data", "data"], &["add", "Änne"]).status.success());
    assert_eq!(service.query("SELECT name FROM account").len(), 1);

    // Earlier versions have made such pairs.
    service.query("INSERT INTO account SELECT 'Änne', password, created, wrong, wrong_at FROM account");
    for name in ["änne", "Änne"] {
        assert_eq!(json(&service.login(name).await, "/user").await["user"], name);
    }
}

#[test]
fn a_browser_has_one_login_and_its_page_acts_only_for_the_user_it_shows() {
    let service = Service::start(0, &[]);
    let send = |method: &str, path: &str, headers: &[(&str, &str)]| {
        let (status, body) = send_request(&service.address, method, path, headers, b"");
        (status, serde_json::from_slice::<Value>(&body).unwrap())
    };
    let cookie_after_login = |headers: &[(&str, &str)]| {
        format!("calotype-lab={}", send("POST", "/login", headers).1["token"].as_str().unwrap())
    };
    let user_of = |cookie: &str| send("GET", "/user", &[("Cookie", cookie)]).1["user"].clone();

    let ann = cookie_after_login(&[("Authorization", ANN)]);
    assert_eq!(send("POST", "/workloads", &[("Cookie", &ann)]).0, 401);
    assert_eq!(send("POST", "/workloads", &[("Cookie", &ann), ("Calotype-User", "ann")]).0, 200);

    // A program that keeps cookies may use several tokens.
    cookie_after_login(&[("Authorization", BEN), ("Cookie", &ann)]);
    assert_eq!(user_of(&ann), "ann");
    let origin = format!("http://{}", service.address);
    let ben = cookie_after_login(&[("Authorization", BEN), ("Cookie", &ann), ("Origin", &origin)]);
    assert_eq!([user_of(&ann), user_of(&ben)], [json!(null), json!("ben")]);

    for method in ["GET", "POST"] {
        assert_eq!(send(method, "/workloads", &[("Cookie", &ben), ("Calotype-User", "ann")]).0, 401);
    }
    assert_eq!(send("DELETE", "/logout", &[("Cookie", &ben), ("Calotype-User", "ben")]).0, 200);
    assert_eq!(user_of(&ben), json!(null));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_browsers_copy_of_a_picture_is_confirmed_only_while_the_login_lasts() {
    let service = Service::start(0, &[]);
    let ann = service.login("ann").await;
    let id = upload(&ann, &workload(&ann, "invert").await.workload_id, &png(&raster(9, 9, 1))).await.image_id;
    let path = format!("/images/{id}");
    let answer = ann.get(&path).await.unwrap();
    assert_eq!(answer.header("cache-control").unwrap(), "private, no-cache");

    let (_, login) = send_request(&service.address, "POST", "/login", &[("Authorization", ANN)], b"");
    let login: Value = serde_json::from_slice(&login).unwrap();
    let token = format!("Bearer {}", login["token"].as_str().unwrap());
    let headers = [("Authorization", token.as_str()), ("If-None-Match", answer.header("etag").unwrap())];
    let status_of = |method: &str, path: &str| send_request(&service.address, method, path, &headers, b"").0;

    assert_eq!(
        [status_of("GET", &path), status_of("DELETE", "/logout"), status_of("GET", &path)],
        [304, 200, 401]
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn a_short_password_gets_a_warning() {
    let service = Service::start(0, &[]);
    std::fs::write(service.path().join("short"), "x").unwrap();

    for (file, is_short) in [("short", true), ("password", false)] {
        let added = run_user(&service, &["--data", "data"], &["add", "ann", "--password-file", file]);
        assert!(added.status.success());
        assert_eq!(String::from_utf8_lossy(&added.stderr).contains("easy to guess"), is_short);
    }
}
