package io.castellan.server.ops.client;

import io.netty.util.NetUtil;
import java.math.BigInteger;
import java.net.InetAddress;
import org.jspecify.annotations.Nullable;

/** Matches IP addresses given as text, without DNS lookups. */
public final class IpAddresses {
  private IpAddresses() {}

  public static boolean isLoopback(@Nullable String text) {
    InetAddress address = text == null ? null : NetUtil.createInetAddressFromIpAddressString(text);
    return address != null && address.isLoopbackAddress();
  }

  /** Returns whether an address matches {@code address} or {@code address/bits}. */
  public static boolean isInRange(String address, String range) {
    String[] parts = range.split("/", 2);
    byte[] client = NetUtil.createByteArrayFromIpAddressString(address);
    byte[] network = NetUtil.createByteArrayFromIpAddressString(parts[0]);
    if (client == null
        || network == null
        || client.length != network.length
        || (parts.length == 2 && !parts[1].matches("\\d{1,3}"))) {
      return false;
    }
    int hostBits = parts.length == 2 ? client.length * Byte.SIZE - Integer.parseInt(parts[1]) : 0;
    return new BigInteger(1, client).xor(new BigInteger(1, network)).bitLength() <= hostBits;
  }
}
