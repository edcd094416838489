#include "base/wire/all_messages.h"
#include "base/wire/frame.h"
#include "tests/fuzz/round_trip.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace weir::wire;
  weir::Buffer frame = weir::Buffer::copy_of({data, size});
#ifdef WEIR_FUZZ_API_KEY
  if (size >= 2) weir::store_be<int16_t>(frame.data(), WEIR_FUZZ_API_KEY);
#endif
  const auto request = parse_request(frame);
  if (!request.ok()) return 0;
  const int16_t version = request->header.api_version;
  switch (request->header.api_key) {
#define API(key, Name, ...)                                                   \
  case key:                                                                   \
    check_round_trip(decode<Name##Request>(request->body, version), version); \
    break;
#include "base/wire/apis.def"
#undef API
    default:
      break;
  }
  return 0;
}
