//! Clients that were written for the older ("classic") service must work unchanged.

use std::io::{Read as _, Write as _};
use std::net::TcpStream;

use serde_json::Value;

use crate::service::{Service, completed, decoded, filtered, form, png, raster, upload, workload};

/// The header for the user `ann` with the password `a password`.
const BASIC: &str = "Basic YW5uOmEgcGFzc3dvcmQ=";

/// Sends a request exactly as given, and returns the status and the body.
pub(crate) fn send_request(
    address: &str,
    method: &str,
    path: &str,
    headers: &[(&str, &str)],
    body: &[u8],
) -> (u16, Vec<u8>) {
    let mut stream = TcpStream::connect(address).unwrap();
    let mut head = format!("{method} {path} HTTP/1.1\r\nHost: {address}\r\nConnection: close\r\n");
    for (name, value) in headers {
        head += &format!("{name}: {value}\r\n");
    }
    if !body.is_empty() {
        head += &format!("Content-Length: {}\r\n", body.len());
    }
    stream.write_all((head + "\r\n").as_bytes()).unwrap();
    // The service may refuse the request and close the connection before it has read all of it.
    let _ = stream.write_all(body);
    let mut answer = Vec::new();
    let _ = stream.read_to_end(&mut answer);
    let end = answer.windows(4).position(|it| it == b"\r\n\r\n").unwrap();
    let status = std::str::from_utf8(&answer[9..12]).unwrap().parse().unwrap();
    (status, answer[end + 4..].to_vec())
}

fn json((status, body): (u16, Vec<u8>)) -> Value {
    assert_eq!(status, 200, "{}", String::from_utf8_lossy(&body));
    serde_json::from_slice(&body).unwrap()
}

#[tokio::test(flavor = "multi_thread")]
async fn a_classic_client_works_unchanged() {
    let service = Service::start(1, &[]);
    let at = service.address.as_str();
    let form_kind = ("Content-Type", "application/x-www-form-urlencoded");
    for method in ["GET", "POST"] {
        let login =
            json(send_request(at, method, "/login", &[("Authorization", BASIC), form_kind], b"user=ann"));
        assert_eq!(login["user"], "ann");
    }
    let login = json(send_request(at, "POST", "/login", &[("Authorization", BASIC)], b""));
    let token = format!("Bearer {}", login["token"].as_str().unwrap());
    let who = ("Authorization", token.as_str());

    let status = json(send_request(at, "GET", "/status", &[who], b""));
    assert!(status["system_name"].is_string() && status["server_time"].is_string());
    assert!(status["active_workloads"].is_array());

    // Clients send an empty body, a form, JSON, JSON with the Content-Type of a form, or a multipart form.
    let made = json(send_request(at, "POST", "/workloads", &[who], b""));
    assert_eq!(
        (&made["filter"], &made["status"], &made["running_jobs"]),
        (&"grayscale".into(), &"scheduling".into(), &0.into())
    );
    assert_eq!(made["filtered_images"], Value::Array(Vec::new()));
    let said = br#"{"filter": "blur", "workload_name": "mine"}"#;
    let parts = "--x\r\nContent-Disposition: form-data; name=\"filter\"\r\n\r\nBlur\r\n\
        --x\r\nContent-Disposition: form-data; name=\"workload_name\"\r\n\r\nmine\r\n--x--\r\n";
    for (kind, body) in [
        ("application/x-www-form-urlencoded", &b"filter=blur&workload_name=mine"[..]),
        ("application/json", said),
        ("application/x-www-form-urlencoded", said),
        ("multipart/form-data; boundary=x", parts.as_bytes()),
    ] {
        let made = json(send_request(at, "POST", "/workloads", &[who, ("Content-Type", kind)], body));
        let given = if kind.starts_with("multipart") { "Blur" } else { "blur" };
        assert_eq!(
            [&made["filter"], &made["recipe"], &made["workload_name"]],
            [given, "blur:2", "mine"],
            "{kind}"
        );
    }

    let source = raster(120, 80, 1);
    let id = made["workload_id"].as_str().unwrap();
    let (kind, body) = form(id, &png(&source));
    let image = json(send_request(at, "POST", "/images", &[who, ("Content-Type", &kind)], &body));
    assert_eq!((&image["workload_id"], &image["type"]), (&id.into(), &"original".into()));
    let path = format!("/workloads/{id}");
    let done = loop {
        let now = json(send_request(at, "GET", &path, &[who, form_kind], b"workload_id=1"));
        if now["status"] == "completed" {
            break now;
        }
        std::thread::sleep(std::time::Duration::from_millis(20));
    };
    let result = done["filtered_images"][0].as_str().unwrap();
    let (status, file) = send_request(at, "GET", &format!("/images/{result}"), &[who], b"");
    assert_eq!((status, decoded(&file)), (200, filtered(&source, "grayscale")));
    let original = format!("/images/{}", image["image_id"].as_str().unwrap());
    assert_eq!(send_request(at, "GET", &original, &[who], b""), (200, png(&source)));

    assert!(json(send_request(at, "DELETE", "/logout", &[who], b""))["logout_message"].is_string());
    assert_eq!(send_request(at, "GET", "/status", &[who], b"").0, 401);
}

#[tokio::test(flavor = "multi_thread")]
async fn results_can_be_downloaded_in_ranges_and_as_a_zip() {
    let service = Service::start(1, &[]);
    let ann = service.login("ann").await;
    let order = workload(&ann, "invert").await;
    for seed in 0..3 {
        upload(&ann, &order.workload_id, &png(&raster(40, 30, seed))).await;
    }
    let done = completed(&ann, &order.workload_id).await;
    let path = format!("/images/{}", done.filtered_images[0]);
    let whole = ann.get(&path).await.unwrap();
    let tag = whole.header("etag").unwrap().to_owned();
    let whole = whole.bytes().await.unwrap();
    let part = ann.send("GET", &path, &[("Range", "bytes=5-14")], b"").await.unwrap();
    assert_eq!((part.status, part.bytes().await.unwrap()), (206, whole[5..15].to_vec()));
    assert!(
        ann.send("GET", &path, &[("If-None-Match", &tag)], b"")
            .await
            .is_err_and(|it| it.message.contains("304"))
    );

    let zip = ann.get(&format!("/workloads/{}/zip", order.workload_id)).await.unwrap().bytes().await.unwrap();
    let mut zip = zip::ZipArchive::new(std::io::Cursor::new(zip)).unwrap();
    let names: Vec<String> = zip.file_names().map(|name| name.unwrap().into_owned()).collect();
    assert_eq!(names, ["frame-invert.png", "frame-invert (2).png", "frame-invert (3).png"]);
    let mut first = Vec::new();
    zip.by_index(0).unwrap().read_to_end(&mut first).unwrap();
    assert_eq!(first, whole);
}

/// openapi.json lists exactly the routes that exist.
#[test]
fn each_route_is_described() {
    let description: Value = serde_json::from_str(include_str!("../../src/page/openapi.json")).unwrap();
    let described: Vec<&String> = description["paths"].as_object().unwrap().keys().collect();
    let routes = include_str!("../../src/http/mod.rs").split(".route(\"").skip(1);
    let mut routes: Vec<String> = routes.map(|rest| rest.split('"').next().unwrap().to_owned()).collect();
    routes.sort();
    assert_eq!(described, routes.iter().collect::<Vec<_>>());
}
