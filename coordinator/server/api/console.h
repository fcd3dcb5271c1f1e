// The console: a page on api_listen that shows the group while it works. It changes nothing.
#pragma once

#include <grpcpp/channel.h>

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "http-api/closable_channel.h"
#include "http-api/page.h"

namespace assent::coordinator {

// A channel to the coordinator at "host:port". Null: this node can't dial others.
using DialNode = std::function<std::shared_ptr<grpc::Channel>(const std::string& address)>;

// The files of the page, and what it asks for once a second. `own` leads to the services of this
// very process.
std::vector<http_api::Page> ConsolePages(std::shared_ptr<http_api::ClosableChannel> own,
                                         DialNode dial);

}  // namespace assent::coordinator
