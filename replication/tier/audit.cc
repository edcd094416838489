#include "replication/tier/audit.h"

#include <algorithm>

#include "base/text/diag.h"
#include "replication/tier/object_draft.h"

namespace weir::replication {
namespace {

/// The first audit, and one that has failed, come within this share of the interval: leaders may change every day.
constexpr int64_t kAuditsSooner = 24;

}  // namespace

Audit::Audit(TierContext& context, TierIndex& index, Upkeep& upkeep) : c_(context), index_(index), upkeep_(upkeep) {
  const auto soon = static_cast<uint64_t>(c_.env.limits.audit_interval.count() / kAuditsSooner);
  due_at_ = c_.env.runtime.now() + Duration(c_.env.runtime.random().below(soon + 1));
}

void Audit::tick() {
  if (c_.env.runtime.now() < due_at_ || !c_.env.store.sees_marker()) return;
  due_at_ = MonoTime::max();
  c_.env.audits.wait(lifetime_.watch(), 1, lifetime_.guard([this](CreditLine::Credit turn) {
    round_ = Round{std::move(turn), c_.tier->start, c_.tier->end};
    step();
  }));
}

void Audit::step() {
  index_.find(round_->cursor, nullptr, [this](const Result<TierIndex::Found>& found) {
    found && found->in ? compare(*found) : finish(found.ok());
  });
}

// The entries behind one of an object are those of objects, too.
void Audit::compare(const TierIndex::Found& found) {
  const TierEntries& index = found.in->index;
  for (auto entry = index.begin() + static_cast<ptrdiff_t>(found.at); entry != index.end(); ++entry) {
    const wire::TierObject& object = entry->last;
    if (object.end > round_->end) return finish(true);
    const std::string name = object_name(object);
    if (!round_->has_last_page && (round_->names.empty() || round_->names.back() < name)) return list_from(object);
    const log::OffsetSpan gap{std::max(entry->from, round_->cursor), object.base};
    if (!gap.empty() && object != found.entry().last) break;  // only a search looks into a gap
    round_->cursor = object.end;
    if (!gap.empty()) note_missing(gap);
    if (std::ranges::binary_search(round_->names, name)) continue;
    if (object.base >= c_.replica.local_start_offset()) return write_again({index.begin(), entry + 1});
    note_missing({object.base, object.end});
  }
  c_.env.runtime.post(lifetime_.guard([this] { step(); }));
}

void Audit::list_from(const wire::TierObject& object) {
  const size_t count = c_.env.limits.listing_names;
  const std::string after = std::max(names_above(object.end - 1), round_->names.empty() ? "" : round_->names.back());
  c_.env.store.list(c_.folder(), after, count, lifetime_.guard([this, count](Result<StoreAccess::Names> names) {
    if (!names) return finish(false);
    for (const std::string& name : *names)
      if (const auto listed = parse_object_name(name)) upkeep_.trusts(*listed);
    round_->has_last_page = names->size() < count;
    round_->names = std::move(*names);
    step();
  }));
}

void Audit::write_again(TierEntries index) {
  const wire::TierObject object = index.back().last;
  needed_from_ = std::min(needed_from_, object.base);
  const auto on_stored = [this, object](const Status& stored) {
    if (!stored) return finish(false);
    WEIR_WARN("{}: {} was missing in the store, and is written again. Check that no rule expires objects",
              c_.replica.tp().to_string(), c_.path_of(object));
    step();
  };
  const auto on_drafted = [this, object, index = std::move(index), on_stored](Result<ObjectDraft> draft) {
    if (draft && draft->end == object.end && draft->bytes == object.bytes) {
      draft->trailer.index = index;
      return c_.env.store.put(c_.path_of(object), draft->sealed(), lifetime_.guard(on_stored));
    }
    if (!draft && draft.code() != ErrorCode::offset_out_of_range) return finish(false);
    note_missing({object.base, object.end});
    step();
  };
  draft_object(c_, {object.base, object.end, SIZE_MAX, lifetime_.watch()}, on_drafted);
}

void Audit::note_missing(log::OffsetSpan offsets) {
  log::OffsetSpan& run = round_->missing;
  if (!run.empty() && run.end == offsets.from) {
    run.end = offsets.end;
    return;
  }
  if (!run.empty()) c_.suspect_loss(run);
  run = offsets;
}

void Audit::finish(bool is_complete) {
  note_missing({});
  round_.reset();
  due_at_ = c_.env.runtime.now() + c_.env.limits.audit_interval / (is_complete ? 1 : kAuditsSooner);
  if (!is_complete) return;
  needed_from_ = INT64_MAX;
  upkeep_.sweep_again();  // a deposed leader's write may have arrived late
}

}  // namespace weir::replication
