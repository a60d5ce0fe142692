//! Commands about members: roles, invitations and chat.

pub mod add_user;
pub mod before_letting_in;
pub mod chat;
pub mod held;
pub mod invite;
pub mod invite_link;
pub mod invites;
pub mod join;
pub mod members;
pub mod membership;
pub mod remove_chat;
pub mod remove_user;
pub mod say;
pub mod set_role;
pub mod verify_user;
