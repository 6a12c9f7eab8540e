// Stands in for machines that join: each redeems the token over a connection of its own, and registers its Node.
//
// They fetch no slice and do not gossip, so this measures the work of admission, which few peers share.

import { timestamp } from '../../../actors/kinds/meta/meta.ts';
import { encodeObject } from '../../../actors/objects/store/object-codec.ts';
import { objectKey, storeKey } from '../../../actors/objects/store/object-keys.ts';
import type { FullPeerAccess } from '../../../actors/light-peers/light-log.ts';
import { signWrite } from '../../../actors/light-peers/signed-writes.ts';
import { retryWhileBusy } from '../../../actors/peer/host/pki/join-retries.ts';
import { createRequest } from '../../../actors/zone/pki/x509-authority.ts';
import { NEWEST_LEVEL, type Transaction } from '../../../consensus/index.ts';
import { generateIdentity } from '../../../mesh/identity/file-identity.ts';
import { createPeerSigner, joinCluster, parseToken } from '../../../mesh/index.ts';
import { createSeededRandom, mapConcurrently, unwrap } from '../../../runtime/index.ts';
import type { Clock, Logger } from '../../../runtime/index.ts';

/** As many as one member handles at a time. */
const CONCURRENT_JOINS = 16;
const WRITE_TIMEOUT_MS = 30_000;

export interface JoinerOptions {
  readonly address: string;
  readonly token: string;
  /** Carries the joiners' writes. */
  readonly fullPeer: FullPeerAccess;
  readonly clock: Clock;
  readonly log: Logger;
}

async function joinOne(
  { address, token, fullPeer, clock, log }: JoinerOptions,
  index: number,
): Promise<void> {
  const [name, identity] = [`joiner-${index}`, generateIdentity()];
  const { request: servingRequest } = await createRequest(name);
  const joiner = { identity, name, zone: '', addresses: [], servingRequest, level: NEWEST_LEVEL };
  const join = (): ReturnType<typeof joinCluster> =>
    joinCluster({ ...joiner, address, token: unwrap(parseToken(token)), wallMs: clock.wallMs() });
  unwrap(await retryWhileBusy(join, { clock, log, random: createSeededRandom(index) }));

  const made = { uid: crypto.randomUUID(), creationTimestamp: timestamp(clock.wallMs()) };
  // A Node with a container engine gets a pod range.
  const node = { metadata: { name, ...made, annotations: { 'skein.dev/drivers': 'cri' } } };
  const [key, value] = [storeKey(objectKey('Node', node)), encodeObject('Node', node)];
  const transaction: Transaction = {
    compare: [{ target: 'mod', key, is: '=', to: 0 }],
    success: [{ type: 'put', key, value }],
  };
  const onBehalfOf = signWrite(createPeerSigner(identity), identity.peer, transaction, undefined);
  const register = (): ReturnType<FullPeerAccess['ask']> =>
    fullPeer.ask(WRITE_TIMEOUT_MS, (deadlineMs) => ({
      type: 'transact',
      transaction,
      onBehalfOf,
      deadlineMs,
    }));
  unwrap(await retryWhileBusy(register, { clock, log, random: createSeededRandom(index) }));
}

export async function joinMachines(options: JoinerOptions, count: number): Promise<void> {
  const indexes = Array.from({ length: count }, (_, index) => index);
  await mapConcurrently(indexes, CONCURRENT_JOINS, (index) => joinOne(options, index));
}
