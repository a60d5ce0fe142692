//! A photo is one thing, however many files, versions and albums it has.

mod model;
mod random;
mod stories;

use serde_json::Value;
use testkit::Home;

fn words(line: &str) -> Vec<&str> {
    line.split(' ').collect()
}

fn json(home: &Home<'_>, line: &str) -> Value {
    home.json(&words(line))
}

/// All that a command prints. It must succeed.
fn says(home: &Home<'_>, line: &str) -> String {
    let run = home.run(&words(line), "");
    assert_eq!(run.code, 0, "{line}: {run:?}");
    run.out + &run.err
}

/// The names in a list of images, sorted.
fn names(home: &Home<'_>, line: &str) -> Vec<String> {
    let list = json(home, line);
    let images = list["images"].as_array().unwrap().iter();

    let mut names: Vec<String> = images.map(|image| image["name"].as_str().unwrap().to_owned()).collect();
    names.sort();
    names
}
