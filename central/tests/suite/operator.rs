//! Tests what an operator does with the program `calotype-central`: the allow list, the log, `accounts`, `health` and `backup`.

use std::fs::{self, File};
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};

use central::embedded::join;
use central::proto::{Ask, Bytes, Code, Request};
use central::{Client, ClientError, Pin, frame};
use serde_json::{Value, json};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};

use crate::common::*;
use crate::relay::connect_with_ticket;

const PASSWORD: &str = "correct horse";

/// The folder in which an operator works. The program runs there, so all paths are relative.
struct Machine(tempfile::TempDir);

/// A running central. It is killed with SIGKILL when this is dropped.
struct Running {
    child: Child,
    address: String,
    key: [u8; 32],
}

impl Drop for Running {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

impl Machine {
    fn new() -> Self {
        Self(tempfile::tempdir().unwrap())
    }

    fn path(&self, name: &str) -> PathBuf {
        self.0.path().join(name)
    }

    fn command(&self, line: &str) -> Command {
        let mut command = Command::new(env!("CARGO_BIN_EXE_calotype-central"));
        command.args(line.split_whitespace()).current_dir(self.0.path()).stdin(Stdio::null());
        command.env_remove("CALOTYPE_LOG").env_remove("NO_COLOR");
        command
    }

    /// Runs the program to its end. Returns its exit code, and what it printed on both streams.
    fn run(&self, line: &str) -> (i32, String) {
        let output = self.command(line).output().unwrap();
        let printed = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
        (output.status.code().unwrap(), printed)
    }

    fn json(&self, line: &str) -> Value {
        let (code, printed) = self.run(&format!("{line} --json"));
        assert_eq!(code, 0, "{line}: {printed}");
        serde_json::from_str(&printed).unwrap()
    }

    async fn serve(&self, flags: &str) -> Running {
        let ready = self.path("ready");
        let _ = fs::remove_file(&ready);

        let mut command = self.command(&format!("--listen 127.0.0.1:0 --ready-file ready {flags}"));
        let child = command.stderr(File::create(self.path("log")).unwrap()).spawn().unwrap();
        let mut running = Running { child, address: String::new(), key: [0; 32] };
        eventually("the ready file", || async { ready.exists() }).await;

        let ready: Value = serde_json::from_slice(&fs::read(ready).unwrap()).unwrap();
        running.address = ready["address"].as_str().unwrap().to_owned();
        running.key = *blake3::Hash::from_hex(ready["key"].as_str().unwrap()).unwrap().as_bytes();
        running
    }

    fn write_list(&self, text: &str) {
        fs::write(self.path("list"), text).unwrap();
    }

    fn log(&self) -> String {
        fs::read_to_string(self.path("log")).unwrap()
    }

    async fn wait_for_log(&self, text: &str) {
        eventually(text, || async { self.log().contains(text) }).await;
    }
}

impl Running {
    async fn connect(&self) -> Client {
        Client::connect(&self.address, Pin::Key(self.key)).await.unwrap().0
    }

    async fn register(&self, home: &Home) -> Result<Client, ClientError> {
        let client = self.connect().await;
        client.register(&home.name, PASSWORD, &home.cert, &home.device).await?;
        Ok(client)
    }

