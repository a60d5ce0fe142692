//! The model's processes: what they answer, when they end, and what it costs when one dies, hangs or finds its files damaged.

use std::process::{Command, Stdio};
use std::time::Duration;

use filters::{Channels, Raster, Samples};
use messages::Code;
use rustix::process::{Pid, Signal, getpriority_process, kill_process};
use siglip::{LOOSE_MATCH_MIN, MATCH_MIN, Model, SAME_MIN, SIMILAR_MIN, Setup, Vector};
use tempfile::TempDir;

use testkit::output::Capture as _;
use testkit::wait_for;

const RED: [u8; 3] = [220, 30, 30];
const BLUE: [u8; 3] = [30, 30, 220];

/// The tiny model, installed.
struct Installed {
    model: Model,
    folder: TempDir,
}

impl Installed {
    async fn new(change: impl FnOnce(&mut Setup)) -> Installed {
        let folder = TempDir::new().unwrap();
        assert!(
            Command::new(testkit::program())
                .arg("--write-test-model")
                .arg(folder.path())
                .status()
                .unwrap()
                .success()
        );
        let (cache, test_id) = (folder.path().join("cache"), Some("colours".into()));
        let mut setup = Setup { program: testkit::program(), cache, test_id, ..Setup::own() };
        change(&mut setup);
        let installed = Installed { model: Model::new(setup), folder };
        installed.install().await;
        installed
    }

    async fn install(&self) {
        self.model.files().copy_from(self.folder.path(), |_, _| {}).await.unwrap();
    }

    async fn text(&self, text: &str) -> Vector {
        self.model.text_vector(text).await.unwrap().unwrap()
    }

    /// The running process of this model for "pictures" or "texts".
    fn process(&self, input: &str) -> Option<Pid> {
        let arguments = format!("\0{input}\0tiny\0{}", self.folder.path().display());
        std::fs::read_dir("/proc").unwrap().flatten().find_map(|entry| {
            let line = std::fs::read_to_string(entry.path().join("cmdline")).ok()?;
            Pid::from_raw(entry.file_name().to_str()?.parse().ok()?).filter(|_| line.contains(&arguments))
        })
    }

    fn signal(&self, input: &str, signal: Signal) {
        kill_process(self.process(input).unwrap(), signal).unwrap();
    }

    fn wait_for_end(&self, input: &str) {
        wait_for("the end of the model's process", || self.process(input).is_none().then_some(()));
    }
}

/// A picture whose upper rows, out of 20, are red, and the others blue.
fn picture(red_rows: usize) -> Raster {
    let samples = [RED.repeat(30 * red_rows), BLUE.repeat(30 * (20 - red_rows))].concat();
    Raster::new(30, 20, Channels::Rgb, Samples::U8(samples)).unwrap()
}

#[tokio::test]
async fn words_fit_the_pictures_that_show_them() {
    let tiny = Installed::new(|_| {}).await;
    let mut pictures = Vec::new();
    for red_rows in [20, 3, 0] {
        pictures.push(tiny.model.picture_vector(&picture(red_rows)).await.unwrap());
    }
    let cosines = |other: &Vector| pictures.iter().map(|picture| picture.cosine(other)).collect::<Vec<_>>();
    let red = cosines(&tiny.text("Something RED!").await);
    assert!(red[0] > red[1] && red[1] >= MATCH_MIN && red[2] < LOOSE_MATCH_MIN, "{red:?}");
    for absent in ["green", "a dog", &"dog ".repeat(10_000)] {
        assert!(cosines(&tiny.text(absent).await).iter().all(|cosine| *cosine < LOOSE_MATCH_MIN));
    }
    let blue = cosines(&pictures[2]);
    assert!(blue[0] < SIMILAR_MIN && blue[1] >= SIMILAR_MIN && blue[2] >= SAME_MIN, "{blue:?}");
    assert_eq!(tiny.model.text_vector("?!").await, Ok(None));
}

#[tokio::test]
async fn a_query_does_not_wait_for_pictures_and_a_killed_process_costs_one_error() {
    let (tiny, red) = (Installed::new(|_| {}).await, picture(20));
    let first = tiny.model.picture_vector(&red).await;
    assert_eq!(getpriority_process(tiny.process("pictures")), Ok(19));
    tiny.signal("pictures", Signal::STOP);
    let search_and_kill = async {
        tiny.text("red").await;
        tiny.signal("pictures", Signal::KILL);
    };
    let (killed, ()) = tokio::join!(tiny.model.picture_vector(&red), search_and_kill);
    assert_eq!(killed.unwrap_err().message, "the model's process was ended by signal 9");
    assert_eq!(tiny.model.picture_vector(&red).await, first);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_process_that_hangs_is_ended() {
    let tiny = Installed::new(|setup| setup.patience = Duration::from_secs(1)).await;
    // On a busy machine a healthy one may take too long as well.
    while tiny.model.text_vector("red").await.is_err_and(|failure| failure.message.contains("not answered")) {
    }
    tiny.signal("texts", Signal::STOP);
    let failure = tiny.model.text_vector("red").await.unwrap_err();
    assert_eq!(failure.message, "the model's process has not answered for 1 s");
    tiny.wait_for_end("texts");
}

#[tokio::test]
async fn a_question_that_is_given_up_neither_ends_the_process_nor_answers_the_next() {
    let tiny = Installed::new(|_| {}).await;
    let (blue, process) = (tiny.text("blue").await, tiny.process("texts"));
    tiny.signal("texts", Signal::STOP);
    assert!(tokio::time::timeout(Duration::ZERO, tiny.text("red")).await.is_err());
    tiny.signal("texts", Signal::CONT);
    assert_eq!((tiny.text("blue").await, tiny.process("texts")), (blue, process));
}

#[tokio::test(flavor = "multi_thread")]
async fn an_idle_process_ends_and_comes_back() {
    let tiny = Installed::new(|setup| setup.idle_time = Duration::from_millis(50)).await;
    let first = tiny.text("red").await;
    tiny.wait_for_end("texts");
    assert_eq!(tiny.text("red").await, first);
}

/// The system closes the pipes of a process that dies.
#[tokio::test]
async fn a_process_ends_with_its_parent() {
    let tiny = Installed::new(|_| {}).await;
    let mut command = Command::new(testkit::program());
    command.args(["--run-model", "texts", "tiny"]).arg(tiny.folder.path().join("cache"));
    let mut child = command.stdin(Stdio::piped()).capture_output().spawn().unwrap();
    drop(child.stdin.take());
    assert!(wait_for("its end", || child.try_wait().unwrap()).success());
}

#[tokio::test]
async fn a_damaged_file_is_told_once_and_can_be_installed_again() {
    let tiny = Installed::new(|_| {}).await;
    for (name, mut content) in siglip::tiny::files() {
        *content.last_mut().unwrap() ^= 1;
        std::fs::write(tiny.model.files().folder().join(name), content).unwrap();
        let failure = tiny.model.text_vector("red").await.unwrap_err();
        assert!(failure.code == Code::Damaged && failure.message.contains(name), "{failure}");
        assert_eq!(tiny.model.text_vector("red").await, Err(siglip::not_installed()));
        tiny.install().await;
    }
    tiny.text("red").await;
}
