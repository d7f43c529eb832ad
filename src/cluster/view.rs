//! The PostgreSQL kinds in memory, for the rules that compare an object with others. A review never waits for the API server.

use std::collections::HashSet;
use std::sync::Arc;

use futures::{Stream, StreamExt as _};
use kube::Client;
use kube::runtime::watcher::Event;
use parking_lot::RwLock;
use serde_json::Value;
use tokio::task::JoinSet;

use super::watch;
use crate::api::Kind;
use crate::process::health::Checks;
use crate::rules::world::Objects;

/// What is known of all Instances, Databases and Tenants.
#[derive(Debug, Default)]
pub struct View(RwLock<Held>);

#[derive(Debug, Default)]
struct Held {
    objects: Objects,
    listed: HashSet<Kind>,
}

impl View {
    /// A view of `objects` that nobody keeps up to date.
    pub fn holding(mut objects: Objects) -> Arc<Self> {
        objects.set_complete(true);
        Arc::new(Self(RwLock::new(Held { objects, ..Held::default() })))
    }

    /// Watches the three kinds until the tasks are dropped. Each list gets a check in `readiness`.
    pub fn watch(self: &Arc<Self>, client: &Client, readiness: &Checks) -> JoinSet<()> {
        let mut tasks = JoinSet::new();
        for kind in Kind::POSTGRESQL {
            let check = readiness.register(kind.plural(), "not listed yet");
            tasks.spawn(self.clone().keep(kind, watch::all(client, kind, check)));
        }
        tasks
    }

    async fn keep(self: Arc<Self>, kind: Kind, events: impl Stream<Item = Event<Value>>) {
        let mut events = std::pin::pin!(events);
        let mut list = Vec::new();
        while let Some(event) = events.next().await {
            let Held { objects, listed } = &mut *self.0.write();
            match event {
                Event::Init => list.clear(),
                Event::InitApply(object) => list.push(object),
                Event::InitDone => {
                    objects.replace(kind, std::mem::take(&mut list));
                    listed.insert(kind);
                    objects.set_complete(listed.len() == Kind::POSTGRESQL.len());
                }
                Event::Apply(object) => objects.insert(kind, object),
                Event::Delete(object) => objects.remove(kind, &object),
            }
        }
    }

    /// Looks at the objects. Nothing changes meanwhile. While not all are listed, the view does not know what is absent.
    pub fn look<T>(&self, look: impl FnOnce(&Objects) -> T) -> T {
        look(&self.0.read().objects)
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::rules::world::World;

    #[tokio::test]
    async fn a_list_counts_once_it_is_whole_and_absence_once_all_kinds_are_listed() {
        let view = Arc::new(View::default());
        let [first, second, third] = Kind::POSTGRESQL;
        let show = |kind, events: Vec<_>| view.clone().keep(kind, futures::stream::iter(events));
        let listed = |name| Event::InitApply(json!({"metadata": {"name": name}}));
        let has = |name| view.look(|objects| objects.find(first, "", name).is_some());

        show(first, vec![Event::Init, listed("old"), Event::InitDone, Event::Init, listed("new")]).await;
        assert!(has("old") && !has("new"));
        show(first, vec![Event::Init, listed("new"), Event::InitDone]).await;
        assert!(!has("old") && has("new"));

        show(second, vec![Event::Init, Event::InitDone]).await;
        assert!(!view.look(World::knows_absence));
        show(third, vec![Event::Init, Event::InitDone]).await;
        assert!(view.look(World::knows_absence));
    }
}
