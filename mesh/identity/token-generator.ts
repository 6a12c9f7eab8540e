// Makes join tokens from the machine's own randomness.

import { randomBytes } from 'node:crypto';
import { TOKEN_ID_LENGTH, TOKEN_SECRET_BYTES, type Token } from './token.ts';

const ID_CHARACTERS = 'abcdefghijklmnopqrstuvwxyz012345';

export function generateToken(authorityHash: Uint8Array): Token {
  // 32 letters take five bits of each byte, so all are equally likely.
  const id = [...randomBytes(TOKEN_ID_LENGTH)].map((byte) => ID_CHARACTERS[byte & 31]).join('');
  return { id, secret: randomBytes(TOKEN_SECRET_BYTES), authorityHash };
}
