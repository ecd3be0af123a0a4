//! Adds the parts of the OpenAPI document that the handlers' annotations cannot express, mostly for
//! client generators.

use utoipa::openapi::{
    Content, Deprecated, OpenApi, Ref, RefOr, Required, ResponseBuilder,
    header::HeaderBuilder,
    path::{Operation, ParameterBuilder, ParameterIn, PathItem},
    schema::{
        AdditionalProperties, AllOf, ArrayItems, KnownFormat, Object, ObjectBuilder, Schema,
        SchemaFormat, SchemaType, Type,
    },
};

use crate::{
    http::{confirmation, limits::MAX_KEY_BYTES},
    idempotency,
};

/// Operation ids of the writes that take an idempotency key, but have no `wait` parameter, because
/// they always wait for their commit or change only the member store. [`add_idempotency_header`]
/// recognizes all other such writes by that parameter.
const KEYED_WITHOUT_WAIT: [&str; 9] = [
    "add_token",
    "add_webhook",
    "rotate_webhook_secret",
    "create_proposal",
    "cast_ballot",
    "withdraw_proposal",
    "submit_root_statement",
    "submit_root_call",
    "submit_seal",
];

/// The deprecated parameters, each with its replacement. `proof` is not deprecated on the `/proof`
/// paths.
const DEPRECATED: [(&str, &str); 3] = [
    (
        "changed_since",
        "follow `/v1/feed`, which also reports the end of agreements and of retention periods",
    ),
    ("proof", "append `/proof` to the path"),
    ("received", "follow `/v1/feed`, which also reports erasures"),
];

/// Returns the operations of a path.
pub(super) fn operations(path: &mut PathItem) -> impl Iterator<Item = &mut Operation> {
    [&mut path.get, &mut path.post, &mut path.put, &mut path.patch, &mut path.delete]
        .into_iter()
        .flatten()
}

/// Adds the error response and the header `Idempotency-Key`, and rewrites the schemas that
/// generators misread.
pub(super) fn complete(document: &mut OpenApi) {
    let problem = ResponseBuilder::new()
        .description("Error, as a problem document (RFC 9457)")
        .content("application/problem+json", Content::new(Some(Ref::from_schema_name("Problem"))))
        .build();
    let named_schemas = &mut document.components.get_or_insert_with(Default::default).schemas;
    let unmodified_schemas = named_schemas.clone();
    let resolve = |reference: &Ref| match unmodified_schemas
        .get(reference.ref_location.rsplit('/').next()?)?
    {
        RefOr::T(Schema::Object(object)) => Some(object.clone()),
        _ => None,
    };
    named_schemas.values_mut().for_each(|it| rewrite(it, &resolve));
    for path in document.paths.paths.values_mut() {
        [&mut path.post, &mut path.put].into_iter().flatten().for_each(add_idempotency_header);
        for operation in operations(path) {
            mark_deprecated(operation);
            let request = operation.request_body.iter_mut().filter_map(inline);
            let responses = operation.responses.responses.values_mut().filter_map(inline);
            let bodies = request.flat_map(|it| &mut it.content);
            for (media_type, content) in bodies.chain(responses.flat_map(|it| &mut it.content)) {
                match inline(content).and_then(|it| it.schema.as_mut()) {
                    // Describe a binary body as a binary string. utoipa would describe `Vec<u8>` as
                    // a JSON array of numbers.
                    Some(schema @ RefOr::T(Schema::Array(_))) if !media_type.ends_with("json") => {
                        let binary = SchemaFormat::KnownFormat(KnownFormat::Binary);
                        *schema = string_schema().format(Some(binary)).into();
                    }
                    Some(schema) => rewrite(schema, &resolve),
                    None => {}
                }
            }
            operation.responses.responses.insert("default".into(), problem.clone().into());
        }
    }
}

/// Returns the value if it is defined inline, and `None` if it is a `$ref` to another definition.
pub(super) fn inline<T>(ref_or_value: &mut RefOr<T>) -> Option<&mut T> {
    if let RefOr::T(value) = ref_or_value { Some(value) } else { None }
}

fn string_schema() -> ObjectBuilder {
    ObjectBuilder::new().schema_type(Type::String)
}

/// Marks the operation's deprecated parameters. Marks the operation too if its summary or its
/// description starts with "Deprecated:".
fn mark_deprecated(operation: &mut Operation) {
    let texts = [&operation.summary, &operation.description];
    if texts.into_iter().flatten().any(|it| it.starts_with("Deprecated:")) {
        operation.deprecated = Some(Deprecated::True);
    }
    if operation.operation_id.as_ref().is_some_and(|it| it.ends_with("_proof")) {
        return;
    }
    for parameter in operation.parameters.iter_mut().flatten().filter_map(inline) {
        if let Some((_, replacement)) = DEPRECATED.iter().find(|(name, _)| *name == parameter.name)
        {
            let meaning = parameter.description.take().unwrap_or_default();
            parameter.description = Some(format!("Deprecated: {replacement}.\n\n{meaning}"));
            parameter.deprecated = Some(Deprecated::True);
        }
    }
}

