//! Small utilities that know nothing about chat or consensus.

pub(crate) mod address;
pub mod build;
pub(crate) mod cron;
pub(crate) mod dns;
pub mod machine;
pub mod mailbox;
pub(crate) mod marks;
pub(crate) mod ordered_set;
pub mod ordered_table;
pub mod plain_text;
pub(crate) mod qr;
pub(crate) mod quantity;
pub mod rng;
pub mod small_list;
pub(crate) mod table_size;
pub(crate) mod tcp;
#[cfg(test)]
pub(crate) mod test_length;
pub(crate) mod text;
pub(crate) mod zone;
