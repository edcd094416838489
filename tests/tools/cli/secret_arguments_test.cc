#include "tools/cli/secret_arguments.h"

#include <gtest/gtest.h>

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace weir::cli {
namespace {

/// The command as `ps` shows it.
std::string listed_command(const std::vector<std::string>& words) {
  std::vector<std::string> own = words;
  std::vector<char*> arguments;
  arguments.reserve(own.size());
  for (std::string& word : own) arguments.push_back(word.data());
  EXPECT_EQ(take_secret_arguments(arguments), words);
  return fmt::format("{}", fmt::join(own, " "));
}

TEST(SecretArguments, NoCommandShowsASecret) {
  const std::vector<std::vector<std::string>> commands = {
      {"dev", "--set", "weir.http.token=M4RK"},
      {"cluster", "up", "--set=ssl.keystore.password=M4RK"},
      {"server", "f", "--override", "listener.name.a.plain.sasl.jaas.config=M required user_a=M4RK;"},
      {"dev", "--set", "weir.schema.registry.url=http://u:M4RK@r"},
      {"dev", "--set", "weir.schema.registry.basic.auth.user.info=u:M4RK"},
      {"format", "-S", "SCRAM-SHA-256=[name=a,password=M4RK]"},
      {"user", "add", "a", "--password", "M4RK"},
      {"monitor", "add", "t", "--notify", "http://h/M4RK", "--notify=http://h/M4RK"},
      {"consume", "t", "--registry", "https://u:M4RK@r"},
      {"job", "handover", "j", "--flink=u:M4RK@h", "--set", "s3.secret-key=M4RK"},
      {"backup", "create", "s3://key:M4RK@bucket/a"},
      {"sql", "--var", "P=M4RK", "-e", "CREATE TABLE t WITH ('url' = 'http://h/hooks/M4RK', 'token' = 'M4RK')"}};
  for (std::vector<std::string> words : commands) {
    words.insert(words.begin(), "weir");
    const std::string shown = listed_command(words);
    EXPECT_FALSE(shown.contains("M4RK")) << shown;
  }
}

TEST(SecretArguments, OtherWordsStay) {
  const std::vector<std::string> words = {"weir", "dev", "--set", "num.partitions=3", "--password-file",
                                          "f",    "-b",  "h:1"};
  EXPECT_EQ(listed_command(words), fmt::format("{}", fmt::join(words, " ")));
}

}  // namespace
}  // namespace weir::cli
