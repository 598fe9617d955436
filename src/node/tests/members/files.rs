//! Tests of the leader's decisions about files. The nodes have no file store, so the tests report the copies.

use super::*;
use crate::chat::ServerFileCommand;
use crate::chat::command::ServerCommand;
use crate::model::FileContent;
use crate::storage::files::FileReport;
use crate::types::FileId;

impl Servers {
    fn leader(&mut self) -> &mut Node {
        self.nodes.values_mut().find(|node| node.view.cluster.role() == ReplicaRole::Leader).unwrap()
    }

    /// Submits an operation of a guest at server1.
    fn operate(&mut self, act: Operation<'static>) -> Outcome {
        let (key, secret, lamport) = ([1; 32], [1; 16], Lamport(0));
        self.send(1, ANN, Request::Open { name: "ann".into(), key, secret, lamport, is_guess: false });
        let Response::Opened { session, last, .. } = self.response() else { panic!("no session") };
        let head = OperationHeader { session, seq: last.next(), unacknowledged: last.next(), lamport };
        self.send(1, ANN, Request::Act(SequencedOperation { head, user: "ann".into(), act }));
        let Response::Acks(mut acks) = self.response() else { panic!("no acknowledgement") };
        acks.remove(0).outcome
    }

    fn reserve(&mut self) -> FileId {
        let outcome = self.operate(Operation::ReserveFile { room: RoomId::LOBBY, size: Some(0), dedup: None });
        let Outcome::Reserved { file, .. } = outcome else { panic!("{outcome:?}") };
        file
    }

    /// Submits a report, and delivers all resulting messages without letting time pass.
    fn report(&mut self, report: ServerFileCommand) {
        let leader = self.leader();
        leader.output.push_command(&Command::Server(ServerCommand::Files(report)));
        let me = leader.view.me;
        self.inputs.push_back((me, Input::Timer));
        self.run_until(|servers| servers.inputs.is_empty());
    }

    fn store(&mut self, file: FileId, directories: &[u64]) {
        for directory in directories.iter().copied().map(DirectoryId) {
            self.report(ServerFileCommand::Stored { directory, copies: vec![(file, FileContent::default())] });
        }
    }

    fn lose(&mut self, file: FileId, directory: u64) {
        self.report(ServerFileCommand::Lost { directory: DirectoryId(directory), files: vec![file] });
    }

    fn share(&mut self, directories: &[u64]) -> FileId {
        let file = self.reserve();
        self.store(file, directories);
        let attachment = FileContent::default().attachment(file, "a.log").into();
        let post = Operation::PostFile { room: RoomId::LOBBY, notice: Box::default(), attachment, dedup: None };
        assert!(matches!(self.operate(post), Outcome::Posted { .. }));
        file
    }

    fn is_durable(&mut self, file: FileId) -> bool {
        self.leader().view.state.files().get(file).unwrap().reservation().unwrap().is_durable
    }

    fn holders(&mut self, file: FileId) -> Vec<u64> {
        self.leader().view.state.files().get(file).unwrap().holders.iter().map(|holder| holder.0).collect()
    }

    /// Restarts server2 with the empty data directory 22.
    fn wipe(&mut self, count: u16) {
        let (wiped, boot, version) = (DirectoryId(22), Boot(1), VERSIONS.1);
        self.kill(id(2));
        self.logs.remove(&id(2));
        self.run(100);
        self.start(Node::new(Setup { directory: wiped, ..setup(2, 1..=count) }, self.now).unwrap());
        for n in (1..=count).filter(|n| *n != 2) {
            let directory = DirectoryId(n.into());
            self.inputs.push_back((id(2), Input::LinkUp { server: id(n), directory, boot, version }));
            self.inputs.push_back((id(n), Input::LinkUp { server: id(2), directory: wiped, boot, version }));
        }
        self.run(3_000);
    }

    fn listed_directory(&mut self, n: u16) -> u64 {
        self.leader().view.cluster.membership().unwrap().1.member(id(n)).unwrap().directory.0
    }
}

#[test]
fn an_upload_is_durable_as_soon_as_a_majority_of_the_voters_has_it() {
    let mut servers = Servers::new(3, VERSIONS.1);
    servers.add(4, true);
    servers.connect(4);
    let file = servers.reserve();
    servers.store(file, &[1, 4, 99]);
    assert!(!servers.is_durable(file));
    servers.store(file, &[2]);
    assert!(servers.is_durable(file));
    servers.lose(file, 4);
    assert!(servers.is_durable(file), "the leader confirms it again");
    servers.lose(file, 2);
    assert!(!servers.is_durable(file));
}

