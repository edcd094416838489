#include "processor/monitor/alert/templates.h"

#include <gtest/gtest.h>

namespace weir::processor::alert {
namespace {

std::string render(const char* text, double value) {
  auto t = Template::parse(text);
  return t ? t->render({{"job", "api"}, {"size", "2048"}}, value) : t.error().detail;
}

TEST(Template, WritesLabelsAndValues) {
  EXPECT_EQ(render("{{ $labels.job }} at {{ .Value }}, {{$value}}{{ .Labels.none }}.", 0.25), "api at 0.25, 0.25.");
  EXPECT_EQ(render("{{ $value }}", 1234567), "1.234567e+06") << "as Go writes it";
  EXPECT_EQ(render("a {{- \" b\" -}} c", 0), "a bc");
  EXPECT_EQ(render("no action", 0), "no action");
}

TEST(Template, HasPrometheusFunctions) {
  EXPECT_EQ(render("{{ $value | humanize }}", 1234567), "1.235M");
  EXPECT_EQ(render("{{ humanize $value }}", 0.0012), "1.2m");
  EXPECT_EQ(render("{{ $labels.size | humanize1024 }}B", 0), "2kiB");
  EXPECT_EQ(render("{{ $value | humanizePercentage }}", 0.12345), "12.35%");
  EXPECT_EQ(render("{{ $value | humanizeDuration }}", 93784), "1d 2h 3m 4s");
  EXPECT_EQ(render("{{ $value | humanizeDuration }}", 0.0031), "3.1ms");
  EXPECT_EQ(render("{{ printf \"%.2f%%\" $value }}", 3.14159), "3.14%");
  EXPECT_EQ(render("{{ $labels.job | toUpper | printf \"<%5s>\" }}", 0), "<  API>");
}

TEST(Template, NamesWhatItDoesNotKnow) {
  EXPECT_EQ(render("{{ $value | humanise }}", 0), "`humanise` is not supported; did you mean `humanize`?");
  EXPECT_EQ(render("{{ query \"up\" }}", 0),
            "`query` is not supported; known are `humanize`, `humanize1024`, "
            "`humanizeDuration`, `humanizePercentage`, `printf`, `toUpper`, `toLower`");
  EXPECT_EQ(render("{{ $value ", 0), "`{{` lacks its `}}`");
  EXPECT_NE(render("{{ printf \"%s %n\" $value }}", 0).find("is not supported"), std::string::npos);
}

}  // namespace
}  // namespace weir::processor::alert
