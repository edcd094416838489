#include "broker/setup/roles.h"

#include <gtest/gtest.h>

#include "broker/setup/log_dir.h"

namespace weir::broker {
namespace {

/// The refusal or the warning for node 1, or "".
std::string said_about_roles(const char* roles, const char* voters, const char* bootstrap_servers = "") {
  config::Warnings warnings;
  const auto config = config::make_broker_config({{"node.id", "1"},
                                                  {"process.roles", roles},
                                                  {"controller.quorum.voters", voters},
                                                  {"controller.quorum.bootstrap.servers", bootstrap_servers}},
                                                 warnings);
  std::vector<replication::Voter> parsed;
  for (const std::string& text : config->controller_quorum_voters) parsed.push_back(*parse_voter(text));
  const Status s = check_roles(*config, parsed, warnings);
  return !s ? "refused: " + s.error().detail : warnings.empty() ? "" : warnings[0];
}

TEST(Roles, ABrokerNeedsControllersAndIsNoneOfThem) {
  EXPECT_EQ(said_about_roles("broker", "9@a:9093"), "");
  EXPECT_EQ(said_about_roles("broker", "", "a:9093"), "");
  EXPECT_TRUE(said_about_roles("broker", "1@a:9093").starts_with("refused: process.roles is broker, but node.id 1"));
  EXPECT_TRUE(said_about_roles("broker", "").starts_with("refused: process.roles is broker, but no controller"));
}

TEST(Roles, AControllerMayBeAloneOrWaitToBeAdded) {
  EXPECT_EQ(said_about_roles("broker,controller", ""), "");
  EXPECT_EQ(said_about_roles("controller", "1@a:9093,2@b:9093"), "");
  EXPECT_TRUE(said_about_roles("controller", "2@b:9093").starts_with("process.roles has controller, but node.id 1"));
}

TEST(Roles, VotersDiffer) {
  EXPECT_NE(said_about_roles("controller", "1@a:9093,1@b:9093").find("the same id"), std::string::npos);
  EXPECT_NE(said_about_roles("controller", "1@a:9093,2@a:9093").find("the same address"), std::string::npos);
}

}  // namespace
}  // namespace weir::broker
