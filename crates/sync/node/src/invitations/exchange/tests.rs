//! Tests of both sides of an exchange, and of attacks by somebody in between.

use crdt::fact::Role;
use crdt::id::{AlbumId, PublicKey, Signature};
use rand::rngs::OsRng;

use super::*;

const CENTRAL: Digest = Digest([9; 32]);

struct Side {
    device: KeyPair,
    cert: Certificate,
}

fn side(person: u8) -> Side {
    let (root, device) = (KeyPair::from_seed(&[person; 32]), KeyPair::from_seed(&[person + 100; 32]));
    Side { cert: Certificate::issue(&root, &device.public()), device }
}

fn code(words: &str) -> SpokenCode {
    SpokenCode::new(7, words)
}

fn person(name: &str) -> Person {
    Person { name: name.to_owned(), root: PublicKey([3; 32]) }
}

fn album() -> CodeTarget {
    CodeTarget::Album(AlbumOffer {
        id: AlbumId([5; 32]),
        name: "trip".to_owned(),
        owner: person("alice"),
        role: Role::Contributor,
        by: person("carol"),
    })
}

fn account() -> CodeTarget {
    CodeTarget::Account(person("alice"))
}

fn respond(
    code: &SpokenCode,
    first: &[u8],
    target: CodeTarget,
) -> Result<(Responder, Vec<u8>), MessageError> {
    let alice = side(1);
    Responder::new(code, first, (target, CENTRAL), (&alice.device, alice.cert), OsRng)
}

/// All four messages.
#[test]
fn the_right_code_brings_both_together() {
    let (bob, right) = (side(2), code("carpet-monday-lamp"));
    let joiner = Joiner::new(right.clone(), [4; 32]);
    let (responder, second) = respond(&right, &joiner.first_message(), album()).unwrap();
    let opened_offer = joiner.read_offer(MailboxKind::Album, &second).unwrap();
    assert_eq!((&opened_offer.target, opened_offer.central), (&album(), CENTRAL));
    assert_eq!(opened_offer.cert, side(1).cert);
    let third = opened_offer.make_claim(CENTRAL, "bob", &bob.device, Some(bob.cert.clone()));
    let claim = responder.read_claim(&third).unwrap();
    assert_eq!((claim.cert, &*claim.name), (Some(bob.cert), "bob"));
    let answer = Answer::granted(vec!["127.0.0.1:1".to_owned()]);
    let fourth = responder.make_answer(&answer);
    assert_eq!(opened_offer.read_answer(&fourth), Ok(answer));

    // The same for a new machine of an account.
    let (responder, second) = respond(&right, &joiner.first_message(), account()).unwrap();
    let opened_offer = joiner.read_offer(MailboxKind::Device, &second).unwrap();
    let claim = responder.read_claim(&opened_offer.make_claim(CENTRAL, "laptop", &bob.device, None)).unwrap();
    assert_eq!((claim.device, claim.cert), (Some(bob.device.public()), None));
    let refused = Answer::refused("denied", "no");
    assert_eq!(opened_offer.read_answer(&responder.make_answer(&refused)), Ok(refused));
}

/// With another word or number, neither side learns more than that, and whoever answers notices the wrong guess.
#[test]
fn another_code_opens_nothing() {
    let right = code("carpet-monday-lamp");
    for other in [
        code("carpet-monday-lamb"),
        code("abandon-monday-lamp"),
        code("monday-carpet-lamp"),
        SpokenCode::new(8, "carpet-monday-lamp"),
    ] {
        let (guesser, bob) = (Joiner::new(other.clone(), [4; 32]), side(2));
        let (responder, second) = respond(&right, &guesser.first_message(), album()).unwrap();
        assert!(matches!(guesser.read_offer(MailboxKind::Album, &second), Err(MessageError::WrongWords)));
        // The guesser pretends to have understood.
        let (_, own) = respond(&other, &guesser.first_message(), album()).unwrap();
        let opened_offer = guesser.read_offer(MailboxKind::Album, &own).unwrap();
        let third = opened_offer.make_claim(CENTRAL, "bob", &bob.device, Some(bob.cert));
        assert_eq!(responder.read_claim(&third), Err(MessageError::WrongWords));
    }
}

/// A repeated attempt has the same first message, so it is the same guess. Each answer to it has another key.
#[test]
fn a_try_repeated_is_the_same_guess() {
    let right = code("carpet-monday-lamp");
    let first = Joiner::new(right.clone(), [4; 32]).first_message();
    assert_eq!(first, Joiner::new(right.clone(), [4; 32]).first_message());
    assert_ne!(first, Joiner::new(right.clone(), [5; 32]).first_message());
    let (one, second) = respond(&right, &first, album()).unwrap();
    let (other, again) = respond(&right, &first, album()).unwrap();
    assert_ne!(second, again);
    let (joiner, bob) = (Joiner::new(right, [4; 32]), side(2));
    let opened_offer = joiner.read_offer(MailboxKind::Album, &second).unwrap();
    let third = opened_offer.make_claim(CENTRAL, "bob", &bob.device, Some(bob.cert.clone()));
    // A message that is sealed for one answer cannot be opened with the key of the other.
    assert_eq!(other.read_claim(&third), Err(MessageError::WrongWords));
    assert!(one.read_claim(&third).is_ok());
    let fourth = other.make_answer(&Answer::granted(vec![]));
    assert_eq!(opened_offer.read_answer(&fourth), Err(MessageError::WrongWords));
}

