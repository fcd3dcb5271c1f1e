#include "tests/bench/bitronix.h"

#include <httplib.h>

#include <array>
#include <cstdio>
#include <sstream>
#include <utility>

#include "tests/support/paths.h"

namespace assent::bench {
namespace {

using std::chrono::duration_cast;
using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr seconds kJavaPatience{60};

std::string Folder() { return tests::SourceDir() + "/tests/bench/bitronix"; }

std::string UrlOf(const std::string& kind, const adapters::ConnectOptions& to) {
  return kind + "://" + to.user + "@" + to.host + ":" + std::to_string(to.port) + "/" + to.database;
}

// "COMMITTED TO_MARIADB MICROSECONDS..." for each worker.
Result<std::vector<Tally>> ParseTallies(const std::string& text) {
  std::vector<Tally> tallies;
  std::istringstream lines(text);
  for (std::string line; std::getline(lines, line);) {
    std::istringstream numbers(line);
    Tally tally;
    if (!(numbers >> tally.committed >> tally.to_mariadb)) {
      return Internal("unexpected response from the Bitronix runner: " + text.substr(0, 200));
    }
    for (int64_t us = 0; numbers >> us;) tally.histogram.Add(std::chrono::microseconds(us));
    tallies.push_back(tally);
  }
  return tallies;
}

class BitronixCrew final : public Crew {
 public:
  explicit BitronixCrew(const Bitronix& bitronix) : bitronix_(bitronix) {}

  Result<std::vector<Tally>> Work(const Times& times) override {
    const auto warmup =
        duration_cast<milliseconds>(times.measure_from - std::chrono::steady_clock::now());
    const auto length = duration_cast<milliseconds>(times.end - times.measure_from);
    auto answer = bitronix_.Ask("/work?warmup_ms=" + std::to_string(warmup.count()) +
                                    "&length_ms=" + std::to_string(length.count()),
                                warmup + length + kJavaPatience);
    if (!answer.ok()) return answer.status();
    return ParseTallies(*answer);
  }
  pid_t pid() const override { return bitronix_.pid(); }

 private:
  const Bitronix& bitronix_;
};

}  // namespace

Result<std::string> FindBitronix() {
  // Not by tests/support: before Distance::Put no program may be started so.
  std::string script = Folder() + "/class-path";
  for (size_t at = 0; (at = script.find('\'', at)) != std::string::npos; at += 4) {
    script.replace(at, 1, "'\\''");
  }
  FILE* pipe = popen(("'" + script + "' 2>&1").c_str(), "r");
  if (pipe == nullptr) return Internal("cannot start a shell");
  std::string output;
  std::array<char, 4096> part;
  while (const size_t got = fread(part.data(), 1, part.size(), pipe))
    output.append(part.data(), got);
  const bool found = pclose(pipe) == 0;
  output.erase(output.find_last_not_of('\n') + 1);
  output.erase(0, output.rfind('\n') + 1);
  if (!found) return NotFound(output);
  return output;
}

Result<std::unique_ptr<Bitronix>> Bitronix::Start(const std::string& mode,
                                                  const std::string& class_path,
                                                  const House& house) {
  std::unique_ptr<Bitronix> made(new Bitronix);
  const std::string log = made->dir_.File("log");
  test_support::SpawnOptions options;
  options.stdout_file = options.stderr_file = log;
  test_support::Argv argv = {"java",
                             "-Xms256m",
                             "-Xmx512m",
                             "-cp",
                             class_path,
                             Folder() + "/TransferRunner.java",
                             std::to_string(made->port_),
                             made->dir_.path(),
                             mode == kBitronixOverlapped ? "overlapped" : "in-turn"};
  for (const Ledger& ledger : house.in_postgres) {
    argv.push_back(UrlOf("postgresql", ledger.connect));
  }
  argv.push_back(UrlOf("mariadb", house.in_mariadb.connect));
  auto process = test_support::Process::Spawn(argv, {}, options);
  if (!process.ok()) return process.status();
  made->process_ = *std::move(process);
  httplib::Client client("127.0.0.1", made->port_);
  const bool answers = test_support::WaitUntil(
      kJavaPatience, [&] { return !made->process_->Running() || client.Get("/") != nullptr; });
  if (answers && made->process_->Running()) return made;
  return Unavailable("cannot start the Bitronix runner: " + test_support::Tail(log));
}

Result<std::string> Bitronix::Ask(const std::string& what, milliseconds timeout) const {
  httplib::Client client("127.0.0.1", port_);
  client.set_read_timeout(timeout);
  auto answer = client.Post(what);
  if (!answer) {
    return Unavailable("Bitronix runner: " + httplib::to_string(answer.error()) +
                       "; its log: " + test_support::Tail(dir_.File("log")));
  }
  if (answer->status != 200) return Unavailable("Bitronix: " + answer->body);
  return answer->body;
}

MakeCrew BitronixCrews(const std::string& mode) {
  return [mode](const House& house, int workers) -> Result<std::unique_ptr<Crew>> {
    const Bitronix& bitronix = *house.bitronix.at(mode);
    auto opened = bitronix.Ask("/open?workers=" + std::to_string(workers), kJavaPatience);
    if (!opened.ok()) return opened.status();
    return std::unique_ptr<Crew>(std::make_unique<BitronixCrew>(bitronix));
  };
}

}  // namespace assent::bench
