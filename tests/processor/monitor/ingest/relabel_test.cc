#include "processor/monitor/ingest/relabel.h"

#include <gtest/gtest.h>

#include "processor/monitor/series/labels.h"

namespace weir::processor {
namespace {

/// What the rules make of {a="Ünï", b="baz", c="baz"}, or their mistake.
std::string relabeled(const std::string& rules) {
  alert::Mistake mistake;
  alert::YamlFields fields(*alert::parse_yaml("rules: [" + rules + "]", "test"), "a job", mistake);
  const std::vector<RelabelRule> read = read_relabel_rules(fields, "rules", mistake);
  if (mistake.found()) return mistake.text().substr(mistake.text().find(' ') + 1);
  Labels labels = {{"a", "Ünï"}, {"b", "baz"}, {"c", "baz"}};
  return relabel(read, labels) ? labels_text(labels) : "dropped";
}

TEST(Relabel, HasAllActions) {
  const std::string same = R"({a="Ünï", b="baz", c="baz"})";
  EXPECT_EQ(relabeled("{source_labels: [b, none, c], target_label: a}"), R"({a="baz;;baz", b="baz", c="baz"})");
  EXPECT_EQ(relabeled("{source_labels: [b], regex: ba, target_label: a}"), same);
  EXPECT_EQ(relabeled("{target_label: a, replacement: ''}, {target_label: b, replacement: null}"), R"({c="baz"})");
  EXPECT_EQ(relabeled("{source_labels: [a], target_label: b, action: lowercase}, "
                      "{source_labels: [a], target_label: c, action: UpperCase}"),
            R"({a="Ünï", b="ünï", c="ÜNÏ"})");
  EXPECT_EQ(relabeled("{source_labels: [c], target_label: a, action: hashmod, modulus: 1000}"),
            R"({a="976", b="baz", c="baz"})");
  EXPECT_EQ(relabeled("{source_labels: [b], regex: x|b.z, action: keep}"), same);
  EXPECT_EQ(relabeled("{source_labels: [b], regex: b, action: keep}"), "dropped");
  EXPECT_EQ(relabeled("{source_labels: [none], regex: '', action: drop}"), "dropped");
  EXPECT_EQ(relabeled("{source_labels: [b], target_label: c, action: keepequal}"), same);
  EXPECT_EQ(relabeled("{source_labels: [b], target_label: c, action: dropequal}"), "dropped");
  EXPECT_EQ(relabeled("{regex: '(a|b)', replacement: 'x_$1', action: labelmap}, {regex: '.', action: labeldrop}"),
            R"({x_a="Ünï", x_b="baz"})");
  EXPECT_EQ(relabeled("{regex: b, action: labelkeep}"), R"({b="baz"})");
}

TEST(Relabel, ExpandsGroupsAsGoDoes) {
  EXPECT_EQ(relabeled("{source_labels: [b], regex: '(b)(?P<rest>.*)(y)?', target_label: '${1}',"
                      " replacement: '$rest|${1}_x|$1_x|$3|$9|$$1|${|$'}"),
            R"({a="Ünï", b="az|b_x||||$1|${|$", c="baz"})");
}

TEST(Relabel, NamesMistakes) {
  EXPECT_EQ(relabeled("{source_labels: [a]}"), "the action replace needs `target_label`");
  EXPECT_EQ(relabeled("{target_label: a, action: hashmod}"), "the action hashmod needs a `modulus` of at least 1");
  EXPECT_EQ(relabeled("{source_labels: [a], action: labeldrop}"),
            "`source_labels` has no effect on the action labeldrop: remove it");
  EXPECT_TRUE(relabeled("{action: delete}").starts_with("`delete` is not an action"));
  EXPECT_TRUE(relabeled("{regex: '(', action: keep}").starts_with("`regex` is not a regular expression"));
}

}  // namespace
}  // namespace weir::processor
