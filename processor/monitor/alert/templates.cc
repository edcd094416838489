#include "processor/monitor/alert/templates.h"

#include <re2/re2.h>
#include <algorithm>
#include <cctype>
#include <charconv>
#include <cmath>
#include <cstdio>

#include <fmt/format.h>

#include "processor/monitor/alert/alert_labels.h"
#include "processor/sql/diagnostic.h"

namespace weir::processor::alert {
namespace {

constexpr size_t kPartsMax = 100;

/// Go and C write numbers alike, except for NaN and infinity.
std::string print(const char* format, double v) {
  if (std::isnan(v)) return "NaN";
  if (std::isinf(v)) return v > 0 ? "+Inf" : "-Inf";
  char out[400];
  const int size = std::snprintf(out, sizeof out, format, v);
  return {out, std::min(static_cast<size_t>(std::max(size, 0)), sizeof out - 1)};
}

std::string with_prefix(double v, std::initializer_list<const char*> prefixes, double step) {
  const char* prefix = "";
  for (const char* p : prefixes) {
    if (step > 1 ? std::abs(v) < step : std::abs(v) >= 1) break;
    prefix = p;
    v /= step;
  }
  return print("%.4g", v) + prefix;
}

std::string small(double v) { return with_prefix(v, {"m", "u", "n", "p", "f", "a", "z", "y"}, 1e-3); }

std::string humanize(double v) {
  if (v == 0 || !std::isfinite(v)) return print("%.4g", v);
  return std::abs(v) >= 1 ? with_prefix(v, {"k", "M", "G", "T", "P", "E", "Z", "Y"}, 1000) : small(v);
}

std::string humanize_1024(double v) {
  if (std::abs(v) <= 1 || !std::isfinite(v)) return print("%.4g", v);
  return with_prefix(v, {"ki", "Mi", "Gi", "Ti", "Pi", "Ei", "Zi", "Yi"}, 1024);
}

std::string humanize_duration(double v) {
  if (!std::isfinite(v)) return print("%.4g", v);
  if (v == 0) return "0s";
  if (std::abs(v) < 1) return small(v) + "s";
  const char* sign = v < 0 ? "-" : "";
  v = std::min(std::abs(v), 1e15);
  const auto s = static_cast<int64_t>(v);
  if (s >= 86400) return fmt::format("{}{}d {}h {}m {}s", sign, s / 86400, s / 3600 % 24, s / 60 % 60, s % 60);
  if (s >= 3600) return fmt::format("{}{}h {}m {}s", sign, s / 3600, s / 60 % 60, s % 60);
  if (s >= 60) return fmt::format("{}{}m {}s", sign, s / 60, s % 60);
  return sign + print("%.4g", v) + "s";
}

const std::vector<std::string> kFunctions = {"humanize", "humanize1024", "humanizeDuration", "humanizePercentage",
                                             "printf",   "toUpper",      "toLower"};

Error bad_template(std::string why) { return {ErrorCode::invalid_argument, "template", std::move(why)}; }

/// Splits at spaces and `|`, which is a word; texts in quotes stay whole.
Result<std::vector<std::string>> words_of(std::string_view action) {
  std::vector<std::string> out;
  for (size_t i = 0; i < action.size();) {
    const char c = action[i];
    size_t end = i + 1;
    if (std::isspace(static_cast<unsigned char>(c))) {
      i = end;
      continue;
    }
    if (c == '"' || c == '`') {
      while (end < action.size() && action[end] != c) end += c == '"' && action[end] == '\\' ? 2 : 1;
      if (end >= action.size()) return bad_template(fmt::format("`{}` lacks a closing quote", action));
      ++end;
    } else if (c != '|') {
      while (end < action.size() && !std::isspace(static_cast<unsigned char>(action[end])) && action[end] != '|') ++end;
    }
    out.emplace_back(action.substr(i, end - i));
    i = end;
  }
  return out;
}

std::string unquoted(std::string_view word) {
  const bool raw = word[0] == '`';
  std::string out;
  word = word.substr(1, word.size() - 2);
  for (size_t i = 0; i < word.size(); ++i) {
    if (raw || word[i] != '\\' || i + 1 == word.size()) {
      out += word[i];
      continue;
    }
    ++i;
    out += word[i] == 'n' ? '\n' : word[i] == 't' ? '\t' : word[i];
  }
  return out;
}

bool is_text(const std::string& word) { return word[0] == '"' || word[0] == '`'; }

}  // namespace

std::string go_exponent(double v) {
  if (!std::isfinite(v)) return print("%g", v);
  char digits[40];
  return {digits, std::to_chars(digits, digits + sizeof digits, v, std::chars_format::scientific).ptr};
}

std::string go_number(double v) {
  std::string text = go_exponent(v);
  if (!std::isfinite(v)) return text;
  const int exponent = std::atoi(text.c_str() + text.find('e') + 1);
  if (exponent < -4 || exponent >= 6) return text;
  char digits[40];
  return {digits, std::to_chars(digits, digits + sizeof digits, v, std::chars_format::fixed).ptr};
}

Result<Template> Template::parse(std::string_view text, std::string_view) { return parse(text, Names()); }

Result<Template> Template::parse(std::string_view text, Names names) {
  Template out;
  bool trim = false;  // the action before ended with "-}}"
  while (true) {
    const size_t open = text.find("{{");
    std::string_view literal = text.substr(0, open);
    const bool trims_left = open != std::string_view::npos && text.substr(open + 2).starts_with("- ");
    while (trim && !literal.empty() && std::isspace(static_cast<unsigned char>(literal.front())))
      literal.remove_prefix(1);
    while (trims_left && !literal.empty() && std::isspace(static_cast<unsigned char>(literal.back())))
      literal.remove_suffix(1);
    out.parts_.push_back({std::string(literal), {}});
    if (open == std::string_view::npos) return out;
    if (out.parts_.size() > kPartsMax) return bad_template(fmt::format("there are more than {} actions", kPartsMax));
    const size_t close = text.find("}}", open);
    if (close == std::string_view::npos) return bad_template("`{{` lacks its `}}`");
    std::string_view action = text.substr(open + 2, close - open - 2);
    if (trims_left) action.remove_prefix(1);
    trim = action.ends_with(" -");
    if (trim) action.remove_suffix(1);
    TRY_ASSIGN(out.parts_.back().steps, parse_action(action, names));
    text.remove_prefix(close + 2);
  }
}

Result<std::vector<Template::Step>> Template::parse_action(std::string_view action, Names names) {
  TRY_ASSIGN(std::vector<std::string> words, words_of(action));
  std::vector<Step> steps;
  for (auto from = words.begin();;) {
    auto to = std::find(from, words.end(), "|");
    if (from == to) return bad_template(fmt::format("`{{{{{}}}}}` is incomplete", action));
    TRY_ASSIGN(Step step, parse_step(std::vector<std::string>(from, to), steps.empty(), names));
    steps.push_back(std::move(step));
    if (to == words.end()) return steps;
    from = to + 1;
  }
}

Result<Template::Step> Template::parse_step(std::vector<std::string> words, bool first, Names names) {
  Step step;
  auto next = words.begin();
  if (std::find(kFunctions.begin(), kFunctions.end(), *next) != kFunctions.end()) step.function = *next++;
  if (step.function == "printf") {
    static const RE2 kFormat(R"((?:[^%]|%%)*%[-+ 0]?[0-9]{0,2}(?:\.[0-9]{1,2})?[fegsv](?:[^%]|%%)*)");
    if (next == words.end() || !is_text(*next)) return bad_template("`printf` needs a format, such as \"%.2f\"");
    step.format = unquoted(*next++);
    if (!RE2::FullMatch(step.format, kFormat))
      return bad_template(fmt::format("`printf {}` is not supported: use one %f, %e, %g, %s or %v", *(next - 1)));
  }
  if (next != words.end()) {
    TRY_ASSIGN(Operand operand, parse_operand(*next++, names));
    step.operand.push_back(std::move(operand));
  }
  if (next != words.end()) return bad_template(fmt::format("`{}` is one argument too many", *next));
  if (first && step.operand.empty()) return bad_template(fmt::format("`{}` needs an argument", words[0]));
  if (!first && (step.function.empty() || !step.operand.empty()))
    return bad_template(fmt::format("`{}` is not a function that takes what stands before `|`", words[0]));
  return step;
}

Result<Template::Operand> Template::parse_operand(const std::string& word, Names names) {
  if (is_text(word)) return Operand{Operand::Kind::text, unquoted(word)};
  if (names) {
    if (auto name = names(word)) return Operand{Operand::Kind::label, std::move(*name)};
    return bad_template(fmt::format("`{}` is not supported here; docs/alerts.md lists what is", word));
  }
  if (word == "$value" || word == ".Value") return Operand{Operand::Kind::value, {}};
  for (std::string_view prefix : {"$labels.", ".Labels."}) {
    if (word.starts_with(prefix) && is_label_name(std::string_view(word).substr(prefix.size())))
      return Operand{Operand::Kind::label, word.substr(prefix.size())};
  }
  return bad_template(fmt::format("`{}` is not supported{}", word, name_hint(word, kFunctions)));
}

Template::Value Template::apply(const Step& step, Value value) {
  if (step.function.empty()) return value;
  const bool is_number = std::holds_alternative<double>(value);
  std::string text = is_number ? go_number(std::get<double>(value)) : std::get<std::string>(value);
  if (step.function == "toUpper" || step.function == "toLower") {
    for (char& c : text)
      c = static_cast<char>(step.function == "toUpper" ? std::toupper(static_cast<unsigned char>(c))
                                                       : std::tolower(static_cast<unsigned char>(c)));
    return text;
  }
  // Labels may hold numbers, too. Functions leave other texts as they are.
  char* end = nullptr;
  const double v = is_number ? std::get<double>(value) : std::strtod(text.c_str(), &end);
  if (step.function == "printf") {
    std::string format = step.format;
    size_t verb = format.find('%');
    while (format[verb + 1] == '%') verb = format.find('%', verb + 2);
    verb = format.find_first_of("fegsv", verb);
    if (format[verb] != 's' && format[verb] != 'v') return is_number ? print(format.c_str(), v) : text;
    format[verb] = 's';
    std::string out(text.size() + format.size() + 100, '\0');
    out.resize(static_cast<size_t>(std::max(0, std::snprintf(out.data(), out.size(), format.c_str(), text.c_str()))));
    return out;
  }
  if (!is_number && (text.empty() || *end != '\0')) return text;
  if (step.function == "humanize") return humanize(v);
  if (step.function == "humanize1024") return humanize_1024(v);
  if (step.function == "humanizeDuration") return humanize_duration(v);
  return print("%.4g", v * 100) + "%";
}

std::string Template::render(const Labels& labels, double value, const TemplateContext&) const {
  std::string out;
  for (const Part& part : parts_) {
    out += part.text;
    Value result;
    for (const Step& step : part.steps) {
      if (!step.operand.empty()) {
        const Operand& o = step.operand[0];
        if (o.kind == Operand::Kind::value)
          result = value;
        else
          result = o.kind == Operand::Kind::text ? o.text : std::string(label_value(labels, o.text));
      }
      result = apply(step, std::move(result));
    }
    if (part.steps.empty()) continue;
    out += std::holds_alternative<double>(result) ? go_number(std::get<double>(result)) : std::get<std::string>(result);
  }
  return out;
}

}  // namespace weir::processor::alert
