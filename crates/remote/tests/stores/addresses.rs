//! Addresses and credentials as text. Nothing here opens a connection.

use messages::Code;
use remote::{Address, Credentials, Options, Store};

fn parse(place: &str) -> remote::Result<Address> {
    Address::parse(place, None, |_| None)
}

#[test]
fn what_is_shown_can_be_typed_again() {
    for (typed, shown) in [
        ("/media/My stick", "/media/My stick"),
        ("E://photos", "E://photos"),
        ("S3://bucket/a b/", "s3://bucket/a b"),
        ("s3://bucket?region=auto&endpoint=s3.test/", "s3://bucket?endpoint=https://s3.test&region=auto"),
        (" HTTPS://Dav.test:443/a b ", "https://dav.test/a%20b/"),
        ("https://dav.test/s/photos", "https://dav.test/s/photos/"),
        ("https://dav.test/cloud/index.php/s/yxcFKRWBJqYYzp4", "https://dav.test/cloud/public.php/webdav/"),
        ("https://dav.test/public.php/dav/files/yxcFKRWBJqYYzp4/a", "https://dav.test/public.php/webdav/a/"),
    ] {
        assert_eq!(parse(typed).unwrap().to_string(), shown);
        assert_eq!(parse(shown), parse(typed));
    }
    for wrong in [
        "", "s3://", "s3://a/../b", "s3://me:hush@a", "s3://a?key=hush", "smb://a", "https://me:hush@a",
        "https://a/?hush",
    ] {
        let failure = parse(wrong).unwrap_err();
        assert!(failure.code == Code::Usage && !failure.message.contains("hush"), "{wrong}: {failure}");
    }
}

#[test]
fn only_https_outside_private_networks_is_public() {
    let is_allowed = |place: &str| {
        let options = Options { public_only: true, certificates: Some(Vec::new()), ..Options::default() };
        Store::open(&parse(place).unwrap(), &Credentials::default(), options).is_ok()
    };
    for (hosts, expected) in [
        ("dav.test 203.0.113.1 [2001:db8::1] [64:ff9b::203.0.113.1]", true),
        ("nas nas.local. localhost 127.1 0x7f000001 0.0.0.0 10.0.0.1 100.64.0.1 169.254.0.1", false),
        ("[::1] [fd00::1] [fe80::1] [::ffff:10.0.0.1] [64:ff9b::10.0.0.1]", false),
    ] {
        for host in hosts.split(' ') {
            assert_eq!(is_allowed(&format!("https://{host}")), expected, "{host}");
            assert_eq!(is_allowed(&format!("s3://bucket?endpoint={host}")), expected, "{host}");
        }
    }
    assert_eq!(["s3://bucket", "http://dav.test", "/stick"].map(is_allowed), [true, false, false]);
}

#[test]
fn secrets_are_read_as_editors_and_providers_write_them() {
    let read = |place, text| {
        Credentials::find(place, text, |_| None).ok().map(|found| format!("{} {}", found.user, found.secret))
    };
    for text in [
        "me:a:b=",
        "\u{feff}me\r\na:b=\r\n\r\n",
        "me \ra:b= \r",
        "[default]\naws_access_key_id = me\naws_secret_access_key = a:b=\n",
        "export AWS_ACCESS_KEY_ID=me\nexport AWS_SECRET_ACCESS_KEY='a:b='",
        "\u{feff}Access key ID,Secret access key\r\nme,a:b=\r\n",
    ] {
        assert_eq!(read("s3://bucket", Some(text)).unwrap(), "me a:b=", "{text}");
    }
    let two_profiles = "aws_access_key_id=a\naws_secret_access_key=b\n".repeat(2);
    for text in [None, Some(""), Some("word"), Some("a\0:\0b\0"), Some(&two_profiles)] {
        assert_eq!(read("s3://bucket", text), None);
    }
    assert_eq!(read("https://dav.test/s/yxcFKRWBJqYYzp4", Some("a:b\n")).unwrap(), "yxcFKRWBJqYYzp4 a:b");
    let found = Credentials::find("https://dav.test", None, |_| Some("hush".into())).unwrap();
    assert!(found.secret == "hush" && !format!("{found:?}").contains("hush"));
}
