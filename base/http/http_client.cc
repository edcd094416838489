#include "base/http/http_client.h"

#include "base/http/http_transfer.h"

namespace weir {

HttpClient::HttpClient() = default;
HttpClient::~HttpClient() = default;

Result<HttpReply> HttpClient::send(HttpRequest request) {
  TRY_ASSIGN(const Libcurl* curl, Libcurl::get());
  if (!transfer_) transfer_ = std::make_unique<HttpTransfer>(*curl);
  TRY(transfer_->prepare(std::move(request)));
  return transfer_->outcome(transfer_->handle().perform());
}

}  // namespace weir
