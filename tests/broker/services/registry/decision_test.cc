#include "broker/services/registry/decision.h"

#include <gtest/gtest.h>

#include <fmt/format.h>

#include "base/schema/registry_client.h"
#include "base/service/registry_form.h"
#include "base/text/json_fields.h"
#include "base/text/json_text.h"
#include "base/util/rng.h"
#include "tests/base/service/listed_rights.h"

namespace weir::broker::registry {
namespace {

constexpr const char* kMoney = R"({"type":"fixed","name":"Money","size":8})";
constexpr const char* kPrices = R"({"type":"array","items":"Money"})";

class RegistryDecision : public testing::Test {
 protected:
  RegistryDecision() {
    for (const Operation& operation : Decision::operations()) {
      const auto handle = [this, &operation](const service::Request& request, const service::Respond& respond) {
        const PendingReply pending = Decision(table, request, limit).make(operation);
        for (const service::StateRecord& record : pending.records) {
          EXPECT_TRUE(table.replay(record, now).ok()) << record.key;
          std::erase_if(compacted, [&](const auto& old) { return old.key == record.key; });
          if (record.value) compacted.push_back(record);
        }
        if (!pending.records.empty() && table.schemas() < 100) table.check_invariants();
        respond(pending.reply);
      };
      routes.add({operation.method, operation.path,
                  service::reads(auth::Operation::describe, service::kNoResource, auth::Quota::none), handle});
    }
  }
  /// The body, or the code of the error.
  std::string call(const char* method, const std::string& target, const std::string& body = "") {
    const size_t mark = target.find('?');
    service::Request request{method, target.substr(0, mark), mark == std::string::npos ? "" : target.substr(mark + 1),
                             body};
    request.rights = acls.rights_of(user);
    service::Reply reply;
    routes.call(request, [&](service::Reply r) { reply = std::move(r); });
    if (reply.status == 200) return reply.body;
    refusal = reply.body;
    return std::to_string(JsonFields::parse<schema::ErrorDocument>(reply.body)->error_code);
  }
  std::string get(const std::string& target) { return call("GET", target); }
  std::string remove(const std::string& target) { return call("DELETE", "/subjects/" + target); }
  std::string post(const std::string& target, const std::string& text, const std::string& more = "") {
    return call("POST", target, "{\"schema\":" + json_text(text[0] == '{' ? text : json_text(text)) + more + "}");
  }
  /// The id, or the code of the error.
  int add(const std::string& subject, const std::string& text, const std::string& more = "") {
    const std::string reply = post("/subjects/" + subject + "/versions", text, more);
    return std::stoi(reply.substr(reply.find(':') + 1));
  }
  std::string set(const std::string& target, const char* value) {
    return call("PUT", target, fmt::format(R"({{"{}":"{}"}})", target[1] == 'm' ? "mode" : "compatibility", value));
  }
  static std::string money_in(const char* subject, int version = 1) {
    return fmt::format(R"(,"references":[{{"name":"Money","subject":"{}","version":{}}}])", subject, version);
  }

  SchemaTable table;
  SchemaTable::Records compacted;
  service::RouteTable routes;
  service::ListedRights acls;
  std::string user = "admin";
  std::string refusal;  // the body of the last one
  size_t limit = 1 << 20;
  WallMillis now = 1000;
};

TEST_F(RegistryDecision, EqualSchemasShareAnId) {
  EXPECT_EQ(add("a", "int"), 1);
  EXPECT_EQ(add("a", R"({ "type": "int" })"), 1);
  EXPECT_EQ(add("b%2Fc", "int"), 1);
  EXPECT_EQ(add(":.:a", "long"), 2);
  EXPECT_EQ(get("/subjects"), R"(["a","b/c"])");
  EXPECT_EQ(get("/subjects?subjectPrefix=:*:b"), R"(["b/c"])");
  EXPECT_EQ(get("/subjects/a/versions?offset=1&limit=-1"), "[2]");
  EXPECT_EQ(get("/schemas?latestOnly=True&limit=1"), R"([{"subject":"a","version":2,"id":2,"schema":"\"long\""}])");
  EXPECT_EQ(get("/schemas/ids/1?fetchMaxId=true"), R"({"schema":"\"int\"","maxId":2})");
  EXPECT_EQ(get("/schemas/ids/2/versions"), R"([{"subject":"a","version":2}])");
  EXPECT_EQ(post("/subjects/a", "int"), get("/subjects/a/versions/1"));
}

