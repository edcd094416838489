#include "base/http/libcurl.h"

#include <dlfcn.h>

#include <algorithm>
#include <cstdlib>
#include <system_error>
#include <utility>

#include "base/text/diag.h"

namespace weir {
namespace {

/// It is also logged, because a reader of settings may report only that it could not read a URL.
Error missing_libcurl() {
  constexpr const char*
      kText = "libcurl.so.4 (7.68 or newer) is missing on this node: install libcurl4 and restart the node";
  WEIR_WARN("no URL can be used, because {}", kText);
  return {ErrorCode::invalid_config, "libcurl", kText};
}

Result<Libcurl> load_libcurl() {
  void* library = ::dlopen("libcurl.so.4", RTLD_NOW | RTLD_LOCAL);
  if (!library) return missing_libcurl();
  Libcurl out{};
  bool complete = true;
  const auto find = [&]<class Function>(const char* name, Function& function) {
    function = reinterpret_cast<Function>(::dlsym(library, name));
    complete = complete && function;
  };
#define WEIR_FIND(name) find("curl_" #name, out.name);
  WEIR_LIBCURL_FUNCTIONS(WEIR_FIND)
#undef WEIR_FIND
  if (!complete || out.global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK) return missing_libcurl();
  return out;
}

}  // namespace

Result<const Libcurl*> Libcurl::get() {
  static const Result<Libcurl> kLibrary = load_libcurl();
  if (!kLibrary) return kLibrary.error();
  return &*kLibrary;
}

CurlHandle::CurlHandle(const Libcurl& curl) : curl_(curl), handle_(curl.easy_init()) {
  CHECK(handle_ != nullptr, "libcurl has no memory");
  reset();
}

void CurlHandle::reset() {
  curl_.easy_reset(handle_);
  for (curl_slist* list : std::exchange(lists_, {})) curl_.slist_free_all(list);
  set(CURLOPT_PROXY, "");
  set(CURLOPT_NOSIGNAL, 1L);
  // CURLOPT_QUICK_EXIT, by its number for headers before 7.87. Without it, a transfer that times out waits for its name
  // lookup, and so do all other transfers of its thread.
  set(static_cast<CURLoption>(322), 1L);
  set(CURLOPT_ERRORBUFFER, details_.data());
  // OpenSSL's variables, which libcurl itself does not look at.
  if (const char* file = std::getenv("SSL_CERT_FILE"); file && *file) set(CURLOPT_CAINFO, file);
  if (const char* folder = std::getenv("SSL_CERT_DIR"); folder && *folder) set(CURLOPT_CAPATH, folder);
}

CurlHandle::~CurlHandle() {
  curl_.easy_cleanup(handle_);
  for (curl_slist* list : lists_) curl_.slist_free_all(list);
}

void CurlHandle::set_list(CURLoption option, const std::vector<std::string>& items) {
  curl_slist* list = nullptr;
  for (const std::string& item : items) list = curl_.slist_append(list, item.c_str());
  set(option, list);
  lists_.push_back(list);
}

long CurlHandle::status() const {
  long status = 0;
  curl_.easy_getinfo(handle_, CURLINFO_RESPONSE_CODE, &status);
  return status;
}

std::chrono::seconds CurlHandle::retry_after() const {
  curl_off_t seconds = 0;
  curl_.easy_getinfo(handle_, CURLINFO_RETRY_AFTER, &seconds);
  return std::chrono::seconds(std::clamp<curl_off_t>(seconds, 0, INT32_MAX));
}

std::string CurlHandle::explain(CURLcode code) const {
  long number = 0;
  curl_.easy_getinfo(handle_, CURLINFO_OS_ERRNO, &number);
  if (code == CURLE_COULDNT_CONNECT && number != 0) return std::system_category().message(static_cast<int>(number));
  return details_[0] != '\0' ? details_.data() : curl_.easy_strerror(code);
}

}  // namespace weir
