// Holds the encryption keys for Secrets on this peer. On the leader, it also creates, distributes and rotates them.
//
//   the zone may seal --> first key --> Secrets are encrypted with it, existing ones step by step
//          ^                                                |
//          '-- a new key, known to all before it is used <--'   after 90 days, and when a membership ends
//
// No key is ever discarded: its Secrets can be decrypted as long as any peer that stores it can be found.

import type { Compare, KeyValue, Operation, Store } from '../../../consensus/index.ts';
import { atRevision, unchangedKey } from '../../../consensus/index.ts';
import { unseal, type PeerId, type SealingKey } from '../../../mesh/index.ts';
import { failed, ok, randomHex, spawnLoop, wait } from '../../../runtime/index.ts';
import type {
  Clock,
  Logger,
  Random,
  ReconcileLoop,
  Result,
  Spawn,
} from '../../../runtime/index.ts';
import { inNameOf } from '../../objects/store/object-store.ts';
import { newSecretKey, sealedWith, sealSecret } from '../../objects/store/sealing/secret-cipher.ts';
import type { SecretKey } from '../../objects/store/sealing/secret-cipher.ts';
import { closed } from '../../objects/store/sealing/closed-secret.ts';
import {
  openedText,
  SECRETS_END,
  SECRETS_PREFIX,
  type SecretKeys,
} from '../../objects/store/sealing/sealing-store.ts';
import {
  boxOf,
  isKeyDue,
  keyHoldersOf,
  keyIdsIn,
  lastEndIn,
  newestKeyKey,
  newestKeyRecord,
  SECRET_KEY_PURPOSE,
  secretBoxKey,
  type NewestKey,
} from './secret-keys.ts';

/** How long other peers have to learn a new key before it is used. */
const LEARNED_MS = 5_000;
const RETRY_MS = 1_000;
/** A leader treats an encryption key as lost once no peer has had it for this long. */
const LOST_MS = 60_000;
/** When idle, check this often for work that has become due. */
const IDLE_INTERVAL_MS = 30_000;
/** A write waits this long for the first key of a new zone. */
const FIRST_KEY_TIMEOUT_MS = 10_000;
/** The maximum number of Secrets, and of text, to re-encrypt in one transaction; always at least one Secret. */
const SEALED_AT_ONCE = 16;
const SEALED_LENGTH = 256 * 1024;

export interface SecretKeyringOptions {
  /** The underlying store, in which Secrets are still encrypted. */
  readonly store: Store;
  readonly self: PeerId;
  readonly sealingKey: SealingKey;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
}

type AskForKeys = () => Promise<Result<readonly SecretKey[]>>;

export interface SecretKeyring extends SecretKeys {
  /** All keys that this peer has. */
  readonly all: () => readonly SecretKey[];
  /** Whether this peer can decrypt the Secrets that are written now. */
  readonly isReady: () => boolean;
  /** Starts managing the keys. `ask` fetches the keys from a peer that stores them, and may fail with `unavailable`. */
  readonly begin: (ask: AskForKeys, spawn: Spawn) => void;
  readonly stop: () => void;
}

