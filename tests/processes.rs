//! End-to-end tests of the guarantees that users rely on when servers are killed, hung, stopped and restarted, when
//! programs are misused, and when untrusted clients connect.

mod support;

#[path = "processes/accounts.rs"]
mod accounts;
#[path = "processes/addresses.rs"]
mod addresses;
#[path = "processes/alerts.rs"]
mod alerts;
#[path = "processes/backup.rs"]
mod backup;
#[path = "processes/bench.rs"]
mod bench;
#[path = "processes/brute_force.rs"]
mod brute_force;
#[path = "torture/checker.rs"]
mod checker;
#[path = "processes/completions.rs"]
mod completions;
#[path = "processes/contract.rs"]
mod contract;
#[path = "processes/corruption.rs"]
mod corruption;
#[path = "processes/disk_full.rs"]
mod disk_full;
#[path = "processes/drills.rs"]
mod drills;
#[path = "processes/faults.rs"]
mod faults;
#[path = "processes/files_cli.rs"]
mod files_cli;
#[path = "processes/files_http.rs"]
mod files_http;
#[path = "processes/files_ops.rs"]
mod files_ops;
#[path = "processes/files_server.rs"]
mod files_server;
#[path = "processes/files_websocket.rs"]
mod files_websocket;
#[path = "processes/finding_servers.rs"]
mod finding_servers;
#[path = "processes/health.rs"]
mod health;
#[path = "processes/homes.rs"]
mod homes;
#[path = "processes/host_names.rs"]
mod host_names;
#[path = "processes/hostile.rs"]
mod hostile;
#[path = "processes/inbox_topic.rs"]
mod inbox_topic;
#[path = "processes/invitations.rs"]
mod invitations;
#[path = "processes/joining.rs"]
mod joining;
#[path = "processes/keys.rs"]
mod keys;
#[allow(dead_code, reason = "the resize test uses no one-off writers")]
#[path = "torture/load.rs"]
mod load;
#[path = "processes/local_clients.rs"]
mod local_clients;
#[path = "processes/malformed_input.rs"]
mod malformed_input;
#[path = "processes/members.rs"]
mod members;
#[path = "processes/operator_channel.rs"]
mod operator_channel;
#[path = "processes/private_rooms.rs"]
mod private_rooms;
#[path = "processes/readiness.rs"]
mod readiness;
#[path = "processes/rejections.rs"]
mod rejections;
#[path = "processes/remembered.rs"]
mod remembered;
#[path = "processes/resize.rs"]
mod resize;
#[path = "processes/restore.rs"]
mod restore;
#[path = "processes/restored_history.rs"]
mod restored_history;
#[path = "processes/settings.rs"]
mod settings;
#[path = "processes/setup.rs"]
mod setup;
#[path = "processes/subscribers.rs"]
mod subscribers;
#[path = "processes/threads.rs"]
mod threads;
#[path = "processes/tls.rs"]
mod tls;
#[path = "processes/trust.rs"]
mod trust;
#[path = "processes/untrusted_peers.rs"]
mod untrusted_peers;
#[path = "processes/version.rs"]
mod version;
#[path = "processes/web.rs"]
mod web;
