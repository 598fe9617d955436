//! Backward-compatible re-exports for the paths that earlier releases had under `syncnet::keep`.

pub use crate::storage::maintenance::{
    MaintenanceJob as KeepJob, MaintenanceReport as Kept, RetainedCheckpoint as Mark, RetentionStatus as Holdings,
};

pub mod keeper {
    pub use crate::storage::maintenance::worker::{
        MaintenanceStep as KeeperStep, MaintenanceStep as Step, MaintenanceWorker as Keeper,
    };
}

pub mod offline {
    pub use crate::storage::maintenance::offline::{OfflineDirectory as Offline, OfflineError as Closed, open};

    pub mod dump {
        pub use crate::storage::maintenance::offline::dump::{DumpRange, DumpRange as Range, dump};
    }

    pub mod fields {
        pub use crate::storage::maintenance::offline::fields::{FieldValue, FieldValue as Value, Fields};
    }

    pub mod verify {
        pub use crate::storage::maintenance::offline::verify::{
            Finding, Severity as Weight, VerifySummary as Summary, verify,
        };
    }
}

pub mod open {
    pub use crate::storage::maintenance::open::{OpenedData as Opened, OpenedData};
}

pub mod thread {
    pub use crate::storage::maintenance::thread::{MaintenanceHandle as KeepWorker, spawn};
}

pub mod worker {
    pub use crate::storage::maintenance::thread::{MaintenanceHandle as KeepWorker, spawn};
}
