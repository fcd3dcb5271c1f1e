#include "coordinator/server/api/client_stream.h"

#include <utility>

#include "base/rpc/list_limits.h"
#include "base/rpc/status.h"

namespace assent::coordinator {

std::shared_ptr<ClientStream> ClientStream::Make(const EntryPoint& entry, std::string client,
                                                 access::IdentityPtr identity, Gone gone) {
  std::shared_ptr<ClientStream> stream(
      new ClientStream(entry, std::move(client), std::move(identity), std::move(gone)));
  stream->self_ = stream;
  return stream;
}

void ClientStream::Start() {
  if (const Status role = PermitFor("Converse").CheckRole(); !role.ok())
    return End(rpc::ToGrpc(role));
  StartRead(&encoded_);
}

// ---- Reading ------------------------------------------------------------------------------------

void ClientStream::OnReadDone(bool ok) {
  if (!ok) return End(grpc::Status::OK);
  const Status decoded = rpc::DecodeRequest(encoded_, &incoming_);
  encoded_.Clear();
  if (!decoded.ok()) return End(rpc::ToGrpc(decoded));
  Introduce(incoming_.client());
  for (const v1::ClientCall& call : incoming_.calls()) Read(call);
  Post();
  if (incoming_.calls().empty()) Gather({});
  Flush();
  {
    MutexLock lock(mutex_);
    if (ended_) return;
  }
  StartRead(&encoded_);
}

// ---- Writing ------------------------------------------------------------------------------------

void ClientStream::Gather(const v1::ClientAnswer& answer) {
  MutexLock lock(mutex_);
  if (ended_) return;
  *gathered_.add_answers() = answer;
}

void ClientStream::Flush() {
  bool slow = false;
  {
    MutexLock lock(mutex_);
    if (ended_) return;
    slow = gathered_.answers_size() > kAnswersMax;
    if (!slow) {
      if (writing_ || gathered_.answers().empty()) return;
      writing_ = true;
      outgoing_.Clear();
      outgoing_.Swap(&gathered_);
    }
  }
  if (slow) {
    return End({grpc::StatusCode::RESOURCE_EXHAUSTED,
                "the client is not reading its responses: stream closed"});
  }
  StartWrite(&outgoing_);
}

void ClientStream::OnWriteDone(bool ok) {
  {
    MutexLock lock(mutex_);
    writing_ = false;
    if (ended_) return Finish(end_);
  }
  // After a failed write, the pending read detects the end of the stream.
  if (ok) Flush();
}

// ---- Closing ------------------------------------------------------------------------------------

void ClientStream::Close() {
  End({grpc::StatusCode::UNAVAILABLE, "this coordinator is stopping: retry"});
}

void ClientStream::End(const grpc::Status& status) {
  MutexLock lock(mutex_);
  if (std::exchange(ended_, true)) return;
  gathered_.Clear();
  end_ = status;
  if (!writing_) Finish(end_);
}

void ClientStream::OnDone() {
  // May be the last reference.
  const std::shared_ptr<ClientStream> self = std::move(self_);
  Leave();
  gone_(self);
}

}  // namespace assent::coordinator
