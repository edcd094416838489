#include "tools/services/mirror/logs/survey_partition.h"

#include <gtest/gtest.h>

#include "tests/tools/services/mirror/memory_log.h"

namespace weir::mirror {
namespace {

TEST(SurveyPartition, CoversWhatIsOrMayBeCommitted) {
  MemoryLog log;
  log.add("k", "before the cut", kNoProducerId, 1);
  log.add("k", "plain", kNoProducerId, 50);
  log.add("k", "without a time", kNoProducerId, -1);
  log.add("k", std::string(900, 'x'), 7, 2);
  log.finish(7, false);
  const RecordSurvey first = *survey_records(log, {.end = 1}, *log.end(), {500});
  EXPECT_EQ(first.records, 2);
  EXPECT_EQ(first.oldest, 50);
  EXPECT_EQ(first.oversized_bytes, 0);
  EXPECT_FALSE(first.undecided || first.cleaned || first.keyless);

  log.add("k", std::string(900, 'x'), 8, 90);
  const RecordSurvey second = *survey_records(log, first, *log.end(), {500});
  EXPECT_EQ(second.end, 6);
  EXPECT_EQ(second.records, 3);
  EXPECT_EQ(second.newest, 90);
  EXPECT_GT(second.oversized_bytes, 900);
  EXPECT_TRUE(second.undecided);
}

TEST(SurveyPartition, TellsCompactionFromRetention) {
  MemoryLog log;
  for (int i = 0; i < 4; ++i) log.add("k", "v");
  log.first = 1;
  EXPECT_FALSE(survey_records(log, {}, 4, {})->cleaned);
  log.remove(2);
  EXPECT_TRUE(survey_records(log, {}, 4, {})->cleaned);
}

}  // namespace
}  // namespace weir::mirror
