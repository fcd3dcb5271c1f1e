package assent.spring;

import jakarta.jms.Session;
import java.util.ArrayList;
import java.util.List;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.jms.config.JmsListenerEndpointRegistry;
import org.springframework.jms.listener.DefaultMessageListenerContainer;
import org.springframework.jms.listener.MessageListenerContainer;

/** A JMS session is not part of an Assent transaction, so it must redeliver after a rollback. */
final class JmsListeners {
  private JmsListeners() {}

  static void check(ListableBeanFactory beans) {
    List<MessageListenerContainer> containers =
        new ArrayList<>(beans.getBeansOfType(MessageListenerContainer.class).values());
    beans.getBeansOfType(JmsListenerEndpointRegistry.class).values()
        .forEach(registry -> containers.addAll(registry.getListenerContainers()));
    for (MessageListenerContainer container : containers) {
      if (container instanceof DefaultMessageListenerContainer listener
          && !listener.isSessionTransacted()
          && (listener.getSessionAcknowledgeMode() == Session.AUTO_ACKNOWLEDGE
              || listener.getSessionAcknowledgeMode() == Session.DUPS_OK_ACKNOWLEDGE)) {
        throw new UnsafeSetupException("The JMS listener on '" + listener.getDestinationName()
            + "' acknowledges a message before it is processed, so a rollback would lose it.",
            "Set spring.jms.listener.session.transacted=true, or call setSessionTransacted(true) "
            + "on its container factory. To accept the loss, set assent.allow-jms-message-loss.");
      }
    }
  }
}
