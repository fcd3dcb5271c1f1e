package assent;

import com.google.gson.FieldNamingPolicy;
import com.google.gson.GsonBuilder;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;

/** Reads tests/clients/vectors. Gson is a dependency of gRPC. */
public final class Vectors {
  private Vectors() {}

  public static <T> List<T> read(String name, Class<T[]> type) throws IOException {
    return List.of(decode(name, type));
  }

  public static <T> T decode(String name, Class<T> type) throws IOException {
    return new GsonBuilder()
        .setFieldNamingPolicy(FieldNamingPolicy.LOWER_CASE_WITH_UNDERSCORES).create()
        .fromJson(Files.readString(Path.of("../../tests/clients/vectors", name)), type);
  }

  /** The error as a JDBC driver reports it. */
  public static SQLException error(String code, String message) {
    String[] parts = code.split("/");
    if (parts.length == 2) {
      return new SQLException(message, parts[1], Integer.parseInt(parts[0]));
    }
    return code.length() == 4 ? new SQLException(message, null, Integer.parseInt(code))
        : new SQLException(message, code);
  }
}
