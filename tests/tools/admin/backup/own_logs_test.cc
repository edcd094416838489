#include "tools/admin/backup/own_logs.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/cluster/own_topics.h"
#include "processor/host/table/job_table.h"
#include "processor/state/checkpoint_parts.h"
#include "tools/cli/copy/saved_states.h"

namespace weir::backup {
namespace {

using ::testing::ElementsAre;

/// Notes the keys that services write, and the names that they leave out.
struct NotedRestore final : service::StateRestore {
  const service::AlteredTopics& altered() const override { return altered_topics; }
  const service::OffsetsById& ends() const override { return restored_ends; }
  Status write(const std::string& topic, const std::vector<service::StateRecord>& records) override {
    for (const service::StateRecord& record : records) written.emplace_back(topic, record);
    return {};
  }
  Status catch_up() override { return replay_written(); }
  Status read_parts(const std::function<Status(service::SavedEntries)>& take) override { return take(parts); }
  Result<ProducerId> new_producer_id() override { return ProducerId{7}; }
  void leave_out(const std::string&, const std::string& name, const char*, bool is_missing) override {
    left_out.push_back(name + (is_missing ? " is missing" : " differs"));
  }
  std::vector<std::string> keys() const {
    std::vector<std::string> all;
    all.reserve(written.size());
    for (const auto& [topic, record] : written) all.push_back(record.key);
    return all;
  }

