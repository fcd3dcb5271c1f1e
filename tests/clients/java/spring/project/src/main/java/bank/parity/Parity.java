package bank.parity;

import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;

/** The cases with JdbcTemplate that run on both transaction managers. */
@Import({AttributeCases.class, CallbackCases.class, ConnectionCases.class,
    JtaAnnotationCases.class, PropagationCases.class, RuleCases.class})
public class Parity {
  @Bean
  Attributes attributes() {
    return new Attributes() {};
  }

  @Bean
  JtaAnnotations jtaAnnotations() {
    return new JtaAnnotations() {};
  }
}
