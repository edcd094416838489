#include "base/tls/principal_rules.h"

#include <gtest/gtest.h>

#include "base/text/ascii.h"
#include "base/util/rng.h"

namespace weir::tls {
namespace {

std::string mapped(std::string_view rules, const std::string& subject) {
  const auto parsed = PrincipalRules::parse(rules);
  return parsed ? parsed->apply(subject).value_or("no rule") : "invalid";
}

TEST(PrincipalRules, TheFirstRuleThatMatchesTheWholeSubjectNamesTheUser) {
  const char* rules = " RULE:^CN=(.*?),OU=Apps.*$/$1/L ,, RULE:CN=(.*?),O=(.*)/$1@$2/U,\nRULE:OU=x/never/";
  EXPECT_EQ(mapped(rules, "CN=Billing,OU=Apps,O=Shop"), "billing");
  EXPECT_EQ(mapped(rules, "CN=Ünï,OU=Apps"), "ünï");
  EXPECT_EQ(mapped(rules, "CN=web,O=shop"), "WEB@SHOP");
  EXPECT_EQ(mapped(rules, "OU=x,O=shop"), "no rule");
  EXPECT_EQ(mapped(std::string(rules) + ",DEFAULT", "OU=x,O=shop"), "OU=x,O=shop");
}

TEST(PrincipalRules, ReplacesAsJavaDoes) {
  EXPECT_EQ(mapped(R"(RULE:CN=(.*)\/(.*)/$2\/\$1/)", "CN=a/b"), "b/$1");
  EXPECT_EQ(mapped("RULE:CN=(a)(b)?/$12-$2-$3-$0/", "CN=a"), "a2--$3-CN=a");
  EXPECT_EQ(mapped("RULE:(.*)/$1!/", "CN=a"), "CN=a!!") << "the empty match at the end counts";
  EXPECT_EQ(mapped("RULE:CN=(.*?)/<$1>/", "CN=a"), "<>a") << "the lazy group matches nothing";
}

TEST(PrincipalRules, RefusesWhatItCannotCarryOut) {
  for (const char* rules : {"default", "DEFAULT/L", "RULE:a/b", "RULE:a/b/LU", "RULE:a/b/ DEFAULT", "RULE:(/b/",
                            "RULE:(?=a)a/b/", "RULE:(a)/${x}/", "RULE:a/b\\/"})
    EXPECT_EQ(mapped(rules, "a"), "invalid") << rules;
}

TEST(PrincipalRules, SeededRulesAgreeWithAModel) {
  SplitMix64 random(1);
  const auto word = [&] {
    std::string text;
    for (uint64_t n = 1 + random.below(2); n-- > 0;) text += "aB,/ "[random.below(5)];
    return text;
  };
  const auto escaped = [](const std::string& text) {
    std::string out;
    for (const char c : text) out += c == '/' ? std::string("\\/") : std::string(1, c);
    return out;
  };
  for (int round = 0; round < 500; ++round) {
    const std::string name = word(), unit = word(), subject = "CN=" + name + ";OU=" + unit;
    std::string rules;
    std::optional<std::string> expected;
    for (uint64_t n = random.below(12); n-- > 0;) {
      const std::string wanted = word(), suffix = word();
      const uint64_t letters = random.below(3);
      rules += "RULE:^CN=(.*);OU=" + escaped(wanted) + "$/$1" + escaped(suffix) + std::array{"/", "/L", "/U"}[letters] +
               (random.chance(1, 2) ? "," : " , ");
      if (!expected && wanted == unit)
        expected = std::array{name + suffix, ascii_lower(name + suffix), ascii_upper(name + suffix)}[letters];
    }
    ASSERT_EQ(mapped(rules, subject), expected.value_or("no rule")) << rules << " on " << subject;
    ASSERT_EQ(mapped(rules + "DEFAULT", subject), expected.value_or(subject));
    // Whatever is cut off or changed, the verdict is an error or a set of rules that can be applied.
    rules.resize(random.below(rules.size() + 1));
    if (!rules.empty()) rules[random.below(rules.size())] = "\\/$(,"[random.below(5)];
    if (const auto parsed = PrincipalRules::parse(rules))
      EXPECT_EQ(parsed->apply(subject), parsed->apply(subject));
    else
      EXPECT_EQ(parsed.code(), ErrorCode::invalid_config);
  }
}

}  // namespace
}  // namespace weir::tls
