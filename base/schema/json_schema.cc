#include "base/schema/json_schema.h"

#include <fmt/format.h>

#include <algorithm>
#include <deque>
#include <span>

#include "base/schema/json_schema_document.h"
#include "base/text/json_text.h"
#include "base/text/shortened.h"

namespace weir::schema::json_schema {

namespace {

constexpr size_t kNodesMax = 20'000;
constexpr std::pair<const char*, Types> kTypeNames[] = {
    {"object", kObject},   {"array", kArray},     {"string", kString}, {"number", kNumber},
    {"integer", kInteger}, {"boolean", kBoolean}, {"null", kNull}};
constexpr Bound kBounds[] = {{"minimum", kNumber, false},
                             {"exclusiveMinimum", kNumber, false, true},
                             {"maximum", kNumber, true},
                             {"exclusiveMaximum", kNumber, true, true},
                             {"minLength", kString, false},
                             {"maxLength", kString, true},
                             {"minItems", kArray, false},
                             {"maxItems", kArray, true},
                             {"minProperties", kObject, false},
                             {"maxProperties", kObject, true},
                             {"minContains", kArray, false, false, true},
                             {"maxContains", kArray, true, false, true}};
constexpr std::pair<const char*, Types> kSchemaKeywords[] = {{"not", 0},
                                                             {"if", 0},
                                                             {"then", 0},
                                                             {"else", 0},
                                                             {"items", kArray},
                                                             {"contains", kArray},
                                                             {"unevaluatedItems", kArray},
                                                             {"propertyNames", kObject},
                                                             {"additionalProperties", kObject},
                                                             {"unevaluatedProperties", kObject}};

bool is_short_number(const JsonTree& json) { return json.is_number() && json.text.size() <= 400; }

/// Makes the nodes that the root reaches, without recursion.
class NodeBuilder {
 public:
  explicit NodeBuilder(std::deque<Node>& nodes) : nodes_(nodes) {}

  Status build(const Document& document) {
    node_for({&document, &document.tree()}, "#");
    for (; !pending_.empty() && failure_.empty(); pending_.pop_front()) fill(*known_[current().json], *current().json);
    return failure_.empty() ? Status() : Error::complete(ErrorCode::invalid_argument, "JSON Schema", failure_);
  }

 private:
  const Document::Referent& current() const { return pending_.front(); }
  bool expect(bool holds, const JsonTree& json, const std::string& what) {
    if (!holds && failure_.empty())
      failure_ = fmt::format(
          "{}: {} must be {}, not {}", json_text(place_),
          &json == current().json || json.name.empty() ? "this" : json_text(shortened(json.name, 60)), what,
          shortened(json.dump(), 200));
    return holds;
  }
  Node& add(const std::string& place) {
    if (nodes_.size() < kNodesMax)
      nodes_.emplace_back().place = shortened(place, 200);
    else
      failure_ = fmt::format("the schema has more than {} parts with its references; make it smaller", kNodesMax);
    return nodes_.back();
  }
  const Node* node_for(Document::Referent referent, const std::string& place) {
    Node*& node = known_[referent.json];
    if (!node) {
      node = &add(place);
      pending_.push_back(referent);
    }
    return node;
  }
  const Node* child(const JsonTree& json, const std::string& step) {
    return node_for({current().document, &json}, place_ + "/" + step);
  }
  std::vector<const Node*> children(const JsonTree& list) {
    std::vector<const Node*> out;
    if (expect(list.is_array(), list, "an array of schemas"))
      for (const JsonTree& item : list.items) out.push_back(child(item, fmt::format("{}/{}", list.name, out.size())));
    return out;
  }
  void require(Node& node, const JsonTree& names) {
    expect(names.is_array() && std::ranges::all_of(names.items, &JsonTree::is_string), names, "an array of names");
    for (const JsonTree& name : names.items) node.required.insert(name.text);
  }
  void named_children(const JsonTree& object, Node::Named& out) {
    if (!expect(object.is_object(), object, "an object")) return;
    for (const JsonTree& item : object.items) {
      if (item.is_array() && object.name.starts_with("depend")) {
        Node& needed = add(place_ + "/" + object.name + "/" + item.name);
        require(needed, item);
        out[item.name] = &needed;
      } else {
        out[item.name] = child(item, object.name + "/" + item.name);
      }
    }
  }
  Types types_in(const JsonTree& json) {
    Types out = 0;
    for (const JsonTree& item : json.items) out |= types_in(item);
    for (const auto& [name, types] : kTypeNames) out |= json.is_string() && json.text == name ? types : 0;
    expect(out != 0 && !json.is_object(), json, "object, array, string, number, integer, boolean or null");
    return out;
  }

