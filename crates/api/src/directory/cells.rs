//! What the cells of a staff list say, and what a spreadsheet has spoiled in them.

use engine::EntryProblem;

use super::columns::Column;
use crate::input::shown;
use crate::input::table::{Cell, Flaw};

const YES: &str = "true yes y 1 x 是 √ ✓ wahr vrai";
const NO: &str = "false no n 0 否 falsch faux";
/// A digit is in neither list, because systems differ in which one means what.
const PRESENT: &str = "active enabled employed probation 在职 在職 正式 试用 试用期 实习 待离职 正常 启用 已激活 开启 已启用 \
    未禁用 未停用";
const GONE: &str = "inactive disabled terminated left resigned retired suspended 离职 離職 已离职 停用 \
    已停用 禁用 已禁用 退休 已暂停 暂停 未激活 未启用 冻结 已冻结 锁定 关闭 已退出 退出企业 待入职 \
    deactivated locked blocked deleted";
/// What people and databases write into a cell that has no value.
const NOTHING: &str = "- -- — / 无 n/a null \\N";
/// The errors of formulas.
const ERRORS: [&str; 8] =
    ["#N/A", "#REF!", "#VALUE!", "#NAME?", "#DIV/0!", "#NULL!", "#NUM!", "#SPILL!"];

fn is_among(words: &str, text: &str) -> bool {
    words.split(' ').any(|it| it.eq_ignore_ascii_case(text))
}

/// The text of a cell. None if it says that it has none.
///
/// # Errors
/// It is not what somebody typed, and that can't be restored.
pub(super) fn text_of(column: Column, cell: Cell<'_>) -> Result<Option<&str>, EntryProblem> {
    const AS_TEXT: &str = "format the column as text, and fill it again from its source";
    let (name, text) = (column.name(), cell.text);
    let is_id = matches!(column, Column::Id | Column::Leader | Column::LeaderId);
    let wrong = |case, message: String| Err(EntryProblem::new(case, &[name, text], message));
    let (case, cause) = match cell.flaw {
        Some(Flaw::Date) => {
            return wrong("cell-is-date", format!("{name} has become a date; {AS_TEXT}"));
        }
        Some(Flaw::NoResult) => {
            let message =
                format!("{name} is a formula without a result; open the file, and save it");
            return wrong("cell-without-result", message);
        }
        None if is_rounded(text) => {
            ("cell-rounded", format!("a number that has lost digits; {AS_TEXT}"))
        }
        None if is_id && is_formatted(text) => {
            ("cell-is-amount", format!("written like an amount; {AS_TEXT}"))
        }
        None if ERRORS.contains(&text) => {
            ("cell-is-error", "the error of a formula; mend that".to_owned())
        }
        None if text.contains(char::REPLACEMENT_CHARACTER) || text.starts_with("??") => {
            let cause = "a text that has lost characters; save the original as .xlsx or as UTF-8";
            ("cell-garbled", cause.to_owned())
        }
        None if is_id && text.contains(char::is_control) => {
            ("cell-of-lines", "more than one line".to_owned())
        }
        None => {
            let is_own = matches!(column, Column::Id | Column::Name);
            return Ok((is_own || !is_among(NOTHING, text)).then_some(text));
        }
    };
    wrong(case, format!("{name} is {}, {cause}", shown(text)))
}

fn is_digits(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|it| it.is_ascii_digit())
}

/// True for `1.35728E+18` and `1E+18`, but not for `1E18`, which may be a code.
fn is_rounded(text: &str) -> bool {
    let Some((digits, power)) = text.split_once(['E', 'e']) else { return false };
    match (digits.split_once(['.', ',']), power.strip_prefix('+')) {
        (Some((whole, rest)), plus) => {
            [whole, rest, plus.unwrap_or(power)].into_iter().all(is_digits)
        }
        (None, plus) => is_digits(digits) && plus.is_some_and(is_digits),
    }
}

