// Takes what Confluent's registry may have stored with Java's Avro 1.11 or 1.12: neither defaults nor namespaces are
// checked, an invalid logical type is ignored, and a name may be used before its definition.
#include <algorithm>
#include <charconv>
#include <set>

#include "base/schema/avro.h"
#include "base/text/ascii.h"
#include "base/text/json_text.h"
#include "base/text/shortened.h"
#include "base/util/long_step.h"

namespace weir::schema {
namespace {

struct AvroTime {
  std::string_view name;
  AvroType::Kind kind;
  AvroType::Logical logical;
  int digits;
};

const std::vector<AvroTime>& avro_times() {
  using enum AvroType::Kind;
  using enum AvroType::Logical;
  static const std::vector<AvroTime> times = {
      {"date", int_, date, 0},
      {"time-millis", int_, time, 3},
      {"time-micros", long_, time, 6},
      {"timestamp-millis", long_, instant, 3},
      {"timestamp-micros", long_, instant, 6},
      {"timestamp-nanos", long_, instant, 9},
      {"local-timestamp-millis", long_, local_timestamp, 3},
      {"local-timestamp-micros", long_, local_timestamp, 6},
      {"local-timestamp-nanos", long_, local_timestamp, 9},
      {"org.apache.kafka.connect.data.Date", int_, date, 0},
      {"org.apache.kafka.connect.data.Time", int_, time, 3},
      {"org.apache.kafka.connect.data.Timestamp", long_, instant, 3},
      {"io.debezium.time.Date", int_, date, 0},
      {"io.debezium.time.Time", int_, time, 3},
      {"io.debezium.time.MicroTime", long_, time, 6},
      {"io.debezium.time.NanoTime", long_, time, 9},
      {"io.debezium.time.Timestamp", long_, local_timestamp, 3},
      {"io.debezium.time.MicroTimestamp", long_, local_timestamp, 6},
      {"io.debezium.time.NanoTimestamp", long_, local_timestamp, 9},
      {"io.debezium.time.ZonedTimestamp", string, zoned_text, 6},
  };
  return times;
}

void find_logical_type(AvroType& type, const JsonTree& json) {
  using enum AvroType::Kind;
  const std::string_view name = json.string_at("logicalType"), connect = json.string_at("connect.name");
  for (const AvroTime& t : avro_times()) {
    if (t.kind != type.kind || (t.name != name && t.name != connect)) continue;
    type.logical = t.logical;
    type.scale = t.digits;
    return;
  }
  if (name == "uuid" && type.size == 16) type.logical = AvroType::Logical::uuid;
  if (type.name == "io.debezium.data.VariableScaleDecimal" && type.fields.size() == 2 &&
      type.fields[0].type->kind == int_ && type.fields[1].type->kind == bytes)
    type.logical = AvroType::Logical::variable_decimal;
  auto number = [](const JsonTree* value) {  // Connect's parameters are strings
    int n = value ? -1 : 0;
    if (value) std::from_chars(value->text.data(), value->text.data() + value->text.size(), n);
    return n;
  };
  int precision = 0, scale = 0;
  const JsonTree* parameters = json.find("connect.parameters");
  if (name == "decimal") {
    precision = number(json.find("precision"));
    scale = number(json.find("scale"));
  } else if (connect == "org.apache.kafka.connect.data.Decimal" && parameters) {
    precision = kAvroDigitsMax;
    scale = number(parameters->find("scale"));
  }
  precision = std::min(precision, kAvroDigitsMax);
  if ((type.kind == bytes || type.size > 0) && precision > 0 && scale >= 0 && scale <= precision) {
    type.logical = AvroType::Logical::decimal;
    type.precision = precision;
    type.scale = scale;
  }
}

}  // namespace

class AvroParser {
 public:
  Result<SchemaPtr> parse(std::string_view text, const Imports& imports) {
    TRY_ASSIGN(out_->source_, parse_json(text, 4 * kDepthMax, ErrorCode::invalid_argument));
    out_->imports_ = imports;
    for (const auto& [name, import] : imports) {
      stop_if_overdue();
      CHECK(import->kind() == schema::Kind::avro, "an import is not Avro");
      const AvroSchema::Names& names = static_cast<const AvroSchema&>(*import).names_;
      out_->names_.insert(names.begin(), names.end());
      // A direct reference wins over another version of its type that comes through a third schema.
      if (const AvroType& root = avro_root(*import); root.is_named()) out_->names_[root.name] = &root;
      if (out_->names_.size() > kImportedMax)
        return invalid("the references define more than " + std::to_string(kImportedMax) + " types");
    }
    TRY_ASSIGN(out_->root_, type_of(out_->source_, ""));
    if (!awaited_.empty())
      return invalid("the type " + quoted(awaited_.begin()->first) +
                     " is unknown; define it, or add a reference to it");
    if (std::set<std::string_view> seen; !is_shallow(*out_->root_, 1, seen))
      return invalid("the types are nested more than " + std::to_string(kDepthMax) + " levels deep");
    return SchemaPtr(out_);
  }

