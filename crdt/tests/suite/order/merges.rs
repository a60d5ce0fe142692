//! One test for each row of the table in "How albums merge", and for the limits. The public ones are conformance vectors too.

use crdt::note::Field;
use crdt::overruled::Cause;

use super::*;
use crate::carrying::{carry, successor};

/// Lets all meet, and returns the one order that they have.
fn merged(all: &mut [Peer]) -> String {
    meet(all);
    assert!(all.iter().all(|peer| shown(peer) == shown(&all[0])));
    shown(&all[0])
}

fn losers(peer: &Peer) -> Vec<crdt::id::UserId> {
    let mut users: Vec<_> = peer
        .album
        .overruled()
        .iter()
        .filter(|work| work.cause == Cause::Lost)
        .map(|work| work.user)
        .collect();
    users.dedup();
    users
}

#[test]
pub(crate) fn photos_that_nobody_has_moved_stand_by_date_and_then_as_in_a_file_manager() {
    let mut all = members_with("a");
    let names = ["scan 10", "scan 9", "Scan 009b", "B", "late", "early"];
    let photos: Vec<Fact> =
        names.iter().zip([0, 0, 0, 0, 9, 9]).map(|(name, day)| photo(name, day)).collect();
    all[1].write(&photos, &[]);
    assert!(!order_of(&all[1].album).is_arranged());

    put_into(&mut all[1], "Empty", &[]);
    write_notes(
        &mut all[1],
        vec![Note::of_file(blob("early"), Field::Taken, Some("2024-06-01T00:00:00".into()), AT)],
    );
    assert_eq!(sections(&all[1].album)[1].1, ["early", "a", "late", "B", "scan 9", "Scan 009b", "scan 10"]);
}

#[test]
pub(crate) fn moves_of_different_photos_both_hold() {
    let mut all = members_with("abcde");
    move_files(&mut all[1], &files("e"), Goal::First);
    move_after(&mut all[2], "a", "c");
    assert_eq!(merged(&mut all), ":ebcad");
    assert_eq!(losers(&all[0]), []);
}

#[test]
pub(crate) fn a_photo_that_both_move_stands_once_and_one_of_them_is_told() {
    let mut all = members_with("abcde");
    move_files(&mut all[1], &files("c"), Goal::First);
    move_files(&mut all[2], &files("c"), Goal::Last);

    let loser = match merged(&mut all).as_str() {
        ":cabde" => b'C',
        ":abdec" => b'B',
        other => panic!("{other}"),
    };
    assert_eq!(losers(&all[0]), [user(loser)]);
}

#[test]
pub(crate) fn runs_in_one_gap_do_not_mix() {
    let mut all = members_with("abcdefgh");
    move_after(&mut all[1], "edc", "a");
    move_after(&mut all[2], "hgf", "a");
    assert!([":aedchgfb", ":ahgfedcb"].contains(&merged(&mut all).as_str()));
}

#[test]
fn series_of_single_moves_do_not_mix_either() {
    for is_forwards in [true, false] {
        let mut all = members_with("abcdefghijkl");
        // The gap lies within an earlier run of one of them.
        move_files(&mut all[1], &files("ab"), Goal::First);
        meet(&mut all);

        for (member, letters) in [(1, "cdefg"), (2, "hijkl")] {
            let mut last = "a".to_owned();
            for letter in letters.chars().map(String::from) {
                move_after(&mut all[member], &letter, if is_forwards { &last } else { "a" });
                last = letter;
            }
        }

        let order = merged(&mut all);
        let runs = if is_forwards { ["cdefg", "hijkl"] } else { ["gfedc", "lkjih"] };
        assert!(runs.iter().all(|run| order.contains(run)), "{order}");
    }
}

