//! The prompt as a person has it: the binary on a pseudo-terminal, keys typed and the screen read. Every wait is for a
//! text or a state of the terminal, with a deadline.

use std::process::Command;
use std::time::Instant;

use crate::world::terminal::Person;
use crate::world::{self, PATIENCE, World, wait_for};
use cli::api::Command as _;
use cli::api::{Chat, Say};
use rustix::process::Signal;

/// Alice is half-way through a line when bob says something: it appears above, and her line is as it was. Tab finishes
/// the image's name. Ctrl-C takes back a line, then ends a command that waits for a bob who is away, and nothing else:
/// she goes on at the same prompt, in the same process, until Ctrl-D.
#[test]
fn a_sitting_at_the_prompt() {
    let world = World::new();
    let mut peers = world.trip(&["alice", "bob"]);
    world.image("harbour at night.jpg", 1);
    world.home("alice").ok(&["add-image", "harbour at night.jpg"]);
    world.sync(&["alice", "bob"]);
    assert_eq!(peers.remove(0).end(), 0);
    let bob = peers[0].control();

    let mut alice = Person::sit(&world, "alice");
    alice.above("/help lists the commands");
    alice.line("");

    // News above the half-typed line, which is drawn again with its prompt; the prompt itself follows the peers.
    alice.types("/rateImage ha");
    alice.until("bob in the prompt", |screen| {
        screen.text(screen.row).starts_with("alice@trip (1 peer) > /rateImage ha")
    });
    wait_for("a link", || (bob.status().peers == 1).then_some(()));
    alice.line("/rateImage ha");
    bob.ask(Say::new(None, "what a view").into()).unwrap();
    alice.above("what a view");
    alice.line("/rateImage ha");
    // A name with spaces comes quoted.
    alice.types("\t");
    alice.line("/rateImage 'harbour at night.jpg'");
    alice.types("4\r");
    alice.above("rated harbour at night.jpg 4");
    alice.line("");

    // Ctrl-C at the prompt takes the line back; twice where nothing is typed, it says how to leave.
    alice.types("/removeImage har");
    alice.line("/removeImage har");
    alice.types("\x03");
    alice.above("/removeImage har");
    alice.line("");
    assert!(!alice.screen.has("ends the prompt"));
    alice.types("\x03");
    alice.until("a second prompt", |screen| {
        let [this, before] = [0, 1].map(|up| screen.text(screen.row - up));
        this == before && this.ends_with('>')
    });
    alice.types("\x03");
    alice.above("Ctrl-D or /quit ends the prompt");
    alice.line("");

    // A command that looks, again and again on a screen of its own; what changes something is refused.
    alice.types("/watch 100ms /status\r");
    alice.until("the other screen", |screen| {
        screen.has("every 100 ms, q ends") && screen.has("user         alice")
    });
    bob.ask(Say::new(None, "not over it").into()).unwrap();
    alice.types("q");
    alice.above("not over it");
    alice.line("");
    alice.types("/watch 1s /removeImage 'harbour at night.jpg'\r");
    alice.above("/removeImage cannot be repeated");
    alice.line("");

    // Bob is away for a moment: whoever waits for him may stop waiting.
    peers[0].signal(Signal::STOP);
    alice.types(&format!("/addImage late.jpg {} 5\r", "11".repeat(32)));
    alice.above("added");
    alice.line("");
    // She pastes two lines. Ctrl-C during the first one ends both.
    alice.types("\x1b[200~/sync --timeout 55s\n/removeImage late.jpg\x1b[201~\r");
    alice.above("/sync --timeout 55s");
    alice.is_at_work();
    alice.types("\x03");
    alice.above("stopped; what was done by then stays");
    alice.line("");
    assert!(!alice.screen.has("removed late.jpg"));
    peers[0].signal(Signal::CONT);
    wait_for("her image", || bob.names().contains(&"late.jpg".to_owned()).then_some(()));
    alice.types("/status -v\r");
    alice.above(&format!("process      {}", alice.child.id()));
    alice.line("");
    alice.types("\x04");
    assert_eq!(alice.ends(), 0);
}

