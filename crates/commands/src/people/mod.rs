//! Commands about members: roles, invitations and chat.

pub(crate) mod add_user;
pub(crate) mod chat;
pub(crate) mod held;
pub(crate) mod invite;
pub(crate) mod invite_link;
pub(crate) mod invites;
pub(crate) mod join;
pub(crate) mod members;
pub(crate) mod membership;
pub(crate) mod remove_chat;
pub(crate) mod remove_user;
pub(crate) mod say;
pub(crate) mod set_role;
pub(crate) mod verify_user;
