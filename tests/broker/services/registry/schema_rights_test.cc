// Every route of the registry, for every kind of subject and of user. docs/use/schemas.md, "Rights", has the rules.
#include "broker/services/registry/schema_rights.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <map>
#include <string>

#include "base/text/json_text.h"
#include "broker/services/registry/decision.h"
#include "tests/base/service/listed_rights.h"

namespace weir::broker::registry {
namespace {

enum class SubjectKind : uint8_t { of_a_topic, shared_by_another, shared_by_the_user };
/// Where the user has her one right. ListedRights calls any other topic "some".
enum class RightOn : uint8_t { the_topic, another_topic, the_cluster };

/// What a route demands.
enum class Demand : uint8_t { nothing, listing, reading, new_version, deleting, configuring, configuring_all };

const std::map<std::string, Demand> kDemands{{"GET /schemas/ids/ID", Demand::reading},
                                             {"GET /schemas/ids/ID/schema", Demand::reading},
                                             {"GET /schemas/ids/ID/subjects", Demand::reading},
                                             {"GET /schemas/ids/ID/versions", Demand::reading},
                                             {"GET /schemas/types", Demand::nothing},
                                             {"GET /schemas", Demand::listing},
                                             {"GET /contexts", Demand::nothing},
                                             {"GET /subjects", Demand::listing},
                                             {"POST /subjects/SUBJECT", Demand::reading},
                                             {"DELETE /subjects/SUBJECT", Demand::deleting},
                                             {"POST /subjects/SUBJECT/versions", Demand::new_version},
                                             {"GET /subjects/SUBJECT/versions", Demand::reading},
                                             {"GET /subjects/SUBJECT/versions/VERSION", Demand::reading},
                                             {"GET /subjects/SUBJECT/versions/VERSION/schema", Demand::reading},
                                             {"GET /subjects/SUBJECT/versions/VERSION/referencedby", Demand::reading},
                                             {"DELETE /subjects/SUBJECT/versions/VERSION", Demand::deleting},
                                             {"POST /compatibility/subjects/SUBJECT/versions", Demand::reading},
                                             {"POST /compatibility/subjects/SUBJECT/versions/VERSION", Demand::reading},
                                             {"GET /config", Demand::nothing},
                                             {"PUT /config", Demand::configuring_all},
                                             {"DELETE /config", Demand::configuring_all},
                                             {"GET /config/SUBJECT", Demand::reading},
                                             {"PUT /config/SUBJECT", Demand::configuring},
                                             {"DELETE /config/SUBJECT", Demand::configuring},
                                             {"GET /mode", Demand::nothing},
                                             {"PUT /mode", Demand::configuring_all},
                                             {"DELETE /mode", Demand::configuring_all},
                                             {"GET /mode/SUBJECT", Demand::reading},
                                             {"PUT /mode/SUBJECT", Demand::configuring},
                                             {"DELETE /mode/SUBJECT", Demand::configuring}};

bool suffices(const std::string& right, RightOn on, Demand demand, SubjectKind kind) {
  const bool here = on == RightOn::the_topic, elsewhere = on == RightOn::another_topic;
  const bool as_founder = elsewhere && kind == SubjectKind::shared_by_the_user;
  switch (demand) {
    case Demand::nothing:
      return true;
    case Demand::listing:
      return right == "Describe" && (here || as_founder);
    case Demand::reading:
      return right == "Describe" && (here || (elsewhere && kind != SubjectKind::of_a_topic));
    case Demand::new_version:
      return right == "Write" && (here || as_founder);
    case Demand::deleting:
      return right == "Delete" && here;
    case Demand::configuring:
      return right == "AlterConfigs" && here;
    case Demand::configuring_all:
      return right == "AlterConfigs" && on == RightOn::the_cluster;
  }
  return false;
}

/// A registry with one subject, which has a version, a level and a mode. Alice has no right yet.
class OneSubject {
 public:
  explicit OneSubject(SubjectKind kind) : name(kind == SubjectKind::of_a_topic ? "orders-value" : "com.example.Order") {
    acls.allow("alice Write some");
    store(kind == SubjectKind::shared_by_the_user ? "alice" : "admin", "POST /subjects/SUBJECT/versions",
          schema_body("int"));
    acls.revoke("alice Write some");
    store("admin", "PUT /config/SUBJECT", R"({"compatibility":"NONE"})");
    store("admin", "PUT /mode/SUBJECT", R"({"mode":"READWRITE"})");
  }

  /// Sends what would succeed with enough rights, and stores nothing.
  PendingReply try_as_alice(const std::string& route) {
    if (route.starts_with("PUT /config")) return decide("alice", route, R"({"compatibility":"FULL"})");
    if (route.starts_with("PUT /mode")) return decide("alice", route, R"({"mode":"READONLY"})");
    return decide("alice", route, schema_body(kDemands.at(route) == Demand::new_version ? "long" : "int"));
  }
  static std::string route_of(const Operation& operation) {
    return fmt::format("{} {}", operation.method, operation.path);
  }

  const std::string name;
  service::ListedRights acls;

 private:
  static std::string schema_body(const char* type) { return "{\"schema\":" + json_text(json_text(type)) + "}"; }

  PendingReply decide(const std::string& user, const std::string& route, const std::string& body) {
    service::Request request{.body = body};
    request.names = {route.find("/ID") == std::string::npos ? name : "1", "1"};
    request.rights = acls.rights_of(user);
    for (const Operation& operation : Decision::operations())
      if (route_of(operation) == route) return Decision(table_, request, 1 << 20).make(operation);
    return {{404}};
  }
  void store(const std::string& user, const std::string& route, const std::string& body) {
    const PendingReply pending = decide(user, route, body);
    EXPECT_EQ(pending.reply.status, 200) << pending.reply.body;
    for (const service::StateRecord& record : pending.records) EXPECT_TRUE(table_.replay(record).ok());
  }

  SchemaTable table_;
};

void expect_all_routes(SubjectKind kind, const std::string& right, RightOn on) {
  OneSubject subject(kind);
  const std::string topic = kind == SubjectKind::of_a_topic ? "orders" : subject.name;
  const std::string other = on == RightOn::another_topic ? "some" : std::string(auth::kCluster);
  const std::string acl = fmt::format("alice {} {}", right, on == RightOn::the_topic ? topic : other);
  subject.acls.allow(acl);
  for (const Operation& operation : Decision::operations()) {
    const std::string route = OneSubject::route_of(operation);
    SCOPED_TRACE(fmt::format("{} for the subject of kind {}, with {}", route, static_cast<int>(kind), acl));
    ASSERT_TRUE(kDemands.contains(route)) << "a new route needs a row";
    const Demand demand = kDemands.at(route);
    const bool allowed = suffices(right, on, demand, kind);
    const PendingReply pending = subject.try_as_alice(route);
    EXPECT_EQ(pending.reply.status, allowed || demand == Demand::listing ? 200 : 403) << pending.reply.body;
    EXPECT_TRUE(allowed || pending.records.empty());
    if (demand == Demand::listing) {
      EXPECT_EQ(pending.reply.body != "[]", allowed);
    }
  }
}

TEST(SchemaRights, EveryRouteDemandsTheDocumentedRight) {
  for (const auto kind : {SubjectKind::of_a_topic, SubjectKind::shared_by_another, SubjectKind::shared_by_the_user})
    for (const char* right : {"Describe", "Write", "Delete", "AlterConfigs", "Alter"})
      for (const auto on : {RightOn::the_topic, RightOn::another_topic, RightOn::the_cluster})
        expect_all_routes(kind, right, on);
}

}  // namespace
}  // namespace weir::broker::registry
