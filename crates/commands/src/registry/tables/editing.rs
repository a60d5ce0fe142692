//! The commands of this crate. Within a group, the help lists them in this order.

use crate::command::{Entry, Group};
use crate::editing::{filter, filters, recipe_names, stage, stage_made, verify};
use crate::find::faces::{list_faces, name_faces};
use crate::find::{duplicates, index, keep_best, places, search, similar};
use crate::viewing::{browse_album, compare, open, picture_of, preview, show};

pub const COMMANDS: &[Entry] = &[
    Entry::typed::<filter::Arguments>("filter", Group::Images),
    Entry::request::<filter::Filter>(),
    Entry::request::<filter::FilterMany>(),
    Entry::request::<filter::EditPhotos>(),
    Entry::typed::<filters::Filters>("filters", Group::Images),
    Entry::typed::<preview::Preview>("preview", Group::Images),
    Entry::typed::<compare::Arguments>("compare", Group::Images),
    Entry::command::<verify::Verify>(Group::Images),
    Entry::typed::<stage::Arguments>("stage", Group::Images),
    Entry::request::<stage::Stage>(),
    Entry::request::<recipe_names::NameRecipes>(),
    Entry::request::<stage_made::StageRows>(),
    Entry::typed::<browse_album::Arguments>("browse", Group::Images),
    Entry::request::<browse_album::ContactSheet>(),
    Entry::typed::<show::Arguments>("show", Group::Images),
    Entry::request::<show::Picture>(),
    Entry::typed::<open::Locate>("open", Group::Images),
    Entry::request::<open::Locate>(),
    Entry::command::<search::Search>(Group::Find),
    Entry::command::<similar::Similar>(Group::Find),
    Entry::command::<places::Places>(Group::Find),
    Entry::command::<duplicates::Duplicates>(Group::Find),
    Entry::typed::<keep_best::Arguments>("keep-best", Group::Find),
    Entry::request::<keep_best::KeepBest>(),
    Entry::request::<keep_best::KeepCopies>(),
    Entry::typed::<index::Arguments>("index", Group::Find),
    Entry::request::<index::Index>(),
    Entry::command::<list_faces::Faces>(Group::Find),
    Entry::command::<name_faces::NameFaces>(Group::Find),
    Entry::request::<picture_of::PictureOf>(),
];
