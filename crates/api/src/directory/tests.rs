//! Files of people and departments as people save them, and what the directory makes of them.

use engine::{Directory, Millis, PEOPLE_MAX};
use proto::v1::DirectoryFormat as Format;

use super::{Asked, FINDINGS_MAX, plan, read};
use crate::input::samples::{rows, workbook, zipped};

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

/// Imports a file, and returns its notices or its first finding.
fn import(into: &mut Directory, file: impl AsRef<[u8]>) -> Result<Vec<String>, String> {
    let first = |all: Vec<actors::request::Finding>| format!("{}: {}", all[0].line, all[0].message);
    let mut asked = read("staff", file.as_ref(), Format::Csv).map_err(first)?;
    asked.compare(into).map_err(first)?;
    if let Some(change) = into.change(&asked.edit, Millis(0)).unwrap() {
        into.apply(&change);
    }
    Ok(asked.notices.into_iter().map(|it| it.message).collect())
}

fn imported(file: impl AsRef<[u8]>) -> Directory {
    let mut directory = Directory::default();
    import(&mut directory, file).unwrap();
    directory
}

const COMPANY: &str = "kind,id,name,parent,department,mail
department,hq,总部,,,
department,north,华北,总部,,
department,south,华南,hq,,
department,ns,销售部,总部/华北,,
department,ss,销售部,华南,,
person,w1,王伟,,ns,
person,w2,王伟,,华南 > 销售部,
person,007,李娜,,总部-华北,li@example.com
";

