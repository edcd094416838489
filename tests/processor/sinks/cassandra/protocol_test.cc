#include <gtest/gtest.h>

#include "base/util/rng.h"
#include "tests/processor/sinks/cassandra/mock_node.h"

namespace weir::processor::cassandra {
namespace {

Result<std::optional<Response>> parsed(std::string_view bytes) { return take_response(bytes); }

std::vector<std::string> sample_frames() {
  const std::string udt = wire(CqlKind::udt) + short_text("ks") + short_text("u") + wire<uint16_t>(1) +
                          short_text("f") + wire(CqlKind::custom) + short_text("a.VectorType(a.FloatType , 3)");
  return {
      prepared_frame("id", 2, wire(CqlKind::map) + wire(CqlKind::text) + udt), rows_frame(2, {{"a", ""}, {"b", "c"}}),
      response_frame(Opcode::error, wire<uint16_t>(1) + short_text("a warning") + wire(0x2200) + short_text("no"), 8)};
}

TEST(CassandraProtocol, ReadsTypesRowsAndErrorsBehindWarnings) {
  const std::vector<std::string> frames = sample_frames();
  EXPECT_EQ(parsed(frames[0]).value()->prepared.variables.at(1).parts.at(1).parts.at(0).floats, 3U);
  EXPECT_EQ(parsed(frames[1]).value()->rows, (Rows{{"a", ""}, {"b", "c"}}));
  EXPECT_EQ(parsed(frames[2]).value()->status.error().detail, "no");
  for (const std::string& frame : frames)
    for (size_t size = 0; size < frame.size(); ++size) EXPECT_FALSE(parsed(frame.substr(0, size)).value().has_value());
}

TEST(CassandraProtocol, BlamesARowOnlyForGuardrailsThatConcernIt) {
  const auto code_of = [](const std::string& text) { return parsed(error_frame(0x2200, text)).value()->status.code(); };
  const auto violated = [&](const std::string& name) { return code_of("Guardrail " + name + " violated: why"); };
  for (const char* name : {"replica_disk_usage", "local_data_disk_usage"})
    EXPECT_TRUE(error_is_retriable(violated(name))) << name;
  for (const char* name : {"write_consistency_levels", "user_timestamps", "maximum_timestamp", "minimum_timestamp"})
    EXPECT_EQ(violated(name), ErrorCode::invalid_config) << name;
  for (const char* name : {"column_value_size", "collection_size", "items_per_collection", "sai_string_term_size"})
    EXPECT_EQ(violated(name), ErrorCode::invalid_record) << name;
  // An error may quote a value of the row.
  EXPECT_EQ(code_of("Invalid value 'Guardrail replica_disk_usage violated: '"), ErrorCode::invalid_record);
}

TEST(CassandraProtocol, BoundsSizeDepthAndCounts) {
  std::string deep;
  for (int i = 0; i < 10'000; ++i) deep += wire(CqlKind::list);
  for (const std::string& frame :
       {std::string("H"), error_frame(0).replace(5, 4, wire(-1)), prepared_frame("id", 1, deep + wire(CqlKind::text)),
        response_frame(Opcode::result, wire(2) + wire(0) + wire(0) + wire(INT32_MAX))})
    EXPECT_EQ(parsed(frame).code(), ErrorCode::malformed);
}

TEST(CassandraProtocol, TakesDamagedFramesWholeOrNotAtAll) {
  const std::vector<std::string> frames = sample_frames();
  SplitMix64 random(54);
  for (int round = 0; round < 10'000; ++round) {
    std::string frame = frames[random.below(frames.size())];
    for (uint64_t n = 1 + random.below(4); n > 0; --n)
      frame[random.below(frame.size())] = static_cast<char>(random.below(random.chance(1, 2) ? 256 : 4));
    std::string_view rest = frame;
    const auto response = take_response(rest);
    const size_t size = kHeaderBytes + load_be<uint32_t>(as_bytes(frame).data() + 5);
    ASSERT_EQ(frame.size() - rest.size(), response && *response ? size : 0) << round;
  }
}

}  // namespace
}  // namespace weir::processor::cassandra