 private:
  using Kind = AvroType::Kind;
  static constexpr size_t kImportedMax = 10'000, kNameBytesMax = 1000, kAllNameBytesMax = 4 << 20;

  static std::string quoted(std::string_view text) { return json_text(shortened(std::string(text), 100)); }
  Error invalid(const std::string& why) const {
    return Error::reason(ErrorCode::invalid_argument, "avro",
                         field_.empty() ? why : "field " + quoted(field_) + ": " + why);
  }

  static std::optional<Kind> kind_named(std::string_view name, Kind last) {
    for (int k = 0; k <= static_cast<int>(last); ++k)
      if (avro_kind_name(static_cast<Kind>(k)) == name) return static_cast<Kind>(k);
    return std::nullopt;
  }

  /// Visits the types as their text does when it includes the imports.
  static bool is_shallow(const AvroType& type, int depth, std::set<std::string_view>& seen) {
    if (type.kind < Kind::record || (type.is_named() && !seen.insert(type.name).second)) return true;
    if (depth > kDepthMax) return false;
    for (const AvroType::Field& field : type.fields)
      if (!is_shallow(*field.type, depth + 1, seen)) return false;
    for (const AvroType* branch : type.branches)
      if (!is_shallow(*branch, depth, seen)) return false;
    return !type.element || is_shallow(*type.element, depth + 1, seen);
  }

  Status check_name(std::string_view name) const {
    auto fits = [](char c) { return (c & 0x80) || c == '_' || is_digit(c) || ((c | 32) >= 'a' && (c | 32) <= 'z'); };
    if (name.empty()) return invalid("a name is missing");
    if (name.size() <= kNameBytesMax && !is_digit(name[0]) && std::all_of(name.begin(), name.end(), fits)) return {};
    return invalid(quoted(name) + " is not a name: use up to 1000 letters, digits and _, and no digit first");
  }

  Result<std::string> full_name(std::string_view name, std::string_view space) {
    if (const size_t dot = name.rfind('.'); dot != name.npos) {
      space = name.substr(0, dot);
      name.remove_prefix(dot + 1);
    }
    TRY(check_name(name));
    name_bytes_ += space.size() + name.size();
    if (space.size() > kNameBytesMax || name_bytes_ > kAllNameBytesMax)
      return invalid("the namespace " + quoted(space) + " is too long");
    return std::string(space) + (space.empty() ? "" : ".") + std::string(name);
  }

  Result<std::vector<std::string>> strings_at(const JsonTree& json, const std::string& member) const {
    std::vector<std::string> out;
    const JsonTree* list = json.find(member);
    if (!list) return out;
    for (const JsonTree& item : list->items)
      if (item.is_string()) out.push_back(item.text);
    if (!list->is_array() || out.size() != list->items.size())
      return invalid(quoted(member) + " must be an array of strings");
    return out;
  }

