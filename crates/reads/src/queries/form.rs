//! Reads an open task with its form, and the form that a signature is bound to.

use actors::Deployed;
use actors::ports::Clock;
use actors::request::Arrears;
use engine::{Instance, Key, Limits, LocalId, Model, Operator, Variables};
use proto::v1;
use serde::{Deserialize, Serialize};

use super::query::{Query, Subject, queries};
use super::{Answered, Reading, no_task, task_view};
use crate::convert;
use crate::request::Shown;
use crate::store::GroupStore;
use crate::substitutes::absent_of;

queries!(GetTask, GetForm);

/// An open task with its form, or `TASK_NOT_FOUND`.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct GetTask {
    pub task: Key,
    /// The person who asks, and gets their actions. The holder also gets the draft.
    pub user: Option<Operator>,
}

impl Query for GetTask {
    type Answer = v1::GetTaskReply;

    fn subject(&self) -> Subject<'_> {
        Subject::Instance(self.task)
    }

    fn find(&self, on: &Reading<'_>) -> Answered<Self::Answer> {
        on.task(self.task, self.user.as_ref())
    }
}

/// The form that a signature on an open task is bound to, or `TASK_NOT_FOUND`.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct GetForm {
    pub task: Key,
    /// Person who signs.
    pub user: String,
    pub decision: Option<String>,
    /// Variables that are set with the decision.
    pub variables: Variables,
}

impl Query for GetForm {
    type Answer = v1::GetFormReply;

    fn subject(&self) -> Subject<'_> {
        Subject::Instance(self.task)
    }

    fn find(&self, on: &Reading<'_>) -> Answered<Self::Answer> {
        on.form(self.task, &self.user, self.decision.as_deref(), &self.variables)
    }
}

/// Takes tables out of the variables of a draft. A draft does not say on which rows it was typed.
fn leave_out(variables_json: &mut String, tables: &[&str]) {
    if !tables.is_empty()
        && let Ok(expr::Value::Context(typed)) = expr::Value::parse_json(variables_json.as_str())
    {
        let mut kept = Variables::clone(&typed);
        kept.retain(|name, _| !tables.contains(&&**name));
        *variables_json = convert::json::text(kept);
    }
}

/// The account of an instance without the names that a form hides.
fn as_shown(mut account: Arrears, shown: &Shown) -> (Vec<v1::Debt>, Vec<v1::LateChange>) {
    account.owed.iter_mut().for_each(|debt| debt.names.retain(|name| shown.has(name)));
    account.changes.retain(|change| shown.has(&change.name));
    convert::account(account)
}

/// The votes of an open task, with the people for whom substitutes have them.
fn voting(model: &Model, instance: &Instance, task: LocalId) -> Option<v1::Voting> {
    let mut voting = convert::voting(engine::voting(model, instance, task)?);
    for voice in &mut voting.voices {
        let item = instance.item(Key(voice.key.cast_unsigned()).local());
        voice.substituted_from = item.and_then(|(_, item)| absent_of(item));
    }
    Some(voting)
}

impl Reading<'_> {
    /// An open task with the variables that its holder sees. If `user` is the holder, the draft is
    /// included.
    fn task(&self, task: Key, user: Option<&Operator>) -> Answered<v1::GetTaskReply> {
        let missing = || no_task(task);
        let (instance, model) = self.loaded_of_task(task)?;
        let view = task_view(&model, &instance, task).ok_or_else(missing)?;
        let variables = engine::visible(&model, &instance, task.local()).ok_or_else(missing)?;
        let (of, item) = instance.item(task.local()).ok_or_else(missing)?;
        let is_holder = user.is_some_and(|it| item.data.assignee.as_ref() == Some(&it.user));
        let draft = item.draft.clone().filter(|_| is_holder).map(|mut draft| {
            let tables = engine::unsettled_tables(&model, &instance, task.local());
            leave_out(&mut draft.variables_json, &tables);
            convert::draft(draft)
        });
        let activity = instance.activity(of).ok_or_else(missing)?;
        let fields = engine::fields_of(&model, activity.element);
        let field = |(name, access): (&String, &bpmn::FieldAccess)| v1::Field {
            name: name.clone(),
            access: convert::access(*access).into(),
        };
        let (opinion_for, signature_for) =
            engine::demands(&model, &instance, of).ok_or_else(missing)?;
        let absent = engine::absent_with(&model, &instance, task.local(), &Variables::new());
        let actions = user.map(|it| self.actions(&model, &instance, task, it));
        let (owed, changed_after_approval) =
            as_shown(self.account(&model, &instance)?, &Shown::by(fields));
        Ok(v1::GetTaskReply {
            task: Some(view),
            variables_json: convert::json::text(variables),
            fields: fields.named.iter().map(field).collect(),
            other_fields: convert::access(fields.others).into(),
            absent: absent.ok_or_else(missing)?,
            draft,
            voting: voting(&model, &instance, of),
            actions: actions.transpose()?.unwrap_or_default(),
            opinion_for: opinion_for.to_vec(),
            signature_for,
            owed,
            changed_after_approval,
            other_words: engine::other_words(&model, &instance, of),
            position: None,
        })
    }

    /// What an instance owes, also for the instances that it has called.
    pub(super) fn account(&self, model: &Model, instance: &Instance) -> Answered<Arrears> {
        let store = GroupStore(self.reader.clone());
        let library = Deployed::new(&store, &self.reads.models);
        let account = Arrears::of(model, &library, instance);
        library.outcome()?;
        Ok(account)
    }

    /// What a person may do with a work item.
    fn actions(
        &self,
        model: &Model,
        instance: &Instance,
        item: Key,
        person: &Operator,
    ) -> Answered<Vec<String>> {
        let store = GroupStore(self.reader.clone());
        let library = Deployed::new(&store, &self.reads.models);
        let (now, limits) = (self.reads.clock.now(), Limits::default());
        let all = engine::actions(model, &library, instance, item.local(), person, now, &limits);
        library.outcome()?;
        Ok(all.into_iter().map(str::to_owned).collect())
    }

    /// The form that a person would sign to decide an open task.
    fn form(
        &self,
        task: Key,
        user: &str,
        decision: Option<&str>,
        variables: &Variables,
    ) -> Answered<v1::GetFormReply> {
        let missing = || no_task(task);
        let (instance, model) = self.loaded_of_task(task)?;
        task_view(&model, &instance, task).ok_or_else(missing)?;
        let form = engine::form_of(&model, &instance, task.local(), user, decision, variables);
        let engine::Form { text, sha256 } = form.ok_or_else(missing)?;
        let tried = (variables, self.reads.clock.now());
        let store = GroupStore(self.reader.clone());
        let library = Deployed::new(&store, &self.reads.models);
        let fields = engine::node_fields_with(&model, &library, &instance, task.local(), tried);
        library.outcome()?;
        Ok(v1::GetFormReply {
            text,
            sha256,
            fields: convert::form::of_node(fields),
            position: None,
        })
    }
}
