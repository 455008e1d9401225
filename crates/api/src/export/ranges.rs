//! Gives the start, the end and the duration of a range a column each, so that they can be sorted and summed.

use proto::v1::{FieldOption, FieldType, FormField};
use reads::words::Locale;

/// The fields, with those of its members in place of each range.
pub(super) fn in_parts(fields: Vec<FormField>, language: Locale) -> Vec<FormField> {
    let each = fields.into_iter().flat_map(|field| match field.r#type() {
        FieldType::Range => parts(&field, language),
        _ => vec![FormField { columns: in_parts(field.columns.clone(), language), ..field }],
    });
    each.collect()
}

fn parts(range: &FormField, language: Locale) -> Vec<FormField> {
    let part = |name: &str, kind: FieldType, english: &str, chinese: &str| FormField {
        name: format!("{}.{name}", range.name),
        label: language
            .pick(format!("{} ({english})", range.label), format!("{}（{chinese}）", range.label)),
        r#type: kind.into(),
        ..FormField::default()
    };
    let option = |value: &str, english: &str, chinese: &str| FieldOption {
        value: value.to_owned(),
        label: language.pick(english, chinese).to_owned(),
    };
    let half = |name: &str, english: &str, chinese: &str| {
        let options = vec![option("am", "Morning", "上午"), option("pm", "Afternoon", "下午")];
        let field = FormField { options, ..part(name, FieldType::Choice, english, chinese) };
        (range.unit() == "halfdays").then_some(field)
    };
    let (bound, duration) = match range.unit() {
        "hours" => (FieldType::DateTime, part("duration", FieldType::Number, "hours", "小时")),
        _ => (FieldType::Date, part("duration", FieldType::Number, "days", "天数")),
    };
    let all = [
        Some(part("start", bound, "start", "开始")),
        half("start_half", "half of the first day", "开始时段"),
        Some(part("end", bound, "end", "结束")),
        half("end_half", "half of the last day", "结束时段"),
        Some(FormField { unit: range.unit.clone(), ..duration }),
    ];
    all.into_iter().flatten().collect()
}
