#include <gtest/gtest.h>

#include "tools/cluster/local_security.h"

namespace weir::cluster {
namespace {

TEST(SecretSettings, AreTokensPasswordsAndKeys) {
  for (const char* text : {"node.id=1\r\nweir.http.token=abc\r\n", "listener.name.a.ssl.key.password=$x",
                           "weir.schema.registry.url=http://u:p@registry",
                           R"(listener.name.a.plain.sasl.jaas.config=M required password="${env:P}" user_bob="x";)"})
    EXPECT_TRUE(holds_secrets(text)) << text;
}

TEST(SecretSettings, AreNotPlaceholdersOrPublicValues) {
  for (const char* text :
       {"node.id=1", "weir.http.token=", "weir.http.token=${env:TOKEN}", "ssl.truststore.certificates=PEM",
        "weir.schema.registry.url=http://registry", R"(sasl.jaas.config=M required username="a" password="${env:P}";)"})
    EXPECT_FALSE(holds_secrets(text)) << text;
}

}  // namespace
}  // namespace weir::cluster
