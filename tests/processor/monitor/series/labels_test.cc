#include "processor/monitor/series/labels.h"

#include <gtest/gtest.h>

namespace weir::processor {
namespace {

TEST(Labels, StaySortedAndWithoutEmptyValues) {
  Labels labels;
  for (auto [name, value] : {std::pair("b", "2"), {"a", "1"}, {"c", ""}, {"b", "3"}, {"d", "4"}, {"d", ""}})
    set_label(labels, name, value);
  EXPECT_EQ(labels_text(labels), R"({a="1", b="3"})");
  EXPECT_EQ(label_value(labels, "b"), "3");
  EXPECT_EQ(label_value(labels, "c"), "");
}

TEST(Labels, AreWrittenAsPrometheusWritesThem) {
  const Labels labels = {{"Zone", "a\"b\\c\nd"}, {kMetricName, "up"}, {"job", "api"}};
  EXPECT_EQ(labels_text(labels), R"(up{Zone="a\"b\\c\nd", job="api"})");
  EXPECT_EQ(labels_json(labels), R"({"Zone":"a\"b\\c\nd","__name__":"up","job":"api"})");
  EXPECT_EQ(matcher_text({"job", LabelMatcher::Kind::not_matches, "a|b"}), R"(job!~"a|b")");
  EXPECT_EQ(labels_text({{kMetricName, "温度"}, {"a=\"1\", b", "2"}}), R"({"温度", "a=\"1\", b"="2"})");
  EXPECT_EQ(labels_text({{kMetricName, "job:up:sum"}}), "job:up:sum{}");
}

}  // namespace
}  // namespace weir::processor
