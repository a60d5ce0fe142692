//! A covered photo names nobody, by whichever way it leaves.

use std::process::Command;

use super::Gallery;
use super::acts::alone;
use super::curl::{Curl, text};
use crate::readers::{are_installed, output_of};
use crate::world::World;
use testkit::stacks::run;

const WORDS: [&str; 9] = [
    "-RegionInfo={RegionList=[{Name=Grandma,Type=Face,Area={X=0.5,Y=0.5,W=0.2,H=0.2}}]}",
    "-PersonInImage=Grandma",
    "-PersonInImageWDetails={PersonName=Grandma}",
    "-XMP:Subject=Grandma",
    "-XMP:Subject=lake",
    "-HierarchicalSubject=People|Grandma",
    "-IPTC:Keywords=Grandma",
    "-XPKeywords=Grandma",
    "-XMP:Description=Birthday",
];

fn has(bytes: &[u8], word: &str) -> bool {
    // Windows writes its keywords in UTF-16.
    String::from_utf8_lossy(bytes).replace('\0', "").contains(word)
}

#[test]
fn no_way_out_names_the_hidden_person() {
    if !are_installed(&["curl", "exiftool"]) {
        return;
    }
    let world = World::new();
    let alice = alone(&world);
    world.image("a.bmp", 1);
    run(&alice, "apply a.bmp a.jpg resize:64x64");
    output_of(
        Command::new("exiftool").args(["-q", "-overwrite_original"]).args(WORDS).arg(world.path("a.jpg")),
    );
    run(&alice, "add-image a.jpg");

    let gallery = Gallery::start(&alice, &[]);
    let browser = gallery.enter();
    let link = text(&run(&alice, "guest-link --originals --names"), "url").to_owned();
    let guest = Curl::new(&world, "guest", "a guest");

    for (step, is_named) in [("invert", true), ("hide:2,2,8,8", false)] {
        let edit = run(&alice, &format!("filter a.jpg {step} --show"));
        let edit = text(&edit["image"], "hash");
        let written = |line: &str, path: &str| {
            run(&alice, line);
            std::fs::read(world.path(path)).unwrap()
        };
        let of_guest = |route: &str| guest.get(&format!("{link}{route}"));

        let saved = written("save a.jpg saved.jpg --force", "saved.jpg");
        assert!(has(&saved, "lake") && has(&saved, "Birthday"), "{step}: the other words stay");

        let print = format!("print-{is_named}.jpg");
        run(&alice, &format!("filter {} contrast:5 --separate --as {print}", shown_name(&alice)));
        for (way, bytes) in [
            ("save", saved),
            ("export", written("export out --shown --name a.jpg", "out/a.jpg")),
            ("a separate photo", written(&format!("save {print} {print}"), &print)),
            ("apply", written(&format!("apply a.jpg applied.jpg {step} --force"), "applied.jpg")),
            ("a download", browser.get(&format!("original/{edit}?finished")).body),
            ("a guest's download", of_guest(&format!("original/{edit}")).body),
        ] {
            assert_eq!(has(&bytes, "Grandma"), is_named, "{step}: {way}");
            assert!(has(&bytes, "Birthday"), "{step}: {way}");
        }

        let photo = run(&alice, "info a.jpg");
        let details = of_guest(&format!("api/image/{}", text(&photo["image"], "hash"))).body;
        assert_eq!((has(&details, "Grandma"), has(&details, "lake")), (is_named, true), "{step}");
        for query in ["person=Grandma", "tag=Grandma"] {
            let found = of_guest(&format!("api/tiles?name=a.jpg&{query}")).json();
            assert_eq!(found["total"], u64::from(is_named), "{step}: {query}");
        }
    }
}

fn shown_name(home: &crate::world::Home<'_>) -> String {
    text(&run(home, "info a.jpg")["image"]["stack"]["shows"], "name").to_owned()
}
