// TLS trust anchors: the options that make a client trust given certificates.

/**
 * Node's TLS options for these certificates (PEM). Each certificate is a trust anchor by itself, as in Go: bundles may
 * hold the server's own certificate, or an intermediate without its root, and OpenSSL alone would refuse both. Without
 * certificates, Node's default roots are trusted.
 */
export const trusting = (certificates: string | Buffer | undefined) =>
  certificates === undefined ? {} : { ca: certificates, allowPartialTrustChain: true };
