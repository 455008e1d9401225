//! The types of FEEL, and which values belong to them.

use std::fmt;
use std::sync::Arc;

use crate::temporal::{Date, Zone};
use crate::value::Value;

/// A type of values.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Type {
    /// Everything but null.
    Any,
    /// Only null.
    Null,
    /// True and false.
    Boolean,
    /// Numbers.
    Number,
    /// Text.
    String,
    /// Days of the calendar.
    Date,
    /// Times of day.
    Time,
    /// Dates with a time.
    DateTime,
    /// Durations of days and time.
    DayTimeDuration,
    /// Durations of years and months.
    YearMonthDuration,
    /// Lists whose items are all of the type.
    List(Arc<Type>),
    /// Contexts that have at least these entries.
    Context(Arc<[(Arc<str>, Type)]>),
    /// Ranges whose ends are of the type.
    Range(Arc<Type>),
    /// Functions.
    Function(Arc<FunctionType>),
}

/// The types of a function's parameters and of its result. `None` allows any.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FunctionType {
    /// The parameters in their order. `None` for functions with any parameters.
    pub parameters: Option<Box<[Type]>>,
    /// The type of the result. `None` if it is not known.
    pub result: Option<Type>,
}

/// The types with a plain name. Longer names stand before shorter ones that begin alike.
pub(crate) const PLAIN: &[(&str, Type)] = &[
    ("Any", Type::Any),
    ("Null", Type::Null),
    ("boolean", Type::Boolean),
    ("number", Type::Number),
    ("string", Type::String),
    ("date and time", Type::DateTime),
    ("dateTime", Type::DateTime),
    ("date", Type::Date),
    ("time", Type::Time),
    ("days and time duration", Type::DayTimeDuration),
    ("dayTimeDuration", Type::DayTimeDuration),
    ("years and months duration", Type::YearMonthDuration),
    ("yearMonthDuration", Type::YearMonthDuration),
];

/// How many pairs of types are compared at most to check the type of a function.
const PAIRS_MAX: usize = 1_000;

impl Type {
    /// The built-in type of that name, such as `number`, `date and time`, or `list` for any list.
    pub fn built_in(name: &str) -> Option<Type> {
        match name {
            "list" => Some(Type::List(Arc::new(Type::Any))),
            "range" => Some(Type::Range(Arc::new(Type::Any))),
            "context" => Some(Type::Context(Arc::new([]))),
            "function" => {
                Some(Type::Function(Arc::new(FunctionType { parameters: None, result: None })))
            }
            _ => PLAIN.iter().find(|(plain, _)| *plain == name).map(|(_, kind)| kind.clone()),
        }
    }

    /// Whether the value is of the type. Recurses as deep as the value nests.
    pub fn has(&self, value: &Value) -> bool {
        match (self, value) {
            (Type::Null, Value::Null) => true,
            (Type::Any, value) => *value != Value::Null,
            (Type::Boolean, Value::Bool(_))
            | (Type::Number, Value::Number(_))
            | (Type::String, Value::String(_))
            | (Type::Date, Value::Date(_))
            | (Type::Time, Value::Time(_))
            | (Type::DateTime, Value::DateTime(_))
            | (Type::DayTimeDuration, Value::DayTimeDuration(_))
            | (Type::YearMonthDuration, Value::YearMonthDuration(_)) => true,
            (Type::List(inner), Value::List(items)) => {
                **inner == Type::Any || items.iter().all(|item| inner.has(item))
            }
            (Type::Context(wanted), Value::Context(entries)) => {
                wanted.iter().all(|(name, kind)| {
                    entries.get(name).is_some_and(|entry| {
                        *kind == Type::Any || *entry == Value::Null || kind.has(entry)
                    })
                })
            }
            (Type::Range(inner), Value::Range(range)) => {
                let fits = |end: &Value| *end == Value::Null || inner.has(end);
                fits(range.start()) && fits(range.end())
            }
            (Type::Function(wanted), Value::Function(function)) => {
                let mut pairs_left = PAIRS_MAX;
                function_conforms(&function.signature(), wanted, &mut pairs_left)
            }
            _ => false,
        }
    }

