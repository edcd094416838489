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

TEST(Matchers, SayWhatIsWrong) {
  EXPECT_NE(Matchers::parse("severity").error().detail.find("write NAME=\"VALUE\""), std::string::npos);
  EXPECT_NE(Matchers::parse("a=\"b").error().detail.find("closing quote"), std::string::npos);
  EXPECT_NE(Matchers::compile(*Matchers::parse("a=~\"(\"")).error().detail.find("regular expression"),
            std::string::npos);
}

}  // namespace
}  // namespace weir::processor::alert
