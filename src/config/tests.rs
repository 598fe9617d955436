//! Tests for configuration validation and its error messages.

use std::sync::LazyLock;

use super::*;
use crate::limits;

/// The shipped file, with the defaults that it has commented out in force.
static SHIPPED: LazyLock<String> = LazyLock::new(|| {
    let lines = include_str!("../../conf/cluster.toml").split_inclusive('\n');
    lines.map(|line| line.strip_prefix('#').filter(|rest| !rest.starts_with(' ')).unwrap_or(line)).collect()
});

fn validate(text: &str) -> Result<Config, String> {
    parse(text, Path::new("conf/cluster.toml")).map(|parsed| parsed.config).map_err(|e| e.to_string())
}

/// Returns the error for the shipped configuration with `old` replaced by `new`.
pub(super) fn rejected(old: &str, new: &str) -> String {
    assert!(SHIPPED.contains(old), "{old}");
    match validate(&SHIPPED.replacen(old, new, 1)) {
        Ok(_) => panic!("{new} was accepted"),
        Err(error) => error,
    }
}

pub(super) fn accepted(old: &str, new: &str) -> Config {
    assert!(SHIPPED.contains(old), "{old}");
    validate(&SHIPPED.replacen(old, new, 1)).unwrap_or_else(|e| panic!("{new} was rejected: {e}"))
}

#[test]
fn shipped_file_matches_the_defaults() {
    let minimal = include_str!("../cli/status/demo/demo.toml");
    let values = |text| Config { omitted: OmittedKeys::default(), ..validate(text).unwrap() };
    assert_eq!(values(&SHIPPED), values(minimal));
    let config = validate(&SHIPPED).unwrap();
    assert_eq!(config.timing.heartbeat_interval, Span::from_ms(100));
    assert_eq!(config.timing.election_timeout, Span::from_ms(500));
    assert_eq!(config.chat.message_size_max, limits::MESSAGE_BYTES_DEFAULT);
    assert_eq!(config.chat.session_expiry, limits::SESSION_EXPIRY_DEFAULT);
    assert_eq!(config.log.segment_size, limits::SEGMENT_BYTES_DEFAULT);
    assert_eq!(config.servers.len(), 3);
}

#[test]
fn misspelled_key_is_reported_with_its_line_and_a_suggestion() {
    let error = rejected("heartbeat_interval", "hartbeat_intervall");
    let line = SHIPPED.lines().position(|l| l.starts_with("heartbeat_interval")).unwrap() + 1;
    assert!(error.starts_with(&format!("conf/cluster.toml:{line}: ")), "{error}");
    assert!(error.contains("`hartbeat_intervall`"), "{error}");
    assert!(error.ends_with("did you mean `heartbeat_interval`?"), "{error}");
    assert!(rejected("[timing]", "[timings]").contains("did you mean `timing`?"));
    assert!(rejected("\"highest\"", "\"higest\"").contains("did you mean `highest`?"));
    assert!(!rejected("name = ", "xyzzy = 1\nname = ").contains("did you mean"));
}

#[test]
fn timeouts_below_two_heartbeats_are_rejected_with_the_reason() {
    for name in ["failure_timeout", "election_timeout"] {
        let error = rejected(&format!("{name} = \"500ms\""), &format!("{name} = \"199ms\""));
        assert!(error.contains(name) && error.contains("two heartbeats") && error.contains("\"200ms\""), "{error}");
        accepted(&format!("{name} = \"500ms\""), &format!("{name} = \"200ms\""));
    }
    let error = rejected("heartbeat_interval = \"100ms\"", "heartbeat_interval = \"2s\"");
    assert!(error.contains("\"4s\""), "{error}");
    rejected("heartbeat_interval = \"100ms\"", "heartbeat_interval = \"9ms\"");
    rejected("connect_timeout = \"3s\"", "connect_timeout = \"0s\"");
    rejected("connect_timeout = \"3s\"", "connect_timeout = \"61m\"");
}

