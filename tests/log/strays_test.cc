#include "log/strays.h"

#include "tests/log/log_test_util.h"

namespace weir::log {
namespace {

/// The log t-0, with 100 records in several segments.
class Strays : public ::testing::Test {
 protected:
  Strays() {
    s_.open_with_segments(100);
    records_ = s_.content(s_.log());
    s_.run();
  }
  SimLogs& logs() { return s_; }
  io::Disk& disk() { return s_.runtime->disk(); }
  const std::string& records() const { return records_; }
  static std::string path(const std::string& name) { return "/data/log/" + name; }
  bool exists(const std::string& name) { return *disk().exists(path(name)); }
  /// The batches in the segments of a directory.
  std::string records_in(const std::string& name) {
    auto entries = disk().list(path(name));
    if (!entries) return "";
    std::ranges::sort(*entries, {}, &io::DirEntry::name);
    std::string all;
    for (const io::DirEntry& e : *entries) {
      if (!e.name.ends_with(".log")) continue;
      const auto file = disk().read_file(path(name + "/" + e.name));
      all += as_string(*file).substr(0, records_end(*file));
    }
    return all;
  }
  void copy(const std::string& from, const std::string& to) {
    ASSERT_TRUE(disk().sync_dir_now(path("")).ok());  // the simulated disk tells directories apart by their names
    ASSERT_TRUE(disk().make_dirs(path(to)).ok());
    const auto entries = disk().list(path(from));
    for (const io::DirEntry& e : *entries) {
      const auto file = disk().read_file(path(from + "/" + e.name));
      ASSERT_TRUE(disk().write_file_atomic(path(to + "/" + e.name), *file).ok());
    }
    ASSERT_TRUE(disk().sync_dir_now(path("")).ok());
  }
  /// Deletes t-0 and leaves a copy of it as "backup". The set is open.
  void back_up_and_delete() {
    s_.close();
    copy("t-0", "backup");
    ASSERT_TRUE(s_.open().ok());
    ASSERT_TRUE(s_.set->remove({"t", 0}).ok());
    s_.run();
  }
  PartitionLog& create_again() { return **s_.set->create({"t", 0}, Uuid::from_random(~0ULL, ~0ULL), s_.config); }

