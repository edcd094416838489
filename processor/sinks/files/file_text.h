#pragma once
#include <zlib.h>

#include "base/text/saved_text.h"
#include "processor/sinks/files/file_list.h"

namespace weir::processor {

/// A file as UTF-8, piece by piece: without gzip and UTF-16. The first reading notes the hashes of its blocks, and
/// later ones give nothing of a block that differs.
class FileText {
 public:
  /// The arguments must outlive it.
  FileText(TableFiles& files, ListedFile& file) : files_(files), file_(file) {}
  FileText(const FileText&) = delete;
  FileText& operator=(const FileText&) = delete;
  ~FileText();

  /// Appends some text. False: the file has ended.
  Result<bool> read(std::string& out);

 private:
  Result<std::string> next_block();
  Result<std::string> inflated();
  Status recognize(std::string_view start);

  TableFiles& files_;
  ListedFile& file_;
  uint64_t position_ = 0;
  std::optional<z_stream> gzip_;
  std::string compressed_;
  bool in_member_ = false;  // A gzip file may have several members.
  std::optional<TextDecoder> utf16_;
};

}  // namespace weir::processor
