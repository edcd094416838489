#pragma once
#include <type_traits>

#include <boost/preprocessor/arithmetic/inc.hpp>
#include <boost/preprocessor/repetition/enum.hpp>
#include <boost/preprocessor/repetition/enum_params.hpp>
#include <boost/preprocessor/repetition/repeat_from_to.hpp>

namespace weir::processor {

#define WEIR_BRACES(z, n, unused) \
  {}
// A struct has n fields if n + 1 initializers are too many.
#define WEIR_IF_FIELDS(z, n, unused)                                                         \
  else if constexpr (!requires { T{BOOST_PP_ENUM_##z(BOOST_PP_INC(n), WEIR_BRACES, ~)}; }) { \
    const auto& [BOOST_PP_ENUM_PARAMS_Z(z, n, field)] = value;                               \
    visit(BOOST_PP_ENUM_PARAMS_Z(z, n, field));                                              \
  }

/// Calls `visit` with all fields of a plain struct as its arguments, so that none can be forgotten.
template <class T, class Visit>
void with_fields(const T& value, const Visit& visit) {
  static_assert(std::is_aggregate_v<T>, "only plain structs can be taken apart");
  if constexpr (std::is_empty_v<T>) {
    visit();
  }
  BOOST_PP_REPEAT_FROM_TO(1, 32, WEIR_IF_FIELDS, ~)
  else {
    static_assert(std::is_empty_v<T>, "the struct has more fields than the line above provides for");
  }
}

#undef WEIR_IF_FIELDS
#undef WEIR_BRACES

}  // namespace weir::processor