TEST(SchemaTableDeathTest, AnIdNeverGetsASecondSchema) {
  SchemaTable table;
  SchemaTable::Records records;
  table.put_version(records, {"a", 1, 1, "AVRO", {}, kMoney}, "");
  for (const service::StateRecord& record : records) ASSERT_TRUE(table.replay(record).ok());
  EXPECT_DEATH(table.put_version(records, {"b", 1, 1, "AVRO", {}, kPrices}, ""), "an id never gets a second schema");
}

TEST_F(RegistryDecision, ProtobufThatTheFormerReleaseStoredIsStillFound) {
  const std::string stored =
      "syntax = \"proto3\";\n\nmessage M {\n  map<int32, bool> m = 1;\n\n  message A {\n  }\n  message B {\n  }\n}\n";
  const std::string sent =
      "syntax = 'proto3'; message M { repeated MEntry m = 1; message MEntry { option map_entry = true; int32 key = 1; "
      "bool value = 2; } message A {} message B {} }";
  const auto send = [&](const std::string& target, const std::string& text, const std::string& more = "") {
    return call("POST", "/subjects/" + target, R"({"schemaType":"PROTOBUF","schema":)" + json_text(text) + more + "}");
  };
  SchemaTable::Records records;
  for (const char* subject : {"latest", "older", "closed"})
    table.put_version(records, {subject, 1, 1, "PROTOBUF", {}, stored}, user);
  for (const service::StateRecord& record : records) ASSERT_TRUE(table.replay(record).ok());
  EXPECT_EQ(send("older/versions", stored + "message N {}"), R"({"id":2})");
  set("/mode/closed", "READONLY");
  for (const std::string& text : {sent, stored}) {
    EXPECT_EQ(send("latest", text), get("/subjects/latest/versions/1"));
    EXPECT_EQ(send("latest?normalize=true", text), get("/subjects/latest/versions/1"));
    EXPECT_EQ(send("older/versions", text), R"({"id":1})");
    EXPECT_EQ(send("closed/versions", text), R"({"id":1})");
  }
  for (int i = 0; i < 2; ++i) EXPECT_EQ(send("latest/versions", sent), R"({"id":3})");
  EXPECT_NE(get("/schemas/ids/3/schema").find("message MEntry"), std::string::npos);
  set("/mode/copy", "IMPORT");
  EXPECT_EQ(send("copy/versions", sent, R"(,"id":1,"version":1)"), R"({"id":1})");
  EXPECT_EQ(send("copy/versions", stored, R"(,"id":9,"version":2)"), R"({"id":9})");
  for (const char* id : {"1", "9"}) EXPECT_EQ(get(fmt::format("/schemas/ids/{}/schema", id)), stored);
}

TEST_F(RegistryDecision, AClientThatCountsMapsDoesNotGetATextThatDoesNot) {
  const auto send = [&](const std::string& target, const std::string& map) {
    const std::string text = "syntax = 'proto3'; message M {" + map + "message A {} message B {} }";
    return call("POST", "/subjects/" + target, R"({"schemaType":"PROTOBUF","schema":)" + json_text(text) + "}");
  };
  const std::string
      written_out = "repeated MEntry m = 1; message MEntry { option map_entry = true; int32 key = 1; bool value = 2; }";
  call("PUT", "/config/s", R"({"normalize":true})");
  EXPECT_EQ(send("s/versions", "map<int32, bool> m = 1;"), R"({"id":1})");
  EXPECT_EQ(send("s", written_out), "40403");
  EXPECT_EQ(send("s?normalize=true", written_out), get("/subjects/s/versions/1"));
  set("/mode/s", "READONLY");
  EXPECT_EQ(send("s/versions", written_out), "42205");
}

