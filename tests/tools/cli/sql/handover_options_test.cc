#include "tools/cli/sql/handover_options.h"

#include <gtest/gtest.h>

namespace weir::cli {
namespace {

TEST(HandoverOptions, ChecksSettings) {
  HandoverOptions options;
  options.parallelism = 8;
  options.settings = {"a.b = c=d", "parallelism.default=2"};
  EXPECT_EQ(options.target()->settings, (config::Values{{"a.b", "c=d"}, {"parallelism.default", "8"}}));
  for (const char* setting : {"a", "=b", "'a'='b'", "table.dml-sync=true", "$internal.pipeline.job-id=1"}) {
    options.settings = {setting};
    EXPECT_EQ(options.target().code(), ErrorCode::invalid_argument) << setting;
  }
}

TEST(HandoverOptions, HidesSecrets) {
  const processor::host::HandoverRequest target{.properties = {{"sasl.jaas.config", "M required password=\"it's (\";"},
                                                               {"sasl.mechanism", "PLAIN"},
                                                               {"ssl.key.password", ""}},
                                                .settings = {{"s3.secret-key", "k+1"}}};
  EXPECT_EQ(hide_flink_secrets("'M required password=\"it''s (\";', 'PLAIN', 'k+1'", target), "'***', 'PLAIN', '***'");
  EXPECT_EQ(hide_flink_secrets("near it's ( at http://me:pw@host", target), "near *** at http://me:***@host");
}

}  // namespace
}  // namespace weir::cli
