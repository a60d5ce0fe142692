//! Sums up what members did in an album, in one line for each. The prompt prints this for what a person has missed, and for news that
//! comes in a flood. However much has happened, it takes at most nine lines.

use crate::prelude::*;

/// Most members who get a line. One further line counts the others.
const MEMBERS_MAX: usize = 4;
/// How many of the last chat lines are shown.
const CHAT_LINES_MAX: usize = 3;
/// Width to which such a chat line is cut, so that it takes one line of a usual terminal.
const CHAT_COLUMNS: usize = 76;

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Activity {
    /// By the member's name.
    members: BTreeMap<String, ChangeCounts>,
    /// Each with the name of its author, the oldest first.
    last_chat: Vec<(String, String)>,
}

/// What one member did.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct ChangeCounts {
    pub added: u64,
    pub removed: u64,
    pub rated: u64,
    pub comments: u64,
    chat_lines: u64,
    pub other: u64,
}

impl ChangeCounts {
    fn total(&self) -> u64 {
        let counts = [self.added, self.removed, self.rated, self.comments, self.chat_lines, self.other];
        counts.into_iter().fold(0, u64::saturating_add)
    }

    /// `added 12 images, rated 60 images and wrote 1 comment`
    fn text(&self) -> String {
        let parts = [
            ("added", self.added, "image", "images"),
            ("removed", self.removed, "image", "images"),
            ("rated", self.rated, "image", "images"),
            ("wrote", self.comments, "comment", "comments"),
            ("sent", self.chat_lines, "chat line", "chat lines"),
            ("made", self.other, "other change", "other changes"),
        ];
        let parts = parts.into_iter().filter(|(_, count, ..)| *count > 0);
        let mut texts: Vec<String> = parts
            .map(|(verb, count, one, many)| format!("{verb} {}", human::count(count, one, many)))
            .collect();

        let last = texts.pop().unwrap_or_default();
        if texts.is_empty() { last } else { format!("{} and {last}", texts.join(", ")) }
    }
}

impl Activity {
    pub(crate) fn is_empty(&self) -> bool {
        self.members.is_empty()
    }

    pub(crate) fn counts_of(&mut self, member: &str) -> &mut ChangeCounts {
        self.members.entry(member.to_owned()).or_default()
    }

    pub(crate) fn add_chat_line(&mut self, member: &str, text: &str) {
        self.counts_of(member).chat_lines += 1;

        self.last_chat.push((member.to_owned(), text.to_owned()));
        if self.last_chat.len() > CHAT_LINES_MAX {
            self.last_chat.remove(0);
        }
    }

    /// The members who did most come first, and the last chat lines follow.
    pub(crate) fn lines(&self) -> Vec<String> {
        let mut members: Vec<(&String, &ChangeCounts)> = self.members.iter().collect();
        members.sort_by_key(|(_, counts)| std::cmp::Reverse(counts.total()));

        // One member too many gets the line that would count them.
        let listed_count = if members.len() > MEMBERS_MAX + 1 { MEMBERS_MAX } else { members.len() };
        let (listed, others) = members.split_at(listed_count);

        let mut lines = Vec::new();
        for (name, counts) in listed {
            lines.push(format!("{} {}", shorten(name, USER_NAME_COLUMNS), counts.text()));
        }
        if !others.is_empty() {
            let total = others.iter().map(|(_, counts)| counts.total()).fold(0, u64::saturating_add);
            lines.push(format!("{} more members made {} changes", others.len(), human::group_digits(total)));
        }

        for (name, text) in &self.last_chat {
            lines.push(shorten(&format!("{}: {text}", shorten(name, USER_NAME_COLUMNS)), CHAT_COLUMNS));
        }
        lines
    }

    /// How to see what [`Activity::lines`] leaves out.
    pub(crate) fn way_to_the_rest(&self) -> &'static str {
        if self.last_chat.is_empty() {
            "/log shows each change"
        } else {
            "/log shows each change, and /chat the whole chat"
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_crowd_takes_as_few_lines_as_five_members() {
        let mut activity = Activity::default();
        for number in 1..=40 {
            let member = format!("member{number}");
            activity.counts_of(&member).rated = number;
            activity.add_chat_line(&member, "hello\nagain");
        }
        activity.counts_of("member40").added = 1;

        let expected = [
            "member40 added 1 image, rated 40 images and sent 1 chat line",
            "member39 rated 39 images and sent 1 chat line",
            "member38 rated 38 images and sent 1 chat line",
            "member37 rated 37 images and sent 1 chat line",
            "36 more members made 702 changes",
            "member38: hello again",
            "member39: hello again",
            "member40: hello again",
        ];
        assert_eq!(activity.lines(), expected);
    }
}
