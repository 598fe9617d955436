//! Small utilities that know nothing about chat or consensus.

pub(crate) mod address;
pub mod build;
pub(crate) mod charset;
pub(crate) mod cron;
pub(crate) mod dns;
pub(crate) mod ends;
pub(crate) mod file_name;
pub(crate) mod folding;
pub(crate) mod json_line;
pub mod machine;
pub mod mailbox;
pub(crate) mod marks;
pub(crate) mod ordered_set;
pub mod ordered_table;
pub(crate) mod percent;
pub mod plain_text;
pub(crate) mod qr;
pub(crate) mod quantity;
pub mod rng;
pub(crate) mod shell;
pub mod small_list;
pub(crate) mod spelling;
pub(crate) mod table_size;
pub(crate) mod tcp;
#[cfg(test)]
pub(crate) mod test_length;
pub(crate) mod truncate;
pub(crate) mod wrap;
