#include "tests/sim/workload/job_host_fixture.h"

namespace weir::processor::host::simulated {
namespace {

/// In a rolling upgrade, the job may move to a node that cannot read its checkpoint yet.
TEST_F(JobHostTest, JobThatAnotherReleaseCouldNotReadRunsAgain) {
  ASSERT_TRUE(reaches("running"));
  for (const auto& [error, state] : {std::pair("unknown version", "running"),
                                     {"version 1, this program reads 2", "running"},
                                     {"in/0/7: a broken record", "failed"}}) {
    put(kJobsTopic, "status/j", R"({"id":"id-1","state":"failed","error":")" + std::string(error) + "\"}");
    cluster_.kill(0);
    ASSERT_TRUE(cluster_.start(0));
    world_.run_for(10s);
    ASSERT_TRUE(job());
    EXPECT_EQ(service::name_of(job()->state), state) << error;
  }
}

TEST_F(JobHostTest, FailedJobIsResumedBehindTheBrokenRecord) {
  ASSERT_TRUE(reaches("running"));
  put("in", {}, R"({"ts":100})");
  put("in", {}, "broken");
  put("in", {}, R"({"ts":5000})");
  ASSERT_TRUE(reaches("failed"));
  EXPECT_EQ(job()->error->find("in/0/1: "), 0u) << *job()->error;
  EXPECT_NE(job()->way_forward.find("weir job resume j --skip 1"), std::string::npos) << job()->way_forward;
  ASSERT_TRUE(command("resume", R"({"skip":1})"));
  ASSERT_TRUE(reaches("running"));
  EXPECT_TRUE(world_.run_until([&] { return job()->rows_out == 1; }, 10s));
  EXPECT_EQ(job()->rows_in, 2);
}

TEST_F(JobHostTest, FailedJobIsResumedWithoutAnyBrokenRecord) {
  ASSERT_TRUE(reaches("running"));
  for (const char* record : {"broken", R"({"ts":100})", "broken too"}) put("in", {}, record);
  ASSERT_TRUE(reaches("failed"));
  ASSERT_TRUE(command("resume", R"({"ignore_errors":true})"));
  ASSERT_TRUE(reaches("running"));
  EXPECT_TRUE(world_.run_until([&] { return job()->dropped_rows == 2; }, 10s));
  EXPECT_EQ(job()->rows_in, 1);
}

TEST_F(JobHostTest, FailedJobIsResumedWithoutLostRecords) {
  ASSERT_TRUE(reaches("running"));
  ASSERT_TRUE(command("pause"));
  ASSERT_TRUE(reaches("paused"));
  for (int i = 0; i < 3; ++i) put("in", {}, R"({"ts":100})");
  ASSERT_TRUE(led("in").log().advance_log_start(2).ok());
  ASSERT_TRUE(command("resume"));
  ASSERT_TRUE(reaches("failed"));
  EXPECT_NE(job()->way_forward.find("--skip-lost"), std::string::npos) << job()->way_forward;
  ASSERT_TRUE(command("resume", R"({"skip_lost":true})"));
  ASSERT_TRUE(reaches("running"));
  EXPECT_TRUE(world_.run_until([&] { return job()->inputs[0].position == 3; }, 10s));
}

TEST_F(JobHostTest, RecordsAreSkippedInTheirTopicOnly) {
  make_topic("other");
  for (const char* topic : {"in", "other"}) put(topic, {}, "broken");
  define({.id = "id-2", .name = "j", .sql = kScript + counting("other", "2"), .skip = {{"in", 0, 0, 1}}});
  ASSERT_TRUE(reaches("failed"));
  EXPECT_EQ(job()->error->find("other/0/0: "), 0u) << *job()->error;
}

TEST_F(JobHostTest, IdleJobWritesNothing) {
  ASSERT_TRUE(reaches("running"));
  world_.run_for(3s);
  const Offset end = led(kJobsTopic).log_end_offset();
  world_.run_for(15s);
  EXPECT_EQ(led(kJobsTopic).log_end_offset(), end);
}

TEST_F(JobHostTest, TopicOfTheJobsIsShrunkAt64MiBToWhatStillCounts) {
  ASSERT_TRUE(reaches("running"));
  const std::vector<std::string> keys{"job/j", "status/j", "checkpoint/id-1", "writer/id-1"};
  auto all_there = [&] {
    return std::all_of(keys.begin(), keys.end(), [&](const auto& k) { return newest(k).has_value(); });
  };
  ASSERT_TRUE(world_.run_until(all_there, 10s));
  replication::Partition& topic = led(kJobsTopic);
  const std::string filler(1'000'000, 'x');
  for (int i = 0; i < 66; ++i) put(kJobsTopic, "filler", filler);
  world_.run_for(3s);
  EXPECT_EQ(topic.log_start_offset(), 0);
  for (int i = 0; i < 2; ++i) put(kJobsTopic, "filler", filler);
  ASSERT_TRUE(world_.run_until([&] { return topic.log_start_offset() > 68; }, 5s));
  EXPECT_TRUE(all_there());
  cluster_.kill(0);
  ASSERT_TRUE(cluster_.start(0));
  EXPECT_TRUE(reaches("running"));
}

/// A host without file access keeps no list, like those of the releases before the rule about secret files.
TEST_F(JobHostTest, OnlyJobsFromBeforeTheFirstListAreExempt) {
  ASSERT_TRUE(reaches("running"));
  ASSERT_EQ(newest(ExemptJobs::kKey), std::nullopt);
  auto restart = [&] {
    cluster_.kill(0);
    ASSERT_TRUE(cluster_.start(0));
    cluster_.jobs(0)->set_file_access({});
    ASSERT_TRUE(reaches("running"));
    world_.run_for(3s);
  };
  const JobDefinition stored{.id = "id-1", .name = "j", .sql = kScript};
  const JobDefinition later{.id = "id-2", .name = "k", .sql = counting("in", "2")};
  const std::optional<std::string> list = ExemptJobs().update({&stored});
  restart();
  EXPECT_EQ(newest(ExemptJobs::kKey), list);
  define(later);
  put(kJobsTopic, ExemptJobs::kKey, ExemptJobs().update({&stored, &later}));
  restart();
  EXPECT_EQ(newest(ExemptJobs::kKey), list);
  const Offset before = led(kJobsTopic).log_end_offset();
  for (int i = 0; i < 68; ++i) put(kJobsTopic, "filler", std::string(1'000'000, 'x'));
  ASSERT_TRUE(world_.run_until([&] { return led(kJobsTopic).log_start_offset() > before; }, 5s));
  restart();
  EXPECT_EQ(newest(ExemptJobs::kKey), list);
  ASSERT_TRUE(led(kJobsTopic).log().advance_log_start(led(kJobsTopic).high_watermark()).ok());
  world_.run_for(3s);
  EXPECT_EQ(newest(ExemptJobs::kKey), list);
  drop("id-1");
  world_.run_for(3s);
  EXPECT_EQ(newest(ExemptJobs::kKey), "[]");
}

/// Another host has taken the output over. This one would otherwise fence it again at once, and so on.
TEST_F(JobHostTest, JobThatLostItsOutputWaitsBeforeItStartsAgain) {
  ASSERT_TRUE(reaches("running"));
  broker::PartitionClient partitions(cluster_.node(0)->services());
  BridgeSink other(
      {cluster_.local(0), partitions, cluster_.jobs(0)->checkpoints(), cluster_.node(0)->services().runtime});
  bool taken = false;
  other.take_over("id-1", {{"out", {}, "id-1/0", {0}}}, [&](const auto& r) { taken = r.ok(); });
  ASSERT_TRUE(world_.run_until([&] { return taken; }, 10s));
  const auto writer = newest("writer/id-1");
  for (const char* row : {R"({"ts":100})", R"({"ts":5000})"}) put("in", {}, row);  // closes a window
  world_.run_for(400ms);
  EXPECT_EQ(newest("writer/id-1"), writer);
  EXPECT_TRUE(world_.run_until([&] { return newest("writer/id-1") != writer; }, 1s));
  EXPECT_TRUE(world_.run_until([&] { return job()->rows_out == 1; }, 10s));
}

/// The records could belong to an aborted transaction that the log no longer knows.
TEST_F(JobHostTest, NothingCountsAsCommittedWhileDamageLeavesTransactionsInDoubt) {
  put("in", {}, R"({"ts":100})");
  bool stored = false;
  const std::vector<uint8_t> producers_suspect{1};  // log/format.md §9
  cluster_.node(0)->services().logs.write_cell("damaged/in-0", producers_suspect, [&](Status s) { stored = s.ok(); });
  ASSERT_TRUE(world_.run_until([&] { return stored; }, 10s));
  cluster_.kill(0);
  ASSERT_TRUE(cluster_.start(0));
  ASSERT_TRUE(led("in").log().transactions_suspect());

  broker::PartitionClient partitions(cluster_.node(0)->services());
  const service::ReadPartition committed({"in", 0}, led("in").topic_id());
  bool read_all = false, read_committed = false;
  partitions.read(committed.with_uncommitted(), 0, 1 << 20, [&](const auto& r) { read_all = r.ok(); });
  partitions.read(committed, 0, 1 << 20, [&](const auto& r) { read_committed = r.ok(); });
  world_.run_for(5s);
  EXPECT_TRUE(read_all);
  EXPECT_FALSE(read_committed);
}

TEST_F(JobHostTest, DeletedOutputIsCreatedAgain) {
  ASSERT_TRUE(reaches("running"));
  wire::DeleteTopicsRequest request;
  request.topics.emplace_back().name = "out";
  request.timeout_ms = 5000;
  bool deleted = false;
  cluster_.node(0)->services().quorum.call(request, 6, 10s,
                                           [&](const Result<wire::DeleteTopicsResponse>& r) { deleted = r.ok(); });
  ASSERT_TRUE(world_.run_until([&] { return deleted && leader("out") < 0; }, 10s));
  for (const char* row : {R"({"ts":100})", R"({"ts":5000})"}) put("in", {}, row);  // closes a window
  EXPECT_TRUE(world_.run_until([&] { return leader("out") >= 0 && led("out").high_watermark() == 1; }, 10s));
}

TEST_F(JobHostTest, DroppedJobLeavesNothingBehind) {
  ASSERT_TRUE(reaches("running"));
  ASSERT_TRUE(world_.run_until([&] { return newest("checkpoint/id-1") && newest("writer/id-1"); }, 10s));
  ASSERT_TRUE(command("drop"));
  EXPECT_TRUE(world_.run_until([&] { return !newest("checkpoint/id-1") && !newest("writer/id-1"); }, 5s));
  EXPECT_FALSE(newest("status/j"));
}

TEST_F(JobHostTest, NextHostDeletesWhatADroppedJobLeftBehind) {
  ASSERT_TRUE(world_.run_until([&] { return newest("checkpoint/id-1") && newest("writer/id-1"); }, 10s));
  for (const char* key : {"checkpoint/dropped", "writer/dropped"}) put(kJobsTopic, key, "1/1");
  cluster_.kill(0);
  ASSERT_TRUE(cluster_.start(0));
  EXPECT_TRUE(world_.run_until([&] { return !newest("checkpoint/dropped") && !newest("writer/dropped"); }, 20s));
  EXPECT_TRUE(newest("checkpoint/id-1") && newest("writer/id-1")) << "the other job keeps its own";
}

TEST_F(JobHostTest, PauseHoldsOverARestartAndDropForgets) {
  ASSERT_TRUE(reaches("running"));
  ASSERT_TRUE(command("pause"));
  ASSERT_TRUE(reaches("paused"));
  cluster_.kill(0);
  ASSERT_TRUE(cluster_.start(0));
  ASSERT_TRUE(reaches("paused"));
  put("in", {}, R"({"ts":100})");
  world_.run_for(5s);
  EXPECT_EQ(job()->rows_in, 0);
  EXPECT_EQ(job()->lag, 1);
  ASSERT_TRUE(command("resume"));
  EXPECT_TRUE(world_.run_until([&] { return job()->rows_in == 1; }, 10s));
  EXPECT_EQ(call({"POST", "/v1/jobs/other/pause"}).status, 404);
  ASSERT_TRUE(command("drop"));
  EXPECT_TRUE(world_.run_until([&] { return !job(); }, 10s));
}

/// The write of a command may be retried until long after newer commands.
TEST_F(JobHostTest, LateCommandChangesNoNewerJob) {
  JobDefinition late{.id = "id-1", .name = "j", .sql = kScript, .paused = true};
  JobDefinition current = late;
  current.paused = false;
  current.attempt = 1;
  ASSERT_TRUE(reaches("running"));
  put(kJobsTopic, "job/j", current.to_json());  // resumed after a failure
  put(kJobsTopic, "job/j", late.to_json());
  world_.run_for(3s);
  ASSERT_TRUE(job());
  EXPECT_EQ(job()->state, service::JobState::running);
  EXPECT_EQ(newest("job/j"), current.to_json());

  current.id = "id-2";
  current.attempt = 0;
  put(kJobsTopic, "job/j", current.to_json());  // replaced
  put(kJobsTopic, "job/j", late.to_json());
  world_.run_for(3s);
  ASSERT_TRUE(job());
  EXPECT_EQ(job()->state, service::JobState::running);
  EXPECT_EQ(newest("job/j"), current.to_json());

  ASSERT_TRUE(command("drop"));
  put(kJobsTopic, "job/j", late.to_json());
  put(kJobsTopic, "job/j", current.to_json());
  world_.run_for(3s);
  EXPECT_FALSE(job());
  EXPECT_EQ(newest("job/j"), std::nullopt);
  cluster_.kill(0);
  ASSERT_TRUE(cluster_.start(0));
  world_.run_for(10s);
  EXPECT_FALSE(job());
}

TEST_F(JobHostTest, LateDropLeavesANewerJobAlone) {
  ASSERT_TRUE(reaches("running"));
  const JobDefinition newer{.id = "id-2", .name = "j", .sql = kScript};
  define(newer);
  drop("id-1");
  world_.run_for(3s);
  ASSERT_TRUE(job());
  EXPECT_EQ(job()->state, service::JobState::running);
  EXPECT_EQ(newest("job/j"), newer.to_json());
  drop("id-2");
  EXPECT_TRUE(world_.run_until([&] { return !job(); }, 5s));
  define(newer);  // its write was retried
  drop("id-3");
  define({.id = "id-3", .name = "j", .sql = kScript});  // so was this one, and the drop overtook it
  world_.run_for(3s);
  EXPECT_FALSE(job());
}

TEST_F(JobHostTest, LatePauseDoesNotUndoAResume) {
  ASSERT_TRUE(reaches("running"));
  ASSERT_TRUE(command("pause"));
  ASSERT_TRUE(reaches("paused"));
  const std::string pause = *newest("job/j");
  ASSERT_TRUE(command("resume"));
  ASSERT_TRUE(reaches("running"));
  const auto resumed = newest("job/j");
  put(kJobsTopic, "job/j", pause);
  put(kJobsTopic, "job/j", "no definition");
  world_.run_for(3s);
  ASSERT_TRUE(job());
  EXPECT_EQ(job()->state, service::JobState::running);
  EXPECT_EQ(newest("job/j"), resumed);
}

/// Otherwise a host that was deposed without noticing could write rows.
TEST_F(JobHostTest, EveryHostOfAJobRaisesTheEpochOfItsWriter) {
  ASSERT_TRUE(reaches("running"));
  auto next = [&](const std::string& id) {
    std::optional<Result<WriterId>> writer;
    cluster_.jobs(0)->checkpoints().next_writer(id, [&](Result<WriterId> w) { writer = w; });
    EXPECT_TRUE(world_.run_until([&] { return writer.has_value(); }, 10s));
    EXPECT_TRUE(writer->ok());
    return **writer;
  };
  const WriterId first = next("id-1"), second = next("id-1"), other = next("other");
  EXPECT_EQ(first.epoch, 1) << "the running job has epoch 0";
  EXPECT_EQ(second.producer_id, first.producer_id);
  EXPECT_EQ(second.epoch, 2);
  EXPECT_NE(other.producer_id, first.producer_id);
  cluster_.kill(0);
  ASSERT_TRUE(cluster_.start(0));
  ASSERT_TRUE(reaches("running"));
  world_.run_for(1s);  // the stored status shows before the log is loaded
  const WriterId third = next("id-1");
  EXPECT_EQ(third.producer_id, first.producer_id);
  EXPECT_GT(third.epoch, second.epoch);
}

TEST_F(JobHostTest, DeposedSinkWritesNothing) {
  ASSERT_TRUE(reaches("running"));
  broker::PartitionClient partitions(cluster_.node(0)->services());
  BridgeEnds ends{cluster_.local(0), partitions, cluster_.jobs(0)->checkpoints(), cluster_.node(0)->services().runtime};
  using Found = Result<std::vector<std::vector<processor::WrittenRows>>>;
  auto take_over = [&](BridgeSink& sink) {
    std::optional<Found> found;
    sink.take_over("x", {{"out", {}, "x/0", {0}}}, [&](Found f) { found.emplace(std::move(f)); });
    EXPECT_TRUE(world_.run_until([&] { return found.has_value(); }, 10s));
    EXPECT_TRUE(found->ok());
    return (**found)[0][0];
  };
  auto append = [&](BridgeSink& sink, int64_t sequence, int64_t window_end_ms, uint64_t key_hash, int64_t lane = -1) {
    std::optional<ErrorCode> done;
    processor::OutputRow row;
    row.value = "{}";
    row.lane = lane;
    row.sequence = sequence;
    row.window_end_ms = window_end_ms;
    row.key_hash = key_hash;
    sink.append("out", 0, "x/0", {&row, 1}, [&](Result<Offset> r) { done = r.code(); });
    EXPECT_TRUE(world_.run_until([&] { return done.has_value(); }, 10s));
    return *done;
  };
  BridgeSink old(ends), now(ends);
  using Sequences = std::map<int64_t, int64_t>;  // by lane
  EXPECT_EQ(take_over(old).last_sequences, Sequences{});
  EXPECT_EQ(append(old, 1, 10'000, 7), ErrorCode::none);
  EXPECT_EQ(append(old, 2, 20'000, 8), ErrorCode::none);
  EXPECT_EQ(append(old, 3, 20'000, UINT64_MAX), ErrorCode::none);
  EXPECT_EQ(append(old, 9, 0, 0, 2), ErrorCode::none) << "a row that comes from no window";
  const processor::WrittenRows rows = take_over(now);
  EXPECT_EQ(rows.last_sequences, (Sequences{{-1, 3}, {2, 9}}));
  EXPECT_EQ(rows.last_window_end_ms, 20'000);
  EXPECT_EQ(rows.last_window_keys, (std::vector<uint64_t>{8, UINT64_MAX}));
  EXPECT_EQ(append(old, 4, 30'000, 7), ErrorCode::invalid_producer_epoch);
  EXPECT_EQ(append(now, 4, 30'000, 7), ErrorCode::none);
  BridgeSink stranger(ends);
  std::optional<Sequences> found;
  stranger.take_over("y", {{"out", {}, "y/0", {0}}}, [&](const auto& f) { found = (*f)[0][0].last_sequences; });
  ASSERT_TRUE(world_.run_until([&] { return found.has_value(); }, 10s));
  EXPECT_EQ(found, Sequences{}) << "the rows are another job's";
  // The rows that retention has left are found all the same.
  ASSERT_TRUE(led("out").log().advance_log_start(2).ok());
  BridgeSink next(ends);
  EXPECT_EQ(take_over(next).last_sequences, (Sequences{{-1, 4}, {2, 9}}));
}

/// Rows that do not fit into one batch.
TEST_F(JobHostTest, LargeRowsAreWrittenOnceAndInOrder) {
  ASSERT_TRUE(reaches("running"));
  broker::PartitionClient partitions(cluster_.node(0)->services());
  BridgeSink sink(
      {cluster_.local(0), partitions, cluster_.jobs(0)->checkpoints(), cluster_.node(0)->services().runtime});
  bool taken = false;
  sink.take_over("x", {{"out", {}, "x/0", {0}}}, [&](const auto& r) { taken = r.ok(); });
  ASSERT_TRUE(world_.run_until([&] { return taken; }, 10s));
  const Offset before = led("out").log_end_offset();
  std::vector<processor::OutputRow> rows;
  for (int64_t i = 1; i <= 5; ++i) rows.push_back({std::string(200'000, 'x'), i, i, 1});
  std::vector<Offset> ends;
  sink.append("out", 0, "x/0", rows, [&](Result<Offset> end) { ends.push_back(end.ok() ? *end : -1); });
  const processor::OutputRow last_row{"last", 6, 6, 1};
  sink.append("out", 0, "x/0", {&last_row, 1}, [&](Result<Offset> end) { ends.push_back(end.ok() ? *end : -1); });
  ASSERT_TRUE(world_.run_until([&] { return ends.size() == 2; }, 10s));
  EXPECT_EQ(ends, (std::vector<Offset>{before + 5, before + 6}));
}

/// The last epoch of a producer id can fence earlier hosts, but no later host could fence it.
TEST_F(JobHostTest, RowsAreNotWrittenUnderTheLastEpoch) {
  struct Writers : CheckpointLog {
    void next_writer(const std::string&, std::function<void(Result<WriterId>)> done) override { done(next[asked++]); }
    void write_checkpoint(const std::string&, Buffer, std::function<void(Status)>) override {}
    std::optional<Buffer> last_checkpoint(const std::string&) override { return {}; }
    Result<processor::StoredSavepoint> savepoint(const std::string&, const auth::Rights&) override {
      return ErrorCode::not_found;
    }
    void write_part(const std::string&, uint64_t, Buffer, std::function<void(Status)>) override {}
    void read_part(const std::string&, uint64_t, std::function<void(Result<Buffer>)>) override {}
    void list_journal(const std::string&, std::function<void(Result<std::vector<uint64_t>>)>) override {}
    const std::vector<WriterId> next{{900, INT16_MAX}, {901, 0}};
    size_t asked = 0;
  } writers;
  broker::PartitionClient partitions(cluster_.node(0)->services());
  BridgeSink sink({cluster_.local(0), partitions, writers, cluster_.node(0)->services().runtime});
  bool taken = false;
  sink.take_over("x", {{"out", {}, "x/0", {0}}}, [&](const auto& r) { taken = r.ok(); });
  ASSERT_TRUE(world_.run_until([&] { return taken; }, 10s));
  EXPECT_EQ(writers.asked, 2u);
}

/// A job with more groups than fit into one record of the jobs' topic.
class LargeStateTest : public JobHostTest {
 protected:
  LargeStateTest() {
    define({.id = "id-2", .name = "j", .sql = by_key()});
    EXPECT_TRUE(reaches("running"));
    put_keys();
    EXPECT_TRUE(world_.run_until([&] { return parts() > 1; }, 30s));
  }
  size_t parts() {
    auto checkpoint = newest("checkpoint/id-2");
    return checkpoint ? processor::named_parts(as_bytes(*checkpoint)).size() : 0;
  }
  void restart() {
    cluster_.kill(0);
    ASSERT_TRUE(cluster_.start(0));
  }
  void expect_all_rows() {
    ASSERT_TRUE(reaches("running")) << job()->error.value_or("");
    put("in", {}, R"({"ts":5000})");
    EXPECT_TRUE(world_.run_until([&] { return job()->rows_out == kKeys; }, 10s));
    EXPECT_EQ(job()->rows_in, kKeys + 1);
  }
};

TEST_F(LargeStateTest, SurvivesItsHost) {
  restart();
  expect_all_rows();
}

TEST_F(LargeStateTest, MovesWithTheStartOfTheLog) {
  // Keys of their own, or compaction could make the log small first.
  for (int i = 0; i < 68; ++i) put(kJobsTopic, "filler" + std::to_string(i), std::string(1'000'000, 'x'));
  ASSERT_TRUE(world_.run_until([&] { return led(kJobsTopic).log_start_offset() > 68; }, 10s));
  restart();
  expect_all_rows();
}

TEST_F(LargeStateTest, GoesSoonAfterItsJobWasDropped) {
  define({.id = "id-3", .name = "other", .sql = kScript});
  ASSERT_TRUE(world_.run_until([&] { return newest("checkpoint/id-3").has_value(); }, 10s));
  world_.run_for(5s);
  EXPECT_EQ(led(kJobsTopic).log_start_offset(), 0) << "no job was dropped";
  drop("id-2");
  ASSERT_TRUE(world_.run_until([&] { return led(kJobsTopic).log_start_offset() > 0; }, 5s));
  EXPECT_TRUE(newest("job/other") && newest("checkpoint/id-3"));
  EXPECT_FALSE(newest("checkpoint/id-2"));
}

/// The parts are lost; everything else is there.
TEST_F(LargeStateTest, FailsTheJobIfItIsIncomplete) {
  const std::vector<std::string> keys{"job/j", "checkpoint/id-2", "writer/id-2"};
  std::vector<std::string> values;
  for (const std::string& key : keys) values.push_back(newest(key).value());
  const Offset end = led(kJobsTopic).log_end_offset();
  for (size_t i = 0; i < keys.size(); ++i) put(kJobsTopic, keys[i], values[i]);
  ASSERT_TRUE(led(kJobsTopic).log().advance_log_start(end).ok());
  world_.run_for(1s);  // it reaches the disk
  restart();
  ASSERT_TRUE(reaches("failed")) << name_of(job()->state);
  EXPECT_EQ(job()->error->find("the job's last checkpoint is incomplete: there is no record `part/id-2/"), 0u)
      << *job()->error;
  EXPECT_EQ(job()->way_forward.find("`weir job drop j`"), 0u) << job()->way_forward;
}

TEST_F(JobHostTest, ScriptStartsFromTheSavepointOfADroppedJob) {
  ASSERT_TRUE(reaches("running"));
  put("in", {}, R"({"ts":100})");
  ASSERT_TRUE(world_.run_until([&] { return job()->rows_in == 1; }, 10s));
  auto savepoint = [&](const std::string& name) {
    auto value = newest("savepoint/" + name);
    return value ? JobSavepoint::parse(*value) : Result<JobSavepoint>(ErrorCode::not_found);
  };
  put(kJobsTopic, "savepoint/s", JobSavepoint{.job = "j", .job_id = "id-1"}.to_json());
  ASSERT_TRUE(world_.run_until([&] { return savepoint("s").ok() && !savepoint("s")->wanted(); }, 10s));
  EXPECT_EQ(savepoint("s")->error, "");
  drop("id-1");
  ASSERT_TRUE(world_.run_until([&] { return !job(); }, 10s));
  put(kJobsTopic, "savepoint/t", JobSavepoint{.job = "j", .job_id = "id-1"}.to_json());
  ASSERT_TRUE(world_.run_until([&] { return savepoint("t").ok() && !savepoint("t")->wanted(); }, 10s));
  EXPECT_EQ(savepoint("t")->error, "there is no such job");
  define({.id = "id-2", .name = "j", .sql = "SET 'execution.state-recovery.path' = 's';" + kScript});
  ASSERT_TRUE(reaches("running"));
  put("in", {}, R"({"ts":5000})");
  EXPECT_TRUE(world_.run_until([&] { return job()->rows_out == 1; }, 10s));
  EXPECT_EQ(job()->rows_in, 2) << "the record before the savepoint counts, and is not read again";
}

TEST_F(JobHostTest, StopLeavesACheckpointOfEverythingRead) {
  ASSERT_TRUE(reaches("running"));
  put("in", {}, R"({"ts":100})");
  ASSERT_TRUE(world_.run_until([&] { return job()->rows_in == 1; }, 10s));
  bool stopped = false;
  cluster_.jobs(0)->stop([&] { stopped = true; });
  ASSERT_TRUE(world_.run_until([&] { return stopped; }, 2s));
  // The next host does not need the record again.
  ASSERT_TRUE(cluster_.node(0)->services().replicas.find({"in", 0})->log().advance_log_start(1).ok());
  cluster_.kill(0);
  ASSERT_TRUE(cluster_.start(0));
  ASSERT_TRUE(reaches("running"));
  world_.run_for(2s);
  EXPECT_EQ(job()->state, service::JobState::running) << job()->error.value_or("");
  EXPECT_EQ(job()->inputs[0].position, 1);
}

TEST_F(JobHostTest, SubmissionGetsTheVerdict) {
  ASSERT_TRUE(reaches("running"));
  const auto expect = [&](const NewJob& job, int status, const char* text) {
    const service::Reply reply = submit(job);
    EXPECT_EQ(reply.status, status) << reply.body;
    EXPECT_NE(reply.body.find(text), std::string::npos) << reply.body;
  };
  expect({"SELEC"}, 400, "1:1");
  expect({kScript, "j"}, 409, "a job named j is running");
  expect({kScript, std::string(1025, 'n')}, 400, "up to 1024 bytes");
  expect({kScript, "k", "a/b"}, 400, "'id'");
  expect({counting("in", "2"), "", "once"}, 201, R"("name":"out2")");
  expect({counting("in", "2"), "", "once"}, 201, R"("state":"running")");
  expect({counting("in", "3"), "", "once"}, 409, "has this id");
  expect({counting("missing", "4")}, 202, "topic `missing`");
  expect({"SET 'execution.state-recovery.path' = 'none';" + counting("in", "5")}, 422, "none");
  EXPECT_EQ(call({"POST", "/v1/jobs", "", R"({"sql":"x","detach":true})"}).status, 400);
  EXPECT_EQ(cluster_.jobs(0)->view().jobs.size(), 4u);
}

TEST_F(JobHostTest, RepeatedCommandChangesNothingTwice) {
  ASSERT_TRUE(reaches("running"));
  EXPECT_EQ(call({"POST", "/v1/jobs/j/pause", "id=id-1&revision=0"}).status, 200);
  ASSERT_TRUE(command("resume"));
  EXPECT_EQ(call({"POST", "/v1/jobs/j/pause", "id=id-1&revision=0"}).status, 409);
  EXPECT_EQ(call({"DELETE", "/v1/jobs/j", "id=id-0"}).status, 404);
  EXPECT_TRUE(reaches("running"));
}

TEST_F(JobHostTest, SavepointStaysUntilItsReplacementIsTaken) {
  ASSERT_TRUE(reaches("running"));
  ASSERT_EQ(call({"POST", "/v1/jobs/j/savepoints/s"}).status, 201);
  const auto saved = [&] { return *JobSavepoint::parse(*newest("savepoint/s")); };
  const JobSavepoint first = saved();
  put(kJobsTopic, "job/broken", JobDefinition{"id-broken", "broken", "no script"}.to_json());
  EXPECT_EQ(call({"POST", "/v1/jobs/broken/savepoints/s"}).status, 422);
  EXPECT_EQ(saved().job, "j");
  EXPECT_EQ(saved().checkpoint, first.checkpoint);
  world_.run_for(1s);
  EXPECT_EQ(call({"POST", "/v1/jobs/j/savepoints/s"}).status, 201);
  EXPECT_GT(saved().taken_ms, first.taken_ms);
  EXPECT_EQ(saved().error, "");
}

TEST_F(JobHostTest, SavepointIsTakenListedAndDropped) {
  EXPECT_EQ(call({"POST", "/v1/jobs/j/savepoints/s"}).status, 201);
  EXPECT_NE(call({"GET", "/v1/job-details", "savepoint=s&scripts=true"}).body.find("TUMBLE"), std::string::npos);
  EXPECT_EQ(call({"DELETE", "/v1/savepoints/s"}).status, 200);
  EXPECT_EQ(call({"DELETE", "/v1/savepoints/s"}).status, 404);
}

TEST_F(JobHostTest, RecordsThatCannotBeReadAreSkipped) {
  for (const char* key : {"job/j", "job/k", "status/j", "savepoint/s", "writer/id-1", "part/x"})
    put(kJobsTopic, key, "[");
  cluster_.kill(0);
  ASSERT_TRUE(cluster_.start(0));
  put("in", {}, R"({"ts":100})");
  EXPECT_TRUE(world_.run_until([&] { return job() && job()->rows_in == 1; }, 20s));
  EXPECT_EQ(cluster_.jobs(0)->view().jobs.size(), 1u);
}

TEST_F(JobHostTest, ExceptionFailsOnlyItsJob) {
  ASSERT_EQ(submit({counting("in", "2"), "k"}).status, 201);
  {
    const Throwing fault("job j");
    ASSERT_TRUE(reaches("failed"));
  }
  EXPECT_NE(job()->error->find("injected"), std::string::npos) << *job()->error;
  put("in", {}, R"({"ts":100})");
  EXPECT_TRUE(world_.run_until([&] { return cluster_.jobs(0)->view().jobs[1].rows_in == 1; }, 10s));
  ASSERT_TRUE(command("resume"));
  EXPECT_TRUE(world_.run_until([&] { return job()->rows_in == 1; }, 10s));
}

/// The new leader reads the topic once more, with the drop of the earlier job.
TEST_F(JobClusterTest, JobDefinedAgainAfterADropSurvivesAFailover) {
  ASSERT_TRUE(reaches("running"));
  put(kJobsTopic, "job/j", {});
  define({.id = "id-2", .name = "j", .sql = kScript});
  world_.run_for(3s);
  const int next = fail_over();
  EXPECT_TRUE(world_.run_until([&] { return job(next) && job(next)->node == next + 1; }, 20s));
  EXPECT_TRUE(reaches("running", next));
}

TEST_F(JobClusterTest, LeaderOfAnInputReadsItForTheJob) {
  const int host = leader(kJobsTopic);
  std::string topic = "in";
  for (int i = 0; leader(topic) == host; ++i) make_topic(topic = "in" + std::to_string(i)), led(topic);
  define({.id = "id-2", .name = "j", .sql = counting(topic, "2")});
  int64_t records = 0;
  auto read_there = [&] {
    put(topic, {}, R"({"ts":100})");
    ++records;
    EXPECT_TRUE(world_.run_until([&] { return job(host) && job(host)->rows_in == records; }, 10s));
    return job(host)->inputs[0].node == leader(topic) + 1;
  };
  // The leader may not know the job at once.
  while (records < 20 && !read_there()) {
  }
  EXPECT_TRUE(read_there());
  put(topic, {}, "broken");
  ASSERT_TRUE(reaches("failed", host));
  EXPECT_EQ(job(host)->error->find(topic + "/0/" + std::to_string(records) + ": "), 0u) << *job(host)->error;
}

TEST_F(JobClusterTest, JobThatFailsInAScanStaysFailedOnTheNextHost) {
  const int host = leader(kJobsTopic);
  std::string topic = "in";
  for (int i = 0; leader(topic) == host; ++i) make_topic(topic = "in" + std::to_string(i)), led(topic);
  define({.id = "id-2", .name = "j", .sql = counting(topic, "2")});
  {
    const Throwing fault("job j (scan)");
    for (int i = 0; i < 20; ++i) put(topic, {}, R"({"ts":100})"), world_.run_for(200ms);
    ASSERT_TRUE(reaches("failed", host));
  }
  EXPECT_EQ(job(host)->node, leader(topic) + 1);
  const int next = fail_over();
  world_.run_for(5s);
  EXPECT_EQ(job(next)->state, service::JobState::failed);
  ASSERT_TRUE(command("resume", "", next));
  EXPECT_TRUE(world_.run_until([&] { return job(next)->rows_in == 20; }, 20s));
}

/// Otherwise a script that crashes on any record would end every leader of its input.
TEST_F(JobClusterTest, JobDecodesItsFirstRecordsByItself) {
  const int host = leader(kJobsTopic);
  std::string topic = "in";
  for (int i = 0; leader(topic) == host; ++i) make_topic(topic = "in" + std::to_string(i)), led(topic);
  put(topic, {}, R"({"ts":100})");
  const Throwing fault("job j (scan)");
  define({.id = "id-2", .name = "j", .sql = counting(topic, "2"), .paused = true});
  world_.run_for(3s);  // the leader compiles the script
  ASSERT_TRUE(command("resume"));
  EXPECT_TRUE(world_.run_until([&] { return job(host)->rows_in == 1; }, 10s));
  EXPECT_EQ(job(host)->state, service::JobState::running);
}

TEST_F(JobClusterTest, JobSaysThatItsOutputTakesNoRows) {
  const int host = leader(kJobsTopic);
  int n = 1;
  do make_topic("out" + std::to_string(++n)), led("out" + std::to_string(n));
  while (leader("out" + std::to_string(n)) == host);
  const std::string out = "out" + std::to_string(n);
  define({.id = "id-2",
          .name = "j",
          .sql = "CREATE TABLE g (n INT) WITH ('connector'='datagen','rows-per-second'='5');"
                 "CREATE TABLE o (n INT) WITH ('connector'='kafka','topic'='" +
                 out + "','format'='json');INSERT INTO o SELECT n FROM g;"});
  ASSERT_TRUE(world_.run_until([&] { return job(host)->rows_out > 0; }, 20s));
  EXPECT_FALSE(job(host)->wait);
  for (int i = 0; i < 3; ++i)
    if (i != host) cluster_.machine(i).pause();
  EXPECT_TRUE(world_.run_until([&] { return text_of(job(host)->wait) == "`" + out + "`, which takes no rows"; }, 10s));
  for (int i = 0; i < 3; ++i)
    if (i != host) cluster_.machine(i).resume();
  EXPECT_TRUE(world_.run_until([&] { return !job(host)->wait; }, 30s));
}

/// The host died before it could correct the topic.
TEST_F(JobClusterTest, NewHostCorrectsWhatALateCommandWrote) {
  ASSERT_TRUE(reaches("running"));
  const std::string late = *newest("job/j");
  drop("id-1");
  world_.run_for(1s);
  put(kJobsTopic, "job/j", late);
  const int next = fail_over();
  world_.run_for(5s);
  EXPECT_FALSE(job(next));
  EXPECT_EQ(newest("job/j"), std::nullopt);
}

TEST_F(JobHostTest, SingleNodeNeedsNoMoreHomes) {
  EXPECT_EQ(submit({kScript, "k"}).status, 201);
  EXPECT_EQ(call({"POST", "/v1/jobs/k/move"}).status, 400);
  world_.run_for(2 * JobPlacer::kCalm);
  EXPECT_FALSE(cluster_.local(0).topic(kJobStateTopic));
}

class JobObserverTest : public JobHostTest {
 protected:
  JobObserverTest() : JobHostTest(3, 2) {}
};

TEST_F(JobObserverTest, NodeWithoutAReplicaShowsJobsAndTakesCommands) {
  ASSERT_TRUE(reaches("running"));
  ASSERT_TRUE(cluster_.start(2));
  ASSERT_TRUE(reaches("running", 2));
  ASSERT_EQ(cluster_.node(2)->services().replicas.find({kJobsTopic, 0}), nullptr);
  ASSERT_TRUE(command("pause", "", 2));
  EXPECT_TRUE(reaches("paused", 0));
  EXPECT_TRUE(reaches("paused", 2));
  ASSERT_TRUE(command("drop", "", 2));
  EXPECT_TRUE(world_.run_until([&] { return !job(0) && !job(2); }, 10s));
}

/// The record that dropped the job is deleted before the node has read it.
TEST_F(JobObserverTest, JobDroppedInDeletedRecordsIsForgotten) {
  ASSERT_TRUE(cluster_.start(2));
  ASSERT_TRUE(reaches("running", 2));
  cluster_.machine(2).pause();
  world_.run_for(1s);  // its last fetch is answered without the drop
  ASSERT_TRUE(command("drop"));
  world_.run_for(1s);
  for (int i = 0; i < 2; ++i) {
    auto& log = cluster_.node(i)->services().replicas.find({kJobsTopic, 0})->log();
    ASSERT_TRUE(log.advance_log_start(led(kJobsTopic).high_watermark()).ok());
  }
  cluster_.machine(2).resume();
  define({.id = "id-2", .name = "later", .sql = kScript});
  EXPECT_TRUE(world_.run_until([&] { return job(2) && job(2)->name == "later"; }, 30s));
}

}  // namespace
}  // namespace weir::processor::host::simulated
