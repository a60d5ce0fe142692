//! The service behind a real nginx, and whom it trusts.

use std::io::{BufRead as _, BufReader};
use std::net::TcpListener;
use std::process::{Command, Stdio};

use lab_client::Client;
use messages::{Code, Secret};
use serde_json::Value;

use crate::album::Album;
use crate::classic::send_request;
use crate::music::{upload_song, wait_for_end, wav_song};
use crate::output::Capture as _;
use crate::readers::{are_installed, output_of};
use crate::service::{
    PATIENCE, PROGRAM, Running, Service, bytes, completed, decoded, filtered, make_certificate, png, raster,
    reserved_address, until, upload, worker, workload,
};

const GUIDE: &str = include_str!("../../../docs/lab/job-service.md");
/// The least that passes requests on.
const BARE_BLOCK: &str = "server { location / { proxy_pass http://127.0.0.1:8480; } }";

struct Nginx {
    _process: Running,
    _reserved_ports: [TcpListener; 2],
    /// Where it speaks HTTP.
    address: String,
    /// The URL where it speaks HTTPS.
    https: String,
}

impl Nginx {
    /// Runs a `server` block, in which only the addresses and the folder of the certificate are replaced. It gets one more address,
    /// without TLS, for the test's own requests.
    async fn start(service: &Service, block: &str) -> Nginx {
        let ((held, address), (also_held, tls_address)) = (reserved_address(), reserved_address());
        let folder = service.path().display();
        let block = block
            .replace("127.0.0.1:8480", &service.address)
            .replace("server {", &format!("server {{ listen {address};"))
            .replace("listen 443", &format!("listen {tls_address}"))
            .replace("/etc/ssl/lab", &folder.to_string());
        let temporary =
            ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map(|it| format!("{it}_temp_path {it};"));
        let config = format!(
            "daemon off; master_process off; pid pid; events {{}} http {{ access_log off; {} {block} }}",
            temporary.join(" ")
        );
        std::fs::write(service.path().join("nginx.conf"), config).unwrap();
        let mut nginx = Command::new("nginx");
        nginx.args(["-e", "stderr", "-c", "nginx.conf", "-p"]).arg(service.path());
        let mut process = Running(nginx.capture_output().spawn().unwrap());
        // It writes this file when it listens.
        until("nginx", async || {
            assert!(process.0.try_wait().unwrap().is_none(), "nginx has ended");
            service.path().join("pid").exists().then_some(())
        })
        .await;
        Nginx {
            _process: process,
            _reserved_ports: [held, also_held],
            address: address.to_string(),
            https: format!("https://{tls_address}"),
        }
    }

    /// Checks that somebody without a password or a token can do nothing.
    async fn assert_keeps_strangers_out(&self) {
        let login = Client::new(&self.address).unwrap().login("eve", &Secret("a password".into())).await;
        assert_eq!(login.unwrap_err().code, Code::Auth);
        for (method, path) in [("GET", "/music"), ("POST", "/music"), ("POST", "/reset?forget=true")] {
            assert_eq!(send_request(&self.address, method, path, &[], b"").0, 401, "{method} {path}");
        }
    }
}

/// Runs `calotype-lab user` on the service's data.
fn user(service: &Service, words: &[&str]) -> Vec<u8> {
    let mut command = Command::new(PROGRAM);
    output_of(command.args(["user", "--data", "data"]).args(words).current_dir(service.path()))
}

async fn new_account(service: &Service, nginx: &Nginx) -> Client {
    std::fs::write(service.path().join("password"), "a password").unwrap();
    user(service, &["add", "ann", "--password-file", "password"]);
    Client::new(&nginx.address).unwrap().login("ann", &Secret("a password".into())).await.unwrap()
}

async fn assert_is_refused_as_worker(address: &str) {
    let mut stranger = worker(address, "stranger", &[]);
    let status = until("the worker's end", async || stranger.0.try_wait().unwrap()).await;
    assert_eq!(status.code(), Some(Code::Auth.exit_code().into()));
}

