#include "tools/command/respell.h"

#include <algorithm>
#include <cctype>
#include <deque>
#include <iterator>
#include <map>
#include <optional>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/split.h"
#include "tools/command/vocabulary.h"

namespace weir::command {
namespace {

using Words = std::vector<std::string>;

/// "--name", "--name=value", "-n" or "-nvalue".
struct TypedOption {
  std::string name;
  std::optional<std::string> attached;
  bool is_short() const { return name[1] != '-'; }
};

/// Nothing for any other word, such as "-", "-3" or a script that begins with a comment.
std::optional<TypedOption> option_in(const std::string& word) {
  const size_t dashes = word.starts_with("--") ? 2 : 1;
  if (!word.starts_with('-') || word.size() <= dashes || std::isalpha(static_cast<unsigned char>(word[dashes])) == 0)
    return std::nullopt;
  const size_t end = dashes == 1 ? 2 : word.find('=');
  if (end >= word.size()) return TypedOption{word, std::nullopt};
  return TypedOption{word.substr(0, end), word.substr(dashes == 1 ? end : end + 1)};
}

bool accepts_value(const Spelling& spelling, const std::optional<std::string>& value) {
  if (spelling.value.empty() || spelling.value == "*") return true;
  return value && (spelling.value.ends_with('=') ? value->starts_with(spelling.value) : *value == spelling.value);
}

class Respeller {
 public:
  Respeller(const Command& program, const Words& typed, bool has_version)
      : rest_(typed.begin(), typed.end()), has_version_(has_version) {
    out_.path = {&program};
  }

  CommandLine run() && {
    while (has_more() && !command().subcommands().empty() && rest_.front() != "--") take_word_before_command();
    if (is_plural_ && out_.error.empty() && out_.wish == CommandLine::Wish::run && !command().action()) {
      if (Path list = command_meant(out_.path, "ls").path; !list.empty()) out_.path = std::move(list);
    }
    if (!out_.error.empty() || out_.wish != CommandLine::Wish::run || !command().action()) return std::move(out_);
    place_early_options();
    const auto first_argument = std::ssize(out_.words);
    while (has_more() && rest_.front() != "--") take_word_of_command();
    out_.words.insert(out_.words.begin() + first_argument, arguments_.begin(), arguments_.end());
    out_.words.insert(out_.words.end(), rest_.begin(), rest_.end());
    return std::move(out_);
  }

 private:
  /// An option that came before the last word of the command.
  struct EarlyOption {
    const Command* after;
    Words words;
  };

  const Command& command() const { return *out_.path.back(); }
  bool has_more() const { return !rest_.empty() && out_.error.empty(); }
  std::string next_word() {
    std::string word = std::move(rest_.front());
    rest_.pop_front();
    return word;
  }

  bool take_wish(const std::string& word) {
    if (word == "-h" || word == "--help")
      out_.wish = CommandLine::Wish::help;
    else if (word == "--help-all")
      out_.wish = CommandLine::Wish::all_help;
    else if (word == "--version" && has_version_ && out_.path.size() == 1)
      out_.wish = CommandLine::Wish::version;
    else
      return false;
    return true;
  }

  void take_word_before_command() {
    const std::string word = next_word();
    if (take_wish(word == "help" ? "--help" : word)) return;
    if (const auto typed = option_in(word))
      take_early_option(word, *typed);
    else if (!enter(word))
      refuse_command(word);
  }

  /// False if the word means nothing here.
  bool enter(const std::string& word) {
    Meaning meant = command_meant(out_.path, word);
    if (!meant.advice.empty()) {
      out_.error = fmt::format("there is no command '{}'; {}", word, meant.advice);
      return true;
    }
    if (meant.path.empty()) return false;
    out_.path = std::move(meant.path);
    is_plural_ = word.ends_with('s');
    return true;
  }

  void refuse_command(const std::string& word) {
    out_.error = fmt::format("there is no command '{}'", word);
    if (const Path likely = likely_command(out_.path, word, rest_.empty() ? "" : rest_.front()); !likely.empty()) {
      out_.error += fmt::format("; did you mean `{}`?", path_text(likely));
    } else if (out_.path.size() > 1) {
      Words names;
      for (const Command& sub : command().subcommands()) names.push_back(sub.name());
      out_.error += fmt::format("; `{}` has {}", path_text(out_.path), fmt::join(names, ", "));
    }
  }

  void take_early_option(const std::string& word, const TypedOption& typed) {
    bool is_flag = false, has_value = false;
    const bool looks_alone = rest_.empty() || option_in(rest_.front()) ||
                             !command_meant(out_.path, rest_.front()).path.empty();
    for (const Path& path : paths_from(out_.path)) {
      if (typed.attached ? is_flag || has_value : looks_alone ? is_flag : has_value) break;  // others change nothing
      const auto note = [&](bool flag) { (flag ? is_flag : has_value) = true; };
      if (const Option* option = option_meant(path, typed.name)) note(option->is_flag());
      for (const Spelling* spelling : spellings_of(path, typed.name)) note(spelling->value.empty());
    }
    if (!is_flag && !has_value) {
      // Kafka's tools take their verbs as options.
      if (out_.path.size() == 1 || typed.is_short() || !enter(word.substr(2))) refuse_option(typed);
      return;
    }
    early_.push_back({&command(), {word}});
    if (typed.attached || !has_value || rest_.empty()) return;
    if (is_flag && looks_alone) return;
    early_.back().words.push_back(next_word());
  }

