//! The `syncnet` binary. Its code is in `src/cli/programs/syncnet.rs`.

mod commit;

fn main() -> std::process::ExitCode {
    syncnet::cli::syncnet_main(commit::get())
}
