#pragma once
#include <map>
#include <string>

#include "processor/source.h"
#include "processor/table/table.h"

/// Looks up what a table reads. The source and the table must outlive the calls.
namespace weir::processor {

/// The topics of a list or a pattern. Errors: unknown_topic_or_partition if one of the list is missing, or none
/// matches.
void look_for_topics(Source& source, const Table& table, const Source::Listed& done);

/// The partitions of all topics of the table, in the order of their names. If it has a list or a pattern, each has its
/// origin, and there is no id. `to_begin` adds the offsets that first_progress() needs. Errors: also limit_reached.
void describe_table(Source& source, const Table& table, bool to_begin, const Source::Described& done);

Error too_many_partitions(const Table& table);

}  // namespace weir::processor
