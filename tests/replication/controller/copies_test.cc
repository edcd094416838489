#include "replication/controller/copies.h"

#include <set>

#include "base/cluster/era.h"
#include "base/cluster/topic_lineage.h"
#include "base/cluster/version_levels.h"
#include "replication/metadata/image_records.h"
#include "tests/replication/controller/controller_world.h"

namespace weir::replication {
namespace {

struct ControlledCopies : testing::Test, ControllerWorld {
  using Request = wire::WeirCopyTopicsRequest;

  const MetadataImage& image() { return builder.state(); }
  ErrorCode ask(const Request& r) { return static_cast<ErrorCode>(did(decide(context(), r)).error_code); }
  wire::WeirCopyTopicsResponse::Topic begin(const std::string& name, int32_t partitions = 1,
                                            const char* mark = "mirror:m") {
    return did(decide(context(),
                      Request{Request::kBegin, mark, {{name, source_id, partitions, 3, {{"weir.copy", "mirror:up"}}}}}))
        .topics.at(0);
  }

  const Uuid source_id = Uuid::from_random(5, 6);
};

TEST_F(ControlledCopies, GetTheSourcesIdOnlyIfItWasNeverUsedHere) {
  EXPECT_EQ(begin("a").id, source_id);
  EXPECT_EQ(image().copy_mark("a"), "mirror:m");
  EXPECT_EQ(begin("a", 3).id, source_id);
  EXPECT_EQ(begin("a", 2).error_code, 0);
  EXPECT_EQ(image().topic("a")->partitions.size(), 3u);
  EXPECT_EQ(begin("a", 3, "mirror:n").error_code, number(ErrorCode::topic_already_exists));
  EXPECT_NE(begin("b").id, source_id);
  EXPECT_EQ(did(decide(context(), wire::DeleteTopicsRequest{{{"a", {}}}}, 6)).responses.at(0).error_code, 0);
  EXPECT_NE(begin("a").id, source_id);
  EXPECT_NE(image().topic("a"), nullptr);
}

TEST_F(ControlledCopies, StayInTheirLineageIfTheyAreRestored) {
  std::set<Uuid> ids;
  for (int i = 0; i < 3; ++i) {
    const Uuid id = begin("a", 1, "restore:r").id;
    EXPECT_TRUE(ids.insert(id).second && same_lineage(id, source_id));
    EXPECT_EQ(did(decide(context(), wire::DeleteTopicsRequest{{{"a", {}}}}, 6)).responses.at(0).error_code, 0);
  }
  EXPECT_FALSE(same_lineage(begin("a").id, source_id));
}

TEST_F(ControlledCopies, NeedAValidMark) {
  EXPECT_EQ(ask({Request::kBegin, "mine"}), ErrorCode::invalid_request);
  EXPECT_EQ(ask({Request::kBegin, "mirror:a\n"}), ErrorCode::invalid_request);
  EXPECT_EQ(ask({Request::kBegin, "mirror:m", {{"__consumer_offsets"}}}), ErrorCode::invalid_topic_exception);
  EXPECT_EQ(ask({Request::kBegin, "mirror:m", {{"__weir_jobs"}}}), ErrorCode::invalid_topic_exception);
}

TEST_F(ControlledCopies, AreReleasedTogetherAndOnce) {
  Request release{Request::kRelease, "mirror:m", {}, 7000, kEraEpochs + 9};  // the source was a copy, too
  for (int i = 0; i < 50; ++i) {
    begin(std::to_string(i), 2);
    release.topics.push_back({std::to_string(i)});
  }
  begin("other", 1, "restore:r");
  release.topics.push_back({"other"});
  EXPECT_EQ(ask(release), ErrorCode::policy_violation);
  EXPECT_EQ(image().copy_mark("0"), "mirror:m");
  release.topics.pop_back();
  EXPECT_FALSE(shows(image(), release));
  EXPECT_EQ(ask(release), ErrorCode::none);
  EXPECT_TRUE(shows(image(), release));
  EXPECT_EQ(p("49", 1).leader_epoch, 2 * kEraEpochs);
  EXPECT_TRUE(decide(context(), release)->records.empty());

  ImageBuilder loaded("c");
  for (const auto& record : ImageRecords(std::make_shared<MetadataImage>(image())).next(SIZE_MAX))
    loaded.replay(record);
  EXPECT_EQ(loaded.state().producer_id_floor, 7001);
  EXPECT_EQ(loaded.state().next_producer_id, 7001);
}

TEST_F(ControlledCopies, ASourceCannotUseUpTheNumbers) {
  begin("a");
  EXPECT_EQ(ask({Request::kRelease, "mirror:m", {{"a"}}, INT64_MAX, INT32_MAX}), ErrorCode::none);
  EXPECT_EQ(p("a").leader_epoch, 1 << 30);
  EXPECT_LT(image().next_producer_id, ProducerId{1} << 47);
}

TEST_F(ControlledCopies, AMarkReplacesOnlyTheOneThatItNames) {
  begin("a");
  const Request cut{.action = Request::kMark, .mark = "cut:m:1", .topics = {{"a"}}, .replaces = "mirror:m"};
  EXPECT_EQ(ask({Request::kMark, "back:m", {{"a"}}}), ErrorCode::policy_violation);
  EXPECT_EQ(ask(cut), ErrorCode::none);
  EXPECT_EQ(ask({Request::kRelease, "cut:m:1", {{"a"}}}), ErrorCode::none);
  EXPECT_EQ(ask(cut), ErrorCode::policy_violation);
  EXPECT_EQ(ask({Request::kMark, "back:m", {{"a"}}}), ErrorCode::none);
  EXPECT_EQ(ask({Request::kRelease, "back:m", {{"a"}}}), ErrorCode::none);
  EXPECT_EQ(p("a").leader_epoch, kEraEpochs) << "the producers under back: are this cluster's";
}

TEST_F(ControlledCopies, ClientsNeitherForgeNorDropTheMark) {
  begin("a");
  create("plain", 1, 1);
  const auto alter = [&](const char* topic, int8_t operation, const char* value) {
    const wire::IncrementalAlterConfigsRequest r{{{2, topic, {{"weir.copy", operation, value}}}}};
    return static_cast<ErrorCode>(did(decide(context(), r)).responses.at(0).error_code);
  };
  EXPECT_EQ(alter("a", 1, ""), ErrorCode::invalid_config);
  EXPECT_EQ(alter("a", 0, "mirror:n"), ErrorCode::invalid_config);
  EXPECT_EQ(alter("plain", 0, "mirror:m"), ErrorCode::invalid_config);
  EXPECT_EQ(alter("a", 0, "mirror:m"), ErrorCode::none);
  did(decide(context(), wire::AlterConfigsRequest{{{2, "a", {{"retention.ms", "5"}}}}}));
  EXPECT_EQ(image().config(ConfigType::topic, "a"), (ConfigMap{{"retention.ms", "5"}, {"weir.copy", "mirror:m"}}));
  const wire::CreateTopicsRequest forged{{{"b", 1, 1, {}, {{"weir.copy", "mirror:m"}}}}};
  EXPECT_EQ(did(decide(context(), forged)).topics.at(0).error_code, number(ErrorCode::invalid_config));
  const wire::CreatePartitionsRequest grow{{{"a", 2, std::nullopt}}};
  EXPECT_EQ(did(decide(context(), grow)).results.at(0).error_code, number(ErrorCode::policy_violation));
}

TEST_F(ControlledCopies, DoNotMakeTheirClusterAContinuationOfTheSource) {
  ImageBuilder source("c");
  source.replay(wire::TopicRecord{"a", source_id});
  source.replay(wire::PartitionRecord{.partition_id = 0, .topic_id = source_id, .leader_epoch = 3});
  begin("a");
  EXPECT_FALSE(may_continue(source.state(), image()));
  ask({Request::kRelease, "mirror:m", {{"a"}}});
  EXPECT_FALSE(may_continue(source.state(), image()));
}

}  // namespace
}  // namespace weir::replication
