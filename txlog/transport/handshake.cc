#include "txlog/transport/handshake.h"

#include <algorithm>

#include "base/mutant.h"
#include "txlog/storage/bytes.h"

namespace assent::txlog {
namespace {

constexpr std::string_view kMagic = "ASNTPEER";
constexpr size_t kTextBytesMax = 1024;

std::string TakeText(ByteReader& fields) {
  const size_t length = fields.Take<uint16_t>();
  if (length > kTextBytesMax) fields.Fail();
  std::string text(fields.TakeBytes(length));
  for (char& c : text) {
    if (c < ' ' || c > '~') c = '?';
  }
  return text;
}

void PutText(std::string& out, std::string_view text) {
  text = text.substr(0, kTextBytesMax);
  PutNumber<uint16_t>(out, static_cast<uint16_t>(text.size()));
  out += text;
}

std::string Begin(uint32_t version) {
  std::string out(kMagic);
  PutNumber(out, version);
  return out;
}

bool TakeMagic(std::string_view* bytes) {
  if (!bytes->starts_with(kMagic)) return false;
  bytes->remove_prefix(kMagic.size());
  return true;
}

void PutOrigin(std::string& out, const Origin& origin) {
  PutNumber(out, origin.first_members);
  PutNumber(out, origin.directory);
}

Origin TakeOrigin(ByteReader& fields) {
  Origin origin;
  origin.first_members = fields.Take<uint64_t>();
  origin.directory = fields.Take<uint64_t>();
  return origin;
}

Status NotA(const char* what) {
  return InvalidArgument(std::string("the received data is not a valid ") + what +
                         " message from assentd");
}

std::string Versions(uint32_t theirs, MemberId us) {
  return "protocol version " + std::to_string(theirs) + " is incompatible with version " +
         std::to_string(kTransportVersion) + " of member " + std::to_string(us) +
         "; run the same release on both, or a pair that docs/operations/upgrade.md allows";
}

std::string Clusters(const std::string& theirs, const std::string& ours) {
  return "cluster " + theirs + " does not match cluster " + ours +
         "; correct the address in the member list, or the data directory of one node. A number "
         "after a slash is the group_incarnation of a restored group: joining nodes must use the "
         "same value, and nodes from before the restore must stay stopped";
}

std::optional<Refusal> JudgeFirstMembers(MemberId from, const Origin& origin, const LocalNode& us) {
  const uint64_t theirs = origin.first_members;
  if (theirs == 0 || us.origin.first_members == 0 || theirs == us.origin.first_members) {
    return std::nullopt;
  }
  return Refusal{RefusalReason::kFirstMembers,
                 "member " + std::to_string(from) + " and member " + std::to_string(us.member) +
                     " were bootstrapped with different members and could make conflicting "
                     "decisions; before running any transaction, stop all nodes, empty their data "
                     "directories, and bootstrap each with the same members"};
}

}  // namespace

std::string_view RefusalName(RefusalReason reason) {
  switch (reason) {
    case RefusalReason::kVersion:
      return "version";
    case RefusalReason::kCluster:
      return "cluster";
    case RefusalReason::kReceiver:
      return "receiver";
    case RefusalReason::kMember:
      return "member";
    case RefusalReason::kCertificate:
      return "certificate";
    case RefusalReason::kOld:
      return "old";
    case RefusalReason::kFirstMembers:
      return "first_members";
    case RefusalReason::kDirectory:
      return "directory";
  }
  return "other";
}

std::string EncodeHello(const Hello& hello) {
  std::string out = Begin(hello.version);
  PutText(out, hello.cluster_uuid);
  PutNumber(out, hello.from);
  PutNumber(out, hello.incarnation);
  PutNumber(out, hello.to);
  PutNumber(out, hello.attempt);
  PutText(out, hello.address);
  PutOrigin(out, hello.origin);
  return out;
}

std::string EncodeWelcome(const Welcome& welcome) {
  std::string out = Begin(welcome.version);
  PutText(out, welcome.cluster_uuid);
  PutNumber(out, welcome.from);
  PutNumber(out, welcome.incarnation);
  PutOrigin(out, welcome.origin);
  return out;
}

std::string EncodeRefusal(const Refusal& refusal) {
  std::string out = Begin(kTransportVersion);
  PutNumber(out, static_cast<uint8_t>(refusal.reason));
  PutText(out, refusal.text);
  return out;
}

Result<Hello> DecodeHello(std::string_view bytes) {
  if (!TakeMagic(&bytes)) return NotA("Hello");
  ByteReader fields(bytes);
  Hello hello;
  hello.version = fields.Take<uint32_t>();
  if (fields.ok() && hello.version != kTransportVersion) return hello;
  hello.cluster_uuid = TakeText(fields);
  hello.from = fields.Take<uint64_t>();
  hello.incarnation = fields.Take<uint64_t>();
  hello.to = fields.Take<uint64_t>();
  hello.attempt = fields.Take<uint64_t>();
  hello.address = TakeText(fields);
  hello.origin = TakeOrigin(fields);
  if (!fields.done()) return NotA("Hello");
  return hello;
}

Result<Welcome> DecodeWelcome(std::string_view bytes) {
  if (!TakeMagic(&bytes)) return NotA("Welcome");
  ByteReader fields(bytes);
  Welcome welcome;
  welcome.version = fields.Take<uint32_t>();
  if (fields.ok() && welcome.version != kTransportVersion) return welcome;
  welcome.cluster_uuid = TakeText(fields);
  welcome.from = fields.Take<uint64_t>();
  welcome.incarnation = fields.Take<uint64_t>();
  welcome.origin = TakeOrigin(fields);
  if (!fields.done()) return NotA("Welcome");
  return welcome;
}

Result<Refusal> DecodeRefusal(std::string_view bytes) {
  if (!TakeMagic(&bytes)) return NotA("Refusal");
  ByteReader fields(bytes);
  fields.Take<uint32_t>();  // A Refusal is the same in all versions.
  Refusal refusal;
  refusal.reason = static_cast<RefusalReason>(fields.Take<uint8_t>());
  refusal.text = TakeText(fields);
  if (!fields.done()) return NotA("Refusal");
  return refusal;
}

std::optional<Refusal> JudgeHello(const Hello& hello, const LocalNode& us, bool is_peer) {
  if (hello.version != kTransportVersion) {
    return Refusal{RefusalReason::kVersion, Versions(hello.version, us.member)};
  }
  if (hello.cluster_uuid != us.cluster_uuid && !MutantOn(Mutant::kAnyCluster)) {
    return Refusal{RefusalReason::kCluster, Clusters(hello.cluster_uuid, us.cluster_uuid)};
  }
  if (hello.to != us.member) {
    return Refusal{RefusalReason::kReceiver,
                   "member " + std::to_string(hello.to) + " was expected, but member " +
                       std::to_string(us.member) +
                       " responded; correct the address in the member list"};
  }
  if (hello.from == us.member || hello.from == 0) {
    return Refusal{RefusalReason::kMember,
                   "the sender identifies itself as member " + std::to_string(hello.from) +
                       ", which is " + (hello.from == 0 ? "invalid" : "the receiver itself") +
                       "; each node needs its own member id and data directory"};
  }
  if (auto refusal = JudgeFirstMembers(hello.from, hello.origin, us)) return refusal;
  if (!is_peer) {
    return Refusal{RefusalReason::kMember,
                   "member " + std::to_string(hello.from) + " is not in the member list of " +
                       "member " + std::to_string(us.member) +
                       "; add it to the group first (assentctl member add)"};
  }
  return std::nullopt;
}

std::optional<Refusal> JudgeWelcome(const Welcome& welcome, const LocalNode& us, MemberId to) {
  if (welcome.version != kTransportVersion) {
    return Refusal{RefusalReason::kVersion, Versions(welcome.version, us.member)};
  }
  if (welcome.cluster_uuid != us.cluster_uuid) {
    return Refusal{RefusalReason::kCluster, Clusters(welcome.cluster_uuid, us.cluster_uuid)};
  }
  if (welcome.from != to) {
    return Refusal{RefusalReason::kReceiver,
                   "member " + std::to_string(to) + " was expected, but member " +
                       std::to_string(welcome.from) +
                       " responded; correct the address in the member list"};
  }
  return JudgeFirstMembers(welcome.from, welcome.origin, us);
}

std::optional<Refusal> PeerDirectories::Judge(MemberId peer, const Origin& origin) const {
  const auto shown = shown_.find(peer);
  const bool joined = origin.first_members == 0;
  if (joined || shown == shown_.end() || origin.directory == shown->second) return std::nullopt;
  return Refusal{RefusalReason::kDirectory,
                 "member " + std::to_string(peer) +
                     " has a different data directory than before: its votes are lost. Stop it, "
                     "remove it (assentctl member remove " +
                     std::to_string(peer) + "), and join a node with a new id"};
}

void PeerDirectories::Remember(MemberId peer, const Origin& origin) {
  if (origin.directory != 0) shown_[peer] = origin.directory;
}

}  // namespace assent::txlog
