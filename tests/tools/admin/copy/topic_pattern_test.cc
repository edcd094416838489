#include "tools/admin/copy/topic_pattern.h"

#include <gtest/gtest.h>

#include <random>

namespace weir::copy {
namespace {

std::string selected_by(const std::string& text) {
  const auto pattern = TopicPattern::parse(text);
  if (!pattern) return "refused";
  std::string out;
  for (const char* name : {"order", "orders", "orders-eu", "t12", "__own", "__consumer_offsets", "__weir_jobs"})
    if (pattern->matches(name)) out += std::string(out.empty() ? "" : " ") + name;
  return out;
}

TEST(TopicPattern, TakesNamesWildcardsAndExpressions) {
  for (const char* all : {"", "*", ".*"}) EXPECT_EQ(selected_by(all), "order orders orders-eu t12 __own");
  for (const char* text : {"orders*", "orders.*", " orders , *-eu,", "^orders(-eu)*$", "x|orders*"})
    EXPECT_EQ(selected_by(text), "orders orders-eu") << text;
  EXPECT_EQ(selected_by("order,t[0-9]{1,2}"), "order t12");
  EXPECT_EQ(selected_by("t\\d*,__consumer_offsets"), "t12");
  EXPECT_EQ(selected_by("order,orders.eu"), "order");
  for (const char* bad : {",", " ", "(", "(?!a).*"}) EXPECT_EQ(selected_by(bad), "refused") << bad;
  EXPECT_EQ(selected_by(std::string(100'000, 'a')), "refused");
  EXPECT_EQ(TopicPattern::parse("a*,b")->unmatched({"ab"}), std::vector<std::string>{"b"});
}

TEST(TopicPattern, ANameMatchesWhateverFollowsIt) {
  std::mt19937 random(1);
  const std::string signs = "ab.*,[]{}()|\\1 \xff";
  for (int i = 0; i < 2000; ++i) {
    std::string text = "orders,";
    for (size_t n = random() % 8; n > 0; --n) text += signs[random() % signs.size()];
    const auto pattern = TopicPattern::parse(text);
    EXPECT_TRUE(pattern ? pattern->matches("orders") : pattern.code() == ErrorCode::invalid_argument) << text;
  }
}

TEST(TopicPattern, AnExclamationMarkLeavesTopicsOut) {
  const auto all_but = TopicPattern::parse("!_schemas, !canary*"), some = TopicPattern::parse("!a.b,a*,a.b");
  EXPECT_TRUE(all_but->matches("orders"));
  EXPECT_FALSE(all_but->matches("canary-1") || all_but->matches("_schemas") || all_but->is_all());
  EXPECT_TRUE(all_but->unmatched({"orders"}).empty());
  EXPECT_TRUE(some->matches("a-b"));
  EXPECT_FALSE(some->matches("a.b") || some->names("a.b") || some->matches("b"));
  EXPECT_FALSE(TopicPattern::parse("a,!").ok());
  EXPECT_FALSE(TopicPattern::parse("!(").ok());
}

}  // namespace
}  // namespace weir::copy
