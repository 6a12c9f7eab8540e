// Bootstraps a cluster: its certificate authority, its first member, and the first records in its store.

import { absentKey, type Operation, type Store } from '../../../consensus/index.ts';
import { seal, type Identity } from '../../../mesh/index.ts';
import { randomHex, randomUuid, unwrap, type Clock, type Random } from '../../../runtime/index.ts';
import type { KindName } from '../../kinds/kinds.ts';
import { SYSTEM_PRIORITY_CLASSES } from '../../kinds/scheduling/priority-class.ts';
import { prepareCreate } from '../../kinds/write-preparation.ts';
import type { FirstRanges } from '../../objects/routing/range-rules.ts';
import { apiAddressOf, FIRST_NETWORK, networkKey } from '../../objects/routing/zone-network.ts';
import type { Objects, ObjectWrite } from '../../objects/objects.ts';
import { authorityPurpose, decodeAuthority, encodeAuthority } from './certificate-authority.ts';
import type { Authority, AuthorityKeys } from './certificate-authority.ts';
import { base64 } from './base64.ts';
import type { Credentials } from './file-credentials.ts';
import { createAuthority } from './new-authority.ts';
import type { Issuer } from './certificate-issuer.ts';
import { clusterKey, nameKey, peerKey, sealedAuthorityKey } from './records.ts';
import type { ClusterRecord, PeerRecord } from './records.ts';
import { apiKeyOf, createRequest } from './x509-authority.ts';

export interface BootstrapPeer {
  readonly identity: Identity;
  readonly name: string;
  readonly zone: string;
  readonly addresses: readonly string[];
}

/**
 * Creates a cluster with one member. The member's credentials are like those of a joining peer, but also contain the CA
 * keys until the store has them.
 */
export async function foundCluster(
  founder: BootstrapPeer,
  { services, pods, growsPods }: FirstRanges,
  issuer: Issuer,
  clock: Clock,
  random: Random,
): Promise<Credentials> {
  const cluster = `skein-${randomHex(random, 4)}`;
  const { keys, shown } = await createAuthority(cluster, clock.wallMs());
  const ranges = {
    services: [...services],
    pods: [...pods],
    ...(growsPods !== undefined && { growsPods }),
  };
  const record = { name: cluster, ...shown };
  const apiAddress = apiAddressOf({ ...FIRST_NETWORK, ...ranges });
  const credentials = await bootstrapCredentials(founder, record, keys, issuer, apiAddress);
  return { ...credentials, founding: base64(encodeAuthority(keys)), ranges };
}

/** The credentials that the first peer of a zone signs for itself. Rejects with invalid. */
export async function bootstrapCredentials(
  founder: BootstrapPeer,
  { name: cluster, membershipKey, apiAuthority }: ClusterRecord,
  keys: AuthorityKeys,
  issuer: Issuer,
  apiAddress: string,
): Promise<Credentials> {
  const { peer } = founder.identity;
  const request = await createRequest(founder.name);
  const serving = await issuer.serving(
    keys,
    { ...founder, servingRequest: request.request },
    apiAddress,
  );
  if (!serving.ok) throw serving.error;
  return {
    version: 1,
    cluster,
    zone: founder.zone,
    name: founder.name,
    membership: base64(
      issuer.membership(keys, { cluster, peer, zone: founder.zone, notBeforeMs: 0 }),
    ),
    membershipKey,
    apiKey: base64(apiKeyOf(apiAuthority)),
    apiAuthority,
    servingCertificate: serving.value,
    servingKey: request.key,
    introductions: [],
  };
}

/** The CA keys in a bootstrapping peer's credentials, present until they are written to the store. */
export function foundingAuthority({ founding }: Credentials): Authority | undefined {
  if (founding === undefined) return undefined;
  return unwrap(decodeAuthority(Buffer.from(founding, 'base64')));
}

const firstNamespaces = ['default', 'kube-system', 'kube-public', 'kube-node-lease'];

/**
 * Writes the first records of a cluster in one transaction: the cluster record, the network settings, the first member
 * with its encrypted copy of the CA keys, the first namespaces and the system's priority classes. Returns false if it
 * must be retried.
 */
export async function writeFounding(
  founder: BootstrapPeer,
  credentials: Credentials,
  authority: Authority,
  ports: {
    readonly store: Store;
    readonly objects: Objects;
    readonly clock: Clock;
    readonly random: Random;
  },
): Promise<boolean> {
  const { store, objects, clock, random } = ports;
  if (store.view.get(clusterKey) !== undefined) return true;
  const cluster: ClusterRecord = {
    name: credentials.cluster,
    membershipKey: credentials.membershipKey,
    apiAuthority: credentials.apiAuthority,
  };
  const born = (kind: KindName, given: object): ObjectWrite =>
    creation(kind, given, clock.wallMs(), randomUuid(random));
  const written = await objects.write(
    [
      ...firstNamespaces.map((name) => born('Namespace', { metadata: { name } })),
      ...SYSTEM_PRIORITY_CLASSES.map((one) => born('PriorityClass', one)),
    ],
    {
      compare: [absentKey(clusterKey)],
      success: [
        put(clusterKey, JSON.stringify(cluster)),
        put(
          networkKey,
          JSON.stringify({ ...FIRST_NETWORK, publishOn: 'all', ...credentials.ranges }),
        ),
        ...bootstrapRecords(founder, authority, clock.wallMs()),
      ],
    },
    { type: 'leader' },
  );
  return written.ok;
}

/** The bootstrapping peer's member record, and its encrypted copy of the CA keys. */
export function bootstrapRecords(
  founder: BootstrapPeer,
  authority: Authority,
  nowMs: number,
): readonly Operation[] {
  const { peer, sealing } = founder.identity;
  const member: PeerRecord = {
    peer,
    name: founder.name,
    zone: founder.zone,
    addresses: founder.addresses,
    sealingKey: base64(sealing.publicKey),
    admittedAtMs: nowMs,
    rights: 'administrator',
  };
  const sealed = seal(sealing.publicKey, authorityPurpose, encodeAuthority(authority));
  return [
    put(peerKey(peer), JSON.stringify(member)),
    put(nameKey(founder.name), peer),
    put(sealedAuthorityKey(peer), base64(sealed)),
  ];
}

const put = (key: string, value: string): Operation => ({ type: 'put', key, value });

function creation(kind: KindName, given: object, nowMs: number, uid: string): ObjectWrite {
  const prepared = prepareCreate(kind, given, { nowMs, uid });
  if (!prepared.ok) throw new Error(`a bootstrap object is not valid: ${prepared.message}`);
  return { type: 'create', kind, object: prepared.object };
}