/// A message that was changed, cut, replayed or sent in place of another one is rejected.
#[test]
fn a_message_changed_on_the_way_is_noticed() {
    let (bob, right) = (side(2), code("carpet-monday-lamp"));
    let joiner = Joiner::new(right.clone(), [4; 32]);
    let first = joiner.first_message();
    let (responder, second) = respond(&right, &first, album()).unwrap();
    let opened_offer = joiner.read_offer(MailboxKind::Album, &second).unwrap();
    let third = opened_offer.make_claim(CENTRAL, "bob", &bob.device, Some(bob.cert.clone()));
    let turned = |bytes: &[u8], at: usize, bit: u8| {
        let mut turned = bytes.to_vec();
        turned[at] ^= 1 << bit;
        turned
    };
    for bit in 0..8 {
        for at in 0..first.len() {
            if let Ok((_, second)) = respond(&right, &turned(&first, at, bit), album()) {
                assert!(joiner.read_offer(MailboxKind::Album, &second).is_err(), "first, {at}, {bit}");
            }
        }
    }
    // A changed bit in the JSON text may leave the message the same. But it never makes another valid message.
    for at in 0..second.len() {
        if let Ok(read) = joiner.read_offer(MailboxKind::Album, &turned(&second, at, 0)) {
            assert_eq!((read.target, read.cert), (album(), side(1).cert), "second, {at}");
        }
        assert!(joiner.read_offer(MailboxKind::Album, &second[..at]).is_err());
    }
    for at in 0..third.len() {
        if let Ok(read) = responder.read_claim(&turned(&third, at, 0)) {
            assert_eq!(read.cert, Some(bob.cert.clone()), "third, {at}");
        }
        assert!(responder.read_claim(&third[..at]).is_err());
    }
    assert!(responder.read_claim(&second).is_err());
    assert!(opened_offer.read_answer(&third).is_err());
    assert!(joiner.read_offer(MailboxKind::Album, &third).is_err());
    // The joiner's own message comes back as the answer.
    let mirrored = to_json(&SecondMessage { pake: Bytes(first.clone()), sealed: Bytes(vec![0; 100]) });
    assert!(matches!(joiner.read_offer(MailboxKind::Album, &mirrored), Err(MessageError::WrongWords)));
    assert!(respond(&right, &[], album()).is_err());
    assert!(
        respond(&right, &serde_json::from_slice::<SecondMessage>(&second).unwrap().pake.0, album()).is_err()
    );
}

/// Somebody who knows the code still cannot pretend to be another device: each side signs this exchange with its own
/// key.
#[test]
fn who_knows_the_code_signs_with_his_own_device() {
    let (alice, bob, right) = (side(1), side(2), code("carpet-monday-lamp"));
    let joiner = Joiner::new(right.clone(), [4; 32]);
    let (responder, second) = respond(&right, &joiner.first_message(), album()).unwrap();
    let opened_offer = joiner.read_offer(MailboxKind::Album, &second).unwrap();
    let claim = |cert: Certificate, sig: Signature| {
        let claim = Claim {
            v: FORMAT_VERSION,
            central: CENTRAL,
            cert: Some(cert),
            device: None,
            name: "alice".to_owned(),
            sig,
        };
        let sealed = opened_offer.shared_secret.seal(CLAIM_CONTEXT, &claim);
        responder.read_claim(&to_json(&SealedMessage { sealed }))
    };
    assert!(claim(bob.cert.clone(), opened_offer.shared_secret.sign(JOINER_NAME, &bob.device)).is_ok());
    // The joiner sends the responder's own signature back.
    let body: SecondMessage = from_json(&second).unwrap();
    let offer: Offer = opened_offer.shared_secret.open(OFFER_CONTEXT, &body.sealed).unwrap();
    assert_eq!(claim(alice.cert.clone(), offer.sig), Err(MessageError::BadSignature));
    assert_eq!(
        claim(alice.cert.clone(), opened_offer.shared_secret.sign(JOINER_NAME, &bob.device)),
        Err(MessageError::BadSignature)
    );
    let forged = Certificate { root: alice.cert.root, ..bob.cert.clone() };
    let sig = opened_offer.shared_secret.sign(JOINER_NAME, &bob.device);
    assert_eq!(claim(forged, sig), Err(MessageError::BadSignature));
    // The responder shows the certificate of another device.
    let shown = |cert: Certificate, sig: Signature| {
        let offer = Offer { cert, sig, ..offer.clone() };
        let body = SecondMessage {
            pake: body.pake.clone(),
            sealed: opened_offer.shared_secret.seal(OFFER_CONTEXT, &offer),
        };
        joiner.read_offer(MailboxKind::Album, &to_json(&body)).map(|_| ())
    };
    assert_eq!(shown(alice.cert.clone(), offer.sig), Ok(()));
    assert_eq!(shown(bob.cert.clone(), offer.sig), Err(MessageError::BadSignature));
    let joiners = opened_offer.shared_secret.sign(JOINER_NAME, &alice.device);
    assert_eq!(shown(alice.cert, joiners), Err(MessageError::BadSignature));
}

