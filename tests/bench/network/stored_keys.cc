#include "tests/bench/network/stored_keys.h"

#include <filesystem>
#include <fstream>

#include "base/backup/backup_file.h"
#include "base/crc32c.h"
#include "base/random.h"
#include "coordinator/server/records/record_codec.h"

namespace assent::bench {

Status RestoreWithKeys(test_support::AssentdProcess& node, const std::string& cluster,
                       uint64_t keys) {
  constexpr uint64_t kTicks = 60;
  coordinator::DecisionTable::State state;
  state.group = {.cluster = cluster,
                 .cluster_uuid = RandomUuid(),
                 .incarnation = 1,
                 .record_set = coordinator::kRecordSet};
  state.ticks = kTicks;
  for (uint64_t seq = 0; seq < keys; ++seq) {
    state.keys["stored-" + std::to_string(seq)] = {{cluster, 1, 0, 1, seq}, seq * kTicks / keys};
    if (state.keys.size() == coordinator::KeyArchive::kSegmentKeys || seq + 1 == keys)
      state.archived_keys.Add(std::exchange(state.keys, {}));
  }
  std::string bytes = coordinator::RecordCodec().EncodeState(state);
  bytes.insert(0, EncodeBackupHeader({.program = "bench",
                                      .cluster = cluster,
                                      .cluster_uuid = state.group->cluster_uuid,
                                      .group_incarnation = 1,
                                      .term = 1,
                                      .index = 1,
                                      .taken = "2000-01-01T00:00:00Z",
                                      .state_bytes = bytes.size()}));
  const std::string file = node.data_dir() + ".backup";
  std::ofstream(file) << bytes << EncodeBackupEnd(Crc32c(bytes));
  std::filesystem::remove_all(node.data_dir());
  const auto restored = node.RunWith({"--config", node.config_file(), "--restore", file});
  if (!restored.ok()) return restored.status();
  return std::filesystem::exists(node.data_dir()) ? Ok()
                                                  : Internal("the restore of " + file + " failed");
}

}  // namespace assent::bench
