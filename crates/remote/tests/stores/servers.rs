//! MinIO, rclone and nginx, each started for its test.

use std::io::Write as _;
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::path::Path;
use std::process::{Child, Command};
use std::time::{Duration, Instant};

use messages::Code;
use remote::{Options, Store};
use tempfile::TempDir;

use crate::object_server::{BUCKET, KEY, ObjectServer, SECRET};
use crate::{assert_fails, check_contract, names, open, open_with, skip};

/// Serves the folder `data`.
struct Server {
    process: Child,
    address: SocketAddr,
    folder: TempDir,
}

impl Server {
    fn start(program: &str, prepare: impl FnOnce(&mut Command, &Path, SocketAddr)) -> Option<Server> {
        let folder = TempDir::new().unwrap();
        std::fs::create_dir_all(folder.path().join("data").join(BUCKET)).unwrap();
        // Other tests do not use this host, so the port stays free.
        let address = TcpListener::bind("127.0.0.83:0").unwrap().local_addr().unwrap();
        let mut command = Command::new(program);
        prepare(command.current_dir(&folder).env("HOME", folder.path()), folder.path(), address);
        let Ok(process) = command.spawn() else {
            skip::skip(&format!("{program} is not installed"));
            return None;
        };
        let (mut server, started) = (Server { process, address, folder }, Instant::now());
        while TcpStream::connect(address).is_err() {
            assert!(server.process.try_wait().unwrap().is_none() && started.elapsed().as_secs() < 120);
            std::thread::sleep(Duration::from_millis(20));
        }
        Some(server)
    }

    fn rclone(arguments: &[&str]) -> Option<Server> {
        Server::start("rclone", |command, _, address| {
            command.arg("serve").args(arguments).args([
                "data",
                "--dir-cache-time=0",
                &format!("--addr={address}"),
            ]);
        })
    }

    async fn check_webdav(&self) -> Store {
        let place = format!("http://{}/{BUCKET}/Our photos ä", self.address);
        let (store, top) = (open(&place), self.folder.path().join("data").join(BUCKET).join("Our photos ä"));
        assert_fails(store.put("log/a", "a".into()).await, Code::NotFound, "must be there");
        assert_fails(store.list("").await, Code::NotFound, "no such folder");
        check_contract(&store).await;
        std::fs::remove_dir_all(top.join("packs")).unwrap();
        store.put("packs/ab/again", "a".into()).await.unwrap();
        assert_eq!(names(&store, "packs").await, ["packs/ab/again"]);
        let stranger = open_with(&place, "a guess", Options::default());
        assert_fails(stranger.put("a", vec![0; 1 << 20].into()).await, Code::Denied, "password");
        store
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

#[tokio::test]
async fn minio() {
    let Some(server) = ObjectServer::start() else { return };
    let place = |path: &str| format!("s3://{path}?endpoint=http://{}", server.address);
    check_contract(&open(&place(&format!("{BUCKET}/Our photos+ä")))).await;
    assert_fails(open(&place("elsewhere")).get("a", 1).await, Code::NotFound, "NoSuchBucket");
    assert_fails(
        open_with(&place(BUCKET), "a guess", Options::default()).list("").await,
        Code::Denied,
        "secret",
    );
}

#[tokio::test]
async fn rclone_as_s3() {
    let Some(server) = Server::rclone(&["s3", &format!("--auth-key={KEY},{SECRET}")]) else { return };
    let store = open(&format!("s3://{BUCKET}/album?endpoint=http://{}", server.address));
    check_contract(&store).await;
    for number in 0..1000 {
        std::fs::write(server.folder.path().join(format!("data/{BUCKET}/album/log/{number}")), "").unwrap();
    }
    let requests = store.requests();
    assert_eq!((names(&store, "log").await.len(), store.requests() - requests), (1001, 2));
}

#[tokio::test]
async fn rclone_as_webdav() {
    let Some(server) = Server::rclone(&["webdav", "--user", KEY, "--pass", SECRET]) else { return };
    server.check_webdav().await;
}

#[tokio::test]
async fn nginx() {
    const MODULE: &str = "/usr/lib/nginx/modules/ngx_http_dav_ext_module.so";
    if !Path::new(MODULE).exists() {
        return skip::skip("nginx has no module dav-ext");
    }
    let server = Server::start("nginx", |command, folder, address| {
        std::fs::write(folder.join("users"), format!("{KEY}:{{PLAIN}}{SECRET}\n")).unwrap();
        let temp = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"]
            .map(|kind| format!("{kind}_temp_path tmp;"))
            .concat();
        write!(
            std::fs::File::create(folder.join("nginx.conf")).unwrap(),
            "load_module {MODULE}; daemon off; master_process off; pid pid; events {{}}
            http {{ {temp} access_log off; server {{ listen {address}; root data; client_max_body_size 2m;
              auth_basic share; auth_basic_user_file users; dav_methods PUT DELETE MKCOL; dav_ext_methods PROPFIND; }} }}"
        )
        .unwrap();
        command.args(["-e", "stderr", "-c", "nginx.conf", "-p"]).arg(folder);
    });
    let Some(server) = server else { return };
    let store = server.check_webdav().await;
    assert_fails(store.put("large", vec![0; 16 << 20].into()).await, Code::Usage, "client_max_body_size");
}
