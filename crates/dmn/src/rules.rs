//! The table of rules: id, severity and meaning of every problem that an import can find.
//!
//! Users filter by these ids, so an id is never renamed and never used again for something else.

xml::rules! {
    // The file and its XML.
    FILE_TOO_LARGE Error "dmn-file-too-large" "The file has more bytes than an import accepts."
    ENCODING_NOT_UTF8 Error "dmn-encoding-not-utf8" "The file is not UTF-8, or declares another encoding."
    DTD_NOT_ALLOWED Error "dmn-dtd-not-allowed" "The file has a document type or an entity declaration."
    XML_TOO_DEEP Error "dmn-xml-too-deep" "Elements are nested deeper than an import accepts."
    XML_TOO_MANY_ELEMENTS Error "dmn-xml-too-many-elements" "The file has more XML elements than an import accepts."
    XML_TOO_MANY_ATTRIBUTES Error "dmn-xml-too-many-attributes" "An element has more attributes than an import accepts."
    XML_TOO_MANY_NAMESPACES Error "dmn-xml-too-many-namespaces" "More namespaces are declared around an element than an import accepts."
    XML_TEXT_TOO_LONG Error "dmn-xml-text-too-long" "An attribute or a text is longer than an import accepts."
    XML_NOT_WELL_FORMED Error "dmn-xml-not-well-formed" "The file is not well-formed XML."
    NOT_DMN Error "dmn-not-dmn" "The root element is not `definitions` of DMN 1.1 to 1.5."
    NO_DECISION Notice "dmn-no-decision" "The file has no decision: it can only be imported by others."
    PROBLEMS_TOO_MANY Notice "dmn-problems-too-many" "There are more problems than the list shows."

    // Ids and names.
    ID_MISSING Error "dmn-id-missing" "A decision, input data or function has neither id nor name."
    ID_DUPLICATE Error "dmn-id-duplicate" "Two decisions, input data or functions of the file have the same id."
    ID_TOO_LONG Error "dmn-id-too-long" "An id has more bytes than an import accepts."
    NAME_MISSING Error "dmn-name-missing" "A function, a parameter, a column or a variable has no name."
    NAME_DUPLICATE Error "dmn-name-duplicate" "Two functions, parameters, entries or columns have the same name in one place."

    // The requirements graph.
    DECISIONS_TOO_MANY Error "dmn-decisions-too-many" "The file has more decisions and functions than an import accepts."
    IMPORT_MISSING Notice "dmn-import-missing" "The file imports a model that is not among the files of the deployment."
    IMPORT_NOT_EXECUTED Error "dmn-import-not-executed" "An expression takes values from a file of another kind."
    REQUIREMENT_UNKNOWN Error "dmn-requirement-unknown" "A requirement names nothing of its kind in this file or in an imported one."
    REQUIREMENT_CYCLE Error "dmn-requirement-cycle" "A decision requires itself, directly or through others."

    // Boxed expressions.
    DECISION_WITHOUT_LOGIC Notice "dmn-decision-without-logic" "A decision has no expression: its value is the variable of its name."
    LOGIC_MISSING Error "dmn-logic-missing" "A function or a part of a boxed expression has no expression."
    LOGIC_MULTIPLE Error "dmn-logic-multiple" "There are several expressions where only one is allowed."
    ELEMENT_NOT_EXECUTED Error "dmn-element-not-executed" "The element is not executed there."
    BOXED_TOO_DEEP Error "dmn-boxed-too-deep" "Boxed expressions and invoked functions nest deeper than an import accepts."
    FUNCTION_KIND_NOT_EXECUTED Error "dmn-function-kind-not-executed" "A function is written in Java or PMML."
    PARAMETER_UNKNOWN Error "dmn-parameter-unknown" "An invocation gives a parameter that the function does not have."
    RELATION_WIDTH Error "dmn-relation-width" "A row of a relation has another number of entries than there are columns."

    // FEEL.
    TYPE_UNKNOWN Notice "dmn-type-unknown" "A type is neither built into FEEL nor defined in the file. It allows any value."
    LANGUAGE_NOT_EXECUTED Error "dmn-language-not-executed" "A text is written in a language other than FEEL and JUEL."
    JUEL_NOT_EXECUTED Error "dmn-juel-not-executed" "A text is in JUEL, the Java engines' expression language, and calls Java or has a syntax error."
    NAME_UNKNOWN Notice "dmn-name-unknown" "A text reads an unknown name that is similar to a known one."
    LITERAL_INVALID Notice "dmn-literal-invalid" "The text after @ is not a date, time or duration. Its value is null."
    EXPRESSION_INVALID Error "dmn-expression-invalid" "A text is not valid FEEL."

    // Decision tables.
    ORIENTATION_NOT_EXECUTED Error "dmn-orientation-not-executed" "The decision table is a crosstab."
    HIT_POLICY_UNKNOWN Error "dmn-hit-policy-unknown" "DMN has no such hit policy."
    AGGREGATION_UNKNOWN Error "dmn-aggregation-unknown" "DMN has no such aggregation."
    AGGREGATION_NOT_ALLOWED Error "dmn-aggregation-not-allowed" "An aggregation is used with a hit policy other than COLLECT, or with several outputs."
    INPUT_EXPRESSION_MISSING Error "dmn-input-expression-missing" "An input of a decision table has neither an expression nor an `inputVariable`, but its cells test its value."
    OUTPUT_MISSING Error "dmn-output-missing" "A decision table has no output."
    OUTPUT_NAME_MISSING Error "dmn-output-name-missing" "A decision table has several outputs, and one has no name."
    RULES_TOO_MANY Error "dmn-rules-too-many" "A decision table has more rules than an import accepts."
    COLUMNS_TOO_MANY Error "dmn-columns-too-many" "A decision table, relation or function has more columns or parameters than an import accepts."
    RULE_WIDTH Error "dmn-rule-width" "A rule has another number of entries than the table has inputs or outputs."
    CELL_MISWRITTEN Notice "dmn-cell-miswritten" "A cell such as `> 5,000`, `> 5.000`, `5000-9999` or `[5000,9999]` is valid FEEL, but not the number, range, list or date that it looks like."
    QUOTES_MISSING Notice "dmn-quotes-missing" "A cell or output is a word without quotes. It reads a variable that the file does not declare."
    OUTPUT_VALUES_MISSING Notice "dmn-output-values-missing" "A table that ranks its outputs has no output values: it fails as soon as two rules match."
    INPUT_VALUES_NOT_ENFORCED Notice "dmn-input-values-not-enforced" "The table does not refuse values that are missing in the list of an input."
}
