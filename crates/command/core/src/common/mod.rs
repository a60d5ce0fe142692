//! Work that several features need, such as waiting for a download or using the password. No command lives here.

pub mod absent_albums;
pub mod apart;
pub mod codes;
pub mod covering;
pub mod export_ledger;
pub mod further_copies;
pub mod heirs;
pub mod held_work;
pub mod holders;
pub mod named;
pub mod only_here;
pub mod open_purges;
pub mod password;
pub mod persons_report;
pub mod recoverable;
pub mod removals;
pub mod safety;
pub mod shut_out_receipt;
pub mod transfers;
