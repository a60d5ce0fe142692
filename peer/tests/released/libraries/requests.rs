//! `commands` and `node`: the help, requests that parse their own arguments, and the node's methods by their paths.

use clap::Args;
use commands::api::{Chat, RemoveVault};
use commands::ui::Paint;
use commands::ui::help::{command_help, group_help, overview};
use node::run::Node;

// These only have to compile.
const _: () = {
    let _ = Node::my_devices;
    let _ = Node::device;
    let _ = Node::is_revoked;
    let _ = Node::name_of;
    let _ = Node::display_name;
    let _ = Node::stated_name;
    let _ = Node::verified_users;
    let _ = Node::uninvited;
    let _ = Node::album;
    let _ = Node::album_id;
    let _ = Node::user;
    let _ = Node::image_entry;
    let _ = Node::image_entries;
    let _ = Node::rating;
    let _ = Node::my_role;
    let _ = Node::now;
    let _ = Node::db;
};

fn parse<T: Args>(line: &str) -> T {
    let parser = T::augment_args(clap::Command::new("program"));
    let matches = parser.try_get_matches_from(line.split(' ')).unwrap();
    T::from_arg_matches(&matches).unwrap()
}

#[test]
fn the_help_has_its_overview_groups_and_commands() {
    assert!(overview(Paint::Plain).contains("/addImage"));

    for group in "account albums images care who find history disk people node prompt".split(' ') {
        assert!(group_help(group, Paint::Plain).is_some(), "{group}");
    }
    assert!(group_help("People", Paint::Plain).unwrap().contains("/addUser"));
    assert_eq!(group_help("add-image", Paint::Plain), None);

    assert!(command_help("add-image").unwrap().contains("/addImage"));
    assert_eq!(command_help("/addImage"), command_help("add-image"));
    assert_eq!(command_help("nonsense"), None);
}

#[test]
fn requests_parse_their_arguments() {
    let chat: Chat = parse("program -n 5 --since yesterday");
    assert_eq!(chat.limit, Some(5));
    assert!(chat.since.is_some());

    let removal: RemoveVault = parse("program attic --delete");
    assert_eq!(removal.name, "attic");
    assert!(removal.delete);
}
