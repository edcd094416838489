#include "base/text/unzipped.h"

#include <gtest/gtest.h>

#include "base/util/rng.h"
#include "tests/base/text/gzipped.h"

namespace weir {
namespace {

/// Reads in pieces of random sizes, from a source that often has nothing.
Result<std::string> unzipped_in_pieces(std::string_view bytes, Random& random) {
  Unzipped stream(
      [&](std::string& out) {
        out = bytes.substr(0, random.below(20));
        bytes.remove_prefix(out.size());
        return Status();
      },
      1 + random.below(300));
  std::string all, piece;
  do {
    TRY(stream.read(piece));
    all += piece;
  } while (!piece.empty() || !bytes.empty());
  TRY(stream.finish(piece));
  return all + piece;
}

TEST(Unzipped, GivesTheTextOfAllMembersAndLeavesOtherBytes) {
  SplitMix64 random(1);
  for (int round = 0; round < 200; ++round) {
    std::string text, packed;
    for (uint64_t members = 1 + random.below(3); members > 0; --members) {
      const std::string part = std::string(random.below(2000), 'x') + std::to_string(random.next());
      text += part;
      packed += gzipped(part) + std::string(random.below(3), '\0');
    }
    ASSERT_EQ(*unzipped_in_pieces(packed, random), text);
    ASSERT_EQ(*unzipped_in_pieces(text, random), text);
  }
  for (const char* other : {"", "\x1F", "\x1F\x8B", "\x1F\x8B\n"}) EXPECT_EQ(*unzipped_in_pieces(other, random), other);
}

TEST(Unzipped, RefusesWhatIsCutOffOrDamaged) {
  SplitMix64 random(2);
  const std::string packed = gzipped("one\ntwo\nthree\n");
  for (size_t size = 3; size < packed.size(); ++size)
    EXPECT_EQ(unzipped_in_pieces(packed.substr(0, size), random).code(), ErrorCode::invalid_argument) << size;
  for (size_t at = 10; at < packed.size(); ++at) {
    std::string damaged = packed;
    damaged[at] = static_cast<char>(~damaged[at]);
    EXPECT_EQ(unzipped_in_pieces(damaged, random).code(), ErrorCode::invalid_argument) << at;
  }
}

}  // namespace
}  // namespace weir