#[tokio::test(flavor = "multi_thread")]
async fn everything_works_through_the_nginx_block_of_the_guide() {
    if !are_installed(&["nginx", "openssl", "curl"]) {
        return;
    }
    let section = GUIDE.split_once("## Behind a proxy").unwrap().1;
    let serve = section.lines().find_map(|line| line.strip_prefix("$ calotype-lab serve ")).unwrap();
    let block = section.split_once("```nginx").unwrap().1.split_once("```").unwrap().0;
    let service = Service::start(0, &serve.split(' ').collect::<Vec<_>>());
    make_certificate(service.path(), "lab", "-subj /CN=127.0.0.80");
    let nginx = Nginx::start(&service, block).await;
    nginx.assert_keeps_strangers_out().await;
    assert_is_refused_as_worker(&nginx.address).await;

    // More than the megabyte that nginx takes by default.
    let ann = new_account(&service, &nginx).await;
    let (source, order) = (raster(60, 40, 1), workload(&ann, "invert").await);
    let id = upload(&ann, &order.workload_id, &[png(&source), vec![0; 3 << 20]].concat()).await.image_id;
    // There is no worker yet, so this event comes while the stream is open.
    let mut events = ann.get(&format!("/files/{id}/events")).await.unwrap();
    assert_eq!(events.next_event().await.unwrap().unwrap().name, "progress");

    let token = service.path().join("token");
    std::fs::write(&token, user(&service, &["worker-token"])).unwrap();
    let lab = |words: &[&str]| {
        let mut command = Command::new(PROGRAM);
        command.args(words).current_dir(service.path()).env("SSL_CERT_FILE", "lab.crt");
        command
    };
    let words = ["worker", "--controller", &nginx.https, "--token-file", "token"];
    let distrust = lab(&words).env_remove("SSL_CERT_FILE").output().unwrap();
    assert!(
        String::from_utf8_lossy(&distrust.stderr).contains("not from a trusted authority"),
        "{distrust:?}"
    );
    let _worker = Running(lab(&words).capture_output().spawn().unwrap());
    while events.next_event().await.unwrap().unwrap().name != "done" {}
    assert!(decoded(&bytes(&ann, &format!("/files/{id}/content")).await) == filtered(&source, "invert"));

    let song = wav_song(1.0);
    let id = upload_song(&ann, &song).await;
    ann.post(&format!("/music/{id}"), "application/json", b"").await.unwrap();
    assert_eq!(wait_for_end(&ann, id).await["final"], format!("http://{}/music/{id}/mix.wav", nginx.address));

    let login = service.path().join("config/calotype-lab/login");
    std::fs::create_dir_all(login.parent().unwrap()).unwrap();
    std::fs::write(&login, "ann:a password").unwrap();
    std::fs::write(service.path().join("scan.png"), png(&source)).unwrap();
    output_of(lab(&["equalize", "scan.png", "--service", &nginx.https, "--login-file"]).arg(login));
    assert!(
        decoded(&std::fs::read(service.path().join("scan-EQUALIZED.png")).unwrap())
            == filtered(&source, "equalize")
    );
    if let Some(album) = Album::new(service.path()) {
        album.done(&["filter", "0.png", "sepia", "--lab", &nginx.https]);
    }

    // As a browser does it: by HTTPS, with the cookie of the login.
    let curl = |words: &[&str]| {
        let options = "-q -sS --fail --noproxy * --cacert lab.crt -b cookies -c cookies";
        output_of(Command::new("curl").args(options.split(' ')).args(words).current_dir(service.path()))
    };
    curl(&["-u", "ann:a password", &format!("{}/login", nginx.https)]);
    let done: Value = serde_json::from_slice(&curl(&[&format!("{}/music/{id}", nginx.https)])).unwrap();
    assert_eq!(done["final"], format!("{}/music/{id}/mix.wav", nginx.https));
    assert_eq!(curl(&[done["final"].as_str().unwrap()]).len(), song.len());
}

