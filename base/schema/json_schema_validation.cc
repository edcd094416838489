#include <fmt/format.h>
#include <fmt/ranges.h>
#include <re2/re2.h>

#include <algorithm>
#include <cmath>

#include "base/schema/json_schema.h"
#include "base/text/characters.h"
#include "base/text/json_text.h"
#include "base/text/shortened.h"
#include "base/util/long_step.h"

namespace weir::schema::json_schema {

namespace {

/// The names and indexes that lead to `part`, each after a dot.
std::optional<std::string> path_to(const JsonTree& whole, const JsonTree* part) {
  if (&whole == part) return "";
  for (const JsonTree& item : whole.items)
    if (const auto rest = path_to(item, part))
      return "." + (whole.is_object() ? item.name : std::to_string(&item - whole.items.data())) + *rest;
  return std::nullopt;
}

class Validation {
 public:
  explicit Validation(Effort& effort) : effort_(effort) {}

  Status run(const Node& schema, const JsonTree& value) {
    const bool valid = holds(schema, value, 0);
    if (!effort_.failure().empty())
      return Error::complete(
          ErrorCode::invalid_record, "JSON Schema",
          "the value cannot be checked: " + effort_.failure() + "; write it with a client's serializer");
    if (valid) return {};
    const std::string path = path_to(value, culprit_).value_or("");
    return Error::complete(
        ErrorCode::invalid_record, "JSON Schema",
        (path.empty() ? "the value" : "field " + json_text(shortened(path.substr(1), 200))) + " " + reason_);
  }

 private:
  using Evaluated = std::vector<bool>;  // for each member or element, whether a schema applied to it

  bool fail(const JsonTree& value, std::string reason) {
    effort_.spend(reason.size() / 64);
    culprit_ = &value;
    reason_ = shortened(std::move(reason), 300);
    return false;
  }
  std::string canonical(const JsonTree& value) {
    std::string text = canonical_text(value);
    effort_.spend(text.size() / 4);
    return text;
  }

  bool holds(const Node& node, const JsonTree& value, int depth, Evaluated* outer = nullptr) {
    if (!effort_.spend(1 + value.items.size() + value.text.size() / 64 + node.required.size(), depth)) return false;
    Evaluated seen = node.is_remainder && outer ? *outer : Evaluated(value.items.size());
    const bool valid = node.form != Node::Form::plain
                           ? combination(node, value, depth + 1, seen)
                           : itself(node, value) && conditions(node, value, depth + 1, seen) &&
                                 contents(node, value, depth + 1, seen);
    for (size_t i = 0; valid && outer && i < seen.size(); ++i) (*outer)[i] = (*outer)[i] || seen[i];
    return valid;
  }

  bool combination(const Node& node, const JsonTree& value, int depth, Evaluated& seen) {
    size_t fitting = 0;
    std::vector<std::pair<const JsonTree*, std::string>> near_misses;
    for (const Node* part : node.parts) {
      if (holds(*part, value, depth, &seen))
        ++fitting;
      else if (node.form == Node::Form::all || !effort_.failure().empty())
        return false;
      else if (part->types & type_of(value))
        near_misses.emplace_back(culprit_, reason_);
    }
    if (node.form == Node::Form::one && fitting > 1) return fail(value, "fits more than one choice of oneOf");
    if (node.form == Node::Form::all || fitting > 0) return true;
    return near_misses.size() == 1 ? fail(*near_misses[0].first, near_misses[0].second)
                                   : fail(value, "fits none of the choices at " + json_text(node.place));
  }

  bool within_bounds(const Node& node, const JsonTree& value, long double amount, bool of_matches) {
    for (const auto& [bound, json] : node.bounds) {
      if (!(bound->of & type_of(value)) || bound->counts_matches != of_matches) continue;
      const long double limit = number_of(*json);
      if (amount == limit ? bound->exclusive : (amount > limit) == bound->upper)
        return fail(value, fmt::format("violates \"{}\": {}", bound->keyword, json->text));
    }
    return true;
  }

  bool itself(const Node& node, const JsonTree& value) {
    if (node.types == 0) return fail(value, "is not allowed");
    if (node.values && !node.values->contains(canonical(value)))
      return fail(value, fmt::format("must be one of {}", fmt::join(*node.values, ", ")));
    if (!(node.types & type_of(value)))
      return fail(value, "must be of type " + types_text(node.types) + ", not " + types_text(type_of(value)));
    if (value.is_string() && node.pattern && !effort_.matches(node.pattern->text, value.text))
      return fail(value, "must match " + node.pattern->dump());
    if (value.is_number() && node.multiple_of && !is_multiple(value, *node.multiple_of))
      return fail(value, "must be a multiple of " + node.multiple_of->text);
    for (const std::string_view name : node.required)
      if (value.is_object() && !value.find(name)) return fail(value, "lacks the required field " + json_text(name));
    return within_bounds(node, value,
                         value.is_number()   ? number_of(value)
                         : value.is_string() ? character_count(value.text)
                                             : std::ssize(value.items),
                         false);
  }

  bool conditions(const Node& node, const JsonTree& value, int depth, Evaluated& seen) {
    if (const Node* excluded = node.find("not"); excluded && holds(*excluded, value, depth))
      return fail(value, "must not fit " + json_text(excluded->place));
    for (const JsonTree& item : value.items)
      if (const Node* more = Node::find(node.dependencies, item.name);
          more && value.is_object() && !holds(*more, value, depth, &seen))
        return false;
    const Node* condition = node.find("if");
    const Node* branch = condition ? node.find(holds(*condition, value, depth, &seen) ? "then" : "else") : nullptr;
    return !branch || holds(*branch, value, depth, &seen);
  }

