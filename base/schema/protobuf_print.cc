#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cmath>

#include "base/schema/protobuf_library.h"
#include "base/schema/protobuf_source.h"
#include "base/schema/protobuf_wire.h"
#include "base/text/utf8.h"

namespace weir::schema::protobuf {

namespace {

std::string proto_string(std::string_view bytes) {
  const bool text = find_invalid_utf8(bytes) == std::string_view::npos;
  std::string out = "\"";
  for (const char c : bytes) {
    const auto byte = static_cast<uint8_t>(c);
    if (c == '"' || c == '\\' || c == '\n')
      out += {'\\', c == '\n' ? 'n' : c};
    else if (byte < 32 || byte == 127 || (byte > 127 && !text))
      out += fmt::format("\\{:03o}", byte);
    else
      out += c;
  }
  return out + '"';
}

std::string default_json_name(const std::string& name) {
  std::string out;
  for (size_t i = 0; i < name.size(); ++i)
    if (name[i] != '_') out += i > 0 && name[i - 1] == '_' ? static_cast<char>(std::toupper(name[i])) : name[i];
  return out;
}

bool belongs_to_map(const Message& entry) {
  const Message* outer = entry.containing_type();
  for (int i = 0; outer && i < outer->field_count(); ++i)
    if (outer->field(i)->message_type() == &entry) return true;
  return false;
}

/// The layout is that of Confluent's registry, whose clients parse it.
class ProtoPrinter {
 public:
  ProtoPrinter(const File& file, const DeclaredEntries& declared, bool normalized)
      : file_(file), declared_(declared), normalized_(normalized) {}

  Result<std::string> print() {
    line(fmt::format("syntax = \"{}\";", is_proto3(file_) ? "proto3" : "proto2"));
    if (!file_.package().empty()) line("package " + std::string(file_.package()) + ";");
    imports();
    option_lines(file_.options());
    for (int i = 0; i < file_.message_type_count(); ++i) message(*file_.message_type(i));
    enums_and_extensions(file_);
    for (int i = 0; i < file_.service_count(); ++i) service(*file_.service(i));
    if (broken_) return invalid("the value of an option is malformed, or nested too deeply");
    if (full())
      return invalid(
          fmt::format("with the full names of its types, the schema is larger than {} KiB; move parts of it to schemas "
                      "that it imports",
                      kSchemaBytesMax >> 10));
    return std::move(out_);
  }

 private:
  using Texts = std::vector<std::string>;
  using Ranges = std::vector<std::pair<int, int>>;  // with their last numbers

  bool full() const { return std::max(out_.size(), option_bytes_) > kSchemaBytesMax; }
  void line(const std::string& text) {
    if (full()) return;
    if (std::exchange(gap_, false) && text != "}" && !out_.ends_with("{\n")) out_ += '\n';
    out_.append(2 * indent_, ' ').append(text) += '\n';
  }
  void open(const std::string& head) {
    line(head + " {");
    ++indent_;
  }
  void close() {
    --indent_;
    line("}");
  }

  std::string literal(Values values, int depth) {
    const Value& v = values.back();
    if (const Message* type = v.field->message_type())
      return fmt::format("{{{}}}", fmt::join(assignments(*type, values, depth + 1), ", "));
    if (const auto* type = v.field->enum_type())
      if (const auto* named = type->FindValueByNumber(static_cast<int>(v.whole))) return std::string(named->name());
    if (v.field->cpp_type() == Field::CPPTYPE_STRING) return proto_string(v.bytes);
    if (v.field->type() != Field::TYPE_FLOAT && v.field->type() != Field::TYPE_DOUBLE) return key_text(v);
    if (std::isnan(v.real())) return "nan";
    return v.field->type() == Field::TYPE_FLOAT ? fmt::to_string(static_cast<float>(v.real()))
                                                : fmt::to_string(v.real());
  }