export function createSecretKeyring(options: SecretKeyringOptions): SecretKeyring {
  const { store, self, sealingKey, clock, random, log } = options;
  const { view } = store;
  const known = new Map<string, SecretKey>();
  let ask: AskForKeys = () => Promise.resolve(failed(closed()));
  let asking: Promise<void> | undefined;
  let loop: ReconcileLoop | undefined;
  let isStopped = false;

  let lostSinceMs: number | undefined;

  /** Decrypts this peer's copy of a key. */
  const unboxed = (id: string): SecretKey | undefined => {
    const box = view.get(secretBoxKey(id, self));
    if (box === undefined) return undefined;
    const key = unseal(sealingKey, SECRET_KEY_PURPOSE, Buffer.from(box.value, 'base64'));
    if (key.ok) return { id, key: key.value };
    log.error('failed to decrypt an encryption key for Secrets', { id, why: key.error.message });
    return undefined;
  };

  const find = (id: string): SecretKey | undefined => {
    const key = known.get(id) ?? unboxed(id);
    if (key !== undefined) known.set(id, key);
    return key;
  };

  const learn = (): Promise<void> =>
    (asking ??= ask().then((response) => {
      asking = undefined;
      if (response.ok) for (const key of response.value) known.set(key.id, key);
    }));

  const hasAll = (record: NewestKey | undefined): boolean =>
    record === undefined ||
    [record.id, record.next ?? record.id].every((id) => find(id) !== undefined);

  const newest: SecretKeys['newest'] = async () => {
    const untilMs = clock.monotonicMs() + FIRST_KEY_TIMEOUT_MS;
    let record = newestKeyRecord.read(view);
    while (record === undefined) {
      if (isStopped || clock.monotonicMs() > untilMs) return failed(closed());
      await wait(clock, RETRY_MS / 10);
      record = newestKeyRecord.read(view);
    }
    if (find(record.id) === undefined) await learn();
    const key = find(record.id);
    return key === undefined ? failed(closed()) : ok(key);
  };

  const write = async (compare: readonly Compare[], success: readonly Operation[]) => {
    const written = await store.transact({ compare, success }, inNameOf({ type: 'leader' }));
    return written.ok && written.value.succeeded;
  };

  const putRecord = (record: NewestKey, ...also: Operation[]): Promise<boolean> =>
    write([unchangedKey(view, newestKeyKey)], [...also, newestKeyRecord.put(record)]);

  const makeKey = async (before: NewestKey | undefined): Promise<boolean> => {
    const key = newSecretKey(randomHex(random, 8));
    const boxes = keyHoldersOf(view, store.status()).flatMap(
      (peer) => boxOf(view, peer, key) ?? [],
    );
    if (boxes.length === 0) return false;
    known.set(key.id, key);
    const record = before ?? { id: key.id, madeAtMs: clock.wallMs() };
    const isWritten = await putRecord(
      before === undefined ? record : { ...record, next: key.id },
      ...boxes,
    );
    if (isWritten) log.info('rotating the encryption key for Secrets', { id: key.id });
    return isWritten;
  };

  /** Gives each key that this peer has to every peer that should store the keys. */
  const distribute = (): Promise<boolean> => {
    const keepers = keyHoldersOf(view, store.status());
    const boxes = keyIdsIn(view).flatMap((id) => {
      const key = find(id);
      if (key === undefined) return [];
      const without = keepers.filter((peer) => view.get(secretBoxKey(id, peer)) === undefined);
      return without.flatMap((peer) => boxOf(view, peer, key) ?? []);
    });
    return boxes.length === 0 ? Promise.resolve(true) : write([], boxes.slice(0, 64));
  };

  /** Re-encrypts a batch of the Secrets that are not encrypted with the newest key; false when none are left. */
  const sealSome = async (key: SecretKey): Promise<boolean> => {
    const late: KeyValue[] = [];
    const sealed: Operation[] = [];
    let length = 0;
    for (const kv of view.range(SECRETS_PREFIX, SECRETS_END).kvs) {
      const id = sealedWith(kv.value);
      if (id === key.id || (id !== undefined && find(id) === undefined)) continue;
      const text = openedText(kv.value, kv.key, { find });
      length += text.length;
      if (late.length > 0 && (late.length >= SEALED_AT_ONCE || length > SEALED_LENGTH)) break;
      late.push(kv);
      sealed.push({ type: 'put', key: kv.key, value: sealSecret(text, kv.key, key) });
    }
    const compare = late.map((kv) => atRevision(kv.key, kv.modRevision));
    return late.length > 0 && write(compare, sealed);
  };

  /**
   * A zone that was recovered from a peer without keys gets a new key for future writes. Older Secrets become readable
   * when a peer with their key returns.
   */
  const withoutKey = async (record: NewestKey): Promise<number> => {
    lostSinceMs ??= clock.monotonicMs();
    if (clock.monotonicMs() - lostSinceMs < LOST_MS) return RETRY_MS;
    log.warn("no running peer can decrypt this zone's Secrets: start a former voter", {
      id: record.id,
    });
    return (await makeKey(record)) ? 0 : RETRY_MS;
  };

  /** Returns the delay after which there may be more to do. */
  const lead = async (): Promise<number> => {
    const record = newestKeyRecord.read(view);
    if (record === undefined) return (await makeKey(undefined)) ? 0 : RETRY_MS / 10;
    if (record.next !== undefined) {
      await wait(clock, LEARNED_MS);
      await putRecord({ id: record.next, madeAtMs: Math.max(clock.wallMs(), lastEndIn(view)) });
      return 0;
    }
    if (isKeyDue(view, record, clock.wallMs())) return (await makeKey(record)) ? 0 : RETRY_MS;
    const key = find(record.id);
    if (key === undefined) return withoutKey(record);
    lostSinceMs = undefined;
    if (keyIdsIn(view).some((id) => find(id) === undefined)) await learn();
    if (!(await distribute())) return RETRY_MS;
    return (await sealSome(key)) ? 0 : IDLE_INTERVAL_MS;
  };

  const check = async (): Promise<number> => {
    if (!hasAll(newestKeyRecord.read(view))) await learn();
    const pauseMs = hasAll(newestKeyRecord.read(view)) ? IDLE_INTERVAL_MS : RETRY_MS;
    const isLeading = store.status().role === 'leader';
    return isLeading ? Math.min(pauseMs, await lead()) : pauseMs;
  };

  return {
    find,
    newest,
    isReady: () => hasAll(newestKeyRecord.read(view)),
    all: () => keyIdsIn(view).flatMap((id) => find(id) ?? []),
    begin: (asked, spawn) => {
      ask = asked;
      loop = spawnLoop(spawn, 'secret-keys', {
        watch: ({ wake }) => [store.onStatus(wake), newestKeyRecord.watch(store, wake)],
        step: check,
      });
    },
    stop: () => {
      isStopped = true;
      loop?.stop();
    },
  };
}