  bool contents(const Node& node, const JsonTree& value, int depth, Evaluated& seen) {
    const bool object = value.is_object();
    const Node* wanted = value.is_array() ? node.find("contains") : nullptr;
    const Node* names = object ? node.find("propertyNames") : nullptr;
    std::set<std::string> distinct;
    size_t matches = 0;
    for (size_t i = 0; i < value.items.size() && effort_.spend(node.pattern_properties.size()); ++i) {
      const JsonTree& item = value.items[i];
      if (names && !holds(*names, {JsonTree::Kind::string, item.name}, depth))
        return fail(item, "has a name that " + reason_);
      if (!object && node.unique_items && !distinct.insert(canonical(item)).second)
        return fail(item, "repeats an earlier element");
      if (wanted && holds(*wanted, item, depth)) {
        seen[i] = true;
        ++matches;
      }
      bool applied = false;
      const auto fits = [&](const Node* part) {
        if (!part) return true;
        seen[i] = true;
        applied = true;
        return holds(*part, item, depth);
      };
      if (!fits(object                        ? Node::find(node.properties, item.name)
                : i < node.first_items.size() ? node.first_items[i]
                                              : nullptr))
        return false;
      for (const auto& [pattern, part] : node.pattern_properties)
        if (object && effort_.matches(pattern, item.name) && !fits(part)) return false;
      if (!applied && !fits(node.find(object ? "additionalProperties" : "items"))) return false;
      if (!seen[i] && !fits(node.find(object ? "unevaluatedProperties" : "unevaluatedItems"))) return false;
    }
    if (!wanted) return true;
    if (matches == 0 &&
        std::ranges::none_of(node.bounds, [](const auto& b) { return b.first->counts_matches && !b.first->upper; }))
      return fail(value, "has no element that fits " + json_text(wanted->place));
    return within_bounds(node, value, matches, true);
  }

  Effort& effort_;
  const JsonTree* culprit_ = nullptr;
  std::string reason_;
};

}  // namespace

long double number_of(const JsonTree& value) { return std::strtold(value.text.c_str(), nullptr); }

bool is_multiple(const JsonTree& value, const JsonTree& unit) {
  if (value.integer() && unit.integer()) return *value.integer() % *unit.integer() == 0;
  const long double times = number_of(value) / number_of(unit);  // 0.1 has no exact form
  return std::abs(times - std::round(times)) <= std::abs(times) * 1e-18L;
}

Types type_of(const JsonTree& value) {
  if (value.is_number()) return std::trunc(number_of(value)) == number_of(value) ? kInteger : kFraction;
  return value.is_null()      ? kNull
         : value.is_boolean() ? kBoolean
         : value.is_string()  ? kString
         : value.is_array()   ? kArray
                              : kObject;
}

std::string canonical_text(const JsonTree& value) {
  if (value.is_number()) return fmt::format("{:.19g}", number_of(value) + 0);
  if (value.items.empty()) return value.dump();
  std::vector<std::string> parts;
  parts.reserve(value.items.size());
  for (const JsonTree& item : value.items)
    parts.push_back((value.is_object() ? json_text(item.name) + ":" : "") + canonical_text(item));
  if (value.is_array()) return fmt::format("[{}]", fmt::join(parts, ","));
  std::ranges::sort(parts);
  return fmt::format("{{{}}}", fmt::join(parts, ","));
}

bool Effort::spend(size_t steps, int depth) {
  stop_if_overdue();
  steps_ -= static_cast<int64_t>(steps);
  if (failure_.empty() && (steps_ < 0 || depth > 6 * kDepthMax)) failure_ = "that takes too many steps";
  return failure_.empty();
}

bool Effort::matches(std::string_view pattern, std::string_view text) {
  if (!spend(1 + pattern.size() / 64)) return false;
  if (patterns_.size() > 100) patterns_.clear();
  std::shared_ptr<RE2>& compiled = patterns_[pattern];
  if (!compiled) {
    static const RE2 kEscape(R"(\\u([0-9a-fA-F]{4}))");
    std::string source(pattern);
    RE2::GlobalReplace(&source, kEscape, R"(\\x{\1})");
    RE2::Options options(RE2::Quiet);
    options.set_max_mem(1 << 20);
    if (source.size() <= 10'000) compiled = std::make_shared<RE2>(source, options);
    if (!compiled || !compiled->ok()) {
      failure_ = "the pattern " + json_text(shortened(source, 100)) + " is too large, or not in RE2's syntax";
      return false;
    }
    spend(source.size() + static_cast<size_t>(compiled->ProgramSize()));
  }
  return spend(static_cast<size_t>(compiled->ProgramSize()) * text.size() / 100) &&
         RE2::PartialMatch({text.data(), text.size()}, *compiled);
}

Status validate(const Node& schema, const JsonTree& value) {
  Effort effort(2'000'000);
  return Validation(effort).run(schema, value);
}

bool surely_violates(const Node& schema, const JsonTree& value, Effort& effort) {
  Effort own(effort.steps_left());  // a pattern that cannot be checked must not end the caller's walk
  const bool valid = Validation(own).run(schema, value).ok();
  effort.spend(static_cast<size_t>(effort.steps_left() - own.steps_left()));
  return !valid && own.failure().empty();
}

}  // namespace weir::schema::json_schema
