//! Every method of the API with its HTTP paths, as read from the `.proto` files.

use std::sync::LazyLock;

use prost_reflect::{DescriptorPool, DynamicMessage, Kind, MethodDescriptor, Value};

/// The descriptors of every `.proto` file.
pub static POOL: LazyLock<DescriptorPool> = LazyLock::new(|| {
    DescriptorPool::decode(crate::DESCRIPTORS).expect("the build of this crate wrote them")
});

/// The protobuf number of the idempotency level "no side effects".
const NO_SIDE_EFFECTS: i32 = 1;

/// A way to reach a method over HTTP.
#[derive(Debug, Clone)]
pub struct Route {
    /// The method.
    pub method: MethodDescriptor,
    /// `GET`, `POST`, `PUT` or `DELETE`.
    pub verb: &'static str,
    /// The path, with the names of fields in braces.
    pub path: String,
    /// True if the fields that are not in the path come in the body.
    pub has_body: bool,
    /// Number of this route among the routes of its method, from 0.
    pub number: usize,
}

impl Route {
    /// Names of the fields in the path, in order.
    #[must_use]
    pub fn fields(&self) -> Vec<&str> {
        let parts = self.path.split('/');
        parts.filter_map(|part| part.strip_prefix('{')?.strip_suffix('}')).collect()
    }
}

/// True if the method changes nothing.
#[must_use]
pub fn only_reads(method: &MethodDescriptor) -> bool {
    let level =
        method.options().get_field_by_name("idempotency_level").map(|it| it.as_enum_number());
    level.flatten() == Some(NO_SIDE_EFFECTS)
}

/// The name of a method in metrics and in the description, such as `complete_task`.
#[must_use]
pub fn name_of(method: &str) -> String {
    let mut name = String::new();
    for letter in method.chars() {
        if letter.is_uppercase() && !name.is_empty() {
            name.push('_');
        }
        name.extend(letter.to_lowercase());
    }
    name
}

/// Codes that every method may answer with.
pub const CODES: [&str; 13] = [
    "INVALID_ARGUMENT",
    "TOO_LARGE",
    "UNAUTHENTICATED",
    "NOT_AUTHORIZED",
    "UNAVAILABLE",
    "OVERLOADED",
    "NOT_LEADER",
    "NODE_NOT_READY",
    "DISK_FULL",
    "INSTANCE_QUARANTINED",
    "NOT_STORABLE",
    "LEVEL_TOO_LOW",
    "INTERNAL",
];

/// Codes of the refusals of a method, without [`CODES`].
#[must_use]
pub fn refusals(method: &MethodDescriptor) -> Vec<String> {
    let mut codes = words(method.options(), "refuses");
    for field in method.input().fields() {
        if let Kind::Message(of) = field.kind() {
            codes.extend(words(of.options(), "leads_to"));
        }
    }
    codes
}

/// The method with a name such as `CompleteTask` or `ListService.ListDone`. If a method
/// and its second name in another service are called the same, the first is found.
///
/// # Errors
/// If there is no such method or there are several. The text says what to write.
pub fn find(name: &str) -> Result<MethodDescriptor, String> {
    let (service, method) = name.rsplit_once('.').unwrap_or(("", name));
    let is_meant = |it: &MethodDescriptor| {
        it.name() == method && (service.is_empty() || it.parent_service().name() == service)
    };
    let names = |found: &[MethodDescriptor]| {
        let name = |it: &MethodDescriptor| format!("{}.{}", it.parent_service().name(), it.name());
        found.iter().map(name).collect::<Vec<_>>().join(", ")
    };
    let mut found: Vec<MethodDescriptor> = methods().filter(is_meant).collect();
    if found.len() > 1 {
        found.retain(|it| same_as(it).is_none());
    }
    match found.len() {
        1 => Ok(found.remove(0)),
        0 => {
            let known: Vec<String> = methods().map(|it| it.name().to_owned()).collect();
            let hint = crate::near(method, &known).map(|near| format!("; did you mean {near}?"));
            let all: Vec<MethodDescriptor> = methods().collect();
            let hint = hint.unwrap_or_else(|| format!("; there are {}", names(&all)));
            Err(format!("there is no method {name}{hint}"))
        }
        _ => Err(format!("there are several methods {name}: {}", names(&found))),
    }
}

/// The path of a method over gRPC.
#[must_use]
pub fn path_of(method: &MethodDescriptor) -> String {
    format!("/{}/{}", method.parent_service().full_name(), method.name())
}

/// True if the answer may take much longer than others.
#[must_use]
pub fn is_slow(method: &MethodDescriptor) -> bool {
    method
        .options()
        .extensions()
        .any(|(it, value)| it.name() == "slow" && value == &Value::Bool(true))
}

/// The method that this one is a second name of.
#[must_use]
pub fn same_as(method: &MethodDescriptor) -> Option<MethodDescriptor> {
    let name = words(method.options(), "same_as").pop()?;
    methods().find(|it| it.full_name() == name)
}

/// The words in one of our own options.
fn words(options: DynamicMessage, name: &str) -> Vec<String> {
    let found = options.extensions().find(|(it, _)| it.name() == name);
    let text = found.and_then(|(_, value)| value.as_str().map(str::to_owned)).unwrap_or_default();
    text.split_whitespace().map(str::to_owned).collect()
}

/// Every method, in the order of the files.
pub fn methods() -> impl Iterator<Item = MethodDescriptor> {
    POOL.services().flat_map(|service| service.methods().collect::<Vec<_>>())
}

/// Every route, in the order of the files.
#[must_use]
pub fn routes() -> &'static [Route] {
    static ROUTES: LazyLock<Vec<Route>> =
        LazyLock::new(|| methods().flat_map(|method| routes_of(&method)).collect());
    &ROUTES
}

fn routes_of(method: &MethodDescriptor) -> Vec<Route> {
    let options = method.options();
    let Some((_, rule)) = options.extensions().find(|(it, _)| it.name() == "http") else {
        return Vec::new();
    };
    let rule = rule.as_message().expect("the option is a rule");
    let more = rule.get_field_by_name("additional_bindings").expect("a field of the rule");
    let more = more.as_list().into_iter().flatten().filter_map(Value::as_message);
    let rules = std::iter::once(rule).chain(more);
    rules.enumerate().filter_map(|(number, rule)| route(method, rule, number)).collect()
}

fn route(method: &MethodDescriptor, rule: &DynamicMessage, number: usize) -> Option<Route> {
    let verbs = [("get", "GET"), ("post", "POST"), ("put", "PUT"), ("delete", "DELETE")];
    let text = |name: &str| {
        let text = rule.get_field_by_name(name)?.as_str()?.to_owned();
        (!text.is_empty()).then_some(text)
    };
    let (verb, path) = verbs.iter().find_map(|(name, verb)| Some((*verb, text(name)?)))?;
    let has_body = text("body").is_some();
    Some(Route { method: method.clone(), verb, path, has_body, number })
}

/// The rights that open a method. One of them is enough.
#[must_use]
pub fn needs(method: &MethodDescriptor) -> Vec<String> {
    words(same_as(method).as_ref().unwrap_or(method).options(), "needs")
}
