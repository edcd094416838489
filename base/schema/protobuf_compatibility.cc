#include <fmt/format.h>

#include <map>
#include <set>
#include <utility>

#include "base/schema/protobuf.h"
#include "base/util/long_step.h"

namespace weir::schema::protobuf {

namespace {

/// One of the types that can replace each other.
Field::Type family_of(Field::Type type) {
  switch (type) {
    case Field::TYPE_INT64:
    case Field::TYPE_UINT32:
    case Field::TYPE_UINT64:
    case Field::TYPE_BOOL:
    case Field::TYPE_ENUM:
      return Field::TYPE_INT32;
    case Field::TYPE_SINT64:
      return Field::TYPE_SINT32;
    case Field::TYPE_SFIXED32:
      return Field::TYPE_FIXED32;
    case Field::TYPE_SFIXED64:
      return Field::TYPE_FIXED64;
    case Field::TYPE_BYTES:
      return Field::TYPE_STRING;
    default:
      return type;
  }
}

bool has_all_numbers(const pb::EnumDescriptor& reader, const pb::EnumDescriptor& writer) {
  for (int i = 0; i < writer.value_count(); ++i) {
    stop_if_overdue();
    if (!reader.FindValueByNumber(writer.value(i)->number())) return false;
  }
  return true;
}

/// Follows Confluent's registry, and also refuses what makes a parser fail or skip a list of numbers. Messages are
/// paired by name, and fields by number.
class FileComparison {
 public:
  std::vector<std::string> run(const File& reader, const File& writer) {
    if (reader.package() != writer.package())
      report(fmt::format("The reader's package is \"{}\", and the writer's is \"{}\".", reader.package(),
                         writer.package()));
    for (int i = 0; i < writer.message_type_count(); ++i)
      pair(reader.FindMessageTypeByName(writer.message_type(i)->name()), *writer.message_type(i));
    for (size_t next = 0; next < pairs_.size(); ++next) messages(*pairs_[next].first, *pairs_[next].second);
    return std::move(obstacles_);
  }

 private:
  void report(const std::string& sentence) {
    if (obstacles_.size() < 100) obstacles_.push_back(sentence);
  }
  void report(const Field& field, const std::string& what) {
    report(fmt::format("Field {} = {} {}.", field.full_name(), field.number(), what));
  }
  void pair(const Message* reader, const Message& writer) {
    if (!reader)
      report("The reader lacks the message " + std::string(writer.full_name()) + ".");
    else if (paired_.emplace(reader, &writer).second)
      pairs_.emplace_back(reader, &writer);
  }

  bool types_fit(const Field& reader, const Field& writer) {
    if (reader.is_map() != writer.is_map() || family_of(reader.type()) != family_of(writer.type())) return false;
    const Message *read = reader.message_type(), *written = writer.message_type();
    if (!read) return true;
    if (reader.is_map())
      return types_fit(*read->map_key(), *written->map_key()) && types_fit(*read->map_value(), *written->map_value());
    if (local_name(*read) != local_name(*written)) return false;
    pair(read, *written);
    return true;
  }

  /// Whether the enum has every number that the writer can send. Many fields may share one pair of enums.
  bool enum_takes(const pb::EnumDescriptor& reader, const Field& writer) {
    if (writer.type() == Field::TYPE_BOOL) return reader.FindValueByNumber(0) && reader.FindValueByNumber(1);
    if (!writer.enum_type()) return false;
    const auto [answer, is_new] = enums_.try_emplace({&reader, writer.enum_type()});
    if (is_new) answer->second = has_all_numbers(reader, *writer.enum_type());
    return answer->second;
  }

  void fields(const Field& reader, const Field& writer) {
    const bool number = family_of(reader.type()) != Field::TYPE_STRING && !reader.message_type();
    const std::string read = label_text(reader), written = label_text(writer);
    const bool relabelled = !read.empty() && !written.empty() && read != written;
    const bool loses_list = writer.is_repeated() && !reader.is_repeated();  // a single number never reads packed ones
    if (!types_fit(reader, writer) || (number && (relabelled || loses_list)))
      report(reader, "is read as " + read + type_text(reader) + ", but written as " + written + type_text(writer));
    else if (reader.is_required() && !writer.is_required())
      report(reader, "is required, and the writer may leave it out");
    else if (reader.is_required() && reader.enum_type() && !enum_takes(*reader.enum_type(), writer))
      report(reader, "is required, and the writer may send a number that " +
                         std::string(reader.enum_type()->full_name()) + " lacks");
  }

  void oneofs(const Message& reader, const Message& writer) {
    for (int i = 0; i < reader.real_oneof_decl_count(); ++i) {
      const pb::OneofDescriptor& oneof = *reader.oneof_decl(i);
      std::set<std::string> independent;
      for (int k = 0; k < oneof.field_count(); ++k)
        if (const Field* f = writer.FindFieldByNumber(oneof.field(k)->number()))
          independent.insert(f->containing_oneof() ? std::string(f->containing_oneof()->name())
                                                   : std::string(f->name()));
      if (independent.size() > 1)
        report("The reader's oneof " + std::string(oneof.full_name()) +
               " has fields that the writer can set together.");
    }
    for (int i = 0; i < writer.real_oneof_decl_count(); ++i) {
      const pb::OneofDescriptor& oneof = *writer.oneof_decl(i);
      std::vector<const Field*> lost;
      for (int k = 0; k < oneof.field_count(); ++k)
        if (!reader.FindFieldByNumber(oneof.field(k)->number())) lost.push_back(oneof.field(k));
      if (std::ssize(lost) == oneof.field_count() && !reader.FindOneofByName(oneof.name())) continue;
      for (const Field* f : lost)
        report(*f, "is in the writer's oneof " + std::string(oneof.name()) + ", and the reader lacks it");
    }
  }

  void messages(const Message& reader, const Message& writer) {
    for (int i = 0; i < reader.field_count(); ++i) {
      const Field& f = *reader.field(i);
      if (const Field* written = writer.FindFieldByNumber(f.number()))
        fields(f, *written);
      else if (f.is_required())
        report(f, "is required, and the writer lacks it");
    }
    for (int i = 0; i < writer.field_count(); ++i)
      if (const Field& f = *writer.field(i); f.is_required() && !reader.FindFieldByNumber(f.number()))
        report(f, "is required, and the reader lacks it");
    oneofs(reader, writer);
    for (int i = 0; i < writer.nested_type_count(); ++i)
      if (const Message& nested = *writer.nested_type(i); !nested.map_key())
        pair(reader.FindNestedTypeByName(nested.name()), nested);
  }

  std::vector<std::pair<const Message*, const Message*>> pairs_;
  std::set<std::pair<const Message*, const Message*>> paired_;  // only looked up, like the next
  std::map<std::pair<const pb::EnumDescriptor*, const pb::EnumDescriptor*>, bool> enums_;
  std::vector<std::string> obstacles_;
};

}  // namespace

std::vector<std::string> obstacles_to_reading(const File& reader, const File& writer) {
  return FileComparison().run(reader, writer);
}

}  // namespace weir::schema::protobuf
