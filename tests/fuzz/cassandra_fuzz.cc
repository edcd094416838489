// What a server that a script has named may send.
#include "processor/sinks/cassandra/protocol.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  for (std::string_view rest = weir::as_string({data, size});;) {
    const auto response = weir::processor::cassandra::take_response(rest);
    if (!response || !*response) return 0;
  }
}
