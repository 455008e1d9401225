//! The columns of a staff list, under the names that spreadsheets and HR systems give them.

use std::collections::HashMap;
use std::sync::LazyLock;

use engine::EntryProblem;

use super::notice::{self, Notice};
use crate::input::shown;
use crate::input::table::Row;

/// What a column holds.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Column {
    Kind,
    Id,
    Name,
    FirstName,
    LastName,
    Disabled,
    Active,
    Status,
    Groups,
    Roles,
    Posts,
    Department,
    DepartmentId,
    Leader,
    LeaderId,
    Title,
    Mail,
    Dingtalk,
    Wecom,
    Feishu,
    Language,
    Parent,
    ParentId,
    Head,
}

/// Every column in the order of the enum, with its own name and its other names.
#[rustfmt::skip]
pub(super) const COLUMNS: [(Column, &str, &str); 24] = [
    (Column::Kind, "kind", "type 类型 种类"),
    (Column::Id, "id", "userprincipalname 登录名称 用户编号 user userid username login loginname account personid employeeid \
        employeeno employeenumber empid empno staffid staffno staffnumber 工号 工號 员工工号 员工编号 \
        員工編號 员工号 职工号 人员编号 编号 账号 帐号 帳號 登录名 登录账号 用户名 用户账号 用户id 员工id 员工userid 标识"),
    (Column::Name, "name", "用户名称 用户昵称 worker legalname fullname displayname employeename staffname realname 姓名 员工姓名 名称 名字"),
    (Column::FirstName, "first name", "givenname 名"),
    (Column::LastName, "last name", "surname familyname 姓"),
    (Column::Disabled, "disabled", "禁用状态 停用状态 suspended terminated isdisabled inactive 停用 禁用 离职 已停用 已禁用 已离职 是否停用 是否禁用 是否离职"),
    (Column::Active, "active", "激活状态 启用状态 activestatus isactive enabled accountenabled 在职 启用 是否在职 是否启用"),
    (Column::Status, "status", "帐号状态 用户状态 accountstatus workerstatus employeestatus employmentstatus 状态 狀態 员工状态 在职状态 人员状态 账号状态"),
    (Column::Groups, "groups", "group 组 用户组 群组 分组"),
    (Column::Roles, "roles", "role 角色"),
    (Column::Posts, "posts", "post 岗位 崗位"),
    (Column::Department, "department", "主部门 dept departmentname deptname departmentpath 部门 部門 部门名称 \
        所属部门 所在部门 部门路径 部门全路径"),
    (Column::DepartmentId, "department id", "deptid departmentcode deptcode 部门id 部门编号 部门编码 部门代码"),
    (Column::Leader, "leader", "manager linemanager supervisor reportsto leadername managername \
        manageremail 上级 上級 直属上级 直接上级 上级领导 直属领导 领导 主管 直属主管 汇报对象 上级姓名"),
    (Column::LeaderId, "leader id", "managerid supervisorid 上级id 上级工号 上级账号 直属上级工号 主管工号 负责人工号"),
    (Column::Title, "title", "jobtitle position 职位 職位 职务 头衔 職稱"),
    (Column::Mail, "mail", "email emailaddress mailaddress workemail 邮箱 郵箱 邮件 电子邮箱 电子邮件 邮箱地址 工作邮箱 企业邮箱"),
    (Column::Dingtalk, "dingtalk", "dingtalkid 钉钉 钉钉id 钉钉账号"),
    (Column::Wecom, "wecom", "wecomid 企业微信 企业微信id 企业微信账号"),
    (Column::Feishu, "feishu", "feishuid lark 飞书 飞书id 飞书账号"),
    (Column::Language, "language", "locale 语言 語言"),
    (Column::Parent, "parent", "parentdepartment parentname 上级部门 父部门 上级部门名称"),
    (Column::ParentId, "parent id", "parentdepartmentid 上级部门id 上级部门编号 上级部门编码 父部门id"),
    (Column::Head, "department head", "head 负责人 部门负责人 部门主管 是否部门负责人 是否部门主管 是否此部门主管"),
];

/// Of two columns for one field, the one in the earlier group is read. An id is what people sign in
/// with, so login names come before numbers.
const PREFERRED: [&str; 7] = [
    "userprincipalname username login loginname account 登录名称 登录名 登录账号 用户名 用户账号 账号 \
        帐号 帳號 主部门 manageremail jobtitle",
    "id",
    "user userid 用户id 员工userid",
    "",
    "编号 用户编号 用户昵称 legalname position",
    "用户名称",
    "worker",
];
/// The group of every name that is not listed.
const USUAL: usize = 3;
/// Parts of the names of columns that may say that a person has gone.
const LIKE_STATUS: &str = "status enabled disabled active suspend terminat locked blocked deleted \
    leavingdate leavedate exitdate lastday lastworkingday 状态 狀態 禁用 停用 启用 激活 冻结 锁定 离职 離職 \
    在职 最后工作日";
/// Parts of the names of columns that are about something else.
const UNLIKE_STATUS: &str = "marital sync mfa lastactive 婚 在职时长 激活时间";

