//! The dispatches of the fake store, and one endpoint `erp`.

use std::collections::BTreeMap;

use actors::ports::Outside;
use bpmn::Receiver;
use engine::{Attempted, Dispatch, DispatchLane, Key};
use futures::future::BoxFuture;

use super::{Data, World, pass_ms};

impl Data {
    pub(super) fn dispatch(&self, key: Key) -> Option<(Dispatch, String)> {
        let found = self.instances.get(&key.instance())?.dispatches().get(&key.local())?;
        Some((found.as_ref().clone(), String::new()))
    }

    pub(super) fn calling(&self, count_max: usize) -> Vec<(DispatchLane, Vec<Key>)> {
        let mut lanes: BTreeMap<DispatchLane, Vec<Key>> = BTreeMap::new();
        for (key, instance) in &self.instances {
            for id in instance.dispatches().keys() {
                if let Some(dispatch) = instance.calling(*id) {
                    lanes.entry(dispatch.lane()).or_default().push(key.with_local(*id));
                }
            }
        }
        lanes.values_mut().for_each(|keys| keys.truncate(count_max));
        lanes.into_iter().collect()
    }
}

impl Outside for World {
    fn endpoints(&self) -> BTreeMap<String, bool> {
        BTreeMap::from([("erp".to_owned(), true)])
    }

    fn calls_max(&self, _: &Receiver) -> usize {
        2
    }

    fn call<'a>(&'a self, _: Key, dispatch: &'a Dispatch, _: String) -> BoxFuture<'a, Attempted> {
        let mut data = self.data();
        data.calls.push(dispatch.key);
        if data.call_panics > 0 {
            data.call_panics -= 1;
            panic!("a fault in a call");
        }
        let answer =
            if data.is_endpoint_down { Err("down".to_owned().into()) } else { Ok(String::new()) };
        let (owner, took_ms) = (format!("term {}", data.term), data.call_ms);
        Box::pin(async move {
            pass_ms(took_ms).await;
            Attempted { fence: dispatch.progress.fence, owner, took_ms, answer }
        })
    }
}
