// Base64 for bytes that are kept in JSON.

/** Standard base64, padded. */
export const base64 = (bytes: Uint8Array): string => Buffer.from(bytes).toString('base64');
