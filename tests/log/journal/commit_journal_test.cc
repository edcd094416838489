#include "log/journal/commit_journal.h"

#include <gtest/gtest.h>

#include "log/faults.h"
#include "tests/sim/sim_node.h"
#include "tests/sim/sim_runtime.h"
#include "tests/sim/sim_world.h"

namespace weir::log {
namespace {

struct NoOwner final : JournalOwner {
  void on_journal_progress() override {}
  void on_journal_pressure(bool) override {}
  void on_journal_failed(const Error& error) override { FAIL() << error.message(); }
};

/// A ring whose lives all begin at its front.
class Ring {
 public:
  Ring() {
    auto opened = disk().open("/tmp/ring", io::OpenMode::read_write);
    CHECK(opened.ok(), "a file in memory opens");
    file_ = *opened;
    CHECK(disk().write_now(file_, 0, std::vector<uint8_t>(kBytes)).ok(), "and is written");
  }

  /// A life of the journal that writes one group for each offset.
  void write(uint64_t drawn, const std::vector<Offset>& groups) {
    NoOwner owner;
    DiskScheduler scheduler(world_->runtime(), {[] { return false; }, [] {}});
    CommitJournal journal(world_->runtime(), scheduler, owner, {.bytes = kBytes, .bytes_max = kBytes});
    journal.start(file_, kBytes, front(drawn), drawn);
    for (Offset offset : groups) {
      JournalEntry entry;
      entry.kind = EntryKind::truncate;
      entry.offset = offset;
      journal.add(std::move(entry));
      ASSERT_TRUE(world_->run_until([&] { return journal.idle(); }));
    }
    EXPECT_EQ(journal.groups_written(), groups.size());
  }

  /// The offsets that a recovery of that life finds.
  std::vector<Offset> read(uint64_t drawn) {
    std::vector<Offset> found;
    JournalScan scan(disk(), file_, kBytes);
    Status status = scan.run(front(drawn), [&](const StoredEntry& entry) {
      found.push_back(entry.offset);
      return Status();
    });
    EXPECT_TRUE(status.ok());
    return found;
  }

 private:
  static constexpr uint64_t kBytes = 64 * CommitJournal::kBlock;
  static JournalMark front(uint64_t drawn) { return {1, 1, CommitJournal::kBlock, drawn}; }
  io::Disk& disk() { return world_->runtime().disk(); }

  std::unique_ptr<sim::SimWorld> world_ = sim::SimWorld::single();
  io::FileId file_ = -1;
};

/// Of two groups in flight a power cut tore the first and kept the second. The next life's first group has the same
/// size, so what follows it is whole and has the right sequence and entry number.
TEST(CommitJournal, AGroupOfAnEarlierLifeDoesNotFollow) {
  Ring ring;
  ring.write(111, {10, 11});
  ring.write(222, {20});
  EXPECT_EQ(ring.read(222), std::vector<Offset>{20});
  mutations().ignore_group_chain = true;
  EXPECT_EQ(ring.read(222), (std::vector<Offset>{20, 11})) << "the switch breaks what this test watches";
  mutations().ignore_group_chain = false;
}

/// A journal whose ring has seven blocks, and is recycled only by the tests.
class SmallRing : public ::testing::Test, public JournalOwner {
 protected:
  static constexpr uint64_t kBlock = CommitJournal::kBlock;
  void SetUp() override {
    auto opened = disk().open("/tmp/ring", io::OpenMode::read_write);
    ASSERT_TRUE(opened.ok());
    file_ = *opened;
    ASSERT_TRUE(disk().write_now(file_, 0, std::vector<uint8_t>(8 * kBlock)).ok());
    journal_.start(file_, 8 * kBlock, {1, 1, kBlock, 7}, 7);
  }
  void on_journal_progress() override {}
  void on_journal_pressure(bool blocked) override { ++(blocked ? blocked_ : half_full_); }
  void on_journal_failed(const Error&) override { ++failures_; }

  /// Adds an entry that needs a group of `blocks` blocks when it is alone.
  void add(uint64_t blocks = 1) {
    constexpr uint64_t kEntryHeader = 48;
    const std::vector<uint8_t> body(blocks * kBlock - CommitJournal::kHeaderSize - kEntryHeader, 'x');
    JournalEntry entry;
    entry.kind = EntryKind::cell;
    entry.bytes = Buffer::copy_of(body);
    entry.done = [this](Status status) { ++(status ? durable_ : refused_); };
    journal_.add(std::move(entry));
  }
  void run() {
    world_->run_for(std::chrono::milliseconds(100));
    journal_.check_invariants();
  }
  /// Adds one entry after the other; the marks after each of them.
  std::vector<JournalMark> fill(int entries) {
    std::vector<JournalMark> marks;
    for (int i = 0; i < entries; ++i) add(), run(), marks.push_back(journal_.durable_mark());
    return marks;
  }
  io::Disk& disk() { return world_->runtime().disk(); }

