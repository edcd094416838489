#include "broker/coordinators/share/letter_batch.h"

#include <gtest/gtest.h>

#include <random>

#include "base/service/partitions.h"

namespace weir::broker {
namespace {

TEST(LetterBatch, KeepsTheLimitAndCopiesEachRecordThatExistsAndFits) {
  for (unsigned seed = 0; seed < 100; ++seed) {
    SCOPED_TRACE(seed);
    std::mt19937 random(seed);
    LetterDraft draft{"g", {"t", 0}, {}, 1, 400 + (random() % 20'000), BufferChain{}};
    std::map<Offset, std::string> fitting;
    for (Offset base = 0; base < 200; base += 20) {
      wire::RecordBatchBuilder batch(
          {.compression = seed % 2 == 0 ? wire::Compression::none : wire::Compression::lz4, .base_offset = base});
      for (Offset at = base; at < base + 20; ++at) {
        if (random() % 2 == 0) draft.letters.push_back({at, 1, true});
        if (random() % 5 == 0) continue;  // compacted away
        const bool fits = random() % 20 != 0;
        const std::string value = std::to_string(at) + std::string(fits ? random() % 100 : draft.bytes_max, '.');
        batch.append_at(at, 1, std::nullopt, as_bytes(value));
        if (fits) fitting[at] = value;
      }
      draft.originals->push_back(batch.build());
    }
    while (!draft.letters.empty()) {
      const LetterBatch made = make_letter_batch(draft);
      ASSERT_GT(made.letters, 0U);
      EXPECT_LE(made.bytes.size(), draft.bytes_max);
      const Offset end = service::each_record(BufferChain{made.bytes}, 0, [&](const wire::RecordView& letter) {
        const Offset at = draft.letters.at(static_cast<size_t>(letter.offset)).offset;
        EXPECT_EQ(as_string(letter.headers().at(2).value.value_or(ConstBytes{})), std::to_string(at));
        EXPECT_EQ(as_string(letter.value.value_or(ConstBytes{})), fitting[at]);
        EXPECT_EQ(std::ranges::count(made.without_record, at), fitting[at].empty() ? 1 : 0);
      });
      ASSERT_EQ(static_cast<size_t>(end), made.letters);
      draft.letters.erase(draft.letters.begin(), draft.letters.begin() + end);
    }
  }
}

}  // namespace
}  // namespace weir::broker
