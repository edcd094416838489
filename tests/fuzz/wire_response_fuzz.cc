#include "base/wire/all_messages.h"
#include "base/wire/frame.h"
#include "tests/fuzz/round_trip.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace weir::wire;
  if (size < 2) return 0;
  int16_t key = data[0];
  int16_t version = data[1];
  auto response = parse_response(weir::Buffer::copy_of({data + 2, size - 2}), key, version);
  if (!response.ok()) return 0;
  switch (key) {
#define API(key, Name, snake, min, max, flexible_since, flags)                  \
  case key:                                                                     \
    check_round_trip(decode<Name##Response>(response->body, version), version); \
    break;
#include "base/wire/apis.def"
#undef API
    default:
      break;
  }
  return 0;
}