/// Adds the header `Idempotency-Key` to a write that the node does not apply twice.
fn add_idempotency_header(operation: &mut Operation) {
    let id = operation.operation_id.as_deref().unwrap_or_default();
    let has_wait_parameter =
        operation.parameters.iter_mut().flatten().filter_map(inline).any(|it| it.name == "wait");
    if (has_wait_parameter && id != "submit_transactions") || KEYED_WITHOUT_WAIT.contains(&id) {
        let description = "A unique value, such as a UUID. If the account repeats the request with this key at any node of the \
                           member, the node applies nothing twice, and reports the outcome of the first attempt.";
        let key = ParameterBuilder::new()
            .name(idempotency::HEADER)
            .parameter_in(ParameterIn::Header)
            .required(Required::False)
            .description(Some(description))
            .schema(Some(string_schema().min_length(Some(1)).max_length(Some(MAX_KEY_BYTES))));
        operation.parameters.get_or_insert_default().push(key.build().into());
    }
}

/// Documents that the writes in `document` wait for the siblings.
pub(super) fn add_confirmation_headers(document: &mut OpenApi) {
    for path in document.paths.paths.values_mut() {
        let writes = [&mut path.post, &mut path.put, &mut path.delete];
        writes.into_iter().flatten().for_each(add_confirmation_header);
    }
}

/// Adds the response header that lists which of the member's nodes have not stored a change yet.
fn add_confirmation_header(operation: &mut Operation) {
    let description = "Present if other nodes of this member have not stored the change yet: their ids, separated by commas. \
                       The suffix `;outdated` marks a node that receives the change only after its upgrade.";
    let header =
        HeaderBuilder::new().schema(Some(string_schema())).description(Some(description)).build();
    for response in operation.responses.responses.values_mut().filter_map(inline) {
        response.headers.insert(confirmation::HEADER.into(), header.clone().into());
    }
}

/// Rewrites a schema and its parts. `resolve` returns a named schema if it describes an object.
fn rewrite(schema: &mut RefOr<Schema>, resolve: &dyn Fn(&Ref) -> Option<Object>) {
    let Some(schema) = inline(schema) else { return };
    if let Schema::AllOf(parts) = schema
        && let Some(object) = merge_variant_and_tag(parts, resolve)
    {
        *schema = Schema::Object(object);
    }
    let parts: Vec<_> = match schema {
        Schema::Object(object) => {
            // Allow additional properties explicitly. Otherwise openapi-typescript treats an object
            // without listed properties as always empty.
            if is_free_form(object) {
                object.additional_properties = Some(Box::new(AdditionalProperties::FreeForm(true)));
            }
            let values = object.additional_properties.iter_mut().filter_map(|additional| {
                match &mut **additional {
                    AdditionalProperties::RefOr(values) => Some(values),
                    AdditionalProperties::FreeForm(_) => None,
                }
            });
            object.properties.values_mut().chain(values).collect()
        }
        Schema::Array(array) => match &mut array.items {
            ArrayItems::RefOrSchema(items) => vec![&mut **items],
            ArrayItems::False => Vec::new(),
        },
        Schema::OneOf(choices) => choices.items.iter_mut().collect(),
        Schema::AllOf(parts) => parts.items.iter_mut().collect(),
        _ => Vec::new(),
    };
    parts.into_iter().for_each(|it| rewrite(it, resolve));
}

/// Whether a schema admits objects, and says nothing about their properties.
fn is_free_form(object: &Object) -> bool {
    let admits_objects = match &object.schema_type {
        SchemaType::Type(only) => *only == Type::Object,
        SchemaType::Array(all) => all.contains(&Type::Object),
        SchemaType::AnyValue => false,
    };
    admits_objects && object.properties.is_empty() && object.additional_properties.is_none()
}

/// Merges an enum variant and its tag into one object schema, if the variant refuses unknown
/// fields. utoipa writes the two as separate parts of `allOf`. No value can satisfy both, because
/// the variant refuses the tag field.
fn merge_variant_and_tag(
    parts: &AllOf,
    resolve: &dyn Fn(&Ref) -> Option<Object>,
) -> Option<Object> {
    let [RefOr::Ref(variant), RefOr::T(Schema::Object(tag))] = &parts.items[..] else {
        return None;
    };
    let mut object = resolve(variant).filter(|schema| {
        matches!(
            schema.additional_properties.as_deref(),
            Some(AdditionalProperties::FreeForm(false))
        )
    })?;
    object.properties.extend(tag.properties.clone());
    object.required.extend(tag.required.clone());
    Some(object)
}
