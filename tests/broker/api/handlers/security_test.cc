#include <gtest/gtest.h>

#include "base/wire/messages/describe_acls.h"
#include "base/wire/messages/describe_client_quotas.h"
#include "base/wire/messages/describe_user_scram_credentials.h"
#include "broker/security/first_users.h"
#include "replication/controller/security.h"
#include "tests/broker/node_world.h"

namespace weir::broker {
namespace {

Settings with_anonymous_admin() {
  return {{"authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"},
          {"super.users", "User:ANONYMOUS"}};
}

wire::CreateAclsRequest::AclCreation allow_read(std::string name, int8_t pattern = 3, int8_t type = 2) {
  return {type, std::move(name), pattern, "User:alice", "*", 3, 3};
}

/// The names of the resources whose ACLs apply to the topic.
std::vector<std::string> acls_matching(NodeWorld& w, const std::string& topic) {
  std::vector<std::string> names;
  const wire::DescribeAclsRequest request{2, topic, 2, std::nullopt, std::nullopt, 1, 1};
  for (const auto& resource : w.call<wire::DescribeAclsResponse>(request, 3).resources)
    names.push_back(resource.resource_name);
  return names;
}

TEST(SecurityApis, EachNodeShowsAChangeOfAclsWhenItHasAnswered) {
  NodeWorld w(with_anonymous_admin(), 3);
  for (w.target = 1; w.target <= 3; ++w.target) {
    const wire::CreateAclsRequest create{{allow_read("orders"), allow_read("orders"), allow_read("ord", 4),
                                          allow_read("*"), allow_read("other"), allow_read(auth::kJobs, 3, 4)}};
    for (const auto& result : w.call<wire::CreateAclsResponse>(create, 3).results) EXPECT_EQ(result.error_code, 0);
    EXPECT_EQ(acls_matching(w, "orders"), (std::vector<std::string>{"*", "orders", "ord"}));
    const wire::DeleteAclsRequest::DeleteAclsFilter all{1, std::nullopt, 1, std::nullopt, std::nullopt, 1, 1};
    const auto removed = w.call<wire::DeleteAclsResponse>(wire::DeleteAclsRequest{{all, all}}, 3);
    EXPECT_EQ(removed.filter_results.at(1).matching_acls.size(), 5U);
    EXPECT_EQ(removed.filter_results.at(1).error_message, std::nullopt);
    EXPECT_EQ(removed.filter_results.at(1).matching_acls.at(0).error_message, std::nullopt);
    EXPECT_TRUE(acls_matching(w, "orders").empty());
  }
}

TEST(SecurityApis, AnAclThatCouldNotApplyIsRefusedByItself) {
  NodeWorld w(with_anonymous_admin());
  wire::CreateAclsRequest create{{allow_read(""), allow_read("t", 2), allow_read("mine", 3, 4), allow_read("t", 3, 99),
                                  allow_read(std::string(2000, 't')), allow_read("t"), allow_read("good")}};
  create.creations[5].principal = "alice";
  const auto results = w.call<wire::CreateAclsResponse>(create, 3).results;
  for (size_t i = 0; i < 6; ++i) EXPECT_EQ(results.at(i).error_code, number(ErrorCode::invalid_request)) << i;
  EXPECT_EQ(w.node().services().image().acls->size(), 1U);
}

TEST(SecurityApis, AclsNeedAnAuthorizer) {
  NodeWorld w;
  EXPECT_EQ(w.call<wire::CreateAclsResponse>(wire::CreateAclsRequest{{allow_read("t")}}, 3).results.at(0).error_code,
            number(ErrorCode::security_disabled));
}

TEST(SecurityApis, DefaultQuotasCanBeSetAndRemoved) {  // KAFKA-9980
  NodeWorld w({}, 3);
  w.target = 2;
  const auto alter = [&](const char* key, double value, bool remove = false) {
    const wire::AlterClientQuotasRequest request{{{{{"user", std::nullopt}}, {{key, value, remove}}}}};
    return w.call<wire::AlterClientQuotasResponse>(request, 1).entries.at(0).error_code;
  };
  const auto defaults = [&] {
    const wire::DescribeClientQuotasRequest request{{{"user", 1, std::nullopt}}, true};
    return w.call<wire::DescribeClientQuotasResponse>(request, 1)
        .entries.value_or(decltype(wire::DescribeClientQuotasResponse::entries)::value_type());
  };
  for (const double bad : {0.0, -1.0, 1.5, 1e30, std::nan("")})
    EXPECT_EQ(alter(auth::kProducerByteRate, bad), number(ErrorCode::invalid_request)) << bad;
  EXPECT_EQ(alter(auth::kConnectionCreationRate, 1), number(ErrorCode::invalid_request));
  EXPECT_EQ(alter(auth::kProducerByteRate, 1e6), 0);
  EXPECT_EQ(defaults().at(0).values.at(0).value, 1e6);
  EXPECT_EQ(alter(auth::kProducerByteRate, 0, true), 0);
  EXPECT_TRUE(defaults().empty());
}

std::vector<std::string> users_of(NodeWorld& w) {
  std::vector<std::string> names;
  const wire::DescribeUserScramCredentialsRequest all;
  for (const auto& user : w.call<wire::DescribeUserScramCredentialsResponse>(all, 0).results)
    names.push_back(user.user + " " + std::to_string(user.credential_infos.size()));
  return names;
}

TEST(FirstUsers, ReachAClusterWithoutUsersFromAnyNodeAndOnlyOnce) {  // KAFKA-17636
  NodeWorld w({}, 3);
  const auto start_with = [&](const std::vector<const char*>& texts) {
    std::vector<FirstUser> users(texts.size());
    std::ranges::transform(texts, users.begin(), [](const char* text) { return *parse_first_user(text); });
    Services& node = w.node().services();
    EXPECT_TRUE(write_first_users(node.runtime.disk(), sim::SimCluster::kLogDir, users).ok());
    w.restart();
  };
  start_with({"SCRAM-SHA-256=[name=admin,password=a]", "SCRAM-SHA-512=[name=admin,password=a]",
              "SCRAM-SHA-256=[name=bob,password=b]"});
  EXPECT_EQ(users_of(w), (std::vector<std::string>{"admin 2", "bob 1"}));
  const wire::AlterUserScramCredentialsRequest remove{{{"bob", 1}}, {}};
  EXPECT_EQ(w.call<wire::AlterUserScramCredentialsResponse>(remove, 0).results.at(0).error_code, 0);
  start_with({"SCRAM-SHA-256=[name=bob,password=b]"});
  EXPECT_EQ(users_of(w), std::vector<std::string>{"admin 2"});
  EXPECT_TRUE(read_first_users(w.node().services().runtime.disk(), sim::SimCluster::kLogDir)->empty());
}

TEST(FirstUsers, TakeKafkasFormAndNeverQuoteIt) {
  const auto user = parse_first_user(
      R"( SCRAM-SHA-512=[password="a,b=c",name="al ice",iterations=8192,salt=c2FsdA==] )");
  ASSERT_TRUE(user.ok());
  EXPECT_EQ(user->name, "al ice");
  EXPECT_EQ(as_string(user->salted_password), auth::salted_password(auth::Scram::sha512, "a,b=c", "salt", 8192));
  for (const char* bad : {"hunter2", "PLAIN=[name=a,password=hunter2]", "SCRAM-SHA-256=[name=a,password=x,hunter2]",
                          "SCRAM-SHA-256=[name=a,hunter2=x]", "SCRAM-SHA-256=[password=hunter2]", "SCRAM-SHA-256=[]",
                          "SCRAM-SHA-256=[name=a,password=hunter2,iterations=1]", "SCRAM-SHA-256=[name=\"]"}) {
    const auto refused = parse_first_user(bad);
    ASSERT_FALSE(refused.ok()) << bad;
    EXPECT_EQ(refused.error().detail.find("hunter2"), std::string::npos);
  }
}

}  // namespace
}  // namespace weir::broker
