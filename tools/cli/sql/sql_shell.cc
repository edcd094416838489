#include "tools/cli/sql/sql_shell.h"

#include <editline/readline.h>
#include <signal.h>

#include <algorithm>
#include <clocale>
#include <cstdlib>
#include <cstring>

#include <fmt/format.h>

#include "base/text/printable.h"
#include "processor/aggregates/function.h"
#include "processor/functions/registry.h"
#include "processor/sql/session.h"
#include "processor/sql/syntax/lexer.h"
#include "processor/sql/syntax/passwords.h"
#include "tools/cli/session.h"

namespace weir::cli {

namespace {

constexpr const char* kHelp =
    "Statements end with `;`. A SELECT prints its rows, and an INSERT runs as a job of the cluster.\n"
    "  SELECT * FROM topic                    topics and the tables of jobs need no CREATE TABLE\n"
    "  CREATE TABLE …, CREATE VIEW …, SET …   kept for this session; DROP TABLE t forgets one\n"
    "  SELECT …, INSERT INTO …, EXPLAIN …     run with the tables that they need; Ctrl-C ends a SELECT\n"
    "  SHOW TABLES                            the tables of this session and of jobs, and the topics\n"
    "  DESCRIBE t, SHOW CREATE TABLE t        the columns of one, and its declaration\n"
    "  QUIT                                   or Ctrl-D\n"
    "docs/use/sql.md describes the language.\n";

std::atomic<bool> interrupted{false};
std::function<std::vector<std::string>()> completions;  // only while the shell runs

/// libedit asks for the matches one by one; `state` is 0 for the first. The caller frees them.
char* next_completion(const char* text, int state) {
  static size_t next = 0;
  static std::vector<std::string> words;
  if (state == 0) next = 0, words = completions();
  const size_t size = std::strlen(text);
  while (next < words.size()) {
    const std::string& word = words[next++];
    if (word.size() >= size && strncasecmp(word.c_str(), text, size) == 0) return ::strdup(word.c_str());
  }
  return nullptr;
}

std::string history_file() {
  const char* home = std::getenv("HOME");
  return home ? std::string(home) + "/.weir_history" : "";
}

/// Whether the text ends with a semicolon, and has a mistake that no further line can mend.
bool is_complete_mistake(const std::string& text) {
  return !processor::tokenize(text) && text[text.find_last_not_of(" \t\n")] == ';' &&
         !processor::ends_inside_token(text);
}

class Shell {
 public:
  Shell(const ClusterOptions& cluster, const RunScript& run) : cluster_(cluster), run_(run) {}

  /// False ends the session.
  bool take(const std::string& statement) {
    if (const auto inquiry = processor::Inquiry::parse(statement))
      return report(print_inquiry(cluster_, *inquiry, session_)), true;
    auto tokens = processor::tokenize(statement);
    if (!tokens) return run(statement), true;  // which says what is wrong
    if (tokens->size() < 2) return true;       // only comments
    const processor::Token& first = (*tokens)[0];
    if (first.is("QUIT") || first.is("EXIT")) return false;
    if (first.is("HELP")) {
      fmt::print("{}", kHelp);
    } else if (first.is("DROP")) {
      drop((*tokens)[std::min<size_t>(2, tokens->size() - 1)].text);
    } else {
      run(statement);
    }
    return true;
  }

  std::vector<std::string> words() const {
    std::vector<std::string> all_words = {"CREATE TABLE", "CREATE VIEW",  "INSERT INTO", "SELECT",
                                          "FROM",         "WHERE",        "GROUP BY",    "HAVING",
                                          "WITH",         "WATERMARK",    "INTERVAL",    "TUMBLE",
                                          "HOP",          "CUMULATE",     "SESSION",     "DESCRIPTOR",
                                          "EXPLAIN",      "DESCRIBE",     "SHOW TABLES", "SHOW CREATE TABLE",
                                          "DROP TABLE",   "window_start", "window_end",  "window_time"};
    for (const std::string& name : processor::aggregate_names()) all_words.push_back(name);
    for (const processor::FunctionFamily& family : processor::function_families())
      for (const processor::Function& f : family.functions) all_words.push_back(f.name);
    for (const std::string& name : session_.names()) {
      all_words.push_back(name);
      for (const processor::TableColumn& c : session_.columns_of(name)) all_words.push_back(c.name);
    }
    ClusterOptions impatient = cluster_;
    impatient.timeout_s = 1;
    if (const auto all = all_tables(impatient))
      for (const processor::host::ClusterTable& table : all->tables) all_words.push_back(printable(table.name));
    std::sort(all_words.begin(), all_words.end());
    all_words.erase(std::unique(all_words.begin(), all_words.end()), all_words.end());
    return all_words;
  }

 private:
  static void report(const Status& status) {
    if (!status) fmt::print(stderr, "{}\n", printable(explain(status.error()), "\n\t"));
  }

  void run(const std::string& typed) {
    const processor::SqlSession::Script script = session_.script_for(typed);
    const auto tables = tables_for(cluster_, script.text);
    if (!tables) return report(tables.error());
    // With backticks around its topics; the session's own statements have them already.
    const std::string statement = tables->sql.substr(script.text.size() - typed.size());
    bool only_declares = false;
    const auto compiled = tables->compile(&only_declares);
    if (compiled) return report(run_(*tables, interrupted));
    if (only_declares) return session_.define(statement);
    report(usage(compile_report(script.in_statement(compiled.error()), *tables, statement, "")));
  }

  void drop(const std::string& name) {
    if (!session_.drop(name)) report(usage(fmt::format("This session has not declared a table {}.", name)));
  }

  const ClusterOptions& cluster_;
  const RunScript& run_;
  processor::SqlSession session_;
};

}  // namespace

Status run_sql_shell(const ClusterOptions& cluster, const RunScript& run) {
  std::setlocale(LC_CTYPE, "");
  struct sigaction action {};
  action.sa_handler = [](int) { interrupted = true; };
  struct sigaction before {};
  ::sigaction(SIGINT, &action, &before);
  Shell shell(cluster, run);
  completions = [&shell] { return shell.words(); };
  rl_readline_name = const_cast<char*>("weir");
  rl_outstream = ::fdopen(STDOUT_FILENO, "w");  // with --json, `stdout` is a filter that has no descriptor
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
    std::vector<std::string> statements = processor::SqlSession::statements(typed);
    if (statements.empty() && is_complete_mistake(typed)) statements = {typed};
    if (statements.empty()) continue;
    std::string remembered = processor::hide_passwords(std::exchange(typed, {}));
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
