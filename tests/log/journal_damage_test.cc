// What a start makes of a journal that is damaged, or not the one that belongs to the state.
#include <algorithm>

#include "base/text/diag.h"
#include "log/checksum.h"
#include "tests/log/log_test_util.h"
#include "tests/sim/sim_fs.h"

namespace weir::log {
namespace {

constexpr uint64_t kBlock = CommitJournal::kBlock;
const std::string kJournal = "/data/log/commit.journal";

class JournalDamage : public ::testing::Test {
 protected:
  void SetUp() override {
    diag::set_level(diag::Level::off);
    ASSERT_TRUE(s_.open().ok());
    s_.make();
  }
  void TearDown() override { diag::set_level(diag::Level::info); }

  /// Writes one group for each record, all acknowledged.
  void write(int records) {
    for (int i = 0; i < records; ++i) {
      ASSERT_TRUE(s_.log().append_as_leader(make_batch({}), 0).ok());
      s_.run(std::chrono::milliseconds(2));
    }
    ASSERT_EQ(s_.log().durable_offset(), s_.log().log_end_offset());
  }
  void stop() {
    s_.world->node(0).power_off();
    s_.set.reset();
    s_.runtime = &s_.world->node(0).start_shard();
  }
  std::vector<uint8_t> file(const std::string& path) {
    auto bytes = s_.runtime->disk().read_file(path);
    return bytes ? std::move(*bytes) : std::vector<uint8_t>();
  }
  void put(const std::string& path, ConstBytes bytes) {
    ASSERT_TRUE(s_.runtime->disk().write_file_atomic(path, bytes).ok());
  }
  void expect_refused(const std::string& why) {
    Status opened = s_.open();
    ASSERT_FALSE(opened.ok());
    EXPECT_EQ(opened.code(), ErrorCode::malformed);
    for (const std::string& word : {kJournal, why, std::string("move the directory away")})
      EXPECT_NE(opened.error().message().find(word), std::string::npos) << opened.error().message();
    s_.world->node(0).power_off();
    s_.runtime = &s_.world->node(0).start_shard();
  }

  SimLogs s_{"/data/log", 9};
};

TEST_F(JournalDamage, ZerosBeforeAcknowledgedGroupsAreNotTheEnd) {
  write(10);
  const Uuid directory = s_.set->directory_id();
  stop();
  std::vector<uint8_t> journal = file(kJournal);
  std::fill_n(journal.begin() + 5 * kBlock, kBlock, uint8_t{0});
  put(kJournal, journal);
  expect_refused("damaged in the middle");
  expect_refused("damaged in the middle");
  put("/data/log/accept-journal-loss", {});
  ASSERT_TRUE(s_.open().ok()) << "an operator says so";
  EXPECT_LT(s_.log().log_end_offset(), 10);
  EXPECT_NE(s_.set->directory_id(), directory) << "so that this node leaves the ISRs";
  write(3);
  ASSERT_TRUE(s_.crash(true).ok());
  EXPECT_TRUE(file("/data/log/accept-journal-loss").empty());
}

TEST_F(JournalDamage, ARottenLastGroupIsTheEnd) {
  write(10);
  stop();
  std::vector<uint8_t> journal = file(kJournal);
  size_t last = 0;
  for (size_t at = kBlock; at < journal.size(); at += kBlock) last = journal[at] ? at : last;
  journal[last + 100] ^= 1;
  put(kJournal, journal);
  ASSERT_TRUE(s_.open().ok()) << "it may have been under way when the power went";
  EXPECT_EQ(s_.log().log_end_offset(), 9);
}

TEST_F(JournalDamage, AnotherDirectorysJournalIsRefused) {
  write(5);
  SimLogs other("/data/log", 10);
  ASSERT_TRUE(other.open().ok());
  other.make();
  other.run();
  auto foreign = other.runtime->disk().read_file(kJournal);
  ASSERT_TRUE(foreign.ok());
  stop();
  const std::vector<uint8_t> own = file(kJournal);
  put(kJournal, *foreign);
  expect_refused("another directory's");
  put(kJournal, own);
  ASSERT_TRUE(s_.open().ok());
  EXPECT_EQ(s_.log().log_end_offset(), 5);
}

/// Such a version would take a group with an entry in place for the end of the journal.
TEST_F(JournalDamage, NoStateIsLeftForAVersionThatCannotReadTheJournal) {
  write(5);
  stop();
  const std::string slots[] = {"/data/log/weir-state.0", "/data/log/weir-state.1"};
  ASSERT_TRUE(s_.open().ok());  // both slots are in use now
  stop();
  for (const std::string& slot : slots) {
    std::vector<uint8_t> state = file(slot);
    const auto hashed = load_le<uint64_t>(&state[4]) - 8;
    state[3] = '2';
    store_le<uint64_t>(&state[hashed], xxh3(ConstBytes(state).first(hashed)));
    put(slot, state);
  }
  ASSERT_TRUE(s_.open().ok());
  EXPECT_EQ(s_.log().log_end_offset(), 5);
  for (const std::string& slot : slots) EXPECT_TRUE(as_string(file(slot)).starts_with("WST3")) << slot;
}

TEST_F(JournalDamage, ACopyFromBeforeTheLastStartIsRefused) {
  write(5);
  stop();
  const std::vector<uint8_t> old = file(kJournal);
  ASSERT_TRUE(s_.open().ok());
  ASSERT_TRUE(s_.crash(true).ok());
  write(5);
  stop();
  put(kJournal, old);
  expect_refused("copy from before the last start");
}

TEST_F(JournalDamage, AnOldStateIsRefused) {
  write(5);
  ASSERT_TRUE(s_.crash(true).ok());
  const std::vector<uint8_t> states[] = {file("/data/log/weir-state.0"), file("/data/log/weir-state.1")};
  ASSERT_TRUE(s_.crash(true).ok());
  write(5);
  stop();
  for (int i = 0; i < 2; ++i) put("/data/log/weir-state." + std::to_string(i), states[i]);
  expect_refused("is newer than");
}

TEST_F(JournalDamage, AnOrderlyStopNeedsNoJournal) {
  write(5);
  s_.close();
  put(kJournal, std::vector<uint8_t>(file(kJournal).size()));
  ASSERT_TRUE(s_.open().ok());
  EXPECT_EQ(s_.log().log_end_offset(), 5);
}

TEST_F(JournalDamage, AJournalOfAnOlderVersionIsReadAndGetsAnIdentity) {
  write(3);
  s_.set->write_cell(kIdentityCell, {}, [](Status) {});
  write(2);
  stop();
  std::vector<uint8_t> journal = file(kJournal);
  std::fill_n(journal.begin(), kBlock, uint8_t{0});
  put(kJournal, journal);
  ASSERT_TRUE(s_.open().ok());
  EXPECT_EQ(s_.log().log_end_offset(), 5);
  stop();
  EXPECT_NE(file(kJournal)[0], 0);
}

}  // namespace
}  // namespace weir::log
