//! What can be done with single pictures by HTTP: delivering a result with `type=filtered`, cancelling one picture, and names with quotes.

use lab_client::{Client, File, FileStatus, Image, WorkloadStatus};
use messages::Code;
use serde_json::json;

use crate::readers::{are_installed, output_of};
use crate::server::Server;
use crate::service::{Service, bytes, completed, json, order, png, raster, upload};

/// Uploads a result with more fields, and with an Idempotency-Key.
async fn deliver(client: &Client, fields: &str, key: &str, file: &[u8]) -> lab_client::Result<Image> {
    let headers = [("Content-Type", "application/octet-stream"), ("Idempotency-Key", key)];
    client.send("POST", &format!("/images?type=filtered&{fields}"), &headers, file).await?.json().await
}

async fn file(client: &Client, id: &str) -> File {
    client.get(&format!("/files/{id}")).await.unwrap().json().await.unwrap()
}

async fn own_worker_delivers(words: &[&str]) {
    let folder = tempfile::tempdir().unwrap();
    let service = Service::start(0, &[&["--images", folder.path().to_str().unwrap()], words].concat());
    let ann = service.login("ann").await;
    let id = order(&ann, json!({ "filter": "sepia", "workload_name": "mine" })).await;
    let source = upload(&ann, &id, &png(&raster(20, 10, 1))).await.image_id;
    let (result, extra) = (png(&raster(20, 10, 2)), png(&raster(20, 10, 3)));

    // With the id of its original, a result ends the work on that.
    let fields = format!("workload_id={id}&source_id={source}");
    let delivered = deliver(&ann, &fields, "first", &result).await.unwrap();
    assert_eq!(delivered.kind, "filtered");
    assert_eq!(completed(&ann, &id).await.filtered_images, [delivered.image_id.as_str()]);
    assert_eq!(bytes(&ann, &format!("/files/{source}/content")).await, result);
    assert_eq!(file(&ann, &source).await.result_name.as_deref(), Some("frame-sepia.png"));
    assert!(String::from_utf8(bytes(&ann, "/metrics").await).unwrap().contains("jobs_waiting 0\n"));

    assert_eq!(deliver(&ann, &fields, "first", &result).await.unwrap(), delivered);
    assert_eq!(deliver(&ann, &fields, "second", &extra).await.unwrap_err().code, Code::Exists);

    // Without one it is a further result, also if the request is sent twice.
    let fields = format!("workload_id={id}&name=extra.png");
    let further = deliver(&ann, &fields, "third", &extra).await.unwrap();
    assert_eq!(deliver(&ann, &fields, "third", &extra).await.unwrap(), further);
    assert_eq!(bytes(&ann, &format!("/images/{}", further.image_id)).await, extra);

    let workload = completed(&ann, &id).await;
    assert_eq!((workload.images, workload.filtered_images.len()), (2, 2));
    assert!(workload.filtered_images.contains(&further.image_id));
    assert_eq!(std::fs::read(folder.path().join("mine/frame.png")).unwrap(), result);
    assert_eq!(std::fs::read(folder.path().join("mine/extra.png")).unwrap(), extra);

    ann.send("DELETE", &format!("/files/{source}?forget=true"), &[], b"").await.unwrap();
    assert_eq!(completed(&ann, &id).await.filtered_images, [further.image_id]);
}

