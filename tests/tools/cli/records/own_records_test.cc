#include "tools/cli/records/own_records.h"

#include <gtest/gtest.h>

namespace weir::cli {
namespace {

TEST(OwnRecords, AreShownWithoutTheirSecrets) {
  const std::pair<const char*, const char*> cases[] = {
      {R"({"urls":["http://h/a"],"owner":"User:a"})", R"({"urls":["***"],"owner":"User:a"})"},
      {R"({"rate":1,"secrets":{"sasl.username":"a"}})", R"({"rate":1,"secrets":{"sasl.username":"***"}})"},
      {R"j({"sql":"CREATE TABLE t WITH ('token' = 'a')","secret":"YQ=="})j",
       R"j({"sql":"CREATE TABLE t WITH ('token' = '***')","secret":"***"})j"},
      {R"({"notifications":"url: http://h/hooks/a\n","urls":[]})",
       R"({"notifications":"url: http://h/hooks/***\n","urls":[]})"},
      {"- url: http://h/hooks/a\n  max_alerts: 1", "- url: http://h/hooks/***\n  max_alerts: 1"}};
  for (const auto& [stored, shown] : cases) EXPECT_EQ(shown_own_record(stored), shown);
}

}  // namespace
}  // namespace weir::cli
