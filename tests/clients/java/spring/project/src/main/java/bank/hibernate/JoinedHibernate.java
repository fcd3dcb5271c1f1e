package bank.hibernate;

import assent.AssentClient;
import bank.beans.CalledService;
import bank.beans.Propagations;
import bank.transcript.Cases;
import org.springframework.context.annotation.Bean;

/** Hibernate in a called service, where the end of the join must flush the sessions. */
public class JoinedHibernate {
  @Bean
  Cases joinedCases(PlainHibernate hibernate, Propagations methods, AssentClient assent) {
    CalledService service = new CalledService(assent);
    return hibernate.cases("joined ", work -> methods.requiresNew(() -> service.call(work)));
  }
}
