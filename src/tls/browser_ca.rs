//! The CA certificate that browsers and phones import. It has the subject and the key of `ca.crt`, so it verifies the same
//! server certificates, but its name constraints keep the holder of `ca.key` from impersonating other sites.

use std::net::IpAddr;

use rcgen::{CertificateParams, CidrSubnet, ExtendedKeyUsagePurpose, GeneralSubtree, NameConstraints};
use rustls::pki_types::CertificateDer;
use x509_parser::extensions::GeneralName;

/// Restricts a CA to TLS servers with these host names and addresses. The list always has both kinds, for loopback, so
/// neither kind is left unconstrained.
pub(super) fn constrain(authority: &mut CertificateParams, names: &[String]) {
    let (mut permitted_subtrees, mut excluded_subtrees) = (Vec::new(), Vec::new());
    for name in names.iter().map(|name| name.to_ascii_lowercase()) {
        if let Ok(address) = name.parse::<IpAddr>() {
            let bits = if address.is_ipv4() { 32 } else { 128 };
            permitted_subtrees.push(GeneralSubtree::IpAddress(CidrSubnet::from_addr_prefix(address, bits)));
            continue;
        }
        // A permitted name includes its subdomains, so a host called `chat` would open a whole top-level domain.
        let domain = name.trim_start_matches("*.");
        let subdomains = format!(".{domain}");
        if !names.iter().any(|other| other.to_ascii_lowercase().ends_with(&subdomains)) {
            excluded_subtrees.push(GeneralSubtree::DnsName(subdomains));
        }
        permitted_subtrees.push(GeneralSubtree::DnsName(domain.to_string()));
    }
    authority.name_constraints = Some(NameConstraints { permitted_subtrees, excluded_subtrees });
    authority.extended_key_usages = vec![ExtendedKeyUsagePurpose::ServerAuth];
}

/// Returns whether [`constrain`] was given this name for the certificate.
pub(super) fn permits(authority: &CertificateDer<'_>, name: &str) -> bool {
    let Ok((_, parsed)) = x509_parser::parse_x509_certificate(authority) else { return false };
    let Ok(Some(constraints)) = parsed.name_constraints() else { return false };
    constraints.value.permitted_subtrees.iter().flatten().any(|subtree| match (&subtree.base, name.parse()) {
        (GeneralName::IPAddress(range), Ok(IpAddr::V4(address))) => *range == [address.octets(), [0xFF; 4]].concat(),
        (GeneralName::IPAddress(range), Ok(IpAddr::V6(address))) => *range == [address.octets(), [0xFF; 16]].concat(),
        (GeneralName::DNSName(domain), Err(_)) => domain.eq_ignore_ascii_case(name.trim_start_matches("*.")),
        _ => false,
    })
}
