//! A cluster that the tests of one module share. They must not kill its nodes.

use std::cell::RefCell;
use std::sync::{Mutex, MutexGuard, OnceLock, PoisonError};

use crate::cluster::Cluster;
use crate::settings::Settings;
use crate::turn::{Load, take_turn};

thread_local! {
    static USES: RefCell<Vec<Use>> = const { RefCell::new(Vec::new()) };
}

/// A shared cluster. Its data stays until the test process ends.
///
/// Several nodes run only while a test uses them, because their heartbeats would load the machine for all
/// later tests.
#[derive(Debug)]
pub struct Shared {
    cluster: OnceLock<Cluster>,
    settings: fn() -> Settings,
    /// The number of threads that use it.
    users: Mutex<usize>,
}

impl Shared {
    /// A cluster that the first test which needs it will start.
    #[must_use]
    pub const fn new(settings: fn() -> Settings) -> Self {
        Self { cluster: OnceLock::new(), settings, users: Mutex::new(0) }
    }

    /// The running cluster. It runs at least until this thread ends.
    pub fn get(&'static self) -> &'static Cluster {
        take_turn(Load::Light);
        let cluster = self.cluster.get_or_init(|| Cluster::prepare((self.settings)()));
        if !USES.with_borrow(|uses| uses.iter().any(|it| std::ptr::eq(it.0, self))) {
            let mut users = self.users();
            let down = Vec::from_iter(cluster.ids().filter(|node| cluster.slot(*node).is_none()));
            down.iter().for_each(|node| cluster.spawn(*node));
            down.iter().for_each(|node| cluster.wait_node_ready(*node));
            *users += 1;
            USES.with_borrow_mut(|uses| uses.push(Use(self)));
        }
        cluster
    }

    fn users(&self) -> MutexGuard<'_, usize> {
        self.users.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Lives as long as a thread that uses a shared cluster.
struct Use(&'static Shared);

impl Drop for Use {
    fn drop(&mut self) {
        let mut users = self.0.users();
        *users -= 1;
        if let Some(cluster) = self.0.cluster.get().filter(|it| *users == 0 && it.ids().count() > 1)
        {
            cluster.ids().for_each(|node| cluster.kill(node));
        }
    }
}
