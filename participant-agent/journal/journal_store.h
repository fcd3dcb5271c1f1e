// Where the bytes of the journal are: replaced whole and forced, or appended to and not forced.
#pragma once

#include <cstddef>
#include <functional>
#include <string>
#include <string_view>

#include "base/status.h"

namespace assent::agent {

// One thread at a time. RESOURCE_EXHAUSTED: no room. FAILED_PRECONDITION: anything else, such as a
// failed flush.
class JournalStore {
 public:
  virtual ~JournalStore() = default;

  // For messages.
  virtual const std::string& path() const = 0;

  // Changes whenever unforced bytes may have been lost. Empty: unknown.
  virtual std::string BootId() const { return {}; }

  // All bytes, as an earlier process left them; empty if there are none.
  virtual Result<std::string> Read() = 0;

  virtual size_t size() const = 0;

  // Puts these bytes in place of those before. They are durable when this returns OK; otherwise the
  // ones before are in use still, unless unsure().
  virtual Status Replace(std::string_view bytes) = 0;
  // The last Replace put its bytes in place, but a power cut may bring the ones before back.
  virtual bool unsure() const = 0;

  // Not forced. After an error a part of it may stand at the end: then it takes no more.
  virtual Status Append(std::string_view bytes) = 0;

  // A record could not be appended. Leaves a torn end, which needs no free space, so that the next
  // process knows. Only Replace may follow.
  virtual void MarkIncomplete() {}

  // Forces all that was appended so far, without waiting for it. `done` hears of it on any thread,
  // once.
  virtual void Force(std::function<void(Status)> done) = 0;

  // Sees to it that what is appended soon finds room whatever becomes of the disk. Cheap while it
  // can.
  virtual Status Reserve() = 0;
};

}  // namespace assent::agent
