#include "tools/command/help.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/split.h"
#include "tools/command/vocabulary.h"

namespace weir::command {
namespace {

constexpr size_t kHelpWidth = 110, kCommandColumn = 18, kOptionColumn = 32;

/// The text begins at `column`, and its lines are broken between words.
std::string help_row(const std::string& label, const std::string& text, size_t column) {
  std::string out, line = "  " + label;
  if (line.size() + 2 > column) out = std::exchange(line, {}) + "\n";
  for (const std::string& word : split_list(text, ' ')) {
    if (line.size() > column && line.size() + 1 + word.size() > kHelpWidth) out += std::exchange(line, {}) + "\n";
    line.resize(std::max(line.size() + 1, column), ' ');
    line += word;
  }
  return out + line + "\n";
}

std::string usage_line(const Path& path) {
  const Command& command = *path.back();
  std::string out = "Usage: " + path_text(path);
  if (!command.subcommands().empty()) out += command.action() ? " [COMMAND]" : " COMMAND";
  for (const Option& option : command.options()) {
    if (!option.is_positional()) continue;
    const std::string name = option.declared().names + (option.is_list() ? "..." : "");
    out += option.declared().required ? " " + name : " [" + name + "]";
  }
  return out + " [OPTIONS]\n";
}

std::string commands_text(const Command& command) {
  std::string out = command.subcommands().empty() ? "" : "\nSubcommands:\n";
  for (const Section& section : sections_of(command)) {
    if (!command.sections().empty()) out += fmt::format("\n{}:\n", section.heading);
    for (const std::string& name : section.names)
      out += help_row(name, command.subcommand(name)->help(), kCommandColumn);
  }
  return out;
}

std::string options_text(const Path& path) {
  const Command& command = *path.back();
  std::vector<std::pair<std::string, std::string>> rows = {{"Arguments", ""}, {"Options", ""}};  // by heading
  for (const Option& option : command.options()) {
    const Option::Declaration& declared = option.declared();
    const std::string heading = option.is_positional()     ? "Arguments"
                                : declared.heading.empty() ? "Options"
                                                           : declared.heading;
    auto found = std::ranges::find_if(rows, [&](const auto& entry) { return entry.first == heading; });
    if (found == rows.end()) found = rows.insert(found, {heading, ""});
    std::string notes = option_notes(option);
    std::erase(notes, '`');
    found->second += help_row(option_label(option, ","), declared.help + (notes.empty() ? "" : " [" + notes + "]"),
                              kOptionColumn);
  }
  std::string& general = rows[1].second;
  general += help_row("-h,--help", "Print this help", kOptionColumn);
  general += help_row("--help-all", "Print this help, and that of all subcommands", kOptionColumn);
  if (path.size() == 1) general += help_row("--version", "Print the version", kOptionColumn);
  std::string out;
  for (const auto& [heading, text] : rows)
    if (!text.empty()) out += fmt::format("\n{}:\n{}", heading, text);
  return out;
}

}  // namespace

std::vector<Section> sections_of(const Command& command) {
  std::vector<Section> out = command.sections();
  Section others{out.empty() ? "Commands" : "Other commands", {}};
  for (const Command& sub : command.subcommands()) {
    const auto has_it = [&](const Section& section) { return std::ranges::count(section.names, sub.name()) > 0; };
    if (std::ranges::none_of(out, has_it)) others.names.push_back(sub.name());
  }
  if (!others.names.empty()) out.push_back(std::move(others));
  return out;
}

std::string option_label(const Option& option, std::string_view separator) {
  const Option::Declaration& declared = option.declared();
  std::string names = fmt::format("{}", fmt::join(option.names(), separator));
  if (option.is_positional() || option.is_flag()) return names;
  if (!declared.value_name.empty()) return names + " " + declared.value_name;
  const bool is_text = std::holds_alternative<std::string*>(declared.variable) ||
                       std::holds_alternative<std::vector<std::string>*>(declared.variable);
  return names + (is_text ? " VALUE" : " N");
}

std::string option_notes(const Option& option) {
  const Option::Declaration& d = option.declared();
  std::vector<std::string> notes;
  if (d.required) notes.emplace_back("required");
  if (!d.default_text.empty()) notes.push_back(fmt::format("default `{}`", d.default_text));
  if (!d.choices.empty()) notes.push_back(fmt::format("one of `{}`", fmt::join(d.choices, "`, `")));
  if (d.range && d.range->second >= INT32_MAX) notes.push_back(fmt::format("at least {}", d.range->first));
  if (d.range && d.range->second < INT32_MAX) notes.push_back(fmt::format("{} to {}", d.range->first, d.range->second));
  if (d.real_range) notes.push_back(fmt::format("{} to {}", d.real_range->first, d.real_range->second));
  if (d.positive) notes.emplace_back("at least 1");
  if (d.non_negative) notes.emplace_back("at least 0");
  if (!d.needs.empty()) notes.push_back(fmt::format("only with `{}`", fmt::join(d.needs, "`, `")));
  if (!d.excludes.empty()) notes.push_back(fmt::format("not with `{}`", fmt::join(d.excludes, "`, `")));
  return fmt::format("{}", fmt::join(notes, "; "));
}

std::string help_text(const Path& path) {
  const Command& command = *path.back();
  std::string out = command.help() + "\n\n" + usage_line(path);
  if (!command.aliases().empty()) out += fmt::format("Also: {}\n", fmt::join(command.aliases(), ", "));
  // Scripts find the options before the line "Subcommands:", and the commands after it.
  out += options_text(path) + commands_text(command);
  if (!command.details().empty()) out += "\n" + command.details() + "\n";
  if (!command.subcommands().empty())
    out += fmt::format("\n`{} COMMAND --help` shows a command's options.\n", path_text(path));
  return out;
}

std::string all_help_text(const Path& path) {
  std::string out;
  for (const Path& below : paths_from(path)) out += (out.empty() ? "" : "\n") + help_text(below);
  return out;
}

}  // namespace weir::command
