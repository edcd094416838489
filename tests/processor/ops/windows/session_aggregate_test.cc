#include "processor/ops/windows/session_aggregate.h"

#include <gtest/gtest.h>

#include "base/util/rng.h"
#include "processor/job/core/job_core.h"
#include "processor/sql/binders/binder.h"

namespace weir::processor {
namespace {

using Rows = std::vector<std::string>;

struct Setup {
  size_t partitions = 1;
  std::string delay = "0";  // of the watermark, in seconds
  std::string partition_by = " PARTITION BY k";
  std::string group_by = ", k";
};

/// Sessions with a gap of 10 s, whose rows are shown as "start-end key count", in seconds.
class Sessions {
 public:
  explicit Sessions(const Setup& setup = {}) {
    auto job = compile(
        "CREATE TABLE ev (ts BIGINT, k STRING, et AS TO_TIMESTAMP_LTZ(ts, 0), WATERMARK FOR et AS et - "
        "INTERVAL '" +
        setup.delay +
        "' SECOND) WITH ('connector'='kafka','topic'='in','format'='json');"
        "CREATE TABLE o (s TIMESTAMP(3), e TIMESTAMP(3), k STRING, n BIGINT) WITH "
        "('connector'='kafka','topic'='out','format'='json');"
        "INSERT INTO o SELECT window_start, window_end, MAX(k), COUNT(*) FROM TABLE(SESSION(TABLE ev" +
        setup.partition_by + ", DESCRIPTOR(et), INTERVAL '10' SECOND)) GROUP BY window_start, window_end" +
        setup.group_by);
    CHECK(job.ok(), job.ok() ? "" : job.error().message().c_str());
    job_ = std::make_shared<const CompiledJob>(std::move(*job));
    core_ = std::make_unique<JobCore>(job_);
    core_->set_partitions(0, std::vector<PartitionProgress>(setup.partitions));
    next_.resize(setup.partitions);
  }
  Sessions& add(int64_t second, const std::string& k = "a", PartitionId p = 0) {
    std::string record = "{\"ts\":" + std::to_string(second) + ",\"k\":\"" + k + "\"}";
    EXPECT_TRUE(core_->add_records(0, p, {{next_[static_cast<size_t>(p)]++, record}}).ok());
    return *this;
  }
  Rows end() {
    for (size_t p = 0; p < next_.size(); ++p) EXPECT_TRUE(core_->end_partition(0, static_cast<PartitionId>(p)).ok());
    return take();
  }
  Rows take() {
    Rows out;
    for (OutputRow& r : core_->take_output()) {
      // {"s":"1970-01-01 00:00:07","e":"1970-01-01 00:00:17","k":"a","n":1}
      auto second = [&](size_t at) {
        return std::to_string(std::stoi(r.value.substr(at + 3, 2)) * 60 + std::stoi(r.value.substr(at + 6, 2)));
      };
      size_t k = r.value.find("\"k\":\"") + 5;
      out.push_back(second(17) + "-" + second(43) + " " + r.value.substr(k, r.value.find('"', k) - k) + " " +
                    r.value.substr(r.value.find("\"n\":") + 4, r.value.size() - r.value.find("\"n\":") - 5));
    }
    return out;
  }
  JobCore& core() { return *core_; }
  void restart() {
    Buffer b = core_->checkpoint();
    core_ = std::make_unique<JobCore>(job_);
    Status s = core_->restore(b);
    ASSERT_TRUE(s.ok()) << s.error().message();
  }

