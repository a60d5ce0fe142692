//! The commands that use the service, `calotype filter --lab`, the stage and `equalize`, when not all goes well: without a login,
//! without a worker, across a restart of the service, and after Ctrl-C.

use std::io::Write as _;
use std::path::Path;
use std::process::{Command, Stdio};

use crate::album::Album;
use crate::classic::send_request;
use crate::output::Capture as _;
use crate::readers::{are_installed, output_of};
use crate::service::{
    PROGRAM, Running, Service, decoded, filtered, json, png, query, raster, reserved_address, until,
    worker_command, workers_are,
};

/// An algorithm that takes longer than any test.
const ENDLESS: &str = "--algorithm=endless=sh -c 'exec /bin/sleep 600'";

/// `equalize scan.png` in a folder, with the login file that an [`Album`] in that folder uses too.
fn equalize(folder: &Path, address: &str) -> Command {
    std::fs::write(folder.join("scan.png"), png(&raster(64, 48, 3))).unwrap();

    let mut command = Command::new(PROGRAM);
    command.args(["equalize", "scan.png", "--service", address]);
    command.current_dir(folder).env("XDG_CONFIG_HOME", folder.join("config"));
    command
}

/// Starts a command that writes all its output into `log`.
fn start_logged(mut command: Command, log: &Path) -> Running {
    let file = std::fs::File::create(log).unwrap();
    Running(command.stdin(Stdio::piped()).stdout(file.try_clone().unwrap()).stderr(file).spawn().unwrap())
}

/// The same command on a terminal of its own. What is written to its input counts as typed.
fn on_terminal(command: &Command) -> Command {
    let words = [command.get_program()].into_iter().chain(command.get_args());
    let line = shlex::try_join(words.map(|word| word.to_str().unwrap())).unwrap();

    let mut script = Command::new("script");
    script.args(["-qefc", &format!("exec {line}"), "/dev/null"]);
    script.envs(command.get_envs().map(|(name, value)| (name, value.unwrap())));
    script.env("TERM", "xterm").env("SHELL", "/bin/sh").current_dir(command.get_current_dir().unwrap());
    script
}

fn read(log: &Path) -> String {
    String::from_utf8_lossy(&std::fs::read(log).unwrap()).into_owned()
}

async fn until_it_says(log: &Path, text: &str) {
    until(text, async || read(log).contains(text).then_some(())).await;
}

async fn exit_code(process: &mut Running) -> Option<i32> {
    until("the end of the command", async || process.0.try_wait().unwrap()).await.code()
}

fn count(data: &Path, rows: &str) -> i64 {
    query(data, &format!("SELECT count(*) FROM {rows}"))[0].int(0).unwrap()
}

/// Creates the account `ann` in the service's data, and writes it into the login file.
fn store_login(folder: &Path) {
    std::fs::write(folder.join("password"), "a password").unwrap();
    let words = ["user", "--data", "data", "add", "ann", "--password-file", "password"];
    output_of(Command::new(PROGRAM).args(words).current_dir(folder));

    std::fs::create_dir_all(folder.join("config/calotype-lab")).unwrap();
    std::fs::write(folder.join("config/calotype-lab/login"), "ann:a password\n").unwrap();
}

