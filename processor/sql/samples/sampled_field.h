#pragma once
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace weir::processor {

/// The values that the sampled records of a topic have at one place.
struct SampledField {
  static constexpr size_t kFieldsMax = 200;  // The limit is for each object.
  static constexpr size_t kAllFieldsMax = 2000;
  static constexpr int kDepthMax = 8;

  enum class Kind : uint8_t { text, boolean, number, object, array };
  /// A value that is neither null, an object nor an array.
  struct Scalar {
    size_t record;
    std::string text;  // cut if it is long
  };

  /// Adds the value `json` of a record. `all_fields` counts the fields of the whole sample. False if there is a field
  /// that cannot be a column.
  bool add(std::string_view json, size_t record, size_t& all_fields, int depth = 0);

  /// Whether logs write this for no value, such as "-".
  static bool is_placeholder(std::string_view text);

  /// What most values are, with or without quotes. Placeholders have no vote. Without a majority, it is text.
  Kind kind() const;
  int64_t values() const { return booleans + numbers + quoted + texts + placeholders + objects + arrays; }
  /// How many values a column of this kind cannot hold.
  int64_t misfits(Kind as) const;

  std::string name;
  std::string type{};  // if a schema tells it
  int64_t booleans = 0, numbers = 0, texts = 0, objects = 0, arrays = 0;
  int64_t quoted = 0;        // numbers in quotes
  int64_t placeholders = 0;  // see is_placeholder()
  bool has_fractions = false;
  bool only_text_fits = false;  // it has an integer beyond BIGINT, or parts that cannot be columns
  std::vector<Scalar> scalars{};
  std::string first_composite{};        // the first object or array, cut if it is long
  std::vector<SampledField> fields{};   // those inside the objects
  std::vector<SampledField> element{};  // one, if an array has any
};

}  // namespace weir::processor
