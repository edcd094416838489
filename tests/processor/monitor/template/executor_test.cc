#include "processor/monitor/template/executor.h"

#include <gtest/gtest.h>

#include "base/text/utf8.h"
#include "base/util/rng.h"
#include "processor/monitor/template/dialects.h"
#include "processor/monitor/template/lexer.h"

namespace weir::processor::tmpl {
namespace {

constexpr size_t kTestBytesMax = 500;

Result<std::string> outcome(const std::string& text, bool html = false, size_t steps = 100'000) {
  Definitions definitions;
  TRY(parse_template({"t", text}, alertmanager_dialect(), definitions));
  return expand_template({.definitions = definitions,
                          .name = "t",
                          .dot = Value::of_labels({{"a", "<ä>"}, {"b", "1.5"}}, kKeyValues),
                          .html = html,
                          .bytes_max = kTestBytesMax},
                         steps);
}

std::string repeated(const std::string& text, size_t count) {
  std::string out;
  for (size_t i = 0; i < count; ++i) out += text;
  return out;
}

template <size_t kCount>
std::string pick(Random& random, const char* const (&choices)[kCount]) {
  return choices[random.below(kCount)];
}

TEST(TemplateLimits, NoTemplateRunsOrGrowsWithoutEnd) {
  for (const char* text : {
           R"({{ define "r" }}{{ template "r" }}{{ end }}{{ template "r" }})",
           R"({{ define "r" }}{{ tmpl "r" 1 }}{{ end }}{{ template "r" }})",
           "{{ range 9000000000 }}{{ range 9000000000 }}{{ end }}{{ end }}",
           R"({{ $x := "x" }}{{ range 64 }}{{ $x = print $x $x }}{{ end }})",
           "{{ $x := list }}{{ range 1000 }}{{ $x = list $x $x }}{{ end }}",
           "{{ $x := list }}{{ range 30 }}{{ $x = list $x $x }}{{ end }}{{ print $x }}",
           "{{ $x := list }}{{ range 30 }}{{ $x = list $x $x }}{{ end }}{{ toJson $x }}",
           R"({{ printf "%999999d%999999d%999999d" 1 2 3 }})",
           R"({{ $x := printf "%9999s" "" }}{{ reReplaceAll "" $x $x }})",
           R"({{ reReplaceAll " *x| " "" (printf "%99999s" "") }})",
       })
    EXPECT_EQ(outcome(text).code(), ErrorCode::limit_reached) << text;
}

TEST(TemplateLimits, TheParserRefusesWhatIsTooDeepOrTooLong) {
  const auto problem = [](const std::string& text) { return outcome(text).error().detail; };
  EXPECT_EQ(problem("{{" + repeated("(", 10'000) + "}}"), "it is nested more than 200 deep");
  EXPECT_EQ(problem(repeated("{{if 1}}", 10'000)), "it is nested more than 200 deep");
  EXPECT_EQ(problem(repeated("{{$x := 1}}", kVariablesMax)), "there are more than 1000 variables");
  EXPECT_EQ(problem(repeated("{{1}}", kTokensMax / 2)), "there are more than 100000 words and signs");
  EXPECT_EQ(*outcome(repeated("{{if 1}}", kNestingMax) + "x" + repeated("{{end}}", kNestingMax)), "x");
}

/// A template that is made together with the text that it has to give.
struct Generated {
  std::string source, text;

  static Generated of(Random& random, int depth) {
    const std::string open = pick(random, {"{{", "{{ ", " \n{{- ", "{{\t"}),
                      close = pick(random, {"}}", " }}", "\n-}} "});
    const auto action = [&](const std::string& inside) { return open + inside + close; };
    const std::string word = pick(random, {"a", "ö", "}}", "<{x", "-", "end"});
    if (depth == 0) return random.below(2) == 0 ? Generated{word, word} : Generated{action('"' + word + '"'), word};
    const Generated a = of(random, depth - 1), b = of(random, depth - 1);
    const std::string both = a.source + action("else") + b.source + action("end");
    switch (random.below(7)) {
      case 0:
        return {action("if not 0") + both, a.text};
      case 1:
        return {action("with .missing | len") + both, b.text};
      case 2:
        return {action("if false") + action("else if (and 1 (or 0 1))") + both, a.text};
      case 3:
        return {action("range $i, $x := $.Names") + action("with $") + a.source + action("end") + action("end"),
                a.text + a.text};
      case 4:
        return {action("range 3") + action("with $") + a.source + action("break") + b.source + action("end") +
                    action("end"),
                a.text};
      case 5:
        return {action("$v := `" + word + "`") + action("$v") + a.source, word + a.text};
      default:
        return {a.source + "{{/* }} */}}" + b.source, a.text + b.text};
    }
  }
};

TEST(TemplateProperties, GeneratedTemplatesGiveTheirText) {
  for (uint64_t seed = 0; seed < 300; ++seed) {
    SplitMix64 random(seed);
    const Generated generated = Generated::of(random, 3);
    const Result<std::string> text = outcome(generated.source);
    ASSERT_TRUE(text) << generated.source << "\n" << text.error().detail;
    ASSERT_EQ(*text, generated.text) << generated.source;
  }
}

TEST(TemplateProperties, DamagedTemplatesGiveValidTextOrAReason) {
  int expanded = 0, refused = 0;
  for (uint64_t seed = 0; seed < 3000; ++seed) {
    SplitMix64 random(seed);
    std::string source = Generated::of(random, 1).source;
    for (uint64_t n = 1 + random.below(3); n > 0; --n) {
      source.replace(random.below(source.size() + 1), random.below(3),
                     pick(random, {"",
                                   "{{",
                                   "}}",
                                   "(",
                                   ")",
                                   "|",
                                   "\"",
                                   "`",
                                   "'",
                                   "\\",
                                   "\xff",
                                   "$",
                                   ".",
                                   ",",
                                   ":=",
                                   "-",
                                   "0x",
                                   "1e",
                                   " nil ",
                                   "/*",
                                   "{{.}}",
                                   "{{end}}",
                                   "{{define `x`}}",
                                   "<a href=",
                                   "<!--",
                                   "<style>",
                                   " | printf ",
                                   " index . ",
                                   " slice ",
                                   ".Remove "}));
    }
    const Result<std::string> text = outcome(source, seed % 2 == 0);
    ++(text ? expanded : refused);
    ASSERT_TRUE(text ? text->size() <= kTestBytesMax && find_invalid_utf8(*text) == std::string::npos
                     : !text.error().detail.empty())
        << source;
  }
  EXPECT_GT(expanded, 300);
  EXPECT_GT(refused, 300);
}

TEST(TemplateProperties, AnyFormatAndLayoutGiveAText) {
  for (uint64_t seed = 0; seed < 1000; ++seed) {
    SplitMix64 random(seed);
    std::string format;
    for (uint64_t n = random.below(12); n > 0; --n)
      format += pick(random, {"%", "%", "%", "[", "]", "*", ".", "0", "2", "9",   "-", "#",
                              "+", " ", "v", "d", "x", "q", "g", "c", "ö", "Z07", "_"});
    const std::string source = "{{ printf `" + format + "` 3 -1.5 . nil `ä` }}{{ now.Format `" + format + "` }}";
    const Result<std::string> text = outcome(source, false, 1'000'000);
    ASSERT_TRUE(text || text.code() == ErrorCode::limit_reached) << source;
  }
}

}  // namespace
}  // namespace weir::processor::tmpl
