#include "base/wire/messages/api_versions.h"

#include <set>

#include "tests/broker/node_world.h"

namespace weir::broker {
namespace {

wire::ApiVersionsRequest from(std::string name, std::string version) {
  wire::ApiVersionsRequest request;
  request.client_software_name = std::move(name);
  request.client_software_version = std::move(version);
  return request;
}

TEST(ApiVersions, SoftwareNamesAreCheckedFromVersion3On) {
  NodeWorld w;
  auto code = [&](const wire::ApiVersionsRequest& request, int16_t version) {
    const auto answer = w.call<wire::ApiVersionsResponse>(request, version);
    EXPECT_EQ(answer.api_keys.empty(), answer.error_code != 0);
    return answer.error_code;
  };
  EXPECT_EQ(code(from("apache-kafka-java", "4.3.1"), 4), 0);
  EXPECT_EQ(code(from("x", "1"), 3), 0);
  const std::string bad[] = {"", " ", "-a", "a-", ".", "a b", "a_b", "a/b", "a\n", "\xc3\xa9"};
  for (const std::string& text : bad) {
    for (int16_t version : {3, 4}) {
      EXPECT_EQ(code(from(text, "1"), version), number(ErrorCode::invalid_request)) << text;
      EXPECT_EQ(code(from("x", text), version), number(ErrorCode::invalid_request)) << text;
    }
  }
  EXPECT_EQ(code(from("", ""), 2), 0) << "older versions have no names";
}

TEST(ApiVersions, AClientThatExpectsAnotherNodeMustStartOver) {
  NodeWorld w;
  const auto code = [&](std::optional<std::string> cluster, BrokerId node) {
    return w.call<wire::ApiVersionsResponse>(wire::ApiVersionsRequest{"x", "1", std::move(cluster), node}, 5)
        .error_code;
  };
  const auto self = w.node().services().quorum.identity();
  EXPECT_EQ(code(std::nullopt, -1), 0);
  EXPECT_EQ(code(self.cluster_id, self.node_id), 0);
  EXPECT_EQ(code(self.cluster_id, self.node_id + 1), number(ErrorCode::rebootstrap_required));
  EXPECT_EQ(code("other", self.node_id), number(ErrorCode::rebootstrap_required));
  EXPECT_EQ(code(self.cluster_id, -1), number(ErrorCode::invalid_request));
  EXPECT_EQ(code(std::nullopt, self.node_id), number(ErrorCode::invalid_request));
}

TEST(ApiVersions, WhatIsAdvertised) {
  NodeWorld w;
  const auto answer = w.call<wire::ApiVersionsResponse>(from("x", "1"), 4);
  std::map<int16_t, std::pair<int16_t, int16_t>> ranges;
  for (const auto& k : answer.api_keys) ranges[k.api_key] = {k.min_version, k.max_version};
  EXPECT_EQ(ranges.at(0).first, 0) << "Produce: librdkafka turns compression off otherwise (KAFKA-18659)";
  EXPECT_FALSE(ranges.contains(52)) << "Vote is for controllers";
  EXPECT_TRUE(ranges.contains(24)) << "AddPartitionsToTxn";
  // A minimum of 0 cannot be read by clients of version 3 (KAFKA-17011).
  for (const auto& f : w.call<wire::ApiVersionsResponse>(from("x", "1"), 3).supported_features)
    EXPECT_GT(f.min_version, 0) << f.name;
  EXPECT_TRUE(std::any_of(answer.supported_features.begin(), answer.supported_features.end(),
                          [](const auto& f) { return f.min_version == 0; }));
  EXPECT_GT(answer.finalized_features_epoch, 0);
  ASSERT_FALSE(answer.finalized_features.empty());
  for (const auto& f : answer.finalized_features) EXPECT_EQ(f.min_version_level, f.max_version_level) << f.name;
  std::set<int16_t> own;
  for (const auto& k : w.call<wire::ApiVersionsResponse>(from("weir", "1"), 4).api_keys) own.insert(k.api_key);
  for (const auto& k : answer.api_keys) EXPECT_EQ(own.erase(k.api_key), 1u);
  std::set<int16_t> for_tools;
  for (const wire::ApiRow& row : wire::all_apis())
    if (row.name.starts_with("Weir") && row.name != "WeirScan" && row.name != "WeirEvents") for_tools.insert(row.key);
  EXPECT_EQ(own, for_tools) << "our own tools also see our APIs, except those between nodes";
  std::set<std::string> features;
  for (const auto& f : answer.supported_features) features.insert(f.name);
  for (const auto& f : answer.finalized_features) EXPECT_TRUE(features.contains(f.name)) << f.name;
}

/// KIP-511: a client that is newer than the broker learns the range from an answer in version 0.
TEST(ApiVersions, ANewerClientIsToldTheRange) {
  NodeWorld w;
  sim::SimNode& machine = w.world.add_node("newer");
  std::optional<Result<Buffer>> body;
  {
    PeerClient client(machine.start_shard());
    client.set_endpoint(1, {sim::SimCluster::host(0), sim::SimCluster::kPort});
    client.send(
        1, replication::Lane::controller, wire::ApiVersionsRequest::kApiKey, 0,
        [](int32_t correlation) {
          wire::Writer out;
          wire::begin_request(out, {wire::ApiVersionsRequest::kApiKey, 99, correlation, "newer"});
          wire::encode(out, from("x", "1"), 4);
          return wire::end_frame(out);
        },
        5s, [&](Result<Buffer> b) { body = std::move(b); });
    ASSERT_TRUE(w.world.run_until([&] { return body.has_value(); }));
    machine.kill();
  }
  ASSERT_TRUE(body->ok());
  const auto answer = wire::decode<wire::ApiVersionsResponse>(**body, 0);
  ASSERT_TRUE(answer.ok());
  EXPECT_EQ(answer->error_code, number(ErrorCode::unsupported_version));
  ASSERT_EQ(answer->api_keys.size(), 1u);
  EXPECT_EQ(answer->api_keys[0], (wire::ApiVersionsResponse::ApiVersion{wire::ApiVersionsRequest::kApiKey, 0, 5}));
}

}  // namespace
}  // namespace weir::broker
