// Creates the join token and the cloud-init user data with which ephemeral machines join a zone.

import { isPrivate, type NewTokenStatus } from '../../actors/index.ts';
import { formatHostPort, parseToken, tokenKey } from '../../mesh/index.ts';
import { unwrap } from '../../runtime/index.ts';
import type { Client } from '../client/client.ts';
import { refused } from '../shell/failure.ts';
import { joinCandidates } from './add-plan.ts';
import { apiSponsor } from './sponsor.ts';
import { userDataOf, type UserDataInput } from './user-data.ts';

const PEERS_LIMIT = 9;

export interface CloudInitOptions {
  /** How many machines the token admits at a time. */
  readonly machines: number;
  readonly ttlSeconds: number;
  /** Passed to `skein install` on each machine. */
  readonly flags: readonly string[];
}

export interface CloudInit {
  readonly userData: string;
  readonly tokenId: string;
  readonly expiresAt: string;
  /** The addresses at which new machines look for the zone, if none of them is public. */
  readonly privateAddresses: readonly string[] | undefined;
}

/** Voters and learners know the token, and are the machines most likely to stay. */
async function permanentPeers(client: Client): Promise<UserDataInput['peers']> {
  const peers = (await apiSponsor(client).members()).flatMap(({ spec, status }) => {
    if (status.api === undefined || status.role === 'light') return [];
    const [mesh] = joinCandidates(spec.addresses);
    if (mesh === undefined) return [];
    const port = Number(new URL(status.api).port || 443);
    return {
      api: `https://${formatHostPort({ host: mesh.host, port })}`,
      mesh: formatHostPort(mesh),
    };
  });
  if (peers.length > 0) return peers.slice(0, PEERS_LIMIT);
  throw refused(
    'No peer of the zone has an address that other machines can reach: see `skein peers -o wide`.',
  );
}

export async function createUserData(
  client: Client,
  { machines, ttlSeconds, flags }: CloudInitOptions,
): Promise<CloudInit> {
  const { joinTokens } = client.api;
  const peers = await permanentPeers(client);
  const { authority } = await client.json<{ readonly authority: string }>({ path: '/sign-in' });
  const { status } = await joinTokens.create<{ readonly status: NewTokenStatus }>({
    spec: { ttlSeconds, ephemeralMachines: machines },
  });
  const { token, expiresAt } = status;
  const { id, secret } = unwrap(parseToken(token));
  const downloadKey = `${id}.${Buffer.from(tokenKey(secret).publicKey).toString('base64')}`;
  const userData = userDataOf({ peers, authority, token, downloadKey, flags });
  const hosts = peers.map(({ api }) => new URL(api).hostname.replaceAll(/[[\]]/g, ''));
  const privateAddresses = hosts.every(isPrivate) ? hosts : undefined;
  return { userData, tokenId: id, expiresAt, privateAddresses };
}
