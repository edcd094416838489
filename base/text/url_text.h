#pragma once
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace weir {

/// "NAME://REST", such as a listener. Without "://", all of the text is the rest.
struct SchemeAndRest {
  std::string_view name, rest;
};
SchemeAndRest split_scheme(std::string_view text);

/// The text as part of a URL's path or query (RFC 3986, section 2.1).
std::string url_encoded(std::string_view text);
/// Decode escapes such as "%20"; malformed ones are left as they are. A "+" is a plain character in a path (RFC 3986
/// §3.3) and a space only in a query, as forms write it.
std::string path_decode(std::string_view text);
std::string query_decode(std::string_view text);
/// The names and values in "a=1&b=2", decoded. A name may occur several times.
using QueryParameters = std::vector<std::pair<std::string, std::string>>;
QueryParameters query_parameters(std::string_view query);
/// The first value of `name`; empty if there is none.
std::string query_value(std::string_view query, std::string_view name);

}  // namespace weir