#[test]
fn a_refused_login_names_the_file_and_the_line_that_lead_out() {
    let service = Service::start(1, &["--trust-local=no"]);
    let Some(album) = Album::new(service.path()) else { return };
    let login_file = service.path().join("config/calotype-lab/login");
    let commands = || {
        let filter = album.command(&["filter", "0.png", "look:sepia", "--lab", &service.address]);
        [filter, equalize(service.path(), &service.address)]
    };
    let assert_refused = |why: &str| {
        for mut command in commands() {
            let output = command.output().unwrap();
            let said = String::from_utf8_lossy(&output.stderr);
            let way_out = format!("NAME:PASSWORD into the first line of {}", login_file.display());
            assert!(said.contains(why) && said.contains(&way_out), "{said}");
            assert_eq!(output.status.code(), Some(3));
        }
    };

    assert_refused("needs a login, and you have not stored one");
    std::fs::write(&login_file, "ann:a guess").unwrap();
    assert_refused("wrong name or password for \"ann\"");

    store_login(service.path());
    for mut command in commands() {
        output_of(&mut command);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn commands_get_their_results_after_a_restart_and_an_expired_login() {
    let folder = tempfile::tempdir().unwrap();
    let (folder, data) = (folder.path(), folder.path().join("data"));
    let Some(album) = Album::new(folder) else { return };
    let (_held, address) = reserved_address();
    let address = address.to_string();
    let serve = |workers| Service::at(&data, tempfile::tempdir().unwrap(), workers, &["--http", &address]);

    let service = serve(0);
    store_login(folder);
    let (filter_log, equalize_log) = (folder.join("filter.log"), folder.join("equalize.log"));
    let filter = album.command(&["--json", "filter", "--all", "sepia", "--lab", &address]);
    let mut filter = start_logged(filter, &filter_log);
    let mut equalize = start_logged(equalize(folder, &address), &equalize_log);
    until_it_says(&equalize_log, "the job service is waiting for a worker\n").await;
    until("all uploads", async || (count(&data, "image") == 6).then_some(())).await;

    drop(service);
    until_it_says(&equalize_log, "the job service does not answer").await;
    assert_eq!(query(&data, "DELETE FROM token RETURNING hash").len(), 2);
    let _service = serve(1);

    assert_eq!(exit_code(&mut equalize).await, Some(0), "{}", read(&equalize_log));
    let equalized = std::fs::read(folder.join("scan-EQUALIZED.png")).unwrap();
    assert!(decoded(&equalized) == filtered(&raster(64, 48, 3), "equalize"));

    assert_eq!(exit_code(&mut filter).await, Some(0), "{}", read(&filter_log));
    let again = album.done(&["filter", "--all", "sepia"]);
    assert_eq!(again["already"].as_array().unwrap().len(), 5, "{again}");
    assert_eq!(count(&data, "image"), 2, "only the equalised picture and its result stay");
}

#[tokio::test(flavor = "multi_thread")]
async fn filter_says_why_it_waits_and_leaves_nothing_after_ctrl_c() {
    if !are_installed(&["script"]) {
        return;
    }
    let service = Service::start(0, &["--retry-time", "10m"]);
    let Some(album) = Album::new(service.path()) else { return };
    let (log, data) = (service.path().join("log"), service.path().join("data"));
    let interrupt_when_it_says = async |words: &[&str], text: &str| {
        let command = album.command(&[&["filter", "--lab", &service.address], words].concat());
        let mut filter = start_logged(on_terminal(&command), &log);
        until_it_says(&log, text).await;
        assert_eq!(count(&data, "workload"), 1);

        filter.0.stdin.as_mut().unwrap().write_all(b"\x03").unwrap();
        assert_ne!(exit_code(&mut filter).await, Some(0), "{}", read(&log));
        assert_eq!((count(&data, "workload"), count(&data, "image")), (0, 0), "{words:?}");
    };

    interrupt_when_it_says(&["0.png", "sepia"], "the job service is waiting for a worker").await;
    interrupt_when_it_says(&["--all", "sepia"], "the job service is waiting for a worker").await;

    let _worker = service.worker("attic", &["--algorithm=sick=sh -c 'echo no memory >&2; exit 1'"]);
    workers_are(&service.login("ann").await, 1).await;
    interrupt_when_it_says(&["0.png", "sick:a"], "will try again: sick failed").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn ctrl_c_on_the_stage_stops_the_worker() {
    let service = Service::start(0, &[]);
    let Some(album) = Album::new(service.path()) else { return };
    let _worker = service.worker("attic", &[ENDLESS]);
    let ann = service.login("ann").await;
    workers_are(&ann, 1).await;
    let until_jobs_are = async |count: usize| {
        let running = async || json(&ann, "/status").await["workers"][0]["running_jobs"].clone();
        until("the worker's jobs", async || (running().await.as_array()?.len() == count).then_some(())).await;
    };

    let _peer =
        Running(album.command(&["up", "--ready-file", "peer-ready"]).capture_output().spawn().unwrap());
    until("the peer", async || service.path().join("peer-ready").exists().then_some(())).await;
    album.done(&["stage", "open", "0.png"]);

    let propose = album.command(&["stage", "propose", "background:endless:sea", "--lab", &service.address]);
    let mut propose = start_logged(propose, &service.path().join("log"));
    until_jobs_are(1).await;

    propose.signal("INT");
    assert_eq!(exit_code(&mut propose).await, Some(130));
    until_jobs_are(0).await;
    assert_eq!(count(&service.path().join("data"), "workload"), 0);
}

/// All pictures that an account equalises share one workload, so only the picture may be cancelled.
#[tokio::test(flavor = "multi_thread")]
async fn ctrl_c_removes_the_picture_of_one_equalize_and_spares_another() {
    let service = Service::start(0, &[]);
    let start = async |name: &str| {
        let log = service.path().join(name);
        let process = start_logged(equalize(service.path(), &service.address), &log);
        until_it_says(&log, "waiting for a worker").await;
        process
    };
    let mut stopped = start("stopped.log").await;
    let mut spared = start("spared.log").await;

    stopped.signal("INT");
    assert_eq!(exit_code(&mut stopped).await, Some(130));
    assert_eq!(count(&service.path().join("data"), "image"), 1);

    let _worker = service.worker("late", &[]);
    assert_eq!(exit_code(&mut spared).await, Some(0));
    assert_eq!(count(&service.path().join("data"), "job"), 0);
}

#[test]
fn a_mistyped_path_in_the_address_is_named() {
    let service = Service::start(0, &[]);
    let address = format!("{}/typo", service.address);

    let output = equalize(service.path(), &address).output().unwrap();

    let said = String::from_utf8_lossy(&output.stderr);
    assert!(said.contains(&format!("there is no job service at {address}")), "{said}");
    assert_eq!(output.status.code(), Some(4));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_log_in_a_file_has_no_colour_codes() {
    let folder = tempfile::tempdir().unwrap();
    let log = folder.path().join("log");
    let service = Service::start(0, &[]);

    let mut command = worker_command(&service.address, "attic", &[]);
    command.env("TMPDIR", folder.path()).env_remove("NO_COLOR").env_remove("CALOTYPE_LOG");
    let _worker = start_logged(command, &log);
    until_it_says(&log, "working for").await;

    drop(service);
    until_it_says(&log, "WARN").await;
    assert!(!read(&log).contains('\u{1b}'), "{:?}", read(&log));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_login_file_is_read_as_editors_on_windows_write_it() {
    let service = Service::start(0, &[]);
    let file = service.path().join("login");
    let sign_in = async |content: &[u8]| {
        std::fs::write(&file, content).unwrap();
        lab_client::sign_in(&service.address, Some(file.as_path())).await.map(|_| ())
    };

    // The first login creates the account, so every later one has to send the same password.
    sign_in("ann:grüne Tür".as_bytes()).await.unwrap();
    for text in ["\u{feff}ann:grüne Tür\r\n", "\u{feff}ann:grüne Tür\r\nsecond line\r\n"] {
        let little_endian: Vec<u8> = text.encode_utf16().flat_map(u16::to_le_bytes).collect();
        let big_endian: Vec<u8> = text.encode_utf16().flat_map(u16::to_be_bytes).collect();
        for content in [text.as_bytes().to_vec(), little_endian, big_endian] {
            sign_in(content.as_slice()).await.unwrap();
        }
    }
    assert_eq!(service.query("SELECT name FROM account WHERE name LIKE '%ann%'").len(), 1);

    for content in [b"ann:gr\xfcne T\xfcr".as_slice(), b"a\0:\0b\0"] {
        let failure = sign_in(content).await.unwrap_err();
        assert!(failure.message.contains("save it as UTF-8"), "{failure:?}");
    }
}

#[test]
fn the_page_offers_a_new_account_only_if_a_login_creates_one() {
    // The name `ann` and the password `a password`.
    let login = [("Authorization", "Basic YW5uOmEgcGFzc3dvcmQ=")];

    for (option, creates_accounts) in [("--trust-local=yes", true), ("--trust-local=no", false)] {
        let service = Service::start(0, &[option]);
        let (status, _) = send_request(&service.address, "POST", "/login", &login, b"");
        assert_eq!(status, if creates_accounts { 200 } else { 401 });

        let (_, page) = send_request(&service.address, "GET", "/", &[], b"");
        let page = String::from_utf8(page).unwrap();
        assert_eq!(page.contains("creates a new account"), creates_accounts, "{page}");
        assert_eq!(page.contains("calotype-lab user add NAME"), !creates_accounts, "{page}");
    }
}
