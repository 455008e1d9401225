//! Archives and workbooks for tests.

use std::io::{Cursor, Write};

use zip::write::SimpleFileOptions;

/// An archive of files, each with its path.
pub(crate) fn zipped(files: &[(&str, &str)]) -> Vec<u8> {
    let mut archive = zip::ZipWriter::new(Cursor::new(Vec::new()));
    for (name, content) in files {
        archive.start_file(*name, SimpleFileOptions::default()).unwrap();
        archive.write_all(content.as_bytes()).unwrap();
    }
    archive.finish().unwrap().into_inner()
}

/// The `sheetData` of rows whose cells commas separate. A cell that begins with `<` is XML already.
pub(crate) fn rows(text: &str) -> String {
    let cell = |text: &str| match text {
        "" => "<c/>".to_owned(),
        xml if xml.starts_with('<') => xml.to_owned(),
        text => format!(r#"<c t="inlineStr"><is><t>{text}</t></is></c>"#),
    };
    let row = |line: &str| format!("<row>{}</row>", String::from_iter(line.split(',').map(cell)));
    format!("<sheetData>{}</sheetData>", String::from_iter(text.lines().map(row)))
}

/// A workbook of sheets, each with its name and XML. Style 1 shows five digits, and style 2 a date.
pub(crate) fn workbook(sheets: &[(&str, &str)]) -> Vec<u8> {
    const TYPES: &str = "http://schemas.openxmlformats.org/officeDocument/2006/relationships";
    let (mut listed, mut links, mut parts) = (String::new(), String::new(), Vec::new());
    for (at, (name, xml)) in sheets.iter().enumerate() {
        let path = format!("worksheets/sheet{at}.xml");
        listed += &format!(r#"<sheet name="{name}" sheetId="{at}" r:id="r{at}"/>"#);
        links += &format!(r#"<Relationship Id="r{at}" Type="{TYPES}/worksheet" Target="{path}"/>"#);
        parts.push((format!("xl/{path}"), format!("<worksheet>{xml}</worksheet>")));
    }
    let root = format!(r#"<Relationship Type="{TYPES}/officeDocument" Target="xl/workbook.xml"/>"#);
    let styles = r#"<styleSheet><numFmts><numFmt numFmtId="164" formatCode="00000"/></numFmts>
        <cellXfs><xf numFmtId="0"/><xf numFmtId="164"/><xf numFmtId="14"/></cellXfs></styleSheet>"#;
    let book = format!(r#"<workbook xmlns:r="{TYPES}"><sheets>{listed}</sheets></workbook>"#);
    parts.extend([
        ("_rels/.rels".into(), format!("<Relationships>{root}</Relationships>")),
        ("xl/_rels/workbook.xml.rels".into(), format!("<Relationships>{links}</Relationships>")),
        ("xl/workbook.xml".into(), book),
        ("xl/styles.xml".into(), styles.into()),
    ]);
    zipped(&Vec::from_iter(parts.iter().map(|(name, xml)| (name.as_str(), xml.as_str()))))
}
