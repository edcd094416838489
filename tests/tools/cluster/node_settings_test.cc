#include "tools/cluster/node_settings.h"

#include <gtest/gtest.h>

namespace weir::cluster {
namespace {

TEST(NodeSettings, WhatSomebodyWroteInTheFileStays) {
  EXPECT_EQ(with_settings("a=1\n# ours\nb=2\na=3\n", {{"a", "4"}, {"c", "5"}}), "a=4\n# ours\nb=2\nc=5\n");
  EXPECT_EQ(with_settings("", {{"a", "1"}, {"a", "2"}}), "a=2\n");
  EXPECT_EQ(with_settings("\xEF\xBB\xBF"
                          "a=1\r\n",
                          {{"a", "x\\y\nb=2"}}),
            "a=x\\\\y\\nb=2\n");
}

TEST(NodeSettings, ANewNodeHasAFileThatItStartsWith) {
  for (int nodes : {1, 3}) {
    Settings settings = settings_of_new_node("/tmp/x", nodes, nodes);
    for (auto& s : listeners_of({.kafka = 100, .http = 200, .controller = 300}, nodes, nodes)) settings.push_back(s);
    const std::string text = with_settings("", settings);
    EXPECT_TRUE(check_properties("f", text));
    EXPECT_NE(text.find("default.replication.factor=" + std::to_string(nodes)), std::string::npos);
  }
}

TEST(NodeSettings, AMistypedKeyIsToldWithTheRightOne) {
  const Status s = check_properties("f", "nun.partitions=3\n");
  ASSERT_EQ(s.code(), ErrorCode::invalid_argument);
  EXPECT_NE(s.error().detail.find("num.partitions"), std::string::npos);
}

TEST(NodeSettings, TheFirstListenerSaysWhetherClientsNeedSettings) {
  EXPECT_TRUE(is_plaintext({}));
  EXPECT_TRUE(is_plaintext({{"listeners", "PLAINTEXT://:1,SSL://:2"}}));
  EXPECT_FALSE(is_plaintext({{"listeners", "SASL_PLAINTEXT://:1"}}));
  EXPECT_FALSE(is_plaintext({{"listeners", "own://:1"}, {"listener.security.protocol.map", "A:PLAINTEXT, OWN:ssl"}}));
  EXPECT_TRUE(is_plaintext({{"listeners", "SSL://:1"}, {"listener.security.protocol.map", "SSL:PLAINTEXT"}}));
}

}  // namespace
}  // namespace weir::cluster
