//! Tests the cache with a mock resolver, whose behavior depends on the name.

use super::*;

const OLD: IpAddr = IpAddr::V4(std::net::Ipv4Addr::new(192, 0, 2, 1));
const NEW: IpAddr = IpAddr::V4(std::net::Ipv4Addr::new(192, 0, 2, 2));
const LONG: Option<Duration> = Some(Duration::from_secs(60));

fn mock(host: &str) -> io::Result<Vec<IpAddr>> {
    match host {
        "missing" => return Err(io::Error::other("no such name")),
        "silent" => loop {
            std::thread::park();
        },
        "slow" => std::thread::sleep(2 * duration(limits::DNS_PATIENCE)),
        _ => {}
    }
    Ok(vec![NEW])
}

fn cache_with(host: &str, age: u64) -> Arc<AddressCache> {
    let cache = AddressCache::new(mock);
    cache.state().remembered.insert(host, &[OLD], unix_time() - age);
    cache
}

fn resolve(cache: &Arc<AddressCache>, host: &str, policy: Policy) -> Result<(IpAddr, Option<String>), String> {
    let answer = cache.resolve(&format!("{host}:1"), policy).map_err(|error| error.to_string())?;
    Ok((answer.addresses[0].ip(), answer.failure))
}

#[test]
fn remembered_addresses_serve_only_callers_that_authenticate_the_other_side() {
    for (host, cause) in [("missing", "no such name"), ("silent", TIMED_OUT)] {
        let (cache, timeout) = (cache_with(host, 0), Some(duration(limits::CLIENT_LOOKUP_TIMEOUT)));
        let upper = host.to_uppercase();
        assert_eq!(resolve(&cache, &upper, Policy::for_server(true, LONG)), Ok((OLD, Some(cause.to_string()))));
        let plain = resolve(&cache, host, Policy::for_server(false, timeout));
        assert_eq!(plain, Err(format!("cannot resolve host name: {cause}")));
    }
}

#[test]
fn a_late_answer_replaces_the_remembered_addresses() {
    let cache = cache_with("slow", 0);
    cache.prefetch("slow", Span(0));
    assert_eq!(resolve(&cache, "slow", Policy::for_server(false, LONG)), Ok((NEW, None)));
    let impatient = Policy { patience: Span(0), ..Policy::for_server(true, None) };
    assert_eq!(resolve(&cache, "slow", impatient), Ok((NEW, None)));
}

#[test]
fn addresses_expire_if_the_policy_says_so() {
    let policy = Policy { max_age: Some(Span::from_ms(100_000)), ..Policy::for_server(true, LONG) };
    assert!(resolve(&cache_with("missing", 10), "missing", policy).is_ok());
    assert!(resolve(&cache_with("missing", 1000), "missing", policy).is_err());
}

#[test]
fn only_confirmed_answers_are_stored_and_programs_keep_each_others_names() {
    let directory = tempfile::tempdir().unwrap();
    let state = directory.path().join("state");
    let caches = ["one", "two", "unconfirmed"].map(|host| (host, AddressCache::new(mock)));
    caches.iter().for_each(|(_, cache)| cache.store_in(&state, true));
    assert!(!state.exists());
    for (host, cache) in &caches {
        let answer = cache.resolve(&format!("{host}:1"), Policy::for_server(true, LONG)).unwrap();
        if *host != "unconfirmed" {
            cache.confirm(&answer);
        }
    }
    let later = AddressCache::new(mock);
    later.read_from(&state);
    assert_eq!(caches.map(|(host, _)| later.recall(host)), [Some(vec![NEW]), Some(vec![NEW]), None]);
}
