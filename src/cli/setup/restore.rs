//! `syncnetctl restore`: runs a restore, and tells the operator what to do next.

use std::io::ErrorKind;
use std::os::unix::fs::MetadataExt;
use std::path::Path;

use super::own_server::OwnServer;
use super::restore_report::{Step, to_json, to_text, warnings};
use super::{CONFIG_FILE, Report, SetupError, take_over};
use crate::cli::args::restore::RestoreOptions;
use crate::cli::args::retirement::OwnServerOptions;
use crate::cli::commands::meter::Meter;
use crate::cli::commands::time::{LocalClock, format_utc, now_ms, rfc3339, time_warning};
use crate::config::{self, Config, ParsedConfig, SYSTEM_CONFIG};
use crate::limits;
use crate::storage::log::data_directory::sizes::free_bytes;
use crate::storage::restore::{self, Plan, RestoreError};
use crate::util::text::shell::quote;

const START_SERVICE: &str = "sudo systemctl start syncnetd";
const START_BACKUP: &str = "sudo systemctl start syncnet-backup";

pub(super) fn run(options: &RestoreOptions) -> Result<Report, SetupError> {
    let clock = LocalClock::local();
    let until_ms = options.until.as_ref().map(|text| clock.parse_option(text, jiff::Timestamp::now(), None));
    let until_ms = until_ms.transpose().map_err(|text| SetupError::Invalid(format!("--until: {text}")))?;
    let RestoreOptions { config, server_id, data_dir, takes_over, is_forced, is_dry_run, .. } = options.clone();
    let own = OwnServer::find(&OwnServerOptions { config, server_id, data_dir, is_forced, is_dry_run })?;
    if takes_over && let Some(report) = take_over::resume(&own, options)? {
        return Ok(report);
    }
    let ParsedConfig { config, secret_file, token_file } = &own.file;
    let mut plan = Plan {
        source: if takes_over { &own.data } else { &options.source },
        target: &own.data,
        server: &own.server,
        log: &config.log,
        until_ms,
        revokes_credentials: options.revokes_credentials,
        skips_corrupt: options.skips_corrupt,
        takes_over,
        log_bytes_max: free_bytes(&own.data)
            .filter(|_| options.skips_history)
            .map(|free| free / limits::SHORTENED_LOG_DIVISOR),
        is_dry_run,
        owner: rustix::process::geteuid().is_root().then(|| owner(&own.data, secret_file.as_deref())).flatten(),
        now_ms: now_ms(),
        format_time: format_utc,
    };
    let restore_into = |target: &Path| {
        let (plan, mut meter) = (Plan { target, now_ms: now_ms(), ..plan.clone() }, Meter::new("restoring"));
        let restored = restore::restore(&plan, &mut |done, total, unit| meter.show(done, total, unit));
        restored.map_err(|error| SetupError::Failed(describe(&plan, &error)))
    };
    let (restored, takeover) = match takes_over {
        true => take_over::run(&own, options, restore_into).map(|(restored, outcome)| (restored, Some(outcome)))?,
        false => (restore_into(&own.data)?, None),
    };
    plan.source = takeover.as_ref().and_then(|it| it.set_aside.as_deref()).unwrap_or(plan.source);

    let mut warnings = warnings(&plan, &restored, config);
    warnings.extend(takeover.iter().flat_map(|it| it.warnings.clone()));
    warnings.extend(options.until.as_deref().and_then(time_warning));
    if secret_file.is_none() {
        warnings.push("no server can join until the configuration has a secret_file; see `syncnetctl secret`".into());
    }
    if plan.revokes_credentials {
        let files = secret_file.iter().chain(token_file);
        warnings.extend(
            files.map(|file| format!("the secrets in {} stay valid; replace them if they leaked", file.display())),
        );
    }
    let steps = match &takeover {
        _ if is_dry_run => Vec::new(),
        Some(outcome) => [steps_after_takeover(&own, outcome.do_others_retire)?, final_steps(&plan, &own)].concat(),
        None => [next_steps(&plan, &own.path, config), final_steps(&plan, &own)].concat(),
    };
    let text =
        if options.json { to_json(&plan, &restored, &steps, &warnings) } else { to_text(&plan, &restored, &steps) };
    Ok(Report { text, warnings })
}

/// Returns the user and group that root restores for: the first owner other than root of the data directory, of the
/// directory in which it will be created, and of the cluster secret, which the server has to read.
fn owner(target: &Path, secret: Option<&Path>) -> Option<(u32, u32)> {
    let target = std::path::absolute(target).ok()?;
    let parent = target.ancestors().skip(1).find(|parent| parent.exists());
    let files = [Some(&*target), parent, secret].into_iter().flatten().filter_map(|path| path.metadata().ok());
    files.map(|file| (file.uid(), file.gid())).find(|(user, _)| *user != 0)
}

