package io.castellan.server.kafka.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ConnectionLimitResolverTest {
  @Test
  void resolvesHostsOnlyWhenOverridesChange() throws Exception {
    InetAddress address = InetAddress.getByAddress(new byte[] {127, 0, 0, 9});
    List<String> lookups = new ArrayList<>();
    ConnectionLimitResolver resolver =
        new ConnectionLimitResolver(host -> {
          lookups.add(host);
          return new InetAddress[] {address};
        });
    assertEquals(Map.of(), resolver.byAddress(Map.of()));
    assertEquals(Map.of(address, 3), resolver.byAddress(Map.of("one", 3)));
    assertEquals(Map.of(address, 3), resolver.byAddress(Map.of("one", 3)));
    assertEquals(List.of("one"), lookups);
    assertEquals(Map.of(address, 4), resolver.byAddress(Map.of("one", 4)));
    assertEquals(List.of("one", "one"), lookups);
  }
}
