//! Addresses of well-known positions, and positions of well-known names.

use super::*;
use crate::words::fold;

fn at(gazetteer: &Gazetteer, latitude: f64, longitude: f64) -> Option<Address> {
    gazetteer.at(Position::new(latitude, longitude).unwrap())
}

#[track_caller]
fn assert_shown(rows: &[(f64, f64, &str)]) {
    let gazetteer = Gazetteer::load();
    let shown = |address: Address| <[&str; 2]>::from(gazetteer.shown(&address)).join(", ");
    let all =
        rows.iter().map(|row| (at(&gazetteer, row.0, row.1).map_or("the sea".to_owned(), shown), row.2));
    let wrong: Vec<_> = all.filter(|(shown, expected)| !shown.ends_with(expected)).collect();
    assert!(wrong.is_empty(), "{wrong:?}");
}

#[test]
fn land_far_from_towns_has_its_region_and_country() {
    assert_shown(&[
        (44.4605, -110.8281, "Wyoming, United States"),
        (64.0481, -16.1794, "Austurland, Iceland"),
        (-23.0, 130.0, "Northern Territory, Australia"),
        (24.0, 2.0, "Algeria"),
        (72.0, -40.0, "Greenland"),
        (67.0, -179.99, "Russia"),
        (67.0, 180.0, "Russia"),
        (-90.0, 0.0, "Antarctica"),
        (30.0, -40.0, "the sea"),
        (90.0, 180.0, "the sea"),
    ]);
}

#[test]
fn borders_decide_the_country_and_the_town_is_on_the_same_side() {
    assert_shown(&[
        (43.0790, -79.0783, "Niagara Falls, Canada"),
        (43.0862, -79.0677, "Niagara Falls, United States"),
        (42.3190, -83.0400, "Windsor, Canada"),
        (32.5500, -117.0400, "United States"),
        (32.5350, -117.0370, "Tijuana, Mexico"),
        (48.5720, 7.7950, "Strasbourg, France"),
        (48.5750, 7.8100, "Kehl, Germany"),
        (41.9022, 12.4539, "Vatican"),
        (41.9031, 12.4663, "Rome, Italy"),
        (47.6973, 8.6910, "Germany"),
        (78.2300, 15.6000, "Longyearbyen, Svalbard and Jan Mayen"),
        // From reports against programs that take the nearest town.
        (42.2085, -83.0981, "Canada"),
        (33.0000, -115.0000, "United States"),
        (48.8597, -113.4360, "United States"),
        (46.6013, 10.4229, "Switzerland"),
        (48.4870, 13.4380, "Germany"),
        (40.8580, -73.7010, "United States"),
        (44.9500, 34.1000, "Simferopol, Ukraine"),
    ]);
}

#[test]
fn towns_are_shown_by_their_english_names() {
    assert_shown(&[
        (50.9413, 6.9583, "Cologne, Germany"),
        (48.1374, 11.5755, "Munich, Germany"),
        (37.3860, -5.9930, "Seville, Spain"),
        (51.2085, 3.2245, "Bruges, Belgium"),
    ]);
}

#[test]
fn states_regions_and_islands_are_parts_of_an_address() {
    let (gazetteer, mut wrong) = (Gazetteer::load(), Vec::new());
    for (latitude, longitude, inside, outside) in [
        (37.8199, -122.4783, "California|Kalifornien|CA, USA", "Nevada"),
        (55.9486, -3.1999, "Scotland|Écosse", "England"),
        (54.5970, -5.9300, "Northern Ireland", "Ireland"),
        (-8.8291, 115.0849, "Bali", "Java"),
        (43.7230, 10.3966, "Tuscany|Toscana|Toskana", "Liguria"),
        (47.5576, 10.7498, "Bavaria|Bayern", "Tyrol"),
        (52.5163, 13.3777, "Berlin", "Brandenburg"),
        (39.5670, 2.6480, "Mallorca|Balearic Islands", "Menorca"),
        (28.0600, -16.7350, "Tenerife|Canary Islands", "Gran Canaria"),
        (38.1100, 15.6470, "Calabria", "Sicily"),
        (40.7440, -74.0280, "New Jersey", "New York"),
        (20.8780, -156.6820, "Maui|Hawaii", "Oahu"),
        (35.5190, 24.0170, "Crete|Kreta", "Rhodes"),
        (48.6490, -2.0260, "Brittany|Bretagne", "Corsica"),
        (37.0870, -8.2500, "Algarve", "Alentejo"),
        (46.0000, 7.7300, "Alps|Wallis", "Italy"),
    ] {
        let address = at(&gazetteer, latitude, longitude).unwrap();
        let is_wrong = |name: &&str| gazetteer.lies_in(&address, &fold(name)) == (*name == outside);
        wrong.extend(inside.split('|').chain([outside]).filter(is_wrong));
    }
    assert!(wrong.is_empty(), "{wrong:?}");
}

/// The three tables have different sources, so each judges the others.
#[test]
fn the_tables_agree() {
    let gazetteer = Gazetteer::load();
    for (id, _) in gazetteer.towns.sizes().step_by(7) {
        let town = gazetteer.towns.get(id);
        assert_eq!(
            gazetteer.shown(&gazetteer.at(town.position).unwrap()).1,
            town.country.shown(),
            "{town:?}"
        );
    }
    let states = gazetteer.regions.all().filter(|(_, region)| region.country.is_some());
    let (found, missed): (Vec<_>, Vec<_>) =
        states.partition(|(id, state)| gazetteer.at(state.middle).unwrap().regions.contains(id));
    let missed: Vec<_> = missed.iter().map(|(_, state)| state.names().shown()).collect();
    // Overseas departments count as countries, and some land is disputed.
    assert!(missed.len() * 50 < found.len(), "{missed:?}");
}

#[test]
fn a_name_means_the_best_known_place_unless_more_is_said() {
    let gazetteer = Gazetteer::load();
    let rows = [
        ("roma", "Rome, Lazio, Italy"),
        ("Paris", "Paris, France"),
        ("Paris, Texas", "Paris, Texas, United States"),
        ("paris tx usa", "Paris, Texas, United States"),
        ("New York", "New York City, New York, United States"),
        ("Köln", "Cologne, North Rhine-Westphalia, Germany"),
        ("Granada", "Granada, Andalusia, Spain"),
        ("Bali", "Bali, Indonesia"),
        ("Iceland", "Iceland"),
        ("Georgia, USA", "Georgia, United States"),
        ("Rome, Japan", ""),
        (" ,", ""),
    ];
    let first = |typed| gazetteer.locate(typed).into_iter().next();
    assert_eq!(rows.map(|row| first(row.0).map(|it| it.name).unwrap_or_default()), rows.map(|row| row.1));
    let Position { latitude, longitude } = first("Salzburg").unwrap().position;
    assert!((latitude - 47.80).abs() < 0.02 && (longitude - 13.04).abs() < 0.02, "{latitude},{longitude}");
}