static BY_NAME: LazyLock<HashMap<String, Column>> = LazyLock::new(|| {
    let named = COLUMNS.into_iter().flat_map(|(column, own, others)| {
        others.split(' ').chain([own]).map(move |name| (plain(name), column))
    });
    named.collect()
});

/// A longer cell is no name of a column.
const NAME_BYTES_MAX: usize = 120;

impl Column {
    /// True if it says whether a person gets work. A table may have several of these.
    pub(super) fn is_status(self) -> bool {
        matches!(self, Self::Disabled | Self::Active | Self::Status)
    }

    pub(super) fn name(self) -> &'static str {
        COLUMNS[self as usize].1
    }
}

/// True if a cell names a column.
pub(super) fn is_column(cell: &str) -> bool {
    exactly(cell).or_else(|| loosely(cell)).is_some()
}

/// A name in small letters, without blanks and signs. A colon stays, since it marks a label in a
/// title.
fn plain(cell: &str) -> String {
    let narrow = |it: char| match it {
        '！'..='～' => char::from_u32(it as u32 - '！' as u32 + '!' as u32).unwrap_or(it),
        _ => it,
    };
    let kept = cell.chars().map(narrow).filter(|it| it.is_alphanumeric() || *it == ':');
    kept.flat_map(char::to_lowercase).collect()
}

fn exactly(cell: &str) -> Option<Column> {
    // Such a cell is a whole row that was cut at the wrong separator.
    if cell.len() > NAME_BYTES_MAX || cell.contains([',', ';', '\t', '|', '，']) {
        return None;
    }
    BY_NAME.get(&plain(cell)).copied()
}

/// The column of a name with a remark, as in `姓名（必填）`, or with its translation, as in `姓名 Name`.
fn loosely(cell: &str) -> Option<Column> {
    let remarked = cell.split_once(['(', '（', '[', '【', '\n', '\r']).and_then(|it| exactly(it.0));
    remarked.or_else(|| {
        let (latin, chinese): (String, String) = cell.chars().partition(char::is_ascii);
        exactly(&chinese).filter(|it| exactly(&latin) == Some(*it))
    })
}

fn rank(cell: &str) -> usize {
    let name = plain(cell.split(['(', '（', '[', '【']).next().unwrap_or(cell));
    let has = |group: &&str| group.split_whitespace().any(|it| it == name);
    PREFERRED.iter().position(has).unwrap_or(USUAL)
}

/// The level, from 0, that a name such as `2级部门` stands for.
fn level(cell: &str) -> Option<usize> {
    let name = plain(cell);
    let number = name.strip_suffix("级部门")?;
    let is_it =
        |(digit, word): (char, char)| number.chars().eq([digit]) || number.chars().eq([word]);
    ('1'..='9').zip("一二三四五六七八九".chars()).position(is_it)
}

fn is_like_status(cell: &str) -> bool {
    let name = plain(cell);
    let has = |parts: &str| parts.split(' ').any(|it| name.contains(it));
    has(LIKE_STATUS) && !has(UNLIKE_STATUS)
}

/// Which column stands where in a table.
pub(super) struct Header {
    /// For each place up to the last one with a name.
    pub(super) places: Vec<Option<Column>>,
    /// The names that are not known, each with its place.
    pub(super) others: Vec<(usize, String)>,
    /// The columns that may say that a person has gone, known or not, each with its place.
    pub(super) statuses: Vec<(usize, String)>,
    /// The places that are not read because another is preferred, each with its notice.
    pub(super) passed_over: Vec<(usize, Notice)>,
    /// The level and place of each column that has one name of the path of a department, in order.
    pub(super) levels: Vec<(usize, usize)>,
}

impl Header {
    /// # Errors
    /// A column is there twice, or a name is nearly that of a missing column.
    pub(super) fn of(row: Row<'_>) -> Result<Self, EntryProblem> {
        let width = row.cells().last().map_or(0, |it| it.column + 1);
        let (others, statuses, passed_over, levels) = Default::default();
        let mut header = Self { places: vec![None; width], others, statuses, passed_over, levels };
        // Beside a nickname, and without another login name, this is the login name.
        let is_login = row.cells().any(|it| it.text == "用户昵称")
            && !row
                .cells()
                .any(|it| exactly(it.text) == Some(Column::Id) && rank(it.text) <= USUAL);
        let mut cells = Vec::from_iter(row.cells().map(|it| match it.text {
            "用户名称" if is_login => (0, Some(Column::Id), it),
            _ => (rank(it.text), None, it),
        }));
        cells.sort_by_key(|it| it.0);
        let ways: [fn(&str) -> Option<Column>; 2] = [exactly, loosely];
        for way in ways {
            let mut found: Vec<(Column, usize, &str)> = Vec::new();
            for &(own_rank, meant, cell) in &cells {
                let is_free = |it: &Column| {
                    header.places[cell.column].is_none() && (it.is_status() || !header.has(*it))
                };
                let Some(column) = meant.or_else(|| way(cell.text)).filter(is_free) else {
                    continue;
                };
                if let Some((_, place, text)) =
                    found.iter().find(|it| it.0 == column && !column.is_status())
                {
                    if cells.iter().any(|it| it.2.column == *place && it.0 < own_rank) {
                        let (name, used, left) = (column.name(), shown(text), shown(cell.text));
                        let message = format!("{name} is read from {used}; {left} is left out");
                        let notice = notice::about("column-passed-over", name, message);
                        let notice = notice::naming(notice, &[used, left]);
                        header.passed_over.push((cell.column, notice));
                        continue;
                    }
                    let message = format!(
                        "the column {} is there twice, as {} (column {}) and as {} (column {}); \
                         delete or rename the one that is not meant",
                        column.name(),
                        shown(text),
                        place + 1,
                        shown(cell.text),
                        cell.column + 1
                    );
                    return Err(EntryProblem::new(
                        "column-twice",
                        &[column.name(), text, cell.text],
                        message,
                    ));
                }
                found.push((column, cell.column, cell.text));
            }
            found.into_iter().for_each(|(column, place, _)| header.places[place] = Some(column));
        }
        header.note_the_rest(row)?;
        header.check_leader_ids(row)?;
        Ok(header)
    }

