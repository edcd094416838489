#include "web/http/seen_metrics.h"

#include <gtest/gtest.h>

#include "tests/base/service/listed_rights.h"

namespace weir::web {
namespace {

TEST(SeenMetrics, ALossIsShownOnlyWithItsProblem) {
  service::ListedRights acls;
  acls.allow("alice Describe kafka-cluster");
  service::DiagnosisView diagnosis;
  diagnosis.problems.emplace_back().kind = "records_lost";
  diagnosis.problems[0].subject = "hers";
  const auto loss = [](const std::string& topic) {
    return R"(weir_losses{kind="records_lost",subject=")" + topic + "\"} 1\n";
  };
  EXPECT_EQ(seen_metrics(loss("hers") + loss("secret"), service::Sight(acls.rights_of("alice")), {}, diagnosis),
            loss("hers"));
}

}  // namespace
}  // namespace weir::web
