//! Finding pictures by words: a [`Catalog`] of what is known of them is searched for a [`Query`].

mod calendar;
mod catalog;
mod chinese;
mod clauses;
mod dates;
mod field;
mod fold;
mod forms;
mod meaning;
mod periods;
mod query;
mod search;
mod spans;
#[cfg(test)]
mod tests;
mod vocabulary;

pub use catalog::{Catalog, Texts};
pub use dates::date_in_words;
pub use field::{Field, Fields};
pub use fold::fold;
pub use meaning::{Quality, Rater};
pub use query::{Query, QueryError};
pub use search::{Answer, Explanation, Hit, Reading};
