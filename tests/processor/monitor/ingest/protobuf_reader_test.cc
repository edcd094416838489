#include "processor/monitor/ingest/protobuf_reader.h"

#include <gtest/gtest.h>

#include "processor/monitor/ingest/protobuf_message.h"

namespace weir::processor {
namespace {

TEST(ProtobufReader, ReadsFieldsInOrder) {
  ProtobufMessage m;
  m.number(1, 300).real(2, -0.5).bytes(3, "text").number(1000, UINT64_MAX);
  ProtobufReader in(m.text());
  ASSERT_TRUE(in.next());
  EXPECT_EQ(in.field(), 1u);
  EXPECT_EQ(in.number(), 300u);
  ASSERT_TRUE(in.next());
  EXPECT_EQ(in.as_double(), -0.5);
  ASSERT_TRUE(in.next());
  EXPECT_EQ(in.bytes(), "text");
  EXPECT_EQ(in.number(), 0u);
  ASSERT_TRUE(in.next());
  EXPECT_EQ(in.field(), 1000u);
  EXPECT_EQ(in.number(), UINT64_MAX);
  EXPECT_EQ(in.bytes(), "");
  EXPECT_FALSE(in.next());
  EXPECT_TRUE(in.ok());
}

TEST(ProtobufReader, ReadsRepeatedNumbersPackedOrNot) {
  ProtobufMessage m;
  m.bytes(1, ProtobufMessage().varint(5).varint(300).text()).number(1, 7);
  m.bytes(2, ProtobufMessage().append_fixed(9).append_fixed(10).text()).fixed(2, 11);
  std::vector<uint64_t> varints, fixed;
  ProtobufReader in(m.text());
  while (in.next()) in.field() == 1 ? in.append_varints(varints) : in.append_fixed64(fixed);
  EXPECT_TRUE(in.ok());
  EXPECT_EQ(varints, (std::vector<uint64_t>{5, 300, 7}));
  EXPECT_EQ(fixed, (std::vector<uint64_t>{9, 10, 11}));
}

TEST(ProtobufReader, StopsWhereAMessageIsMalformed) {
  const std::string whole = ProtobufMessage().bytes(1, "abc").fixed(2, 1).number(3, 300).text();
  for (size_t size = 1; size < whole.size(); ++size) {
    ProtobufReader in(std::string_view(whole).substr(0, size));
    while (in.next()) {
    }
    const bool between_fields = size == 5 || size == 14;
    EXPECT_EQ(in.ok(), between_fields) << size;
  }
  for (const char* bad :
       {"\x0b", "\x08\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\x01", "\x0a\xff\xff\xff\xff\xff\x0f", "\x01"}) {
    ProtobufReader in(bad);
    while (in.next()) {
    }
    EXPECT_FALSE(in.ok());
  }
  ProtobufReader in("\x0a\x03\x01\x02\xff");
  std::vector<uint64_t> numbers;
  ASSERT_TRUE(in.next());
  EXPECT_FALSE(in.append_varints(numbers));
  EXPECT_FALSE(in.ok());
}

}  // namespace
}  // namespace weir::processor
