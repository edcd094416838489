#include "processor/formats/lines/line_decoder.h"

#include <cstring>

namespace weir::processor {

LineDecoder::LineDecoder(const JsonFormat& format, const LineFormat& lines, const std::vector<RecordField>& fields,
                         size_t value_count, const std::vector<int>& wanted)
    : takes_all_(format.ignore_parse_errors), splitter_(lines), json_(format, fields, value_count, wanted) {
  for (const RecordField& field : fields) names_.push_back(field.name);
}

RecordDecoder::Outcome LineDecoder::decode(std::string_view value, size_t /*readable*/, size_t row) {
  constexpr size_t kPaddingBytes = 64;  // spares the JsonDecoder a copy
  failure_.clear();
  const LineSplitter::Fit fit = splitter_.split(value);
  if (fit != LineSplitter::Fit::fits && !takes_all_) {
    if (fit != LineSplitter::Fit::misfit)
      return fit == LineSplitter::Fit::nothing ? Outcome::ignored : Outcome::continues;
    failure_ = splitter_.misfit();
    return Outcome::failed;
  }
  object_.assign(1, '{');
  for (const std::string& name : names_) {
    const LineFields::Field* field = splitter_.fields().find(name);
    if (!field) continue;
    if (object_.size() > 1) object_ += ',';
    LineSplitter::append_member(object_, *field);
  }
  object_ += '}';
  auto* kept = reinterpret_cast<char*>(objects_.allocate(object_.size() + kPaddingBytes));
  std::memcpy(kept, object_.data(), object_.size());
  std::memset(kept + object_.size(), 0, kPaddingBytes);
  return json_.decode({kept, object_.size()}, object_.size() + kPaddingBytes, row);
}

void LineDecoder::clear() {
  json_.clear();
  objects_.clear();
}

}  // namespace weir::processor
