//! The names and boxes of people, in files and beside them.

use serde_json::{Value, json};

use super::{exiftool, known, put, xmp};
use crate::readers::are_installed;
use testkit::{Home, World, bitmap, bmp};

const MWG: &str = "-RegionInfo={RegionList=[{Name=Oma,Type=Face,Area={X=0.2,Y=0.4,W=0.2,H=0.4,Unit=normalized}},\
                   {Name=Spot,Type=Focus},{Type=Face,Area={X=0.7,Y=0.7,W=0.1,H=0.1}}]}";
const WINDOWS: &str = "-RegionInfoMP={Regions=[{PersonDisplayName=Oma,Rectangle=0.1|, 0.2|, 0.2|, 0.4}]}";
/// Where that box is shown in each orientation, by the sides that EXIF gives the first row and the first column.
const SHOWN: [[f64; 4]; 8] = [
    [0.1, 0.2, 0.2, 0.4],
    [0.7, 0.2, 0.2, 0.4],
    [0.7, 0.4, 0.2, 0.4],
    [0.1, 0.4, 0.2, 0.4],
    [0.2, 0.1, 0.4, 0.2],
    [0.4, 0.1, 0.4, 0.2],
    [0.4, 0.7, 0.4, 0.2],
    [0.2, 0.7, 0.4, 0.2],
];

pub(super) fn faces(home: &Home<'_>, image: &str) -> Value {
    let list = home.json(&["people", image]);
    list["people"].as_array().unwrap().iter().map(|it| json!([it["name"], it["face"]["box"]])).collect()
}

#[test]
fn regions_come_in_all_eight_orientations_and_are_read_back() {
    if !are_installed(&["exiftool"]) {
        return;
    }
    let world = World::new();
    let (_peers, home) = (world.trip(&["alice"]), world.home("alice"));
    put(&world, "plain.bmp", bitmap(40, 20));
    home.ok(&["apply", "plain.bmp", "plain.jpg", "invert"]);
    let kinds = [("mwg", MWG), ("windows", WINDOWS), ("both", &format!("{MWG}\n{WINDOWS}")), ("beside", "")];
    let mut lines = String::new();
    for number in 1..=8 {
        for (kind, regions) in kinds {
            lines += &format!(
                "-Orientation#={number}\n{regions}\nplain.jpg\n-o\nin/{kind}{number}.jpg\n-execute\n"
            );
        }
        lines += &format!("{MWG}\n-o\nin/beside{number}.jpg.xmp\n-execute\n");
    }
    put(&world, "lines", lines + "-ver");
    exiftool(&world, &["-@", "lines"]);
    assert_eq!(home.json(&["add-image", "in"])["words"]["people"], 32);
    let check = |name: &str, kind: &str| {
        for (number, shown) in (1..).zip(SHOWN) {
            assert_eq!(
                faces(&home, &format!("{kind}{number}.jpg")),
                json!([[name, shown]]),
                "{kind} {number}"
            );
        }
    };
    kinds.iter().for_each(|(kind, _)| check("Oma", kind));

    let name = "Li <&\"> 李";
    home.ok(&["rename-person", "Oma", name]);
    home.ok(&["turn", "mwg*", "90"]);
    home.ok(&["export", "out", "--sidecars"]);
    let read: Vec<Value> =
        serde_json::from_slice(&exiftool(&world, &["-j", "-struct", "-ext", "xmp", "out"])).unwrap();
    assert_eq!(read.len(), 32);
    let area = json!({"X": 0.2, "Y": 0.4, "W": 0.2, "H": 0.4, "Unit": "normalized"});
    for sidecar in read {
        assert_eq!(sidecar["PersonInImage"], json!([name]));
        assert_eq!(
            sidecar["RegionInfo"]["RegionList"],
            json!([{"Name": name, "Type": "Face", "Area": area}])
        );
        assert_eq!(sidecar["RegionInfo"]["AppliedToDimensions"], json!({"W": 40, "H": 20, "Unit": "pixel"}));
    }
    home.ok(&["create-album", "again"]);
    home.ok(&["add-image", "out"]);
    check(name, "mwg");
}

#[test]
fn googles_people_come_and_what_members_decided_stays() {
    let world = World::new();
    let (_peers, home) = (world.trip(&["alice"]), world.home("alice"));
    put(&world, "in/a.bmp", bmp(1));
    home.ok(&["add-image", "in"]);
    home.ok(&["tag", "Anna", "a.bmp"]);
    let google = json!({"people": [{"name": "Anna"}, {"name": "Bo"}, {"name": "Cy"}]}).to_string();
    put(&world, "in/a.bmp.json", &google);
    home.ok(&["add-image", "in"]);
    assert_eq!(
        known(&home, &["people", "tags"])["a.bmp"],
        json!([["Anna", "Bo", "Cy"], ["Anna", "Bo", "Cy"]])
    );

    home.ok(&["rename-person", "Anna", "Hanna"]);
    home.ok(&["unname-person", "Bo", "a.bmp"]);
    home.ok(&["forget-person", "Cy"]);
    put(&world, "in/b.bmp", bmp(2));
    put(&world, "in/b.bmp.json", &google);
    home.ok(&["add-image", "in"]);
    let known = known(&home, &["people", "tags"]);
    assert_eq!(known["a.bmp"], json!([["Hanna"], ["Hanna"]]));
    assert_eq!(known["b.bmp"], json!([["Bo", "Hanna"], ["Bo", "Hanna"]]));
}

#[test]
fn crowds_long_names_and_boxes_outside_are_named() {
    let world = World::new();
    let (_peers, home) = (world.trip(&["alice"]), world.home("alice"));
    let region =
        |name: &str, area: &str| format!("<rdf:li w:PersonDisplayName='{name}' w:Rectangle='{area}'/>");
    let crowd = |count| (0..count).map(|n| region(&format!("p{n}"), "0,0,0.1,0.1")).collect::<String>();
    let odd = [region("Edge", "0.8,0,0.3,0.5"), region("Far", "7,0,1,1"), region(&"x".repeat(10_000), "")];
    for (seed, regions) in (1..).zip([crowd(500), crowd(501), odd.concat()]) {
        let info =
            format!("><w:RegionInfo><w:Regions><rdf:Bag>{regions}</rdf:Bag></w:Regions></w:RegionInfo>");
        let sidecar = xmp("xmlns:w='http://ns.microsoft.com/photo/1.2/'")
            .replace("/></rdf:RDF", &(info + "</rdf:Description></rdf:RDF"));
        put(&world, &format!("in/{seed}.bmp"), bmp(seed));
        put(&world, &format!("in/{seed}.bmp.xmp"), sidecar);
    }
    let told = home.run(&["add-image", "in", "--json"], "").out;
    for reason in ["at most 500 people", "outside the picture", "name is longer than the limit of 200"] {
        assert_eq!(told.matches(reason).count(), 1, "{reason}: {told}");
    }
    assert_eq!(["1.bmp", "2.bmp"].map(|image| faces(&home, image).as_array().unwrap().len()), [500, 500]);
    assert_eq!(faces(&home, "3.bmp"), json!([["Edge", [0.8, 0.0, 0.2, 0.5]], ["Far", null]]));
}