#[test]
fn timeouts_below_three_heartbeats_are_accepted_with_a_warning() {
    for name in ["failure_timeout", "election_timeout"] {
        let warnings = |timeout: &str| {
            accepted(&format!("{name} = \"500ms\""), &format!("{name} = \"{timeout}\"")).timing.warnings()
        };
        let short = warnings("299ms");
        assert!(matches!(&short[..], [one] if one.contains(name) && one.contains("\"300ms\"")), "{short:?}");
        assert_eq!(warnings("300ms"), Vec::<String>::new());
    }
}

#[test]
fn slow_timing_is_accepted() {
    let slow = SHIPPED
        .replace("heartbeat_interval = \"100ms\"", "heartbeat_interval = \"2s\"")
        .replace("failure_timeout = \"500ms\"", "failure_timeout = \"10s\"")
        .replace("election_timeout = \"500ms\"", "election_timeout = \"6s\"");
    assert_eq!(validate(&slow).unwrap().timing.failure_timeout, Span::from_ms(10_000));
}

#[test]
fn quantities_without_units_are_rejected_with_an_example() {
    assert!(rejected("\"100ms\"", "100").contains("\"100ms\""));
    assert!(rejected("\"64KiB\"", "65536").contains("\"64KiB\""));
    assert!(rejected("\"24h\"", "\"soon\"").contains("\"24h\""));
}

#[test]
fn bounds_are_exact() {
    accepted("\"16MiB\"", "\"1MiB\"");
    accepted("\"16MiB\"", "\"1GiB\"");
    rejected("\"16MiB\"", "\"1048575B\"");
    rejected("\"16MiB\"", "\"1025MiB\"");
    accepted("\"64KiB\"", "\"256KiB\"");
    accepted("\"64KiB\"", "\"1B\"");
    rejected("\"64KiB\"", "\"257KiB\"");
    rejected("\"64KiB\"", "\"0B\"");
    rejected("\"24h\"", "\"59s\"");
    rejected("100000", "0");
    assert_eq!(accepted("\"forever\"", "\"90d\"").log.retention, Retention::Age(Span::from_ms(90 * 86_400_000)));
    assert_eq!(accepted("\"forever\"", "\"20GiB\"").log.retention, Retention::Size(20 << 30));
    assert_eq!(accepted("\"forever\"", "\"64MiB\"").log.retention, Retention::Size(64 << 20));
    assert_eq!(accepted("\"forever\"", "\"1m\"").log.retention, Retention::Age(Span::from_ms(60_000)));
    assert!(rejected("\"forever\"", "\"63MiB\"").contains("at least 4 segments: 64MiB or more"));
    assert!(rejected("\"forever\"", "\"59s\"").contains("must be 1m or more"));
    assert!(rejected("\"forever\"", "\"90\"").contains("\"90d\""));
    rejected("\"forever\"", "\"always\"");
}

#[test]
fn multicast_group_must_be_a_multicast_address() {
    assert_eq!(accepted("multicast = \"239.255.83.78:8020\"", "").multicast, None);
    for bad in ["127.0.0.1:8020", "239.255.83.78", "239.255.83.78:0", "[ff02::1]:8020", "x"] {
        assert!(rejected("239.255.83.78:8020", bad).contains("239.255.83.78:8020"));
    }
    rejected("# interface = \"10.0.0.5\"", "interface = \"eth0\"");
}

