// Detects shell syntax in configured paths, which are not expanded.
#pragma once

#include <optional>
#include <string>

namespace assent {

// What is wrong with `path`, with the remedy, to stand behind it: it has a part that a shell would
// have replaced (~, $HOME), or quotes around it, and would name a new file or directory of that
// very name in the working directory. Nothing if all is well, or if such a file is there. The path
// may stand behind "unix:".
std::optional<std::string> NotAPath(const std::string& path);

}  // namespace assent
