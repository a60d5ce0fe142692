//! Random histories. Each step must change its writer's order as it would change a plain list, and in the end all have one order.
//!
//! `CRDT_ORDER_SEEDS` says how many are played.

use std::collections::BTreeSet;

use crdt::note::Field;
use rand::seq::{IteratorRandom as _, SliceRandom as _};
use rand::{Rng as _, SeedableRng as _};
use rand_chacha::ChaCha8Rng;

use super::*;
use crate::carrying::{carry, successor};
use crate::checkpoint::through_a_checkpoint;

type Lists = Vec<(String, Vec<String>)>;

const TITLES: [&str; 3] = ["Sea", "Hills", "Town"];

/// Takes photos out of the lists. Returns, for each list, those that it had.
fn take_out(lists: &mut Lists, names: &[String]) -> Vec<Vec<String>> {
    let take = |(_, list): &mut (String, Vec<String>)| {
        let had = names.iter().filter(|name| list.contains(name)).cloned().collect();
        list.retain(|name| !names.contains(name));
        had
    };
    lists.iter_mut().map(take).collect()
}

/// Moves photos in the album and in plain lists, and returns what those then have.
fn move_at_random(peer: &mut Peer, mut lists: Lists, names: &[String], random: &mut ChaCha8Rng) -> Lists {
    let moved: Vec<BlobHash> = names.iter().map(|name| blob(name)).collect();
    let had = take_out(&mut lists, names);
    let is_later = random.r#gen::<bool>();

    let staying = lists
        .iter()
        .enumerate()
        .flat_map(|(section, (_, list))| (0..list.len()).map(move |at| (section, at)));
    if let Some((section, at)) = staying.choose(random).filter(|_| random.gen_bool(0.7)) {
        let place = place_of(peer, &lists[section].1[at]);
        move_files(peer, &moved, if is_later { Goal::After(place) } else { Goal::Before(place) });
        let gap = at + usize::from(is_later);
        lists[section].1.splice(gap..gap, names.iter().cloned());
    } else {
        move_files(peer, &moved, if is_later { Goal::Last } else { Goal::First });
        for ((_, list), had) in lists.iter_mut().zip(had) {
            let gap = if is_later { list.len() } else { 0 };
            list.splice(gap..gap, had);
        }
    }
    lists
}

/// Asserts that only these photos have changed their places.
fn assert_others_stay(mut before: Lists, peer: &Peer, names: &[String]) {
    let mut after = sections(&peer.album);
    for lists in [&mut before, &mut after] {
        take_out(lists, names);
        lists.retain(|(_, list)| !list.is_empty());
    }
    assert_eq!(before, after);
}

fn play_step(peer: &mut Peer, step: u32, random: &mut ChaCha8Rng) {
    let mut lists = sections(&peer.album);
    let all: Vec<String> = lists.iter().flat_map(|(_, names)| names.clone()).collect();
    let count = random.gen_range(1..=4);
    let mut names: Vec<String> = all.choose_multiple(random, count).cloned().collect();
    let chosen: Vec<BlobHash> = names.iter().map(|name| blob(name)).collect();
    let chapter_count = lists.len() - 1;

    match random.gen_range(0..12) {
        0..4 if !names.is_empty() => {
            let expected = move_at_random(peer, lists, &names, random);
            return assert_eq!(sections(&peer.album), expected);
        }
        4 => {
            let title = TITLES.choose(random).unwrap();
            put_into(peer, title, &chosen);
            assert!(chosen.iter().all(|file| peer.album.chapter_of(file) == Some(title)));
        }
        5 if chapter_count > 0 => {
            let (moved, number) =
                (lists.remove(random.gen_range(0..chapter_count)), random.gen_range(0..chapter_count));
            move_chapter(peer, &moved.0, number);
            lists.insert(number, moved);
            return assert_eq!(sections(&peer.album), lists);
        }
        6 if chapter_count > 0 => {
            let (title, of_chapter) = lists[random.gen_range(0..chapter_count)].clone();
            write_notes(peer, chapter(peer, &title).remove(&pen(peer)));
            names = of_chapter;
        }
        7 => write_notes(peer, peer.album.sort_by_date_again(&chosen, &pen(peer))),
        8 => {
            let date = format!("2024-07-{:02}T12:00:00", random.gen_range(1..6));
            write_notes(
                peer,
                chosen
                    .iter()
                    .map(|file| Note::of_file(*file, Field::Taken, Some(date.clone()), pen(peer).at))
                    .collect(),
            );
            names.retain(|name| {
                peer.album.noted(&blob(name), Field::Position).is_none_or(|position| position.ends_with('/'))
            });
        }
        // A contributor may remove only their own photos.
        9 if !names.is_empty() => {
            _ = peer.ask(crdt::Draft { facts: Vec::new(), removes: vec![entry(peer, &names[0])] })
        }
        10 => return undo(peer),
        _ => {
            names = vec![format!("new {step}")];
            peer.say(photo(&names[0], random.gen_range(0..6)));
        }
    }
    assert_others_stay(lists, peer, &names);
}

