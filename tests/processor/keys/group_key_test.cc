#include "processor/keys/group_key.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cmath>

namespace weir::processor {
namespace {

/// Keys of (STRING, BIGINT, DOUBLE), null where a part is missing.
struct Keys {
  std::vector<Type> types = {kString, kBigint, kDouble};
  GroupKeyCodec codec{types};
  std::vector<Vector> columns{Vector(kString, 1), Vector(kBigint, 1), Vector(kDouble, 1)};

  std::string of(std::optional<std::string_view> s, std::optional<int64_t> i, std::optional<double> d) {
    columns[0].null[0] = !s, columns[0].strings[0] = s.value_or("");
    columns[1].null[0] = !i, columns[1].ints[0] = i.value_or(0);
    columns[2].null[0] = !d, columns[2].reals[0] = d.value_or(0);
    std::vector<uint8_t> bytes;
    return std::string(codec.encode({&columns[0], &columns[1], &columns[2]}, 0, bytes));
  }
};

TEST(GroupKey, IsReadBack) {
  Keys keys;
  std::string key = keys.of("käse", -7, 0.5);
  ASSERT_TRUE(keys.codec.valid(key));
  std::vector<Vector> out{Vector(kInt, 2), Vector(kString, 2), Vector(kBigint, 2), Vector(kDouble, 2)};
  keys.codec.decode(key, out, 1, 1);
  EXPECT_EQ(out[1].strings[1], "käse");
  EXPECT_EQ(out[2].ints[1], -7);
  EXPECT_EQ(out[3].reals[1], 0.5);
  keys.codec.decode(keys.of("", std::nullopt, std::nullopt), out, 1, 0);
  EXPECT_EQ(out[1].strings[0], "");
  EXPECT_EQ(out[1].null[0], 0);
  EXPECT_EQ(out[2].null[0], 1);
  EXPECT_EQ(out[3].null[0], 1);
}

TEST(GroupKey, ABatchGetsTheKeysOfItsRows) {
  Keys keys;
  Vector text(kString), integer(kBigint), real(kDouble);
  const std::string letters(100, 'x');
  std::vector<uint16_t> rows;
  for (uint16_t i = 0; i < 100; ++i) {
    text.null[i] = i % 7 == 0, text.strings[i] = std::string_view(letters).substr(i);
    integer.null[i] = i % 5 == 0, integer.ints[i] = -i;
    real.null[i] = i % 3 == 0, real.reals[i] = i % 2 ? -0.0 : -std::nan("");
    if (i % 4 != 1) rows.push_back(i);
  }
  const std::vector<const Vector*> columns{&text, &integer, &real};
  EncodedKeys all;
  all.encode(keys.codec, columns, {rows.data(), rows.size()});
  std::vector<uint8_t> one;
  for (uint16_t i : rows) EXPECT_EQ(all.of(i), keys.codec.encode(columns, i, one)) << i;
  EXPECT_NE(all.all(), nullptr);

  const std::string shared(200'000, 'y');  // as after UNNEST
  std::ranges::fill(text.strings, shared);
  all.encode(keys.codec, columns, {rows.data(), rows.size()});
  EXPECT_EQ(all.all(), nullptr) << "they would take too much memory";
  for (uint16_t i : rows) EXPECT_TRUE(all.of(i) == keys.codec.encode(columns, i, one)) << i;
}

TEST(GroupKey, OrderIsNullThenValueColumnByColumn) {
  Keys keys;
  std::vector<std::string> ordered = {keys.of(std::nullopt, 9, 9),
                                      keys.of("", std::nullopt, 9),
                                      keys.of("", -5, std::nullopt),
                                      keys.of("", -5, -HUGE_VAL),
                                      keys.of("", -5, -1),
                                      keys.of("", -5, 0),
                                      keys.of("", -5, 2),
                                      keys.of("", -5, std::nan("")),
                                      keys.of("", 3, std::nullopt),
                                      keys.of(std::string_view("\0", 1), 0, 0),
                                      keys.of(std::string_view("\0\0", 2), 0, 0),
                                      keys.of(std::string_view("\0a", 2), 0, 0),
                                      keys.of("B", 0, 0),
                                      keys.of("a", 0, 0),
                                      keys.of("aa", -1, 0),
                                      keys.of("\xC3\xA9", -1, 0)};
  for (size_t a = 0; a < ordered.size(); ++a)
    for (size_t b = 0; b < ordered.size(); ++b)
      EXPECT_EQ(keys.codec.less(ordered[a], ordered[b]), a < b) << a << " " << b;
  // The same order as bytes.
  std::string last;
  for (const std::string& key : ordered) {
    std::string bytes, back;
    keys.codec.append_ordered(key, bytes);
    EXPECT_LT(last, bytes);
    EXPECT_TRUE(keys.codec.from_ordered(bytes, back));
    EXPECT_EQ(back, key);
    EXPECT_FALSE(keys.codec.from_ordered(std::string_view(bytes).substr(0, bytes.size() - 1), back));
    last = bytes;
  }
}

TEST(GroupKey, NoPrefixIsGreaterThanThatOfAGreaterKey) {
  auto rising = [](Type type, const std::vector<double>& values) {
    GroupKeyCodec codec({type});
    Vector column(type, 1);
    column.null[0] = 1;
    std::vector<uint8_t> bytes;
    uint64_t last = codec.prefix(codec.encode({&column}, 0, bytes));
    for (double v : values) {
      column.null[0] = 0;
      if (type.is_string())
        column.strings[0] = std::string_view("\0\0abcdefghij", static_cast<size_t>(v));
      else if (type.is_float())
        column.reals[0] = v;
      else
        column.ints[0] = static_cast<int64_t>(v);
      uint64_t prefix = codec.prefix(codec.encode({&column}, 0, bytes));
      EXPECT_LE(last, prefix) << v;
      last = prefix;
    }
    EXPECT_GT(last, 1u);
  };
  rising(kBigint, {-0x1p63, -0x1p62, -1, 0, 1, 0x1p62});
  rising(kDouble, {-HUGE_VAL, -1e300, -1, 0, 1e-300, 1, HUGE_VAL, std::nan("")});
  rising(kString, {0, 1, 2, 3, 7, 8, 9, 12});
}

TEST(GroupKey, ZerosAreOneKeyAndSoAreNaNs) {
  Keys keys;
  EXPECT_EQ(keys.of("a", 1, 0.0), keys.of("a", 1, -0.0));
  EXPECT_EQ(keys.of("a", 1, std::nan("1")), keys.of("a", 1, -std::nan("2")));
  EXPECT_NE(keys.of("a", 1, 0.0), keys.of("a", 1, std::nullopt));
}

TEST(GroupKey, BytesFromOutsideAreChecked) {
  Keys keys;
  std::string key = keys.of("abc", 1, 2);
  for (size_t n = 0; n < key.size(); ++n) EXPECT_FALSE(keys.codec.valid(key.substr(0, n))) << n;
  EXPECT_FALSE(keys.codec.valid(key + "x"));
  EXPECT_TRUE(GroupKeyCodec({}).valid(""));
}

}  // namespace
}  // namespace weir::processor
