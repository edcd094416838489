#include "broker/security/rights/quota_connections.h"

#include <gtest/gtest.h>

namespace weir::broker {
namespace {

constexpr MonoTime kFirstConnect{1'000'000'000'000};

ConnectionQuotas three_listeners(ConnectionCaps of_node, int32_t per_address = ConnectionCaps::kUnlimited) {
  ConnectionQuotas quotas({}, of_node, per_address);
  quotas.add_listener("A", ListenerUse::clients, {});
  quotas.add_listener("B", ListenerUse::clients, {.open = 1});
  quotas.add_listener("BROKERS", ListenerUse::brokers, {});
  quotas.add_listener("CONTROLLERS", ListenerUse::controllers, {});
  return quotas;
}

std::string refusal(ConnectionQuotas& quotas, const std::string& listener, const std::string& address = "a") {
  const char* by = quotas.admit(listener, address, kFirstConnect).refused_by;
  return by != nullptr ? by : "";
}

TEST(ConnectionQuotas, TheNodesLimitIsForAllListenersOfClientsTogether) {
  ConnectionQuotas quotas = three_listeners({.open = 2});
  EXPECT_EQ(refusal(quotas, "B"), "");
  EXPECT_EQ(refusal(quotas, "B"), "max.connections of the listener");
  EXPECT_EQ(refusal(quotas, "A"), "");
  EXPECT_EQ(refusal(quotas, "A"), "max.connections");
  EXPECT_EQ(refusal(quotas, "BROKERS"), "");
  EXPECT_EQ(refusal(quotas, "CONTROLLERS"), "");
  quotas.release("B", "a");
  EXPECT_EQ(refusal(quotas, "A"), "");
}

TEST(ConnectionQuotas, AnAddressHasItsOverrideOrTheGeneralLimit) {
  ConnectionQuotas quotas = three_listeners({}, 1);
  quotas.set_override("b", 2);
  EXPECT_EQ(refusal(quotas, "A"), "");
  EXPECT_EQ(refusal(quotas, "B"), "max.connections.per.ip");
  EXPECT_EQ(refusal(quotas, "CONTROLLERS"), "");
  for (const char* expected : {"", "", "max.connections.per.ip.overrides"})
    EXPECT_EQ(refusal(quotas, "A", "b"), expected);
  quotas.release("A", "a");
  EXPECT_EQ(refusal(quotas, "A"), "");
}

TEST(ConnectionQuotas, AnAddressOverItsRateIsRefusedAfterADelay) {
  ConnectionQuotas quotas = three_listeners({});
  quotas.set_rates({{"", 2}, {"b", 3}});
  for (const auto& [address, allowed] : {std::pair{"a", 20}, {"b", 30}, {"c", 20}}) {
    int passed = 0;
    for (int i = 0; i < 100; ++i) passed += refusal(quotas, "A", address).empty();
    EXPECT_EQ(passed, allowed) << address;
  }
  const auto verdict = quotas.admit("A", "a", kFirstConnect);
  EXPECT_STREQ(verdict.refused_by, "connection_creation_rate");
  EXPECT_EQ(verdict.delay, 500ms) << "refused ones do not count";
  EXPECT_EQ(quotas.admit("A", "a", kFirstConnect + 11s).refused_by, nullptr);
  quotas.set_rates({});
  EXPECT_EQ(refusal(quotas, "A", "b"), "");
}

TEST(ConnectionQuotas, ConnectionsOverTheNodesRateTakeTurns) {
  ConnectionQuotas quotas = three_listeners({.rate = 10});
  int at_once = 0, served = 0;
  Duration last{0};
  for (int i = 0; i < 1000; ++i) {
    const auto verdict = quotas.admit("A", "a", kFirstConnect);
    if (verdict.refused_by != nullptr) continue;
    EXPECT_GE(verdict.delay, last);
    last = verdict.delay;
    at_once += last == 0s;
    ++served;
  }
  EXPECT_EQ(at_once, 100);
  EXPECT_LE(last, ConnectionQuotas::kWaitMax + 1s);
  EXPECT_GT(served, 300);
  EXPECT_LT(served, 450);
  EXPECT_EQ(quotas.admit("BROKERS", "a", kFirstConnect).delay, 0s);
}

}  // namespace
}  // namespace weir::broker
