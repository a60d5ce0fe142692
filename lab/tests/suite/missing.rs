//! A workload that is created with the names of its files, and long lists.

use lab_client::Client;
use messages::Code;
use serde_json::{Value, json};
use tokio::task::block_in_place;

use crate::server::Server;
use crate::service::{Service, completed, form, json, order, png, raster};

async fn send(client: &Client, workload: &str, number: u32, file: &[u8]) -> Result<(), Code> {
    let (kind, body) = form(workload, file);
    let answer = client.post(&format!("/workloads/{workload}/missing/{number}"), &kind, &body).await;
    answer.map(drop).map_err(|failure| failure.code)
}

/// Ann sends two of four files, of which one is no picture. She sends the others after a new login.
async fn check_each_file_is_recorded(service: &Service) {
    let (ann, ben) = (service.login("ann").await, service.login("ben").await);
    let picture = png(&raster(9, 9, 1));
    let fields =
        json!({ "filter": "invert", "files": ["a.png", "trip/a.png", "notes.png", "d.png"] }).to_string();
    let headers = [("Content-Type", "application/json"), ("Idempotency-Key", "one")];
    let create = async || -> Value {
        ann.send("POST", "/workloads", &headers, fields.as_bytes()).await.unwrap().json().await.unwrap()
    };
    let counts = |state: Value| ["images", "missing", "refused"].map(|key| state[key].as_i64().unwrap());
    let created = create().await;
    let id = created["workload_id"].as_str().unwrap();
    let path = format!("/workloads/{id}");
    assert_eq!(counts(created.clone()), [0, 4, 0]);

    assert_eq!(send(&ann, id, 1, &picture).await, Ok(()));
    assert_eq!(send(&ann, id, 2, b"no picture").await, Err(Code::NotAnImage));
    for (client, number) in [(&ann, 1), (&ann, 4), (&ben, 0)] {
        assert_eq!(send(client, id, number, &picture).await, Err(Code::NotFound));
    }
    assert_eq!(ben.get(&format!("{path}/missing")).await.map(drop).unwrap_err().code, Code::NotFound);
    // Repeating the creation does not make a file missing again.
    assert_eq!(counts(create().await), [1, 3, 1]);
    ann.send("DELETE", "/logout", &[], b"").await.unwrap();

    let ann = service.login("ann").await;
    let missing = json(&ann, &format!("{path}/missing")).await;
    assert!(
        missing[0]["name"] == "notes.png" && missing[0]["error"].as_str().unwrap().contains("JPEG"),
        "{missing}"
    );
    assert_eq!(missing[1], json!({ "number": 0, "name": "a.png", "error": null }));
    assert_eq!(missing[2], json!({ "number": 3, "name": "d.png", "error": null }));

    for number in [0, 2] {
        assert_eq!(send(&ann, id, number, &picture).await, Ok(()));
    }
    assert_eq!(completed(&ann, id).await.filtered_images.len(), 3);
    let files = json(&ann, &format!("{path}/files")).await;
    let mut names = [0, 1, 2].map(|index| files[index]["name"].as_str().unwrap());
    names.sort_unstable();
    assert_eq!(names, ["a.png", "a.png", "notes.png"]);

    // A file that comes too late is not to blame, and stays missing.
    ann.send("DELETE", &path, &[], b"").await.unwrap();
    assert_eq!(send(&ann, id, 3, &picture).await, Err(Code::Denied));
    assert_eq!(counts(json(&ann, &path).await), [3, 1, 0]);
    ann.send("DELETE", &format!("{path}?forget=true"), &[], b"").await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn a_workload_records_what_became_of_each_file() {
    let service = Service::start(1, &[]);
    check_each_file_is_recorded(&service).await;
    assert!(service.query("SELECT name FROM missing_file").is_empty());

    let Some(server) = block_in_place(Server::start) else { return };
    let url = block_in_place(|| server.database("missing"));
    check_each_file_is_recorded(&Service::start(1, &["--database", &url])).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_workload_takes_ten_thousand_names_and_no_more() {
    let service = Service::start(0, &[]);
    let ann = service.login("ann").await;
    let missing_after = async |files: Value| -> Result<Value, Code> {
        let body = format!(
            "--edge\r\nContent-Disposition: form-data; name=\"files\"\r\n\r\n{files}\r\n--edge--\r\n"
        );
        let answer = ann.post("/workloads", "multipart/form-data; boundary=edge", body.as_bytes()).await;
        let state: Value = answer.map_err(|failure| failure.code)?.json().await.unwrap();
        Ok(state["missing"].clone())
    };
    let names = |count: usize| Value::from(vec!["n".repeat(255); count]);

    assert_eq!(missing_after(names(10_000)).await, Ok(json!(10_000)));
    assert_eq!(missing_after(names(10_001)).await, Err(Code::TooLarge));
    assert_eq!(missing_after(json!("a.png")).await, Err(Code::Usage));
}

#[tokio::test(flavor = "multi_thread")]
async fn more_than_a_hundred_workloads_can_be_listed() {
    let service = Service::start(0, &[]);
    let ann = service.login("ann").await;
    for _ in 0..101 {
        order(&ann, json!({})).await;
    }

    for (path, count) in [("/workloads", 100), ("/workloads?ids=false&limit=200", 101)] {
        assert_eq!(json(&ann, path).await.as_array().unwrap().len(), count);
    }
}