 private:
  SimLogs s_{"/data/log", 5};
  std::string records_;
};

TEST_F(Strays, ACopyIsSetAsideAndNoEarlierOneIsOverwritten) {
  for (const char* stray : {"t-backup-0.1-stray", "t-backup-0.2-stray"}) {
    logs().close();
    copy("t-0", "t-backup-0");
    ASSERT_TRUE(logs().open().ok());
    EXPECT_EQ(records_in(stray), records());
  }
  EXPECT_EQ(logs().set->strays(), 2U);
  EXPECT_EQ(logs().content(logs().log()), records());
  ASSERT_TRUE(disk().remove_tree(path("t-backup-0.1-stray")).ok());
  logs().run(std::chrono::minutes(1));
  logs().set->tick();
  logs().run();
  EXPECT_EQ(logs().set->strays(), 1U);
}

TEST_F(Strays, ACrashLeavesNone) {
  ASSERT_TRUE(logs().make("u").append_as_leader(make_batch({}), 0).ok());
  logs().set->tick();
  logs().run();
  ASSERT_TRUE(logs().set->remove({"t", 0}).ok());
  logs().run();
  ASSERT_TRUE(logs().crash(false).ok());
  EXPECT_EQ(logs().set->strays(), 0U);
  EXPECT_FALSE(exists("t-0"));
  EXPECT_EQ(logs().log("u").log_end_offset(), 1);
}

TEST_F(Strays, ABackupInThePlaceOfAnotherTopicsLogIsKept) {
  back_up_and_delete();
  create_again();
  logs().close();
  ASSERT_TRUE(disk().remove_tree(path("t-0")).ok());
  copy("backup", "t-0");
  ASSERT_TRUE(logs().open().ok());
  EXPECT_EQ(records_in("t-0.1-stray"), records());
  EXPECT_EQ(logs().log().log_end_offset(), 0);
}

TEST_F(Strays, ANewLogDoesNotOverwriteABackup) {
  back_up_and_delete();
  copy("backup", "t-0");
  PartitionLog& log = create_again();
  EXPECT_EQ(records_in("t-0.1-stray"), records());
  copy("backup", "t-0");  // before the log's first write
  ASSERT_TRUE(log.append_as_leader(make_batch({}), 0).ok());
  logs().close();
  EXPECT_EQ(records_in("t-0.2-stray"), records());
}

TEST_F(Strays, ADamagedTopicIdIsNotAnotherTopic) {
  logs().close();
  std::string id = Uuid::from_random(std::hash<std::string>()("t") | 1U, 7).to_string();
  id[3] = id[3] == 'A' ? 'B' : 'A';
  const std::string text = "version: 0\ntopic_id: " + id + "\n";
  ASSERT_TRUE(disk().write_file_atomic(path("t-0/partition.metadata"), as_bytes(text)).ok());
  ASSERT_TRUE(logs().open().ok());
  EXPECT_EQ(logs().content(logs().log()), records());
}

TEST_F(Strays, ALogIsSetAsideWithAllItsRecordsEvenIfThePowerFails) {
  EXPECT_EQ(logs().set->set_aside({"t", 0}).code(), ErrorCode::operation_not_attempted);
  logs().run(std::chrono::seconds(1));
  ASSERT_TRUE(logs().set->set_aside({"t", 0}).ok());
  ASSERT_TRUE(logs().world->run_until([&] { return exists("t-0.1-stray"); }, std::chrono::seconds(1)));
  // As if the rename had been lost, and only the journal knew.
  ASSERT_TRUE(disk().rename(path("t-0.1-stray"), path("t-0")).ok());
  ASSERT_TRUE(disk().sync_dir_now(path("")).ok());
  ASSERT_TRUE(logs().crash(true).ok());
  EXPECT_EQ(logs().set->find({"t", 0}), nullptr);
  EXPECT_EQ(records_in("t-0.1-stray"), records());
}

TEST_F(Strays, RecordsBehindDamageAreKept) {
  const std::string newest = segment_file_name(logs().log().segments().back().base_offset, ".log");
  logs().close();
  const size_t batch = records().size() / 100;
  const auto before = disk().read_file(path("t-0/" + newest));
  for (const size_t byte : {10U, 100U})  // with its length and its CRC wrong, it is not known to be a batch
    ASSERT_TRUE(logs().world->node(0).fs().rot(path("t-0/" + newest), before->size() - batch + byte, 1).ok());
  const auto damaged = disk().read_file(path("t-0/" + newest));
  ASSERT_TRUE(logs().open().ok());
  EXPECT_EQ(logs().log().log_end_offset(), 99);
  const size_t cut = damaged->size() - batch;
  const auto kept = disk().read_file(path("t-0.1-stray/" + std::to_string(cut) + "+" + newest));
  EXPECT_EQ(as_string(kept.value()), as_string(*damaged).substr(cut));
}

TEST_F(Strays, RecordsThatAnOlderStateDoesNotKnowAreKept) {
  logs().close();
  std::vector<std::pair<std::string, std::vector<uint8_t>>> older;
  for (const char* name : {kStateNames[0], kStateNames[1], kJournalName})
    older.emplace_back(path(name), *disk().read_file(path(name)));
  ASSERT_TRUE(logs().open().ok());
  logs().log().set_config(logs().config);
  for (int i = 0; i < 50; ++i) ASSERT_TRUE(logs().log().append_as_leader(make_batch({.value_size = 300}), 0).ok());
  const size_t all = logs().content(logs().log()).size();
  logs().close();
  for (const auto& [file, bytes] : older) ASSERT_TRUE(disk().write_file_atomic(file, bytes).ok());
  ASSERT_TRUE(logs().open().ok());
  EXPECT_EQ(logs().content(logs().log()), records());
  EXPECT_EQ(records_in("t-0.1-stray").size(), all - records().size());
}

TEST_F(Strays, ALongNameKeepsItsPartitionAndFitsAFileSystem) {
  const auto stray = stray_path(disk(), path(std::string(249, 'x') + "-1234"));
  ASSERT_TRUE(stray.ok());
  EXPECT_TRUE(stray->ends_with("x-1234.1-stray"));
  EXPECT_LE(stray->size() - path("").size(), 255U);
}

}  // namespace
}  // namespace weir::log