 private:
  std::shared_ptr<const CompiledJob> job_;
  std::unique_ptr<JobCore> core_;
  std::vector<Offset> next_;
};

TEST(Session, RecordsOneGapApartAreOne) {
  EXPECT_EQ(Sessions().add(0).add(10).add(21).end(), (Rows{"0-20 a 2", "21-31 a 1"}));
}

TEST(Session, FiresWithItsLastMillisecond) {
  Sessions s;
  EXPECT_EQ(s.add(0).add(9, "b").take(), Rows{});
  EXPECT_EQ(s.add(10, "b").take(), (Rows{"0-10 a 1"}));
}

TEST(Session, ARecordBetweenTwoJoinsThem) {
  EXPECT_EQ(Sessions({.delay = "5"}).add(0).add(12).add(5).end(), (Rows{"0-22 a 3"}));
  // Without the delay the watermark has closed the first when the third comes.
  EXPECT_EQ(Sessions().add(0).add(12).add(5).end(), (Rows{"0-10 a 1", "5-22 a 2"}));
  // In one batch too, whose rows are added to the sessions before these are joined.
  Sessions s({.delay = "5"});
  ASSERT_TRUE(s.core()
                  .add_records(0, 0,
                               {{0, R"({"ts":0,"k":"a"})"},
                                {1, R"({"ts":12,"k":"a"})"},
                                {2, R"({"ts":1,"k":"a"})"},
                                {3, R"({"ts":5,"k":"a"})"},
                                {4, R"({"ts":6,"k":"a"})"}})
                  .ok());
  EXPECT_EQ(s.end(), (Rows{"0-22 a 5"}));
}

TEST(Session, RowsOfOneBatchReachTheirSessionsAlthoughTheKeyMoves) {
  Sessions s({.delay = "99"});
  std::vector<std::string> values;
  Rows expected;
  for (int second = 0; second < 2000; second += 20) {
    values.insert(values.end(), 2, R"({"k":"a","ts":)" + std::to_string(second) + "}");
    expected.push_back(std::to_string(second) + "-" + std::to_string(second + 10) + " a 2");
  }
  std::vector<JobCore::Record> records;
  for (const std::string& value : values) records.push_back({std::ssize(records), value});
  ASSERT_TRUE(s.core().add_records(0, 0, records).ok());
  EXPECT_EQ(s.end(), expected);
}

TEST(Session, ALateRecordIsTakenByAnOpenSessionOnly) {
  Sessions s;
  s.add(20).add(25, "b").add(12).add(14, "c");  // 12 is over by 25 but reaches 20; c's own session ended at 24
  EXPECT_EQ(s.core().stats().rows_late, 1);
  EXPECT_EQ(s.end(), (Rows{"12-30 a 2", "25-35 b 1"}));
}

TEST(Session, AFiredSessionIsForgotten) {
  Sessions s;
  s.add(0).add(10, "b").add(5);  // touches 0-10, which has fired
  EXPECT_EQ(s.end(), (Rows{"0-10 a 1", "5-15 a 1", "10-20 b 1"}));
}

TEST(Session, WithoutPartitionByOneSpansAllKeys) {
  EXPECT_EQ(Sessions({.partition_by = ""}).add(0, "a").add(5, "b").add(30, "a").end(),
            (Rows{"0-15 a 1", "0-15 b 1", "30-40 a 1"}));
}

TEST(Session, SameWindowsOfSeveralKeysAreOneGroupWithoutTheKey) {
  Sessions s({.group_by = ""});
  EXPECT_EQ(s.add(0, "a").add(0, "b").add(1, "c").end(), (Rows{"0-10 b 2", "1-11 c 1"}));
}

TEST(Session, PartitionsMakeOneSessionInWhateverOrderTheyCome) {
  for (int order = 0; order < 2; ++order) {
    Sessions s({.partitions = 3});
    // Partition 0 has 0 and 20, partition 1 has 10: together one session.
    if (order)
      s.add(0).add(20).add(10, "a", 1);
    else
      s.add(10, "a", 1).add(0).add(20);
    s.restart();
    s.add(100, "b", 0).add(100, "b", 1);
    EXPECT_EQ(s.take(), Rows{});  // partition 2 holds the watermark
    s.restart();
    s.add(100, "b", 2);
    EXPECT_EQ(s.take(), (Rows{"0-30 a 3"})) << order;
    EXPECT_EQ(s.end(), (Rows{"100-110 b 3"}));
  }
}

TEST(Session, FiresInTimeWhateverItExpected) {
  // A restored operator looks at every key as soon as any of its sessions has ended; a running one looks later if it
  // knows that the session goes on in another partition.
  SplitMix64 random(11);
  size_t rows = 0;
  for (int round = 0; round < 60; ++round) {
    Sessions running({.partitions = 3, .delay = "6"}), restored({.partitions = 3, .delay = "6"});
    int64_t now[3] = {0, 0, 0};
    for (int i = 0; i < 80; ++i) {
      const size_t p = random.below(3);
      now[p] += static_cast<int64_t>(random.below(20));
      const int64_t time = std::max<int64_t>(0, now[p] - static_cast<int64_t>(random.below(12)));
      const std::string key(1, static_cast<char>('a' + random.below(3)));
      running.add(time, key, static_cast<PartitionId>(p));
      restored.add(time, key, static_cast<PartitionId>(p));
      const Rows expected = restored.take();
      restored.restart();
      ASSERT_EQ(running.take(), expected) << "round " << round << ", record " << i;
      rows += expected.size();
    }
    ASSERT_EQ(running.end(), restored.end()) << "round " << round;
  }
  EXPECT_GT(rows, 500u);
}

TEST(Session, StringsOfDistinctGoWithTheSessionsThatUsedThem) {
  auto job = compile(
      "CREATE TABLE ev (ts BIGINT, k STRING, et AS TO_TIMESTAMP_LTZ(ts, 3), WATERMARK FOR et AS et) WITH "
      "('connector'='kafka','topic'='in','format'='json');"
      "CREATE TABLE o (n BIGINT) WITH ('connector'='kafka','topic'='out','format'='json');"
      "INSERT INTO o SELECT COUNT(DISTINCT k) FROM TABLE(SESSION(TABLE ev, DESCRIPTOR(et), INTERVAL '1' SECOND)) GROUP "
      "BY "
      "window_start, window_end");
  ASSERT_TRUE(job.ok()) << job.error().message();
  JobCore core(std::make_shared<const CompiledJob>(std::move(*job)));
  core.set_partitions(0, {PartitionProgress{}});
  Offset offset = 0;
  int64_t high = 0;
  std::vector<OutputRow> rows;
  for (int session = 0; session < 30; ++session) {
    for (int i = 0; i < 100; ++i) {
      std::string text = std::to_string(session * 1000 + i) + std::string(1000, 'x');
      std::string record = "{\"ts\":" + std::to_string(session * 10'000 + i) + ",\"k\":\"" + text + "\"}";
      ASSERT_TRUE(core.add_records(0, 0, {{offset++, record}}).ok());
    }
    for (OutputRow& r : core.take_output()) rows.push_back(std::move(r));
    high = std::max(high, core.stats().state_bytes);
  }
  ASSERT_TRUE(core.end_partition(0, 0).ok());
  for (OutputRow& r : core.take_output()) rows.push_back(std::move(r));
  ASSERT_EQ(rows.size(), 30u);
  for (const OutputRow& r : rows) EXPECT_EQ(r.value, R"({"n":100})");
  EXPECT_LT(high, 2'000'000);  // of three million bytes in all
}

TEST(Session, DamagedCheckpointsAreRefused) {
  Sessions s({.partitions = 2});
  for (int i = 0; i < 20; ++i) s.add(i * 3, "k" + std::to_string(i % 4), i % 2);
  s.take();
  Buffer good = s.core().checkpoint();
  // Behind the seal: bytes that claim to be whole and are not a state.
  for (size_t i = 0; i + 4 < good.size(); ++i) {
    StateWriter cut;
    for (size_t k = 0; k < i; ++k) cut.u8(good.data()[k]);
    Sessions fresh({.partitions = 2});
    JobCore core(std::make_shared<const CompiledJob>(fresh.core().job()));
    EXPECT_FALSE(core.restore(cut.sealed()).ok()) << i;
  }
}

}  // namespace
}  // namespace weir::processor
