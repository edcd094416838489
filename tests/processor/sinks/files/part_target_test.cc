#include "processor/sinks/files/part_target.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <numeric>
#include <sstream>

#include "base/util/rng.h"
#include "processor/formats/rows/part_row.h"
#include "tests/processor/sinks/files/fake_s3.h"

namespace weir::processor {
namespace {

/// Rows are numbers, each on a line. The parameter chooses S3 instead of a folder.
class PartTargets : public testing::TestWithParam<bool> {
 protected:
  using Host = std::unique_ptr<Target>;
  using Rows = std::vector<int>;
  PartTargets() { EXPECT_NE(::mkdtemp(dir_.data()), nullptr); }
  ~PartTargets() override { std::filesystem::remove_all(dir_); }

  Host make(const std::function<bool()>& fails = [] { return false; }) {
    Table table;
    table.columns.resize(2);
    table.columns[0].name = "p";
    table.columns[0].type = kString;
    table.partition_columns = {"p"};
    table.outside = std::make_shared<const OutsideTable>(OutsideTable{"filesystem", options_});
    return make_part_target_on(
               GetParam() ? s3_.store(fails) : objects::make_folder_store(dir_ + "/t", FileAccess().confinement()),
               table, job_, [this] { return now_; })
        .value();
  }
  Status take_over(const Host& host, const std::string& output = "job/0") const {
    TRY(host->take_over({.output = output, .note = note_}));
    return {};
  }
  Host start(const std::string& output = "job/0") {
    Host host = make();
    EXPECT_EQ(take_over(host, output).code(), ErrorCode::none);
    return host;
  }
  static Status offer(const Host& host, const std::string& row, const std::string& partition) {
    OutputRow pack;
    pack_row(pack.value, "p=" + partition + '/' + '\0' + row);
    return host->write({&pack, 1});
  }
  static void write(const Host& host, int row, const std::string& partition = "a") {
    EXPECT_TRUE(offer(host, std::to_string(row), partition).ok());
  }
  WallMillis checkpoint(const Host& host, const SinkBarrier& barrier = {}) {
    const PreparedOutput prepared = host->prepare(barrier).value();
    host->check_invariants();
    EXPECT_TRUE(host->publish().ok());
    note_ = prepared.once_published.value_or(prepared.note).bytes;
    EXPECT_TRUE(host->publish().ok());
    return prepared.due_ms;
  }

  /// Those whose path has this text.
  std::map<std::string, std::string> files(const std::string& part = "/part-") const {
    auto all = s3_.objects;
    for (const auto& entry : std::filesystem::recursive_directory_iterator(dir_))
      if (std::ifstream in(entry.path()); entry.is_regular_file())
        all[entry.path()] = (std::ostringstream() << in.rdbuf()).str();
    std::erase_if(all, [&](const auto& file) { return file.first.find(part) == std::string::npos; });
    return all;
  }
  void remove(const std::string& part) {
    for (const auto& [name, bytes] : files(part))
      if (s3_.objects.erase(name) == 0) std::filesystem::remove(name);
  }
  Rows visible() const {
    Rows rows;
    for (const auto& [name, bytes] : files()) {
      std::istringstream in(bytes);
      for (int row = 0; in >> row;) rows.push_back(row);
    }
    std::ranges::sort(rows);
    return rows;
  }

  /// What a job does from its last checkpoint on. It ends at the first error, unless it `retries`.
  Status run_job(const Host& host, uint64_t seed, const std::function<bool()>& fails, bool retries = false) {
    const auto step = [&](const std::function<Status()>& call) -> Status {
      if (!retries && fails()) return ErrorCode::connection_failed;
      for (;;) {
        Status s = call();
        host->check_invariants();
        if (!retries || s.code() != ErrorCode::connection_failed) return s;
      }
    };
    SplitMix64 random(seed);
    TRY(step([&] { return take_over(host); }));
    for (int next = stored_rows_; next <= kRows; ++next) {
      const bool last = next == kRows;
      if (!last) TRY(step([&] { return offer(host, std::to_string(next), std::to_string(next % 2)); }));
      now_ += 100;
      if (!last && random.chance(3, 5)) continue;
      PreparedOutput prepared;
      TRY(step([&]() -> Status {
        TRY_ASSIGN(prepared, host->prepare({.closes = last, .last = last}));
        return {};
      }));
      for (const SinkNote& note : {prepared.note, prepared.once_published.value_or(prepared.note)}) {
        TRY(step([&] {
          note_ = note.bytes;
          stored_rows_ = std::min(next + 1, kRows);
          return Status();
        }));
        TRY(step([&] { return host->publish(); }));
      }
    }
    return {};
  }
  void expect_whole_job_and_reset() {
    Rows all(kRows);
    std::iota(all.begin(), all.end(), 0);
    EXPECT_EQ(visible(), all);
    EXPECT_EQ(files("_SUCCESS").size(), 2U);
    EXPECT_EQ(files(".weir-").size() + s3_.uploads.size(), 0U);
    s3_ = {};
    note_.clear();
    stored_rows_ = 0;
    std::filesystem::remove_all(dir_ + "/t");
  }
  void commit_after(const std::string& delay) {
    options_["sink.partition-commit.policy.kind"] = "success-file";
    options_["sink.partition-commit.delay"] = delay;
  }

