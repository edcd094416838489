// Each rule of tools/command, over all commands of `weir`.
#include "tools/command/vocabulary.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/split.h"
#include "base/util/rng.h"
#include "tools/command/help.h"
#include "tools/command/respell.h"
#include "tools/weir/program.h"

namespace weir::cli {
namespace {

class AllCommands : public testing::Test {
 protected:
  static const Command& program() {
    static const Command kWeir = all_commands({});
    return kWeir;
  }
  static std::vector<command::Path> paths() {
    std::vector<command::Path> all = command::paths_from({&program()});
    all.erase(all.begin());
    return all;
  }
  static std::string typed(const command::Path& path) { return command::path_text({path.begin() + 1, path.end()}); }
  static command::CommandLine line_of(const std::string& text) {
    return command::respell(program(), split_list(text, ' '));
  }
  /// What the parser gets, or the error.
  static std::string meaning(const std::string& text) {
    const command::CommandLine line = line_of(text);
    return line.error.empty() ? fmt::format("{}", fmt::join(line.words, " ")) : "error: " + line.error;
  }
};

TEST_F(AllCommands, DeclaredWordsStayAsTheyAre) {
  for (const command::Path& path : paths()) {
    if (!path.back()->action()) continue;
    for (const command::Option& option : path.back()->options()) {
      for (const std::string& name : option.names()) {
        const std::string text = typed(path) + " " + name + (option.is_flag() || option.is_positional() ? "" : " --7");
        if (option.is_positional() && !path.back()->subcommands().empty()) continue;
        EXPECT_EQ(meaning(text), text);
      }
    }
  }
}

TEST_F(AllCommands, EachNounTakesTheSameVerbs) {
  const std::vector<std::vector<std::string>> synonyms = {
      {"ls", "list"}, {"show", "describe"}, {"delete", "rm", "drop"}};
  for (const command::Path& path : paths()) {
    const std::string noun = typed(path);
    if (path.back()->subcommands().empty() || noun == "bench" || noun == "monitor") continue;  // they keep nothing
    for (const auto& verbs : synonyms) {
      const command::Meaning first = command::command_meant(path, verbs[0]);
      EXPECT_TRUE(!first.path.empty() || first.advice.find("`weir ") != std::string::npos) << noun << " " << verbs[0];
      for (const std::string& verb : verbs) EXPECT_EQ(command::command_meant(path, verb).path, first.path) << noun;
    }
  }
}

TEST_F(AllCommands, AVerbNeverGetsAnotherEffect) {
  using testing::AnyOf;
  for (const command::Path& path : paths()) {
    if (path.back()->subcommands().empty()) continue;
    for (const char* verb : {"ls", "ps", "show", "status"}) {
      const command::Path to = command::command_meant(path, verb).path;
      if (to.size() <= path.size()) continue;
      EXPECT_THAT(to.back()->name(), AnyOf("ls", "ps", "show", "describe", "status")) << typed(path);
    }
    const command::Path to = command::command_meant(path, "delete").path;
    if (to.empty()) continue;
    EXPECT_TRUE(typed(to) == "node remove" || testing::Value(to.back()->name(), AnyOf("delete", "rm", "drop")))
        << typed(to);
  }
}

TEST_F(AllCommands, APluralLists) {
  for (const command::Path& path : paths()) {
    if (!path.back()->subcommand("ls")) continue;
    EXPECT_EQ(meaning(typed(path) + "s"), meaning(typed(path) + " ls"));
    EXPECT_EQ(meaning(typed(path) + "s list"), meaning(typed(path) + " ls"));
  }
}

TEST_F(AllCommands, ConnectionOptionsHaveAllSpellingsAndMayComeFirst) {
  for (const command::Path& path : paths()) {
    const std::string name = typed(path);
    if (path.back()->find_option("--json")) {
      for (const char* json : {" -o json", " -ojson", " --output=json"})
        EXPECT_EQ(meaning(name + json), name + " --json");
    }
    if (!path.back()->find_option("-b")) continue;
    EXPECT_EQ(meaning("-b h " + name), name + " -b h");
    for (const char* option : {" --brokers h", " --broker-list=h", " -X brokers=h"})
      EXPECT_EQ(meaning(name + option), name + " --bootstrap h");
    EXPECT_EQ(meaning(name + " --consumer.config f"), name + " --command-config f");
  }
}

TEST_F(AllCommands, ATypoGetsTheRightWord) {
  std::set<std::string> tried;
  const auto mistyped = [](std::string word) { return word.insert(word.size() - 1, "q"); };
  for (const command::Path& path : paths()) {
    if (path.back()->name().size() > 3) {
      EXPECT_THAT(meaning(mistyped(typed(path))),
                  testing::HasSubstr("did you mean `" + command::path_text(path) + "`?"));
    }
    for (const command::Option& option : path.back()->options()) {
      const std::string name = option.names().back();
      if (!name.starts_with("--") || name.size() < 6 || !tried.insert(name).second) continue;
      EXPECT_THAT(meaning(typed(path) + " " + mistyped(name)), testing::HasSubstr("did you mean `" + name + "`?"));
    }
  }
}

TEST_F(AllCommands, HelpNamesEverythingButNoTypes) {
  EXPECT_EQ(command::sections_of(program()).size(), program().sections().size()) << "give it a section in signposts.cc";
  for (const command::Path& path : paths()) {
    for (const std::string& text : {"help " + typed(path), typed(path) + " --help", "-h " + typed(path)}) {
      EXPECT_EQ(line_of(text).wish, command::CommandLine::Wish::help) << text;
      EXPECT_EQ(line_of(text).path, path) << text;
    }
    const std::string help = command::help_text(path);
    for (const char* type : {" TEXT", ":INT", " INT ", "UINT", "REQUIRED", "POSITIVE", "NONNEGATIVE"})
      EXPECT_EQ(help.find(type), std::string::npos) << help;
    for (const command::Option& option : path.back()->options())
      EXPECT_THAT(help, testing::HasSubstr(command::option_label(option, ",")));
    const size_t commands_at = help.find("\nSubcommands:\n");
    EXPECT_LT(help.rfind("\n  -"), commands_at) << "scripts look for the options before the commands";
    for (const Command& sub : path.back()->subcommands())
      EXPECT_NE(help.find("\n  " + sub.name(), commands_at), std::string::npos) << sub.name();
  }
}

TEST_F(AllCommands, EverySpellingLeadsToAnOption) {
  for (const command::Path& path : command::paths_from({&program()})) {
    for (const command::Spelling& spelling : path.back()->spellings()) {
      if (spelling.kind != command::Spelling::Kind::means) continue;
      const std::string target = split_list(spelling.text, ' ').front();
      EXPECT_TRUE(std::ranges::any_of(command::paths_from(path), [&](const command::Path& below) {
        return below.back()->find_option(target) != nullptr;
      })) << spelling.names;
    }
  }
}

TEST_F(AllCommands, GuessesOfNewUsers) {
  const std::vector<std::pair<std::string, std::string>> guesses = {
      {"status", "health"},
      {"-o json --brokers h -X brokers=i topics", "error: --brokers and -X brokers set the same; give one of them"},
      {"-b topic -o json topic list", "topic ls -b topic --json"},
      {"health ack k s", "health acknowledge k s"},
      {"quorum status", "quorum"},
      {"cluster status", "cluster ps"},
      {"-b h backup restore dir", "restore -b h dir"},
      {"mirror show m", "mirror status m"},
      {"topic --bootstrap-server h --topic t --create --partitions 3",
       "topic create t --bootstrap-server h --partitions 3"},
      {"group --reset-offsets --group g --topic t --to-earliest --execute",
       "group seek g --topic t --to-earliest --yes"},
      {"consume -Ct t -eo -3 -c1", "consume t -e -o -3 --count 1"},
      {"consume --from-beginning --topic=t -- --x", "consume t --offset start -- --x"},
      {"produce t --producer-property acks=1 --batch-size 9", "produce t --acks 1"},
      {"info --timeout-ms 1500", "info --timeout 1500ms"},
  };
  for (const auto& [text, meant] : guesses) EXPECT_EQ(meaning(text), meant);
  EXPECT_THAT(line_of("produce t --batch-size 9").warnings, testing::SizeIs(1));

  const std::vector<std::pair<std::string, std::string>> refused = {
      {"upgrade", "docs/operate/upgrade.md"},
      {"mirror rm m", "`weir mirror stop NAME`"},
      {"cluster delete", "`weir cluster down`"},
      {"get topics", "`weir topic ls`"},
      {"create topic t", "`weir topic create`"},
      {"consume t --group g", "joins no group"},
      {"consume t --from-beginning -o 5", "give one of them"},
      {"topic --alter --topic t --partitions 6", "add-partitions"},
      {"topic delete --topic --yes", "needs a value"},
      {"group seek g --execute=false", "takes no value"},
      {"topic ls -o yaml", "--json"},
  };
  for (const auto& [text, advice] : refused) EXPECT_THAT(line_of(text).error, testing::HasSubstr(advice));
  EXPECT_THAT(line_of("upgrade").error, testing::Not(testing::HasSubstr("quorum")));
  EXPECT_THAT(line_of("consume t -X sasl.password=secret").error, testing::Not(testing::HasSubstr("secret")));
}

TEST_F(AllCommands, NoLineInventsConsent) {
  const std::vector<std::string> words = split_list(
      "topic group consume delete --delete rm ls help -o json -b -e -et --topic --topic= -t -X = - -- -3  --x=", ' ');
  SplitMix64 random(1);
  for (int round = 0; round < 100; ++round) {
    std::vector<std::string> line = {words[random.below(3)]};
    for (auto n = random.below(6); n > 0; --n) line.push_back(words[random.below(words.size())]);
    const command::CommandLine got = command::respell(program(), line);
    EXPECT_EQ(got.path.front(), &program());
    EXPECT_THAT(got.words, testing::Not(testing::Contains("--yes")));
  }
}

}  // namespace
}  // namespace weir::cli
