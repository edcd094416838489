#pragma once
#include <atomic>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "base/tls/context.h"
#include "base/util/buffer.h"

struct bio_st;

namespace weir::tls {

/// One TLS session between buffers, without I/O. One thread at a time uses it; only cancel() may come from another.
class Engine {
 public:
  Engine(std::shared_ptr<const Context> context, std::string host)
      : context_(std::move(context)), host_(std::move(host)) {}

  /// Goes as far as `input` allows.
  void shake_hands();
  /// Returns how many bytes it wrote: 0 if it needs more input, or has failed.
  size_t decrypt(Bytes into);
  /// Makes full records of the slices, whatever their sizes.
  void encrypt(const std::vector<ConstBytes>& slices);
  void say_goodbye();
  /// From its return on, no call touches the caller's memory. It waits for one record at most.
  void cancel();

  /// Whether decrypt() may give something without further input.
  bool has_input() const;
  BufferChain take_output();
  bool established() const { return established_; }

  Buffer input;  // from the peer; what was not used yet
  /// Errors: closed at the peer's goodbye, sasl_authentication_failed for its certificate, else malformed.
  std::optional<Error> failure;
  /// On a server: who the client is or, after a failure, claimed to be; empty if that is unknown.
  std::string principal;

 private:
  static int read_input(bio_st* bio, char* into, size_t size, size_t* done);
  static int write_output(bio_st* bio, const char* from, size_t size, size_t* done);
  void note_result(int result);
  bool write_record(ConstBytes bytes);
  void seal_output();

  const std::shared_ptr<const Context> context_;
  const std::string host_;
  Session session_;  // made with the first bytes, so that a silent connection costs little
  bool established_ = false;
  BufferChain output_;
  Buffer room_;  // for further output
  size_t room_used_ = 0;
  std::atomic<bool> cancelled_{false};
  std::mutex touching_;  // held while the caller's memory is read or written
};

}  // namespace weir::tls
