#include "processor/job/search/watermark_replay.h"

#include <fmt/format.h>
#include <gtest/gtest.h>
#include <simdjson.h>

#include "processor/job/search/window_search.h"
#include "tests/processor/job/job_world.h"

/// A running job that takes late records and closes windows by the clock, and the search for the records of its rows.
namespace weir::processor {
namespace {

constexpr int64_t kReplayCreatedMs = 1'700'000'000'000;  // the wall clock and a window begin here
constexpr int64_t kTimeoutMs = 60'000;

/// A proxy's log. Its lines have the time at which their request began.
class ProxyLog {
 public:
  explicit ProxyLog(size_t partitions, const std::string& settings = "",
                    const std::string& windows = "TUMBLE(TABLE t, DESCRIPTOR(et), INTERVAL '10' SECOND)")
      : world_(std::vector<std::vector<std::string>>(partitions)), batches_(partitions) {
    world_.compiled = compile_job(
        settings +
        "CREATE TABLE t (ts BIGINT, v BIGINT, et AS TO_TIMESTAMP_LTZ(ts, 3), WATERMARK FOR et AS et - INTERVAL '5' "
        "SECOND) WITH ('connector'='kafka','topic'='in','format'='json','scan.watermark.max-wait'='10 s',"
        "'scan.watermark.late-records.max-age'='1 h','scan.watermark.hold-backlog'='true');"
        "CREATE TABLE o WITH ('connector'='kafka','topic'='out','format'='json') AS SELECT window_start, window_end, "
        "TIMESTAMPDIFF(SECOND, TIMESTAMP '1970-01-01 00:00:00', window_start) AS s, "
        "TIMESTAMPDIFF(SECOND, TIMESTAMP '1970-01-01 00:00:00', window_end) AS e, COUNT(*) AS n, "
        "COUNT(*) FILTER (WHERE v >= 60000) AS errors, COUNT_LATE() AS late, MAX(v) AS slowest FROM TABLE(" +
        windows + ") GROUP BY window_start, window_end");
  }

  /// Logs a request that has just ended. Its record's timestamp is off by `skew_ms`.
  void write(size_t partition, int64_t took_ms, int64_t skew_ms = 0) {
    std::vector<std::string>& log = world_.inputs["in"][partition];
    wire::RecordBatchBuilder batch({.base_offset = std::ssize(log)});
    log.push_back(record(now() - took_ms, 1, took_ms));
    batch.append(now() + skew_ms, std::nullopt, as_bytes(log.back()));
    batches_[partition].push_back(batch.build());
    if (world_.host) world_.wake();
  }

  /// Starts the job, and calls `each_second` with the seconds since then.
  void run(int seconds, const std::function<void(int)>& each_second) {
    world_.start();
    for (int quarter = 0; quarter < 4 * (seconds + 100); ++quarter) {
      world_.runtime.advance(250ms);
      if (quarter % 4 == 0 && quarter / 4 < seconds) each_second(quarter / 4);
    }
  }

  /// Expects the search to find what each row has counted. Returns the number of late records.
  int64_t compare(double tolerance = 0) {
    int64_t late = 0;
    for (const std::string& text : world_.rows()) {
      SCOPED_TRACE(text);
      simdjson::dom::parser row_parser;
      const simdjson::dom::element row = row_parser.parse(text);
      const auto is = [&](const char* column) { return static_cast<int64_t>(row[column]); };
      const auto found = [&](const char* column) { return search(instant(is("s")), instant(is("e")), column); };
      EXPECT_NEAR(static_cast<double>(found("n")["counted"]["count"]), static_cast<double>(is("n")), tolerance);
      for (const char* column : {"errors", "late"}) {
        EXPECT_NEAR(static_cast<double>(found(column)["selected"]["count"]), static_cast<double>(is(column)),
                    tolerance);
      }
      EXPECT_EQ(static_cast<int64_t>(found("slowest")["selected"]["records"].at(0)["ranked_value"]), is("slowest"));
      late += is("late");
    }
    EXPECT_FALSE(world_.rows().empty());
    return late;
  }

  /// Gives the search a few batches at a time, of the first partition that it wants.
  simdjson::dom::element search(WallMillis start_ms, WallMillis end_ms, const std::string& column) {
    const auto search = search_window(world_.compiled, {"o", start_ms, end_ms, {}, 1, column, kReplayCreatedMs})
                            .value();
    TopicBounds bounds;
    for (const auto& log : batches_) bounds.partitions.push_back({0, std::ssize(log)});
    search->begin(bounds);
    for (size_t p = 0; p < batches_.size();) {
      const TopicSearch::Partition& at = search->partitions()[p];
      if (at.done() || !search->wants(static_cast<PartitionId>(p))) {
        ++p;
        continue;
      }
      std::string bytes;
      for (Offset offset = at.next; offset < std::min(at.next + 50, at.end); ++offset)
        bytes += as_string(batches_[p][static_cast<size_t>(offset)].bytes());
      search->take(static_cast<PartitionId>(std::exchange(p, 0)), Buffer::copy_of(as_bytes(bytes)));
    }
    return parser_.parse(search->result());
  }

