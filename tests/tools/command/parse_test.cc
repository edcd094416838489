#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tools/command/command.h"

namespace weir::command {
namespace {

class ParsedCommand : public testing::Test {
 protected:
  ParsedCommand() {
    Command* top = app.add_subcommand("top", "");
    top->on_run([] { return 10; });
    sub = top->add_subcommand("sub", "")->alias("other");
    sub->on_run([] { return 11; });
    sub->add_option("NAME", &name, "")->required();
    sub->add_option("-n,--count", &count, "")->range(1, 9);
    sub->add_option("-p", &list, "")->separator(',')->one_value_each();
    sub->add_flag("--all", &all, "")->excludes("--count");
  }
  int run_words(std::vector<const char*> words) {
    words.insert(words.begin(), "program");
    return run(app, static_cast<int>(words.size()), words.data());
  }

  Command app{"program", ""};
  Command* sub = nullptr;
  std::string name;
  int count = 3;
  std::vector<int> list;
  bool all = false;
};

TEST_F(ParsedCommand, RunsOnlyTheCommandThatIsNamedLast) {
  EXPECT_EQ(run_words({"top"}), 10);
  EXPECT_EQ(run_words({"top", "other", "x"}), 11);
}

TEST_F(ParsedCommand, FillsTheTargets) {
  ASSERT_EQ(run_words({"top", "sub", "-n", "3", "-p", "1,2", "-p", "5", "x"}), 11);
  EXPECT_EQ(name, "x");
  EXPECT_THAT(list, testing::ElementsAre(1, 2, 5));
  EXPECT_TRUE(sub->option("--count")->given());
  EXPECT_FALSE(sub->option("--all")->given());
}

TEST_F(ParsedCommand, AValueIsRewrittenBeforeItIsChecked) {
  sub->option("--count")->rewrite([](std::string& text) {
    text = std::to_string(text.size());
    return "";
  });
  ASSERT_EQ(run_words({"top", "sub", "x", "-n", "four"}), 11);
  EXPECT_EQ(count, 4);
  EXPECT_EQ(run_words({"top", "sub", "x", "-n", "more than nine"}), 2);
}

TEST_F(ParsedCommand, AnOptionMayComeBeforeItsCommand) {
  ASSERT_EQ(run_words({"-n", "4", "top", "-p1,2", "sub", "x"}), 11);
  EXPECT_EQ(count, 4);
  EXPECT_THAT(list, testing::ElementsAre(1, 2));
}

TEST_F(ParsedCommand, ErrorsShowTheWordsAsTheyWereTyped) {
  const auto said = [&](const std::vector<const char*>& words) {
    testing::internal::CaptureStderr();
    EXPECT_EQ(run_words(words), 2);
    return testing::internal::GetCapturedStderr();
  };
  using testing::HasSubstr;
  EXPECT_THAT(said({"top", "sub", "x", "one", "two"}), HasSubstr("too many arguments: one two\n"));
  EXPECT_THAT(said({"top", "sub", "x", "all"}), HasSubstr("did you mean `--all`?"));
  EXPECT_THAT(said({"top", "sub", "x", "-n", "two"}), HasSubstr("`two` is not a whole number from 1 to 9"));
  EXPECT_THAT(said({"top", "sub", "x", "-n"}), HasSubstr("-n needs a value"));
  EXPECT_THAT(said({"top", "sub", "x", "-n1", "--count=2"}), HasSubstr("-n and --count set the same"));
  EXPECT_THAT(said({"top", "sub", "x", "--token=secret"}), testing::Not(HasSubstr("secret")));
}

TEST_F(ParsedCommand, ANumberIsDecimalAndNeverEmpty) {
  int64_t offset = 7;
  std::optional<int> node;
  double rate = 1;
  sub->add_option("--offset", &offset, "");
  sub->add_option("--node", &node, "");
  sub->add_option("--rate", &rate, "");
  ASSERT_EQ(run_words({"top", "sub", "x", "--offset", "00000000000000000100", "--node=-08", "--rate", "1e-3"}), 11);
  EXPECT_EQ(offset, 100);
  EXPECT_EQ(node, -8);
  EXPECT_EQ(rate, 0.001);
  for (const char* option : {"--offset", "--node", "--rate", "-p"}) {
    for (const char* bad : {"", " ", "nan", "5m"}) EXPECT_EQ(run_words({"top", "sub", "x", option, bad}), 2) << option;
  }
  EXPECT_EQ(run_words({"top", "sub", "--offset=", "5", "x"}), 2);
  EXPECT_EQ(run_words({"top", "sub", "x", "--offset", "9223372036854775808"}), 2);
  EXPECT_EQ(run_words({"top", "sub", "x", "--node", "2147483648"}), 2);
}

TEST_F(ParsedCommand, UsageErrorsRunNothing) {
  EXPECT_EQ(run_words({}), 2);
  EXPECT_EQ(run_words({"top", "sup"}), 2);
  EXPECT_EQ(run_words({"top", "sub"}), 2);
  EXPECT_EQ(run_words({"top", "sub", "x", "-n", "10"}), 2);
  EXPECT_EQ(run_words({"top", "sub", "x", "-n", "1", "--all"}), 2);
}

}  // namespace
}  // namespace weir::command
