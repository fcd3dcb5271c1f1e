#include "coordinator/server/driver/driver.h"
#include "coordinator/server/joins/joins.h"
#include "coordinator/server/state/node.h"
