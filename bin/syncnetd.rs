//! The `syncnetd` binary. Its code is in `src/cli/programs/syncnetd.rs`.

mod commit;

fn main() -> std::process::ExitCode {
    syncnet::cli::syncnetd_main(commit::get())
}
