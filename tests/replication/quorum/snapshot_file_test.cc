#include "replication/quorum/snapshot_file.h"

#include <gtest/gtest.h>

namespace weir::replication {
namespace {

constexpr LogEnd kId{7, 4321};

MetadataRecords some_topics(size_t from, size_t count) {
  MetadataRecords out;
  for (size_t i = from; i < from + count; ++i) {
    wire::TopicRecord r;
    r.name = "topic" + std::to_string(i);
    r.topic_id = Uuid::from_random(1, i);
    out.emplace_back(std::move(r));
  }
  return out;
}

/// A snapshot of `parts` batches; also where each of them begins.
std::vector<uint8_t> snapshot(size_t parts, std::vector<size_t>& begins) {
  SnapshotEncoder encoder(kId, 1234, [part = size_t{0}, parts]() mutable {
    return part < parts ? some_topics(10 * part++, 10) : MetadataRecords();
  });
  std::vector<uint8_t> file;
  for (Buffer b = encoder.next(); !b.empty(); b = encoder.next()) {
    begins.push_back(file.size());
    file.insert(file.end(), b.data(), b.data() + b.size());
  }
  return file;
}

}  // namespace

TEST(SnapshotFile, TheNameIsKafkas) {
  EXPECT_EQ(snapshot_file_name(kId), "00000000000000004321-0000000007.checkpoint");
  EXPECT_EQ(snapshot_of_file("00000000000000004321-0000000007.checkpoint"), kId);
  for (const char* other : {"00000000000000004321-0000000007.checkpoint.part", "00000000000000004321.snapshot",
                            "0000000000000000432x-0000000007.checkpoint", "-0000000000000004321-000000007.checkpoint",
                            "99999999999999999999-0000000007.checkpoint", "leader-epoch-checkpoint", ""})
    EXPECT_FALSE(snapshot_of_file(other)) << other;
}

TEST(SnapshotFile, HasAllRecordsBetweenHeaderAndFooter) {
  for (size_t parts : {0, 1, 3}) {
    std::vector<size_t> begins;
    const std::vector<uint8_t> file = snapshot(parts, begins);
    EXPECT_EQ(begins.size(), parts + 2);
    EXPECT_TRUE(check_snapshot(file).ok());
    MetadataRecords all;
    ASSERT_TRUE(read_snapshot(file, [&](const MetadataRecords& r) { all.insert(all.end(), r.begin(), r.end()); }).ok());
    EXPECT_EQ(all, some_topics(0, 10 * parts));
  }
}

TEST(SnapshotFile, DamageAnywhereIsNoticed) {
  std::vector<size_t> begins;
  const std::vector<uint8_t> file = snapshot(2, begins);
  for (size_t size = 0; size < file.size(); ++size)
    ASSERT_EQ(check_snapshot(ConstBytes(file).first(size)).code(), ErrorCode::corrupt_message) << size;
  for (size_t at = 0; at < file.size(); ++at) {
    std::vector<uint8_t> bad = file;
    bad[at] ^= 0x10;
    // The checksum does not cover a batch's leader epoch, which nobody reads here.
    const size_t begin = *(std::upper_bound(begins.begin(), begins.end(), at) - 1);
    if (at - begin >= 12 && at - begin < 16) continue;
    ASSERT_EQ(check_snapshot(bad).code(), ErrorCode::corrupt_message) << at;
  }
  std::vector<uint8_t> gap(file.begin(), file.begin() + static_cast<ptrdiff_t>(begins[1]));
  gap.insert(gap.end(), file.begin() + static_cast<ptrdiff_t>(begins[2]), file.end());
  EXPECT_FALSE(check_snapshot(gap).ok()) << "a batch is missing";
  std::vector<uint8_t> twice = file;
  twice.insert(twice.end(), file.begin(), file.end());
  EXPECT_FALSE(check_snapshot(twice).ok());
}

}  // namespace weir::replication
