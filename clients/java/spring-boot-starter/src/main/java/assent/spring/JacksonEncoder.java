package assent.spring;

import assent.OutboxMessage;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import org.springframework.beans.factory.BeanFactory;
import tools.jackson.core.json.JsonWriteFeature;
import tools.jackson.databind.json.JsonMapper;

/**
 * Writes payloads with the application's mapper bean, of Jackson 3 or else of Jackson 2. Both would
 * turn NaN into a string by default, which the client could not detect.
 */
final class JacksonEncoder implements OutboxMessage.JsonEncoder {
  private static final class Version3 {
    static String encode(BeanFactory beans, Object payload) {
      JsonMapper mapper = beans.getBeanProvider(JsonMapper.class).getIfAvailable();
      return mapper == null ? null
          : mapper.writer().without(JsonWriteFeature.WRITE_NAN_AS_STRINGS)
              .writeValueAsString(payload);
    }
  }

  private static final class Version2 {
    static String encode(BeanFactory beans, Object payload) throws JsonProcessingException {
      ObjectMapper mapper = beans.getBeanProvider(ObjectMapper.class).getIfAvailable();
      return mapper == null || !"JSON".equals(mapper.getFactory().getFormatName()) ? null
          : mapper.writer()
              .without(com.fasterxml.jackson.core.json.JsonWriteFeature.WRITE_NAN_AS_STRINGS)
              .writeValueAsString(payload);
    }
  }

  private final BeanFactory beans;

  JacksonEncoder(BeanFactory beans) {
    this.beans = beans;
  }

  @Override
  public String encode(Object payload) throws Exception {
    String json = Libraries.HAS_JACKSON_3 ? Version3.encode(beans, payload) : null;
    if (json == null && Libraries.HAS_JACKSON_2) {
      json = Version2.encode(beans, payload);
    }
    if (json == null) {
      throw new IllegalStateException("the application has no JSON mapper bean of Jackson: define "
          + "one, add spring-boot-starter-json, or pass a String or byte[]");
    }
    return json;
  }
}