fn describe(plan: &Plan<'_>, error: &RestoreError) -> String {
    let source = plan.source.display();
    match error {
        RestoreError::Source(problem) => format!("cannot restore from {source}: {problem}"),
        RestoreError::Corrupt { problem, usable_until_ms } => {
            let skip =
                if plan.skips_corrupt { "" } else { ", or restore the latest readable state with --skip-corrupt" };
            let until = usable_until_ms
                .map(|ms| format!(", or restore the part before the corruption with --until {}", rfc3339(ms)));
            format!("cannot restore from {source}: {problem}; use another source{skip}{}", until.unwrap_or_default())
        }
        RestoreError::TooEarly(first_ms) => {
            format!("cannot restore from {source}: its oldest state is from {}, after --until", rfc3339(*first_ms))
        }
        RestoreError::Target(error) if plan.takes_over && error.kind() == ErrorKind::StorageFull => {
            let remedy = match plan.log_bytes_max {
                Some(_) => "even the log since the last checkpoint does not fit twice; free more space".to_string(),
                None => take_over::lack_of_space(plan.source),
            };
            format!("cannot take over: {error}; {remedy}")
        }
        RestoreError::Target(error) => format!("cannot restore into {}: {error}", plan.target.display()),
    }
}

/// Returns the operator's next steps, each with its commands.
fn next_steps(plan: &Plan<'_>, path: &Path, config: &Config) -> Vec<Step> {
    let (id, file) = (plan.server.id, quote(path));
    let system = Path::new(SYSTEM_CONFIG);
    let is_service = is_service(plan);
    let directory = quote(path.parent().filter(|parent| !parent.is_empty()).unwrap_or(Path::new(".")));
    let run = |id: &str| match is_service && path != system && path.ends_with(CONFIG_FILE) {
        true => format!("sudo syncnetctl install {directory} --server-id {id}"),
        false => format!("syncnetd --config {file} --server-id {id}"),
    };
    let (member, is_installed) = (quote(plan.server.address(plan.server.client_port)), is_service && path == system);
    let start = match (is_installed, is_service) {
        (true, _) => START_SERVICE.to_owned(),
        (false, true) => run(id.as_str()),
        (false, false) => {
            let user = plan.owner.map_or(String::new(), |(user, _)| format!("sudo -u '#{user}' "));
            format!("{user}{} --data-dir {}", run(id.as_str()), quote(plan.target))
        }
    };
    let join = |id: &str| match is_installed {
        true => format!("echo SYNCNETD_JOIN={member} | sudo tee -a /etc/default/syncnetd && {START_SERVICE}"),
        false => format!("{} --join {member}", run(id)),
    };
    let others = config.servers.iter().filter(|server| server.id != id);
    let mut joins: Vec<String> = others.map(|server| join(server.id.as_str())).collect();
    joins.dedup();
    if joins.is_empty() {
        joins.push(join("NEW_ID"));
    }
    vec![
        Step { title: "Start this server", commands: vec![start] },
        Step { title: "Add the other servers, each on its own machine with an empty data directory", commands: joins },
    ]
}

/// Starts the server if systemd runs it, and returns the remaining steps.
fn steps_after_takeover(own: &OwnServer, do_others_retire: bool) -> Result<Vec<Step>, SetupError> {
    let start = (!own.start()?).then(|| Step { title: "Start this server", commands: vec![own.start_command()] });
    let backup = match own.is_service() {
        true => START_BACKUP.to_owned(),
        false => format!("syncnetctl backup create DIR --config {}", quote(&own.path)),
    };
    let backup = Step {
        title: match start {
            Some(_) => "Back up, because this server has the only copy. The existing backup directory continues",
            None => "This server is running, and has the only copy. Back up; the existing backup directory continues",
        },
        commands: vec![backup],
    };
    let rejoin = Step {
        title: match do_others_retire {
            true => "The other servers retire when they return. Then run this on each",
            false => "The other servers do not retire by themselves. Keep them stopped, and run this on each",
        },
        commands: vec![format!("{} rejoin", own.syncnetctl())],
    };
    Ok(start.into_iter().chain([backup, rejoin]).collect())
}

fn final_steps(plan: &Plan<'_>, own: &OwnServer) -> Vec<Step> {
    let (file, program, mut steps) = (quote(&own.path), own.syncnetctl(), Vec::new());
    if plan.revokes_credentials {
        let commands = vec![format!("{program} user password NAME --config {file}")];
        steps.push(Step { title: "Give each user a new password, starting with an administrator", commands });
    }
    let commands = match is_service(plan) {
        true => vec![
            "sudo install -d -o syncnet -g syncnet -m 700 NEW_DIR".to_owned(),
            "echo SYNCNET_BACKUP_DIR=NEW_DIR | sudo tee /etc/default/syncnet-backup".to_owned(),
            START_BACKUP.to_owned(),
        ],
        false => vec![format!("{program} backup create NEW_DIR --config {file}")],
    };
    steps.extend((!plan.takes_over).then_some(Step { title: "Back up the new cluster", commands }));
    steps
}

fn is_service(plan: &Plan<'_>) -> bool {
    plan.target == config::data_dir(Path::new(SYSTEM_CONFIG), None, plan.server.id)
}
