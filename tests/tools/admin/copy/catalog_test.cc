#include "tools/admin/copy/catalog.h"

#include <gtest/gtest.h>

#include <random>

#include "base/schema/protobuf.h"
#include "base/text/json_text.h"

namespace weir::copy {
namespace {

using manage::SettingValues;

TEST(Catalog, EffectiveSettingsSurviveOtherDefaults) {
  const Topic original{
      .partitions = 2,
      .replication_factor = 3,
      .settings = {{"segment.bytes", "1000"}, {"confluent.x", "1"}, {"leader.replication.throttled.replicas", "0:7"}},
      .inherited = {{"retention.ms", "604800000"},
                    {"retention.bytes", "-1"},
                    {"min.insync.replicas", "2"},
                    {"message.timestamp.difference.max.ms", std::to_string(INT64_MAX)}}};
  Destination small = destination_with({{"log.retention.hours", "1"}});
  small.nodes = 1;
  Notes notes;
  const Topic made = adapt_topic("t", original, small, notes);
  EXPECT_EQ(made.replication_factor, 1);
  EXPECT_EQ(made.settings, (SettingValues{{"segment.bytes", "1048576"},
                                          {"retention.ms", "604800000"},
                                          {"min.insync.replicas", "2"},
                                          {"message.timestamp.after.max.ms", std::to_string(INT64_MAX)}}));
  EXPECT_EQ(notes.size(), 6U);
  EXPECT_TRUE(refuse_notes(notes).ok());
}

TEST(Catalog, ATopicOfASingleNodeGetsTheSafetyOfACluster) {
  Notes notes;
  const Topic made = adapt_topic(
      "t", {.partitions = 1, .replication_factor = 1, .inherited = {{"min.insync.replicas", "1"}}},
      destination_with({{"default.replication.factor", "3"}, {"min.insync.replicas", "2"}}), notes);
  EXPECT_EQ(made.replication_factor, 3);
  EXPECT_TRUE(made.settings.empty());
}

TEST(Catalog, NoSettingOfTiersKeepsATopicFromBeingCopied) {
  Notes notes;
  const auto adapted = [&](const char* key, const char* value) {
    const Topic original{
        .partitions = 1, .replication_factor = 1, .settings = {{"remote.storage.enable", "true"}, {key, value}}};
    return adapt_topic("t", original, destination_with({}), notes).settings;
  };
  EXPECT_EQ(adapted("local.retention.ms", "5").size(), 2U);
  EXPECT_EQ(adapted("cleanup.policy", "compact"), (SettingValues{{"cleanup.policy", "compact"}}));
  EXPECT_EQ(adapted("remote.log.copy.disable", "true"), (SettingValues{{"remote.storage.enable", "true"}}));
  EXPECT_EQ(notes.size(), 2U);
}

auth::Acl acl_on(const std::string& name) {
  return {auth::ResourceType::topic, auth::Pattern::literal, name, "User:a", "*",
          auth::Operation::all,      auth::Effect::allow};
}

void put_schema(Schemas& all, const std::string& subject, int id, const std::string& text, const char* uses = nullptr) {
  auto& document = all[subject].versions[1].document = {subject, 1, id, "AVRO", {}, text};
  if (uses) document.references.push_back({"M", uses, 1});
}

TEST(Catalog, SchemasThatClashOrCannotBeParsedAreNamed) {
  Schemas wanted, present;
  put_schema(present, "mine", 1, R"("int")");
  put_schema(present, "number", 2, R"("long")");
  put_schema(wanted, "same", 1, R"({"type": "int"})");
  put_schema(wanted, "id", 2, R"({"type":"fixed","name":"M","size":1})");
  put_schema(wanted, "a-value", 3, R"({"type":"array","items":"M"})", "id");
  put_schema(wanted, "number", 4, R"("long")");
  put_schema(wanted, "broken", 5, "{");
  put_schema(wanted, "loop", 6, R"("int")", "loop");
  Notes notes;
  drop_unfit_schemas(wanted, present, notes);
  EXPECT_EQ(notes.size(), 5U);
  for (const auto& [name, subject] : wanted) EXPECT_EQ(subject.versions.empty(), name != "same") << name;
}

TEST(Catalog, ProtobufKeepsThePlacesOfItsMessages) {
  const std::string written_out =
      "syntax = 'proto3'; message M { repeated MEntry m = 1; message MEntry { option map_entry = true; int32 key = 1; "
      "bool value = 2; } message A {} message B {} }";
  const std::string
      of_release = schema::protobuf::texts_to_store(**schema::parse(schema::Kind::protobuf, written_out), {}).back();
  const std::string refusal_of_release =
      R"({"error_code":42208,"message":"Weir's schema registry does not support contexts; see docs/use/schemas.md"})";
  const auto read_from = [&](const std::string& text, bool is_release) {
    const std::map<std::string, std::string> pages{
        {"/subjects", R"(["s"])"},
        {"/schemas",
         R"([{"subject":"s","version":1,"id":1,"schemaType":"PROTOBUF","schema":)" + json_text(text) + "}]"},
        {"/config", R"({"compatibilityLevel":"BACKWARD"})"}};
    const schema::RegistryClient registry([&](const schema::RegistryRequest& request) {
      if (is_release && request.query.starts_with("subject=:.")) return schema::RegistryReply{422, refusal_of_release};
      return pages.contains(request.path) ? schema::RegistryReply{200, pages.at(request.path)}
                                          : schema::RegistryReply{404, R"({"error_code":40401})"};
    });
    Notes notes;
    return *read_schemas(registry, notes);
  };
  const auto is_unclear = [](const Schemas& all) {
    return schema::protobuf::is_unclear(
        **schema::parse(schema::Kind::protobuf, all.at("s").versions.at(1).document.schema));
  };
  const auto fits = [](Schemas wanted, const Schemas& present) {
    Notes notes;
    drop_unfit_schemas(wanted, present, notes);
    return notes.empty();
  };
  const Schemas of_weir = read_from(of_release, true), with_maps = read_from(of_release, false);
  const Schemas with_entries = read_from(written_out, false);
  EXPECT_TRUE(is_unclear(of_weir));
  EXPECT_FALSE(is_unclear(with_maps));
  EXPECT_TRUE(fits(with_maps, of_weir));
  EXPECT_TRUE(fits(with_entries, of_weir));
  EXPECT_FALSE(fits(with_entries, with_maps));
}

TEST(Catalog, ReadsARegistryWithoutTheListOfAllSchemas) {
  const std::map<std::string, std::string> pages{
      {"/subjects?deleted=true&configured=true", R"(["s"])"},
      {"/subjects/s/versions?deleted=true", "[2]"},
      {"/subjects/s/versions/2?deleted=true", R"({"subject":"s","version":2,"id":7,"schema":"x","ruleSet":{}})"},
      {"/config?fetchMaxId=true", R"({"compatibilityLevel":"FULL"})"}};
  const schema::RegistryClient registry([&](const schema::RegistryRequest& request) {
    const auto page = pages.find(request.path + "?" + request.query);
    return page == pages.end() ? schema::RegistryReply{404, R"({"error_code":40401})"}
                               : schema::RegistryReply{200, page->second};
  });
  Notes notes;
  const Schemas read = *read_schemas(registry, notes);
  EXPECT_TRUE(read.at("s").versions.at(2).deleted);
  EXPECT_EQ(read.at("").compatibility, "FULL");
  EXPECT_EQ(notes.size(), 1U);
}

TEST(Catalog, AListOfSchemasThatDoesNotEndIsGivenUp) {
  int pages = 0;
  const schema::RegistryClient registry([&](const schema::RegistryRequest& request) -> schema::RegistryReply {
    if (request.path == "/subjects") return {200, R"(["s"])"};
    if (request.path != "/schemas") return {404, R"({"error_code":40401})"};
    return {200, R"([{"subject":"s","id":1,"schema":"x","version":)" + std::to_string(++pages) + "}]"};
  });
  Notes notes;
  EXPECT_FALSE(read_schemas(registry, notes).value().contains("s"));
  EXPECT_LT(pages, 2000);
}

TEST(Catalog, JsonKeepsEveryByteAndSurvivesDamage) {
  std::string bytes;
  for (int c = 0; c < 256; ++c) bytes += static_cast<char>(c);
  Catalog catalog;
  catalog.topics["t"] = {Uuid::from_random(1, 2), 2, 3, {{"a", "1"}}, {{"b", ""}}, "mirror:m"};
  catalog.topics["old"].partitions = 1;
  catalog.access = {std::set{acl_on(bytes)},
                    auth::QuotaTable{{{{"user", std::nullopt}, {"client-id", bytes}}, {{"k", 1.0 / 3}, {"l", 1e18}}}},
                    true};
  catalog.groups[bytes] = {"share", false, {{{"t", 1}, {INT64_MAX, bytes}}}, {{"c", "d"}}};
  put_schema(catalog.schemas, "s", 1, "text", "other");
  const std::string json = catalog_json(catalog);
  const Catalog read = *parse_catalog(json);
  EXPECT_TRUE(read.topics == catalog.topics && read.access == catalog.access && read.groups == catalog.groups);
  EXPECT_EQ(catalog_json(read), json);
  EXPECT_FALSE(parse_catalog(catalog_json({}))->access.acls);
  std::mt19937 random(1);
  for (int i = 0; i < 500; ++i) {
    std::string damaged = json;
    damaged[random() % json.size()] = json[random() % json.size()];
    const auto parsed = parse_catalog(damaged);
    EXPECT_TRUE(parsed ? parse_catalog(catalog_json(*parsed)).ok() : parsed.code() == ErrorCode::malformed);
  }
}

}  // namespace
}  // namespace weir::copy