  static constexpr int kRows = 10;
  std::string dir_ = std::filesystem::exists("/dev/shm") ? "/dev/shm/weir-parts-XXXXXX" : "/tmp/weir-parts-XXXXXX";
  std::map<std::string, std::string> options_{{"format", "csv"}};
  FakeS3 s3_;
  TargetJob job_;
  WallMillis now_ = 1'000'000;
  std::string note_;
  int stored_rows_ = 0;
};
INSTANTIATE_TEST_SUITE_P(InS3, PartTargets, testing::Bool());

TEST_P(PartTargets, WriteEachRowOnceWhereverHostsCrash) {
  commit_after("700 ms");
  options_["sink.rolling-policy.file-size"] = "6";
  for (uint64_t seed = 1; seed <= 2; ++seed) {
    SplitMix64 random(seed);
    for (int crash = 0, finished = 0; finished == 0 && !HasFailure(); ++crash) {
      SCOPED_TRACE(testing::Message() << "seed " << seed << ", step " << crash);
      int left[] = {crash, static_cast<int>(random.below(40)), INT32_MAX};
      std::vector<Host> hosts;  // a crash runs no destructor
      for (int& steps : left) {
        const auto fails = [&steps] { return steps-- <= 0; };
        hosts.push_back(make(fails));
        const Status ended = run_job(hosts.back(), seed + hosts.size() * 10, fails);
        if (ended && hosts.size() == 1) finished = 1;
        EXPECT_TRUE(ended.ok() || steps < 0) << ended.error().message();
        EXPECT_EQ(hosts.back()->warning(), "");
        for (const int row : visible()) EXPECT_LT(row, stored_rows_);
      }
      expect_whole_job_and_reset();
      std::ranges::fill(left, INT32_MAX);
    }
  }
}

TEST_P(PartTargets, RepeatWhatHasFailed) {
  commit_after("700 ms");
  options_["sink.rolling-policy.file-size"] = "6";
  for (uint64_t seed = 1; seed <= 10; ++seed) {
    SplitMix64 random(seed);
    const auto fails = [&] { return random.chance(1, 8); };
    const auto crashes = [steps = 15]() mutable { return --steps < 0; };
    EXPECT_FALSE(run_job(make(), seed, crashes).ok());
    EXPECT_TRUE(run_job(make(fails), seed, fails, true).ok());
    checkpoint(start());
    s3_.uploads.clear();  // those whose id was lost
    expect_whole_job_and_reset();
  }
}

TEST_P(PartTargets, AreNotHarmedByAHostThatWakesUp) {
  Host old = start();
  write(old, 0);
  note_ = old->prepare({}).value().note.bytes;
  const Host host = start();
  write(host, 1);
  EXPECT_TRUE(old->publish().ok());
  write(old, 1);
  write(old, 2, "b");
  EXPECT_TRUE(old->prepare({.closes = true}).ok());
  checkpoint(host);
  old.reset();
  checkpoint(start(), {.closes = true});
  EXPECT_EQ(visible(), (Rows{0, 1}));
  EXPECT_EQ(files("").size(), 1U);
}

TEST_P(PartTargets, LeaveTheDraftsOfOtherJobsInTheirFolderAlone) {
  const Host first = start("first/0");
  Rows expected;
  for (const bool closes : {false, true}) {
    write(first, closes ? 1 : 0);
    ASSERT_TRUE(first->prepare({.closes = closes}).ok());
    // Another job, and another output of the same job, each start twice.
    for (const char* output : {"second/0", "first/1"}) {
      note_.clear();
      const Host other = start(output);
      expected.push_back(10 + static_cast<int>(expected.size()));
      write(other, expected.back());
      checkpoint(other, {.closes = true});
      checkpoint(start(output));
    }
    ASSERT_TRUE(first->publish().ok());
  }
  checkpoint(first);
  expected.insert(expected.begin(), {0, 1});
  EXPECT_EQ(visible(), expected);
  EXPECT_EQ(first->warning(), "");
}

TEST_P(PartTargets, NeverPrepareANoteBeforeTheirRecovery) {
  const Host first = start();
  write(first, 1);
  checkpoint(first);
  const Host second = make();
  EXPECT_DEATH((void)second->prepare({}), "a note never replaces one whose drafts are not recovered");
}

TEST_P(PartTargets, RollByAgeAndSilence) {
  options_["sink.rolling-policy.rollover-interval"] = "10 s";
  options_["sink.rolling-policy.inactivity-interval"] = "6 s";
  const Host host = start();
  write(host, 0);
  write(host, 1, "b");
  now_ += 5000;
  write(host, 2);
  EXPECT_EQ(checkpoint(host), now_ + 1000);
  EXPECT_EQ(host->file_figures()->pending_rows, 3);
  now_ += 1000;
  now_ = checkpoint(host);
  EXPECT_EQ(visible(), Rows{1});
  EXPECT_EQ(checkpoint(host), INT64_MAX);
  EXPECT_EQ(visible(), (Rows{0, 1, 2}));
  EXPECT_EQ(host->file_figures()->published, 2);
}

TEST_P(PartTargets, RollAfterTheClockHasGoneBack) {
  options_["sink.rolling-policy.rollover-interval"] = "10 s";
  const Host host = start();
  now_ += 86'400'000;
  write(host, 0);
  now_ -= 86'400'000;
  ASSERT_EQ(checkpoint(host), now_ + 10'000);
  now_ += 10'000;
  checkpoint(host);
  EXPECT_EQ(visible(), Rows{0});
}

TEST_P(PartTargets, CommitByTheWatermarkAndAgainAfterLateRows) {
  commit_after("1 min");
  options_["sink.partition-commit.trigger"] = "partition-time";
  options_["partition.time-extractor.timestamp-pattern"] = "1970-01-01 $p:00";
  Host host = start();
  write(host, 0, "00%3A01");
  write(host, 1, "never");
  checkpoint(host, {.watermark = 120'000, .closes = true});
  EXPECT_TRUE(files("_SUCCESS").empty());
  EXPECT_TRUE(host->warning().starts_with("partition p=never/"));
  host = start();
  checkpoint(host, {.watermark = 120'001});
  EXPECT_EQ(files("_SUCCESS").size(), 1U);
  remove("_SUCCESS");
  write(host, 2, "00%3A01");
  checkpoint(host, {.watermark = 120'001});
  EXPECT_EQ(files("p=00%3A01/").size(), 3U);
}

TEST_P(PartTargets, LetReadersMoveFilesAway) {
  const Host host = start();
  write(host, 0);
  note_ = host->prepare({.closes = true}).value().note.bytes;
  EXPECT_TRUE(host->publish().ok());
  remove("/part-");
  checkpoint(start(), {.closes = true});
  EXPECT_TRUE(files("").empty());
}

TEST_P(PartTargets, WaitForDraftsThatAreElsewhere) {
  const Host host = start();
  write(host, 0);
  note_ = host->prepare({.closes = !GetParam()}).value().note.bytes;
  s3_ = {};
  std::filesystem::remove_all(dir_ + "/t");
  EXPECT_EQ(take_over(make()).code(), ErrorCode::connection_failed);
  job_.skip_lost = true;
  EXPECT_EQ(start()->file_figures()->lost_rows, 1);
}

TEST_P(PartTargets, PublishTheDraftsOfASavepointOnceAndLeaveThemToTheirJob) {
  const Host host = start();
  write(host, 0);
  checkpoint(host);
  const std::string savepoint = note_;
  checkpoint(start("other/0"));
  EXPECT_EQ(visible(), Rows{0});
  note_ = savepoint;
  job_.cluster_id = "restored";
  checkpoint(start());
  EXPECT_EQ(visible(), Rows{0});
  EXPECT_EQ(files(".weir-").size(), 1U);
}

TEST_P(PartTargets, WaitAfterARestoreForTheFilesThatWereUnpublishedAtTheBackup) {
  for (const bool closed : {false, true}) {
    const Host host = start();
    write(host, 0);
    write(host, 1, "b");
    const std::string backup = host->prepare({.closes = closed}).value().note.bytes;
    checkpoint(host, {.closes = true});
    note_ = backup;
    EXPECT_EQ(start("job.restored/0")->warning(), "");

    remove("p=b/part-");
    const Status taken = take_over(make(), "job.restored/0");
    ASSERT_EQ(taken.code(), ErrorCode::connection_failed);
    EXPECT_NE(taken.error().detail.find("the first 2 bytes of p=b/part-"), std::string::npos);
    EXPECT_EQ(taken.error().detail.find("p=a/"), std::string::npos);
    job_.skip_lost = true;
    EXPECT_EQ(start("job.restored/0")->file_figures()->lost_rows, 1);
    job_.skip_lost = false;
    note_.clear();
  }
}

TEST_P(PartTargets, FindAfterARestoreTheRowsThatLaterHostsHaveTakenOver) {
  for (const bool published : {false, true}) {
    Host host = start();
    write(host, 0);
    checkpoint(host);
    const std::string backup = note_;
    for (const int row : {1, 2}) {
      host = start();
      write(host, row);
      checkpoint(host, {.closes = published && row == 2});
    }
    note_ = backup;
    checkpoint(start("job.restored/0"));
    EXPECT_EQ(visible(), (published ? Rows{0, 1, 2} : Rows{0}));
    remove("");
    note_.clear();
  }
}

TEST_P(PartTargets, LeaveNoUploadOfAnEarlierHostUnderTheNameOfAFile) {
  const Host first = start();
  write(first, 0);
  checkpoint(first);
  ASSERT_TRUE(first->prepare({.closes = true}).ok());
  const Host second = start();
  note_ = second->prepare({.closes = true}).value().note.bytes;
  checkpoint(start());
  EXPECT_EQ(visible(), Rows{0});
  EXPECT_TRUE(s3_.uploads.empty());
}

TEST_P(PartTargets, ContinueFilesOfSeveralParts) {
  const std::string large(6 << 20, 'x');
  Host host = start();
  EXPECT_TRUE(offer(host, "first" + large, "a").ok());
  checkpoint(host);
  host = start();
  write(host, 1);
  checkpoint(host, {.closes = true});
  EXPECT_TRUE(files().begin()->second == "first" + large + "\n1\n");
}

TEST_P(PartTargets, FollowNoLinkAndNoticeARemovedDraft) {
  if (GetParam()) return;
  Host host = start();
  std::filesystem::create_directory_symlink(dir_, dir_ + "/t/p=a");
  write(host, 0);
  note_ = host->prepare({.closes = true}).value().note.bytes;
  EXPECT_EQ(host->publish().code(), ErrorCode::invalid_config);
  EXPECT_EQ(visible(), Rows{});
  std::filesystem::remove(dir_ + "/t/p=a");
  host = start();
  EXPECT_EQ(visible(), Rows{0});
  write(host, 1);
  checkpoint(host);
  remove(".weir-");
  EXPECT_EQ(host->prepare({.closes = true}).code(), ErrorCode::invalid_producer_epoch);
  const FileAccess access{"", {dir_ + "/t"}};
  EXPECT_EQ(objects::make_folder_store(dir_ + "/t/../u", access.confinement())->open("x/", "", "").code(),
            ErrorCode::invalid_config);
  EXPECT_FALSE(std::filesystem::exists(dir_ + "/u"));
}

TEST(PartNotes, RefuseEveryShorterText) {
  const std::string bytes = PartNote{"f", "m", "l", {{{.path = "p", .name = "n", .etags = {"e"}}}}, {{"w", 1}}, {"c"}}
                                .encode();
  EXPECT_EQ(PartNote::decode(bytes).value().encode(), bytes);
  for (size_t size = 1; size < bytes.size(); ++size) EXPECT_FALSE(PartNote::decode(bytes.substr(0, size)).ok());
}

}  // namespace
}  // namespace weir::processor
