#include "processor/table/file_options.h"

#include <gtest/gtest.h>

#include "base/text/utf8.h"
#include "base/util/rng.h"
#include "processor/formats/rows/part_row.h"

namespace weir::processor {
namespace {

Table table_of_part_files(std::map<std::string, std::string> options,
                          const std::vector<std::string>& partitions = {"d", "dt"}) {
  Table table;
  for (const std::string& name : partitions) table.columns.emplace_back().name = name;
  table.partition_columns = partitions;
  table.outside = std::make_shared<const OutsideTable>(OutsideTable{"filesystem", std::move(options)});
  return table;
}

TEST(FileOptions, OnlyTheReleasedFormWritesOneFile) {
  EXPECT_FALSE(
      writes_part_files(table_of_part_files({{"path", "/a"}, {"format", "json"}, {"sink.parallelism", ""}}, {})));
  EXPECT_TRUE(writes_part_files(table_of_part_files({{"path", "/a"}})));
  for (const char* path : {"file:///a", "file:/a", "s3://a", "s3a://a"})
    EXPECT_TRUE(writes_part_files(table_of_part_files({{"path", path}}, {})));
  EXPECT_TRUE(writes_part_files(table_of_part_files({{"format", "csv"}}, {})));
}

TEST(FileOptions, RefusalsNameTheOption) {
  for (const auto& [key, value] :
       std::multimap<std::string, std::string>{{"sink.rolling-policy.file-size", "0"},
                                               {"sink.rolling-policy.file-size", "99999999 tb"},
                                               {"sink.rolling-policy.check-interval", "0 s"},
                                               {"sink.partition-commit.policy.kind", "metastore,success-file"},
                                               {"sink.partition-commit.success-file.name", "../x"},
                                               {"sink.partition-commit.trigger", "never"},
                                               {"sink.partition-commit.watermark-time-zone", "Mars"},
                                               {"partition.time-extractor.kind", "custom"},
                                               {"partition.time-extractor.timestamp-pattern", "$hour"}}) {
    std::map<std::string, std::string> options{{"sink.partition-commit.policy.kind", "success-file"},
                                               {"sink.partition-commit.trigger", "partition-time"}};
    options[key] = value;
    EXPECT_TRUE(file_table_refusal(table_of_part_files(options)).starts_with("'" + key + "'")) << value;
  }
}

TEST(FileOptions, FindTheTimeOfAPartition) {
  std::map<std::string, std::string> options{{"sink.partition-commit.trigger", "partition-time"}};
  EXPECT_EQ(file_options(table_of_part_files(options))->commit_watermark({"1970-1-2", ""}), 86'400'000);
  options["partition.time-extractor.timestamp-pattern"] = "$dt$d";
  options["partition.time-extractor.timestamp-formatter"] = "yyyyMMddHH";
  options["sink.partition-commit.watermark-time-zone"] = "GMT+02:00";
  options["sink.partition-commit.delay"] = "1 s";
  EXPECT_EQ(file_options(table_of_part_files(options))->commit_watermark({"03", "19700101"}), 3'601'000);
}

TEST(PartitionNames, StayOneFolderAndKeepTheirValue) {
  SplitMix64 random(1);
  for (int i = 0; i < 2000; ++i) {
    std::string value(random.below(8), ' '), name;
    for (char& c : value)
      c = random.chance(1, 2) ? "./%2F=\xC3\xBC"[random.below(8)] : static_cast<char>(random.next());
    escape_partition_name(name, value);
    EXPECT_EQ(name.find_first_of(std::string_view("/=\0", 3)), name.npos);
    EXPECT_EQ(find_invalid_utf8(name), name.npos);
    EXPECT_EQ(partition_values("p=" + name + "/"), std::vector{value});
  }
}

}  // namespace
}  // namespace weir::processor
