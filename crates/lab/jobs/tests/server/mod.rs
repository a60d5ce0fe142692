//! Starts a PostgreSQL server for a test, in a temporary folder. It is reached by a Unix socket in that folder.

#![allow(dead_code, reason = "each test program uses a part of it")]

use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

/// Id of the user `nobody`. PostgreSQL refuses to run as root.
const NOBODY: u32 = 65_534;

/// A running server. It is killed and its folder removed when this is dropped.
pub(crate) struct Server {
    programs: PathBuf,
    folder: tempfile::TempDir,
    process: Child,
    /// Of its socket, and of TCP if [`Server::listen`] has turned that on.
    port: u16,
}

impl Server {
    /// Starts a server. Returns `None` and prints why if PostgreSQL is not installed; the test is then skipped.
    pub(crate) fn start() -> Option<Server> {
        let Some(programs) = programs() else {
            crate::skip::skip("PostgreSQL is not installed (no initdb in PATH or /usr/lib/postgresql)");
            return None;
        };
        let folder = tempfile::Builder::new().prefix("calotype-pg-").tempdir().unwrap();
        if is_root() {
            std::os::unix::fs::chown(folder.path(), Some(NOBODY), Some(NOBODY)).unwrap();
        }
        let initdb = command(&programs, "initdb", folder.path())
            .args(["-D", "data", "-U", "calotype", "--auth=trust", "--no-sync", "-E", "UTF8", "--locale=C"])
            .output()
            .unwrap();
        if !initdb.status.success() {
            crate::skip::skip(&format!("initdb: {}", String::from_utf8_lossy(&initdb.stderr)));
            return None;
        }
        std::fs::write(folder.path().join("data/postgresql.auto.conf"), "listen_addresses = ''").unwrap();
        let process = run(&programs, folder.path());
        let server = Server { programs, folder, process, port: 5432 };
        server.wait();
        Some(server)
    }

    /// Creates an empty database, and returns its address.
    pub(crate) fn database(&self, name: &str) -> String {
        let mut client = postgres::Client::connect(&self.url("postgres"), postgres::NoTls).unwrap();
        client.batch_execute(&format!("CREATE DATABASE {name}")).unwrap();
        self.url(name)
    }

    fn url(&self, database: &str) -> String {
        let folder = self.folder.path().display().to_string().replace('/', "%2F");
        format!("postgres://calotype@{folder}:{}/{database}", self.port)
    }

    /// The folder with its settings. Relative paths in them begin here.
    pub(crate) fn data(&self) -> PathBuf {
        self.folder.path().join("data")
    }

    /// The path of its socket.
    pub(crate) fn socket(&self) -> PathBuf {
        self.folder.path().join(format!(".s.PGSQL.{}", self.port))
    }

    /// Starts it again with TCP at this address, with these lines in `postgresql.auto.conf` and in `pg_hba.conf`.
    pub(crate) fn listen(&mut self, address: std::net::SocketAddr, settings: &str, access: &str) {
        self.port = address.port();
        let settings = format!("listen_addresses = '{}'\nport = {}\n{settings}", address.ip(), self.port);
        std::fs::write(self.data().join("postgresql.auto.conf"), settings).unwrap();
        std::fs::write(self.data().join("pg_hba.conf"), format!("local all all trust\n{access}")).unwrap();
        // It reads a key only if that is its own.
        for file in std::fs::read_dir(self.data()).unwrap().filter(|_| is_root()) {
            std::os::unix::fs::chown(file.unwrap().path(), Some(NOBODY), Some(NOBODY)).unwrap();
        }
        self.crash();
    }

    /// Ends the server at once, as a crash would, and starts it again.
    pub(crate) fn crash(&mut self) {
        self.signal("QUIT");
        self.process.wait().unwrap();
        self.process = run(&self.programs, self.folder.path());
        self.wait();
    }

    fn signal(&self, name: &str) {
        let killed = Command::new("sh").args(["-c", &format!("kill -{name} {}", self.process.id())]).status();
        assert!(killed.unwrap().success());
    }

    fn wait(&self) {
        let started = Instant::now();
        while let Err(error) = postgres::Client::connect(&self.url("postgres"), postgres::NoTls) {
            assert!(started.elapsed() < Duration::from_secs(60), "{error:?}");
            std::thread::sleep(Duration::from_millis(20));
        }
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        self.signal("QUIT");
        let _ = self.process.wait();
    }
}

fn run(programs: &Path, folder: &Path) -> Child {
    command(programs, "postgres", folder)
        .args(["-D", "data", "-k"])
        // The socket's folder must be absolute, because the server changes into its data folder.
        .arg(folder)
        .stdout(Stdio::null())
        .stderr(std::fs::File::create(folder.join("log")).unwrap())
        .spawn()
        .unwrap()
}

fn command(programs: &Path, name: &str, folder: &Path) -> Command {
    let mut command = Command::new(programs.join(name));
    command.current_dir(folder);
    if is_root() {
        command.uid(NOBODY).gid(NOBODY);
    }
    command
}

fn is_root() -> bool {
    rustix::process::geteuid().is_root()
}

/// The folder with `initdb` and `postgres`. Debian does not put it in PATH.
fn programs() -> Option<PathBuf> {
    let path = std::env::var_os("PATH").unwrap_or_default();
    let installed = std::fs::read_dir("/usr/lib/postgresql").into_iter().flatten().flatten();
    let folders = std::env::split_paths(&path).chain(installed.map(|version| version.path().join("bin")));
    folders.into_iter().find(|folder| folder.join("initdb").is_file() && folder.join("postgres").is_file())
}