#[tokio::test(flavor = "multi_thread")]
async fn workers_commands_and_cookies_work_under_the_path_of_the_guide() {
    if !are_installed(&["nginx", "openssl", "curl"]) {
        return;
    }
    let blocks: Vec<&str> =
        GUIDE.split("```nginx\n").skip(1).map(|rest| rest.split_once("```").unwrap().0).collect();
    let block = blocks[0].replace("    location / {\n        proxy_pass http://127.0.0.1:8480;\n", blocks[1]);
    let service = Service::start(0, &["--trust-local=no"]);
    make_certificate(service.path(), "lab", "-subj /CN=127.0.0.80");
    let nginx = Nginx::start(&service, &block).await;
    let url = format!("http://{}/lab", nginx.address);

    let at = |name: &str| service.path().join(name);
    std::fs::write(at("password"), "a password").unwrap();
    user(&service, &["add", "ann", "--password-file", "password"]);
    std::fs::write(at("login"), "ann:a password").unwrap();
    std::fs::write(at("token"), user(&service, &["worker-token"])).unwrap();
    std::fs::write(at("scan.png"), png(&raster(60, 40, 1))).unwrap();

    let _worker = worker(&url, "far", &["--token-file", at("token").to_str().unwrap()]);
    let words = ["equalize", "scan.png", "--service", &url, "--login-file", "login"];
    output_of(Command::new(PROGRAM).args(words).current_dir(service.path()));

    // The cookie of the login works under the path, and is not sent to the other sites of the host.
    let curl = |words: &[&str]| {
        let options = "-q -sS --fail --noproxy * -b cookies -c cookies";
        output_of(Command::new("curl").args(options.split(' ')).args(words).current_dir(service.path()))
    };
    curl(&["-u", "ann:a password", &format!("{url}/login")]);
    curl(&[&format!("{url}/workloads")]);
    let cookies = std::fs::read_to_string(at("cookies")).unwrap();
    assert!(cookies.contains("\t/lab"), "{cookies}");
}

/// Through a bare `proxy_pass` a request looks exactly like one from the service's machine.
#[tokio::test(flavor = "multi_thread")]
async fn without_local_trust_a_bare_proxy_lets_no_stranger_in_and_own_workers_work() {
    if !are_installed(&["nginx"]) {
        return;
    }
    let service = Service::start(1, &["--trust-local=no"]);
    let nginx = Nginx::start(&service, BARE_BLOCK).await;
    nginx.assert_keeps_strangers_out().await;
    assert_is_refused_as_worker(&service.address).await;
    let ann = new_account(&service, &nginx).await;
    let order = workload(&ann, "invert").await;
    upload(&ann, &order.workload_id, &png(&raster(60, 40, 1))).await;
    assert_eq!(completed(&ann, &order.workload_id).await.filtered_images.len(), 1);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_proxy_that_buffers_passes_events_on_at_once() {
    if !are_installed(&["nginx"]) {
        return;
    }
    let service = Service::start(0, &[]);
    let nginx = Nginx::start(&service, BARE_BLOCK).await;
    let ann = new_account(&service, &nginx).await;
    let id =
        upload(&ann, &workload(&ann, "invert").await.workload_id, &png(&raster(60, 40, 1))).await.image_id;
    let first_event = async { ann.get(&format!("/files/{id}/events")).await.unwrap().next_event().await };
    let first_event = tokio::time::timeout(PATIENCE, first_event).await;
    assert_eq!(first_event.expect("nginx holds the event back").unwrap().unwrap().name, "progress");
}

#[test]
fn the_service_says_at_its_start_whom_it_trusts() {
    let said = |words: &[&str]| {
        let data = tempfile::tempdir().unwrap();
        let mut serve = Command::new(PROGRAM);
        serve
            .args(["serve", "--http", "127.0.0.1:0", "--workers", "0", "--data"])
            .arg(data.path())
            .args(words);
        let mut service = Running(serve.stdout(Stdio::piped()).capture_errors().spawn().unwrap());
        let mut lines = BufReader::new(service.0.stdout.take().unwrap()).lines().map(Result::unwrap);
        lines.next().unwrap();
        service.signal("TERM");
        lines.collect::<Vec<_>>().join("\n")
    };
    let (by_default, without) = (said(&[]), said(&["--trust-local", "no"]));
    assert!(by_default.contains("trusts whoever connects from this computer"), "{by_default}");
    assert!(by_default.contains("--trust-local=no") && GUIDE.contains(&by_default), "{by_default}");
    assert!(without.contains("trusts nobody"), "{without}");
}
