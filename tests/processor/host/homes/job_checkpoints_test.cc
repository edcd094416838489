#include "processor/host/homes/job_checkpoints.h"

#include <gtest/gtest.h>

#include "processor/state/checkpoint_parts.h"

namespace weir::processor::host {
namespace {

/// A checkpoint that needs these parts.
std::vector<uint8_t> checkpoint(std::vector<uint64_t> parts, std::string_view rest = "") {
  StateWriter out;
  processor::PartList list;
  for (uint64_t id : parts) list.state.push_back({id, 1, {}});
  out.u8(processor::kCheckpointVersion);
  list.save(out);
  out.string(rest);
  return out.bytes();
}

std::vector<uint64_t> parts_of(const JobCheckpoints& all, const std::string& job) {
  std::vector<uint64_t> out;
  for (const auto& name : all.parts())
    if (name.job_id == job) out.push_back(name.part);
  return out;
}

TEST(JobCheckpoints, ForgetPartsThatTheLastOneDoesNotName) {
  JobCheckpoints all;
  Offset at = 0;
  for (const char* part : {"a/1", "a/2", "b/1"}) all.apply_part(part, at++, 100);
  all.apply("a", checkpoint({1, 2}));
  all.apply_part("a/3", at++, 10);
  EXPECT_EQ(parts_of(all, "a"), (std::vector<uint64_t>{1, 2, 3})) << "the next checkpoint will name 3";
  all.apply("a", checkpoint({2, 3}));
  EXPECT_EQ(parts_of(all, "a"), (std::vector<uint64_t>{2, 3}));
  EXPECT_EQ(all.part_bytes(), 210u);
  EXPECT_EQ(all.dropped_bytes(), 0u) << "the job still exists";
  EXPECT_EQ(all.offset_of({"a", 3}), 3);
  EXPECT_EQ(all.offset_of({"a", 1}), std::nullopt);
  all.apply("a", std::nullopt);
  EXPECT_TRUE(parts_of(all, "a").empty());
  EXPECT_EQ(all.dropped_bytes(), 110u);
  EXPECT_FALSE(all.last("a"));
  EXPECT_EQ(parts_of(all, "b"), std::vector<uint64_t>{1}) << "another job's";
}

/// The log is shrunk while a job stores the parts of its next checkpoint.
TEST(JobCheckpoints, ACopyOfTheLastOneForgetsNothing) {
  JobCheckpoints all;
  all.apply("a", checkpoint({}));
  all.apply_part("a/1", 5, 1);
  all.apply("a", checkpoint({}));
  all.apply_part("a/1", 8, 1);
  EXPECT_EQ(all.offset_of({"a", 1}), 8);
  all.apply("a", checkpoint({}, "the next one"));
  EXPECT_TRUE(all.parts().empty());
}

TEST(JobCheckpoints, KeysAreReadBack) {
  JobCheckpoints all;
  std::string key = JobCheckpoints::key_of({"a/b", UINT64_MAX});
  all.apply_part(key.substr(key.find('/') + 1), 1, 1);
  EXPECT_EQ(all.offset_of({"a/b", UINT64_MAX}), 1);
  for (const char* name : {"", "a", "a/", "a/x", "a/1x"}) all.apply_part(name, 1, 1);
  EXPECT_EQ(all.parts().size(), 1u);
}

}  // namespace
}  // namespace weir::processor::host
