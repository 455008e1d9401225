//! Files of people and departments, as JSON or CSV. Every entry is checked, so that one answer
//! lists all errors with their lines.

use std::collections::BTreeMap;

use actors::request::Finding;
use engine::{DirectoryEdit, problems_of_department, problems_of_person};
use proto::json::Typed;
use proto::v1;
use proto::v1::DirectoryFormat as Format;
use serde::Deserialize;
use serde_json::Value;

use super::calendar::{calendar, calendar_of};
use super::{FINDINGS_MAX, csv, department_of, finding, person_of};

/// The request that a file contains.
#[derive(Debug, Default)]
pub(crate) struct Asked {
    /// The change.
    pub(crate) edit: DirectoryEdit,
    /// User and groups of the person who asks, if the file names them.
    pub(crate) operator: Option<(String, Vec<String>)>,
}

/// A JSON file. Entries are read one by one, so that an error in one does not hide errors in
/// others.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Document {
    #[serde(default)]
    operator: Option<Operator>,
    #[serde(default)]
    replace: bool,
    #[serde(default)]
    people: Vec<Value>,
    #[serde(default)]
    departments: Vec<Value>,
    #[serde(default)]
    removed_people: Vec<String>,
    #[serde(default)]
    removed_departments: Vec<String>,
    #[serde(default)]
    calendar: Option<Value>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Operator {
    user: String,
    #[serde(default)]
    groups: Vec<String>,
}

/// Reads a file.
///
/// # Errors
/// Every finding, at most [`FINDINGS_MAX`]. One more finding says if there are more.
pub(crate) fn read(resource: &str, content: &[u8], format: Format) -> Result<Asked, Vec<Finding>> {
    let Ok(text) = std::str::from_utf8(content) else {
        return Err(vec![finding(resource, None, 1, "the file is not UTF-8 text".to_owned())]);
    };
    let mut entries = Entries { resource, ..Entries::default() };
    let mut asked = match format {
        Format::Json => entries.json(text),
        Format::Csv => entries.csv(text),
    };
    asked.edit.people = entries.people;
    asked.edit.departments = entries.departments;
    asked.edit.keep_absences = entries.keep_absences;
    if entries.findings.is_empty() {
        return Ok(asked);
    }
    if entries.findings.len() > FINDINGS_MAX {
        entries.findings.truncate(FINDINGS_MAX);
        let message = "there are more problems, which are not listed; mend these first".to_owned();
        entries.findings.push(finding(resource, None, 1, message));
    }
    Err(entries.findings)
}

/// The entries read so far.
#[derive(Default)]
struct Entries<'a> {
    resource: &'a str,
    people: Vec<(String, engine::Person)>,
    departments: Vec<(String, engine::Department)>,
    keep_absences: std::collections::BTreeSet<String>,
    /// Kind and id of every entry so far, and its line.
    seen: BTreeMap<(&'static str, String), u32>,
    findings: Vec<Finding>,
}

