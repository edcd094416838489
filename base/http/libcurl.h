#pragma once
#define CURL_DISABLE_TYPECHECK  // its macros want the functions themselves, not pointers to them
#include <curl/curl.h>

#include <array>
#include <chrono>
#include <string>
#include <vector>

#include "base/util/result.h"

namespace weir {

#define WEIR_LIBCURL_FUNCTIONS(X) \
  X(global_init)                  \
  X(easy_init)                    \
  X(easy_cleanup)                 \
  X(easy_reset)                   \
  X(easy_setopt)                  \
  X(easy_perform)                 \
  X(easy_getinfo)                 \
  X(easy_strerror)                \
  X(slist_append)                 \
  X(slist_free_all)               \
  X(url)                          \
  X(url_cleanup)                  \
  X(url_set)                      \
  X(url_get)                      \
  X(free)                         \
  X(multi_init)                   \
  X(multi_cleanup)                \
  X(multi_add_handle)             \
  X(multi_remove_handle)          \
  X(multi_perform)                \
  X(multi_poll)                   \
  X(multi_wakeup)                 \
  X(multi_info_read)

/// The functions of libcurl that Weir calls. The library is loaded at the first use, since it brings thirty more,
/// which every start would otherwise wait for.
struct Libcurl {
#define WEIR_DECLARE(name) decltype(&::curl_##name) name;  // NOLINT(bugprone-macro-parentheses): it is a declaration
  WEIR_LIBCURL_FUNCTIONS(WEIR_DECLARE)
#undef WEIR_DECLARE

  /// Errors: invalid_config if the library is missing.
  static Result<const Libcurl*> get();
};

/// An easy handle with the settings that all of Weir's transfers share: no proxy, no signals, and certificates verified
/// against the system's authorities or those of SSL_CERT_FILE and SSL_CERT_DIR.
class CurlHandle {
 public:
  explicit CurlHandle(const Libcurl& curl);
  CurlHandle(const CurlHandle&) = delete;
  CurlHandle& operator=(const CurlHandle&) = delete;
  ~CurlHandle();

  CURL* get() const { return handle_; }
  template <class T>
  void set(CURLoption option, T value) {
    curl_.easy_setopt(handle_, option, value);
  }
  /// Forgets all options but those above. Connections stay open.
  void reset();
  /// Sets an option that takes a list, which the handle keeps until reset().
  void set_list(CURLoption option, const std::vector<std::string>& items);
  CURLcode perform() { return curl_.easy_perform(handle_); }
  /// The server's last status code; 0 if it has sent none.
  long status() const;
  /// What its Retry-After header asked for; 0 without one.
  std::chrono::seconds retry_after() const;
  /// Why the last transfer ended with `code`.
  std::string explain(CURLcode code) const;

 private:
  const Libcurl& curl_;
  CURL* const handle_;
  std::vector<curl_slist*> lists_;
  std::array<char, CURL_ERROR_SIZE> details_{};
};

}  // namespace weir