  /// Returns the types that the keyword is about, if only some; nullopt if it has no effect.
  std::optional<Types> keyword(Node& node, const JsonTree& schema, const JsonTree& json) {
    const std::string& name = json.name;
    if (!current().document->is_modern() && (name.starts_with("unevaluated") || name.starts_with("dependent") ||
                                             name.ends_with("Contains") || name == "prefixItems"))
      return std::nullopt;
    if (name == "type") {
      node.types &= types_in(json);
      return kAnyType;
    }
    if (name == "const" || (name == "enum" && expect(json.is_array(), json, "an array") && !schema.find("const"))) {
      Types types = 0;
      node.values.emplace();
      for (const JsonTree& v : name == "const" ? std::span(&json, 1) : std::span(json.items)) {
        node.values->insert(canonical_text(v));
        types |= type_of(v);
      }
      node.types &= types;
      return kAnyType;
    }
    if (name == "pattern" && expect(json.is_string(), json, "a string")) {
      node.pattern = &json;
      return kString;
    }
    if (name == "multipleOf" && expect(is_short_number(json) && number_of(json) > 0, json, "a positive number")) {
      node.multiple_of = &json;
      return kNumber;
    }
    if (name == "uniqueItems" && expect(json.is_boolean(), json, "a boolean")) {
      node.unique_items = json.text == "true";
      return kArray;
    }
    if (name == "required" && !json.is_boolean()) {  // draft 3 had a boolean
      require(node, json);
      return kObject;
    }
    if (name == "patternProperties") {
      named_children(json, node.pattern_properties);
      return kObject;
    }
    if (name == "dependencies" || name == "dependentRequired" || name == "dependentSchemas") {
      named_children(json, node.dependencies);
      return kObject;
    }
    if (name == "properties") {
      for (const JsonTree& property : json.items) node.property_order.emplace_back(property.name);
      named_children(json, node.properties);
      return kObject;
    }
    if (name == "prefixItems" || (name == "items" && json.is_array())) {
      if (const JsonTree* more = schema.find("additionalItems"); more && name == "items")
        node.by_keyword[name] = child(*more, more->name);
      node.first_items = children(json);
      return kArray;
    }
    for (const auto& [known, types] : kSchemaKeywords) {
      if (name == known) {
        node.by_keyword[name] = child(json, name);
        return types;
      }
    }
    for (const Bound& bound : kBounds) {
      if (name != bound.keyword || (bound.exclusive && json.is_boolean()) ||
          !expect(is_short_number(json), json, "a number of at most 400 digits"))
        continue;
      const Bound* next = &bound + 1;  // in draft 4, a boolean makes the bound exclusive
      const JsonTree* flag = bound.of == kNumber && !bound.exclusive ? schema.find(next->keyword) : nullptr;
      node.bounds[flag && flag->text == "true" ? next : &bound] = &json;
      return bound.of;
    }
    return std::nullopt;
  }

  void refer(const JsonTree& json, std::vector<const Node*>& parts) {
    const Document::Referent referent = json.is_string() ? current().document->resolve(json) : Document::Referent();
    if (referent.json) return parts.push_back(node_for(referent, json.text));
    const bool meta_schema = json.text.find("://json-schema.org/draft") <= 5;  // stands for any value
    expect(meta_schema, json, "a part of the schema or the name of one of its references (no address is fetched)");
  }