impl Entries<'_> {
    fn wrong(&mut self, id: Option<&str>, line: u32, message: String) {
        if self.findings.len() <= FINDINGS_MAX {
            self.findings.push(finding(self.resource, id, line, message));
        }
    }

    fn json(&mut self, text: &str) -> Asked {
        let document: Document = match serde_json::from_str(text) {
            Ok(document) => document,
            Err(error) => {
                let line = u32::try_from(error.line()).unwrap_or(u32::MAX);
                self.wrong(None, line, format!("not as expected: {error}"));
                return Asked::default();
            }
        };
        let lines = lines_of_entries(text);
        let line = |list: &str, index: usize| {
            lines.get(list).and_then(|lines| lines.get(index)).copied().unwrap_or(0)
        };
        for (index, value) in document.departments.into_iter().enumerate() {
            let line = line("departments", index);
            if let Some(department) = self.entry(value, line) {
                self.department(department, line);
            }
        }
        for (index, value) in document.people.into_iter().enumerate() {
            let line = line("people", index);
            let keeps_absences = value.get("absences").is_none_or(Value::is_null);
            if let Some(person) = self.entry(value, line) {
                self.person(person, keeps_absences, line);
            }
        }
        let calendar = document.calendar.and_then(|value| self.calendar(value, text));
        let edit = DirectoryEdit {
            calendar,
            replace: document.replace,
            removed_people: document.removed_people,
            removed_departments: document.removed_departments,
            ..DirectoryEdit::default()
        };
        Asked { edit, operator: document.operator.map(|it| (it.user, it.groups)) }
    }

    fn calendar(&mut self, value: Value, text: &str) -> Option<engine::Calendar> {
        let at = text.find("\"calendar\"").unwrap_or(0);
        let line = text[..at].matches('\n').count() + 1;
        let line = u32::try_from(line).unwrap_or(u32::MAX);
        // Missing members get the values of a directory without a calendar.
        let mut whole = proto::json::value(&calendar(engine::Calendar::default()));
        if let (Value::Object(whole), Value::Object(given)) = (&mut whole, value) {
            whole.extend(given);
        }
        let read = proto::json::typed(whole).map_err(|problem| vec![problem]);
        match read.and_then(calendar_of) {
            Ok(calendar) => Some(calendar),
            Err(wrong) => {
                for message in wrong {
                    self.wrong(Some("calendar"), line, message);
                }
                None
            }
        }
    }

    fn entry<T: Typed>(&mut self, value: Value, line: u32) -> Option<T> {
        let id = value.get("id").and_then(Value::as_str).map(str::to_owned);
        match proto::json::typed(value) {
            Ok(entry) => Some(entry),
            Err(problem) => {
                self.wrong(id.as_deref(), line, problem);
                None
            }
        }
    }

    fn csv(&mut self, text: &str) -> Asked {
        let records = match csv::records(text) {
            Ok(records) => records,
            Err((line, message)) => {
                self.wrong(None, line, message);
                return Asked::default();
            }
        };
        let mut records = records.into_iter();
        let Some(head) = records.next() else { return Asked::default() };
        let names: Vec<&str> = head.fields.iter().map(String::as_str).collect();
        if let Some(unknown) = names.iter().find(|name| !COLUMNS.contains(name)) {
            let message = format!("there is no column `{unknown}`; use {}", COLUMNS.join(", "));
            self.wrong(None, head.line, message);
            return Asked::default();
        }
        if !names.contains(&"id") {
            let message = "the first line has no column `id`".to_owned();
            self.wrong(None, head.line, message);
            return Asked::default();
        }
        for record in records {
            if record.fields.len() > names.len() {
                let (found, wanted) = (record.fields.len(), names.len());
                let message = format!("{found} fields, the first line names {wanted}");
                self.wrong(None, record.line, message);
                continue;
            }
            self.row(&names, &record);
        }
        Asked::default()
    }

    /// Reads a line of a CSV file.
    fn row(&mut self, names: &[&str], record: &csv::Record) {
        let get = |name: &str| -> Option<String> {
            let at = names.iter().position(|found| *found == name)?;
            record.fields.get(at).filter(|text| !text.is_empty()).cloned()
        };
        let list = |name: &str| -> Vec<String> {
            let text = get(name).unwrap_or_default();
            text.split(';').flat_map(bpmn::split_keeping_commas).map(str::to_owned).collect()
        };
        let (line, id) = (record.line, get("id").unwrap_or_default());
        match get("kind").as_deref() {
            Some("department") => {
                let (name, parent, leader) = (get("name"), get("parent"), get("leader"));
                self.department(v1::Department { id, name, parent, leader }, line);
            }
            None | Some("person") => {
                let disabled = match get("disabled").as_deref() {
                    None | Some("false") => false,
                    Some("true") => true,
                    Some(other) => {
                        let message = format!("disabled is `{other}`; write true or false");
                        return self.wrong(Some(&id), line, message);
                    }
                };
                let person = v1::Person {
                    id,
                    name: get("name"),
                    disabled,
                    groups: list("groups"),
                    roles: list("roles"),
                    posts: list("posts"),
                    department: get("department"),
                    leader: get("leader"),
                    title: get("title"),
                    muted: Vec::new(),
                    mail: get("mail"),
                    dingtalk: get("dingtalk"),
                    wecom: get("wecom"),
                    feishu: get("feishu"),
                    language: get("language"),
                    absences: Vec::new(),
                };
                self.person(person, true, line);
            }
            Some(other) => {
                let message = format!("kind is `{other}`; write person or department");
                self.wrong(Some(&id), line, message);
            }
        }
    }

    fn person(&mut self, person: v1::Person, keeps_absences: bool, line: u32) {
        let (id, person) = person_of(person);
        for problem in problems_of_person(&id, &person) {
            self.wrong(Some(&id), line, problem);
        }
        self.once("person", &id, line);
        if keeps_absences {
            self.keep_absences.insert(id.clone());
        }
        self.people.push((id, person));
    }

    fn department(&mut self, department: v1::Department, line: u32) {
        let (id, department) = department_of(department);
        for problem in problems_of_department(&id, &department) {
            self.wrong(Some(&id), line, problem);
        }
        self.once("department", &id, line);
        self.departments.push((id, department));
    }

    /// Reports a second entry with the same id, which is surely a mistake.
    fn once(&mut self, kind: &'static str, id: &str, line: u32) {
        if let Some(first) = self.seen.insert((kind, id.to_owned()), line) {
            let message = format!("{kind} {id} is there already, on line {first}");
            self.wrong(Some(id), line, message);
        }
    }
}

