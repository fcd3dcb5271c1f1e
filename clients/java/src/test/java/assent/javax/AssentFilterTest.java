package assent.javax;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import assent.AssentClient;
import java.io.ByteArrayOutputStream;
import java.lang.reflect.Proxy;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import javax.servlet.ServletOutputStream;
import javax.servlet.WriteListener;
import javax.servlet.http.HttpServletRequest;
import javax.servlet.http.HttpServletResponse;
import org.junit.jupiter.api.Test;

/** The generated filter, on the Servlet 4 API. The system tests run its source in Tomcat. */
final class AssentFilterTest {
  private final Map<String, Object> firstArguments = new HashMap<>();
  private final ByteArrayOutputStream sent = new ByteArrayOutputStream();
  private final ServletOutputStream stream = new ServletOutputStream() {
    @Override
    public void write(int value) {
      sent.write(value);
    }

    @Override
    public boolean isReady() {
      return true;
    }

    @Override
    public void setWriteListener(WriteListener listener) {}
  };

  private <T> T stub(Class<T> type, Map<String, Object> results) {
    return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type},
        (proxy, method, arguments) -> {
          firstArguments.put(method.getName(), arguments == null ? null : arguments[0]);
          return results.get(method.getName());
        }));
  }

  @Test
  void closedClientIsUnavailable() throws Exception {
    AssentClient client = new AssentClient("unused.invalid:1", "unused.invalid:1");
    client.close();
    new AssentFilter(client).doFilter(
        stub(HttpServletRequest.class, Map.of("getContentLengthLong", 0L,
            "getHeaders", Collections.enumeration(List.of("g;remaining-ms=1000")))),
        stub(HttpServletResponse.class,
            Map.of("getHeaderNames", List.of(), "isCommitted", false, "getOutputStream", stream)),
        (request, response) -> fail("the servlet was called"));
    assertEquals(503, firstArguments.get("setStatus"));
    assertTrue(sent.toString(UTF_8).contains("closed"));
  }
}
