#pragma once
#include <optional>
#include <string_view>

#include "base/views/problems.h"
#include "broker/diagnosis/losses/loss_book.h"

/// A mute is stored as an account of losses without sources, whose text is the mute as JSON, or empty once it has
/// ended. Of two copies of an account, the later text counts.
namespace weir::broker {

LossBook::Key key_of_mute(std::string_view kind, std::string_view subject);

/// The account that replaces what the book has, whatever the clocks said when that was written.
LossAccount account_of_mute(const LossBook& book, const service::MuteView& mute, WallMillis now);
/// The account that ends this mute, and no later one.
LossAccount end_of_mute(const LossAccount& account);

/// None if the mute has ended, or the account is no mute.
std::optional<service::MuteView> mute_in(const LossAccount& account);

/// Whether its time is up. A mute with an end is also over if it began in the future: a clock that was wrong then must
/// not make it last longer than it was meant to.
bool is_over(const service::MuteView& mute, WallMillis now);

}  // namespace weir::broker
