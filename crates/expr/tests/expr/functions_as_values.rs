//! Functions that leave the expression that defined them: called by other expressions, by the
//! caller's own functions, and looked at as values of a type.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::sync::Arc;

use expr::{
    EvalError, EvalErrorKind, Foreign, Fuel, FunctionType, KnownNames, Language, Limits, Scope,
    Type, Value, evaluate, evaluate_with, parse_with,
};

/// Variables, and one function of the caller that doubles a number.
#[derive(Default)]
struct Variables {
    values: BTreeMap<String, Value>,
    calls: Cell<usize>,
}

impl Scope for Variables {
    fn get(&self, name: &str) -> Option<Value> {
        self.values.get(name).cloned()
    }

    fn call(&self, function: &Foreign, arguments: Vec<Value>) -> Result<Value, EvalError> {
        self.calls.set(self.calls.get() + 1);
        assert_eq!(function.number, 7);
        let program = self.parse("n * factor");
        let mut scope = BTreeMap::from([("n".to_string(), arguments[0].clone())]);
        scope.extend(
            function.captured.iter().map(|(name, value)| (name.to_string(), value.clone())),
        );
        evaluate(&program, &scope, &Limits::default())
    }
}

impl Variables {
    fn parse(&self, source: &str) -> expr::Program {
        let mut known = KnownNames::default();
        self.values.keys().for_each(|name| known.add_name(name));
        known.add_type("tPair", Type::Context([("a".into(), Type::Number)].into()));
        known.add_type("t 255", Type::Number);
        parse_with(Language::Feel, source, &known, &Limits::default()).expect(source)
    }

    fn run(&self, source: &str) -> Result<Value, EvalError> {
        let limits = Limits::default();
        evaluate_with(&self.parse(source), self, &limits, &Fuel::new(&limits))
    }

    fn set(&mut self, name: &str, source: &str) {
        let value = self.run(source).expect(source).with_own_name(&name.into());
        self.values.insert(name.to_string(), value);
    }
}

#[test]
fn a_function_is_called_by_another_expression() {
    let mut variables = Variables::default();
    variables.set("rate", "3");
    variables.set("times", "function(a: number) a * rate");
    variables.set("curry", "function(a) function(b) function(c) a * b * c");
    variables.set("rate", "1000");
    let run = |source| variables.run(source).expect(source);
    assert_eq!(run("times(5)"), Value::from(15));
    assert_eq!(run("times(a: 5)"), Value::from(15));
    assert_eq!(run("times(\"5\")"), Value::Null);
    assert_eq!(run("curry(2)(3)(4)"), Value::from(24));
    assert_eq!(run("{a: 1, r: curry(5)(2)(a)}.r"), Value::from(10));
    assert_eq!(run("(function(f) f(2))(times)"), Value::from(6));
    assert_eq!(run("sort([1, 3, 2], function(x, y) times(x) > times(y))[1]"), Value::from(3));
}

#[test]
fn a_function_that_left_can_call_itself_within_limits() {
    let mut variables = Variables::default();
    let limits = Limits::default();
    let program = |source| {
        let mut known = KnownNames::default();
        known.add_name("f");
        parse_with(Language::Feel, source, &known, &limits).expect(source)
    };
    let factorial = program("function(n) if n = 0 then 1 else n * f(n - 1)");
    let made = evaluate_with(&factorial, &(), &limits, &Fuel::new(&limits)).expect("a function");
    variables.values.insert("f".to_string(), made.with_own_name(&"f".into()));
    assert_eq!(variables.run("f(5)"), Ok(Value::from(120)));
    let error = variables.run("1 + f(-1)").expect_err("no end");
    assert_eq!((error.kind, error.column), (EvalErrorKind::DepthExceeded, 6));
}

