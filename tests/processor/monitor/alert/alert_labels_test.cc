#include "processor/monitor/alert/alert_labels.h"

#include <gtest/gtest.h>

namespace weir::processor::alert {
namespace {

Matchers compile(const char* text) { return *Matchers::compile(*Matchers::parse(text)); }

TEST(AlertLabels, SeverityIsReadInAnyCase) {
  EXPECT_EQ(severity({{"severity", "CRITICAL"}}), Severity::critical);
  EXPECT_EQ(severity({{"severity", "Warning"}}), Severity::warning);
  EXPECT_EQ(severity({{"severity", "page"}}), Severity::other);
}

TEST(Matchers, ReadAlertmanagersNotation) {
  const Matchers m = compile(R"({severity=~"warning|critical", team != "db",note="a, \"b\"" , env=prod})");
  EXPECT_EQ(m.text(), R"({env="prod",note="a, \"b\"",severity=~"warning|critical",team!="db"})");
  EXPECT_TRUE(m.match({{"env", "prod"}, {"note", "a, \"b\""}, {"severity", "critical"}}));
  EXPECT_FALSE(m.match({{"env", "prod"}, {"note", "a, \"b\""}, {"severity", "critical"}, {"team", "db"}}));
  EXPECT_FALSE(m.match({{"env", "prod"}, {"note", "a, \"b\""}, {"severity", "critical!"}}))
      << "patterns match whole values";
}

TEST(Matchers, TakeNamesOfAnyCharacters) {
  const Matchers m = compile(R"(城市=北京, k8s.pod!~"a.*", "a=\"b, c" = d)");
  EXPECT_EQ(m.text(), R"({"a=\"b, c"="d","k8s.pod"!~"a.*","城市"="北京"})");
  EXPECT_EQ(compile(m.text().c_str()).text(), m.text()) << "silences are stored as this text";
  EXPECT_TRUE(m.match({{"a=\"b, c", "d"}, {"城市", "北京"}}));
  EXPECT_FALSE(m.match({{"a=\"b, c", "d"}, {"城市", "上海"}}));
}

TEST(Matchers, SayWhatIsWrong) {
  for (const char* text : {"=a", R"(""=a)", "a b=c", "up{a=b", "\xff=a"})
    EXPECT_TRUE(Matchers::parse(text).error().detail.ends_with("is not a label name")) << text;
  EXPECT_NE(Matchers::parse("severity").error().detail.find("write NAME=\"VALUE\""), std::string::npos);
  EXPECT_NE(Matchers::parse("a=\"b").error().detail.find("closing quote"), std::string::npos);
  EXPECT_NE(Matchers::compile(*Matchers::parse("a=~\"(\"")).error().detail.find("regular expression"),
            std::string::npos);
}

}  // namespace
}  // namespace weir::processor::alert
