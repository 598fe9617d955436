//! Valid inputs about snoozes, paging policies, rotations and take links, which `samples` adds to those of each decoder.

pub fn for_decoder(decoder: &str) -> Vec<Vec<u8>> {
    let samples: &[&str] = match decoder {
        "typed_line" => {
            let policies = ["/take db1 for 8h", "/paging threshold 4", "/paging take 2d"];
            let rotations =
                ["/rotation ann weekly mon 9am", "/override bob on sat", "weekly mon 09:00 UTC", "fri 6pm to jan 9"];
            let token = "010203fb2c013a10da887a03f3246be2308d8b98f905";
            return policies.into_iter().chain(rotations).chain([token]).map(Vec::from).collect();
        }
        "http" => {
            let request = |(path, body): (&str, &str)| {
                format!(
                    "POST /api/v1/{path} HTTP/1.1\r\nHost: localhost\r\nContent-Length: {}\r\n\r\n{body}",
                    body.len()
                )
                .into()
            };
            let requests = [
                ("take/0102", "receipt=r&for=1h"),
                ("alerts/ops/12/take", r#"{"for":"8h"}"#),
                ("oncall/ops/rotation", r#"{"users":["ann"],"schedule":"daily 9:00","tz":"UTC"}"#),
                ("oncall/ops/overrides", r#"{"users":["ann"],"from":"sat"}"#),
            ];
            return requests.map(request).into();
        }
        "request" => &["0d050616 07 0161 0105"],
        // A snooze, its end, and a threshold.
        "command" => &[
            "1c000100 1d000000 01 0009 19 0d000100 11000000 fb2c010705fc70110100 03416e6e 01 07 03",
            "48000100 03000000 01 05 07",
            "1e000100 11000000 fb2c010705fc70110100 03416e6e 01 06 04",
        ],
        _ => &[],
    };
    samples.iter().map(|sample| hex::decode(sample.replace(' ', "")).expect("hex digits")).collect()
}
