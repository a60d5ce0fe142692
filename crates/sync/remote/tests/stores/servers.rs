//! MinIO, rclone and nginx, each started for its test.

use std::io::Write as _;
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::path::Path;
use std::process::{Child, Command};
use std::time::{Duration, Instant};

use base64::prelude::{BASE64_STANDARD, Engine as _};
use http_body_util::BodyExt as _;
use md5::{Digest as _, Md5};
use messages::Code;
use remote::{Options, Store};
use tempfile::TempDir;

use crate::object_server::{BUCKET, KEY, ObjectServer, SECRET};
use crate::{assert_fails, check_contract, names, open, open_with, skip};

/// Other tests do not use this host, so a port that was free there stays free.
const HOST: &str = "127.0.0.83";

/// Serves the folder `data`.
struct Server {
    process: Child,
    address: SocketAddr,
    folder: TempDir,
}

impl Server {
    fn start(program: &str, prepare: impl FnOnce(&mut Command, &Path, SocketAddr)) -> Option<Server> {
        let folder = TempDir::new().unwrap();
        std::fs::create_dir_all(folder.path().join("data").join(BUCKET)).unwrap();
        let address = TcpListener::bind((HOST, 0)).unwrap().local_addr().unwrap();
        let mut command = Command::new(program);
        prepare(command.current_dir(&folder).env("HOME", folder.path()), folder.path(), address);
        let Ok(process) = command.spawn() else {
            skip::skip(&format!("{program} is not installed"));
            return None;
        };
        let (mut server, started) = (Server { process, address, folder }, Instant::now());
        while TcpStream::connect(address).is_err() {
            assert!(server.process.try_wait().unwrap().is_none() && started.elapsed().as_secs() < 120);
            std::thread::sleep(Duration::from_millis(20));
        }
        Some(server)
    }

    fn rclone(arguments: &[&str]) -> Option<Server> {
        Server::start("rclone", |command, _, address| {
            command.arg("serve").args(arguments).args([
                "data",
                // With 0, rclone 1.73 clears its cache in an endless stream of timers, which starves the requests.
                "--dir-cache-time=1ms",
                &format!("--addr={address}"),
            ]);
        })
    }

