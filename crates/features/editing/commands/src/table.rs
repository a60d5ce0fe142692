//! The commands of this crate. Within a group, the help lists them in this order.

use commands_core::command::{Entry, Group};

use crate::{editing, viewing};

pub static COMMANDS: &[Entry] = &[
    Entry::typed::<editing::filter::Arguments>("filter", Group::Images),
    Entry::request::<editing::filter::Filter>(),
    Entry::request::<editing::filter::FilterMany>(),
    Entry::request::<editing::filter::EditPhotos>(),
    Entry::typed::<editing::filters::Filters>("filters", Group::Images),
    Entry::typed::<viewing::preview::Preview>("preview", Group::Images),
    Entry::typed::<viewing::compare::Arguments>("compare", Group::Images),
    Entry::command::<editing::verify::Verify>(Group::Images),
    Entry::typed::<editing::stage::Arguments>("stage", Group::Images),
    Entry::request::<editing::stage::Stage>(),
    Entry::request::<editing::recipe_names::NameRecipes>(),
    Entry::request::<editing::stage_made::StageRows>(),
    Entry::typed::<viewing::browse_album::Arguments>("browse", Group::Images),
    Entry::request::<viewing::browse_album::ContactSheet>(),
    Entry::typed::<viewing::show::Arguments>("show", Group::Images),
    Entry::request::<viewing::show::Picture>(),
    Entry::typed::<viewing::open::Locate>("open", Group::Images),
    Entry::request::<viewing::open::Locate>(),
    Entry::request::<viewing::picture_of::PictureOf>(),
];
