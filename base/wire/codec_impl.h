#pragma once
#include "base/wire/codec.h"
#include "base/wire/layout.h"
#include "base/wire/response_errors.h"

/// Definitions of the templates of codec.h, included only by the files that instantiate them
/// (messages/instantiate_*.cc), so that a message's header stays cheap.
namespace weir::wire {

template <class M>
const Layout& layout_of() {
  return Layout::of<M>();
}

template <class M>
void decode_into(Reader& in, M& message, int16_t version) {
  decode_fields(in, Layout::of<M>(), &message, version, version >= M::kFlexibleSince);
}

template <class M>
Result<M> decode_with(Reader in, int16_t version) {
  if (version < M::kMinVersion || version > M::kMaxVersion)
    return Error(ErrorCode::unsupported_version, "message version");
  Result<M> message{M{}};
  decode_into(in, *message, version);
  TRY(in.status());
  return message;
}

template <class M>
Result<M> decode(const Buffer& body, int16_t version, size_t memory_max) {
  Reader in(body);
  in.limit_memory(memory_max);
  return decode_with<M>(in, version);
}

template <class M>
Result<M> decode(ConstBytes body, int16_t version) {
  return decode_with<M>(Reader(body), version);
}

template <class M>
void encode(Writer& out, const M& message, int16_t version) {
  CHECK(version >= M::kMinVersion && version <= M::kMaxVersion, "message has no such version", version);
  encode_fields(out, Layout::of<M>(), &message, version, version >= M::kFlexibleSince);
}

template <class M>
std::string to_text(const M& message, int16_t version) {
  return print_fields(Layout::of<M>(), &message, version);
}

}  // namespace weir::wire

#define WEIR_WIRE_INSTANTIATE(M)                                                            \
  template ::weir::Result<M> weir::wire::decode<M>(const ::weir::Buffer&, int16_t, size_t); \
  template ::weir::Result<M> weir::wire::decode<M>(::weir::ConstBytes, int16_t);            \
  template void weir::wire::decode_into<M>(::weir::wire::Reader&, M&, int16_t);             \
  template void weir::wire::encode<M>(::weir::wire::Writer&, const M&, int16_t);            \
  template const ::weir::wire::Layout& weir::wire::layout_of<M>();                          \
  template std::string weir::wire::to_text<M>(const M&, int16_t);
