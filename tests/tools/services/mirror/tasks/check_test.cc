#include "tools/services/mirror/tasks/check.h"

#include <gtest/gtest.h>

namespace weir::mirror {
namespace {

TEST(MirrorCheck, NamesWhatTheBrokersDoDifferently) {
  const manage::SettingValues source{{"listeners", "SASL_SSL://:9093"},
                                     {"delegation.token.secret.key", ""},
                                     {"create.topic.policy.class.name", "com.example.Policy"},
                                     {"transaction.max.timeout.ms", "3600000"},
                                     {"vendor.key", "private"},
                                     {"num.partitions", "6"}};
  std::string text;
  for (const copy::Note& note : compare_node_settings(source, {{"num.partitions", "6"}})) text += note.line();
  for (const char* word : {"Kerberos", "delegation tokens", "com.example.Policy", "3600000", "vendor.key"})
    EXPECT_NE(text.find(word), std::string::npos) << word;
  for (const char* word : {"private", "num.partitions"}) EXPECT_EQ(text.find(word), std::string::npos) << word;
  EXPECT_TRUE(compare_node_settings({{"super.users", ""}, {"listener.name.a.plain.sasl.jaas.config", ""}},
                                    {{"super.users", "User:a"}})
                  .empty());
}

}  // namespace
}  // namespace weir::mirror
