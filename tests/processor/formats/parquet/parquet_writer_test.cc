// tests/e2e/parquet_test.py lets other programs read the files.
#include "processor/formats/parquet/parquet_writer.h"

#include <gmock/gmock.h>

#include <cmath>
#include <random>

#include "processor/formats/parquet/column_bounds.h"
#include "processor/formats/parquet/packed_runs.h"
#include "processor/formats/rows/typed_row.h"

namespace weir::processor {
namespace {

TEST(Parquet, PackedRunsHoldTheirValues) {
  std::mt19937 random(1);
  for (size_t round = 0; round < 320; ++round) {
    const size_t bits = 1 + round % 32;
    std::vector<uint32_t> values, read;
    while (values.size() < round) {
      const size_t count = random() % 8 ? 1 : random() % 40;
      values.insert(values.end(), count, static_cast<uint32_t>(random() >> (32 - bits)));
    }
    std::string bytes;
    append_packed_runs<uint32_t>(bytes, values, bits);
    for (const uint8_t *p = as_bytes(bytes).data(), *end = p + bytes.size(); p < end;) {
      uint64_t header = 0;
      p += get_uvarint<32>(p, end, header);
      const size_t step = header % 2 ? bits : 0, count = header / 2 * (step ? 8 : 1);
      for (size_t i = 0; i < count; ++i) {
        uint32_t& value = read.emplace_back();
        for (size_t b = 0, at = i * step; b < bits; ++b, ++at) value |= (p[at / 8] >> at % 8 & 1U) << b;
      }
      p += step ? count * bits / 8 : (bits + 7) / 8;
    }
    ASSERT_LT(read.size() - values.size(), 8U);
    read.resize(values.size());
    ASSERT_EQ(read, values);
  }
}

TEST(Parquet, ADictionaryTellsAllValuesApart) {
  std::mt19937 random(1);
  for (const size_t width : {0, 3, 4, 7, 8, 12}) {
    PlainValues values(width);
    std::map<std::string, uint32_t> known;
    std::vector<uint32_t> numbers(3000);
    for (uint32_t& number : numbers) {
      std::string value(width ? width : random() % 11, '\0');
      for (char& c : value) c = "\0\7\xFF"[random() % 3];
      values.add(value);
      number = known.emplace(value, known.size()).first->second;
    }
    EXPECT_EQ(ValueDictionary(width).number(values, numbers.size()), numbers) << width;
  }
}

TEST(Parquet, BoundsAreNeverTooNarrow) {
  const auto of = [](const ParquetLeaf& leaf, std::initializer_list<std::string> values) {
    ColumnBounds bounds(leaf, 3);
    for (const std::string& value : values) {
      PlainValues page(leaf.width);
      page.add(value);
      bounds.add(page);
    }
    return bounds.statistics(0).bytes();
  };
  const auto between = [](std::string_view min, std::string_view max, bool exact) {
    return ThriftStruct().i64(3, 0).binary(5, max).binary(6, min).flag(7, exact).flag(8, exact).bytes();
  };
  const auto real = [](double v) { return std::string(reinterpret_cast<const char*>(&v), sizeof v); };
  const ParquetLeaf text{.is_text = true}, bytes{}, number{ParquetLeaf::Physical::float64, 8},
      decimal{ParquetLeaf::Physical::fixed, 2};
  const std::string none = of(text, {});
  EXPECT_EQ(of(text, {"z", "éa", ""}), between("", "éa", true));
  EXPECT_EQ(of(text, {"abcdef", "abé"}), between("abc", "ac", false));
  EXPECT_EQ(of(text, {"aÿb"}), between("aÿ", "b", false));
  EXPECT_EQ(of(text, {"\x7F\x7F\x7F!"}), none);
  EXPECT_EQ(of(bytes, {"\x7F\xFF\xFF!"}), between("\x7F\xFF\xFF", "\x80", false));
  EXPECT_EQ(of(bytes, {"\xFF\xFF\xFF!"}), none);
  EXPECT_EQ(of(decimal, {"\x01\x80", "\xFF\x01", "\x01\x7F"}), between("\xFF\x01", "\x01\x80", true));
  EXPECT_EQ(of(number, {real(2), real(-2), real(-1)}), between(real(-2), real(2), true));
  EXPECT_EQ(of(number, {real(1), real(NAN)}), none);
  for (const double zero : {0.0, -0.0})
    EXPECT_THAT(of(number, {real(zero)}), testing::StartsWith(between(real(-0.0), real(0.0), true).substr(0, 22)));
}

TEST(Parquet, OptionsTakeEffectOrAreRefused) {
  const TableColumn column{.type = kInt};
  const auto with = [&](const char* key, const char* value) {
    return parquet_options({{key, value}}, {{"a", &column, 0}});
  };
  EXPECT_EQ(with("parquet.compression", "zstd")->codec, ParquetOptions::Codec::zstd);
  EXPECT_EQ(with("parquet.page.size", "99999999999")->page_bytes, 16U << 20);
  EXPECT_TRUE(with("parquet.bloom.filter.enabled#a", "true").ok());
  EXPECT_THAT(with("parquet.compression", "LZ4").error().detail, testing::HasSubstr("'LZ4_RAW'"));
  EXPECT_THAT(with("parquet.compresion", "GZIP").error().detail, testing::HasSubstr("parquet.compression"));
  EXPECT_FALSE(with("parquet.block.size", "0").ok());
  EXPECT_FALSE(with("parquet.encryption.footer.key", "k").ok());
  EXPECT_FALSE(parquet_options({}, {}).ok());
}

TEST(Parquet, EndingARowGroupFreesItsMemory) {
  const TableColumn column{.type = Type::collection_of(TypeKind::map, kBigint)};
  const std::vector<RecordField> fields{{"a", &column, 0}};
  const TypedRowWriter rows(fields);
  const auto file_with = [&](const std::string& last_entries) {
    ParquetWriter writer(make_parquet_schema(fields, {.page_rows = 100, .dictionary_bytes = 2000}));
    EXPECT_LT(writer.memory_bytes(), 100U);
    std::mt19937_64 random(1);
    Vector map(column.type, 1);
    std::string file;
    for (int i = 0; i < 1000; ++i) {
      std::string row, json = R"({"k":)" + std::to_string(random() / 2) + last_entries;
      map.strings[0] = json;
      rows.append(row, {&map}, 0);
      EXPECT_TRUE(writer.add(row, file).ok());
    }
    EXPECT_GT(writer.memory_bytes(), 8000U);
    writer.end_row_group(file);
    EXPECT_LT(writer.memory_bytes(), 500U);
    const size_t estimate = writer.file_bytes();
    writer.finish(file);
    EXPECT_LT(file.size() - estimate, 200U);
    return file;
  };
  EXPECT_EQ(file_with(R"(,"a":null})"), file_with(R"(,"a":null,"k":1})")) << "a key is written once";
}

TEST(Parquet, NanosecondsRefuseDistantYears) {
  const TableColumn column{.type = kTimestamp3};
  const auto rows = make_parquet_rows({{"at", &column, 0}}, {.timestamps = ParquetOptions::Timestamps::nanos});
  Vector times(kTimestamp3, 2);
  times.ints = {9'223'372'036'854, 9'223'372'036'855};
  EXPECT_EQ(rows->refusal({&times}, 0), "");
  EXPECT_THAT(rows->refusal({&times}, 1), testing::HasSubstr("`at`"));
}

}  // namespace
}  // namespace weir::processor
