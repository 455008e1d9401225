//! The extensions of yudao (ruoyi-vue-pro), an application on top of Flowable. They become approval rules.
//!
//! Its designers write each setting as an attribute or as an extension element. A rule of our own at the
//! same task comes first.

use roxmltree::Node;

use super::approval::{Named, NamingRule, UNRESOLVED};
use super::unread_people::{RESOLVER, ask_worker, participant, rules_of};
use super::verdict::quoted;
use crate::condition::variable;
use crate::definition::{
    Approval, CopyMoment, CopyRule, Deadline, DeadlineAction, ElementKind, FieldAccess, Mode,
    OnEmpty, OnReject, OnSelf, ReturnTo, Text, Threshold, UserTask, Who,
};
use crate::dialect::{
    At, Context, Found, QUORATE, attribute, child, elements, extension, extensions, is_bpmn, shown,
    text_of,
};
use crate::extension::{NOTHING, Understood, not_executed};
use crate::text::{list, split, text};
use crate::timer::is_duration;

const SETTINGS: &[&str] = &[
    "candidateStrategy",
    "candidateParam",
    "approveType",
    "approveMethod",
    "assignStartUserHandlerType",
    "assignEmptyHandlerType",
    "assignEmptyUserIds",
    "rejectHandlerType",
    "rejectReturnTaskId",
    "signEnable",
    "reasonRequire",
    "nodeType",
    "fieldsPermission",
    "buttonsSetting",
    "boundaryEventType",
    "timeoutHandlerType",
];
/// The task that its designer puts behind the start, so that a request can be returned to its initiator.
const START_NODE: &str = "StartUserNode";
/// A hundred percent, in hundredths of a percent.
const WHOLE: u32 = 10_000;

/// What is read of an element, beyond what its kind understands.
pub(crate) fn understood<'a>(context: &Context<'a>, node: Node<'a, '_>) -> &'static Understood {
    let is_read = has_votes(context, node)
        || is_copy_node(context, node)
        || deadline(context, node).is_some();
    if is_read { &Understood { attributes: SETTINGS, elements: SETTINGS } } else { &NOTHING }
}

/// True for a user task whose people yudao finds. Its loop characteristics say how they vote: its
/// collection is only there to satisfy Flowable.
pub(crate) fn has_votes<'a>(context: &Context<'a>, node: Node<'a, '_>) -> bool {
    is_bpmn(node, "userTask")
        && !context.is_of_first_release
        && (setting(context, node, "candidateStrategy").is_some()
            || matches!(value(context, node, "approveType"), "2" | "3")
            || is_bare_start_node(context, node))
        && !has_participants(node)
}

/// True for a task with participants of our own.
pub(super) fn has_participants(node: Node<'_, '_>) -> bool {
    extensions(node).flat_map(elements).any(|it| it.has_tag_name((QUORATE, "participant")))
}

/// True for the task behind the start if it names nobody. yudao knows it by its id.
fn is_bare_start_node<'a>(context: &Context<'a>, node: Node<'a, '_>) -> bool {
    let has = |name: &&str| context.dialect(node, name).is_some() || child(node, name).is_some();
    let ways =
        ["assignee", "candidateUsers", "candidateGroups", "humanPerformer", "potentialOwner"];
    attribute(node, "id") == Some(START_NODE)
        && extension(node, "assignmentDefinition").is_none()
        && !ways.iter().any(has)
}

/// Reads the rules of a user task. Returns the node to which a reject leads, if it names one.
pub(crate) fn read<'a>(
    context: &mut Context<'a>,
    (node, spot): At<'a>,
    task: &mut UserTask,
) -> Option<Named<'a>> {
    if !has_votes(context, node) {
        return None;
    }
    // yudao does not look at these.
    (task.assignee, task.candidate_users, task.candidate_groups) = (None, Vec::new(), Vec::new());
    let rules = rules_of(task);
    if let kind @ ("2" | "3") = value(context, node, "approveType") {
        rules.participants.push(participant(Who::Users(Vec::new()), true));
        rules.on_empty = vec![if kind == "2" { OnEmpty::Pass } else { OnEmpty::Reject }];
    } else {
        let as_one = !read_vote(context, (node, spot), rules);
        rules.participants.push(participant(who(context, (node, spot)), as_one));
        read_fallbacks(context, node, rules);
    }
    read_form(context, node, rules);
    let is_attached = |it: &Node<'_, '_>| attribute(*it, "attachedToRef") == spot.id;
    let events = node.parent_element().into_iter().flat_map(elements).filter(is_attached);
    rules.deadlines.extend(events.filter_map(|event| deadline(context, event)));
    let named = read_reject(context, node, rules);
    read_buttons(node, rules);
    named
}

