//! All that this crate adds to the program.

use std::sync::Arc;

use commands_core::command::{Entry, FeatureEntry, Group};
use node::feature::StoredValues;

use crate::{account, people};

pub static FEATURE: FeatureEntry = FeatureEntry {
    in_node: &[|_, _| {
        Arc::new(StoredValues(&[
            &crate::account::revoking_household::ACCOUNTS_LEFT,
            &crate::people::held::DROPPED,
            &crate::people::join::tries::TRIES,
        ]))
    }],
    commands: &[
        Entry::command::<account::register::Register>(Group::Account),
        Entry::request::<account::new_name::CheckNewName>(),
        Entry::command::<account::login::Login>(Group::Account),
        Entry::command::<account::logout::Logout>(Group::Account),
        Entry::typed::<account::set_name::Arguments>("set-name", Group::Account),
        Entry::request::<account::set_name::SetName>(),
        Entry::typed::<account::change_password::Arguments>("change-password", Group::Account),
        Entry::request::<account::change_password::ChangePassword>(),
        Entry::typed::<account::recover::Arguments>("recover", Group::Account),
        Entry::request::<account::recover::Recover>(),
        Entry::command::<account::recovery_words::RecoveryWords>(Group::Account),
        Entry::typed::<account::confirm_words::Arguments>("confirm-words", Group::Account),
        Entry::request::<account::confirm_words::ConfirmWords>(),
        Entry::command::<account::devices::Devices>(Group::Account),
        Entry::command::<account::approve_device::ApproveDevice>(Group::Account),
        Entry::request::<account::approve_device::Approval>(),
        Entry::typed::<account::link::Arguments>("link", Group::Account),
        Entry::request::<account::link::Link>(),
        Entry::command::<account::revoke_device::RevokeDevice>(Group::Account),
        Entry::command::<account::escrow::Escrow>(Group::Account),
        Entry::request::<people::before_letting_in::BeforeLettingIn>(),
        Entry::request::<people::invite_link::InviteLink>(),
        Entry::command::<people::add_user::AddUser>(Group::Sharing),
        Entry::request::<people::set_role::SetRole>(),
        Entry::command::<people::remove_user::RemoveUser>(Group::Sharing),
        Entry::typed::<people::held::Arguments>("held", Group::Sharing),
        Entry::request::<people::held::Held>(),
        Entry::command::<people::verify_user::VerifyUser>(Group::Sharing),
        Entry::typed::<people::invite::Arguments>("invite", Group::Sharing),
        Entry::request::<people::invite::CancelInvite>(),
        Entry::request::<people::invite::Invite>(),
        Entry::request::<people::invite::InviteBack>(),
        Entry::command::<people::invites::Invites>(Group::Sharing),
        Entry::typed::<people::join::Arguments>("join", Group::Sharing),
        Entry::request::<people::join::Begin>(),
        Entry::request::<people::join::Join>(),
        Entry::command::<people::members::Members>(Group::Sharing),
        Entry::typed::<people::say::Arguments>("say", Group::Sharing),
        Entry::request::<people::say::Say>(),
        Entry::typed::<people::chat::Arguments>("chat", Group::Sharing),
        Entry::request::<people::chat::Chat>(),
    ],
};
