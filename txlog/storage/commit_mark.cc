#include "txlog/storage/commit_mark.h"

#include <string_view>
#include <utility>

#include "txlog/storage/bytes.h"
#include "txlog/storage/format.h"

namespace assent::txlog {
namespace {

constexpr size_t kCommitMarkBytes = 32;

std::string EncodeCommitMark(CommitMark::Position position) {
  return EncodeEnvelope("assentcm", kFormatVersion, {position.index, position.term});
}

}  // namespace

CommitMark::CommitMark(Disk& disk, const std::string& directory)
    : disk_(disk), path_(directory + "/committed") {}

CommitMark::Position CommitMark::Read() const {
  const auto file = disk_.Open(path_);
  if (!file.ok()) return {};
  const auto bytes = (*file)->ReadAt(0, kCommitMarkBytes);
  if (!bytes.ok() || bytes->size() != kCommitMarkBytes) return {};
  const Position position{GetNumber<Index>(*bytes, 16), GetNumber<Term>(*bytes, 24)};
  return EncodeCommitMark(position) == *bytes ? position : Position{};
}

void CommitMark::Advance(Position position) {
  if (file_ == nullptr) {
    index_ = Read().index;
    auto file = disk_.Open(path_);
    if (!file.ok()) file = disk_.Create(path_);
    if (!file.ok()) return;
    file_ = *std::move(file);
  }
  if (position.index <= index_) return;
  index_ = position.index;
  (void)file_->WriteAt(0, EncodeCommitMark(position));
}

}  // namespace assent::txlog
