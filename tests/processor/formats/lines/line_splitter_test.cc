#include "processor/formats/lines/line_splitter.h"

#include <gmock/gmock.h>

#include <random>

#include <fmt/format.h>

#include "processor/expr/date_order.h"
#include "processor/formats/json/json_reader.h"
#include "processor/formats/json/json_repair.h"

namespace weir::processor {
namespace {

using testing::HasSubstr;
using SplitKind = LineFormat::Kind;

/// The fields besides `line` as "name=value|", or else how the line does not fit.
std::string parts_of(const LineFormat& format, std::string_view line) {
  LineSplitter splitter(format);
  const LineSplitter::Fit fit = splitter.split(line);
  if (fit != LineSplitter::Fit::fits)
    return fit == LineSplitter::Fit::misfit ? "misfit" : fit == LineSplitter::Fit::nothing ? "nothing" : "continues";
  std::string out;
  for (const LineFields::Field& field : splitter.fields().all())
    if (field.name != "line") out += fmt::format("{}={}|", field.name, field.value);
  return out;
}

constexpr const char*
    kWebLine = R"(10.0.0.1 - ann [06/May/2024:15:08:09 +0800] "GET /a?b=1 HTTP/1.1" 502 17 "-" "Bot \"x\\" 0.25 "-")";

TEST(LineSplitter, ReadsTheFormatsOfWebServers) {
  const LineFormat web{.kind = SplitKind::combined};
  EXPECT_EQ(
      parts_of(web, kWebLine),
      R"(client=10.0.0.1|user=ann|time=06/May/2024:15:08:09 +0800|method=GET|path=/a|query=b=1|protocol=HTTP/1.1|)"
      R"(status=502|bytes=17|referer=-|agent=Bot \"x\\|rest=0.25 "-"|)");
  EXPECT_EQ(parts_of(web, "shop:443 ::1 - - [t] \"\\x16\\x03\" 400 -\r\n"),
            "host=shop:443|client=::1|user=-|time=t|status=400|bytes=-|");
  EXPECT_EQ(parts_of(web, R"(1.1.1.1, 2.2.2.2 - - [t] "GET /a b" 200 0)"),
            "client=1.1.1.1, 2.2.2.2|user=-|time=t|method=GET|path=/a b|status=200|bytes=0|");
  EXPECT_EQ(parts_of(web, R"(1.1.1.1 - - [t] "GET / HTTP/1.1" ok 0)"), "misfit");
  EXPECT_EQ(parts_of(web, R"(1.1.1.1 - - [t] "GET / HT)"), "misfit");
}

TEST(LineSplitter, ReadsTheThreeFormsOfSyslog) {
  const LineFormat syslog{.kind = SplitKind::syslog};
  EXPECT_EQ(parts_of(syslog, "May  6 07:08:09 web sshd[12]: no: way"),
            "time=May  6 07:08:09|host=web|program=sshd|pid=12|message=no: way|");
  EXPECT_EQ(parts_of(syslog, "2024-05-06T07:08:09.1+02:00 web kernel: up"),
            "time=2024-05-06T07:08:09.1+02:00|host=web|program=kernel|message=up|");
  EXPECT_EQ(parts_of(syslog, R"(<11>1 2024-05-06T07:08:09Z web app - ID [a b="]"][c] down)"),
            "level=error|time=2024-05-06T07:08:09Z|host=web|program=app|message=down|");
  EXPECT_EQ(parts_of(syslog, "<130>May  6 07:08:09 haproxy[3]: gone"),
            "level=fatal|time=May  6 07:08:09|program=haproxy|pid=3|message=gone|");
}

TEST(LineSplitter, ReadsLogfmtAndCsv) {
  EXPECT_EQ(parts_of({.kind = SplitKind::logfmt}, R"(a=1  bare msg="x \"y\" z" e= b=c=d)"),
            R"(a=1|msg=x "y" z|e=|b=c=d|)");
  EXPECT_EQ(parts_of({.kind = SplitKind::logfmt}, R"(a=1 msg="cut o)"), "misfit");
  const LineFormat csv{.kind = SplitKind::csv, .header = R"(a;"b;1";c)"};
  EXPECT_EQ(parts_of(csv, R"(1,5;"x;""y""";)"), R"(a=1,5|b;1=x;"y"|)");
  EXPECT_EQ(parts_of(csv, "\xEF\xBB\xBF" + csv.header + "\r"), "nothing");
  EXPECT_EQ(parts_of(csv, "1;2"), "misfit");
  EXPECT_EQ(parts_of(csv, "1;2;3;4"), "misfit");
}

TEST(LineSplitter, FindsTheTimeAndTheLevelInAnyText) {
  const std::pair<const char*, const char*> cases[] = {
      {"2024-05-06 07:08:09,123 ERROR [main] a: b", "time=2024-05-06 07:08:09,123|level=error|message=[main] a: b|"},
      {"2024/05/06 07:08:09 [crit] 1#1: a", "time=2024/05/06 07:08:09|level=fatal|message=1#1: a|"},
      {"2024-05-06 07:08:09.1 UTC [7] LOG:  an ERROR", "time=2024-05-06 07:08:09.1 UTC|level=info|message=an ERROR|"},
      {"2024-05-06 07:08:09 +08 [7] STATEMENT:  ERROR", "time=2024-05-06 07:08:09 +08|message=[7] STATEMENT:  ERROR|"},
      {"1:M 06 May 2024 07:08:09.123 # a", "time=06 May 2024 07:08:09.123|level=warn|message=a|"},
      {"[Mon May 06 07:08:09.5 2024] [core:error] a", "time=May 06 07:08:09.5 2024|level=error|message=a|"},
      {"E0506 07:08:09.123456  1 a.go:1] b", "time=May 06 07:08:09.123456|level=error|message=1 a.go:1] b|"},
      {"05-06 07:08:09.123  1  2 W Tag: a", "time=05-06 07:08:09.123|level=warn|message=Tag: a|"},
      {"\x1b[32m2024-05-06T07:08:09Z\x1b[0m\twarn\ta", "time=2024-05-06T07:08:09Z|level=warn|message=a|"},
      {"2024-05-06 07:08:09 GET /error no error", "time=2024-05-06 07:08:09|message=GET /error no error|"},
      {"2024-05-06 07:08:09 [error-mail] INFO a", "time=2024-05-06 07:08:09|level=info|message=a|"},
      {"2024-05-06 07:08:09 Error in a", "time=2024-05-06 07:08:09|level=error|message=Error in a|"},
      {"1714979289.123 5 10.0.0.1", "time=1714979289.123|message=5 10.0.0.1|"},
      {"WARNING:root:a", "level=warn|message=root:a|"}};
  for (const auto& [line, parts] : cases) EXPECT_EQ(parts_of({}, line), parts) << line;
}

TEST(LineSplitter, OnlyALineWithoutATimeContinuesAnother) {
  const LineFormat text{.has_times = true}, web{.kind = SplitKind::combined, .has_times = true};
  EXPECT_EQ(parts_of(text, "Caused by: ERROR"), "continues");
  EXPECT_EQ(parts_of(text, "\tdue 2024-05-06 07:08:09"), "continues");
  EXPECT_EQ(parts_of(web, "Caused by: ERROR"), "continues");
  EXPECT_EQ(parts_of(web, R"({"time":"2024-05-06T07:08:09Z"})"), "misfit");
  EXPECT_EQ(parts_of(text, " \r"), "nothing");
}

TEST(LineSplitter, ReadsTheLineInsideAWrapper) {
  EXPECT_EQ(parts_of({.kind = SplitKind::json, .in = "log"}, R"({"log":"{\"time\":1}\n","time":2,"s":"e"})"),
            R"(time=1|log="{\"time\":1}\n"|outer.time=2|s="e"|)");
  EXPECT_THAT(parts_of({.kind = SplitKind::logfmt, .in = "a.b"}, R"({"a":{"x":[],"b":"k=v"}})"), HasSubstr("k=v|a="));
  EXPECT_EQ(parts_of({.kind = SplitKind::logfmt, .in = "log"}, "2024-05-06T07:08:09Z stderr F k=v"),
            "k=v|time=2024-05-06T07:08:09Z|stream=stderr|log=k=v|");
  EXPECT_THAT(
      parts_of({.kind = SplitKind::combined, .in = "message"}, fmt::format("May  6 07:08:09 web nginx: {}", kWebLine)),
      testing::AllOf(HasSubstr("status=502|"), HasSubstr("|host=web|")));
  EXPECT_EQ(parts_of({.in = "log", .has_times = true}, R"({"lo":"a"})"), "misfit");
}

TEST(LineSplitter, MatchesAPatternAlsoInLatin1) {
  EXPECT_EQ(parts_of({.kind = SplitKind::pattern, .pattern = R"(^(?<who>.+) took (?P<ms>\d+)(?<unit>s)?)"},
                     "J\xF6rg took 12"),
            "who=J\xEF\xBF\xBDrg|ms=12|unit=null|");
}

TEST(LineSplitter, RefusesPatternsThatItCannotUse) {
  const auto why = [](const std::string& pattern) {
    const Status usable = LineSplitter::check({.kind = SplitKind::pattern, .pattern = pattern});
    return usable ? "" : usable.error().detail;
  };
  EXPECT_THAT(why(R"(\d+)"), HasSubstr("names no field"));
  EXPECT_THAT(why(R"((?P<a>x)(?=y))"), HasSubstr("no lookaround"));
  EXPECT_THAT(why(R"((?P<a>.{1,900}))"), HasSubstr("too costly"));
  EXPECT_EQ(why(R"((?P<a>\S+) (?P<b>.*))"), "");
}

TEST(LineSplitter, GivesJsonForAnyDamagedLine) {
  const std::string lines[] = {kWebLine,          R"(<11>1 2024-05-06T07:08:09Z web app - ID [a b="]"] x)",
                               R"(a=1 b="c\"d")", R"({"log":"05/06/24 7:08:09 [warn] a","k":{"l":[1]}})",
                               R"(1,"a""b",)",    "E0506 07:08:09.1 1:M 06 May 2024 07:08:09 # a"};
  std::mt19937_64 random(1);
  for (int kind = 0; kind <= static_cast<int>(SplitKind::pattern); ++kind) {
    for (const char* in : {"", "log"}) {
      LineSplitter splitter({static_cast<SplitKind>(kind), R"((?P<a>\S*) (?P<b>.)?)", "a,b,c", in, kind % 2 == 0});
      std::string first_line;
      for (int round = 0; round < 600; ++round) {
        std::string line = lines[random() % std::size(lines)];
        for (uint64_t n = random() % 4; n > 0; --n) line[random() % line.size()] = "\"\\ []:=,{\xFF\x01"[random() % 11];
        if (random() % 2 == 0) line.resize(random() % line.size());
        const std::vector<char> exact(line.begin(), line.end());  // so that ASan sees a read past its end
        splitter.split({exact.data(), exact.size()}, &first_line);
        const std::string json = repaired_json(splitter.as_json());
        JsonReader reader(json);
        ASSERT_TRUE(reader.skip_value() && reader.at_end()) << line << "\n" << json;
      }
    }
  }
}

TEST(OrderedDate, PutsTheYearFirst) {
  EXPECT_EQ(ordered_date("05/06/2024 7:08:09 PM", DateOrder::mdy), "2024-05-06 07:08:09 PM");
  EXPECT_EQ(ordered_date("05/06/24, 07:08", DateOrder::dmy), "2024-06-05 07:08:00");
  EXPECT_EQ(ordered_date("981109 203615", DateOrder::ymd), "1998-11-09 20:36:15");
  EXPECT_EQ(ordered_date("20171223-22:5:9:606", DateOrder::ymd), "2017-12-23 22:05:09:606");
  EXPECT_EQ(ordered_date("10.30 16:49:06", DateOrder::mdy), "Oct 30 16:49:06");
  EXPECT_EQ(ordered_date("10.30 16:49:06", DateOrder::dmy), "10.30 16:49:06");
  EXPECT_EQ(ordered_date("2024-05-06 07:08:09", DateOrder::dmy), "2024-05-06 07:08:09");
}

}  // namespace
}  // namespace weir::processor
