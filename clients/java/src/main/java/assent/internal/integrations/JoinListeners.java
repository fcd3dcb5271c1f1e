package assent.internal.integrations;

import assent.internal.transaction.JoinUnit;
import assent.internal.transaction.Unit;
import java.lang.reflect.Method;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.context.event.EventListenerFactory;
import org.springframework.core.Ordered;
import org.springframework.transaction.event.TransactionPhase;
import org.springframework.transaction.event.TransactionalApplicationListenerMethodAdapter;
import org.springframework.transaction.event.TransactionalEventListenerFactory;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Creates the listeners of TransactionalEventListener methods. A join ends with STATUS_UNKNOWN, so
 * Spring calls none for AFTER_COMMIT or AFTER_ROLLBACK. These are called when the outcome is known.
 */
final class JoinListeners implements EventListenerFactory, Ordered {
  private final ListableBeanFactory beans;
  private final BooleanSupplier usesAssent;
  private final JoinHooks hooks;

  JoinListeners(ListableBeanFactory beans, BooleanSupplier usesAssent, JoinHooks hooks) {
    this.beans = beans;
    this.usesAssent = usesAssent;
    this.hooks = hooks;
  }

  /** Just before Spring's own factory. */
  @Override
  public int getOrder() {
    return new TransactionalEventListenerFactory().getOrder() - 1;
  }

  private Optional<TransactionalEventListenerFactory> springsFactory(Method method) {
    return beans.getBeanProvider(TransactionalEventListenerFactory.class).orderedStream()
        .filter(factory -> factory.supportsMethod(method)).findFirst();
  }

  @Override
  public boolean supportsMethod(Method method) {
    return springsFactory(method).isPresent() && usesAssent.getAsBoolean();
  }

  /** Spring's factory validates the method. A listener of another class is the application's. */
  @Override
  public ApplicationListener<?> createApplicationListener(String bean, Class<?> type,
      Method method) {
    ApplicationListener<?> usual =
        springsFactory(method).orElseThrow().createApplicationListener(bean, type, method);
    return usual.getClass() == TransactionalApplicationListenerMethodAdapter.class
        ? new Listener(bean, type, method) : usual;
  }

  private final class Listener extends TransactionalApplicationListenerMethodAdapter {
    Listener(String bean, Class<?> type, Method method) {
      super(bean, type, method);
    }

    @Override
    public void onApplicationEvent(ApplicationEvent event) {
      super.onApplicationEvent(event);
      if (Unit.current() instanceof JoinUnit join
          && TransactionSynchronizationManager.isSynchronizationActive()
          && TransactionSynchronizationManager.isActualTransactionActive()) {
        if (getTransactionPhase() == TransactionPhase.AFTER_COMMIT) {
          defer(event, join, TransactionSynchronization.STATUS_COMMITTED);
        } else if (getTransactionPhase() == TransactionPhase.AFTER_ROLLBACK) {
          defer(event, join, TransactionSynchronization.STATUS_ROLLED_BACK);
        }
      }
    }

    private void defer(ApplicationEvent event, JoinUnit join, int awaited) {
      TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
        @Override
        public int getOrder() {
          return Listener.this.getOrder();
        }

        /** The status may instead be that of another manager's transaction inside the join. */
        @Override
        public void afterCompletion(int status) {
          if (status == STATUS_UNKNOWN && join.state().hasEnded()) {
            hooks.afterOutcome(join, outcome -> {
              if (outcome == awaited) {
                processEvent(event);
              }
            });
          }
        }
      });
    }
  }
}
