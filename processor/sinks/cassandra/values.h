#pragma once
#include "base/text/time_zone.h"
#include "processor/formats/rows/typed_row.h"
#include "processor/sinks/cassandra/protocol.h"

/// Converts Weir's values to the types of Cassandra's columns, exactly or not at all.
namespace weir::processor::cassandra {

/// The index of a script's name among Cassandra's: the same one, else the one in lower case, else the only one that
/// differs in case.
std::optional<size_t> find_name(const std::vector<std::string>& names, const std::string& name);

/// Whether values of the column have a form in that type, though perhaps not all of them.
bool converts(const TableColumn& from, const CqlType& to);

/// Appends a value of `column` with its length. `zone` is that of a TIMESTAMP; null: UTC. Precondition: converts().
/// Errors: invalid_record.
Status put_value(std::string& out, const TypedValue& value, const TableColumn& column, const CqlType& to,
                 const TimeZone* zone);

}  // namespace weir::processor::cassandra
