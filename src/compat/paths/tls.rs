//! Backward-compatible re-exports for the paths that earlier releases had under `syncnet::tls`.

pub mod identity {
    pub use crate::tls::identity::{TlsIdentity as Identity, ValidityProblem as Trouble};
}

pub mod issue {
    pub use crate::tls::issue::IssuedCertificate as Issued;
}

pub mod stream {
    pub use crate::tls::stream::MaybeTlsStream as Stream;
}

pub mod trust {
    pub use crate::tls::trust::{TLS_ERROR_PREFIX as WHY_TLS, TlsConnector as Trust, TlsMode as Verify};
}
