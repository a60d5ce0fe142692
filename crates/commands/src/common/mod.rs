//! Work that several features need, such as waiting for a download or using the password. No command lives here.

pub(crate) mod absent_albums;
pub(crate) mod apart;
pub(crate) mod codes;
pub(crate) mod covering;
pub(crate) mod export_ledger;
pub(crate) mod further_copies;
pub(crate) mod held_work;
pub(crate) mod holders;
pub(crate) mod named;
pub(crate) mod only_here;
pub(crate) mod open_purges;
pub(crate) mod password;
pub(crate) mod persons_report;
pub(crate) mod recoverable;
pub(crate) mod rehearsed;
pub(crate) mod removals;
pub(crate) mod safety;
pub(crate) mod shut_out_receipt;
pub(crate) mod transfers;