TEST_F(RegistryDecision, ItsClientKnowsItForWeirs) {
  const schema::RegistryClient client([&](const schema::RegistryRequest& sent) {
    service::Request request{sent.method, sent.path, sent.query, sent.body};
    request.rights = acls.rights_of(user);
    schema::RegistryReply reply;
    routes.call(request, [&](const service::Reply& r) { reply = {r.status, r.body}; });
    return reply;
  });
  EXPECT_TRUE(*client.is_weir());
}

TEST_F(RegistryDecision, RefusesWithConfluentsCodes) {
  EXPECT_EQ(add("a", "int", R"(,"metadata":{"tags":{}},"ruleSet":null)"), 1);
  EXPECT_EQ(get("/subjects/b/versions"), "40401");
  EXPECT_EQ(get("/subjects/a/versions/2"), "40402");
  EXPECT_EQ(get("/subjects/a/versions/0"), "42202");
  EXPECT_EQ(get("/schemas/ids/99999999999"), "40403");
  EXPECT_EQ(get("/subjects?offset=-1"), "400");
  EXPECT_EQ(get("/config/a"), "40408");
  EXPECT_EQ(get("/mode/a"), "40409");
  EXPECT_EQ(post("/subjects/a", "long"), "40403");
  EXPECT_EQ(call("POST", "/subjects/a/versions", R"({"schema":{}})"), "400");
  EXPECT_EQ(add("a", "nothing"), 42201);
  EXPECT_EQ(add("a", "int", R"(,"schemaType":"XML")"), 42201);
  EXPECT_EQ(add("a", "int", R"(,"ruleSet":{"domainRules":[{}]})"), 42205);
  EXPECT_EQ(add("a", std::string(schema::kSchemaBytesMax, 'x')), 42209);
  for (const char* subject : {":.other:a", ":.:", "a%0A", "%FF"}) EXPECT_EQ(add(subject, "int"), 42208);
  EXPECT_EQ(set("/config", "SOME"), "42203");
  EXPECT_EQ(set("/mode", "FORWARD"), "42204");
  EXPECT_EQ(call("PUT", "/config/a", R"({"alias":"b"})"), "42205");
}

TEST_F(RegistryDecision, LevelsChooseDirectionsAndVersions) {
  set("/config", "none");
  for (const char* type : {"string", "long"}) add("a", type);
  const auto allowed = [&](const char* level, const std::string& version = "") {
    set("/config/a", level);
    std::string out;
    for (const char* type : {"int", "long", "double", "bytes"})
      if (post("/compatibility/subjects/a/versions" + version, type) == R"({"is_compatible":true})") out += type[0];
    return out;
  };
  EXPECT_EQ(allowed("NONE"), "ildb");
  EXPECT_EQ(allowed("BACKWARD"), "ld");
  EXPECT_EQ(allowed("FORWARD"), "il");
  EXPECT_EQ(allowed("FULL"), "l");
  EXPECT_EQ(allowed("BACKWARD_TRANSITIVE"), "");
  EXPECT_EQ(allowed("FULL_TRANSITIVE", "/1"), "b");
  EXPECT_EQ(add("a", "double"), 409);
  EXPECT_EQ(add("a", "{}", R"(,"schemaType":"JSON")"), 409);
  EXPECT_EQ(post("/compatibility/subjects/b/versions/latest?verbose=true", "int"),
            R"({"is_compatible":true,"messages":[]})");
  EXPECT_EQ(post("/compatibility/subjects/b/versions/1", "int"), "40402");
}