  static void drop_repeated(std::vector<std::string>& names) {
    std::set<std::string> seen;
    std::erase_if(names, [&](const std::string& name) { return !seen.insert(name).second; });
  }

  Status add_position(AvroType& type, const std::string& part) const {
    if (type.positions.emplace(part, type.positions.size()).second) return {};
    return invalid((type.is_named() ? quoted(type.name) : "a union") + " has " + quoted(part) + " twice");
  }

  AvroType& add(Kind kind) {
    return out_->types_.emplace_back(AvroType{.kind = kind, .name = std::string(avro_kind_name(kind))});
  }

  Result<const AvroType*> type_named(std::string_view name, std::string_view space) {
    if (const auto kind = kind_named(name, Kind::string)) {
      const AvroType*& type = primitives_[static_cast<size_t>(*kind)];
      return type = type ? type : &add(*kind);
    }
    TRY_ASSIGN(const std::string full, full_name(name, space));
    for (const std::string_view candidate : {std::string_view(full), name})
      if (const auto known = out_->names_.find(candidate); known != out_->names_.end()) return known->second;
    return &awaited(full);
  }

  /// The node of a type that is not defined yet.
  AvroType& awaited(const std::string& name) {
    AvroType*& type = awaited_[name];
    if (!type) {
      type = &add(Kind::record);
      type->name = name;
    }
    return *type;
  }

  Result<const AvroType*> type_of(const JsonTree& json, std::string_view space) {
    if (json.is_string()) return type_named(json.text, space);
    if (json.is_array()) return union_of(json, space);
    const std::string_view name = json.string_at("type");
    if (name.empty()) return invalid("a type must be a name, an array of types, or an object with a name in \"type\"");
    const auto kind = name == "error" ? Kind::record : kind_named(name, Kind::map);
    if (!kind) return type_named(name, space);
    if (*kind >= Kind::record && *kind <= Kind::fixed) return definition(*kind, json, space);
    AvroType& type = add(*kind);
    type.declaration = &json;
    if (*kind >= Kind::array) {
      const char* member = *kind == Kind::array ? "items" : "values";
      if (!json.find(member)) return invalid("the " + type.name + " lacks " + quoted(member));
      TRY_ASSIGN(type.element, type_of(*json.find(member), space));
    }
    find_logical_type(type, json);
    return &type;
  }

  Result<const AvroType*> union_of(const JsonTree& json, std::string_view space) {
    AvroType& type = add(Kind::union_);
    for (const JsonTree& item : json.items) {
      if (item.is_array()) return invalid("a union cannot be a branch of a union");
      TRY_ASSIGN(const AvroType* branch, type_of(item, space));
      TRY(add_position(type, branch->name));
      type.branches.push_back(branch);
    }
    return &type;
  }

  Result<const AvroType*> definition(Kind kind, const JsonTree& json, std::string_view space) {
    if (const JsonTree* own = json.find("namespace"); own && own->is_string()) space = own->text;
    TRY_ASSIGN(const std::string name, full_name(json.string_at("name"), space));
    if (kind_named(name, Kind::string)) return invalid(quoted(name) + " is the name of a primitive type");
    if (const auto known = out_->names_.find(name); known != out_->names_.end()) {
      if (known->second->declaration->dump(true) == json.dump(true)) return known->second;
      return invalid(quoted(name) + " is defined twice; refer to the first definition by its name");
    }
    AvroType& type = awaited(name);
    awaited_.erase(name);
    out_->names_[type.name] = &type;
    type.kind = kind;
    type.declaration = &json;
    TRY_ASSIGN(type.aliases, strings_at(json, "aliases"));
    for (std::string& alias : type.aliases) {
      TRY_ASSIGN(alias, full_name(alias, type.space()));
    }
    drop_repeated(type.aliases);
    TRY(kind == Kind::record  ? read_fields(type, json)
        : kind == Kind::enum_ ? read_symbols(type, json)
                              : read_size(type, json));
    find_logical_type(type, json);
    return &type;
  }

