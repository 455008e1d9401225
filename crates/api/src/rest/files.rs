//! The operations that receive files: deployments, imports of people and departments, and uploads.
//! They accept the file itself as the body. Deployments also accept JSON, and a form with several
//! files.

use axum::extract::{FromRequest, Multipart, Request};
use proto::json;
use proto::reflect::{DynamicMessage, MethodDescriptor, Value};
use proto::v1;
use serde_json::json;
use tonic::Status;

use super::{bytes, invalid, is_of_type, members};
use crate::check;
use crate::error::{ApiError, UNSUPPORTED_MEDIA_TYPE};
use crate::export::WORKBOOK;

/// Media types of a ZIP archive. The last one leaves it to the content.
const ARCHIVES: [&str; 3] =
    ["application/zip", "application/x-zip-compressed", "application/octet-stream"];
/// Media types of a table. Browsers on Windows give the third to CSV.
const TABLES: [&str; 4] =
    ["text/csv", "text/tab-separated-values", "application/vnd.ms-excel", WORKBOOK];
/// Media type of JSON lines.
const LINES: &str = "application/x-ndjson";

/// Largest body of an operation that receives files. None for all others.
pub(crate) fn file_bytes_max(path: &str) -> Option<usize> {
    match path.rsplit('/').next()? {
        "Deploy" => Some(check::MODEL_BYTES_MAX),
        "ImportDirectory" => Some(check::DIRECTORY_BYTES_MAX),
        "ImportLines" => Some(check::IMPORT_BYTES_MAX),
        "PutFile" => Some(engine::UPLOAD_BYTES_MAX),
        _ => None,
    }
}

/// Turns such a request into its message.
pub(super) async fn read(
    method: &MethodDescriptor,
    request: Request,
    query: Vec<(String, String)>,
    bytes_max: usize,
) -> Result<DynamicMessage, Status> {
    let mut message = DynamicMessage::new(method.input());
    if method.name() == "Deploy" {
        let name = named(&mut message, query)?;
        models(&mut message, request, name, bytes_max).await?;
        return Ok(message);
    }
    if method.name() == "PutFile" {
        if let Some((name, _)) = query.first() {
            return Err(invalid(format!("leave out {name}; the body is all that a file has")));
        }
        message.set_field_by_name("content", Value::Bytes(bytes(request, bytes_max).await?));
        return Ok(message);
    }
    if method.name() == "ImportLines" {
        return lines(message, request, &query, bytes_max).await;
    }
    let format = if is_of_type(&request, &["application/json"]) {
        "json"
    } else if is_of_type(&request, &TABLES) || is_of_type(&request, &ARCHIVES) {
        "csv"
    } else {
        let message = "send JSON with Content-Type: application/json, CSV with text/csv, or a workbook \
            with application/octet-stream";
        return Err(ApiError::new(UNSUPPORTED_MEDIA_TYPE, message).into());
    };
    json::put(&mut message, "format", format).map_err(invalid)?;
    for (name, text) in &query {
        json::put(&mut message, name, text).map_err(invalid)?;
    }
    let content = bytes(request, bytes_max).await?;
    message.set_field_by_name("content", Value::Bytes(content));
    Ok(message)
}

/// The request of an import. Its body is the message in JSON, or the lines themselves.
async fn lines(
    mut message: DynamicMessage,
    request: Request,
    query: &[(String, String)],
    bytes_max: usize,
) -> Result<DynamicMessage, Status> {
    if is_of_type(&request, &["application/json"]) {
        json::fill(&mut message, members(request, bytes_max).await?).map_err(invalid)?;
    } else if is_of_type(&request, &[LINES, "application/jsonl"]) {
        message.set_field_by_name("content", Value::Bytes(bytes(request, bytes_max).await?));
    } else {
        let message = format!("send the lines with Content-Type: {LINES}, or a request in JSON");
        return Err(ApiError::new(UNSUPPORTED_MEDIA_TYPE, message).into());
    }
    for (name, text) in query {
        json::put(&mut message, name, text).map_err(invalid)?;
    }
    Ok(message)
}

/// The name of the file in the body, if the query string has one. All other parameters are fields
/// of the message.
fn named(
    message: &mut DynamicMessage,
    query: Vec<(String, String)>,
) -> Result<Option<String>, Status> {
    let mut found = None;
    for (name, text) in query {
        if name != "resource" {
            json::put(message, &name, &text).map_err(invalid)?;
        } else if found.replace(text).is_some() {
            return Err(invalid("resource stands there twice; send resource=NAME once"));
        }
    }
    Ok(found)
}

