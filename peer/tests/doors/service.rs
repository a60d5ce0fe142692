//! `calotype service`, with a script in the place of systemd: the keeper and its node are real.

use std::io::{Read as _, Write as _};
use std::net::TcpStream;
use std::process::Command;

use rustix::process::{Pid, Signal, kill_process};
use serde_json::{Value, json};

use crate::readers::are_installed;
use crate::world::output::Capture as _;
use crate::world::terminal::Person;
use crate::world::{Home, Up, World, wait_for};

/// Starts what a unit says, with nothing of the caller's environment but what keeps a test to itself.
const SYSTEMCTL: &str = r#"#!/bin/sh
PATH=$PATH:/usr/bin:/bin
[ "$1" = --user ] && shift
case $1 in
enable) ln -sf "$3" "$CALOTYPE_TEST_SYSTEM" ;;
restart)
  eval "set -- $(sed -n 's/^ExecStart=//p' "$CALOTYPE_TEST_SYSTEM/$2")"
  setsid env -i HOME="$HOME" XDG_RUNTIME_DIR="$XDG_RUNTIME_DIR" CALOTYPE_TEST_LAN=127.0.0.2 "$@" >/dev/null 2>&1 &
esac
"#;

/// Ends the service of a home, also if the test fails.
pub(crate) struct Removes<'a>(pub &'a Home<'a>);

impl Drop for Removes<'_> {
    fn drop(&mut self) {
        self.0.run(&["service", "remove"], "");
    }
}

