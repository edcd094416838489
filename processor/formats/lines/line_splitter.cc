#include "processor/formats/lines/line_splitter.h"

#include <initializer_list>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <re2/re2.h>

#include "base/text/json_text.h"
#include "base/util/long_step.h"
#include "processor/formats/json/json_reader.h"
#include "processor/formats/lines/free_text.h"

namespace weir::processor {
namespace {

using LineKind = LineFormat::Kind;

/// RE2 may run each instruction for each byte, and cannot be interrupted.
constexpr int kPatternInstructionsMax = 2000, kPatternGroupsMax = 64;
constexpr size_t kMatchedBytesMax = 32 << 10;
/// A first line is part of each checkpoint while it waits.
constexpr size_t kFirstLineBytesMax = 32 << 10;

/// Other engines write (?<name>…), which this release of RE2 does not know.
std::unique_ptr<const RE2> compile_line_pattern(std::string pattern) {
  static const RE2 kShortGroup(R"(((?:^|[^\\])(?:\\\\)*\(\?)<(\w))");
  while (RE2::GlobalReplace(&pattern, kShortGroup, R"(\1P<\2)") > 0) {
  }
  return std::make_unique<const RE2>(pattern, RE2::Quiet);
}

std::string_view without_line_end(std::string_view line) {
  if (line.starts_with("\xEF\xBB\xBF")) line.remove_prefix(3);
  while (!line.empty() && (line.back() == '\n' || line.back() == '\r' || line.back() == ' ')) line.remove_suffix(1);
  return line;
}

/// The text at a dotted path inside a JSON value.
std::optional<std::string> text_inside(std::string_view json, std::string_view path) {
  JsonReader in(json);
  std::string text;
  if (path.empty()) return json.starts_with('"') && in.string(&text) ? std::optional(text) : std::nullopt;
  if (!in.accept('{')) return std::nullopt;
  for (; in.name(text); text.clear(), in.accept(',')) {
    const std::string_view value = in.raw_value();
    if (path.substr(1) == text || path.substr(1).starts_with(text + "."))
      return text_inside(value, path.substr(1 + text.size()));
  }
  return std::nullopt;
}

/// Tables and firewalls often have the day and the time of day in two fields.
void join_date_and_time(LineFields& fields) {
  const auto value_of = [&fields](std::initializer_list<std::string_view> names) {
    for (const std::string_view name : names)
      if (const LineFields::Field* field = fields.find(name); field && !field->is_json) return field->value;
    return std::string_view();
  };
  const std::string_view date = value_of({"date", "Date", "DATE"});
  const std::string_view time = date.empty() ? "" : value_of({"time", "Time", "TIME"});
  if (!time.empty()) fields.add("datetime", fields.keep(fmt::format("{} {}", date, time)));
}

void append_member(std::string& out, const LineFields::Field& field) {
  out += json_text(field.name) + ":" + (field.is_json ? std::string(field.value) : json_text(field.value));
}

std::vector<std::string_view> usual_fields(LineKind kind) {
  if (kind == LineKind::text || kind == LineKind::two_line) return {"time", "level", "message"};
  if (kind == LineKind::syslog) return {"time", "host", "program", "pid", "message"};
  if (kind != LineKind::combined) return {};
  return {"method", "path", "query", "protocol", "referer", "agent", "rest"};
}

}  // namespace

Status LineSplitter::check(const LineFormat& format) {
  const auto refuse = [](std::string why) { return Error(ErrorCode::invalid_argument, "log", std::move(why)); };
  if (format.kind == LineKind::csv && CsvLines(format.header).names().empty())
    return refuse("CSV needs its header, the line with the names of the fields");
  if (format.kind != LineKind::pattern) return {};
  const std::unique_ptr<const RE2> pattern = compile_line_pattern(format.pattern);
  const bool is_costly = pattern->ok() ? pattern->ProgramSize() > kPatternInstructionsMax ||
                                             pattern->NumberOfCapturingGroups() > kPatternGroupsMax
                                       : pattern->error_code() == RE2::ErrorPatternTooLarge;
  if (is_costly)
    return refuse(
        fmt::format("the pattern is too costly; write `+` instead of a large count such as {{1,500}}, and "
                    "use at most {} groups",
                    kPatternGroupsMax));
  if (!pattern->ok())
    return refuse("the pattern is not a regular expression of RE2, which has no lookaround and no back references: " +
                  pattern->error());
  if (pattern->NamedCapturingGroups().empty())
    return refuse(R"(the pattern names no field; write each as a named group, such as (?P<status>\d+))");
  return {};
}

LineSplitter::LineSplitter(LineFormat format) : format_(std::move(format)), csv_(format_.header) {
  if (format_.kind == LineKind::pattern) pattern_ = compile_line_pattern(format_.pattern);
}

LineSplitter::~LineSplitter() = default;

LineSplitter::Fit LineSplitter::split(std::string_view record, std::string* first_line) {
  fields_.clear();
  outer_.clear();
  line_ = without_line_end(record);
  const std::optional<std::string_view> inner = format_.in.empty() || line_.empty() ? line_ : unwrap(line_);
  is_unwrapped_ = inner.has_value();
  if (inner) line_ = without_line_end(*inner);
  const Fit fit = inner ? split_line(first_line) : Fit::misfit;
  if (fit != Fit::fits) fields_.forget();
  if (format_.kind != LineKind::combined) join_date_and_time(fields_);
  fields_.add("line", line_);
  for (const LineFields::Field& field : outer_.all()) {
    const bool is_hidden = fields_.find(field.name) != nullptr;
    fields_.add(is_hidden ? fields_.keep("outer." + std::string(field.name)) : field.name, field.value, field.is_json);
  }
  return fit;
}

std::optional<std::string_view> LineSplitter::unwrap(std::string_view record) {
  for (const auto split_outer : {split_json, split_container, split_syslog}) {
    if (split_outer(record, outer_)) break;
    outer_.forget();
  }
  const std::string_view path = format_.in;
  for (const LineFields::Field& field : outer_.all()) {
    if (!path.starts_with(field.name) || (path != field.name && path[field.name.size()] != '.')) continue;
    if (!field.is_json && path == field.name) return field.value;
    if (const auto text = text_inside(field.value, path.substr(field.name.size()))) return outer_.keep(*text);
  }
  return std::nullopt;
}

LineSplitter::Fit LineSplitter::split_line(std::string* first_line) {
  if (line_.empty() || line_ == format_.header) return Fit::nothing;
  if (format_.kind == LineKind::two_line && first_line) return split_entry(*first_line);
  if (has_layout()) return Fit::fits;
  const bool is_indented = line_[0] == ' ' || line_[0] == '\t';
  const bool has_own_time = format_.kind != LineKind::text && !is_indented &&
                            !find_time(line_, kAnyTimeStartMax).empty();
  return format_.has_times && !has_own_time ? Fit::continues : Fit::misfit;
}

LineSplitter::Fit LineSplitter::split_entry(std::string& first_line) {
  const std::string_view first = first_line.empty() ? "" : fields_.keep(first_line);
  const LeadingLevel second = first.empty() ? LeadingLevel() : leading_level(line_);
  if (second.level.empty()) split_text(line_, fields_);
  const bool begins_entry = fields_.find("time") != nullptr;
  first_line = begins_entry ? line_.substr(0, kFirstLineBytesMax) : "";
  if (first.empty()) return begins_entry ? Fit::nothing : Fit::continues;
  fields_.forget();
  split_text(first, fields_);
  // An entry whose second line is missing, or has no level, counts all the same.
  line_ = begins_entry ? first : fields_.keep(fmt::format("{} {}", first, line_));
  if (second.level.empty()) return Fit::fits;
  const LineFields::Field* found = fields_.find("time");
  const std::string_view time = found ? found->value : "";
  fields_.forget();
  fields_.add_unless_empty("time", time);
  fields_.add("level", second.level);
  fields_.add("message", second.message);
  return Fit::fits;
}

bool LineSplitter::has_layout() {
  switch (format_.kind) {
    case LineKind::json:
      return split_json(line_, fields_);
    case LineKind::combined:
      return split_combined(line_, fields_);
    case LineKind::syslog:
      return split_syslog(line_, fields_);
    case LineKind::logfmt:
      return split_logfmt(line_, fields_);
    case LineKind::csv:
      return csv_.split(line_, fields_);
    case LineKind::pattern:
      return match_pattern();
    case LineKind::two_line:
      split_text(line_, fields_);
      return true;
    case LineKind::text:
      break;
  }
  split_text(line_, fields_);
  return !format_.has_times || fields_.find("time") != nullptr;
}

bool LineSplitter::match_pattern() {
  stop_if_overdue();
  std::string_view text = line_.substr(0, kMatchedBytesMax);
  // To RE2, not even a dot matches a byte that is not UTF-8.
  if (find_invalid_utf8(text) != std::string_view::npos) {
    std::string repaired;
    JsonReader(json_text(text)).string(&repaired);
    text = fields_.keep(repaired);
  }
  std::vector<re2::StringPiece> groups(static_cast<size_t>(pattern_->NumberOfCapturingGroups()) + 1);
  if (!pattern_->Match(text, 0, text.size(), RE2::UNANCHORED, groups.data(), static_cast<int>(groups.size())))
    return false;
  for (const auto& [number, name] : pattern_->CapturingGroupNames()) {
    const re2::StringPiece& group = groups[static_cast<size_t>(number)];
    if (group.data() == nullptr)
      fields_.add(name, "null", true);
    else
      fields_.add(name, {group.data(), group.size()});
  }
  return true;
}

std::string LineSplitter::misfit() const {
  if (!is_unwrapped_) return fmt::format("it has no text in a field `{}`", format_.in);
  if (format_.kind == LineKind::pattern) return "the pattern does not match its line";
  return fmt::format("its line does not have the format '{}'", format_.kind_name());
}

std::string LineSplitter::as_json() const {
  std::string out = "{";
  const auto append = [&out](const LineFields::Field& field) {
    if (out.size() > 1) out += ',';
    append_member(out, field);
  };
  for (const LineFields::Field& field : fields_.all())
    if (fields_.find(field.name) == &field) append(field);
  for (const std::string_view name : usual_fields(format_.kind))
    if (!fields_.find(name)) append({name, "null", true});
  return out + "}";
}

std::string guessed_line_fields(std::string_view line) {
  line = without_line_end(line);
  JsonReader json(line);
  if (JsonReader(line).accept('{') || (json.skip_value() && json.at_end())) return {};
  LineFields fields;
  const auto fits = [&fields](bool is_split) {
    if (!is_split) fields.forget();
    return is_split;
  };
  if (!fits(split_combined(line, fields)) && !fits(split_syslog(line, fields) && is_surely_syslog(fields)) &&
      !fits(split_logfmt(line, fields)))
    split_text(line, fields);
  std::string out;
  for (const LineFields::Field& field : fields.all()) append_member(out += out.empty() ? '{' : ',', field);
  return out + "}";
}

}  // namespace weir::processor
