// These tests check which users may read a database.
#include "tests/processor/monitor/host/owner_world.h"

namespace weir::processor::monitor {
namespace {

/// No test gets as far as a connection.
std::string database_table(const std::string& login) {
  return "CREATE TABLE d (k STRING) WITH ('connector'='jdbc','table-name'='t','url'='jdbc:mysql://127.0.0.1:1/x'," +
         login + ");";
}
constexpr const char* kIdleJob =
    "CREATE TABLE i (k STRING) WITH ('connector'='kafka','topic'='open','format'='json');"
    "CREATE TABLE o (k STRING) WITH ('connector'='kafka','topic'='new','format'='json'); INSERT INTO o SELECT k FROM ";

TEST(DatabaseRights, ReadingNeedsWhatWritingNeeds) {
  for (const std::string right : {auth::kNetwork, auth::kSecrets}) {
    OwnerWorld w;
    w.allow_all("bob");
    w.deny("bob", right);
    const std::string table = database_table("'password-file'='f'");
    for (const service::Reply& reply :
         {w.select("bob", table + "SELECT * FROM d"), w.submit("bob", {table + kIdleJob + "d"})})
      EXPECT_NE(reply.body.find("lacks Alter on Cluster " + right), std::string::npos) << reply.body;
  }
}

testing::AssertionResult says(const service::Reply& reply, const std::string& part) {
  return (reply.body.find(part) != std::string::npos ? testing::AssertionSuccess() : testing::AssertionFailure())
         << reply.body;
}

TEST(DatabaseRights, AQueryThatLeavesTheClusterRunsOnlyAsAnAction) {
  OwnerWorld w;
  const service::Reply reply = w.select("admin", database_table("'password'='s3cret'") + "SELECT * FROM d");
  EXPECT_EQ(reply.status, 403);
  EXPECT_EQ(reply.action, "the address `jdbc:mysql://127.0.0.1:1`");
}

TEST(DatabaseRights, AnotherUsersTableIsDescribedButNeverConnects) {
  OwnerWorld w;
  w.allow_all("bob");
  const std::string more =
      "CREATE TABLE state_ttl WITH ('table-name'='u') LIKE d; CREATE VIEW v AS SELECT k FROM state_ttl;"
      "CREATE TABLE f (k STRING) WITH ('connector'='filesystem','path'='/etc/hosts','format'='csv');"
      "CREATE TABLE r (k STRING) WITH ('connector'='kafka','topic'='open','format'='avro-confluent',"
      "'avro-confluent.url'='http://127.0.0.1:1');";
  const std::string idle = std::string(kIdleJob) + "(SELECT /*+ NOTE(WITH (x)) */ k FROM i)";
  ASSERT_EQ(w.submit("bob", {database_table("'password-file'='f'") + more + idle}).status, 201);
  for (const std::string name : {"d", "state_ttl", "v", "f", "r"}) {
    const service::Reply reply = w.select("admin", "SELECT * FROM " + name);
    EXPECT_TRUE(says(reply, "`" + name + "` comes from a job of User:bob, and uses the"));
    EXPECT_EQ(reply.action, "");
    EXPECT_TRUE(says(w.select("admin", "DESCRIBE " + name), R"("column":"k")"));
  }
  EXPECT_TRUE(says(w.select("admin", "CREATE TABLE mine LIKE d; SELECT * FROM mine"), "comes from a job of User:bob"));
  EXPECT_NE(w.select("bob", "SELECT * FROM v").action, "");
  EXPECT_EQ(w.select("admin", "SELECT * FROM i").status, 200);
}

TEST(DatabaseRights, AShownScriptGetsItsPasswordsBackForItsOwnerAlone) {
  OwnerWorld w;
  for (const char* user : {"ann", "bob"}) w.allow_all(user);
  const auto script = [](const std::string& login) { return database_table(login) + kIdleJob + "i"; };
  ASSERT_EQ(w.submit("ann", {script("'password'='s3cret'"), "j"}).status, 201);
  ASSERT_EQ(w.call("ann", "DELETE", "/v1/jobs/j").status, 200);
  w.world.run_for(150s);  // the log shrinks
  w.cluster.kill(0);
  ASSERT_TRUE(w.cluster.start(0));
  w.world.run_for(10s);
  EXPECT_TRUE(says(w.submit("bob", {script("'password'='***'"), "j"}), "stands for a secret"));
  EXPECT_TRUE(says(w.submit("ann", {script("'password'='***','username'='other'"), "j"}), "stands for a secret"));
  EXPECT_EQ(w.submit("ann", {script("'password'='***'") + " WHERE k > ''", "j"}).status, 201);
  EXPECT_EQ(w.submit("admin", {script("'password'='***'"), "other"}).status, 201);
  EXPECT_EQ(w.get("admin", "/v1/job-details?scripts=true").find("s3cret"), std::string::npos);
}

}  // namespace
}  // namespace weir::processor::monitor