pub(crate) fn world_with_systemd() -> World {
    let world = World::new();
    std::fs::create_dir_all(world.path("system/run/systemd/system")).unwrap();
    std::fs::create_dir_all(world.path("system/bin")).unwrap();
    // A file that this process has had open for writing may be "busy" in the child of another test.
    let mut write = Command::new("sh");
    write
        .args(["-c", r#"printf %s "$1" >"$0" && command -p chmod +x "$0""#])
        .arg(world.path("system/bin/systemctl"));
    assert!(write.arg(SYSTEMCTL).status().unwrap().success());
    world
}

fn wait_for_state(home: &Home<'_>, state: &str) -> Value {
    wait_for(state, || Some(home.json(&["service"])).filter(|report| report["state"] == state))
}

fn node_of(world: &World, home: &str) -> Option<i32> {
    let ready: Value =
        serde_json::from_slice(&std::fs::read(world.path(home).join("service/ready.json")).ok()?).ok()?;
    ready["pid"].as_i64()?.try_into().ok()
}

#[test]
fn a_service_takes_over_outlives_a_crash_and_is_removed() {
    let world = world_with_systemd();
    let (alice, other) = (world.home("alice"), world.home("Zoë & Al's"));
    let _removes = [Removes(&alice), Removes(&other)];
    let up = world.up("alice", &["--register"]);
    assert_eq!(alice.json(&["service", "install", "--replication", "delta"])["state"], "waiting");
    assert_eq!(other.json(&["service", "install"])["state"], "running");
    assert_eq!(up.end(), 0);
    let report = wait_for_state(&alice, "running");

    // The node has the flags and variables of the command that installed it.
    let first = node_of(&world, "alice").unwrap();
    let read = |part: &str| std::fs::read_to_string(format!("/proc/{first}/{part}")).unwrap();
    assert!(read("cmdline").contains("\0--replication=delta\0--no-lan\0--no-mdns\0"));
    assert!(read("environ").contains(&format!("CALOTYPE_CENTRAL_DIR={}", world.path("central").display())));
    kill_process(Pid::from_raw(first).unwrap(), Signal::KILL).unwrap();
    wait_for("another node", || node_of(&world, "alice").filter(|node| *node != first));
    assert!(std::fs::read_to_string(report["log"].as_str().unwrap()).unwrap().contains("SIGKILL"));

    assert_eq!(alice.json(&["service", "remove"])["removed"], true);
    assert!(!std::path::Path::new(report["place"].as_str().unwrap()).exists());
    assert_eq!(node_of(&world, "alice"), None);
    assert_eq!(alice.json(&["service", "remove"])["removed"], false);
    assert_eq!(other.json(&["service", "status"])["state"], "running");
}

#[test]
fn a_service_keeps_its_flags_over_a_stop_and_a_restart_and_names_those_that_it_drops() {
    let world = world_with_systemd();
    let alice = world.home("alice");
    let _removes = Removes(&alice);
    assert_eq!(alice.run(&["service", "restart"], "").code, 4);

    // The tests give every command two more flags.
    let flags = json!(["--no-lan", "--no-mdns", "--no-internet"]);
    assert_eq!(alice.json(&["service", "install", "--no-internet"])["flags"], flags);
    let first = node_of(&world, "alice").unwrap();

    let restarted = alice.json(&["service", "restart"]);
    assert_eq!((&restarted["state"], &restarted["flags"]), (&json!("running"), &flags));
    assert_ne!(node_of(&world, "alice").unwrap(), first);

    let stopped = alice.run(&["service", "stop"], "");
    assert!(
        stopped.err.contains("calotype service restart") && stopped.err.contains("do not get its flags"),
        "{stopped:?}"
    );
    assert_eq!(alice.json(&["service"])["state"], "stopped");
    assert_eq!(node_of(&world, "alice"), None);

    // A flag beside `restart` is not ignored in silence.
    assert_eq!(
        alice.json(&["--replication", "delta", "service", "restart"])["dropped"],
        json!(["--replication=delta"])
    );
    let arguments =
        std::fs::read_to_string(format!("/proc/{}/cmdline", node_of(&world, "alice").unwrap())).unwrap();
    assert!(arguments.contains("\0up\0--no-lan\0--no-mdns\0--no-internet\0"), "{arguments}");

    let again = alice.run(&["service", "install"], "");
    assert!(again.out.contains("dropped  --no-internet\n"), "{again:?}");
    assert!(again.err.contains("calotype service install --no-lan --no-mdns --no-internet\n"), "{again:?}");
    assert_eq!(alice.json(&["service", "remove"])["dropped"], json!(["--no-lan", "--no-mdns"]));
}

#[test]
fn a_service_that_is_removed_and_installed_again_has_its_flags_and_variables() {
    let world = world_with_systemd();
    let alice = world.home("alice");
    let _removes = Removes(&alice);

    let mut install = alice.command(&["service", "install", "--no-internet", "--replication", "delta"]);
    assert!(install.env("NO_PROXY", "attic").output().unwrap().status.success());
    let removed = alice.run(&["service", "uninstall"], "");
    assert!(removed.err.contains("other commands do not get its flags"), "{removed:?}");

    let again = alice.run(&["service", "install", "--replication", "op"], "");
    assert!(again.err.contains("it has --no-internet NO_PROXY again"), "{again:?}");

    let node = node_of(&world, "alice").unwrap();
    let read = |part: &str| std::fs::read_to_string(format!("/proc/{node}/{part}")).unwrap();
    assert!(read("cmdline").contains("\0--replication=op\0--no-lan\0--no-mdns\0--no-internet\0"));
    assert!(!read("cmdline").contains("delta") && read("environ").contains("NO_PROXY=attic"));

    assert_eq!(alice.json(&["service", "install"])["flags"], json!(["--no-lan", "--no-mdns"]));
}

#[test]
fn a_damaged_file_is_named_and_not_taken_for_the_unit_of_a_package() {
    let world = world_with_systemd();
    let alice = world.home("alice");
    let _removes = Removes(&alice);
    alice.ok(&["service", "install"]);
    let file = world.path("alice/service/launch.json");
    std::fs::write(&file, "{").unwrap();

    let is_named = |text: &str| text.contains("launch.json is damaged");
    assert!(is_named(alice.json(&["service"])["problem"].as_str().unwrap()));
    assert_eq!(alice.json(&["service", "stop"])["state"], "stopped");
    for action in ["restart", "open"] {
        // Without a screen, `open` would fail before it reads the file.
        let run = alice.command(&["service", action]).env("DISPLAY", "none").output().unwrap();
        assert!(!run.status.success() && is_named(&String::from_utf8_lossy(&run.stderr)), "{run:?}");
    }

    // A package's unit has no such file.
    std::fs::remove_file(&file).unwrap();
    assert!(alice.run(&["service", "restart"], "").err.contains("the unit of a package"));

    std::fs::write(&file, "{").unwrap();
    assert_eq!(alice.json(&["service", "install"])["state"], "running");
}

#[test]
fn a_restart_leaves_the_service_running_or_says_that_it_is_down() {
    let world = world_with_systemd();
    let alice = world.home("alice");
    let _removes = Removes(&alice);
    alice.ok(&["service", "install"]);
    let first = node_of(&world, "alice");
    let replace_systemctl = |script: &str| {
        let mut write = Command::new("sh");
        write.args(["-c", r#"printf '#!/bin/sh\n%s' "$1" >"$0""#]).arg(world.path("system/bin/systemctl"));
        assert!(write.arg(script).status().unwrap().success());
    };

    replace_systemctl("echo no bus >&2; exit 1");
    assert!(alice.run(&["service", "restart"], "").err.contains("no bus"));
    assert_eq!((&alice.json(&["service"])["state"], node_of(&world, "alice")), (&json!("running"), first));

    replace_systemctl(r#"case "$*" in *restart*) exit 1; esac"#);
    let run = alice.run(&["service", "restart"], "");
    assert!(run.code != 0 && run.err.contains("the service is stopped"), "{run:?}");
}

#[test]
fn the_line_for_cron_starts_the_node_with_the_users_settings() {
    let world = World::new();
    let name = r"100% Al's \\ \%/alice";
    let home = world.home(name);
    let _removes = Removes(&home);
    let mut install = home.command(&["service", "install", "--json"]);
    let output = install.env("XDG_CONFIG_HOME", world.path("settings")).output().unwrap();
    let reply: Value = serde_json::from_slice(&output.stdout).unwrap();
    let (_, line) = reply["error"]["hint"].as_str().unwrap().split_once("@reboot ").unwrap();

    // As Debian's cron reads it: a bare `%` ends the command, and a backslash protects a `%` or another backslash.
    let (mut command, mut signs) = (String::new(), line.chars().peekable());
    while let Some(sign) = signs.next().filter(|sign| *sign != '%') {
        command.push(signs.next_if(|next| sign == '\\' && matches!(next, '%' | '\\')).unwrap_or(sign));
    }
    let mut shell = Command::new("/bin/sh");
    shell.args(["-c", &format!("exec {command}")]).env_clear().env("PATH", "/usr/bin:/bin");
    shell.env("HOME", world.path("")).env("XDG_RUNTIME_DIR", world.path("run"));
    let _keeper = Up::not_ready(shell.stderr(std::process::Stdio::null()).spawn().unwrap());

    let node = wait_for("the node", || node_of(&world, name));
    let variables = std::fs::read_to_string(format!("/proc/{node}/environ")).unwrap();
    assert!(variables.contains(&format!("XDG_CONFIG_HOME={}", world.path("settings").display())));
    assert_eq!(home.json(&["service", "stop"])["state"], "stopped");
}

/// A node of its own could still hold the home's lock when the service starts.
#[test]
fn installing_makes_the_home_without_a_node_and_refuses_another_folder() {
    let world = world_with_systemd();
    std::fs::create_dir(world.path("papers")).unwrap();
    world.image("papers/a.bmp", 1);
    assert_eq!(world.home("papers").run(&["service", "install"], "").code, 5);
    assert_eq!(world.path("papers").read_dir().unwrap().count(), 1);

    // Without `systemctl` nothing is started, so only the command itself could have made a database.
    std::fs::remove_file(world.path("system/bin/systemctl")).unwrap();
    assert_eq!(world.home("alice").run(&["service", "install"], "").code, 5);
    assert!(world.path("alice/lock").exists() && !world.path("alice/calotype.db").exists());
}

/// Puts a script in the place of the browser, which copies the page that it gets to the file `opened`. Gives `command` a screen.
fn with_browser<'a>(world: &World, command: &'a mut Command) -> &'a mut Command {
    let script = format!("#!/bin/sh\ncommand -p cp \"$1\" '{}'\n", world.path("opened").display());
    let mut write = Command::new("sh");
    write.args(["-c", r#"printf %s "$1" >"$0" && command -p chmod +x "$0""#]);
    assert!(write.arg(world.path("system/bin/xdg-open")).arg(script).status().unwrap().success());

    let path = format!("{}:{}", world.path("system/bin").display(), std::env::var("PATH").unwrap());
    command.env("PATH", path).env("DISPLAY", "none")
}

/// Waits until the browser is started, and checks that its link pairs it.
fn follow_opened_link(world: &World) {
    let read_page = || std::fs::read_to_string(world.path("opened")).ok().filter(|page| page.ends_with('\n'));
    let page = wait_for("the browser", read_page);
    std::fs::remove_file(world.path("opened")).unwrap();

    let link = page.split_once("url=http://").unwrap().1.split_once('"').unwrap().0;
    let (host, query) = link.split_once('/').unwrap();
    let mut stream = TcpStream::connect(host).unwrap();
    write!(stream, "GET /{query} HTTP/1.1\r\nHost: {host}\r\nConnection: close\r\n\r\n").unwrap();

    let mut answer = String::new();
    stream.read_to_string(&mut answer).unwrap();
    assert!(answer.to_lowercase().contains("set-cookie"), "{answer}");
}

#[test]
fn the_launcher_opens_the_gallery_also_of_a_stopped_service_and_is_removed() {
    if !are_installed(&["gio"]) {
        return;
    }
    let world = world_with_systemd();
    let home = world.home("Zoë & Al's");
    let _removes = Removes(&home);
    let entry = home.json(&["service", "install"])["launcher"].as_str().unwrap().to_owned();
    assert!(std::fs::read_to_string(&entry).unwrap().contains("\nName=calotype (Zoë & Al's)\n"));

    let click = || {
        let own = home.command(&[]);
        let variables = own.get_envs().filter_map(|(name, value)| Some((name, value?)));
        let mut gio = Command::new("gio");
        gio.env_clear().envs(variables).args(["launch", &entry]);

        // The output ends only when calotype does, so this also shows that no process stays.
        let output = with_browser(&world, &mut gio).output().unwrap();
        assert!(output.status.success() && output.stdout.is_empty(), "{output:?}");
        follow_opened_link(&world);
    };
    click();

    let lock = std::fs::read_to_string(world.path("Zoë & Al's/service/lock")).unwrap();
    kill_process(Pid::from_raw(lock.trim().parse().unwrap()).unwrap(), Signal::TERM).unwrap();
    wait_for_state(&home, "stopped");
    click();
    assert_eq!(home.json(&["service"])["state"], "running");

    home.ok(&["service", "remove"]);
    for folder in ["applications", "icons/hicolor/scalable/apps"] {
        assert_eq!(world.path(".local/share").join(folder).read_dir().unwrap().count(), 0);
    }
}

#[test]
fn without_a_service_the_first_click_serves_the_gallery_and_the_second_only_opens_it() {
    let world = world_with_systemd();
    let home = world.home("alice");
    assert!(home.run(&["service", "open"], "").err.contains("no screen"));

    let mut command = home.command(&["service", "open"]);
    let _first = Up::not_ready(with_browser(&world, &mut command).capture_output().spawn().unwrap());
    follow_opened_link(&world);
    assert!(command.status().unwrap().success());
    follow_opened_link(&world);

    std::fs::write(world.path("system/bin/xdg-open"), "#!/bin/sh\nexit 3\n").unwrap();
    let failed = command.stderr(std::process::Stdio::piped()).output().unwrap();
    assert!(String::from_utf8_lossy(&failed.stderr).contains("no browser opens"), "{failed:?}");
}

#[test]
fn a_node_that_cannot_start_and_a_moved_program_are_told() {
    let world = world_with_systemd();
    let alice = world.home("alice");
    let _removes = Removes(&alice);
    assert_eq!(world.up("alice", &["--register"]).end(), 0);
    let failed = alice.run(&["service", "install", "--album", "nowhere"], "");
    assert!(failed.code == 7 && failed.err.contains("nowhere"), "{}", failed.err);

    // It is installed by the link in the PATH, as that outlasts an update.
    let link = world.path("system/bin/calotype");
    std::os::unix::fs::symlink(env!("CARGO_BIN_EXE_calotype"), &link).unwrap();
    let path = format!("{}:{}", world.path("system/bin").display(), std::env::var("PATH").unwrap());
    assert!(alice.command(&["service", "install"]).env("PATH", path).output().unwrap().status.success());
    assert_eq!(alice.json(&["service"])["problem"], Value::Null);
    assert!(
        std::fs::read_to_string(world.path("alice/service/launch.json")).unwrap().contains("HF_ENDPOINT")
    );
    std::fs::remove_file(link).unwrap();
    assert!(alice.ok(&["service"]).contains("its program was moved"));
}

#[test]
fn the_first_invitation_at_the_prompt_offers_it() {
    let world = world_with_systemd();
    let alice = world.home("alice");
    let _removes = Removes(&alice);
    assert_eq!(world.trip(&["alice"]).remove(0).end(), 0);
    let script = alice.run(&[], "/invite\n");
    // "service" is also one of the words that codes are made of.
    let offers = |line: &str| line.contains("service") && !line.starts_with("your guest types");
    assert!(script.code == 0 && !script.err.lines().any(offers), "{}", script.err);

    let mut person = Person::sit(&world, "alice");
    person.line("");
    person.does("/invite --no-input", "your guest types");
    // A question would throw away what is typed ahead. The line editor itself takes only the first 1,024 bytes of it.
    person.does(&format!("/invite\r{}\x15/members", " ".repeat(1100)), "owner");
    person.types("/invite\r");
    person.until("the question", |screen| screen.text(screen.row).ends_with("[y/N]"));
    person.types("y\r");
    person.above("the service takes over");
    person.line("");
    person.types("/quit\r");
    assert_eq!(person.ends(), 0);
    wait_for_state(&alice, "running");

    alice.ok(&["service", "remove"]);
    let mut person = Person::sit(&world, "alice");
    person.line("");
    person.does("/invite", "your guest types");
    person.line("");
}