  Status read_fields(AvroType& type, const JsonTree& json) {
    const JsonTree* fields = json.find("fields");
    if (!fields || !fields->is_array())
      return invalid("the record " + quoted(type.name) + " lacks an array of \"fields\"");
    for (const JsonTree& item : fields->items) {
      AvroType::Field field{
          .name = std::string(item.string_at("name")), .default_value = item.find("default"), .declaration = &item};
      TRY(check_name(field.name));
      TRY(add_position(type, field.name));
      const std::string_view outer = std::exchange(field_, item.string_at("name"));
      if (!item.find("type")) return invalid("\"type\" is missing");
      TRY_ASSIGN(field.type, type_of(*item.find("type"), type.space()));
      TRY_ASSIGN(field.aliases, strings_at(item, "aliases"));
      drop_repeated(field.aliases);
      const std::string order = ascii_lower(item.string_at("order"));
      if (item.find("order") && order != "ascending" && order != "descending" && order != "ignore")
        return invalid("\"order\" must be ascending, descending or ignore");
      type.fields.push_back(std::move(field));
      field_ = outer;
    }
    return {};
  }

  Status read_symbols(AvroType& type, const JsonTree& json) const {
    if (!json.find("symbols")) return invalid("the enum " + quoted(type.name) + " lacks \"symbols\"");
    TRY_ASSIGN(type.symbols, strings_at(json, "symbols"));
    for (const std::string& symbol : type.symbols) {
      TRY(check_name(symbol));
      TRY(add_position(type, symbol));
    }
    if (const JsonTree* symbol = json.find("default"); symbol && symbol->is_string() && !type.position(symbol->text))
      return invalid("the default of the enum " + quoted(type.name) + " is not one of its symbols");
    return {};
  }

  Status read_size(AvroType& type, const JsonTree& json) const {
    const int64_t size = json.find("size") ? json.find("size")->integer().value_or(-1) : -1;
    if (size < 0 || size > INT32_MAX)
      return invalid("the fixed " + quoted(type.name) + " needs a number of bytes in \"size\"");
    type.size = static_cast<size_t>(size);
    return {};
  }

  std::shared_ptr<AvroSchema> out_ = std::make_shared<AvroSchema>();
  std::map<std::string, AvroType*> awaited_;
  const AvroType* primitives_[static_cast<size_t>(Kind::record)] = {};
  std::string_view field_;  // that is being read
  size_t name_bytes_ = 0;
};

Result<SchemaPtr> parse_avro(std::string_view text, const Imports& imports) {
  return AvroParser().parse(text, imports);
}

std::string_view avro_kind_name(AvroType::Kind kind) {
  static constexpr std::string_view kNames[] = {"null",   "boolean", "int",  "long",  "float", "double", "bytes",
                                                "string", "record",  "enum", "fixed", "array", "map",    "union"};
  return kNames[static_cast<size_t>(kind)];
}

std::string_view avro_time_name(const AvroType& type) {
  for (const AvroTime& t : avro_times())
    if (t.logical == type.logical && t.digits == type.scale) return t.name;
  return "";
}

std::string_view AvroType::space() const {
  const size_t dot = name.rfind('.');
  return std::string_view(name).substr(0, dot == name.npos ? 0 : dot);
}

std::optional<size_t> AvroType::position(std::string_view part) const {
  const auto at = positions.find(part);
  return at == positions.end() ? std::nullopt : std::optional(at->second);
}

const AvroType& AvroType::without_null() const {
  if (branches.size() == 1 || (branches.size() == 2 && branches[1]->kind == Kind::null)) return *branches[0];
  return branches.size() == 2 && branches[0]->kind == Kind::null ? *branches[1] : *this;
}

}  // namespace weir::schema
