#include <gtest/gtest.h>

#include <future>

#include "processor/sinks/connectors/cassandra.h"
#include "processor/sinks/target_thread.h"
#include "tests/processor/sinks/cassandra/mock_node.h"
#include "tests/processor/sinks/cassandra/test_table.h"

namespace weir::processor::cassandra {
namespace {

class CassandraTargets : public testing::Test {
 protected:
  using Batch = std::vector<OutputRow>;

  /// Without a value, a deletion.
  static OutputRow row(const std::string& key, const std::string& value = "") {
    return {.value = value.empty() ? "" : R"({"k":")" + key + R"(","V":")" + value + "\"}",
            .key = R"({"k":")" + key + "\"}",
            .deletes = value.empty()};
  }
  std::unique_ptr<Target> made(const std::string& options = "'timeout' = '1 min'") const {
    const std::string hosts = "'hosts' = '" + first_.address() + "," + second_.address() + "', ";
    return make_target(test_table("k STRING, V STRING", hosts + options, "k").value(), {}).value();
  }
  std::unique_ptr<Target> started(int64_t epoch = 1) const {
    std::unique_ptr<Target> target = made();
    EXPECT_TRUE(target->take_over({"job/0", epoch}).ok());
    return target;
  }
  /// As TargetThread does it.
  static ErrorCode write(Target& target, const Batch& rows) {
    ErrorCode code = target.write(rows).code();
    while (error_is_retriable(code))
      if ((code = target.take_over({"job/0", 1}).code()) == ErrorCode::none) code = target.write(rows).code();
    return code;
  }
  /// Locked until the end of the statement.
  std::shared_ptr<MockData> data() {
    data_.mutex.lock();
    return {&data_, [](MockData* data) { data->mutex.unlock(); }};
  }
  void crash() {
    data()->cells.clear();
    ++data()->generation;
    first_.hang_up();
  }

  MockData data_;
  MockNode first_{data_}, second_{data_};
};

TEST_F(CassandraTargets, KeepTheOrderWhenEarlierRowsArriveLast) {
  const auto target = started();
  for (const uint32_t passing : {0x0000, 0x1000, 0x1001, 0x1002, 0x1100, 0x1500, 0x2500}) {
    data()->errors = {passing, passing, passing};
    EXPECT_EQ(write(*target, {row("a", "9"), row("b", "9"), row("c"), row("a", "1"), row("b"), row("c", "1")}),
              ErrorCode::none);
    EXPECT_EQ(data()->table(), "a=1 c=1 ");
  }
  data()->errors = {0x2100};
  EXPECT_EQ(write(*target, {row("a")}), ErrorCode::invalid_config);
}

TEST_F(CassandraTargets, WaitWhileADiskIsFull) {
  const auto target = started();
  data()->error_text =
      "Guardrail replica_disk_usage violated: Write request failed because disk usage exceeds failure threshold";
  data()->errors.assign(20, 0x2200);
  EXPECT_EQ(write(*target, {row("a", "1"), row("b", "2")}), ErrorCode::none);
  EXPECT_EQ(data()->table(), "a=1 b=2 ");
  EXPECT_TRUE(data()->errors.empty());
}

TEST_F(CassandraTargets, FenceTheDeposedHostAndOutrankItsClock) {
  const auto deposed = started();
  EXPECT_EQ(write(*deposed, {row("a", "9")}), ErrorCode::none);
  data()->now_ms -= 60'000;
  started(2);
  started(3);
  EXPECT_EQ(write(*started(4), {row("a", "1")}), ErrorCode::none);
  data()->now_ms += 120'000;
  EXPECT_EQ(write(*deposed, {row("a", "8")}), ErrorCode::invalid_producer_epoch);
  EXPECT_EQ(data()->table(), "a=1 ");
}

TEST_F(CassandraTargets, RepeatRecentRowsOnlyAfterARestartAndBelowOtherWriters) {
  const auto target = started();
  write(*target, Batch(kTargetRowsMax, row("a", "1")));
  first_.hang_up();
  write(*target, {row("b", "1")});
  EXPECT_EQ(data()->rows_received, 1001);
  crash();
  const int64_t later_ms = data()->now_ms += 10;
  data()->cells["b"] = {later_ms * 1000, false, "spark"};
  write(*target, {row("c", "1")});
  EXPECT_EQ(data()->table(), "a=1 b=spark c=1 ");
}