/// Tab knows who and what lives in the album. Nothing disturbs a password. An import that is stopped says what it did. The
/// node dies under the prompt, which takes its place, the half-typed line untouched; the history has all but secrets. A
/// terminal of 20 columns is enough.
#[test]
fn whatever_happens_the_prompt_stays() {
    let world = World::new();
    let mut peers = world.trip(&["alice", "bob"]);
    world.image("harbour at night.jpg", 1);
    world.home("alice").ok(&["add-image", "harbour at night.jpg"]);
    world.sync(&["alice", "bob"]);
    let bob = peers[1].control();
    let mut alice = Person::sit(&world, "alice");
    alice.above("shared with another running calotype");
    alice.line("");

    alice.tab("/removeUser b", "/removeUser bob");
    alice.tab("/rateImage --album tr", "/rateImage --album trip");
    alice.tab("/rateImage --album trip har", "/rateImage --album trip 'harbour at night.jpg'");
    alice.tab("/filter x sepia+blu", "/filter x sepia+blur:2");
    alice.tab("/filter x --a", "/filter x --a");
    alice.tab("/save x harbour", "/save x harbour\\ at\\ night.jpg");
    alice.does("/removeImage 'harbour at night.jpg'", "removed harbour at night.jpg");
    alice.tab("/rateImage h", "/rateImage h");
    alice.tab("/restore h", "/restore 'harbour at night.jpg'");
    alice.does("/undo", "does it again");
    alice.line("");
    alice.types("/removeUser bbo\r");
    alice.line("/removeUser bob");
    alice.types("\x15");
    alice.line("");
    alice.does("/filter x blr", "did you mean blur?");

    // What bob says meanwhile comes after the password, and not into its line.
    alice.types("/login alice\r");
    alice.until("the question", |screen| screen.text(screen.row) == "Password of alice:");
    bob.ask(Say::new(None, "nothing to see here").into()).unwrap();
    let of_alice = peers[0].control();
    wait_for("his words", || {
        let chat = of_alice.ask(Chat::default().in_current_album().into());
        format!("{chat:?}").contains("nothing to see here").then_some(())
    });
    alice.types("a password of tests\r");
    alice.above("logged in as alice");
    alice.above("nothing to see here");
    alice.line("");
    assert!((0..alice.screen.row).any(|row| alice.screen.text(row) == "Password of alice:"));
    assert!(!alice.screen.has("a password of tests"));

    // So many pictures take a while even on a fast computer: there is a meter, and Ctrl-C keeps what was looked at.
    std::fs::create_dir(world.path("many")).unwrap();
    let mut picture = world::bitmap(500, 500);
    for i in 0..250u8 {
        *picture.last_mut().unwrap() = i;
        std::fs::write(world.path("many").join(format!("{i}.bmp")), &picture).unwrap();
    }
    alice.types("/addImage many\r");
    alice.until("a meter that moves", |screen| {
        let meter = screen.text(screen.row);
        meter.starts_with("importing ") && !meter.starts_with("importing 0 of")
    });
    alice.types("\x03");
    alice.above(" not looked at");
    alice.above("stopped; what was done by then stays");
    alice.line("");
    let names = of_alice.names().len();
    assert!(names > 1 && names < 251, "{names}");

    // The node dies: the prompt is its node now.
    alice.types("/rateImage 'harb");
    alice.line("/rateImage 'harb");
    peers.remove(0).kill();
    alice.above("this prompt is its node now");
    alice.line("/rateImage 'harb");
    alice.types("our at night.jpg' 4\r");
    alice.above("rated harbour at night.jpg 4");
    alice.line("");
    alice.types("/status -v\r");
    alice.above(&format!("process      {}", alice.child.id()));
    alice.line("");

    // The history is searched; it has the login, not the password.
    alice.types("\x12/filter x");
    alice.until("what was found", |screen| screen.text(screen.row).contains("/filter x blr"));
    alice.types("\x07");
    alice.line("");
    let history = std::fs::read_to_string(world.path("alice").join("history")).unwrap();
    assert!(history.contains("/login alice\n/addImage many\n") && !history.contains("password"));

    // Twenty columns, then wide again.
    alice.resize(20);
    alice.types("\r");
    alice.until("a short prompt", |screen| screen.text(screen.row) == "alice@trip >");
    alice.types("/rateImage ha\t");
    alice.until("a folded line", |screen| {
        let above = screen.text(screen.row.saturating_sub(2)) + &screen.text(screen.row.saturating_sub(1));
        let all = above + &screen.text(screen.row);
        all.contains("/rateImage 'harbour at night.jpg'")
    });
    alice.types("\x15/status -v\r");
    alice.until("the state", |screen| screen.has("on disk  ") && screen.text(screen.row) == "alice@trip >");
    alice.resize(120);
    alice.types("\r");
    alice.line("");
    alice.types("/quit\r");
    assert_eq!(alice.ends(), 0);
}

