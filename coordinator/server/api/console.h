// The console: a read-only web page on api_listen that shows the live state of the cluster.
#pragma once

#include <grpcpp/channel.h>

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "coordinator/server/config/node_dialer.h"
#include "http-api/closable_channel.h"
#include "http-api/page.h"

namespace assent::coordinator {

// The page's static files and the endpoint that it polls every second. `own` is a channel to this
// process.
std::vector<http_api::Page> ConsolePages(std::shared_ptr<http_api::ClosableChannel> own,
                                         DialNode dial);

}  // namespace assent::coordinator
