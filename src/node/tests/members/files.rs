//! Tests of the leader's decisions about files. The nodes have no file store, so the tests report the copies.

use super::*;
use crate::chat::ServerFileCommand;
use crate::chat::command::ServerCommand;
use crate::model::FileContent;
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

    /// Lets a server find these copies on its disk, which it reports by itself.
    fn scan(&mut self, n: u16, files: &[FileId]) {
        let found = files.iter().map(|file| (*file, Some(FileContent::default()))).collect();
        self.inputs.push_back((id(n), Input::File(FileReport::Scanned { found, missing: Vec::new() })));
        self.run(1_500);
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
fn a_removal_waits_until_the_voters_that_stay_have_and_have_verified_the_files() {
    let mut servers = Servers::new(3, VERSIONS.1);
    let file = servers.share(&[1, 2]);
    let remove = || MemberChange::Remove(vec![id(2)]);
    assert_eq!(servers.change(1, remove()), Err(ChangeError::CopyingFiles(1)));
    servers.scan(3, &[file]);
    assert_eq!(servers.holders(file), [1, 2, 3]);
    for _ in 0..4 {
        assert_eq!(servers.change(1, remove()), Err(ChangeError::CopyingFiles(1)), "server1 has not read its copy");
    }
    servers.scan(1, &[file]);
    assert!((0..6).any(|_| servers.change(1, remove()).is_ok()));
    assert_eq!((servers.roles(1), servers.holders(file)), (vec!["voter"; 2], vec![1, 3]));
}

#[test]
fn a_change_waits_for_a_file_that_no_connected_server_has_until_exactly_that_is_given_up() {
    let mut servers = Servers::new(3, VERSIONS.1);
    let (missing, kept) = (servers.share(&[1, 2]), servers.share(&[1, 2, 3]));
    [1, 3].into_iter().for_each(|n| servers.scan(n, &[kept]));
    servers.kill(id(2));
    let (remove, abandon) = (|| MemberChange::Remove(vec![id(2)]), MemberChange::AbandonFiles);
    assert_eq!(servers.change(1, remove()), Err(ChangeError::CopyingFiles(1)));
    assert_eq!(servers.change(1, abandon(vec![kept])), Err(ChangeError::MissingFiles(vec![missing])));
    assert_eq!(servers.change(1, abandon(vec![missing, kept])), Err(ChangeError::Busy));
    servers.change(1, abandon(vec![missing, kept])).unwrap();
    assert!(servers.leader().view.state.files().get(missing).is_none());
    assert!((0..6).any(|_| servers.change(1, remove()).is_ok()));
    assert_eq!(servers.holders(kept), [1, 3]);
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
