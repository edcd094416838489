#include "base/service/routes.h"

#include <gtest/gtest.h>

#include "tests/base/service/listed_rights.h"

namespace weir::service {
namespace {

TEST(ErrorReply, ADenialNamesTheUserAndTheRight) {
  ListedRights acls;
  const auth::Rights rights(acls, {"User:CN=a b"});
  const Error denial = rights.require(auth::Operation::read, auth::ResourceType::group, "x lacks y").error();
  for (const Reply& reply : {error_reply(denial), error_reply(403, "c", "FROM_KAFKA (30): " + denial.detail)})
    EXPECT_TRUE(reply.body.ends_with(R"("user":"User:CN=a b","right":"Read on Group x lacks y"}})"
                                     "\n"))
        << reply.body;
  const Status for_nodes = rights.require(auth::Operation::cluster_action, auth::ResourceType::cluster, auth::kCluster);
  for (const Reply& reply :
       {error_reply(for_nodes.error()), error_reply(400, "c", denial.detail), error_reply(403, "c", "")})
    EXPECT_EQ(reply.body.find(R"("right")"), std::string::npos) << reply.body;
}

}  // namespace
}  // namespace weir::service