#[test]
fn the_callers_own_functions_are_values_too() {
    let mut variables = Variables::default();
    let foreign = Foreign {
        number: 7,
        parameters: [(Arc::from("n"), Type::Number)].into(),
        result: Some(Type::Number),
        captured: [(Arc::from("factor"), Value::from(2))].into(),
    };
    variables.values.insert("double".to_string(), foreign.into());
    let run = |source| variables.run(source).expect(source);
    assert_eq!(run("double(4) + double(n: [5])"), Value::from(18));
    assert_eq!(run("(function(f) f(f(1)))(double)"), Value::from(4));
    assert_eq!(run("double(1, 2)"), Value::Null);
    assert_eq!(variables.calls.get(), 4);
    assert_eq!(run("double instance of function<number> -> number"), Value::Bool(true));
    assert_eq!(run("double instance of function<string> -> number"), Value::Bool(false));
}

#[test]
fn what_is_evaluated_for_plain_data_has_no_functions() {
    let variables = Variables::default();
    let program = variables.parse("{f: function() 1, a: [function() 2, 3]}");
    let value = evaluate(&program, &variables, &Limits::default()).expect("a value");
    assert_eq!(value.to_json().to_string(), r#"{"a":[null,3],"f":null}"#);
}

#[test]
fn fuel_is_shared_between_evaluations() {
    let variables = Variables::default();
    let limits = Limits { fuel_steps_max: 250, ..Limits::default() };
    let fuel = Fuel::new(&limits);
    let program = variables.parse("sum(for i in 1..20 return i)");
    let run = || evaluate_with(&program, &variables, &limits, &fuel);
    assert_eq!(run(), Ok(Value::from(210)));
    assert!(fuel.left_steps() < 200, "{}", fuel.left_steps());
    let kinds: Vec<_> = (0..4).filter_map(|_| run().err()).map(|error| error.kind).collect();
    assert_eq!(kinds.last(), Some(&EvalErrorKind::FuelExhausted));
}

#[test]
fn a_functions_type_is_that_of_its_parameters_and_its_body() {
    let variables = Variables::default();
    for (source, expected) in [
        ("(function() \"a\") instance of function<> -> Any", true),
        ("(function() \"a\") instance of function<> -> string", true),
        ("(function() 1) instance of function<> -> string", false),
        ("(function(a: number) a) instance of function<number> -> number", true),
        ("(function(a: number) a) instance of function<number> -> string", false),
        ("(function(a: number) a) instance of function<number, number> -> number", false),
        // It must take what it may get: less is enough.
        ("(function(a: tPair) 1) instance of function<context<a: number, b: date>> -> Any", true),
        ("(function(a: context<a: number, b: date>) 1) instance of function<tPair> -> Any", false),
        ("(function() {a: 1, b: 2}) instance of function<> -> tPair", true),
        ("(function() {b: 2}) instance of function<> -> tPair", false),
        ("{a: 1, b: 2} instance of tPair", true),
        ("[{a: 1}] instance of list<tPair>", true),
        ("{b: 2} instance of tPair", false),
        ("256 instance of t 255", true),
    ] {
        assert_eq!(variables.run(source), Ok(Value::Bool(expected)), "{source}");
    }
}

#[test]
fn types_take_values_as_their_parameters_do() {
    let numbers = Type::List(Arc::new(Type::Number));
    assert_eq!(Type::Number.coerce(Value::List(vec![Value::from(1)].into())), Value::from(1));
    assert_eq!(numbers.coerce(Value::from(1)), Value::List(vec![Value::from(1)].into()));
    assert_eq!(numbers.coerce(Value::from("a")), Value::Null);
    assert_eq!(Type::String.coerce(Value::from(1)), Value::Null);
    assert_eq!(Type::built_in("date and time"), Some(Type::DateTime));
    assert_eq!(Type::built_in("list"), Some(Type::List(Arc::new(Type::Any))));
    let nested = Value::List(vec![Value::List(vec![Value::from(1)].into())].into());
    assert_eq!(Type::Number.coerce(nested), Value::Null);
    let any = FunctionType { parameters: None, result: None };
    assert_eq!(Type::built_in("function"), Some(Type::Function(Arc::new(any))));
    assert_eq!(Type::built_in("function").expect("a type").coerce(Value::from(1)), Value::Null);
}
