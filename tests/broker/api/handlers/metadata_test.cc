#include "base/wire/messages/metadata.h"

#include "base/wire/messages/describe_cluster.h"
#include "base/wire/messages/describe_topic_partitions.h"
#include "tests/broker/node_world.h"

namespace weir::broker {
namespace {

wire::MetadataRequest about(std::vector<std::string> names, bool auto_create = false) {
  wire::MetadataRequest request;
  for (std::string& name : names) request.topics->push_back({{}, std::move(name)});
  request.allow_auto_topic_creation = auto_create;
  return request;
}

std::vector<std::string> names_of(const wire::MetadataResponse& response) {
  std::vector<std::string> out;
  for (const auto& t : response.topics) out.push_back(t.name.value_or("null"));
  return out;
}

const std::vector<std::string> kImpossible{"topic abc", "\xc3\xbcmlaut", "a/b", "..", "", std::string(250, 'x')};

TEST(Metadata, ANameThatCanNeverBeIsToldFromOneThatIsNotThere) {
  NodeWorld w;
  for (const std::string& name : kImpossible) {
    for (bool auto_create : {true, false}) {
      for (int16_t version : {1, 8, 12}) {
        const auto topic = w.call<wire::MetadataResponse>(about({name}, auto_create), version).topics.at(0);
        EXPECT_EQ(topic.error_code, number(ErrorCode::invalid_topic_exception)) << name << " v" << version;
        EXPECT_EQ(topic.name, name);
        EXPECT_TRUE(topic.partitions.empty());
      }
    }
  }
  EXPECT_EQ(w.call<wire::MetadataResponse>(about({"not-there"}), 8).topics.at(0).error_code,
            number(ErrorCode::unknown_topic_or_partition));
}

TEST(Metadata, ATopicIsMadeOnlyWhenBothSidesWantIt) {
  NodeWorld w;
  EXPECT_EQ(w.call<wire::MetadataResponse>(about({"a"}), 8).topics.at(0).error_code, 3);
  EXPECT_TRUE(w.call<wire::MetadataResponse>(about({}), 0).topics.empty());
  const auto made = w.call<wire::MetadataResponse>(about({"a"}, true), 8).topics.at(0);
  EXPECT_EQ(made.error_code, 0);
  ASSERT_EQ(made.partitions.size(), 1u);
  EXPECT_EQ(made.partitions[0].leader_id, 1);

  NodeWorld strict(Settings{{"auto.create.topics.enable", "false"}});
  EXPECT_EQ(strict.call<wire::MetadataResponse>(about({"a"}, true), 8).topics.at(0).error_code, 3);
  EXPECT_TRUE(strict.call<wire::MetadataResponse>(about({}), 0).topics.empty());
}

TEST(Metadata, ATopicThatTheClientHasJustDeletedIsUnknownOnce) {
  NodeWorld w;
  w.create("a");
  ASSERT_EQ(w.remove("a"), 0);
  const auto deleted = w.call<wire::MetadataResponse>(about({"a"}, true), 8).topics.at(0);
  EXPECT_EQ(deleted.error_code, number(ErrorCode::unknown_topic_or_partition));
  EXPECT_TRUE(deleted.partitions.empty());
  EXPECT_EQ(w.call<wire::MetadataResponse>(about({"a"}), 8).topics.at(0).error_code, 0) << "it was created again";
  EXPECT_EQ(w.call<wire::MetadataResponse>(about({"b"}, true), 8).topics.at(0).error_code, 0);
}

TEST(Metadata, AllNoneAndNamedTopics) {
  NodeWorld w;
  w.create("a");
  w.create("b");
  const std::vector<std::string> both{"a", "b"};
  wire::MetadataRequest all;
  all.topics.reset();
  EXPECT_EQ(names_of(w.call<wire::MetadataResponse>(about({}), 0)), both);  // version 0: an empty list asks for all
  EXPECT_EQ(names_of(w.call<wire::MetadataResponse>(all, 1)), both);
  EXPECT_TRUE(names_of(w.call<wire::MetadataResponse>(about({}), 1)).empty());
  EXPECT_EQ(names_of(w.call<wire::MetadataResponse>(about({"b", "b"}), 12)), std::vector<std::string>{"b"});
}

TEST(Metadata, ById) {
  NodeWorld w;
  w.create("a");
  const Uuid id = w.call<wire::MetadataResponse>(about({"a"}), 12).topics.at(0).topic_id;
  EXPECT_FALSE(id.is_zero());
  wire::MetadataRequest request;
  request.topics->push_back({id, std::nullopt});
  request.topics->push_back({Uuid::from_random(1, 2), std::nullopt});
  const auto topics = w.call<wire::MetadataResponse>(request, 12).topics;
  ASSERT_EQ(topics.size(), 2u);
  EXPECT_EQ(topics[0].name, "a");
  EXPECT_EQ(topics[1].error_code, number(ErrorCode::unknown_topic_id));
  EXPECT_EQ(topics[1].name, std::nullopt);
}

TEST(Metadata, OfAClusterThatLacksANode) {
  NodeWorld w({}, 3);
  w.create("t");
  w.create("__consumer_offsets");
  w.cluster.kill(2);
  w.world.run_for(20s);
  const auto answer = w.call<wire::MetadataResponse>(about({"t", "__consumer_offsets"}), 12);
  std::vector<int32_t> nodes;
  for (const auto& b : answer.brokers) nodes.push_back(b.node_id);
  EXPECT_EQ(nodes, (std::vector<int32_t>{1, 2}));
  EXPECT_EQ(answer.controller_id, w.node().services().image().controller);
  const auto& p = answer.topics.at(0).partitions.at(0);
  EXPECT_EQ(p.replica_nodes, (std::vector<int32_t>{1, 2, 3}));
  EXPECT_EQ(p.isr_nodes, (std::vector<int32_t>{1, 2}));
  EXPECT_EQ(p.offline_replicas, std::vector<int32_t>{3});
  EXPECT_EQ(p.leader_epoch, w.node().services().replicas.find({"t", 0})->leader_epoch());
  EXPECT_FALSE(answer.topics.at(0).is_internal);
  EXPECT_TRUE(answer.topics.at(1).is_internal);
  wire::DescribeClusterRequest cluster;
  EXPECT_EQ(w.call<wire::DescribeClusterResponse>(cluster, 2).brokers.size(), 2u);
  cluster.include_fenced_brokers = true;
  const auto all = w.call<wire::DescribeClusterResponse>(cluster, 2).brokers;
  ASSERT_EQ(all.size(), 3u);
  EXPECT_TRUE(all[2].is_fenced);
}

struct Page {
  std::map<std::string, std::vector<int32_t>> partitions;
  std::map<std::string, int16_t> errors;
  std::string cursor;  // "TOPIC-PARTITION"
  bool operator==(const Page&) const = default;
};

Page page(NodeWorld& w, std::vector<std::string> names, int32_t limit, std::optional<TopicPartition> from = {}) {
  wire::DescribeTopicPartitionsRequest request;
  for (std::string& name : names) request.topics.push_back({std::move(name)});
  request.response_partition_limit = limit;
  if (from) request.cursor = {from->topic, from->partition};
  Page out;
  const auto response = w.call<wire::DescribeTopicPartitionsResponse>(request, 0);
  for (const auto& t : response.topics) {
    if (t.error_code != 0) out.errors[*t.name] = t.error_code;
    for (const auto& p : t.partitions) out.partitions[*t.name].push_back(p.partition_index);
  }
  EXPECT_EQ(response.topics.size(), out.errors.size() + out.partitions.size()) << "a topic without partitions or error";
  if (response.next_cursor)
    out.cursor = response.next_cursor->topic_name + "-" + std::to_string(response.next_cursor->partition_index);
  return out;
}

TEST(DescribeTopicPartitions, PagesGoOnWhereTheLastOneEnded) {
  NodeWorld w;
  w.create("a", 3);
  w.create("b", 2);
  EXPECT_EQ(page(w, {}, 2), (Page{{{"a", {0, 1}}}, {}, "a-2"}));
  EXPECT_EQ(page(w, {}, 2, {{"a", 2}}), (Page{{{"a", {2}}, {"b", {0}}}, {}, "b-1"}));
  EXPECT_EQ(page(w, {}, 2, {{"b", 1}}), (Page{{{"b", {1}}}, {}, ""}));
  EXPECT_EQ(page(w, {}, 3), (Page{{{"a", {0, 1, 2}}}, {}, "b-0"})) << "the limit is met at the end of a topic";
  EXPECT_EQ(page(w, {"b", "a"}, 5), (Page{{{"a", {0, 1, 2}}, {"b", {0, 1}}}, {}, ""}));
  EXPECT_EQ(page(w, {"a"}, 0), (Page{{{"a", {0}}}, {}, "a-1"})) << "one at least";
}

TEST(DescribeTopicPartitions, ErrorsOfNamesAndCursors) {
  NodeWorld w;
  w.create("a");
  EXPECT_EQ(page(w, {"a", "b", "c d"}, 9), (Page{{{"a", {0}}}, {{"b", 3}, {"c d", 17}}, ""}));
  for (const std::string& name : kImpossible)
    EXPECT_EQ(page(w, {name}, 9).errors, (std::map<std::string, int16_t>{{name, 17}}));
  const std::map<std::string, int16_t> refused{{"a", number(ErrorCode::invalid_request)}};
  EXPECT_EQ(page(w, {"a"}, 9, {{"a", -1}}).errors, refused);
  EXPECT_EQ(page(w, {"a"}, 9, {{"0", 0}}).errors, refused) << "a topic that was not asked for";
}

TEST(DescribeCluster, TheEndpointTypeIsChecked) {
  NodeWorld w;
  wire::DescribeClusterRequest request;
  const auto answer = w.call<wire::DescribeClusterResponse>(request, 1);
  EXPECT_EQ(answer.error_code, 0);
  EXPECT_FALSE(answer.cluster_id.empty());
  ASSERT_EQ(answer.brokers.size(), 1u);
  EXPECT_EQ(answer.brokers[0].port, 9092);
  request.endpoint_type = 2;
  EXPECT_EQ(w.call<wire::DescribeClusterResponse>(request, 1).error_code, number(ErrorCode::mismatched_endpoint_type));
  request.endpoint_type = 3;
  EXPECT_EQ(w.call<wire::DescribeClusterResponse>(request, 1).error_code, number(ErrorCode::unsupported_endpoint_type));
}

}  // namespace
}  // namespace weir::broker
