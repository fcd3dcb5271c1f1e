// `url` and `url_env` of a [[resource]].
#pragma once

#include <string>

#include "base/status.h"
#include "participant-agent/server/config/options.h"

namespace assent::agent {

// Replaces the defaults of `kind` and `host` before the file is read, so that ResolveUrl can tell
// an omitted key from one that contradicts the URL.
void MarkKeysOmitted(ResourceOptions* resource);

// Merges the URL, if there is one, into the other fields, and restores omitted defaults.
Status ResolveUrl(ResourceOptions* resource);

// Warns of unused URL parameters, and of a password in a config file that all users can read.
void LogUrlWarnings(const Options& options, int argc, char** argv);

}  // namespace assent::agent
