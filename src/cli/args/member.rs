//! Command-line parsing for `syncnetctl member`.

use super::bench::COMMON;
use super::{CONFIG, Matches, Opt, Table, UsageError};
use crate::config::parse_host;
use crate::model::MemberAddress;
use crate::types::ServerId;

const OPTIONS: &[Opt] = &[Opt::flag("json", "Print one JSON object"), CONFIG];
const EXIT_CODES: &str =
    "Exit codes: 0 done or already so, 1 request rejected, 2 usage error, 3 no server or no leader reachable.";
/// The value that removes an optional part of an address.
const NONE: &str = "none";
const ACCEPT_FILE_LOSS: &str = "accept-file-loss";

/// `syncnetctl member`, which requires a subcommand.
pub(super) static MEMBER: Table = Table {
    name: "syncnetctl member",
    summary: "List and change the servers of the cluster",
    usage: &[
        "list [OPTIONS]",
        "remove [OPTIONS] ID...",
        "replace [OPTIONS] OLD NEW",
        "promote [OPTIONS] ID...",
        "set-address [OPTIONS] ID HOST",
    ],
    options: &[
        &[Opt::flag(
            ACCEPT_FILE_LOSS,
            "Do not wait for uploads that only unreachable servers have; list them and accept the loss",
        )],
        OPTIONS,
        COMMON,
    ],
    subcommands: &[
        ("list", "Show the role, address and lag of each server"),
        ("remove", "Remove servers, and wait until it is safe to switch them off"),
        ("replace", "Replace the server OLD with the server NEW in one step"),
        ("promote", "Make servers count toward the majority once they have all data"),
        ("set-address", "Change the address of a server"),
    ],
    notes: "To add a server, start it with `syncnetd --join HOST:PORT`.\n\
            Exit codes: 0 done or already so, 1 request rejected, 2 usage error, 3 no server or no leader reachable.",
    misuse: 2,
};

/// `syncnetctl member set-address`.
pub(super) static SET_ADDRESS: Table = Table {
    name: "syncnetctl member set-address",
    summary: "Change the address of a server; whatever is not given stays as it is",
    usage: &["[OPTIONS] ID HOST"],
    options: &[
        &[
            Opt::value("client-port", "PORT", "Port for the syncnet and syncnetctl programs"),
            Opt::value("http-port", "PORT", "Port for HTTP and the web UI, or none"),
            Opt::value("heartbeat-port", "PORT", "UDP port for heartbeats"),
            Opt::value("peer-port", "PORT", "Port for the other servers"),
            Opt::value(
                "public-client",
                "ADDR",
                "Public HOST[:PORT] for the syncnet and syncnetctl programs; none removes it",
            ),
            Opt::value("public-http", "ADDR", "HOST[:PORT] that HTTP clients connect to, or none"),
        ],
        OPTIONS,
        COMMON,
    ],
    subcommands: &[],
    notes: EXIT_CODES,
    misuse: 2,
};

/// The arguments of `syncnetctl member`.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct MemberCommand {
    /// `None` for `list`.
    pub(crate) change: Option<RequestedChange>,
    pub(crate) json: bool,
    pub(crate) accepts_file_loss: bool,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum RequestedChange {
    Remove(Vec<ServerId>),
    Replace { old: ServerId, new: ServerId },
    Promote(Vec<ServerId>),
    SetAddress(ServerId, AddressUpdate),
}

/// The parts of an address to change. `None` keeps a part.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct AddressUpdate {
    host: String,
    client_port: Option<u16>,
    http_port: Option<Option<u16>>,
    heartbeat_port: Option<u16>,
    peer_port: Option<u16>,
    public_client_address: Option<Option<String>>,
    public_http_address: Option<Option<String>>,
}

impl AddressUpdate {
    pub(crate) fn applied_to(&self, old: &MemberAddress) -> MemberAddress {
        let (new, old) = (self.clone(), old.clone());
        MemberAddress {
            host: new.host,
            client_port: new.client_port.unwrap_or(old.client_port),
            http_port: new.http_port.unwrap_or(old.http_port),
            heartbeat_port: new.heartbeat_port.unwrap_or(old.heartbeat_port),
            peer_port: new.peer_port.unwrap_or(old.peer_port),
            public_client_address: new.public_client_address.unwrap_or(old.public_client_address),
            public_http_address: new.public_http_address.unwrap_or(old.public_http_address),
        }
    }
}

