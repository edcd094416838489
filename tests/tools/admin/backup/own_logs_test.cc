#include "tools/admin/backup/own_logs.h"

#include <gtest/gtest.h>

#include "processor/state/checkpoint_parts.h"

namespace weir::backup {
namespace {

struct OwnLogsTest : testing::Test {
  void put(const TopicPartition& tp, const std::string& key, const std::optional<std::string>& value) {
    wire::RecordView record{.offset = next++, .key = as_bytes(key)};
    if (value) record.value = as_bytes(*value);
    ASSERT_TRUE(logs.replay(tp, record).ok());
  }
  static std::string checkpoint(uint64_t part, uint64_t journal) {
    StateWriter out;
    out.u8(processor::kCheckpointVersion);
    processor::PartList{{{part, 1}}, {}, journal}.save(out);
    return std::string(as_string(out.bytes()));
  }
  std::map<std::string, OwnEntry> saved() const {
    std::map<std::string, OwnEntry> all;
    const auto take = [&](std::string_view piece) -> Status {
      TRY_ASSIGN(const OwnEntries entries, parse_own_piece(piece));
      for (const OwnEntry& entry : entries) all[entry.key] = entry;
      return {};
    };
    EXPECT_TRUE(logs.save({}, take).ok());
    return all;
  }
  OwnLogs logs{10};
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
  EXPECT_TRUE(logs.find(kAlertsTopic, "rules/a"));
}

TEST(OwnPiece, HasTheSpecifiedBytesAndSurvivesDamage) {
  const OwnEntries entries{{"job", "j", "v", {{"k", "w"}}}};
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
