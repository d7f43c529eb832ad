//! Tests which changes of the webhook configuration reset `Memory`.

use super::*;

#[test]
fn bundle_change_resets_the_wait_and_the_canary() {
    let seconds = SignedDuration::from_secs;
    let observe = |memory: &mut Memory, uid: &str, bundle, policy, uptime| {
        let mut found = configuration(bundle, policy);
        uid.clone_into(&mut found.version.uid);
        memory.observe(&found, seconds(uptime));
        (memory.held_for.as_secs(), memory.canary_after, memory.is_verified)
    };
    let memory = &mut Memory::default();

    assert_eq!(observe(memory, "u", "a", "Ignore", 100), (0, None, false));
    assert_eq!(observe(memory, "u", "a", "Ignore", 105), (5, None, false));

    memory.canary_came_back();
    assert_eq!(observe(memory, "u", "a", "Ignore", 107), (7, Some(seconds(5)), true));
    assert_eq!(observe(memory, "u", "b", "Ignore", 109), (0, None, true));
    assert_eq!(observe(memory, "u", "a", "Ignore", 110), (0, None, true));

    assert_eq!(observe(memory, "v", "a", "Ignore", 111), (0, None, false), "reinstalled");
    assert_eq!(observe(memory, "v", "a", "Fail", 112), (1, None, true));

    memory.found_right();
    observe(memory, "v", "", "Ignore", 113);
    assert_eq!(memory.last_correct.as_ref().unwrap().entries, configuration("a", "Fail").entries);
    assert_eq!(observe(memory, "w", "a", "Ignore", 115), (0, None, false));
    assert_eq!(memory.last_correct, None, "reinstalled");
}
