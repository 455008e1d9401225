//! Which sheets and columns an export has, and what an instance puts into them.

use std::collections::BTreeMap;

use actors::request::Failure;
use engine::{APPROVE, Millis, REJECT, RETURN};
use jiff::Timestamp;
use jiff::civil::DateTime;
use proto::v1::{ExportFormat, FieldType, FormField};
use reads::convert;
use reads::queries::{Deed, Exported, SUBMIT};
use reads::request::{JsonVariables, Shown};
use reads::words::{Words, value_at};
use serde_json::Value;

use super::cell::Cell;
use super::{Asked, check_columns, variables_of};
use crate::error::{Answered, ApiError};

/// The headings before the fields, on every sheet.
const FIRST: [[&str; 2]; 8] = [
    ["Number", "单号"],
    ["Title", "标题"],
    ["State", "状态"],
    ["Started by", "发起人"],
    ["User name", "发起人账号"],
    ["Department", "发起人部门"],
    ["Started", "发起时间"],
    ["Finished", "结束时间"],
];
/// The headings behind the fields of the sheet of instances.
const LAST: [[&str; 2]; 4] = [
    ["Approvers", "审批人"],
    ["Waiting for", "当前处理人"],
    ["Decisions", "审批记录"],
    ["Version", "流程版本"],
];
const ROW: [&str; 2] = ["Row", "行号"];
/// The last heading of every sheet.
const KEY: [&str; 2] = ["Instance", "实例编号"];

const STATES: [(&str, [&str; 2]); 12] = [
    ("running", ["Running", "进行中"]),
    ("returned", ["Returned", "已退回"]),
    ("suspended", ["Suspended", "已挂起"]),
    ("approved", ["Approved", "已通过"]),
    ("completed", ["Completed", "已完成"]),
    ("rejected", ["Rejected", "已拒绝"]),
    ("terminated", ["Terminated", "已终止"]),
    ("withdrawn", ["Withdrawn", "已撤回"]),
    ("revoked", ["Revoked", "已撤销"]),
    ("voided", ["Void", "已作废"]),
    ("timed_out", ["Timed out", "已超时"]),
    ("abandoned", ["Abandoned", "已放弃"]),
];
const DECISIONS: [(&str, [&str; 2]); 5] = [
    (APPROVE, ["approved", "同意"]),
    (REJECT, ["rejected", "拒绝"]),
    (RETURN, ["returned", "退回"]),
    (SUBMIT, ["resubmitted", "重新提交"]),
    ("assist", ["gave an opinion", "给出意见"]),
];

/// The sheets of an export.
pub(super) struct Layout {
    pub(super) asked: Asked,
    /// The fields of each version.
    forms: BTreeMap<u32, Vec<FormField>>,
    pub(super) sheets: Vec<Sheet>,
}

/// A sheet has a line for each instance, or for each row of one table.
pub(super) struct Sheet {
    pub(super) table: Option<FormField>,
    fields: Vec<FormField>,
}

impl Layout {
    pub(super) fn new(asked: &Asked, forms: BTreeMap<u32, Vec<FormField>>) -> Answered<Self> {
        let in_parts = |(version, form)| (version, super::ranges::in_parts(form, asked.language));
        let forms: BTreeMap<u32, Vec<FormField>> = forms.into_iter().map(in_parts).collect();
        let fields = merged(forms.values().rev().flatten());
        let of_table = |table: &FormField| {
            let versions = forms.values().rev().flatten().filter(|it| is_same(it, table));
            Sheet {
                table: Some(table.clone()),
                fields: merged(versions.flat_map(|it| &it.columns)),
            }
        };
        let mut tables = Vec::from_iter(fields.iter().filter(|it| is_table(it)).map(of_table));
        let instances = Sheet { table: None, fields };
        let sheets = match (asked.format, &asked.table) {
            (ExportFormat::Xlsx, _) => [instances].into_iter().chain(tables).collect(),
            (ExportFormat::Csv, None) => vec![instances],
            (ExportFormat::Csv, Some(name)) => {
                let names =
                    Vec::from_iter(tables.iter().flat_map(|it| &it.table).map(|it| &*it.name));
                let at = names.iter().position(|it| it == name).ok_or_else(|| {
                    let known = if names.is_empty() { "none".to_owned() } else { names.join(", ") };
                    ApiError::invalid(format!("the form has no table `{name}`; it has {known}"))
                })?;
                vec![tables.swap_remove(at)]
            }
        };
        sheets.iter().try_for_each(|it| check_columns(it.fields.len()))?;
        Ok(Self { asked: asked.clone(), forms, sheets })
    }

