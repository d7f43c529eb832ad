//! Lets a leader lose its Lease at a chosen moment, and then lets a successor finish its work.
//!
//! Only the backend's fence closes here. The controllers keep running and may write a status, which shows that they have
//! come to the change and refused it.

use std::sync::Arc;

use covenant::cluster::fence::Fence;
use harness::fault::Fault;
use harness::lab::{DATABASE, TENANT, controllers};
use harness::running::Running;
use harness::world::wire::Wire;
use harness::world::wired::{Held, hold_last};
use harness::world::{Builder, World, database_controller};
use harness::{eventually, wait_until};

use super::{changes_in, log_changes, until_disconnected};

/// A fault that closes `fence` while a request is on its way to the API server.
pub(super) fn closing(fence: Fence) -> Fault {
    Fault::First(Arc::new(move || fence.close()))
}

/// A world whose own controllers are the successor of each former leader.
pub(super) struct Succession {
    pub(super) world: Arc<World>,
    /// The flags for the credential store of the former leaders.
    pub(super) flags: Vec<String>,
    wire: Wire,
}

impl Succession {
    pub(super) fn new(id: &str) -> Self {
        Self::of(World::builder(id))
    }

    pub(super) fn of(builder: Builder<'_>) -> Self {
        let (world, wire) = builder.start_wired();
        log_changes(&world);
        Self { world, flags: Vec::new(), wire }
    }

    /// The Lease is lost before `request`. The former leader must send no change at all.
    #[track_caller]
    pub(super) fn assert_former_leader_refuses(&self, request: impl FnOnce()) {
        self.stop_successor();
        request();
        let assert_no_change = self.no_further_change();
        self.until_refused(self.start_leader(Fence::closed()), assert_no_change);
    }

    /// The Lease is lost while the message with `text`, which `request` causes, is on its way to the server. From then on, the
    /// answer to the query `kept` must not change.
    #[track_caller]
    pub(super) fn assert_former_leader_stops_at(&self, text: &str, kept: &str, request: impl FnOnce()) {
        let fence = Fence::open();
        let (leader, held) = self.hold_leader(&fence, &[text], request);
        fence.close();
        let before = self.world.sql("postgres", kept);
        drop(held);
        self.until_refused(leader, || {
            assert_eq!(self.world.sql("postgres", kept), before, "the former leader went on after {text:?}");
        });
    }

    /// Like [`Self::assert_former_leader_stops_at`], but the Lease is lost later: during the next read of `object`.
    #[track_caller]
    pub(super) fn assert_former_leader_stops_at_read(
        &self,
        text: &str,
        object: [&'static str; 2],
        kept: &str,
        request: impl FnOnce(),
    ) {
        let fence = Fence::open();
        let (leader, held) = self.hold_leader(&fence, &[text], request);
        self.world.lab.proxy.on_reads(usize::MAX, closing(fence), move |read| read.resource() == object);
        let before = self.world.sql("postgres", kept);
        drop(held);
        self.until_refused(leader, || {
            assert_eq!(
                self.world.sql("postgres", kept),
                before,
                "the former leader went on after {object:?}"
            );
        });
    }

    /// The Lease is lost during the last of `texts`, which is a login or a read. The former leader must send no further change.
    #[track_caller]
    pub(super) fn assert_former_leader_refuses_after(&self, texts: &[&str], request: impl FnOnce()) {
        let fence = Fence::open();
        let (leader, held) = self.hold_leader(&fence, texts, request);
        fence.close();
        let assert_no_change = self.no_further_change();
        drop(held);
        self.until_refused(leader, assert_no_change);
    }

    /// Gives `request` to a leader with `fence`, and holds it at the last of `texts`.
    #[track_caller]
    pub(super) fn hold_leader(
        &self,
        fence: &Fence,
        texts: &[&str],
        request: impl FnOnce(),
    ) -> (Running, Held<'_>) {
        self.stop_successor();
        request();
        let mut leader = None;
        let held = hold_last(&self.wire, texts, || leader = Some(self.start_leader(fence.clone())));
        (leader.unwrap(), held)
    }

    /// Returns an assertion that the server has got no change since this call.
    pub(super) fn no_further_change(&self) -> impl Fn() {
        let earlier = self.world.server.log().len();
        move || {
            let since = self.world.server.log().split_off(earlier);
            assert_eq!(changes_in(&since), [""; 0], "the former leader went on");
        }
    }

    pub(super) fn stop_successor(&self) {
        wait_until("no earlier refusal is reported", || !self.reports_refusal());
        self.world.lab.until_quiet();
        self.world.kill();
        until_disconnected(&self.world);
    }

    pub(super) fn start_leader(&self, fence: Fence) -> Running {
        controllers::start_with(&self.world.lab.proxy.kubeconfig, |client| {
            database_controller(client, fence, &self.flags)
        })
    }

    /// Waits until `leader` has refused a change, and then lets the successor take over. `assert_unchanged` must hold
    /// until the leader's sessions have ended.
    #[track_caller]
    pub(super) fn until_refused(&self, leader: Running, assert_unchanged: impl Fn()) {
        let has_refused = || {
            assert_unchanged();
            self.reports_refusal().then_some(())
        };
        eventually("the change is refused", has_refused);
        leader.kill();
        until_disconnected(&self.world);
        assert_unchanged();
        self.world.start();
    }

    fn statuses(&self) -> String {
        let objects = [self.world.lab.all(DATABASE), self.world.lab.all(TENANT)].concat();
        objects.iter().map(|object| object["status"].to_string()).collect::<Vec<_>>().join("\n")
    }

    fn reports_refusal(&self) -> bool {
        self.statuses().contains("no longer the leader")
    }
}