 private:
  WallMillis now() const { return world_.runtime.wall_now(); }
  WallMillis instant(int64_t local_s) const {
    return world_.compiled->zone ? world_.compiled->zone->to_utc(local_s * 1000) : local_s * 1000;
  }

  World world_;
  std::vector<std::vector<Buffer>> batches_;  // by partition and offset
  simdjson::dom::parser parser_;
};

TEST(WatermarkReplay, TheBacklogCountsInItsOwnWindowsInAnyOrder) {
  ProxyLog log(2);
  for (const int64_t age_s : {20, 19, 7200, 300, 18, 301, 7201}) log.write(age_s == 301 ? 1 : 0, age_s * 1000);
  log.run(20, [&](int second) { log.write(0, second == 5 ? 300'000 : second == 6 ? 7'200'000 : 4); });
  EXPECT_EQ(log.compare(), 1);
  const simdjson::dom::element old = log.search(kReplayCreatedMs - 7'200'000, kReplayCreatedMs - 7'190'000, "n");
  EXPECT_EQ(static_cast<int64_t>(old["counted"]["count"]), 1);
  EXPECT_EQ(static_cast<int64_t>(old["late"]["count"]), 1) << "its window had closed over an hour ago";
}

TEST(WatermarkReplay, TimeoutsAmongHealthyRequestsAreFoundWhereTheyWereCounted) {
  for (const char* settings : {"", "SET 'table.local-time-zone' = 'Asia/Kolkata';"}) {
    ProxyLog log(1, settings);
    log.run(60, [&](int second) {
      log.write(0, 4);
      if (second >= 20) log.write(0, kTimeoutMs);
    });
    EXPECT_EQ(log.compare(), 40);
    const simdjson::dom::element found = log.search(kReplayCreatedMs + 30'000, kReplayCreatedMs + 40'000, "late");
    EXPECT_EQ(std::string_view(found["selected"]["filter"]), "late");
    EXPECT_TRUE(static_cast<bool>(found["selected"]["records"].at(0)["late"]));
    EXPECT_EQ(simdjson::minify(found["caveats"]), R"(["clock"])");
  }
}

TEST(WatermarkReplay, OnlyTheClockClosesWindowsWhileAllRequestsTimeOut) {
  for (const int silence_s : {0, 60}) {
    ProxyLog log(1);
    log.run(180, [&](int second) {
      if (second < 23 || second >= 23 + silence_s) log.write(0, second < 23 ? 4 : kTimeoutMs);
    });
    EXPECT_GT(log.compare(), 0) << silence_s;
  }
}

TEST(WatermarkReplay, TimeoutsAfterASilenceCountInTheirOwnWindowsUntilTheCeilingMoves) {
  ProxyLog log(1);
  log.write(0, 4);
  log.run(200, [&](int second) {
    if (second < 90) return;
    for (const int64_t took_ms : {int64_t{4}, int64_t{4}, kTimeoutMs}) log.write(0, took_ms);
  });
  const int64_t late = log.compare(2);
  EXPECT_GT(late, 0);
  EXPECT_LT(late, 110);
}

TEST(WatermarkReplay, APartitionOfTimeoutsFollowsTheOthers) {
  for (const char* windows : {"TUMBLE(TABLE t, DESCRIPTOR(et), INTERVAL '10' SECOND)",
                              "HOP(TABLE t, DESCRIPTOR(et), INTERVAL '10' SECOND, INTERVAL '20' SECOND)"}) {
    ProxyLog log(3, "", windows);
    log.run(120, [&](int second) {
      log.write(0, second < 30 ? 4 : kTimeoutMs);
      log.write(1, 4);
    });
    // The moment at which the clock closes a window may be off by a second, which is one record at each end.
    EXPECT_GE(log.compare(2), 90) << windows;
  }
}

TEST(WatermarkReplay, OneWrongTimeMovesNeitherAWatermarkNorTheClock) {
  ProxyLog log(2);
  log.run(60, [&](int second) {
    log.write(0, second == 10 ? -30'000 : 4, second == 20 ? 86'400'000 : 0);
    log.write(1, 4);
  });
  EXPECT_EQ(log.compare(), 0);
}

TEST(WatermarkReplay, ARunReadsAllPartitionsAlthoughTheSearchHoldsSomeBack) {
  World world({{}, {}, {}}, ",'scan.watermark.max-wait'='3 s'");
  for (int64_t i = 0; i < 500; ++i) world.inputs["in"][i % 5 == 0 ? 0 : 1].push_back(record(i));
  std::string found;
  const TopicSearchRun run(world.runtime, std::make_unique<FakeSource>(world),
                           search_window(world.compiled, {"t_out", 0, 10'000, {}, 0}).value(), 5s,
                           [&](Result<std::string> result) { found = *result; });
  world.runtime.settle();
  EXPECT_EQ(found,
            R"({"topic":"in","counted":{"count":500,"records":[]},"late":{"count":0,"records":[]},"caveats":[]})");
}

}  // namespace
}  // namespace weir::processor