TEST_F(CassandraTargets, NeverSendAListTwiceWithOneTimestamp) {
  data()->columns[1][2] = "list<text>";
  const auto target = started();
  data()->errors.assign(1, 0x1000);  // too few replicas: all rows go again
  EXPECT_EQ(write(*target, {row("a", "9"), row("a", "1"), row("b", "1"), row("c", "1"), row("c")}), ErrorCode::none);
  EXPECT_EQ(data()->table(), "a=1 b=1 ");
  data()->errors.assign(1000, 0x1100);
  EXPECT_EQ(write(*target, {row("a", "2")}), ErrorCode::invalid_producer_epoch);
}

TEST_F(CassandraTargets, LeaveAHostThatHangs) {
  const auto target = made("'timeout' = '300 ms'");
  while (error_is_retriable(target->take_over({"job/0", 1}).code())) continue;
  write(*target, {row("a", "1")});
  first_.silent = true;
  write(*target, {row("b", "1")});
  EXPECT_EQ(data()->table(), "a=1 b=1 ");
}

TEST_F(CassandraTargets, SetRefusedRowsAsideAndHoldACheckpointUntilTheOthersAreSafe) {
  std::vector<std::string> refused;
  std::promise<Status> prepared;
  TargetThread thread(
      "t", [this] { return made(); },
      [&](const OutputRow& row, const std::string&, const auto& done) {
        refused.push_back(row.value);
        done({});
      });
  thread.take_over({"job/0", 1}, [](const auto&) {});
  thread.append({row("a", "2"), row("", "x"), row("a", "1"), row("b", "1"), row("", "y")},
                [&](const Status&) { crash(); });
  thread.run([](Target& target) { return target.prepare({}).code(); }, [&](const Status& s) { prepared.set_value(s); });
  EXPECT_TRUE(prepared.get_future().get().ok());
  EXPECT_EQ(data()->table(), "a=1 b=1 ");
  EXPECT_EQ(data()->rows_received, 5 + 3);
  EXPECT_EQ(refused, (std::vector{row("", "x").value, row("", "y").value}));
}

TEST_F(CassandraTargets, LogInAndNeedNoRightToCreateTables) {
  data()->password = "s3cret";
  data()->allows_outputs = false;
  EXPECT_EQ(made()->take_over({"job/0", 1}).code(), ErrorCode::invalid_config);
  EXPECT_EQ(made("'username' = 'u', 'password' = 'x'")->take_over({"job/0", 1}).code(), ErrorCode::invalid_config);
  const auto target = made("'username' = 'u', 'password' = 's3cret'");
  ASSERT_TRUE(target->take_over({"job/0", 1}).ok());
  EXPECT_EQ(write(*target, {row("a", "1")}), ErrorCode::none);
  EXPECT_NE(target->warning().find("weir_outputs"), std::string::npos);
  data()->allows_outputs = true;
  data()->now_ms += 60'000;
  EXPECT_EQ(write(*target, {row("a", "2")}), ErrorCode::none);
  EXPECT_EQ(target->warning(), "");
}

TEST_F(CassandraTargets, RefuseTablesThatDiffer) {
  const std::vector<std::string> key = {"k", "partition_key", "text"};
  const std::map<std::string, Rows> tables = {
      {"does not exist", {}},
      {"has no column `V`", {key}},
      {"has counters", {key, {"v", "regular", "counter"}}},
      {"the same ones", {key, {"v", "clustering", "text"}}},
      {"all of them", {key, {"v", "regular", "text"}, {"w", "clustering", "text"}}}};
  for (const auto& [words, columns] : tables) {
    data()->columns = columns;
    const Error error = made()->take_over({"job/0", 1}).error();
    EXPECT_EQ(error.code, ErrorCode::invalid_config);
    EXPECT_NE(error.detail.find(words), std::string::npos) << error.detail;
  }
}

TEST(CassandraTables, HaveTheirOptionsChecked) {
  const auto table = test_table("k INT", "'hosts' = 'a, [::1]:7', 'consistency' = 'one', 'ca-file' = 'ca'");
  const CassandraOptions options = cassandra_options(*table->outside).value();
  EXPECT_EQ(options.hosts, (decltype(options.hosts){{"a", 9042}, {"::1", 7}}));
  EXPECT_TRUE(options.tls && options.consistency == kConsistencyOne);
  for (const std::string rest : {"''", "' '", "'a b'", "'a:0'", "'a:65536'", "'cql://a'", "'a', 'consistency' = 'ANY'",
                                 "'a', 'tls' = 'false', 'ca-file' = 'ca'", "'a', 'username' = 'u'"})
    EXPECT_FALSE(test_table("k INT", "'hosts' = " + rest).ok()) << rest;
}

}  // namespace
}  // namespace weir::processor::cassandra
