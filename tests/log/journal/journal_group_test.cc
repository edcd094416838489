#include "log/journal/journal_group.h"

#include <gtest/gtest.h>

#include "base/util/flatten.h"
#include "tests/log/log_test_util.h"

namespace weir::log {
namespace {

JournalEntry records_entry(Buffer batches) {
  JournalEntry e;
  e.bytes = std::move(batches);
  return e;
}

Buffer two_large_batches() {
  return concat({make_batch({.records = 2, .value_size = 9000}), make_batch({.records = 2, .value_size = 8001})});
}

struct WrittenGroup {
  explicit WrittenGroup(const std::vector<JournalEntry>& entries) {
    GroupHeader header{.sequence = 3, .first_entry = 7};
    for (const JournalEntry& e : entries) header.content_bytes = content_with(header.content_bytes, e);
    encoded = encode_group(header, entries);
    bytes = Buffer::copy_of(flatten(encoded.slices)).slice(0, GroupHeader::kSize + header.content_bytes);
  }
  bool is_valid() const {
    const auto header = GroupHeader::decode(bytes.data());
    return header && group_checksum(bytes) == header->checksum;
  }

  EncodedGroup encoded;
  Buffer bytes;
};

TEST(JournalGroup, EntriesAreReadBackWhereverInItsPageABodyBegins) {
  const Buffer large = two_large_batches(), small = make_batch({});
  const size_t ends_with_page = GroupHeader::kBlock - large.size() % GroupHeader::kBlock;
  for (size_t lead : std::vector<size_t>{0, 1, 7, 111, 112, 113, 4095, ends_with_page}) {
    const std::vector<JournalEntry> entries{records_entry(on_huge_pages(large, lead)), records_entry(small),
                                            records_entry(large), records_entry(on_huge_pages(large, 0)),
                                            records_entry(on_huge_pages(large, lead))};
    const WrittenGroup group(entries);
    for (const Buffer& slice : group.encoded.slices) {
      EXPECT_EQ(reinterpret_cast<uintptr_t>(slice.data()) % GroupHeader::kBlock, 0u);
      EXPECT_EQ(slice.size() % GroupHeader::kBlock, 0u);
    }
    ASSERT_TRUE(group.is_valid()) << lead;
    size_t count = 0;
    const Status read = for_each_entry(group.bytes, [&](const StoredEntry& e) {
      EXPECT_EQ(e.number, 7 + count);
      EXPECT_TRUE(as_string(e.bytes) == as_string(entries[count++].bytes.bytes())) << lead;
      return Status();
    });
    EXPECT_TRUE(read.ok());
    EXPECT_EQ(count, entries.size());
  }
}

TEST(JournalGroup, OnlyLargeRecordsOnHugePagesAreWrittenInPlace) {
  const Buffer large = on_huge_pages(two_large_batches(), 96);
  const WrittenGroup in_place({records_entry(large)});
  ASSERT_EQ(in_place.encoded.slices.size(), 3u);
  EXPECT_EQ(in_place.encoded.slices[1].data(), large.data() + 4000);

  EXPECT_EQ(WrittenGroup({records_entry(two_large_batches())}).encoded.slices.size(), 1u);
  EXPECT_EQ(WrittenGroup({records_entry(on_huge_pages(make_batch({}), 0))}).encoded.slices.size(), 1u);
  JournalEntry cell = records_entry(large);
  cell.kind = EntryKind::cell;
  EXPECT_EQ(WrittenGroup({cell}).encoded.slices.size(), 1u);
}

TEST(JournalGroup, AnyChangedByteOutsideOfTheGapMakesItInvalid) {
  constexpr size_t kLead = 200, kGapBegin = GroupHeader::kSize + 48;
  WrittenGroup group({records_entry(on_huge_pages(two_large_batches(), kLead)), records_entry(make_batch({}))});
  const size_t second_batch = kLead + BatchHeader(group.bytes.data() + kLead).size();
  for (size_t at = 0; at < group.bytes.size(); ++at) {
    const bool near_header = at < 400 || at + 400 > group.bytes.size() || at - second_batch < 100;
    if (!near_header && at % 97 != 0) continue;
    group.bytes.data()[at] ^= 1;
    EXPECT_EQ(group.is_valid(), at >= kGapBegin && at < kLead) << at;
    group.bytes.data()[at] ^= 1;
  }
}

}  // namespace
}  // namespace weir::log
