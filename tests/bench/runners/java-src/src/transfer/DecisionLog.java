package transfer;

import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedDeque;

/**
 * The minimum work of a coordinator for a transaction: a thread reads a byte from a TCP connection,
 * fsyncs a record, and answers. Requests that arrive together share one fsync.
 */
final class DecisionLog {
  private static final int RECORD_BYTES = 128;
  private static final int PAGE_BYTES = 4096;
  private static final int FILE_BYTES = 4 << 20;
  private static final int BACKLOG = 1024;

  private final Deque<SocketChannel> idleClients = new ConcurrentLinkedDeque<>();
  private final Selector selector = Selector.open();
  private final ServerSocketChannel listener = ServerSocketChannel.open();
  private final FileChannel file;

  private DecisionLog(Path path) throws IOException {
    file = FileChannel.open(path, CREATE_NEW, WRITE);
  }

  static DecisionLog start(Path path) throws IOException {
    DecisionLog log = new DecisionLog(path);
    log.preallocate();
    log.listener.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), BACKLOG)
        .configureBlocking(false).register(log.selector, SelectionKey.OP_ACCEPT);
    new Thread(log::serve, "decision-log").start();
    return log;
  }

  /** Returns when a record is on the disk. */
  void record() throws IOException {
    SocketChannel client = idleClients.poll();
    if (client == null) {
      client = SocketChannel.open(listener.getLocalAddress());
      client.setOption(StandardSocketOptions.TCP_NODELAY, true);
    }
    client.write(ByteBuffer.allocate(1));
    receive(client);
    idleClients.push(client);
  }

  /**
   * Records overwrite the file cyclically, so that an fsync changes no metadata. It is written by
   * pages, because the kernel may cache a larger write as one unit, and flush all of it each time.
   */
  private void preallocate() throws IOException {
    while (file.position() < FILE_BYTES) {
      write(PAGE_BYTES);
    }
    file.force(true);
  }

  private void serve() {
    try {
      while (true) {
        List<SocketChannel> waiting = awaitRequests();
        if (!waiting.isEmpty()) {
          append(waiting.size() * RECORD_BYTES);
        }
        for (SocketChannel connection : waiting) {
          connection.write(ByteBuffer.allocate(1));
        }
      }
    } catch (IOException e) {
      e.printStackTrace();
      System.exit(1); // The workers would wait forever.
    }
  }

  private List<SocketChannel> awaitRequests() throws IOException {
    List<SocketChannel> waiting = new ArrayList<>();
    selector.select();
    for (SelectionKey key : selector.selectedKeys()) {
      if (key.channel() instanceof SocketChannel connection) {
        receive(connection);
        waiting.add(connection);
      } else {
        listener.accept().setOption(StandardSocketOptions.TCP_NODELAY, true)
            .configureBlocking(false).register(selector, SelectionKey.OP_READ);
      }
    }
    selector.selectedKeys().clear();
    return waiting;
  }

  private void append(int bytes) throws IOException {
    if (file.position() + bytes > FILE_BYTES) {
      file.position(0);
    }
    write(bytes);
    file.force(false);
  }

  private void write(int bytes) throws IOException {
    ByteBuffer buffer = ByteBuffer.allocate(bytes);
    while (buffer.hasRemaining()) {
      file.write(buffer);
    }
  }

  private static void receive(SocketChannel connection) throws IOException {
    if (connection.read(ByteBuffer.allocate(1)) != 1) {
      throw new EOFException("a connection of the decision log was closed");
    }
  }
}
