//! Addresses as providers show them, and fingerprints as people copy them. Nothing here opens a connection.

use remote::Place;
use remote::{Address, Credentials, Fingerprint};

const R2: &str = "s3://photos/all?endpoint=https://a1.r2.cloudflarestorage.com&region=auto";
const B2: &str = "s3://photos/all?endpoint=https://s3.eu-central-003.backblazeb2.com&region=eu-central-003";

fn typed(place: &str, endpoint: Option<&str>) -> remote::Result<Address> {
    Address::parse_typed(place, endpoint, |_| None)
}

#[test]
fn a_bucket_is_found_in_what_its_provider_shows() {
    for (place, endpoint, expected) in [
        ("https://a1.r2.cloudflarestorage.com/photos/all", None, R2),
        ("https://photos.a1.r2.cloudflarestorage.com/all/", None, R2),
        ("s3://photos/all", Some("https://a1.r2.cloudflarestorage.com/photos"), R2),
        ("s3://photos/all", Some("photos.s3.eu-central-003.backblazeb2.com"), B2),
        (" s3.eu-central-003.backblazeb2.com/photos/all", None, B2),
        ("s3://s3.eu-central-003.backblazeb2.com/photos/all", None, B2),
        ("https://my.photos.s3.eu-west-3.amazonaws.com/a%20b", None, "s3://my.photos/a b?region=eu-west-3"),
        ("https://s3.amazonaws.com/photos", None, "s3://photos"),
        ("arn:aws:s3:::photos/all", None, "s3://photos/all"),
        ("s3://photos", Some("http://nas.test:9000/photos/"), "s3://photos?endpoint=http://nas.test:9000"),
        (
            "s3://photos",
            Some("https://s3.test/storage/v1"),
            "s3://photos?endpoint=https://s3.test/storage/v1",
        ),
        (
            "https://a1.eu.r2.cloudflarestorage.com/photos",
            None,
            "s3://photos?endpoint=https://a1.eu.r2.cloudflarestorage.com&region=auto",
        ),
        (
            "s3://photos?region=own",
            Some("s3.fr-par.scw.cloud"),
            "s3://photos?endpoint=https://s3.fr-par.scw.cloud&region=own",
        ),
    ] {
        let address = typed(place, endpoint).unwrap();

        assert_eq!(address.to_string(), expected);
        assert_eq!(typed(expected, None).unwrap(), address);
        assert_eq!(Address::parse(expected, None, |_| None).unwrap(), address);
    }

    assert!(typed("https://a1.r2.cloudflarestorage.com", None).is_err());
    assert!(typed("s3://photos", Some("https://a1.r2.cloudflarestorage.com/other")).is_err());

    let elsewhere = |name: &str| (name == "AWS_ENDPOINT_URL").then(|| "https://s3.test".to_owned());
    let at_amazon = Address::parse_typed("https://photos.s3.amazonaws.com", None, elsewhere).unwrap();
    assert_eq!(at_amazon.to_string(), "s3://photos");
}

#[test]
fn other_addresses_and_stored_ones_keep_their_meaning() {
    for (place, kind) in [
        ("https://s3.example.com/photos", "webdav"),
        ("https://s3.amazonaws.com.example.com/photos", "webdav"),
        ("https://ec2-203-0-113-1.eu-west-3.compute.amazonaws.com/dav", "webdav"),
        ("https://u1.your-storagebox.de/photos", "webdav"),
        ("/s3.amazonaws.com/photos", "folder"),
        ("./s3.amazonaws.com/photos", "folder"),
    ] {
        assert_eq!(typed(place, None).unwrap().kind(), kind, "{place}");
    }

    for stored in
        ["s3://photos?endpoint=https://a1.r2.cloudflarestorage.com/photos", "https://s3.amazonaws.com/a/"]
    {
        assert_eq!(Place::stated(stored, &[]).unwrap().address.to_string(), stored);
    }
}

#[test]
fn a_fact_has_the_certificate_behind_the_words_that_older_programs_read() {
    let shown = ["0A"; 32].join(":");
    let certificate = Fingerprint::parse(&format!("sha256 Fingerprint={shown}\n"));
    assert_eq!(certificate, Fingerprint::parse(&"0a".repeat(32)));
    for wrong in [String::new(), "0a".repeat(20), "0".repeat(65), "ö".repeat(32)] {
        assert_eq!(Fingerprint::parse(&wrong), None);
    }

    for token in [None, Some("session")] {
        let login =
            Credentials { user: "key".into(), secret: "secret".into(), token: token.map(String::from) };
        let credentials = login.with_certificate(certificate);
        assert_eq!(credentials.session_token(), token);

        let place = Place { address: typed(R2, None).unwrap(), credentials, is_chosen: false };
        let (address, words) = place.to_state();
        assert_eq!(words, ["key", "secret", token.unwrap_or_default(), &shown]);
        assert_eq!(Place::stated(&address, &words), Some(place));
    }
}
