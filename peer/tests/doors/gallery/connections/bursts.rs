//! A long upload is added to the album while it goes on.

use super::super::acts::alone;
use super::{Phone, camera};
use crate::readers::are_installed;
use crate::world::{World, bmp};

#[test]
fn photos_are_added_while_more_arrive() {
    if !are_installed(&["curl"]) {
        return;
    }
    let world = World::new();
    let alice = alone(&world).in_lan();
    let _up = alice.up(&[]);
    let phone = Phone::connect(&world, &alice, &[]);
    phone.wait_until_served();

    // The upload goes on without a pause until the album has some of it.
    let mut count: u8 = 0;
    while !count.is_multiple_of(10) || camera(&alice).is_empty() {
        assert!(count < 250, "nothing was added during the upload");
        phone.ask(201, &format!("PUT F/{count}.bmp"), &bmp(count));
        count += 1;
        // A connection is looked at once a second, so a quick machine must not send all before that.
        if count > 64 {
            std::thread::sleep(std::time::Duration::from_millis(50));
        }
    }

    phone.settled(&alice, count.into());
    assert_eq!(camera(&alice).len(), usize::from(count));
}
