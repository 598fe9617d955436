//! Runs the chat's uploads and downloads. Each has a thread and a connection, so neither the disk nor a slow link holds
//! up messages.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use crossbeam_channel::{Receiver, Sender, bounded};

use super::model::TransferRequest;
use super::paths;
use crate::cli::commands::connection::{TransferConnection, TransferUi, progress_bar};
use crate::cli::commands::render::sanitize;
use crate::client::core::calls::Options;
use crate::client::core::files::Upload;
use crate::client::files::{self, DownloadDirectory, FileSource};
use crate::client::key;
use crate::limits;
use crate::model::{Attachment, Outcome};
use crate::tls::trust::TlsConnector;
use crate::types::RoomId;

/// How often progress is reported. A faster transfer shows none.
const PROGRESS_INTERVAL: Duration = Duration::from_millis(250);
/// Capacity of the queue of reports. If it is full, progress is not reported.
const REPORTS_MAX: usize = 64;

/// The minimum time between two new lines of progress, if the earlier one cannot be redrawn.
const REPRINT_INTERVAL: Duration = Duration::from_secs(2);

/// A line about the transfer with this number.
pub(super) enum Report {
    Progress(u64, String),
    Warning(String),
    Posted(Outcome),
    Ended(u64, String),
}

struct Running {
    is_upload: bool,
    cancel: Sender<()>,
    /// When its progress was last printed on a new line.
    printed_at: Option<Instant>,
}

pub(super) struct ChatTransfers {
    pub options: Options,
    pub trust: TlsConnector,
    running: BTreeMap<u64, Running>,
    last_number: u64,
    sender: Sender<Report>,
    pub reports: Receiver<Report>,
}

struct Reporter {
    number: u64,
    name: String,
    reports: Sender<Report>,
    cancellations: Receiver<()>,
    due: Instant,
}

impl TransferUi for Reporter {
    fn warn(&mut self, text: &str) {
        let _ = self.reports.try_send(Report::Warning(format!("{}: {text}", self.name)));
    }

    fn show_progress(&mut self, done: u64, total: u64) {
        if self.due <= Instant::now() {
            self.due = Instant::now() + PROGRESS_INTERVAL;
            let _ = self.reports.try_send(Report::Progress(self.number, progress_bar(&self.name, done, total)));
        }
    }

    fn cancellations(&mut self) -> Receiver<()> {
        self.cancellations.clone()
    }
}

type Connection = TransferConnection<Reporter>;

impl ChatTransfers {
    pub fn new(options: Options, trust: TlsConnector) -> ChatTransfers {
        let (sender, reports) = bounded(REPORTS_MAX);
        ChatTransfers { options, trust, running: BTreeMap::new(), last_number: 0, sender, reports }
    }

    pub fn is_idle(&self) -> bool {
        self.running.is_empty()
    }

    pub fn is_uploading(&self) -> bool {
        self.running.values().any(|running| running.is_upload)
    }

    pub fn cancel_all(&self) {
        self.running.values().for_each(|running| _ = running.cancel.try_send(()));
    }

    /// Returns whether the transfer's progress may be printed on a new line now.
    pub fn try_reprint(&mut self, number: u64) -> bool {
        let running = self.running.get_mut(&number);
        let due = running.filter(|running| running.printed_at.is_none_or(|at| at.elapsed() >= REPRINT_INTERVAL));
        due.map(|running| running.printed_at = Some(Instant::now())).is_some()
    }

    pub fn on_ended(&mut self, number: u64) {
        self.running.remove(&number);
    }

    /// Performs a request. An error is a line for the user.
    pub fn handle(&mut self, request: TransferRequest) -> Result<(), String> {
        let options = Options { secret: key::session_secret(), shows_key: true, ..self.options.clone() };
        match request {
            TransferRequest::Cancel if self.is_idle() => Err("no upload or download is in progress".to_string()),
            TransferRequest::Cancel => {
                self.cancel_all();
                Ok(())
            }
            TransferRequest::Upload { user, room, path, text } => {
                let name = paths::expand(&path).file_name().map_or(path.clone(), |name| name.to_string_lossy().into());
                let options = Options { name: user, is_guess: false, ..options };
                self.spawn(options, &name.clone(), true, move |connection| upload(connection, room, &path, name, text))
            }
            TransferRequest::Download { attachment, directory } => {
                self.spawn(options, &attachment.name.clone(), false, move |connection| {
                    download(connection, &attachment, &directory)
                })
            }
        }
    }

    fn spawn(
        &mut self,
        options: Options,
        name: &str,
        is_upload: bool,
        transfer: impl FnOnce(&mut Connection) -> Result<String, String> + Send + 'static,
    ) -> Result<(), String> {
        if self.running.len() == limits::CLIENT_TRANSFERS_MAX {
            return Err("✗ too many transfers are in progress; wait, or type /cancel".to_string());
        }
        self.last_number += 1;
        let (number, name, reports) = (self.last_number, sanitize(name), self.sender.clone());
        let ((cancel, cancellations), due) = (bounded(1), Instant::now() + PROGRESS_INTERVAL);
        let reporter = Reporter { number, name, reports, cancellations, due };
        let mut connection = Connection::start(options, self.trust.clone(), reporter).map_err(|(_, text)| text)?;
        let thread = std::thread::Builder::new().name("syncnet-transfer".to_string()).spawn(move || {
            let line = transfer(&mut connection).unwrap_or_else(|cause| format!("✗ {}: {cause}", connection.ui.name));
            connection.close();
            let _ = connection.ui.reports.send(Report::Ended(number, sanitize(&line)));
        });
        thread.map_err(|error| format!("cannot spawn thread: {error}"))?;
        self.running.insert(number, Running { is_upload, cancel, printed_at: None });
        Ok(())
    }
}

fn upload(connection: &mut Connection, room: RoomId, path: &str, name: String, text: String) -> Result<String, String> {
    let path = paths::expand(path);
    // Reading a pipe or a device may block, and could not be cancelled.
    if path.metadata().is_ok_and(|metadata| !metadata.is_file() && !metadata.is_dir()) {
        return Err("not a regular file; use syncnet send --file for pipes and devices".to_string());
    }
    let mut source = FileSource::open(&path).map_err(|error| error.to_string())?;
    let mut upload = Upload::new(room, name, 0);
    upload.notice.text = text.into();
    let uploaded =
        files::upload(connection, &mut source, upload, None).map_err(|failure| connection.explain(failure).1)?;
    let _ = connection.ui.reports.send(Report::Posted(uploaded.outcome));
    Ok(format!("✓ uploaded {}", connection.ui.name))
}

fn download(connection: &mut Connection, attachment: &Attachment, directory: &str) -> Result<String, String> {
    let directory = DownloadDirectory::open(&paths::expand(directory)).map_err(|error| error.to_string())?;
    let path = files::download(connection, attachment, &directory, None);
    Ok(format!("✓ saved {}", path.map_err(|failure| connection.explain(failure).1)?.display()))
}
