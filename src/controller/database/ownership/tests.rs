//! The attribution for every combination of evidence.

mod identities;
mod messages;

use super::*;
use crate::api::postgresql_database::ServerIdentity;
use crate::api::refs::TenantRef;
use crate::controller::database::server::{Catalog, CatalogDatabase, CatalogRole, marker};

/// The kinds of evidence about the owner, each with its values.
const COLUMNS: [&str; 8] = [
    // The owner's marker. `backup` is the UID that the Database had when it was backed up.
    "absent none own backup other",
    // The administrator's request. `named` is `former-uid` with the marked UID, and `misnamed` with another.
    "none misnamed hand-back named both",
    // The marked Database.
    "gone exists",
    // The name that the marked credential was stored for.
    "none this another",
    // The backed-up credential.
    "none usable other-name other-role in-use",
    // What it and the Database have recorded.
    "none same other-role other-database other-server no-server",
    // Its password.
    "works refused",
    // Whether the Database has its own credential.
    "no yes",
];

/// The attribution of the owner is that of the first matching row. `*` and missing columns match any value.
const OWNER: [(&str, &str); 15] = [
    ("absent", "absent"),
    ("own", "ours"),
    ("none   hand-back|both *      *       *      none", "recreated"),
    ("none   *              *      *       *      none", "foreign"),
    ("none   *              *      *       *      other-role", "recreated"),
    ("none", "marker-lost"),
    ("*      none|misnamed", "not-requested"),
    ("*      *              exists", "foreign"),
    ("*      named|both     gone", "take-over"),
    ("*      hand-back      gone   another", "stored-for-another"),
    ("*      hand-back      gone   this", "take-over"),
    ("backup hand-back      gone   none", "take-over"),
    ("other  hand-back      gone   none    usable same works", "take-over"),
    ("other  hand-back      gone   none    usable same refused", "refused"),
    ("other  hand-back      gone   none", "unproven"),
];

/// Whose credential a Database gets whose owner is ours or is taken over.
const INHERITED: [(&str, &str); 5] = [
    ("*         *              * *            *      * *     yes", ""),
    ("backup    *              * this|another", "backup"),
    ("other     *              * this|another", "other"),
    ("own|other hand-back|both * *            usable * works", "backup"),
    ("*", ""),
];

