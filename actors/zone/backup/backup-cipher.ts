// Backup encryption: a key pair derived from a passphrase, and chunks that cannot be altered, reordered or truncated
// unnoticed.

import {
  createCipheriv,
  createDecipheriv,
  randomBytes,
  randomInt,
  scrypt as scryptCallback,
  type ScryptOptions,
} from 'node:crypto';
import { promisify } from 'node:util';
import { deflateRaw as deflateCallback, inflateRaw as inflateCallback } from 'node:zlib';
import type { InputType, ZlibOptions } from 'node:zlib';
import { seal, sealingKeyFrom, unseal, type SealingKey } from '../../../mesh/index.ts';
import { SkeinError } from '../../../runtime/index.ts';
import type { BackupLock } from './backup-key.ts';

const scrypt = promisify<string, Uint8Array, number, ScryptOptions, Buffer>(scryptCallback);
const deflateRaw = promisify<InputType, Buffer>(deflateCallback);
const inflateRaw = promisify<InputType, ZlibOptions, Buffer>(inflateCallback);

/**
 * The scrypt parameters: a guess takes 32 MiB of memory and some tenths of a second. They are part of version 1 of the
 * format.
 */
const COST: ScryptOptions = { N: 2 ** 15, r: 8, p: 3, maxmem: 64 << 20 };
const KEY_BYTES = 32;
const SALT_BYTES = 16;
const NONCE_BYTES = 12;
/** Each sealed chunk is longer by this much. */
export const TAG_BYTES = 16;
const PURPOSE = 'backup';

/** Anyone who has a backup could guess a shorter passphrase. */
const PASSPHRASE_MIN_LENGTH = 12;
/** Omits characters that are easily confused. */
const ALPHABET = 'abcdefghjkmnpqrstuvwxyz23456789';

/** Twenty random characters in groups: 99 bits. */
export function newPassphrase(): string {
  const characters = Array.from({ length: 20 }, () => ALPHABET[randomInt(ALPHABET.length)]!).join(
    '',
  );
  return characters.match(/.{5}/g)!.join('-');
}

/** Derives the lock (public key and salt) that this passphrase opens. Throws `invalid` for a short passphrase. */
export async function lockFor(passphrase: string): Promise<BackupLock> {
  if (passphrase.length < PASSPHRASE_MIN_LENGTH) {
    throw new SkeinError(
      'invalid',
      `the passphrase has ${passphrase.length} characters: use at least ${PASSPHRASE_MIN_LENGTH}, because anyone who has a backup can try passphrases offline`,
    );
  }
  const salt = randomBytes(SALT_BYTES);
  const { publicKey } = await keyOf(passphrase, salt);
  return { publicKey: text(publicKey), salt: text(salt) };
}

const text = (bytes: Uint8Array): string => Buffer.from(bytes).toString('base64');
const bytesOf = (encoded: string): Buffer => Buffer.from(encoded, 'base64');

const keyOf = async (passphrase: string, salt: Uint8Array): Promise<SealingKey> =>
  sealingKeyFrom(await scrypt(passphrase.normalize('NFC'), salt, KEY_BYTES, COST));

/** Encrypts or decrypts one chunk. `isLast` distinguishes the real end of a file from a truncation. */
export type ChunkCipher = (chunk: Uint8Array, isLast: boolean) => Promise<Uint8Array>;

/**
 * A new key for one file, in base64 and encrypted to the lock, and the cipher that uses it. Throws `invalid` for a bad
 * lock.
 */
export function newFileKey({ publicKey }: BackupLock): {
  readonly sealed: string;
  readonly sealing: (preamble: Uint8Array) => ChunkCipher;
} {
  const key = randomBytes(KEY_BYTES);
  return {
    sealed: text(seal(bytesOf(publicKey), PURPOSE, key)),
    sealing: (preamble) => {
      const nonces = countedNonces();
      return async (chunk, isLast) => {
        const plain = chunk.length === 0 ? chunk : await deflateRaw(chunk);
        const cipher = createCipheriv('aes-256-gcm', key, nonces(isLast)).setAAD(preamble);
        return Buffer.concat([cipher.update(plain), cipher.final(), cipher.getAuthTag()]);
      };
    },
  };
}

/** The private keys that were derived so far. Only a command may have one: a peer must forget them. */
export type KeyCache = Map<string, SealingKey>;

/** Opens the chunks of a file in order. Throws `unauthorized` for a wrong passphrase, `corrupt` for a damaged key. */
export async function openFileKey(
  passphrase: string,
  lock: BackupLock,
  sealed: string,
  preamble: Uint8Array,
  mostBytes: number,
  keys: KeyCache = new Map(),
): Promise<ChunkCipher> {
  const name = `${lock.salt} ${passphrase}`;
  const own = keys.get(name) ?? (await keyOf(passphrase, bytesOf(lock.salt)));
  keys.set(name, own);
  if (text(own.publicKey) !== lock.publicKey) {
    throw new SkeinError('unauthorized', 'wrong passphrase for this backup');
  }
  const key = unseal(own, PURPOSE, bytesOf(sealed));
  if (!key.ok) throw key.error;
  const nonces = countedNonces();
  return async (chunk, isLast) => {
    const end = chunk.length - TAG_BYTES;
    const decipher = createDecipheriv('aes-256-gcm', key.value, nonces(isLast))
      .setAAD(preamble)
      .setAuthTag(chunk.subarray(end));
    const plain = Buffer.concat([decipher.update(chunk.subarray(0, end)), decipher.final()]);
    return plain.length === 0 ? plain : inflateRaw(plain, { maxOutputLength: mostBytes });
  };
}

/** A nonce is the chunk's number and whether it is the last one. Each file has its own key, so no nonce is reused. */
function countedNonces(): (isLast: boolean) => Buffer {
  let count = 0;
  return (isLast) => {
    const nonce = Buffer.alloc(NONCE_BYTES);
    nonce.writeUIntBE(count++, NONCE_BYTES - 7, 6);
    nonce[NONCE_BYTES - 1] = isLast ? 1 : 0;
    return nonce;
  };
}
