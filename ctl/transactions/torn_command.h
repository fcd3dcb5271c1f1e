// `assentctl resource torn`: the committed transactions that a database may have lost.
#pragma once

#include <string>

#include "ctl/command.h"
#include "ctl/connection.h"

namespace assent::ctl {

int ListTorn(const std::string& resource, Connection& connection, const Io& io);

}  // namespace assent::ctl
