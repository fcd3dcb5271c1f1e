package transfer;

import io.netty.bootstrap.ChannelInitializerExtension;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.ServerChannel;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;

/**
 * Runs in Seata's server, and binds it to the loopback address. The server has no setting for that,
 * and would accept unauthenticated requests on every interface.
 */
public final class LoopbackListener extends ChannelInitializerExtension {
  @Override
  public void postInitializeServerListenerChannel(ServerChannel channel) {
    channel.pipeline().addLast(new ChannelOutboundHandlerAdapter() {
      @Override
      public void bind(ChannelHandlerContext context, SocketAddress address, ChannelPromise done) {
        int port = ((InetSocketAddress) address).getPort();
        context.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), done);
      }
    });
  }
}
