#include "tools/services/mirror/state/records.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <random>

namespace weir::mirror {
namespace {

void replay_all(Stored& stored, const Records& records) {
  for (const service::StateRecord& r : records)
    ASSERT_TRUE(stored.replay(r.key, r.value ? std::optional(as_string(r.value->bytes())) : std::nullopt).ok())
        << r.key;
}

State full_state() {
  return {{"m", "a:1", "or*", 5, "http://r", {{{"sasl.password", "\"x\"\n"}}}, "cluster", "id", 7, {"b:2"}},
          {{"orders", {Phase::cut, Uuid::from_random(1, 2), {{3}, {INT64_MAX}}, 8, 9, {1, 0}}}},
          {{"back/orders/0", std::string("\0\xff", 2)}, {"empty", ""}}};
}

TEST(MirrorRecords, GiveTheSameStateInAnyOrder) {
  const State state = full_state();
  Records records = Stored{{{"m", state}}, 42}.records();
  std::mt19937 random(1);
  for (int i = 0; i < 30; ++i) {
    std::ranges::shuffle(records, random);
    Stored stored;
    replay_all(stored, records);
    const State& read = stored.mirrors["m"];
    EXPECT_TRUE(read.definition == state.definition && read.topics == state.topics && read.notes == state.notes);
    EXPECT_EQ(stored.backup_ms, 42);
    replay_all(stored, removal_of(state));
    EXPECT_TRUE(stored.mirrors.empty());
  }
}

TEST(MirrorRecords, HaveTheDocumentedForm) {
  Stored stored;
  EXPECT_TRUE(stored.replay("mirror/m", R"({"from":"a:1","secrets":{"k":"v"},"later":1})").ok());
  EXPECT_TRUE(
      stored.replay("topic/m/t", R"({"phase":"cut","source_id":"AAAAAAAAAAAAAAAAAAAAAA","cut":[{"source_end":4}]})")
          .ok());
  EXPECT_TRUE(stored.replay("later/m", "?").ok());
  EXPECT_EQ(stored.mirrors["m"].definition.secrets.all["k"], "v");
  EXPECT_EQ(stored.mirrors["m"].topics["t"].forks.at(0).source_end, 4);
}

TEST(MirrorRecords, ThatAreRefusedChangeNothing) {
  const Records records = Stored{{{"m", full_state()}}}.records();
  std::mt19937 random(2);
  for (int i = 0; i < 2000; ++i) {
    const service::StateRecord& record = records[random() % records.size()];
    std::string key = record.key, value(as_string(record.value->bytes()));
    std::string& part = value.empty() || i % 4 == 0 ? key : value;
    part[random() % part.size()] = static_cast<char>(random());
    Stored stored;
    EXPECT_TRUE(stored.replay(key, value).ok() || stored.mirrors.empty()) << key << value;
  }
}

TEST(MirrorRecords, AreLimited) {
  State state = full_state();
  EXPECT_EQ(records_of(state, {})->size(), 1U);
  EXPECT_EQ(records_of(state, {.notes = {{"n", std::string(kStateRecordBytesMax + 1, 'x')}}}).code(),
            ErrorCode::limit_reached);
  while (state.topics.size() < kMirrorTopicsMax) state.topics[std::to_string(state.topics.size())];
  EXPECT_EQ(records_of(state, {{{"new", TopicState()}}}).code(), ErrorCode::limit_reached);
  EXPECT_TRUE(records_of(state, {{{"new", TopicState()}, {"orders", std::nullopt}}}).ok());
  for (const char* name : {"", "-a", "a/b", "a:b", "a b", ".."}) EXPECT_FALSE(check_mirror_name(name).ok()) << name;
}

}  // namespace
}  // namespace weir::mirror
