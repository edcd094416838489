#include "tools/command/command.h"

#include <algorithm>
#include <stdexcept>

#include <fmt/format.h>

#include "base/text/split.h"

namespace weir::command {
namespace {

template <class T>
std::string value_text(const T& value) {
  return fmt::format("{}", value);
}
template <class T>
std::string value_text(const std::optional<T>& value) {
  return value ? value_text(*value) : "";
}
template <class T>
std::string value_text(const std::vector<T>& values) {
  std::string out;
  for (const T& value : values) out += (out.empty() ? "" : ",") + value_text(value);
  return "[" + out + "]";
}

}  // namespace

Option* Option::show_default() {
  return show_default(std::visit([](const auto* value) { return value_text(*value); }, declared_.variable));
}

Option* Option::required() {
  declared_.required = true;
  return this;
}

Option* Option::help(std::string text) {
  declared_.help = std::move(text);
  return this;
}

Option* Option::show_default(std::string text) {
  declared_.default_text = std::move(text);
  return this;
}

Option* Option::value_name(std::string name) {
  declared_.value_name = std::move(name);
  return this;
}

Option* Option::heading(std::string text) {
  declared_.heading = std::move(text);
  return this;
}

Option* Option::one_value_each() {
  declared_.one_value_each = true;
  return this;
}

Option* Option::separator(char between_values) {
  declared_.separator = between_values;
  return this;
}

Option* Option::range(int64_t min, int64_t max) {
  declared_.range = {min, max};
  return this;
}

Option* Option::real_range(double min, double max) {
  declared_.real_range = {min, max};
  return this;
}

Option* Option::positive() {
  declared_.positive = true;
  return this;
}

Option* Option::non_negative() {
  declared_.non_negative = true;
  return this;
}

Option* Option::not_empty() {
  declared_.not_empty = true;
  return this;
}

Option* Option::choices(std::vector<std::string> values) {
  declared_.choices = std::move(values);
  return this;
}

Option* Option::check(std::function<std::string(const std::string&)> problem) {
  declared_.check = std::move(problem);
  return this;
}

Option* Option::rewrite(std::function<std::string(std::string&)> rewrite) {
  declared_.rewrite = std::move(rewrite);
  return this;
}

Option* Option::reports_to(bool* given) {
  declared_.given = given;
  return this;
}

std::vector<std::string> Option::names() const { return split_list(declared_.names, ','); }

bool Option::is_list() const {
  const Variable& variable = declared_.variable;
  return std::holds_alternative<std::vector<int>*>(variable) ||
         std::holds_alternative<std::vector<std::string>*>(variable);
}

bool Option::is_number() const {
  const Variable& variable = declared_.variable;
  return !is_flag() && !std::holds_alternative<std::string*>(variable) &&
         !std::holds_alternative<std::vector<std::string>*>(variable);
}

void Option::set_given(bool given) {
  given_ = given;
  // Several commands may share the variable.
  if (given && declared_.given) *declared_.given = true;
}

Option* Option::excludes(std::string name) {
  declared_.excludes.push_back(std::move(name));
  return this;
}

Option* Option::needs(std::string name) {
  declared_.needs.push_back(std::move(name));
  return this;
}

Command* Command::add_subcommand(std::string name, std::string help) {
  return &subcommands_.emplace_back(std::move(name), std::move(help));
}

Option* Command::add_option(std::string names, Variable variable, std::string help) {
  return &options_.emplace_back(
      Option::Declaration{.names = std::move(names), .help = std::move(help), .variable = variable});
}

Option* Command::add_flag(std::string names, bool* variable, std::string help) {
  return add_option(std::move(names), variable, std::move(help));
}

Command* Command::alias(std::string name) {
  aliases_.push_back(std::move(name));
  return this;
}

Option* Command::option(std::string_view name) {
  for (Option& candidate : options_) {
    if (std::ranges::count(candidate.names(), name) > 0) return &candidate;
  }
  throw std::out_of_range(fmt::format("the command {} has no option {}", name_, name));
}

const Option* Command::find_option(std::string_view name) const {
  for (const Option& candidate : options_) {
    if (candidate.declared().names.find(name) == std::string::npos) continue;
    if (std::ranges::count(candidate.names(), name) > 0) return &candidate;
  }
  return nullptr;
}

Command& Command::at(std::string_view path) {
  if (path.empty()) return *this;
  const std::string_view first = path.substr(0, path.find(' '));
  const auto found = std::ranges::find(subcommands_, first, &Command::name_);
  if (found == subcommands_.end()) throw std::out_of_range(fmt::format("{} has no command {}", name_, first));
  return found->at(path.substr(std::min(path.size(), first.size() + 1)));
}

const Command* Command::subcommand(std::string_view word) const {
  for (const Command& candidate : subcommands_) {
    if (candidate.name() == word || std::ranges::count(candidate.aliases(), word) > 0) return &candidate;
  }
  return nullptr;
}

std::string path_text(const Path& path) {
  std::string out;
  for (const Command* command : path) out += (out.empty() ? "" : " ") + command->name();
  return out;
}

Option* takes_time(Option* option, int64_t unit_ms) {
  const bool whole = !std::holds_alternative<double*>(option->declared().variable);
  return option->value_name("TIME")->rewrite([unit_ms, whole](std::string& text) -> std::string {
    if (typed::real_number(text)) return "";
    const auto ms = typed::duration_ms(text);
    if (!ms) return ms.error().detail;
    text = whole ? std::to_string(*ms / unit_ms + (*ms % unit_ms != 0 ? 1 : 0))
                 : fmt::format("{}", static_cast<double>(*ms) / static_cast<double>(unit_ms));
    return "";
  });
}

Option* takes_duration(Option* option, typed::BareDuration bare) {
  return option->not_empty()->check([bare](const std::string& text) {
    const auto ms = typed::duration_ms(text, bare);
    return ms ? "" : ms.error().detail;
  });
}

Option* takes_moment(Option* option) {
  return option->not_empty()->check([](const std::string& text) {
    const auto ms = typed::moment_ms(text, 0);
    return ms ? "" : ms.error().detail;
  });
}

}  // namespace weir::command