    /// Converts a value to this type. A list with one item can become the item, and a value a list
    /// with one item. A date can become its midnight at UTC. Any other value that does not fit is
    /// null.
    pub fn coerce(&self, value: Value) -> Value {
        if *self == Type::Any || self.has(&value) {
            return value;
        }
        match (self, &value) {
            (Type::DateTime, Value::Date(date)) => {
                Value::from(Date::midnight(*date, Some(Zone::UTC)))
            }
            (Type::List(inner), _) if inner.has(&value) => Value::List(Arc::new(vec![value])),
            (_, Value::List(items)) if items.len() == 1 => match &items[0] {
                // Only one level of lists is removed.
                item @ Value::List(_) if !self.has(item) => Value::Null,
                item => self.coerce(item.clone()),
            },
            _ => Value::Null,
        }
    }

    /// How many steps it takes to check a value of this type.
    pub(crate) fn steps(&self, value: &Value) -> usize {
        match (self, value) {
            (Type::List(inner), Value::List(items)) if **inner != Type::Any => {
                items.iter().map(|item| inner.steps(item)).sum::<usize>() + 1
            }
            (Type::Context(wanted), Value::Context(entries)) => {
                let parts = wanted
                    .iter()
                    .filter_map(|(name, kind)| entries.get(name).map(|entry| kind.steps(entry)));
                parts.sum::<usize>() + 1
            }
            (Type::Function(_), Value::Function(_)) => PAIRS_MAX / 10,
            _ => 1,
        }
    }

    /// True if every value of this type also belongs to `wanted`. Types can share their parts, so
    /// the number of compared pairs is limited. If it is used up, the result is false.
    fn conforms(&self, wanted: &Type, pairs_left: &mut usize) -> bool {
        let Some(left) = pairs_left.checked_sub(1) else { return false };
        *pairs_left = left;
        match (self, wanted) {
            (_, Type::Any) | (Type::Null, _) => true,
            (Type::List(own), Type::List(wanted)) | (Type::Range(own), Type::Range(wanted)) => {
                own.conforms(wanted, pairs_left)
            }
            (Type::Context(own), Type::Context(wanted)) => wanted.iter().all(|(name, kind)| {
                let found = own.iter().find(|(own_name, _)| own_name == name);
                found.is_some_and(|(_, own_kind)| own_kind.conforms(kind, pairs_left))
            }),
            (Type::Function(own), Type::Function(wanted)) => {
                function_conforms(own, wanted, pairs_left)
            }
            _ => self == wanted,
        }
    }
}

impl fmt::Display for Type {
    /// The name of the type in FEEL. A context shows only the names of its entries.
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Type::List(inner) => write!(formatter, "list<{inner}>"),
            Type::Range(inner) => write!(formatter, "range<{inner}>"),
            Type::Context(entries) if entries.is_empty() => formatter.write_str("context"),
            Type::Context(entries) => {
                let names: Vec<&str> = entries.iter().map(|(name, _)| &**name).collect();
                write!(formatter, "context<{}>", names.join(", "))
            }
            Type::Function(_) => formatter.write_str("function"),
            plain => {
                let named = PLAIN.iter().find(|(_, kind)| kind == plain);
                formatter.write_str(named.map_or("Any", |(name, _)| name))
            }
        }
    }
}

/// True if a function can be used where one of the type `wanted` is called. It must accept all
/// arguments of such a call, and its result must fit.
fn function_conforms(own: &FunctionType, wanted: &FunctionType, pairs_left: &mut usize) -> bool {
    let result_fits = match (&own.result, &wanted.result) {
        (Some(own), Some(wanted)) => own.conforms(wanted, pairs_left),
        _ => true,
    };
    result_fits
        && match (&own.parameters, &wanted.parameters) {
            (Some(own), Some(wanted)) => {
                own.len() == wanted.len()
                    && own
                        .iter()
                        .zip(wanted.iter())
                        .all(|(own, wanted)| wanted.conforms(own, pairs_left))
            }
            _ => true,
        }
}