#[test]
fn the_one_line_that_was_meant_stands_in_the_input() {
    let world = World::new();
    let _peers = world.trip(&["alice"]);
    let home = world.home("alice");
    world.image("lake.bmp", 1);
    let mut alice = Person::sit(&world, "alice");
    alice.line("");
    alice.does("/ADDIMAGE lake.bmp", "added");

    for (typed, meant, reply) in [
        ("/rate laek.bmp 4", "/rate lake.bmp 4", "rated lake.bmp 4"),
        ("/info ./lake.bmp", "/info lake.bmp", "lake.bmp"),
        ("/ls --revrse", "/ls --reverse", "lake.bmp"),
        ("/rm lake", "/removeImage lake.bmp", "removed lake.bmp"),
    ] {
        let digest = home.digest();
        alice.types(&format!("{typed}\r"));
        alice.line(meant);
        assert_eq!(home.digest(), digest, "{typed}");

        alice.blank();
        alice.does("", reply);
    }

    // After a paste, Enter runs nothing.
    alice.does("/bye\r/list", "not run: /list");

    // These need no second Enter.
    alice.types("/create lakes\r");
    alice.above("created lakes");
    alice.does("/enter trip", "taken as /enterAlbum trip");
    alice.types("/q\r");
    assert_eq!(alice.ends(), 0);
}

#[test]
fn the_list_of_tab_survives_a_wrapped_line() {
    let world = World::new();
    let _peers = world.trip(&["alice"]);
    let folder = "f".repeat(70);
    std::fs::create_dir(world.path(&folder)).unwrap();
    world.image(&format!("{folder}/one.bmp"), 1);
    world.image(&format!("{folder}/two.bmp"), 2);
    let mut alice = Person::start(&world.home("alice").command(&[]), 80, 24);
    alice.line("");

    // The last letters appear only after the line was drawn again below the list.
    alice.types(&format!("/addImage {folder}/\t\tzz"));
    alice.until("the end of the line", |screen| screen.text(screen.row).ends_with("/zz"));
    assert!(alice.screen.has("one.bmp") && alice.screen.has("two.bmp"));
}

/// A command whose slash was forgotten is said to nobody. The refusal has the line that says it and the one that runs it,
/// and the up arrow brings them back.
#[test]
fn a_forgotten_slash_tells_nobody() {
    let world = World::new();
    let peers = world.trip(&["alice", "bob"]);
    let bob = peers[1].control();
    let mut alice = Person::sit(&world, "alice");
    alice.above("/help lists the commands");
    alice.line("");
    alice.does("getImages", "commands begin with a slash: /getImages");
    alice.types("\x1b[A");
    alice.line("/getImages");
    alice.types("\x15");
    alice.line("");
    alice.does("open sunset.jpg", "/say open sunset.jpg (the up arrow brings both back)");
    alice.types("\x1b[A");
    alice.line("/open sunset.jpg");
    alice.types("\x1b[A");
    alice.line("/say open sunset.jpg");
    alice.types("\r");
    alice.line("");
    wait_for("her words", || {
        let chat = bob.ask(Chat::default().in_current_album().into());
        let chat: cli::api::ChatLines = chat.unwrap().take().unwrap();
        let said: Vec<&str> = chat.lines.iter().map(|line| line.text.as_str()).collect();
        assert!(said.is_empty() || said == ["open sunset.jpg"], "{said:?}");
        (!said.is_empty()).then_some(())
    });
    alice.types("exit\r");
    alice.above("commands begin with a slash: /quit");
    alice.line("");
    alice.types("/exit\r");
    assert_eq!(alice.ends(), 0);
}

/// Ctrl-Z gives the terminal back to the shell as it was; fg finds the half-typed line.
#[test]
fn a_prompt_that_is_stopped_goes_on() {
    let world = World::new();
    let _peers = world.trip(&["alice"]);
    let calotype = world.home("alice").command(&["--color", "never"]);
    let mut shell = Command::new("sh");
    shell
        .args(["-c", "set -m; \"$@\"; command -p stty -a; fg", "sh"])
        .arg(calotype.get_program())
        .args(calotype.get_args())
        .current_dir(calotype.get_current_dir().unwrap());
    shell.envs(calotype.get_envs().filter_map(|(name, value)| Some((name, value?))));
    let mut alice = Person::start(&shell, 120, 40);
    alice.above("/help lists the commands");
    alice.line("");
    alice.types("/rateImage ha");
    alice.line("/rateImage ha");
    alice.types("\x1a");
    // Each system's `stty` has its own order, and puts a `-` before the modes that are off.
    alice.until("the shell's terminal", |screen| screen.has_word("isig") && screen.has_word("icanon"));
    alice.line("/rateImage ha");
    alice.types("\x15/quit\r");
    assert_eq!(alice.ends(), 0);
}

