//! Turns the rows of tables into people and departments. What it leaves out gets a notice, and what
//! it would have to guess is refused.

use engine::{DEPARTMENTS_MAX, EntryProblem, PEOPLE_MAX};
use proto::v1;

use super::cells::{self, says_department};
use super::columns::{COLUMNS, Column, Header};
use super::file::Entries;
use super::notice;
use crate::input::table::{Row, Table};
use crate::input::{Unreadable, shown};

/// Most columns that a message names.
const NAMED_MAX: usize = 20;
/// The columns that fill a field of a person. The first of each has the name of the field.
const OF_PERSON: [&[Column]; 13] = [
    &[Column::Name, Column::FirstName, Column::LastName],
    &[Column::Disabled, Column::Active, Column::Status],
    &[Column::Groups],
    &[Column::Roles],
    &[Column::Posts],
    &[Column::Department, Column::DepartmentId],
    &[Column::Leader, Column::LeaderId],
    &[Column::Title],
    &[Column::Mail],
    &[Column::Dingtalk],
    &[Column::Wecom],
    &[Column::Feishu],
    &[Column::Language],
];
/// The same for a department.
const OF_DEPARTMENT: [&[Column]; 3] = [
    &[Column::Name],
    &[Column::Parent, Column::ParentId],
    &[Column::Leader, Column::LeaderId, Column::Head],
];

/// Reads the sheets of a file. Only one may have people, because another may list those who left.
pub(super) fn read(entries: &mut Entries, tables: &[Table]) -> Result<(), Unreadable> {
    let (known, others): (Vec<&Table>, Vec<&Table>) =
        tables.iter().partition(|it| it.header().is_some());
    let name = |table: &Table| shown(table.sheet.as_deref().unwrap_or_default());
    if known.is_empty() {
        return Err(no_id(tables.iter().flat_map(Table::rows).next()));
    }
    for table in others.into_iter().filter(|it| it.rows().next().is_some()) {
        let message = format!("the sheet {} has no known columns, and is left out", name(table));
        entries.notice(notice::about("sheet-left-out", name(table), message));
    }
    let (resource, mut with_people) = (entries.origin.resources[0].clone(), None);
    for table in &known {
        if let (Some(sheet), 2..) = (&table.sheet, known.len()) {
            entries.origin.resources.push(format!("{resource}[{sheet}]"));
        }
        let sheet = Sheet::of(table)?;
        let people = sheet.count_people()?;
        if let Some(first) = (people > 0).then(|| with_people.replace(name(table))).flatten() {
            let second = name(table);
            let message = format!(
                "the sheets {first} and {second} both list people; join them, or hide the one \
                 that is not meant"
            );
            let names = [notice::bare(&first), notice::bare(&second)];
            let problem = EntryProblem::new("people-twice", &[&names[0], &names[1]], message);
            return Err(Unreadable { line: 1, problem });
        }
        entries.asked.edit.people.reserve_exact(people);
        sheet.read(entries);
    }
    Ok(())
}

/// The refusal of a table whose header, or first row, names no id.
fn no_id(row: Option<Row<'_>>) -> Unreadable {
    let Some(row) = row else { return Unreadable::whole("file-empty", "the file is empty") };
    let found = Vec::from_iter(row.cells().take(NAMED_MAX).map(|it| shown(it.text))).join(", ");
    let message = format!(
        "there is no column `id` (or username, employee id, 工号, 账号) among {found}; a table \
         needs a row that names its columns, separated by commas, semicolons or tabs"
    );
    Unreadable::at(row.line(), "id-column-missing", message)
}

/// A table whose columns are known.
struct Sheet<'a> {
    table: &'a Table,
    header: Header,
    /// True if a row without a kind is a department.
    has_departments: bool,
}

/// The cells of a row, in the order of [`COLUMNS`].
struct Values<'a>([Option<&'a str>; COLUMNS.len()]);

