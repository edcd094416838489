#include "broker/security/auth/login_checks.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>

#include "base/auth/sasl_client.h"
#include "broker/security/auth/http_logins.h"
#include "broker/security/auth/login_trial.h"
#include "broker/security/auth/sasl_server.h"
#include "broker/security/rights/node_authority.h"
#include "tests/broker/security/auth/signer.h"
#include "tests/sim/sim_runtime.h"

namespace weir::broker {
namespace {

using ::testing::HasSubstr;
using StepKind = SaslServer::Step::Kind;

struct LoginChecksTest : ::testing::Test {
  ~LoginChecksTest() override { std::remove(keys_file.c_str()); }

  /// Each has a password for SCRAM-SHA-512.
  void set_users(const config::Values& passwords) {
    auth::UserTable users;
    for (const auto& [user, password] : passwords) {
      const auto hash = auth::Scram::sha512;
      users[user][hash] = auth::scram_credential(hash, auth::salted_password(hash, password, "salt", 4096), "salt",
                                                 4096);
    }
    checks.set_users(std::make_shared<const auth::UserTable>(std::move(users)));
  }

  SaslServer::Step step(SaslServer& server, const std::string& message) {
    std::optional<SaslServer::Step> next;
    server.step(message, [&](const SaslServer::Step& s) { next = s; });
    CHECK(world.run_until([&] { return next.has_value(); }), "each step has an end");
    return *next;
  }

  /// The server's last step.
  SaslServer::Step log_in(const Realm& realm, const std::string& user, const std::string& password) {
    const auto client = auth::SaslClient::from(
        {{"sasl.mechanism", realm.mechanism}, {"sasl.username", user}, {"sasl.password", password}});
    const auto exchange = (*client)->begin().value();
    const auto server = std::make_shared<SaslServer>(checks, realm, "host", false);
    SaslServer::Step last{StepKind::challenge};
    while (last.kind == StepKind::challenge) last = step(*server, *exchange->step(last.message).value());
    if (last.kind == StepKind::accepted) {
      EXPECT_EQ(exchange->step(last.message).value(), std::nullopt);
    }
    return last;
  }

  void publish(const Signer& signer) const { std::ofstream(keys_file) << signer.jwks(); }
  std::string token_of(const Signer& signer, int64_t seconds = 7200) const {
    return signer.token(fmt::format(R"({{"sub":"alice","exp":{}}})", runtime.wall_now() / 1000 + seconds));
  }
  bool accepts_token_of(const Signer& signer) {
    const auto server = std::make_shared<SaslServer>(checks, bearer, "host", false);
    return step(*server, "n,,\1auth=Bearer " + token_of(signer) + "\1\1").kind == StepKind::accepted;
  }

