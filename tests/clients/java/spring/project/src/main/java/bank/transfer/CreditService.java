package bank.transfer;

import assent.AssentClient;
import assent.Transaction;
import java.util.Objects;
import org.springframework.web.client.RestTemplate;

/** Calls the service at CREDIT_SERVICE (HOST:PORT) in the current transaction. */
class CreditService {
  private final String address = Objects.requireNonNull(System.getenv("CREDIT_SERVICE"));
  private final RestTemplate http = new RestTemplate();

  CreditService(AssentClient assent) {
    http.getInterceptors().add((request, body, execution) -> {
      assent.current().ifPresent(tx -> request.getHeaders().set(Transaction.HEADER, tx.context()));
      return execution.execute(request, body);
    });
  }

  void credit(String id, long account, long amount) {
    http.postForEntity("http://" + address + "/credit?id={id}&account={account}&amount={amount}",
        null, String.class, id, account, amount);
  }
}