impl<'a> Sheet<'a> {
    fn of(table: &'a Table) -> Result<Self, Unreadable> {
        let row = table.header().expect("only such tables are read");
        let mut header =
            Header::of(row).map_err(|problem| Unreadable { line: row.line(), problem })?;
        let is_named_so = table.sheet.as_deref().and_then(says_department) == Some(true);
        let has_parent = header.has(Column::Parent) || header.has(Column::ParentId);
        // A list of departments has their ids and names where a staff list has those of people.
        let is_list = header.has(Column::DepartmentId)
            && !header.has(Column::Id)
            && !header.has(Column::Name)
            && (has_parent || is_named_so || header.has(Column::Department));
        for place in header.places.iter_mut().filter(|_| is_list) {
            *place = match *place {
                Some(Column::DepartmentId) => Some(Column::Id),
                Some(Column::Department) => Some(Column::Name),
                other => other,
            };
        }
        if !header.has(Column::Id) {
            return Err(no_id(Some(row)));
        }
        Ok(Self { table, header, has_departments: is_list || is_named_so })
    }

    fn is_department(&self, row: Row<'_>) -> Result<bool, EntryProblem> {
        let Some(kind) = row.cells().find(|it| self.column(it.column) == Some(Column::Kind)) else {
            return Ok(self.has_departments);
        };
        says_department(kind.text).ok_or_else(|| {
            let message = format!(
                "kind is {}; write person or department, or give the column another name",
                shown(kind.text)
            );
            EntryProblem::new("kind-unknown", &[kind.text], message)
        })
    }

    fn column(&self, place: usize) -> Option<Column> {
        self.header.places.get(place).copied().flatten()
    }

    fn is_footer(&self, row: Row<'_>) -> bool {
        let names = |place| matches!(self.column(place), Some(Column::Id | Column::Name));
        let mut all = row.cells().enumerate();
        all.any(|(at, it)| (at == 0 || names(it.column)) && cells::is_footer(it.text))
    }

    /// True if any column says that the person gets no work. Otherwise all must be understood.
    fn is_disabled(&self, row: Row<'_>) -> Result<bool, EntryProblem> {
        let mut doubt = None;
        for (place, name) in &self.header.statuses {
            let cell = row.cells().find(|it| it.column == *place);
            let says = match (self.column(*place), cell) {
                (Some(column), _) => {
                    let text = cell.map(|it| cells::text_of(column, it)).transpose()?;
                    cells::says_disabled(column, text.flatten())
                }
                (None, Some(cell)) if !cells::is_harmless(cell) => Err(EntryProblem::new(
                    "status-unclear",
                    &[&notice::bare(name)],
                    format!(
                        "the column {name} is filled, and may say that the person has gone; mark \
                     those who have in a column `disabled`, and delete or rename this one"
                    ),
                )),
                (None, _) => Ok(false),
            };
            match says {
                Ok(true) => return Ok(true),
                Ok(false) => {}
                Err(problem) => doubt = doubt.or(Some(problem)),
            }
        }
        doubt.map_or(Ok(false), Err)
    }

    /// The first department of a cell, or else the path that the columns of levels give.
    fn department(
        &self,
        entries: &mut Entries,
        row: Row<'_>,
        cell: Option<String>,
    ) -> Option<String> {
        let Some(cell) = cell else {
            let levels = self.header.levels.iter();
            let names = levels.filter_map(|(_, place)| row.cells().find(|it| it.column == *place));
            let names = names.filter(|it| !cells::is_nothing(it.text));
            let path = String::from_iter(names.flat_map(|it| [" > ", it.text]));
            return (!path.is_empty()).then(|| path.trim_start().to_owned());
        };
        let Some((first, _)) = cell.split_once([';', '；']) else { return Some(cell) };
        let message = "of several departments in a cell, the first is read";
        entries.notice(notice::of("first-department", message));
        Some(first.trim().to_owned())
    }

