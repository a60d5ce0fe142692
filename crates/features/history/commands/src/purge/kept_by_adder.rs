//! Tells whoever purges the images of another member what that member keeps of them.

use commands_core::prelude::*;

/// Purged images that the member who first added them keeps.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct KeptByAdder {
    pub user: String,
    pub images: Vec<String>,
    /// Those of which this computer may have the last copy, and which it sets aside for them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub here: Vec<String>,
    /// Those of which they have confirmed a sound copy while the command waited.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub confirmed: Vec<String>,
    /// Whether they have left the album, or one of their computers may run a release that deletes them.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub may_delete: bool,
}

impl KeptByAdder {
    pub(crate) fn line(&self) -> String {
        let user = shorten(&self.user, CHOSEN_NAME_COLUMNS);
        let images = human::list_names(&self.images, 5);
        if self.confirmed.len() == self.images.len() {
            return format!("{user} first added {images}, and has confirmed that they keep a copy\n");
        }

        let mut text = if self.may_delete {
            format!(
                "{user} first added {images}, and may keep no copy. They have left the album or stayed behind in an earlier one, or their computer is not known to run a recent calotype\n"
            )
        } else {
            format!(
                "{user} first added {images}, and is told: what their computers or vaults have of that is set aside, not deleted\n"
            )
        };

        if !self.here.is_empty() {
            let names = human::list_names(&self.here, 5);
            text += &format!(
                "{user} may have no copy of {names}, so this computer sets one aside, until they confirm theirs or you delete it\n"
            );
        }

        if !self.confirmed.is_empty() {
            let names = human::list_names(&self.confirmed, 5);
            text += &format!("{user} has confirmed that they keep a copy of {names}\n");
        }

        let kept_count = self.here.len() + self.confirmed.len();
        if kept_count < self.images.len() {
            let which = if kept_count == 0 { "that" } else { "the rest" };
            text += &format!("unless {user} keeps a sound copy, {which} may be permanently gone\n");
        }
        text
    }
}
