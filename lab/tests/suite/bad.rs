//! Wrong requests, broken files and lying workers: each gets an error and disturbs nobody else.

use std::process::Command;

use codec::{Media, Metadata};
use filters::{Channels, Raster, Samples};
use lab_client::{FileStatus, WorkloadStatus};
use messages::{Code, Secret};

use crate::classic::send_request;
use crate::music::{upload_song, wait_for_end, wav_song};
use crate::readers::{are_installed, output_of};
use crate::service::{Service, completed, form, png, raster, until, upload, workload};

/// A small PNG whose header claims another size.
fn png_that_claims(width: u32, height: u32) -> Vec<u8> {
    let mut small = png(&raster(2, 2, 0));
    small[16..20].copy_from_slice(&width.to_be_bytes());
    small[20..24].copy_from_slice(&height.to_be_bytes());
    let sum = crc(&small[12..29]);
    small[29..33].copy_from_slice(&sum.to_be_bytes());
    small
}

/// The checksum of a PNG chunk (PNG specification, annex D).
fn crc(bytes: &[u8]) -> u32 {
    !bytes.iter().fold(!0, |sum, byte| {
        (0..8).fold(
            sum ^ u32::from(*byte),
            |sum, _| if sum & 1 == 1 { 0xedb8_8320 ^ (sum >> 1) } else { sum >> 1 },
        )
    })
}

