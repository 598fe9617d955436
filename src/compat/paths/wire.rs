//! Backward-compatible re-exports for the paths that earlier releases had under `syncnet::wire`.

pub use crate::protocol::wire::{Error, common_version};

pub mod auth {
    pub use crate::protocol::wire::auth::{
        LinkSide as Side, PROOF_BYTES, invitation_id, is_operator, key_id, link_key, link_proof, operator_key, prove,
        secret_hash, verify, verify_link,
    };
}

pub mod bulk {
    pub use crate::cli::benchmark::frames::{
        Delivered, PostAck as Posted, RawPost as Post, for_each_ack as each_posted, push_post,
    };
}

pub mod checkpoint {
    pub use crate::protocol::wire::checkpoint::{
        CheckpointAssembler as Assembly, CheckpointPart as Part, Decoder, Parsed, TransferHeader as Head, VERSION,
        encode_end, encode_head, encode_row, write,
    };
}

pub mod client {
    pub use crate::model::{
        Ack, EventKind as What, Request, Response, Role, RoomEvent as Item, RoomInfo, ServerAddress, StartAt as From,
        StatusRow, StopAt as Until,
    };
    pub use crate::protocol::native::{MAGIC, VERSIONS, encode_request};

    pub use crate::compat::first_release::{command_in, decode_request, decode_response, encode_item, encode_response};
}

pub mod command {
    pub use crate::protocol::wire::command::{
        decode, decode_operation as decode_act, encode, encode_into, encode_operation as encode_act,
    };
}

pub mod datagram {
    pub use crate::protocol::wire::datagram::{
        DatagramEnvelope as Sealed, decode_datagram as open, encode_datagram as seal,
    };
}

pub mod entry {
    pub use crate::protocol::wire::entry::{
        Commands, STAMP_BYTES, parse_commands as open, payload, payload_into, timestamps as moment,
    };
}

pub mod frame {
    pub use crate::protocol::wire::frame::{LENGTH_BYTES, Split, frame, split};
}

pub mod peer {
    pub use crate::protocol::wire::peer::{
        ENCRYPTED_SINCE as SEALED, Handshake, MAGIC, PeerMessage, VERSIONS, decode_handshake, decode_message,
        encode_handshake, encode_message,
    };

    /// The first protocol version with several commands in one entry.
    pub const SHARED_ENTRIES: u16 = 2;
    /// The first protocol version with heartbeats on the peer link.
    pub const LINK_HEARTBEATS: u16 = 3;
}

pub mod search {
    pub use crate::protocol::wire::search::{PreparedQuery as Sought, SearchTerm as Term, terms};
}
