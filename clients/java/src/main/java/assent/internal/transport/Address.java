package assent.internal.transport;

import assent.InvalidRequestException;
import assent.internal.values.Checks;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The host and port of a server. */
public record Address(String host, int port) {
  private static final Pattern FORM =
      Pattern.compile("(?:\\[([0-9A-Fa-f:.]+)]|([A-Za-z0-9_.-]+)):([0-9]{1,5})");

  /** Null if the text is not HOST:PORT. */
  static Address parseOrNull(String text) {
    Matcher form = FORM.matcher(text.strip());
    int port = form.matches() ? Integer.parseInt(form.group(3)) : 0;
    if (port < 1 || port > 65_535) {
      return null;
    }
    return new Address(form.group(1) == null ? form.group(2) : form.group(1), port);
  }

  static Address parse(String option, String text) {
    Address address = parseOrNull(text);
    if (address == null) {
      throw new InvalidRequestException(option + ": '" + Checks.shown(text, 100)
          + "' is not a valid address; use HOST:PORT, such as 127.0.0.1:7400");
    }
    return address;
  }

  @Override
  public String toString() {
    return (host.contains(":") ? "[" + host + "]" : host) + ":" + port;
  }
}
