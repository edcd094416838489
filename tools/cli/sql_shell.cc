#include "tools/cli/sql_shell.h"

#include <editline/readline.h>
#include <signal.h>

#include <algorithm>
#include <clocale>
#include <cstdlib>
#include <cstring>

#include <fmt/format.h>

#include "processor/aggregates/function.h"
#include "processor/functions/registry.h"
#include "processor/sql/binder.h"
#include "processor/sql/lexer.h"
#include "processor/sql/session.h"
#include "tools/cli/session.h"
#include "tools/cli/sql_report.h"
#include "tools/cli/table.h"

namespace weir::cli {

namespace {

constexpr const char* kHelp =
    "Statements end with `;`. A SELECT prints its rows until Ctrl-C; an INSERT runs as a job of the cluster.\n"
    "  CREATE TABLE …, CREATE VIEW …, SET …   kept for this session\n"
    "  SELECT …, INSERT INTO …, EXPLAIN …     run with the tables that they need\n"
    "  SHOW TABLES, DESCRIBE t, DROP TABLE t  what this session has\n"
    "  QUIT                                   or Ctrl-D\n"
    "docs/sql.md describes the language.\n";

std::atomic<bool> interrupted{false};
std::vector<std::string>* completions = nullptr;  // sorted; only while the shell runs

/// libedit asks for the matches one by one; `state` is 0 for the first. The caller frees them.
char* next_completion(const char* text, int state) {
  static size_t next = 0;
  if (state == 0) next = 0;
  const size_t size = std::strlen(text);
  while (next < completions->size()) {
    const std::string& word = (*completions)[next++];
    if (word.size() >= size && strncasecmp(word.c_str(), text, size) == 0) return ::strdup(word.c_str());
  }
  return nullptr;
}

std::string history_file() {
  const char* home = std::getenv("HOME");
  return home ? std::string(home) + "/.weir_history" : "";
}

class Shell {
 public:
  explicit Shell(const RunScript& run) : run_(run) { update_completions(); }

  /// False ends the session.
  bool take(const std::string& statement) {
    auto tokens = processor::tokenize(statement);
    if (!tokens || tokens->size() < 2) return true;  // only comments
    const processor::Token &first = (*tokens)[0], &second = (*tokens)[1];
    if (first.is("QUIT") || first.is("EXIT")) return false;
    if (first.is("HELP")) {
      fmt::print("{}", kHelp);
    } else if (first.is("SHOW") && second.is("TABLES")) {
      for (const std::string& name : session_.names()) fmt::print("{}\n", name);
    } else if (first.is("DESCRIBE") || first.is("DESC")) {
      describe(second.text);
    } else if (first.is("DROP")) {
      drop((*tokens)[std::min<size_t>(2, tokens->size() - 1)].text);
    } else {
      run(statement);
    }
    return true;
  }

  void update_completions() {
    words_ = {"CREATE TABLE", "CREATE VIEW", "INSERT INTO",  "SELECT",     "FROM",       "WHERE",
              "GROUP BY",     "HAVING",      "WITH",         "WATERMARK",  "INTERVAL",   "TUMBLE",
              "HOP",          "CUMULATE",    "SESSION",      "DESCRIPTOR", "EXPLAIN",    "DESCRIBE",
              "SHOW TABLES",  "DROP TABLE",  "window_start", "window_end", "window_time"};
    for (const std::string& name : processor::aggregate_names()) words_.push_back(name);
    for (const processor::FunctionFamily& family : processor::function_families())
      for (const processor::Function& f : family.functions) words_.push_back(f.name);
    for (const std::string& name : session_.names()) {
      words_.push_back(name);
      for (const processor::TableColumn& c : session_.columns_of(name)) words_.push_back(c.name);
    }
    std::sort(words_.begin(), words_.end());
    words_.erase(std::unique(words_.begin(), words_.end()), words_.end());
    completions = &words_;
  }

 private:
  void run(const std::string& statement) {
    const processor::SqlSession::Script script = session_.script_for(statement);
    auto compiled = processor::compile_any(script.text);
    if (!compiled && compiled.error().detail.find("has no INSERT") != std::string::npos) {
      session_.define(statement);
      update_completions();
      return;
    }
    if (!compiled) {
      fmt::print(stderr, "{}\n", sql_report(script.in_statement(compiled.error()), statement, ""));
      return;
    }
    if (Status s = run_(script.text, interrupted); !s) fmt::print(stderr, "{}\n", explain(s.error()));
  }

  void describe(const std::string& table) const {
    Table out({"COLUMN", "TYPE"});
    for (const processor::TableColumn& c : session_.columns_of(table)) out.add({c.name, processor::type_name(c.type)});
    if (out.empty())
      fmt::print(stderr, "There is no table {}; SHOW TABLES lists them.\n", table);
    else
      out.print();
  }

  void drop(const std::string& name) {
    if (!session_.drop(name)) fmt::print(stderr, "There is no table {}; SHOW TABLES lists them.\n", name);
    update_completions();
  }

  const RunScript& run_;
  processor::SqlSession session_;
  std::vector<std::string> words_;
};

}  // namespace

Status run_sql_shell(const RunScript& run) {
  std::setlocale(LC_CTYPE, "");
  struct sigaction action {};
  action.sa_handler = [](int) { interrupted = true; };
  struct sigaction before {};
  ::sigaction(SIGINT, &action, &before);
  Shell shell(run);
  rl_readline_name = const_cast<char*>("weir");
  rl_initialize();
  rl_completion_entry_function = next_completion;
  const std::string history = history_file();
  if (!history.empty()) ::read_history(history.c_str());
  fmt::print("Type HELP; for a list of statements, or Ctrl-D to quit.\n");
  std::string typed;
  for (;;) {
    interrupted = false;
    char* line = ::readline(typed.empty() ? "weir> " : "   -> ");
    if (!line && interrupted) {  // Ctrl-C gives up what has been typed
      typed.clear();
      fmt::print("\n");
      continue;
    }
    if (!line) break;
    typed += (typed.empty() ? "" : "\n") + std::string(line);
    std::free(line);
    if (typed.find_first_not_of(" \t\n") == std::string::npos) typed.clear();
    const std::vector<std::string> statements = processor::SqlSession::statements(typed);
    if (statements.empty()) continue;
    std::string remembered = std::exchange(typed, {});
    std::replace(remembered.begin(), remembered.end(), '\n', ' ');
    ::add_history(remembered.c_str());
    if (!std::all_of(statements.begin(), statements.end(), [&](const std::string& s) { return shell.take(s); })) break;
  }
  if (!history.empty()) ::write_history(history.c_str());
  completions = nullptr;
  ::sigaction(SIGINT, &before, nullptr);
  return {};
}

}  // namespace weir::cli
