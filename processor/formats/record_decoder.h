#pragma once
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "processor/expr/vector.h"

namespace weir::processor {

/// Decodes the bytes of records into columns: one implementation for each format. Called once per record, never per
/// field. Not thread-safe.
class RecordDecoder {
 public:
  enum class Outcome {
    decoded,
    skipped,  // the record holds no row, like a tombstone or a comment
    dropped,  // it is broken, and the table ignores parse errors; that counts as a loss
    failed,
    ignored,    // it is no event of a log, like a blank line, so it is not even counted
    continues,  // the same for a line that belongs to the one before it, as in a stack trace
  };

  /// Why a value has not become that of its column.
  enum class Misfit : uint8_t {
    none,
    other_type,
    too_narrow,  // it is a number that the column's integers cannot hold
  };

  virtual ~RecordDecoder() = default;

  /// Decodes one record into row `row` of the columns. `readable` bytes may be read from value.data(), so that a
  /// decoder can load whole words. failed: see failure(). Strings point into the value, or into memory that is valid
  /// until clear().
  virtual Outcome decode(std::string_view value, size_t readable, size_t row) = 0;
  /// Decodes consecutive records into the rows from `row` on, and returns how many. Stops at the first record that does
  /// not yield exactly one row; pass that one to decode(). Bytes up to `readable_end` may be read.
  virtual size_t decode_run(std::span<const std::string_view> /*values*/, const char* /*readable_end*/,
                            size_t /*row*/) {
    return 0;
  }
  /// Decodes a record whose value or key is null, as opposed to empty.
  virtual Outcome decode_null(size_t /*row*/) { return Outcome::skipped; }
  /// Whether the row that was decoded last takes back an earlier one.
  virtual bool takes_back() const { return false; }
  /// Whether it is the new row of an update whose old row the record does not tell.
  virtual bool lacks_old_row() const { return false; }
  /// Whether a value of that row had the wrong type and became NULL; failure() then says which.
  virtual Misfit misfit() const { return Misfit::none; }
  /// Whether the record that `continues` begins with a blank.
  virtual bool is_indented() const { return false; }
  /// A record may give several rows: true while there are more. The value must stay valid; clear() may be called in
  /// between.
  virtual bool has_more() const { return false; }
  virtual Outcome decode_next(size_t) { return Outcome::skipped; }
  /// Called before the next batch of rows.
  virtual void clear() = 0;

  /// By index in the table; null for columns that were not requested.
  virtual const std::vector<const Vector*>& columns() const = 0;
  virtual const std::string& failure() const = 0;

  /// Lets a log whose entries have two lines keep the first one there until the second comes; see LineSplitter.
  virtual void keep_first_line_in(std::string* /*first_line*/) {}
};

}  // namespace weir::processor
