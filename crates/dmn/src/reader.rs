//! The reader of one file. It knows the names of the file and collects what is compiled.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use expr::{Program, Type};

use crate::cell::Cell;
use crate::dialect::{At, Context, Spot, child, shown, text_of};
use crate::model::{Expression, ExpressionIndex, Function, FunctionIndex};
use crate::rules;
use crate::text::Texts;
use crate::types::Types;

/// The compiled expressions and functions of all files of an import.
#[derive(Default)]
pub(crate) struct Compiled {
    pub(crate) expressions: Vec<Expression>,
    pub(crate) functions: Vec<Function>,
}

/// The reader of one file.
pub(crate) struct Reader<'c, 'a> {
    pub(crate) context: &'c mut Context<'a>,
    pub(crate) types: &'c mut Types<'a>,
    pub(crate) compiled: &'c mut Compiled,
    /// The number of the file.
    pub(crate) file: usize,
    pub(crate) texts: Texts,
    /// The functions that the file's texts can call, by the names that they use.
    pub(crate) functions: BTreeMap<String, FunctionIndex>,
    /// Names that were read since the outermost boxed function began.
    pub(crate) reads: BTreeSet<Arc<str>>,
    /// How many nested expressions are being read.
    pub(crate) open_levels: usize,
}

impl<'a> Reader<'_, 'a> {
    pub(crate) fn add(&mut self, expression: Expression) -> ExpressionIndex {
        let index = u32::try_from(self.compiled.expressions.len()).unwrap_or(u32::MAX);
        self.compiled.expressions.push(expression);
        ExpressionIndex(index)
    }

    /// The FEEL expression in the `text` of `node`. An empty text is null. `None` after a problem.
    pub(crate) fn text(&mut self, at: At<'a>) -> Option<Program> {
        let program = self.texts.expression(self.context, at)?;
        self.reads.extend(program.names().iter().cloned());
        Some(program)
    }

    /// Parses `text` as a FEEL expression. It was made from the text of `node`. `None` after a
    /// problem.
    pub(crate) fn part(&mut self, at: At<'a>, text: &str) -> Option<Program> {
        let program = self.texts.part(self.context, at, text)?;
        self.reads.extend(program.names().iter().cloned());
        Some(program)
    }

    /// The unary tests in the `text` of `node`. `None` after a problem.
    pub(crate) fn cell(&mut self, at: At<'a>) -> Option<Cell> {
        let cell = self.texts.cell(self.context, at)?;
        self.reads.extend(cell.program().into_iter().flat_map(Program::names).cloned());
        Some(cell)
    }

    /// The items of a loop. The text may be a range. FEEL makes a list of a range only inside
    /// `for`.
    pub(crate) fn domain(&mut self, (node, owner): At<'a>) -> Option<ExpressionIndex> {
        let literal = child(node, "in").and_then(|holder| child(holder, "literalExpression"));
        let text = literal.and_then(|literal| child(literal, "text")).map(text_of);
        if let (Some(literal), Some(text)) = (literal, text)
            && text.contains("..")
        {
            let source = format!("for item in {text} return item");
            let program = self.part((literal, owner), &source)?;
            return Some(self.add(Expression::Literal(program)));
        }
        self.inside(node, "in", owner)
    }

    /// The type that a reference names. An unknown type is reported and allows any value.
    pub(crate) fn declared(&mut self, type_ref: &str, spot: Spot<'_>) -> Type {
        self.types.resolve(self.file, type_ref).unwrap_or_else(|| {
            let message = format!("There is no type {}.", shown(type_ref));
            let hint = "Name a type of FEEL, such as number, or an item definition.";
            self.context.report(rules::TYPE_UNKNOWN, spot, message, hint);
            Type::Any
        })
    }

    /// Adds the type that a reference names to an expression.
    pub(crate) fn typed(
        &mut self,
        inner: ExpressionIndex,
        type_ref: Option<&str>,
        spot: Spot<'_>,
    ) -> ExpressionIndex {
        let Some(type_ref) = type_ref else { return inner };
        let kind = match self.declared(type_ref, spot) {
            Type::Any => return inner,
            // Many files give a table with a list of results the type of one result.
            kind @ Type::List(_) => kind,
            kind if self.gives_list(inner) => Type::List(Arc::new(kind)),
            kind => kind,
        };
        self.add(Expression::Typed { inner, kind })
    }

    /// True if the expression is a table with one result for each matching rule.
    fn gives_list(&self, index: ExpressionIndex) -> bool {
        let mut expression = &self.compiled.expressions[index.0 as usize];
        while let Expression::Typed { inner, .. } = expression {
            expression = &self.compiled.expressions[inner.0 as usize];
        }
        matches!(expression, Expression::Table(table) if table.hit_policy.gives_list())
    }
}