  service::AlteredTopics altered_topics;
  service::OffsetsById restored_ends;
  service::SavedEntries parts;
  std::function<Status()> replay_written;
  std::vector<std::pair<std::string, service::StateRecord>> written;
  std::vector<std::string> left_out;
};

struct OwnLogsTest : testing::Test {
  static service::SavedStates with_little_memory() {
    service::SavedStates states = cli::saved_states();
    states[0] = processor::host::make_saved_jobs(10);
    return states;
  }
  void restore(const service::SavedEntries& entries) {
    cluster.replay_written = [this] {
      for (const auto& [topic, record] : cluster.written)
        if (record.value) put({topic, 0}, record.key, std::string(as_string(*record.value)));
      return Status();
    };
    for (const auto& state : logs.states()) {
      for (const service::SavedEntry& entry : entries)
        ASSERT_TRUE(!state->owns(entry.kind) || state->restore(entry, cluster).ok());
      ASSERT_TRUE(state->finish_restore(cluster).ok());
    }
  }
  static service::SavedEntry job_entry(const std::string& name, const std::string& checkpoint) {
    const processor::host::JobDefinition job{.id = name + "-id", .name = name, .sql = "s"};
    return {"job", name, job.to_json(), {{"checkpoint", checkpoint}}};
  }
  void put(const TopicPartition& tp, const std::string& key, const std::optional<std::string>& value) {
    wire::RecordView record{.offset = next++, .key = as_bytes(key)};
    if (value) record.value = as_bytes(*value);
    for (const auto& state : logs.states()) ASSERT_TRUE(!state->follows(tp) || state->replay(tp, record).ok());
  }
  static std::string checkpoint(uint64_t part, uint64_t journal) {
    StateWriter out;
    out.u8(processor::kCheckpointVersion);
    processor::PartList{{{part, 1}}, {}, journal}.save(out);
    return std::string(as_string(out.bytes()));
  }
  std::map<std::string, service::SavedEntry> saved() {
    std::map<std::string, service::SavedEntry> all;
    const auto take = [&](std::string_view piece) -> Status {
      TRY_ASSIGN(const service::SavedEntries entries, parse_own_piece(piece));
      for (const service::SavedEntry& entry : entries) all[entry.key] = entry;
      return {};
    };
    EXPECT_TRUE(logs.save({}, take).ok());
    return all;
  }
  OwnLogs logs{with_little_memory()};
  NotedRestore cluster;
  Offset next = 0;
};

TEST_F(OwnLogsTest, AMovingJobHasTheCheckpointAndJournalOfItsOldHome) {
  const TopicPartition list{kJobsTopic, 0}, from{kJobStateTopic, 3};
  const std::string large(200'000, 'x');
  put(list, "job/j", processor::host::JobDefinition{.id = "i", .name = "j", .sql = "s"}.to_json());
  put(list, "home/i", R"({"home":5,"from":3,"number":1})");
  put({kJobStateTopic, 5}, "checkpoint/i", checkpoint(1, 100));
  put(from, "part/i/1", "replaced");
  put(from, "part/i/2", large);
  put(from, "checkpoint/i", checkpoint(2, 100));
  put(from, "part/i/100", "journal");
  put(from, "part/i/3", "of the next checkpoint");
  auto all = saved();
  EXPECT_EQ(all.size(), 3U);
  EXPECT_EQ(all["j"].field("checkpoint"), checkpoint(2, 100));
  EXPECT_EQ(all["part/i/2"].value, large);
  EXPECT_EQ(all["part/i/100"].value, "journal");
  put(list, "job/j", std::nullopt);
  EXPECT_TRUE(saved().empty());
}

TEST_F(OwnLogsTest, RulesAreKeptButNotTheirAlerts) {
  for (const char* key : {"rules/a", "rules/b", "alert/1", "request/1"}) put({kAlertsTopic, 0}, key, "text");
  put({kAlertsTopic, 0}, "rules/b", std::nullopt);
  EXPECT_EQ(saved().size(), 1U);
  EXPECT_TRUE(saved().contains("rules/a"));
}

TEST_F(OwnLogsTest, ARestoredJobStartsOnlyAfterItsParts) {
  cluster.parts = {{"part", "part/j-id/2", "state", {{"job", "j-id"}}}, {"part", "part/x/2", "", {{"job", "x"}}}};
  restore({job_entry("j", checkpoint(2, 100))});
  EXPECT_THAT(cluster.keys(),
              ElementsAre("home/j-id", "job/j", "writer/j-id", "checkpoint/j-id", "part/j-id/2", "home/j-id"));
}

TEST_F(OwnLogsTest, AJobIsLeftOutIfItsNameIsTakenOrItsTopicIsAltered) {
  const Uuid shortened = Uuid::from_random(1, 2), recreated = Uuid::from_random(3, 4);
  cluster.altered_topics = {{shortened, service::Altered::by_choice}, {recreated, service::Altered::new_id}};
  put({kJobsTopic, 0}, "job/a", processor::host::JobDefinition{.id = "other", .name = "a", .sql = "s"}.to_json());
  restore({job_entry("a", checkpoint(2, 100)), job_entry("b", std::string(as_string(shortened.bytes))),
           job_entry("c", std::string(as_string(recreated.bytes)))});
  EXPECT_THAT(cluster.left_out, ElementsAre("a is missing", "b differs", "c is missing"));
  EXPECT_THAT(cluster.keys(), ElementsAre());
}

TEST_F(OwnLogsTest, PresentRulesStayAndGetNoMarkOfACrash) {
  put({kAlertsTopic, 0}, "rules/a", "newer");
  restore({{kAlertsTopic, "failed/a/1", "why"},
           {kAlertsTopic, "failed/b", "why"},
           {kAlertsTopic, "rules/a", "older"},
           {kAlertsTopic, "rules/b", "text"},
           {kPanelsTopic, "panel", "text"}});
  EXPECT_THAT(cluster.keys(), ElementsAre("failed/b", "rules/b", "restored", "panel"));
  EXPECT_THAT(cluster.left_out, ElementsAre("rules/a differs"));
}

TEST(OwnPiece, HasTheSpecifiedBytesAndSurvivesDamage) {
  const service::SavedEntries entries{{"job", "j", "v", {{"k", "w"}}}};
  const std::string piece = own_piece(entries);
  EXPECT_EQ(piece, "\1\3job\1j\1v\1\1k\1w");
  EXPECT_EQ(*parse_own_piece(piece), entries);
  for (size_t at = 0; at < piece.size(); ++at) {
    EXPECT_FALSE(parse_own_piece(piece.substr(0, at)).ok());
    for (std::string other = piece; ++other[at] != piece[at];) {
      const auto parsed = parse_own_piece(other);
      EXPECT_TRUE(!parsed || *parsed != entries);
    }
  }
}

}  // namespace
}  // namespace weir::backup
