//! Authorization. All protocols and commands use the single function [`may`].

use super::accounts::Person;
use super::grants::pinned_room;
use super::groups::Group;
use super::rooms::Room;
use crate::talk::{Auth, Code, Privacy, Rank, Scope, Standing};
use crate::types::RoomId;

/// The name of the audit log room. Users cannot create a room with such a name.
pub const RECORD: &str = "/audit";

/// The properties of a room that matter for authorization.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Place<'a> {
    /// The case-folded name.
    name: &'a str,
    id: Option<RoomId>,
    group: Option<&'a Group>,
}

impl<'a> Place<'a> {
    /// Refers to a room that does not exist, or of which only the name is known.
    #[must_use]
    pub fn named(name: &'a str) -> Place<'a> {
        Place { name, id: None, group: None }
    }
}

impl<'a> From<&'a Room> for Place<'a> {
    fn from(room: &'a Room) -> Place<'a> {
        Place { name: &room.name.folded, id: Some(room.id), group: room.group.as_deref() }
    }
}

/// An action that needs authorization.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Wish<'a> {
    /// View the addresses and status of the servers.
    Look,
    /// Transfer leadership to another server.
    Steer,
    /// Open a session and hold a name.
    Enter,
    Read(Place<'a>),
    Write(Place<'a>),
    Create(Place<'a>),
    /// Give up one's own role in a room. A private room is deleted when its last member does so.
    Resign(Place<'a>),
    /// Manage a room's members and their messages.
    Moderate(Place<'a>),
    /// Rename, archive or delete a room.
    Govern(Place<'a>),
    /// Change the principal's own account.
    Own,
    /// Manage other users' accounts.
    Administer,
}

impl<'a> Wish<'a> {
    /// Returns the room that the action applies to, if any.
    fn place(self) -> Option<Place<'a>> {
        match self {
            Wish::Read(place)
            | Wish::Write(place)
            | Wish::Create(place)
            | Wish::Resign(place)
            | Wish::Moderate(place)
            | Wish::Govern(place) => Some(place),
            Wish::Look | Wish::Steer | Wish::Enter | Wish::Own | Wish::Administer => None,
        }
    }
}

/// Checks whether a principal has a permission.
///
/// # Errors
/// The reason for the denial. A principal that may not see a room gets [`Code::NoSuchRoom`].
pub fn may(auth: Auth, person: Person<'_>, wish: Wish<'_>) -> Result<(), Code> {
    if wish.place().is_some_and(|place| place.name == RECORD) {
        return if let Wish::Read(_) = wish { may(auth, person, Wish::Administer) } else { Err(Code::NotPermitted) };
    }
    let group = wish.place().and_then(|place| place.group);
    // This check comes first, because any other error would reveal that the room exists.
    if is_private(group) && standing(person, group) <= Some(Standing::Banned) {
        return Err(Code::NoSuchRoom);
    }
    match (person, wish) {
        (Person::Account(account, _), _) if account.is_suspended => return Err(Code::Suspended),
        (Person::Operator, Wish::Look | Wish::Steer | Wish::Read(_) | Wish::Administer) => {}
        (Person::Operator, _) => return Err(Code::LoginNeeded),
        (
            Person::Agent,
            Wish::Steer | Wish::Administer | Wish::Own | Wish::Resign(_) | Wish::Moderate(_) | Wish::Govern(_),
        ) => {
            return Err(Code::NotPermitted);
        }
        (Person::Agent, _) => {}
        (Person::Account(account, reach), wish) => {
            // Until it is pinned to an id, a token is bound to the room that the name means to its account.
            let is_namesake = group.is_some_and(|group| group.numbered_for.contains(&account.id));
            let reaches = |room: Place<'_>| {
                let is_match = |element: &str| match pinned_room(element) {
                    Some(pinned) => room.id == Some(pinned),
                    None => !is_namesake && element == room.name,
                };
                reach.rooms.is_empty() || reach.rooms.iter().any(|element| is_match(element))
            };
            // A token limited to certain rooms must not be able to widen its own access.
            let is_whole = reach.scope == Scope::All && reach.rooms.is_empty();
            let is_permitted = match wish {
                Wish::Look | Wish::Enter => true,
                Wish::Read(room) => reaches(room),
                Wish::Write(room) | Wish::Create(room) => reach.scope >= Scope::Write && reaches(room),
                Wish::Resign(room) | Wish::Moderate(room) | Wish::Govern(room) => {
                    reach.scope == Scope::All && reaches(room)
                }
                Wish::Own => is_whole,
                // In open mode guests may do this, so ordinary accounts may too.
                Wish::Steer if auth == Auth::Open => is_whole,
                Wish::Steer | Wish::Administer => is_whole && account.rank == Rank::Administrator,
            };
            if !is_permitted {
                return Err(Code::NotPermitted);
            }
        }
        (Person::Guest, Wish::Administer | Wish::Own | Wish::Resign(_) | Wish::Moderate(_) | Wish::Govern(_)) => {
            return Err(Code::LoginNeeded);
        }
        (Person::Guest, wish) => match (auth, wish) {
            (Auth::Open, _) | (Auth::Accounts, Wish::Read(_)) => {}
            (Auth::Accounts | Auth::Closed, _) => return Err(Code::LoginNeeded),
        },
    }
    stands(person, group, wish)
}

fn is_private(group: Option<&Group>) -> bool {
    group.is_some_and(|group| group.privacy != Privacy::Everybody)
}

/// Returns a principal's role in a room. Administrators are owners of every public room, whatever role they were given.
pub(super) fn standing(person: Person<'_>, group: Option<&Group>) -> Option<Standing> {
    match person {
        Person::Account(account, _) if account.rank == Rank::Administrator && !is_private(group) => {
            Some(Standing::Owner)
        }
        Person::Account(account, _) => group?.standing(account.id),
        Person::Operator | Person::Agent | Person::Guest => None,
    }
}

/// Checks the room-level rules (role and archive flag) for a principal that has passed the cluster-level rules.
fn stands(person: Person<'_>, group: Option<&Group>, wish: Wish<'_>) -> Result<(), Code> {
    let standing = standing(person, group);
    let needed = match wish {
        Wish::Moderate(_) => Standing::Moderator,
        Wish::Govern(_) => Standing::Owner,
        Wish::Write(_) if standing == Some(Standing::Muted) => return Err(Code::Muted),
        Wish::Write(_) if group.is_some_and(|group| group.is_archived) => return Err(Code::Archived),
        // In a public room, giving up the role would lift the mute.
        Wish::Resign(_) if standing == Some(Standing::Muted) && !is_private(group) => return Err(Code::Muted),
        Wish::Read(_) | Wish::Write(_) | Wish::Resign(_) if standing == Some(Standing::Banned) => {
            return Err(Code::NotPermitted);
        }
        Wish::Look
        | Wish::Steer
        | Wish::Enter
        | Wish::Read(_)
        | Wish::Write(_)
        | Wish::Create(_)
        | Wish::Resign(_)
        | Wish::Own
        | Wish::Administer => {
            return Ok(());
        }
    };
    if standing >= Some(needed) { Ok(()) } else { Err(Code::NotPermitted) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::chat::accounts::Account;
    use crate::talk::{Name, Reach};
    use crate::types::AccountId;

    fn account(rank: Rank, is_suspended: bool) -> Account {
        let (id, name) = (AccountId(5), Name::from("ann"));
        Account { id, name, rank, is_suspended, password: None, generation: 0, since_ms: 0 }
    }

    /// Returns one letter per granted permission and `-` per denied one, in the order listed below.
    fn row(auth: Auth, person: Person<'_>) -> String {
        let wishes = [
            ('l', Wish::Look),
            ('s', Wish::Steer),
            ('e', Wish::Enter),
            ('r', Wish::Read(Place::named("ops"))),
            ('w', Wish::Write(Place::named("ops"))),
            ('c', Wish::Create(Place::named("ops"))),
            ('R', Wish::Read(Place::named("dev"))),
            ('W', Wish::Write(Place::named("dev"))),
            ('q', Wish::Resign(Place::named("ops"))),
            ('o', Wish::Own),
            ('a', Wish::Administer),
            ('A', Wish::Read(Place::named(RECORD))),
            ('!', Wish::Write(Place::named(RECORD))),
            ('!', Wish::Create(Place::named(RECORD))),
        ];
        wishes.into_iter().map(|(letter, wish)| if may(auth, person, wish).is_ok() { letter } else { '-' }).collect()
    }

    #[test]
    fn cluster_permission_matrix() {
        let reach = |scope, rooms: &[&str]| Reach { scope, rooms: rooms.iter().map(|room| (*room).into()).collect() };
        let [all, write, read] = [Scope::All, Scope::Write, Scope::Read].map(|scope| reach(scope, &[]));
        let (ops, read_ops) = (reach(Scope::All, &["ops"]), reach(Scope::Read, &["ops"]));
        let (ann, root) = (account(Rank::Member, false), account(Rank::Administrator, false));
        let gone = account(Rank::Administrator, true);
        let table = [
            (Auth::Open, Person::Guest, "lserwcRW------"),
            (Auth::Accounts, Person::Guest, "---r--R-------"),
            (Auth::Closed, Person::Guest, "--------------"),
            (Auth::Closed, Person::Operator, "ls-r--R---aA--"),
            (Auth::Closed, Person::Agent, "l-erwcRW------"),
            (Auth::Closed, Person::Account(&ann, &all), "l-erwcRWqo----"),
            (Auth::Closed, Person::Account(&ann, &write), "l-erwcRW------"),
            (Auth::Closed, Person::Account(&ann, &read), "l-er--R-------"),
            (Auth::Closed, Person::Account(&ann, &ops), "l-erwc--q-----"),
            (Auth::Closed, Person::Account(&ann, &read_ops), "l-er----------"),
            (Auth::Closed, Person::Account(&root, &all), "lserwcRWqoaA--"),
            (Auth::Closed, Person::Account(&root, &write), "l-erwcRW------"),
            (Auth::Open, Person::Account(&gone, &all), "--------------"),
        ];
        for (auth, person, wanted) in table {
            assert_eq!(row(auth, person), wanted, "{auth:?} {person:?}");
            // Whatever a stricter mode allows, a less strict mode allows too.
            for laxer in [Auth::Open, Auth::Accounts].into_iter().filter(|laxer| *laxer < auth) {
                assert!(
                    row(laxer, person).chars().zip(wanted.chars()).all(|(lax, strict)| strict == '-' || lax == strict)
                );
            }
        }
    }

    #[test]
    fn room_permissions_depend_on_the_role() {
        let all = Reach::default();
        let (ann, root, gone) =
            (account(Rank::Member, false), account(Rank::Administrator, false), account(Rank::Member, true));
        let row = |person: Person<'_>, privacy, standing: Option<Standing>, is_archived| -> String {
            let mut group = Group::of(privacy, [AccountId(9)]);
            group.is_archived = is_archived;
            group.place(AccountId(5), standing).unwrap();
            let place = Place { name: "ops", id: None, group: Some(&group) };
            let wishes = [
                ('r', Wish::Read(place)),
                ('w', Wish::Write(place)),
                ('m', Wish::Moderate(place)),
                ('g', Wish::Govern(place)),
            ];
            let letter = |(letter, wish)| match may(Auth::Open, person, wish) {
                Ok(()) => letter,
                // The room is hidden.
                Err(Code::NoSuchRoom) => '0',
                Err(_) => '-',
            };
            wishes.into_iter().map(letter).collect()
        };
        let ann = Person::Account(&ann, &all);
        let root = Person::Account(&root, &all);
        for (person, privacy, standing, wanted) in [
            (ann, Privacy::Everybody, None, "rw--"),
            (ann, Privacy::Everybody, Some(Standing::Banned), "----"),
            (ann, Privacy::Everybody, Some(Standing::Muted), "r---"),
            (ann, Privacy::Everybody, Some(Standing::Moderator), "rwm-"),
            (ann, Privacy::Everybody, Some(Standing::Owner), "rwmg"),
            (root, Privacy::Everybody, None, "rwmg"),
            (root, Privacy::Everybody, Some(Standing::Banned), "rwmg"),
            (Person::Guest, Privacy::Everybody, None, "rw--"),
            (ann, Privacy::Members, None, "0000"),
            (ann, Privacy::Members, Some(Standing::Banned), "0000"),
            (ann, Privacy::Members, Some(Standing::Muted), "r---"),
            (ann, Privacy::Members, Some(Standing::Member), "rw--"),
            (ann, Privacy::Members, Some(Standing::Owner), "rwmg"),
            (ann, Privacy::Direct, None, "0000"),
            (ann, Privacy::Direct, Some(Standing::Member), "rw--"),
            (root, Privacy::Members, None, "0000"),
            (Person::Guest, Privacy::Members, None, "0000"),
            (Person::Agent, Privacy::Members, None, "0000"),
            (Person::Operator, Privacy::Members, None, "0000"),
            (Person::Account(&gone, &all), Privacy::Members, Some(Standing::Owner), "----"),
        ] {
            assert_eq!(row(person, privacy, standing, false), wanted, "{person:?} {privacy:?} {standing:?}");
            let archived = row(person, privacy, standing, true);
            assert_eq!(archived, wanted.replace('w', "-"), "{person:?} {privacy:?} {standing:?}");
        }
    }
}
