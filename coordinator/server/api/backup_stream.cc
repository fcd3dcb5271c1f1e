#include "coordinator/server/api/backup_stream.h"

#include <grpcpp/server_context.h>

#include <chrono>
#include <utility>
#include <variant>

#include "base/backup/backup_file.h"
#include "base/backup/backup_time.h"
#include "base/config/options.h"
#include "base/crc32c.h"
#include "coordinator/server/api/entry_point.h"

namespace assent::coordinator {
namespace {

constexpr size_t kChunkBytes = 256 << 10;

std::string HeaderOf(const BackupAnswer& answer) {
  return EncodeBackupHeader({.program = std::string(Version()),
                             .cluster = answer.group.cluster,
                             .cluster_uuid = answer.group.cluster_uuid,
                             .group = answer.group.group,
                             .group_incarnation = answer.group.incarnation,
                             .term = answer.term,
                             .index = answer.index,
                             .taken = BackupTimeNow(),
                             .decisions = answer.decisions,
                             .unfinished = answer.unfinished,
                             .state_bytes = answer.state.size()});
}

}  // namespace

bool BackupSlot::Take(grpc::CallbackServerContext& context) {
  const MonotonicTime now = std::chrono::steady_clock::now();
  MutexLock lock(mutex_);
  if (holder_ != nullptr) {
    if (now - moved_ > kStalled) holder_->TryCancel();
    return false;
  }
  holder_ = &context;
  moved_ = now;
  return true;
}

void BackupSlot::NoteProgress() {
  MutexLock lock(mutex_);
  moved_ = std::chrono::steady_clock::now();
}

void BackupSlot::Release() {
  MutexLock lock(mutex_);
  holder_ = nullptr;
}

grpc::ServerWriteReactor<v1::BackupChunk>* BackupStream::Refuse(const Refusal& why) {
  auto* refused = new BackupStream(nullptr);
  refused->Finish(ToGrpc(RefusedCalls::Count(why)));
  return refused;
}

grpc::ServerWriteReactor<v1::BackupChunk>* BackupStream::Start(grpc::CallbackServerContext& context,
                                                               Driver& driver, BackupSlot& slot,
                                                               Operator by) {
  if (!slot.Take(context)) {
    return Refuse(
        {ResourceExhausted(
             "another backup of this coordinator is in progress: retry when it has finished"),
         Reason::kLimit,
         1000,
         {}});
  }
  auto* stream = new BackupStream(&slot);
  stream->driver_ = &driver;
  const bool taken = driver.TryPost(BackupCall{
      [stream](Answer<BackupAnswer> answer) { stream->Begin(std::move(answer)); }, std::move(by)});
  if (!taken) stream->End(ToGrpc(EntryPoint::NotQueued(driver)));
  return stream;
}

void BackupStream::Begin(Answer<BackupAnswer> answer) {
  if (const auto* refusal = std::get_if<Refusal>(&answer)) {
    End(ToGrpc(RefusedCalls::Count(*refusal)));
    return;
  }
  auto& backup = std::get<BackupAnswer>(answer);
  const std::string header = HeaderOf(backup);
  crc_ = Crc32c(header);
  state_ = std::move(backup.state);
  chunk_.set_data(header);
  StartWrite(&chunk_);
}

void BackupStream::OnWriteDone(bool ok) {
  if (!ok) {
    End(grpc::Status::CANCELLED);
    return;
  }
  slot_->NoteProgress();
  if (ended_) {
    const auto now = std::chrono::system_clock::now().time_since_epoch();
    driver_->PostAndWake(BackupTaken{static_cast<uint64_t>(now / std::chrono::milliseconds(1))});
    End(grpc::Status::OK);
    return;
  }
  const std::string_view piece = std::string_view(state_).substr(sent_, kChunkBytes);
  sent_ += piece.size();
  crc_ = Crc32c(piece, crc_);
  ended_ = piece.empty();
  chunk_.set_data(ended_ ? EncodeBackupEnd(crc_) : std::string(piece));
  StartWrite(&chunk_);
}

// Frees the slot before finishing the call, since the caller may request another backup at once.
void BackupStream::End(const grpc::Status& status) {
  std::string().swap(state_);
  slot_->Release();
  Finish(status);
}

void BackupStream::OnDone() { delete this; }

}  // namespace assent::coordinator