#[test]
fn of_two_arrangements_of_many_photos_one_wins_whole() {
    let mut all = members_with("a");
    let names: Vec<String> = (0..700).map(|number| format!("{number}.jpg")).collect();
    all[0].write(&names.iter().map(|name| photo(name, 0)).collect::<Vec<_>>(), &[]);
    meet(&mut all);

    let mut files: Vec<BlobHash> = names.iter().map(|name| blob(name)).collect();
    move_files(&mut all[1], &files, Goal::First);
    files.reverse();
    move_files(&mut all[2], &files, Goal::First);

    let arrangements = [shown(&all[1]), shown(&all[2])];
    assert!(arrangements.contains(&merged(&mut all)));
    assert_eq!(losers(&all[0]).len(), 1);
}

#[test]
pub(crate) fn a_photo_goes_along_with_a_chapter_that_is_moved_and_renamed() {
    let mut all = members_with("abc");
    put_into(&mut all[0], "Sea", &files("a"));
    put_into(&mut all[0], "Hills", &files("b"));
    meet(&mut all);

    move_chapter(&mut all[1], "Hills", 0);
    let renaming = chapter(&all[1], "Hills").rename("Alps", &pen(&all[1]));
    write_notes(&mut all[1], renaming);
    put_into(&mut all[2], "Hills", &files("c"));
    assert_eq!(merged(&mut all), "Alps:bc Sea:a :");
}

#[test]
pub(crate) fn the_photos_of_a_removed_chapter_stay_and_undo_brings_both_back() {
    let mut all = members_with("abc");
    put_into(&mut all[0], "Sea", &files("c"));
    meet(&mut all);

    let removal = chapter(&all[1], "Sea").remove(&pen(&all[1]));
    write_notes(&mut all[1], removal);
    put_into(&mut all[2], "Sea", &files("b"));
    assert_eq!(merged(&mut all), ":abc");
    assert!(!order_of(&all[0].album).is_arranged());
    assert_eq!(losers(&all[0]), [user(b'C')]);

    undo(&mut all[1]);
    assert_eq!(merged(&mut all), "Sea:bc :a");
}

#[test]
pub(crate) fn chapters_with_one_title_are_one_and_keep_both_texts() {
    let mut all = members_with("abc");
    for (member, title, letter) in [(1, "Sea", "c"), (2, "SEA", "a")] {
        put_into(&mut all[member], title, &files(letter));
        let text = chapter(&all[member], title).describe(Some(&format!("of {letter}")), &pen(&all[member]));
        write_notes(&mut all[member], text);
    }
    assert_eq!(merged(&mut all).to_lowercase(), "sea:ac :b");

    let text = all[0].album.chapters().remove(0).text.unwrap();
    assert!(text.contains("of a") && text.contains("of c"), "{text}");
}

#[test]
fn a_chapter_of_two_is_changed_as_one() {
    let mut all = members_with("abc");
    put_into(&mut all[1], "Sea", &files("c"));
    put_into(&mut all[2], "Sea", &files("a"));
    meet(&mut all);

    let (mut sea, pen) = (chapter(&all[0], "Sea"), pen(&all[0]));
    write_notes(&mut all[0], [sea.rename("Coast", &pen), sea.describe(Some("Windy"), &pen)].concat());
    assert_eq!(
        (shown(&all[0]).as_str(), chapter(&all[0], "Coast").text.as_deref()),
        ("Coast:ac :b", Some("Windy"))
    );
}

#[test]
pub(crate) fn a_moved_photo_keeps_its_place_whatever_becomes_of_it_or_its_neighbour() {
    let mut all = members_with("abcde");
    move_after(&mut all[1], "e", "b");

    let date = |name| Note::of_file(blob(name), Field::Taken, Some("2030-01-01T00:00:00".into()), AT);
    write_notes(&mut all[2], vec![date("b"), date("e")]);
    let removed = entry(&all[0], "e");
    all[0].kill(removed);
    undo(&mut all[0]);
    assert_eq!(merged(&mut all), ":aecdb");
}

