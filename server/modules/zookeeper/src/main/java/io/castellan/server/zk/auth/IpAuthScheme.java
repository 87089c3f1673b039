package io.castellan.server.zk.auth;

import io.castellan.zk.protocol.data.Id;
import io.netty.util.NetUtil;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The {@code ip} scheme, which matches the client's address against an address or a CIDR range. */
public record IpAuthScheme() implements ZkAuthScheme {
  public static final String NAME = "ip";

  @Override
  public String name() {
    return NAME;
  }

  /** Returns the client's IP address as the client's auth id. The credentials are ignored. */
  @Override
  public List<Id> authenticate(byte @Nullable [] credentials, String ip) {
    return List.of(new Id(NAME, ip));
  }

  @Override
  public boolean isAuthenticated() {
    return false;
  }

  /** Returns whether the id has the form {@code address} or {@code address/bits}. */
  @Override
  public boolean isValid(String id) {
    return prefixLength(id) >= 0;
  }

  /** Returns whether the client's address is within {@code address/bits}. */
  @Override
  public boolean matches(String address, String aclId) {
    byte[] clientAddress = NetUtil.createByteArrayFromIpAddressString(address);
    byte[] network = address(aclId);
    int bits = prefixLength(aclId);
    if (clientAddress == null
        || network == null
        || bits < 0
        || clientAddress.length != network.length) {
      return false;
    }
    int fullBytes = bits / Byte.SIZE;
    for (int i = 0; i < fullBytes; i++) {
      if (clientAddress[i] != network[i]) {
        return false;
      }
    }
    int remainingBits = bits % Byte.SIZE;
    return remainingBits == 0
        || (clientAddress[fullBytes] ^ network[fullBytes]) >> (Byte.SIZE - remainingBits) == 0;
  }

  private static byte @Nullable [] address(String id) {
    int slash = id.indexOf('/');
    return NetUtil.createByteArrayFromIpAddressString(slash < 0 ? id : id.substring(0, slash));
  }

  /** Returns the CIDR prefix length in bits of an {@code ip} ACL id, or -1 if the id is invalid. */
  private static int prefixLength(String id) {
    byte[] address = address(id);
    if (address == null) {
      return -1;
    }
    int addressBits = address.length * Byte.SIZE;
    int slash = id.indexOf('/');
    if (slash < 0) {
      return addressBits;
    }
    String digits = id.substring(slash + 1);
    if (digits.isEmpty()
        || digits.length() > 3
        || !digits.chars().allMatch(c -> c >= '0' && c <= '9')) {
      return -1;
    }
    int bits = Integer.parseInt(digits);
    return bits <= addressBits ? bits : -1;
  }
}
