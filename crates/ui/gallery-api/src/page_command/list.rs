//! Finds the rule for a page's command. Most are declared beside their requests. The few here take several requests.

use node::feature::Feature;
use vault_sync::HasVaults as _;

use super::work::Work;
use super::{PageFields, change, heart, undoing};
use commands_core::page::Detail;
use commands_core::prelude::*;
use commands_core::selection::page_image::PageImage;

static COMPOSED: &[PageRule<Work>] = &[
    PageRule::anywhere("rate", |page| change::rate(page.album_itself()?, page.images()?, page.get("stars")?))
        .with_details(),
    PageRule::anywhere("take-heart-back", heart::take_heart_back).with_details(),
    PageRule::at_home("remove", change::remove).with_details(),
    PageRule::at_home("restore", change::restore).with_details(),
    PageRule::at_home("filter", change::filter).with_details(),
    PageRule::at_home("undo", undoing::undo).with_details(),
];

/// The rules of all requests. The registry has their table, and registers this among the node's features.
pub struct PageRules(pub fn() -> Vec<&'static PageRule>);

impl Feature for PageRules {
    fn name(&self) -> &'static str {
        "page"
    }
}

/// The rule of either kind.
#[derive(Clone, Copy)]
pub(super) enum Rule {
    OfRequest(&'static PageRule),
    Composed(&'static PageRule<Work>),
}

impl PageRules {
    /// `None` if no page may give this command.
    pub(super) fn find(&self, command: &str) -> Option<Rule> {
        let composed = COMPOSED.iter().find(|rule| rule.name == command).map(Rule::Composed);
        composed.or_else(|| self.0().into_iter().find(|rule| rule.name == command).map(Rule::OfRequest))
    }

    /// Whether a browser may give this command through the proxy. The gallery's server asks this, because the node does not know
    /// where a browser is.
    pub fn works_away(&self, command: &str) -> bool {
        match self.find(command) {
            Some(Rule::OfRequest(rule)) => rule.works_away,
            Some(Rule::Composed(rule)) => rule.works_away,
            None => false,
        }
    }

    /// What this sender gets of the command's reply.
    pub fn detail_for(&self, command: &str, sender: Access) -> Detail {
        match self.find(command) {
            Some(Rule::OfRequest(rule)) => rule.detail_for(sender),
            Some(Rule::Composed(rule)) => rule.detail_for(sender),
            None => Detail::OfCommand,
        }
    }

    /// All commands that a page may give.
    pub fn names(&self) -> Vec<&'static str> {
        let of_requests = self.0().into_iter().map(|rule| rule.name);
        COMPOSED.iter().map(|rule| rule.name).chain(of_requests).collect()
    }
}

impl Rule {
    pub(super) fn read_work(self, page: &mut PageInput<'_>) -> Result<Work> {
        match self {
            Rule::OfRequest(rule) => (rule.read)(page).map(Work::Request),
            Rule::Composed(rule) => (rule.read)(page),
        }
    }
}

pub(super) fn rule_for(node: &Snapshot, command: &str) -> Option<Rule> {
    node.handle.feature::<PageRules>().find(command)
}

pub(super) fn page_input(
    node: &Snapshot,
    album: Option<AlbumLabel>,
    fields: PageFields,
    images: Option<Vec<PageImage>>,
) -> PageInput<'_> {
    let libraries = node.handle.vaults().libraries().into_iter().map(|library| library.place.address);
    PageInput::new(node, libraries.collect(), album, fields, images)
}
