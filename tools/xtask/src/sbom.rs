//! Prints the crates that the program is built from, as CycloneDX.

use std::collections::BTreeSet;
use std::path::Path;

use cargo_metadata::{DependencyKind, MetadataCommand, PackageId};
use serde_json::{Value, json};

pub(crate) fn run(root: &Path) -> Result<(), String> {
    let options = [
        "--locked".to_owned(),
        format!("--filter-platform={}-unknown-linux-gnu", std::env::consts::ARCH),
    ];
    let all = MetadataCommand::new()
        .current_dir(root)
        .other_options(options)
        .exec()
        .map_err(|error| error.to_string())?;
    let graph = all.resolve.as_ref().ok_or("cargo names no dependencies")?;
    let program = &all
        .workspace_packages()
        .into_iter()
        .find(|it| it.name == "node")
        .ok_or("there is no crate node")?
        .id;
    let uses = |id| {
        graph[id]
            .deps
            .iter()
            .filter(|it| it.dep_kinds.iter().any(|it| it.kind != DependencyKind::Development))
            .map(|it| &it.pkg)
    };
    let (mut todo, mut found) = (vec![program], BTreeSet::new());
    while let Some(id) = todo.pop() {
        todo.extend(uses(id).filter(|it| found.insert(*it)));
    }
    let name = |id: &PackageId| format!("{}@{}", all[id].name, all[id].version);
    let component = |id: &PackageId| {
        let it = &all[id];
        let licenses = Value::from_iter(
            it.license.iter().map(|it| json!({"expression": it.replace('/', " OR ")})),
        );
        let mut component = json!({"type": "library", "bom-ref": name(id), "name": it.name, "version": it.version, "licenses": licenses});
        // Our own crates are in no registry, where others may have their names.
        if it.source.is_some() {
            component["purl"] = format!("pkg:cargo/{}", name(id).replace('+', "%2B")).into();
        }
        component
    };
    let edges = |id| json!({"ref": name(id), "dependsOn": Value::from_iter(uses(id).map(name))});
    let document = json!({
        "bomFormat": "CycloneDX",
        "specVersion": "1.5",
        "version": 1,
        "metadata": {"component": {"type": "application", "bom-ref": name(program), "name": "quorate", "version": all[program].version}},
        "components": Value::from_iter(found.iter().copied().map(component)),
        "dependencies": Value::from_iter(found.iter().copied().chain([program]).map(edges)),
    });
    println!("{document:#}");
    Ok(())
}