/// A service task that only sends copies.
pub(crate) fn copy_node<'a>(context: &mut Context<'a>, at: At<'a>) -> Option<ElementKind> {
    let to = is_copy_node(context, at.0).then(|| strategy(context, at))??;
    let copy = CopyRule { to, moment: CopyMoment::Passed, condition: None };
    Some(ElementKind::PassThrough { copies: vec![copy] })
}

fn is_copy_node<'a>(context: &Context<'a>, node: Node<'a, '_>) -> bool {
    is_bpmn(node, "serviceTask")
        && !context.is_of_first_release
        && value(context, node, "delegateExpression") == "${bpmCopyTaskDelegate}"
}

fn who<'a>(context: &mut Context<'a>, (node, spot): At<'a>) -> Who {
    strategy(context, (node, spot)).unwrap_or_else(|| {
        let [kind, parameter] =
            ["candidateStrategy", "candidateParam"].map(|name| value(context, node, name));
        let resolver =
            kind.parse::<u32>().map_or(RESOLVER.to_owned(), |it| format!("strategy-{it}"));
        let what = format!("candidateStrategy {} with {}", shown(kind), shown(parameter));
        ask_worker(context, spot, &what, &resolver)
    })
}

/// Whom the strategy means. `None` if our rules can't say it.
fn strategy<'a>(context: &Context<'a>, (node, spot): At<'a>) -> Option<Who> {
    let parameter = setting(context, node, "candidateParam");
    let ids = || parameter.map(list);
    let level = || parameter?.value.parse().ok().filter(|level| *level > 0);
    // Departments and a level are written `103,104|1`.
    let of_first_level =
        || Some(Found { value: parameter?.value.strip_suffix("|1")?, ..parameter? });
    let field = |found: Found<'_>| vec![Text::Expression(variable(found.value, found.position))];
    let chosen = |variable: &str| {
        let source = format!("${{{variable}[{}]}}", quoted(spot.id.unwrap_or_default()));
        Who::Users(vec![text(Found { value: &source, position: spot.position, feel: false })])
    };
    Some(match value(context, node, "candidateStrategy") {
        "10" => Who::Roles(ids()?),
        "20" => Who::Departments(ids()?),
        "21" => Who::LeadersOfDepartments(ids()?),
        "22" => Who::Posts(ids()?),
        "23" => Who::LeadersOfDepartments(list(of_first_level()?)),
        "30" | "60" => Who::Users(ids()?),
        "34" => chosen("PROCESS_APPROVE_USER_SELECT_ASSIGNEES"),
        "35" => chosen("PROCESS_START_USER_SELECT_ASSIGNEES"),
        "36" => Who::Initiator,
        "" if spot.id == Some(START_NODE) => Who::Initiator,
        "37" => Who::DepartmentHeads { level: level()?, with_lower: false },
        "38" => Who::DepartmentHeads { level: level()?, with_lower: true },
        "40" => Who::Groups(ids()?),
        "50" => Who::Users(field(parameter?)),
        "51" => Who::LeadersOfDepartments(field(of_first_level()?)),
        _ => return None,
    })
}

/// Reads how the people decide together. False if one of them takes the task.
fn read_vote<'a>(context: &mut Context<'a>, (node, spot): At<'a>, rules: &mut Approval) -> bool {
    let method = value(context, node, "approveMethod");
    let Some(marker) = child(node, "multiInstanceLoopCharacteristics") else {
        if matches!(method, "2" | "4") {
            (rules.mode, rules.sequential) = (Mode::All, method == "4");
        }
        return matches!(method, "2" | "3" | "4");
    };
    rules.sequential = attribute(marker, "isSequential") == Some("true");
    let condition = child(marker, "completionCondition").map(text_of).unwrap_or_default();
    rules.mode = mode(&condition).unwrap_or_else(|| {
        let what = format!("Everybody has to approve: the condition {}", shown(&condition));
        not_executed(context, spot.at(context.position(marker)), &what, "completionCondition");
        Mode::All
    });
    true
}

/// The vote that a completion condition describes. In yudao, one reject ends every vote.
pub(super) fn mode(condition: &str) -> Option<Mode> {
    let bare: String = condition.chars().filter(|it| !it.is_whitespace()).collect();
    if bare.is_empty() {
        return Some(Mode::All);
    }
    let test = bare.strip_prefix("${nrOfCompletedInstances")?.strip_suffix('}')?;
    let part = match test {
        ">0" | ">=1" | "==1" => return Some(Mode::Any),
        ">=nrOfInstances" | "==nrOfInstances" | "/nrOfInstances==1" => WHOLE,
        _ => {
            let part = test.strip_prefix("/nrOfInstances>=")?;
            let (whole, fraction) = part.split_once('.').unwrap_or((part, ""));
            format!("{whole}{fraction:0<4}").parse().ok().filter(|_| fraction.len() <= 4)?
        }
    };
    let vote = Mode::Vote { pass_at: Threshold::Ratio(part), reject_at: Some(Threshold::Count(1)) };
    (1..=WHOLE).contains(&part).then_some(if part == WHOLE { Mode::All } else { vote })
}

