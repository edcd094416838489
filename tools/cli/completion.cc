#include "tools/command/completion.h"

#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <cstdlib>
#include <iostream>

#include <fmt/format.h>

#include "base/cluster/own_topics.h"
#include "base/text/ascii.h"
#include "base/text/printable.h"
#include "base/wire/messages/describe_cluster.h"
#include "base/wire/messages/list_groups.h"
#include "tools/admin/manage/schemas.h"
#include "tools/cli/commands.h"
#include "tools/cli/job_client.h"
#include "tools/cli/registry_options.h"
#include "tools/cli/session.h"
#include "tools/cluster/known_clusters.h"
#include "tools/cluster/local_cluster.h"

/// `weir completion`. The scripts know no commands: at each Tab they pass the line to `--candidates`, which prints one
/// word a line, or exits with 5 if the word is a path. They never evaluate what it prints.
namespace weir::cli {
namespace {

constexpr int kWantsPath = 5;
constexpr unsigned kCompletionSecondsMax = 2;

constexpr std::string_view kBashScript = R"(# Completion of weir for bash. Load it with: source <(weir completion bash)
_weir() {
  local found program=${COMP_WORDS[0]/#\~/$HOME}
  COMPREPLY=()
  found=$(printf '%s\0%s' "${COMP_LINE:0:COMP_POINT}" "$2" | "$program" completion bash --candidates 2>/dev/null)
  [ $? != 5 ] || compopt -o default
  [ -z "$found" ] || mapfile -t COMPREPLY <<<"$found"
}
complete -F _weir weir
)";

constexpr std::string_view kZshScript = R"zsh(#compdef weir
# Completion of weir for zsh. After compinit, load it with: source <(weir completion zsh)
_weir() {
  local -a found
  local typed="${words[1,CURRENT-1]} $QIPREFIX$PREFIX" program=${${(Q)words[1]}/#\~/$HOME}
  found=(${(f)"$(print -rn -- "$typed" | "$program" completion zsh --candidates 2>/dev/null)"})
  if (( $? == 5 )); then
    compset -P '--*='
    _files
  else
    _describe weir found
  fi
}
if [[ $funcstack[1] == _weir ]]; then _weir "$@"; else compdef _weir weir; fi
)zsh";

constexpr std::string_view kFishScript = R"(# Completion of weir for fish. Load it with: weir completion fish | source
function __weir_candidates
    set -l program (commandline -opc)[1]
    type -q -- $program; or return
    printf %s (commandline -cp | string collect) | $program completion fish --candidates 2>/dev/null
    if test $status = 5
        __fish_complete_path (commandline -ct | string replace -r -- '^--[^=]*=' '')
    end
end
complete -c weir -e
complete -c weir -f -a '(__weir_candidates)'
)";

enum class ValueKind : uint8_t { other, path, topic, group, job, subject, node, local_node, resource };

/// Goes by the names that the commands give their options and arguments.
ValueKind kind_of_value(const command::Completion& at) {
  if (!at.wanted || at.commands.size() < 2 || !at.wanted->declared().choices.empty()) return ValueKind::other;
  const std::string& top = at.commands[1]->name();
  const std::string name = at.wanted->names().back(), help = ascii_lower(at.wanted->declared().help);
  std::string noun = ascii_lower(name.substr(name.find_first_not_of('-')));
  if (top == "config" && name == "TYPE") return ValueKind::resource;
  if (top == "config" && name == "NAME") noun = at.values.contains("TYPE") ? at.values.at("TYPE") : "";
  if (top != "config" && (name == "NAME" || name == "ID") && at.commands.back()->name() != "create") noun = top;
  if (noun == "topic" || noun == "topics") return ValueKind::topic;
  if (noun == "group" || noun == "groups") return ValueKind::group;
  if ((top == "schema" && noun == "subject") || noun.ends_with("-schema"))
    return at.values.contains("--registry") ? ValueKind::other : ValueKind::subject;
  if (noun == "job" && help.find("savepoint") == std::string::npos) return ValueKind::job;
  if (noun == "node" || noun == "broker") return top == "cluster" ? ValueKind::local_node : ValueKind::node;
  const bool path = noun == "file" || noun == "dir" || noun == "command-config" ||
                    help.find("this file") != std::string::npos || help.ends_with("server.properties");
  return path ? ValueKind::path : ValueKind::other;
}

Result<std::vector<std::string>> names_in_cluster(ValueKind kind, const ClusterOptions& options) {
  TRY_ASSIGN(client::Client client, connect(options));
  if (kind == ValueKind::subject) {
    TRY_ASSIGN(auto transport, RegistryArgs().transport(client.options(), 1000));
    return list_subjects(schema::RegistryClient(std::move(transport)), "");
  }
  std::vector<std::string> names;
  if (kind == ValueKind::topic) {
    TRY_ASSIGN(const auto metadata, client.metadata(std::nullopt));
    for (const auto& topic : metadata.topics) names.push_back(topic.name.value_or(""));
  } else if (kind == ValueKind::job) {
    TRY_ASSIGN(const JobListing listing, JobClient(client).list(false));
    for (const JobDetails& job : listing.jobs) names.push_back(job.name);
  } else {
    TRY_ASSIGN(const auto nodes, (client.call_any<wire::DescribeClusterRequest, wire::DescribeClusterResponse>(
                                     {.include_fenced_brokers = kind == ValueKind::node})));
    for (const auto& node : nodes.brokers) {
      if (kind == ValueKind::node) {
        names.push_back(std::to_string(node.broker_id));
      } else if (auto listed = client.call_node<wire::ListGroupsRequest, wire::ListGroupsResponse>(node.broker_id,
                                                                                                   {})) {
        for (const auto& group : listed->groups) names.push_back(group.group_id);
      }
    }
  }
  return names;
}

std::vector<std::string> names_of_kind(ValueKind kind, std::map<std::string, std::string> values) {
  if (kind == ValueKind::other) return {};
  if (kind == ValueKind::resource) return {"topic", "broker", "group"};
  for (const char* option : {"--dir", "--command-config"})
    if (const char* home = std::getenv("HOME"); home && values[option].starts_with("~/"))
      values[option].replace(0, 1, home);
  const std::string dir = values["--dir"];
  std::vector<std::string> names;
  if (kind == ValueKind::local_node) {
    for (const int id :
         cluster::LocalCluster(dir.empty() ? cluster::KnownClusters::of_user().default_dir() : dir).nodes())
      names.push_back(std::to_string(id));
  } else if (auto found = names_in_cluster(kind, {.bootstrap = values["-b"],
                                                  .dir = dir,
                                                  .timeout_s = 1,
                                                  .command_config = values["--command-config"]})) {
    names = std::move(*found);
    std::ranges::sort(names);
  }
  return names;
}

std::string with_backslashes(std::string_view text, std::string_view special) {
  std::string out;
  for (const char c : text) {
    if (special.find(c) != std::string_view::npos) out += '\\';
    out += c;
  }
  return out;
}

/// Bash inserts a candidate as it is, so it is quoted here, for the place where it goes.
std::string quoted_for_bash(std::string_view text, char open_quote) {
  if (open_quote == '\0') return with_backslashes(text, " !\"#$&'()*:;<=>?[\\]^`{|}~");
  std::string out;
  for (const char c : text) {
    if (open_quote == '\'')
      out += c == '\'' ? "'\\''" : std::string(1, c);
    else
      out += c == '!' ? "\"\\!\"" : with_backslashes({&c, 1}, "$`\"\\");
  }
  // Readline takes a quote at either end for the one that opens or closes the word.
  if (out.starts_with(open_quote)) out.insert(0, 1, open_quote);
  if (out.ends_with(open_quote)) out += open_quote;
  return out;
}

/// The input is the line up to the cursor. Bash adds a zero byte and the end of the line that it is going to replace.
int print_candidates(const Command& program, const std::string& shell) {
  (void)std::signal(SIGALRM, [](int) { ::_exit(0); });
  ::alarm(kCompletionSecondsMax);
  std::string line, replaced;
  std::getline(std::getline(std::cin, line, '\0'), replaced, '\0');
  const command::TypedWords typed = command::split_words(line);
  const std::string& begun = typed.words.back();
  const size_t kept = line.ends_with(replaced)
                          ? command::split_words(line.substr(0, line.size() - replaced.size())).words.back().size()
                          : 0;

  command::Completion at = command::complete(program, typed.words);
  const ValueKind kind = kind_of_value(at);
  if (kind == ValueKind::path) return kWantsPath;
  for (const std::string& name : names_of_kind(kind, at.values)) {
    if (!is_unlisted_topic(name) || begun.size() > at.prefix.size()) at.candidates.push_back({name});
  }
  for (const auto& [value, help] : at.candidates) {
    const std::string word = at.prefix + value;
    if (value.empty() || !word.starts_with(begun) || printable(word) != word) continue;
    if (shell == "bash")
      fmt::print("{}\n", quoted_for_bash(word.substr(std::min(kept, begun.size())), typed.open_quote));
    else if (shell == "zsh")
      fmt::print("{}{}{}\n", with_backslashes(word, "\\:"), help.empty() ? "" : ":", help);
    else
      fmt::print("{}\t{}\n", word, help);
  }
  return 0;
}

}  // namespace

void add_completion(Command& app, Command (*make_program)()) {
  auto* cmd = app.add_subcommand("completion",
                                 "Print the script with which a shell completes commands, options and names");
  cmd->details(
      "bash: add `source <(weir completion bash)` to ~/.bashrc\n"
      "zsh:  add `source <(weir completion zsh)` to ~/.zshrc, after compinit\n"
      "fish: run `weir completion fish > ~/.config/fish/completions/weir.fish`");
  const auto shell = std::make_shared<std::string>();
  const auto candidates = std::make_shared<bool>();
  cmd->add_option("SHELL", shell.get(), "The shell")->required()->choices({"bash", "zsh", "fish"});
  cmd->add_flag("--candidates", candidates.get(), "Used by the scripts: complete the command line on standard input");
  cmd->on_run([shell, candidates, make_program] {
    if (*candidates) return print_candidates(make_program(), *shell);
    fmt::print("{}", *shell == "bash" ? kBashScript : *shell == "zsh" ? kZshScript : kFishScript);
    return 0;
  });
}

}  // namespace weir::cli