TEST_F(RegistryDecision, ADefaultThatDoesNotFitIsRefusedUnlessItIsStored) {
  const auto user_with = [](const std::string& fields) {
    return R"({"type":"record","name":"User","fields":[)" + fields + "]}";
  };
  const std::string slip = user_with(R"({"name":"a","type":"string","default":null})");
  EXPECT_EQ(add("a", slip), 42201);
  EXPECT_EQ(post("/compatibility/subjects/a/versions", slip), "42201");
  EXPECT_TRUE(post("/compatibility/subjects/a/versions?verbose=true", slip).starts_with(R"({"is_compatible":false)"));
  set("/mode/a", "IMPORT");
  EXPECT_EQ(add("a", slip, R"(,"id":7)"), 7);
  set("/mode/a", "READWRITE");
  for (const char* subject : {"a", "b"}) EXPECT_EQ(add(subject, slip), 7);
  EXPECT_EQ(post("/subjects/a", slip), get("/subjects/a/versions/1"));
  EXPECT_EQ(post("/compatibility/subjects/a/versions", slip), R"({"is_compatible":true})");
  set("/config/a", "FULL");
  EXPECT_EQ(add("a", user_with("")), 409);
  EXPECT_EQ(add("a", user_with(R"({"name":"a","type":"string","default":""})")), 8);
  EXPECT_EQ(add("c", user_with("")), 9);
  EXPECT_EQ(add("c", slip), 409);
  set("/config/c", "NONE");
  EXPECT_EQ(add("c", user_with(R"({"name":"b","type":"int","default":""})")), 10);
}

TEST_F(RegistryDecision, AStoredDefaultThatDoesNotFitBlocksNeitherSuccessorsNorReferrers) {
  const auto money_with = [](const std::string& more) {
    return R"({"type":"record","name":"Money","fields":[{"name":"a","type":"string","default":null})" + more + "]}";
  };
  set("/mode/m", "IMPORT");
  EXPECT_EQ(add("m", money_with(""), R"(,"id":1)"), 1);
  set("/mode/m", "READWRITE");
  EXPECT_EQ(add("prices", kPrices, money_in("m")), 2);
  const std::string longer = money_with(R"(,{"name":"b","type":"int","default":0})");
  EXPECT_EQ(add("other", longer), 42201);
  EXPECT_EQ(add("m", money_with(R"(,{"name":"b","type":"int","default":null})")), 409);
  EXPECT_EQ(add("m", longer), 3);
  EXPECT_EQ(add("m", R"({"type":"record","name":"Money","fields":[{"name":"a","type":"string"}]})"), 4);
  EXPECT_EQ(add("m", money_with(R"(,{"name":"c","type":"int","default":0})")), 42201);
}

TEST_F(RegistryDecision, OnlyDetailsMakeTheLookupOfAMuchUsedIdSlow) {
  for (int i = 10; i < 50; ++i) add(std::to_string(i), "int");
  remove("10");
  for (const bool details : {false, true}) {
    service::Request request{"GET", "/schemas/ids/1", details ? "details=true" : ""};
    request.names = {"1"};
    request.rights = acls.rights_of(user);
    EXPECT_EQ(Decision(table, request, limit).is_quick(Decision::operations().front()), !details);
  }
}

TEST_F(RegistryDecision, DetailsGoOnlyToThoseWhoAsk) {
  add("a-key", "int");
  now = 2000;
  add("b-key", "int");
  remove("a-key");
  const std::string a = R"({"subject":"a-key","version":1,"id":1,"schema":"\"int\"")";
  const std::string b = R"({"subject":"b-key","version":1,"id":1,"schema":"\"int\"")";
  EXPECT_EQ(get("/schemas?deleted=true"), "[" + a + R"(,"deleted":true},)" + b + R"(,"deleted":false}])");
  EXPECT_EQ(get("/subjects/a-key/versions/1?deleted=true"), a + "}");
  EXPECT_EQ(get("/subjects/a-key/versions/1?deleted=true&details=true"), a + R"(,"ts":1000,"deleted":true})");
  EXPECT_EQ(get("/subjects/b-key/versions/1?deleted=true"), b + "}");
  EXPECT_EQ(post("/subjects/a-key?deleted=true", "int"), a + "}");
  EXPECT_EQ(post("/subjects/b-key?details=true", "int"), b + R"(,"ts":2000,"deleted":false})");
  EXPECT_EQ(get("/schemas/ids/1?details=true"), R"({"schema":"\"int\"","ts":2000,"deleted":false})");
  EXPECT_EQ(get("/schemas/ids/1?details=true&subject=a-key"), a + R"(,"ts":1000,"deleted":true})");
  EXPECT_EQ(get("/schemas/ids/1?subject=b-key"), b + "}");
  for (const char* other : {"a", "c"})
    EXPECT_EQ(get(std::string("/schemas/ids/1?subject=") + other), get("/schemas/ids/1"));
  acls.allow("alice Describe a");
  user = "alice";
  EXPECT_EQ(get("/schemas/ids/1?subject=b-key"), R"({"schema":"\"int\""})");
}