async fn models(
    message: &mut DynamicMessage,
    request: Request,
    name: Option<String>,
    bytes_max: usize,
) -> Result<(), Status> {
    let is_form = is_of_type(&request, &["multipart/form-data"]);
    let is_json = is_of_type(&request, &["application/json"]);
    // A form of Camunda is JSON itself.
    let is_json_file = is_json && name.as_ref().is_some_and(|it| it.ends_with(".form"));
    if name.is_some() && !is_json_file && (is_form || is_json) {
        let message = "these files have their own names; leave out resource, or send the file \
            itself with Content-Type: application/xml";
        return Err(invalid(message));
    }
    let files = if is_form {
        parts(request, bytes_max).await?
    } else if is_json && !is_json_file {
        return json::fill(message, members(request, bytes_max).await?).map_err(invalid);
    } else if is_json_file
        || is_of_type(&request, &["application/xml", "text/xml"])
        || is_of_type(&request, &ARCHIVES)
    {
        let name = name.ok_or_else(|| invalid("name the file: /v1/definitions?resource=NAME"))?;
        vec![v1::Resource { name, content: bytes(request, bytes_max).await?.into() }]
    } else {
        let message = "the body must be a BPMN or DMN file, sent with Content-Type: application/xml, \
            a ZIP archive of them, with application/zip, \
            several in JSON, with application/json, or several in a form, with multipart/form-data";
        return Err(ApiError::new(UNSUPPORTED_MEDIA_TYPE, message).into());
    };
    let files = files.iter().map(|file| Value::Message(json::dynamic(file)));
    message.set_field_by_name("resources", Value::List(files.collect()));
    Ok(())
}

/// The files of a form.
async fn parts(request: Request, bytes_max: usize) -> Result<Vec<v1::Resource>, Status> {
    let broken = |error: String| invalid(format!("the form could not be read: {error}"));
    let (head, body) = request.into_parts();
    let body = bytes(Request::from_parts(head.clone(), body), bytes_max).await?;
    let form = Multipart::from_request(Request::from_parts(head, body.into()), &()).await;
    let mut form = form.map_err(|error| broken(error.to_string()))?;
    let mut found = Vec::new();
    while let Some(part) = form.next_field().await.map_err(|error| broken(error.to_string()))? {
        let Some(name) = part.file_name().map(str::to_owned) else {
            let part = part.name().unwrap_or_default().to_owned();
            return Err(invalid(format!("part {part:?} of the form is no file with a name")));
        };
        let content = part.bytes().await.map_err(|error| broken(error.to_string()))?;
        found.push(v1::Resource { name, content: content.into() });
    }
    Ok(found)
}

/// Adds these body types to the description of the API.
pub(super) fn describe(description: &mut serde_json::Value) {
    let text = json!({ "schema": { "type": "string" } });
    let files = json!({ "type": "array", "items": { "type": "string", "format": "binary" } });
    let form =
        json!({ "title": "DeployParts", "type": "object", "properties": { "files": files } });
    let resource = json!({ "name": "resource", "in": "query", "schema": { "type": "string" },
        "description": "Name of the file, if the body is the file itself" });
    let deploy = &mut description["paths"]["/v1/definitions"]["post"];
    let dry_run = json!({ "name": "dry_run", "in": "query", "schema": { "type": "boolean" },
        "description": "Answers as the deployment would, with every finding, and stores nothing" });
    deploy["parameters"] = json!([resource, dry_run]);
    deploy["requestBody"]["content"]["application/xml"] = text.clone();
    let binary = json!({ "schema": { "type": "string", "format": "binary" } });
    deploy["requestBody"]["content"]["application/zip"] = binary.clone();
    // Without the second, openapi-generator imports a class for the form that it does not write.
    for media in ["multipart/form-data", "multipart/form-data; charset=utf-8"] {
        deploy["requestBody"]["content"][media] = json!({ "schema": form });
    }

    description["paths"]["/v1/import"]["post"]["requestBody"]["content"][LINES] = text.clone();

    let import = &mut description["paths"]["/v1/directory"]["post"];
    let parameter = |name: &str, of: &str, about: &str| json!({ "name": name, "in": "query", "schema": { "type": of }, "description": about });
    let mut removes_max =
        parameter("removes_max", "integer", "How many `replace` may remove, if more than a tenth");
    removes_max["schema"]["format"] = "int32".into();
    import["parameters"] = json!([
        parameter("replace", "boolean", "Removes whoever and whatever is not in the file"),
        removes_max,
        resource,
        parameter("dry_run", "boolean", "Lists what the import would change, and changes nothing"),
    ]);
    let list = |of: &str| {
        let one = json!({ "$ref": format!("#/components/schemas/{of}") });
        json!({ "type": "array", "items": one })
    };
    let ids = json!({ "type": "array", "items": { "type": "string" } });
    let document = json!({ "title": "ImportDirectoryBody", "type": "object", "properties": {
        "operator": { "$ref": "#/components/schemas/Operator" },
        "replace": { "type": "boolean" },
        "people": list("Person"),
        "departments": list("Department"),
        "removed_people": ids,
        "removed_departments": ids,
        "calendar": { "$ref": "#/components/schemas/Calendar" },
    } });
    import["requestBody"]["content"] =
        json!({ "application/json": { "schema": document }, "text/csv": text, WORKBOOK: binary });
}
