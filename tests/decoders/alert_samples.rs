//! Valid inputs about job monitors, escalation steps and the users on call, which `samples` adds to those of each decoder.

pub fn for_decoder(decoder: &str) -> Vec<Vec<u8>> {
    let samples: &[&str] = match decoder {
        "http" => {
            let requests = [
                "GET /api/v1/ping/ops/backup?every=24h&grace=1h HTTP/1.1\r\nHost: localhost\r\n\r\n",
                "POST /api/v1/ping/ops/backup/2 HTTP/1.1\r\nHost: localhost\r\nContent-Length: 4\r\n\r\nfull",
                "GET /api/v1/monitors?room=ops&after=1,backup HTTP/1.1\r\nHost: localhost\r\n\r\n",
                "PUT /api/v1/oncall/ops HTTP/1.1\r\nHost: localhost\r\nContent-Length: 8\r\n\r\nann, bob",
                "GET /api/v1/ping/ops/backup/start?schedule=0+3+*+*+1-5&tz=Europe/Berlin&rid=1&x HTTP/1.0\r\n\r\n",
            ];
            return requests.map(Vec::from).into();
        }
        "typed_line" => {
            let lines = [
                "/escalate 5m ann, 15m oncall bob, repeat 15m",
                "/oncall @ann",
                "/monitor backup 24h 1h",
                "/monitor backup */5 3,4 1-7 jan mon UTC grace 1h",
            ];
            return lines.map(Vec::from).into();
        }
        // A failed job's ping, escalation steps, a monitor's notice, and a ping and a change with a cron schedule, and
        // a ping with a host.
        "command" => &[
            "1d000100 15000000 01070501 03416e6e 01 014a016a 02 0103 016f 0109 00",
            "1e000100 13000000 01070501 03416e6e 01 00 01 07 01014a016a 0108",
            "3c000100 0e000000 01 00 016a 05 0175 016b 0154 0174 01",
            "41000100 20000000 01070501 03416e6e 01 014a016a 00 00 00 01 06406461696c79 00 09 0107 01 05 0a 09",
            "1e000100 1a000000 01070501 03416e6e 01 03 014a016a 06406461696c79 00 09 0102 00",
            "46000100 15000000 01070501 03416e6e 01 014a016a 00 00 00 00 00 00 0168",
        ],
        "request" => &["25 01 0102 0102016a"],
        "response" => &[
            "27 01 00 0108 0103616e6e 0103616e6e 01 016f 02 016a 01 09 02 0107 00 00 01",
            "28 02 01 03616e6e",
            "27 01 00 00 00 00 01 016f 02 016a 01 09 02 0107 00 00 01 01 01 06406461696c79 03555443 0108",
        ],
        _ => &[],
    };
    samples.iter().map(|sample| hex::decode(sample.replace(' ', "")).expect("hex digits")).collect()
}