/// Columns that a CSV file may have.
const COLUMNS: [&str; 16] = [
    "kind",
    "id",
    "name",
    "disabled",
    "groups",
    "roles",
    "posts",
    "department",
    "leader",
    "title",
    "mail",
    "dingtalk",
    "wecom",
    "feishu",
    "language",
    "parent",
];

/// The lines where the entries of each list of a JSON object begin. The text must be valid JSON.
fn lines_of_entries(text: &str) -> BTreeMap<String, Vec<u32>> {
    let mut lines: BTreeMap<String, Vec<u32>> = BTreeMap::new();
    let (mut depth, mut line) = (0_u32, 1_u32);
    // Name of the current member of the outermost object.
    let mut member = String::new();
    let mut bytes = text.bytes().enumerate();
    while let Some((at, byte)) = bytes.next() {
        match byte {
            b'\n' => line += 1,
            b'"' => {
                let mut end = at;
                while let Some((next, byte)) = bytes.next() {
                    match byte {
                        b'\\' => {
                            bytes.next();
                        }
                        b'"' => {
                            end = next;
                            break;
                        }
                        _ => {}
                    }
                }
                if depth == 1 {
                    text.get(at + 1..end).unwrap_or_default().clone_into(&mut member);
                }
            }
            b'{' | b'[' => {
                depth += 1;
                if depth == 3 {
                    lines.entry(member.clone()).or_default().push(line);
                }
            }
            b'}' | b']' => depth = depth.saturating_sub(1),
            _ => {}
        }
    }
    lines
}

#[cfg(test)]
mod tests {
    use super::*;

    fn ids(asked: &Asked) -> Vec<&str> {
        asked.edit.people.iter().map(|(id, _)| id.as_str()).collect()
    }

    /// The errors in a file, each with its line.
    fn wrong(content: &str, format: Format) -> Vec<(u32, String)> {
        let findings = read("people", content.as_bytes(), format).expect_err("it is wrong");
        findings.into_iter().map(|found| (found.line, found.message)).collect()
    }