/// A terminal that only prints: no news within a line, no escapes; what came is told once the line is done. When its input
/// is closed, the prompt ends.
#[test]
fn a_terminal_that_only_prints() {
    let world = World::new();
    let peers = world.trip(&["alice", "bob"]);
    let (of_alice, bob) = (peers[0].control(), peers[1].control());
    let mut dumb = world.home("alice").command(&[]);
    dumb.env("TERM", "dumb");
    let mut alice = Person::start(&dumb, 120, 40);
    alice.until("a prompt", |screen| screen.text(screen.row).ends_with(") >"));
    bob.ask(Say::new(None, "what a view").into()).unwrap();
    wait_for("his words", || {
        let chat = of_alice.ask(Chat::default().in_current_album().into());
        format!("{chat:?}").contains("what a view").then_some(())
    });
    alice.types("/show nothing.jpg\n");
    alice.above("no image \"nothing.jpg\"");
    // News is gathered for a moment, so it may take another line.
    let until = Instant::now() + PATIENCE;
    while !alice.screen.has("bob: what a view") {
        assert!(Instant::now() < until, "no news");
        alice.blank();
        alice.types("\n");
        alice.until("another prompt", |screen| screen.text(screen.row).ends_with(") >"));
    }
    alice.types("/watch 100ms /peers\n");
    alice.above("linked");
    alice.is_at_work();
    alice.types("\x03");
    alice.until("a prompt", |screen| screen.text(screen.row).ends_with(") >"));
    assert_eq!(alice.escaped, "");
    alice.types("\x04");
    assert_eq!(alice.ends(), 0);
}

/// A newcomer's first minute with everything mistyped: his name, his password, the code. What can be asked again is asked
/// again, and the recovery words come, once.
#[test]
fn a_newcomer_who_mistypes_gets_there() {
    let world = World::new();
    let _alice = world.trip(&["alice"]);
    let code = || {
        let made = world.home("alice").json(&["invite", "trip"]);
        made["code"].as_str().unwrap().to_owned()
    };
    let (right, number) = (code(), |code: &str| code.split('-').next().unwrap().to_owned());
    let guesses = ["abandon-ability-able", "able-ability-abandon"];
    let guesses = guesses.map(|words| format!("{}-{words}", number(&right)));
    let wrong = guesses.iter().find(|guess| **guess != right).unwrap();

    let mut bob = Person::sit(&world, "bob");
    bob.above("Type /register NAME");
    let asks = |bob: &mut Person, question: &str| {
        bob.until(question, |screen| screen.text(screen.row) == question);
    };
    let prompt = |bob: &mut Person, prompt: &str| {
        bob.until(prompt, |screen| screen.text(screen.row) == prompt);
    };
    prompt(&mut bob, "calotype >");
    bob.types(&format!("/join {wrong}\r"));
    asks(&mut bob, "Your name here, as others will see it:");
    // Ctrl-C cancels at once, without Enter.
    bob.types("b\x03");
    bob.above("cancelled");
    prompt(&mut bob, "calotype >");
    bob.types(&format!("/join {wrong}\r"));
    asks(&mut bob, "Your name here, as others will see it:");
    bob.types("b ob\r");
    bob.above("cannot be the name of a user");
    asks(&mut bob, "Your name here, as others will see it:");
    bob.types("Alice\r");
    asks(&mut bob, "Password of Alice:");
    bob.types("\r");
    bob.above("the password is empty");
    asks(&mut bob, "Password of Alice:");
    bob.types("one\r");
    asks(&mut bob, "The same again:");
    bob.types("two\r");
    bob.above("the two passwords differ");
    for question in ["Password of Alice:", "The same again:"] {
        asks(&mut bob, question);
        bob.types("three\r");
    }
    bob.above("there is an account alice already");
    asks(&mut bob, "Your name here, as others will see it:");
    bob.types("bob\r");
    bob.above("These 24 words bring your account back");
    bob.above("the code is used up now");
    prompt(&mut bob, "bob >");
    bob.types(&format!("/join {}\r", code()));
    bob.above("joined trip of alice");
    bob.until("the album", |screen| screen.text(screen.row).starts_with("bob@trip ("));
    bob.types("/quit\r");
    let (all, exit) = bob.last();
    assert_eq!(exit, 0);
    assert_eq!(all.matches("These 24 words").count(), 1, "{all}");
}
