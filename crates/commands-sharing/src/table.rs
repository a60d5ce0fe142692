//! The commands of this crate. Within a group, the help lists them in this order.

use commands_core::command::{Entry, Group};

use crate::{browsers, guests, phones, published, tv};

pub static COMMANDS: &[Entry] = &[
    Entry::command::<published::answering::list_answers::Answers>(Group::Details),
    Entry::typed::<guests::guest_link::Arguments>("guest-link", Group::Sharing),
    Entry::request::<guests::guest_link::MakeGuestLink>(),
    Entry::command::<guests::guest_links::GuestLinks>(Group::Sharing),
    Entry::command::<guests::guest_proxy::GuestProxy>(Group::Sharing),
    Entry::typed::<tv::Arguments>("tv", Group::Sharing),
    Entry::request::<tv::InviteTv>(),
    Entry::request::<tv::AdmitTv>(),
    Entry::request::<tv::CheckTvAlbum>(),
    Entry::typed::<published::publish::Arguments>("publish", Group::Sharing),
    Entry::request::<published::publish::Publish>(),
    Entry::typed::<published::list_published::Arguments>("published", Group::Sharing),
    Entry::request::<published::list_published::Publications>(),
    Entry::request::<published::change_link::ChangeLink>(),
    Entry::request::<published::view_link::ViewLink>(),
    Entry::typed::<published::web_space::Arguments>("web-space", Group::Sharing),
    Entry::request::<published::web_space::ManageWebSpace>(),
    Entry::command::<browsers::Browsers>(Group::System),
    Entry::command::<phones::connect::Connect>(Group::System),
    Entry::command::<phones::connections::Connections>(Group::System),
    Entry::request::<guests::admit_guest::AdmitGuest>(),
    Entry::request::<guests::guest_talk::GuestTalk>(),
    Entry::request::<phones::add_received::AddReceived>(),
    Entry::request::<phones::sent_files::ReviewKept>(),
    Entry::request::<phones::sent_files::FindMoved>(),
    Entry::request::<phones::feeders::Feeders>(),
    Entry::request::<phones::album_folder::AlbumFolder>(),
];
