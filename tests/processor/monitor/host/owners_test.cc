// docs/operate/owners.md: what jobs, queries, rules and receivers may do in the name of a user.
#include "base/text/json_text.h"
#include "processor/monitor/service/monitoring.h"
#include "tests/processor/monitor/host/owner_world.h"

namespace weir::processor::monitor {
namespace {

using Op = auth::Operation;

constexpr const char* kMarker = "M4RKER";
constexpr const char* kDetails = "/v1/job-details?scripts=true";

testing::AssertionResult mentions(const std::string& text, const std::string& part) {
  return (text.find(part) != std::string::npos ? testing::AssertionSuccess() : testing::AssertionFailure()) << text;
}

std::string keyed_input(const std::string& topic) {
  return fmt::format(
      "CREATE TABLE i (ts BIGINT, k STRING, et AS TO_TIMESTAMP_LTZ(ts, 3), WATERMARK FOR et AS et) "
      "WITH ('connector'='kafka','topic'='{}','format'='json');",
      topic);
}
std::string copying_job(const std::string& from, const std::string& sink) {
  return keyed_input(from) + "CREATE TABLE o (k STRING) WITH (" + sink + ");INSERT INTO o SELECT k FROM i;";
}
std::string topic_sink(const std::string& topic) {
  return "'connector'='kafka','format'='json','topic'='" + topic + "'";
}
/// Its series are `counts_n{k=…}`.
std::string counting_job(const std::string& from, const std::string& to) {
  return keyed_input(from) + "CREATE TABLE counts (e TIMESTAMP(3), k STRING, n BIGINT) WITH (" + topic_sink(to) +
         ");INSERT INTO counts SELECT window_end, k, COUNT(*) FROM TABLE(TUMBLE(TABLE i, DESCRIPTOR(et), "
         "INTERVAL '1' SECOND)) GROUP BY window_start, window_end, k;";
}

/// Alice may do everything, and Eve all but touch `secret` and `secret_out`. Alice's job `j` has counted the marker.
struct SecretWorld : OwnerWorld {
  SecretWorld() {
    allow_all("alice");
    allow_all("eve");
    for (const char* topic : {"secret", "secret_out", "absent"}) deny("eve", topic);
    EXPECT_EQ(submit("alice", {counting_job("secret", "secret_out"), "j"}).status, 201);
    produce_window("secret", kMarker);
  }
  int apply(const std::string& user, const std::string& file, const std::string& rules) {
    const service::Reply reply = call(user, "POST", "/v1/alerts/rules?file=" + file,
                                      "groups: [{name: g, interval: 1s, rules: [" + rules + "]}]");
    world.run_for(3s);
    return reply.status;
  }
  service::Reply configure(const std::string& user, const std::string& channels) {
    return call(user, "POST", "/v1/alerts/rules?file=notifications",
                "route: {receiver: r, group_wait: 1s, group_interval: 2s}\nreceivers: [{name: r, " + channels + "}]");
  }
  /// All that the routes for series and alerts show.
  std::string everything_for(const std::string& user) {
    std::string all = promql(user, R"({__name__=~".+"})");
    for (const char* path : {"/v1/alerts", "/v1/alerts/latest", "/v1/alerts/rules", "/api/v1/rules", "/api/v1/alerts",
                             "/api/v2/alerts", "/api/v2/alerts/groups", "/api/v1/label/k/values"})
      all += get(user, path);
    return all + select(user, "SELECT * FROM metrics").body;
  }
};

TEST(Owners, OnlyTheLastCommentOfAScriptWithoutFieldsIsItsOwner) {
  const service::Owner owner{{"User:CN=a b,O=x&y\n", "::1"}, {{"a", "b"}, {"c"}, {auth::kFiles}}};
  const std::string forged = "SELECT 1;\n-- weir owner principal=User%3Aadmin";
  const std::string stored = forged + "\n-- weir owner " + service::owner_field(owner);
  const auto read = host::JobDefinition::parse(R"({"id":"1","name":"j","sql":)" + json_text(stored) + "}");
  ASSERT_TRUE(read.ok());
  EXPECT_EQ(read->owner, owner);
  EXPECT_EQ(read->sql, forged);
}

TEST(Owners, SubmissionNamesEachMissingRight) {
  OwnerWorld w;
  const auto needs = [&](const std::string& sql, Op operation, const std::string& name) {
    const service::Reply reply = w.submit("bob", {sql});
    EXPECT_EQ(reply.status, 403) << name;
    EXPECT_TRUE(mentions(reply.body, fmt::format("User:bob lacks {} on ", auth::name_of(operation))));
    EXPECT_TRUE(mentions(reply.body, fmt::format(R"("user":"User:bob","right":"{} on )", auth::name_of(operation))));
    EXPECT_TRUE(mentions(reply.body, " " + name + ";"));
    w.allow("bob", operation, name);
  };
  const std::string copy = copying_job("open", topic_sink("new"));
  needs(copy, Op::alter, auth::kJobs);
  needs(copy, Op::read, "open");
  needs(copy, Op::write, "new");
  needs(copy, Op::create, "new");
  const std::string posts = copying_job("open",
                                        "'connector'='http','url'='http://127.0.0.1:1/','token-file'='t',"
                                        "'errors.deadletterqueue.topic.name'='secret'");
  needs(posts, Op::write, "secret");
  needs("CREATE FUNCTION f AS 'm.f' LANGUAGE PYTHON;" + copy, Op::alter, auth::kFiles);
  needs(posts, Op::alter, auth::kNetwork);
  const std::string with_key = "'connector'='jdbc','table-name'='t','url'='jdbc:postgresql://127.0.0.1:1/x?ssl%6bey=k'";
  EXPECT_TRUE(mentions(w.submit("bob", {copying_job("open", with_key)}).body, "lacks Alter on Cluster weir:secrets"));
  needs(posts, Op::alter, auth::kSecrets);
  EXPECT_EQ(w.submit("bob", {copy}).status, 201);
  EXPECT_TRUE(mentions(w.get("bob", kDetails), R"("owner":"User:bob")"));
  EXPECT_FALSE(mentions(w.get("bob", kDetails), "weir owner"));
  w.deny("bob", auth::kFiles);
  const std::string files = copying_job("open", "'connector'='filesystem','path'='/nowhere','format'='json'");
  EXPECT_TRUE(mentions(w.submit("bob", {files}).body, "Alter on Cluster weir:files"));
}

TEST(Owners, ReadingFilesNeedsRights) {
  const std::string no_bucket = "s3://";  // so that not even a missing check reaches a server
  for (const auto& [path, right] :
       std::vector<std::pair<std::string, std::string>>{{"/nowhere", std::string(auth::kFiles)},
                                                        {no_bucket, std::string(auth::kNetwork)},
                                                        {no_bucket, std::string(auth::kSecrets)}}) {
    OwnerWorld w;
    w.allow_all("alice");
    w.deny("alice", right);
    const std::string tables = "CREATE TABLE f (n INT) WITH ('connector'='filesystem','format'='csv','path'='" + path +
                               "'); CREATE TABLE o (n INT) WITH ('connector'='blackhole');";
    for (const char* query :
         {"SELECT n FROM f", "SELECT n FROM (VALUES (1)) v(k) JOIN f FOR SYSTEM_TIME AS OF PROCTIME() ON n = k"})
      for (const service::Reply& reply :
           {w.select("alice", tables + query), w.submit("alice", {tables + "INSERT INTO o " + query})})
        EXPECT_TRUE(mentions(reply.body, "lacks Alter on Cluster " + right)) << query;
  }
}

TEST(Owners, JobWritesNothingWithoutTheRightAndLosesNothingAcrossFailovers) {
  for (uint64_t seed = 1; seed <= 4; ++seed) {
    SCOPED_TRACE(seed);
    OwnerWorld w(3, seed);
    w.allow_all("alice");
    ASSERT_EQ(w.submit("alice", {copying_job("secret", topic_sink("open")), "j"}).status, 201);
    const std::string rows = "/v1/query?sql=" + url_encoded("SELECT COUNT(*) AS n, COUNT(DISTINCT k) AS d FROM `open`");
    int written = 0;
    const auto write = [&] { w.produce("secret", fmt::format(R"({{"ts":1,"k":"{}"}})", ++written)); };
    write();
    w.world.run_for(10s);  // for an empty topic, a SELECT would wait for the registry in real time
    ASSERT_TRUE(w.comes("admin", rows, R"({"n":1,"d":1})"));
    const std::string lost = seed % 2 == 0 ? "secret" : "open";
    w.deny("alice", lost);
    for (int failovers = 0; failovers < 2; ++failovers) {
      write();
      const int host = w.local().leader({kJobStateTopic, 0}) - 1;  // the home of the first job
      w.cluster.kill(host);
      w.world.run_for(10s);
      ASSERT_TRUE(w.cluster.start(host));
      w.world.run_for(10s);
    }
    EXPECT_TRUE(mentions(w.get("admin", rows), R"({"n":1,"d":1})"));
    EXPECT_TRUE(mentions(w.get("alice", kDetails), R"("state":"stopped")"));
    EXPECT_TRUE(mentions(w.get("alice", kDetails), "its owner User:alice to be granted"));
    EXPECT_TRUE(mentions(w.call("alice", "POST", "/v1/jobs/j/resume").body, "on Topic " + lost));
    w.undo_denials();
    EXPECT_TRUE(w.comes("admin", rows, R"({"n":3,"d":3})"));
  }
}

TEST(Owners, OthersCannotSeeOrTakeOverAJob) {
  SecretWorld w;
  ASSERT_EQ(w.call("alice", "POST", "/v1/jobs/j/savepoints/s").status, 201);
  EXPECT_EQ(w.get("eve", kDetails), "{\"jobs\":[],\"savepoints\":[]}\n");
  for (const char* path : {"/v1/jobs/j/pause", "/v1/jobs/j/resume", "/v1/jobs/j/move", "/v1/jobs/j/savepoints/mine",
                           "/v1/jobs/j/handover/plan", "/v1/jobs/j/handover/hold", "/v1/jobs/j/handover/abort"})
    EXPECT_EQ(w.call("eve", "POST", path).status, 404) << path;
  for (const char* path : {"/v1/jobs/j", "/v1/savepoints/s"}) EXPECT_EQ(w.call("eve", "DELETE", path).status, 404);
  EXPECT_EQ(w.call("eve", "GET", "/v1/jobs/j/results?from_ms=0&to_ms=1").status, 404);

  const std::string own = counting_job("open", "open_out"), details = w.get("alice", kDetails);
  const size_t id = details.find(R"("id":")") + 6;
  EXPECT_EQ(w.submit("eve", {own, "j"}).status, 403);
  EXPECT_EQ(w.submit("eve", {own, "e", details.substr(id, details.find('"', id) - id)}).status, 409);
  const service::Reply restored = w.submit("eve", {"SET 'execution.savepoint.path' = 's';" + own, "e"});
  EXPECT_TRUE(mentions(restored.body, "there is no savepoint `s`"));
  EXPECT_EQ(w.submit("eve", {own, "e"}).status, 201);
  EXPECT_EQ(w.call("eve", "POST", "/v1/jobs/e/savepoints/s").status, 403);

  // With the job's rights, one could have submitted it.
  w.undo_denials();
  EXPECT_EQ(w.call("eve", "DELETE", "/v1/jobs/j").status, 200);
  EXPECT_EQ(
      w.submit("eve", {"SET 'execution.savepoint.path' = 's';" + counting_job("secret", "secret_out"), "j"}).status,
      201);
}

TEST(Owners, DescribeShowsAJobWithoutItsRecords) {
  SecretWorld w;
  w.allow("bob", Op::alter, auth::kJobs);
  w.allow("bob", Op::describe, "*");
  w.produce("secret", fmt::format(R"({{"ts":"{}"}})", kMarker));
  ASSERT_TRUE(w.comes("alice", kDetails, kMarker));
  EXPECT_TRUE(mentions(w.get("bob", kDetails), service::kHiddenReason));
  EXPECT_FALSE(mentions(w.get("bob", kDetails), kMarker));
  EXPECT_EQ(w.call("bob", "DELETE", "/v1/jobs/j").status, 403);
  const std::string results = fmt::format("/v1/jobs/j/results?from_ms={}&to_ms={}", w.now() - 60'000, w.now());
  EXPECT_EQ(w.call("bob", "GET", results).status, 403);
  w.allow("bob", Op::read, "secret_out");
  EXPECT_TRUE(mentions(w.get("bob", results), kMarker));
  EXPECT_TRUE(mentions(w.get("bob", "/v1/jobs/j/window?start_ms=0&end_ms=1000"), "lacks Read on Topic secret;"));
}

TEST(Owners, ClusterJobRunsAndOnlySuperUsersChangeIt) {
  OwnerWorld w;
  w.allow_all("eve");
  const std::string sql = counting_job("open", "out");
  ASSERT_EQ(w.submit("", {sql, "j"}).status, 201);
  ASSERT_EQ(w.call("admin", "POST", "/v1/jobs/j/savepoints/s").status, 201);
  EXPECT_TRUE(mentions(w.get("eve", kDetails), R"("owner":null)"));
  EXPECT_TRUE(mentions(w.call("eve", "POST", "/v1/jobs/j/pause").body, "belongs to the cluster"));
  EXPECT_TRUE(
      mentions(w.submit("eve", {"SET 'execution.savepoint.path' = 's';" + sql, "e"}).body, "belongs to the cluster"));
  EXPECT_EQ(w.call("admin", "DELETE", "/v1/jobs/j").status, 200);
}

TEST(Owners, SqlTreatsForbiddenAndMissingTopicsAlike) {
  SecretWorld w;
  EXPECT_TRUE(mentions(w.select("alice", "SELECT * FROM secret").body, kMarker));
  EXPECT_TRUE(mentions(w.select("alice", "SELECT * FROM counts").body, kMarker));
  const auto replies = [&](const std::string& topic) {
    std::string all;
    for (const std::string& sql :
         {"SELECT * FROM " + topic, "DESCRIBE " + topic, keyed_input(topic) + "SELECT * FROM i"}) {
      const service::Reply reply = w.select("eve", sql);
      EXPECT_EQ(reply.status, 403) << sql << reply.body;
      all += reply.body;
      for (const char* path : {"/v1/sql/tables", "/v1/sql/explain"})
        all += w.call("eve", "POST", path, JsonWriter().begin_object().field("sql", sql).end_object().take()).body;
    }
    all += w.get("eve", "/v1/sql/topics/" + topic) + w.submit("eve", {copying_job(topic, topic_sink("open"))}).body;
    for (size_t at = 0; (at = all.find(topic)) != std::string::npos;) all.replace(at, topic.size(), "TOPIC");
    return all;
  };
  EXPECT_EQ(replies("secret"), replies("absent"));
  for (const char* sql : {"SHOW TABLES", "SELECT * FROM secrez", "SELECT * FROM counts", "SELECT * FROM __weir_jobs"})
    EXPECT_FALSE(mentions(w.select("eve", sql).body, "secret"));
  EXPECT_FALSE(mentions(w.get("eve", "/v1/query/tables"), "secret"));
  EXPECT_TRUE(mentions(w.get("eve", "/v1/query/tables"), R"("open")"));
}

/// Ann and Bob may run jobs on the topics NAME.in and NAME.out, and nothing else.
struct TeamWorld : OwnerWorld {
  TeamWorld() {
    for (const std::string user : {"ann", "bob"}) {
      allow(user, Op::alter, auth::kJobs);
      for (const char* topic : {".in", ".out"}) allow(user, Op::all, user + topic);
      create(user + ".in");
    }
  }
  void start_counting(const std::string& user, const std::string& job, const std::string& more = "") {
    EXPECT_EQ(submit(user, {counting_job(user + ".in", user + ".out") + more, job}).status, 201);
    produce_window(user + ".in", "of_" + user);
  }
};

TEST(Owners, AnotherUsersTableNeverStandsInForATopic) {
  TeamWorld w;
  w.produce("open", R"({"k":"real"})");
  w.start_counting("ann", "a",
                   "CREATE TABLE secret (k STRING) WITH (" + topic_sink("ann.in") +
                       ");CREATE TABLE `open` (x INT, k AS 'forged') WITH (" + topic_sink("open") +
                       ");CREATE VIEW hers AS SELECT k FROM `open`;");
  EXPECT_TRUE(mentions(w.select("admin", "SELECT k FROM secret").body,
                       "both a topic and a table in the jobs of User:ann (topics: ann.in, ann.out)"));
  EXPECT_TRUE(mentions(w.select("admin", "SELECT k FROM `open`").body, "real"));
  EXPECT_TRUE(mentions(w.select("admin", "SELECT k FROM hers").body, "that user lacks Read on Topic open"));
  w.allow("ann", Op::read, "open");
  EXPECT_TRUE(mentions(w.select("admin", "SELECT k FROM hers").body, "forged"));
  EXPECT_TRUE(mentions(w.select("admin", "SELECT k FROM hers UNION ALL SELECT k FROM `open`").body, "`open` is both"));
  EXPECT_TRUE(mentions(w.select("admin", "SHOW TABLES").body, R"({"table":"secret","source":"topic"})"));
  w.allow("ann", Op::read, "secret");
  EXPECT_TRUE(mentions(w.select("ann", "SELECT k FROM secret").body, "of_ann"));
}

TEST(Owners, AnotherUsersTableNeverStandsInForThatOfAJob) {
  TeamWorld w;
  w.allow("bob", Op::read, "*");
  w.start_counting("bob", "b", "CREATE VIEW his AS SELECT k FROM i;");
  EXPECT_TRUE(mentions(w.select("admin", "SELECT k FROM i").body, "of_bob"));
  w.start_counting("ann", "a");
  EXPECT_TRUE(mentions(w.select("bob", "SELECT k FROM i").body, "of_bob"));
  EXPECT_TRUE(mentions(w.select("admin", "SELECT k FROM his").body, "of_bob"));
  EXPECT_TRUE(mentions(w.select("admin", "SELECT k FROM i").body, "and a table in the jobs of User:bob"));
}

TEST(Owners, AJobsResultsStayOutOfOthersMetrics) {
  TeamWorld w;
  w.start_counting("bob", "b");
  w.produce("metrics", fmt::format(R"({{"name":"counts_n","k":"pushed","value":5,"timestamp":{}}})", w.now()));
  w.world.run_for(1s);
  w.start_counting("ann", "a");
  EXPECT_TRUE(mentions(w.promql("admin", "counts_n"), "of_bob"));
  EXPECT_FALSE(mentions(w.promql("admin", "counts_n"), "of_ann"));
  w.allow("carol", Op::read, "ann.out");
  ASSERT_EQ(w.call("admin", "DELETE", "/v1/jobs/b").status, 200);
  w.world.run_for(1s);
  const std::string rules = "groups: [{name: g, interval: 1s, rules: [{alert: Seen, expr: counts_n}]}]";
  ASSERT_EQ(w.call("admin", "POST", "/v1/alerts/rules?file=f", rules).status, 200);
  EXPECT_TRUE(w.comes("admin", "/api/v1/alerts", "pushed"));
  EXPECT_FALSE(mentions(w.get("admin", "/api/v1/alerts") + w.promql("admin", "counts_n"), "of_"));
  for (const char* user : {"ann", "carol"}) EXPECT_TRUE(mentions(w.promql(user, "counts_n"), "of_ann")) << user;
}

TEST(Owners, JobsRulesAndReceiversStopWithoutThePermissionForThem) {
  SecretWorld w;
  ASSERT_EQ(w.configure("alice", "webhook_configs: [{url: 'http://127.0.0.1:1/'}]").status, 200);
  w.deny("alice", auth::kReceivers);
  ASSERT_EQ(w.apply("alice", "a", "{alert: Open, expr: vector(1)}"), 200);
  EXPECT_TRUE(w.comes("admin", "/v1/alerts", "lacks Alter on Cluster weir:receivers"));
  EXPECT_TRUE(w.sent.empty());
  for (const char* resource : {auth::kJobs, auth::kRules}) w.deny("alice", resource);
  EXPECT_TRUE(w.comes("admin", kDetails, "to be granted Alter on Cluster weir:jobs"));
  EXPECT_TRUE(w.comes("admin", "/v1/alerts", "lacks Alter on Cluster weir:rules"));
  w.undo_denials();
  EXPECT_TRUE(w.comes("admin", kDetails, R"("state":"running")"));
}

TEST(Owners, ServicesCannotWriteToTheTopicsOfCoordinators) {
  OwnerWorld w;
  w.create("__consumer_offsets");
  const auto partitions = w.local().partitions();
  wire::RecordBatchBuilder batch;
  batch.append(w.now(), as_bytes("k"), as_bytes("v"));
  const auto code = w.wait<ErrorCode>([&](auto done) {
    partitions->append(TopicPartition{"__consumer_offsets", 0}, batch.build(), 5s,
                       [done](const Result<Offset>& appended) { done(appended.code()); });
  });
  partitions->close();
  EXPECT_EQ(code, ErrorCode::invalid_topic_exception);
}

TEST(Owners, ASenderOfMetricsLearnsNothingOfOthersSeries) {
  SecretWorld w;
  w.create("__weir_metrics");
  w.world.run_for(5s);
  w.produce("__weir_metrics", fmt::format(R"({{"name":"weir_x","topic":"secret","value":1,"timestamp":{}}})", w.now()));
  ASSERT_TRUE(w.comes("admin", "/api/v1/series?match[]=weir_x", "secret"));
  ASSERT_TRUE(w.comes("admin", "/api/v1/series?match[]=counts_n", kMarker));
  Labels of_job{{kMetricName, "counts_n"}, {"k", kMarker}};
  for (const Labels& labels : {of_job, Labels{{kMetricName, "weir_x"}, {"topic", "secret"}}}) {
    ASSERT_TRUE(w.monitor->last_sample(labels, 0, INT64_MAX)) << labels_text(labels);
    EXPECT_FALSE(sample_store_of(*w.monitor).judge({labels, {w.now() - 60'000, 0}}).late) << labels_text(labels);
  }
}

TEST(Owners, SeriesWithEqualLabelsKeepTheirOwnReaders) {
  SecretWorld w;
  w.create("more_metrics");
  w.deny("eve", "more_metrics");
  const auto push = [&](const std::string& topic, const std::string& name, const std::string& labels, int value) {
    w.produce(topic, fmt::format(R"({{"name":"{}","labels":{{{}}},"value":{},"timestamp":{}}})", name, labels, value,
                                 w.now()));
    w.world.run_for(1s);
  };
  push("metrics", "counts_n", R"("k":"guess","__sources__":"secret_out")", 5);
  push("metrics", "up", "", 5);
  push("more_metrics", "up", "", 7);
  w.produce_window("secret", "guess");
  EXPECT_TRUE(mentions(w.promql("eve", "sum(count_over_time(counts_n[1h])) * 100 + sum(up)"), R"("105"])"));
  EXPECT_TRUE(
      mentions(w.promql("alice", R"(sum(count_over_time(counts_n{k="guess"}[1h])) * 100 + sum(up))"), R"("112"])"));
  EXPECT_FALSE(mentions(w.promql("admin", "counts_n"), kSourcesLabel));

  w.create("__weir_metrics");
  push("__weir_metrics", "weir_replica_size_bytes", R"("topic":"secret")", 1);
  push("__weir_metrics", "weir_replica_size_bytes", R"("topic":"open")", 1);
  push("__weir_metrics", "weir_job_lag_records", R"("job":"j")", 1);
  push("__weir_metrics", "weir_health_problem", R"("kind":"job_paused","subject":"j")", 1);
  push("__weir_metrics", "weir_losses", R"("kind":"of_a_later_release","subject":"secret")", 1);
  push("__weir_metrics", "weir_requests_total", "", 1);
  const std::string own = R"(count({__name__=~"weir_.+"}))";
  w.allow("bob", Op::describe, "open");
  for (const auto& [user, count] : {std::pair("alice", 5), {"eve", 2}, {"bob", 1}})
    EXPECT_TRUE(mentions(w.promql(user, own), fmt::format(R"("{}"])", count))) << user;
}

TEST(Owners, NeitherSendersNorRulesStandInForResultsFiguresOrAlerts) {
  OwnerWorld w;
  w.allow_all("eve");
  ASSERT_EQ(w.submit("admin", {counting_job("secret", "secret_out"), "j"}).status, 201);
  w.produce_window("secret", "a");
  w.create("__weir_metrics");
  const auto push = [&](const std::string& topic, const std::string& series, const std::string& value) {
    w.produce(topic, fmt::format(R"({{"name":{},"value":{},"timestamp":{}}})", series, value, w.now()));
  };
  const std::string figure = R"("weir_offline_partitions","node":"1")";
  push("__weir_metrics", figure, "1");
  for (const std::string& series : {figure, std::string(R"("counts_n","k":"a")"), std::string(R"("counts_n","k":"b")"),
                                    std::string(R"("ALERTS","alertname":"Sound","alertstate":"firing")")})
    for (const char* value : {"null", "666"}) push("metrics", series, value);
  const auto apply = [&](const std::string& user, const std::string& rules) {
    const std::string file = "groups: [{name: g, interval: 1s, rules: [" + rules + "]}]";
    EXPECT_EQ(w.call(user, "POST", "/v1/alerts/rules?file=" + user, file).status, 200);
  };
  apply("eve",
        "{record: counts_n, expr: vector(666), labels: {k: a}}, {record: ALERTS, expr: vector(666)},"
        "{record: weir_offline_partitions, expr: weir_offline_partitions * 666}");
  const std::string all = R"({__name__=~"counts_n|weir_offline_partitions|ALERTS"})";
  apply("admin",
        "{alert: Forged, expr: '" + all + " > 1'}, {alert: Sound, expr: counts_n + on() weir_offline_partitions}");
  for (int start = 0; start < 2; ++start) {
    EXPECT_TRUE(w.comes("admin", "/api/v1/alerts", "Sound"));
    EXPECT_TRUE(w.comes("eve", "/v1/alerts", "only the nodes write such series of `weir_offline_partitions`"));
    w.world.run_for(5s);
    EXPECT_FALSE(mentions(w.get("admin", "/api/v1/alerts"), "Forged"));
    EXPECT_FALSE(mentions(w.promql("admin", all + "[1h]"), R"("666")"));
    w.cluster.kill(0);
    ASSERT_TRUE(w.cluster.start(0));
    w.world.run_for(20s);
  }
}

TEST(Owners, WhatRulesProduceIsSeenOnlyWithItsSources) {
  SecretWorld w;
  const std::string rules =
      "{alert: Seen, expr: counts_n, annotations: {summary: '{{ $labels.k }}'}}, {alert: Waits, expr: counts_n, for: "
      "1h},"
      "{record: copied, expr: counts_n}, {alert: Open, expr: vector(1)}, {record: open_one, expr: vector(1)},"
      "{alert: Broken, expr: 'counts_n + on(k) {__name__=~\"counts_n|copied\"}'}";
  ASSERT_EQ(w.apply("alice", "a", rules), 200);
  ASSERT_EQ(
      w.apply("eve", "e",
              "{alert: Tries, expr: '{k=~\".+\"}'}, {record: stolen, expr: copied},"
              "{alert: Asks, expr: vector(1), annotations: {all: '{{ range query \"counts_n\" }}{{ . }}{{ end }}'}}"),
      200);
  for (const char* query : {"copied", "ALERTS"}) EXPECT_TRUE(mentions(w.promql("alice", query), kMarker));
  EXPECT_TRUE(mentions(w.get("alice", "/v1/alerts/latest"), kMarker));
  EXPECT_TRUE(mentions(w.get("alice", "/v1/alerts/rules"), kMarker));
  EXPECT_TRUE(mentions(w.select("eve", "SELECT * FROM metrics").body, "open_one"));
  EXPECT_TRUE(mentions(w.get("eve", "/api/v2/alerts"), "Open"));
  EXPECT_FALSE(mentions(w.everything_for("eve"), kMarker));
  const std::string test = "groups: [{name: g, interval: 1s, rules: [{alert: T, expr: counts_n}]}]";
  EXPECT_TRUE(mentions(w.call("alice", "POST", "/v1/alerts/test/60", test).body, kMarker));
  EXPECT_FALSE(mentions(w.call("eve", "POST", "/v1/alerts/test/60", test).body, kMarker));

  // A new leader adopts the series, and Eve's rules of the same names inherit the alerts and end them.
  w.cluster.kill(0);
  ASSERT_TRUE(w.cluster.start(0));
  w.world.run_for(20s);
  EXPECT_FALSE(mentions(w.everything_for("eve"), kMarker));
  ASSERT_EQ(w.apply("eve", "a", rules), 200);
  EXPECT_FALSE(mentions(w.everything_for("eve"), kMarker));
  EXPECT_TRUE(mentions(w.get("alice", "/v1/alerts"), kMarker));
}

TEST(Owners, RuleWhoseOwnerLosesARightFailsAndKeepsItsAlerts) {
  SecretWorld w;
  ASSERT_EQ(w.apply("alice", "a", "{alert: Seen, expr: counts_n}"), 200);
  w.deny("alice", "secret_out");
  EXPECT_TRUE(w.comes("alice", "/v1/alerts", "its owner User:alice lacks Read on Topic secret_out"));
  EXPECT_FALSE(mentions(w.get("alice", "/v1/alerts"), kMarker));
  EXPECT_TRUE(mentions(w.get("admin", "/api/v2/alerts"), kMarker));
  w.undo_denials();
  EXPECT_TRUE(w.comes("alice", "/v1/alerts", R"("problems":[])"));
  w.deny("alice", "metrics");
  EXPECT_EQ(w.apply("alice", "b", "{record: one, expr: vector(1)}"), 403);
}

TEST(Owners, ReceiversGetWhatTheirOwnerSeesAndMaySend) {
  SecretWorld w;
  const std::string hook = "webhook_configs: [{url: 'http://127.0.0.1:1/?token=hush'}]";
  w.allow("bob", Op::alter, auth::kRules);
  EXPECT_TRUE(mentions(w.configure("bob", hook).body, "Alter on Cluster weir:receivers"));
  w.allow("carol", Op::alter, auth::kReceivers);
  for (const auto& [channels, right] : {std::pair(hook.c_str(), "Cluster weir:network"),
                                        {"topic_configs: [{topic: open}]", "Write on Topic open"},
                                        {"command_configs: [{}]", "Cluster weir:files"}})
    EXPECT_TRUE(mentions(w.configure("carol", channels).body, right));
  w.allow("carol", Op::alter, auth::kNetwork);
  EXPECT_TRUE(mentions(w.configure("carol", "webhook_configs: [{url_file: f}]").body, "weir:secrets"));
  EXPECT_EQ(w.apply("carol", "c", "{alert: A, expr: vector(1)}"), 403);

  ASSERT_EQ(w.configure("eve", hook).status, 200);
  for (const char* path : {"/v1/alerts/rules", "/api/v2/status"}) {
    EXPECT_FALSE(mentions(w.get("bob", path), "webhook"));
    EXPECT_TRUE(mentions(w.get("eve", path), "webhook"));
    EXPECT_FALSE(mentions(w.get("eve", path), "hush"));
  }
  ASSERT_EQ(w.apply("alice", "a", "{alert: Seen, expr: counts_n}, {alert: Open, expr: vector(1)}"), 200);
  w.world.run_for(5s);
  ASSERT_FALSE(w.sent.empty());
  for (const alert::Notification& n : std::exchange(w.sent, {}))
    for (const auto& item : n.alerts) EXPECT_EQ(label_value(item.alert.labels, "alertname"), "Open");
  w.deny("eve", auth::kNetwork);
  ASSERT_EQ(w.apply("alice", "b", "{alert: Another, expr: vector(1)}"), 200);
  EXPECT_TRUE(w.comes("admin", "/v1/alerts", "lacks Alter on Cluster weir:network"));
  EXPECT_TRUE(w.sent.empty());
}

}  // namespace
}  // namespace weir::processor::monitor
