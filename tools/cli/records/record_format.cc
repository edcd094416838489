#include "tools/cli/records/record_format.h"

#include <fmt/format.h>

#include "base/text/ascii.h"
#include "base/text/hex.h"
#include "base/text/printable.h"

namespace weir::cli {
namespace {

Error bad(std::string why) { return Error::complete(ErrorCode::invalid_argument, "cli", std::move(why)); }

}  // namespace

Result<RecordFormat> RecordFormat::parse(std::string_view text) {
  RecordFormat out;
  std::string plain;
  for (size_t i = 0; i < text.size(); ++i) {
    char c = text[i];
    char next = i + 1 < text.size() ? text[i + 1] : '\0';
    if (c == '\\') {
      ++i;
      if (next == 'n')
        plain += '\n';
      else if (next == 't')
        plain += '\t';
      else if (next == 'r')
        plain += '\r';
      else if (next == '\\')
        plain += '\\';
      else if (next == 'x' && hex_byte(text.substr(i + 1))) {
        plain += *hex_byte(text.substr(i + 1));
        i += 2;
      } else {
        return bad(fmt::format("-f: `\\{}` is not known; expected \\n, \\t, \\r, \\\\ or \\xHH", next));
      }
    } else if (c == '%') {
      ++i;
      if (next == '%') {
        plain += '%';
        continue;
      }
      if (next == '\0' || std::string_view("tpokKsSTh").find(next) == std::string_view::npos) {
        return bad(
            fmt::format("-f: `%{}` is not known; expected %t topic, %p partition, %o offset, %k key, %K key length, %s "
                        "value, %S value length, %T timestamp, %h headers or %%",
                        next == '\0' ? ' ' : next));
      }
      if (!plain.empty()) out.pieces_.push_back({'\0', std::exchange(plain, {})});
      out.pieces_.push_back({next, ""});
    } else {
      plain += c;
    }
  }
  if (!plain.empty()) out.pieces_.push_back({'\0', plain});
  return out;
}

RecordFormat RecordFormat::of(const Columns& columns) {
  RecordFormat out;
  const auto add = [&](bool wanted, const std::string& label, char letter) {
    if (!wanted) return;
    out.pieces_.push_back({'\0', (out.pieces_.empty() ? "" : columns.separator) + label});
    out.pieces_.push_back({letter, ""});
  };
  add(columns.timestamp, columns.timestamp_type + ":", 'T');
  add(columns.partition, "Partition:", 'p');
  add(columns.offset, "Offset:", 'o');
  add(columns.headers, "", 'h');
  add(columns.key, "", 'k');
  add(columns.value, "", 's');
  if (!out.pieces_.empty()) out.pieces_.push_back({'\0', columns.line_end});
  out.null_ = out.null_header_ = columns.null;
  out.no_headers_ = "NO_HEADERS";
  out.header_separator_ = columns.header_separator;
  out.before_header_value_ = ":";
  return out;
}

void RecordFormat::append(std::string& out, const TopicPartition& tp, const wire::RecordView& record, bool terminal,
                          manage::RecordDecoder* decoder) const {
  const auto add = [&](std::string_view text) { terminal ? out += printable(text, "\n\t") : out += text; };
  const auto add_part = [&](ConstBytes bytes, const std::optional<manage::Decoded>& decoded) {
    add(decoded && decoded->error.empty() ? decoded->text : as_string(bytes));
  };
  auto length = [](const std::optional<ConstBytes>& b) { return b ? std::to_string(b->size()) : "-1"; };
  for (const Piece& piece : pieces_) {
    switch (piece.letter) {
      case 't':
        out += tp.topic;
        break;
      case 'p':
        out += std::to_string(tp.partition);
        break;
      case 'o':
        out += std::to_string(record.offset);
        break;
      case 'k':
        if (record.key)
          add_part(*record.key, decoder ? decoder->key(record) : std::nullopt);
        else
          out += null_;
        break;
      case 'K':
        out += length(record.key);
        break;
      case 's':
        if (record.value)
          add_part(*record.value, decoder ? decoder->value(record) : std::nullopt);
        else
          out += null_;
        break;
      case 'S':
        out += length(record.value);
        break;
      case 'T':
        out += std::to_string(record.timestamp);
        break;
      case 'h': {
        bool first = true;
        for (const auto& h : record.headers()) {
          if (!std::exchange(first, false)) out += header_separator_;
          add(h.key);
          out += before_header_value_;
          add(h.value ? as_string(*h.value) : std::string_view(null_header_));
        }
        if (first) out += no_headers_;
        break;
      }
      default:
        out += piece.text;
    }
  }
}

}  // namespace weir::cli
