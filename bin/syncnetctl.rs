//! The `syncnetctl` binary. Its code is in `src/cli/programs/syncnetctl.rs`.

mod commit;

fn main() -> std::process::ExitCode {
    syncnet::cli::syncnetctl_main(commit::get())
}
