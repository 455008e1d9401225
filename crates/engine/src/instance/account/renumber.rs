//! Gives the account the indexes of another version. What it says about a node that is gone is forgotten.

use std::sync::Arc;

use super::Account;
use crate::event::Renumbering;

impl Account {
    pub(in crate::instance) fn renumber(&mut self, new: &Renumbering) {
        let nodes = self.nodes.iter().filter_map(|(node, it)| Some((new.element(*node)?, *it)));
        self.nodes = Arc::new(nodes.collect());
        self.givers.renumber(new);
        if let Some(seldom) = self.seldom.as_mut().map(Arc::make_mut) {
            let called = std::mem::take(&mut seldom.called).into_iter();
            seldom.called =
                called.filter_map(|(call, it)| Some((new.element(call)?, it))).collect();
            let calls = std::mem::take(&mut seldom.broken_off).into_iter();
            seldom.broken_off = calls
                .filter_map(|((call, visit), it)| Some(((new.element(call)?, visit), it)))
                .collect();
            let moves = std::mem::take(&mut seldom.came_back).into_iter();
            seldom.came_back = moves
                .filter_map(|((node, visit), at)| Some(((new.element(node)?, visit), at)))
                .collect();
            let nodes = seldom.passed_over.iter();
            seldom.passed_over =
                nodes.filter_map(|(it, at)| Some((new.element(*it)?, *at))).collect();
            seldom.asked_again =
                seldom.asked_again.iter().filter_map(|it| new.element(*it)).collect();
            seldom.promises.renumber(new);
            seldom.people.renumber(new);
            seldom.objections.renumber(new);
            seldom.added_runs.retain_mut(|it| new.element(it.0.1).map(|to| it.0.1 = to).is_some());
            seldom
                .early_joins
                .retain(|_, it| new.element(it.element).map(|to| it.element = to).is_some());
            seldom
                .covers
                .retain_mut(|it| new.element(it.site.1).map(|to| it.site.1 = to).is_some());
            // They were judged by the rules of the old version, like the votes.
            seldom.lost_places.clear();
            seldom.request.renumber(new);
        }
    }
}
