#include "processor/formats/lines/line_decoder.h"

#include "base/text/json_text.h"
#include "processor/expr/text.h"

namespace weir::processor {

LineDecoder::LineDecoder(const JsonFormat& format, const LineFormat& lines, const std::vector<RecordField>& fields,
                         size_t value_count, const std::vector<int>& wanted)
    : takes_all_(format.ignore_parse_errors), splitter_(lines), json_(format, fields, value_count, wanted) {
  for (const RecordField& field : fields) members_.push_back({field.name, "," + json_text(field.name) + ":"});
}

RecordDecoder::Outcome LineDecoder::decode(std::string_view value, size_t /*readable*/, size_t row) {
  constexpr size_t kPaddingBytes = 64;  // spares the JsonDecoder a copy
  failure_.clear();
  const LineSplitter::Fit fit = splitter_.split(value, first_line_);
  if (fit != LineSplitter::Fit::fits && !takes_all_) {
    if (fit != LineSplitter::Fit::misfit)
      return fit == LineSplitter::Fit::nothing ? Outcome::ignored : Outcome::continues;
    failure_ = splitter_.misfit();
    return Outcome::failed;
  }
  object_.clear();
  for (const Member& member : members_) {
    const LineFields::Field* field = splitter_.fields().find(member.name);
    if (!field) continue;
    object_ += member.start;
    if (field->is_json)
      object_ += field->value;
    else
      append_json_string(object_, field->value);
  }
  if (object_.empty()) object_ += ',';
  object_[0] = '{';
  object_ += '}';
  const size_t size = object_.size();
  object_.append(kPaddingBytes, '\0');
  return json_.decode(objects_.copy(object_).substr(0, size), object_.size(), row);
}

void LineDecoder::clear() {
  json_.clear();
  objects_.clear();
}

}  // namespace weir::processor
