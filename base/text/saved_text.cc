#include "base/text/saved_text.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <system_error>
#include <utility>

#include <fmt/format.h>

#include "base/text/line_cutter.h"
#include "base/text/private_files.h"
#include "base/text/utf8.h"

namespace weir {
namespace {

std::string_view name_of_file(const std::string& path) {
  return path == "-" ? std::string_view("standard input") : std::string_view(path);
}

}  // namespace

std::string clean_text(std::string_view bytes) {
  LineCutter cutter(SIZE_MAX);
  Lines lines;
  cutter.feed(bytes, lines);
  const size_t whole_lines = lines.text.size();
  cutter.finish(lines);
  if (lines.text.size() > whole_lines) lines.text.pop_back();  // the last line had no end
  return std::move(lines.text);
}

bool looks_binary(std::string_view head) {
  const std::string text = clean_text(head);
  const auto controls = std::ranges::count_if(
      text, [](unsigned char c) { return c < 0x20 && (c < 7 || c > 13) && c != 0x1B; });
  // The last character may be cut in two.
  const bool is_utf8 = std::min(find_invalid_utf8(text), text.size()) + 3 >= text.size();
  // A text may have a stray zero.
  const auto zeros = std::ranges::count(text, '\0');
  return (zeros > 1 && zeros * 100 > std::ssize(text)) || (!is_utf8 && controls > 0);
}

Status check_utf8(std::string_view text, int64_t first_line) {
  const size_t at = std::min(find_invalid_utf8(text), text.find('\0'));
  if (at == std::string_view::npos) return {};
  return Error(ErrorCode::invalid_argument, "text",
               fmt::format("line {} is not UTF-8 text (byte 0x{:02X}); save the file with the encoding UTF-8",
                           first_line + std::ranges::count(text.substr(0, at), '\n'), static_cast<uint8_t>(text[at])));
}

Result<std::string> read_saved_bytes(const std::string& path, size_t max_bytes) {
  const int fd = path == "-" ? ::dup(STDIN_FILENO) : ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  int failure = fd < 0 ? errno : 0;
  if (fd >= 0 && path != "-") PrivateFiles::of_process().add(path, FileIdentity::of(fd));
  // The size of a pipe or of a file in /proc shows only as it is read. Standard input may be partly read already.
  struct stat file {};
  const size_t known_bytes = path != "-" && ::fstat(fd, &file) == 0 && S_ISREG(file.st_mode) ? file.st_size : 0;
  std::string bytes;
  if (known_bytes <= max_bytes) bytes.reserve(known_bytes);
  const auto is_too_large = [&] { return std::max(known_bytes, bytes.size()) > max_bytes; };
  std::array<char, 16 << 10> chunk{};
  while (failure == 0 && !is_too_large()) {
    const ssize_t n = ::read(fd, chunk.data(), chunk.size());
    if (n == 0) break;
    if (n > 0) bytes.append(chunk.data(), static_cast<size_t>(n));
    if (n < 0 && errno != EINTR) failure = errno;
  }
  if (fd >= 0) ::close(fd);
  if (failure != 0)
    return Error(ErrorCode::not_found, "text",
                 fmt::format("{} cannot be read: {}", name_of_file(path), std::generic_category().message(failure)));
  if (is_too_large())
    return Error(ErrorCode::invalid_argument, "text",
                 fmt::format("{} is larger than the limit of {} KiB; split it, or check that it is the right file",
                             name_of_file(path), max_bytes >> 10));
  return bytes;
}

Result<std::string> read_saved_text(const std::string& path, size_t max_bytes) {
  TRY_ASSIGN(const std::string bytes, read_saved_bytes(path, max_bytes));
  std::string text = clean_text(bytes);
  if (Status valid = check_utf8(text); !valid)
    return Error(valid.code(), "text", fmt::format("{}: {}", name_of_file(path), valid.error().detail));
  return text;
}

}  // namespace weir