/// Reads what happens if the approver is the initiator, or nobody.
fn read_fallbacks<'a>(context: &Context<'a>, node: Node<'a, '_>, rules: &mut Approval) {
    let of = |name| value(context, node, name);
    rules.on_self = match (rules.on_self, of("assignStartUserHandlerType")) {
        (OnSelf::Approve, "2") => OnSelf::Skip,
        (OnSelf::Approve, "3") => OnSelf::Superior,
        (own, _) => own,
    };
    let fallback = match of("assignEmptyHandlerType") {
        // yudao refuses a request for which nobody was chosen, so it never passes for that reason.
        "1" if !matches!(of("candidateStrategy"), "34" | "35") => OnEmpty::Pass,
        "2" => OnEmpty::Reject,
        "3" => OnEmpty::Users(split(of("assignEmptyUserIds")).map(str::to_owned).collect()),
        "4" => OnEmpty::Admins,
        _ => return,
    };
    if rules.on_empty.is_empty() {
        rules.on_empty.push(fallback);
    }
}

/// Reads what the holder sees, and has to give.
fn read_form<'a>(context: &Context<'a>, node: Node<'a, '_>, rules: &mut Approval) {
    if value(context, node, "signEnable") == "true" {
        rules.signature_for.push("approve".to_owned());
    }
    if value(context, node, "reasonRequire") == "true" {
        rules.opinion_for.push("*".to_owned());
    }
    for right in named(node, "fieldsPermission") {
        let access = match attribute(right, "permission") {
            Some("2") => FieldAccess::Write,
            Some("3") => FieldAccess::Hidden,
            _ => FieldAccess::Read,
        };
        if let Some(field) = attribute(right, "field") {
            rules.fields.named.entry(field.to_owned()).or_insert(access);
        }
    }
}

fn read_reject<'a>(
    context: &Context<'a>,
    node: Node<'a, '_>,
    rules: &mut Approval,
) -> Option<Named<'a>> {
    if rules.on_reject != OnReject::Unsaid {
        return None;
    }
    let returns = value(context, node, "rejectHandlerType") == "2";
    let target = setting(context, node, "rejectReturnTaskId").filter(|_| returns);
    rules.on_reject = match target.map(|found| found.value) {
        None => OnReject::Finish,
        Some(START_NODE) => OnReject::Return(ReturnTo::Initiator),
        Some(_) => OnReject::Return(ReturnTo::Node(UNRESOLVED)),
    };
    let found = target.filter(|found| found.value != START_NODE)?;
    Some(Named { id: found.value, place: NamingRule::OnReject, found })
}

/// Forbids what has no button: 3 transfers, 4 delegates, 5 adds an approver, and 6 returns.
fn read_buttons(node: Node<'_, '_>, rules: &mut Approval) {
    let is_off = |id| {
        named(node, "buttonsSetting")
            .any(|it| attribute(it, "id") == Some(id) && attribute(it, "enable") == Some("false"))
    };
    rules.transferable &= !(is_off("3") && is_off("4"));
    if is_off("5") {
        rules.add_depth_max = 0;
    }
    if is_off("6") && rules.on_reject == OnReject::Finish && rules.back == Approval::PLAIN.back {
        (rules.back.returnable_to, rules.back.to_signer) = (Some(Vec::new()), false);
    }
}

/// What a boundary timer does to its task when it fires.
fn deadline<'a>(context: &Context<'a>, event: Node<'a, '_>) -> Option<Deadline> {
    let timer = child(event, "timerEventDefinition")?;
    let action = match value(context, event, "timeoutHandlerType") {
        "1" => DeadlineAction::Remind,
        "2" => DeadlineAction::Pass,
        "3" => DeadlineAction::Reject,
        _ => return None,
    };
    let time = text_of(child(timer, "timeDuration").or_else(|| child(timer, "timeCycle"))?);
    let after = time.rsplit('/').next().filter(|it| is_duration(it))?;
    Some(Deadline { after: Text::Literal(after.to_owned()), action, business_time: false })
}

fn named<'a, 'i>(node: Node<'a, 'i>, name: &str) -> impl Iterator<Item = Node<'a, 'i>> {
    extensions(node).filter(move |it| it.tag_name().name() == name)
}

/// A setting that is not empty.
fn setting<'a>(context: &Context<'a>, node: Node<'a, '_>, name: &str) -> Option<Found<'a>> {
    context.dialect(node, name).or_else(|| {
        let inside = extension(node, name)?;
        let value = inside.text().map(str::trim).filter(|it| !it.is_empty())?;
        Some(Found { value, position: context.position(inside), feel: false })
    })
}

fn value<'a>(context: &Context<'a>, node: Node<'a, '_>, name: &str) -> &'a str {
    setting(context, node, name).map_or("", |found| found.value)
}
