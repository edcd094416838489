// Weir's own topics in a cluster without an authorizer. tests/e2e/strangers_test.py has real clients and commands.
#include "base/cluster/own_topics.h"
#include "base/wire/messages/share_fetch.h"
#include "base/wire/messages/weir_act_for.h"
#include "tests/broker/group_client.h"

namespace weir::broker {
namespace {

/// A cluster that has the topic of jobs, and a client without a login on another machine.
class StrangerWorld : public NodeWorld {
 public:
  explicit StrangerWorld(Settings config = {}, int nodes = 1) : NodeWorld(closed(std::move(config)), nodes) {
    EXPECT_EQ(create(kJobsTopic), 0);
  }

  ErrorCode read_jobs(BrokerId as_replica = kNoBroker) {
    wire::FetchRequest request{.replica_id = as_replica};
    request.topics.push_back({kJobsTopic, {}, {{.partition_max_bytes = 1 << 20}}});
    return static_cast<ErrorCode>(call<wire::FetchResponse>(request, 12).responses.at(0).partitions.at(0).error_code);
  }
  ErrorCode write_jobs(int16_t version) {
    wire::RecordBatchBuilder batch;
    batch.append(node_wall_now(), as_bytes("key"), as_bytes("value"));
    wire::ProduceRequest request{.acks = 1, .timeout_ms = 5000};
    auto& data = request.topic_data.emplace_back();
    data.name = kJobsTopic;
    data.topic_id = id_of(kJobsTopic);
    data.partition_data.push_back({0, BufferChain{batch.build()}});
    const auto response = call<wire::ProduceResponse>(request, version);
    return static_cast<ErrorCode>(response.responses.at(0).partition_responses.at(0).error_code);
  }
  ErrorCode read_metadata_log() {
    wire::FetchRequest request;
    request.topics.push_back({"__cluster_metadata", {}, {{.partition_max_bytes = 1 << 20}}});
    return static_cast<ErrorCode>(call<wire::FetchResponse>(request, 12).error_code);
  }

 private:
  static Settings closed(Settings config) {
    config.emplace("super.users", "User:admin");  // the simulator would name everybody
    return config;
  }
};

constexpr ErrorCode kStrangerDenied = ErrorCode::topic_authorization_failed;

TEST(Strangers, GetNoSecretsAsConsumersOrFollowers) {
  StrangerWorld w({}, 3);
  EXPECT_EQ(w.read_jobs(), kStrangerDenied);
  EXPECT_EQ(w.read_jobs(2), kStrangerDenied);
  EXPECT_EQ(w.read_metadata_log(), ErrorCode::cluster_authorization_failed);
}

TEST(Strangers, GetNoSecretsInAShareGroup) {
  StrangerWorld w;
  const GroupClient with_coordinator{w};
  wire::ShareFetchRequest request{.group_id = "g", .member_id = "m", .max_records = 1};
  request.topics.push_back({w.id_of(kJobsTopic), {{0}}});
  const auto response = w.call<wire::ShareFetchResponse>(request, 1);
  EXPECT_EQ(response.responses.at(0).partitions.at(0).error_code, number(kStrangerDenied));
}

TEST(Strangers, WriteToNoOwnTopicByItsNameOrItsId) {
  StrangerWorld w;
  EXPECT_EQ(w.write_jobs(9), kStrangerDenied);
  EXPECT_EQ(w.write_jobs(13), kStrangerDenied);
  EXPECT_EQ(w.create("open"), 0);
  EXPECT_EQ(w.produce("open"), 0);
}

TEST(Strangers, GainNothingByTakingAName) {
  StrangerWorld w;
  EXPECT_EQ(w.call<wire::WeirActForResponse>(wire::WeirActForRequest{"User:admin", "127.0.0.1"}, 0).error_code, 0);
  EXPECT_EQ(w.read_jobs(), kStrangerDenied);
}

TEST(Strangers, AreTrustedOnceTheyAreSuperUsers) {
  StrangerWorld w(Settings{{"super.users", auth::kAnonymous}});
  EXPECT_EQ(w.write_jobs(9), ErrorCode::none);
  EXPECT_EQ(w.read_jobs(), ErrorCode::none);
  EXPECT_EQ(w.read_metadata_log(), ErrorCode::none);
}

}  // namespace
}  // namespace weir::broker
