//! Clients who do what new partitions could get wrong: they start one name twice, deploy, change the
//! directory and send signals. Their processes in `notes.bpmn` are short, so that they cost little.

use actors::request::{Ask, DirectoryAsk};
use engine::{Department, DirectoryEdit, Partition};

use crate::clients::{self, Client};

pub(super) const FILE: &str = include_str!("notes.bpmn");

impl Client {
    /// Sends each start twice at about the same time, and then an older one again.
    pub(super) async fn twins(self) {
        let twin = Self::new(&self.world);
        while self.world.lock().has_faults() {
            // Two starts can only pass each other while the partitions are told of new ones.
            let layout = self.world.lock().growth.layout.clone();
            let is_telling = layout.told < layout.counts.len();
            self.world.sleep(if is_telling { 1..10 } else { 50..400 }).await;
            let start = self.new_start("note");
            let late = async {
                self.world.sleep(0..30).await;
                twin.start_again(&start).await;
            };
            futures::join!(self.start_at_home(&start), late);
            let older = {
                let mut world = self.world.lock();
                let at = world.ledger.answered.len() as u64;
                let at = world.within(0..at.max(1)) as usize;
                world.ledger.answered.get(at).map(|it| it.0.clone())
            };
            if let Some(older) = older {
                self.start_again(&older).await;
            }
        }
    }

    /// Changes the directory, deploys a process and starts it at once.
    pub(super) async fn administrator(self) {
        for number in 0.. {
            self.world.sleep(100..1_500).await;
            if !self.world.lock().has_faults() {
                return;
            }
            let departments = vec![(format!("department-{number}"), Department::default())];
            let edit = DirectoryAsk::Edit(DirectoryEdit { departments, ..Default::default() });
            self.insist(Partition(0), &Ask::Directory(edit)).await.expect("the edit is valid");
            let key = format!("note-{number}");
            let file = FILE.replace("\"note\"", &format!("\"{key}\""));
            Self::new(&self.world).deploy(file.as_bytes()).await;
            self.start_at_home(&self.new_start(&key)).await;
        }
    }

    /// Sends a signal to an instance that waits for it. No other follows until it has arrived.
    pub(super) async fn herald(self) {
        let model = clients::model(FILE.as_bytes(), "listener");
        while self.world.lock().has_faults() {
            let Some(listener) = self.start_at_home(&self.new_start("listener")).await else {
                return;
            };
            self.start_at_home(&self.new_start("bell")).await;
            while self.read(listener, &model).await.is_none_or(|it| it.outcome.is_none()) {
                self.world.sleep(100..400).await;
            }
            self.world.lock().count("growth: signals heard", 1);
            self.world.sleep(100..1_000).await;
        }
    }
}