    /// An employee number that is looked up among other ids could find the wrong manager.
    fn check_leader_ids(&self, row: Row<'_>) -> Result<(), EntryProblem> {
        let numbers = || row.cells().filter(|it| it.text.contains("工号"));
        let leaders = numbers().find(|it| self.places[it.column] == Some(Column::LeaderId));
        let unread = numbers().find(|it| self.passed_over.iter().any(|over| over.0 == it.column));
        let (Some(leaders), Some(unread)) = (leaders, unread) else { return Ok(()) };
        let message = format!(
            "{} names managers by {}, but the ids are read from another column; \
             delete that column, or name managers by it",
            shown(leaders.text),
            shown(unread.text)
        );
        Err(EntryProblem::new("leader-ids-differ", &[leaders.text, unread.text], message))
    }

    fn note_the_rest(&mut self, row: Row<'_>) -> Result<(), EntryProblem> {
        for cell in row.cells() {
            let column = self.places[cell.column];
            if column.map_or_else(|| is_like_status(cell.text), Column::is_status) {
                self.statuses.push((cell.column, shown(cell.text)));
            }
            if column.is_some() || self.passed_over.iter().any(|it| it.0 == cell.column) {
                continue;
            }
            if let Some(level) = level(cell.text) {
                self.levels.push((level, cell.column));
                self.levels.sort_unstable();
                let message =
                    "the columns of levels give the department where no other column does";
                self.passed_over.push((cell.column, notice::of("levels-read", message)));
                continue;
            }
            let mut missing = COLUMNS.iter().filter(|it| !self.places.contains(&Some(it.0)));
            if let Some((_, meant, _)) = missing.find(|it| is_slip(cell.text, it.1)) {
                let message = format!(
                    "there is no column {}; write `{meant}`, or another name if it is something else",
                    shown(cell.text)
                );
                return Err(EntryProblem::new("column-misspelt", &[cell.text, meant], message));
            }
            self.others.push((cell.column, shown(cell.text)));
        }
        Ok(())
    }

    pub(super) fn has(&self, column: Column) -> bool {
        self.places.contains(&Some(column))
    }

    /// True for a row that names all columns again, as where two files were joined.
    pub(super) fn is_repeated_in(&self, row: Row<'_>) -> bool {
        let place = |column: usize| self.places.get(column).copied().flatten();
        let known = || row.cells().filter(|it| place(it.column).is_some());
        known().all(|it| exactly(it.text).or_else(|| loosely(it.text)) == place(it.column))
            && known().count() == self.places.iter().flatten().count().max(2)
    }

    /// True for a row that is a header by itself. A person may be called `user`, but is not also
    /// called `name`.
    pub(super) fn is_another(row: Row<'_>) -> bool {
        let names = |all: [Column; 2]| {
            row.cells().any(|it| exactly(it.text).is_some_and(|it| all.contains(&it)))
        };
        row.cells().take(2).all(|it| is_column(it.text))
            && names([Column::Id, Column::DepartmentId])
            && names([Column::Name, Column::Parent])
    }
}

/// True if a name has one wrong letter, or the right ones in another order. To leave such a column
/// out would empty its field for everybody.
fn is_slip(cell: &str, name: &str) -> bool {
    let [mut typed, mut meant] = [cell, name].map(|it| plain(it).into_bytes());
    if meant.len() < 4 || typed.len() > meant.len() + 1 || typed.ends_with(b"1") {
        return false;
    }
    let is_near = proto::distance(&typed, &meant) <= 1;
    typed.sort_unstable();
    meant.sort_unstable();
    is_near || typed == meant
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_name_finds_its_own_column() {
        for (at, (column, own, others)) in COLUMNS.into_iter().enumerate() {
            assert_eq!(column as usize, at);
            for name in others.split(' ').chain([own]) {
                assert_eq!(exactly(name), Some(column), "{name}");
            }
        }
    }
}
