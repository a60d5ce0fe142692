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
        ("s3://bucket?endpoint={bucket}.s3.test", "s3://bucket?endpoint=https://{bucket}.s3.test"),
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
        "\"Access key ID\",\"Secret access key\"\n\"me\",\"a:b=\"\n",
        "User name,Password,Access key ID,Secret access key,Console login link\n\"Doe, J\",,me,a:b=,https://a.test\n",
        "# access key, secret key\n[default]\naws_access_key_id = me # laptop\naws_secret_access_key = a:b=\t; new\n",
        "export AWS_ACCESS_KEY_ID=\"me\" # laptop\nexport AWS_SECRET_ACCESS_KEY='a:b=';",
        "# for the vault\nme:a:b=",
    ] {
        assert_eq!(read("s3://bucket", Some(text)).unwrap(), "me a:b=", "{text}");
    }
    let two_profiles = "aws_access_key_id=a\naws_secret_access_key=b\n".repeat(2);
    for text in [None, Some(""), Some("word"), Some("a\0:\0b\0"), Some(&two_profiles)] {
        assert_eq!(read("s3://bucket", text), None);
    }
    for table in [
        "Access key ID,Secret access key\na,b\nc,d",
        "Access key ID,Status\na,active",
        "Access key ID,Secret access key\na,",
        "Secret access key\nb",
        "Kennung;Geheimnis\na;b",
        "Access key ID;Secret access key\nme;a:b=",
        "Access key ID; Secret access key;\nme; a:b=;\n;;\n",
        "sep=\t\nMy key\nSecret access key\tAccess key ID\na:b=\tme\n",
    ] {
        assert_eq!(read("s3://bucket", Some(table)), None, "{table}");
    }
    for text in ["me\na#b", "aws_access_key_id=me\naws_secret_access_key=a#b"] {
        assert_eq!(read("s3://bucket", Some(text)).unwrap(), "me a#b", "{text}");
    }
    assert_eq!(read("https://dav.test/s/yxcFKRWBJqYYzp4", Some("a:b\n")).unwrap(), "yxcFKRWBJqYYzp4 a:b");
    let found = Credentials::find("https://dav.test", None, |_| Some("hush".into())).unwrap();
    assert!(found.secret == "hush" && !format!("{found:?}").contains("hush"));
}

#[test]
fn the_bucket_is_in_the_host_name_where_it_is_needed_or_asked_for() {
    for (endpoint, location) in [
        ("s3.test", "https://s3.test/photos/a/"),
        ("photos.s3.test", "https://photos.s3.test/photos/a/"),
        ("{bucket}.s3.test:9000", "https://photos.s3.test:9000/a/"),
        ("oss-cn-beijing.aliyuncs.com", "https://photos.oss-cn-beijing.aliyuncs.com/a/"),
        ("photos.oss-cn-beijing.aliyuncs.com", "https://photos.oss-cn-beijing.aliyuncs.com/a/"),
        ("cos.ap-beijing.myqcloud.com", "https://photos.cos.ap-beijing.myqcloud.com/a/"),
    ] {
        let address = parse(&format!("s3://photos/a?endpoint={endpoint}")).unwrap();
        let options = Options { certificates: Some(Vec::new()), ..Options::default() };
        assert_eq!(Store::open(&address, &Credentials::default(), options).unwrap().location(), location);
    }

    assert!(parse("s3://photos?endpoint={bucket}.s3.test").unwrap().is_public());
    assert!(!parse("s3://photos?endpoint={bucket}.localhost").unwrap().is_public());
    assert!(parse("s3://photos?endpoint={bucket}.10.0.0.1").is_err());
}

#[test]
fn a_joined_folder_lies_inside_and_can_be_typed_again() {
    for (outer, inner) in [
        ("/media/stick", "/media/stick/Jörg 100%"),
        ("s3://bucket", "s3://bucket/Jörg 100%"),
        ("s3://bucket/a?endpoint=s3.test", "s3://bucket/a/Jörg 100%?endpoint=s3.test"),
        ("https://dav.test", "https://dav.test/J%C3%B6rg%20100%25/"),
        ("https://dav.test/a b", "https://dav.test/a%20b/J%C3%B6rg%20100%25/"),
    ] {
        let outer = parse(outer).unwrap();
        let joined = outer.join("Jörg 100%");

        assert_eq!(joined, parse(inner).unwrap());
        assert_eq!(joined, parse(&joined.to_string()).unwrap());
        assert!(outer.contains(&outer) && outer.contains(&joined) && !joined.contains(&outer));
    }
}

#[test]
fn containing_goes_by_whole_folders_on_one_server() {
    for (outer, inner, expected) in [
        ("/stick/a", "/stick/ab", false),
        ("s3://bucket/a", "s3://bucket/ab", false),
        ("s3://bucket/a", "s3://other/a", false),
        ("s3://bucket/a", "s3://bucket/a?endpoint=s3.test", false),
        ("s3://bucket/a", "s3://bucket/a/b?region=eu-west-3", true),
        ("https://dav.test/a", "https://dav.test/ab", false),
        ("https://dav.test/a", "https://dav.test:8443/a", false),
        ("https://dav.test/me@home", "https://dav.test/me%40home/b/c", true),
        ("https://s3.test", "s3://bucket?endpoint=s3.test", false),
        ("/", "https://dav.test", false),
    ] {
        assert_eq!(parse(outer).unwrap().contains(&parse(inner).unwrap()), expected, "{outer} {inner}");
    }
}

#[test]
fn addresses_on_one_server_have_one_key() {
    for (place, key) in [
        ("/stick", None),
        ("https://Dav.test:443/a/b", Some("https://dav.test")),
        ("http://dav.test:8080/a", Some("http://dav.test:8080")),
        ("s3://bucket/a?endpoint=s3.test/path", Some("https://s3.test")),
        ("s3://other?endpoint={bucket}.s3.test", Some("https://s3.test")),
        ("s3://bucket?region=eu-west-3", Some("https://s3.eu-west-3.amazonaws.com")),
        ("s3://with.dot?region=eu-west-3", Some("https://s3.eu-west-3.amazonaws.com")),
    ] {
        assert_eq!(parse(place).unwrap().server_key().as_deref(), key);
    }
}
