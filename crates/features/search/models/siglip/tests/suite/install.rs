//! Downloads from a local server that is honest or not, and copies from a folder.

use std::path::Path;
use std::sync::Mutex;
use std::time::Duration;

use messages::Code;
use runner::{Files, ModelFile};
use siglip::{Model, Route, Setup, tiny};
use tempfile::TempDir;

use crate::hub::{Behaviour, Hub};

const WEIGHTS: &str = "model.safetensors";

struct Bench {
    hub: Hub,
    model: Model,
    cache: TempDir,
}

fn model_at(endpoint: &str, cache: &Path) -> Model {
    let (test_id, retry_pause) = (Some("colours".into()), Duration::from_millis(1));
    Model::new(Setup { endpoint: endpoint.into(), cache: cache.into(), test_id, retry_pause, ..Setup::own() })
}

fn weights_bytes() -> u64 {
    tiny::files()[1].1.len() as u64
}

impl Bench {
    fn new(behaviour: Behaviour) -> Bench {
        let (hub, cache) = (Hub::start(), TempDir::new().unwrap());
        hub.behave(behaviour);
        Bench { model: model_at(&format!("{}/", hub.url()), cache.path()), hub, cache }
    }

    async fn download(&self) -> Result<(), (Code, String)> {
        self.model
            .files()
            .download_by(&Route::default(), |_, _| {}, |_| {})
            .await
            .map_err(|failure| (failure.code, failure.message))
    }

    /// The bytes from which the weights were asked for.
    fn starts(&self) -> Vec<u64> {
        self.hub.requests().into_iter().filter(|(name, _)| name == WEIGHTS).map(|(_, start)| start).collect()
    }

    fn assert_installed(&self) {
        assert_eq!((self.model.files().is_installed(), self.model.files().missing_bytes()), (true, 0));
        for (name, content) in tiny::files() {
            assert!(std::fs::read(self.model.files().folder().join(name)).unwrap() == content, "{name}");
        }
    }
}

#[tokio::test]
async fn the_size_is_known_before_and_the_files_are_fetched_once() {
    let bench = Bench::new(Behaviour::Honest);
    let size = bench.model.files().missing_bytes();
    assert_eq!(size, tiny::files().iter().map(|(_, content)| content.len() as u64).sum::<u64>());
    assert_eq!(bench.model.text_vector("red").await, Err(siglip::not_installed()));
    let mut steps = Vec::new();
    bench
        .model
        .files()
        .download_by(&Route::default(), |done, total| steps.push((done, total)), |_| {})
        .await
        .unwrap();
    assert!(steps.is_sorted() && steps[0] == (0, size) && steps.ends_with(&[(size, size)]), "{steps:?}");
    bench.assert_installed();
    bench.download().await.unwrap();
    assert_eq!(bench.hub.requests().len(), 2);
}

#[tokio::test]
async fn a_cut_download_goes_on_by_itself_while_it_gets_further() {
    let bench = Bench::new(Behaviour::CutEvery(200_000));
    bench.download().await.unwrap();
    bench.assert_installed();
    assert_eq!(bench.starts(), (0..weights_bytes()).step_by(200_000).collect::<Vec<_>>());
}

#[tokio::test]
async fn a_download_that_stays_cut_is_resumed_later() {
    for later in [Behaviour::Honest, Behaviour::IgnoreRange(usize::MAX)] {
        let bench = Bench::new(Behaviour::CutAt(1000));
        let (code, message) = bench.download().await.unwrap_err();
        assert!(code == Code::Unreachable && message.contains("was cut off after"), "{message}");
        assert_eq!(
            (bench.model.files().is_installed(), bench.model.files().missing_bytes()),
            (false, weights_bytes() - 1000)
        );
        bench.hub.behave(later);
        bench.download().await.unwrap();
        bench.assert_installed();
        assert_eq!(bench.starts(), [0, 1000, 1000]);
    }
}

#[tokio::test]
async fn a_server_that_starts_over_and_cuts_is_not_asked_for_ever() {
    let bench = Bench::new(Behaviour::IgnoreRange(1000));
    assert_eq!(bench.download().await.unwrap_err().0, Code::Unreachable);
    assert_eq!(bench.starts(), [0, 1000]);
}

