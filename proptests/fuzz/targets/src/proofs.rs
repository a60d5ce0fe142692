//! The request `shut-out`, which is also the farewell of a refused link: signed revocations, and ops about members.

use std::sync::OnceLock;

use crdt::Trust;
use crdt::keys::{KeyPair, Revocation};
use crdt::member_ops::UncheckedOp;
use net::limits::REQUEST_FRAME_BYTES_MAX;
use node::access::shut_out::{Proof, Removal, decode_proofs, encode_proofs};

use crate::album::{ALICE, CAROL, author, scene};
use crate::{Seed, seed};

/// All that was ever signed here: a revocation by Alice, and her removal of Carol in both of its forms.
fn genuine_proofs() -> &'static [Proof; 3] {
    static PROOFS: OnceLock<[Proof; 3]> = OnceLock::new();

    PROOFS.get_or_init(|| {
        let revocation = Revocation::issue(&KeyPair::from_seed(&[ALICE; 32]), &author(ALICE).device.public());

        let mut album = scene().album.clone();
        for op in &scene().news {
            album.receive(op.clone(), Trust::Verify);
        }
        let removal = Removal::of(&album, author(CAROL).user()).unwrap();
        let (op, by) = album.removal_of(&author(CAROL).user()).unwrap();
        let member_op = UncheckedOp { op: op.bytes().to_owned(), by };

        [Proof::Revocation(revocation), Proof::Removal(removal), Proof::MemberOp(member_op)]
    })
}

/// What a proof asserts. The text around a removal's op may differ, since only its header and its facts are signed.
fn assertion_of(proof: &Proof) -> serde_json::Value {
    let mut json = serde_json::to_value(proof).unwrap();

    for pointer in ["/removal/op", "/member-op/op"] {
        if let Some(op) = json.pointer_mut(pointer) {
            *op = crdt::op::Op::decode(op.as_str().unwrap()).unwrap().hash.hex().into();
        }
    }
    json
}

pub fn run(data: &[u8]) {
    let Some(proofs) = decode_proofs(data) else { return };
    assert_eq!(decode_proofs(&encode_proofs(&proofs)).as_ref(), Some(&proofs));

    for proof in proofs.iter().filter(|proof| proof.is_signed()) {
        let is_genuine = genuine_proofs().iter().any(|genuine| assertion_of(genuine) == assertion_of(proof));
        assert!(is_genuine, "a forgery passes: {proof:?}");
    }
}

pub fn seeds() -> Vec<Seed> {
    let proofs = genuine_proofs();
    assert!(proofs.iter().all(Proof::is_signed));

    vec![
        seed("none", encode_proofs(&[])),
        seed("revocation", encode_proofs(&proofs[..1])),
        seed("removal", encode_proofs(&proofs[1..2])),
        seed("member-op", encode_proofs(&proofs[2..])),
    ]
}

pub fn large() -> Vec<Vec<u8>> {
    let repeated = |proof: &Proof, count| encode_proofs(&vec![proof.clone(); count]);
    let [revocation, removal, member_op] = genuine_proofs();
    let deep = format!(r#"{{"other":{}"#, "[".repeat(REQUEST_FRAME_BYTES_MAX));

    vec![
        repeated(removal, 24),
        repeated(removal, 25),
        repeated(member_op, 24),
        repeated(revocation, REQUEST_FRAME_BYTES_MAX / 230),
        deep.into(),
    ]
}
