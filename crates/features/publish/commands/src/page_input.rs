//! Reads the fields of links and web spaces that the gallery's page sends.

use remote::Credentials;

use crate::answering::sending_test::SendingTest;
use crate::publish::AnswerWish;
use crate::web_space::Destination;
use commands_core::prelude::*;
use commands_core::selection::select::SelectFlags;

/// A place, and the address at which browsers find it.
pub(crate) fn destination(page: &mut PageInput<'_>) -> Result<Box<Destination>> {
    let place = page.vault_place()?;
    let address = remote::web::secure_address(&page.get::<String>("url")?)?;
    Ok(Box::new(Destination { place, address }))
}

/// By which tags and stars a link chooses its photos.
pub(crate) fn link_selection(page: &mut PageInput<'_>) -> Result<SelectFlags> {
    Ok(SelectFlags { tags: page.get("tags")?, min_rating: page.get("min_rating")?, ..Default::default() })
}

/// What a link is to take from its visitors.
pub(crate) fn answer_wish(page: &mut PageInput<'_>) -> Result<AnswerWish> {
    Ok(AnswerWish {
        add: page.get("add")?,
        up_to: page.get::<Option<std::num::NonZeroU64>>("up_to")?.map(u64::from),
        comment: page.get("comment")?,
        show: page.get("show_answers")?,
        ..AnswerWish::default()
    })
}

/// Whether a web space is to be tried as a visitor who sends, and with which second key.
pub(crate) fn sending_test(page: &mut PageInput<'_>) -> Result<Option<SendingTest>> {
    if !page.has("sending") {
        return Ok(None);
    }

    let mut sending = page.within("sending")?;
    let key = sending.has("answer_key").then(|| answer_key(&mut sending)).transpose()?;
    sending.finish()?;
    Ok(Some(SendingTest { key }))
}

/// The second key of a bucket.
pub(crate) fn answer_key(page: &mut PageInput<'_>) -> Result<Credentials> {
    let mut key = page.within("answer_key")?;
    let user: String = key.get("user")?;
    let secret: String = key.get("secret")?;
    key.finish()?;
    Ok(Credentials { user: user.trim().to_owned(), secret: secret.trim().to_owned(), token: None })
}
