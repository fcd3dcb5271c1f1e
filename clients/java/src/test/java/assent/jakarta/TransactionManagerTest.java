package assent.jakarta;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import assent.AssentClient;
import jakarta.transaction.InvalidTransactionException;
import jakarta.transaction.NotSupportedException;
import jakarta.transaction.RollbackException;
import jakarta.transaction.Status;
import jakarta.transaction.Synchronization;
import jakarta.transaction.SystemException;
import jakarta.transaction.Transaction;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import javax.transaction.xa.XAResource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

/** JTA's rules. A transaction without work needs no server. */
final class TransactionManagerTest {
  private final AssentClient client = new AssentClient("unused.invalid:1", "unused.invalid:1");
  private final AssentTransactionManager manager = new AssentTransactionManager(client);
  private final List<String> events = new ArrayList<>();

  private Synchronization recording(String name, Runnable before) {
    return new Synchronization() {
      @Override
      public void beforeCompletion() {
        events.add(name + " before " + manager.getStatus());
        before.run();
      }

      @Override
      public void afterCompletion(int status) {
        events.add(name + " after " + status);
        throw new IllegalStateException("this must not hide the outcome");
      }
    };
  }

  private void register(String name, Runnable before) throws Exception {
    manager.getTransaction().registerSynchronization(recording(name, before));
  }

  @AfterEach
  void nothingIsLeftOnTheThread() {
    client.close();
    assertNull(manager.suspend());
  }

  @Test
  void callsNeedATransaction() {
    assertEquals(Status.STATUS_NO_TRANSACTION, manager.getTransactionStatus());
    assertNull(manager.getTransactionKey());
    for (Executable call : List.<Executable>of(manager::commit, manager::rollback,
        manager::setRollbackOnly, manager::getRollbackOnly, () -> manager.getResource("k"),
        () -> manager.putResource("k", 1),
        () -> manager.registerInterposedSynchronization(recording("a", () -> {})))) {
      assertThrows(IllegalStateException.class, call);
    }
  }

  @Test
  void transactionsDoNotNest() throws Exception {
    manager.begin();
    assertThrows(NotSupportedException.class, manager::begin);
    assertEquals(Status.STATUS_ACTIVE, manager.getStatus());
    manager.commit();
  }

  @Test
  void interposedSynchronizationsRunInside() throws Exception {
    manager.begin();
    manager.registerInterposedSynchronization(recording("inner", () -> {}));
    register("outer", () -> manager.registerInterposedSynchronization(recording("late", () -> {})));
    manager.commit();
    assertEquals(List.of("outer before 0", "inner before 0", "late before 0", "inner after 3",
        "late after 3", "outer after 3"), events);
  }

  @Test
  void failedSynchronizationRollsBack() throws Exception {
    RuntimeException failure = new RuntimeException("flush failed");
    manager.begin();
    register("first", () -> {
      throw failure;
    });
    register("second", () -> {});
    assertSame(
        failure, assertThrows(RollbackException.class, manager::commit).getCause().getCause());
    assertEquals(List.of("first before 0", "first after 4", "second after 4"), events);
  }

  @Test
  void synchronizationCanVetoButNotEnd() throws Exception {
    manager.begin();
    register("a", () -> {
      assertThrows(IllegalStateException.class, manager::commit);
      assertThrows(IllegalStateException.class, manager::rollback);
      manager.setRollbackOnly();
    });
    assertTrue(assertThrows(RollbackException.class, manager::commit).getMessage()
        .contains("marked for rollback"));
  }

  @Test
  void endlessSynchronizationsAreRefused() throws Exception {
    manager.begin();
    manager.registerInterposedSynchronization(new Synchronization() {
      @Override
      public void beforeCompletion() {
        manager.registerInterposedSynchronization(this);
      }

      @Override
      public void afterCompletion(int status) {}
    });
    assertTrue(
        assertThrows(RollbackException.class, manager::commit).getMessage().contains("limit"));
  }

  @Test
  void rollbackOnlySkipsBeforeCompletion() throws Exception {
    manager.begin();
    register("a", () -> {});
    assertFalse(manager.getRollbackOnly());
    manager.setRollbackOnly();
    assertTrue(manager.getRollbackOnly());
    assertEquals(Status.STATUS_MARKED_ROLLBACK, manager.getStatus());
    assertThrows(RollbackException.class, () -> register("b", () -> {}));
    assertThrows(RollbackException.class, manager::commit);
    assertEquals(List.of("a after 4"), events);
  }

  @Test
  void suspendedTransactionKeepsItsIdentityAndResources() throws Exception {
    manager.begin();
    manager.putResource("k", 1);
    Object key = manager.getTransactionKey();
    Transaction outer = manager.suspend();
    manager.begin();
    assertNotEquals(key, manager.getTransactionKey());
    assertNull(manager.getResource("k"));
    assertThrows(IllegalStateException.class, () -> manager.resume(outer));
    manager.rollback();
    manager.resume(outer);
    assertEquals(key, manager.getTransactionKey());
    assertEquals(outer.hashCode(), manager.getTransaction().hashCode());
    assertEquals(1, manager.getResource("k"));
    manager.commit();
    assertThrows(InvalidTransactionException.class, () -> manager.resume(outer));
  }

  @Test
  void suspendedTransactionCommitsInItsOwnContext() throws Exception {
    manager.begin();
    manager.putResource("k", "first");
    register("a", () -> events.add((String) manager.getResource("k")));
    Transaction first = manager.suspend();
    manager.begin();
    Transaction second = manager.getTransaction();
    first.commit();
    assertEquals(List.of("a before 0", "first", "a after 3"), events);
    assertEquals(second, manager.getTransaction());
    manager.rollback();
  }

  @Test
  void endedTransactionRefusesChanges() throws Exception {
    manager.begin();
    Transaction transaction = manager.getTransaction();
    manager.commit();
    for (Executable call : List.<Executable>of(transaction::commit, transaction::rollback,
        transaction::setRollbackOnly,
        () -> transaction.registerSynchronization(recording("a", () -> {})))) {
      assertThrows(IllegalStateException.class, call);
    }
    assertEquals(Status.STATUS_COMMITTED, transaction.getStatus());
  }

  @Test
  void timeoutBelongsToLaterTransactionsOfTheThread() throws Exception {
    assertThrows(SystemException.class, () -> manager.setTransactionTimeout(-1));
    manager.begin();
    manager.setTransactionTimeout(1);
    Transaction earlier = manager.suspend();
    manager.begin();
    while (manager.getStatus() == Status.STATUS_ACTIVE) {
      Thread.sleep(10);
    }
    assertTrue(assertThrows(RollbackException.class, manager::commit).getMessage()
        .contains("timeout"));
    earlier.commit();
  }

  @Test
  void foreignResourceIsRefusedByName() throws Exception {
    XAResource queue = (XAResource) Proxy.newProxyInstance(getClass().getClassLoader(),
        new Class<?>[] {XAResource.class}, (proxy, method, arguments) -> {
          throw new AssertionError(method + " was called");
        });
    manager.begin();
    assertTrue(assertThrows(SystemException.class, () -> manager.getTransaction()
        .enlistResource(queue)).getMessage().startsWith(queue.getClass().getName()));
    assertThrows(RollbackException.class, manager::commit);
  }
}
