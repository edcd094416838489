#include "log/journal/journal_cursor.h"

#include <gtest/gtest.h>

namespace weir::log {
namespace {

JournalEntry entry(const JournalCursor& cursor, uint64_t number, Offset end, EntryKind kind = EntryKind::records) {
  JournalEntry e;
  e.kind = kind;
  e.offset = kind == EntryKind::records ? 0 : end;
  e.end = end;
  e.number = number;
  e.generation = cursor.generation();
  return e;
}

void journaled(JournalCursor& cursor, const JournalEntry& e) {
  cursor.advance(e);
  cursor.mark(e);
  cursor.raise_end(e.end);
}

TEST(JournalCursor, KnowsWhichEntryEndsWhere) {
  JournalCursor cursor;
  for (uint64_t n = 1; n <= 3; ++n) journaled(cursor, entry(cursor, n, static_cast<Offset>(10 * n)));
  EXPECT_EQ(cursor.end(), 30);
  EXPECT_EQ(cursor.number(), 3u);
  EXPECT_EQ(cursor.entry_at(25), 3u);
  EXPECT_EQ(cursor.last_end_below(25), 20);
  cursor.forget_below(3);
  EXPECT_EQ(cursor.entry_at(25), 0u) << "a recovery point has it";
  EXPECT_EQ(cursor.last_end_below(30), 30);
}

TEST(JournalCursor, EntriesFromBeforeACutDoNotReachOverIt) {
  JournalCursor cursor;
  const JournalEntry first = entry(cursor, 1, 10), second = entry(cursor, 2, 20);
  cursor.cut({0, 5, 0, 0, false}, true);
  cursor.number_cut(3);
  const JournalEntry cut = entry(cursor, 3, 5, EntryKind::truncate);
  journaled(cursor, first);
  journaled(cursor, second);
  EXPECT_EQ(cursor.end(), 5);
  ASSERT_EQ(cursor.cuts().size(), 1u);
  const auto concluded = cursor.advance(cut);
  ASSERT_TRUE(concluded);
  EXPECT_EQ(concluded->number, 3u);
  EXPECT_TRUE(cursor.cuts().empty());
  EXPECT_EQ(cursor.entry_at(100), 0u) << "their ends mean nothing any more";
}

TEST(JournalCursor, ARecoveryLeavesNoCutPending) {
  JournalCursor cursor;
  cursor.cut({0, 7, 7, 0, true}, false);
  EXPECT_TRUE(cursor.cuts().empty());
  EXPECT_EQ(cursor.generation(), 1u);
}

TEST(JournalCursor, FollowsTheLogStart) {
  JournalCursor cursor;
  cursor.advance(entry(cursor, 1, 8, EntryKind::log_start));
  EXPECT_EQ(cursor.log_start(), 8);
  cursor.advance(entry(cursor, 2, 6, EntryKind::truncate));
  EXPECT_EQ(cursor.log_start(), 6) << "a cut may remove the batch that it lies in";
  cursor.advance(entry(cursor, 3, 40, EntryKind::restart));
  EXPECT_EQ(cursor.log_start(), 40);
}

}  // namespace
}  // namespace weir::log