    /// The headings of a sheet. No two are the same.
    pub(super) fn headings(&self, sheet: &Sheet) -> Vec<String> {
        let (before, after) =
            if sheet.table.is_some() { (&[ROW][..], &[][..]) } else { (&[][..], &LAST[..]) };
        let said = |both: &[&'static str; 2]| self.say(*both).to_owned();
        let mut all = Vec::from_iter(FIRST.iter().chain(before).map(said));
        let last = Vec::from_iter(after.iter().chain([&KEY]).map(said));
        for field in &sheet.fields {
            let alike = || sheet.fields.iter().filter(|it| it.label == field.label);
            let currency = field.currency.as_ref();
            let mut heading =
                match currency.filter(|_| alike().any(|it| it.currency != field.currency)) {
                    Some(currency) => format!("{} ({currency})", field.label),
                    None => field.label.clone(),
                };
            let bare = heading.clone();
            let mut numbers = 2..;
            while all.contains(&heading) || last.contains(&heading) {
                heading = format!("{bare} ({})", numbers.next().unwrap_or_default());
            }
            all.push(heading);
        }
        all.extend(last);
        all
    }

    /// Gives each line of an instance to `write`, with the number of its sheet.
    pub(super) fn lines(
        &self,
        instance: &Exported,
        mut write: impl FnMut(usize, Vec<Cell>) -> Answered<()>,
    ) -> Answered<()> {
        let form = self.forms.get(&instance.version).ok_or_else(|| Failure::Unavailable {
            message: format!("instance {} was migrated during the export; ask again", instance.key),
        })?;
        let (variables, first) = (variables_of(instance)?, self.first_cells(instance));
        let key = || Cell::Text(instance.key.to_string());
        for (number, sheet) in self.sheets.iter().enumerate() {
            let Some(table) = &sheet.table else {
                let own = self.cells(sheet, form, &variables, (&instance.shown, ""));
                write(
                    number,
                    [first.clone(), own, self.last_cells(instance), vec![key()]].concat(),
                )?;
                continue;
            };
            let Some(table) = form.iter().find(|it| is_same(it, table)) else { continue };
            let rows = value_at(&variables, &table.name).and_then(Value::as_array);
            let path = format!("{}.", table.name);
            for (row, at) in rows.into_iter().flatten().filter_map(Value::as_object).zip(1..) {
                let own = self.cells(sheet, &table.columns, row, (&instance.shown, &path));
                let at = vec![Cell::Number(u32::to_string(&at))];
                write(number, [first.clone(), at, own, vec![key()]].concat())?;
            }
        }
        Ok(())
    }

    /// The one of two texts that is in the language of the export.
    pub(super) fn say<'t>(&self, [english, chinese]: [&'t str; 2]) -> &'t str {
        self.asked.language.pick(english, chinese)
    }

    fn words(&self) -> Words<'_> {
        Words { directory: &self.asked.directory, language: self.asked.language }
    }

    /// Each value is read with the field of its own version, which knows its options.
    fn cells(
        &self,
        sheet: &Sheet,
        form: &[FormField],
        values: &JsonVariables,
        (shown, path): (&Shown, &str),
    ) -> Vec<Cell> {
        let cell = |column: &FormField| {
            let Some(field) = form.iter().find(|it| is_same(it, column)) else {
                return Cell::Empty;
            };
            match value_at(values, &field.name) {
                None if !shown.has(&format!("{path}{}", field.name)) => Cell::Hidden,
                None => Cell::Empty,
                Some(Value::Array(rows))
                    if is_table(field)
                        && path.is_empty()
                        && self.asked.format == ExportFormat::Xlsx =>
                {
                    Cell::Number(rows.len().to_string())
                }
                Some(value) => Cell::of(field, value, self.words(), &self.asked.zone),
            }
        };
        sheet.fields.iter().map(cell).collect()
    }

    fn first_cells(&self, it: &Exported) -> Vec<Cell> {
        let (words, id) = (self.words(), it.initiator.as_deref());
        let name = id.map(|id| words.person(id));
        let department = id.and_then(|id| words.directory.people.get(id)?.department.as_deref());
        let moment = |at: Option<Millis>| at.map_or(Cell::Empty, |at| Cell::Moment(self.local(at)));
        let unnamed = || words.language.title(self.asked.process(), name);
        // What ends without anybody's approval is only completed.
        let is_approved = it.state == "completed"
            && votes(it).next_back().is_some_and(|it| it.decision.as_deref() != Some(REJECT));
        vec![
            Cell::Text(it.business_key.clone().unwrap_or_else(|| it.key.to_string())),
            Cell::text(Some(it.title.clone().unwrap_or_else(unnamed))),
            Cell::text(Some(self.word(&STATES, if is_approved { "approved" } else { &it.state }))),
            Cell::text(name),
            Cell::text(id),
            Cell::text(department.map(|id| words.department(id))),
            moment(Some(it.started_at)),
            moment(it.ended_at),
        ]
    }

    fn last_cells(&self, it: &Exported) -> Vec<Cell> {
        let words = self.words();
        let mut approvers: Vec<&Deed> = Vec::new();
        for deed in votes(it) {
            if !approvers.iter().any(|it| it.person == deed.person && it.absent == deed.absent) {
                approvers.push(deed);
            }
        }
        let record = Vec::from_iter(it.deeds.iter().map(|deed| self.told(deed)));
        vec![
            Cell::text(Some(words.joined(approvers.iter().map(|deed| self.who(deed))))),
            Cell::text(Some(words.joined(it.holders.iter().map(|id| words.person(id).to_owned())))),
            Cell::text(Some(record.join("\n"))),
            Cell::Number(it.version.to_string()),
        ]
    }

    fn who(&self, deed: &Deed) -> String {
        let name = self.words().person(&deed.person);
        let Some(absent) = deed.absent.as_ref().map(|id| self.words().person(id)) else {
            return name.to_owned();
        };
        self.asked.language.pick(format!("{name} for {absent}"), format!("{name}（代{absent}）"))
    }

    /// A decision as a line, such as `2027-03-01 09:30 [Review] Ann approved: fine`.
    fn told(&self, deed: &Deed) -> String {
        let (at, who) = (self.local(deed.at).strftime("%F %R"), self.who(deed));
        let decision = match is_unknown(deed) {
            true => self.say(["finished it (verdict unknown)", "办理（结论不明）"]),
            false => self.word(&DECISIONS, deed.decision.as_deref().unwrap_or(APPROVE)),
        };
        let mut line = format!("{at} [{}] {who} {decision}", deed.step);
        if deed.is_imported {
            line += self.say([" (imported)", "（导入）"]);
        }
        if deed.is_undone {
            line += self.say([" (no longer counts)", "（不再计入）"]);
        }
        if let Some(opinion) = deed.opinion.as_ref().filter(|it| !it.is_empty()) {
            line = line + self.say([": ", "："]) + opinion;
        }
        line
    }

    fn word<'t>(&self, all: &[(&str, [&'t str; 2])], code: &'t str) -> &'t str {
        all.iter().find(|it| it.0 == code).map_or(code, |it| self.say(it.1))
    }

    /// The local time, to the second.
    fn local(&self, at: Millis) -> DateTime {
        let at = Timestamp::from_second(convert::millis(at) / 1_000).unwrap_or_default();
        self.asked.zone.to_datetime(at)
    }
}