#[test]
pub(crate) fn notes_that_are_malformed_or_on_hold_arrange_nothing() {
    let mut all = members_with("abc");
    put_into(&mut all[0], "Sea", &files("c"));
    meet(&mut all);

    let file = blob("c");
    for value in ["/", "ff", "/F0", "/f", "0123/ff"] {
        all[1].say(Fact::verbatim(format!(
            r#"{{"kind":"note","field":"position","at":1,"image":"{file}","value":"{value}"}}"#
        )));
    }
    all[1].say(Fact::verbatim(
        r#"{"kind":"note","field":"chapter","at":1,"key":"no id","value":"Hills"}"#.to_owned(),
    ));

    put_into(&mut all[2], "Sea", &files("a"));
    all[0].say(role(b'C', Role::Viewer));
    assert_eq!(merged(&mut all), "Sea:c :ab");
}

#[test]
fn a_thousand_moves_into_one_gap_work_from_either_side_and_from_both() {
    for sides in [[true, true], [false, false], [true, false]] {
        let mut peer = members_with("abc").remove(1);
        let names: Vec<String> = (0..1_000).map(|number| format!("{number}.jpg")).collect();
        peer.write(&names.iter().map(|name| photo(name, 0)).collect::<Vec<_>>(), &[]);

        let (mut expected, mut gap) = (vec!["a".to_owned(), "b".to_owned()], 1);
        for (name, stays_before_gap) in names.into_iter().zip(sides.into_iter().cycle()) {
            move_files(&mut peer, &[blob(&name)], Goal::Before(gap));
            expected.insert(gap, name);
            gap += usize::from(stays_before_gap);
        }
        assert_eq!(sections(&peer.album)[0].1[..1_002], expected);
    }
}

#[test]
fn a_photo_that_is_put_where_it_is_keeps_its_place_and_a_short_key() {
    let mut all = members_with("abc");
    put_into(&mut all[0], "Sea", &files("abc"));

    let mut key_lengths = Vec::new();
    for _ in 0..20 {
        move_files(&mut all[0], &files("c"), Goal::First);
        key_lengths.push(all[0].album.noted(&blob("c"), Field::Position).unwrap().len());
    }
    key_lengths.dedup();
    assert_eq!(key_lengths.len(), 1, "{key_lengths:?}");

    put_into(&mut all[0], "Sea", &files("c"));
    assert_eq!(merged(&mut all), "Sea:cab :");
}

#[test]
fn a_gap_without_room_is_refused() {
    let mut peer = members_with("abc").remove(1);
    let longest = format!("/{}", "7f".repeat(crdt::limits::SORT_KEY_BYTES_MAX));
    write_notes(
        &mut peer,
        files("ab")
            .into_iter()
            .map(|file| Note::of_file(file, Field::Position, Some(longest.clone()), AT))
            .collect(),
    );

    let order = order_of(&peer.album);
    assert!(order.move_photos(&peer.album, &files("c"), Goal::After(1), &pen(&peer)).is_err());
    move_files(&mut peer, &files("bca"), Goal::First);
    assert_eq!(shown(&peer), ":bca");
}

#[test]
fn a_hand_over_carries_the_order_and_notes_that_it_does_not_know() {
    let mut old = peers(&[(b'B', Role::Contributor), (b'C', Role::Contributor), (b'V', Role::Viewer)]);
    old[0].write(&[photo("a", 1), photo("b", 2), photo("c", 3), photo("purged", 4)], &[]);
    meet(&mut old);
    put_into(&mut old[2], "Sea", &files("bc"));
    move_files(&mut old[2], &files("c"), Goal::First);

    let unknown = |name: &str| {
        format!(
            r#"{{"kind":"note","field":"mood","at":1,"image":"{}","value":"mood of {name}"}}"#,
            blob(name)
        )
    };
    old[2].write(&[Fact::verbatim(unknown("a")), Fact::verbatim(unknown("purged"))], &[]);
    old[0].say(Fact::Purge { image: blob("purged"), at: AT, expired: false });

    let mut new = successor(&mut old, 1);
    carry(&old[2], &mut new[2]);
    assert_eq!(merged(&mut new), "Sea:cb :a");

    let texts: String = new[0].album.ops().map(|op| op.bytes().to_owned()).collect();
    assert_eq!([texts.matches(&unknown("a")).count(), texts.matches("mood of purged").count()], [1, 0]);
}