#[tokio::test]
async fn one_download_runs_at_a_time_and_a_dropped_one_is_resumed() {
    let bench = Bench::new(Behaviour::StallAt(1000));
    let second = async {
        while bench.model.files().missing_bytes() != weights_bytes() - 1000 {
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
        model_at(bench.hub.url(), bench.cache.path())
            .files()
            .download_by(&Route::default(), |_, _| {}, |_| {})
            .await
    };
    tokio::select! {
        first = bench.download() => panic!("{first:?}"),
        second = second => assert_eq!(second.unwrap_err().code, Code::Busy),
    }
    bench.hub.behave(Behaviour::Honest);
    bench.download().await.unwrap();
    bench.assert_installed();
    assert_eq!(bench.starts(), [0, 1000]);
}

#[tokio::test]
async fn wrong_bytes_are_not_kept() {
    for behaviour in [Behaviour::Wrong, Behaviour::Endless] {
        let bench = Bench::new(behaviour);
        let (code, message) = bench.download().await.unwrap_err();
        assert!(code == Code::Damaged && message.contains("SHA-256"), "{behaviour:?}: {message}");
        assert_eq!(bench.model.files().missing_bytes(), weights_bytes());
        bench.hub.behave(Behaviour::Honest);
        bench.download().await.unwrap();
        bench.assert_installed();
    }
}

#[tokio::test]
async fn a_refusal_is_told_with_its_status() {
    for (status, expected) in
        [(403, Code::Denied), (404, Code::NotFound), (429, Code::Busy), (503, Code::Unreachable)]
    {
        let (code, message) = Bench::new(Behaviour::Refuse(status)).download().await.unwrap_err();
        assert!(code == expected && message.contains(&format!("answers {status}")), "{message}");
    }
}

#[tokio::test]
async fn an_overloaded_server_is_waited_for() {
    for (times, status, headers, pauses_ms, code) in [
        (5, 503, "", &[1, 2, 4, 8, 16][..], None),
        (6, 503, "", &[1, 2, 4, 8, 16], Some(Code::Unreachable)),
        (2, 0, "", &[1, 2], None),
        (1, 429, "RateLimit: \"resolvers\";r=0;t=1\r\n", &[1000], None),
        (1, 429, "Retry-After: 601\r\n", &[], Some(Code::Busy)),
    ] {
        let (bench, pauses) =
            (Bench::new(Behaviour::Overloaded(times, status, headers)), Mutex::new(Vec::new()));
        let waiting = |pause: Duration| pauses.lock().unwrap().push(pause.as_millis());
        let result = bench.model.files().download_by(&Route::default(), |_, _| {}, waiting).await;
        assert_eq!(
            (result.err().map(|failure| failure.code), bench.model.files().is_installed()),
            (code, code.is_none())
        );
        assert_eq!(pauses.into_inner().unwrap(), pauses_ms);
    }
}

#[tokio::test]
async fn a_login_page_costs_nothing_that_was_fetched() {
    let bench = Bench::new(Behaviour::CutAt(1000));
    bench.download().await.unwrap_err();
    bench.hub.behave(Behaviour::Page);
    assert!(bench.download().await.unwrap_err().1.contains("login page"));
    assert_eq!(bench.model.files().missing_bytes(), weights_bytes() - 1000);
}

#[tokio::test]
async fn ten_redirects_are_followed() {
    Bench::new(Behaviour::Redirect(10)).download().await.unwrap();
    assert!(Bench::new(Behaviour::Redirect(11)).download().await.unwrap_err().1.contains("redirects"));
}

#[tokio::test]
async fn an_endpoint_must_be_an_address() {
    let cache = TempDir::new().unwrap();
    let failure = model_at("a mirror", cache.path())
        .files()
        .download_by(&Route::default(), |_, _| {}, |_| {})
        .await
        .unwrap_err();
    assert!(failure.code == Code::Usage && failure.message.contains("HF_ENDPOINT"), "{failure}");
}

#[tokio::test]
async fn files_from_a_folder_are_checked_too() {
    let (bench, source) = (Bench::new(Behaviour::CutAt(1000)), TempDir::new().unwrap());
    let copy = async || bench.model.files().copy_from(source.path(), |_, _| {}).await;
    assert_eq!(copy().await.unwrap_err().code, Code::NotFound);
    tiny::write(source.path()).unwrap();
    let failure = bench.model.files().copy_from(&source.path().join(WEIGHTS), |_, _| {}).await.unwrap_err();
    assert!(failure.message.ends_with("is not a folder"), "{failure}");
    for (bytes, cause) in [(5, "it has 5 bytes"), (weights_bytes(), "SHA-256")] {
        std::fs::write(source.path().join(WEIGHTS), vec![0; bytes as usize]).unwrap();
        let failure = copy().await.unwrap_err();
        assert!(failure.code == Code::Damaged && failure.message.contains(cause), "{failure}");
        assert!(!bench.model.files().is_installed());
    }
    // What a cut download has left does not get in the way.
    bench.download().await.unwrap_err();
    tiny::write(source.path()).unwrap();
    copy().await.unwrap();
    bench.assert_installed();
}

#[tokio::test]
async fn the_publisher_is_asked_only_for_what_the_hub_does_not_give() {
    for behaviour in [Behaviour::Refuse(404), Behaviour::Wrong, Behaviour::CutAt(1000)] {
        let (bench, publisher) = (Bench::new(behaviour), Hub::start());
        let setup =
            Setup { endpoint: bench.hub.url().into(), cache: bench.cache.path().into(), ..Setup::own() };
        let files = tiny::files().map(|(name, content)| ModelFile {
            at_publisher: Some("zoo"),
            ..ModelFile::with_content(name, &content, "hub")
        });
        let files =
            Files::new(&setup, "tiny", files.into(), "calotype index").with_publisher(publisher.url());
        publisher.behave(Behaviour::Wrong);
        let message = files.download_by(&Route::default(), |_, _| {}, |_| {}).await.unwrap_err().message;
        assert!(message.contains(bench.hub.url()) && message.contains(publisher.url()), "{message}");
        publisher.behave(Behaviour::Honest);
        files.download_by(&Route::default(), |_, _| {}, |_| {}).await.unwrap();
        bench.assert_installed();
        assert!(publisher.requests().iter().all(|(name, _)| name == WEIGHTS));
    }
}
