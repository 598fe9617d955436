//! The `syncnetd` binary. Its code is in `src/cli/programs/syncnetd.rs`.

mod commit;

use std::path::PathBuf;

/// The container image sets this, and links the other two programs to this one, so that it holds their common code once.
const IS_MULTICALL: bool = option_env!("SYNCNET_MULTICALL").is_some();

fn main() -> std::process::ExitCode {
    let invoked_as = PathBuf::from(std::env::args_os().next().unwrap_or_default());
    if IS_MULTICALL && invoked_as.ends_with("syncnet") {
        syncnet::cli::syncnet_main(commit::get())
    } else if IS_MULTICALL && invoked_as.ends_with("syncnetctl") {
        syncnet::cli::syncnetctl_main(commit::get())
    } else {
        syncnet::cli::syncnetd_main(commit::get())
    }
}
