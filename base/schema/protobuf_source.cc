#include "base/schema/protobuf_source.h"

#include <fmt/format.h>
#include <google/protobuf/compiler/parser.h>
#include <google/protobuf/io/tokenizer.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>
#include <google/protobuf/reflection.h>
#include <re2/re2.h>

#include <algorithm>
#include <cctype>
#include <map>
#include <mutex>

#include "base/schema/protobuf_library.h"
#include "base/text/base64.h"
#include "base/text/characters.h"
#include "base/text/shortened.h"

namespace weir::schema::protobuf {

namespace {

constexpr int64_t kFilesMax = 200, kAllBytesMax = 2 << 20, kNameBytesMax = 500;
constexpr int64_t kMessagesMax = 4000;                   // for an option, libprotobuf recurses from type to type
constexpr int64_t kRangesMax = 1000, kOptionsMax = 200;  // it compares each with all others
constexpr int64_t kOptionWorkMax = 5'000'000;            // it lays out all fields for each message in an option
constexpr const char*
    kNoEditions = R"(editions of Protobuf are not supported; write the schema with syntax = "proto3" or "proto2")";

struct FirstSyntaxError : pb::io::ErrorCollector {
  std::string text;
  void WEIR_PROTOBUF_ON_ERROR(int line, int column, ErrorText message) override {
    if (text.empty()) text = fmt::format("line {}, column {}: {}", line + 1, column + 1, message);
  }
};

struct ProtoTokens {
  /// The tokenizer takes `step` bytes from the stream at a time, or else all.
  explicit ProtoTokens(std::string_view text, int step = -1)
      : stream(text.data(), static_cast<int>(text.size()), step) {}
  pb::io::ArrayInputStream stream;
  FirstSyntaxError error;
  pb::io::Tokenizer tokens{&stream, &error};
};

/// libprotobuf's parsers recurse without a limit, and they continue with broken tokens.
Status check_tokens(std::string_view text, pb::io::Tokenizer::CommentStyle comments) {
  ProtoTokens in(text);
  in.tokens.set_comment_style(comments);
  int braces = 0, angles = 0;
  for (bool first = true; in.tokens.Next() && in.error.text.empty(); first = false) {
    const std::string& token = in.tokens.current().text;
    if (first && token == "edition") return invalid(kNoEditions);
    braces = std::max(0, braces + (token == "{") - (token == "}"));
    angles = std::max(0, angles + (token == "<") - (token == ">"));
    if (braces + angles > kDepthMax)
      return invalid(fmt::format("the schema is nested more than {} levels deep", kDepthMax));
  }
  return in.error.text.empty() ? Status() : invalid(in.error.text);
}

/// Confluent's Java library spells out `option map_entry`, which newer parsers refuse. They get it under another name.
constexpr std::string_view kMapEntry = "map_entry", kHiddenMapEntry = "MAP_ENTRY";

std::string hide_map_entry_options(std::string_view text) {
  std::string hidden(text);
  if (text.find(kMapEntry) == std::string_view::npos) return hidden;
  ProtoTokens in(text, 1);
  while (in.tokens.Next()) {
    if (in.tokens.previous().text != "option" || in.tokens.current().text != kMapEntry) continue;
    const size_t begin = text.rfind(kMapEntry, static_cast<size_t>(in.stream.ByteCount()) - kMapEntry.size());
    hidden.replace(begin, kMapEntry.size(), kHiddenMapEntry);
  }
  return hidden;
}

void reveal_map_entry_options(pb::RepeatedPtrField<pb::DescriptorProto>& messages) {
  for (pb::DescriptorProto& message : messages) {
    reveal_map_entry_options(*message.mutable_nested_type());
    if (!message.has_options()) continue;
    for (pb::UninterpretedOption& option : *message.mutable_options()->mutable_uninterpreted_option())
      if (option.name(0).name_part() == kHiddenMapEntry) option.mutable_name(0)->set_name_part(std::string(kMapEntry));
  }
}

Status at_most(int64_t count, int64_t limit, const char* what) {
  return count <= limit ? Status()
                        : invalid(fmt::format("the schema has more than {} {}; make it smaller", limit, what));
}

/// libprotobuf would write an error for each field in each of them.
bool has_overlapping_ranges(const pb::DescriptorProto& message) {
  std::multimap<int, int> ranges;
  for (const auto& range : message.reserved_range()) ranges.emplace(range.start(), range.end());
  for (const auto& range : message.extension_range()) ranges.emplace(range.start(), range.end());
  return std::ranges::adjacent_find(ranges, [](auto& a, auto& b) { return a.second > b.first; }) != ranges.end();
}

bool sets_map_entry(const pb::UninterpretedOption& option) {
  return option.name_size() == 1 && !option.name(0).is_extension() && option.name(0).name_part() == kMapEntry &&
         option.identifier_value() == "true";
}

bool is_entry_type(const pb::DescriptorProto& message) {
  return message.options().map_entry() || std::ranges::any_of(message.options().uninterpreted_option(), sets_map_entry);
}

void mark_entry_types(pb::RepeatedPtrField<pb::DescriptorProto>& messages) {
  for (pb::DescriptorProto& message : messages) {
    mark_entry_types(*message.mutable_nested_type());
    if (!is_entry_type(message) || message.options().map_entry()) continue;
    auto& options = *message.mutable_options()->mutable_uninterpreted_option();
    options.erase(std::find_if(options.begin(), options.end(), sets_map_entry));
    message.mutable_options()->set_map_entry(true);
  }
}

/// Confluent's Java library calls the entry type of a map `tags` "tagsEntry", and libprotobuf insists on "TagsEntry".
void capitalize_entry_types(pb::DescriptorProto& message) {
  std::map<std::string, pb::DescriptorProto*> entries;
  for (pb::DescriptorProto& nested : *message.mutable_nested_type())
    if (is_entry_type(nested)) entries.emplace(nested.name(), &nested);
  for (pb::FieldDescriptorProto& field : *message.mutable_field()) {
    std::string name = field.name() + "Entry", type = field.type_name();
    const auto entry = entries.find(name);
    if (entry == entries.end() || (type != name && !type.ends_with("." + name))) continue;
    name[0] = type[type.size() - name.size()] = static_cast<char>(std::toupper(static_cast<unsigned char>(name[0])));
    entry->second->set_name(name);
    field.set_type_name(type);
  }
}

void add_declared_entries(const pb::DescriptorProto& source, Form form, const Message& linked, DeclaredEntries& out) {
  bool message_follows = false;
  for (int i = linked.nested_type_count() - 1; i >= 0; --i) {
    const Message& nested = *linked.nested_type(i);
    // The parser sets the option for a `map<K, V>`. Where a text spells it out, only the linked file has it.
    const bool written_out = form == Form::descriptor || !source.nested_type(i).options().map_entry();
    if (!nested.options().map_entry()) {
      message_follows = true;
      add_declared_entries(source.nested_type(i), form, nested, out);
    } else if (written_out && message_follows) {
      out.insert(&nested);
    }
  }
}

}  // namespace

Error invalid(const std::string& why) {
  std::string text;
  append_decoded(text, shortened(why, 1000));
  return Error::complete(ErrorCode::invalid_argument, "Protobuf", text);
}

Result<Form> read_source(std::string_view text, pb::FileDescriptorProto& out) {
  static std::once_flag silenced;
  std::call_once(silenced, silence_library);
  if (std::string bytes; decode_base64(text, bytes) && out.ParseFromString(bytes)) {
    out.clear_source_code_info();
    if (out.syntax() == "editions") return invalid(kNoEditions);
    return Form::descriptor;
  }
  TRY(check_tokens(text, pb::io::Tokenizer::CPP_COMMENT_STYLE));
  const std::string hidden = hide_map_entry_options(text);
  ProtoTokens in(hidden);
  pb::compiler::Parser parser;
  parser.RecordErrorsTo(&in.error);
  out.Clear();
  if (!parser.Parse(&in.tokens, &out)) return invalid(in.error.text);
  reveal_map_entry_options(*out.mutable_message_type());
  out.clear_source_code_info();
  return Form::text;
}

pb::FileDescriptorProto with_entry_types_marked(pb::FileDescriptorProto file) {
  mark_entry_types(*file.mutable_message_type());
  return file;
}

DeclaredEntries declared_entries(const pb::FileDescriptorProto& source, Form form, const File& linked) {
  DeclaredEntries out;
  for (int i = 0; i < linked.message_type_count(); ++i) {
    if (linked.message_type(i)->options().map_entry()) out.insert(linked.message_type(i));
    add_declared_entries(source.message_type(i), form, *linked.message_type(i), out);
  }
  return out;
}

Status SourceCheck::visit_options(pb::Message& owner, const Field& list) {
  // These are newer than libprotobuf 3.21, and only concern generated code.
  static const RE2 kNewer(
      "debug_redact|retention|targets|deprecated_legacy_json_field_conflicts|declaration|verification");
  static const RE2 kMeta(R"(\.?(confluent\.(?:file|message|field|enum|enum_value)_meta))");
  const auto options = owner.GetReflection()->GetMutableRepeatedFieldRef<pb::UninterpretedOption>(&owner, &list);
  TRY(at_most(options.size(), kOptionsMax, "options in one place"));
  std::vector<pb::UninterpretedOption> given(static_cast<size_t>(options.size()));
  for (size_t i = 0; i < given.size(); ++i) given[i] = options.Get(static_cast<int>(i), &given[i]);
  options.Clear();
  for (pb::UninterpretedOption& option : given) {
    if (option.name().empty()) return invalid("an option has no name");
    TRY(at_most(option.name_size(), 10, "parts in the name of an option"));
    TRY(check_tokens("{" + option.aggregate_value(), pb::io::Tokenizer::SH_COMMENT_STYLE));
    if (option.has_aggregate_value())
      option_messages_ += 1 +
                          std::ranges::count_if(option.aggregate_value(), [](char c) { return c == '{' || c == '<'; });
    auto& name = *option.mutable_name(0);
    if (std::string meta; RE2::FullMatch(name.name_part(), kMeta, &meta)) {
      name.set_name_part("." + meta);  // a package such as io.confluent would hide it
      uses_meta_ = true;
    }
    if (name.is_extension() || !RE2::FullMatch(name.name_part(), kNewer)) options.Add(option);
  }
  return {};
}

Status SourceCheck::visit(pb::Message& element, const std::string& scope) {
  const pb::Reflection& access = *element.GetReflection();
  const Message* type = element.GetDescriptor();
  std::string name = scope;
  if (const Field* own = type->FindFieldByName("name"); own && type != pb::FileDescriptorProto::descriptor())
    name += (scope.empty() ? "" : ".") + access.GetString(element, own);
  TRY(at_most(std::ssize(name), kNameBytesMax, "characters in a full name"));
  if (auto* message = dynamic_cast<pb::DescriptorProto*>(&element)) {
    capitalize_entry_types(*message);
    if (has_overlapping_ranges(*message)) return invalid(name + " has reserved numbers or ranges that overlap");
    TRY(at_most(++messages_, kMessagesMax, "messages and maps with its imports"));
    defines_options_ |= name.starts_with("google.protobuf.") && name.ends_with("Options");
  } else if (type->name().ends_with("Range")) {
    TRY(at_most(++ranges_, kRangesMax, "reserved numbers and ranges with its imports"));
  } else if (const auto* field = dynamic_cast<const pb::FieldDescriptorProto*>(&element)) {
    ++fields_;
    if (field->type() == pb::FieldDescriptorProto::TYPE_GROUP)
      return invalid(name + " is a group, which is not supported; use a message");
  }
  std::vector<const Field*> parts;
  access.ListFields(element, &parts);
  for (const Field* part : parts) {
    if (part->message_type() == pb::UninterpretedOption::descriptor()) {
      TRY(visit_options(element, *part));
    } else if (part->message_type() && !part->is_repeated()) {
      TRY(visit(*access.MutableMessage(&element, part), name));
    } else if (part->message_type()) {
      for (int i = 0; i < access.FieldSize(element, part); ++i)
        TRY(visit(*access.MutableRepeatedMessage(&element, part, i), name));
    }
  }
  return {};
}

Status SourceCheck::admit(pb::FileDescriptorProto& file) {
  uses_meta_ = defines_options_ = false;
  TRY(at_most(files_++, kFilesMax, "imports"));
  TRY(at_most(bytes_ += static_cast<int64_t>(file.ByteSizeLong()), kAllBytesMax, "bytes with its imports"));
  TRY(visit(file, file.package()));
  if (option_messages_ * (fields_ + 10 * messages_) > kOptionWorkMax)
    return invalid(
        "the schema has too many options in braces for its size; move parts of it to schemas that it imports");
  if (defines_options_) {
    // Some serializers register their descriptor.proto. libprotobuf works only with its own.
    const std::string name = file.name();
    file.Clear();
    pb::FileDescriptorProto::descriptor()->file()->CopyTo(&file);
    file.set_name(name);
  } else if (uses_meta_ && file.package() != "confluent" &&
             std::count(file.dependency().begin(), file.dependency().end(), "confluent/meta.proto") == 0) {
    file.add_dependency("confluent/meta.proto");
  }
  file.clear_weak_dependency();
  return {};
}

}  // namespace weir::schema::protobuf