  void fill(Node& node, const JsonTree& schema) {
    place_ = node.place;
    if (!expect(schema.is_object() || schema.is_boolean(), schema, "an object or a boolean")) return;
    Node plain{
        .place = place_, .default_value = schema.find("default"), .types = schema.text == "false" ? 0 : kAnyType};
    std::optional<Types> meant;
    std::vector<const Node*> parts;
    const JsonTree* only = current().document->is_modern() ? nullptr : schema.find("$ref");
    for (const JsonTree& json : only ? std::span(only, 1) : std::span(schema.items)) {
      if (json.name == "$ref" || json.name == "$recursiveRef" || json.name == "$dynamicRef") {
        refer(json, parts);
      } else if (json.name == "allOf" || json.name == "anyOf" || json.name == "oneOf") {
        Node& part = add(place_);
        part.form = json.name == "allOf" ? Node::Form::all : json.name == "anyOf" ? Node::Form::any : Node::Form::one;
        part.parts = children(json);
        parts.push_back(&part);
      } else if (const std::optional<Types> types = keyword(plain, schema, json)) {
        meant = meant.value_or(0) | *types;
      }
    }
    plain.meant_types = plain.types & (meant.value_or(0) != 0 ? *meant : kAnyType);
    plain.is_remainder = !parts.empty();
    node.form = Node::Form::all;
    node.default_value = plain.default_value;
    if (parts.empty())
      node = std::move(plain);
    else if (meant)
      parts.push_back(&(add(place_) = std::move(plain)));
    node.parts = std::move(parts);
  }

  std::deque<Node>& nodes_;
  std::map<const JsonTree*, Node*> known_;  // only looked up
  std::deque<Document::Referent> pending_;
  std::string place_, failure_;
};

struct JsonSchema final : Schema {
  std::shared_ptr<const Document> document;
  std::deque<Node> nodes;

  Kind kind() const override { return Kind::json; }
  std::string text(bool normalized) const override { return document->tree().dump(normalized); }
  std::vector<std::string> obstacles_to_reading(const Schema& writer) const override {
    return json_schema::obstacles_to_reading(nodes[0], *root_of(writer));
  }
  Result<std::string> to_json(std::string_view payload) const override {
    TRY_ASSIGN(const JsonTree value, parse_json(payload, kDepthMax, ErrorCode::invalid_record));
    return value.dump();
  }
  Result<std::string> from_json(std::string_view json, std::string_view /*message*/) const override {
    TRY_ASSIGN(const JsonTree value, parse_json(json, kDepthMax, ErrorCode::invalid_record));
    TRY(validate(nodes[0], value));
    return value.dump();
  }
};

}  // namespace

std::string types_text(Types types) {
  std::string out;
  for (const auto& [name, named] : kTypeNames) {
    if ((types & (named == kNumber ? kFraction : named)) == 0) continue;
    out.append(out.empty() ? "" : " or ").append(name);
    types &= ~named;
  }
  return out;
}

const Node* root_of(const Schema& schema) {
  const auto* own = dynamic_cast<const JsonSchema*>(&schema);
  return own ? &own->nodes[0] : nullptr;
}

}  // namespace weir::schema::json_schema

namespace weir::schema {

Result<SchemaPtr> parse_json_schema(std::string_view text, const Imports& imports) {
  TRY_ASSIGN(JsonTree tree, parse_json(text, 2 * kDepthMax, ErrorCode::invalid_argument));  // a property takes two
                                                                                            // levels
  json_schema::Document::Imported documents;
  for (const auto& [name, imported] : imports)
    documents[name] = dynamic_cast<const json_schema::JsonSchema&>(*imported).document;
  auto schema = std::make_shared<json_schema::JsonSchema>();
  schema->document = std::make_shared<json_schema::Document>(std::move(tree), std::move(documents));
  TRY(json_schema::NodeBuilder(schema->nodes).build(*schema->document));
  return SchemaPtr(std::move(schema));
}

}  // namespace weir::schema