  std::unique_ptr<sim::SimWorld> world_ = sim::SimWorld::single();
  DiskScheduler scheduler_{world_->runtime(), {[] { return false; }, [] {}}};
  CommitJournal journal_{
      world_->runtime(),
      scheduler_,
      *this,
      {.bytes = 8 * kBlock, .bytes_max = 12 * kBlock, .groups_in_flight = 2, .group_bytes_max = 3 * kBlock}};
  io::FileId file_ = -1;
  int durable_ = 0, refused_ = 0, blocked_ = 0, half_full_ = 0, failures_ = 0;
};

TEST_F(SmallRing, AStartReadsOnBehindAProbe) {
  const JournalMark start = journal_.durable_mark();
  add();
  journal_.write_probe();
  run();
  EXPECT_EQ(journal_.groups_written(), 2U);
  EXPECT_GT(scheduler_.model().latency(), Duration{0});
  int found = 0;
  JournalScan scan(disk(), file_, journal_.ring_bytes());
  ASSERT_TRUE(scan.run(start,
                       [&](const StoredEntry&) {
                         ++found;
                         return Status();
                       })
                  .ok());
  EXPECT_EQ(found, 1);
}

TEST_F(SmallRing, AProbeTakesNoRoomThatIsKeptForOthers) {
  fill(7);
  journal_.write_probe();
  EXPECT_TRUE(journal_.idle());
  EXPECT_EQ(blocked_, 0);
}

TEST_F(SmallRing, AsksForRoomWhenMoreThanHalfIsInUse) {
  fill(4);
  EXPECT_EQ(half_full_, 0);
  fill(1);
  EXPECT_EQ(half_full_, 1);
  EXPECT_EQ(blocked_, 0);
}

TEST_F(SmallRing, EntriesWaitForRoomAndAreWrittenOnceThereIsSome) {
  const std::vector<JournalMark> marks = fill(7);
  EXPECT_EQ(durable_, 7);
  EXPECT_EQ(blocked_, 0);
  add(), run();
  EXPECT_EQ(durable_, 7);
  EXPECT_GT(blocked_, 0);
  journal_.recycled(marks[2]);
  run();
  EXPECT_EQ(durable_, 8);
  add(), run();
  EXPECT_EQ(durable_, 9);
  add(), run();
  EXPECT_EQ(durable_, 9) << "one block stays free";
  std::vector<uint64_t> found;
  JournalScan scan(disk(), file_, 8 * kBlock);
  ASSERT_TRUE(scan.run(marks[2], [&](const StoredEntry& e) { return found.push_back(e.number), Status(); }).ok());
  EXPECT_EQ(found, (std::vector<uint64_t>{4, 5, 6, 7, 8, 9}));
}

TEST_F(SmallRing, AGroupWaitsUntilAllOfItFits) {
  const std::vector<JournalMark> marks = fill(7);
  journal_.recycled(marks[2]);
  add(3), run();
  EXPECT_EQ(durable_, 7) << "three blocks were freed, and one stays free";
  journal_.recycled(marks[3]);
  run();
  EXPECT_EQ(durable_, 8);
}

TEST_F(SmallRing, GrowsUpToItsLimitAndResumes) {
  fill(7);
  add(), run();
  ASSERT_EQ(durable_, 7);
  for (int i = 0; i < 2; ++i) {
    journal_.grow();
    run();
    EXPECT_EQ(journal_.ring_bytes(), 12 * kBlock);
    EXPECT_EQ(durable_, 8);
  }
}

TEST_F(SmallRing, AFailedSyncOfItsGrowthIsFinal) {
  world_->node(0).fs().fail_syncs = 1;
  journal_.grow();
  run();
  EXPECT_EQ(failures_, 1);
  add(), run();
  EXPECT_EQ(refused_, 1);
}

TEST_F(SmallRing, AFailedWriteRefusesAllGroupsInFlight) {
  world_->node(0).fs().fail_syncs = 1;
  world_->node(0).fs().device.latency = 2 * flow::kGroupWaitMax;
  add(2), add(2), add(2);
  run();
  EXPECT_EQ(journal_.groups_written(), 2u) << "two entries exceed the size of a group";
  EXPECT_EQ(refused_, 3);
  EXPECT_EQ(durable_, 0);
  EXPECT_EQ(failures_, 1);
}

}  // namespace
}  // namespace weir::log