/// Parses a member command and removes its positional arguments from `matches`. Returns `None` for other commands.
pub(super) fn parse(table: &Table, matches: &mut Matches) -> Result<Option<MemberCommand>, UsageError> {
    if table != &MEMBER && table != &SET_ADDRESS {
        return Ok(None);
    }
    let words = table.positionals(matches)?;
    matches.positional.clear();
    let words: Vec<&str> = words.iter().map(String::as_str).collect();
    let id = |word: &str| {
        ServerId::new(word.trim()).ok_or_else(|| table.usage_error(format!("{word:?} is not a valid server ID")))
    };
    let ids = |words: &[&str]| {
        let words = words.iter().flat_map(|word| word.split([',', ' '])).filter(|word| !word.is_empty());
        let mut ids = words.map(id).collect::<Result<Vec<_>, _>>()?;
        ids.sort_unstable();
        ids.dedup();
        if ids.is_empty() { Err(table.usage_error("ID is missing; specify at least one server")) } else { Ok(ids) }
    };
    const COMMANDS: &str = "list, remove, replace, promote or set-address";
    let change = match words[..] {
        [server, host] if table == &SET_ADDRESS => {
            Some(RequestedChange::SetAddress(id(server)?, parse_address(host, matches)?))
        }
        _ if table == &SET_ADDRESS => return Err(table.usage_error("expected a server ID and its new host")),
        ["list"] => None,
        ["list", extra, ..] => return Err(table.usage_error(format!("unexpected argument {extra:?}"))),
        ["remove", ref rest @ ..] => Some(RequestedChange::Remove(ids(rest)?)),
        ["promote", ref rest @ ..] => Some(RequestedChange::Promote(ids(rest)?)),
        ["replace", old, new] => Some(RequestedChange::Replace { old: id(old)?, new: id(new)? }),
        ["replace", ..] => return Err(table.usage_error("expected the IDs of the old and the new server")),
        ["add" | "join", ..] => {
            return Err(table.usage_error("to add a server, start it with `syncnetd --join HOST:PORT`"));
        }
        [word, ..] => return Err(table.usage_error(format!("unknown command {word:?}; expected {COMMANDS}"))),
        [] => return Err(table.usage_error(format!("missing command: expected {COMMANDS}"))),
    };
    let accepts_file_loss = matches.flag(ACCEPT_FILE_LOSS);
    if accepts_file_loss && change.is_none() {
        return Err(table.usage_error("--accept-file-loss applies only to remove, replace and promote"));
    }
    Ok(Some(MemberCommand { change, json: matches.flag("json"), accepts_file_loss }))
}

fn parse_address(host: &str, matches: &Matches) -> Result<AddressUpdate, UsageError> {
    let text = |long| SET_ADDRESS.option_text(matches, long);
    let is_none = |text: &str| text.trim().eq_ignore_ascii_case(NONE);
    let port = |long| {
        let parse = |text: String| {
            let port = text.trim().parse::<u16>().ok().filter(|port| *port != 0);
            port.ok_or_else(|| SET_ADDRESS.usage_error(format!("--{long} {text:?} is not a port between 1 and 65535")))
        };
        text(long)?.map(parse).transpose()
    };
    let public = |long| Ok(text(long)?.map(|text| (!is_none(&text)).then(|| text.trim().to_string())));
    Ok(AddressUpdate {
        host: parse_host(host).map_err(|problem| SET_ADDRESS.usage_error(format!("HOST {host:?} {problem}")))?,
        client_port: port("client-port")?,
        http_port: match text("http-port")? {
            Some(text) if is_none(&text) => Some(None),
            _ => port("http-port")?.map(Some),
        },
        heartbeat_port: port("heartbeat-port")?,
        peer_port: port("peer-port")?,
        public_client_address: public("public-client")?,
        public_http_address: public("public-http")?,
    })
}

#[cfg(test)]
mod tests {
    use std::ffi::OsString;

    use super::*;
    use crate::cli::args::Parsed;
    use crate::cli::args::syncnetctl::{Args, Command};

    fn parse(line: &str) -> Result<Option<RequestedChange>, String> {
        let words = ["member"].into_iter().chain(line.split_whitespace()).map(OsString::from);
        match crate::cli::args::syncnetctl::parse_invocation(words).map(|parsed| parsed.map(|it| it.args)) {
            Ok(Parsed::Run(Args { command: Command::Member(command), .. })) => Ok(command.change),
            Ok(other) => panic!("{line}: {other:?}"),
            Err(error) => Err(error.text),
        }
    }

    #[test]
    fn ids_may_be_separated_by_commas_and_repeated() {
        let ids = ["a", "b"].map(|id| ServerId::new(id).unwrap()).to_vec();
        assert_eq!(parse("remove b,a, b --json"), Ok(Some(RequestedChange::Remove(ids))));
        assert_eq!(parse("list -s a:1"), Ok(None));
    }

    #[test]
    fn set_address_changes_only_what_is_given() {
        let old = MemberAddress {
            host: "old".into(),
            client_port: 1,
            http_port: Some(2),
            heartbeat_port: 3,
            peer_port: 4,
            public_client_address: Some("a".into()),
            public_http_address: Some("b".into()),
        };
        let line = "set-address a [FD00::1] --peer-port 5 --http-port None --public-http none";
        let Ok(Some(RequestedChange::SetAddress(_, update))) = parse(line) else { panic!("{:?}", parse(line)) };
        let (host, http_port, public_http_address) = ("fd00::1".into(), None, None);
        assert_eq!(
            update.applied_to(&old),
            MemberAddress { host, http_port, peer_port: 5, public_http_address, ..old }
        );
    }

    #[test]
    fn usage_errors_name_the_cause() {
        for (line, cause) in [
            ("", "missing command"),
            ("lst", "unknown command \"lst\""),
            ("add a", "syncnetd --join"),
            ("list a", "unexpected argument"),
            ("remove ,", "ID is missing"),
            ("promote a/b", "not a valid server ID"),
            ("replace a", "the old and the new server"),
            ("remove a --peer-port 1", "unknown option"),
            ("set-address a", "its new host"),
            ("set-address a b:8000", "must not have a port"),
            ("set-address a 0.0.0.0", "not an address to connect to"),
            ("set-address a b --client-port none", "not a port"),
            ("set-address a b --http-port 0", "not a port"),
        ] {
            assert!(parse(line).is_err_and(|text| text.contains(cause)), "{line}: {:?}", parse(line));
        }
    }
}