    /// Opens a session as a node does. That makes the account if the central does not know it.
    async fn reclaim(&self, home: &Home) -> Result<Client, ClientError> {
        let client = self.connect().await;
        client.resume_or_reclaim(&home.name, &home.cert, &home.device).await?;
        Ok(client)
    }
}

#[tokio::test]
async fn only_listed_names_get_an_account() {
    let machine = Machine::new();
    machine.write_list("Alice\n");
    let central = machine.serve("--data data --allow list").await;
    let (alice, bob) = (Home::new("alice"), Home::new("bob"));

    central.register(&alice).await.unwrap();
    assert_eq!(error_code(central.register(&bob).await), Code::Denied);
    assert_eq!(error_code(central.reclaim(&bob).await), Code::Denied);
    assert_eq!(machine.json("accounts --names --data data")["names"], json!(["alice"]));

    machine.write_list("Alice\nbob\ncarol\n");
    machine.wait_for_log("names=3").await;
    central.reclaim(&bob).await.unwrap();
    assert_eq!(machine.json("accounts --data data")["allowed_without_account"], json!(["carol"]));
}

#[tokio::test]
async fn a_removed_account_loses_its_session_and_the_relay_until_it_is_listed_again() {
    let machine = Machine::new();
    machine.write_list("alice\nbob\n");
    let central = machine.serve("--data data --allow list --relay").await;
    let (alice, bob) = (Home::new("alice"), Home::new("bob"));
    let alice_client = central.reclaim(&alice).await.unwrap();
    let bob_client = central.register(&bob).await.unwrap();

    let ticket = alice_client.relay(&bob.device.public()).await.unwrap();
    let mut alice_end = connect_with_ticket(&alice_client, ticket).await;
    let mut bob_end = connect_with_ticket(&bob_client, ticket).await;
    bob_end.write_u8(7).await.unwrap();
    assert_eq!(within_deadline("a relayed byte", alice_end.read_u8()).await.unwrap(), 7);

    machine.write_list("alice\n");
    within_deadline("the end of bob's session", bob_client.closed()).await;
    assert!(within_deadline("the end of the relayed pair", alice_end.read_u8()).await.is_err());
    assert_eq!(error_code(alice_client.relay(&bob.device.public()).await), Code::NotFound);

    // No way back in is left, not even under a name that is on the list.
    let guest = central.connect().await;
    assert_eq!(error_code(guest.resume_or_reclaim("alice", &bob.cert, &bob.device).await), Code::Denied);
    assert_eq!(error_code(central.reclaim(&bob.second()).await), Code::Denied);
    assert_eq!(error_code(guest.login("bob", PASSWORD, &bob.cert, &bob.device).await), Code::Denied);
    assert_eq!(error_code(guest.escrow_open("bob", PASSWORD).await), Code::Denied);
    assert_eq!(error_code(guest.set_password("bob", "another", &bob.root).await), Code::Denied);

    let expected = json!({ "name": "bob", "user": bob.user(), "devices": 1, "albums": 0, "allowed": false });
    assert_eq!(machine.json("accounts --data data")["accounts"][1], expected);

    machine.write_list("alice\nbob\ncarol\n");
    machine.wait_for_log("names=3").await;
    guest.login("bob", PASSWORD, &bob.cert, &bob.device).await.unwrap();
}

#[tokio::test]
async fn a_lost_or_wrong_list_never_opens_the_central() {
    let machine = Machine::new();
    let (alice, bob, eve) = (Home::new("alice"), Home::new("bob"), Home::new("eve"));

    machine.write_list("alice\nbob eve\n");
    for (list, reason) in [("typo", "typo"), (".", "not an ordinary file"), ("list", "line 2")] {
        let (code, printed) = machine.run(&format!("--listen 127.0.0.1:0 --data data --allow {list}"));
        assert!(code == 2 && printed.contains(reason), "{code}: {printed}");
    }
    assert!(!machine.path("data").exists());

    machine.write_list("alice\nbob\n");
    let central = machine.serve("--data data --allow list").await;

    // The other lines count while one has a mistake, so a removal is not held up by it.
    machine.write_list("alice\nbob eve\n");
    machine.wait_for_log("names=1").await;
    assert_eq!(error_code(central.reclaim(&bob).await), Code::Denied);
    assert_eq!(machine.run("health --data data").0, 7);

    fs::remove_file(machine.path("list")).unwrap();
    machine.wait_for_log("stay in force").await;
    assert_eq!(error_code(central.reclaim(&eve).await), Code::Denied);
    central.reclaim(&alice).await.unwrap();
    assert_eq!(machine.run("health --data data").0, 7);

    drop(central);
    assert_eq!(machine.run("--listen 127.0.0.1:0 --data data").0, 2);
    assert!(join(&machine.path("data")).await.is_err());
}

#[tokio::test]
async fn the_list_holds_for_whoever_serves_the_folder_until_it_is_given_up() {
    let machine = Machine::new();
    let eve = Home::new("eve");
    machine.write_list("alice\n");
    drop(machine.serve("--data data --allow list").await);

    let central = machine.serve("--data data").await;
    assert_eq!(error_code(central.reclaim(&eve).await), Code::Denied);
    drop(central);

    // The built-in central of a peer is started in this way.
    let built_in = start_central(&machine.path("data")).await;
    let client = connect(&built_in).await;
    assert_eq!(error_code(client.resume_or_reclaim("eve", &eve.cert, &eve.device).await), Code::Denied);
    built_in.shutdown().await;

    // The folder has the lock of this process until the processes that other tests start just now have become their programs.
    eventually("the folder is free", || async {
        central::folder::Folder::take(&machine.path("data")).is_ok()
    })
    .await;
    for flags in ["--data data --allow-everybody", "--data data"] {
        machine.serve(flags).await.reclaim(&eve).await.unwrap();
    }
}

#[tokio::test]
async fn the_log_names_accounts_and_refusals_and_nothing_else() {
    let machine = Machine::new();
    machine.write_list("alice\n");
    let central = machine.serve("--data data --allow list").await;
    let (alice, eve) = (Home::new("alice"), Home::new("eve"));

    central.register(&alice).await.unwrap();
    central.connect().await.check_password("alice", "wrong horse").await.unwrap_err();
    machine.wait_for_log(r#"login refused name="alice" from=127.0.0.1 reason="the password was wrong"#).await;

    let guest = central.connect().await;
    guest.check_password("hunter2", "a password typed as the name").await.unwrap_err();
    for _ in 0..50 {
        guest.resume_or_reclaim("eve", &eve.cert, &eve.device).await.unwrap_err();
    }

    // Our client would not send such a name.
    let name = format!("x\n\u{1b}[2Jforged{}", "y".repeat(10_000));
    let mut raw = RawConnection::tls(central.address.parse().unwrap(), central.key).await;
    for ask in [Ask::Hello { v: 1, version: None }, Ask::RegisterStart { name, request: Bytes(vec![0; 32]) }]
    {
        frame::write(&mut raw, &Request { id: 1, ask }.encode()).await.unwrap();
        frame::read(&mut raw).await.unwrap();
    }

    let log = machine.log();
    assert!(log.contains(r#"new account name="alice" from=127.0.0.1"#), "{log}");
    assert!(log.contains(r#"login refused from=127.0.0.1 reason="there is no such account""#), "{log}");
    assert!(log.contains(r#"registration refused name="x\n\u{1b}[2Jforged"#), "{log}");
    assert_eq!(log.matches(r#"session refused name="eve""#).count(), 5, "{log}");
    assert!(log.lines().all(|line| line.len() < 400), "{log}");
    for unwanted in ["\u{1b}", "horse", "hunter2"] {
        assert!(!log.contains(unwanted), "{log}");
    }
}

#[tokio::test]
async fn health_is_told_by_the_exit_code() {
    let machine = Machine::new();
    assert_eq!(machine.run("health --data data").0, 4);
    assert_eq!(machine.run("health no-port").0, 2);

    let central = machine.serve("--data data").await;
    assert_eq!(machine.json("health --data data")["words"], machine.json("words --data data")["words"]);
    assert_eq!(machine.run(&format!("health {}", central.address)).0, 0);

    // A killed central leaves its address in the folder.
    drop(central);
    assert_eq!(machine.run("health --data data").0, 6);
}

/// Accounts are made all the time while the backups are taken. That is enough for SQLite to start its write-ahead log again.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_backup_of_a_busy_central_has_all_that_was_acknowledged() {
    const ACCOUNTS: u64 = 400;
    let machine = Machine::new();
    let central = machine.serve("--data data").await;
    let alice = Home::new("alice");
    central.register(&alice).await.unwrap();

    let client = central.connect().await;
    let (count_sender, acknowledged) = tokio::sync::watch::channel(1);
    let writer = tokio::spawn(async move {
        for count in 2..=ACCOUNTS {
            let home = Home::new(&format!("u{count}"));
            client.resume_or_reclaim(&home.name, &home.cert, &home.device).await.unwrap();
            count_sender.send_replace(count);
        }
    });

    for number in 0.. {
        let is_last = writer.is_finished();
        let count_before = *acknowledged.borrow();
        machine.json(&format!("backup copy-{number} --data data"));

        let listed = machine.json(&format!("accounts --data copy-{number}"));
        let accounts = listed["accounts"].as_array().unwrap();
        assert!(accounts.len() as u64 >= count_before);
        assert!(accounts.iter().all(|account| account["devices"] == 1));
        if is_last {
            break;
        }
    }
    writer.await.unwrap();

    let (code, printed) = machine.run("backup copy-0 --data data");
    assert!(code == 1 && printed.contains("exists already"), "{printed}");

    let restored = machine.serve("--data copy-0").await;
    assert_eq!(restored.key, central.key);
    restored.connect().await.login("alice", PASSWORD, &alice.cert, &alice.device).await.unwrap();
}

#[tokio::test]
async fn a_restored_central_follows_the_present_list() {
    let machine = Machine::new();
    machine.write_list("alice\nbob\n");
    let central = machine.serve("--data data --allow list").await;
    let bob = Home::new("bob");
    central.reclaim(&bob).await.unwrap();

    // After SIGKILL the account is only in the write-ahead log.
    drop(central);
    assert_eq!(machine.json("backup copy --data data")["accounts"], 1);
    assert_eq!(fs::read_to_string(machine.path("copy/allow-list.txt")).unwrap(), "alice\nbob\n");

    machine.write_list("alice\n");
    let restored = machine.serve("--data copy").await;
    assert_eq!(error_code(restored.reclaim(&bob).await), Code::Denied);
}

#[tokio::test]
async fn a_damaged_database_gives_no_backup() {
    let machine = Machine::new();
    start_central(&machine.path("data")).await.shutdown().await;

    let mut database = fs::read(machine.path("data/central.db")).unwrap();
    database[4_096..].fill(0xff);
    fs::write(machine.path("data/central.db"), database).unwrap();

    let (code, printed) = machine.run("backup copy --data data");
    assert_eq!(code, 1, "{printed}");
    assert_eq!(fs::read_dir(machine.path("")).unwrap().count(), 1, "nothing is left beside the data folder");
}
