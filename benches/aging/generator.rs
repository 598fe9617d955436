//! Creates the accounts and rooms, and sends the workload through a pipeline of sessions.

use std::collections::VecDeque;
use std::time::{Duration, Instant};

use syncnet::limits;
use syncnet::model::{
    AccountRequest, AccountRole, AdminRequest, KeySecret, KeySpec, Notice, Operation, Outcome, Request, RoomChange,
    SecretString,
};
use syncnet::protocol::wire::auth::operator_key;
use syncnet::types::{FileId, Seq};

use crate::connection::Connection;
use crate::history::{History, Room};
use crate::session::Session;
use crate::workload::Workload;
use crate::{Server, texts};

const ACCOUNTS: usize = 500;
/// The members of a public room.
const ACCOUNTS_MIN: usize = 20;
/// Each account creates this many rooms: two public ones, two private ones, and conversations.
const ROOMS_PER_ACCOUNT: usize = 10;
/// The sessions that wait for a response at the same time. Each may have one of the cluster's 64 uploads.
const IN_FLIGHT: usize = 48;
/// After each stage, some rooms are archived.
const STAGES: usize = 20;

/// What a session waits for.
enum Pending {
    /// Operations on these messages.
    Batch(Vec<usize>),
    Upload(usize, FileId),
}

struct Generator {
    workload: Workload,
    sessions: Vec<Session>,
    idle: VecDeque<usize>,
    waiting: VecDeque<(usize, Pending)>,
    /// The number of read markers that each account has set in public rooms.
    markers: Vec<usize>,
}

pub fn generate(divisor: usize, servers: &[Server]) -> History {
    let (started, accounts) = (Instant::now(), (ACCOUNTS / divisor).max(ACCOUNTS_MIN));
    let mut sessions = create_accounts(accounts, servers);
    let rooms = Vec::from_iter((0..accounts * ROOMS_PER_ACCOUNT).map(|n| create_room(&mut sessions, n)));
    println!("  {accounts} accounts and {} rooms after {:.0?}", rooms.len(), started.elapsed());
    let mut generator = Generator {
        workload: Workload::new(History { rooms, ..History::default() }, accounts, divisor),
        sessions,
        idle: (0..accounts).collect(),
        waiting: VecDeque::new(),
        markers: vec![0; accounts],
    };
    for stage in 1..=STAGES {
        generator.run_until(|workload| workload.progress() >= stage as f64 / STAGES as f64);
        generator.archive(stage);
        println!("  {}% after {:.0?}", 100 * stage / STAGES, started.elapsed());
    }
    generator.run_until(Workload::is_complete);
    println!("  Nothing was refused: {}", generator.workload.summary());
    generator.workload.history
}

fn create_accounts(count: usize, servers: &[Server]) -> Vec<Session> {
    let operator = |server: &Server| Connection::identified(&server.native, KeySecret(operator_key("aging", None)));
    let request = |once: usize, ask: AccountRequest| Request::Account { id: 1, once: once as u64, ask: ask.into() };
    let password = || SecretString("correct horse battery".into());
    let started = Instant::now();
    let create = |account: usize| {
        // All logins come from one network, so they have to keep to its rate limit.
        let cost_ms = (account + 20) as u64 * limits::LOGIN_ATTEMPT_COST.as_ms() / limits::LOGIN_SHARED_MULTIPLIER;
        let due = Duration::from_millis(cost_ms.saturating_sub(limits::LOGIN_ATTEMPT_BURST.as_ms()));
        std::thread::sleep(due.saturating_sub(started.elapsed()));
        let (server, name) = (&servers[account % servers.len()], texts::user(account));
        let add = AdminRequest::Add { name: name.clone(), password: password(), rank: AccountRole::Member };
        operator(server).request(request(2 * account + 1, AccountRequest::Administer(add)));
        let key = KeySpec { secret: texts::key(account), label: "aging".into(), ..KeySpec::default() };
        let login = AccountRequest::Login { name, password: password(), key };
        Connection::open(&server.native).request(request(2 * account + 2, login));
    };
    (0..count).for_each(create);
    (0..count).map(|n| Session::open(Connection::open(&servers[n % servers.len()].native), n)).collect()
}

