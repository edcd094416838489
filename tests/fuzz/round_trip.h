#pragma once
#include "base/util/check.h"
#include "base/wire/codec.h"

namespace weir::wire {

/// A message that was decoded must encode, and that must decode to the same again.
template <class M>
void check_round_trip(const Result<M>& message, int16_t version) {
  if (!message.ok()) return;
  (void)to_text(*message, version);
  const Buffer bytes = encode_flat(*message, version);
  const auto back = decode<M>(bytes, version);
  CHECK(back.ok(), "what we encode decodes", back.error().message());
  CHECK(as_string(encode_flat(*back, version)) == as_string(bytes), "and is the same");
}

}  // namespace weir::wire