TEST_F(RegistryDecision, NormalizationFindsASchemaWithItsReferencesWrittenOut) {
  add("m", R"({"type":"fixed","name":"Money","size":8,"b":1,"a":2})");
  EXPECT_EQ(add("a", kPrices, money_in("m")), 2);
  const char* const sorted = R"({"type":"array","items":{"type":"fixed","name":"Money","size":8,"a":2,"b":1}})";
  EXPECT_EQ(post("/subjects/a?normalize=true", sorted), get("/subjects/a/versions/1"));
  EXPECT_EQ(post("/subjects/a", sorted), "40403");
}

TEST_F(RegistryDecision, ModesCanBeCleared) {
  for (const char* path : {"/mode", "/mode/a", "/mode/b"}) set(path, "READONLY");
  EXPECT_EQ(call("PUT", "/mode/a", "{}"), "42204");
  EXPECT_EQ(call("PUT", "/mode/a", R"({"mode":null})"), R"({"mode":null})");
  EXPECT_EQ(get("/mode/a"), "40409");
  for (const char* before : {R"({"mode":"READONLY"})", R"({"mode":"READWRITE"})"})
    EXPECT_EQ(call("DELETE", "/mode"), before);
  EXPECT_EQ(get("/mode/b"), R"({"mode":"READONLY"})");
  acls.allow("alice AlterConfigs " + std::string(auth::kCluster));
  user = "alice";
  EXPECT_EQ(call("DELETE", "/mode?recursive=true"), "40301");
  EXPECT_NE(refusal.find("each subject that has a mode"), std::string::npos) << refusal;
  acls.allow("alice Describe b");
  EXPECT_EQ(call("DELETE", "/mode?recursive=true"), "40301");
  EXPECT_EQ(refusal.find("each subject that has a mode"), std::string::npos) << refusal;
  user = "admin";
  set("/config/a", "FULL");
  set("/mode/a", "IMPORT");
  EXPECT_EQ(call("DELETE", "/mode?recursive=true"), R"({"mode":"READWRITE"})");
  for (const char* path : {"/mode/a", "/mode/b"}) EXPECT_EQ(get(path), "40409");
  EXPECT_EQ(get("/config/a"), R"({"compatibilityLevel":"FULL"})");
}

TEST_F(RegistryDecision, DeletionHasTwoSteps) {
  for (const char* type : {"int", "long"}) add("a", type);
  EXPECT_EQ(remove("a?permanent=true"), "40405");
  EXPECT_EQ(remove("a/versions/2?permanent=true"), "40407");
  EXPECT_EQ(remove("a/versions/latest"), "2");
  EXPECT_EQ(remove("a/versions/2"), "40406");
  EXPECT_EQ(get("/schemas/ids/2/schema"), R"("long")");
  EXPECT_EQ(get("/subjects/a/versions?deletedOnly=true"), "[2]");
  EXPECT_EQ(add("a", "long"), 2);
  set("/config/a", "FULL");
  EXPECT_EQ(remove("a"), "[1,3]");
  EXPECT_EQ(remove("a"), "40404");
  EXPECT_EQ(get("/subjects") + get("/subjects?deleted=true"), R"([]["a"])");
  EXPECT_EQ(remove("a?permanent=true"), "[1,3]");
  EXPECT_EQ(get("/schemas/ids/2"), "40403");
  EXPECT_EQ(table.bytes().total(), 0u);
  EXPECT_EQ(add("a", "long"), 3);
}

