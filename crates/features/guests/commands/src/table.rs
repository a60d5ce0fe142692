//! All that this crate adds to the program.

use commands_core::command::{Entry, FeatureEntry, Group};

use crate::{browsers, guests, tv};

pub static FEATURE: FeatureEntry = FeatureEntry {
    in_node: &[],
    commands: &[
        Entry::typed::<guests::guest_link::Arguments>("guest-link", Group::Sharing),
        Entry::request::<guests::guest_link::MakeGuestLink>(),
        Entry::command::<guests::guest_links::GuestLinks>(Group::Sharing),
        Entry::command::<guests::guest_proxy::GuestProxy>(Group::Sharing),
        Entry::typed::<tv::Arguments>("tv", Group::Sharing),
        Entry::request::<tv::InviteTv>(),
        Entry::request::<tv::AdmitTv>(),
        Entry::request::<tv::CheckTvAlbum>(),
        Entry::command::<browsers::Browsers>(Group::System),
        Entry::request::<guests::admit_guest::AdmitGuest>(),
        Entry::request::<guests::guest_talk::GuestTalk>(),
    ],
};
