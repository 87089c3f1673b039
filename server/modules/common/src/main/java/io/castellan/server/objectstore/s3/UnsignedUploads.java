package io.castellan.server.objectstore.s3;

import java.util.concurrent.CompletableFuture;
import software.amazon.awssdk.http.SdkHttpMethod;
import software.amazon.awssdk.http.SdkHttpRequest;
import software.amazon.awssdk.http.auth.aws.scheme.AwsV4AuthScheme;
import software.amazon.awssdk.http.auth.aws.signer.AwsV4HttpSigner;
import software.amazon.awssdk.http.auth.spi.signer.AsyncSignRequest;
import software.amazon.awssdk.http.auth.spi.signer.AsyncSignedRequest;
import software.amazon.awssdk.http.auth.spi.signer.SignRequest;
import software.amazon.awssdk.http.auth.spi.signer.SignedRequest;
import software.amazon.awssdk.identity.spi.AwsCredentialsIdentity;
import software.amazon.awssdk.identity.spi.IdentityProvider;
import software.amazon.awssdk.identity.spi.IdentityProviders;
import software.amazon.awssdk.utils.http.SdkHttpUtils;

/**
 * The SDK's signature, without the SHA-256 of an upload that it adds when there is no TLS. That
 * would more than double an upload's CPU time. The signature covers a Content-MD5, but not a
 * trailer.
 */
final class UnsignedUploads implements AwsV4AuthScheme, AwsV4HttpSigner {
  /** Names the header that the signer moves to the end of the body. */
  static final String TRAILER = "x-amz-trailer";

  private final AwsV4AuthScheme standard = AwsV4AuthScheme.create();

  @Override
  public String schemeId() {
    return standard.schemeId();
  }

  @Override
  public IdentityProvider<AwsCredentialsIdentity> identityProvider(IdentityProviders providers) {
    return standard.identityProvider(providers);
  }

  @Override
  public AwsV4HttpSigner signer() {
    return this;
  }

  @Override
  public SignedRequest sign(SignRequest<? extends AwsCredentialsIdentity> request) {
    if (request.request().method() != SdkHttpMethod.PUT) {
      return standard.signer().sign(request);
    }
    SdkHttpRequest http = request.request();
    boolean hasTrailer =
        request.hasProperty(CHECKSUM_ALGORITHM) || http.firstMatchingHeader(TRAILER).isPresent();
    SignRequest.Builder<? extends AwsCredentialsIdentity> unsigned =
        request.toBuilder().putProperty(PAYLOAD_SIGNING_ENABLED, false);
    if (!hasTrailer) {
      SignedRequest signed = standard.signer().sign(unsigned.payload(null).build());
      return signed.toBuilder().payload(request.payload().orElse(null)).build();
    }
    // The signer must see the body to add the trailer, and then omits the hash only for HTTPS. The
    // scheme is no part of the signature.
    boolean hasDefaultPort = SdkHttpUtils.isUsingStandardPort(http.protocol(), http.port());
    unsigned
        .putProperty(CHUNK_ENCODING_ENABLED, true)
        .request(
            http.toBuilder().protocol("https").port(hasDefaultPort ? null : http.port()).build());
    SignedRequest signed = standard.signer().sign(unsigned.build());
    return signed.toBuilder()
        .request(signed.request().toBuilder().protocol(http.protocol()).port(http.port()).build())
        .build();
  }

  @Override
  public CompletableFuture<AsyncSignedRequest> signAsync(
      AsyncSignRequest<? extends AwsCredentialsIdentity> request) {
    return standard.signer().signAsync(request);
  }
}
