// `assentctl dev` as a user runs it, in a working directory and on ports of its own.
#pragma once

#include <gtest/gtest.h>

#include <filesystem>
#include <memory>
#include <string>

#include "tests/support/paths.h"
#include "tests/support/process/process.h"
#include "tests/support/process/temp_dir.h"

namespace assent::test_support {

class DevProcess {
 public:
  // Kills the previous run. TEST_ASSENTD in `environment` lists variables for assentd.
  void Start(const Argv& arguments, const Environment& environment = {}) {
    process.reset();
    std::filesystem::remove(dir.File("output"));
    Argv argv = {Programs() + "/assentctl", "dev", "--listen", listen, "--agent-listen", agent};
    argv.insert(argv.end(), arguments.begin(), arguments.end());
    process = *Process::Spawn(argv, environment,
                              {.inherit_environment = false,
                               .stdout_file = dir.File("output"),
                               .stderr_file = dir.File("output"),
                               .working_dir = dir.path()});
  }

  std::string Output() const { return ReadFile(dir.File("output")); }

  testing::AssertionResult Prints(const std::string& text) {
    const auto found = [&] { return Output().find(text) != std::string::npos; };
    WaitUntil([&] { return found() || !process->Running(); });
    return testing::AssertionResult(found()) << "\"" << text << "\" in:\n" << Output();
  }
  testing::AssertionResult IsReady() { return Prints("\nready: "); }
  int ExitCode() { return process->Wait(kHangTimeout).value_or(ExitStatus()).code; }

  // Runs a script in the working directory, with assentctl in PATH.
  Finished Shell(const std::string& script) const {
    const TempDir scratch;
    return *Run({"sh", "-ec", "PATH=" + Programs() + ":$PATH\n" + script}, {},
                {.inherit_environment = false, .working_dir = dir.path()}, scratch.File("output"),
                kHangTimeout);
  }

  TempDir dir;
  std::string listen = "127.0.0.1:" + std::to_string(PickFreePort());
  std::string agent = "127.0.0.1:" + std::to_string(PickFreePort());
  std::unique_ptr<Process> process;

 private:
  // dev passes no settings to assentd, so a wrapper beside a copy of assentctl raises its timeouts.
  static const std::string& Programs() {
    namespace fs = std::filesystem;
    static const TempDir programs = [] {
      TempDir made;
      fs::copy_file(tests::BinDir() + "/assentctl", made.File("assentctl"));
      fs::create_symlink(tests::BinDir() + "/assent-agent", made.File("assent-agent"));
      const std::string wrapper = "#!/bin/sh\nexec env $TEST_ASSENTD '" + tests::BinDir() +
                                  "/assentd' --prepare-timeout-ms=60000 --apply-wait-ms=15000 "
                                  "--link-silence-max-ms=60000 \"$@\"\n";
      EXPECT_TRUE(WriteFile(made.File("assentd"), wrapper).ok());
      fs::permissions(made.File("assentd"), fs::perms::owner_all);
      return made;
    }();
    return programs.path();
  }
};

}  // namespace assent::test_support
