#include "tests/system/recovery/lost_transaction.h"

#include "base/ids.h"

namespace assent::system_tests {

using test_support::Deployment;

Result<std::string> PrepareLost(const Deployment& house, int number, const std::string& id,
                                int first_branch) {
  const std::string digits = std::to_string(number);
  std::string gtrid = std::string(Deployment::kCluster) + ".0000000000029.0000.00000001." +
                      std::string(8 - digits.size(), '0') + digits;
  Status prepared = house.postgres().Execute(
      "BEGIN; INSERT INTO kept VALUES ('" + id + "'); PREPARE TRANSACTION 'assent:" + gtrid +
      ":A.bank_pg.00" + std::to_string(first_branch) + ".0001'");
  if (!prepared.ok()) return prepared;
  const std::string xid = "'" + gtrid + "','A.bank_my.00" + std::to_string(first_branch + 1) +
                          ".0001'," + std::to_string(kXidFormatId);
  auto in_mariadb =
      house.mariadb().Query("BEGIN NOT ATOMIC XA START " + xid + "; INSERT INTO kept VALUES ('" +
                            id + "'); XA END " + xid + "; XA PREPARE " + xid + "; END");
  if (!in_mariadb.ok()) return in_mariadb.status();
  return gtrid;
}

}  // namespace assent::system_tests
