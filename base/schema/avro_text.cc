// A schema's text as Java's Schema.toString() writes it. Confluent's normal form also sorts aliases and properties.
#include <algorithm>
#include <set>

#include "base/schema/avro.h"
#include "base/text/ascii.h"
#include "base/text/json_writer.h"

namespace weir::schema {

class AvroPrinter {
 public:
  AvroPrinter(const AvroSchema& schema, bool normalized, bool with_imports) : normalized_(normalized) {
    if (!with_imports) {
      for (const auto& [name, type] : schema.names_) known_.insert(name);
      for (const AvroType& own : schema.types_)
        if (own.is_named()) known_.erase(own.name);
    }
    print(schema.root(), "");
  }
  std::string take() { return out_.take(); }

 private:
  using Kind = AvroType::Kind;
  using Members = std::vector<const JsonTree*>;

  /// A full name as it is written inside the namespace `space`.
  static std::string relative(const std::string& name, std::string_view space) {
    const size_t dot = name.rfind('.');
    if (dot == name.npos) return space.empty() ? name : "." + name;
    for (int k = 0; k <= static_cast<int>(Kind::union_); ++k)
      if (name.substr(dot + 1) == avro_kind_name(static_cast<Kind>(k))) return name;
    return name.substr(0, dot) == space ? name.substr(dot + 1) : name;
  }

  Members properties(const JsonTree* json, std::initializer_list<std::string_view> reserved) const {
    Members out;
    for (size_t i = 0; json && i < json->items.size(); ++i) {
      const JsonTree& member = json->items[normalized_ ? json->by_name[i] : i];
      if (std::find(reserved.begin(), reserved.end(), member.name) == reserved.end()) out.push_back(&member);
    }
    return out;
  }

  Members properties(const AvroType& type) const {
    Members out = properties(type.declaration,
                             {"type", "name", "namespace", "doc", "aliases", "fields", "symbols", "size", "items",
                              "values", type.kind == Kind::enum_ ? "default" : "type"});
    if (!normalized_ || type.logical == AvroType::Logical::none) return out;
    std::stable_partition(out.begin(), out.end(), [&](const JsonTree* member) {
      return member->name == "logicalType" ||
             (type.precision > 0 && (member->name == "precision" || (member->name == "scale" && type.scale != 0)));
    });
    return out;
  }

  void print(const Members& members) {
    for (const JsonTree* member : members) out_.key(member->name).raw(member->dump(normalized_));
  }

  void print_string(const JsonTree& json, std::string_view name) {
    if (const JsonTree* value = json.find(name); value && value->is_string()) out_.field(name, value->text);
  }

  void print_aliases(std::vector<std::string> aliases, const AvroType* of) {
    if (normalized_) std::sort(aliases.begin(), aliases.end());
    for (std::string& alias : aliases)
      if (of) alias = relative(alias, of->space());
    if (!aliases.empty()) out_.field("aliases", aliases);
  }

  void print(const AvroType::Field& field, std::string_view space) {
    out_.begin_object().field("name", field.name).key("type");
    print(*field.type, space);
    print_string(*field.declaration, "doc");
    if (const JsonTree* value = field.default_value) {
      const AvroType& type = field.type->branches.empty() ? *field.type : *field.type->branches[0];
      out_.key("default").raw(value->dump(normalized_) +
                              (normalized_ && type.is_real() && value->integer() ? ".0" : ""));
    }
    const std::string order = ascii_lower(field.declaration->string_at("order"));
    if (!order.empty() && order != "ascending") out_.field("order", order);
    print_aliases(field.aliases, nullptr);
    print(properties(field.declaration, {"name", "type", "doc", "default", "order", "aliases"}));
    out_.end_object();
  }

  void print_definition(const AvroType& type, std::string_view space) {
    out_.field("name", type.short_name());
    if (type.space() != space) out_.field("namespace", type.space());
    if (!normalized_ || !type.declaration->string_at("doc").empty()) print_string(*type.declaration, "doc");
    if (type.kind == Kind::fixed) {
      out_.field("size", type.size);
    } else if (type.kind == Kind::enum_) {
      out_.field("symbols", type.symbols);
      print_string(*type.declaration, "default");
    } else {
      out_.key("fields").begin_array();
      for (const AvroType::Field& field : type.fields) print(field, type.space());
      out_.end_array();
    }
  }

  void print(const AvroType& type, std::string_view space) {
    if (type.kind == Kind::union_) {
      out_.begin_array();
      for (const AvroType* branch : type.branches) print(*branch, space);
      out_.end_array();
    } else if (type.is_named() && !known_.insert(type.name).second) {
      const bool found_outside = type.space().empty() && !known_.contains(std::string(space) + '.' + type.name);
      out_.value(found_outside ? type.name : relative(type.name, space));
    } else if (const Members members = properties(type); type.kind < Kind::record && members.empty()) {
      out_.value(type.name);
    } else {
      out_.begin_object().field("type", type.declaration->string_at("type"));
      if (type.is_named()) print_definition(type, space);
      if (type.element) {
        out_.key(type.kind == Kind::array ? "items" : "values");
        print(*type.element, space);
      }
      print(members);
      print_aliases(type.aliases, &type);
      out_.end_object();
    }
  }

  const bool normalized_;
  std::set<std::string_view> known_;
  JsonWriter out_;
};

std::string AvroSchema::text(bool normalized) const { return AvroPrinter(*this, normalized, false).take(); }

std::string AvroSchema::formatted(std::string_view format) const {
  return AvroPrinter(*this, false, equals_ignore_case(format, "resolved")).take();
}

}  // namespace weir::schema
