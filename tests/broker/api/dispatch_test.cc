// What dispatch demands before any guard: a login, and a node that knows the ACLs.
#include "broker/api/dispatch.h"

#include "base/wire/apis.h"
#include "broker/api/handlers.h"
#include "replication/call.h"
#include "tests/broker/node_world.h"

namespace weir::broker {
namespace {

constexpr const char* kPlainUsers =
    "org.apache.kafka.common.security.plain.PlainLoginModule required "
    "username=\"node\" password=\"secret\" user_node=\"secret\";";
constexpr const char* kAuthorizerClass = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";

template <class Request>
BufferChain blank_request(int16_t version, int32_t correlation, const std::string& client_id) {
  Request request;
  if constexpr (std::is_same_v<Request, wire::ProduceRequest>) request.acks = 1;
  if constexpr (std::is_same_v<Request, wire::SaslHandshakeRequest>) request.mechanism = "PLAIN";
  return wire::encode_request(request, version, correlation, client_id);
}

/// "Name vN" for each version of each API in handlers.def to which the node responds on a new connection.
std::set<std::string> apis_with_a_response(NodeWorld& w) {
  constexpr std::pair<int16_t, BufferChain (*)(int16_t, int32_t, const std::string&)> kRows[] = {
#define HANDLER(Name, snake, operation, resource, quota) \
  {wire::Name##Request::kApiKey, &blank_request<wire::Name##Request>},
#include "broker/api/handlers.def"
  };
  static constexpr uint8_t kBadLength[] = {0xff, 0xff, 0xff, 0xff};
  std::set<std::string> names;
  for (const auto& row : kRows) {
    for (int16_t version = served(row.first).min; version <= served(row.first).max; ++version) {
      const auto encode = [&](int32_t correlation) { return row.second(version, correlation, w.client_id); };
      if (w.responds(row.first, version, encode))
        names.insert(fmt::format("{} v{}", wire::find_api(row.first)->name, version));
      w.responds(wire::VoteRequest::kApiKey, 0, [](int32_t) { return BufferChain{Buffer::copy_of(kBadLength)}; });
      w.world.run_for(2s);  // that has closed the connection, and the client is ready for another
    }
  }
  return names;
}

TEST(Dispatch, WithoutSaslEveryBlankRequestGetsAResponse) {
  NodeWorld w;
  w.target = NodeWorld::kFirstController;
  size_t versions = 0;
  for (const wire::ApiRow& row : wire::all_apis()) versions += served(row.key).max - served(row.key).min + 1;
  EXPECT_EQ(apis_with_a_response(w).size(), versions);
}

TEST(Dispatch, BeforeTheLoginOnlyItsOwnRequestsAreServed) {
  NodeWorld w({{"listener.security.protocol.map", "PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT"},
               {"inter.broker.listener.name", "PLAINTEXT"},
               {"sasl.enabled.mechanisms", "PLAIN"},
               {"sasl.mechanism.inter.broker.protocol", "PLAIN"},
               {"sasl.mechanism.controller.protocol", "PLAIN"},
               {"listener.name.plaintext.plain.sasl.jaas.config", kPlainUsers},
               {"listener.name.controller.plain.sasl.jaas.config", kPlainUsers}});
  for (const BrokerId target : {1, NodeWorld::kFirstController}) {
    w.target = target;
    w.client_id = target == 1 ? "client" : replication::kPeerClientId;
    std::set<std::string> apis;
    for (const std::string& name : apis_with_a_response(w)) apis.insert(name.substr(0, name.find(' ')));
    apis.erase("SaslAuthenticate");  // before the handshake, it may get an error
    EXPECT_EQ(apis, (std::set<std::string>{"ApiVersions", "SaslHandshake"})) << target;
  }
}

// KAFKA-13649
TEST(Dispatch, ARequestWaitsForTheAclsInsteadOfBeingDenied) {
  NodeWorld w({{"authorizer.class.name", kAuthorizerClass}, {"allow.everyone.if.no.acl.found", "true"}}, 1, 1);
  w.cluster.kill(0);
  w.cluster.kill(1);
  w.cluster.start(0);
  w.world.run_for(2s);
  std::optional<Result<wire::DescribeQuorumResponse>> response;
  w.send<wire::DescribeQuorumResponse>(wire::DescribeQuorumRequest{{{"__cluster_metadata", {{0}}}}}, 2, w.lane,
                                       [&](Result<wire::DescribeQuorumResponse> r) { response = std::move(r); });
  w.world.run_for(2s);
  EXPECT_FALSE(response.has_value());
  w.cluster.start_all();
  ASSERT_TRUE(w.world.run_until([&] { return response.has_value(); }));
  ASSERT_TRUE(response->ok());
  EXPECT_EQ((*response)->error_code, 0);
}

}  // namespace
}  // namespace weir::broker
