//! Compiles the `.proto` files to Rust, without any outside program, and says of every request which
//! method it is for.

use std::error::Error;
use std::fmt::Write as _;
use std::path::{Path, PathBuf};

use protox::prost_reflect::prost::Message as _;
use protox::prost_reflect::{
    DescriptorPool, DynamicMessage, MessageDescriptor, MethodDescriptor, Value,
};

fn main() -> Result<(), Box<dyn Error>> {
    println!("cargo::rerun-if-changed=quorate");
    println!("cargo::rerun-if-changed=google");
    let folder = Path::new("quorate/v1");
    let files = std::fs::read_dir(folder)?.map(|file| file.map(|it| folder.join(it.file_name())));
    let mut files: Vec<PathBuf> = files.collect::<Result<_, _>>()?;
    files.sort();
    let mut compiler = protox::Compiler::new(["."])?;
    compiler.include_imports(true).include_source_info(true).open_files(files)?;
    let out = PathBuf::from(std::env::var("OUT_DIR")?);
    std::fs::write(out.join("descriptors.bin"), descriptors(&compiler)?)?;
    std::fs::write(out.join("requests.rs"), calls(&compiler.descriptor_pool())?)?;
    let mut config = prost_build::Config::new();
    config.enable_type_names();
    // Nodes hand replies on to each other in an encoding of their own.
    config.type_attribute(".quorate", "#[derive(serde::Serialize, serde::Deserialize)]");
    // A field that a node of an older release does not send gets its default.
    config.message_attribute(".quorate", "#[serde(default)]");
    config.compile_fds(compiler.file_descriptor_set())?;
    // Others serve this one, so it is no part of the API.
    prost_build::compile_fds(protox::compile(["quorate/handler/v1/handler.proto"], ["."])?)?;
    Ok(())
}

/// The descriptors with their comments. Every start of the program reads them, so the places without a comment are
/// left out.
fn descriptors(compiler: &protox::Compiler) -> Result<Vec<u8>, Box<dyn Error>> {
    // The types of descriptors would leave our options out.
    let set = compiler.descriptor_pool().get_message_by_name("google.protobuf.FileDescriptorSet");
    let set = set.ok_or("no file imports descriptor.proto")?;
    let mut set = DynamicMessage::decode(set, &compiler.encode_file_descriptor_set()[..])?;
    let files = list(&mut set, "file").into_iter().flatten().filter_map(Value::as_message_mut);
    let infos =
        files.filter_map(|it| it.get_field_by_name_mut("source_code_info")?.as_message_mut());
    let has_comment =
        |place: &DynamicMessage| place.fields().any(|it| it.0.name().ends_with("comments"));
    for places in infos.filter_map(|it| list(it, "location")) {
        places.retain(|it| it.as_message().is_some_and(has_comment));
    }
    Ok(set.encode_to_vec())
}

fn list<'m>(of: &'m mut DynamicMessage, name: &str) -> Option<&'m mut Vec<Value>> {
    of.get_field_by_name_mut(name)?.as_list_mut()
}

/// What every request says of itself. Methods that are another name of one, and those that answer with
/// a stream, have none.
fn calls(pool: &DescriptorPool) -> Result<String, Box<dyn Error>> {
    let mut code = String::new();
    for method in pool.services().flat_map(|service| service.methods().collect::<Vec<_>>()) {
        if has_option(&method, "same_as") == has_option(&method, "needs") {
            return Err(format!(
                "{} must say which right it needs, with the option `needs`, or be a second name",
                method.full_name()
            )
            .into());
        }
        if !has_option(&method, "same_as") && !method.is_server_streaming() {
            call(&mut code, &method)?;
        }
    }
    Ok(code)
}

fn call(code: &mut String, method: &MethodDescriptor) -> std::fmt::Result {
    let (input, output) = (method.input(), method.output());
    let (service, name) = (method.parent_service(), method.name());
    writeln!(code, "impl ApiRequest for v1::{} {{", input.name())?;
    writeln!(code, "    type Reply = v1::{};", output.name())?;
    writeln!(code, "    const PATH: &'static str = \"/{}/{name}\";", service.full_name())?;
    writeln!(code, "    const IS_SLOW: bool = {};", has_option(method, "slow"))?;
    if has(&input, "act") {
        writeln!(
            code,
            "    fn request_id(&mut self) -> Option<&mut Option<String>> {{ \
                Some(&mut self.act.get_or_insert_default().request_id) }}
    fn asked_ack_token(&self) -> Option<String> {{ self.act.as_ref()?.ack_token.clone() }}
    fn is_dry_run(&self) -> bool {{ self.act.as_ref().is_some_and(|act| act.dry_run) }}
    fn known_version(&self) -> Option<u64> {{ self.act.as_ref()?.known_version }}
    fn asked_view(&self) -> i32 {{ self.act.as_ref().map_or(0, |act| act.view) }}"
        )?;
    } else if has(&input, "request_id") {
        writeln!(
            code,
            "    fn request_id(&mut self) -> Option<&mut Option<String>> {{ Some(&mut self.request_id) }}"
        )?;
    }
    if has(&input, "freshness") {
        writeln!(
            code,
            "    fn freshness(&mut self) -> Option<&mut v1::Freshness> {{ \
                Some(self.freshness.get_or_insert_default()) }}"
        )?;
    }
    if has(&input, "dry_run") {
        writeln!(code, "    fn is_dry_run(&self) -> bool {{ self.dry_run }}")?;
    }
    if has(&input, "view") {
        writeln!(code, "    fn asked_view(&self) -> i32 {{ self.view }}")?;
    }
    if has(&input, "ack_token") {
        writeln!(
            code,
            "    fn asked_ack_token(&self) -> Option<String> {{ self.ack_token.clone() }}"
        )?;
    }
    if let Some(person) = person(&input) {
        writeln!(code, "    fn person(&mut self) -> Option<NamedPerson<'_>> {{ {person} }}")?;
    }
    if has(&input, "wait_ms") {
        writeln!(code, "    fn wait_ms(&self) -> u64 {{ self.wait_ms }}")?;
    }
    writeln!(code, "}}")
}

fn has(of: &MessageDescriptor, name: &str) -> bool {
    of.get_field_by_name(name).is_some()
}

fn has_option(method: &MethodDescriptor, name: &str) -> bool {
    method.options().extensions().any(|(option, _)| option.name() == name)
}

/// The code that finds the person in whose name a request is made.
fn person(input: &MessageDescriptor) -> Option<String> {
    let field = ["act", "operator", "user", "initiator"]
        .iter()
        .find_map(|it| input.get_field_by_name(it))?;
    let operator = "operator.get_or_insert_default(); Some((&mut it.user, Some(&mut it.groups)))";
    let groups = if has(input, "groups") { "Some(&mut self.groups)" } else { "None" };
    Some(match field.name() {
        "act" => format!("let it = self.act.get_or_insert_default().{operator}"),
        "operator" => format!("let it = self.{operator}"),
        name if field.supports_presence() => {
            format!("Some((self.{name}.get_or_insert_default(), {groups}))")
        }
        name => format!("Some((&mut self.{name}, {groups}))"),
    })
}
