#include "base/wire/compress.h"

#include <gtest/gtest.h>
#include <malloc.h>
#include <snappy.h>
#include <zlib.h>

#include <string>

#include "base/util/rng.h"

namespace weir::wire {
namespace {

constexpr Compression kCodecs[] = {Compression::gzip, Compression::snappy, Compression::lz4, Compression::zstd};

std::string sample(size_t size) {
  std::string s;
  uint32_t x = 12345;
  while (s.size() < size) {
    x = x * 1664525 + 1013904223;
    s += "request " + std::to_string(x >> 20) + " took a while; ";
  }
  s.resize(size);
  return s;
}

TEST(Compress, EveryCodecGivesBackWhatItTook) {
  for (Compression codec : kCodecs) {
    for (size_t size : {size_t{0}, size_t{1}, size_t{100}, size_t{32768}, size_t{32769}, size_t{1000000}}) {
      std::string text = sample(size);
      auto packed = compress(codec, as_bytes(text));
      ASSERT_TRUE(packed.ok());
      auto back = decompress(codec, *packed, size);
      ASSERT_TRUE(back.ok()) << compression_name(codec) << " " << size << " " << back.error().message();
      EXPECT_EQ(as_string(back->bytes()), text);
    }
  }
}

TEST(Compress, OutputAboveTheLimitIsRefused) {
  std::string zeros(4 << 20, '\0');
  for (Compression codec : kCodecs) {
    auto packed = compress(codec, as_bytes(zeros));
    ASSERT_TRUE(packed.ok());
    for (size_t limit : {size_t{1}, size_t{1000}, zeros.size() - 1}) {
      auto r = decompress(codec, *packed, limit);
      ASSERT_FALSE(r.ok()) << compression_name(codec) << " " << limit;
      EXPECT_EQ(r.code(), ErrorCode::limit_reached) << compression_name(codec) << " " << limit;
    }
    EXPECT_TRUE(decompress(codec, *packed, zeros.size()).ok()) << compression_name(codec);
  }
}

TEST(Compress, CutAtEveryByteIsAnErrorOrLess) {
  std::string text = sample(3000);
  for (Compression codec : kCodecs) {
    auto packed = compress(codec, as_bytes(text));
    for (size_t n = 0; n < packed->size(); ++n) {
      auto r = decompress(codec, packed->bytes().first(n), 1 << 20);
      EXPECT_TRUE(!r.ok() || r->size() < text.size()) << compression_name(codec) << " " << n;
    }
  }
}

TEST(Compress, DamagedBytesDoNotCrash) {
  std::string text = sample(3000);
  for (Compression codec : kCodecs) {
    auto packed = compress(codec, as_bytes(text));
    for (size_t i = 0; i < packed->size(); ++i) {
      Buffer damaged = Buffer::copy_of(packed->bytes());
      damaged.data()[i] ^= 0x55;
      (void)decompress(codec, damaged, 1 << 20);
    }
  }
}

TEST(Compress, RawSnappyIsTaken) {
  std::string text = sample(5000);
  std::string raw;
  snappy::Compress(text.data(), text.size(), &raw);
  auto back = decompress(Compression::snappy, as_bytes(raw), 1 << 20);
  ASSERT_TRUE(back.ok());
  EXPECT_EQ(as_string(back->bytes()), text);
}

TEST(Compress, SnappyLengthThatCannotBeIsNotAllocated) {
  const uint8_t bytes[] = {0xff, 0xff, 0xff, 0x7f, 0};
  auto r = decompress(Compression::snappy, bytes, 1u << 30);
  ASSERT_FALSE(r.ok());
  EXPECT_EQ(r.code(), ErrorCode::malformed);
}

TEST(Compress, NothingMayFollowAnEmptySnappyBlock) {
  const uint8_t empty[] = {0}, more[] = {0, 1, 2};
  EXPECT_TRUE(decompress(Compression::snappy, empty, 100).ok());
  EXPECT_EQ(decompress(Compression::snappy, more, 100).code(), ErrorCode::malformed);
}

TEST(Compress, ChangedGzipIsRefusedOrMeansTheSame) {
  const std::string text = sample(20'000);
  const Buffer packed = compress(Compression::gzip, as_bytes(text)).value();
  SplitMix64 random(1);
  for (int i = 0; i < 3000; ++i) {
    std::string bytes(as_string(packed));
    const bool same_length = i % 3 == 0;
    if (same_length) bytes[random.below(bytes.size())] ^= static_cast<char>(1 << random.below(8));
    if (i % 3 == 1) bytes.resize(1 + random.below(bytes.size() - 1));
    if (i % 3 == 2) bytes += bytes.substr(bytes.size() - 1 - random.below(12));  // also the trailer once more
    const auto back = decompress(Compression::gzip, as_bytes(bytes), 1 << 20);
    ASSERT_TRUE(!back || (same_length && as_string(*back) == text)) << i;
  }
}

/// A member with a block for each number, which holds the letter "a". The code for the end of that block has so many
/// bits, and that of the letter has one; so the codes are complete only for 1.
std::string gzip_with_end_codes(const std::vector<int>& end_bits) {
  std::string out("\x1f\x8b\x08\0\0\0\0\0\0\0", 10);
  int used = 0;
  const auto put = [&](uint64_t value, int bits) {
    for (int i = 0; i < bits; ++i, ++used) {
      if (used % 8 == 0) out += '\0';
      out.back() = static_cast<char>(out.back() | (value >> i & 1) << used % 8);
    }
  };
  for (const int& bits : end_bits) {
    put(&bits == &end_bits.back() ? 5 : 4, 3), put(0, 10), put(14, 4);
    // The lengths 0, 1 and 2 are written as 0, 10 and 11.
    for (int i = 0; i < 18; ++i) put(i == 3 ? 1 : i == 15 || i == 17 ? 2 : 0, 3);
    for (int symbol = 0; symbol < 258; ++symbol)
      symbol == 'a' || symbol >= 256 ? put(symbol == 256 && bits == 2 ? 3 : 1, 2) : put(0, 1);
    put(0, 1), put(1, bits);
  }
  const std::string text(end_bits.size(), 'a');
  used = 0;
  put(crc32_z(0, as_bytes(text).data(), text.size()), 32), put(text.size(), 32);
  return out;
}

TEST(Compress, IncompleteHuffmanCodesAreRefusedInAnyBlock) {
  const auto read = [](const std::vector<int>& end_bits) {
    return decompress(Compression::gzip, as_bytes(gzip_with_end_codes(end_bits)), 100);
  };
  EXPECT_EQ(as_string(read({1, 1, 1}).value().bytes()), "aaa");
  for (const auto& end_bits : std::vector<std::vector<int>>{{2}, {2, 1}, {1, 2, 1}, {1, 1, 2}})
    EXPECT_EQ(read(end_bits).code(), ErrorCode::malformed);
}

TEST(Compress, GzipWithCodedAndStoredBlocksComesBack) {
  SplitMix64 random(1);
  for (int round = 0; round < 10; ++round) {
    std::string text;
    for (int part = 0; part < 3; ++part) {
      text += sample(random.below(50'000));
      for (size_t n = random.below(50'000); n > 0; --n) text += static_cast<char>(random.below(256));
    }
    const auto back = decompress(Compression::gzip, compress(Compression::gzip, as_bytes(text)).value(), text.size());
    EXPECT_TRUE(back.ok() && as_string(back->bytes()) == text) << round;
  }
}

TEST(Compress, TwoGzipMembersOfEqualSizeAreBothRead) {
  const std::string text = sample(5000);
  const std::string member(as_string(compress(Compression::gzip, as_bytes(text)).value()));
  EXPECT_EQ(as_string(decompress(Compression::gzip, as_bytes(member + member), 1 << 20).value()), text + text);
}

TEST(Compress, SeveralGzipMembersAreOne) {
  auto a = compress(Compression::gzip, as_bytes("one "));
  auto b = compress(Compression::gzip, as_bytes("two"));
  std::string both(as_string(a->bytes()));
  both += as_string(b->bytes());
  auto back = decompress(Compression::gzip, as_bytes(both), 100);
  ASSERT_TRUE(back.ok());
  EXPECT_EQ(as_string(back->bytes()), "one two");
}

TEST(Compress, TheLargestZstdWindowIsAcceptedButNotKept) {
  // A frame without a size, a window of 128 MiB, and one raw block (RFC 8878 §3.1.1).
  const uint8_t frame[] = {0x28, 0xB5, 0x2F, 0xFD, 0x00, 0x88, 0x09, 0x00, 0x00, 'x'};
  auto allocated = [] { return mallinfo2().hblkhd + mallinfo2().uordblks; };
  const size_t before = allocated();
  const auto plain = decompress(Compression::zstd, frame, 100);
  ASSERT_TRUE(plain.ok());
  EXPECT_EQ(as_string(plain->bytes()), "x");
  EXPECT_LT(allocated(), before + (16 << 20));
}

TEST(Compress, NamesComeBack) {
  for (Compression codec : kCodecs) EXPECT_EQ(*parse_compression(compression_name(codec)), codec);
  EXPECT_FALSE(parse_compression("brotli").ok());
}

}  // namespace
}  // namespace weir::wire
