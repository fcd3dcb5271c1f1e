// assentctl, the administration tool. See docs/reference/assentctl.md.
#include <algorithm>
#include <iostream>
#include <string>
#include <vector>

#include "base/rpc/steady_waits.h"
#include "ctl/ctl.h"
#include "ctl/dev/databases.h"

int main(int argc, char** argv) {
  assent::rpc::WaitBySteadyClock();
  const std::vector<std::string> words(argv, argv + argc);
  if (std::ranges::count(words, "dev") > 0) assent::ctl::dev::HideUrls(argc, argv);
  std::vector<const char*> copy;
  for (const std::string& word : words) copy.push_back(word.c_str());
  return assent::ctl::Run(argc, copy.data(), std::cout, std::cerr);
}