    /// Counts before any entry is made, because an entry takes ten times the memory of its row.
    fn count_people(&self) -> Result<usize, Unreadable> {
        let mut counts = [("people", 0, PEOPLE_MAX), ("departments", 0, DEPARTMENTS_MAX)];
        for row in self.table.rows() {
            let (what, count, max) = &mut counts[usize::from(self.is_department(row) == Ok(true))];
            if *count < *max {
                *count += 1;
            } else if !self.is_footer(row) {
                let message = format!("the file has more than {max} {what}, the limit");
                let problem = EntryProblem::new("list-too-long", &[what], message).with(*max);
                return Err(Unreadable { line: row.line(), problem });
            }
        }
        Ok(counts[0].1)
    }

    fn read(&self, entries: &mut Entries) {
        if !self.header.others.is_empty() {
            let all = Vec::from_iter(self.header.others.iter().map(|it| it.1.as_str()));
            let names = all[..all.len().min(NAMED_MAX)].join(", ");
            let message = format!("these columns are not known, and are left out: {names}");
            entries.notice(notice::naming(notice::of("columns-unknown", message), &all));
        }
        self.header.passed_over.iter().for_each(|it| entries.notice(it.1.clone()));
        let count = |it: &Entries| [it.asked.edit.people.len(), it.asked.edit.departments.len()];
        let before = count(entries);
        for row in self.table.rows() {
            if let Err(problem) = self.row(entries, row) {
                let id = row.cells().find(|it| self.column(it.column) == Some(Column::Id));
                entries.wrong(id.map(|it| it.text), row.line(), problem);
            }
            if entries.is_full() {
                break;
            }
        }
        let after = count(entries);
        for (kind, fields) in [&OF_PERSON[..], &OF_DEPARTMENT].into_iter().enumerate() {
            let lacked = fields.iter().filter(|all| !all.iter().any(|it| self.header.has(*it)));
            let lacked = lacked.map(|all| all[0]).filter(|_| after[kind] > before[kind]);
            let lacked =
                lacked.filter(|it| *it != Column::Department || self.header.levels.is_empty());
            entries.origin.missing[kind].extend(lacked);
        }
    }

    fn row(&self, entries: &mut Entries, row: Row<'_>) -> Result<(), EntryProblem> {
        let line = row.line();
        if self.is_footer(row) {
            let message = format!("line {line} is a sum or a remark, and is left out");
            entries.notice(notice::about("line-left-out", line, message));
            return Ok(());
        }
        if self.header.is_repeated_in(row) {
            return Ok(());
        }
        if Header::is_another(row) {
            let message = "another table begins here; import each table by itself";
            return Err(EntryProblem::new("second-table", &[], message));
        }
        let mut values = self.values(entries, row)?;
        let id = values.take(Column::Id).ok_or_else(|| {
            EntryProblem::new("text-empty", &["id"], "id is empty; every row needs one")
        })?;
        let is_alone = row.cells().count() == 1 && self.header.places.len() > 1;
        if id.contains('：') || id.contains(": ") || (is_alone && id.contains([' ', '，', '。']))
        {
            let message = format!("{} looks like a remark, not an id; delete the row", shown(&id));
            return Err(EntryProblem::new("id-is-remark", &[&id], message));
        }
        values.take(Column::Kind);
        let kind = if self.is_department(row)? {
            let (name, parent) =
                (values.take(Column::Name), values.either([Column::Parent, Column::ParentId]));
            let leader =
                values.either([Column::Leader, Column::LeaderId]).or(values.take(Column::Head));
            entries.department(v1::Department { id, name, parent, leader }, line);
            "department"
        } else {
            if values.take(Column::Head).is_some() {
                entries.notice(notice::of(
                    "head-left-out",
                    "the head of a department is not a person's manager, so that column is left \
                     out; name heads in a list of departments",
                ));
            }
            let mut person = Self::person(id, self.is_disabled(row)?, &mut values);
            person.department = self.department(entries, row, person.department.take());
            let lists = [&person.groups, &person.roles, &person.posts];
            if let Some(name) = lists.into_iter().flatten().find(|it| it.contains(',')) {
                let message = format!("{} is one name; separate several with `;`", shown(name));
                entries.notice(notice::about("comma-in-name", shown(name), message));
            }
            entries.person(person, true, line);
            "person"
        };
        for (_, (_, name, _)) in values.0.iter().zip(&COLUMNS).filter(|it| it.0.is_some()) {
            let message = format!(
                "a {kind} has no {name}, so it is left out; the column `kind` says what a row is"
            );
            entries.notice(notice::about("field-left-out", name, message));
        }
        Ok(())
    }

