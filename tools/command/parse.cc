#include <CLI/CLI.hpp>
#include <algorithm>
#include <cstdio>
#include <exception>
#include <span>

#include <fmt/format.h>

#include "tools/command/command.h"

namespace weir::command {
namespace {

/// The options of the parser, each with the declaration that it was made from.
using Bindings = std::vector<std::pair<const CLI::Option*, Option*>>;

CLI::Option* bind_target(CLI::App& app, const Option::Declaration& declared) {
  return std::visit(
      [&]<class T>(T* target) {
        if constexpr (std::is_same_v<T, bool>) {
          return app.add_flag(declared.names, *target, declared.help);
        } else {
          return app.add_option(declared.names, *target, declared.help);
        }
      },
      declared.target);
}

CLI::Option* declare_option(CLI::App& app, const Option::Declaration& declared) {
  CLI::Option* option = bind_target(app, declared);
  if (declared.required) option->required();
  if (!declared.default_text.empty()) option->default_str(declared.default_text);
  if (!declared.value_name.empty()) option->type_name(declared.value_name);
  if (!declared.heading.empty()) option->group(declared.heading);
  if (declared.separator != '\0') option->delimiter(declared.separator);
  if (declared.one_value_each) option->allow_extra_args(false);
  if (declared.range) option->check(CLI::Range(declared.range->first, declared.range->second));
  if (declared.real_range) option->check(CLI::Range(declared.real_range->first, declared.real_range->second));
  if (declared.positive) option->check(CLI::PositiveNumber);
  if (declared.non_negative) option->check(CLI::NonNegativeNumber);
  if (!declared.choices.empty()) option->check(CLI::IsMember(declared.choices));
  if (declared.check) option->check(declared.check);
  if (declared.rewrite) option->transform(CLI::Validator(declared.rewrite, ""));
  for (const std::string& name : declared.excludes) option->excludes(app.get_option(name));
  for (const std::string& name : declared.needs) option->needs(app.get_option(name));
  return option;
}

void declare_command(CLI::App& app, Command& command, Bindings& bindings) {
  for (Option& option : command.options()) bindings.emplace_back(declare_option(app, option.declared()), &option);
  for (Command& subcommand : command.subcommands()) {
    CLI::App* sub = app.add_subcommand(subcommand.name(), subcommand.help())->group("Subcommands");
    for (const std::string& alias : subcommand.aliases()) sub->alias(alias);
    declare_command(*sub, subcommand, bindings);
  }
  app.footer(command.details());
  if (!command.subcommands().empty()) app.require_subcommand(command.action() ? 0 : 1, 1);
}

/// Reports a mistyped command; the parser would only say that one is missing.
bool commands_exist(const Command& program, std::span<const char* const> words) {
  std::string said = program.name();
  const Command* in = &program;
  for (const std::string word : words) {
    if (word.starts_with('-') || in->subcommands().empty()) break;
    in = in->subcommand(word);
    if (in == nullptr) {
      fmt::print(stderr, "{}: there is no command '{}'; `{} --help` lists them\n", program.name(), word, said);
      return false;
    }
    said += " " + in->name();
  }
  return true;
}

std::string usage_error(const CLI::App* app, const CLI::Error& error) {
  std::string said = app->get_name();
  for (auto parsed = app->get_subcommands(); !parsed.empty(); parsed = parsed.front()->get_subcommands())
    said += " " + parsed.front()->get_name();
  return fmt::format("{}: {}\n`{} --help` shows the usage\n", app->get_name(), error.what(), said);
}

/// Returns the command to run, or the exit code if there is none. The parser is freed before a server starts.
std::variant<const Command*, int> parse(Command& program, int argc, const char* const* argv,
                                        const std::string& version) {
  CLI::App app{program.help(), program.name()};
  if (!program.subcommands().empty()) app.set_help_all_flag("--help-all", "Help for all commands");
  if (!version.empty()) app.set_version_flag("--version", version);
  app.failure_message(usage_error);
  Bindings bindings;
  declare_command(app, program, bindings);
  try {
    app.parse(argc, argv);
  } catch (const CLI::ParseError& error) {
    return app.exit(error) == 0 ? 0 : 2;
  }
  for (const auto& [parsed, option] : bindings) option->set_given(parsed->count() > 0);
  const Command* named = &program;
  for (auto parsed = app.get_subcommands(); !parsed.empty(); parsed = parsed.front()->get_subcommands())
    named = named->subcommand(parsed.front()->get_name());
  return named;
}

}  // namespace

int run(Command& program, int argc, const char* const* argv, const std::string& version) {
  try {
    if (argc > 1 && !commands_exist(program, std::span(argv, static_cast<size_t>(argc)).subspan(1))) return 2;
    const auto parsed = parse(program, argc, argv, version);
    if (const int* exit_code = std::get_if<int>(&parsed)) return *exit_code;
    return std::get<const Command*>(parsed)->action()();
  } catch (const std::exception& error) {
    fmt::print(stderr, "{}: {}\n", program.name(), error.what());
    return 1;
  }
}

}  // namespace weir::command
