//! A process of the model. It loads one half of it: that for pictures, or that for texts.

use std::ffi::OsString;
use std::io;
use std::path::Path;
use std::process::ExitCode;

use runner::{Files, Setup, wire};

use crate::edition::{Edition, TOKENIZER, WEIGHTS};
use crate::network::{PictureTower, TextTower, Tokenizer, Weights};
use crate::{Vector, tiny};

/// The hidden argument that makes the program a process of the model. After it come the names of an [`Input`] and an edition,
/// and the folder of the models.
pub(crate) const ARGUMENT: &str = "--run-model";
/// The hidden argument that writes the files of the [`tiny`] model into a folder, for tests that are not written in Rust.
const ARGUMENT_WRITE_TINY: &str = "--write-test-model";
/// The matrices are too small to keep more threads busy.
const THREADS_MAX: usize = 8;

/// What a process makes vectors of.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Input {
    Pictures,
    Texts,
}

impl Input {
    pub(crate) fn name(self) -> &'static str {
        match self {
            Input::Pictures => "pictures",
            Input::Texts => "texts",
        }
    }

    pub(crate) fn named(name: &str) -> Option<Input> {
        [Input::Pictures, Input::Texts].into_iter().find(|input| input.name() == name)
    }
}

/// Runs the model if this process was started for that, and returns its exit code. `None` for all other processes. `arguments`
/// are those of the process; the first one is the name of the program.
pub fn run(arguments: impl IntoIterator<Item = OsString>) -> Option<ExitCode> {
    let arguments: Vec<OsString> = arguments.into_iter().skip(1).collect();
    match &arguments[..] {
        [first, input, edition, cache] if first == ARGUMENT => {
            let (input, edition) = (Input::named(input.to_str()?)?, Edition::named(edition.to_str()?)?);
            Some(serve(input, &edition.files(&Setup { cache: cache.into(), ..Setup::own() })))
        }
        [first, folder] if first == ARGUMENT_WRITE_TINY => {
            Some(tiny::write(Path::new(folder)).map_or(ExitCode::FAILURE, |()| ExitCode::SUCCESS))
        }
        _ => None,
    }
}

fn serve(input: Input, files: &Files) -> ExitCode {
    // A person waits for a text, but seldom for a picture.
    if input == Input::Pictures {
        platform::process::lower_this_process();
    }
    let load = || files.load(|folder| Tower::read(input, folder));
    runner::child::serve(THREADS_MAX, load, |tower, question| {
        Ok(tower.vector(question)?.map(|vector| vector.as_bytes().to_vec()))
    })
}

/// One half of the model.
enum Tower {
    Pictures(Box<PictureTower>),
    Texts(Box<TextTower>, Tokenizer),
}

impl Tower {
    fn read(input: Input, folder: &Path) -> io::Result<Tower> {
        let weights = Weights::open(&folder.join(WEIGHTS))?;
        Ok(match input {
            Input::Pictures => Tower::Pictures(Box::new(PictureTower::load(&weights)?)),
            Input::Texts => {
                let tokenizer = Tokenizer::parse(&std::fs::read(folder.join(TOKENIZER))?)?;
                Tower::Texts(Box::new(TextTower::load(weights)?), tokenizer)
            }
        })
    }

    fn vector(&self, question: &[u8]) -> io::Result<Option<Vector>> {
        let output = match self {
            Tower::Pictures(tower) => {
                let (width, rgb) = wire::decode_picture(question)?;
                tower.run(width, rgb)
            }
            Tower::Texts(tower, tokenizer) => tokenizer
                .tokens(&String::from_utf8_lossy(question))
                .map(|tokens| tower.run(&tokens))
                .transpose()?,
        };
        Ok(output.and_then(|floats| Vector::from_floats(&floats)))
    }
}
