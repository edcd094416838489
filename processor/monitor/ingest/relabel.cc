#include "processor/monitor/ingest/relabel.h"

#include <openssl/evp.h>
#include <re2/re2.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <optional>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/characters.h"
#include "processor/monitor/series/labels.h"

namespace weir::processor {
namespace {

constexpr std::array<std::string_view, 11> kRelabelActions = {"replace",   "lowercase", "uppercase", "hashmod",
                                                              "keepequal", "dropequal", "keep",      "drop",
                                                              "labelmap",  "labeldrop", "labelkeep"};

std::string with_case(std::string_view text, uint32_t (*change)(uint32_t)) {
  std::string out;
  while (!text.empty()) append_utf8(out, change(take_character(text)));
  return out;
}

RelabelRule read_relabel_rule(const YAML::Node& node, alert::Mistake& mistake) {
  using Action = RelabelRule::Action;
  alert::YamlFields fields(node, "a relabeling rule", mistake);
  RelabelRule rule;
  const std::string action = with_case(fields.text("action", "replace"), lower_case);
  const auto known = std::ranges::find(kRelabelActions, action);
  if (known == kRelabelActions.end())
    fields.mistake("action", fmt::format("`{}` is not an action: use {}", action, fmt::join(kRelabelActions, ", ")));
  else
    rule.action = static_cast<Action>(known - kRelabelActions.begin());
  // A field without a value is empty, not missing.
  const auto text = [&](const char* name, const char* otherwise) {
    return fields.text(name, fields.map()[name].IsDefined() ? "" : otherwise);
  };
  rule.sources = fields.texts("source_labels");
  rule.separator = text("separator", ";");
  rule.target = fields.text("target_label");
  rule.replacement = text("replacement", "$1");
  const double modulus = fields.number("modulus", 0);
  rule.modulus = modulus >= 1 && modulus < 1e19 ? static_cast<uint64_t>(modulus) : 0;
  RE2::Options options;
  options.set_log_errors(false);
  options.set_dot_nl(true);
  rule.regex = std::make_shared<const RE2>(text("regex", "(.*)"), options);
  fields.done();
  if (!rule.regex->ok()) fields.mistake("regex", "`regex` is not a regular expression: " + rule.regex->error());
  if (rule.action <= Action::dropequal && rule.target.empty())
    fields.mistake("action", fmt::format("the action {} needs `target_label`", action));
  if (rule.action == Action::hashmod && rule.modulus == 0)
    fields.mistake("modulus", "the action hashmod needs a `modulus` of at least 1");
  // The combinations that Prometheus refuses.
  const bool compares = rule.action == Action::keepequal || rule.action == Action::dropequal;
  const bool filters = rule.action >= Action::labeldrop;
  const bool changes_case = rule.action == Action::lowercase || rule.action == Action::uppercase;
  for (const auto& [name, unused] :
       {std::pair("replacement", rule.replacement != "$1" && (compares || filters || changes_case)),
        std::pair("regex", rule.regex->pattern() != "(.*)" && compares),
        std::pair("separator", rule.separator != ";" && (compares || filters)),
        std::pair("modulus", rule.modulus != 0 && (compares || filters)),
        std::pair("source_labels", !rule.sources.empty() && filters),
        std::pair("target_label", !rule.target.empty() && filters)})
    if (unused) fields.mistake(name, fmt::format("`{}` has no effect on the action {}: remove it", name, action));
  return rule;
}

using RegexGroups = std::vector<re2::StringPiece>;

std::optional<RegexGroups> match_whole(const RE2& regex, const std::string& text) {
  RegexGroups groups(static_cast<size_t>(regex.NumberOfCapturingGroups()) + 1);
  if (!regex.Match(text, 0, text.size(), RE2::ANCHOR_BOTH, groups.data(), static_cast<int>(groups.size()))) return {};
  return groups;
}

/// As Go's Regexp.Expand: $1, ${1}, $name, ${name} and $$. A name is as long as possible, so $1_x is not ${1}_x.
std::string expand_groups(std::string_view pattern, const RE2& regex, const RegexGroups& groups) {
  static const RE2 kReference(R"(\$(?:\$|\{([\pL\p{Nd}_]+)\}|([\pL\p{Nd}_]+)))");
  std::string out;
  for (size_t at = 0; (at = pattern.find('$')) != std::string_view::npos;) {
    out += pattern.substr(0, at);
    re2::StringPiece rest(pattern.data() + at, pattern.size() - at);
    std::string name, bare;
    if (!RE2::Consume(&rest, kReference, &name, &bare)) rest.remove_prefix(1);
    pattern = {rest.data(), rest.size()};
    name += bare;
    size_t group = SIZE_MAX;
    if (const auto named = regex.NamedCapturingGroups().find(name); named != regex.NamedCapturingGroups().end())
      group = static_cast<size_t>(named->second);
    else if (name.find_first_not_of("0123456789") == std::string::npos && (name.size() == 1 || name[0] != '0'))
      std::from_chars(name.data(), name.data() + name.size(), group);
    if (name.empty()) out += '$';
    if (group < groups.size()) out.append(groups[group].begin(), groups[group].end());
  }
  return out.append(pattern);
}

/// The last 8 bytes of the MD5.
uint64_t modulus_hash(const std::string& text) {
  unsigned char digest[EVP_MAX_MD_SIZE] = {};
  EVP_Digest(text.data(), text.size(), digest, nullptr, EVP_md5(), nullptr);
  uint64_t hash = 0;
  for (size_t i = 8; i < 16; ++i) hash = hash << 8 | digest[i];
  return hash;
}

bool apply_relabel_rule(const RelabelRule& rule, Labels& labels) {
  using Action = RelabelRule::Action;
  const RE2& regex = *rule.regex;
  std::string value;
  for (const std::string& source : rule.sources)
    value.append(&source == rule.sources.data() ? "" : rule.separator).append(label_value(labels, source));
  switch (rule.action) {
    case Action::keep:
    case Action::drop:
      return RE2::FullMatch(value, regex) == (rule.action == Action::keep);
    case Action::keepequal:
    case Action::dropequal:
      return (label_value(labels, rule.target) == value) == (rule.action == Action::keepequal);
    case Action::replace:
      if (const auto groups = match_whole(regex, value))
        if (const std::string name = expand_groups(rule.target, regex, *groups); !name.empty())
          set_label(labels, name, expand_groups(rule.replacement, regex, *groups));
      break;
    case Action::lowercase:
    case Action::uppercase:
      set_label(labels, rule.target, with_case(value, rule.action == Action::lowercase ? lower_case : upper_case));
      break;
    case Action::hashmod:
      set_label(labels, rule.target, std::to_string(modulus_hash(value) % rule.modulus));
      break;
    case Action::labelmap:
      for (const Label& l : Labels(labels))
        if (const auto groups = match_whole(regex, l.name))
          set_label(labels, expand_groups(rule.replacement, regex, *groups), l.value);
      break;
    case Action::labeldrop:
    case Action::labelkeep:
      std::erase_if(
          labels, [&](const Label& l) { return RE2::FullMatch(l.name, regex) == (rule.action == Action::labeldrop); });
  }
  return true;
}

}  // namespace

std::vector<RelabelRule> read_relabel_rules(alert::YamlFields& fields, const char* name, alert::Mistake& mistake) {
  std::vector<RelabelRule> rules;
  for (const YAML::Node& rule : fields.list(name)) rules.push_back(read_relabel_rule(rule, mistake));
  return rules;
}

bool relabel(const std::vector<RelabelRule>& rules, Labels& labels) {
  return std::ranges::all_of(rules, [&](const RelabelRule& rule) { return apply_relabel_rule(rule, labels); });
}

}  // namespace weir::processor