fn create_room(sessions: &mut [Session], n: usize) -> Room {
    let (accounts, round) = (sessions.len(), n / sessions.len());
    let (size, stride) = match round {
        0 if n == 0 => (accounts, 1),
        0 | 1 => (ACCOUNTS_MIN, 1),
        2 | 3 => (8, round - 1),
        _ => (2, round),
    };
    let members = Vec::from_iter((0..size).map(|member| (n + member * stride) % accounts));
    let people = members[1..].iter().map(|&member| texts::user(member).as_str().into()).collect();
    let session = &mut sessions[members[0]];
    session.submit(vec![match round {
        0 | 1 => Operation::Create { room: format!("public-{n}").as_str().into(), or_find: false },
        2 | 3 => Operation::Gather { name: Some(format!("private-{n}").as_str().into()), people },
        _ => Operation::Gather { name: None, people },
    }]);
    match session.outcomes().remove(0) {
        Outcome::Room { room, name, created: true, .. } => {
            Room { id: room, name: name.to_string(), members, ..Room::default() }
        }
        other => panic!("room {n}: {other:?}"),
    }
}

impl Generator {
    /// Sends batches until the condition holds, and waits for all outcomes.
    fn run_until(&mut self, is_done: impl Fn(&Workload) -> bool) {
        loop {
            while self.waiting.len() < IN_FLIGHT
                && !is_done(&self.workload)
                && let Some(account) = self.idle.pop_front()
            {
                let (messages, operations) = self.workload.batch(account).into_iter().unzip();
                self.sessions[account].submit(operations);
                self.waiting.push_back((account, Pending::Batch(messages)));
            }
            let Some((account, pending)) = self.waiting.pop_front() else { return };
            let next = match pending {
                Pending::Batch(messages) => self.await_batch(account, messages),
                Pending::Upload(message, file) => Some(self.post_file(account, message, file)),
            };
            match next {
                Some(pending) => self.waiting.push_back((account, pending)),
                None => self.idle.push_back(account),
            }
        }
    }

    fn await_batch(&mut self, account: usize, messages: Vec<usize>) -> Option<Pending> {
        let (session, history) = (&mut self.sessions[account], &mut self.workload.history);
        let (mut upload, mut own_marker) = (None, None);
        for (id, outcome) in messages.into_iter().zip(session.outcomes()) {
            match outcome {
                Outcome::Reserved { file, .. } => {
                    session.start_upload(file, &texts::file_contents(id));
                    upload = Some(Pending::Upload(id, file));
                    continue;
                }
                Outcome::Posted { room, seq, .. } => {
                    history.on_posted(id, seq);
                    own_marker = Some(Request::Seen { room, seq });
                }
                _ => {}
            }
            history.messages[id].is_locked = false;
        }
        // As with the web UI, each account gets a marker in one public room after another.
        if let Some(own_marker) = own_marker {
            let public = &history.rooms[self.markers[account] % (2 * self.markers.len())];
            let seq = Seq(public.by_seq.len() as u64 / 2);
            session.connection.send(&[own_marker, Request::Seen { room: public.id, seq }]);
            self.markers[account] += 1;
        }
        upload
    }

    fn post_file(&mut self, account: usize, id: usize, file: FileId) -> Pending {
        let mut attachment = Box::new(self.sessions[account].await_upload(file, &texts::file_contents(id)));
        attachment.name = texts::file_name(id);
        let notice = Notice { text: texts::text(id, 0).into(), ..Notice::default() }.into();
        let room = self.workload.history.room_of(id).id;
        self.sessions[account].submit(vec![Operation::PostFile { room, notice, attachment, dedup: None }]);
        Pending::Batch(vec![id])
    }

    /// Over all stages, archives a quarter of the public and private rooms, but not room 0.
    fn archive(&mut self, stage: usize) {
        let named = &mut self.workload.history.rooms[..4 * self.sessions.len()];
        for room in named.iter_mut().skip(4 * stage - 1).step_by(4 * STAGES) {
            let owner = &mut self.sessions[room.members[0]];
            owner.submit(vec![Operation::Change { room: room.id, change: RoomChange::Archived(true) }]);
            owner.outcomes();
            room.is_archived = true;
        }
    }
}