#[test]
fn a_list_says_the_same_however_it_is_saved() {
    let right = imported("id,name,disabled,leader\n00042,王五,true,\nbob,Bob,,00042\n");
    let chinese = "员工花名册\r\r序号\t工号\t姓名（必填）\t是否离职\t直属上级\r1\t00042\t王五\t是\t无\r2\tbob\tBob\t否\t王 五\r合计\t2";
    let sheet = rows(
        "Staff\n,ID,Name,Active,Manager\n,<c s=\"1\"><v>42</v></c>,王五,<c t=\"b\"><v>0</v></c>\n,bob,Bob,yes,王五",
    );
    let files: [Vec<u8>; 6] = [
        "sep=;\r\nID;Name;Disabled;Manager;\r\n00042;王五;TRUE;;\r\n;;;;\r\nbob;Bob;FALSE;王五;\r\n".into(),
        encoding_rs::GB18030.encode(chinese).0.into(),
        chinese.encode_utf16().flat_map(u16::to_le_bytes).collect(),
        workbook(&[("Notes", &rows("Ask HR")), ("Staff", &sheet)]),
        zipped(&[("staff.csv", chinese), ("__MACOSX/._staff.csv", "")]),
        "\u{feff}{\"people\": [{\"id\": \"00042\", \"name\": \"王五\", \"disabled\": true},
            {\"id\": \"bob\", \"name\": \"Bob\", \"leader\": \"00042\"}]}"
            .into(),
    ];
    for (number, file) in files.into_iter().enumerate() {
        assert_eq!(imported(file), right, "file {number}");
    }
}

#[test]
fn a_workbook_may_have_merged_cells_and_a_sheet_of_departments() {
    let merged = r#"<mergeCells><mergeCell ref="B2:B3"/></mergeCells>"#;
    let people = rows("工号,部门\na,销售部\nb,\nc,") + merged;
    let departments = rows("部门编号,部门名称,负责人\nd1,销售部,a");
    let directory = imported(workbook(&[("a", &people), ("b", &departments)]));
    let found = Vec::from_iter(directory.people.values().map(|it| it.department.as_deref()));
    assert_eq!(found, [Some("d1"), Some("d1"), None]);
    assert_eq!(directory.departments["d1"].leader.as_deref(), Some("a"));
}

#[test]
fn names_and_paths_lead_to_ids() {
    let mut directory = imported(COMPANY);
    assert_eq!(directory.departments["ns"].parent.as_deref(), Some("north"));
    let file = "id,department,leader
        a,总部/华南/销售部,华北/销售部/王伟\nb,华北/售后/二组,LI@example.com\nc,later,王伟（w2）";
    let notices = import(&mut directory, file).unwrap();
    assert_eq!(notices, ["paths add 2 department(s): north/售后, north/售后/二组"]);
    let of = |id: &str| [&directory.people[id].department, &directory.people[id].leader];
    let found = ["w2", "007", "a", "b", "c"].map(|id| of(id).map(|it| it.as_deref().unwrap_or("")));
    let right =
        [["ss", ""], ["north", ""], ["ss", "w1"], ["north/售后/二组", "007"], ["later", "w2"]];
    assert_eq!(found, right);
}

#[test]
fn a_list_that_replaces_the_directory_keeps_the_departments_of_its_paths() {
    let file = "id,department\nann,Acme/Sales/North";
    let mut asked = read("staff", file.as_bytes(), Format::Csv).unwrap();
    let directory = imported(file);
    asked.edit.replace = true;
    asked.compare(&directory).unwrap();
    assert_eq!(directory.change(&asked.edit, Millis(0)), Ok(None));
}

#[test]
fn what_is_ambiguous_or_lossy_is_refused_with_row_and_cause() {
    let cell = |xml: &str| workbook(&[("a", &rows(&format!("id,name\n{xml},x")))]);
    let staff = rows("id\nann");
    let mut cases: Vec<(Vec<u8>, &str)> = vec![
        (
            cell("<c><v>1357280988086010000</v></c>"),
            "2: id is `1.35728E+18`, a number that has lost",
        ),
        (cell("<c s=\"2\"><v>46000</v></c>"), "2: id has become a date"),
        (cell("<c><f>A1</f></c>"), "2: id is a formula without a result"),
        (cell(&"x".repeat(300_000)), "1: the workbook is too large when it is unpacked"),
        (workbook(&[("Now", &staff), ("Left", &staff)]), "1: the sheets `Now` and `Left` both"),
        (zipped(&[("word/document.xml", "")]), "1: the file is a Word document"),
        (b"\xD0\xCF\x11\xE0".into(), "1: the file is an old Office file"),
    ];
    cases.extend(
        [
            ("", "1: the file is empty"),
            ("ann,Ann\nbob,Bob", "1: there is no column `id`"),
            ("Staff\nid,name,姓名\n", "2: the column name is there twice"),
            ("id,name\n1.35728E+18,x", "2: id is `1.35728E+18`, a number that has lost"),
            ("id,leader\na,1001.0", "2: leader is `1001.0`, written like an amount"),
            ("id,leader\na,#N/A", "2: leader is `#N/A`, the error of a formula"),
            ("id,name\na,???", "2: name is `???`, a text that has lost characters"),
            ("id,name,disabled\na,A", "2: the row has 2 cell(s), but the header names 3"),
            ("id,name,\na,Lee, Ann", "2: the row has 3 cells, but the header names 2"),
            ("id,name\na,A\nExported by HR,", "3: `Exported by HR` looks like a remark"),
            ("id,name\na,A\nname,id", "3: another table begins here"),
            ("id,status\na,1", "2: status is `1`"),
            ("账号,工号,上级工号\n2,1,\n1,2,1", "1: `上级工号` names managers by `工号`"),
            ("id,离职日期\na,\nb,2020-01-31", "3: the column `离职日期` is filled"),
            ("id,Contract Status\na,ended", "2: the column `Contract Status` is filled"),
            ("id,department\na,I/O Team", "2: department `I/O Team` may be a name or a path"),
            ("id,name\n7,李娜", "2: id is 7, but the directory has 007"),
            ("id,leader\na,王伟", "2: leader `王伟` fits w1, w2"),
            ("id,department\n\na,销售部", "3: department `销售部` fits ns, ss"),
            ("id,department\na,华北、华南", "2: department `华北、华南` names several"),
            ("id,department\na,集团/华北", "2: department `集团/华北` begins with `集团`"),
        ]
        .map(|(file, cause)| (file.into(), cause)),
    );
    for (file, cause) in cases {
        let refusal = import(&mut imported(COMPANY), file).expect_err(cause);
        assert!(refusal.starts_with(cause), "{refusal}");
    }
}

#[test]
fn a_list_beyond_the_limit_is_refused_before_its_entries_are_looked_at() {
    let csv = format!("id\n{}", "a\n".repeat(PEOPLE_MAX + 1));
    let refusal = "the file has more than 100000 people, the limit".to_owned();
    assert_eq!(wrong(&csv, Format::Csv), [(100_002, refusal)]);
    let json = format!("{{\"people\": [{}0]}}", "0,".repeat(PEOPLE_MAX));
    let found = wrong(&json, Format::Json);
    assert!(found.len() == 1 && found[0].1.contains("the limit of 100000"), "{found:?}");
}

#[test]
fn a_dry_run_tells_the_changes_and_what_missing_columns_would_do() {
    let stored = imported("id,name,disabled,leader\nann,Ann,true,bob\nbob,Bob,,\ncy,Cy,,");
    let mut asked =
        read("staff", b"id,name,phone\nann,Ann,1\nbob,Bob,\ndora,,", Format::Csv).unwrap();
    (asked.edit.replace, asked.edit.removes_max) = (true, 1);
    asked.compare(&stored).unwrap();
    let notices = [
        "these columns are not known, and are left out: `phone`",
        "the file has no column `disabled`, which enables again 1 person(s): ann",
        "the file has no column `leader`, which empties it for 1 person(s): ann",
    ];
    assert_eq!(Vec::from_iter(asked.notices.iter().map(|it| it.message.as_str())), notices);
    let reply = plan::dry_run(asked.edit.clone(), &stored, Millis(0)).unwrap();
    assert_eq!((reply.written, reply.removed, reply.people), (2, 1, 3));
    let changes = reply.changes.iter().map(|it| {
        let fields = it.fields.iter().map(|it| format!(" {}={}>{}", it.name, it.before, it.after));
        format!("{} {}{}", it.action, it.id, String::from_iter(fields))
    });
    let right = ["remove cy", "change ann disabled=true> leader=bob>", "add dora"];
    assert_eq!(Vec::from_iter(changes), right);
    asked.edit.removes_max = 0;
    assert!(plan::dry_run(asked.edit, &stored, Millis(0)).is_err(), "as the import would be");
}

#[test]
fn exports_give_login_names_and_statuses_but_no_footers_and_no_heads_as_managers() {
    let files = [
        "工号,员工UserID,部门负责人,激活状态,禁用状态\n1,ann,是,已激活,否\n2,bob,否,已激活,是\n共 2 人,,,,",
        "用户编号,登录名称,用户名称,帐号状态,部门负责人\n1,ann,A,正常,B\n2,bob,B,停用,B\n合计2人,,,,",
        "用户编号,用户名称,用户昵称,帐号状态\n1,ann,A,开启\n2,bob,B,关闭\n导出时间,2026-01-01,,",
        "id,userPrincipalName,accountEnabled\nx,ann,True\ny,bob,False\nTotal,2,",
        "用户 ID,工号,账号状态,离职日期\nann,1,正常,\nbob,2,已暂停,2020-01-31",
    ];
    for file in files {
        let mut directory = Directory::default();
        let notices = import(&mut directory, file).expect(file);
        assert!(notices.iter().any(|it| it.starts_with("id is read from")), "{notices:?}");
        let found =
            directory.people.iter().map(|(id, it)| (id.as_str(), it.disabled, it.leader.is_some()));
        assert_eq!(Vec::from_iter(found), [("ann", false, false), ("bob", true, false)], "{file}");
    }
    let directory = imported("id,部门,2级部门,1级部门\na,> I/O Team;Acme,,\nb,,UI/UX,Acme");
    assert_eq!(Vec::from_iter(directory.departments.keys()), ["Acme", "Acme/UI/UX", "I/O Team"]);
}
