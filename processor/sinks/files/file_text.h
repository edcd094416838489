#pragma once
#include "base/text/line_cutter.h"
#include "base/text/unzipped.h"
#include "processor/sinks/files/file_list.h"

namespace weir::processor {

/// A file as UTF-8, piece by piece: without gzip and UTF-16. The first reading notes the hashes of its blocks, and
/// later ones give nothing of a block that differs.
class FileText {
 public:
  /// The arguments must outlive it.
  FileText(TableFiles& files, ListedFile& file);

  /// Appends some text. False: the file has ended.
  Result<bool> read(std::string& out);

 private:
  Status read_block(std::string& block);
  Status recognize(std::string_view start);

  TableFiles& files_;
  ListedFile& file_;
  uint64_t position_ = 0;
  Unzipped content_;
  std::optional<LineCutter> utf16_;
};

}  // namespace weir::processor
