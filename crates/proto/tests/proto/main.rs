//! The list of all operations. It only changes if somebody means it.

use std::collections::BTreeSet;

use proto::http;

#[test]
fn every_operation_is_there() {
    let known: BTreeSet<String> =
        include_str!("../operations.txt").lines().map(str::to_owned).collect();
    let name = |of: &proto::reflect::MethodDescriptor| {
        format!("{}.{}", of.parent_service().name(), of.name())
    };
    let methods = http::methods().map(|method| name(&method));
    let routes = http::routes().iter().map(|route| format!("{} {}", route.verb, route.path));
    let found: BTreeSet<String> = methods.chain(routes).collect();
    let gone: Vec<&String> = known.difference(&found).collect();
    let new: Vec<&String> = found.difference(&known).collect();
    assert!(gone.is_empty(), "operations are gone: {gone:#?}");
    assert!(new.is_empty(), "add the new operations to operations.txt: {new:#?}");
}
