#include "coordinator/server/api/attend_stream.h"

#include <utility>
#include <vector>

#include "coordinator/server/api/entry_point.h"

namespace assent::coordinator {

grpc::ServerWriteReactor<v1::AttendReply>* AttendStream::Start(Drivers& drivers, Driver& driver,
                                                               uint64_t client) {
  const std::shared_ptr<AttendStream> stream(new AttendStream(drivers));
  stream->self_ = stream;
  // One driver answers the call and ends it on losing leadership. The rest only track the client.
  for (Driver* other : drivers.all()) {
    if (other == &driver) continue;
    other->Post(ClientConnected{.connection = stream->number_, .client = client});
  }
  stream->AttendAt(driver, client);
  return stream.get();
}

void AttendStream::AttendAt(Driver& driver, uint64_t client) {
  const bool taken = driver.Post(ClientConnected{
      .connection = number_,
      .client = client,
      .kept = [stream = shared_from_this()] { stream->SayKept(); },
      .end = [stream = shared_from_this(), &driver,
              client](const Refusal& why) { stream->NoteClosedByServer(driver, client, why); }});
  if (!taken) End(ToGrpc(EntryPoint::NotQueued(driver)));
}

void AttendStream::NoteClosedByServer(const Driver& by, uint64_t client, const Refusal& why) {
  bool may_move = false;
  {
    MutexLock lock(mutex_);
    may_move = !end_ && moves_left_-- > 0;
  }
  for (Driver* other : may_move ? drivers_.all() : std::vector<Driver*>()) {
    if (other != &by && other->metrics().leading.value() != 0) return AttendAt(*other, client);
  }
  End(ToGrpc(RefusedCalls::Count(why)));
}

void AttendStream::SayKept() {
  MutexLock lock(mutex_);
  if (end_ || said_kept_) return;
  said_kept_ = true;
  writing_ = true;
  StartWrite(&kept_);
}

void AttendStream::OnWriteDone(bool) {
  MutexLock lock(mutex_);
  writing_ = false;
  if (end_) Finish(*end_);
}

void AttendStream::End(const grpc::Status& status) {
  MutexLock lock(mutex_);
  if (end_) return;
  end_ = status;
  if (!writing_) Finish(status);
}

void AttendStream::OnDone() {
  // May be the last reference, if the driver has released its own.
  const std::shared_ptr<AttendStream> self = std::move(self_);
  drivers_.NoteDisconnected(number_);
}

}  // namespace assent::coordinator
