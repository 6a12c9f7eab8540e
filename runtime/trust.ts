// What a TLS client believes when it is given certificates to trust.

/**
 * The options of Node for it. Each certificate (PEM) is believed as it stands, as programs in Go do it: bundles hold
 * the server's own certificate, or an authority without its root, and OpenSSL alone would refuse both.
 * Without any, the authorities that Node knows are trusted.
 */
export const trusting = (certificates: string | Buffer | undefined) =>
  certificates === undefined ? {} : { ca: certificates, allowPartialTrustChain: true };