fn assert_one_order(all: &mut [Peer]) -> Lists {
    meet(all);
    let lists = sections(&all[0].album);
    assert!(all.iter().all(|peer| sections(&peer.album) == lists));
    assert_eq!(sections(&through_a_checkpoint(&all[0].album)), lists);

    let mut listed: Vec<&String> = lists.iter().flat_map(|(_, names)| names).collect();
    listed.sort();
    let in_album: BTreeSet<String> = all[0].album.images().map(|view| view.image.name).collect();
    assert_eq!(listed, Vec::from_iter(&in_album), "each photo stands in the order once");
    lists
}

fn play(seed: u64) {
    let mut random = ChaCha8Rng::seed_from_u64(seed);
    let mut all = peers(&[(b'B', Role::Contributor), (b'C', Role::Contributor), (b'V', Role::Viewer)]);
    all[0].write(&(0..10).map(|number| photo(&format!("{number}.jpg"), number / 2)).collect::<Vec<_>>(), &[]);
    meet(&mut all);

    for step in 0..60 {
        let member = random.gen_range(0..3);
        let mut kept = order_of(&all[member].album);
        match random.gen_range(0..20) {
            0..4 => pull(&mut all, member, random.gen_range(0..3)),
            4 => {
                let is_contributor = all[0].album.role_of(&user(b'C')) == Role::Contributor;
                all[0].say(if is_contributor {
                    role(b'C', Role::Viewer)
                } else {
                    grant(b'C', Role::Contributor)
                });
            }
            _ if all[member].album.may(&all[member].author.user(), Role::Contributor) => {
                play_step(&mut all[member], step, &mut random)
            }
            _ => {}
        }

        let album = &all[member].album;
        if kept.is_current(album) || kept.follow_moves(album) {
            assert_eq!(kept, order_of(album), "an order that is kept equals a new one");
        }
    }

    let lists = assert_one_order(&mut all);
    let mut new = successor(&mut all, 1);
    assert_eq!(assert_one_order(&mut new), lists, "a hand-over keeps the order");

    // The old owner goes on in the old album, and the heir in the new one.
    for step in 60..66 {
        play_step(&mut all[0], step, &mut random);
        play_step(&mut new[1], step + 10, &mut random);
    }
    carry(&all[0], &mut new[0]);
    assert_one_order(&mut new);
}

#[test]
fn random_histories_act_as_plain_lists_and_end_in_one_order() {
    let count = std::env::var("CRDT_ORDER_SEEDS").map_or(25, |text| text.parse().unwrap());
    for seed in 0..count {
        println!("seed {seed}");
        play(seed);
    }
}

#[test]
fn an_order_follows_single_moves_and_their_undo() {
    let mut all = members_with("abcde");
    let peer = &mut all[0];
    let mut kept = order_of(&peer.album);

    let steps: [fn(&mut Peer); 4] =
        [|peer| move_after(peer, "a", "d"), |peer| move_after(peer, "eb", "c"), undo, undo];
    for step in steps {
        step(peer);
        assert!(!kept.is_current(&peer.album) && kept.follow_moves(&peer.album));
        assert_eq!(kept, order_of(&peer.album));
    }
    assert!(!kept.is_arranged());
}
