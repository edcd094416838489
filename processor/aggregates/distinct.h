#pragma once
#include <cstdint>
#include <vector>

#include "base/util/codec.h"

/// DISTINCT, for any aggregate: a pointer to the set of the values. The result is computed from the sorted values, so
/// it does not depend on their order of arrival. Texts are kept once for all states; their sets hold ids.
namespace weir::processor {

struct AggregateContext;

/// Sets `used[id]` for every text in the set.
void mark_texts(const uint64_t* state, std::vector<uint8_t>& used);
/// Replaces every text's id by `new_id[id]`.
void renumber_texts(const AggregateContext& context, uint64_t* state, const std::vector<uint32_t>& new_id);

/// save() and load() with the texts themselves instead of their ids.
void save_texts(const AggregateContext& context, const uint64_t* state, StateWriter& out);
void load_texts(const AggregateContext& context, uint64_t* state, StateReader& in);

}  // namespace weir::processor
