#include "base/wire/response_errors.h"

#include <string>

#include "base/wire/layout.h"

namespace weir::wire {
namespace {

struct ErrorFinder {
  using Role = Layout::Role;
  int16_t version;
  const std::function<void(const ResponseError&)>& visit;

  static std::string_view text(const FieldType& type, const char* value) {
    if (type.element) value = type.elements(value).data;
    return value ? *reinterpret_cast<const std::string*>(value) : std::string_view();
  }

  void structure(const Layout& layout, const char* object, ResponseError found) const {
    found.message = {};
    for (const auto& [role, field] : layout.roles) {
      // The operator is told the reason even if the client's version has no room for it.
      if (role != Role::message && !field.facet.present(version)) continue;
      const char* value = object + field.offset;
      switch (role) {
        case Role::topic:
          found.topic = text(*field.type, value);
          break;
        case Role::topic_id:
          found.topic_id = *reinterpret_cast<const Uuid*>(value);
          break;
        case Role::group:
          found.group = text(*field.type, value);
          break;
        case Role::message:
          if (found.message.empty()) found.message = text(*field.type, value);
          break;
        case Role::error:
          found.code = static_cast<ErrorCode>(*reinterpret_cast<const int16_t*>(value));
          visit(found);
          break;
        case Role::nested_errors:
          descend(*field.type, value, found);
      }
    }
  }

  void descend(const FieldType& type, const char* value, const ResponseError& around) const {
    if (!type.element) return structure(*type.layout, value, around);
    const FieldType::Elements all = type.elements(value);
    for (size_t i = 0; i < all.count; ++i) descend(*type.element, all.data + i * type.element->size, around);
  }
};

}  // namespace

void visit_response_errors(const Layout& layout, const void* response, int16_t version,
                           const std::function<void(const ResponseError&)>& visit) {
  ErrorFinder{version, visit}.structure(layout, static_cast<const char*>(response), {});
}

}  // namespace weir::wire
