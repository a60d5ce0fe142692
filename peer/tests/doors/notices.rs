//! Notices, as dunst gets them on a bus and a screen of the test's own, and as a server at `notify_url` does.

use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::TcpListener;
use std::process::{Child, Command, Stdio};

use node::Periods;
use rustix::process::{Pid, Signal, kill_process};
use std::time::Duration;

use crate::readers::are_installed;
use crate::world::namespace::is_in_namespace;
use crate::world::output::Capture as _;
use crate::world::{PATIENCE, Up, World, wait_for};

/// Xvfb, dbus-daemon and dunst. The bus is where all peers of the world would look for it.
struct Desktop<'a> {
    world: &'a World,
    programs: Vec<Child>,
}

impl<'a> Desktop<'a> {
    fn start(world: &'a World) -> Self {
        let mut desktop = Desktop { world, programs: Vec::new() };
        let config = format!(
            "<busconfig><listen>{}</listen><policy context='default'><allow own='*'/>\
             <allow send_destination='*'/><allow receive_sender='*'/></policy></busconfig>",
            desktop.bus()
        );
        std::fs::write(world.path("bus.xml"), config).unwrap();
        std::fs::write(world.path("dunstrc"), "[global]\nmarkup = full\nstack_duplicates = false\n").unwrap();
        let display = desktop.first_line_of("Xvfb -displayfd 1 -nolisten tcp");
        desktop.first_line_of("dbus-daemon --config-file=bus.xml --print-address");
        let mut dunst = desktop.command("stdbuf -oL dunst -conf dunstrc -print");
        dunst.env("DISPLAY", format!(":{}", display.trim()));
        desktop.programs.push(
            dunst
                .stdout(std::fs::File::create(world.path("shown")).unwrap())
                .capture_errors()
                .spawn()
                .unwrap(),
        );
        wait_for("dunst", || {
            desktop.command("dunstctl count").output().unwrap().status.success().then_some(())
        });
        desktop
    }

    fn bus(&self) -> String {
        format!("unix:path={}", self.world.path("run/bus").display())
    }

    fn command(&self, line: &str) -> Command {
        let mut words = line.split(' ');
        let mut command = Command::new(words.next().unwrap());
        command.args(words).current_dir(self.world.path("")).env_clear();
        command.env("PATH", std::env::var_os("PATH").unwrap()).env("HOME", self.world.path(""));
        command.env("DBUS_SESSION_BUS_ADDRESS", self.bus());
        command
    }

    fn first_line_of(&mut self, line: &str) -> String {
        self.programs.push(self.command(line).stdout(Stdio::piped()).capture_errors().spawn().unwrap());
        let output = self.programs.last_mut().unwrap().stdout.as_mut().unwrap();
        BufReader::new(output).lines().next().unwrap().unwrap()
    }

    /// All notices so far, once there are `count`.
    fn notices(&self, count: usize) -> Vec<String> {
        wait_for("a notice", || {
            let shown = std::fs::read_to_string(self.world.path("shown")).unwrap();
            let bodies =
                shown.lines().filter_map(|line| line.trim().strip_prefix("body: '")?.strip_suffix('\''));
            Some(bodies.map(str::to_owned).collect::<Vec<_>>()).filter(|bodies| bodies.len() >= count)
        })
    }
}

impl Drop for Desktop<'_> {
    fn drop(&mut self) {
        for program in self.programs.iter_mut().rev() {
            // If it were killed, Xvfb would leave its socket behind.
            let _ = kill_process(Pid::from_child(program), Signal::TERM);
            let _ = program.wait();
        }
    }
}

/// Starts alice's peer with notices, and with a `notify_url` that leads to `server`.
fn up_with_notices(world: &World, server: &TcpListener) -> Up {
    let config = world.path("alice-config");
    std::fs::create_dir_all(config.join("calotype")).unwrap();
    let setting =
        format!("notify_url = 'http://ann:p%40ss@{}/family?priority=low'", server.local_addr().unwrap());
    std::fs::write(config.join("calotype/config.toml"), setting).unwrap();
    let variables = [("CALOTYPE_NO_DESKTOP", ""), ("XDG_CONFIG_HOME", config.to_str().unwrap())];
    let periods = Periods { notices: Duration::from_millis(50), ..Periods::USUAL };
    world.home("alice").with_periods(periods).up_with(&[], &variables)
}

/// Answers the next request with a status. Returns the lines of its head, and its body.
fn answer(server: &TcpListener, status: u16) -> (Vec<String>, String) {
    server.set_nonblocking(true).unwrap();
    let (stream, _) = wait_for("a post", || server.accept().ok());
    stream.set_read_timeout(Some(PATIENCE)).unwrap();
    let mut reader = BufReader::new(&stream);
    let head: Vec<String> =
        (&mut reader).lines().map(Result::unwrap).take_while(|line| !line.is_empty()).collect();
    let length = head.iter().find_map(|line| line.strip_prefix("content-length: ")?.parse().ok()).unwrap();
    let body = std::io::read_to_string(reader.take(length)).unwrap();
    (&stream).write_all(format!("HTTP/1.1 {status} X\r\ncontent-length: 0\r\n\r\n").as_bytes()).unwrap();
    (head, body)
}

