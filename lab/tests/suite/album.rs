//! An album whose versions are made by the service.

use std::path::{Path, PathBuf};
use std::process::{Command, Output};

use serde_json::Value;

use crate::service::{Service, png, raster};

/// The program `calotype` of the same build. `None` if it was not built; then the test is skipped.
pub(crate) fn calotype_program() -> Option<PathBuf> {
    let program = Path::new(env!("CARGO_BIN_EXE_calotype-lab")).with_file_name("calotype");
    let there = program.is_file();
    if !there {
        crate::skip::skip(&format!("{} is not built", program.display()));
    }
    there.then_some(program)
}

/// A home with an album of five pictures.
pub(crate) struct Album<'a> {
    program: PathBuf,
    folder: &'a Path,
}

impl Album<'_> {
    pub(crate) fn new(folder: &Path) -> Option<Album<'_>> {
        let album = Album { program: calotype_program()?, folder };
        std::fs::write(folder.join("pw"), "a password\n").unwrap();
        album.done(&["register", "ann", "--password-file", "pw"]);
        album.done(&["create-album", "trip"]);
        for seed in 0..5 {
            std::fs::write(folder.join(format!("{seed}.png")), png(&raster(60, 40, seed))).unwrap();
        }
        album.done(&["add-image", "0.png", "1.png", "2.png", "3.png", "4.png"]);
        Some(album)
    }

    pub(crate) fn run(&self, words: &[&str]) -> Output {
        self.command(words).output().unwrap()
    }

    pub(crate) fn command(&self, words: &[&str]) -> Command {
        let at = |name: &str| self.folder.join(name);
        let mut command = Command::new(&self.program);
        command
            .arg("--home")
            .arg(at("home"))
            .args(["--no-mdns", "--no-lan"])
            .args(words)
            .current_dir(self.folder);
        command.env("CALOTYPE_CENTRAL_DIR", at("central")).env("XDG_CONFIG_HOME", at("config"));
        command
            .env("XDG_RUNTIME_DIR", self.folder)
            .env("HOME", self.folder)
            .env("CALOTYPE_NO_DESKTOP", "1")
            .env("CALOTYPE_NO_PORT_MAPPING", "1")
            .env("SSL_CERT_FILE", at("lab.crt"));
        command
    }

    pub(crate) fn done(&self, words: &[&str]) -> Value {
        let output = self.run(&[&["--json"], words].concat());
        let told = String::from_utf8_lossy(&output.stderr).into_owned();
        assert!(output.status.success(), "{words:?}: {}{told}", String::from_utf8_lossy(&output.stdout));
        serde_json::from_slice(&output.stdout).unwrap_or_default()
    }
}

#[test]
fn an_albums_versions_are_made_by_the_service_and_verified() {
    let service = Service::start(1, &[]);
    let Some(album) = Album::new(service.path()) else { return };
    let done = |words: &[&str]| album.done(words);
    let url = format!("http://{}", service.address);
    let made = done(&["filter", "--all", "sepia+blur:2", "--lab", &url]);
    assert_eq!(made["made"].as_array().unwrap().len(), 5, "{made}");
    for image in made["made"].as_array().unwrap() {
        let verified = done(&["verify", image["name"].as_str().unwrap()]);
        assert_eq!(verified["verified"], true, "{verified}");
    }
    let again = done(&["filter", "--all", "sepia+blur:2", "--lab", &url]);
    assert_eq!(again["already"].as_array().unwrap().len(), 5, "{again}");

    // The image for a background goes to the service too.
    let made = done(&["filter", "--all", "background:0.png", "--lab", &url]);
    assert_eq!(done(&["verify", made["made"][0]["name"].as_str().unwrap()])["verified"], true);

    // Without a service the command fails as unreachable.
    let Service { process, .. } = &service;
    process.signal("KILL");
    let failed = album.run(&["filter", "--all", "invert", "--lab", &url]);
    assert_eq!(failed.status.code(), Some(6), "{}", String::from_utf8_lossy(&failed.stderr));
}
