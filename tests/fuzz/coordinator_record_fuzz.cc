#include "base/wire/all_messages.h"
#include "tests/fuzz/round_trip.h"

namespace weir::wire {
namespace {

template <class M>
void check(ConstBytes bytes) {
  check_round_trip(decode_versioned<M>(bytes), std::min(load_be<int16_t>(bytes.data()), M::kMaxVersion));
}

#define CHECK_OF(Name) check<Name>,
constexpr void (*kChecks[])(ConstBytes) = {WEIR_WIRE_DATA_MESSAGES(CHECK_OF)};

}  // namespace
}  // namespace weir::wire

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using weir::wire::kChecks;
  if (size >= 3) kChecks[data[0] % std::size(kChecks)]({data + 1, size - 1});
  return 0;
}