TEST_F(RegistryDecision, ReferencesKeepTheirTargets) {
  EXPECT_EQ(add("a", kPrices, money_in("m")), 42201);
  add("m", kMoney);
  EXPECT_EQ(add("a", kPrices, money_in("m", -1)), 2);
  EXPECT_EQ(add("a", kPrices, money_in("m")), 2);
  EXPECT_EQ(add("a", fmt::format(R"({{"type":"array","items":{}}})", kMoney)), 2);
  EXPECT_EQ(get("/subjects/m/versions/1/referencedby"), "[2]");
  EXPECT_EQ(remove("m"), "42206");
  remove("a");
  EXPECT_EQ(remove("m"), "[1]");
  EXPECT_EQ(add("b", kPrices, money_in("m")), 42201);
  EXPECT_EQ(remove("m?permanent=true"), "42206");
}

TEST_F(RegistryDecision, ModesAndImports) {
  add("a", "int");
  EXPECT_EQ(add("a", "long", R"(,"id":7)"), 42205);
  EXPECT_EQ(set("/mode", "IMPORT"), "42205");
  set("/mode?force=true", "IMPORT");
  EXPECT_EQ(add("a", "long"), 42205);
  EXPECT_EQ(add("a", "long", R"(,"id":1)"), 42205);
  EXPECT_EQ(add("a", "long", R"(,"id":7,"version":1)"), 42205);
  for (int i = 0; i < 2; ++i) EXPECT_EQ(add("a", "string", R"(,"id":70,"version":9)"), 70);
  EXPECT_EQ(add("a", "string", R"(,"id":0,"version":4)"), 0);
  set("/mode/a", "READWRITE");
  EXPECT_EQ(add("a", "bytes"), 71);
  EXPECT_EQ(get("/subjects/a/versions"), "[1,4,9,10]");
  EXPECT_EQ(add("b", "null", R"(,"id":2147483647,"version":2147483647)"), INT32_MAX);
  set("/mode", "READWRITE");
  for (const char* subject : {"b", "c"}) EXPECT_EQ(add(subject, "float"), 42205);
  set("/mode", "READONLY_OVERRIDE");
  EXPECT_EQ(add("a", "bytes"), 71);
  EXPECT_EQ(remove("a"), "42205");
}

TEST_F(RegistryDecision, ASubjectThatMayBeOfATopicIsNotShared) {
  EXPECT_EQ(service::topic_of_subject("a-b-com.example.Order"), "a-b");
  for (const char* subject : {"a-b.json", "a-b.avsc", "a-Pay slip-v2", "a-https://b/c-d"})
    EXPECT_EQ(service::topic_of_subject(subject), "a") << subject;
  for (const char* subject : {"a-b.proto", "a-b/c.json", "a/b-c", "a.B", "-a"})
    EXPECT_EQ(service::topic_of_subject(subject), "") << subject;
}

TEST_F(RegistryDecision, NoNameOfARecordMakesASubjectShared) {
  const char* const pieces[] = {"a", "-", ".", " ", ".json", ".avsc", ":", "é"};
  SplitMix64 random(1);
  for (int round = 0; round < 2000; ++round) {
    std::string subject = "pay-";
    for (uint64_t left = random.below(6); left > 0; --left) subject += pieces[random.below(std::size(pieces))];
    const std::string topic(service::topic_of_subject(subject));
    ASSERT_TRUE(topic.starts_with("pay") && subject.starts_with(topic + "-")) << subject;
  }
}

