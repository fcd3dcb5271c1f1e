package assent.internal.values;

import static java.nio.charset.StandardCharsets.UTF_8;

import assent.InvalidRequestException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;

/** Validates arguments. Each method returns its value, or throws InvalidRequestException. */
public final class Checks {
  private Checks() {}

  public static <T> T present(String name, T value) {
    if (value == null) {
      throw new InvalidRequestException(name + " is null: pass a value");
    }
    return value;
  }

  /** Checks the length in UTF-8. */
  public static String text(String name, String value, int bytesMin, int bytesMax) {
    int bytes = unicode(name, value).getBytes(UTF_8).length;
    if (bytes < bytesMin || bytes > bytesMax) {
      throw new InvalidRequestException(
          name + " has " + bytes + " bytes: pass " + bytesMin + " to " + bytesMax);
    }
    return value;
  }

  /** Java would encode an unpaired surrogate as a question mark. */
  public static String unicode(String name, String value) {
    if (present(name, value).codePoints().anyMatch(c -> c >= 0xD800 && c <= 0xDFFF)) {
      throw new InvalidRequestException(name + " has an unpaired surrogate: pass valid Unicode");
    }
    return value;
  }

  public static Duration duration(String name, Duration value, Duration min, Duration max) {
    if (present(name, value).compareTo(min) < 0 || value.compareTo(max) > 0) {
      throw new InvalidRequestException(name + " is " + value + ": pass " + min + " to " + max);
    }
    return value;
  }

  public static int count(String name, int value, int min, int max) {
    if (value < min || value > max) {
      throw new InvalidRequestException(
          name + " has " + value + " entries: pass " + min + " to " + max);
    }
    return value;
  }

  /** Returns the contents of the file. */
  public static byte[] pem(String name, Path file) {
    try {
      byte[] content = Files.readAllBytes(present(name, file));
      if (!new String(content, UTF_8).contains("-----BEGIN ")) {
        throw new InvalidRequestException(
            name + " '" + file + "' is not a PEM file: it must contain -----BEGIN");
      }
      return content;
    } catch (IOException e) {
      throw new InvalidRequestException(name + " '" + file + "' can't be read: " + e);
    }
  }

  /** The start of a text for a message or a log line, without control characters. */
  public static String shown(String text, int charsMax) {
    String start = text.length() <= charsMax ? text : text.substring(0, charsMax) + "...";
    return start.replaceAll("[\\p{Cc}\\p{Cs}]", " ");
  }
}
