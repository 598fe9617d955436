//! The ordinary alert that a failed job opens if its monitor does not take the ping.
//!
//! The next success must resolve that alert, even if the monitor works by then. A job's token usually cannot read the open
//! alerts, so a file in the state directory records that one is open.

use sha2::{Digest, Sha256};

use crate::client::remembered::StateDirectory;
use crate::client::settings::Environment;
use crate::limits;
use crate::util::plain_text::repair_line;

pub(super) struct FallbackAlert {
    monitor: String,
    state: Option<StateDirectory>,
    file_name: String,
}

impl FallbackAlert {
    pub fn of(room: &str, monitor: &str) -> FallbackAlert {
        let monitor = repair_line(monitor).to_lowercase();
        let hash = Sha256::digest(format!("{}\n{monitor}", room.to_lowercase()));
        let file_name = format!("job-alert-{}", hex::encode(&hash[..8]));
        FallbackAlert { monitor, state: StateDirectory::of(&Environment::from_process()), file_name }
    }

    /// Returns the alert's replacement key. The monitor's name may be invalid, for example too long.
    pub fn key(&self) -> String {
        format!("job-{}", &self.monitor[..self.monitor.floor_char_boundary(limits::MONITOR_NAME_BYTES_MAX)])
    }

    pub fn is_open(&self) -> bool {
        self.state.as_ref().is_some_and(|state| state.file(&self.file_name).exists())
    }

    /// Without a writable state directory, the alert stays open once the monitor works, until a user marks it as done.
    pub fn set_open(&self, is_open: bool) {
        let Some(state) = &self.state else { return };
        let path = state.file(&self.file_name);
        let _ = if is_open { state.replace(&path, b"") } else { std::fs::remove_file(path) };
    }
}