#[test]
fn a_promotion_waits_for_a_majority_of_the_new_voters() {
    let mut servers = Servers::new(3, VERSIONS.1);
    let (posted, durable, incomplete) = (servers.share(&[1, 2]), servers.reserve(), servers.reserve());
    servers.store(durable, &[2, 3]);
    servers.store(incomplete, &[1]);
    for n in [4, 5] {
        servers.add(n, false);
        servers.connect(n);
    }
    let promote = || MemberChange::Promote(vec![id(4), id(5)]);
    assert_eq!(servers.change(1, promote()), Err(ChangeError::CopyingFiles(2)));
    servers.store(posted, &[5]);
    assert_eq!(servers.change(1, promote()), Err(ChangeError::CopyingFiles(1)));
    assert_eq!(servers.roles(1), ["voter", "voter", "voter", "learner", "learner"]);
    servers.store(durable, &[1]);
    assert_eq!(servers.roles(1), ["voter"; 5]);
}

#[test]
fn a_removal_waits_for_the_files_of_a_running_server_only() {
    for is_running in [true, false] {
        let mut servers = Servers::new(3, VERSIONS.1);
        let file = servers.share(&[1, 2]);
        servers.lose(file, 1);
        let remove = || MemberChange::Remove(vec![id(2)]);
        assert_eq!(servers.change(1, remove()), Err(ChangeError::CopyingFiles(1)));
        if is_running {
            servers.store(file, &[1, 3]);
        } else {
            servers.kill(id(2));
        }
        servers.change(1, remove()).unwrap();
        assert_eq!(servers.roles(1), ["voter"; 2]);
        assert_eq!(servers.holders(file), if is_running { vec![1, 3] } else { vec![] });
    }
}

#[test]
fn a_change_waits_for_a_last_copy_that_the_leader_could_not_read() {
    for is_intact in [true, false] {
        let mut servers = Servers::new(3, VERSIONS.1);
        let file = servers.share(&[2, 3]);
        servers.lose(file, 2);
        let scanned = |found| (id(3), Input::File(FileReport::Scanned { found, missing: Vec::new() }));
        servers.inputs.push_back((id(3), Input::File(FileReport::Unreadable { cause: "denied".into() })));
        servers.inputs.push_back(scanned(Vec::new()));
        servers.run(3_000);
        assert_eq!(servers.holders(file), [0; 0]);
        let remove = || MemberChange::Remove(vec![id(1)]);
        assert_eq!(servers.change(3, remove()), Err(ChangeError::CopyingFiles(1)));

        // The table has not heard of this scan when the next request arrives.
        servers.inputs.push_back(scanned(vec![(file, is_intact.then(FileContent::default))]));
        let expected = if is_intact { Err(ChangeError::CopyingFiles(1)) } else { Ok(()) };
        assert_eq!(servers.change(3, remove()).map(drop), expected);
    }
}

#[test]
fn a_replica_is_kept_while_it_has_the_last_copy() {
    let mut servers = Servers::new(3, VERSIONS.1);
    servers.add(4, true);
    servers.connect(4);
    let file = servers.share(&[1, 2, 4]);
    [1, 2].into_iter().for_each(|directory| servers.lose(file, directory));
    assert_eq!(servers.change(1, MemberChange::Remove(vec![id(4)])), Err(ChangeError::CopyingFiles(1)));
    servers.store(file, &[3]);
    servers.change(1, MemberChange::Remove(vec![id(4)])).unwrap();
}

#[test]
fn an_admission_waits_for_copies_and_ends_the_old_directory_as_a_holder() {
    for is_dynamic in [false, true] {
        let mut servers = Servers::new(3, VERSIONS.1);
        if is_dynamic {
            servers.change(1, join(4, true)).unwrap();
        }
        let (first, second) = (servers.share(&[1, 2]), servers.share(&[1, 2]));
        servers.wipe(3);
        servers.store(first, &[22]);
        servers.run(1_000);
        assert_eq!((servers.listed_directory(2), servers.holders(first)), (2, vec![1, 2, 22]));
        servers.store(second, &[3]);
        servers.run(3_000);
        assert_eq!((servers.listed_directory(2), servers.holders(first)), (22, vec![1, 22]));
    }
}

#[test]
#[ignore = "CI: takes several seconds of processor time"]
fn no_upload_becomes_durable_behind_a_change_of_the_voters() {
    let mut outcomes = std::collections::BTreeSet::new();
    for steps in 0..24 {
        let mut servers = Servers::new(3, VERSIONS.1);
        // The first change also records the settings.
        servers.change(1, join(4, true)).unwrap();
        let file = servers.reserve();
        servers.store(file, &[1]);
        let copies = vec![(file, FileContent::default())];
        let report = ServerFileCommand::Stored { directory: DirectoryId(2), copies };
        servers.leader().output.push_command(&Command::Server(ServerCommand::Files(report)));
        servers.inputs.push_back((id(3), Input::Timer));
        (0..steps).for_each(|_| servers.step());
        let leader = servers.leader();
        let base = leader.view.cluster.membership().unwrap().0;
        let result = leader.files.change_members(context!(leader), base, &MemberChange::Remove(vec![id(2)]), "");
        servers.run(500);
        assert_eq!(servers.is_durable(file), result.is_err(), "{result:?} after {steps} steps");
        outcomes.insert(format!("{:?}", result.map(drop)));
    }
    assert_eq!(Vec::from_iter(outcomes), ["Err(Busy)", "Err(CopyingFiles(1))", "Ok(())"]);
}
