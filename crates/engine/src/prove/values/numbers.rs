//! Sums of products of entered numbers, and the values next to a border. A date counts as its day.

use std::collections::BTreeMap;

use expr::{Decimal, Rounding, Value};
use jiff::ToSpan;
use jiff::civil::Date;

/// A sum. Each of its terms is a factor times some levers, none of which stands twice in it.
pub(super) type Poly = BTreeMap<Vec<String>, Decimal>;

/// Before the path of a calculated field, it means the rounding of that field.
const ROUNDING: char = '~';
/// Most roundings in one comparison.
pub(super) const ROUNDINGS_MAX: usize = 3;
const EPOCH: Date = Date::constant(1970, 1, 1);
const DAY_SECONDS: i64 = 86_400;

pub(super) fn of_lever(path: &str) -> Poly {
    Poly::from([(vec![path.to_owned()], Decimal::ONE)])
}

pub(super) fn of_constant(number: Decimal) -> Poly {
    Poly::from([(Vec::new(), number)])
}

pub(super) fn sum(one: &Poly, other: &Poly) -> Option<Poly> {
    let mut all = one.clone();
    for (paths, factor) in other {
        let own = all.entry(paths.clone()).or_insert(Decimal::ZERO);
        *own = own.checked_add(*factor).ok()?;
    }
    all.retain(|_, factor| !factor.is_zero());
    Some(all)
}

/// None if a lever would be multiplied by itself, or if the sum becomes too long to follow.
pub(super) fn product(one: &Poly, other: &Poly) -> Option<Poly> {
    const TERMS_MAX: usize = 64;
    let mut all = Poly::new();
    for (own, factor) in one {
        for (theirs, their_factor) in other {
            if own.iter().any(|it| theirs.contains(it)) || all.len() > TERMS_MAX {
                return None;
            }
            let mut paths = [own.as_slice(), theirs].concat();
            paths.sort();
            all = sum(&all, &Poly::from([(paths, factor.checked_mul(*their_factor).ok()?)]))?;
        }
    }
    Some(all)
}

pub(super) fn negated(poly: &Poly) -> Option<Poly> {
    product(poly, &of_constant(Decimal::ONE.negated()))
}

/// Only a constant has one.
pub(super) fn inverse(poly: &Poly) -> Option<Poly> {
    let constant = poly.get(&Vec::new()).filter(|_| poly.len() == 1)?;
    Decimal::ONE.checked_div(*constant).ok().map(of_constant)
}

/// A sum of money as a form stores it. Unless it is in whole cents, it gets a term for its rounding: half a cent
/// times something between -1 and 1.
pub(super) fn rounded(mut poly: Poly, field: &str, is_money: &dyn Fn(&str) -> bool) -> Poly {
    let is_exact = |(paths, factor): (&Vec<String>, &Decimal)| match &paths[..] {
        [] => factor.checked_mul(100_i64.into()).is_ok_and(|it| it.is_integer()),
        [only] => is_money(only) && factor.is_integer(),
        _ => false,
    };
    if poly.keys().any(|it| !it.is_empty()) && !poly.iter().all(is_exact) {
        let half_a_cent = hundredths(1).checked_div(2_i64.into()).expect("it is small");
        poly.insert(vec![format!("{ROUNDING}{field}")], half_a_cent);
    }
    poly
}

pub(super) fn is_rounding(path: &str) -> bool {
    path.starts_with(ROUNDING)
}

/// A sum with its first rounding left out, and with it as far up and down as it goes. None if it has none.
pub(super) fn with_each_rounding(poly: &Poly) -> Option<[Poly; 3]> {
    let rounding = poly.keys().flatten().find(|it| is_rounding(it))?;
    Some([0_i64, 1, -1].map(|way| {
        let term = |(paths, factor): (&Vec<String>, &Decimal)| {
            let rest = Vec::from_iter(paths.iter().filter(|it| *it != rounding).cloned());
            let way = if rest.len() < paths.len() { way } else { 1 };
            Some(Poly::from([(rest, factor.checked_mul(way.into()).ok()?)]))
        };
        poly.iter().try_fold(Poly::new(), |all, it| sum(&all, &term(it)?)).unwrap_or_default()
    }))
}

/// The equation `poly = 0` as a sum whose first factor is 1, and the constant that it equals. None
/// if it has no lever.
pub(super) fn normal(poly: &Poly) -> Option<(Poly, Decimal)> {
    let mut rest = poly.clone();
    let constant = rest.remove(&Vec::new()).unwrap_or(Decimal::ZERO);
    let first = *rest.values().next()?;
    for factor in rest.values_mut() {
        *factor = factor.checked_div(first).ok()?;
    }
    Some((rest, constant.negated().checked_div(first).ok()?))
}

/// The value of one lever at which a sum reaches a border, with these values of the others.
pub(super) fn solved(
    (poly, border): (&Poly, Decimal),
    lever: &str,
    values: &BTreeMap<String, Value>,
) -> Option<Decimal> {
    let (mut slope, mut rest) = (Decimal::ZERO, Decimal::ZERO);
    for (paths, factor) in poly {
        let mut term = *factor;
        for path in paths.iter().filter(|it| *it != lever) {
            let value = values.get(path)?;
            let day = || value.to_text().parse::<Date>().ok().map(day_of);
            term = term.checked_mul(number(value).or_else(day)?).ok()?;
        }
        let part = if paths.iter().any(|it| it == lever) { &mut slope } else { &mut rest };
        *part = part.checked_add(term).ok()?;
    }
    border.checked_sub(rest).ok()?.checked_div(slope).ok()
}

/// A number, the day of a date, or the days of a duration.
pub(super) fn number(value: &Value) -> Option<Decimal> {
    match value {
        Value::Number(number) => Some(*number),
        Value::Date(date) => date.to_string().parse::<Date>().ok().map(day_of),
        Value::DayTimeDuration(it) => {
            let seconds = i64::try_from(it.nanos() / 1_000_000_000).ok()?;
            Decimal::from(seconds).checked_div(DAY_SECONDS.into()).ok()
        }
        _ => None,
    }
}

pub(super) fn day_of(date: Date) -> Decimal {
    (EPOCH.duration_until(date).as_secs() / DAY_SECONDS).into()
}

pub(super) fn date_of(day: Decimal) -> Option<Date> {
    const DAYS_MAX: i64 = 1_000_000;
    EPOCH.checked_add(day.to_i64().filter(|it| it.abs() < DAYS_MAX)?.days()).ok()
}

/// So many hundredths.
pub(super) fn hundredths(count: i64) -> Decimal {
    Decimal::from(count).checked_div(100_i64.into()).expect("it is small").shortest()
}

/// The multiples of a step at a border and on both sides of it.
pub(super) fn near(border: Decimal, step: Decimal) -> Vec<Decimal> {
    let steps = border.checked_div(step).and_then(|it| it.rounded(0, Rounding::Floor));
    let Ok(low) = steps.and_then(|it| it.checked_mul(step)) else { return Vec::new() };
    // A border that comes of a division may miss its multiple by the last digit.
    let all = [Ok(low), low.checked_add(step), low.checked_sub(step)].into_iter().flatten();
    let beyond = low.checked_add(step).and_then(|it| it.checked_add(step));
    all.chain(beyond.ok().filter(|_| low != border)).map(plain).collect()
}

/// Without zeros behind the point, and without an exponent.
fn plain(number: Decimal) -> Decimal {
    number.to_i64().filter(|_| number.is_integer()).map_or_else(|| number.shortest(), Decimal::from)
}
