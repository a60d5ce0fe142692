//! Checks, for tests, that an album can give back each op (a signed edit) unchanged.
//!
//! Ops travel as JSON. To save memory an album mostly keeps only their values, and writes the JSON again when a peer
//! asks for an op. One wrong byte there would break the op's hash and signature.

use super::check_equal;
use crate::album::Album;
use crate::graph::OpNumber;
use crate::op::Op;

impl Album {
    /// Checks that reading each op's text gives the op again, and that its hash is right: O(n), with hashing.
    pub fn check_texts(&self) -> Result<(), String> {
        self.graph.numbers().try_for_each(|number| self.check_text(number))
    }

    pub(super) fn check_text(&self, number: OpNumber) -> Result<(), String> {
        let written = self.graph.op(number);
        let read_back = Op::decode(written.bytes());
        check_equal(&format!("op {number}"), &read_back.as_ref(), &Ok(&*written))?;
        check_equal(&format!("hash of op {number}"), &written.hash, &self.graph.node(number).hash)
    }
}
