//! Finds the person whom a typed name means.

use crdt::note::people::Person;

use crate::arguments::note_texts::checked_name;
use crate::prelude::*;

/// Errors: `not_found`, with the name that may be meant.
pub fn person_named<'a>(album: &'a Album, typed: &str) -> Result<&'a Person> {
    let (people, name) = (album.people(), checked_name(typed)?);
    people.named(&name).ok_or_else(|| {
        let hint = match people.once_named(&name) {
            Some(renamed) => format!("that person is now called {}", renamed.name).into(),
            None => {
                did_you_mean(&name, &all_names(album), "\0/people lists them, \0/namePerson names somebody")
            }
        };
        Failure::new(Code::NotFound, format!("nobody in {} is called {name:?}", album.name()), hint)
    })
}

pub fn all_names(album: &Album) -> Vec<String> {
    album.people().all().iter().filter(|it| !it.files.is_empty()).map(|it| it.name.clone()).collect()
}
