//! `compose.yaml` and the `Dockerfile`, as far as they can be checked without an engine for containers: Docker Compose reads the file,
//! and its commands then run here as plain processes, with addresses and paths of this machine.

use std::path::Path;
use std::process::{Command, Stdio};

use lab_client::Client;
use messages::Secret;
use serde_json::Value;
use tokio::task::block_in_place;

use crate::diffusion::start_server;
use crate::output::Capture as _;
use crate::readers::{are_installed, output_of};
use crate::server::Server;
use crate::service::{
    PROGRAM, Running, png, raster, reserved_address, until, worked_on, workers_are, workload,
};

const DOCKERFILE: &str = include_str!("../../Dockerfile");
const HOME: &str = "/var/lib/calotype-lab";

/// The services as Docker Compose reads them with these options.
fn read_services(options: &[&str]) -> Value {
    let mut compose = Command::new("docker-compose");
    compose.args(options).args(["config", "--format", "json"]).current_dir(env!("CARGO_MANIFEST_DIR"));
    compose.env("LAB_DATABASE_PASSWORD", "a secret").env("LAB_CRASH_AFTER", "1s");

    serde_json::from_slice::<Value>(&output_of(&mut compose)).unwrap()["services"].take()
}

/// The path of the script for Stable Diffusion in the image that is built with these settings, and the file that is copied there.
fn script_in_image(build: &Value) -> (String, String) {
    let start = format!("FROM lab AS {}\n", build["target"].as_str().unwrap());
    let stage = DOCKERFILE.split_once(&start).unwrap().1.split("\nFROM ").next().unwrap();
    assert!(stage.contains("--no-install-recommends python3") && stage.contains("\nUSER 10001"), "{stage}");

    let copy: Vec<&str> = stage.lines().find(|line| line.starts_with("COPY")).unwrap().split(' ').collect();
    let [.., source, folder] = copy[..] else { panic!("{copy:?}") };
    let name = source.rsplit('/').next().unwrap();

    (format!("{folder}{name}"), format!("'{}/{source}'", build["context"].as_str().unwrap()))
}

#[tokio::test(flavor = "multi_thread")]
async fn the_commands_of_the_compose_file_make_a_working_lab() {
    let Some(mut server) =
        block_in_place(Server::start).filter(|_| are_installed(&["docker-compose", "curl", "python3"]))
    else {
        return;
    };
    assert_eq!(read_services(&[])["diffusion"], Value::Null, "that worker is optional");
    let services = &read_services(&["--profile", "diffusion"]);

    let build = &services["service"]["build"];
    let dockerfile =
        Path::new(build["context"].as_str().unwrap()).join(build["dockerfile"].as_str().unwrap());
    assert_eq!(std::fs::read_to_string(dockerfile).unwrap(), DOCKERFILE);
    assert!(
        DOCKERFILE.contains(concat!("FROM rust:", env!("CARGO_PKG_RUST_VERSION"), "-"))
            && DOCKERFILE.contains(HOME)
    );
    for name in ["token", "worker", "unhealthy", "diffusion"] {
        assert_eq!(
            [&services[name]["volumes"][0]["source"], &services[name]["volumes"][0]["target"]],
            ["token", HOME]
        );
    }

    let ((_held, database), (_also_held, http)) = (reserved_address(), reserved_address());
    block_in_place(|| {
        let [user, name, password] = ["USER", "DB", "PASSWORD"]
            .map(|key| services["postgres"]["environment"][format!("POSTGRES_{key}")].as_str().unwrap());
        let mut admin = postgres::Client::connect(&server.database(name), postgres::NoTls).unwrap();
        admin.batch_execute(&format!("CREATE USER {user} SUPERUSER PASSWORD '{password}'")).unwrap();
        server.listen(database, "", "host all all all scram-sha-256");
    });
    let volume = tempfile::tempdir().unwrap();
    let (diffusion_server, requests) = start_server().await;
    let (script, script_here) = script_in_image(&services["diffusion"]["build"]);
    let here = |text: &Value| {
        let hosts = ["0.0.0.0:8480", "127.0.0.1:8480", "service:8480"];
        let text = hosts
            .iter()
            .fold(text.as_str().unwrap().to_owned(), |text, host| text.replace(host, &http.to_string()));
        let text = text
            .replace("host.docker.internal:1234", &diffusion_server.to_string())
            .replace(&script, &script_here);
        text.replace("@postgres/", &format!("@{database}/")).replace(HOME, volume.path().to_str().unwrap())
    };
    let words = |list: &Value| list.as_array().into_iter().flatten().map(here).collect::<Vec<_>>();
    let path =
        format!("{}:{}", Path::new(PROGRAM).parent().unwrap().display(), std::env::var("PATH").unwrap());
    let in_container = |name: &str, words: &[String]| {
        let variables = services[name]["environment"].as_object().into_iter().flatten();
        let mut command = Command::new(&words[0]);
        command
            .args(&words[1..])
            .env("PATH", &path)
            .env("no_proxy", "*")
            .envs(variables.map(|(key, value)| (key, here(value))));
        command
    };
    let start = |name: &str| {
        let entrypoint = Some(words(&services[name]["entrypoint"])).filter(|it| !it.is_empty());
        let all =
            [entrypoint.unwrap_or_else(|| vec!["calotype-lab".into()]), words(&services[name]["command"])]
                .concat();
        Running(in_container(name, &all).stdout(Stdio::null()).capture_errors().spawn().unwrap())
    };

    let _service = start("service");
    assert!(start("token").0.wait().unwrap().success());
    let health = words(&services["service"]["healthcheck"]["test"]);
    until("its health", async || {
        in_container("service", &health[1..]).output().unwrap().status.success().then_some(())
    })
    .await;
    let _workers: Vec<_> =
        (0..services["worker"]["deploy"]["replicas"].as_u64().unwrap()).map(|_| start("worker")).collect();
    let mut unhealthy = start("unhealthy");

    let added =
        output_of(&mut in_container("service", &["calotype-lab", "user", "add", "ann"].map(str::to_owned)));
    let password = String::from_utf8(added).unwrap().split_whitespace().next_back().unwrap().to_owned();
    let ann = Client::new(&http.to_string()).unwrap().login("ann", &Secret(password)).await.unwrap();
    assert!(
        worked_on(&ann, &workload(&ann, "sepia").await.workload_id, &png(&raster(60, 40, 1)))
            .await
            .result_id
            .is_some()
    );
    assert_eq!(until("its crash", async || unhealthy.0.try_wait().unwrap()).await.code(), None);
    workers_are(&ann, 2).await;

    let _diffusion = start("diffusion");
    workers_are(&ann, 3).await;
    let id = workload(&ann, "dream:a castle in fog").await.workload_id;
    let dreamt = worked_on(&ann, &id, &png(&raster(60, 40, 1))).await;
    assert!(dreamt.result_id.is_some(), "{dreamt:?}");
    assert_eq!(requests.lock().unwrap()[0]["prompt"], "a castle in fog");
}
