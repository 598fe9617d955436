//! Backward-compatible re-exports for the paths that earlier releases had under `syncnet::log`.

pub use crate::consensus::message::{HardState, Record, Recovered};
pub use crate::storage::log::{
    Append, EventRef as ItemRef, FoundEvent as FoundItem, ReadFrom, ReadRequest, ReadResponse as ReadAnswer,
};

pub mod aside {
    pub use crate::storage::log::data_directory::quarantine::move_to_quarantine as set_aside;
}

pub mod blocks {
    pub use crate::storage::log::checked_file::{FileError, QUARANTINE, quarantine_file as set_aside};
}

pub mod checked_file {
    pub use crate::storage::log::checked_file::{FileError, QUARANTINE, quarantine_file as set_aside};
}

pub mod checkpoint {
    pub use crate::storage::log::checkpoint::{
        CheckpointInfo, CheckpointInfo as Info, CheckpointStream, CheckpointStream as Stream, CheckpointSummary,
        CheckpointSummary as Ending, CheckpointWriter, CheckpointWriter as Writer, Checkpoints, DIR_NAME as FOLDER,
        VERSION, file_name, index_of,
    };
}

pub mod data_directory {
    pub use crate::storage::log::data_directory::{
        DataDir, DirError, DirectoryIdentity, is_in_use, read_identity as look_at_identity,
    };
}

pub mod directory {
    pub use crate::storage::log::data_directory::{
        DataDir, DirError, DirectoryIdentity as Identity, is_in_use, read_identity as look_at_identity,
    };
}

pub mod disk {
    pub use crate::storage::log::disk::{
        Disk, DiskFile, RealDisk, Space, has_unreadable, is_full, is_unreadable, read_with_retry as read_patiently,
        write_zeros,
    };

    pub mod read_only {
        pub use crate::storage::log::disk::read_only::{ReadOnlyDisk as ReadOnly, ReadOnlyFile};
    }

    pub mod simulated {
        pub use crate::storage::log::disk::simulated::{SimDisk, SimFile};
    }
}

pub mod examine {
    pub use crate::storage::log::recovery::dry_run::{DryRun as Examined, dry_run as examine, segments};
}

pub mod index {
    pub use crate::storage::log::index::entries::{EntryIndex, IndexedSegment as Sealed, Lookup, SharedIndex};

    pub mod entries {
        pub use crate::storage::log::index::entries::{EntryIndex, IndexedSegment, Lookup, SharedIndex};
    }

    pub mod file {
        pub use crate::storage::log::index::file::{
            IndexFile, IndexFileEvent as IndexFileItem, IndexFileHeader as IndexFileHead, IndexFileWriter, RoomRow,
            VERSION, base_of, file_name, rewrite_index_file as renew,
        };
    }

    pub mod packed {
        pub use crate::storage::log::index::packed::{CHUNK, PackedIter, PackedNumbers};
    }

    pub mod rooms {
        pub use crate::storage::log::index::rooms::{IndexedEvent as ItemPlace, RoomIndex};
    }

    pub mod words {
        pub use crate::storage::log::index::search::{
            SearchIndexFile as WordFile, SearchIndexWriter as WordFileWriter, base_of, file_name,
        };
    }
}

pub mod inspect {
    pub use crate::storage::log::segment::visit::{Visited as Seen, visit_records as inspect};
}

pub mod packed {
    pub use crate::storage::log::index::packed::{CHUNK, PackedIter as Iter, PackedNumbers as Packed};
}

pub mod payload {
    pub use crate::storage::log::segment::payload::{
        GroupHead, GroupSeal, HEAD_VERSION, SegmentHead as Head, decode_head, decode_seal, decode_state, encode_head,
        encode_seal, encode_state,
    };
}

pub mod prewrite {
    pub use crate::storage::log::writer::prewriter::{PrewriteStep as Step, Prewriter};
}

pub mod read_only {
    pub use crate::storage::log::disk::read_only::{ReadOnlyDisk as ReadOnly, ReadOnlyFile};
}

pub mod reader {
    pub use crate::storage::log::reader::{LogReader, LogReader as Reader};

    pub mod queue {
        pub use crate::storage::log::reader::queue::{ReaderJob, ReaderQueue};
    }
}

pub mod reader_queue {
    pub use crate::storage::log::reader::queue::{ReaderJob, ReaderQueue};
}

pub mod record {
    pub use crate::storage::log::segment::record::{
        ALIGNMENT, Header, ParsedHeader, ParsedRecord as Parsed, RecordKind as Kind, VERSION, encode, parse,
        parse_header, size,
    };
}

pub mod recovery {
    pub use crate::storage::log::recovery::{
        LogOptions, LogOptions as Options, OpenError, OpenedLog as Opened, OpenedLog, RecoveryReport,
        RecoveryReport as Report,
    };

    pub mod dry_run {
        pub use crate::storage::log::recovery::dry_run::{DryRun, dry_run, segments};
    }

    pub mod starting_point {
        pub use crate::storage::log::recovery::starting_point::last_before;
    }
}

pub mod remove {
    pub use crate::storage::log::segment_removal::remove_segments;
}

pub mod rooms {
    pub use crate::storage::log::index::rooms::{IndexedEvent as Place, RoomIndex};
}

pub mod scrub {
    pub use crate::storage::log::scrubber::{ScrubStep, Scrubber};
}

pub mod scrubber {
    pub use crate::storage::log::scrubber::{ScrubStep, Scrubber};
}

pub mod sealed {
    pub use crate::storage::log::index::file::{
        IndexFile as SealedFile, IndexFileEvent as SealedItem, IndexFileHeader as SealedHead,
        IndexFileWriter as SealedWriter, RoomRow, VERSION, base_of, file_name, rewrite_index_file as renew,
    };
}

pub mod segment {
    pub use crate::storage::log::disk::write_zeros;
    pub use crate::storage::log::segment::{
        DIR_NAME as FOLDER, FileWindow, FileWindow as Window, Segment, base_of, create, file_name, is_temporary, read,
        temporary_name,
    };

    pub mod payload {
        pub use crate::storage::log::segment::payload::{
            GroupHead, GroupSeal, HEAD_VERSION, SegmentHead, decode_head, decode_seal, decode_state, encode_head,
            encode_seal, encode_state,
        };
    }

    pub mod record {
        pub use crate::storage::log::segment::record::{
            ALIGNMENT, Header, ParsedHeader, ParsedRecord, RecordKind, VERSION, encode, parse, parse_header, size,
        };
    }

    pub mod visit {
        pub use crate::storage::log::segment::visit::{Visited, visit_records};
    }
}

pub mod segment_removal {
    pub use crate::storage::log::segment_removal::remove_segments;
}

pub mod sim_disk {
    pub use crate::storage::log::disk::simulated::{SimDisk, SimFile};
}

pub mod start {
    pub use crate::storage::log::recovery::starting_point::last_before;
}

pub mod threads {
    pub use crate::storage::log::threads::{LogResponse as LogAnswer, LogThreads, Notify, spawn};
}

pub mod worker {
    pub use crate::storage::log::threads::{LogResponse as Answer, LogThreads as Workers, Notify, spawn};
}

pub mod writer {
    pub use crate::storage::log::writer::Log;

    pub mod prewriter {
        pub use crate::storage::log::writer::prewriter::{PrewriteStep, Prewriter};
    }
}
