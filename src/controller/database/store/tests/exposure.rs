//! Notes about access that was given by hand cause no check, and outlast one that fails.

use super::*;
use crate::controller::database::server::{Exposure, ExposureFacts};

fn open_to_all() -> Fixture {
    let mut fixture = Fixture::ready();
    let mut check = Check::from(verified());
    check.duties.exposure =
        Some(Exposure::of(&ExposureFacts { is_public: true, ..ExposureFacts::default() }));
    fixture.record(fixture.check_epoch(), check);
    fixture
}

#[test]
fn a_note_about_access_brings_no_check_forward() {
    let fixture = open_to_all();
    assert!(fixture.evidence().exposure.unwrap().public.is_some());
    assert_eq!(fixture.observation_after(60 * MINUTE), verified());
}

#[test]
fn a_check_that_could_not_look_keeps_the_note() {
    let mut fixture = open_to_all();
    fixture.observe(Observation::Unreachable { message: "down".into() });
    assert!(fixture.evidence().exposure.unwrap().public.is_some());
}
