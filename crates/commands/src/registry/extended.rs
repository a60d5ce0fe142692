//! Fills the envelope of added flags in the door, opens it in the node, and shows a reply that came in one. `extension/mod.rs`
//! explains the envelope.
//!
//! Three things in it belong to no single command. Every request that selects images takes `--rating`, the reply to any edit may
//! warn of a shared name, an uncovered photo, published links and an heir, and any reply may warn of a misleading file extension. All
//! else is passed to the command.

pub use crate::extension::{ExtendedReply, ExtendedRequest as Extended};

use super::typed_extension::ExtensionKeys;
use crate::albums::heir_warning::HeirWarning;
use crate::extension::{AddedFlags, ParsedLine};
use crate::outsiders::uncovering::UncoveredKeys;
use crate::prelude::*;
use crate::published::still_shown::StillShownKeys;
use crate::selection::select::RatingFlag;
use crate::selection::shared_names::SharedNameKeys;

impl Request {
    /// The flags of a typed line that concern this request. One command may send several requests, as `browse` does for its list
    /// and for each key. Also returns whether an older node may be asked without these flags.
    pub(crate) fn take_typed_flags(&mut self, line: &ParsedLine) -> (AddedFlags, bool) {
        let mut flags = AddedFlags::default();

        if let Some((_, select)) = self.selection() {
            flags.add(&RatingFlag::take_from(select, line));
        }
        let has_rating = !flags.is_empty();

        let mut may_be_left_out = !has_rating;
        if let Some(receiver) = self.flag_receiver() {
            receiver.add_typed_flags(line, &mut flags);
            may_be_left_out &= flags.is_empty() || receiver.may_go_without_flags();
        }
        (flags, may_be_left_out)
    }

    /// Those of the `sent` flags that this request takes.
    pub(crate) fn known_flags(&mut self, sent: &AddedFlags) -> Result<AddedFlags> {
        let mut known = AddedFlags::default();

        if self.selection().is_some() {
            known.add(&sent.read::<RatingFlag>()?);
        }
        if let Some(receiver) = self.flag_receiver() {
            receiver.add_known_flags(sent, &mut known)?;
        }
        Ok(known)
    }
}

impl Extended {
    /// Whether it has a flag of the command itself, which may turn the request into quite another one.
    pub(super) fn has_flags_of_command(&self) -> bool {
        let rating: RatingFlag = self.flags.read().unwrap_or_default();
        self.flags.first_beyond(&AddedFlags::of(&rating)).is_some()
    }
}

impl Command for Extended {
    const ACCESS: Access = Access::Terminal;
    const REVEALS: Reveals<Self> = Reveals::AsInnerRequest;

    async fn run(self, node: &Handle, progress_sender: &ProgressSender) -> Result<Reply> {
        let Extended { flags, mut request } = self;

        // This comes first, because a flag such as `--all-albums` decides where the selected images are looked up.
        if let Some(receiver) = request.flag_receiver() {
            receiver.apply_flags(&flags)?;
        }

        if let Some((album, select)) = request.selection() {
            let album = album.map(str::to_owned);
            select.look_up_rating(node, album.clone(), flags.read()?).await?;
            Box::pin(select.look_up_place(node, album, progress_sender)).await?;
        }

        request.carry_out_with_flags(flags, node.clone(), progress_sender.clone()).await
    }
}

impl ExtendedReply {
    fn whole_page(&self, paint: Paint, columns: Option<usize>) -> Result<Page> {
        let mut page = self.reply.as_show().page_with_keys(&self.keys, paint, columns)?;

        let shared_names: SharedNameKeys = self.keys.read()?;
        page.notes += &shared_names.notes();

        let uncovered: UncoveredKeys = self.keys.read()?;
        page.notes += &uncovered.lines("shows");

        let links: StillShownKeys = self.keys.read()?;
        page.notes += &links.notes();

        let heir: HeirWarning = self.keys.read()?;
        page.notes.extend(heir.line());

        let extension: ExtensionKeys = self.keys.read()?;
        page.notes += &extension.notes();
        Ok(page)
    }
}

impl Show for ExtendedReply {
    fn page(&self, paint: Paint, columns: Option<usize>) -> Page {
        self.whole_page(paint, columns).unwrap_or_else(|failure| {
            // The keys may hold a warning, so they are not left out silently.
            let mut page = self.reply.as_show().page(paint, columns);
            page.notes += &format!("warning: {}; {}\n", clean(&failure.message), clean(&failure.hint));
            page
        })
    }

    fn brief_page(&self, _keys: &AddedKeys, paint: Paint) -> Option<Page> {
        self.reply.as_show().brief_page(&self.keys, paint)
    }

    fn details(&self) -> Option<String> {
        self.reply.as_show().details()
    }

    fn shortfall(&self) -> Option<Failure> {
        self.reply.as_show().shortfall()
    }

    fn warning(&self) -> Option<String> {
        self.reply.as_show().warning()
    }

    fn names_commands(&self) -> bool {
        self.reply.as_show().names_commands()
    }

    fn new_album_name(&self) -> Option<&str> {
        self.reply.as_show().new_album_name()
    }

    fn undo_id(&self) -> Option<&str> {
        self.reply.as_show().undo_id()
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    fn extended(flags: &Value, request: &Value) -> serde_json::Result<Request> {
        let line = json!({"extended": {"flags": flags, "request": request}});
        serde_json::from_str(&line.to_string())
    }

    fn export() -> Value {
        json!({"export": {"album": null, "dir": "/out"}})
    }

    #[test]
    fn a_flag_of_a_later_release_is_refused() {
        assert!(extended(&json!({"rating": "none", "shown": true}), &export()).is_ok());

        let error = extended(&json!({"shown": true, "mood": "calm"}), &export()).unwrap_err();
        assert!(error.to_string().contains("unknown field `mood`"), "{error}");

        let error = extended(&json!({"rating": "best"}), &export()).unwrap_err();
        assert!(error.to_string().contains("unknown variant `best`"), "{error}");
    }

    #[test]
    fn a_flag_of_another_command_is_refused() {
        assert!(extended(&json!({"follow": true}), &export()).is_err());
        assert!(extended(&json!({"rating": "none"}), &json!("status")).is_err());
        assert!(extended(&json!({}), &json!("status")).is_ok());
    }

    #[test]
    fn keys_that_cannot_be_read_are_reported() {
        let health = Reply::Health(Default::default());
        let cautions = json!([{"kind": "of_a_later_release", "name": "", "date": null, "fix": ""}]);
        let line = json!({"extended": {"keys": {"cautions": cautions}, "reply": health}});
        let reply: Reply = serde_json::from_str(&line.to_string()).unwrap();

        let page = reply.as_show().page(Paint::Plain, None);
        assert!(page.notes.contains("of_a_later_release"), "{page:?}");
        assert!(reply.json().contains("of_a_later_release"));
    }
}
