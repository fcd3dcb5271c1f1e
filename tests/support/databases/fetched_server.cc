#include "tests/support/databases/fetched_server.h"

#include <cstdlib>
#include <utility>

#include "base/concat.h"
#include "tests/support/paths.h"
#include "tests/support/process/process.h"
#include "tests/support/process/temp_dir.h"
#include "tests/support/wait.h"

namespace assent::test_support {

Result<std::string> FetchedServer(const std::string& name) {
  TempDir dir;
  auto found = Run({tests::SourceDir() + "/tests/support/fetch-server", name, "--cached"}, {}, {},
                   dir.File("out"), kHangTimeout);
  if (!found.ok()) return found.status();
  std::string output = found->output.substr(0, found->output.find_last_not_of('\n') + 1);
  if (!found->status.ok()) return NotFound(std::move(output));
  return output;
}

Result<std::string> ServerFromEnvironment(const char* variable) {
  const char* name = std::getenv(variable);
  if (name == nullptr || *name == '\0') return std::string();
  auto folder = FetchedServer(name);
  if (folder.ok()) return folder;
  return FailedPrecondition(Concat({variable, "=", name, ": ", folder.status().message()}));
}

}  // namespace assent::test_support
