#include "tools/admin/copy/topic_pattern.h"

#include <re2/re2.h>

#include <algorithm>

#include <fmt/format.h>

#include "base/cluster/own_topics.h"
#include "base/text/shortened.h"
#include "base/text/split.h"
#include "tools/admin/manage/errors.h"

namespace weir::copy {
namespace {

constexpr size_t kPatternBytesMax = 64 << 10, kPatternPartsMax = 1000;

/// A comma within brackets, as in `a{1,3}`, belongs to its expression.
std::vector<std::string> pattern_parts(const std::string& text) {
  std::vector<std::string> parts(1);
  int depth = 0;
  for (const char c : text) {
    depth += c == '{' || c == '[' ? 1 : c == '}' || c == ']' ? -1 : 0;
    if (c == ',' && depth <= 0)
      parts.emplace_back();
    else
      parts.back() += c;
  }
  for (std::string& part : parts) part = std::string(trim_blanks(part));
  std::erase(parts, "");
  return parts;
}

std::string with_wildcards(const std::string& part) {
  if (part.find_first_of("*+?|^$()\\[{") == std::string::npos) return RE2::QuoteMeta(part);  // a name's dots are dots
  if (part.find_first_of("\\[{") != std::string::npos) return part;
  std::string out;
  for (const char c : part) {
    if (c == '*' && !out.ends_with('.') && !out.ends_with(')')) out += '.';
    out += c;
  }
  return out;
}

}  // namespace

struct TopicPattern::Part {
  explicit Part(const std::string& typed) : text(typed), expression(with_wildcards(typed), options()) {}
  static RE2::Options options() {
    RE2::Options out(RE2::Quiet);
    out.set_max_mem(1 << 20);
    return out;
  }
  bool matches(const std::string& topic) const { return RE2::FullMatch(topic, expression); }

  std::string text;
  RE2 expression;
};

Result<TopicPattern> TopicPattern::parse(const std::string& text) {
  const std::vector<std::string> parts = pattern_parts(text);
  if (text.size() > kPatternBytesMax || parts.size() > kPatternPartsMax) {
    return manage::usage(fmt::format("--topics takes up to {} names with {} KiB; use a wildcard such as orders*",
                                     kPatternPartsMax, kPatternBytesMax >> 10));
  }
  if (parts.empty() && !text.empty()) return manage::usage("--topics names no topic; leave it out to select all");
  TopicPattern out;
  for (const std::string& typed : parts) {
    if (typed == "!") return manage::usage("`!` in --topics needs what it leaves out, as in '!canary*'");
    const bool leaves_out = typed.starts_with('!');
    auto& list = leaves_out ? out.left_out_ : out.parts_;
    const Part& part = *list.emplace_back(std::make_shared<Part>(typed.substr(leaves_out ? 1 : 0)));
    if (part.expression.ok()) continue;
    return manage::usage(fmt::format(
        "`{}` is not a pattern of topics: {}; give names, wildcards such as orders*, or regular expressions "
        "in the syntax of RE2",
        shortened(typed, 100), shortened(part.expression.error(), 100)));
  }
  return out;
}

bool TopicPattern::matches(const std::string& topic) const {
  // Kafka does not flag the topic of its tiered storage as internal.
  if (is_internal_topic(topic) || topic == "__remote_log_metadata") return false;
  const auto has_it = [&](const auto& part) { return part->matches(topic); };
  return (parts_.empty() || std::ranges::any_of(parts_, has_it)) && std::ranges::none_of(left_out_, has_it);
}

bool TopicPattern::names(const std::string& topic) const {
  return matches(topic) && std::ranges::any_of(parts_, [&](const auto& part) { return part->text == topic; });
}

std::vector<std::string> TopicPattern::unmatched(const std::set<std::string>& topics) const {
  std::vector<std::string> out;
  for (const auto& part : parts_)
    if (std::ranges::none_of(topics, [&](const std::string& topic) { return part->matches(topic) && matches(topic); }))
      out.push_back(part->text);
  return out;
}

}  // namespace weir::copy
