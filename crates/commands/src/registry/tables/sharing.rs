//! The commands of this crate. Within a group, the help lists them in this order.

use crate::command::{Entry, Group};
use crate::guests::{admit_guest, guest_link, guest_links, guest_proxy, guest_talk};
use crate::phones::{add_received, album_folder, connect, connections, feeders, sent_files};
use crate::published::answering::list_answers;
use crate::published::{change_link, list_published, publish, view_link, web_space};
use crate::{browsers, tv};

pub const COMMANDS: &[Entry] = &[
    Entry::command::<list_answers::Answers>(Group::Details),
    Entry::typed::<guest_link::Arguments>("guest-link", Group::Sharing),
    Entry::request::<guest_link::MakeGuestLink>(),
    Entry::command::<guest_links::GuestLinks>(Group::Sharing),
    Entry::command::<guest_proxy::GuestProxy>(Group::Sharing),
    Entry::typed::<tv::Arguments>("tv", Group::Sharing),
    Entry::request::<tv::InviteTv>(),
    Entry::request::<tv::AdmitTv>(),
    Entry::request::<tv::CheckTvAlbum>(),
    Entry::typed::<publish::Arguments>("publish", Group::Sharing),
    Entry::request::<publish::Publish>(),
    Entry::typed::<list_published::Arguments>("published", Group::Sharing),
    Entry::request::<list_published::Publications>(),
    Entry::request::<change_link::ChangeLink>(),
    Entry::request::<view_link::ViewLink>(),
    Entry::typed::<web_space::Arguments>("web-space", Group::Sharing),
    Entry::request::<web_space::ManageWebSpace>(),
    Entry::command::<browsers::Browsers>(Group::System),
    Entry::command::<connect::Connect>(Group::System),
    Entry::command::<connections::Connections>(Group::System),
    Entry::request::<admit_guest::AdmitGuest>(),
    Entry::request::<guest_talk::GuestTalk>(),
    Entry::request::<add_received::AddReceived>(),
    Entry::request::<sent_files::ReviewKept>(),
    Entry::request::<sent_files::FindMoved>(),
    Entry::request::<feeders::Feeders>(),
    Entry::request::<album_folder::AlbumFolder>(),
];
