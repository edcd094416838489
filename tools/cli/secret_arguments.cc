#include "tools/cli/secret_arguments.h"

#include <algorithm>

#include "processor/sql/passwords.h"

namespace weir::cli {

std::vector<std::string> take_secret_arguments(std::span<char*> arguments) {
  std::vector<std::string> words(arguments.begin(), arguments.end());
  // Options may come before the command.
  const auto has = [&](const char* word) { return std::ranges::count(words, word) > 0; };
  const bool is_job = has("job") || has("jobs"), is_sql = has("sql");
  for (size_t i = 1; i < words.size(); ++i) {
    const std::string& word = words[i];
    const auto is_value_of = [&](const std::string& option) {
      return words[i - 1] == option || word.starts_with(option + "=");
    };
    const std::string script = word.substr(word.starts_with("--execute=") ? 2 : 0);  // or it would be a comment
    if (is_value_of("--notify") || (is_value_of("--registry") && hide_url_passwords(word) != word) ||
        (is_job && (is_value_of("--set") || ((is_value_of("--flink") || is_value_of("--flink-registry")) &&
                                             word.find('@') != std::string::npos))) ||
        (is_sql && (is_value_of("--var") || processor::hide_passwords(script) != script)))
      std::fill_n(arguments[i], word.size(), '*');
  }
  return words;
}

}  // namespace weir::cli
