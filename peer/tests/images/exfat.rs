//! Files for the user on a disk that can do little, such as a memory card with exFAT through FUSE. A real one needs root, so
//! the kernel is told to answer as it does there.

use std::collections::BTreeMap;
use std::fs;

use seccompiler::{
    BpfProgram, SeccompAction, SeccompCmpArgLen, SeccompCmpOp, SeccompCondition, SeccompFilter, SeccompRule,
};

use crate::world::{World, bmp};

/// Makes these system calls fail for this thread and the programs that it starts. A call without rules always fails.
fn refuse(calls: BTreeMap<i64, Vec<SeccompRule>>, errno: i32) {
    let (refusal, processor) =
        (SeccompAction::Errno(errno as u32), std::env::consts::ARCH.try_into().unwrap());
    let filter = SeccompFilter::new(calls, SeccompAction::Allow, refusal, processor).unwrap();
    seccompiler::apply_filter(&BpfProgram::try_from(filter).unwrap()).unwrap();
}

/// No hard links, and no flags for a rename.
pub(crate) fn imitate_exfat() {
    const FLAGS_ARGUMENT: u8 = 4;
    let has_flags =
        SeccompCondition::new(FLAGS_ARGUMENT, SeccompCmpArgLen::Dword, SeccompCmpOp::Ne, 0).unwrap();
    refuse([(libc::SYS_renameat2, vec![SeccompRule::new(vec![has_flags]).unwrap()])].into(), libc::EINVAL);
    refuse([(libc::SYS_linkat, Vec::new())].into(), libc::EPERM);
}

fn write_files_of_each_kind() {
    let world = World::new();
    let home = world.home("alice");
    home.ok(&["register", "alice", "--password-file", "pw"]);
    home.ok(&["create-album", "trip"]);
    world.image("a.bmp", 1);
    world.image("b.bmp", 2);
    home.ok(&["add-image", "a.bmp", "b.bmp"]);
    fs::create_dir(world.path("card")).unwrap();
    let read = |name: &str| fs::read(world.path("card").join(name)).unwrap();

    imitate_exfat();
    assert!(fs::hard_link(world.path("a.bmp"), world.path("link")).is_err());
    assert_eq!(home.json(&["export", "card"])["written"], 2);
    home.ok(&["save", "b.bmp", "card/saved.bmp"]);
    assert_eq!([read("a.bmp"), read("b.bmp"), read("saved.bmp")], [bmp(1), bmp(2), bmp(2)]);
    home.ok(&["export", "--zip", "card/trip.zip"]);
    assert!(read("trip.zip").windows(bmp(2).len()).any(|part| part == bmp(2)));
    home.ok(&["apply", "a.bmp", "card/applied.png", "invert"]);
    home.ok(&["preview", "a.bmp", "invert", "-o", "card/preview.png"]);
    assert!(read("applied.png").starts_with(b"\x89PNG") && read("preview.png").starts_with(b"\x89PNG"));

    fs::write(world.path("card/a.bmp"), "mine").unwrap();
    for command in
        [&["export", "card"][..], &["save", "b.bmp", "card/a.bmp"], &["export", "--zip", "card/a.bmp"]]
    {
        assert_ne!(home.run(command, "").code, 0, "{command:?}");
        assert_eq!(read("a.bmp"), b"mine", "{command:?}");
    }
    home.ok(&["save", "b.bmp", "card/a.bmp", "--force"]);
    assert_eq!(read("a.bmp"), bmp(2));
    assert_eq!(fs::read_dir(world.path("card")).unwrap().count(), 6, "no temporary file is left");
}

#[test]
fn files_are_written_without_hard_links_and_replace_nothing() {
    // The filter cannot be taken off again, so it gets a thread that runs no other test.
    std::thread::spawn(write_files_of_each_kind).join().unwrap();
}
