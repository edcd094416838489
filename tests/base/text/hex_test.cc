#include "base/text/hex.h"

#include <gtest/gtest.h>

#include "base/util/rng.h"

namespace weir {
namespace {

TEST(Hex, AnyBytesComeBack) {
  SplitMix64 random(1);
  for (size_t size = 0; size < 200; ++size) {
    std::string bytes(size % 20, '\0');
    for (char& byte : bytes) byte = static_cast<char>(random.next());
    EXPECT_EQ(bytes_of_hex(hex_text(bytes)), bytes);
    EXPECT_EQ(bytes_of_hex(hex_text(bytes, kUpperHex)), bytes);
    EXPECT_EQ(uuid_as_text(bytes).and_then(uuid_as_bytes), bytes.size() == 16 ? std::optional(bytes) : std::nullopt);
  }
}

TEST(Hex, HasOneForm) {
  EXPECT_EQ(hex_text(std::string("\x0A\xFF")), "0aff");
  EXPECT_EQ(uuid_as_text("0123456789abcdef"), "30313233-3435-3637-3839-616263646566");
  for (const char* text : {"a", "0g", "0x01", " 01"}) EXPECT_EQ(bytes_of_hex(text), std::nullopt) << text;
  for (const char* text : {"", "30313233-3435-3637-3839061626364656a", "3031323-33435-3637-3839-616263646566"})
    EXPECT_EQ(uuid_as_bytes(text), std::nullopt) << text;
}

}  // namespace
}  // namespace weir