/// The decisions of approvers that still count.
fn votes(of: &Exported) -> impl DoubleEndedIterator<Item = &Deed> {
    let is_vote = |it: &Deed| !matches!(it.decision.as_deref(), Some(RETURN | SUBMIT | "assist"));
    of.deeds.iter().filter(move |it| !it.is_undone && is_vote(it) && !is_unknown(it))
}

/// True if another engine has not kept what the person decided.
fn is_unknown(deed: &Deed) -> bool {
    deed.is_imported && deed.decision.is_none()
}

fn is_table(field: &FormField) -> bool {
    field.r#type() == FieldType::Table
}

/// True if the fields of two versions share a column. Amounts in different currencies must not be summed,
/// and neither must days and hours.
fn is_same(one: &FormField, other: &FormField) -> bool {
    let in_hours = |it: &FormField| it.unit() == "hours";
    one.name == other.name
        && in_hours(one) == in_hours(other)
        && one.currency == other.currency
        && is_table(one) == is_table(other)
}

/// Each field once, as it is where it comes first.
fn merged<'f>(fields: impl Iterator<Item = &'f FormField>) -> Vec<FormField> {
    let mut all: Vec<FormField> = Vec::new();
    for field in fields.filter(|it| it.r#type() != FieldType::Note) {
        if !all.iter().any(|it| is_same(it, field)) {
            all.push(field.clone());
        }
    }
    all
}
