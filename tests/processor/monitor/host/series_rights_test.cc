#include "processor/monitor/host/series_rights.h"

#include <gtest/gtest.h>

#include "base/cluster/own_topics.h"
#include "processor/monitor/alert/sources.h"
#include "tests/base/service/listed_rights.h"

namespace weir::processor::monitor {
namespace {

TEST(SeriesRights, AWaitThatWasStoredWithItsErrorIsOnlyForSuperUsers) {
  service::ListedRights acls;
  for (const char* line : {"bob Describe weir:jobs", "bob Describe in"}) acls.allow(line);
  const auto jobs = std::make_shared<SeriesRights::Jobs>();
  (*jobs)["j"] = {"User:alice", {"in"}};
  const auto waiting = [](const std::string& what) {
    return Labels{{"__name__", "weir_job_waiting"}, {"job", "j"}, {"waiting_for", what}};
  };
  SeriesRights bob(acls.rights_of("bob"), jobs), admin(acls.rights_of("admin"), jobs);
  for (const char* summary : {"table `t`", "the schema registry", "topic `in`, which does not exist"})
    EXPECT_TRUE(bob.admits(kMetricsTopic, waiting(summary))) << summary;
  for (const char* text : {"table `t`: a row", "schema 7 from the schema registry: its error", "only an error"}) {
    EXPECT_FALSE(bob.admits(kMetricsTopic, waiting(text))) << text;
    EXPECT_FALSE(bob.sees(alert::kLabelledSource, {{"alertname", "WithoutTheJob"}, {"waiting_for", text}})) << text;
    EXPECT_TRUE(admin.admits(kMetricsTopic, waiting(text))) << text;
  }
}

}  // namespace
}  // namespace weir::processor::monitor