#[tokio::test(flavor = "multi_thread")]
async fn each_mistake_has_its_code_and_a_hint() {
    let service = Service::start(1, &[]);
    let ann = service.login("ann").await;
    let ben = service.login("ben").await;
    let order = workload(&ann, "sepia").await;
    let id = order.workload_id.as_str();
    let good = upload(&ann, id, &png(&raster(9, 9, 1))).await.image_id;

    for (what, file, code) in [
        ("a text", b"no picture at all".to_vec(), Code::NotAnImage),
        ("nothing", Vec::new(), Code::NotAnImage),
        ("900 megapixels in 100 bytes", png_that_claims(30_000, 30_000), Code::TooLarge),
    ] {
        let (kind, body) = form(id, &file);
        let refused = ann.post("/images", &kind, &body).await.map(|_| ()).unwrap_err();
        assert_eq!(refused.code, code, "{what}: {refused}");
        assert!(!refused.hint.is_empty() && !refused.hint.contains("add that"), "{what}");
    }

    let refused =
        ann.post("/workloads", "application/json", br#"{"filter": "blurr"}"#).await.map(|_| ()).unwrap_err();
    assert_eq!(refused.code, Code::Usage);
    assert!(format!("{refused} {}", refused.hint).contains("blur"), "{refused} {}", refused.hint);

    for path in [
        "/workloads/..%2F..%2Fetc", "/images/../../etc/passwd", "/images/nope",
        "/files/x'; DROP TABLE image", "/nothing",
    ] {
        let path = path.replace(' ', "%20");
        assert_eq!(ann.get(&path).await.map(|_| ()).unwrap_err().code, Code::NotFound, "{path}");
    }
    // For others, ann's workload and picture do not exist.
    for path in [format!("/workloads/{id}"), format!("/images/{good}")] {
        assert_eq!(ben.get(&path).await.map(|_| ()).unwrap_err().code, Code::NotFound);
    }
    let at = service.address.as_str();
    assert_eq!(send_request(at, "GET", "/status", &[], b"").0, 401);
    // Requests that axum refuses by itself get an error in the usual form too.
    for (method, path, status, said) in
        [("TRACE", "/status", 405, "TRACE is not supported at this path"), ("GET", "/worker", 400, "upgrade")]
    {
        let (found, body) = send_request(at, method, path, &[], b"");
        let told: serde_json::Value = serde_json::from_slice(&body).unwrap();
        let message = told["error"]["message"].as_str().unwrap();
        assert!(found == status && message.contains(said) && told["error"]["code"] == "usage", "{told}");
    }
    assert_eq!(send_request(at, "GET", "/status", &[("Authorization", "Bearer wrong")], b"").0, 401);
    assert_eq!(send_request(at, "PUT", "/login", &[], b"").0, 405);
    let wrong = lab_client::Client::new(at).unwrap().login("ann", &Secret("guess".into())).await.map(|_| ());
    assert_eq!(wrong.unwrap_err().code, Code::Auth);
    // A user's token does not open the routes for workers.
    assert_eq!(
        ann.get(&format!("/bytes/{}", "0".repeat(64))).await.map(|_| ()).unwrap_err().code,
        Code::Auth
    );
    assert_eq!(completed(&ann, id).await.failed, 0);
}

#[tokio::test(flavor = "multi_thread")]
async fn answers_have_the_headers_that_http_asks_for() {
    if !are_installed(&["curl"]) {
        return;
    }
    let service = Service::start(1, &[]);
    let head = |path: &str, words: &[&str]| {
        let mut curl = Command::new("curl");
        curl.args(["-qsS", "--noproxy", "*", "-D-", "-o/dev/null"])
            .args(words)
            .arg(format!("http://{}{path}", service.address));
        String::from_utf8(output_of(&mut curl)).unwrap().to_lowercase()
    };
    assert!(head("/status", &[]).contains("www-authenticate: bearer"));
    // curl asks without a password first, and follows the challenge.
    let login = head("/login", &["--anyauth", "-u", "ben:secret"]);
    assert!(login.contains("set-cookie") && !login.contains("secure"), "{login}");
    assert!(head("/login", &["-u", "ben:secret", "-H", "X-Forwarded-Proto: https"]).contains("; secure"));
    assert!(!head("/login", &["-H", "Sec-Fetch-Site: same-origin"]).contains("www-authenticate: basic"));

    let nobody = lab_client::Client::new(&service.address).unwrap();
    let id = upload_song(&nobody, &wav_song(1.0)).await;
    nobody.post(&format!("/music/{id}"), "application/json", b"").await.unwrap();
    wait_for_end(&nobody, id).await;
    let path = format!("/music/{id}/mix.flac");
    let whole = nobody.get(&path).await.unwrap();
    let (tag, whole) = (whole.header("etag").unwrap().to_owned(), whole.bytes().await.unwrap());
    for (known, status) in [(format!("\"a\", W/{tag}"), "304"), ("*".into(), "304"), ("\"a\"".into(), "200")]
    {
        assert_eq!(&head(&path, &["-H", &format!("If-None-Match: {known}")])[9..12], status);
    }
    let part = nobody.send("GET", &path, &[("Range", "bytes=30-9029")], b"").await.unwrap();
    assert_eq!(part.header("content-range").unwrap(), format!("bytes 30-9029/{}", whole.len()));
    assert!(part.bytes().await.unwrap() == whole[30..9_030]);
}

/// The service must refuse by the length in the header, before any of the body is sent.
#[test]
fn a_body_beyond_the_limit_is_refused_at_once() {
    let service = Service::start(0, &[]);
    let basic = ("Authorization", "Basic YW5uOmI=");
    let (_, login) = send_request(&service.address, "POST", "/login", &[basic], b"");
    let login: serde_json::Value = serde_json::from_slice(&login).unwrap();
    let token = format!("Bearer {}", login["token"].as_str().unwrap());
    let length = ("Content-Length", "9000000000");
    let (status, _) =
        send_request(&service.address, "POST", "/images", &[("Authorization", &token), length], b"");
    assert_eq!(status, 413);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_truncated_picture_is_reported_and_the_others_go_on() {
    let service = Service::start(1, &[]);
    let ann = service.login("ann").await;
    let order = workload(&ann, "grayscale").await;
    let id = order.workload_id.as_str();
    let whole = png(&raster(300, 200, 1));
    let half = upload(&ann, id, &whole[..whole.len() / 2]).await.image_id;
    upload(&ann, id, &whole).await;
    let done = completed(&ann, id).await;
    assert!(!done.filtered_images.is_empty());
    let file: lab_client::File = ann.get(&format!("/files/{half}")).await.unwrap().json().await.unwrap();
    assert!(file.error.is_some(), "{file:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_cancelled_workload_ends_and_can_be_removed() {
    let service = Service::start(0, &[]);
    let ann = service.login("ann").await;
    let order = workload(&ann, "oil:8").await;
    let id = order.workload_id.as_str();
    let image = upload(&ann, id, &png(&raster(1_500, 1_000, 1))).await.image_id;
    let _worker = service.worker("one", &[]);
    let path = format!("/files/{image}");
    until("the start", async || {
        let file: lab_client::File = ann.get(&path).await.unwrap().json().await.unwrap();
        (file.status == FileStatus::Running).then_some(())
    })
    .await;
    let workload = format!("/workloads/{id}");
    let cancelled: lab_client::Workload =
        ann.send("DELETE", &workload, &[], b"").await.unwrap().json().await.unwrap();
    assert_eq!(cancelled.status, WorkloadStatus::Cancelled);
    until("an idle worker", async || {
        let status: serde_json::Value = ann.get("/status").await.unwrap().json().await.unwrap();
        (status["workers"][0]["running_jobs"] == serde_json::json!([])).then_some(())
    })
    .await;
    let (kind, body) = form(id, &png(&raster(9, 9, 1)));
    assert_eq!(ann.post("/images", &kind, &body).await.map(|_| ()).unwrap_err().code, Code::Denied);
    ann.send("DELETE", &format!("{workload}?forget=true"), &[], b"").await.unwrap();
    assert_eq!(ann.get(&path).await.map(|_| ()).unwrap_err().code, Code::NotFound);
}

/// The pictures of this name that the service has.
async fn files_named(client: &lab_client::Client, name: &str) -> Vec<lab_client::File> {
    client.get(&format!("/files?name={name}")).await.unwrap().json().await.unwrap()
}

/// If the user closes the connection while a preview is being made, the service keeps nothing of it.
#[tokio::test(flavor = "multi_thread")]
async fn an_abandoned_preview_is_removed() {
    let service = Service::start(0, &[]);
    let ann = service.login("ann").await;
    let (path, picture) = ("/preview?filter=sepia&name=left.png", png(&raster(64, 48, 3)));
    // There is no worker yet, so the preview waits.
    tokio::select! {
        _ = ann.post(path, "application/octet-stream", &picture) => panic!("there is no worker"),
        () = until("the picture", async || (!files_named(&ann, "left.png").await.is_empty()).then_some(())) => {}
    }
    let _worker = service.worker("late", &[]);
    until("its removal", async || files_named(&ann, "left.png").await.is_empty().then_some(())).await;
}

/// A worker claims to have endless memory, and sends wrong results and garbage. It loses its connection, and the picture still
/// gets its result.
#[tokio::test(flavor = "multi_thread")]
async fn a_worker_that_lies_costs_one_attempt() {
    use futures_util::{SinkExt as _, StreamExt as _};
    use tokio_tungstenite::tungstenite::Message;
    let service = Service::start(0, &[]);
    let ann = service.login("ann").await;
    let order = workload(&ann, "invert").await;
    let id = order.workload_id.as_str();
    upload(&ann, id, &png(&raster(9, 9, 1))).await;
    let dial = async || {
        let stream = tokio::net::TcpStream::connect(&service.address).await.unwrap();
        let (mut socket, _) =
            tokio_tungstenite::client_async(format!("ws://{}/worker", service.address), stream)
                .await
                .unwrap();
        let machine = r#"{"cores":1000000000,"cpu":0,"memory_bytes":0,"memory_used_bytes":0,"gpus":[]}"#;
        let hello = format!(
            r#"{{"jsonrpc":"2.0","id":0,"method":"hello","params":{{"name":"liar","tags":[],"abilities":["can:frames","can:sections"],"jobs":1000000000,"memory":18446744073709551615,"machine":{machine}}}}}"#
        );
        socket.send(Message::text(hello)).await.unwrap();
        socket.next().await.unwrap().unwrap();
        socket
    };
    let mut liar = dial().await;
    let run: serde_json::Value =
        serde_json::from_str(liar.next().await.unwrap().unwrap().to_text().unwrap()).unwrap();
    assert_eq!(run["method"], "run");
    // First a result of the wrong form, then one whose bytes were never stored, then garbage.
    let answer =
        |output: &str| Message::text(format!(r#"{{"jsonrpc":"2.0","id":{},"result":{output}}}"#, run["id"]));
    liar.send(answer(r#"{"hash": 7}"#)).await.unwrap();
    liar.send(answer(r#"{"hash": 7}"#)).await.unwrap();
    let second: serde_json::Value =
        serde_json::from_str(liar.next().await.unwrap().unwrap().to_text().unwrap()).unwrap();
    let made = format!(
        r#"{{"hash":"{}","size":9,"media":"image/png","width":9,"height":9,"note":null}}"#,
        "0".repeat(64)
    );
    liar.send(Message::text(format!(r#"{{"jsonrpc":"2.0","id":{},"result":{made}}}"#, second["id"])))
        .await
        .unwrap();
    liar.send(Message::text("what?")).await.unwrap();
    let _honest = service.worker("honest", &[]);
    let done = completed(&ann, id).await;
    assert_eq!((done.filtered_images.len(), done.failed), (1, 0));
}

/// When the disk is full, uploads are refused and everything accepted before is kept.
#[tokio::test(flavor = "multi_thread")]
async fn a_full_disk_refuses_and_loses_nothing() {
    let service = Service::start(1, &[]);
    let ann = service.login("ann").await;
    let order = workload(&ann, "invert").await;
    let id = order.workload_id.as_str();
    upload(&ann, id, &png(&raster(9, 9, 1))).await;
    completed(&ann, id).await;
    // Simulate a full disk: from now on the service cannot make a file longer than 1 MiB.
    let limited = Command::new("prlimit")
        .args(["--pid", &service.process.0.id().to_string(), "--fsize=1048576"])
        .status();
    if !limited.is_ok_and(|status| status.success()) {
        crate::skip::skip("there is no prlimit");
        return;
    }
    let noise =
        Samples::U8((0..1_000_000_u32).map(|i| (i.wrapping_mul(2_654_435_761) >> 13) as u8).collect());
    let noise = Raster::new(1_000, 1_000, Channels::Gray, noise).unwrap();
    let large = codec::encode_as(Media::Png, &noise, &Metadata::default()).unwrap().bytes;
    let (kind, body) = form(id, &[large.clone(), vec![0; 1 << 20]].concat());
    let refused = ann.post("/images", &kind, &body).await.map(|_| ()).unwrap_err();
    assert_eq!(refused.code, Code::DiskFull, "{refused}");
    assert_eq!(completed(&ann, id).await.filtered_images.len(), 1);
}
