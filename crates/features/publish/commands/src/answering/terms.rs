//! What a link takes from its visitors, and the flags by which that is chosen.

use publish_format::PageFiles;
use remote::{Address, Credentials};
use visitor_uploads::{Allowance, Setup};

use super::key;
use crate::link::Link;
use commands_core::arguments::sizes::parse_size;
use commands_core::entrances::GalleryFolder;
use commands_core::entrances::shared_album::{GUEST_BYTES_DEFAULT, GUEST_COMMENTS_MAX};
use commands_core::prelude::*;

/// What a link takes, which is files or words at least.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct AnswerTerms {
    /// How much visitors may send altogether; `None` if they may not add.
    pub bytes: Option<u64>,
    pub comment: bool,
    /// Whether new photos go out without a member's word.
    pub show: bool,
    /// The key that signs the slots of a bucket, if that is not the place's own.
    pub key: Option<Credentials>,
}

impl AnswerTerms {
    pub(crate) fn allowance(&self) -> Allowance {
        let comments = if self.comment { GUEST_COMMENTS_MAX.into() } else { 0 };
        Allowance { bytes: self.bytes.unwrap_or(0), comments }
    }
}

impl Link {
    /// What its root tells visitors that they may send.
    pub(crate) fn answer_kinds(&self) -> Vec<&'static str> {
        let Some(terms) = &self.answers else { return Vec::new() };
        let kinds = [terms.bytes.is_some().then_some("files"), terms.comment.then_some("words")];
        kinds.into_iter().flatten().collect()
    }

    /// Only a link that takes answers, or did, has the scripts that send and list them.
    pub(crate) fn page(&self) -> PageFiles {
        match self.answers {
            Some(_) => gallery_page::published_for_answers(self.answer_setup().other_origin().as_deref()),
            None if self.took_answers => gallery_page::published_for_answers(None),
            None => gallery_page::published(),
        }
    }

    pub(super) fn answer_setup(&self) -> Setup {
        Setup {
            place: self.place.address.clone(),
            credentials: self.place.credentials.clone(),
            signing_key: self.answers.as_ref().and_then(|terms| terms.key.clone()),
            address: self.address.clone(),
            folder: self.folder.clone(),
        }
    }
}

/// What a request says of a link's answers. What is `None` stays as it is, and is off for a new link.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct AnswerWish {
    pub add: Option<bool>,
    pub up_to: Option<u64>,
    pub comment: Option<bool>,
    pub show: Option<bool>,
    pub key: Option<Credentials>,
}

impl AnswerWish {
    /// Checks the wish, and returns the terms that a link has with it. `None` if the link then takes nothing.
    pub(crate) async fn applied_to(
        &self,
        link: &Link,
        folder: &GalleryFolder,
    ) -> Result<Option<AnswerTerms>> {
        let before = link.answers.as_ref();
        let bytes_before = before.and_then(|terms| terms.bytes);
        let add = self.add.unwrap_or(bytes_before.is_some());
        let comment = self.comment.unwrap_or(before.is_some_and(|terms| terms.comment));

        if !add && (self.up_to.is_some() || self.show == Some(true)) {
            let why = "a size and showing at once are for a link whose visitors may add photos";
            return Err(Failure::new(Code::Usage, why, "allow that too, with --add"));
        }
        if self.key.is_some() && !matches!(link.place.address, Address::Bucket { .. }) {
            return Err(key::only_for_buckets());
        }
        if !add && !comment {
            return match self.key {
                Some(_) => {
                    Err(Failure::new(Code::Usage, "the link takes no answers", "add --add or --comment"))
                }
                None => Ok(None),
            };
        }

        let mut key = self.key.clone().or(before.and_then(|terms| terms.key.clone()));
        if key.is_none() {
            key = key::remembered(folder, &link.place.address).await;
        }
        Ok(Some(AnswerTerms {
            bytes: add.then(|| self.up_to.or(bytes_before).unwrap_or(GUEST_BYTES_DEFAULT)),
            comment,
            show: add && self.show.unwrap_or(before.is_some_and(|terms| terms.show)),
            key,
        }))
    }
}

#[derive(Debug, Default, PartialEq, Args)]
pub struct AnswerFlags {
    /// Let visitors upload photos and videos, even while this computer is off
    #[arg(long)]
    add: bool,
    /// How much visitors may upload in total (default: 10GB)
    #[arg(long, value_name = "SIZE", value_parser = parse_size)]
    up_to: Option<u64>,
    /// Let visitors comment and give hearts, under a name that they type
    #[arg(long, alias = "comments")]
    comment: bool,
    /// Show visitors' photos immediately, without waiting for a member to approve them
    #[arg(long)]
    show_answers: bool,
    /// Read KEY:SECRET of a bucket's second key, which may only write answers, from FILE
    #[arg(long, value_name = "FILE")]
    add_secret_file: Option<PathBuf>,
}

impl AnswerFlags {
    pub(crate) fn into_wish(self, context: &Context<'_>) -> Result<AnswerWish> {
        Ok(AnswerWish {
            add: self.add.then_some(true),
            up_to: self.up_to,
            comment: self.comment.then_some(true),
            show: self.show_answers.then_some(true),
            key: self.add_secret_file.map(|file| key::read(&file, context)).transpose()?,
        })
    }
}

#[derive(Debug, Default, PartialEq, Args)]
pub(crate) struct AnswerChangeFlags {
    #[command(flatten)]
    on: AnswerFlags,
    /// Accept no more photos and videos; those that are already waiting are still imported
    #[arg(long, conflicts_with = "add")]
    no_add: bool,
    /// Accept no more comments and hearts
    #[arg(long, conflicts_with = "comment")]
    no_comment: bool,
    /// Make visitors' new photos wait for a member's approval again
    #[arg(long, conflicts_with = "show_answers")]
    hold_answers: bool,
}

impl AnswerChangeFlags {
    pub(crate) fn into_wish(self, context: &Context<'_>) -> Result<AnswerWish> {
        let wish = self.on.into_wish(context)?;
        Ok(AnswerWish {
            add: wish.add.or(self.no_add.then_some(false)),
            comment: wish.comment.or(self.no_comment.then_some(false)),
            show: wish.show.or(self.hold_answers.then_some(false)),
            ..wish
        })
    }
}
