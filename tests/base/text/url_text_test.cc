#include "base/text/url_text.h"

#include <gtest/gtest.h>

namespace weir {

TEST(UrlText, EncodesWhatMayMeanSomethingElse) {
  EXPECT_EQ(url_encoded("a-Z.0_~"), "a-Z.0_~");
  EXPECT_EQ(url_encoded("my org/x&y=+ü"), "my%20org%2Fx%26y%3D%2B%C3%BC");
}

}  // namespace weir
