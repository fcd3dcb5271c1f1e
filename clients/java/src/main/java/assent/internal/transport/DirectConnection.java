package assent.internal.transport;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import assent.v1.Direct.DirectOffer;
import assent.v1.TransactionServiceOuterClass.ClientAnswer;
import com.google.protobuf.Message;
import io.grpc.Deadline;
import java.io.BufferedInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.time.Duration;
import java.util.concurrent.locks.ReentrantLock;

/**
 * A direct connection (docs/internals/direct-connections.md). With {@link #call} it carries one
 * call at a time, so the calling thread reads its own reply.
 */
final class DirectConnection implements AutoCloseable {
  private static final int HEADER_BYTES = 13;
  private static final int REPLY_BYTES_MAX = 16 << 20;
  private static final byte FIRST_BYTE = (byte) 0xA5;
  private static final byte HELLO = 1;
  private static final byte PING = 2;
  private static final byte MESSAGE = 5;

  /** The deadline expired, or the server did not answer a ping. */
  static final class Silence extends IOException {
    private static final long serialVersionUID = 1;
  }

  record Frame(long id, byte[] payload) {}

  private final Socket socket = new Socket(java.net.Proxy.NO_PROXY);
  private final ReentrantLock writing = new ReentrantLock();
  private InputStream input;
  private OutputStream output;
  private long usedAt;

  /** {@code tls} is null for plaintext. */
  void open(Address address, DirectTls tls, DirectOffer offer, Duration timeout)
      throws IOException {
    socket.setTcpNoDelay(true);
    socket.connect(new InetSocketAddress(address.host(), address.port()),
        Deadlines.millis(timeout));
    socket.getOutputStream().write(FIRST_BYTE);
    socket.setSoTimeout(Deadlines.millis(timeout));
    Socket stream = tls == null ? socket : tls.secure(socket, address);
    input = new BufferedInputStream(stream.getInputStream());
    output = stream.getOutputStream();
    send(HELLO, 0, offer.toByteArray());
    receive(HELLO, Deadlines.after(timeout));
    usedAt = System.nanoTime();
  }

  Duration idleTime() {
    return Duration.ofNanos(System.nanoTime() - usedAt);
  }

  /** After an exception the connection must be closed, because a late reply may still arrive. */
  ClientAnswer call(Message request, Deadline deadline) throws IOException {
    usedAt = System.nanoTime();
    sendCall(1, request);
    return ClientAnswer.parseFrom(receiveAnswer(deadline).payload());
  }

  /** Any thread may call it. */
  void sendCall(long id, Message request) throws IOException {
    send(MESSAGE, id, request.toByteArray());
  }

  Frame receiveAnswer(Deadline deadline) throws IOException {
    return receive(MESSAGE, deadline);
  }

  private Frame receive(byte kind, Deadline deadline) throws IOException {
    while (true) {
      ByteBuffer header =
          ByteBuffer.wrap(read(HEADER_BYTES, deadline)).order(ByteOrder.LITTLE_ENDIAN);
      int size = header.getInt();
      byte received = header.get();
      if (size < 0 || size > REPLY_BYTES_MAX || received != kind && received != PING) {
        throw new IOException("unexpected frame of kind " + received + " and size " + size);
      }
      byte[] reply = read(size, deadline);
      if (received == kind) {
        return new Frame(header.getLong(), reply);
      }
    }
  }

  private void send(byte kind, long id, byte[] payload) throws IOException {
    byte[] frame = ByteBuffer.allocate(HEADER_BYTES + payload.length).order(ByteOrder.LITTLE_ENDIAN)
        .putInt(payload.length).put(kind).putLong(id).put(payload).array();
    writing.lock();
    try {
      output.write(frame);
    } finally {
      writing.unlock();
    }
  }

  private byte[] read(int size, Deadline deadline) throws IOException {
    byte[] bytes = new byte[size];
    boolean pinged = false;
    for (int have = 0; have < size;) {
      int silence = (int) (pinged ? Server.PING_TIMEOUT : Server.PING_AFTER).toMillis();
      socket.setSoTimeout(Math.clamp(deadline.timeRemaining(MILLISECONDS) + 1, 1, silence));
      try {
        int got = input.read(bytes, have, size - have);
        if (got < 0) {
          throw new EOFException();
        }
        have += got;
        pinged = false;
      } catch (SocketTimeoutException e) {
        if (pinged || deadline.isExpired()) {
          throw new Silence();
        }
        send(PING, 0, new byte[0]);
        pinged = true;
      }
    }
    return bytes;
  }

  @Override
  public void close() {
    try {
      socket.close();
    } catch (IOException e) {
      Background.LOG.log(System.Logger.Level.DEBUG, "closing a direct connection failed", e);
    }
  }
}
