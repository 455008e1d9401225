//! Looks at each column of a table as a whole: what its cells test, and which of them are valid FEEL
//! that means something else than their author thought.

use std::collections::BTreeSet;

use expr::{Decimal, Language, Program, Slip, Type, Value};
use roxmltree::Node;

use crate::dialect::{At, Spot, attribute, children, shown};
use crate::model::Table;
use crate::reader::Reader;
use crate::table::{expression_of_input, variable_of_input};
use crate::{juel, rules};

/// The FEEL texts of one column, each with the index of its rule.
struct Column<'t> {
    /// The name of their elements, and their place among these in a rule.
    entry: (&'static str, usize),
    texts: Vec<(usize, &'t Program)>,
    /// True if a word in it is more likely a text or a boolean than a variable.
    takes_words: bool,
    /// True if some number in it plainly has a fraction.
    has_fractions: bool,
    /// The texts that the cells of an input test.
    tested: BTreeSet<&'t str>,
    /// The type of an output: the declared one, or else number or boolean if a rule gives one.
    gives: Option<Type>,
    is_declared: bool,
}

/// What a text means to FEEL, and what to write instead.
type Words = (&'static str, &'static str);

/// Signs that people put between the items of a list.
const SEPARATORS: [char; 6] = [',', ';', '|', '，', '、', '；'];

impl<'t> Column<'t> {
    fn new(entry: (&'static str, usize), texts: Vec<(usize, &'t Program)>) -> Self {
        Self {
            entry,
            has_fractions: texts.iter().any(|(_, it)| it.has_fraction()),
            texts,
            takes_words: false,
            tested: BTreeSet::new(),
            gives: None,
            is_declared: false,
        }
    }

    /// The first slip in a text, by itself or beside the others of the column.
    fn slip(&self, program: &Program) -> Option<Words> {
        let is_explained = |it: &Slip| self.has_fractions && *it == Slip::Dot { sure: false };
        let own = program.slip().filter(|it| !is_explained(it)).map(words);
        own.or_else(|| self.list_in_quotes(program)).or_else(|| self.value_in_quotes(program))
    }

    /// `"a,b"`, where `"a"` or `"b"` is tested too.
    fn list_in_quotes(&self, program: &Program) -> Option<Words> {
        let is_value = |part: &str| !part.is_empty() && self.tested.contains(part);
        let is_list = |text: &&str| {
            text.contains(SEPARATORS) && text.split(SEPARATORS).map(str::trim).any(is_value)
        };
        program.tested_texts().iter().any(is_list).then_some((
            "has several values in one pair of quotes, so it is one text and matches none of them",
            "Give each value its own quotes, as in \"a\", \"b\".",
        ))
    }

    /// `"5"` among numbers, or `"true"` among booleans.
    fn value_in_quotes(&self, program: &Program) -> Option<Words> {
        let Some(Value::String(text)) = program.as_literal() else { return None };
        let text = text.trim();
        let (seems_one, says) = match self.gives.as_ref()? {
            Type::Number => {
                (text.parse::<Decimal>().is_ok(), "is a text in a column of numbers, and stays one")
            }
            Type::Boolean => (
                ["true", "false"].iter().any(|it| text.eq_ignore_ascii_case(it)),
                "is a text in a column of booleans, and stays one",
            ),
            _ => return None,
        };
        let hint = "Write numbers, true and false without quotes, and null for no value.";
        (seems_one || self.is_declared).then_some((says, hint))
    }
}

impl<'a> Reader<'_, 'a> {
    /// Completes the inputs of a table that was read without an error, and reports on its columns.
    pub(crate) fn columns(&mut self, table: &mut Table, (node, spot): At<'a>) {
        for (at, (input, source)) in
            table.inputs.iter_mut().zip(children(node, "input")).enumerate()
        {
            let mut cells = table.rules.iter().map(|rule| &rule.cells[at]);
            for cell in cells.clone() {
                let types = cell.tested_types();
                input.has_only_constants &= types.is_some();
                for kind in types.into_iter().flatten() {
                    if !input.tested.contains(&kind) {
                        input.tested.push(kind);
                    }
                }
            }
            let has_value =
                expression_of_input(source).is_some() || variable_of_input(source).is_some();
            if !has_value && cells.any(|cell| cell.needs_input()) {
                let spot = self.context.spot(source).or(spot);
                let message = "This input has no expression, but its cells test one.";
                let hint = "Say what is looked up: the name of a variable, or another expression.";
                self.context.report(rules::INPUT_EXPRESSION_MISSING, spot, message, hint);
            }
        }
        let read = table.inputs.iter().flat_map(|input| input.expression.names());
        let read: BTreeSet<&str> = read.map(|name| &**name).chain([juel::INPUT, "?"]).collect();
        let rows: Vec<Node<'a, 'a>> = children(node, "rule").collect();
        for column in self.columns_of(table, node) {
            let mut seen = BTreeSet::new();
            for (rule, program) in &column.texts {
                if program.language() == Language::Feel && seen.insert(program.source()) {
                    let (row, (name, at)) = (rows[*rule], column.entry);
                    let entry = children(row, name).nth(at).unwrap_or(row);
                    self.doubt(program, (&column, &read), [entry, row], spot);
                }
            }
        }
    }

    fn columns_of<'t>(&mut self, table: &'t Table, node: Node<'a, 'a>) -> Vec<Column<'t>> {
        let is_word = |kind: &Type| matches!(kind, Type::Any | Type::String | Type::Boolean);
        let rules = || table.rules.iter().enumerate();
        let mut columns = Vec::new();
        for (at, input) in table.inputs.iter().enumerate() {
            let texts = rules().filter_map(|(index, it)| Some((index, it.cells[at].program()?)));
            let takes_words = is_word(&input.kind) && input.tested.iter().all(is_word);
            let column = Column::new(("inputEntry", at), texts.collect());
            let tested = column.texts.iter().flat_map(|(_, it)| it.tested_texts()).collect();
            columns.push(Column { takes_words, tested, ..column });
        }
        for (at, output) in children(node, "output").enumerate() {
            let texts: Vec<_> = rules().map(|(index, it)| (index, &it.outputs[at])).collect();
            let kind =
                attribute(output, "typeRef").and_then(|it| self.types.resolve(self.file, it));
            let has = |is_one: fn(&Value) -> bool| {
                texts.iter().any(|(_, it)| it.as_constant().as_ref().is_some_and(is_one))
            };
            let numbers = has(|it| matches!(it, Value::Number(_))).then_some(Type::Number);
            let booleans = has(|it| matches!(it, Value::Bool(_))).then_some(Type::Boolean);
            let takes_words = kind.as_ref().is_none_or(is_word) && numbers.is_none();
            let declared = kind.filter(|it| *it != Type::Any);
            let (is_declared, gives) = (declared.is_some(), declared.or(numbers).or(booleans));
            let column = Column::new(("outputEntry", at), texts);
            columns.push(Column { takes_words, gives, is_declared, ..column });
        }
        columns
    }

    /// Gives a notice for the first probable mistake in a text. `read` has the names that the table
    /// reads anyway.
    fn doubt(
        &mut self,
        program: &Program,
        (column, read): (&Column<'_>, &BTreeSet<&str>),
        [entry, row]: [Node<'a, 'a>; 2],
        table: Spot<'a>,
    ) {
        let is_quoteless = |names: &Vec<&str>| {
            let is_known = |name: &&str| self.context.names.has(name) || read.contains(name);
            column.takes_words && !names.iter().any(is_known)
        };
        let (rule, (says, hint)) = match column.slip(program) {
            Some(words) => (rules::CELL_MISWRITTEN, words),
            None if program.bare_words().iter().any(is_quoteless)
                && !self.context.names.has(program.source()) =>
            {
                let says = "has no quotes, so it reads a variable, which is null if it is missing";
                let hint = "Put a text in double quotes, and write true and false in lower case. If \
                            a variable is meant, declare it as input data.";
                (rules::QUOTES_MISSING, (says, hint))
            }
            None => return,
        };
        let spot = self.context.spot(entry).or(self.context.spot(row).or(table));
        self.context.report(rule, spot, format!("{} {says}.", shown(program.source())), hint);
    }
}

fn words(slip: Slip) -> Words {
    match slip {
        Slip::Comma => (
            "has a comma, which ends the number and begins another test",
            "Write numbers as in 5000 or 0.5. Put a blank behind a comma between two tests.",
        ),
        Slip::Dot { .. } => (
            "has a dot, which begins the fraction of a number and does not separate thousands",
            "Write five thousand as 5000. Write a fraction with more or fewer than three digits.",
        ),
        Slip::Unequal => (
            "asks for one test or the other, so every value passes",
            "Write not(\"a\", \"b\") for a value that is none of them.",
        ),
        Slip::Day => ("is a calculation", "Write a date as in date(\"2026-01-31\")."),
        Slip::Dash => {
            ("is a subtraction", "Write a range as in [5000..9999], and a text in quotes.")
        }
        Slip::Pair => (
            "is a list of two numbers, without those between them",
            "Write a range as in [5000..9999], or two values without the brackets.",
        ),
        Slip::Either => (
            "asks for one test or the other, so every number passes",
            "Write a range as in [5000..10000).",
        ),
        Slip::Backwards => ("ends before it starts, so nothing passes", "Put the lower end first."),
    }
}
