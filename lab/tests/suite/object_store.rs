//! Services that keep pictures in an object store.

use std::io::{Read as _, Write as _};
use std::process::Command;

use tokio::task::block_in_place;

use crate::object_server::{BUCKET, KEY, ObjectServer, SECRET, start_minio};
use crate::readers::are_installed;
use crate::server::Server;
use crate::service::{
    PROGRAM, Running, Service, bytes, completed, decoded, filtered, make_certificate, png, raster,
    reserved_address, upload, workload,
};

/// Two services share a database and an object store, which dies and comes back: each picture has its result, and the database has none of their bytes.
#[tokio::test(flavor = "multi_thread")]
async fn pictures_outlive_a_crash_of_the_object_store() {
    let Some(mut objects) = block_in_place(ObjectServer::start) else { return };
    let Some(database) = block_in_place(Server::start) else { return };
    let url = block_in_place(|| database.database("lab"));
    let place = format!("s3://{BUCKET}/lab");
    let words = ["--database", &url, "--bytes", &place];
    let environment: Vec<_> = ["AWS_ENDPOINT_URL", "AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"]
        .iter()
        .map(|name| (*name, objects.variable(name).unwrap()))
        .collect();
    let (first, second) = (Service::with(&environment, 1, &words), Service::with(&environment, 1, &words));
    let ann = first.login("ann").await;
    let order = workload(&ann, "sepia").await;
    let sources: Vec<_> = (0..12).map(|seed| raster(300, 200, seed)).collect();
    for (number, source) in sources.iter().enumerate() {
        let (ann, id, picture) = (ann.clone(), order.workload_id.clone(), png(source));
        if number == 5 {
            block_in_place(|| objects.kill());
        }
        let sent = tokio::spawn(async move { upload(&ann, &id, &picture).await });
        if number == 5 {
            // The service waits for the store meanwhile, and so does the worker's result.
            block_in_place(|| objects.restart());
        }
        sent.await.unwrap();
    }
    let done = completed(&ann, &order.workload_id).await;
    assert_eq!((done.images, done.filtered_images.len(), done.failed), (12, 12, 0));
    let other = second.login("ann").await;
    let path = format!("/workloads/{}/files", order.workload_id);
    let files: Vec<lab_client::File> = other.get(&path).await.unwrap().json().await.unwrap();
    for (file, source) in files.iter().zip(&sources) {
        let result = bytes(&other, &format!("/images/{}", file.result_id.as_ref().unwrap())).await;
        assert!(decoded(&result) == filtered(source, "sepia"), "{}", file.file_id);
    }
    let in_rows = block_in_place(|| {
        let mut client = postgres::Client::connect(&url, postgres::NoTls).unwrap();
        let row = client.query_one("SELECT count(data), count(object) FROM bytes", &[]).unwrap();
        (row.get::<_, i64>(0), row.get::<_, i64>(1))
    });
    assert_eq!(in_rows, (0, 24));
}

/// Starts a service with this environment, and returns what it says as it ends. One that can use its store ends at the database.
fn refusal(variables: &[(&str, &str)]) -> String {
    let mut serve = Command::new(PROGRAM);
    serve.args(["serve", "--database", "no database", "--bytes", &format!("s3://{BUCKET}")]);
    serve.env("AWS_ACCESS_KEY_ID", KEY).env("AWS_SECRET_ACCESS_KEY", SECRET).env("AWS_REGION", "us-east-1");
    String::from_utf8(serve.envs(variables.iter().copied()).output().unwrap().stderr).unwrap()
}

#[tokio::test(flavor = "multi_thread")]
async fn minio_is_reached_with_a_certificate_of_its_own_and_names_its_region() {
    if !are_installed(&["minio", "openssl"]) {
        return;
    }
    let (folder, (_held, address)) = (tempfile::tempdir().unwrap(), reserved_address());
    make_certificate(folder.path(), "public", "-subj /CN=store -addext subjectAltName=IP:127.0.0.80");
    std::fs::rename(folder.path().join("public.key"), folder.path().join("private.key")).unwrap();
    let region = [("MINIO_SITE_REGION", "eu-west-3")];
    let (minio, _) = block_in_place(|| start_minio(folder.path(), &address.to_string(), &region)).unwrap();
    let _minio = Running(minio);

    let (url, bundle) = (format!("https://{address}"), folder.path().join("public.crt"));
    let (endpoint, bundle) =
        (("AWS_ENDPOINT_URL", url.as_str()), ("AWS_CA_BUNDLE", bundle.to_str().unwrap()));
    for (variables, said) in [
        (&[endpoint][..], "AWS_CA_BUNDLE"),
        (&[endpoint, bundle], "AWS_REGION=eu-west-3"),
        (&[endpoint, bundle, ("AWS_REGION", "eu-west-3")], "NoSuchBucket"),
        (&[endpoint, bundle, ("AWS_REGION", "eu-west-3"), ("AWS_SESSION_TOKEN", "old")], "AWS_SESSION_TOKEN"),
    ] {
        let told = block_in_place(|| refusal(variables));
        assert!(told.contains(said), "{variables:?}: {told}");
    }
}

/// Answers that only Amazon gives, as its list of error codes has them.
#[test]
fn a_timeout_is_tried_again_and_other_refusals_have_their_own_hints() {
    let elsewhere = "x-amz-bucket-region: ap-south-1\r\n";
    // The MD5 of the file with which the service tries its store.
    let stored = "etag: \"4b08ac418474930ce8805b4adc68035c\"\r\n";
    for (answers, said) in [
        (&[(400, "", "RequestTimeout"), (200, stored, ""), (200, "", "")][..], "the database cannot be used"),
        (&[(400, "", "ExpiredToken")], "AWS_SESSION_TOKEN"),
        (&[(301, elsewhere, "PermanentRedirect")], "AWS_REGION=ap-south-1"),
        (&[(307, elsewhere, "TemporaryRedirect")], "AWS_REGION=ap-south-1"),
    ] {
        let store = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
        let (url, answers) = (format!("http://{}", store.local_addr().unwrap()), answers.to_vec());
        std::thread::spawn(move || {
            for (status, header, code) in answers {
                let (mut stream, body) =
                    (store.accept().unwrap().0, format!("<Error><Code>{code}</Code></Error>"));
                assert!(stream.read(&mut [0; 1]).unwrap() > 0);
                let length = body.len();
                write!(stream, "HTTP/1.1 {status} -\r\n{header}connection: close\r\ncontent-length: {length}\r\n\r\n{body}").unwrap();
                let _ = stream.read_to_end(&mut Vec::new());
            }
        });
        let told = refusal(&[("AWS_ENDPOINT_URL", &url)]);
        assert!(told.contains(said), "{told}");
    }
}