  /// Options at depth 0, and below that the fields of their values.
  Texts assignments(const Message& type, Values pieces, int depth) {
    FieldValues fields;
    broken_ = broken_ || depth > kDepthMax || !fields.read(type, pieces);
    Texts out;
    for (Values rest = fields.all(); !broken_ && !rest.empty();) {
      const Field& field = *rest[0].field;
      const Values values = fields.of(field);
      rest = rest.subspan(values.size());
      if (!field.is_extension() && values.back().is_implied()) continue;
      std::string name(field.name());
      if (field.is_extension())  // Confluent's clients know their own options only without the dot
        name = depth > 0 ? "[" + std::string(field.full_name()) + "]"
                         : (field.file()->name() == "confluent/meta.proto" ? "(" : "(.") +
                               std::string(field.full_name()) + ")";
      const auto first = std::ssize(out);
      for (size_t i = 0, step = field.is_repeated() ? 1 : values.size(); i < values.size() && !full(); i += step) {
        out.push_back(name + (depth > 0 ? ": " : " = ") + literal(values.subspan(i, step), depth));
        option_bytes_ += field.message_type() ? name.size() : out.back().size();
      }
      if (field.is_map()) std::sort(out.begin() + first, out.end());
    }
    return out;
  }

  Texts options(const pb::Message& given) {
    const std::string bytes = given.SerializeAsString();
    if (bytes.empty()) return {};
    const Message* extended = file_.pool()->FindMessageTypeByName(given.GetTypeName());
    const Value whole{.bytes = bytes};
    return assignments(extended ? *extended : *given.GetDescriptor(), {&whole, 1}, 0);
  }
  void option_lines(const pb::Message& given) {
    gap_ = true;
    for (const std::string& option : options(given)) line("option " + option + ";");
    gap_ = true;
  }
  void numbered_line(const std::string& head, int number, const Texts& list) {
    line(fmt::format("{} = {}{};", head, number, list.empty() ? "" : fmt::format(" [{}]", fmt::join(list, ", "))));
  }

  void imports() {
    Texts lines;
    for (int i = 0; i < file_.dependency_count(); ++i) {
      bool is_public = false;
      for (int k = 0; k < file_.public_dependency_count(); ++k)
        is_public |= file_.public_dependency(k) == file_.dependency(i);
      lines.push_back((is_public ? "import public " : "import ") + proto_string(file_.dependency(i)->name()) + ";");
    }
    if (normalized_) std::ranges::sort(lines);
    gap_ = true;
    for (const std::string& text : lines) line(text);
  }

  void range_lines(const char* word, Ranges ranges, int max) {
    if (normalized_) std::ranges::sort(ranges);
    for (const auto& [first, last] : ranges)
      line(fmt::format("{} {}{};", word, first,
                       first == last ? ""
                       : last == max ? " to max"
                                     : fmt::format(" to {}", last)));
  }
  template <class Type>
  void reserved(const Type& type) {
    constexpr bool kMessage = std::is_same_v<Type, Message>;  // whose ranges are half-open
    Ranges ranges(static_cast<size_t>(type.reserved_range_count()));
    for (int i = 0; auto& [first, last] : ranges) {
      const auto* range = type.reserved_range(i++);
      first = range->start;
      last = static_cast<int>(int64_t{range->end} - kMessage);
    }
    range_lines("reserved", ranges, kMessage ? Field::kMaxNumber : INT32_MAX);
    Texts names(static_cast<size_t>(type.reserved_name_count()));
    for (int i = 0; std::string & name : names) name = type.reserved_name(i++);
    if (normalized_) std::ranges::sort(names);
    for (const std::string& name : names) line("reserved " + proto_string(name) + ";");
  }

  /// The first `fixed` keep their places.
  template <class Owner, class Part>
  std::vector<const Part*> in_order(const Owner& owner, const Part* (Owner::*at)(int) const, int count,
                                    int fixed = 0) const {
    std::vector<const Part*> out(static_cast<size_t>(count));
    for (int i = 0; const Part*& part : out) part = (owner.*at)(i++);
    if (normalized_)
      std::stable_sort(out.begin() + fixed, out.end(), [](auto* a, auto* b) { return a->number() < b->number(); });
    return out;
  }

  void field(const Field& f) {
    Texts list = options(f.options());
    if (const Value v = default_of(f); f.has_default_value())
      list.insert(list.begin(), "default = " + literal({&v, 1}, 0));
    if (f.json_name() != default_json_name(std::string(f.name())))
      list.push_back("json_name = " + proto_string(std::string(f.json_name())));
    const std::string type = declared_.contains(f.message_type())
                                 ? "repeated ." + std::string(f.message_type()->full_name())
                                 : label_text(f) + type_text(f);
    numbered_line(type + " " + std::string(f.name()), f.number(), list);
  }