#[test]
fn rejects_duplicate_and_invalid_server_settings() {
    for (old, new, what) in [
        ("\"server2\"", "\"server1\"", "id"),
        ("ring_position = 1", "ring_position = 0", "ring_position"),
        ("client_port = 8001", "client_port = 8000", "client_port"),
        ("client_port = 8001", "client_port = 8010", "http_port"),
        ("peer_port = 8031", "peer_port = 8011", "peer_port"),
        ("heartbeat_port = 8021", "heartbeat_port = 8020", "heartbeat_port"),
    ] {
        let error = rejected(old, new);
        assert!(error.contains(what) && error.contains("they must differ"), "{error}");
        assert!(error.starts_with("conf/cluster.toml:"), "{error}");
    }
    for (old, new) in [
        ("\"server2\"", "\"server 2\""),
        ("\"server2\"", "\"a-name-of-twenty-four-char\""),
        ("client_port = 8001", "client_port = 0"),
        ("client_port = 8001", "client_port = 65536"),
        ("host = \"127.0.0.1\"", "host = \"0.0.0.0\""),
        ("host = \"127.0.0.1\"", "host = \"a b\""),
        ("# listen = \"0.0.0.0\"", "listen = \"here\""),
    ] {
        rejected(old, new);
    }
    // UDP and TCP ports do not conflict.
    accepted("heartbeat_port = 8021", "heartbeat_port = 8001");
}

#[test]
fn the_number_of_servers_is_bounded() {
    let (head, server) = SHIPPED.split_once("[[server]]").unwrap();
    assert!(validate(head).unwrap_err().contains("no [[server]]"));
    assert_eq!(
        validate(&format!("{head}[[server]]{}", server.split("[[server]]").next().unwrap())).unwrap().servers.len(),
        1
    );
    let mut many = head.to_string();
    for n in 0..=limits::SERVERS_MAX {
        many += &format!(
            "[[server]]\nid = 's{n}'\nring_position = {n}\nhost = '127.0.1.{n}'\nclient_port = 1\nhttp_port = 2\n\
             heartbeat_port = 3\npeer_port = 4\n"
        );
    }
    assert!(validate(&many).unwrap_err().contains("10 servers"));
}

#[test]
fn non_loopback_addresses_require_a_secret() {
    for (old, new) in [
        ("host = \"127.0.0.1\"", "host = \"10.0.0.5\""),
        ("host = \"127.0.0.1\"", "host = \"chat.example\""),
        ("# listen = \"0.0.0.0\"", "listen = \"0.0.0.0\""),
    ] {
        let error = rejected(old, new);
        assert!(error.contains("secret_file") && error.contains("syncnetctl secret"), "{error}");
        let text = SHIPPED.replacen(old, new, 1).replacen("# secret_file", "secret_file", 1);
        let parsed = parse(&text, Path::new("conf/cluster.toml")).unwrap();
        assert_eq!(parsed.secret_file, Some(PathBuf::from("conf/cluster.secret")));
    }
    accepted("host = \"127.0.0.1\"", "host = \"localhost\"");
    accepted("host = \"127.0.0.1\"", "host = \"::1\"");
}

#[test]
fn secret_path_is_relative_to_the_configuration() {
    use std::os::unix::fs::PermissionsExt;
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("cluster.toml");
    std::fs::write(&file, SHIPPED.replacen("# secret_file", "secret_file", 1)).unwrap();
    let error = load(&file).unwrap_err();
    assert_eq!(error.file, dir.path().join("cluster.secret"));
    let secret = dir.path().join("cluster.secret");
    std::fs::write(&secret, "ab".repeat(32)).unwrap();
    std::fs::set_permissions(&secret, std::fs::Permissions::from_mode(0o600)).unwrap();
    let config = load(&file).unwrap();
    assert_eq!(config.secrets, [Secret(vec![0xab; 32])]);
    assert!(!format!("{config:?}").contains("171"), "secrets are redacted");
    assert!(load(&dir.path().join("none.toml")).unwrap_err().to_string().contains("--config"));
}

#[test]
fn invalid_toml_is_reported_with_its_line() {
    let error = validate("[cluster]\nname = \n").unwrap_err();
    assert!(error.starts_with("conf/cluster.toml:2: "), "{error}");
    assert!(validate("").unwrap_err().contains("`cluster`"));
    assert!(validate("\u{feff}\0").is_err());
}