    async fn check_webdav(&self) -> Store {
        let place = format!("http://{}/{BUCKET}/Our photos ä", self.address);
        let (store, top) = (open(&place), self.folder.path().join("data").join(BUCKET).join("Our photos ä"));
        assert_fails(store.put("log/a", "a".into()).await, Code::NotFound, "must be there");
        assert_fails(store.list("").await, Code::NotFound, "no such folder");
        assert_fails(store.list_folders("").await, Code::NotFound, "no such folder");
        check_contract(&store).await;
        std::fs::remove_dir_all(top.join("packs")).unwrap();
        store.put("packs/ab/again", "a".into()).await.unwrap();
        assert_eq!(names(&store, "packs").await, ["packs/ab/again"]);
        let stranger = open_with(&place, "a guess", Options::default());
        assert_fails(stranger.put("a", vec![0; 1 << 20].into()).await, Code::Denied, "password");
        store
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

#[tokio::test]
async fn minio() {
    let Some(server) = ObjectServer::start() else { return };
    let place = |path: &str| format!("s3://{path}?endpoint=http://{}", server.address);
    check_contract(&open(&place(&format!("{BUCKET}/Our photos+ä")))).await;
    assert_fails(open(&place("elsewhere")).get("a", 1).await, Code::NotFound, "NoSuchBucket");
    assert_fails(
        open_with(&place(BUCKET), "a guess", Options::default()).list("").await,
        Code::Denied,
        "secret",
    );
}

/// Sends a signed request that a store never needs, and returns the body of the answer. `query` and `headers` are sorted.
async fn manage(
    method: rusty_s3::Method,
    url: &str,
    query: &[(&str, &str)],
    headers: &[(&str, &str)],
    body: &str,
) -> String {
    let signed = rusty_s3::signing::sign(
        &jiff::Timestamp::now(),
        method,
        url.parse().unwrap(),
        KEY,
        SECRET,
        None,
        "us-east-1",
        600,
        query.iter().copied(),
        headers.iter().copied(),
    );
    let request = hyper::Request::builder().method(method.to_str()).uri(signed.as_str());
    let request = headers.iter().fold(request, |request, (name, value)| request.header(*name, *value));
    let request = request.header("content-length", body.len()).body(body.to_owned().into()).unwrap();

    let (head, body) = remote::http::client(Vec::new()).request(request).await.unwrap().into_parts();
    let body = String::from_utf8(body.collect().await.unwrap().to_bytes().into()).unwrap();
    assert!(head.status.is_success(), "{body}");
    body
}

#[tokio::test]
async fn minio_with_object_lock() {
    const RULE: &str = "<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled>\
        <Rule><DefaultRetention><Mode>COMPLIANCE</Mode><Days>1</Days></DefaultRetention></Rule></ObjectLockConfiguration>";
    let Some(server) = ObjectServer::start() else { return };
    let url = format!("http://{}/locked", server.address);
    let md5 = BASE64_STANDARD.encode(Md5::digest(RULE));
    manage(rusty_s3::Method::Put, &url, &[], &[("x-amz-bucket-object-lock-enabled", "true")], "").await;
    manage(rusty_s3::Method::Put, &url, &[("object-lock", "")], &[("content-md5", &md5)], RULE).await;

    let store = open(&format!("s3://locked/album?endpoint=http://{}", server.address));
    check_contract(&store).await;

    let requests = store.requests();
    store.put("pack", vec![7; 1 << 20].into()).await.unwrap();
    assert_eq!(store.requests(), requests + 1);

    let pack = format!("{url}/album/pack");
    let retention = manage(rusty_s3::Method::Get, &pack, &[("retention", "")], &[], "").await;
    assert!(retention.contains("COMPLIANCE"), "{retention}");
    let wanted = [("x-amz-object-attributes", "Checksum")];
    let attributes = manage(rusty_s3::Method::Get, &pack, &[("attributes", "")], &wanted, "").await;
    assert!(attributes.contains("<ChecksumCRC32>"), "{attributes}");
}

#[tokio::test]
async fn a_certificate_of_one_store_is_not_trusted_by_another() {
    let made = rcgen::generate_simple_self_signed([HOST.to_owned()]).unwrap();
    let pem = |kind: &str, der: &[u8]| {
        format!("-----BEGIN {kind}-----\n{}\n-----END {kind}-----\n", BASE64_STANDARD.encode(der))
    };
    let server = Server::start("rclone", |command, folder, address| {
        std::fs::write(folder.join("cert"), pem("CERTIFICATE", made.cert.der())).unwrap();
        std::fs::write(folder.join("key"), pem("PRIVATE KEY", &made.signing_key.serialize_der())).unwrap();
        command.args(["serve", "webdav", "data", "--cert=cert", "--key=key", &format!("--addr={address}")]);
    });
    let Some(server) = server else { return };

    let place = format!("https://{}/{BUCKET}", server.address);
    let certificates = Some(vec![made.cert.der().clone()]);
    let trusting = open_with(&place, SECRET, Options { certificates, ..Options::default() });

    for certificates in [None, Some(Vec::new())] {
        trusting.put("a", "a".into()).await.unwrap();
        let other = open_with(&place, SECRET, Options { certificates, ..Options::default() });
        assert_fails(other.get("a", 9).await, Code::Denied, "no secure connection");
    }
}

#[tokio::test]
async fn rclone_as_s3() {
    // An rclone that lacks the command prints the help of `serve`, and may end with 0.
    let help = Command::new("rclone").args(["serve", "s3", "--help"]).output();
    if help.is_ok_and(|help| !String::from_utf8_lossy(&help.stdout).contains("--auth-key")) {
        return skip::skip("rclone is too old for `serve s3`, which came with 1.65");
    }

    let Some(server) = Server::rclone(&["s3", &format!("--auth-key={KEY},{SECRET}")]) else { return };
    let store = open(&format!("s3://{BUCKET}/album?endpoint=http://{}", server.address));
    check_contract(&store).await;
    for number in 0..1000 {
        std::fs::write(server.folder.path().join(format!("data/{BUCKET}/album/log/{number}")), "").unwrap();
    }
    let requests = store.requests();
    assert_eq!((names(&store, "log").await.len(), store.requests() - requests), (1001, 2));
}

#[tokio::test]
async fn rclone_as_webdav() {
    let Some(server) = Server::rclone(&["webdav", "--user", KEY, "--pass", SECRET]) else { return };
    server.check_webdav().await;
}

#[tokio::test]
async fn nginx() {
    const MODULE: &str = "/usr/lib/nginx/modules/ngx_http_dav_ext_module.so";
    if !Path::new(MODULE).exists() {
        return skip::skip("nginx has no module dav-ext");
    }
    let server = Server::start("nginx", |command, folder, address| {
        std::fs::write(folder.join("users"), format!("{KEY}:{{PLAIN}}{SECRET}\n")).unwrap();
        let temp = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"]
            .map(|kind| format!("{kind}_temp_path tmp;"))
            .concat();
        write!(
            std::fs::File::create(folder.join("nginx.conf")).unwrap(),
            "load_module {MODULE}; daemon off; master_process off; pid pid; events {{}}
            http {{ {temp} access_log off; server {{ listen {address}; root data; client_max_body_size 2m;
              auth_basic share; auth_basic_user_file users; dav_methods PUT DELETE MKCOL COPY; dav_ext_methods PROPFIND; }} }}"
        )
        .unwrap();
        command.args(["-e", "stderr", "-c", "nginx.conf", "-p"]).arg(folder);
    });
    let Some(server) = server else { return };
    let store = server.check_webdav().await;
    assert_fails(store.put("large", vec![0; 16 << 20].into()).await, Code::Usage, "client_max_body_size");
}
