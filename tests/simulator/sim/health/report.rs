//! The report that `syncnetctl` computes from the status responses. The checks read it as a script would.

use std::fmt;

use serde_json::Value;
use syncnet::cli::status::health::ServerRow;
use syncnet::cli::status::query::Survey;
use syncnet::cli::status::report::ClusterReport;
use syncnet::model::{KeySecret, Request, Response};
use syncnet::protocol::wire::auth::operator_key;
use syncnet::types::{ServerId, Span};

use crate::sim::alerts::connection::Connection;
use crate::sim::plan::{server_id, server_index};
use crate::sim::world::World;

pub struct Report {
    report: ClusterReport,
    json: Value,
}

fn connect_as_operator(world: &mut World, at: usize) -> Connection {
    let key = KeySecret(operator_key(&world.plan.config.name, world.plan.config.secrets.first()));
    Connection::open(world, at, key)
}

impl Report {
    /// Queries every running server.
    pub fn take(world: &mut World) -> Report {
        let connections: Vec<_> = world.in_service().into_iter().map(|at| connect_as_operator(world, at)).collect();
        connections.iter().for_each(|connection| connection.send(world, Request::Status { id: 1 }));
        world.run_for(Span::from_ms(2));
        connections.iter().for_each(|connection| connection.close(world));
        let responses = world.take_responses().into_iter().filter_map(|received| match received.response {
            Response::Status { row, servers, .. } => Some((row, servers)),
            _ => None,
        });
        let responses: Vec<_> = responses.collect();
        let newest = responses.iter().max_by_key(|(row, _)| (row.health.membership.index, row.commit));
        let status_of = |id| responses.iter().map(|(row, _)| row).find(|row| row.id == id).cloned();
        let rows = newest.iter().flat_map(|(_, servers)| servers).map(|it| ServerRow::known(it, status_of(it.id)));
        let report = ClusterReport::new(Survey { cluster: None, rows: rows.collect(), failures: Vec::new() });
        world.log_trace(|| format!("report: {}", report.verdict));
        Report { json: serde_json::from_str(&report.json()).expect("valid JSON"), report }
    }

    pub fn is_ok(&self) -> bool {
        self.report.verdict.health.exit_code() == 0
    }

    /// If no server runs, the state is UNKNOWN, which raises an alarm too.
    pub fn is_critical(&self) -> bool {
        let is_silent = self.report.survey.rows.is_empty();
        self.report.verdict.health.exit_code() == if is_silent { 3 } else { 2 }
    }

    pub fn has_no_quorum(&self) -> bool {
        self.json["health"] == "no-quorum"
    }

    pub fn is_ready(&self, at: usize) -> bool {
        self.report.survey.rows.iter().flat_map(|row| &row.answer).any(|row| row.id == server_id(at) && row.serves)
    }

    pub fn counting(&self) -> Vec<usize> {
        servers(&self.json["quorum"]["counting"])
    }

    pub fn tolerated_failures(&self) -> usize {
        self.json["quorum"]["tolerated_failures"].as_u64().unwrap_or(0) as usize
    }

    pub fn round_trip_ms(&self, from: usize, to: usize) -> Option<u64> {
        let row = self.json["servers"].as_array()?.iter().find(|row| row["id"] == server_id(from).as_str())?;
        let link = row["links"].as_array()?.iter().find(|link| link["server"] == server_id(to).as_str())?;
        Some(link["round_trip_us"].as_u64()? / 1000)
    }

    /// Returns whether a problem with this code and with a remedy names the server, if one is given.
    pub fn has_problem(&self, code: &str, at: Option<usize>) -> bool {
        self.json["problems"].as_array().into_iter().flatten().any(|problem| {
            let cause = problem["cause"].as_str().unwrap_or_default();
            let is_named = |at| servers(&problem["servers"]).contains(&at) && cause.contains(server_id(at).as_str());
            problem["code"] == code && problem["remedy"] != "" && at.is_none_or(is_named)
        })
    }
}

fn servers(ids: &Value) -> Vec<usize> {
    ids.as_array().into_iter().flatten().filter_map(|id| ServerId::new(id.as_str()?)).map(server_index).collect()
}

impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.report.verdict.fmt(f)
    }
}