  /// An option stays with a command on the way that declares it. All others are for the last command.
  void place_early_options() {
    for (const Command* on_way : out_.path) {
      if (on_way != out_.path.front()) out_.words.push_back(on_way->name());
      for (EarlyOption& early : early_) {
        if (on_way == &command() || early.after != on_way || !on_way->find_option(option_in(early.words[0])->name))
          continue;
        std::ranges::copy(std::exchange(early.words, {}), std::back_inserter(out_.words));
      }
    }
    for (size_t i = early_.size(); i-- > 0;)
      rest_.insert(rest_.begin(), early_[i].words.begin(), early_[i].words.end());
  }

  void take_word_of_command() {
    const std::string word = next_word();
    if (take_wish(word)) {
      rest_.clear();
      return;
    }
    const std::optional<TypedOption> typed = option_in(word);
    if (!typed) {
      out_.words.push_back(word);
      return;
    }
    const Option* declared = command().find_option(typed->name);
    std::optional<std::string> value = typed->attached;
    if (!value && !rest_.empty()) value = rest_.front();
    if (value && typed->attached && typed->is_short() && value->starts_with('=')) value->erase(0, 1);
    for (const Spelling* spelling : spellings_of(out_.path, typed->name)) {
      const bool is_general = spelling->value.empty() || spelling->value == "*";
      if ((declared && is_general) || !accepts_value(*spelling, value)) continue;
      take_spelling(*spelling, *typed, value.value_or(""));
      return;
    }
    if (declared)
      take_declared(*declared, word, *typed);
    else if (option_meant(out_.path, typed->name))
      take_argument(*typed, value.value_or(""));
    else
      refuse_option(*typed);
  }

  /// Drops the word with the option's value. False if there is none.
  bool skip_value(const TypedOption& typed) {
    if (typed.attached) return true;
    if (rest_.empty()) {
      out_.error = fmt::format("{} needs a value", typed.name);
      return false;
    }
    rest_.pop_front();
    return true;
  }

  /// Several flags may share one dash.
  void split_flags(const TypedOption& typed) {
    if (typed.is_short() && typed.attached) rest_.push_front("-" + *typed.attached);
  }

  void note_given(const Option& option, const std::string& name) {
    if (option.is_flag() || option.is_list()) return;
    const auto [earlier, is_first] = given_.emplace(&option, name);
    if (is_first) return;
    out_.error = earlier->second == name
                     ? fmt::format("{} is given twice", name)
                     : fmt::format("{} and {} set the same; give one of them", earlier->second, name);
  }

  void take_declared(const Option& option, const std::string& word, const TypedOption& typed) {
    note_given(option, typed.name);
    // After "--name=", the parser would take the next word for the value.
    if (typed.attached == "" && option.refuses_empty()) {
      out_.words.insert(out_.words.end(), {typed.name, ""});
      return;
    }
    out_.words.push_back(option.is_flag() && typed.is_short() ? typed.name : word);
    if (option.is_flag()) {
      split_flags(typed);
      return;
    }
    if (!typed.attached && !rest_.empty()) out_.words.push_back(rest_.front());
    skip_value(typed);
  }

  void take_argument(const TypedOption& typed, const std::string& value) {
    if (!skip_value(typed)) return;
    if (value.starts_with('-'))
      out_.error = fmt::format("{} needs a value; one that begins with a dash goes to the end, after --", typed.name);
    arguments_.push_back(value);
  }

  void take_spelling(const Spelling& spelling, const TypedOption& typed, const std::string& value) {
    const bool has_key = spelling.value.ends_with('=');
    std::string shown = typed.name;
    if (spelling.value.size() > 1) shown += " " + spelling.value.substr(0, spelling.value.find('='));
    if (spelling.kind == Spelling::Kind::refused) {
      out_.error = fmt::format("{} is not supported: {}", shown, spelling.text);
      return;
    }
    if (spelling.value.empty() && typed.attached && !typed.is_short()) {
      out_.error = fmt::format("{} takes no value", typed.name);
      return;
    }
    if (spelling.value.empty())
      split_flags(typed);
    else if (!skip_value(typed))
      return;
    if (spelling.kind == Spelling::Kind::ignored) {
      out_.warnings.push_back(fmt::format("{} has no effect: {}", shown, spelling.text));
      return;
    }
    Words words = split_list(spelling.text, ' ');
    note_given(*command().find_option(words.front()), shown);
    if (const size_t at = words.back().find("{}"); at != std::string::npos)
      words.back().replace(at, 2, value.substr(has_key ? spelling.value.size() : 0));
    std::ranges::move(words, std::back_inserter(out_.words));
  }

  void refuse_option(const TypedOption& typed) {
    out_.error = fmt::format("there is no option {}", typed.name);
    if (typed.is_short()) return;
    Words known = {"help"};
    for (const Path& path : paths_from(out_.path)) {
      for (const std::string& name : option_names(path))
        if (name.starts_with("--")) known.push_back(name.substr(2));
    }
    if (has_version_ && out_.path.size() == 1) known.emplace_back("version");
    if (const std::string near = likely_meant(typed.name.substr(2), known); !near.empty())
      out_.error += fmt::format("; did you mean `--{}`?", near);
  }

  CommandLine out_;
  std::deque<std::string> rest_;
  std::vector<EarlyOption> early_;
  Words arguments_;                             // positional ones that were given as options
  std::map<const Option*, std::string> given_;  // with the name that was typed
  bool has_version_, is_plural_ = false;
};

}  // namespace

CommandLine respell(const Command& program, const std::vector<std::string>& typed, bool has_version) {
  return Respeller(program, typed, has_version).run();
}

}  // namespace weir::command
