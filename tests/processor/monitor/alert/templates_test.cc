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
  EXPECT_EQ(render("{{ $value | humanise }}", 0), "`humanise` is not a function; did you mean `humanize`?");
  EXPECT_EQ(render("a\n{{ $lables.job }}", 0),
            "line 2: the variable `$lables` is not defined; did you mean `$labels`?");
  EXPECT_EQ(render("{{ $value ", 0), "`{{` lacks its `}}`");
}

TEST(Template, PrintsAllLabelsAndWorksOnCharacters) {
  EXPECT_EQ(render("{{ $labels }}", 0), "map[job:api size:2048]");
  EXPECT_EQ(render(R"({{ printf "%.3s|%4s|%.f" "größer" "ö" $value }} {{ toUpper "größer" }})", 1234.5),
            "grö|   ö|1234 GRÖßER");
  EXPECT_EQ(render(R"({{ slice "ö" 1 }})", 0), "\uFFFD");
}

TEST(Template, TakesWhatOnlyStoredRulesMayHave) {
  EXPECT_EQ(render(R"({{ printf "%.1f"$value }} {{ printf "%.0f".Value }})", 5), "5.0 5");
  EXPECT_EQ(render(R"({{ printf "%.0f\%%" $value }} {{ "a\d" }})", 5), "5% ad");
  EXPECT_NE(render(R"({{ reReplaceAll "\d" "" "a1" }})", 0).find("unknown escape"), std::string::npos);
}

TEST(Template, ReadsItsContext) {
  const TemplateContext context{.query = [](const std::string& expr) -> Result<std::vector<TemplateSample>> {
                                  if (expr == "time()") return std::vector<TemplateSample>{{{}, 90}};
                                  if (expr != "up")
                                    return Error(ErrorCode::invalid_argument, "query", "1:1: no such thing");
                                  return std::vector<TemplateSample>{{{{"host", "b"}}, 1}, {{{"host", "a"}}, 0}};
                                },
                                .external_labels = {{"site", "north"}},
                                .external_url = "https://example.org/weir"};
  const auto with_context = [&](const char* text) { return Template::parse(text, "Down")->render({}, 0, context); };
  EXPECT_EQ(with_context(R"({{ range query "up" | sortByLabel "host" }}{{ .Labels.host }}={{ value . }} {{ end }})"),
            "a=0 b=1 ");
  EXPECT_EQ(with_context("{{ $externalLabels.site }} {{ $externalURL }} {{ pathPrefix }} {{ now | toDuration }}"),
            "north https://example.org/weir /weir 1m30s");
  EXPECT_EQ(with_context(R"({{ query "x" }})"),
            "<error expanding template: error executing template __alert_Down: template: __alert_Down:1:115: executing "
            "\"__alert_Down\" at <query \"x\">: error calling query: 1:1: no such thing>");
}

TEST(Template, CutsALongTextBetweenCharacters) {
  EXPECT_EQ(render("{{ range 1000000000 }}€{{ end }}", 0).size(), 9999u);
}

TEST(Template, TheAlertsOfOneEvaluationShareTheirSteps) {
  const auto costly = Template::parse("{{ range 1000 }}{{ end }}done");
  const TemplateContext context{.steps_left = 2500};
  EXPECT_EQ(costly->render({}, 0, context), "done");
  EXPECT_EQ(costly->render({}, 0, context), "done");
  EXPECT_NE(costly->render({}, 0, context).find("too many steps"), std::string::npos);
}

}  // namespace
}  // namespace weir::processor::alert
