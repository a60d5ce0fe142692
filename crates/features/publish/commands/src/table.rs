//! The commands of this crate. Within a group, the help lists them in this order.

use commands_core::command::{Entry, Group};

use crate::{answering, change_link, list_published, publish, view_link, web_space};

pub static COMMANDS: &[Entry] = &[
    Entry::command::<answering::list_answers::Answers>(Group::Details),
    Entry::typed::<publish::Arguments>("publish", Group::Sharing),
    Entry::request::<publish::Publish>(),
    Entry::typed::<list_published::Arguments>("published", Group::Sharing),
    Entry::request::<list_published::Publications>(),
    Entry::request::<change_link::ChangeLink>(),
    Entry::request::<view_link::ViewLink>(),
    Entry::typed::<web_space::Arguments>("web-space", Group::Sharing),
    Entry::request::<web_space::ManageWebSpace>(),
];