#[test]
fn encoding_and_type_errors_name_the_expected_format() {
    let file = Path::new("cluster.toml");
    let latin = decode_utf8(b"# one\n# gr\xfc\xdfe\n".to_vec(), file).unwrap_err().to_string();
    assert!(latin.starts_with("cluster.toml:2: ") && latin.contains("save the file as UTF-8"), "{latin}");
    assert!(decode_utf8(b"\xff\xfe[\0".to_vec(), file).unwrap_err().to_string().contains("UTF-16"));
    assert!(rejected("client_port = 8000", "client_port = \"8000\"").contains("without quotes"));
}

#[test]
fn determines_the_own_server_id_and_data_directory() {
    let config = validate(&SHIPPED).unwrap();
    let id = ServerId::new("server2").unwrap();
    assert_eq!(own_server(&config, Some("server2"), "elsewhere"), Ok(id));
    assert_eq!(own_server(&config, None, "SERVER2.example.org"), Ok(id));
    assert!(own_server(&config, Some("server9"), "server2").unwrap_err().contains("server1, server2, server3"));
    assert!(own_server(&config, None, "elsewhere").unwrap_err().contains("--server-id"));
    assert_eq!(data_dir(Path::new(LOCAL_CONFIG), None, id), Path::new("data/server2"));
    assert_eq!(data_dir(Path::new(SYSTEM_CONFIG), None, id), Path::new("/var/lib/syncnet/server2"));
    assert_eq!(data_dir(Path::new(SYSTEM_CONFIG), Some(Path::new("x")), id), Path::new("x"));
    assert_eq!(config.servers[1].address(80), "127.0.0.1:80");
}

#[test]
fn trust_settings_are_checked() {
    let with = |settings: &str| {
        let server = "id = 's'\nring_position = 0\nhost = '::1'\nclient_port = 1\npeer_port = 2\nheartbeat_port = 3";
        let text = format!("[cluster]\nname = 'c'\n{settings}\n[[server]]\n{server}");
        parse(&text, Path::new("c.toml")).map(|parsed| parsed.config)
    };
    let proxies = |list: &str| with(&format!("[http]\ntrusted_proxies = [{list}]"));
    assert_eq!(proxies("'10.0.0.5', '::1', 'fd00::/8'").unwrap().http.trust.proxies.unwrap().len(), 3);
    for bad in ["'proxy'", "'10.0.0.0/33'", "'0.0.0.0/0'"] {
        assert_eq!(proxies(bad).unwrap_err().line, Some(4), "{bad}");
    }
    assert_eq!(with("").unwrap().chat.read_without_quorum, Some(Span::from_ms(86_400_000)));
    assert_eq!(with("[chat]\nread_without_quorum = 'forever'").unwrap().chat.read_without_quorum, None);
    assert_eq!(with("[chat]\nread_without_quorum = 'long'").unwrap_err().line, Some(4));
    assert!(with("").unwrap().warnings().is_empty());
    for settings in ["[chat]\nauth = 'closed'", "[http]\nremote_page = true"] {
        let config = with(settings).unwrap();
        assert!(config.warnings()[0].contains("secret_file"), "{settings}");
        assert!(Config { secrets: vec![Secret(vec![1; 32])], ..config }.warnings().is_empty());
    }
}

#[test]
fn a_duplicate_key_or_table_is_named() {
    for (text, line, expected) in [
        ("[chat]\nauth = \"open\"\n\n [ chat ]\n", 4, "the table [chat] is defined twice"),
        ("[chat]\r\nauth = \"open\"\r\nauth = \"closed\"\r\n", 3, "`auth` is set twice"),
        ("[[server]]\n[server]\n", 2, "the table [server] is defined twice"),
    ] {
        let error = parse(text, Path::new("cluster.toml")).unwrap_err();
        assert!(error.line == Some(line) && error.text.contains(expected), "{error}");
    }
}

#[test]
fn a_character_that_only_looks_like_syntax_is_named() {
    for (line, cause) in [("name =\u{a0}\"t\"", "special space (U+00A0)"), ("name = “t”", "typographic quote (U+201C)")]
    {
        let error = parse(&format!("[cluster]\n{line}\n"), std::path::Path::new("cluster.toml")).unwrap_err();
        assert!(error.text.contains(cause), "{error}");
    }
}
