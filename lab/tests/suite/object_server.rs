//! An object store of the test's own: MinIO, in a folder of its own, on a port of its own choice.

#![allow(dead_code, reason = "each test program uses a part of it")]

use std::io::{BufRead as _, BufReader};
use std::path::Path;
use std::process::{Child, Command, Stdio};

pub(crate) const KEY: &str = "calotype";
pub(crate) const SECRET: &str = "a secret of the test";
pub(crate) const BUCKET: &str = "pictures";

/// Killed, and its folder removed, at the end.
pub(crate) struct ObjectServer {
    process: Child,
    folder: tempfile::TempDir,
    /// HOST:PORT.
    pub address: String,
}

impl ObjectServer {
    /// One with an empty bucket. Nothing where MinIO is not installed: the test says so and was not run.
    pub(crate) fn start() -> Option<ObjectServer> {
        let folder = tempfile::Builder::new().prefix("calotype-s3-").tempdir().unwrap();
        let Some((process, address)) = run(folder.path(), "127.0.0.1:0") else {
            crate::skip::skip("MinIO is not installed (no minio in PATH)");
            return None;
        };
        let server = ObjectServer { process, folder, address };
        let bucket = rusty_s3::Bucket::new(
            format!("http://{}", server.address).parse().unwrap(),
            rusty_s3::UrlStyle::Path,
            BUCKET,
            "us-east-1",
        );
        let (bucket, keys) = (bucket.unwrap(), rusty_s3::Credentials::new(KEY, SECRET));
        let order =
            rusty_s3::S3Action::sign(&bucket.create_bucket(&keys), std::time::Duration::from_secs(60));
        // It answers 503 until it has looked at its folder.
        let patient = ["-sSf", "--retry", "20", "--retry-delay", "1", "-X", "PUT"];
        assert!(Command::new("curl").args(patient).arg(order.as_str()).status().unwrap().success());
        Some(server)
    }

    /// Ends it at once, as a crash does.
    pub(crate) fn kill(&mut self) {
        self.process.kill().unwrap();
        self.process.wait().unwrap();
    }

    /// Starts it anew, at the same address.
    pub(crate) fn restart(&mut self) {
        (self.process, self.address) = run(self.folder.path(), &self.address).unwrap();
    }

    /// What a service reads from its environment.
    pub(crate) fn variable(&self, name: &str) -> Option<String> {
        match name {
            "AWS_ENDPOINT_URL" => Some(format!("http://{}", self.address)),
            "AWS_ACCESS_KEY_ID" => Some(KEY.into()),
            "AWS_SECRET_ACCESS_KEY" => Some(SECRET.into()),
            _ => None,
        }
    }
}

impl Drop for ObjectServer {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

/// Starts it without a certificate, and returns its HOST:PORT.
fn run(folder: &Path, address: &str) -> Option<(Child, String)> {
    let (process, url) = start_minio(folder, address, &[])?;
    let address = url.strip_prefix("http://").expect("MinIO has no certificate here");
    Some((process, address.to_owned()))
}

/// Starts MinIO with these further environment variables, and returns its URL once it is ready. It serves HTTPS if the folder has
/// `public.crt` and `private.key`.
pub(crate) fn start_minio(
    folder: &Path,
    address: &str,
    variables: &[(&str, &str)],
) -> Option<(Child, String)> {
    let mut process = Command::new("minio")
        .args(["server", "data", "--certs-dir", ".", "--address", address])
        .current_dir(folder)
        .env("MINIO_ROOT_USER", KEY)
        .env("MINIO_ROOT_PASSWORD", SECRET)
        .env("MINIO_BROWSER", "off")
        .env("MINIO_UPDATE", "off")
        .env("HOME", folder)
        .envs(variables.iter().copied())
        .stdout(Stdio::null())
        .stderr(Stdio::piped())
        .spawn()
        .ok()?;
    let url = wait_until_ready(&mut process);
    Some((process, url))
}

/// Waits until MinIO prints its URL to its piped standard error, and returns that URL.
///
/// An answer from its port is not enough: MinIO serves requests before it has read its settings, such as its region.
fn wait_until_ready(minio: &mut Child) -> String {
    let mut lines = BufReader::new(minio.stderr.take().unwrap()).lines().map(Result::unwrap);
    let line = lines.find(|line| line.starts_with("API: http")).expect("MinIO says where it is");

    // It would end if nobody read what else it says.
    std::thread::spawn(move || lines.for_each(drop));

    line.trim_start_matches("API: ").trim().to_owned()
}
