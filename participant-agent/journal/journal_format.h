// The bytes of the agent's journal. A file is a sequence of records, nothing else:
//
//   offset  bytes
//   0       4      CRC-32C of everything after it in this record, little endian
//   4       1      0xA7, so that a search for records has something to hold on to
//   5       1      type (RecordType)
//   6       2      payload length, little endian
//   8       length payload: text, or a number as 16 hexadecimal digits
//
// The first record is kFormat. What stands before kForced is durable; what stands behind it was
// appended, and a power cut may lose any page of it that was not forced since. Pure: bytes in,
// values out.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace assent::agent {

inline constexpr std::string_view kJournalFormat = "assent-agent-journal 1";
inline constexpr size_t kJournalHeaderBytes = 8;
inline constexpr size_t kJournalPayloadBytesMax = 32'768;

enum class RecordType : uint8_t {
  kFormat = 1,       // kJournalFormat
  kAgentId = 2,      // Whose directory this is.
  kIncarnation = 3,  // INC: 16 hex digits; one at each start. A note may follow (coverage.h).
  kPin = 4,          // "cluster uuid incarnation(16 hex digits)"
  kWill = 5,         // A gid: about to commit it.
  kDone = 6,         // A gid: committed.
  kForget = 7,       // A gid: the group has logged its end.
  kForced = 8,       // Empty: everything before it was forced to disk as one file.
  // Votes in three-phase commits (docs/internals/protocols.md 7): a gid, and what follows. Each is
  // forced before anybody hears of it.
  kBound = 9,      // W: " bqual@address" of every voter.
  kRefused = 10,   // REFUSE
  kPromised = 11,  // PROM: " round.proposer"
  kAccepted = 12,  // ACC: " commit round.proposer", or abort.
  kReader = 13,    // The branch has written nothing.
  kPrepared = 14,  // A yes: " evidence", by which the database knows the branch again.
  kUnsaid = 15,    // Takes back kWill or kDone; kForget would take the vote with them.
};
inline constexpr RecordType kLastRecordType = RecordType::kUnsaid;

struct JournalRecord {
  RecordType type = RecordType::kFormat;
  std::string payload;
  bool operator==(const JournalRecord&) const = default;
};

// The payload must not exceed kJournalPayloadBytesMax (checked).
std::string EncodeJournalRecord(const JournalRecord& record);

struct JournalContents {
  // Every readable one, in order; behind kForced also those beyond bytes that a power cut lost.
  std::vector<JournalRecord> records;
  // Where the first damage is, or the end.
  size_t good_bytes = 0;
  // Bytes that belong to no readable record.
  size_t lost_bytes = 0;
  // The damage stands in what was forced: no crash looks like that.
  bool corrupt = false;
};

JournalContents DecodeJournal(std::string_view bytes);

}  // namespace assent::agent
