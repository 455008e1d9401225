//! Follows the name of a variable through the mappings of a call.

use bpmn::{ElementIndex, ElementKind, Mapping};

use super::own_values::{inputs_of, outputs_of};
use crate::account::{called, locals};
use crate::model::{self, Model};

/// The names under which a called instance gets a variable, or something made of it.
pub(crate) fn handed(model: &Model, element: ElementIndex, name: &str) -> Vec<String> {
    let source = model.definition().element(element);
    let ElementKind::CallActivity(call) = &source.kind else { return Vec::new() };
    let mut names = vec![name.to_owned()];
    let mut found = Vec::from_iter(call.all_in.then(|| name.to_owned()));
    let gets_locals = call.all_in || call.own.hands_over;
    let item = locals::item_of(model, element, name);
    names.extend(item.cloned());
    found.extend(item.filter(|_| gets_locals).cloned());
    let locals = source.extras().inputs.iter().map(|it| (it, gets_locals));
    let given = call.own.inputs.iter().chain(&call.inputs).map(|it| (it, true));
    for (mapping, goes_in) in locals.chain(given) {
        let mut read = model.read_by_mappings(std::slice::from_ref(mapping));
        if read.any(|it| names.iter().any(|name| **it == **name)) {
            names.extend(mapping.target.first().cloned());
            found.extend(mapping.target.first().filter(|_| goes_in).cloned());
        }
    }
    found
}

/// The name under which a call or a sub-process hands a variable in as it is, if that is another.
pub(in crate::account) fn renamed<'m>(
    model: &'m Model,
    element: ElementIndex,
    name: &str,
) -> Option<&'m str> {
    let source = model.definition().element(element);
    let mut all = inputs_of(source);
    let copy = all.find(|it| is_plain_copy(model, it, name) && it.target[0] != name)?;
    Some(&copy.target[0])
}

/// The name that a caller has for a variable of the called process, if the call hands it in or back as it is.
pub(in crate::account) fn outer_name<'m>(
    model: &'m Model,
    element: ElementIndex,
    inner: &'m str,
) -> Option<&'m str> {
    let source = model.definition().element(element);
    let ElementKind::CallActivity(call) = &source.kind else { return None };
    let (mut name, mut is_shared) = (inner, call.all_in);
    for mapping in Vec::from_iter(inputs_of(source)).into_iter().rev() {
        if mapping.target.first().is_some_and(|it| it == name) {
            let mut read = model.read_by_mappings(std::slice::from_ref(mapping));
            name = read.find(|it| is_plain_copy(model, mapping, it))?;
            is_shared = true;
        }
    }
    if is_shared {
        return Some(name);
    }
    let mut outputs = outputs_of(source);
    let back = outputs.find(|it| is_plain_copy(model, it, inner));
    back.map(|it| it.target[0].as_str()).or(called::takes_all(source, call).then_some(inner))
}

/// True if a called instance gets a variable with its name and its value.
pub(crate) fn gets_as_it_is(model: &Model, call: ElementIndex, name: &str) -> bool {
    outer_name(model, call, name) == Some(name)
        && handed(model, call, name).iter().any(|it| it == name)
}

/// True if a call hands a variable back with its name and its value, and has made nothing else of it on the way in.
pub(crate) fn is_shared(model: &Model, element: ElementIndex, name: &str) -> bool {
    let source = model.definition().element(element);
    let ElementKind::CallActivity(call) = &source.kind else { return false };
    let is_back =
        match outputs_of(source).filter(|it| it.target.first().is_some_and(|it| it == name)).last()
        {
            Some(it) => is_plain_copy(model, it, name),
            None => called::takes_all(source, call) && model::locals(source).all(|it| it != name),
        };
    is_back
        && outer_name(model, element, name) == Some(name)
        && handed(model, element, name).iter().all(|it| it == name)
}

fn is_plain_copy(model: &Model, mapping: &Mapping, name: &str) -> bool {
    mapping.target.len() == 1 && model.copies(mapping, name)
}
