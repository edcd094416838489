#include "tools/cli/secret_arguments.h"

#include <algorithm>

#include "base/http/secret_parts.h"
#include "processor/sql/syntax/passwords.h"

namespace weir::cli {
namespace {

/// Whether the word has a secret URL or NAME=SECRET, also behind an option or in a list.
bool word_holds_secret(const std::string& word) {
  constexpr size_t kNameBytesMax = 200;
  for (size_t at = word.find('='); at != std::string::npos; at = word.find('=', at + 1)) {
    const size_t from = at - std::min(at, kNameBytesMax);
    if (is_secret_option(std::string_view(word).substr(from, at - from))) return true;
  }
  const std::string value = word.substr(word.find('=') + 1);
  return !passwords_of_option("url", word).empty() || !passwords_of_option("url", value).empty();
}

}  // namespace

std::vector<std::string> take_secret_arguments(std::span<char*> arguments) {
  std::vector<std::string> words(arguments.begin(), arguments.end());
  const bool is_sql = std::ranges::count(words, "sql") > 0;  // Options may come before the command.
  for (size_t i = 1; i < words.size(); ++i) {
    const std::string& word = words[i];
    const std::string& before = words[i - 1];
    const std::string script = word.substr(word.starts_with("--execute=") ? 2 : 0);  // or it would be a comment
    if ((before.starts_with("--") && !before.contains('=') && is_secret_option(before)) || word_holds_secret(word) ||
        (is_sql && processor::hide_passwords(script) != script))
      std::fill_n(arguments[i], word.size(), '*');
  }
  return words;
}

}  // namespace weir::cli
