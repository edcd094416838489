#include "replication/controller/security.h"

#include <gtest/gtest.h>

namespace weir::replication {
namespace {

TEST(AclRanges, AreRefusedUntilEveryNodeKnowsThem) {
  ClusterVersion version(MetadataImage{}, {});
  version.nodes = {{1, kLevel0_3}, {2, kLevel0_2}};
  wire::CreateAclsRequest request;
  request.creations.emplace_back().host = "10.0.0.1";
  EXPECT_TRUE(check_ranges_known(version, request).ok());
  request.creations.emplace_back().host = "10.0.0.0/8";
  const Status refused = check_ranges_known(version, request);
  ASSERT_EQ(refused.code(), ErrorCode::unsupported_version);
  EXPECT_TRUE(refused.error().detail.starts_with("Node 2 "));
  version.nodes[2] = version.finalized = kLevel0_3;
  EXPECT_TRUE(check_ranges_known(version, request).ok());
}

}  // namespace
}  // namespace weir::replication
