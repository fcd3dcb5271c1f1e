package assent.internal.transaction;

import assent.InvalidRequestException;
import assent.internal.branch.OwnBranch;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/**
 * Decides whether a parked session may be handed out again. Its data source's getConnection has run
 * only once, and may have selected a tenant. A comparison with a second connection could not show
 * that: PostgreSQL does not list custom settings, and the pool may have no connection left.
 */
final class Checkouts {
  private final Map<OwnBranch, Optional<String>> tenants = new ConcurrentHashMap<>();

  /** {@code resolver} is null if the application does not name its tenants. */
  void admit(OwnBranch branch, Supplier<String> resolver) {
    Optional<String> tenant = Optional.ofNullable(resolver).map(Supplier::get);
    Optional<String> first = tenants.putIfAbsent(branch, tenant);
    if (first == null) {
      return;
    }
    if (!first.equals(tenant)) {
      throw new InvalidRequestException(branch.resource() + ": the transaction's session there was "
          + "obtained for another tenant: use one transaction for each tenant");
    }
    if (resolver == null && !branch.lease().source().isPlain()) {
      throw new InvalidRequestException(branch.resource() + ": the getConnection of its DataSource "
          + "may select a tenant, and runs only once for all calls of a transaction: name the "
          + "thread's tenant with a TenantResolver bean or ClientOptions.tenant, or return null "
          + "there if the service has no tenants");
    }
  }
}