fn combinations(columns: &[&'static str]) -> Vec<Vec<&'static str>> {
    columns.iter().fold(vec![Vec::new()], |cases, values| {
        let extended =
            cases.iter().flat_map(|case| values.split(' ').map(|value| [&case[..], &[value]].concat()));
        extended.collect()
    })
}

fn expected(table: &[(&str, &'static str)], case: &[&str]) -> &'static str {
    let allows = |(cell, value): (&str, &&str)| cell == "*" || cell.split('|').any(|one| one == *value);
    table.iter().find(|(row, _)| row.split_whitespace().zip(case).all(allows)).expect("a row").1
}

const fn word(attribution: &Attribution) -> &'static str {
    match attribution {
        Attribution::Ours => "ours",
        Attribution::AfterTakeOver => "take-over",
        Attribution::Foreign(_) => "foreign",
        Attribution::Absent => "absent",
        Attribution::Undecided(UndecidedReason::NeedsLookup(_)) => "unread",
        Attribution::Undecided(UndecidedReason::ChangedHands { .. }) => "changed-hands",
        Attribution::Undecided(UndecidedReason::MarkerLost) => "marker-lost",
        Attribution::Undecided(UndecidedReason::Recreated) => "recreated",
        Attribution::Undecided(UndecidedReason::NotRequested { .. }) => "not-requested",
        Attribution::Undecided(UndecidedReason::StoredForAnother { .. }) => "stored-for-another",
        Attribution::Undecided(UndecidedReason::Unproven { oids: Comparison::Same, .. }) => "refused",
        Attribution::Undecided(UndecidedReason::Unproven { .. }) => "unproven",
    }
}

fn orders() -> Claimant<'static> {
    Claimant { name: "this", uid: "own", database: "shop", owner: "shop", ..Claimant::default() }
}

fn role(marked: &str) -> Option<CatalogRole> {
    let comment = (marked != "none").then(|| marker(marked));
    (marked != "absent").then(|| CatalogRole { oid: 11, comment, ..CatalogRole::default() })
}

/// A server whose owner and twin have this marker.
fn catalog(marked: &str) -> Catalog {
    let database = role(marked).map(|owner| CatalogDatabase {
        oid: 22,
        owner: "shop".to_owned(),
        owner_comment: owner.comment,
        ..CatalogDatabase::default()
    });
    Catalog { server: "7".to_owned(), role: role(marked), twin: role(marked), database, ..Catalog::default() }
}

fn identity(recorded: &str) -> Option<ServerIdentity> {
    let (server, database_oid, role_oid) = match recorded {
        "same" => ("7", 22, 11),
        "other-role" => ("7", 22, 12),
        "other-database" => ("7", 23, 11),
        "other-server" => ("8", 22, 11),
        "moved" => ("8", 23, 12),
        "no-server" => ("", 22, 11),
        _ => return None,
    };
    Some(ServerIdentity { system_identifier: server.to_owned(), database_oid, role_oid })
}

fn predecessor(uid: &str, exists: bool, stored_for: &str) -> Predecessor {
    let credential = (stored_for != "none").then(|| FormerCredential {
        stored_for: Some(stored_for.to_owned()),
        username: "_shop".to_owned(),
        ..FormerCredential::default()
    });
    Predecessor { uid: uid.to_owned(), existing: exists.then(|| "living".to_owned()), credential }
}

/// Decides as the backend does: answers each inquiry from `stored`, until there is none.
fn settle(claimant: Claimant<'_>, catalog: &Catalog, stored: &[Predecessor], logs_in: bool) -> Ownership {
    let mut predecessors = Vec::new();
    loop {
        let ownership = decide(&Evidence { claimant, catalog, predecessors: &predecessors });
        let Some(Inquiry { uid, tries_login }) = &ownership.inquiry else { return ownership };
        assert!(
            claimant.is_handed_back || claimant.former_uid.is_some() || claimant.backed_up_uid.is_none(),
            "nothing is read for a restored Database without a request"
        );
        assert!(predecessors.len() < 3, "the inquiries do not end");
        let mut answer = stored.iter().find(|stored| stored.uid == *uid).unwrap().clone();
        if let Some(credential) = &mut answer.credential {
            credential.logs_in = tries_login.then_some(logs_in);
        }
        predecessors.push(answer);
    }
}

#[test]
fn every_combination_of_evidence_gives_the_owner_its_verdict() {
    for case in combinations(&COLUMNS) {
        let [marked, request, life, stored_for, backup, oids, password, own] = case[..] else { panic!() };
        let (mut catalog, recorded) = (catalog(marked), identity(oids));
        if oids == "no-server" {
            catalog.server.clear();
        }
        let claimant = Claimant {
            recorded: recorded.as_ref(),
            has_credential: own == "yes",
            backed_up_uid: Some("backup"),
            is_handed_back: matches!(request, "hand-back" | "both"),
            former_uid: match request {
                "named" | "both" => Some(marked),
                "misnamed" => Some("unknown"),
                _ => None,
            },
            ..orders()
        };
        let name = if matches!(backup, "none" | "other-name") { backup } else { "this" };
        let mut backed_up = predecessor("backup", backup == "in-use", name);
        if let Some(credential) = &mut backed_up.credential {
            credential.recorded.clone_from(&recorded);
            if backup == "other-role" {
                "billing".clone_into(&mut credential.username);
            }
        }
        let stored = [predecessor(marked, life == "exists", stored_for), backed_up];
        let ownership = settle(claimant, &catalog, &stored, password == "works");

        let attribution = expected(&OWNER, &case);
        assert_eq!(word(&ownership.owner.attribution), attribution, "{case:?}");
        assert_eq!(word(&ownership.database.attribution), attribution, "{case:?}");
        assert_eq!(
            word(&ownership.twin.attribution),
            if marked == "none" { "foreign" } else { attribution },
            "{case:?}"
        );
        let is_granted = matches!(attribution, "ours" | "take-over");
        let inherited = if is_granted { expected(&INHERITED, &case) } else { "" };
        assert_eq!(ownership.inherits_from.as_deref().unwrap_or_default(), inherited, "{case:?}");
        let conflict = ownership.conflict(&ownership.owner, &claimant);
        assert_eq!(conflict.is_none(), is_granted || attribution == "absent", "{case:?}");
    }
}

#[test]
fn the_record_of_another_tenant_yields_only_to_former_uid() {
    // The marker, the request, the recorded Tenant, and the marked Database.
    let columns = ["own backup", "none hand-back misnamed named", "none a/shop a/blog b/shop", "gone exists"];
    let table = [
        ("own", "ours"),
        ("* *     * exists", "foreign"),
        ("* named", "take-over"),
        ("* *     a/blog|b/shop", "changed-hands"),
        ("* none", "not-requested"),
        ("*", "take-over"),
    ];
    let tenant = TenantRef { namespace: "a".to_owned(), name: "shop".to_owned(), uid: "t1".to_owned() };

    for case in combinations(&columns) {
        let [marked, request, recorded, life] = case[..] else { panic!() };
        let mut catalog = catalog(marked);
        catalog.database.as_mut().unwrap().tenant = (recorded != "none").then(|| recorded.to_owned());
        let former_uid = match request {
            "named" => Some(marked),
            "misnamed" => Some("unknown"),
            _ => None,
        };
        let claimant =
            Claimant { tenant: Some(&tenant), is_handed_back: request != "none", former_uid, ..orders() };

        let ownership = settle(claimant, &catalog, &[predecessor(marked, life == "exists", "this")], true);
        let attribution = expected(&table, &case);
        let attributions =
            [&ownership.owner.attribution, &ownership.twin.attribution, &ownership.database.attribution];
        assert_eq!(attributions.map(word), [attribution; 3], "{case:?}");
        assert_eq!(ownership.inherits_from.is_some(), attribution == "take-over", "{case:?}");
    }
}

#[test]
fn a_twin_that_differs_from_its_owner_has_a_verdict_of_its_own() {
    // The twin's marker, the owner's, the UID in `former-uid`, the membership, the record of a twin, and what has become
    // of the Database `third`.
    let columns = [
        "absent none own third",
        "absent none own other",
        "other third",
        "member apart",
        "recorded no",
        "gone exists another",
    ];
    let table = [
        ("absent", "absent"),
        ("own", "ours"),
        ("none  *     *     *      recorded", "marker-lost"),
        ("none  none  *     member", "marker-lost"),
        ("none", "foreign"),
        ("third *     third *      * exists", "foreign"),
        ("third *     third", "take-over"),
        ("third other other member * exists", "foreign"),
        ("third other other member * another", "stored-for-another"),
        ("third other other member * gone", "take-over"),
        ("third", "not-requested"),
    ];
    let recorded = identity("same");

    for case in combinations(&columns) {
        let [twin, owner, named, membership, record, third] = case[..] else { panic!() };
        let twin = role(twin).map(|role| CatalogRole { is_member_of_owner: membership == "member", ..role });
        let claimant = Claimant {
            former_uid: Some(named),
            has_twin: record == "recorded",
            recorded: recorded.as_ref(),
            ..orders()
        };
        let stored_for = if third == "another" { third } else { "none" };
        let stored =
            [predecessor("other", false, "none"), predecessor("third", third == "exists", stored_for)];

        let ownership = settle(claimant, &Catalog { twin, ..catalog(owner) }, &stored, false);
        assert_eq!(word(&ownership.twin.attribution), expected(&table, &case), "{case:?}");
    }
}

#[test]
fn a_database_is_judged_by_its_owner_and_an_import_by_its_oid() {
    // The source, the database's owner, the record, and the OID that is confirmed or was just created.
    let columns = ["provision creation import", "shop dba", "none same other-database moved", "22 23"];
    let table = [
        ("creation *    *              23", "recreated"),
        ("import   *    other-database 23", "recreated"),
        ("*        dba", "foreign"),
        ("import   shop same", "ours"),
        ("import   shop", "take-over"),
        ("*        shop", "ours"),
    ];

    for case in combinations(&columns) {
        let [source, owner, recorded, oid] = case[..] else { panic!() };
        let (mut catalog, recorded) = (catalog("own"), identity(recorded));
        owner.clone_into(&mut catalog.database.as_mut().unwrap().owner);
        let claimant = Claimant {
            is_import: source == "import",
            recorded: recorded.as_ref(),
            confirmed_oid: Some(oid),
            created_oid: oid.parse().ok().filter(|_| source == "creation"),
            ..orders()
        };

        let ownership = settle(claimant, &catalog, &[], false);
        assert_eq!(word(&ownership.database.attribution), expected(&table, &case), "{case:?}");
        assert_eq!(ownership.our_roles().count(), if claimant.is_import { 0 } else { 2 }, "{case:?}");
    }
}

#[test]
fn names_and_comments_stay_text_in_the_advice() {
    let claimant = Claimant { owner: r#"a"\b"#, is_handed_back: true, has_twin: true, ..orders() };
    let unmarked = settle(claimant, &catalog("none"), &[], false);
    assert_eq!(
        unmarked.marker_statements(&claimant),
        r#"COMMENT ON ROLE "a""\b" IS 'covenant:own'; COMMENT ON ROLE "_a""\b" IS 'covenant:own';"#
    );
    let odd = settle(orders(), &catalog("$(id) x"), &[predecessor("$(id) x", false, "none")], false);
    assert!(odd.conflict(&odd.owner, &orders()).unwrap().ends_with("/former-uid='$(id) x'"));
}
