#include "broker/diagnosis/losses/loss_book.h"

#include <gtest/gtest.h>

#include "base/text/json_writer.h"
#include "broker/diagnosis/losses/loss_store.h"

namespace weir::broker {
namespace {

TEST(LossAccount, CountsOnlyWhatLiesBeyondTheMarks) {
  LossAccount account{"k", "s"};
  EXPECT_TRUE(account.add({"k", "s", "range", 20, 10}, 1));
  EXPECT_FALSE(account.add({"k", "s", "range", 20, 10}, 2));
  account.add({"k", "s", "range", 25, 15}, 3);
  account.add({"k", "s", "range", 60, 10}, 4);
  EXPECT_EQ(account.finding(5)->count, 25);
  EXPECT_EQ(account.finding(5)->since_ms, 1);
  account.acknowledge(6);
  EXPECT_FALSE(account.finding(7));
  account.add({"k", "s", "unknown", 0, 0}, 8);
  EXPECT_EQ(account.finding(9)->count, 0);
  EXPECT_EQ(account.finding(9)->since_ms, 8);
}

TEST(LossAccount, OnlyInfoFadesAndTheWorstLossIsDescribed) {
  LossAccount account{"k", "s"};
  account.add({"k", "s", "a", 1, 1, "minor", service::Severity::info}, 1);
  EXPECT_TRUE(account.finding(LossAccount::kFadeMs));
  EXPECT_FALSE(account.finding(LossAccount::kFadeMs + 1));
  account.add({"k", "s", "b", 1, 1, "major"}, 2);
  account.add({"k", "s", "a", 2, 2, "minor", service::Severity::info}, 3);
  EXPECT_EQ(account.finding(100 * LossAccount::kFadeMs)->detail, "major");
}

TEST(LossAccount, AnAcknowledgementDoesNotCoverWhatAnotherNodeAddsMeanwhile) {
  LossAccount acknowledged{"k", "s"};
  acknowledged.add({"k", "s", "a", 5, 5}, 1);
  LossAccount grown = acknowledged;
  acknowledged.acknowledge(2);
  grown.add({"k", "s", "a", 7, 7}, 2);
  LossAccount merged = acknowledged;
  merged.merge(grown);
  grown.merge(acknowledged);
  EXPECT_TRUE(merged == grown);
  EXPECT_EQ(merged.finding(3)->count, 2);
}

TEST(LossBookDeathTest, NoMoreIsAcknowledgedThanWasLost) {
  LossBook book;
  book.add({"k", "s", "a", 5, 5}, 1);
  book.check_invariants();
  book.entries.begin()->second.account.sources[0].acknowledged_total = 6;
  EXPECT_DEATH(book.check_invariants(), "no more is acknowledged than was lost");
}

TEST(LossAccount, SourcesBeyondTheLimitRaiseItOnce) {
  LossAccount account{"k", "s"};
  for (int i = 0; i < 1000; ++i) account.add({"k", "s", std::to_string(i), 1, 1}, 1);
  account.acknowledge(2);
  for (int i = 0; i < 1000; ++i) EXPECT_FALSE(account.add({"k", "s", std::to_string(i), 1, 1}, 3));
  EXPECT_TRUE(account.add({"k", "s", "new", 5, 5}, 4));
  EXPECT_TRUE(account.is_valid());
}

TEST(LossBook, FurtherSubjectsShareAnAccountUntilThereIsRoom) {
  LossBook book;
  for (size_t i = 0; i < LossBook::kSubjectsMax + 5; ++i) book.add({"k", std::to_string(i), "a", 1, 1}, 1);
  EXPECT_EQ(book.entries.size(), LossBook::kSubjectsMax + 1);
  EXPECT_EQ(book.find({"k", LossBook::kOthers})->finding(1)->count, 5);
  book.add({"other kind", "s", "a", 1, 1}, 1);
  EXPECT_TRUE(book.find({"other kind", "s"}));
  book.entries.at({"k", "7"}).account.acknowledge(2);
  book.add({"k", "new", "a", 1, 1}, 2 * LossAccount::kFadeMs);
  EXPECT_TRUE(book.find({"k", "new"}));
  EXPECT_FALSE(book.find({"k", "7"}));
}

TEST(LossBook, AnyNameSurvivesTheLogAndBadRecordsAreRefused) {
  LossBook book;
  book.add({"k", "\xff\n" + std::string(9000, 'x'), "a", 1, 1}, 1);
  const LossBook::Entry& entry = book.entries.begin()->second;
  book.merge(*LossStore::parse(JsonWriter().value(entry.account).take()), true, 1);
  EXPECT_FALSE(entry.unsent);
  for (const char* bad :
       {"", "{}", R"({"kind":"k","sources":[{"severity":9}]})", R"({"kind":"k","sources":[{"total":-1}]})"})
    EXPECT_FALSE(LossStore::parse(bad).ok()) << bad;
}

}  // namespace
}  // namespace weir::broker
