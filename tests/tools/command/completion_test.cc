#include "tools/command/completion.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/text/shell_word.h"
#include "base/util/rng.h"

namespace weir::command {
namespace {

TEST(SplitWords, UndoesQuotesAndExpandsNothing) {
  using testing::ElementsAre;
  EXPECT_THAT(split_words(R"(  a\ b "c\"\d $e" '' f)").words, ElementsAre("a b", R"(c"\d $e)", "", "f"));
  EXPECT_THAT(split_words("a ").words, ElementsAre("a", ""));
  EXPECT_EQ(split_words("a 'b c").open_quote, '\'');
  SplitMix64 random(1);
  for (int round = 0; round < 500; ++round) {
    std::string word = "w";
    for (int i = 0; i < 6; ++i) word += "a '\"\\$`"[random.below(7)];
    EXPECT_THAT(split_words("x " + shell_word(word)).words, ElementsAre("x", word));
    EXPECT_FALSE(split_words(word).words.empty());
  }
}

TEST(Completion, FollowsTheDeclarations) {
  Command app("program", "");
  Command* sub = app.add_subcommand("top", "")->add_subcommand("sub", "")->alias("other");
  std::string text;
  bool flag = false;
  sub->add_option("NAME", &text, "");
  sub->add_option("-c,--colour", &text, "")->choices({"red", "blue"});
  sub->add_flag("--all", &flag, "");
  const auto at = [&](std::string_view line) { return complete(app, split_words(line).words); };
  const auto offered = [&](std::string_view line) {
    std::string out;
    for (const Candidate& candidate : at(line).candidates) out += candidate.word + " ";
    return out;
  };
  EXPECT_EQ(offered("program t"), "top ");
  EXPECT_EQ(offered("program top "), "sub ");
  EXPECT_EQ(offered("program nothing "), "");
  EXPECT_EQ(offered("program top other --"), "-c --colour --all --help ");
  EXPECT_EQ(offered("program top sub x "), "-c --colour --all --help ");
  EXPECT_EQ(offered("program top sub -c "), "red blue ");
  EXPECT_EQ(offered("program top sub --colour=r"), "red blue ");
  EXPECT_EQ(at("program top sub --colour=r").prefix, "--colour=");
  const Completion named = at("program top sub --all --colour red ");
  EXPECT_EQ(named.wanted, sub->option("NAME"));
  EXPECT_EQ(named.values.at("-c"), "red");
}

}  // namespace
}  // namespace weir::command
