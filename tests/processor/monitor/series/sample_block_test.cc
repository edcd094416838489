#include "processor/monitor/series/sample_block.h"

#include <gtest/gtest.h>

#include <bit>
#include <cmath>
#include <limits>

#include "base/util/rng.h"

namespace weir::processor {
namespace {

std::vector<Sample> read_all(const SampleBlock& block) {
  std::vector<Sample> out;
  block.read(INT64_MIN, INT64_MAX, out);
  return out;
}

/// Compares bits, so that each NaN equals only itself.
void expect_same(const std::vector<Sample>& got, const std::vector<Sample>& want) {
  ASSERT_EQ(got.size(), want.size());
  for (size_t i = 0; i < got.size(); ++i) {
    EXPECT_EQ(got[i].time_ms, want[i].time_ms) << "sample " << i;
    EXPECT_EQ(std::bit_cast<uint64_t>(got[i].value), std::bit_cast<uint64_t>(want[i].value)) << "sample " << i;
  }
}

SampleBlock block_of(const std::vector<Sample>& samples) {
  SampleBlockWriter writer;
  for (const Sample& s : samples) writer.append(s);
  return writer.finish();
}

TEST(SampleBlock, ReturnsWhatWasWritten) {
  constexpr double kInf = std::numeric_limits<double>::infinity();
  const std::vector<Sample> samples = {{-5, 1.5},
                                       {0, 1.5},
                                       {1, -0.0},
                                       {10'000, std::bit_cast<double>(kStaleBits)},
                                       {20'000, kInf},
                                       {30'063, -kInf},
                                       {40'000, std::numeric_limits<double>::denorm_min()},
                                       {50'000, 1e308},
                                       {INT64_MAX, 0}};
  expect_same(read_all(block_of(samples)), samples);
}

TEST(SampleBlock, ReturnsAnyTimesAndValues) {
  SplitMix64 random(7);
  for (int round = 0; round < 300; ++round) {
    std::vector<Sample> samples;
    int64_t time = 1'700'000'000'000;
    double value = 0;
    const auto time_bits = 1 + random.next() % 40, kind = random.next() % 6;
    constexpr double kParts[] = {1, 4, 10, 1000, 8192, 1e6, 1e9};
    for (uint64_t i = 0, count = 1 + random.next() % 600; i < count; ++i) {
      time += 1 + static_cast<int64_t>(random.next() >> (64 - time_bits));
      if (kind == 0) value += static_cast<double>(random.next() % 100);
      if (kind == 1) value = static_cast<double>(random.next() % 1000) / 100;
      if (kind == 2) value = std::bit_cast<double>(random.next());
      if (kind == 3) value = (random.next() % 2 ? 1 : -1) * static_cast<double>(random.next() >> random.below(64));
      if (kind == 4) value = static_cast<double>(random.next() >> random.below(64)) / kParts[random.below(7)];
      samples.push_back({time, value});
    }
    expect_same(read_all(block_of(samples)), samples);
  }
}

TEST(SampleBlock, ReadsARangeWithBothEnds) {
  const SampleBlock block = block_of({{10, 1}, {20, 2}, {30, 3}, {40, 4}});
  std::vector<Sample> out;
  block.read(20, 30, out);
  expect_same(out, {{20, 2}, {30, 3}});
  block.read(41, 99, out);
  block.read(0, 9, out);
  EXPECT_EQ(out.size(), 2u);
}

TEST(SampleBlock, KeepsAConstantInTwoBitsASample) {
  SampleBlockWriter writer;
  for (int i = 0; i < 1024; ++i) writer.append({i * 10'000, 42});
  EXPECT_LE(writer.finish().bytes(), 16 + 1024 / 4 + 16u);
}

TEST(SampleBlock, KeepsDecimalsInTwoBytesOrLess) {
  SplitMix64 random(3);
  for (double units : {1, 100, 1000, 1'000'000}) {
    SampleBlockWriter writer;
    double total = 0;
    for (int i = 0; i < 1000; ++i)
      writer.append({i * 10'000, (total += static_cast<double>(random.below(500))) / units});
    EXPECT_LE(writer.finish().bytes(), 2050u) << units;
  }
}

TEST(SampleBlock, WriterBeginsANewBlockAfterEach) {
  SampleBlockWriter writer;
  writer.append({1, 0.1});
  writer.append({2, 0.2});
  EXPECT_EQ(writer.finish().count(), 2u);
  EXPECT_EQ(writer.block().count(), 0u);
  writer.append({1, 0.3});
  writer.append({9, 0.3});
  expect_same(read_all(writer.block()), {{1, 0.3}, {9, 0.3}});
}

}  // namespace
}  // namespace weir::processor
