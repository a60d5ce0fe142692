//! Other people's programs read the launchers, and start them.

#[path = "../../../../scripts/lib/skip.rs"]
mod skip;

use std::process::Command;
use std::time::{Duration, Instant};

use super::*;

const ODD_HOME: &str = r#"/Zoë & Al's/"a" `b` $HOME \n 100% %f <c>;#"#;

fn output_of(command: &mut Command) -> String {
    let output = command.output().unwrap();
    assert!(output.status.success(), "{output:?}");
    String::from_utf8(output.stdout).unwrap()
}

fn are_installed(programs: &[&str]) -> bool {
    let is_missing = |name: &&&str| Command::new(name).arg("--help").output().is_err();
    let missing = programs.iter().find(is_missing);
    if let Some(name) = missing {
        skip::skip(&format!("no {name}"));
    }
    missing.is_none()
}

/// Installs a launcher of a new program with this path, starts it by `start`, and checks the arguments that arrive.
fn install_and_start(launcher: &Launcher, program: &Path, start: &mut Command) {
    // A file that this process has had open for writing may be "busy" in the child of another test.
    let write = r#"printf %s "$1" >"$0" && command -p chmod +x "$0""#;
    let script = "#!/bin/sh\nprintf '%s\\n' \"$@\" >\"$0.arguments\"\n";
    output_of(Command::new("sh").args(["-c", write]).arg(program).arg(script));

    let arguments = &["--home", ODD_HOME];
    launcher.install(&Target { title: r"a \ b", program: program.to_str().unwrap(), arguments }).unwrap();
    output_of(start);

    let deadline = Instant::now() + Duration::from_secs(60);
    let arrived = || fs::read_to_string(program.with_added_extension("arguments")).unwrap_or_default();
    while arrived() != format!("--home\n{ODD_HOME}\n") {
        assert!(Instant::now() < deadline, "{program:?} got {:?}", arrived());
        std::thread::sleep(Duration::from_millis(20));
    }
}

#[test]
fn desktop_entries_with_odd_paths_are_read_back() {
    if !are_installed(&["desktop-file-validate", "gio"]) {
        return;
    }
    let folder = tempfile::tempdir().unwrap();
    let launcher = Launcher::desktop_entry(folder.path(), "calotype");

    for name in ["plain", r#"Zoë's "$a" \b"#, "100%", "a=b"] {
        let program = folder.path().join(name);
        install_and_start(&launcher, &program, Command::new("gio").arg("launch").arg(&launcher.path));
        assert_eq!(output_of(Command::new("desktop-file-validate").arg(&launcher.path)), "");
    }
}

#[test]
fn an_application_with_odd_paths_is_read_back() {
    if !are_installed(&["python3"]) {
        return;
    }
    let folder = tempfile::tempdir().unwrap();
    let launcher = Launcher::app_bundle(folder.path(), "calotype-12ab");

    // This starts it as macOS would: by the names in its plist.
    let start = "import os, plistlib, sys\n\
                 os.chdir(sys.argv[1] + '/Contents')\n\
                 app = plistlib.load(open('Info.plist', 'rb'))\n\
                 assert app['CFBundleIdentifier'] == 'local.calotype-12ab'\n\
                 assert app['LSArchitecturePriority'][0] == 'arm64'\n\
                 assert open('Resources/' + app['CFBundleIconFile'], 'rb').read(4) == b'icns'\n\
                 os.execl('MacOS/' + app['CFBundleExecutable'], 'app')";
    let program = folder.path().join(r#"Zoë's "$a" \b"#);
    install_and_start(&launcher, &program, Command::new("python3").args(["-c", start]).arg(&launcher.path));

    launcher.remove().unwrap();
    assert!(!launcher.path.exists());
}

#[test]
fn a_launcher_that_somebody_else_wrote_stays() {
    let folder = tempfile::tempdir().unwrap();
    let launchers =
        [Launcher::desktop_entry(folder.path(), "calotype"), Launcher::app_bundle(folder.path(), "calotype")];

    for launcher in launchers {
        write_file(&launcher.marked_file(), b"mine").unwrap();
        launcher.install(&Target { title: "calotype", program: "/bin/sh", arguments: &[] }).unwrap();
        assert_eq!(launcher.installed_at(), None);

        launcher.remove().unwrap();
        assert_eq!(fs::read_to_string(launcher.marked_file()).unwrap(), "mine");
    }
}