/// A code for an album does not work for an account. If a central claims the other kind, both sides notice.
#[test]
fn kinds_do_not_mix() {
    let (bob, right) = (side(2), code("carpet-monday-lamp"));
    let joiner = Joiner::new(right.clone(), [4; 32]);
    for (target, kind, other) in [
        (album(), MailboxKind::Album, MailboxKind::Device),
        (account(), MailboxKind::Device, MailboxKind::Album),
    ] {
        let (responder, second) = respond(&right, &joiner.first_message(), target).unwrap();
        assert!(matches!(joiner.read_offer(other, &second), Err(MessageError::WrongKind)));
        let opened_offer = joiner.read_offer(kind, &second).unwrap();
        let cert = (kind == MailboxKind::Device).then(|| bob.cert.clone());
        let wrong = opened_offer.make_claim(CENTRAL, "bob", &bob.device, cert);
        assert_eq!(responder.read_claim(&wrong), Err(MessageError::WrongKind));
        let wrong = match kind {
            MailboxKind::Album => Answer::certified(bob.cert.clone(), None),
            MailboxKind::Device => Answer::granted(vec![]),
        };
        assert_eq!(opened_offer.read_answer(&responder.make_answer(&wrong)), Err(MessageError::Malformed));
    }
}

/// The texts of docs/internals/protocol.md §11, and what the keys are made of.
#[test]
fn golden() {
    let key = |byte: u8| serde_json::to_string(&PublicKey([byte; 32])).unwrap();
    let sig = serde_json::to_string(&Signature([8; 64])).unwrap();
    let cert = Certificate { root: PublicKey([1; 32]), device: PublicKey([2; 32]), sig: Signature([8; 64]) };
    let cert_text = format!(r#"{{"root":{},"device":{},"sig":{sig}}}"#, key(1), key(2));
    let text = |value: Vec<u8>| String::from_utf8(value).unwrap();
    let CodeTarget::Album(trip) = album() else { unreachable!() };
    let mut offer = Offer {
        v: 1,
        central: CENTRAL,
        cert: cert.clone(),
        sig: Signature([8; 64]),
        album: Some(trip),
        account: None,
    };
    let head = format!(r#"{{"v":1,"central":{},"cert":{cert_text},"sig":{sig}"#, key(9));
    let root = key(3);
    assert_eq!(
        text(to_json(&offer)),
        format!(
            r#"{head},"album":{{"id":{},"name":"trip","owner":{{"name":"alice","root":{root}}},"role":"contributor","by":{{"name":"carol","root":{root}}}}}}}"#,
            key(5)
        )
    );
    (offer.album, offer.account) = (None, Some(person("alice")));
    assert_eq!(text(to_json(&offer)), format!(r#"{head},"account":{{"name":"alice","root":{root}}}}}"#));
    let mut claim = Claim {
        v: 1,
        central: CENTRAL,
        cert: Some(cert.clone()),
        device: None,
        name: "bob".to_owned(),
        sig: Signature([8; 64]),
    };
    let head = format!(r#"{{"v":1,"central":{}"#, key(9));
    assert_eq!(text(to_json(&claim)), format!(r#"{head},"cert":{cert_text},"name":"bob","sig":{sig}}}"#));
    (claim.cert, claim.device) = (None, Some(PublicKey([2; 32])));
    assert_eq!(text(to_json(&claim)), format!(r#"{head},"device":{},"name":"bob","sig":{sig}}}"#, key(2)));
    for (answer, expect) in [
        (
            Answer::granted(vec!["127.0.0.1:1".to_owned()]),
            r#"{"v":1,"addresses":["127.0.0.1:1"]}"#.to_owned(),
        ),
        (
            Answer::certified(cert, Some(Bytes(vec![255, 0]))),
            format!(r#"{{"v":1,"cert":{cert_text},"sealed_root":"_wA"}}"#),
        ),
        (Answer::refused("denied", "no"), r#"{"v":1,"refused":{"code":"denied","message":"no"}}"#.to_owned()),
    ] {
        assert_eq!(text(to_json(&answer)), expect);
    }
    // The first message of a seed, the transcript, and one sealed part.
    let joiner = Joiner::new(code("carpet-monday-lamp"), [4; 32]);
    let shared = SharedSecret::new(&joiner.code, vec![1; 32], &joiner.first_message(), b"B");
    let sealed = shared.seal(ANSWER_CONTEXT, &Answer::granted(vec![]));
    let hex = |bytes: &[u8]| bytes.iter().map(|byte| format!("{byte:02x}")).collect::<String>();
    insta::assert_snapshot!(
        [
            format!("first {}", hex(&joiner.first_message())),
            format!("transcript {}", hex(&shared.transcript)),
            format!("answer {}", hex(&sealed.0)),
        ]
        .join("\n")
    );
}