    fn values<'r>(&self, entries: &mut Entries, row: Row<'r>) -> Result<Values<'r>, EntryProblem> {
        let named = self.header.places.len();
        let filled = row.cells().last().map_or(0, |it| it.column + 1);
        match row.width() {
            Some(width) if width < named => {
                let message = format!(
                    "the row has {width} cell(s), but the header names {named}; give every row \
                     all its separators, also for empty cells"
                );
                return Err(EntryProblem::new("cells-too-few", &[], message).with(named));
            }
            Some(_) if filled > named => {
                let message = format!(
                    "the row has {filled} cells, but the header names {named}; put a cell that \
                     contains the separator in double quotes"
                );
                return Err(EntryProblem::new("cells-too-many", &[], message).with(named));
            }
            _ => {}
        }
        let mut values = Values([None; COLUMNS.len()]);
        for cell in row.cells() {
            match self.column(cell.column) {
                Some(column) => values.0[column as usize] = cells::text_of(column, cell)?,
                None if self.header.others.iter().any(|it| it.0 == cell.column) => {}
                None if self.header.passed_over.iter().any(|it| it.0 == cell.column) => {}
                None => {
                    let message =
                        format!("column {} has no name, and is left out", cell.column + 1);
                    entries.notice(notice::about("column-unnamed", cell.column + 1, message));
                }
            }
        }
        Ok(values)
    }

    fn person(id: String, disabled: bool, values: &mut Values<'_>) -> v1::Person {
        for column in [Column::Disabled, Column::Active, Column::Status] {
            values.0[column as usize] = None;
        }
        let name = match (values.take(Column::FirstName), values.take(Column::LastName)) {
            (Some(first), Some(last))
                if last.starts_with(|it: char| ('一'..='鿿').contains(&it)) =>
            {
                Some(last + &first)
            }
            (Some(first), Some(last)) => Some(format!("{first} {last}")),
            (first, last) => first.or(last),
        };
        let mut list = |column| values.take(column).map(|it| cells::list(&it)).unwrap_or_default();
        let [groups, roles, posts] = [Column::Groups, Column::Roles, Column::Posts].map(&mut list);
        v1::Person {
            id,
            name: values.take(Column::Name).or(name),
            disabled,
            groups,
            roles,
            posts,
            department: values.either([Column::Department, Column::DepartmentId]),
            leader: values.either([Column::Leader, Column::LeaderId]),
            title: values.take(Column::Title),
            muted: Vec::new(),
            mail: values.take(Column::Mail),
            dingtalk: values.take(Column::Dingtalk),
            wecom: values.take(Column::Wecom),
            feishu: values.take(Column::Feishu),
            language: values.take(Column::Language).map(|it| cells::language(&it).to_owned()),
            absences: Vec::new(),
        }
    }
}

impl Values<'_> {
    fn take(&mut self, column: Column) -> Option<String> {
        self.0[column as usize].take().map(str::to_owned)
    }

    /// The id if the row has one, and else the name.
    fn either(&mut self, [name, id]: [Column; 2]) -> Option<String> {
        let name = self.take(name);
        self.take(id).or(name)
    }
}
