package samsa;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Map;
import org.apache.kafka.clients.ClientUtils;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.network.NetworkSend;
import org.apache.kafka.common.network.Selectable;
import org.apache.kafka.common.network.Selector;
import org.apache.kafka.common.requests.*;
// LogContext has moved from the first package to the second in 4.4.
import org.apache.kafka.common.utils.*;
import org.apache.kafka.common.utils.internals.*;

/** Sends a request to one node. Kafka's admin client would choose the node itself. */
final class Wire {
  private static final String NODE = "0";
  private static final long ANSWER_MS = 10_000;

  @SuppressWarnings("unchecked")
  static <T extends AbstractResponse> T ask(int port, Map<String, Object> login, AbstractRequest request)
      throws IOException {
    var context = new LogContext();
    var channels = ClientUtils.createChannelBuilder(new AdminClientConfig(login), Time.SYSTEM, context);
    try (var metrics = new Metrics();
        var selector = new Selector(ANSWER_MS, metrics, Time.SYSTEM, "wire", channels, context)) {
      int size = Selectable.USE_DEFAULT_BUFFER_SIZE;
      selector.connect(NODE, new InetSocketAddress("localhost", port), size, size);
      var header = new RequestHeader(request.apiKey(), request.version(), "adapter", 1);
      long endMs = System.currentTimeMillis() + ANSWER_MS;
      for (boolean isSent = false; System.currentTimeMillis() < endMs; ) {
        selector.poll(50);
        if (!selector.disconnected().isEmpty()) throw new IOException("port " + port + ": " + selector.disconnected());
        for (var answer : selector.completedReceives()) {
          return (T) AbstractResponse.parseResponse(answer.payload(), header);
        }
        if (isSent || !selector.isChannelReady(NODE)) continue;
        selector.send(new NetworkSend(NODE, request.toSend(header)));
        isSent = true;
      }
      throw new IOException("port " + port + " does not answer");
    }
  }
}
