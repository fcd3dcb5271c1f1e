package assent.internal.values;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import assent.InvalidRequestException;
import assent.Sql;
import assent.v1.Common.Value;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

final class ParametersTest {
  private static Value encoded(Object value, boolean postgresql) {
    return Parameters.encode(Sql.of("SELECT ?", value), postgresql, false).getParameters(0);
  }

  @Test
  void onlyPlaceholdersAreNumbered() {
    assertEquals("SELECT '?', \"?\", $$?$$,  $1  ?  $2  -- ?", Parameters
        .encode(Sql.of("SELECT '?', \"?\", $$?$$, ? ?? ? -- ?", 1, 2), true, false).getSql());
    assertEquals(
        "SELECT a ? 'b'", Parameters.encode(Sql.of("SELECT a ? 'b'"), true, false).getSql());
  }

  @Test
  void exactNumbersStayExact() {
    assertEquals(Value.newBuilder().setText("1200").setDecimal(true).build(),
        encoded(new BigDecimal("1.2E+3"), false));
    assertEquals("18446744073709551616", encoded(BigInteger.TWO.pow(64), false).getText());
  }

  @Test
  void valuesThatWouldChangeAreRefused() {
    for (Object value : List.of(Instant.EPOCH, new java.util.Date(), "\uD800",
        new BigDecimal("1E+2000000000"))) {
      assertTrue(assertThrows(InvalidRequestException.class, () -> encoded(value, false))
          .getMessage().startsWith("parameter 1 "));
    }
  }
}