    #[test]
    fn json_and_csv_say_the_same() {
        let json = r#"{"departments": [{"id": "sales", "leader": "bob"}],
            "people": [{"id": "ann", "name": "Ann, A.", "groups": ["a", "b"], "leader": "bob"},
                       {"id": "bob", "disabled": true, "title": "director"}]}"#;
        let csv = "kind,id,name,disabled,groups,leader,title\n\
            department,sales,,,,bob,\n\
            person,ann,\"Ann, A.\",,a; b,bob,\n\
            ,bob,,true,,,director\n";
        let json = read("people", json.as_bytes(), Format::Json).expect("it is right");
        let csv = read("people", csv.as_bytes(), Format::Csv).expect("it is right");
        assert_eq!(json.edit, csv.edit);
        assert_eq!(ids(&json), ["ann", "bob"]);
        assert!(json.edit.keep_absences.contains("ann"));
    }

    #[test]
    fn chinese_separators_split_the_lists_of_a_csv_file() {
        let csv = "id,roles\nann,会计；出纳、审计\n";
        let asked = read("people", csv.as_bytes(), Format::Csv).expect("it is right");
        assert_eq!(asked.edit.people[0].1.roles, ["会计", "出纳", "审计"]);
    }

    #[test]
    fn everything_that_is_wrong_is_told_with_its_line() {
        let json = "{\n \"people\": [\n  {\"id\": \"\"},\n  {\"id\": \"ann\", \"nmae\": \"x\"},\n\
            {\"id\": \"bob\", \"name\": \"[{\\\"\"},\n\n {\"id\": \"bob\"}]}";
        let found = wrong(json, Format::Json);
        let lines: Vec<u32> = found.iter().map(|(line, _)| *line).collect();
        assert_eq!(lines, [3, 4, 7], "{found:?}");
        assert!(found[1].1.contains("nmae") && found[2].1.contains("on line 5"), "{found:?}");

        let csv = "id,disabled\nann,maybe\nbob,\n\nbob,true\n,\ncarl,true,more\n\"\",true";
        let found = wrong(csv, Format::Csv);
        let lines: Vec<u32> = found.iter().map(|(line, _)| *line).collect();
        assert_eq!(lines, [2, 5, 7, 8], "{found:?}");
        assert_eq!(wrong("id,leeder\n", Format::Csv)[0].0, 1);
        assert_eq!(wrong("{\n\"people\": 7}", Format::Json)[0].0, 2);
        assert_eq!(wrong("name\nann", Format::Csv)[0].0, 1);
        let bytes = read("people", &[0xff], Format::Json).expect_err("it is no text");
        assert_eq!(bytes.len(), 1);
    }

    #[test]
    fn absences_that_are_given_replace_those_that_are_there() {
        let json = r#"{"operator": {"user": "root", "groups": ["admin"]}, "replace": true,
            "people": [{"id": "ann", "absences": [
                {"substitute": "bob", "from": "1970-01-01T00:00:00.001Z", "until": "1970-01-01T00:00:00.009Z", "keeps_access": true}]}]}"#;
        let asked = read("people", json.as_bytes(), Format::Json).expect("it is right");
        assert!(asked.edit.keep_absences.is_empty() && asked.edit.replace);
        assert_eq!(asked.edit.people[0].1.absences.len(), 1);
        assert_eq!(asked.operator.expect("it is named").0, "root");
    }

    #[test]
    fn a_calendar_is_taken_in_as_a_whole() {
        let json = r#"{"calendar": {"time_zone": "Asia/Shanghai", "holidays": ["2026-10-01"],
            "workdays": ["2026-10-10"]}}"#;
        let asked = read("people", json.as_bytes(), Format::Json).expect("it is right");
        let calendar = asked.edit.calendar.expect("it is there");
        assert_eq!(calendar.week.iter().filter(|works| **works).count(), 5, "monday to friday");
        assert_eq!((calendar.dates.len(), calendar.dates["2026-10-10"]), (2, true));
        assert_eq!(super::calendar(calendar).weekdays[4], "fri");

        let json = "{\n\"calendar\": {\"time_zone\": \"Mars\", \"weekdays\": [\"someday\"],\n\
            \"holidays\": [\"2026-10-01\"], \"workdays\": [\"2026-10-01\"]}}";
        let found = wrong(json, Format::Json);
        assert_eq!(found.len(), 4, "zone, day, no day at all, and both: {found:?}");
        assert!(found.iter().all(|(line, _)| *line == 2), "{found:?}");
        assert_eq!(wrong(r#"{"calendar": {"zone": 1}}"#, Format::Json).len(), 1);
    }

    #[test]
    fn findings_have_an_end() {
        let rows: String = (0..2_000).map(|number| format!("p{number},maybe\n")).collect();
        let found = wrong(&format!("id,disabled\n{rows}"), Format::Csv);
        assert_eq!(found.len(), FINDINGS_MAX + 1);
    }
}
