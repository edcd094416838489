#include "base/service/shared_records.h"

#include <gtest/gtest.h>

#include <thread>
#include <vector>

namespace weir::service {
namespace {

Buffer batch(Offset base, wire::Compression compression) {
  wire::RecordBatchBuilder out({.compression = compression, .base_offset = base});
  for (int i = 0; i < 50; ++i) out.append(1000 + i, as_bytes("k" + std::to_string(i)), as_bytes(std::string(100, 'v')));
  return out.build();
}

Buffer joined(const std::vector<Buffer>& parts) {
  Buffer out = Buffer::allocate(chain_size(parts));
  uint8_t* at = out.data();
  for (const Buffer& p : parts) at = std::copy(p.data(), p.data() + p.size(), at);
  return out;
}

TEST(SharedRecords, HoldTheSameRecordsWithoutCompression) {
  const Buffer bytes = joined({batch(7, wire::Compression::lz4), batch(57, wire::Compression::zstd)});
  auto shared = SharedRecords::of(bytes);
  ASSERT_NE(shared, nullptr);
  wire::BatchIterator batches(bytes.bytes());
  while (auto b = batches.next()) {
    const Buffer* plain = shared->plain(*b);
    ASSERT_NE(plain, nullptr);
    auto view = wire::RecordBatchView::parse(*plain);
    ASSERT_TRUE(view.ok());
    EXPECT_EQ(view->compression(), wire::Compression::none);
    auto records = wire::RecordIterator::open(*b), again = wire::RecordIterator::open(*view);
    size_t count = 0;
    while (auto r = records->next()) {
      auto same = again->next();
      ASSERT_TRUE(same);
      EXPECT_EQ(std::tuple(r->offset, r->timestamp, as_string(*r->key), as_string(*r->value)),
                std::tuple(same->offset, same->timestamp, as_string(*same->key), as_string(*same->value)));
      ++count;
    }
    EXPECT_EQ(count, 50u);
    EXPECT_FALSE(again->next());
    EXPECT_TRUE(again->status().ok());
  }
}

TEST(SharedRecords, EachBatchIsDecompressedOnce) {
  const Buffer bytes = batch(0, wire::Compression::zstd);
  auto shared = SharedRecords::of(bytes);
  const auto view = *wire::RecordBatchView::parse(bytes);
  std::vector<const Buffer*> got(4);
  std::vector<std::thread> jobs;
  for (const Buffer*& g : got) jobs.emplace_back([&] { g = shared->plain(view); });
  for (std::thread& t : jobs) t.join();
  for (const Buffer* g : got) {
    ASSERT_NE(g, nullptr);
    EXPECT_EQ(g->data(), got[0]->data());
  }
}

TEST(SharedRecords, NothingIsSharedOfWhatIsNotCompressedOrDamaged) {
  EXPECT_EQ(SharedRecords::of(batch(0, wire::Compression::none)), nullptr);
  Buffer damaged = batch(0, wire::Compression::lz4);
  std::fill(damaged.data() + wire::kBatchHeaderBytes, damaged.data() + damaged.size(), uint8_t{0xff});
  auto shared = SharedRecords::of(damaged);
  ASSERT_NE(shared, nullptr);
  EXPECT_EQ(shared->plain(*wire::RecordBatchView::parse(damaged)), nullptr);
  const Buffer other = batch(0, wire::Compression::lz4);
  EXPECT_EQ(shared->plain(*wire::RecordBatchView::parse(other)), nullptr) << "it lies elsewhere";
}

}  // namespace
}  // namespace weir::service
