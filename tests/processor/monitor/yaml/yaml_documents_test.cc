#include "processor/monitor/yaml/yaml_documents.h"

#include <fmt/format.h>
#include <gmock/gmock.h>

#include "processor/monitor/yaml/yaml_fields.h"
#include "tests/base/text/damaged.h"

namespace weir::processor::alert {
namespace {

std::string yaml_problem(const std::string& text) {
  const auto documents = parse_documents(text, "test", Documents::all);
  return documents ? "" : documents.error().detail;
}

TEST(YamlDocuments, OwnFieldsComeBeforeMergedOnes) {
  const auto root = parse_yaml("a: &a {x: 1, w: 1}\nb: &b {<<: *a, w: 2, z: 2}\nc: {<<: [*b, {z: 3, v: 3}], x: 4}",
                               "test");
  ASSERT_TRUE(root) << root.error().detail;
  Mistake mistake;
  YamlFields fields(*root, "a file", mistake);
  EXPECT_EQ(fields.labels("c"), (Labels{{"v", "3"}, {"w", "2"}, {"x", "4"}, {"z", "2"}}));
  EXPECT_EQ(fields.labels("a"), (Labels{{"w", "1"}, {"x", "1"}}));
  EXPECT_EQ(mistake.text(), "");
  EXPECT_EQ(yaml_problem("a: {<<: 1}"), "1:5: `<<` needs a mapping, or a list of mappings");
}

TEST(YamlDocuments, FlagsAreThoseOfYaml) {
  const auto root = parse_yaml("{a: True, b: yes, c: ON, d: off, e: N, f: maybe}", "test");
  Mistake mistake;
  YamlFields fields(*root, "a file", mistake);
  EXPECT_TRUE(fields.flag("a", false) && fields.flag("b", false) && fields.flag("c", false));
  EXPECT_FALSE(fields.flag("d", true) || fields.flag("e", true) || mistake.found());
  EXPECT_TRUE(fields.flag("f", true));
  EXPECT_EQ(mistake.text(), "1:43: `f` has to be true or false");
}

TEST(YamlDocuments, AnOpenQuoteDoesNotSwallowTheRestOfTheFile) {
  EXPECT_EQ(clean_yaml("a: ö\nb: 'c\nd: e\n").error().detail, "2:4: this text lacks its closing quote");
  EXPECT_EQ(clean_yaml("a: 1\n---\nb: \"c\\\"\r\n  ").error().detail, "3:4: this text lacks its closing quote");
  for (const char* text : {"a: 'b'\n", "a: \"b\" # it's\n", "{a: ['b']}\n", "a: |\n  'b\n", "a: b 'c\n", "'a':\n", ""})
    EXPECT_TRUE(clean_yaml(text)) << text;
  EXPECT_TRUE(parse_yaml("a: 'b\n", "test")) << "a stored file stays in force";
}

TEST(YamlDocuments, EscapesGiveUtf8) {
  const auto root = parse_yaml(R"(a: "5\_% à\N\xa0")", "test");
  EXPECT_EQ((*root)["a"].Scalar(), "5\u00A0% à\xC2\x85\u00A0");
}

TEST(YamlDocuments, ATemplateWithoutQuotesGetsAHint) {
  EXPECT_NE(yaml_problem("a: b\nc: {{ $value }} errors\n").find("in single quotes"), std::string::npos);
  EXPECT_EQ(yaml_problem("a: b: c\nd: '{{ $value }}'\n").find("in single quotes"), std::string::npos);
}

TEST(YamlDocuments, EndlessInputIsRefused) {
  EXPECT_NE(yaml_problem("a: &a [*a]").find("contains itself"), std::string::npos);
  EXPECT_NE(yaml_problem("a: &a {<<: *a}").find("contains itself"), std::string::npos);
  EXPECT_NE(yaml_problem("a: 1\n---\n,"), "");
  std::string doubling = "a0: &a0 " + std::string(10'000, 'x') + "\n";
  for (int i = 1; i < 40; ++i) doubling += fmt::format("a{0}: &a{0} [*a{1}, *a{1}]\n", i, i - 1);
  EXPECT_NE(yaml_problem(doubling).find("aliases repeat more than"), std::string::npos);
}

TEST(YamlDocuments, DeepOrDamagedTextIsReadOrRefused) {
  for (const char* level : {"[", "{a: ", "- ", "? "}) EXPECT_NE(yaml_problem("a:\n " + copies_of(level, 20'000)), "");
  SplitMix64 random(1);
  for (int round = 0; round < 200; ++round) {
    const std::string text = damaged_or_swollen("a: &a {b: [1, 'c']}\nd:\n- <<: *a\n  e: |\n    f\n---\ng: h\n",
                                                random);
    ASSERT_THAT(parse_documents(text, "test", Documents::all).code(),
                testing::AnyOf(ErrorCode::none, ErrorCode::invalid_argument))
        << round;
  }
}

TEST(YamlDocuments, SyntaxErrorsNameTheirCause) {
  const std::pair<std::string, const char*> cases[] = {{"```yaml\na: b\n```\n", "Markdown fence"},
                                                       {"a:\n- b:\u00A0c\n  d: e\n", "no-break space"},
                                                       {"a: b: c\n", "in quotes"},
                                                       {"a: \"\\d\"\n", "double the backslash"},
                                                       {"a: " + std::string(3000, '['), "more than 200 deep"}};
  for (const auto& [text, cause] : cases)
    EXPECT_NE(yaml_problem(text).find(cause), std::string::npos) << yaml_problem(text);
}

}  // namespace
}  // namespace weir::processor::alert
