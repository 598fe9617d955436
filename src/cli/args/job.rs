//! The command of `syncnet send --run`, and text that looks like one.

use std::ffi::OsString;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

use super::{Matches, Table, UsageError};

/// Options that describe what `--run` finds out by itself, or that need the command's input or output. With `--id`, the
/// different result of a second run would be dropped as a duplicate.
const EXCLUDED: [&str; 7] = ["exit-code", "start", "multiline", "file", "tee", "json", "id"];

/// Removes the command from the positional arguments, and returns it. Returns `None` without `--run`.
pub(super) fn take_command(table: &Table, matches: &mut Matches) -> Result<Option<Vec<OsString>>, UsageError> {
    if !matches.flag("run") {
        return if matches.flag("quiet") { Err(table.usage_error("--quiet requires --run")) } else { Ok(None) };
    }
    if let Some(other) = EXCLUDED.into_iter().find(|name| matches.flag(name)) {
        return Err(table.usage_error(format!("--run cannot be used with --{other}")));
    }
    let rooms = usize::from(!matches.flag("to"));
    if matches.separator != Some(rooms) || matches.positional.len() == rooms {
        return Err(table.usage_error("--run takes the room, then --, then the command, as in --run ops -- backup.sh"));
    }
    Ok(Some(matches.positional.split_off(rooms)))
}

/// Returns whether the text follows `--`, and starts with the path of an executable file or the name of an executable
/// `.sh` file. Other names do not count, because text such as `test passed` starts with the name of a program.
pub(super) fn text_is_command(matches: &Matches) -> bool {
    let Some(first) = matches.positional.get(1).filter(|_| matches.separator.is_some_and(|at| at <= 1)) else {
        return false;
    };
    let first = first.to_string_lossy();
    let is_executable =
        |path: &Path| path.metadata().is_ok_and(|file| file.is_file() && file.permissions().mode() & 0o111 != 0);
    let search_path = std::env::var_os("PATH").unwrap_or_default();
    // The whole command may be quoted as one argument.
    [&*first].into_iter().chain(first.split_whitespace().next()).any(|word| match word.contains('/') {
        true => is_executable(Path::new(word)),
        false => {
            let mut directories = std::env::split_paths(&search_path).chain([PathBuf::new()]);
            word.ends_with(".sh") && directories.any(|directory| is_executable(&directory.join(word)))
        }
    })
}