TEST_F(RegistryDecision, ATitleWithADashDoesNotHandASubjectToAnotherTopic) {
  const auto titled = [](const std::string& title) { return R"({"title":")" + title + "\"}"; };
  const char* const json = R"(,"schemaType":"JSON")";
  add("pay-Pay-Slip", titled("Pay-Slip"), json);
  add("pay-Pay-Rise", titled("Rise"), json);
  add("pay-Pay-value", titled("Pay-value"), json);
  for (const char* right :
       {"alice Describe pay-Pay", "alice Write pay-Pay", "bob Describe pay-Pay", "bob Describe pay"})
    acls.allow(right);
  user = "alice";
  EXPECT_EQ(get("/subjects"), R"(["pay-Pay-Rise","pay-Pay-value"])");
  for (const char* path : {"/schemas/ids/1", "/subjects/pay-Pay-Slip/versions/1"}) EXPECT_EQ(get(path), "40301");
  EXPECT_EQ(add("pay-Pay-Slip", titled("Slip"), json), 40301);
  user = "bob";
  EXPECT_EQ(get("/subjects/pay-Pay-Slip/versions/1/schema"), titled("Pay-Slip"));
}

TEST_F(RegistryDecision, RightsFollowTopics) {
  add("secret-key", "string");
  add("secret-value", kMoney);
  add("shared", "int");
  for (const char* right : {"Write t", "Describe t", "AlterConfigs t", "Write some", "Describe some"})
    acls.allow(std::string("alice ") + right);
  user = "alice";
  EXPECT_EQ(add("t-value", kPrices, money_in("secret-value")), 40301);
  for (const char* path : {"/schemas/ids/2", "/subjects/secret-value/versions/1", "/subjects/none-value/versions/1"})
    EXPECT_EQ(get(path), "40301");
  EXPECT_EQ(add("t-key", "string"), 1);
  EXPECT_EQ(get("/schemas/ids/1/subjects"), R"(["t-key"])");
  EXPECT_EQ(remove("t-key"), "40301");
  EXPECT_EQ(add("shared", "int"), 3);
  EXPECT_EQ(add("shared", "long"), 40301);
  EXPECT_EQ(add("own", "int"), 3);
  EXPECT_EQ(add("own", "long"), 4);
  EXPECT_EQ(get("/subjects"), R"(["own","t-key"])");
  EXPECT_EQ(set("/mode/t-Other", "IMPORT"), R"({"mode":"IMPORT"})");
  EXPECT_EQ(add("t-Other", "null", R"(,"id":99)"), 40301);
  user = "admin";
  add("t-value", kPrices, money_in("secret-value"));
  user = "alice";
  EXPECT_EQ(get("/subjects/secret-value/versions/1/schema"), kMoney);
  EXPECT_EQ(get("/subjects/secret-value/versions/latest"), "40301");
  user = "bob";
  EXPECT_EQ(get("/schemas/ids/3"), "40301");
  EXPECT_EQ(add("new", "int"), 40301);
}

TEST_F(RegistryDecision, AFullRegistryLeavesOthersAShare) {
  limit = 5000;
  for (int i = 0; i < 20; ++i) add(std::to_string(i), "int");
  EXPECT_EQ(add("a", "int"), 42205);
  EXPECT_EQ(set("/config/a", "NONE"), "42205");
  EXPECT_EQ(add("0", "int"), 1);
  acls.allow("alice Write t");
  user = "alice";
  EXPECT_EQ(add("t-value", "int"), 1);
}

TEST_F(RegistryDecision, CompactionChangesNothing) {
  SplitMix64 random(1);
  const auto pick = [&](const std::vector<std::string>& choices) { return choices[random.next() % choices.size()]; };
  const auto state = [&] {
    return fmt::format("{} {} {} {}", get("/schemas"), get("/schemas?deleted=true"), table.last_id(),
                       table.bytes().total());
  };
  set("/config", "NONE");
  for (int i = 0; i < 500; ++i) {
    add(pick({"a", "m"}), pick({"int", "long", kMoney, kPrices}), pick({"", "", money_in("m", -1)}));
    for (const char* how : {"", "?permanent=true"})
      remove(pick({"a", "m"}) + pick({"", "/versions/1", "/versions/latest"}) + how);
    const std::string before = state();
    table = {};
    for (const service::StateRecord& record : compacted) ASSERT_TRUE(table.replay(record).ok());
    ASSERT_EQ(state(), before);
    ASSERT_EQ(get("/schemas?deleted=true&format=resolved")[0], '[');
  }
}

}  // namespace
}  // namespace weir::broker::registry
