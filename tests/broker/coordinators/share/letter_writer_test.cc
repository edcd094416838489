#include "broker/coordinators/share/letter_writer.h"

#include <gmock/gmock.h>

#include "base/config/dead_letter_keys.h"
#include "base/wire/messages/alter_share_group_offsets.h"
#include "base/wire/messages/delete_records.h"
#include "base/wire/messages/fetch.h"
#include "base/wire/messages/share_fetch.h"
#include "base/wire/messages/update_features.h"
#include "broker/coordinators/share/share_sessions.h"
#include "tests/broker/group_client.h"

namespace weir::broker {
namespace {

struct DeadLetters : testing::Test {
  using Type = replication::ConfigType;
  using Texts = std::vector<std::string>;

  DeadLetters() {
    w.create("t");
    w.create("dlq.g", 1, {{config::kTakesLettersKey, "true"}});
    w.produce("t", 3);
    w.call<wire::AlterShareGroupOffsetsResponse>(wire::AlterShareGroupOffsetsRequest{"g", {{"t", {{0, 0}}}}}, 0);
    EXPECT_EQ(w.configure(Type::group, "g",
                          {{config::kLetterTopicKey, "dlq.g"},
                           {config::kLetterCopyKey, "true"},
                           {"share.delivery.count.limit", "2"}}),
              0);
  }
  /// Acknowledges a record, if one is given. Returns how many records it has acquired.
  int64_t fetch(Offset offset = kNoOffset, Acknowledgement how = Acknowledgement::reject) {
    wire::ShareFetchRequest request{"g", "member", epoch++, 2000, 1, INT32_MAX, 100};
    request.topics.push_back({w.id_of("t"), {{0, {}}}});
    if (offset != kNoOffset)
      request.topics[0].partitions[0].acknowledgement_batches.push_back({offset, offset, {static_cast<int8_t>(how)}});
    int64_t count = 0;
    for (const auto& topic : w.call<wire::ShareFetchResponse>(request, 2).responses) {
      EXPECT_EQ(topic.partitions.at(0).acknowledge_error_code, 0);
      for (const auto& range : topic.partitions[0].acquired_records)
        count += range.last_offset - range.first_offset + 1;
    }
    return count;
  }
  /// Each as its value and those of its headers.
  Texts letters(const std::string& topic = "dlq.g") {
    w.world.run_for(3s);
    wire::FetchRequest request;
    request.topics.emplace_back().topic = topic;
    request.topics[0].partitions.push_back({.partition_max_bytes = 1 << 20});
    const auto data = w.call<wire::FetchResponse>(request, 12).responses.at(0).partitions.at(0);
    Texts out;
    service::each_record(data.records.value_or(BufferChain{}), 0, [&](const wire::RecordView& letter) {
      std::string& text = out.emplace_back(as_string(letter.value.value_or(as_bytes("-"))));
      for (const auto& header : letter.headers())
        text.append(" ").append(as_string(header.value.value_or(ConstBytes{})));
    });
    return out;
  }
  void block(bool on) { EXPECT_EQ(w.configure(Type::topic, "dlq.g", {{"max.message.bytes", on ? "100" : "9999"}}), 0); }
  ShareSessions& sessions() { return w.node().services().share_sessions; }
  std::string problem() {
    service::Findings findings;
    sessions().add_findings(findings);
    return findings.found.empty() ? "" : findings.found[0].detail;
  }
  int64_t lost() {
    std::vector<service::Loss> losses;
    sessions().letters().add_losses(losses);
    return losses.empty() ? 0 : losses[0].count;
  }

  NodeWorld w;
  GroupClient c{w};
  int32_t epoch = 0;
};

TEST_F(DeadLetters, AreWrittenForRejectedAndExhaustedRecords) {
  ASSERT_EQ(fetch(), 3);
  fetch(0, Acknowledgement::accept);
  EXPECT_EQ(fetch(1, Acknowledgement::release), 1);
  fetch(1);
  EXPECT_EQ(fetch(2, Acknowledgement::release), 1);
  w.world.run_for(31s);
  EXPECT_EQ(letters(), (Texts{"x t 0 1 g 2 Offset rejected by client.",
                              "x t 0 2 g 2 Offset delivery count exceeded the threshold."}));
  EXPECT_TRUE(sessions().take_given_up().empty());
  EXPECT_EQ(lost(), 0);
}

TEST_F(DeadLetters, WaitForTheirTopicAndSurviveACrash) {
  block(true);
  fetch();
  fetch(1);
  w.world.run_for(15s);
  EXPECT_THAT(problem(), testing::HasSubstr("max.message.bytes"));
  w.restart();
  block(false);
  epoch = 0;
  EXPECT_EQ(fetch(), 2);
  EXPECT_EQ(letters(), Texts{"x t 0 1 g 1 Offset rejected by client."});
  EXPECT_EQ(problem(), "");
}

TEST_F(DeadLetters, OutliveTheirRecordsAndTheLastSession) {
  block(true);
  fetch();
  fetch(1);
  w.produce("t", 3);
  w.call<wire::DeleteRecordsResponse>(wire::DeleteRecordsRequest{{{"t", {{0, 5}}}}, 5000}, 2);
  EXPECT_EQ(fetch(), 1);
  epoch = kCloseShareSession;
  fetch();
  w.world.run_for(5s);
  block(false);
  EXPECT_EQ(letters(), Texts{"- t 0 1 g 1 Offset rejected by client."});
  EXPECT_EQ(lost(), 1);
}

TEST_F(DeadLetters, NeverGoToATopicThatTheSettingsRuleOut) {
  w.create("orders", 1, {{config::kTakesLettersKey, "true"}});
  w.create("dlq.closed");
  fetch();
  Offset next = 0;
  for (const auto& [topic, why] :
       Settings{{"orders", "must begin"}, {"dlq.closed", "not allow"}, {"dlq.none", "not exist"}}) {
    ASSERT_EQ(w.configure(Type::group, "g", {{config::kLetterTopicKey, topic}}), 0);
    EXPECT_THAT(problem(), testing::HasSubstr(why));
    fetch(next++);
    EXPECT_EQ(letters(topic), Texts{});
    EXPECT_EQ(lost(), next);
  }
}

TEST_F(DeadLetters, NeedAValidNameAndTheFeature) {
  for (const char* bad : {"__consumer_offsets", "dlq.a b"})
    EXPECT_EQ(w.configure(Type::group, "g", {{config::kLetterTopicKey, bad}}), number(ErrorCode::invalid_config));
  wire::UpdateFeaturesRequest lower;
  lower.feature_updates = {{"share.version", 1, false, 2}};
  ASSERT_EQ(w.call<wire::UpdateFeaturesResponse>(lower, 1).error_code, 0);
  EXPECT_EQ(w.configure(Type::group, "h", {{config::kLetterTopicKey, "dlq.g"}}), number(ErrorCode::invalid_config));
  fetch();
  fetch(0);
  EXPECT_EQ(letters(), Texts{});
}

}  // namespace
}  // namespace weir::broker