  sim::SimWorld world{1, {.jitter = false}};
  io::Runtime& runtime = world.add_node("node").start_shard();
  const std::string keys_file = ::testing::TempDir() + "weir-keys-" + std::to_string(::getpid());
  const Realm plain{.mechanism = "PLAIN", .passwords = {{"fixed", "f"}}};
  const Realm controller{.mechanism = "PLAIN", .for_clients = false, .passwords = {{"voter", "v"}}};
  const Realm scram{.mechanism = "SCRAM-SHA-512", .scram = auth::Scram::sha512, .passwords = {{"node", "n"}}};
  const Realm bearer{
      .mechanism = "OAUTHBEARER", .claims = {.skew_ms = 30'000}, .keys = {"file:" + keys_file, "", 3600s}};
  LoginChecks checks{runtime};
};

TEST_F(LoginChecksTest, PlainTakesScramUsersExceptOnAController) {
  set_users({{"alice", "a"}});
  EXPECT_EQ(log_in(plain, "fixed", "f").kind, StepKind::accepted);
  EXPECT_EQ(log_in(plain, "alice", "a").kind, StepKind::accepted);
  EXPECT_EQ(log_in(plain, "alice", "f").kind, StepKind::refused);
  EXPECT_EQ(log_in(controller, "alice", "a").kind, StepKind::refused);
  set_users({{"alice", "b"}});
  EXPECT_EQ(log_in(plain, "alice", "a").kind, StepKind::refused) << "the old password is no longer remembered";
  EXPECT_EQ(log_in(plain, "alice", "b").kind, StepKind::accepted);
}

TEST_F(LoginChecksTest, AnUnknownUserLooksLikeAWrongPassword) {
  set_users({{"alice", "a"}});
  for (const Realm* realm : {&plain, &scram}) {
    const auto wrong = log_in(*realm, "alice", "x"), unknown = log_in(*realm, "nobody", "x");
    EXPECT_EQ(unknown.kind, StepKind::refused);
    EXPECT_EQ(unknown.message, wrong.message);
    EXPECT_EQ(wrong.verdict.reason, "wrong password");
    EXPECT_EQ(unknown.verdict.reason, "unknown user");
  }
  const auto salt = [&](const std::string& user) {
    const auto challenge = step(*std::make_shared<SaslServer>(checks, scram, "host", false), "n,,n=" + user + ",r=x");
    return challenge.message.substr(challenge.message.find(",s="));
  };
  EXPECT_EQ(salt("nobody"), salt("nobody"));
  EXPECT_NE(salt("nobody"), salt("another"));
  LoginChecks other_node(runtime);
  other_node.set_users(checks.users());
  EXPECT_EQ(other_node.decoy_for("nobody", auth::Scram::sha512), checks.decoy_for("nobody", auth::Scram::sha512));
}

TEST_F(LoginChecksTest, DuringTheStartOnlyTheSettingsAreKnownAndOthersWait) {
  EXPECT_EQ(log_in(scram, "node", "n").kind, StepKind::accepted);
  EXPECT_EQ(log_in(scram, "node", "x").kind, StepKind::refused);
  EXPECT_EQ(log_in(plain, "fixed", "f").kind, StepKind::accepted);
  EXPECT_EQ(log_in(scram, "alice", "a").kind, StepKind::undecided);
  EXPECT_EQ(log_in(plain, "alice", "a").kind, StepKind::undecided);
  io::Timer ready([&] { set_users({{"alice", "a"}, {"node", "newer"}}); });
  runtime.arm_in(ready, 2s);
  EXPECT_EQ(log_in(scram, "alice", "a").kind, StepKind::accepted);
  EXPECT_EQ(log_in(scram, "node", "n").kind, StepKind::accepted);
  EXPECT_EQ(log_in(scram, "node", "newer").kind, StepKind::accepted);
}

TEST_F(LoginChecksTest, AUserWhoIsDeletedDuringALoginIsRefused) {
  set_users({{"alice", "a"}});
  std::optional<LoginVerdict> verdict;
  checks.check_password(plain, "alice", "a", "host", [&](LoginVerdict v) { verdict = std::move(v); });
  set_users({});
  ASSERT_TRUE(world.run_until([&] { return verdict.has_value(); }));
  EXPECT_EQ(verdict->code, ErrorCode::sasl_authentication_failed);
}

TEST_F(LoginChecksTest, AFloodFromOneHostIsBoundedAndOthersGetTheirTurn) {
  FairWork work(runtime);
  std::vector<std::string> ended;
  const auto add = [&](const std::string& host) {
    return work.add(
        host, [] { return [] {}; }, [&ended, host] { ended.push_back(host); });
  };
  size_t taken = 0;
  while (add("flood")) ++taken;
  EXPECT_EQ(taken, FairWork::kWaitingPerHostMax + 1);
  ASSERT_TRUE(add("other"));
  ASSERT_TRUE(world.run_until([&] { return ended.size() == taken + 1; }));
  EXPECT_EQ(ended[1], "other");
}

TEST_F(LoginChecksTest, ARefusedTokenGetsTheErrorRound) {
  const Signer signer("ES256", "k");
  publish(signer);
  ASSERT_TRUE(checks.add(bearer));
  const auto server = std::make_shared<SaslServer>(checks, bearer, "host", false);
  const auto challenge = step(*server, "n,,\1auth=Bearer " + token_of(signer, -60) + "\1\1");
  EXPECT_EQ(challenge.message, R"({"status":"invalid_token"})");
  EXPECT_EQ(challenge.verdict.code, ErrorCode::sasl_authentication_failed);
  const auto end = step(*server, "n,,\1auth=Bearer " + token_of(signer) + "\1\1");
  EXPECT_EQ(end.kind, StepKind::refused);
  EXPECT_THAT(end.message, HasSubstr("it has expired"));
  const auto other = std::make_shared<SaslServer>(checks, bearer, "host", false);
  EXPECT_EQ(step(*other, "n,a=admin,\1auth=Bearer " + token_of(signer) + "\1\1").kind, StepKind::refused);
}

TEST_F(LoginChecksTest, KeysAreFetchedForUnknownOnesUpToALimitAndFromTimeToTime) {
  const Signer first("ES256", "1"), second("ES256", "2"), third("ES256", "3");
  publish(first);
  ASSERT_TRUE(checks.add(bearer));
  publish(second);
  EXPECT_TRUE(accepts_token_of(second));
  for (int i = 1; i < IssuerKeys::kFetchesAtOnce; ++i) EXPECT_FALSE(accepts_token_of(first));
  publish(third);
  EXPECT_FALSE(accepts_token_of(third));
  world.run_for(IssuerKeys::kFetchPause);
  EXPECT_TRUE(accepts_token_of(third));
  std::ofstream(keys_file) << "broken";
  world.run_for(bearer.keys.refresh + 1s);
  EXPECT_TRUE(accepts_token_of(third));
  publish(first);
  world.run_for(70s);
  EXPECT_FALSE(accepts_token_of(third));
}

TEST_F(LoginChecksTest, HttpTakesTheUsersAndTokensOfClients) {
  config::Warnings warnings;
  NodeAuthority authority(Authorizer::from(config::make_broker_config({}, warnings).value()).value());
  HttpLogins http(
      runtime, checks, authority, [](Duration, const auto& task) { task(); }, 0s);
  const Signer signer("ES256", "k");
  publish(signer);
  ASSERT_TRUE(checks.add(bearer));
  const Realm unsigned_tokens{.mechanism = "OAUTHBEARER"};
  for (const Realm* realm : {&controller, &unsigned_tokens}) http.add(*realm);
  EXPECT_FALSE(http.takes_passwords() || http.takes_tokens());
  for (const Realm* realm : {&scram, &plain, &bearer}) http.add(*realm);
  const auto check = [&](const std::string& user, const std::string& secret) {
    std::optional<Result<auth::Login>> result;
    const auto done = [&](Result<auth::Login> login) { result = std::move(login); };
    user.empty() ? http.check_token(secret, "host", done) : http.check_password(user, secret, "host", done);
    CHECK(world.run_until([&] { return result.has_value(); }), "each check has an end");
    return *result;
  };
  EXPECT_EQ(check("alice", "a").code(), ErrorCode::broker_not_available);
  set_users({{"alice", "a"}});
  const auth::Login alice = check("alice", "a").value(), fixed = check("fixed", "f").value();
  const auth::Login token = check("", token_of(signer)).value();
  EXPECT_EQ(alice.who, (auth::Identity{"User:alice", "host"}));
  EXPECT_EQ(check("voter", "v").error().detail, check("alice", "x").error().detail);
  EXPECT_EQ(check("", token_of(signer, -5)).code(), ErrorCode::sasl_authentication_failed);
  EXPECT_EQ(authority.failed_logins(), 3U);
  const WallMillis now = runtime.wall_now();
  EXPECT_TRUE(http.holds(alice, now) && http.holds(fixed, now) && http.holds(token, now));
  EXPECT_FALSE(http.holds(token, *token.expires_ms));
  set_users({{"alice", "b"}});
  EXPECT_FALSE(http.holds(alice, now));
  set_users({});
  EXPECT_FALSE(http.holds(alice, now));
  EXPECT_TRUE(http.holds(fixed, now));
}

TEST_F(LoginChecksTest, AnUnknownUserHasTheSaltAndIterationsOfARealOne) {
  for (const std::string& salt : {std::string("1x2y3z1x2y3z1x2y3z1x2y3z1"), std::string(100, '\xff')}) {
    auth::UserTable users;
    users["alice"][auth::Scram::sha256] = {salt, "stored", "server", 8192};
    checks.set_users(std::make_shared<const auth::UserTable>(std::move(users)));
    const auth::ScramCredential decoy = checks.decoy_for("nobody", auth::Scram::sha256);
    EXPECT_EQ(decoy.iterations, 8192);
    EXPECT_EQ(decoy.salt.size(), salt.size());
    EXPECT_NE(decoy.salt, salt);
    EXPECT_EQ(std::ranges::all_of(decoy.salt, [](char c) { return c >= '0' && c <= 'z'; }), salt[0] == '1');
  }
}

TEST_F(LoginChecksTest, ARightPasswordDoesNotStandOutAmongGuesses) {
  set_users({{"alice", "a"}});
  for (const std::string user : {"alice", "fixed"}) {
    const std::string right = user.substr(0, 1);
    ASSERT_EQ(log_in(plain, user, right).kind, StepKind::accepted);
    std::vector<LoginVerdict> all;
    for (int i = 0; i < 200; ++i)
      checks.check_password(plain, user, i % 100 == 20 ? right : "x", "host", [&](const auto& v) { all.push_back(v); });
    ASSERT_TRUE(world.run_until([&] { return all.size() == 200; }));
    EXPECT_EQ(all[20].code, ErrorCode::none);
    EXPECT_GT(all[20].wait, 5s);
    EXPECT_EQ(all[120].code, ErrorCode::limit_reached);
  }
  EXPECT_EQ(checks.slowed_host(), "host");
}

TEST_F(LoginChecksTest, GuessesWithScramSlowDownToo) {
  set_users({{"alice", "a"}});
  int verdicts = 0;
  while (verdicts < 100 && log_in(scram, "alice", "x").kind == StepKind::refused) ++verdicts;
  EXPECT_LT(verdicts, 40);
  EXPECT_EQ(log_in(scram, "alice", "a").kind, StepKind::undecided);
  world.run_for(61s);
  EXPECT_EQ(log_in(scram, "alice", "a").kind, StepKind::accepted);
  EXPECT_EQ(checks.slowed_host(), "");
}

TEST_F(LoginChecksTest, ANodeTriesItsOwnLogin) {
  const SaslSettings listener{{controller, scram}};
  io::BackgroundWork work(runtime);
  const auto reason = [&](const char* mechanism, const char* user, const char* password) {
    std::optional<LoginVerdict> verdict;
    try_login(
        auth::SaslClient::from({{"sasl.mechanism", mechanism}, {"sasl.username", user}, {"sasl.password", password}})
            .value(),
        listener, checks, work, [&](const LoginVerdict& v) { verdict = v; });
    CHECK(world.run_until([&] { return verdict.has_value(); }), "each trial has an end");
    return verdict->reason;
  };
  EXPECT_EQ(reason("SCRAM-SHA-512", "node", "n"), "");
  EXPECT_EQ(reason("PLAIN", "voter", "v"), "");
  EXPECT_EQ(reason("PLAIN", "node", "n"), "unknown user");
  EXPECT_THAT(reason("SCRAM-SHA-256", "node", "n"), HasSubstr("sasl.enabled.mechanisms"));
}

}  // namespace
}  // namespace weir::broker
