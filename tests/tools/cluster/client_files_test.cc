#include "tools/cluster/client_files.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "tools/admin/client/security.h"

namespace weir::cluster {
namespace {

TEST(ClientFiles, AnyNameComesBackFromAFileInAscii) {
  const std::string name = "a\"b\\c; é€😀";
  const std::string text = java_properties({{"security.protocol", "SASL_PLAINTEXT"},
                                            {"sasl.mechanism", "SCRAM-SHA-256"},
                                            {"sasl.jaas.config", scram_login(name, name)}});
  EXPECT_TRUE(std::ranges::all_of(text, [](unsigned char c) { return c < 128; })) << text;
  const auto config = client::CommandConfig::parse(text, "f");
  ASSERT_TRUE(config) << config.error().detail;
  EXPECT_EQ(config->security->sasl->user(), name);
}

TEST(ClientFiles, NewPasswordsDiffer) {
  EXPECT_EQ(new_password().size(), 24U);
  EXPECT_NE(new_password(), new_password());
}

}  // namespace
}  // namespace weir::cluster