#[test]
fn ten_thousand_collisions_in_one_sync_give_one_notice() {
    let world = World::new();
    let (alice, bob) = (world.home("alice"), world.home("bob"));
    let mut peers = world.trip(&["bob", "alice"]);
    let entries: Vec<String> =
        (1..=10_000).map(|number| format!("/addImage {number}.jpg {number:064x} 1\n")).collect();
    std::fs::write(world.path("entries"), entries.concat()).unwrap();
    let script = std::fs::File::open(world.path("entries")).unwrap();
    assert!(bob.command(&[]).stdin(script).output().unwrap().status.success());
    world.sync(&["alice", "bob"]);

    assert_eq!(peers.pop().unwrap().end(), 0);
    let server = TcpListener::bind("127.0.0.1:0").unwrap();
    let _alice = up_with_notices(&world, &server);

    // The chat lines put each of bob's captions later in the order than all of alice's.
    alice.ok(&["offline"]);
    alice.ok(&["caption", "*", "Dawn"]);
    assert_eq!(bob.run(&[], &"/say hello\n".repeat(100)).code, 0);
    bob.ok(&["caption", "*", "Dusk"]);
    alice.ok(&["online"]);
    let expected =
        "10,000 of your changes in trip lost a conflict; calotype conflicts --album=trip lists them";
    assert_eq!(answer(&server, 200).1, expected);

    // Notices keep their order, so a second one about the captions would come before this.
    world.image("new.bmp", 1);
    bob.ok(&["add-image", "new.bmp"]);
    assert_eq!(answer(&server, 200).1, "bob added 1 photo to trip");
}

#[test]
fn the_desktop_tells_of_a_burst_once_and_of_comments_while_notify_url_hangs() {
    if !are_installed(&["Xvfb", "dbus-daemon", "dbus-send", "dunst"]) {
        return;
    }
    // tokio-dbus 0.2.2 writes the user 0 as "00" in place of "30", so a bus refuses root.
    if rustix::process::getuid().is_root() && !is_in_namespace(&["--map-user=65534", "--map-group=65534"]) {
        return;
    }
    let world = World::new();
    let desktop = Desktop::start(&world);
    let (alice, bob) = (world.home("alice"), world.home("bob"));
    let mut peers = world.trip(&["bob", "alice"]);
    // The peers of tests keep off a desktop that is within their reach.
    assert!(bob.run(&["notices", "test"], "").err.contains("CALOTYPE_NO_DESKTOP"));
    assert_eq!(peers.pop().unwrap().end(), 0);
    std::fs::create_dir(world.path("many")).unwrap();
    (0..40).for_each(|seed| world.image(&format!("many/{seed}.bmp"), seed));
    bob.ok(&["add-image", "many"]);
    let silent_server = TcpListener::bind("127.0.0.1:0").unwrap();
    let up = up_with_notices(&world, &silent_server);
    assert_eq!(desktop.notices(1), ["bob added 40 photos to trip"]);

    world.image("mine.bmp", 99);
    alice.ok(&["add-image", "mine.bmp"]);
    alice.ok(&["comment", "mine.bmp", "my own"]);
    world.sync(&["alice", "bob"]);
    bob.ok(&["comment", "1.bmp", "on his own"]);
    bob.ok(&["comment", "mine.bmp", "<b>Zoë</b> &\nAl"]);
    assert_eq!(
        desktop.notices(2)[1..],
        ["bob commented on your photo in trip: &lt;b&gt;Zoë&lt;/b&gt; &amp; Al"]
    );

    // The user logs out and in again.
    drop(desktop);
    let desktop = Desktop::start(&world);
    alice.ok(&["notices", "test"]);
    assert_eq!(desktop.notices(1), ["This is how you are told of new photos"]);
    assert_eq!(up.end(), 0);
}

#[test]
fn notify_url_gets_the_notices_of_albums_that_are_on_and_is_tried_again() {
    let world = World::new();
    let (alice, bob) = (world.home("alice"), world.home("bob"));
    let mut peers = world.trip(&["bob", "alice"]);
    assert_eq!(alice.ok(&["notices", "off"]), "trip  off\n");
    bob.ok(&["create-album", "Zoë & Al"]);
    bob.ok(&["add-user", "alice"]);
    alice.ok(&["enter-album", "Zoë & Al"]);
    assert_eq!(peers.pop().unwrap().end(), 0);
    let server = TcpListener::bind("127.0.0.1:0").unwrap();
    let _up = up_with_notices(&world, &server);

    world.image("a.bmp", 1);
    bob.ok(&["add-image", "a.bmp", "--album", "trip"]);
    wait_for("the photo", || alice.ok(&["get-images", "--album", "trip"]).contains("a.bmp").then_some(()));
    bob.ok(&["add-image", "a.bmp"]);
    let (head, body) = answer(&server, 503);
    assert_eq!(body, "bob added 1 photo to Zoë & Al");
    assert_eq!(head[0], "POST /family?priority=low HTTP/1.1");
    assert!(head.contains(&"authorization: Basic YW5uOnBAc3M=".to_owned()), "{head:?}");
    assert_eq!(answer(&server, 200), (head, body));

    alice.ok(&["notices", "on", "--album", "trip"]);
    bob.ok(&["set-name", "Bob Berg"]);
    world.image("b.bmp", 2);
    bob.ok(&["add-image", "b.bmp", "--album", "trip"]);
    assert_eq!(answer(&server, 200).1, "Bob Berg added 1 photo to trip");
}
