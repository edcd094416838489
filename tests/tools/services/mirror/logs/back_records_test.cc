#include "tools/services/mirror/logs/back_records.h"

#include <random>

#include <gtest/gtest.h>

#include "base/text/json_writer.h"
#include "tests/tools/services/mirror/memory_log.h"
#include "tools/services/mirror/tasks/task_run.h"

namespace weir::mirror {
namespace {

struct BackRecords : testing::Test {
  void cut_over(size_t partitions, size_t records) {
    sources.assign(partitions, {});
    heres.assign(partitions, {});
    state = {};
    for (size_t p = 0; p < partitions; ++p)
      for (size_t i = 0; i < records; ++i) heres[p].add("k", std::to_string(p * 1'000 + i));
  }
  /// Begins with the stored progress.
  Status run() {
    std::vector<MemoryLog*> theirs, ours;
    std::vector<ReturnJob> jobs;
    for (size_t p = 0; p < heres.size(); ++p) {
      theirs.push_back(&sources[p]);
      ours.push_back(&heres[p]);
      const TopicPartition tp{"t", static_cast<PartitionId>(p)};
      TRY_ASSIGN(ReturnProgress progress, read_note<ReturnProgress>(state, return_key(tp)));
      if (progress.landmarks.empty()) progress = {.landmarks = {{0, 0}}, .producer = 99};
      jobs.push_back({tp, progress, {.batch_bytes_max = 150}, *heres[p].end()});
    }
    MemoryLogSet source(theirs), here(ours);
    return return_records(source, here, jobs, [&](const std::vector<const ReturnJob*>& changed) -> Status {
      ++saves;
      for (const ReturnJob* job : changed) {
        if (crashes()) return ErrorCode::not_leader_or_follower;  // a large change is not atomic
        state.notes[return_key(job->tp)] = JsonWriter().value(job->progress).take();
      }
      return {};
    });
  }

  std::vector<MemoryLog> sources, heres;
  State state;
  int saves = 0;
  std::function<bool()> crashes = [] { return false; };
};

TEST_F(BackRecords, ManyPartitionsShareEachSave) {
  cut_over(2'000, 1);
  ASSERT_TRUE(run());
  EXPECT_EQ(saves, 5);
  for (size_t p = 0; p < heres.size(); ++p) ASSERT_EQ(sources[p].values(0), heres[p].values(0));
}

TEST_F(BackRecords, CrashesAndLostResponsesDoubleAndLoseNothing) {
  for (unsigned seed = 0; seed < 50; ++seed) {
    std::mt19937 random(seed);
    cut_over(5, 20);
    crashes = [&] { return random() % 15 == 0; };
    for (MemoryLog& source : sources) {
      source.before_append = [&](const Buffer& batch) -> Status {
        if (random() % 10 != 0) return {};
        if (random() % 2 == 0) (void)source.deliver(batch);
        return ErrorCode::request_timed_out;
      };
    }
    for (Status status = ErrorCode::request_timed_out; !status; status = run())
      ASSERT_TRUE(error_is_retriable(status.code())) << seed << status.error().message();
    for (size_t p = 0; p < heres.size(); ++p) ASSERT_EQ(sources[p].values(0), heres[p].values(0)) << seed;
  }
}

TEST_F(BackRecords, ContinuesTheProgressOfRelease030) {
  cut_over(1, 5);
  wire::RecordBatchBuilder taken({.producer_id = 7, .producer_epoch = 0, .base_sequence = 0});
  for (const char* value : {"0", "1"}) taken.append(1'000, as_bytes("k"), as_bytes(value));
  ASSERT_TRUE(sources[0].deliver(taken.build()));
  state.notes["back/t/0"] = R"({"at":{"here":0,"source":0},"landmarks":[{"here":0,"source":0}],"producer":7,)"
                            R"("written":0,"sent":[{"end":2,"records":2,"last_crc":1}],"deleted":0,"topic_id":"",)"
                            R"("replaced_tombstones":false})";
  ASSERT_TRUE(run());
  EXPECT_EQ(sources[0].values(0), heres[0].values(0));
}

}  // namespace
}  // namespace weir::mirror
