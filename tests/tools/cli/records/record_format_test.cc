#include "tools/cli/records/record_format.h"

#include <gtest/gtest.h>

#include "tools/cli/records/console_properties.h"

namespace weir::cli {
namespace {

const TopicPartition kAt{"t", 3};

/// The first record of a batch of one.
template <class F>
void with_record(std::optional<std::string_view> key, std::optional<std::string_view> value, F use) {
  wire::RecordBatchBuilder::Options options;
  options.base_offset = 17;
  wire::RecordBatchBuilder builder(options);
  auto bytes = [](auto s) { return s ? std::optional(as_bytes(*s)) : std::nullopt; };
  wire::RecordHeaderView headers[] = {{"h", as_bytes("1")}, {"n", std::nullopt}};
  builder.append(1234, bytes(key), bytes(value), headers);
  Buffer batch = builder.build();
  auto view = wire::RecordBatchView::parse(batch);
  ASSERT_TRUE(view);
  auto records = wire::RecordIterator::open(*view);
  ASSERT_TRUE(records);
  auto record = records->next();
  ASSERT_TRUE(record);
  use(*record);
}

std::string formatted(std::string_view format, std::optional<std::string_view> key,
                      std::optional<std::string_view> value) {
  std::string out;
  auto f = RecordFormat::parse(format);
  if (!f) return f.error().detail;
  with_record(key, value, [&](const wire::RecordView& r) { f->append(out, kAt, r); });
  return out;
}

TEST(RecordFormat, KcatsLetters) {
  EXPECT_EQ(formatted("%t/%p@%o %T %k=%s (%K,%S) %h %%\\n", "k", "val"), "t/3@17 1234 k=val (1,3) h=1,n=NULL %\n");
  EXPECT_EQ(formatted("[%k|%s|%K|%S]", std::nullopt, std::nullopt), "[||-1|-1]");
  EXPECT_EQ(formatted("a\\tb\\x41\\\\", "k", "v"), "a\tbA\\");
}

TEST(RecordFormat, PropertiesOfKafkasConsoleConsumer) {
  const auto printed = [](const std::vector<std::string>& properties, std::optional<std::string_view> key) {
    const auto parsed = parse_formatter_properties(properties);
    if (!parsed) return parsed.error().detail;
    std::string out;
    with_record(key, "v", [&](const wire::RecordView& r) { RecordFormat::of(*parsed->columns).append(out, kAt, r); });
    return out;
  };
  EXPECT_EQ(printed({"print.key=true"}, std::nullopt), "null\tv\n");
  EXPECT_EQ(printed({"print.key=TRUE", "key.separator=%=", "line.separator=;"}, "k"), "k%=v;");
  EXPECT_EQ(printed({"print.headers=true", "print.offset=true", "print.partition=true", "print.timestamp=true"}, "k"),
            "CreateTime:1234\tPartition:3\tOffset:17\th:1,n:null\tv\n");
  EXPECT_NE(printed({"print.keys=true"}, "k").find("did you mean `print.key`?"), std::string::npos);
  EXPECT_NE(printed({"print.key=yes"}, "k").find("expected true or false"), std::string::npos);
  EXPECT_NE(printed({"key.deserializer=my.Own"}, "k").find("--key-format"), std::string::npos);
  EXPECT_EQ(parse_formatter_properties({"value.deserializer=org.apache.kafka.common.serialization.LongDeserializer"})
                ->value_format,
            "long");
}

TEST(RecordFormat, UnknownLettersAreNamed) {
  EXPECT_NE(formatted("%q", "k", "v").find("`%q` is not known"), std::string::npos);
  EXPECT_NE(formatted("%", "k", "v").find("is not known"), std::string::npos);
  EXPECT_NE(formatted("\\q", "k", "v").find("`\\q` is not known"), std::string::npos);
  EXPECT_NE(formatted("\\x4", "k", "v").find("is not known"), std::string::npos);
}

TEST(RecordFormat, EscapesForATerminalOnly) {
  const std::string value = "\x1b[2J\r\xff\xe2\x80\x8f\tü\n";
  EXPECT_EQ(formatted("%s", "k", value), value);
  with_record("\a", value, [](const wire::RecordView& r) {
    std::string out;
    RecordFormat::parse("\\x1b[1m%k %s")->append(out, kAt, r, true);
    EXPECT_EQ(out, "\x1b[1m\\x07 \\x1b[2J\\x0d\\xff\\xe2\\x80\\x8f\tü\n");
  });
}

}  // namespace
}  // namespace weir::cli
