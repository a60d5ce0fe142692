//! Vaults on nginx and MinIO, with certificates such as a NAS comes with: signed by nobody, and made for another name.

use std::fs;
use std::net::{TcpListener, TcpStream};
use std::path::Path;
use std::process::{Child, Command, Stdio};

use crate::skip::skip;
use testkit::set_ups::{album, files_in, refused};
use testkit::terminal::Person;
use testkit::{Home, World, wait_for};

const DAV_MODULE: &str = "/usr/lib/nginx/modules/ngx_http_dav_ext_module.so";
const USER: &str = "family";
const SECRET: &str = "the-secret-of-the-storage";
const SHARE_TOKEN: &str = "yxcFKRWBJqYYzp4";

/// Ends its process when it is dropped.
struct Server(Child);

impl Drop for Server {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// Returns a world with a file `secret` and a folder for the server, or reports that the test is skipped.
fn world_for(program: &str) -> Option<World> {
    let is_there = |name: &str| Command::new(name).arg("-h").output().is_ok();
    if !is_there(program) || !is_there("openssl") || (program == "nginx" && !Path::new(DAV_MODULE).exists()) {
        skip(&format!("it needs openssl and {program}, and for nginx the module dav_ext"));
        return None;
    }

    let world = World::new();
    fs::create_dir_all(world.path("server/data/photos")).unwrap();
    fs::write(world.path("secret"), format!("{USER}:{SECRET}\n")).unwrap();
    Some(world)
}

fn free_port() -> u16 {
    TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap().port()
}

/// Gives the server a new certificate, and returns the fingerprint that OpenSSL shows.
fn new_certificate(world: &World, name: &str) -> String {
    let openssl = |line: &str| {
        let output =
            Command::new("openssl").args(line.split(' ')).current_dir(world.path("server")).output().unwrap();
        assert!(output.status.success(), "{output:?}");
        String::from_utf8(output.stdout).unwrap()
    };

    openssl(&format!(
        "req -x509 -newkey rsa:2048 -nodes -subj /CN={name} -keyout private.key -out public.crt"
    ));
    openssl("x509 -in public.crt -noout -fingerprint -sha256").trim().split_once('=').unwrap().1.to_owned()
}

fn start(mut command: Command, world: &World, port: u16) -> Server {
    let log = fs::File::create(world.path("server/output")).unwrap();
    command
        .current_dir(world.path("server"))
        .stdin(Stdio::null())
        .stdout(log.try_clone().unwrap())
        .stderr(log);

    let server = Server(command.spawn().unwrap());
    wait_for("the server", || TcpStream::connect(("127.0.0.1", port)).ok());
    server
}

fn nginx(world: &World, port: u16) -> Server {
    let temporary = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"]
        .map(|kind| format!("{kind}_temp_path tmp;"))
        .concat();
    let settings = format!(
        "load_module {DAV_MODULE}; daemon off; master_process off; pid pid; events {{}}
        http {{ {temporary} access_log requests; server {{
          listen 127.0.0.1:{port} ssl; ssl_certificate public.crt; ssl_certificate_key private.key;
          root data; client_max_body_size 32m; auth_basic share; auth_basic_user_file users;
          dav_methods PUT DELETE MKCOL COPY; dav_ext_methods PROPFIND; }} }}"
    );
    fs::write(world.path("server/nginx.conf"), settings).unwrap();
    fs::write(
        world.path("server/users"),
        format!("{USER}:{{PLAIN}}{SECRET}\n{SHARE_TOKEN}:{{PLAIN}}{SECRET}\n"),
    )
    .unwrap();

    let mut command = Command::new("nginx");
    command.args(["-e", "stderr", "-c", "nginx.conf", "-p"]).arg(world.path("server"));
    start(command, world, port)
}

fn minio(world: &World, port: u16, region: &str) -> Server {
    let mut command = Command::new("minio");
    command.args(["server", "data", "--certs-dir", ".", "--address", &format!("127.0.0.1:{port}")]);
    command.env("HOME", world.path("server")).env("MINIO_BROWSER", "off").env("MINIO_UPDATE", "off");
    command.env("MINIO_ROOT_USER", USER).env("MINIO_ROOT_PASSWORD", SECRET).env("MINIO_SITE_REGION", region);

    // Its port answers before it has read its settings.
    let server = start(command, world, port);
    let output = || fs::read_to_string(world.path("server/output")).unwrap();
    wait_for("MinIO's settings", || output().contains("API: http").then_some(()));
    server
}

/// Brings alice's albums onto a new computer, and returns the names of the photos.
fn recover(world: &World, alice: &Home<'_>, place: &[&str], fingerprint: &str) -> Vec<String> {
    let words = alice.json(&["recovery-words", "--password-file", "pw"]);
    fs::write(world.path("words"), words["recovery_words"].as_str().unwrap()).unwrap();

    let new = world.home("new");
    let line =
        [&["recover", "alice", "--words-file", "words", "--password-file", "pw", "--vault"], place].concat();
    assert!(refused(&new, &line, "denied").contains(&format!("--fingerprint {fingerprint}")));

    new.ok(&[&line[..], &["--fingerprint", fingerprint]].concat());
    new.ok(&["vaults", "--check"]);
    new.names()
}

#[test]
fn a_confirmed_certificate_counts_for_one_vault_until_it_changes() {
    let Some(world) = world_for("nginx") else { return };
    let port = free_port();
    let first = new_certificate(&world, "synology");
    let server = nginx(&world, port);
    let alice = album(&world);
    let place = format!("https://127.0.0.1:{port}/photos/all");
    let add = ["add-vault", &place, "--all-albums", "--secret-file", "secret"];

    // Nothing is sent to a server that nobody has confirmed.
    assert!(
        refused(&alice, &[&add[..], &["--yes"]].concat(), "denied")
            .contains(&format!("--fingerprint {first}"))
    );
    let wrong = "00".repeat(32);
    assert!(
        refused(&alice, &[&add[..], &["--fingerprint", &wrong]].concat(), "denied")
            .contains("another fingerprint")
    );
    refused(&alice, &[&add[..], &["--fingerprint", "0A:1B"]].concat(), "usage");
    assert_eq!(fs::read_to_string(world.path("server/requests")).unwrap(), "");

    let up = alice.up(&[]);
    alice.ok(&[&add[..], &["--fingerprint", &first]].concat());
    let beside = format!("https://127.0.0.1:{port}/photos/other");
    refused(&alice, &["add-vault", &beside, "--secret-file", "secret"], "denied");
    up.end();

    // It lasts, also for a later album, and when the secret is given again.
    alice.ok(&["create-album", "later"]);
    alice.ok(&["add-image", "a.bmp"]);
    alice.ok(&["sync"]);
    assert_eq!(alice.json(&add)["albums"], 2);

    drop(server);
    let second = new_certificate(&world, "synology");
    let _server = nginx(&world, port);
    let sync = alice.run(&["sync", "--timeout", "20s"], "");
    let said = format!("{}{}", sync.out, sync.err);
    assert!(
        sync.code != 0 && said.contains("not the one that was confirmed") && said.contains("add-vault"),
        "{sync:?}"
    );

    for (answer, code) in [("no\n", 5), ("yes\n", 0)] {
        let mut person = Person::start(&alice.command(&add[..3]), 400, 40);
        person.until("the question", |screen| screen.has(&second) && screen.has("Type yes"));
        person.types(answer);

        let (output, exit_code) = person.last();
        assert!(exit_code == code && !output.contains("new secret"), "{exit_code}: {output}");
    }

    alice.ok(&["add-image", "b.bmp"]);
    alice.ok(&["sync"]);
    recover(&world, &alice, &[&place, "--secret-file", "secret"], &second);
    assert_eq!(
        world.home("new").json(&["get-images", "--album", "later"])["images"].as_array().unwrap().len(),
        2
    );
}

#[test]
fn a_bucket_is_added_without_its_region_and_with_its_name_in_the_endpoint() {
    let Some(world) = world_for("minio") else { return };
    let port = free_port();
    let fingerprint = new_certificate(&world, "nas");
    let _server = minio(&world, port, "attic-1");
    let alice = album(&world);

    let shown = format!("https://127.0.0.1:{port}/photos");
    let as_share = ["add-vault", &shown, "--secret-file", "secret", "--fingerprint", &fingerprint];
    assert!(refused(&alice, &as_share, "usage").contains("s3://BUCKET/FOLDER?endpoint="));

    let place = ["s3://photos/all", "--endpoint", &shown, "--secret-file", "secret"];
    let added =
        alice.json(&[&["add-vault", "--all-albums", "--fingerprint", &fingerprint], &place[..]].concat());
    assert_eq!(added["place"], format!("s3://photos/all?endpoint=https://127.0.0.1:{port}&region=attic-1"));

    // The same words name the same vault, whose secret and certificate are known.
    let again = alice.json(&[&["add-vault", "--all-albums"], &place[..3]].concat());
    assert_eq!((&again["place"], &again["new_secret"]), (&added["place"], &false.into()));

    alice.ok(&["sync"]);
    assert_eq!(recover(&world, &alice, &place, &fingerprint), ["a.bmp", "b.bmp", "c.bmp"]);
}

#[test]
fn a_certificate_can_still_be_named_in_the_environment() {
    let Some(world) = world_for("nginx") else { return };
    let port = free_port();
    new_certificate(&world, "127.0.0.1");
    let _server = nginx(&world, port);

    let place = format!("https://127.0.0.1:{port}/photos/trip");
    let mut add = album(&world).command(&["add-vault", &place, "--secret-file", "secret"]);
    let output = add.env("SSL_CERT_FILE", world.path("server/public.crt")).output().unwrap();
    assert!(output.status.success(), "{output:?}");
}

#[test]
fn a_share_of_nextcloud_goes_on_when_its_old_address_is_removed() {
    let Some(world) = world_for("nginx") else { return };
    let port = free_port();
    let fingerprint = new_certificate(&world, "cloud");
    let _server = nginx(&world, port);
    let alice = album(&world);

    let old = world.path("server/data/public.php/webdav");
    fs::create_dir_all(&old).unwrap();
    fs::write(world.path("secret"), SECRET).unwrap();
    let link = format!("https://127.0.0.1:{port}/s/{SHARE_TOKEN}");
    alice.ok(&["add-vault", &link, "--secret-file", "secret", "--fingerprint", &fingerprint]);
    alice.ok(&["sync"]);

    let new = world.path(&format!("server/data/public.php/dav/files/{SHARE_TOKEN}"));
    fs::create_dir_all(new.parent().unwrap()).unwrap();
    fs::rename(&old, &new).unwrap();
    let files_before = files_in(&new);

    world.image("d.bmp", 4);
    alice.ok(&["add-image", "d.bmp"]);
    alice.ok(&["sync"]);
    assert!(files_in(&new) > files_before && !old.exists());
    assert!(!alice.ok(&["vaults", "--check", "--json"]).contains(SHARE_TOKEN));
}
