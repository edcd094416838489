#include "broker/diagnosis/history/audit_log.h"

#include <gmock/gmock.h>

#include "tests/broker/diagnosis/status/history_world.h"

namespace weir::broker {
namespace {

using testing::HasSubstr;

service::Request action_at(const char* path) {
  return {"POST", path, "", R"({"name":"copy"})", "application/json", "", "HTTP, token", {}, "127.0.0.7"};
}

TEST(AuditLog, EveryNodeHasAnActionAndItsOutcomeOnceItIsAnswered) {
  HistoryWorld w;
  EXPECT_EQ(w.get(0, "/v1/audit"), "{\"actions\":[],\"more\":false,\"complete\":true}\n");
  EXPECT_FALSE(w.cluster.local(0).topic(kAuditTopic));
  EXPECT_EQ(w.call(1, action_at("/v1/metrics")).status, 200);
  EXPECT_EQ(w.call(1, action_at("/v1/refused")).status, 409);
  EXPECT_EQ(w.call(1, action_at("/v1/throws")).status, 500);
  EXPECT_EQ(w.call(1, action_at("/v1/jobs")).status, 200);
  w.cluster.kill(1);
  w.world.run_for(5s);
  const std::string audit = w.get(0, "/v1/audit");
  EXPECT_EQ(w.get(2, "/v1/audit"), audit);
  EXPECT_EQ(HistoryWorld::count(audit, "\"id\""), 3u) << audit;
  EXPECT_THAT(audit, HasSubstr(R"("node":2,"who":"HTTP, token","address":"127.0.0.7","method":"POST",)"
                               R"("path":"/v1/jobs","input":"name=copy","status":200,"error":null)"));
  EXPECT_THAT(audit, HasSubstr(R"("status":409,"error":"taken")"));
  EXPECT_THAT(audit, testing::Not(HasSubstr("hunter2")));
}

TEST(AuditLog, HasDenialsAndFailedLoginsOnceEach) {
  HistoryWorld w;
  auth::Authority& authority = w.cluster.local(1).authority;
  for (int i = 0; i < 1000; ++i) {
    authority.refused({auth::Refusal::Kind::denied, {"User:a\x1b", "10.0.0.1"}, "Read on Topic orders"});
    authority.refused({auth::Refusal::Kind::login, {"User:b", "10.0.0.2"}, "PLAIN: wrong password"});
  }
  w.world.run_for(65s);
  const std::string audit = w.get(0, "/v1/audit");
  EXPECT_EQ(HistoryWorld::count(audit, "\"id\""), 3U) << audit;
  EXPECT_THAT(audit, HasSubstr(R"("who":"User:a\\x1b","address":"10.0.0.1","method":"DENIED",)"
                               R"("path":"Read on Topic orders","input":"","status":403)"));
  EXPECT_THAT(audit, HasSubstr(R"("method":"LOGIN","path":"PLAIN: wrong password","input":"","status":401)"));
  EXPECT_THAT(audit, HasSubstr("1998 more denials"));
}

TEST(AuditLog, TheLastDenialIsWrittenBeforeTheNodeStops) {
  HistoryWorld w;
  bool stopped = false;
  w.cluster.local(1).runtime.post([&] {
    w.cluster.local(1).authority.refused({auth::Refusal::Kind::denied, {"User:a", "10.0.0.1"}, "Read on Topic last"});
    w.audits[1]->stop([&] { stopped = true; });
  });
  ASSERT_TRUE(w.world.run_until([&] { return stopped; }));
  EXPECT_THAT(w.get(0, "/v1/audit"), HasSubstr("Read on Topic last"));
}

TEST(AuditLog, AnActionThatEndsItsNodeIsRecordedWithoutAnOutcome) {
  HistoryWorld w;
  w.send(0, action_at("/v1/endless"));
  ASSERT_TRUE(w.world.run_until([&] { return w.actions_begun == 1; }));
  w.cluster.power_off(0);
  w.world.run_for(15s);
  EXPECT_THAT(w.get(1, "/v1/audit"), HasSubstr(R"("path":"/v1/endless","input":"name=copy","status":null)"));
}

TEST(AuditLog, AnActionRunsWhileTheLogCannotBeWrittenAndIsRecordedOnceLater) {
  for (const bool topic_exists : {false, true}) {
    HistoryWorld w;
    if (topic_exists) w.call(0, action_at("/v1/first"));
    const int survivor = topic_exists ? w.leader(kAuditTopic) : 0, other = (survivor + 1) % 3;
    for (const int step : {1, 2}) w.cluster.kill((survivor + step) % 3);
    EXPECT_EQ(w.call(survivor, action_at("/v1/repair")).status, 200);
    w.world.run_for(40s);
    EXPECT_THAT(w.get(survivor, "/v1/audit"), testing::AllOf(HasSubstr("/v1/repair"), HasSubstr("\"complete\":false")));
    for (const int step : {1, 2}) ASSERT_TRUE(w.cluster.start((survivor + step) % 3));
    w.world.run_for(20s);
    const std::string audit = w.get(other, "/v1/audit");
    EXPECT_EQ(HistoryWorld::count(audit, "/v1/repair"), 1u) << audit;
    EXPECT_THAT(audit, HasSubstr(R"("path":"/v1/repair","input":"name=copy","status":200)"));
  }
}

}  // namespace
}  // namespace weir::broker
