#pragma once
#include <cstdint>
#include <functional>
#include <list>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "base/text/typed_values.h"

/// Declares a program's commands and options as plain data. parse.cc is the only source that sees the parser library.
namespace weir::command {

/// The variable that receives an option's value. It must outlive the Command.
using Variable = std::variant<bool*, int*, int64_t*, uint64_t*, double*, std::string*, std::optional<int>*,
                              std::optional<int64_t>*, std::vector<int>*, std::vector<std::string>*>;

/// An option ("-t,--topic"), a flag (its variable is a bool) or a positional argument ("NAME").
class Option {
 public:
  struct Declaration {
    std::string names, help;
    Variable variable;
    std::string default_text, value_name, heading;
    bool required = false, one_value_each = false, positive = false, non_negative = false, not_empty = false;
    char separator = '\0';
    std::optional<std::pair<int64_t, int64_t>> range;
    std::optional<std::pair<double, double>> real_range;
    std::vector<std::string> choices, excludes, needs;
    std::function<std::string(const std::string&)> check;
    std::function<std::string(std::string&)> rewrite;
    bool* given = nullptr;
  };
  explicit Option(Declaration declaration) : declared_(std::move(declaration)) {}

  Option* required();
  Option* help(std::string text);
  /// The help shows the target's current value as the default, or `text`.
  Option* show_default();
  Option* show_default(std::string text);
  /// What the help calls the value, instead of its type.
  Option* value_name(std::string name);
  /// The heading under which the help lists the option.
  Option* heading(std::string text);
  /// For a list: each occurrence takes one word, so that a positional argument may follow it.
  Option* one_value_each();
  Option* separator(char between_values);
  /// Both ends are included.
  Option* range(int64_t min, int64_t max);
  Option* real_range(double min, double max);
  Option* positive();
  Option* non_negative();
  /// An unset variable of a script must not stand for a default. A number is never empty.
  Option* not_empty();
  Option* choices(std::vector<std::string> values);
  /// `problem` returns what is wrong with a value, or an empty string.
  Option* check(std::function<std::string(const std::string&)> problem);
  /// Like check(), but `rewrite` may change the value, and runs before all checks.
  Option* rewrite(std::function<std::string(std::string&)> rewrite);
  /// `name` is an option that was declared before this one.
  Option* excludes(std::string name);
  Option* needs(std::string name);
  /// `*given` becomes true if the command line has this option.
  Option* reports_to(bool* given);

  /// "-t" and "--topic".
  std::vector<std::string> names() const;
  const Declaration& declared() const { return declared_; }
  bool is_positional() const { return !declared_.names.starts_with('-'); }
  bool is_flag() const { return std::holds_alternative<bool*>(declared_.variable); }
  bool is_list() const;
  /// Whether its variable holds one or more numbers.
  bool is_number() const;
  bool refuses_empty() const { return declared_.not_empty || is_number(); }
  /// Whether the command line has this option.
  bool given() const { return given_; }
  void set_given(bool given);

 private:
  Declaration declared_;
  bool given_ = false;
};

/// What becomes of an option that other programs take. It holds for a command and for all below it.
struct Spelling {
  enum class Kind : uint8_t {
    means,    // `text` has the words that replace it, and {} stands for its value; needs the option that `text` names
    ignored,  // it is taken with a warning, for which `text` gives the reason
    refused,  // `text` says what to do instead
  };
  /// Separated by commas.
  std::string names;
  /// The value that it must have: "" for none, "*" for any, "KEY=" for any that begins so, or else exactly this one.
  /// Only with one of the last two does it apply to an option that the command declares.
  std::string value;
  Kind kind;
  std::string text;
};

/// A word that users look for among a command's subcommands. It stands for its synonyms too.
struct Signpost {
  std::string word;
  /// The command of the program that it runs. Without one, it is an error with this advice.
  std::string leads_to{}, advice{};
};

/// Subcommands that the help lists together.
struct Section {
  std::string heading;
  std::vector<std::string> names;
};

/// A program or one of its commands. A command without an action requires one of its subcommands.
class Command {
 public:
  Command(std::string name, std::string help) : name_(std::move(name)), help_(std::move(help)) {}

  /// The pointers that these return stay valid as long as this command.
  Command* add_subcommand(std::string name, std::string help);
  Option* add_option(std::string names, Variable variable, std::string help);
  Option* add_flag(std::string names, bool* variable, std::string help);
  Command* alias(std::string name);
  void add_spelling(Spelling spelling) { spellings_.push_back(std::move(spelling)); }
  void add_signpost(Signpost signpost) { signposts_.push_back(std::move(signpost)); }
  void add_section(Section section) { sections_.push_back(std::move(section)); }
  /// Lines that the help prints after the options.
  void details(std::string text) { details_ = std::move(text); }
  /// `action` returns the exit code. It does not run if the command line names a subcommand.
  void on_run(std::function<int()> action) { action_ = std::move(action); }

  /// Finds an option by one of its names. Throws std::out_of_range if it was not declared.
  Option* option(std::string_view name);
  /// The same, but null if it was not declared.
  const Option* find_option(std::string_view name) const;
  /// The command that names separated by spaces lead to. Throws std::out_of_range if there is none.
  Command& at(std::string_view path);
  /// Finds a subcommand by its name or an alias; null if there is none.
  const Command* subcommand(std::string_view word) const;
  const std::string& name() const { return name_; }
  const std::string& help() const { return help_; }
  const std::string& details() const { return details_; }
  const std::vector<std::string>& aliases() const { return aliases_; }
  const std::vector<Spelling>& spellings() const { return spellings_; }
  const std::vector<Signpost>& signposts() const { return signposts_; }
  const std::vector<Section>& sections() const { return sections_; }
  const std::function<int()>& action() const { return action_; }
  const std::list<Option>& options() const { return options_; }
  std::list<Option>& options() { return options_; }
  const std::list<Command>& subcommands() const { return subcommands_; }
  std::list<Command>& subcommands() { return subcommands_; }

 private:
  std::string name_, help_, details_;
  std::vector<std::string> aliases_;
  std::vector<Spelling> spellings_;
  std::vector<Signpost> signposts_;
  std::vector<Section> sections_;
  std::function<int()> action_;
  std::list<Option> options_;
  std::list<Command> subcommands_;
};

/// The program, and the subcommands that lead to a command.
using Path = std::vector<const Command*>;
/// "weir topic create".
std::string path_text(const Path& path);

/// Lets an option whose number counts `unit_ms` also take "90s", "5m" or "1h". A whole number is rounded up.
Option* takes_time(Option* option, int64_t unit_ms = 1000);
/// These check a text that the command will read with base/text/typed_values.h.
Option* takes_duration(Option* option, typed::BareDuration bare = typed::BareDuration::seconds);
Option* takes_moment(Option* option);

/// Parses the command line into the options' targets and runs the command that it names. Returns that command's exit
/// code; 0 after --help or --version, 2 after a usage error, 1 after an exception. Without a `version`, the program has
/// no --version.
int run(Command& program, int argc, const char* const* argv, const std::string& version = "");

}  // namespace weir::command
