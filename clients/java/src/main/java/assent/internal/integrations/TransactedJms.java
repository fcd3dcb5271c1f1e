package assent.internal.integrations;

import java.util.function.BooleanSupplier;
import org.springframework.beans.BeanWrapper;
import org.springframework.beans.PropertyAccessorFactory;
import org.springframework.beans.factory.config.BeanPostProcessor;

/**
 * Makes spring.jms.listener.session.transacted default to true. With a JTA manager, Boot expects
 * the sessions to enlist. Assent enlists none, so a rollback would lose the message.
 */
final class TransactedJms implements BeanPostProcessor {
  private static final String TRANSACTED = "listener.session.transacted";

  private final BooleanSupplier usesAssent;

  TransactedJms(BooleanSupplier usesAssent) {
    this.usesAssent = usesAssent;
  }

  /** Boot names the bean of a group of properties PREFIX-CLASS. */
  @Override
  public Object postProcessAfterInitialization(Object bean, String name) {
    if (name != null && name.startsWith("spring.jms-")) {
      BeanWrapper properties = PropertyAccessorFactory.forBeanPropertyAccess(bean);
      if (properties.isWritableProperty(TRANSACTED)
          && properties.getPropertyValue(TRANSACTED) == null && usesAssent.getAsBoolean()) {
        properties.setPropertyValue(TRANSACTED, true);
      }
    }
    return bean;
  }
}