#[tokio::test(flavor = "multi_thread")]
async fn somebodys_own_worker_delivers_results() {
    own_worker_delivers(&[]).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn somebodys_own_worker_delivers_results_with_postgres() {
    let Some(server) = tokio::task::block_in_place(Server::start) else { return };
    let database = tokio::task::block_in_place(|| server.database("lab"));
    own_worker_delivers(&["--database", &database]).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_result_that_does_not_belong_is_refused() {
    let service = Service::start(0, &[]);
    let (ann, bob) = (service.login("ann").await, service.login("bob").await);
    let picture = png(&raster(20, 10, 1));
    let id = order(&ann, json!({})).await;
    let source = upload(&ann, &id, &picture).await.image_id;
    let (other, bobs) = (order(&ann, json!({})).await, order(&bob, json!({})).await);
    let for_album = order(&ann, json!({ "results": "versions" })).await;
    let cancelled = order(&ann, json!({})).await;
    ann.send("DELETE", &format!("/workloads/{cancelled}"), &[], b"").await.unwrap();
    deliver(&ann, &format!("workload_id={other}"), "used", &picture).await.unwrap();

    for (client, fields, key, code) in [
        (&bob, format!("workload_id={id}"), "new", Code::NotFound),
        (&bob, format!("workload_id={bobs}&source_id={source}"), "new", Code::NotFound),
        (&ann, format!("workload_id={other}&source_id={source}"), "new", Code::NotFound),
        (&ann, format!("workload_id={for_album}"), "new", Code::Denied),
        (&ann, format!("workload_id={cancelled}"), "new", Code::Denied),
        (&ann, format!("workload_id={id}&type=other"), "new", Code::Usage),
        (&ann, format!("workload_id={id}&type=original&source_id={source}"), "new", Code::Usage),
        (&ann, format!("workload_id={id}"), "used", Code::Exists),
    ] {
        assert_eq!(deliver(client, &fields, key, &picture).await.unwrap_err().code, code, "{fields}");
    }
    let text = deliver(&ann, &format!("workload_id={id}&source_id={source}"), "new", b"no picture").await;
    assert_eq!(text.unwrap_err().code, Code::NotAnImage);
    assert_eq!(file(&ann, &source).await.status, FileStatus::Queued);
}

#[tokio::test(flavor = "multi_thread")]
async fn one_picture_is_cancelled_by_its_owner_and_can_be_tried_again() {
    let service = Service::start(0, &[]);
    let (ann, bob) = (service.login("ann").await, service.login("bob").await);
    let id = order(&ann, json!({})).await;
    let picture = upload(&ann, &id, &png(&raster(20, 10, 1))).await.image_id;
    upload(&ann, &id, &png(&raster(20, 10, 2))).await;
    let path = format!("/files/{picture}");

    assert_eq!(bob.send("DELETE", &path, &[], b"").await.err().unwrap().code, Code::NotFound);
    assert_eq!(file(&ann, &picture).await.status, FileStatus::Queued);
    ann.send("DELETE", &path, &[], b"").await.unwrap();

    let _worker = service.worker("late", &[]);
    let workload = completed(&ann, &id).await;
    assert_eq!((workload.status, workload.filtered_images.len()), (WorkloadStatus::Completed, 1));
    assert_eq!(file(&ann, &picture).await.status, FileStatus::Cancelled);

    ann.post(&format!("{path}/retry"), "text/plain", b"").await.unwrap();
    assert_eq!(completed(&ann, &id).await.filtered_images.len(), 2);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_quote_in_the_name_of_a_file_stays_a_quote() {
    if !are_installed(&["curl"]) {
        return;
    }
    let service = Service::start(1, &[]);
    let ann = service.login("ann").await;
    let id = order(&ann, json!({ "filter": "sepia" })).await;
    let name = r#"Ann's "best" 100%.png"#;
    std::fs::write(service.path().join(name), png(&raster(20, 10, 1))).unwrap();

    let curl = |words: &[&str], path: &str| {
        let mut command = std::process::Command::new("curl");
        command.args(["-q", "-sS", "--fail", "--noproxy", "*"]).args(words).current_dir(service.path());
        output_of(command.arg(format!("http://{}{path}", service.address)))
    };
    let login: lab_client::Login =
        serde_json::from_slice(&curl(&["-u", "ann:a password"], "/login")).unwrap();
    let fields = [format!("workload_id={id}"), format!("data=@{name}")];
    curl(&["--oauth2-bearer", &login.token.0, "-F", &fields[0], "-F", &fields[1]], "/images");

    completed(&ann, &id).await;
    let files = json(&ann, &format!("/workloads/{id}/files")).await;
    assert_eq!(files[0]["name"], name);
    assert_eq!(files[0]["result_name"], r#"Ann's "best" 100%-sepia.png"#);
}
