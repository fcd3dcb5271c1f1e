package assent.internal.values;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import assent.InvalidRequestException;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.NullAndEmptySource;
import org.junit.jupiter.params.provider.ValueSource;

final class ReceiptTest {
  @Test
  void aReaderIgnoresSpacesUnknownFieldsAndOtherCalls() {
    Receipt receipt = new Receipt("c", "j", false, true);
    assertEquals("c;join=j;effects", receipt.text());
    assertEquals(Optional.of(receipt),
        Receipt.find("old;join=i;undone, c ; new=1; effects ;join=j", "c"));
  }

  @ParameterizedTest
  @NullAndEmptySource
  @ValueSource(strings = {";", ",", "c", "c;join=", "c;join=a b", "other;join=j", "join=j;c"})
  void anIncompleteReceiptIsIgnored(String header) {
    assertEquals(Optional.empty(), Receipt.find(header, "c"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "a,b", "a;undone", "é"})
  void anInvalidCallIdIsRefused(String header) {
    assertThrows(InvalidRequestException.class, () -> Receipt.callIdOf(header));
  }
}
