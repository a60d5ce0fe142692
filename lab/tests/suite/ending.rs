//! With PostgreSQL, each command ends as it should, and without a panic.

use std::io::{BufRead as _, BufReader, Read as _};
use std::process::{Command, Stdio};

use tokio::task::block_in_place;

use crate::server::Server;
use crate::service::{PROGRAM, Running, bytes, until};

#[tokio::test(flavor = "multi_thread")]
async fn commands_on_postgresql_end_without_a_panic() {
    let Some(server) = block_in_place(Server::start) else { return };
    let url = block_in_place(|| server.database("lab"));
    let command = |words: &[&str]| {
        let mut command = Command::new(PROGRAM);
        command.args(words).env("CALOTYPE_LAB_DATABASE", &url);
        command
    };
    for words in [&["user", "add", "ann"][..], &["user", "list"], &["user", "worker-token"]] {
        let run = command(words).output().unwrap();
        assert!(run.status.success() && run.stderr.is_empty() && !run.stdout.is_empty(), "{run:?}");
    }

    let taken = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let run = command(&["serve", "--http", &taken.local_addr().unwrap().to_string()]).output().unwrap();
    assert!(
        run.status.code() == Some(6) && run.stderr.starts_with(b"calotype-lab: cannot listen on"),
        "{run:?}"
    );

    for (workers, signal) in [("0", "TERM"), ("1", "TERM"), ("1", "INT")] {
        let mut serve = command(&["serve", "--http", "127.0.0.1:0", "--workers", workers]);
        let mut service = Running(serve.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap());
        let ready = BufReader::new(service.0.stdout.take().unwrap()).lines().next().unwrap().unwrap();
        let client = lab_client::Client::new(ready.split(' ').nth(3).unwrap()).unwrap();
        until("its workers", async || {
            let metrics = String::from_utf8(bytes(&client, "/metrics").await).unwrap();
            metrics.contains(&format!("\ncalotype_workers {workers}\n")).then_some(())
        })
        .await;
        service.signal(signal);
        let status = until("its end", async || service.0.try_wait().unwrap()).await;
        let mut errors = String::new();
        service.0.stderr.take().unwrap().read_to_string(&mut errors).unwrap();
        assert!(
            status.success() && !errors.contains("panic"),
            "{workers} workers, {signal}: {status}: {errors}"
        );
    }
}
