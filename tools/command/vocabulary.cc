#include "tools/command/vocabulary.h"

#include <algorithm>
#include <array>
#include <iterator>

#include "base/text/ascii.h"
#include "base/text/name_hint.h"
#include "base/text/split.h"

namespace weir::command {
namespace {

struct Verbs {
  /// These mean the same.
  std::string_view words;
  /// Where a noun has none of them, the first of these that it has serves. Only a view may stand in for another.
  std::string_view stand_ins;
  bool is_view;
};
constexpr std::array<Verbs, 5> kVerbs = {{
    {"ls,list,ps", "", true},
    {"show,describe", "ls,ps", true},
    {"status", "describe,ls,ps", true},
    {"delete,rm,drop,remove", "", false},
    {"ack,acknowledge", "", false},
}};

/// Whether `word` is one of those that commas separate in `list`.
bool is_among(std::string_view word, std::string_view list) {
  return list.find(word) != std::string_view::npos && std::ranges::count(split_list(list, ','), word) > 0;
}

Path extended(Path path, const Command* command) {
  path.push_back(command);
  return path;
}

/// The names of options that may give the first positional argument.
std::vector<std::string> argument_names(const Path& path, const Option& first) {
  std::vector<std::string> out = {"--" + ascii_lower(first.declared().names)};
  if ((out[0] == "--name" || out[0] == "--id") && path.size() > 2) out.push_back("--" + path[path.size() - 2]->name());
  if (out.back() == "--topic" || out.back() == "--group") out.push_back(out.back().substr(1, 2));
  return out;
}

const Option* first_argument(const Command& command) {
  const auto found = std::ranges::find_if(command.options(), &Option::is_positional);
  return found == command.options().end() ? nullptr : &*found;
}

const Option* target_of(const Command& command, const Spelling& spelling) {
  return command.find_option(std::string_view(spelling.text).substr(0, spelling.text.find(' ')));
}

bool holds_for(const Command& command, const Spelling& spelling) {
  return spelling.kind != Spelling::Kind::means || target_of(command, spelling) != nullptr;
}

}  // namespace

Meaning command_meant(const Path& path, std::string_view word) {
  const Command& in = *path.back();
  if (const Command* named = in.subcommand(word)) return {extended(path, named)};
  const auto* const verbs = std::ranges::find_if(kVerbs, [&](const Verbs& v) { return is_among(word, v.words); });
  const bool is_verb = verbs != kVerbs.end();
  for (const Signpost& sign : in.signposts()) {
    if (sign.word != word && !(is_verb && is_among(sign.word, verbs->words))) continue;
    if (sign.leads_to.empty()) return {{}, sign.advice};
    return {{path.front(), path.front()->subcommand(sign.leads_to)}};
  }
  if (!is_verb) {
    const Command* noun = word.ends_with('s') ? in.subcommand(word.substr(0, word.size() - 1)) : nullptr;
    return noun && !noun->subcommands().empty() ? Meaning{extended(path, noun)} : Meaning();
  }
  for (const std::string_view list : {verbs->words, verbs->stand_ins}) {
    for (const std::string& other : split_list(list, ','))
      if (const Command* named = in.subcommand(other)) return {extended(path, named)};
  }
  return verbs->is_view && in.action() ? Meaning{path} : Meaning();
}

std::vector<const Spelling*> spellings_of(const Path& path, std::string_view name) {
  std::vector<const Spelling*> out;
  for (size_t level = path.size(); level-- > 0;) {
    for (const Spelling& spelling : path[level]->spellings())
      if (is_among(name, spelling.names) && holds_for(*path.back(), spelling)) out.push_back(&spelling);
  }
  return out;
}

const Option* option_meant(const Path& path, std::string_view name) {
  const Command& command = *path.back();
  if (const Option* declared = command.find_option(name)) return declared;
  const Option* first = first_argument(command);
  if (first && std::ranges::count(argument_names(path, *first), name) > 0) return first;
  for (const Spelling* spelling : spellings_of(path, name))
    if (spelling->kind == Spelling::Kind::means && spelling->value == "*") return target_of(command, *spelling);
  return nullptr;
}

std::vector<std::string> option_names(const Path& path) {
  std::vector<std::string> out;
  const auto add = [&](const std::vector<std::string>& names) { std::ranges::copy(names, std::back_inserter(out)); };
  for (const Option& option : path.back()->options())
    if (!option.is_positional()) add(option.names());
  if (const Option* first = first_argument(*path.back())) add(argument_names(path, *first));
  for (const Command* on_way : path) {
    for (const Spelling& spelling : on_way->spellings())
      if (holds_for(*path.back(), spelling)) add(split_list(spelling.names, ','));
  }
  return out;
}

std::vector<Path> paths_from(const Path& path) {
  std::vector<Path> out = {path};
  for (const Command& sub : path.back()->subcommands())
    std::ranges::move(paths_from(extended(path, &sub)), std::back_inserter(out));
  return out;
}

std::string likely_meant(std::string_view word, const std::vector<std::string>& candidates) {
  std::string near = nearest_name(word, candidates);
  // Two changes turn a short word into almost any other.
  if (!near.empty() &&
      edit_distance(ascii_lower(word), ascii_lower(near)) <= std::max<size_t>(1, (word.size() + 1) / 3))
    return near;
  const auto is_begun = [&](const std::string& candidate) { return candidate.starts_with(word); };
  const auto begun = std::ranges::find_if(candidates, is_begun);
  if (word.size() < 3 || begun == candidates.end()) return "";
  return std::ranges::all_of(candidates, [&](const auto& c) { return c == *begun || !is_begun(c); }) ? *begun : "";
}

Path likely_command(const Path& path, std::string_view word, std::string_view next) {
  // The verb may have come before its noun.
  if (const Path noun = command_meant(path, next).path; noun.size() > path.size()) {
    const std::string_view verb = word != "get" ? word : next.ends_with('s') ? "ls" : "show";
    if (Path whole = command_meant(noun, verb).path; !whole.empty()) return whole;
  }
  std::vector<std::string> known;
  std::vector<Path> without_noun;
  for (const Command& sub : path.back()->subcommands()) {
    known.push_back(sub.name());
    std::ranges::copy(sub.aliases(), std::back_inserter(known));
    if (const Command* verb = sub.subcommand(word)) without_noun.push_back(extended(extended(path, &sub), verb));
  }
  if (without_noun.size() == 1) return without_noun.front();
  for (const Verbs& verbs : kVerbs) std::ranges::move(split_list(verbs.words, ','), std::back_inserter(known));
  for (const Signpost& sign : path.back()->signposts()) known.push_back(sign.word);
  std::erase_if(known, [&](const std::string& candidate) { return command_meant(path, candidate).path.empty(); });
  const std::string near = likely_meant(word, known);
  return near.empty() ? Path() : command_meant(path, near).path;
}

}  // namespace weir::command
