// What a unity build precompiles besides the libraries' headers: the parts of base/ that most unity groups need.
#pragma once
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <format>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/auth/sasl_client.h"
#include "base/config/config.h"
#include "base/io/runtime.h"
#include "base/io/runtime_link.h"
#include "base/io/worker_pool.h"
#include "base/service/backend.h"
#include "base/service/node.h"
#include "base/service/routes.h"
#include "base/service/service.h"
#include "base/text/diag.h"
#include "base/text/json_fields.h"
#include "base/text/json_writer.h"
#include "base/tls/socket.h"
#include "base/util/lifetime.h"
#include "base/util/shares.h"
#include "base/views/sight.h"
#include "base/views/views.h"
#include "base/wire/codec.h"
#include "base/wire/frame.h"
#include "base/wire/messages/fetch.h"
#include "base/wire/messages/metadata.h"
#include "base/wire/record_batch.h"
#include "base/wire/records/metadata_record.h"

#if _GLIBCXX_RELEASE == 16
/// Inline functions of <chrono> and <ostream> would make every unit instantiate all of std::format, which Weir does not
/// use. libstdc++ has these declarations only up to C++20.
// NOLINTNEXTLINE(bugprone-std-namespace-modification): it only declares instantiations that the library has
namespace std::__format {
extern template _Sink_iter<char> __do_vformat_to<char, 1>(_Sink_iter<char>, string_view, format_context&);
extern template _Sink_iter<wchar_t> __do_vformat_to<wchar_t, 1>(_Sink_iter<wchar_t>, wstring_view, wformat_context&);
}  // namespace std::__format
#endif

#ifdef __clang__
/// Nothing calls these functions. Clang stores the templates that they use in the precompiled header, instantiated.
namespace weir::precompiled {

template <class T>
std::string containers_of(std::optional<T> value) {
  std::set<T> set{value.value_or(T())};
  std::vector<T> list(set.begin(), set.end());
  list.push_back(T());
  list.push_back(*set.insert(list[0]).first);
  std::ranges::sort(list);
  std::map<std::string, T> map, other;
  other[""] = *std::ranges::find(list, T());
  map = other;
  map.erase(map.find(""));
  value = T();
  return fmt::format("{} {} {} {}", list[0], set.contains(T()), set.erase(T()), fmt::join(list, ""));
}

inline std::string texts(std::string text, std::string_view view) {
  text = view;
  text += view;
  text = "" + text + text + "" + ' ' + std::string(view) + (text + "");
  return fmt::format("{} {} {} {} {}", view, 1.0, "", ' ', 1U) + containers_of<std::string>(text) +
         containers_of<int32_t>(1) + containers_of<int64_t>(1);
}

}  // namespace weir::precompiled
#endif
