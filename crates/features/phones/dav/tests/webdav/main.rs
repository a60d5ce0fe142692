//! A share with a real folder, asked without a network. Real clients are in `peer/tests/doors/gallery/connections`.

#![allow(clippy::unwrap_used)]
#![allow(clippy::disallowed_methods, reason = "tests delete their own files")]

mod bad_input;
mod batches;
mod durability;
mod model;

use std::sync::Arc;

use axum::body::Body;
use axum::http::Request;
use axum::http::request::Parts;
use dav::{Answer, Fate, Library, Pending, Refusal, Resource, Share, Source, Tree, TreeFolder};

/// No album shows anything.
struct Empty;

impl Library for Empty {
    fn require_open(&self) -> Pending<'_, ()> {
        Box::pin(async { Ok(()) })
    }

    fn list<'a>(&'a self, _: &'a [String]) -> Pending<'a, Arc<[Resource]>> {
        Box::pin(async { Ok([].into()) })
    }

    fn send<'a>(&'a self, file: &'a Resource, _: &'a Parts) -> Pending<'a, Answer> {
        Box::pin(async {
            let Some(Source::Disk(path)) = &file.source else { return Err(Refusal::gone()) };
            Ok(Answer::new(std::fs::read(path)?.into()))
        })
    }
}

/// Its files are under `/f`, and its chunks under `/u`.
struct Server {
    tree: Option<Arc<Tree>>,
    folder: TreeFolder,
    runtime: tokio::runtime::Runtime,
    _home: tempfile::TempDir,
}

impl Server {
    fn new() -> Self {
        let home = tempfile::tempdir().unwrap();
        let folder = TreeFolder(home.path().join("connections/one"));
        folder.create().unwrap();
        let runtime = tokio::runtime::Builder::new_current_thread().enable_time().build().unwrap();
        let mut server = Server { tree: None, folder, runtime, _home: home };
        server.restart();
        server
    }

    fn restart(&mut self) {
        self.tree = None;
        self.tree = Some(Arc::new(Tree::open(self.folder.clone(), &["jpg", "mov"]).unwrap()));
    }

    fn tree(&self) -> &Tree {
        self.tree.as_ref().unwrap()
    }

    /// `head` is like `PUT /f/a|Name: value`.
    fn ask(&self, head: &str, body: impl Into<Body>) -> (u16, String) {
        let mut lines = head.split('|');
        let (method, path) = lines.next().unwrap().split_once(' ').unwrap();
        let headers = lines.map(|line| line.split_once(": ").unwrap());
        let request = headers
            .fold(Request::builder().method(method), |request, (name, value)| request.header(name, value));
        let (request, body) = request.body(body.into()).unwrap().into_parts();
        let (roots, transfers) = (vec![vec!["f".into()]], Some(vec!["u".into()]));
        let share = Share { roots, transfers, tree: self.tree.clone(), sees_albums: false, library: &Empty };
        self.runtime.block_on(async {
            let answer = async { share.answer(&dav::request::path(path)?, &request, body).await };
            let (head, body) = answer.await.unwrap_or_else(Refusal::into_answer).into_parts();
            (
                head.status.as_u16(),
                String::from_utf8(axum::body::to_bytes(body, usize::MAX).await.unwrap().into()).unwrap(),
            )
        })
    }

    #[track_caller]
    fn expect(&self, status: u16, head: &str, body: &str) -> String {
        let answer = self.ask(head, body.to_owned());
        assert_eq!(answer.0, status, "{head}: {}", answer.1);
        answer.1
    }

    /// Gives all waiting files one fate. Returns each as `NAME=CONTENT`.
    fn settle(&self, fate: Option<Fate>) -> Vec<String> {
        let batch = self.tree().next_batch().unwrap();
        let describe = |file: &dav::StagedFile| {
            format!(
                "{}={}",
                file.path.file_name().unwrap().display(),
                std::fs::read_to_string(&file.path).unwrap()
            )
        };
        let files: Vec<String> = batch.files.iter().map(describe).collect();
        self.tree().settle(batch, vec![fate; files.len()]).unwrap();
        files
    }
}

/// The texts of all elements with this name.
fn texts<'a>(xml: &'a str, element: &str) -> Vec<&'a str> {
    xml.split(&format!("<{element}>")).skip(1).map(|rest| rest.split_once('<').unwrap().0).collect()
}