/// True for `1001.0` and `1,001`.
fn is_formatted(text: &str) -> bool {
    let is_grouped = |(first, rest): (&str, &str)| {
        is_digits(first) && rest.split(',').all(|it| it.len() == 3 && is_digits(it))
    };
    text.split_once('.').is_some_and(|it| is_digits(it.0) && matches!(it.1, "0" | "00"))
        || text.split_once(',').is_some_and(is_grouped)
}

/// True if a cell of `disabled`, `active` or `status` says that the person gets no work.
pub(super) fn says_disabled(column: Column, text: Option<&str>) -> Result<bool, EntryProblem> {
    let (disabled, enabled, words) = match column {
        Column::Disabled if text.is_none() => return Ok(false),
        Column::Disabled => (YES, NO, "true or false, or 是 or 否"),
        Column::Active => (NO, YES, "true or false, or 是 or 否"),
        _ => ("", "", "active or inactive, or 在职 or 离职"),
    };
    match text {
        Some(text) if is_among(disabled, text) || is_among(GONE, text) => Ok(true),
        Some(text) if is_among(enabled, text) || is_among(PRESENT, text) => Ok(false),
        _ => {
            let found = text.map_or_else(|| "empty".to_owned(), shown);
            let message = format!("{} is {found}; write {words}", column.name());
            Err(EntryProblem::new(
                "status-unknown",
                &[column.name(), text.unwrap_or_default()],
                message,
            ))
        }
    }
}

/// True if a cell of a column that only looks like a status gives no reason for doubt.
pub(super) fn is_harmless(cell: Cell<'_>) -> bool {
    is_among(PRESENT, cell.text) || is_nothing(cell.text)
}

/// True for a text that stands for no value.
pub(super) fn is_nothing(text: &str) -> bool {
    is_among(NOTHING, text)
}

/// True for the word for a department, false for that for a person, and None for any other.
pub(super) fn says_department(text: &str) -> Option<bool> {
    let is_department = is_among("department departments dept 部门 部門 部门表 组织架构", text);
    (is_department || is_among("person user employee 人员 员工 用户 成员", text))
        .then_some(is_department)
}

/// `en` or `zh` for the usual ways to write them. Any other text stays, and is refused later.
pub(super) fn language(text: &str) -> &str {
    match text.split(['-', '_']).next().unwrap_or(text) {
        first if is_among("en english 英文 英语", first) => "en",
        first if is_among("zh chinese 中文 简体中文 汉语", first) => "zh",
        _ => text,
    }
}

/// The names in a cell. A plain comma is part of a name.
pub(super) fn list(text: &str) -> Vec<String> {
    text.split([';', '\n', '\r']).flat_map(bpmn::split_keeping_commas).map(str::to_owned).collect()
}

/// True for the first cell of a row that sums a list up, or signs it.
pub(super) fn is_footer(text: &str) -> bool {
    const SUMS: &str = "合计 总计 小计 共计 总人数 总数 共 Total TOTAL Subtotal";
    const UNITS: &str = "人 名 条 人数 名员工 条记录 条数据 rows records people employees users";
    const LABELS: &str = "制表 制表人 制表日期 导出时间 导出日期 导出人 打印时间 备注 说明 注";
    let is_sum = |rest: &str| {
        let unit = rest.trim_matches(|it: char| !it.is_alphabetic());
        unit.is_empty() || is_among(UNITS, unit)
    };
    // `Total1` may be a user name.
    let is_whole =
        |sum: &str, rest: &str| !sum.is_ascii() || !rest.starts_with(char::is_alphanumeric);
    let sums = |sum: &str| text.strip_prefix(sum).is_some_and(|it| is_whole(sum, it) && is_sum(it));
    let (word, rest) = text.split_at(text.find([' ', ':', '：']).unwrap_or(text.len()));
    SUMS.split(' ').chain(["Grand Total"]).any(sums)
        || is_among(LABELS, word)
        || (rest.starts_with([':', '：']) && is_among("note notes source total", word))
        || text.starts_with("# ")
}