  void message(const Message& m) {
    open("message " + std::string(m.name()));
    if (!m.options().map_entry() || belongs_to_map(m)) members(m);  // otherwise it only keeps its place
    close();
  }

  void members(const Message& m) {
    reserved(m);
    option_lines(m.options());
    // Go's clients count every map among the nested messages, so those before it are printed before the map.
    int nested = 0;
    const auto messages_up_to_next_map = [&] {
      for (; nested < m.nested_type_count() && !is_implied(*m.nested_type(nested), declared_); ++nested)
        message(*m.nested_type(nested));
      ++nested;
    };
    std::vector<bool> printed(static_cast<size_t>(m.oneof_decl_count()));
    for (const Field* f : in_order(m, &Message::field, m.field_count())) {
      if (f->is_map() && is_implied(*f->message_type(), declared_)) messages_up_to_next_map();
      const pb::OneofDescriptor* oneof = f->real_containing_oneof();
      if (!oneof) field(*f);
      if (!oneof || printed[static_cast<size_t>(oneof->index())]) continue;
      printed[static_cast<size_t>(oneof->index())] = gap_ = true;
      open("oneof " + std::string(oneof->name()));
      option_lines(oneof->options());
      for (const Field* choice : in_order(*oneof, &pb::OneofDescriptor::field, oneof->field_count())) field(*choice);
      close();
    }
    Ranges ranges(static_cast<size_t>(m.extension_range_count()));
    for (int i = 0; auto& [first, last] : ranges) {
      pb::DescriptorProto::ExtensionRange range;
      m.extension_range(i++)->CopyTo(&range);
      first = range.start();
      last = range.end() - 1;
    }
    gap_ = true;
    range_lines("extensions", ranges, Field::kMaxNumber);
    while (nested < m.nested_type_count()) messages_up_to_next_map();
    enums_and_extensions(m);
  }

  template <class Scope>
  void enums_and_extensions(const Scope& scope) {
    for (int i = 0; i < scope.enum_type_count(); ++i) {
      const pb::EnumDescriptor& e = *scope.enum_type(i);
      open("enum " + std::string(e.name()));
      reserved(e);
      option_lines(e.options());
      for (const auto* v : in_order(e, &pb::EnumDescriptor::value, e.value_count(), 1))  // the first is the default
        numbered_line(std::string(v->name()), v->number(), options(v->options()));
      close();
    }
    for (int i = 0; i < scope.extension_count();) {
      const Message* extended = scope.extension(i)->containing_type();
      gap_ = true;
      open("extend ." + std::string(extended->full_name()));
      while (i < scope.extension_count() && scope.extension(i)->containing_type() == extended)
        field(*scope.extension(i++));
      close();
    }
  }

  void service(const pb::ServiceDescriptor& s) {
    gap_ = true;
    open("service " + std::string(s.name()));
    option_lines(s.options());
    for (int i = 0; i < s.method_count(); ++i) {
      const pb::MethodDescriptor& m = *s.method(i);
      open(fmt::format("rpc {} ({}.{}) returns ({}.{})", m.name(), m.client_streaming() ? "stream " : "",
                       m.input_type()->full_name(), m.server_streaming() ? "stream " : "",
                       m.output_type()->full_name()));
      option_lines(m.options());
      close();
    }
    close();
  }

  const File& file_;
  const DeclaredEntries& declared_;
  const bool normalized_;
  std::string out_;
  size_t indent_ = 0, option_bytes_ = 0;
  bool gap_ = false, broken_ = false;
};

}  // namespace

const char* label_text(const Field& field) {
  if (field.is_repeated()) return field.is_map() ? "" : "repeated ";
  return field.is_required() ? "required " : has_optional_keyword(field) ? "optional " : "";
}

std::string type_text(const Field& field) {
  const Message* message = field.message_type();
  if (field.is_map()) return "map<" + type_text(*message->map_key()) + ", " + type_text(*message->map_value()) + ">";
  if (message) return "." + std::string(message->full_name());
  return field.enum_type() ? "." + std::string(field.enum_type()->full_name()) : std::string(field.type_name());
}

Result<std::string> print(const File& file, const DeclaredEntries& declared, bool normalized) {
  return ProtoPrinter(file, declared, normalized).print();
}

}  // namespace weir::schema::protobuf
